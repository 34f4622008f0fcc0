// seeds.h - one test in simulation, run under many seeds, in this process's
// children.
//
// run-tests (grading/harness/runner/seed_jobs.c) starts test programs with
// these in the environment; cluster_main comes here then:
//
//   SIM_RUN    "INDEX FIRST STEP COUNT": the test, and the seeds FIRST,
//              FIRST + STEP, ...
//   SIM_PUBLISHED "INDEX [LAST]" instead: that test's published seeds, or those
//              from 1 to LAST, until a finding has PRICE_STOP (finding.h).
//              A story then runs on the slow network (slow_network.h), in
//              place of its last seed if it has just TWIN_SEEDS. That row has
//              the field slow_seed
//   SIM_REPLAY a trace (trace.h) instead: the same run, or what is left of it
//   SIM_TIMES  replay it so often, and compare all runs; of seeds, each that
//              fails
//   SIM_SEARCH "K N": instead of seeds, all runs of each world with at most K
//              faults, in N processes (search.h)
//   SIM_APART=1   each seed, and each run of a search, gets a process of its
//              own instead of a snapshot (repeat.h): slow, and the same result
//   SIM_OUT    a file, or fd:N. It gets a row for each seed, an object of JSON:
//              hash, of all calls of the runtime and all messages;
//              calls, messages, bytes, virtual_ms; stuck (0 or 1); how many
//              events of each kind; marks, between semicolons; verdict (row.h,
//              or "different": the same seed twice was not the same run);
//              finding; wrong_answer; replays, and how many of these were the
//              same run; folder; message
//   SIM_KEPT   what is kept of failures goes below this folder; with
//              SIM_REPLAY, the run is kept and gets a row even if it passes
//   SIM_SHOW   "INDEX": one run of that test is kept with its page, whether it
//              passes or not; under SEED, or in a world with FAULTS
//   SIM_STATES=1  pages of failures have the nodes' states (states.h)
//   SIM_STATES_TO each run writes its states to this file
//   SIM_RACES=0   turns the race check off (races.h). Otherwise a seed that
//              would pass fails with a data race or a deadlock
//   SIM_TWICE=1   each seed runs twice: are both runs the same?
//   SIM_HUNT=1    stop at the first failure
//   SIM_WHOLE=1   do not shrink failures
//   SIM_STOP=N    call sim_reached at the N-th call of the runtime, and run in
//                 this very process: for gdb
#ifndef GRADING_SEEDS_SEEDS_H
#define GRADING_SEEDS_SEEDS_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "common/runtime/sim/race.h"
#include "common/runtime/sim/record.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/trial.h"

struct seeds {
    const char *program;
    const char *suite;
    const struct graded_test *test;
    char *tmp; // owned: folder for the runs' own; NULL: the usual one
    double time_scale;
    bool fork;

    struct sim_record *record; // of the last run
    // The next run reads these instead of drawing; NULL: it draws.
    const struct plan_event *events;
    size_t event_count;
    const char *notes; // file for a line for each call; NULL: none
    bool notes_frames; // and for each frame
    bool searched;     // the events are faults that a search has chosen
    bool apart;        // a search starts all nodes again for each run
    bool every;        // and tries places that cannot matter: offer.h
    unsigned share;    // from two faults on, one first fault in so many; 0: all
    // Called when the test begins to offer faults. NULL: no call.
    void (*at_offer)(void *arg);
    void *at_offer_arg;
    bool kept;             // what the run leaves is
    const char *nodes;     // file for what nodes print; NULL: none
    const char *states;    // file for their states; NULL: they are not read
    enum race_mode races;  // for a test that races.h applies to
    unsigned cycles_tried; // runs whose lock cycles it has tried
};

// Is this process to run seeds? False: it is to run tests as usual.
bool seeds_wanted(void);

// The exit status of the program: 0, also if seeds have failed, as rows tell.
int seeds_main(const char *program, const char *suite,
               const struct graded_test *tests, size_t count);

// A row for SIM_OUT has two parts: the figures of the run, which this returns
// as an owned text, and its outcome.
char *seeds_row_begin(const struct sim_record *r);
struct seed_outcome {
    enum finding finding;
    const char *verdict;
    unsigned replays;
    unsigned same;
    uint64_t slow_seed;  // of the run after the published seeds; else 0
    const char *folder;  // NULL: nothing was kept
    const char *message; // NULL: none; only its first line is written
};
void seeds_row_write(FILE *out, const char *begin,
                     const struct seed_outcome *o);

// run.c: one run. `kept`: what remains of it is copied below this folder, and
// *folder is where, owned; NULL: nothing is.
void seeds_run(struct seeds *s, uint64_t seed, struct trial *t,
               const char *kept, char **folder);

// shrink.c: leaves out of the last run's events, which failed by t, what it can
// fail without. Returns what is left, owned, and how many: *count.
struct plan_event *seeds_shrink(struct seeds *s, uint64_t seed,
                                const struct trial *t, size_t *count);

// keep.c: after a run that failed by t, runs it once more with logs, unless
// `whole` with only those events that it needs, and keeps that below `base`.
// The folder, owned; NULL: it cannot be written, as standard error says.
char *seeds_keep(struct seeds *s, const char *base, bool whole, uint64_t seed,
                 const struct trial *t);

// Writes run.trace of the last run, which ended as `t`, and its report to the
// run's directory, for kept_draw. False: standard error says why not.
bool seeds_describe(const struct seeds *s, uint64_t seed, const struct trial *t,
                    const char *folder);

// After a shrunk or searched run: lists its few events for the story and the
// page, in log/.chosen (trace/chosen.h) below `folder`.
void seeds_note_chosen(const struct seeds *s, const char *folder);

// The event as it occurred in this run, or NULL.
const struct plan_event *seeds_find_event(const struct sim_record *r,
                                          const struct plan_event *e);

// show.c: SIM_SHOW, below `base`. The last line of output ends with the page's
// path. The exit status: 0 if there is a page, 2 if FAULTS is invalid, else 1.
int seeds_show(struct seeds *s, const char *base);

// twice.c: so often again, after a run that failed by t. How many of these runs
// were the same and failed by the same?
unsigned seeds_replay(struct seeds *s, uint64_t seed, const struct trial *t,
                      unsigned times);

// Once more with the same seed, after a run with that record. False,
// and a text, owned, that names the first difference, if they differ.
bool seeds_same_again(struct seeds *s, uint64_t seed, char **difference);

#endif
