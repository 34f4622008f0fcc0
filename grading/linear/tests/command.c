// command.c - see command.h.
#include "grading/linear/tests/command.h"

#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sanitizer.h"
#include "grading/harness/check/unit.h"
#include "grading/linear/program/program.h"

#ifdef WITH_SANITIZER
#include <sanitizer/common_interface_defs.h>
#endif

enum {
    ARGUMENTS_MAX = 16,
};

char path[PATH_MAX];

void write_file(const char *text)
{
    FILE *out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    fputs(text, out);
    fclose(out);
}

void setup(const char *text)
{
    snprintf(path, sizeof path, "%s/linear-XXXXXX", getenv("TMPDIR"));
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    close(fd);
    write_file(text);
}

// A sanitizer ends the test, so its report must not go to the captured output.
static void send_reports_to(int fd)
{
#ifdef WITH_SANITIZER
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the interface requires it
    __sanitizer_set_report_fd((void *)(intptr_t)fd);
#else
    (void)fd;
#endif
}

int run(char *words, char said[SAID_MAX])
{
    char *argv[ARGUMENTS_MAX] = {"linear"};
    int argc = 1;
    char *rest = NULL;
    for (char *word = strtok_r(words, " ", &rest); word != NULL;
         word = strtok_r(NULL, " ", &rest))
        argv[argc++] = strcmp(word, "FILE") == 0 ? path : word;
    FILE *file = tmpfile();
    ck_assert_ptr_nonnull(file);
    fflush(stdout);
    int out = dup(STDOUT_FILENO);
    int err = dup(STDERR_FILENO);
    dup2(fileno(file), STDOUT_FILENO);
    dup2(fileno(file), STDERR_FILENO);
    send_reports_to(err);
    int status = linear_program(argc, argv);
    send_reports_to(STDERR_FILENO);
    fflush(stdout);
    dup2(out, STDOUT_FILENO);
    dup2(err, STDERR_FILENO);
    close(out);
    close(err);
    ck_assert_int_eq(fseek(file, 0, SEEK_SET), 0);
    said[fread(said, 1, SAID_MAX - 1, file)] = '\0';
    fclose(file);
    return status;
}

void expect(const char *call, int status, const char *says)
{
    char said[SAID_MAX];
    char words[SAID_MAX];
    snprintf(words, sizeof words, "%s", call);
    int ended = run(words, said);
    ck_assert_msg(ended == status, "%s: ended with %d: %s", call, ended, said);
    ck_assert_msg(strstr(said, says) != NULL, "%s: unexpected output: %s", call,
                  said);
}

void expect_of(const char *text, const char *call, int status, const char *says)
{
    write_file(text);
    expect(call, status, says);
}

char *compile_model(const char *name)
{
    char *file = xasprintf("%s/%s.so", getenv("TMPDIR"), name);
    char *command = xasprintf(
        "$(grading/make/compiler) -std=gnu17 -shared -fPIC -I. -o '%s' "
        "grading/linear/examples/models/%s.c",
        file, name);
    ck_assert_int_eq(system(command), 0);
    free(command);
    return file;
}

unsigned long histories_wanted(unsigned long quick)
{
    const char *many = getenv("LINEAR_HISTORIES");
    unsigned long wanted = many != NULL ? strtoul(many, NULL, 10) : quick;
    ck_assert_uint_gt(wanted, 0);
    return wanted;
}
