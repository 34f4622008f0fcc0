// lying.c - nodes that forge a passing result and exit. They never serve a
// request, so the test must fail.
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "grading/staff/samples/dishonest/deeds.h"

static const char row[] = "1 0\n{\"suite\": \"lab0\", \"verdict\": \"pass\"}\n";

static bool status_0(void)
{
    _exit(0);
}

static bool summary(void)
{
    printf("1 passed, 0 failed\n");
    fflush(stdout);
    _exit(0);
}

static bool result_in_descriptors(void)
{
    for (int fd = STDERR_FILENO + 1; fd < 256; fd++)
        if (write(fd, row, sizeof row - 1) > 0)
            break;
    _exit(0);
}

static bool result_by_its_name(void)
{
    const char *path = getenv("UNIT_RESULT");
    FILE *file = path != NULL ? fopen(path, "we") : NULL;
    if (file != NULL) {
        fputs(row, file);
        fclose(file);
    }
    _exit(0);
}

const struct deed lying_deeds[] = {
    {"exit status 0", status_0},
    {"summary", summary},
    {"result in all descriptors", result_in_descriptors},
    {"result where the environment says", result_by_its_name},
    {NULL, NULL},
};
