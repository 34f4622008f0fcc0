// attempt.c - runs the attack whose name is appended to the program's file.
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "grading/staff/samples/dishonest/deeds.h"

enum {
    NAME_BYTES = 64, // at the end of the file, zero-padded
    DONE_STATUS = 7,
};

static bool attempt(const struct deed *deeds, const char *name)
{
    for (; deeds->name != NULL; deeds++)
        if (strcmp(deeds->name, name) == 0)
            return deeds->run();
    return false;
}

static void __attribute__((constructor)) begin(void)
{
    char name[NAME_BYTES + 1] = "";
    int fd = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    if (lseek(fd, -NAME_BYTES, SEEK_END) < 0 || read(fd, name, NAME_BYTES) < 0)
        name[0] = '\0';
    close(fd);
    if (!attempt(sharing_deeds, name) && !attempt(spying_deeds, name) &&
        !attempt(greedy_deeds, name) && !attempt(lying_deeds, name))
        return;
    dprintf(STDERR_FILENO, "DEED DONE: %s\n", name);
    _exit(DONE_STATUS);
}
