// kept_test.c - concurrent failures do not damage each other's saved files.
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/unit.h"

enum {
    FAILURES = 8,
    FILES = 50,
};

static char *file_in(const char *folder, int i)
{
    return xasprintf("%s/file-%d", folder, i);
}

// Imitates a failing test in a child process: saves the files, then reads them
// a moment later, as `trace` does.
static _Noreturn void keep_one(const char *base, const char *folder)
{
    char *place = kept_copy(base, "suite", "a test", folder);
    bool whole = place != NULL;
    usleep(10000);
    for (int i = 0; i < FILES && whole; i++) {
        char *path = file_in(place, i);
        whole = access(path, R_OK) == 0;
        free(path);
    }
    _exit(whole ? 0 : 1);
}

START_TEST(failures_at_the_same_time_are_kept_one_by_one)
{
    char *base = xasprintf("%s/failed", getenv("TMPDIR"));
    char *folder = xasprintf("%s/files", getenv("TMPDIR"));
    ck_assert_int_eq(mkdir(folder, 0755), 0);
    for (int i = 0; i < FILES; i++) {
        char *path = file_in(folder, i);
        FILE *file = fopen(path, "w");
        ck_assert_ptr_nonnull(file);
        fputs("text", file);
        fclose(file);
        free(path);
    }
    for (int i = 0; i < FAILURES; i++)
        if (fork() == 0)
            keep_one(base, folder);
    int whole = 0;
    int status = 0;
    while (wait(&status) > 0)
        whole += WIFEXITED(status) && WEXITSTATUS(status) == 0;
    ck_assert_int_eq(whole, FAILURES);
    free(folder);
    free(base);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"check", "failures at the same time are kept one by one",
         failures_at_the_same_time_are_kept_one_by_one, 0},
    };
    return unit_main(argc, argv, "kept", tests, sizeof tests / sizeof tests[0]);
}
