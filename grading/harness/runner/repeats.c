#include "grading/harness/runner/repeats.h"

#include "grading/harness/runner/points.h"
#include "grading/harness/runner/probes.h"

static unsigned price_of(const struct probe *probe)
{
    return finding_price(probe->finding, test_step(probe->test));
}

static bool costs_twin(enum finding finding)
{
    return (finding_price(finding, STEP_SEEDS) & PRICE_TWIN) != 0;
}

// Returns false if a further run is needed.
static bool repeat(struct run *run, const struct probe *failure)
{
    struct test *test = failure->test;
    for (int attempt = 1; attempt <= RULE_REPEATS; attempt++) {
        const struct probe *probe =
            probes_ask(run, test, PROBE_TEST, failure->repetition, attempt);
        if (probe->is_wanted)
            return false;
        if (probe->finding == FINDING_PASSED) {
            probe_excuse(failure);
            return true;
        }
        if ((price_of(probe) & (PRICE_CAP | PRICE_WITHHOLD)) != 0) {
            probe_charge(probe, test);
            return true;
        }
    }
    probe_charge(failure, test);
    return true;
}

// Returns false if further runs are needed.
static bool settle(struct run *run, const struct probe *failure,
                   struct test *twin)
{
    if ((price_of(failure) & PRICE_REPEAT) == 0 ||
        points_are_lost(failure->test))
        return true;
    if (twin == NULL || !costs_twin(failure->finding))
        return repeat(run, failure);
    const struct probe *seeds = probes_ask(run, twin, PROBE_SEEDS, 1, 0);
    if (seeds->is_wanted)
        return false;
    if (!costs_twin(seeds->finding))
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
