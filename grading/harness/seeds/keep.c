// keep.c - saves a simulated run in a directory, for the student to study.
//
// While seeds are being tried, runs write no logs, to save time. When one
// fails, seeds_keep, at the end of this file, takes three steps:
//
//   1. It *shrinks* the run (shrink.c): it drops each *event*, such as a lost
//      message or a thread switch, that the failure does not need.
//   2. It runs the remaining events once more, with logs.
//   3. It runs them without the last one, to get a similar run that passes.
//
// The saved directory then has:
//
//     run.trace   the events, from which `make replay` repeats the run
//     failure     the failure report, as it is printed
//     log/        the nodes' output and messages
//     page.html   a drawing of the run, beside the run that passes
//
// In this file, `s` has the settings for the next run, and s->record has the
// events and the hash of the last run. A `struct trial` is a run's outcome, and
// a `struct block` holds what a failure report is made from (check/block.h).
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/folder.h"
#include "grading/harness/check/again.h"
#include "grading/harness/check/block.h"
#include "grading/harness/check/crash.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/seeds/rerun.h"
#include "grading/harness/seeds/states.h"
#include "grading/harness/seeds/trace.h"

enum {
    CRASH_LINES_MAX = 30, // of a crash report, in the failure's message
};

// --- The trace --------------------------------------------------------------

// Describes the last run, which ended as `trial` says. The trace borrows the
// record's events.
static struct run_trace trace_of_last_run(const struct seeds *s, uint64_t seed,
                                          const struct trial *trial)
{
    struct run_trace trace = {.seed = seed,
                              .has_id = true,
                              .id = failure_id_of(trial),
                              .calls = s->record->calls,
                              .hash = s->record->hash,
                              .events = s->record->events,
                              .count = s->record->event_count};
    snprintf(trace.suite, sizeof trace.suite, "%s", s->suite);
    snprintf(trace.test, sizeof trace.test, "%s", s->test->name);
    snprintf(trace.program, sizeof trace.program, "%s", s->program);
    const char *message = trial->message != NULL ? trial->message : "";
    snprintf(trace.failed, sizeof trace.failed, "%.*s",
             (int)strcspn(message, "\n"), message);
    return trace;
}

// Writes run.trace for the last run, which had `original_count` events before
// shrinking. Returns false, with errno set, if it cannot be written.
static bool write_trace(const struct seeds *s, uint64_t seed,
                        const struct trial *trial, size_t original_count,
                        const char *folder)
{
    FILE *file = kept_open(folder, "run.trace", "we");
    if (file == NULL)
        return false;
    struct run_trace trace = trace_of_last_run(s, seed, trial);
    // The file begins with a comment that gives the `make replay` command.
    // run_trace_announce writes its start, such as "# 2 of the run's 9 events".
    run_trace_announce(file, &trace, original_count);
    char *replay =
        again_replay(&(struct block){.program = s->program, .folder = folder});
    fprintf(file, ". To replay them:\n#   %s\n", replay);
    free(replay);
    run_trace_write(file, &trace);
    bool is_written = !ferror(file);
    return fclose(file) == 0 && is_written;
}

// --- The failure report -----------------------------------------------------

// Returns the last crash report in a log, or "" if it has none. A report names
// the failed assertion or the lock, and has a stack. The caller frees the text.
static char *read_crash_report(const char *log_path)
{
    FILE *file = fopen(log_path, "re");
    char *report = xstrdup("");
    if (file == NULL)
        return report;
    char *line = NULL;
    size_t capacity = 0;
    int lines = 0; // in `report`
    // Each new report replaces the previous one. Lines before the first report,
    // and those beyond CRASH_LINES_MAX, are skipped.
    while (getline(&line, &capacity, file) > 0) {
        if (crash_begins_report(line, lines > 0)) {
            report[0] = '\0';
            lines = 0;
        } else if (lines == 0 || lines == CRASH_LINES_MAX) {
            continue;
        }
        char *longer = xasprintf("%s%s", report, line);
        free(report);
        report = longer;
        lines++;
    }
    free(line);
    fclose(file);
    return report;
}

// Writes the file `failure`. If the run has passed when it was repeated with
// logs, `was_reproduced` is false and `trial` is the original failure. The
// report then ends with a warning.
static void write_report(const struct seeds *s, uint64_t seed,
                         const struct trial *trial, bool was_reproduced,
                         const char *folder)
{
    block_save(&(struct block){.suite = s->suite,
                               .test = s->test,
                               .trial = trial,
                               .program = s->program,
                               .folder = folder,
                               .kept = true,
                               .seed = seed});
    if (was_reproduced)
        return;
    FILE *file = kept_open(folder, "failure", "ae");
    if (file == NULL)
        return;
    fputs("\n    The test passed when it was rerun to be saved. Was the "
          "machine too busy?\n",
          file);
    fclose(file);
}

// --- The directory ----------------------------------------------------------

// Removes the directory BASE/SUITE/NAME and frees `folder`, which may be NULL.
// Also removes SUITE and BASE if they are empty.
static void remove_saved_run(char *folder)
{
    if (folder == NULL)
        return;
    folder_remove(folder);
    for (int i = 0; i < 2; i++) {
        *strrchr(folder, '/') = '\0';
        rmdir(folder);
    }
    free(folder);
}

// Saves the run without its last event, for comparison. That run should pass,
// since a shrunk run needs every event to fail. Returns its directory, which
// the caller frees, or NULL if it fails too.
static char *save_passing_run(struct seeds s, uint64_t seed, const char *base)
{
    char *passing_base = xasprintf("%s/passes", base);
    s.event_count--;
    struct rerun rerun = rerun_seed(s, seed, passing_base);
    free(passing_base);
    if (rerun.passed)
        return rerun.folder;
    remove_saved_run(rerun.folder);
    return NULL;
}

// Prints why a run could not be saved. If `folder` exists, errno is from
// writing the trace. If it is NULL, errno no longer says why it could not be
// created. Then access() sets errno again, if `base` is not writable.
static void print_save_error(const char *base, const char *folder)
{
    bool has_errno = folder != NULL || access(base, W_OK) != 0;
    fprintf(stderr, "cannot save the failure in %s: %s\n", base,
            has_errno ? strerror(errno) : "disk full or permission denied");
}

// Moves the file with the nodes' output to log/nodes in `folder`. If a signal
// has ended the run, this also appends the last crash report in that output to
// trial->message, which has no stack.
static void add_nodes_output(const char *output_path, const char *folder,
                             struct trial *trial)
{
    char *log_folder = xasprintf("%s/log", folder);
    char *log_path = xasprintf("%s/nodes", log_folder);
    folder_make(log_folder); // the test's cluster may have created it
    rename(output_path, log_path);
    if (trial->signal != 0) {
        char *report = read_crash_report(log_path);
        char *message = xasprintf("%s\n%s", trial->message, report);
        free(trial->message);
        trial->message = message;
        free(report);
    }
    free(log_path);
    free(log_folder);
}

// Adds the trace and the report to `folder`, in which the caller has already
// saved the last run. Returns false after an error message.
bool seeds_describe(const struct seeds *s, uint64_t seed,
                    const struct trial *trial, const char *folder)
{
    if (!write_trace(s, seed, trial, s->record->event_count, folder)) {
        fprintf(stderr, "cannot write %s/run.trace: %s\n", folder,
                strerror(errno));
        return false;
    }
    write_report(s, seed, trial, true, folder);
    return true;
}

// Saves the last run, which has ended in `failure`, below `base`. With `whole`,
// the run keeps all of its events instead of being shrunk. Returns its
// directory, which the caller frees, or NULL after an error message.
char *seeds_keep(struct seeds *s, const char *base, bool whole, uint64_t seed,
                 const struct trial *failure)
{
    size_t original_count = s->record->event_count;
    size_t count = original_count;
    struct plan_event *events =
        whole ? xmemdup(s->record->events, count * sizeof *events)
              : seeds_shrink(s, seed, failure, &count);

    // Run these events again, this time with logs. seeds_run copies the run's
    // files to a directory below `base`, and sets `folder` to it.
    folder_make(base); // it may already exist
    char *output_path = xasprintf("%s/sim-nodes-%" PRIu64, base, seed);
    char *folder = NULL;
    struct trial rerun;
    s->events = events;
    s->event_count = count;
    s->nodes = output_path; // gets what the nodes print
    setenv("LAB_LOG", "info", 0);
    seeds_run(s, seed, &rerun, base, &folder);
    s->nodes = NULL;
    // The page shows the nodes' states, which states_add reads in a further
    // run. That run and the passing run leave s->record unchanged.
    if (folder != NULL && states_are_wanted(&rerun))
        states_add(s, seed, folder);
    char *passing_folder =
        !whole && count > 0 ? save_passing_run(*s, seed, base) : NULL;
    s->events = NULL;

    if (folder != NULL &&
        write_trace(s, seed, &rerun, original_count, folder)) {
        add_nodes_output(output_path, folder, &rerun);
        // The report and the page list the events only if there are few: after
        // shrinking, or in a search over faults (test->faults > 0).
        if (!whole || s->test->faults > 0)
            seeds_note_chosen(s, folder);
        bool was_reproduced = rerun.verdict != VERDICT_PASS;
        const struct trial *reported = was_reproduced ? &rerun : failure;
        // kept_draw writes the page. The page shows the report, and the report
        // refers to files that are written with the page. So the report is
        // written twice.
        write_report(s, seed, reported, was_reproduced, folder);
        kept_draw(s->program, folder, passing_folder, true);
        write_report(s, seed, reported, was_reproduced, folder);
    } else {
        print_save_error(base, folder);
        remove_saved_run(folder);
        folder = NULL;
    }
    remove_saved_run(passing_folder);
    kept_release(); // seeds_run has locked out other processes that save runs
    remove(output_path);
    free(output_path);
    free(events);
    trial_release(&rerun);
    return folder;
}
