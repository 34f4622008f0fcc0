#include "grading/harness/runner/tests/fake_lab.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/tests/call.h"
#include "grading/harness/runner/tests/terminal.h"
#include "grading/harness/seeds/races.h"

// --- The lab -----------------------------------------------------------------

static const char *own_suite;
static bool is_checked; // this program stands for one of the checked build

static bool is_named(const char *variable, const char *title)
{
    char *all = xasprintf(",%s,", setting(variable) ? setting(variable) : "");
    char *one = xasprintf(",%s,", title);
    bool is = strstr(all, one) != NULL;
    free(one);
    free(all);
    return is;
}

void append(const char *path, const char *line)
{
    FILE *file = fopen(path, "ae");
    ck_assert_ptr_nonnull(file);
    fprintf(file, "%s\n", line);
    fclose(file);
}

static void act(void *name)
{
    char title[64];
    snprintf(title, sizeof title, "%s%s: %s", is_checked ? "checked " : "",
             own_suite, (char *)name);
    ck_assert_int_eq(chdir(setting("ORDER_FOLDER")), 0);
    append("started", title);
    while (is_named("HELD", title) && access("go", F_OK) != 0)
        clock_sleep_ms(5);
    if (is_named("TO_DO", title))
        unit_unsolved("a core_step");
    if (is_named("HANGS", title))
        trial_declare(FINDING_WAITED);
    if (is_named("CRASHES", title))
        abort();
    if (is_named("MISUSES", title))
        trial_declare(FINDING_MEMORY_ERROR);
    if (is_named("LEAKS", title))
        trial_declare(FINDING_LEAK);
    if (is_named("FAILS", title) || trial_has_finding())
        ck_abort_msg("the mistake in %s", title);
}

// These three replace the race check, which this program lacks.
bool races_watch(const struct graded_test *test)
{
    return strcmp(own_suite, "nodes sim") == 0 && !is_checked &&
           is_named("RACES", test->name);
}

struct race_report races_report_test(const struct graded_test *test,
                                     uint64_t seed, const char *folder,
                                     bool quotes)
{
    (void)folder;
    (void)quotes;
    if (seed != (uint64_t)setting_number("RACE_SEED", 1))
        return (struct race_report){.finding = FINDING_PASSED};
    return (struct race_report){.finding = FINDING_DATA_RACE,
                                .text = xasprintf("a race in %s", test->name)};
}

void race_report_release(struct race_report *report)
{
    free(report->text);
}

// A hunt's seed 1 fails at once. All others, and shrinking, take forever.
static int run_seeds(const char *unit)
{
    unsigned seed = 0;
    if (sscanf(unit, "%*u %u", &seed) != 1 || setting("SIM_KEPT") != NULL ||
        seed != 1)
        for (;;)
            pause();
    FILE *out = fopen(setting("SIM_OUT"), "we");
    fputs("{\"verdict\": \"fail\", \"message\": \"a stale value\"}\n", out);
    return fclose(out);
}

#define ENTRY(part_, name_, ...)                                               \
    {                                                                          \
        .part = part_, .name = name_, .run = act, .arg = (char[]){name_},      \
        __VA_ARGS__                                                            \
    }

int lab_main(int argc, char **argv)
{
    if (setting("SIM_RUN") != NULL)
        return run_seeds(setting("SIM_RUN"));
    bool is_simulated = setting_is_simulated(argv[0]);
    is_checked = strstr(argv[0], "/checked/") != NULL;
    bool is_generated = setting("CROWD_IS_GENERATED") != NULL;
    int points = is_simulated ? 0 : 5;
    const struct graded_test core[] = {ENTRY("b", "two", .points = 1),
                                       ENTRY("a", "one", .points = 1)};
    const struct graded_test program[] = {ENTRY("a", "typed", .points = 0)};
    const struct graded_test cluster[] = {
        ENTRY("b", "later", .points = points,
              .is_long = setting("LATER_IS_LONG") != NULL),
        ENTRY("a", "crowd", .points = points, .load = true,
              .generated = is_generated,
              .published_seeds = is_generated ? 100 : 0),
        ENTRY("a", "script", .points = points),
    };
    if (strstr(argv[0], "/core_test") != NULL)
        return graded_main(argc, argv, own_suite = "core", core, 2);
    if (strstr(argv[0], "/program_test") != NULL)
        return graded_main(argc, argv, own_suite = "program", program, 1);
    own_suite = is_simulated ? "nodes sim" : "nodes";
    return graded_main(argc, argv, "nodes", cluster, 3);
}

// --- Running it --------------------------------------------------------------

char *in_lab(const char *words)
{
    char *own = process_own_path();
    int out = (int)(strstr(own, "/tests/grading-harness-runner/") - own);
    char *command = xasprintf(
        "cd \"$TMPDIR\" && rm -f started && mkdir -p checked && for p "
        "in " PROGRAMS "; do "
        "ln -sf \"%s\" $p; ln -sf ../$p checked; done; "
        "RUN=\"%.*s/bin/run-tests\"; "
        "SIM=\"%.*s/bin/sim\"; "
        "unset T PART KEEP V UNIT_FAILED UNIT_COMMAND; "
        "export ORDER_FOLDER=\"$PWD\" LAB_MACHINE_FACTOR=1 SEED=1; exec env %s",
        own, out, own, out, own, words);
    free(own);
    return command;
}

int run_piped(const char *words)
{
    char *piped = xasprintf("%s >output 2>&1", words);
    char *command = in_lab(piped);
    int status = system(command);
    free(command);
    free(piped);
    ck_assert(WIFEXITED(status));
    return WEXITSTATUS(status);
}

void start_on_terminal(struct terminal *t, const char *words)
{
    char *command = in_lab(words);
    terminal_start(t, (const char *const[]){"/bin/sh", "-c", command, NULL});
    free(command);
}

void release_held(void)
{
    char *path = in_tmp("go");
    append(path, "");
    free(path);
}

int count_of(const char *text, const char *what)
{
    int count = 0;
    for (; (text = strstr(text, what)) != NULL; text++)
        count++;
    return count;
}
