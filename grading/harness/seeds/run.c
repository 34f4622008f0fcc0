// run.c - one run of a test: in a folder and, as a rule, in a child.
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rpc/trace.h"
#include "common/runtime/alloc.h"
#include "common/runtime/folder.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/sim/digest.h"
#include "common/runtime/sim/files.h"
#include "common/runtime/sim/offer.h"
#include "common/runtime/sim/race.h"
#include "common/runtime/sim/sim.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/scratch.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/batch.h"
#include "grading/harness/seeds/races.h"
#include "grading/harness/seeds/search.h"
#include "grading/harness/seeds/seeds.h"
#include "grading/harness/seeds/states.h"

enum {
    GRACE_MS = 500,
};

// What a run's process needs. It works in the run's own directory, so the paths
// of `s` are made absolute beforehand.
struct child {
    const struct seeds *s;
    char *notes, *states, *nodes; // owned; NULL as in `s`
};

static char *absolute_or_null(const char *path)
{
    return path != NULL ? folder_absolute(NULL, path) : NULL;
}

static void send_output_to(const char *path)
{
    fflush(stderr);
    int fd = open(path != NULL ? path : "/dev/null",
                  O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    if (fd < 0)
        return;
    dup2(fd, 1);
    dup2(fd, 2);
    close(fd);
    postmortem_write_lines();
}

// In the child.
static void run_test(void *arg)
{
    const struct child *child = arg;
    const struct seeds *s = child->s;
    if (s->searched)
        plan_deviate(s->events, s->event_count);
    else if (s->events != NULL)
        plan_read(s->events, s->event_count);
    if (s->every)
        sim_offer_every();
    if (s->at_offer != NULL)
        sim_at_offer(s->at_offer, s->at_offer_arg);
    FILE *notes = child->notes != NULL ? fopen(child->notes, "we") : NULL;
    if (notes != NULL) {
        setvbuf(notes, NULL, _IOLBF, 0); // it may end at any time
        sim_note_to(notes, s->notes_frames);
    }
    if (child->states != NULL)
        states_record_to(child->states);
    if (s->kept) {
        files_show();
    } else {
        trace_keep_latest();
        sim_output_skip_files();
    }
    if (s->fork)
        send_output_to(child->nodes);
    s->test->run(s->test->arg);
    search_run_ended(); // unless a cluster has said so before it was taken down
    batch_seed_passed();
}

void seeds_run(struct seeds *s, uint64_t seed, struct trial *t,
               const char *kept, char **folder)
{
    struct scratch scratch;
    if (!scratch_make(s->tmp, &scratch))
        abort();
    setenv("TMPDIR", scratch.path, 1);
    setenv("TEMP", scratch.path, 1); // Check's own
    char *text = xasprintf("%" PRIu64, seed);
    setenv("LAB_SEED", text, 1);
    free(text);

    sim_record_clear(s->record);
    race_set_mode(races_apply_to(s->test) ? s->races : RACE_OFF);
    sim_code_prefer_plain(s->test->faults > 0);
    s->kept = kept != NULL;
    struct child child = {.s = s,
                          .notes = absolute_or_null(s->notes),
                          .states = absolute_or_null(s->states),
                          .nodes = absolute_or_null(s->nodes)};
    struct graded_test test = *s->test;
    test.test = NULL;
    test.run = run_test;
    test.arg = &child;
    double limit_s = test.limit_s > 0 ? test.limit_s : UNIT_LIMIT_S;
    struct trial_options options = {
        .suite = s->suite,
        .fork = s->fork,
        .limit_s = limit_s * s->time_scale,
        .grace_ms = GRACE_MS,
    };
    trial_run(&test, &options, t);
    free(child.notes);
    free(child.states);
    free(child.nodes);
    if (kept != NULL)
        *folder = kept_copy(kept, s->suite, s->test->name, scratch.path);
    scratch_remove(&scratch);
}
