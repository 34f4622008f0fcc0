// points.c - turns the results of tests into points, counted in hundredths.
// `make test` and `make points` use it. docs/learn/points.md has the rules.
//
// A lab is graded in parts, such as 3a. Suppose that a part has three *graded*
// tests, worth 9, 2 and 1 points, and that the caps are 75 % and 95 %:
//
//   the failure                                     points  because of
//   the 2-point test times out                      10      PRICE_TEST
//   the 2-point test gets a wrong answer             9      PRICE_CAP
//   the 2-point test times out only when simulated  10      PRICE_TWIN
//   a check finds a data race                       11.4    PRICE_FINDING_CAP
//
// The outcome of a run is called a *finding*, and its *price* is a set of such
// flags (check/findings.def). Points are computed in three stages:
//
//   1. points_charge adds the price of each finding to test->price.
//   2. points_charge_twin handles the third row, and sets the graded test's
//      `lost_to`.
//   3. points_of_part adds up the tests that are not lost, and applies the
//      lowest cap.
#include "grading/harness/runner/points.h"

#include <string.h>
#include <sys/param.h>

#include "grading/harness/check/program_kind.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/order.h"

// A graded test either states its points (`hundredths`), or has a `weight`, by
// which it shares the points of its section of the assignment.
bool test_is_graded(const struct test *test)
{
    return test->about.hundredths > 0 || test->about.weight > 0;
}

bool test_is_in_part(const struct test *test, const char *part)
{
    return strcmp(test->about.part, part) == 0;
}

// Returns the step of grading to which the test belongs. A finding has a
// different price in each step. A test with about.faults is a search, which
// tries all runs with up to that many faults.
enum step test_step(const struct test *test)
{
    const struct listing *about = &test->about;
    if (test->is_sanitized)
        return STEP_MEMORY;
    if (test_is_graded(test) || test_starts_nodes(test))
        return STEP_TEST;
    if (!setting_is_simulated(test->program))
        return STEP_UNIT;
    return about->faults > 0 ? STEP_SEARCH : STEP_SEEDS;
}

// Only a program whose name ends in "cluster_test" runs none of the student's
// code in its own process.
bool test_starts_nodes(const struct test *test)
{
    struct program_kind kind = program_kind_of(test->program);
    return kind.tests == PROGRAM_CLUSTER && !kind.is_simulated;
}

struct test *test_find_graded(const struct run *run,
                              const struct test *simulated)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (test_is_graded(run->tests[i]) && test_starts_nodes(run->tests[i]) &&
            order_is_same_test(run->tests[i], simulated))
            return run->tests[i];
    return NULL;
}

// A test with nodes and a fixed script, unlike a unit test that is simulated.
static bool is_scripted(const struct test *simulated)
{
    return program_kind_of(simulated->program).tests == PROGRAM_CLUSTER &&
           !simulated->about.generated;
}

// Grading runs a simulated test with the seeds 1 to N, and this returns N. If
// the test is the simulated form of a graded test, N is at least that test's
// number of repetitions, and at least RULE_TWIN_SEEDS.
int test_published_seeds(const struct run *run, const struct test *simulated)
{
    int seeds = simulated->about.published_seeds;
    const struct test *graded = test_find_graded(run, simulated);
    if (graded == NULL)
        return seeds == 0 && is_scripted(simulated) ? RULE_TWIN_SEEDS : seeds;
    if (seeds < graded->about.repetitions)
        seeds = graded->about.repetitions;
    return seeds < RULE_TWIN_SEEDS ? RULE_TWIN_SEEDS : seeds;
}

bool test_is_check(const struct run *run, const struct test *test)
{
    if (test->about.hidden) // students could not repeat it
        return false;
    switch (test_step(test)) {
    case STEP_TEST:
        break;
    case STEP_UNIT: // what a command does also depends on the machine
        return program_kind_of(test->program).tests != PROGRAM_COMMANDS;
    case STEP_SEARCH:
        return true;
    case STEP_SEEDS:
        return test_published_seeds(run, test) > 0;
    case STEP_MEMORY:
        return test_find_graded(run, test) != NULL;
    }
    return false;
}

// --- Prices ------------------------------------------------------------------

// How serious a price is, from least to most. A test is reported with its most
// serious finding. PRICE_WITHHOLD means that a run gave no usable result, so
// the points are not final.
enum severity { SEVERITY_FREE, SEVERITY_LOSS, SEVERITY_WITHHELD, SEVERITY_CAP };

static enum severity severity_of(unsigned price)
{
    if ((price & PRICE_CAP) != 0)
        return SEVERITY_CAP;
    if ((price & PRICE_WITHHOLD) != 0)
        return SEVERITY_WITHHELD;
    bool costs = (price & (PRICE_TEST | PRICE_TWIN | PRICE_FINDING_CAP)) != 0;
    return costs ? SEVERITY_LOSS : SEVERITY_FREE;
}

// Adds the finding's price, and keeps the most serious finding in test->priced.
// Returns whether that is the new one.
bool points_charge(struct test *test, enum finding finding)
{
    unsigned price = finding_price(finding, test_step(test));
    bool is_worst = test->priced == FINDING_PASSED ||
                    severity_of(price) > severity_of(test->price);
    test->price |= price;
    if (is_worst)
        test->priced = finding;
    return is_worst;
}

// Returns a defect that the build has found in the student's code, and that
// makes this test's result worthless, such as code that could forge a pass.
// Returns NULL if there is none. Code in a separate process cannot do such
// harm.
const struct build_finding *points_find_build(const struct run *run,
                                              const struct test *test)
{
    for (size_t i = 0; i < run->built_count; i++)
        if (!test_starts_nodes(test) &&
            finding_price(run->built[i].finding, test_step(test)) != PRICE_FREE)
            return &run->built[i];
    return NULL;
}

bool points_are_lost(const struct test *test)
{
    return (test->price & PRICE_TEST) != 0 || test->lost_to != NULL;
}

// --- Points ------------------------------------------------------------------

static bool shares_section(const struct listing *a, const struct listing *b)
{
    return strcmp(a->part, b->part) == 0 && strcmp(a->section, b->section) == 0;
}

static bool comes_before(const struct listing *a, const struct listing *b)
{
    int order = strcmp(a->suite, b->suite);
    return order != 0 ? order < 0 : strcmp(a->name, b->name) < 0;
}

// Returns the test's stated points, or its share of its section's points. A
// share is known only if no graded test is missing from the run (`has_all`).
//
// Rounding each share separately would not add up to the section's points. So
// the tests are lined up by suite and name, and a share is the difference
// between two rounded running totals. Three equal tests get 33, 33 and 34.
int points_of_test(const struct run *run, const struct test *test)
{
    const struct listing *own = &test->about;
    if (own->weight == 0 || !run->has_all)
        return own->hundredths;
    int64_t weight_before = 0;
    int64_t other_weight = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct listing *other = &run->tests[i]->about;
        if (other == own || !shares_section(other, own))
            continue;
        other_weight += other->weight;
        if (comes_before(other, own))
            weight_before += other->weight;
    }
    int64_t weight = other_weight + own->weight;
    int64_t total = 100 * (int64_t)own->section_points;
    return (int)(total * (weight_before + own->weight) / weight -
                 total * weight_before / weight);
}

// Returns the most that a part can get under a cap.
static int most_under(double percent, struct points points)
{
    return (int)(points.of * percent / 100);
}

// Returns the lowest cap that the test's findings put on its part, or 100.
static double cap_percent_of(const struct run *run, const struct test *test)
{
    double percent = 100;
    if ((test->price & PRICE_CAP) != 0)
        percent = run->caps.wrong_answer;
    if ((test->price & PRICE_FINDING_CAP) != 0 && test_is_check(run, test))
        percent = MIN(percent, run->caps.finding);
    if ((test->price & PRICE_UNSAFE) != 0 && test_is_graded(test) &&
        test->about.is_safety)
        percent = MIN(percent, run->caps.safety);
    return percent;
}

// Returns whether the part's cap is to be blamed on `test` rather than on
// `other`, which may be NULL. Of equal caps, the more basic failure is named.
static bool caps_first(const struct run *run, const struct test *test,
                       const struct test *other)
{
    double percent = cap_percent_of(run, test);
    if (other == NULL)
        return percent < 100;
    if (percent != cap_percent_of(run, other))
        return percent < cap_percent_of(run, other);
    return order_compare_failures(test, other) < 0;
}

struct points points_of_part(const struct run *run, const char *part)
{
    struct points points = {};
    const struct test *capping = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        // A test that was left out (skips.h) counts toward the maximum.
        bool counts = test->ended > 0 || test->is_not_run;
        if (!counts || !test_is_in_part(test, part))
            continue;
        int worth = points_of_test(run, test);
        bool is_withheld = severity_of(test->price) == SEVERITY_WITHHELD;
        points.of += worth;
        if (!points_are_lost(test) && !is_withheld)
            points.uncapped += worth;
        if (caps_first(run, test, capping))
            capping = test;
        if (is_withheld && points.withheld_by == NULL)
            points.withheld_by = test;
    }
    points.got = points.uncapped;
    points.cap_percent = capping != NULL ? cap_percent_of(run, capping) : 100;
    // A cap is a share of the whole part, so it applies only if the run has all
    // graded tests and has not stopped early.
    bool is_complete = run->has_all && !run->stop;
    if (is_complete && points.got > most_under(points.cap_percent, points)) {
        points.got = most_under(points.cap_percent, points);
        points.capped_by = capping;
    }
    return points;
}

// With 12 points and a cap of 9, a graded test of 2 points is lost, but one of
// 5 points caps the part. That includes the finding cap, in case a term has
// turned the other one off.
void points_charge_twin(struct run *run, struct test *simulated)
{
    if ((simulated->price & (PRICE_TWIN | PRICE_CAP)) != PRICE_TWIN)
        return;
    struct test *graded = test_find_graded(run, simulated);
    if (graded == NULL) {
        simulated->price |= PRICE_FINDING_CAP;
        return;
    }
    if (graded->is_not_run || points_are_lost(graded))
        return;
    struct points points = points_of_part(run, simulated->about.part);
    int left = points.uncapped - points_of_test(run, graded);
    if (left >= most_under(run->caps.wrong_answer, points))
        graded->lost_to = simulated;
    else
        simulated->price |= PRICE_CAP | PRICE_FINDING_CAP;
}

// Returns whether the worst finding of this step could still lower the part's
// points. If not, `make points` skips the step for this part.
bool points_are_at_stake(const struct run *run, const char *part,
                         enum step step)
{
    unsigned worst = step_worst_price(step);
    struct points points = points_of_part(run, part);
    if ((worst & PRICE_CAP) != 0 &&
        points.got > most_under(run->caps.wrong_answer, points))
        return true;
    return (worst & PRICE_FINDING_CAP) != 0 &&
           points.got > most_under(run->caps.finding, points);
}
