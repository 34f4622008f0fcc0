// seed_targets.c - checks that the seeds of `make sim` exercise each test.
//
// A test of retries passes without testing anything if no seed loses a reply.
// So each run reports the situations that it has reached as *marks*, short
// strings such as "lose-reply KeyValue.Put". A test lists the marks that it
// needs, its *targets*, and fails if there is a target that no seed reaches:
//
//     FAILED  TEST: 'lose-reply KeyValue.Put' was not reached in 40 seeds
//
// check_demands and check_stuck detect two other ways of testing too little.
// tally.c passes each seed's result to seed_targets_add, and calls
// seed_targets_check at the end.
#include "grading/harness/runner/seed_targets.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "grading/harness/check/demands.h"
#include "grading/harness/runner/run.h"

enum {
    SEEDS_MIN = 30, // a test with fewer seeds may miss a target by bad luck
    // The same for check_demands. If one seed in ten checks a demand, the
    // chance that 150 seeds all miss it is 1 in 7 million.
    DEMAND_SEEDS_MIN = 150,
    // The limits of check_stuck. The second is for tests that use the fault
    // generator (grading/swarm.h), whose faults are often too severe.
    STUCK_PERCENT_MAX = 10,
    STUCK_PERCENT_MAX_GENERATED = 50,
};

// --- Collecting marks --------------------------------------------------------

// Returns whether `mark` is in a *set* of marks. That is a list with semicolons
// at both ends too, as in ";a;b;", or NULL if it is empty.
static bool has_mark(const char *set, const char *mark)
{
    char *item = xasprintf(";%s;", mark);
    bool found = set != NULL && strstr(set, item) != NULL;
    free(item);
    return found;
}

// Adds `marks`, such as "a;b", to the owned set *all. Returns how many were
// new.
static size_t add_marks(char **all, const char *marks)
{
    size_t added = 0;
    char *list = xstrdup(marks);
    for (char *rest = list, *mark;
         (mark = strtok_r(rest, ";", &rest)) != NULL;) {
        if (has_mark(*all, mark))
            continue;
        char *longer = xasprintf("%s%s;", *all != NULL ? *all : ";", mark);
        free(*all);
        *all = longer;
        added++;
    }
    free(list);
    return added;
}

// Returns the count of the demand `name`. A new one starts at zero.
static struct demand_count *find_or_add(struct demand_counts *counts,
                                        const char *name)
{
    for (size_t i = 0; i < counts->count; i++)
        if (strcmp(counts->items[i].name, name) == 0)
            return &counts->items[i];
    counts->items =
        xrealloc(counts->items, (counts->count + 1) * sizeof *counts->items);
    counts->items[counts->count] = (struct demand_count){.name = xstrdup(name)};
    return &counts->items[counts->count++];
}

void demand_counts_release(struct demand_counts *counts)
{
    for (size_t i = 0; i < counts->count; i++)
        free(counts->items[i].name);
    free(counts->items);
}

// Adds one seed's result to the test's totals. `row` is its line of JSON.
void seed_targets_add(struct test *test, const char *row)
{
    test->stuck += json_number(row, "stuck") > 0;
    char *marks = json_text(row, "marks");
    add_marks(&test->reached, marks);
    // A run has the mark "demanded: NAME" for each demand (see check_demands)
    // of its test, and "checked: NAME" for each that it was able to check.
    for (char *rest = marks; rest != NULL;) {
        const char *mark = strsep(&rest, ";");
        if (strncmp(mark, DEMANDED_MARK, strlen(DEMANDED_MARK)) == 0)
            find_or_add(&test->demands, mark + strlen(DEMANDED_MARK));
        if (strncmp(mark, CHECKED_MARK, strlen(CHECKED_MARK)) == 0)
            find_or_add(&test->demands, mark + strlen(CHECKED_MARK))->seeds++;
    }
    free(marks);
}

// --- The verdict -------------------------------------------------------------

// The targets that were missed by tests with too few seeds to fail for it.
struct excused {
    size_t count;
    char *example; // owned; NULL if count is 0
};

// Prints each target (about.marks) that the test has missed, and returns false
// if there is one. test->ended is the number of seeds that the test has run. If
// these are too few, the missed targets go to `excused` instead.
static bool check_targets(const struct test *test, struct excused *excused)
{
    bool ok = true;
    char *list = xstrdup(test->about.marks);
    for (char *rest = list, *mark;
         (mark = strtok_r(rest, ";", &rest)) != NULL;) {
        if (has_mark(test->reached, mark))
            continue;
        if (test->ended >= SEEDS_MIN) {
            printf("FAILED  %s: %s: '%s' was not reached in %d seeds\n",
                   test->about.suite, test->about.name, mark, test->ended);
            ok = false;
        } else if (excused->count++ == 0) {
            excused->example = xstrdup(mark);
        }
    }
    free(list);
    return ok;
}

// A *demand* is a requirement that a run can check only if its faults allow it,
// such as "a returned server serves". Prints how many seeds have checked each
// demand. Returns false if no seed has checked some demand, and there were too
// many seeds to blame chance.
static bool check_demands(const struct test *test)
{
    if (test->demands.count > 0)
        printf("%s: %s\n", test->about.suite, test->about.name);
    bool ok = true;
    for (size_t i = 0; i < test->demands.count; i++) {
        const struct demand_count *demand = &test->demands.items[i];
        bool is_missed = demand->seeds == 0 && test->ended >= DEMAND_SEEDS_MIN;
        printf("%-6s %5d of %d seeds checked: %s\n", is_missed ? "FAILED" : "",
               demand->seeds, test->ended, demand->name);
        ok &= !is_missed;
    }
    return ok;
}

// A run is *stuck* if its faults allow no progress, as when all replicas have
// crashed. It passes, but tests little. Prints the share of stuck seeds, if
// any, and returns whether it is acceptable.
static bool check_stuck(const struct test *test)
{
    if (test->stuck == 0)
        return true;
    int percent_max =
        test->about.generated ? STUCK_PERCENT_MAX_GENERATED : STUCK_PERCENT_MAX;
    bool ok = test->ended < SEEDS_MIN ||
              test->stuck * 100 <= test->ended * percent_max;
    printf("%s  %s: %s: %d of %d seeds (%.1f %%) end in a state where the "
           "fault model allows no progress\n",
           ok ? "      " : "FAILED", test->about.suite, test->about.name,
           test->stuck, test->ended, 100.0 * test->stuck / test->ended);
    return ok;
}

bool seed_targets_check(const struct run *run)
{
    bool ok = true;
    struct excused excused = {};
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        ok &= check_targets(test, &excused);
        ok &= check_demands(test);
        ok &= check_stuck(test);
    }
    if (excused.count > 0)
        printf("%zu target situation%s not reached, such as '%s'; "
               "run at least %d seeds per test (N counts all tests' seeds)\n",
               excused.count, excused.count > 1 ? "s were" : " was",
               excused.example, SEEDS_MIN);
    free(excused.example);
    return ok;
}

// Counts the different marks that all tests together have reached.
size_t seed_targets_count(const struct run *run)
{
    char *all = NULL;
    size_t count = 0;
    for (size_t i = 0; i < run->test_count; i++)
        if (run->tests[i]->reached != NULL)
            count += add_marks(&all, run->tests[i]->reached);
    free(all);
    return count;
}
