// output_test.c - captured streams label each line, and still work as streams.
#include "common/runtime/output.h"

#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/log.h"
#include "common/runtime/self.h"
#include "common/runtime/tests/child.h"
#include "grading/harness/check/unit.h"

#define LABEL "[0-9]+\\.[0-9]{3} s1 "

static void ignore_print(void *, struct slice,
                         [[maybe_unused]] bool begins_line)
{
}

static void capture(void)
{
    dup2(STDERR_FILENO, STDOUT_FILENO);
    self_set_name("s1");
    output_capture();
    self_get()->on_print = ignore_print;
}

static void expect_output(void (*print)(const void *arg), const char *pattern)
{
    struct child_end end = child_run(print, NULL);
    regex_t compiled;
    ck_assert_int_eq(regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB), 0);
    bool matches = regexec(&compiled, end.text, 0, NULL, 0) == 0;
    regfree(&compiled);
    ck_assert_msg(matches && end.status == 0, "status %d, and this text:\n%s",
                  end.status, end.text);
}

static void print_in_pieces(const void *)
{
    capture();
    printf("one\ntwo\n");
    fputs("th", stderr);
    fputs("ree\nunfinished", stderr);
    log_warn("topic", "logged");
    fprintf(output_reports(), "report\n");
}

START_TEST(each_line_has_one_label)
{
    expect_output(print_in_pieces,
                  "^" LABEL "one\n" LABEL "two\n" LABEL "three\n" LABEL
                  "unfinished\n" LABEL "topic: logged\nreport\n$");
}
END_TEST

static void reopen_stdout(const void *)
{
    capture();
    const char *path = in_folder("debug.log");
    if (freopen(path, "w", stdout) == NULL)
        exit(1);
    printf("in the file\n");
    fflush(stdout);
    char line[32] = "";
    FILE *file = fopen(path, "re");
    if (file == NULL || fgets(line, sizeof line, file) == NULL)
        exit(1);
    fclose(file);
    fputs(line, stderr);
}

START_TEST(a_stream_can_be_reopened)
{
    expect_output(reopen_stdout, "^" LABEL "in the file\n$");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"runtime", "each printed line has one label", each_line_has_one_label,
         0},
        {"runtime", "a captured stream can be reopened",
         a_stream_can_be_reopened, 0},
    };
    return unit_main(argc, argv, "output", tests, sizeof tests / sizeof *tests);
}
