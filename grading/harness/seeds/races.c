#include "grading/harness/seeds/races.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sim/code.h"
#include "common/runtime/sim/race.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/source.h"
#include "grading/harness/seeds/seeds.h"

enum {
    // Each try costs several runs, and a harmless cycle is in every seed.
    TRIED_RUNS_MAX = 3,
    INDENT = 2,
};

bool races_apply_to(const struct graded_test *test)
{
    const char *wanted = setting("SIM_RACES");
    return test->faults == 0 && (wanted == NULL || strcmp(wanted, "0") != 0);
}

bool races_watch(const struct graded_test *test)
{
    static struct sim_record *record; // shared with the test's process
    if (!races_apply_to(test))
        return false;
    if (record == NULL)
        record = sim_record_new();
    sim_record_use(record);
    sim_record_clear(record);
    race_set_mode(RACE_DETECT);
    sim_code_prefer_plain(false);
    return true;
}

// --- The text ---------------------------------------------------------------

static const char *verb_of(enum race_action action)
{
    switch (action) {
    case RACE_READ:
        return "reads";
    case RACE_WRITE:
        return "writes";
    case RACE_FREE:
        return "frees";
    case RACE_LOCK:
        break;
    }
    return "asks for a lock";
}

static void print_thread(FILE *out, const struct race_site *site)
{
    if (site->thread[0] == '\0')
        fprintf(out, "a handler %s", verb_of(site->action));
    else
        fprintf(out, "the thread '%s' %s", site->thread, verb_of(site->action));
}

static void print_lock(FILE *out, const char *program,
                       const struct race_site *site)
{
    if (site->locked_at == 0) {
        fputs(", holding no lock\n", out);
        return;
    }
    struct symbol at;
    symbols_find(program, &site->locked_at, 1, &at);
    fprintf(out, ", holding the lock from %s:%d (%s)\n", basename(at.file),
            at.line, at.function);
}

static void print_step(FILE *text, FILE *summary, const char *program,
                       const struct race_site *site, bool quotes)
{
    struct stack_note note = {.signal = 0};
    struct source_stack stack;
    memcpy(note.frames, site->frames, sizeof site->frames);
    source_find(&stack, program, &note);

    print_thread(text, site);
    print_lock(text, program, site);
    source_print_short(text, INDENT, &stack, quotes);

    print_thread(summary, site);
    if (stack.first < stack.count) {
        char *place = source_place(&stack.frames[stack.first]);
        fprintf(summary, " at %s", place);
        free(place);
    }
}

static const char *heading_of(enum finding finding)
{
    if (finding == FINDING_DATA_RACE)
        return "a data race in %s: no lock orders these two accesses\n";
    if (finding == FINDING_DEADLOCK)
        return "a deadlock in %s: each thread waits for another one's lock\n";
    return "locks in opposite orders in %s: no run has deadlocked, but one "
           "may\n";
}

static struct race_report describe(enum finding finding,
                                   const struct race_finding *found,
                                   const char *program, bool quotes)
{
    struct race_report report = {.finding = finding};
    size_t sizes[2];
    FILE *text = open_memstream(&report.text, &sizes[0]);
    FILE *summary = open_memstream(&report.summary, &sizes[1]);
    fprintf(text, heading_of(finding), found->node_name);
    fprintf(summary, "%s: in %s, ", finding_text(finding), found->node_name);
    for (size_t i = 0; i < found->count; i++) {
        if (i > 0)
            fputs(", and ", summary);
        print_step(text, summary, program, &found->steps[i].site, quotes);
    }
    fclose(text);
    fclose(summary);
    return report;
}

void race_report_release(struct race_report *report)
{
    free(report->summary);
    free(report->text);
}

// --- Further runs -----------------------------------------------------------

// Returns what a further run with the seed finds, in a static variable. Any
// other failure of that run is ignored. The record of `s` stays as it is.
static const struct race_findings *run_again(const struct seeds *s,
                                             uint64_t seed, enum race_mode mode)
{
    static struct race_findings found;
    struct seeds again = *s;
    struct trial t;
    again.races = mode;
    again.record = sim_record_new();
    again.nodes = again.notes = again.states = NULL;
    sim_record_use(again.record);
    seeds_run(&again, seed, &t, NULL, NULL);
    trial_release(&t);
    found = again.record->races;
    sim_record_use(s->record);
    sim_record_free(again.record);
    return &found;
}

// A run with undefined behavior may not repeat. Then one access stays unknown.
static void find_earlier_access(const struct seeds *s, uint64_t seed)
{
    const struct race_findings *found = run_again(s, seed, RACE_REPORT);
    if (found->race.count > 0)
        s->record->races.race = found->race;
}

// Holds back each step of a cycle alone, and then all of them together, until a
// run deadlocks.
static void try_cycle(const struct seeds *s, uint64_t seed,
                      const struct race_finding *cycle)
{
    struct race_finding *deadlock = &s->record->races.deadlock;
    for (size_t step = 0; step <= cycle->count && deadlock->count == 0;
         step++) {
        race_try_cycle(cycle, step);
        *deadlock = run_again(s, seed, RACE_DETECT)->deadlock;
        race_try_cycle(NULL, 0);
    }
}

static bool tries_cycles(const struct seeds *s)
{
    return s->record->races.cycles[0].count > 0 && s->fork &&
           s->cycles_tried < TRIED_RUNS_MAX;
}

// --- Reports ----------------------------------------------------------------

bool races_need_report(const struct seeds *s)
{
    const struct race_findings *found = &s->record->races;
    return found->race.count > 0 || found->deadlock.count > 0 ||
           tries_cycles(s);
}

struct race_report races_report(struct seeds *s, uint64_t seed, bool quotes)
{
    struct race_findings *found = &s->record->races;
    if (found->race.count == 0 && found->deadlock.count == 0 &&
        tries_cycles(s)) {
        s->cycles_tried++;
        for (size_t i = 0; i < RACE_CYCLES_MAX; i++)
            if (found->cycles[i].count > 0)
                try_cycle(s, seed, &found->cycles[i]);
    }
    if (found->race.count == 1 && found->deadlock.count == 0 && s->fork)
        find_earlier_access(s, seed);
    const char *program = found->program;
    if (found->deadlock.count > 0)
        return describe(FINDING_DEADLOCK, &found->deadlock, program, quotes);
    if (found->race.count > 0)
        return describe(FINDING_DATA_RACE, &found->race, program, quotes);
    if (found->cycles[0].count > 0)
        return describe(FINDING_LOCK_CYCLE, found->cycles, program, quotes);
    return (struct race_report){.finding = FINDING_PASSED};
}

struct race_report races_report_test(const struct graded_test *test,
                                     uint64_t seed, const char *folder,
                                     bool quotes)
{
    const char *fork = setting("CK_FORK");
    struct seeds s = {.suite = "",
                      .test = test,
                      .tmp = xstrdup(folder),
                      .time_scale = setting_number("LAB_TIME_SCALE", 1),
                      .fork = fork == NULL || strcmp(fork, "no") != 0,
                      .record = sim_record()};
    *strrchr(s.tmp, '/') = '\0';
    struct race_report report = races_report(&s, seed, quotes);
    free(s.tmp);
    return report;
}
