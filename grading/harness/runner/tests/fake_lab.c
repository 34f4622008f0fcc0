// fake_lab.c - a tiny lab for testing the runner, whose tests fail on request.
//
// A test of the runner needs a lab with known results. For example:
//
//     fake_lab_expect("FAILS='core: one' \"$RUN\" ./core_test", 1);
//
// This runs the runner on the lab's program core_test, makes the test "one" of
// the suite "core" fail, and expects the exit status 1. fake_lab.h lists all
// tests, and the variables like FAILS.
//
// The lab needs no build. Its programs are symbolic links to the calling test
// program, which plays the lab when the runner starts it through a link. The
// first half of this file runs in those processes. The second half runs in the
// calling test: it makes the links, and starts the runner.
#include "grading/harness/runner/tests/fake_lab.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/tests/call.h"
#include "grading/harness/seeds/races.h"

// --- The lab -----------------------------------------------------------------

static const char *own_suite; // of the program that this process plays
static bool is_sanitized; // it plays a program that is built with sanitizers

// Returns whether `title` is in the environment variable's comma-separated
// list.
static bool is_listed_in(const char *variable, const char *title)
{
    const char *list = setting(variable);
    return list != NULL &&
           strstr(unit_text(",%s,", list), unit_text(",%s,", title)) != NULL;
}

void append_line(const char *path, const char *line)
{
    FILE *file = fopen(path, "ae");
    ck_assert_ptr_nonnull(file);
    fprintf(file, "%s\n", line);
    fclose(file);
}

// The body of every test. It logs that it has started, and then does what each
// variable that lists its title, such as "core: one", asks of it.
static void run_fake_test(void *name)
{
    char title[64];
    snprintf(title, sizeof title, "%s%s: %s", is_sanitized ? "checked " : "",
             own_suite, (char *)name);
    ck_assert_int_eq(chdir(setting("FAKE_LAB")), 0);
    append_line("started", title);
    while (is_listed_in("HELD", title) && access("go", F_OK) != 0)
        clock_sleep_ms(5);
    // unit_unsolved and trial_declare only record what the runner will be told:
    // an unwritten function of part a, or the kind of the failure below.
    if (is_listed_in("TO_DO", title))
        unit_unsolved("a core_step");
    if (is_listed_in("DRAWS", title))
        trial_note_chance();
    if (is_listed_in("HANGS", title))
        trial_declare(FINDING_WAITED);
    if (is_listed_in("EXPIRES", title))
        trial_declare(FINDING_UNFINISHED);
    if (is_listed_in("CRASHES", title))
        abort();
    if (is_listed_in("MISUSES", title))
        trial_declare(FINDING_MEMORY_ERROR);
    if (is_listed_in("LEAKS", title))
        trial_declare(FINDING_LEAK);
    if (is_listed_in("FAILS", title) || trial_has_finding())
        ck_abort_msg("the mistake in %s", title);
}

// This function and the next two replace the simulator's race check
// (seeds/races.h), which is not linked into this program. The harness asks
// whether a test is watched, and if so, gets its report after the run.
bool races_watch(const struct graded_test *test)
{
    return strcmp(own_suite, "nodes sim") == 0 && !is_sanitized &&
           is_listed_in("RACES", test->name);
}

struct race_report races_report_test(const struct graded_test *test,
                                     uint64_t seed,
                                     [[maybe_unused]] const char *folder,
                                     [[maybe_unused]] bool quotes)
{
    if (seed != (uint64_t)setting_number("RACE_SEED", 1))
        return (struct race_report){.finding = FINDING_PASSED};
    return (struct race_report){.finding = FINDING_DATA_RACE,
                                .text = xasprintf("a race in %s", test->name)};
}

void race_report_release(struct race_report *report)
{
    free(report->text);
}

// Runs a batch of seeds for the program `sim`, which hunts for failing seeds.
// `batch` is "INDEX FIRST STEP COUNT", of which only the seed FIRST is read.
//
// Seed 1 fails at once, and all other seeds hang. The rerun that should shrink
// the failure (SIM_KEPT) hangs too. So a test can interrupt `sim` at either
// stage.
static int run_seeds(const char *batch)
{
    unsigned seed = 0;
    if (sscanf(batch, "%*u %u", &seed) != 1 || setting("SIM_KEPT") != NULL ||
        seed != 1)
        for (;;)
            pause();
    FILE *out = fopen(setting("SIM_OUT"), "we");
    if (out == NULL)
        return EXIT_FAILURE;
    fputs("{\"verdict\": \"fail\", \"message\": \"a stale value\"}\n", out);
    return fclose(out);
}

// An entry of a table of tests. The test gets its own name as its argument.
#define FAKE_TEST(part_, name_, ...)                                           \
    {                                                                          \
        .part = part_, .name = name_, .run = run_fake_test,                    \
        .arg = (char[]){name_}, __VA_ARGS__                                    \
    }

int fake_lab_main(int argc, char **argv)
{
    if (setting("SIM_RUN") != NULL)
        return run_seeds(setting("SIM_RUN"));
    bool is_simulated = setting_is_simulated(argv[0]);
    is_sanitized = strstr(argv[0], "/checked/") != NULL;
    bool is_generated = setting("CROWD_IS_GENERATED") != NULL;
    int points = is_simulated ? 0 : 5;
    // The less basic tests come first, so that the runner has to sort them.
    const struct graded_test core[] = {FAKE_TEST("b", "two", .points = 1),
                                       FAKE_TEST("a", "one", .points = 1)};
    const struct graded_test program[] = {FAKE_TEST("a", "typed", .points = 0)};
    struct graded_test cluster[] = {
        FAKE_TEST("b", "later", .points = points,
                  .is_long = setting("LATER_IS_LONG") != NULL),
        FAKE_TEST("a", "crowd", .points = points, .load = true,
                  .generated = is_generated,
                  .published_seeds = is_generated ? 100 : 0),
        FAKE_TEST("a", "script", .points = points),
    };
    if (setting("LATER_IS_LIMIT") != NULL)
        cluster[0].kind = GRADED_LIMIT;
    if (setting("SCRIPT_NAME") != NULL)
        cluster[2].name = setting("SCRIPT_NAME");
    // The name of the link decides which program this process plays. The
    // harness itself appends " sim" to the suite of a simulated program.
    if (strstr(argv[0], "/core_test") != NULL)
        return graded_main(argc, argv, own_suite = "core", core, 2);
    if (strstr(argv[0], "/program_test") != NULL)
        return graded_main(argc, argv, own_suite = "program", program, 1);
    own_suite = is_simulated ? "nodes sim" : "nodes";
    return graded_main(argc, argv, "nodes", cluster, 3);
}

// --- Running it --------------------------------------------------------------

// Returns a shell script that sets up the lab and then runs `command`. The
// caller frees it. The script has three steps:
//
//   1. Link each of the lab's programs to this one, in $TMPDIR and in checked/.
//   2. Set $RUN to the runner and $SIM to `sim`, for use in `command`.
//   3. Clear the variables that were meant for the calling test, and fix the
//      seed and the machine's speed.
static char *script_for(const char *command, const char *redirection)
{
    char *self = process_own_path();
    char *script = xasprintf(
        "cd \"$TMPDIR\" && rm -f started && mkdir -p checked && "
        "for p in " PROGRAMS "; do "
        "ln -sf \"%s\" $p; ln -sf ../$p checked; done; "
        "RUN=\"%s\"; SIM=\"%s\"; "
        "unset T PART KEEP V UNIT_FAILED UNIT_COMMAND; "
        "export FAKE_LAB=\"$PWD\" LAB_MACHINE_FACTOR=1 SEED=1; exec env %s %s",
        self, build_path("bin/run-tests"), build_path("bin/sim"), command,
        redirection);
    free(self);
    return script;
}

void fake_lab_expect(const char *command, int status)
{
    char *script = script_for(command, ">output 2>&1");
    int end = system(script);
    free(script);
    ck_assert_msg(WIFEXITED(end) && WEXITSTATUS(end) == status,
                  "expected status %d, got wait status %#x: %s", status,
                  (unsigned)end, command);
}

void fake_lab_start(const char *command)
{
    char *script = script_for(command, "");
    terminal_start((const char *const[]){"/bin/sh", "-c", script, NULL});
    free(script);
}

void fake_lab_release_held(void)
{
    append_line(tmp_path("go"), "");
}

const char *fake_lab_await(const char *name, const char *part)
{
    static char text[OUTPUT_MAX];
    await_text(name, part, text);
    return text;
}

int count_of(const char *text, const char *what)
{
    int count = 0;
    for (; (text = strstr(text, what)) != NULL; text++)
        count++;
    return count;
}
