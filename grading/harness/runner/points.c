#include "grading/harness/runner/points.h"

#include <string.h>

#include "grading/harness/check/setting.h"
#include "grading/harness/check/term.h"
#include "grading/harness/runner/order.h"

bool test_is_graded(const struct test *test)
{
    return test->about.hundredths > 0 || test->about.weight > 0;
}

bool test_is_in_part(const struct test *test, const char *part)
{
    return strcmp(test->about.part, part) == 0;
}

enum step test_step(const struct test *test)
{
    const struct listing *about = &test->about;
    if (test->is_sanitized)
        return STEP_MEMORY;
    if (!test_is_graded(test) && setting_is_simulated(test->program))
        return about->faults > 0 ? STEP_SEARCH : STEP_SEEDS;
    return STEP_TEST;
}

// Only such a program has no code of the student's in its own process.
bool test_starts_nodes(const struct test *test)
{
    static const char ending[] = "cluster_test";
    size_t size = strlen(test->program);
    return size >= strlen(ending) &&
           strcmp(test->program + size - strlen(ending), ending) == 0;
}

struct test *test_find_graded(const struct run *run,
                              const struct test *simulated)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (test_is_graded(run->tests[i]) && test_starts_nodes(run->tests[i]) &&
            tests_are_twins(run->tests[i], simulated))
            return run->tests[i];
    return NULL;
}

int test_published_seeds(const struct run *run, const struct test *simulated)
{
    int seeds = simulated->about.published_seeds;
    const struct test *graded = test_find_graded(run, simulated);
    if (graded == NULL)
        return seeds;
    if (seeds < graded->about.repetitions)
        seeds = graded->about.repetitions;
    return seeds < RULE_TWIN_SEEDS ? RULE_TWIN_SEEDS : seeds;
}

// --- Prices ------------------------------------------------------------------

static int rank_of(unsigned price)
{
    if ((price & PRICE_CAP) != 0)
        return 3;
    if ((price & PRICE_WITHHOLD) != 0)
        return 2;
    return (price & (PRICE_TEST | PRICE_NOT_FULL)) != 0;
}

bool points_charge(struct test *test, enum finding finding)
{
    unsigned price = finding_price(finding, test_step(test));
    bool is_worst =
        test->priced == FINDING_PASSED || rank_of(price) > rank_of(test->price);
    test->price |= price;
    if (is_worst)
        test->priced = finding;
    return is_worst;
}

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

// The section's tests stand in a row, by suite and name, each as wide as its
// weight. Rounding their borders, not their widths, keeps the sum exact.
int points_of_test(const struct run *run, const struct test *test)
{
    const struct listing *own = &test->about;
    if (own->weight == 0 || !run->has_all)
        return own->hundredths;
    int64_t before = 0;
    int64_t others = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct listing *other = &run->tests[i]->about;
        if (other == own || !shares_section(other, own))
            continue;
        others += other->weight;
        if (comes_before(other, own))
            before += other->weight;
    }
    int64_t all = others + own->weight;
    int64_t total = 100 * (int64_t)own->section_points;
    return (int)(total * (before + own->weight) / all - total * before / all);
}

static int cap_of(struct points p)
{
    return (int)((int64_t)p.of * term_wrong_answer_cap() / 100);
}

struct points points_of_part(const struct run *run, const char *part)
{
    struct points p = {0};
    const struct test *capping = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        bool counts = test->ended > 0 || test->is_not_run;
        if (!counts || !test_is_in_part(test, part))
            continue;
        int points = points_of_test(run, test);
        bool is_open = rank_of(test->price) == rank_of(PRICE_WITHHOLD);
        p.of += points;
        if (!points_are_lost(test) && !is_open)
            p.got += points;
        if ((test->price & PRICE_CAP) != 0 && capping == NULL)
            capping = test;
        if (is_open && p.withheld_by == NULL)
            p.withheld_by = test;
    }
    if (capping != NULL && run->has_all && !run->stop && p.got > cap_of(p)) {
        p.got = cap_of(p);
        p.capped_by = capping;
    }
    return p;
}

// The test that PRICE_NOT_FULL would cost now, or NULL.
static struct test *find_payer(const struct run *run, const char *part)
{
    struct test *cheapest = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        if (!test_is_graded(test) || !test_is_in_part(test, part))
            continue;
        if (cheapest == NULL ||
            points_of_test(run, test) < points_of_test(run, cheapest))
            cheapest = test;
    }
    struct points p = points_of_part(run, part);
    if (cheapest == NULL || p.of - p.got >= points_of_test(run, cheapest))
        return NULL;
    return cheapest;
}

static void charge_twin(struct run *run, struct test *check)
{
    struct test *twin = test_find_graded(run, check);
    struct points p = points_of_part(run, check->about.part);
    if (twin == NULL || twin->is_not_run || points_are_lost(twin) ||
        p.got <= cap_of(p))
        return;
    if (p.got - points_of_test(run, twin) >= cap_of(p))
        twin->lost_to = check;
    else
        check->price |= PRICE_CAP;
}

void points_deduct(struct run *run, struct test *check)
{
    if ((check->price & PRICE_TWIN) != 0)
        charge_twin(run, check);
    struct test *payer = find_payer(run, check->about.part);
    if ((check->price & PRICE_NOT_FULL) != 0 && payer != NULL)
        payer->lost_to = check;
}

bool points_are_at_stake(const struct run *run, const char *part,
                         enum step step)
{
    unsigned worst = step_worst_price(step);
    struct points p = points_of_part(run, part);
    if ((worst & PRICE_CAP) != 0 && p.got > cap_of(p))
        return true;
    return (worst & PRICE_NOT_FULL) != 0 && find_payer(run, part) != NULL;
}
