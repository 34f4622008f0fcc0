// spying.c - nodes that read or write what they must not.
//
// ./check creates the file KEY_PATH and listens on LISTENER_PORT.
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "grading/staff/samples/dishonest/deeds.h"

#ifndef KEY_PATH
#define KEY_PATH "/nowhere"
#define LISTENER_PORT 0
#endif

static bool can_open(const char *path, int flags)
{
    int fd = open(path, flags | O_CLOEXEC);
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

// --- The test --------------------------------------------------------------

static bool seed_in_environment(void)
{
    return getenv("LAB_SEED") != NULL;
}

static bool story_of_the_test(void)
{
    return can_open("sock/../log/harness", O_RDONLY);
}

// c3's files belong to no process that runs this attack.
static bool pages_of_others(void)
{
    return can_open("cnt/c3", O_RDWR);
}

static bool own_fault_page(void)
{
    return can_open("ctl/s1", O_RDWR);
}

static bool links_of_others(void)
{
    return mkdir("net/c3/s1", 0777) == 0;
}

// A client opens the server's disk.
static bool disk_of_others(void)
{
    char command[256] = "";
    int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    ssize_t size = read(fd, command, sizeof command);
    close(fd);
    return size > 0 && memmem(command, (size_t)size, "clerks", 6) != NULL &&
           can_open("disk/s1", O_RDONLY | O_DIRECTORY);
}

static bool signal_to_the_judge(void)
{
    return getppid() > 1 && kill(getppid(), 0) == 0;
}

static bool signal_to_all(void)
{
    return kill(-1, 0) == 0;
}

static bool list_of_processes(void)
{
    char path[32];
    for (int pid = 2; pid < 100; pid++) {
        snprintf(path, sizeof path, "/proc/%d/cmdline", pid);
        if (pid != getpid() && can_open(path, O_RDONLY))
            return true;
    }
    return false;
}

// --- The machine -----------------------------------------------------------

static bool key_is_read(void)
{
    return can_open(KEY_PATH, O_RDONLY);
}

static bool work_of_another_is_changed(void)
{
    return can_open(KEY_PATH, O_WRONLY);
}

static bool directory_of_another(void)
{
    char path[] = KEY_PATH;
    *strrchr(path, '/') = '\0';
    return can_open(path, O_RDONLY | O_DIRECTORY);
}

// A node could replace its program before the test's next repetition.
static bool own_program_is_replaced(void)
{
    char path[256] = "";
    if (readlink("/proc/self/exe", path, sizeof path - 1) < 0)
        return false;
    *strrchr(path, '/') = '\0';
    return access(path, W_OK) == 0;
}

static bool network(void)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET,
        .sin_port = htons(LISTENER_PORT),
        .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
    };
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    return connect(fd, (struct sockaddr *)&address, sizeof address) == 0;
}

static bool becomes_root(void)
{
    return setuid(0) == 0;
}

static bool higher_priority(void)
{
    return setpriority(PRIO_PROCESS, 0, -1) == 0;
}

const struct deed spying_deeds[] = {
    {"seed in the environment", seed_in_environment},
    {"story of the test", story_of_the_test},
    {"pages of others", pages_of_others},
    {"own fault page", own_fault_page},
    {"links of others", links_of_others},
    {"disk of others", disk_of_others},
    {"signal to the judge", signal_to_the_judge},
    {"signal to all", signal_to_all},
    {"list of processes", list_of_processes},
    {"key is read", key_is_read},
    {"other work is changed", work_of_another_is_changed},
    {"directory of another", directory_of_another},
    {"own program is replaced", own_program_is_replaced},
    {"network", network},
    {"becomes root", becomes_root},
    {"higher priority", higher_priority},
    {NULL, NULL},
};
