#include "grading/harness/runner/repeats.h"

#include "grading/harness/runner/points.h"
#include "grading/harness/runner/probes.h"

static unsigned price_of(const struct probe *probe)
{
    return finding_price(probe->finding, test_step(probe->test));
}

static bool is_for_twins(enum finding finding)
{
    return (finding_price(finding, STEP_TWIN) & PRICE_TEST) != 0;
}

// Returns false if the twin has yet to run.
static bool ask_twin(struct run *run, const struct probe *failure,
                     struct test *twin, bool *confirms)
{
    *confirms = false;
    if (twin == NULL || !is_for_twins(failure->finding))
        return true;
    const struct probe *probe =
        probes_ask(run, twin, PROBE_SLOW, failure->repetition, 0);
    *confirms = is_for_twins(probe->finding);
    return !probe->is_wanted;
}

// Returns false if further runs are needed. Asks for no more than could decide.
static bool repeat(struct run *run, const struct probe *failure)
{
    const int passes_needed = RULE_REPEATS - RULE_REPEATS_FAILING + 1;
    int failures = 0;
    int passes = 0;
    int open = 0;
    for (int attempt = 1; failures + open < RULE_REPEATS_FAILING &&
                          passes + open < passes_needed;
         attempt++) {
        const struct probe *probe = probes_ask(run, failure->test, PROBE_TEST,
                                               failure->repetition, attempt);
        if (probe->finding == FINDING_PASSED)
            passes++;
        else if (finding_whose(probe->finding) == WHOSE_STUDENT)
            failures++;
        else
            open++;
        if (!probe->is_wanted &&
            (price_of(probe) & (PRICE_CAP | PRICE_WITHHOLD)) != 0)
            probe_charge(probe, failure->test);
    }
    if (failures >= RULE_REPEATS_FAILING)
        probe_charge(failure, failure->test);
    return open == 0 || (failure->test->price & PRICE_WITHHOLD) != 0;
}

// Returns false if further runs are needed.
static bool settle(struct run *run, const struct probe *failure,
                   struct test *twin)
{
    unsigned price = price_of(failure);
    unsigned adds = price & ~failure->test->price & (PRICE_TEST | PRICE_CAP);
    if ((price & PRICE_REPEAT) == 0 || adds == 0)
        return true;
    bool twin_confirms = false;
    if (!ask_twin(run, failure, twin, &twin_confirms))
        return false;
    if (!twin_confirms)
        return repeat(run, failure);
    probe_charge(failure, failure->test);
    return true;
}

// Decides the repetitions from `first` to `last`. Returns false if further runs
// are needed, or the test's other repetitions are not.
static bool decide(struct run *run, struct test *test, struct test *twin,
                   int first, int last)
{
    bool has_all = true;
    for (int i = first; i <= last; i++) {
        const struct probe *probe = probes_ask(run, test, PROBE_TEST, i, 0);
        if (probe->is_wanted)
            has_all = false;
        else if ((price_of(probe) & PRICE_REPEAT) == 0)
            probe_charge(probe, test);
    }
    for (int i = first; i <= last && has_all; i++)
        has_all = (test->price & PRICE_STOP) == 0 &&
                  settle(run, probes_ask(run, test, PROBE_TEST, i, 0), twin);
    return has_all && (test->price & PRICE_STOP) == 0;
}

void repeats_decide(struct run *run, struct test *test, struct test *twin)
{
    test->ended = 1;
    test->price = PRICE_FREE;
    test->priced = FINDING_PASSED;
    if (decide(run, test, twin, 1, 1))
        decide(run, test, twin, 2, test->about.repetitions);
}
