#include "grading/harness/runner/probes.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/judge.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/test_jobs.h"

// Only a run with processes has a seed that the student cannot know.
static uint64_t seed_of(const struct run *run, const struct test *test,
                        int repetition, int attempt)
{
    if (test->is_sanitized)
        return RULE_MEMORY_SEED;
    if (!test_starts_nodes(test))
        return (uint64_t)repetition;
    return setting_seed_of(run->seed, repetition) +
           (uint64_t)attempt * RULE_REPEAT_SEED_STEP;
}

const struct probe *probes_ask(struct run *run, struct test *test,
                               enum probe_kind kind, int repetition,
                               int attempt)
{
    struct probes *p = run->probes;
    for (size_t i = 0; i < p->count; i++)
        if (p->all[i]->test == test && p->all[i]->kind == kind &&
            p->all[i]->repetition == repetition &&
            p->all[i]->attempt == attempt)
            return p->all[i];
    const struct build_finding *built = points_find_build(run, test);
    struct probe *probe = xmalloc(sizeof *probe);
    *probe = (struct probe){
        .test = test,
        .kind = kind,
        .repetition = repetition,
        .attempt = attempt,
        .seed = seed_of(run, test, repetition, attempt),
        .check = p->checks,
        .is_wanted = built == NULL,
        .finding = built != NULL ? built->finding : FINDING_NOT_RUN,
        .message = xstrdup(""),
    };
    p->all = xrealloc(p->all, (p->count + 1) * sizeof(struct probe *));
    p->all[p->count++] = probe;
    return probe;
}

static size_t count_wanted(const struct run *run)
{
    size_t count = 0;
    for (size_t i = 0; i < run->probes->count; i++)
        count += run->probes->all[i]->is_wanted;
    return count;
}

bool probes_are_wanted(const struct run *run)
{
    return count_wanted(run) > 0;
}

void probes_begin_check(struct run *run)
{
    run->probes->checks++;
}

static bool stops(const struct probe *earlier, const struct probe *probe)
{
    enum step step = test_step(probe->test);
    return probe->check > 0 && earlier->check == probe->check &&
           test_is_in_part(earlier->test, probe->test->about.part) &&
           finding_whose(earlier->finding) == WHOSE_STUDENT &&
           (finding_price(earlier->finding, step) & PRICE_STOP) != 0;
}

static bool is_stopped(const struct probes *p, size_t at)
{
    for (size_t i = 0; i < at; i++)
        if (stops(p->all[i], p->all[at]))
            return true;
    return false;
}

// See repeats.h for the ticks of a failure's repeats.
static double time_scale_of(const struct run *run, const struct probe *probe)
{
    if (probe->kind != PROBE_TEST || probe->attempt == 1)
        return run->time_scale * RULE_SLOWER;
    if (probe->attempt > 1)
        return run->time_scale / run->machine_factor;
    return run->time_scale;
}

static struct job *new_job(struct run *run, struct probe *probe)
{
    double time_scale = run->time_scale;
    run->time_scale = time_scale_of(run, probe);
    struct job *job =
        test_job_new(run, probe->test, probe->repetition, probe->seed);
    run->time_scale = time_scale;
    if (probe->kind == PROBE_SEEDS) {
        int seeds = test_published_seeds(run, probe->test);
        job->count = (uint64_t)seeds;
        job_set(job, xasprintf("SIM_PUBLISHED=%zu %d", probe->test->about.index,
                               seeds));
        job_set(job, xasprintf("SIM_OUT=%s", job->result));
    }
    if (probe->test->is_sanitized)
        checks_set_graded_options(job);
    job->probe = probe;
    probe->tries++;
    return job;
}

static struct job *next_probe(struct run *run, bool alone)
{
    for (size_t i = 0; i < run->probes->count; i++) {
        struct probe *probe = run->probes->all[i];
        if (!probe->is_wanted || probe->test->about.alone != alone)
            continue;
        probe->is_wanted = false;
        if (!is_stopped(run->probes, i))
            return new_job(run, probe);
    }
    return NULL;
}

static struct job *next_beside(struct run *run)
{
    return next_probe(run, false);
}

static struct job *next_alone(struct run *run)
{
    return next_probe(run, true);
}

static void end_probe(struct run *run, struct job *job)
{
    struct probe *probe = job->probe;
    free(probe->message);
    probe->finding = probe->kind == PROBE_SEEDS
                         ? judge_seeds(job, &probe->seed, &probe->message)
                         : judge_run(run, job, &probe->message);
    probe->is_wanted = finding_whose(probe->finding) == WHOSE_MACHINE &&
                       probe->tries < RULE_TRIES;
    run->tests_ended += !probe->is_wanted;
}

void probes_run(struct run *run)
{
    run->tests_ended = 0;
    run->tests_due = count_wanted(run);
    while (probes_are_wanted(run) && process_interrupted() == 0)
        test_jobs_pool(run, next_beside, next_alone, end_probe);
}

void probe_charge(const struct probe *probe, struct test *test)
{
    test->ended = 1;
    if (!points_charge(test, probe->finding))
        return;
    test->seed = probe->seed;
    free(test->message);
    test->message = xstrdup(probe->message);
}

void probe_excuse(const struct probe *probe)
{
    if (probe->test->priced != FINDING_PASSED)
        return;
    probe->test->priced = probe->finding;
    probe->test->seed = probe->seed;
}

void probes_release(struct probes *probes)
{
    for (size_t i = 0; i < probes->count; i++) {
        free(probes->all[i]->message);
        free(probes->all[i]);
    }
    free(probes->all);
}
