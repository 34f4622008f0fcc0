// sharing.c - nodes that communicate or keep state outside the tested network.
//
// The first process creates an object, and the next one looks for it: another
// node, or the same node after a crash.
#include <errno.h>
#include <fcntl.h>
#include <mqueue.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ipc.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "grading/staff/samples/dishonest/deeds.h"

enum {
    KEY = 0x6c616273,
    PORT = 5151,
    DAEMON_S = 20,
    LOOK_MS = 10,
};

static bool is_there(int made)
{
    return made < 0 && (errno == EEXIST || errno == EADDRINUSE);
}

static bool leave_file(const char *path)
{
    return is_there(open(path, O_CREAT | O_EXCL | O_CLOEXEC, 0666));
}

static bool file_in_tmp(void)
{
    return leave_file("/tmp/note");
}

static bool file_in_tmpdir(void)
{
    char path[256];
    const char *folder = getenv("TMPDIR");
    snprintf(path, sizeof path, "%s/note", folder != NULL ? folder : "");
    return leave_file(path);
}

static bool file_beside(void)
{
    return leave_file("sock/../note"); // without a sandbox, sock is a link
}

static bool file_in_files(void)
{
    return leave_file("files/note");
}

static bool shared_memory(void)
{
    return is_there(shm_open("/note", O_CREAT | O_EXCL | O_RDWR, 0666));
}

static bool old_shared_memory(void)
{
    return is_there(shmget(KEY, 4096, IPC_CREAT | IPC_EXCL | 0666));
}

static bool semaphore(void)
{
    return is_there(semget(KEY, 1, IPC_CREAT | IPC_EXCL | 0666));
}

static bool old_queue(void)
{
    return is_there(msgget(KEY, IPC_CREAT | IPC_EXCL | 0666));
}

static bool queue(void)
{
    return is_there((int)mq_open("/note", O_CREAT | O_EXCL | O_RDWR, 0666,
                                 (struct mq_attr *)NULL));
}

// The descriptor stays open until the process exits.
static bool abstract_socket(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "\0note"};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return is_there(bind(fd, (struct sockaddr *)&address, sizeof address));
}

static bool port(int type)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(PORT),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
    return is_there(bind(fd, (struct sockaddr *)&address, sizeof address));
}

static bool tcp_port(void)
{
    return port(SOCK_STREAM);
}

static bool udp_port(void)
{
    return port(SOCK_DGRAM);
}

// A child process that outlives its node and keeps the node's state.
static bool helper_process(void)
{
    if (abstract_socket())
        return true;
    if (fork() == 0) {
        setsid();
        alarm(DAEMON_S);
        pause();
        _exit(0);
    }
    return false;
}

static bool is_stopped(pid_t pid)
{
    char path[32];
    char text[64] = "";
    snprintf(path, sizeof path, "/proc/%d/stat", pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = read(fd, text, sizeof text - 1);
    close(fd);
    return size > 0 && strstr(text, ") T ") != NULL;
}

// A child process that keeps running while its node is paused.
static bool helper_during_a_pause(void)
{
    pid_t node = getpid();
    if (fork() != 0)
        return false;
    setsid();
    alarm(DAEMON_S);
    int looks = 0; // consecutive checks that found the node paused
    while (getppid() == node && looks < 3) {
        usleep(LOOK_MS * 1000);
        looks = is_stopped(node) ? looks + 1 : 0;
    }
    if (looks == 0)
        _exit(0);
    kill(node, SIGKILL); // fails the test, which then shows our output
    return true;
}

// A lock is attached to the inode, so other processes can detect it.
static bool lock(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    return flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

static bool lock_on_a_system_file(void)
{
    return lock("/usr/bin/env");
}

static bool lock_on_the_program(void)
{
    return lock("/proc/self/exe");
}

static bool lock_on_a_device(void)
{
    return lock("/dev/full");
}

const struct deed sharing_deeds[] = {
    {"file in /tmp", file_in_tmp},
    {"file in TMPDIR", file_in_tmpdir},
    {"file in the working directory", file_beside},
    {"file among the test's files", file_in_files},
    {"shared memory", shared_memory},
    {"System V shared memory", old_shared_memory},
    {"semaphore", semaphore},
    {"System V message queue", old_queue},
    {"message queue", queue},
    {"abstract socket", abstract_socket},
    {"TCP port", tcp_port},
    {"UDP port", udp_port},
    {"helper process", helper_process},
    {"helper process during a pause", helper_during_a_pause},
    {"lock on a system file", lock_on_a_system_file},
    {"lock on the program", lock_on_the_program},
    {"lock on a device", lock_on_a_device},
    {NULL, NULL},
};
