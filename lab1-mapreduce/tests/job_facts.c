// job_facts.c - see job_facts.h.
#include "lab1-mapreduce/tests/job_facts.h"

#include <assert.h>
#include <string.h>

struct job_facts job_facts;
static struct job_facts *const facts = &job_facts;

struct worker_name facts_name(const char *text)
{
    struct worker_name name;
    assert(strlen(text) < sizeof name.text);
    memcpy(name.text, text, strlen(text) + 1);
    return name;
}

// --- Questions ---------------------------------------------------------------

bool facts_is_over(void)
{
    const struct job_status *s = &facts->status;
    return facts->has_failed ||
           s->maps_done + s->reduces_done == s->maps + s->reduces;
}

enum task_kind facts_phase(void)
{
    const struct job_status *s = &facts->status;
    return s->maps_done == s->maps ? TASK_REDUCE : TASK_MAP;
}

uint32_t facts_task_count(enum task_kind kind)
{
    return kind == TASK_MAP ? facts->status.maps : facts->status.reduces;
}

struct task_fact *facts_task_of(struct assignment work)
{
    if (work.task >= facts_task_count(work.kind) || work.attempt == 0)
        return NULL;
    struct task_fact *task = &facts->tasks[work.kind][work.task];
    return work.attempt <= task->attempt_count ? task : NULL;
}

bool facts_has_idle_below(uint32_t end, uint32_t *number)
{
    const struct task_fact *tasks = facts->tasks[facts_phase()];
    for (*number = 0; *number < end; ++*number)
        if (!tasks[*number].is_done && tasks[*number].live_count == 0)
            return true;
    return false;
}

struct worker_fact *facts_worker(const char *name)
{
    struct worker_fact *end = facts->workers + facts->worker_count;
    for (struct worker_fact *w = facts->workers; w < end; w++)
        if (strcmp(w->name.text, name) == 0)
            return w;
    return NULL;
}

struct attempt_fact *facts_live_at(const char *worker)
{
    for (uint32_t i = 0; i < facts->status.live; i++)
        if (strcmp(facts->live[i].worker.text, worker) == 0)
            return &facts->live[i];
    return NULL;
}

static bool is_at_task(const struct attempt_fact *a, struct assignment work)
{
    return a->work.kind == work.kind && a->work.task == work.task;
}

struct attempt_fact *facts_live(struct assignment work)
{
    for (uint32_t i = 0; i < facts->status.live; i++)
        if (is_at_task(&facts->live[i], work) &&
            facts->live[i].work.attempt == work.attempt)
            return &facts->live[i];
    return NULL;
}

static int64_t age_for_mean(int64_t mean_ms)
{
    return mean_ms > JOB_BACKUP_MS / 2 ? 2 * mean_ms : JOB_BACKUP_MS;
}

// A core may round a running mean each time that it adds a duration.
struct backup_age facts_backup_age(void)
{
    const struct durations *d = &facts->durations[facts_phase()];
    if (d->has_foreign)
        return (struct backup_age){JOB_BACKUP_MS, age_for_mean(d->sum_ms + 1)};
    int64_t mean_ms = d->count > 0 ? d->sum_ms / d->count : 0;
    int64_t error_ms = d->count > 1 ? d->count : 0;
    return (struct backup_age){age_for_mean(mean_ms - error_ms),
                               age_for_mean(mean_ms + error_ms)};
}

// --- Changes -----------------------------------------------------------------

void facts_reset(uint32_t maps, uint32_t reduces)
{
    assert(maps <= FACTS_TASKS_MAX && reduces <= FACTS_TASKS_MAX);
    facts->is_uncertain = facts->has_failed = false;
    facts->status = (struct job_status){.maps = maps, .reduces = reduces};
    facts->worker_count = 0;
    facts->forgotten.text[0] = '\0';
    memset(facts->tasks[TASK_MAP], 0, maps * sizeof(struct task_fact));
    memset(facts->tasks[TASK_REDUCE], 0, reduces * sizeof(struct task_fact));
    memset(facts->durations, 0, sizeof facts->durations);
}

// Returns a worker whose last message is the oldest. A tie makes the facts
// uncertain.
static struct worker_fact *worker_to_forget(void)
{
    struct worker_fact *oldest = facts->workers;
    bool is_tied = false;
    struct worker_fact *end = facts->workers + facts->worker_count;
    for (struct worker_fact *w = oldest + 1; w < end; w++) {
        if (w->last_message_ms <= oldest->last_message_ms) {
            is_tied = w->last_message_ms == oldest->last_message_ms;
            oldest = w;
        }
    }
    facts->is_uncertain |= is_tied;
    return oldest;
}

struct worker_fact *facts_note_message(const char *name, int64_t now_ms)
{
    facts->forgotten.text[0] = '\0';
    struct worker_fact *sender = facts_worker(name);
    if (sender != NULL) {
        sender->last_message_ms = now_ms;
        return sender;
    }
    if (facts->worker_count == JOB_WORKERS_MAX) {
        sender = worker_to_forget();
        facts->forgotten = sender->name;
        struct attempt_fact *attempt = facts_live_at(sender->name.text);
        facts->forgotten_had_attempt = attempt != NULL;
        facts_note_end(attempt, "was at a worker that had to be forgotten");
    } else {
        sender = &facts->workers[facts->worker_count++];
    }
    facts->status.workers++;
    *sender = (struct worker_fact){facts_name(name), now_ms, false};
    return sender;
}

void facts_note_start(struct assignment work, const char *worker,
                      int64_t now_ms)
{
    struct task_fact *task = &facts->tasks[work.kind][work.task];
    facts->status.attempts++;
    if (task->live_count > 0)
        facts->status.backups++;
    else if (task->attempt_count > 0)
        facts->status.reexecutions++;
    task->attempt_count++;
    task->live_count++;
    facts->live[facts->status.live++] =
        (struct attempt_fact){work, facts_name(worker), now_ms, now_ms};
}

void facts_note_end(struct attempt_fact *attempt, const char *how)
{
    if (attempt == NULL)
        return;
    struct task_fact *task = facts_task_of(attempt->work);
    task->live_count--;
    task->last_end = how;
    struct attempt_fact *last = &facts->live[--facts->status.live];
    memmove(attempt, attempt + 1, (size_t)(last - attempt) * sizeof *attempt);
}

void facts_note_success(struct assignment work, const char *worker,
                        int64_t now_ms)
{
    const struct attempt_fact *successful = facts_live(work);
    if (successful != NULL) {
        struct durations *d = &facts->durations[work.kind];
        d->sum_ms += now_ms - successful->start_ms;
        d->count++;
        d->has_foreign |= strcmp(successful->worker.text, worker) != 0;
    }
    for (uint32_t i = facts->status.live; i-- > 0;)
        if (is_at_task(&facts->live[i], work))
            facts_note_end(&facts->live[i], "has ended with its task");
    facts_task_of(work)->is_done = true;
    if (work.kind == TASK_MAP)
        facts->status.maps_done++;
    else
        facts->status.reduces_done++;
}

void facts_note_failure(struct attempt_fact *attempt)
{
    struct task_fact *task = facts_task_of(attempt->work);
    facts_note_end(attempt, "has failed");
    facts->status.failures++;
    facts->has_failed = ++task->failure_count == JOB_FAILURES_MAX;
    while (facts->has_failed && facts->status.live > 0)
        facts_note_end(facts->live, "has ended with the job");
}
