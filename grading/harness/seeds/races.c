#include "grading/harness/seeds/races.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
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
    race_enable(true);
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

// --- Lock cycles ------------------------------------------------------------

// Holds back each step alone, and then all together. Returns whether a run has
// deadlocked. Any other failure of these runs may be due to the delays.
static bool try_cycle(struct seeds *s, uint64_t seed,
                      const struct race_finding *cycle)
{
    for (size_t step = 0; cycle->count > 0 && step <= cycle->count; step++) {
        struct trial t;
        race_try_cycle(cycle, step);
        seeds_run(s, seed, &t, NULL, NULL);
        race_try_cycle(NULL, 0);
        trial_release(&t);
        if (s->record->races.deadlock.count > 0)
            return true;
    }
    return false;
}

// Sets found->deadlock if one of its cycles deadlocks. The caller's record
// stays that of the first run.
static void try_cycles(const struct seeds *s, uint64_t seed,
                       struct race_findings *found)
{
    struct seeds again = *s;
    again.record = sim_record_new();
    again.nodes = again.notes = again.states = NULL;
    sim_record_use(again.record);
    for (size_t i = 0; i < RACE_CYCLES_MAX && found->deadlock.count == 0; i++)
        if (try_cycle(&again, seed, &found->cycles[i]))
            found->deadlock = again.record->races.deadlock;
    sim_record_use(s->record);
    sim_record_free(again.record);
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
        try_cycles(s, seed, found);
    }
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
