// races.c - turns what the race check has recorded into a report, such as:
//
//     a data race in s1: no lock orders these two accesses
//     a handler writes, holding no lock
//       ... its stack ...
//     the thread 'ticker' reads, holding the lock from server.c:52 (tick)
//       ... its stack ...
//
// During a simulated run, the check (common/runtime/sim/race.h) records data
// races, deadlocks, broken invariants and *lock cycles*, which are locks that
// threads take in opposite orders. Each is a struct race_finding with `count`
// *steps*, or 0 if nothing was found. A step is one thread's memory access or
// use of a lock, so the race above has two.
//
// Afterward, seeds.c (for `make sim`) or check/unit.c (for `make test`) asks
// for a report. Since a seed repeats its run exactly, further runs can supply
// what is missing:
//
//   - To be fast, the check records only the later access of a data race. A
//     second run in a slower mode records the earlier one too.
//   - A lock cycle may be harmless. Further runs hold its threads back, to
//     provoke a deadlock. If they cannot, the cycle is only a warning.
#include "grading/harness/seeds/races.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/sim/code.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/source.h"
#include "grading/harness/seeds/rerun.h"

enum {
    // Only so many seeds have their lock cycles tried. Each try costs several
    // runs, and a harmless cycle would be tried again in every seed.
    TRIED_SEEDS_MAX = 3,
    STACK_INDENT = 2,
    // The function that should have locked may be far up the stack, as when
    // journal_open calls back into the lab.
    CALLERS_MAX = 4,
};

bool races_apply_to(const struct graded_test *test)
{
    const char *value = setting("SIM_RACES");
    // Fault searches run without the check, which would slow them down.
    bool is_search = test->faults != 0;
    return !is_search && (value == NULL || strcmp(value, "0") != 0);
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
    sim_code_prefer_plain(false); // load the nodes with the check's hooks
    return true;
}

// --- The report's text ------------------------------------------------------

static void print_action(FILE *out, const struct race_site *site)
{
    static const char *const verbs[] = {[RACE_READ] = "reads",
                                        [RACE_WRITE] = "writes",
                                        [RACE_FREE] = "frees",
                                        [RACE_LOCK] = "asks for a lock",
                                        [RACE_UPDATE] = "updates a volatile",
                                        [RACE_UNLOCK] = "releases the lock"};
    if (site->thread[0] == '\0')
        fprintf(out, "a handler %s", verbs[site->action]);
    else
        fprintf(out, "the thread '%s' %s", site->thread, verbs[site->action]);
}

// Prints where the thread took the last lock that it holds. site->locked_at is
// that place as an offset in `program`, or 0.
static void print_held_lock(FILE *out, const char *program,
                            const struct race_site *site)
{
    if (site->action == RACE_UNLOCK) {
        fputc('\n', out);
        return;
    }
    if (site->locked_at == 0) {
        fputs(", holding no lock\n", out);
        return;
    }
    struct symbol locked;
    symbols_find(program, &site->locked_at, 1, &locked);
    if (locked.line == 0) { // a prebuilt earlier lab has no line numbers
        fputs(", holding a lock of the provided code\n", out);
        return;
    }
    fprintf(out, ", holding the lock from %s:%d (%s)\n", basename(locked.file),
            locked.line, locked.function);
}

// Prints one step. `text` gets it with the stack, and `summary` with only its
// position. With `quotes`, the stack includes lines of source code.
static void print_step(FILE *text, FILE *summary, const char *program,
                       const struct race_site *site, bool quotes)
{
    // source_find turns the frames' offsets into files and lines.
    struct stack_note note = {.signal = 0};
    struct source_stack stack;
    memcpy(note.frames, site->frames, sizeof site->frames);
    source_find(&stack, program, &note);
    // An unlock is only where an invariant was checked. So its line is not
    // quoted, and the report names the functions that ran before it.
    if (site->action == RACE_UNLOCK) {
        source_find_recent(&stack, program, &note);
        fputs("the state went wrong earlier; the check runs when ", text);
        quotes = false;
    }

    print_action(text, site);
    print_held_lock(text, program, site);
    source_print_callers(text, STACK_INDENT, &stack, CALLERS_MAX, quotes);

    print_action(summary, site);
    // The summary names two frames: stack.first, which is in a lab or its test,
    // and its caller, which is often the one that should have taken the lock.
    for (size_t i = stack.first; i < stack.count && i <= stack.first + 1; i++) {
        if (i > stack.first && stack.frames[i].line == 0)
            break; // a prebuilt lab has no line numbers
        char *place = source_place(&stack.frames[i]);
        fprintf(summary, " %s %s", i == stack.first ? "at" : "from", place);
        free(place);
    }
}

// Returns the report's first line, with %s for the node's name.
static const char *heading_format(enum finding finding)
{
    if (finding == FINDING_DATA_RACE)
        return "a data race in %s: no lock orders these two accesses\n";
    if (finding == FINDING_DEADLOCK)
        return "a deadlock in %s: each thread waits for another one's lock\n";
    if (finding == FINDING_BROKEN_INVARIANT)
        return "a broken invariant in %s:\n";
    return "locks in opposite orders in %s: no run has deadlocked, but one "
           "may\n";
}

// Puts `found`, which is one of `all`, into words.
static struct race_report describe(enum finding finding,
                                   const struct race_finding *found,
                                   const struct race_findings *all, bool quotes)
{
    struct race_report report = {.finding = finding};
    size_t text_size, summary_size;
    FILE *text = open_memstream(&report.text, &text_size);
    FILE *summary = open_memstream(&report.summary, &summary_size);
    fprintf(text, heading_format(finding), found->node_name);
    fprintf(summary, "%s: in %s, ", finding_text(finding), found->node_name);
    if (finding == FINDING_BROKEN_INVARIANT) {
        fprintf(text, "%s\n", all->broken);
        fprintf(summary, "%s: ", all->broken);
    }
    for (size_t i = 0; i < found->count; i++) {
        if (i > 0)
            fputs(", and ", summary);
        print_step(text, summary, all->program, &found->steps[i].site, quotes);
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
// `s` has the test's settings, and s->record->races has the first run's
// findings, which these functions complete.

// Runs the seed again, and returns what the check finds in that mode. Any other
// failure of that run is ignored.
static struct race_findings run_again(struct seeds s, uint64_t seed,
                                      enum race_mode mode)
{
    s.races = mode;
    s.nodes = s.notes = s.states = NULL; // keep the first run's files
    return rerun_seed(s, seed, NULL).races;
}

// Completes the recorded data race with a run in the slower mode, RACE_REPORT.
// A run with undefined behavior may not repeat, and then the earlier access
// stays unknown.
static void find_earlier_access(const struct seeds *s, uint64_t seed)
{
    struct race_finding race = run_again(*s, seed, RACE_REPORT).race;
    if (race.count > 0)
        s->record->races.race = race;
}

// Holds back each thread of the cycle alone, and then all of them together,
// until a run deadlocks. That deadlock is added to the first run's record.
static void try_cycle(const struct seeds *s, uint64_t seed,
                      const struct race_finding *cycle)
{
    struct race_finding *deadlock = &s->record->races.deadlock;
    for (size_t step = 0; step <= cycle->count && deadlock->count == 0;
         step++) {
        // This applies to the next run. step == cycle->count means all threads.
        race_try_cycle(cycle, step);
        *deadlock = run_again(*s, seed, RACE_DETECT).deadlock;
        race_try_cycle(NULL, 0);
    }
}

// Further runs need child processes, which are turned off under gdb.
static bool should_try_cycles(const struct seeds *s)
{
    return s->record->races.cycles[0].count > 0 && s->fork &&
           s->cycles_tried < TRIED_SEEDS_MAX;
}

// --- Reports ----------------------------------------------------------------

// Whether a bug is certain, which a mere lock cycle is not.
static bool has_finding(const struct race_findings *found)
{
    return found->race.count > 0 || found->deadlock.count > 0 ||
           found->invariant.count > 0;
}

bool races_need_report(const struct seeds *s)
{
    return has_finding(&s->record->races) || should_try_cycles(s);
}

struct race_report races_report(struct seeds *s, uint64_t seed, bool quotes)
{
    struct race_findings *found = &s->record->races;
    if (!has_finding(found) && should_try_cycles(s)) {
        s->cycles_tried++;
        for (size_t i = 0; i < RACE_CYCLES_MAX; i++)
            if (found->cycles[i].count > 0)
                try_cycle(s, seed, &found->cycles[i]);
    }
    bool lacks_earlier_access = found->race.count == 1;
    if (lacks_earlier_access && found->deadlock.count == 0 && s->fork)
        find_earlier_access(s, seed);

    // Only the most serious result is reported.
    if (found->deadlock.count > 0)
        return describe(FINDING_DEADLOCK, &found->deadlock, found, quotes);
    if (found->race.count > 0)
        return describe(FINDING_DATA_RACE, &found->race, found, quotes);
    if (found->invariant.count > 0)
        return describe(FINDING_BROKEN_INVARIANT, &found->invariant, found,
                        quotes);
    if (found->cycles[0].count > 0)
        return describe(FINDING_LOCK_CYCLE, found->cycles, found, quotes);
    return (struct race_report){.finding = FINDING_PASSED};
}

struct race_report races_report_test(const struct graded_test *test,
                                     uint64_t seed, const char *folder,
                                     bool quotes)
{
    const char *ck_fork = setting("CK_FORK"); // "no" under gdb
    struct seeds s = rerun_settings(test, folder);
    s.fork = ck_fork == NULL || strcmp(ck_fork, "no") != 0;
    struct race_report report = races_report(&s, seed, quotes);
    free(s.tmp);
    return report;
}
