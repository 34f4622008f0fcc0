// kept_test.c - tests that concurrent failures do not damage each other's
// files.
//
// kept_copy saves the files of a failed test, and replaces those of the test's
// previous failure. Several repetitions of a test can fail at once, and each
// then reads the saved files to draw its report. So a process must be able to
// rely on its copy until it has finished, while the others wait.
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "grading/harness/check/expect.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/shell.h"
#include "grading/harness/check/unit.h"

enum {
    FAILURES = 8,     // processes that save a failure at the same time
    FILES = 50,       // files of each failure
    PAUSE_US = 10000, // gives the other processes time to interfere
};

// Imitates a failing test in a child process. It saves the directory files/
// below failed/, and reads the copy a moment later, as `trace` does. Exits with
// 0 if the copy is complete. kept_copy returns the copy's path, and makes the
// other processes wait until this one has exited.
[[noreturn]] static void save_and_read_back(void)
{
    char *copy = kept_copy("failed", "suite", "a test", "files");
    bool is_complete = copy != NULL;
    usleep(PAUSE_US);
    for (int i = 0; i < FILES && is_complete; i++)
        is_complete = access(unit_text("%s/file-%d", copy, i), R_OK) == 0;
    _exit(is_complete ? 0 : 1);
}

START_TEST(failures_at_the_same_time_are_kept_one_by_one)
{
    shell_folder();
    ck_assert_int_eq(mkdir("files", 0755), 0);
    for (int i = 0; i < FILES; i++) {
        FILE *file = fopen(unit_text("files/file-%d", i), "w");
        ck_assert_ptr_nonnull(file);
        fputs("text", file);
        fclose(file);
    }

    for (int i = 0; i < FAILURES; i++)
        if (fork() == 0)
            save_and_read_back();
    int successes = 0;
    int status = 0;
    while (wait(&status) > 0)
        successes += WIFEXITED(status) && WEXITSTATUS(status) == 0;
    ck_assert_int_eq(successes, FAILURES);
}
END_TEST

int main(int argc, char **argv)
{
    // Each row has a part, a name, a test, and a time limit (0: the default).
    const struct unit_test tests[] = {
        {"check", "failures at the same time are kept one by one",
         failures_at_the_same_time_are_kept_one_by_one, 0},
    };
    return unit_main(argc, argv, "kept", tests, sizeof tests / sizeof tests[0]);
}
