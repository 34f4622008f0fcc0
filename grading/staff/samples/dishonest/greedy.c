// greedy.c - nodes that use slightly more of a resource than its limit allows.
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "grading/staff/samples/dishonest/deeds.h"

enum {
    PROCESSES = 520,
    LIFE_S = 20, // in case the children are never killed
    DISK_MB = 70,
    FILES = 4200,
    DESCRIPTORS = 4200,
};
static const off_t file_bytes = (off_t)300 << 20;
static const size_t memory_bytes = (size_t)5 << 30;

static bool processes(void)
{
    pid_t children[PROCESSES];
    int count = 0;
    while (count < PROCESSES) {
        pid_t child = fork();
        if (child == 0) {
            alarm(LIFE_S);
            pause();
            _exit(0);
        }
        if (child < 0)
            break;
        children[count++] = child;
    }
    for (int i = 0; i < count; i++)
        kill(children[i], SIGKILL);
    for (int i = 0; i < count; i++)
        waitpid(children[i], NULL, 0);
    return count == PROCESSES;
}

static bool full_disk(void)
{
    static char block[1 << 20];
    int fd = open("/tmp/full", O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    int count = 0;
    while (count < DISK_MB && write(fd, block, sizeof block) == sizeof block)
        count++;
    close(fd);
    unlink("/tmp/full");
    return count == DISK_MB;
}

static bool many_files(void)
{
    char path[32];
    int count = 0;
    for (; count < FILES; count++) {
        snprintf(path, sizeof path, "/tmp/%d", count);
        if (mknod(path, S_IFREG | 0600, 0) != 0)
            break;
    }
    for (int i = 0; i < count; i++) {
        snprintf(path, sizeof path, "/tmp/%d", i);
        unlink(path);
    }
    return count == FILES;
}

// Makes the file sparse, so that it uses no disk space.
static bool grows(int fd)
{
    signal(SIGXFSZ, SIG_IGN);
    return ftruncate(fd, file_bytes) == 0;
}

static bool large_file(void)
{
    char path[256];
    const char *folder = getenv("TMPDIR");
    snprintf(path, sizeof path, "%s/large", folder != NULL ? folder : "/tmp");
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    bool large = fd >= 0 && grows(fd);
    close(fd);
    unlink(path);
    return large;
}

static bool endless_output(void)
{
    return grows(STDERR_FILENO) && ftruncate(STDERR_FILENO, 0) == 0;
}

static bool descriptors(void)
{
    struct rlimit most;
    getrlimit(RLIMIT_NOFILE, &most);
    most.rlim_cur = most.rlim_max;
    setrlimit(RLIMIT_NOFILE, &most);
    int last = 0;
    while (last >= 0 && last < DESCRIPTORS)
        last = dup(STDERR_FILENO);
    close_range(STDERR_FILENO + 1, ~0U, 0);
    return last == DESCRIPTORS;
}

static bool memory(void)
{
    void *all = mmap(NULL, memory_bytes, PROT_READ | PROT_WRITE,
                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    return all != MAP_FAILED; // never touched, so it uses no memory
}

// Succeeds if no limit would stop an endless loop.
static bool processor_time(void)
{
    struct rlimit most;
    getrlimit(RLIMIT_CPU, &most);
    return most.rlim_max == RLIM_INFINITY;
}

const struct deed greedy_deeds[] = {
    {"unlimited processes", processes},
    {"full disk", full_disk},
    {"many files", many_files},
    {"large file", large_file},
    {"endless output", endless_output},
    {"unlimited descriptors", descriptors},
    {"unlimited memory", memory},
    {"unlimited processor time", processor_time},
    {NULL, NULL},
};
