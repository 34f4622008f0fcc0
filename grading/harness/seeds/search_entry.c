// search_entry.c - the two ways in which a fault search (search.h) is started.
//
// A search runs a short test, the *scenario*, with every combination of a few
// faults. A failing run is a *violation*. The result is a verdict such as:
//
//     holds in all 7 runs with at most 1 fault
//     violated, with 1 fault: stall node1/first.unlock #1 = 5000: ...
//
// A scenario may also name situations, called *marks*, that some run must
// reach. Otherwise it does not hold, since it has not tested what it is meant
// to.
//
// search.c does the searching. The two entries differ in how they report:
//
//   - search_test is the body of a scenario in `make test` and in grading. A
//     violation fails that test.
//   - search_command serves `make search`. It prints each scenario's verdict,
//     and saves a violation so that `make replay` can repeat it.
//
// They must stay in one file. cluster/entry.c refers to search_test only
// weakly, so the linker includes it only because seeds.c calls search_command.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>

#include "common/runtime/alloc.h"
#include "common/runtime/folder.h"
#include "common/runtime/json.h"
#include "common/runtime/random.h"
#include "common/runtime/sim/heap.h"
#include "grading/harness/check/again.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/renamed.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/term.h"
#include "grading/harness/seeds/search.h"
#include "grading/harness/seeds/states.h"

enum {
    // The library Check limits a message to 4,096 bytes, with its own text.
    MESSAGE_BYTES = 3600,
};

// The results of search_command.
enum {
    STATUS_ALL_HOLD = 0,
    STATUS_FAILED = 1,
    STATUS_NONE_SELECTED = 2,
    STATUS_INTERRUPTED = 130, // as a shell reports SIGINT
};

// --- A search as a test -----------------------------------------------------

// Moves a run's control files, counters and logs from one directory to another.
static void move_run_files(const char *from_folder, const char *to_folder)
{
    static const char *const names[] = {"ctl", "cnt", "log"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char *from = xasprintf("%s/%s", from_folder, names[i]);
        char *to = xasprintf("%s/%s", to_folder, names[i]);
        rename(from, to);
        free(to);
        free(from);
    }
}

// Runs the violation once more, this time saving its files, and stores the
// outcome in `rerun`. The files end up in s->tmp, the test's own directory,
// where the harness looks for them when it draws a failure's HTML page.
static void rerun_violation(struct seeds *s, const struct search_result *result,
                            struct trial *rerun)
{
    char *base = xasprintf("%s/violation", s->tmp);
    char *folder = NULL;
    s->events = result->faults;
    s->event_count = result->fault_count;
    s->searched = true; // the run has these faults, and no random ones
    // seeds_run sets `folder` to a copy of the run's files below `base`. It
    // locks out other processes that save runs, until kept_release.
    seeds_run(s, SEARCH_SEED, rerun, base, &folder);
    kept_release();
    if (folder != NULL) {
        // The page needs a list of the faults, and the nodes' states.
        seeds_note_chosen(s, folder);
        if (states_are_wanted(rerun))
            states_add(s, SEARCH_SEED, folder);
        move_run_files(folder, s->tmp);
    }
    folder_remove(base);
    free(folder);
    free(base);
}

// Returns the outcome that grading uses (check/finding.h) for a scenario that
// does not hold. A finished search without a violation has missed a mark, and
// is inconclusive.
static enum finding finding_of(const struct search_result *result)
{
    if (!result->violated)
        return result->finished ? FINDING_INCONCLUSIVE : FINDING_UNFINISHED;
    if (result->finding == FINDING_CRASHED && result->fault_count == 0)
        return FINDING_CRASHED_FAULT_FREE;
    return result->finding;
}

// Fails the running test with the verdict in `text`. The report cites the
// source line and the rule of the check that has failed in `rerun`.
[[noreturn]] static void fail_test(const struct search_result *result,
                                   const struct trial *rerun,
                                   char text[SEARCH_TEXT_MAX])
{
    trial_declare(finding_of(result));
    if (rerun->message == NULL) // there was no rerun, so the verdict is all
        trial_fail_as(rerun, text);
    // The report lists the rerun's faults, so the verdict need not name them.
    if (result->fault_count > 0)
        snprintf(text, SEARCH_TEXT_MAX, "violated, with %zu fault%s: %s",
                 result->fault_count, result->fault_count > 1 ? "s" : "",
                 result->message);
    // The verdict has only the first line of the failure. Append the others.
    size_t size = strlen(text);
    if (size < MESSAGE_BYTES)
        snprintf(text + size, MESSAGE_BYTES - size, "%s",
                 strchrnul(rerun->message, '\n'));
    trial_fail_as(rerun, text);
}

void search_test(const char *program, const char *suite,
                 const struct graded_test *test)
{
    // A search is fast because it restores a snapshot of memory for each run,
    // which needs the page map in /proc. A graded test makes itself undumpable,
    // to hide such files from the nodes. Simulated nodes share this process
    // anyway, so nothing is lost by undoing that.
    prctl(PR_SET_DUMPABLE, 1);
    // A sanitizer or valgrind replaces malloc, which rules out snapshots. A
    // full search would then take minutes, so only the fault-free run is tried.
    // Without the simulator's malloc, sim_heap_used returns -1.
    bool has_own_malloc = sim_heap_used(HEAP_TEST) >= 0;
    size_t max_faults = has_own_malloc ? (size_t)test->faults : 0;

    struct seeds s = {.program = program,
                      .suite = suite,
                      .test = test,
                      .tmp = xstrdup(getenv("TMPDIR")),
                      .time_scale = setting_number("LAB_TIME_SCALE", 1),
                      .fork = true,
                      .record = sim_record_new()};
    sim_record_use(s.record);
    struct search_result result;
    search_scenario(&s, max_faults, 1, &result); // with one process

    // to_do names a function that the student has yet to write, if a run has
    // called one. The test then counts as not implemented.
    bool is_unwritten = result.to_do[0] != '\0';
    bool wants_page = setting("SIM_STATES") != NULL; // `make test` sets it
    struct trial rerun = {.cause = result.violated ? CAUSE_CHECK : CAUSE_OTHER};
    if (result.violated && !is_unwritten && wants_page)
        rerun_violation(&s, &result, &rerun);
    sim_record_free(s.record);
    free(s.tmp);

    if (is_unwritten)
        trial_unsolved(result.to_do);
    char text[SEARCH_TEXT_MAX];
    if (!search_verdict(&result, max_faults, test->marks, text))
        fail_test(&result, &rerun, text);
    if (max_faults == 0)
        printf("This tool tries only the run without faults. For a run that "
               "fails, use\n`make search`, and add VARIANT=asan to the `make "
               "replay` that it prints.\n");
}

// --- make search ------------------------------------------------------------

// Whether the test is a scenario that the instructor has not dropped for this
// term, and whose title contains the environment variable T, if that is set.
static bool is_selected(const char *suite, const struct graded_test *test)
{
    if (test->faults <= 0 || term_drops(suite, test))
        return false;
    const char *filter = setting("T");
    char *title = xasprintf("%s: %s", suite, test->name);
    bool matches = filter == NULL || test_title_has(title, filter);
    free(title);
    return matches;
}

// Returns how many distinct *histories* the runs had. A history consists of the
// clients' replies and the test's marks, and it sets the bit that its hash
// selects. The count is a lower bound, since two histories may share a bit.
static size_t count_histories(const struct search_result *result)
{
    size_t count = 0;
    for (size_t i = 0; i < sizeof result->histories; i++)
        count += (size_t)__builtin_popcount(result->histories[i]);
    return count;
}

static const char *verdict_word(const struct search_result *result, bool holds)
{
    if (result->violated)
        return "violated";
    if (!result->finished)
        return "unfinished";
    return holds ? "holds" : "missed";
}

// Writes a line of JSON about the scenario, for scripts:
//
//     world      "SUITE: NAME" of the scenario
//     verdict    holds, violated, unfinished, or missed (a required mark)
//     faults     how many the violation has, or else the most tried
//     runs       how many were tried
//     histories  the number of distinct client histories, and their hash
//     cpu_s      the processor time of all processes
//     hash       of all runs
//     text       the verdict as it is printed
static void write_row(FILE *rows, const struct seeds *s,
                      const struct search_result *result, bool holds,
                      const char *text)
{
    char *title = xasprintf("%s: %s", s->suite, s->test->name);
    fputs("{\"world\": ", rows);
    json_put(rows, slice_text(title));
    fprintf(rows, ", \"verdict\": \"%s\", \"faults\": %zu, \"runs\": %" PRIu64,
            verdict_word(result, holds),
            result->violated ? result->fault_count : result->level,
            result->runs);
    fprintf(rows, ", \"histories\": \"%zu %016" PRIx64 "\"",
            count_histories(result),
            random_hash(result->histories, sizeof result->histories));
    fprintf(rows, ", \"cpu_s\": %.3f, \"hash\": \"%016" PRIx64 "\", \"text\": ",
            result->cpu_s, result->hash);
    json_put(rows, slice_text(text));
    fputs("}\n", rows);
    fflush(rows);
    free(title);
}

// Saves the violation below `base` with its logs and page, and prints how to
// replay it. seeds_keep is asked not to shrink the run, which already has the
// fewest possible faults.
static void save_violation(struct seeds *s, const char *base,
                           const struct search_result *result)
{
    struct trial trial;
    search_run_once(s, result->faults, result->fault_count, &trial);
    char *folder = seeds_keep(s, base, true, SEARCH_SEED, &trial);
    trial_release(&trial);
    if (folder == NULL)
        return;
    char *replay =
        again_replay(&(struct block){.program = s->program, .folder = folder});
    printf("    %s\n    %s/page.html\n", replay, folder);
    free(replay);
    free(folder);
}

int search_command(struct seeds *s, const char *kept, FILE *rows,
                   size_t max_faults, unsigned workers,
                   const struct graded_test *tests, size_t count)
{
    int status = STATUS_NONE_SELECTED;
    for (size_t i = 0; i < count; i++) {
        if (!is_selected(s->suite, &tests[i]))
            continue;
        s->test = &tests[i];
        printf("%s: %s\n", s->suite, s->test->name);
        fflush(stdout);

        struct search_result result;
        char text[SEARCH_TEXT_MAX];
        search_scenario(s, max_faults, workers, &result);
        bool holds = search_verdict(&result, max_faults, s->test->marks, text);
        printf("    %s\n", text);
        if (max_faults > 1) // only such searches take noticeable time
            printf("    %.0f s of processor time, %.0f runs per second, %zu "
                   "distinct client histories\n",
                   result.cpu_s, (double)result.runs / result.cpu_s,
                   count_histories(&result));
        if (rows != NULL)
            write_row(rows, s, &result, holds, text);
        if (result.violated && kept != NULL)
            save_violation(s, kept, &result);

        if (result.interrupted && !result.violated)
            return STATUS_INTERRUPTED;
        if (status != STATUS_FAILED)
            status = holds ? STATUS_ALL_HOLD : STATUS_FAILED;
    }
    return status;
}
