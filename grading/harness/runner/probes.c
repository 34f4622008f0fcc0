#include "grading/harness/runner/probes.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/judge.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/test_jobs.h"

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
        .seed = setting_seed_of(run->seed, repetition),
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

// Twins and graded tests do not stop each other.
static bool stops(const struct probe *earlier, const struct probe *probe)
{
    enum step step = test_step(probe->test);
    bool is_check = step == STEP_SEARCH || step == STEP_MEMORY ||
                    probe->kind == PROBE_SEEDS;
    return is_check && earlier->kind == probe->kind &&
           test_step(earlier->test) == step &&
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

static struct job *new_job(struct run *run, struct probe *probe)
{
    double time_scale = run->time_scale;
    if (probe->kind != PROBE_TEST)
        run->time_scale *= RULE_SLOWER;
    struct job *job =
        test_job_new(run, probe->test, probe->repetition, probe->seed);
    run->time_scale = time_scale;
    if (probe->kind == PROBE_SEEDS) {
        job_set(job, xasprintf("SIM_PUBLISHED=%zu", probe->test->about.index));
        job_set(job, xasprintf("SIM_OUT=%s", job->result));
    }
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

void probes_release(struct probes *probes)
{
    for (size_t i = 0; i < probes->count; i++) {
        free(probes->all[i]->message);
        free(probes->all[i]);
    }
    free(probes->all);
}
