// job_rules.c - the rules of the master's core, checked after each call.
//
// Each function makes its call, and notes in job_facts.h what the message
// means. Then the core's counters must agree with the facts. job_answer_rules.c
// has the rules for the answers of job_request.
#include "lab1-mapreduce/tests/job_rules.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"
#include "lab1-mapreduce/tests/job_answer_rules.h"
#include "lab1-mapreduce/tests/job_facts.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text A_JOB = {
    "2.1", "A task is idle, running or done. An attempt is live from when it "
           "is handed out until its result is reported, or it is given up."};
static const struct rule_text OVER = {
    "2.1", "The job is over when all tasks are done, or when it has failed."};
static const struct rule_text ATTEMPTS = {
    "2.1", "Each time a task is handed out, an attempt starts. It is a "
           "re-execution if the task is idle and has had an attempt before."};
static const struct rule_text JOINS = {
    "2.3", "A worker is known by its name, which the job must copy. It counts "
           "as new at its first message, and again if it was forgotten."};
static const struct rule_text FORGETS = {
    "2.3", "If a worker joins a full table, the job forgets the worker whose "
           "last message is oldest, and gives up that worker's live attempt."};
static const struct rule_text DISMISSAL = {
    "2.8", "job_workers_to_dismiss counts the workers that have not been sent "
           "JOB_EXIT, and whose last message is less than JOB_LEAVE_MS old."};
static const struct rule_text AFTER_THE_END = {
    "2.8", "After the job is over, all reports are ignored."};
static const struct rule_text ASKS_AGAIN = {
    "2.5", "If a worker with a live attempt asks for work, that attempt is "
           "given up before a task is chosen."};
static const struct rule_text SUCCESS = {
    "2.6", "A success counts from any worker, for any attempt that was handed "
           "out. It ends all live attempts at its task, and no others."};
static const struct rule_text DONE_ONCE = {
    "2.6", "A task counts as done only once. Later reports about it change no "
           "task and no attempt."};
static const struct rule_text UNKNOWN = {
    "2.6", "Reports of unknown tasks or attempts are ignored."};
static const struct rule_text FAILURE = {
    "2.9", "A failure counts, and ends its attempt. When one task has failed "
           "JOB_FAILURES_MAX times, the job ends, and no attempt is live."};
static const struct rule_text STALE_FAILURE = {
    "2.9", "A failure counts only if the reported attempt is live, at the "
           "worker that reports it."};
static const struct rule_text FAILURE_MESSAGE = {
    "2.9", "job_failure is NULL until one task has failed JOB_FAILURES_MAX "
           "times. From then on it names that task, and ends with the worker "
           "and the text of the last failure."};
static const struct rule_text HEARTBEAT = {
    "3.3", "A heartbeat neither ends an attempt nor revives one."};
static const struct rule_text WANTED = {
    "3.3", "A result is wanted unless its task is done, the job is over, or "
           "that attempt was never handed out."};
static const struct rule_text SILENCE = {
    "3.3",
    "A tick gives up each attempt that has been silent for JOB_SILENT_MS since "
    "its start or its last matching heartbeat, and returns whether there was "
    "any. Silence is not a failure."};
static const struct rule_text BACKUPS = {
    "3.5", "A second attempt at a running task counts in `backups`, and not in "
           "`reexecutions`."};

// --- The state after a call --------------------------------------------------

enum { SHOWN_MAX = 2 }; // attempts or workers that a message lists

static struct job *job;
static enum { SINGLE_CALLS, IN_GROUP, IN_BATCH } grouping;
static struct {
    struct assignment work;
    char *ending; // "ann: disk full"; owned
} last_failure;   // of a failed job

// Returns " (map 0 attempt 1 at ann, ...)", or "" if no attempt is live.
static const char *shown_live(void)
{
    const char *text = "";
    uint32_t count = job_facts.status.live;
    for (uint32_t i = 0; i < count && i < SHOWN_MAX; i++)
        text = unit_text("%s%s%s at %s", text, i == 0 ? " (" : ", ",
                         shown_work(job_facts.live[i].work),
                         job_facts.live[i].worker.text);
    if (count == 0)
        return text;
    return unit_text("%s%s)", text, count > SHOWN_MAX ? ", ..." : "");
}

static const char *shown_forgotten(void)
{
    if (job_facts.forgotten.text[0] == '\0')
        return "";
    return unit_text("; the table is full, and %s was silent longest",
                     job_facts.forgotten.text);
}

static void record_state(const struct job_status *got, bool is_over)
{
    unit_count("maps_done", got->maps_done);
    unit_count("reduces_done", got->reduces_done);
    unit_count("live", got->live);
    unit_count("reexecutions", got->reexecutions);
    unit_count("backups", got->backups);
    unit_count("failures", got->failures);
    unit_state("job_is_over", "false", unit_bool(is_over));
}

#define expect_field(rule, got, field)                                         \
    rule_expect(rule, (got)->field == job_facts.status.field,                  \
                "job_status has " #field " %" PRIu32 "; expected %" PRIu32,    \
                (got)->field, job_facts.status.field)

// Returns whether the count of live attempts is wrong because of a worker that
// had to be forgotten, and not because of what `rule` makes the call do.
static bool has_forgotten_wrongly(const struct rule_text *rule, uint32_t live)
{
    if (job_facts.forgotten.text[0] == '\0')
        return false;
    if ((int32_t)live > (int32_t)job_facts.status.live)
        return job_facts.forgotten_had_attempt;
    return rule == &A_JOB || rule == &HEARTBEAT; // these end no other attempt
}

static void expect_live(const struct rule_text *rule, bool holds, uint32_t live)
{
    bool blames_table = has_forgotten_wrongly(rule, live);
    rule_expect(blames_table ? &FORGETS : rule, holds,
                "job_status has live %" PRIu32 "; expected %" PRIu32 "%s%s",
                live, job_facts.status.live, shown_live(),
                blames_table ? shown_forgotten() : "");
}

static void check_status(const struct job_status *got,
                         const struct rule_text *rule)
{
    expect_field(&A_JOB, got, maps);
    expect_field(&A_JOB, got, reduces);
    expect_field(&JOINS, got, workers);
    expect_field(rule, got, maps_done);
    expect_field(rule, got, reduces_done);
    expect_field(rule, got, failures);
    expect_live(rule, got->live == job_facts.status.live, got->live);
    expect_field(&ATTEMPTS, got, attempts);
    rule = job_facts.status.backups > 0 ? &BACKUPS : &ATTEMPTS;
    expect_field(rule, got, backups);
    expect_field(rule, got, reexecutions);
}

// The words between the task and the worker are free, but a count must be
// right.
static void check_failure_message(const char *got)
{
    const char *start =
        unit_text("%s task %" PRIu32 " ", shown_kind(last_failure.work.kind),
                  last_failure.work.task);
    rule_expect(&FAILURE_MESSAGE,
                got != NULL && strncmp(got, start, strlen(start)) == 0,
                "job_failure is %s; expected it to begin with \"%s\"",
                unit_string(got), start);
    const char *ending = last_failure.ending;
    size_t size = strlen(got);
    rule_expect(&FAILURE_MESSAGE,
                size >= strlen(ending) &&
                    strcmp(got + size - strlen(ending), ending) == 0,
                "job_failure is %s; expected it to end with %s",
                unit_bytes(slice_text(got)), unit_bytes(slice_text(ending)));
    const char *verb = strstr(got, " failed ");
    const char *count = verb != NULL ? verb + strlen(" failed ") : "";
    rule_expect(&FAILURE_MESSAGE,
                !isdigit((unsigned char)*count) ||
                    strtoul(count, NULL, 10) == JOB_FAILURES_MAX,
                "job_failure is %s, but that task has failed %d times",
                unit_string(got), JOB_FAILURES_MAX);
}

// `rule` is the one that says what the last call does to tasks and attempts.
static void check_state(const struct rule_text *rule)
{
    if (grouping == IN_BATCH)
        return;
    struct job_status status = job_status(job);
    bool is_over = job_is_over(job);
    const char *failure = job_failure(job);
    if (unit_is_recording() && grouping == SINGLE_CALLS)
        record_state(&status, is_over);
    if (!job_facts.is_uncertain) {
        rule_expect(&FAILURE_MESSAGE, failure == NULL || job_facts.has_failed,
                    "job_failure is %s, but no task has failed %d times",
                    unit_string(failure), JOB_FAILURES_MAX);
        check_status(&status, rule);
        rule_expect(job_facts.has_failed ? &FAILURE : &OVER,
                    is_over == facts_is_over(),
                    "job_is_over is %s; expected %s", unit_bool(is_over),
                    unit_bool(!is_over));
        if (job_facts.has_failed)
            check_failure_message(failure);
    }
    job_check(job);
}

void job_rules_group_begin(void)
{
    grouping = IN_GROUP;
}

void job_rules_batch_begin(void)
{
    grouping = IN_BATCH;
}

void job_rules_group_end(void)
{
    grouping = SINGLE_CALLS;
    check_state(&A_JOB);
}

// --- Workers to dismiss ------------------------------------------------------

static bool needs_exit(const struct worker_fact *w, int64_t now_ms)
{
    return !w->has_got_exit && w->last_message_ms > now_ms - JOB_LEAVE_MS;
}

static const char *shown_needing_exit(int64_t now_ms)
{
    const char *text = "";
    unsigned count = 0;
    for (uint32_t i = 0; i < job_facts.worker_count; i++) {
        const struct worker_fact *w = &job_facts.workers[i];
        if (needs_exit(w, now_ms) && ++count <= SHOWN_MAX)
            text = unit_text("%s%s%s, silent for %" PRId64 " ms", text,
                             count == 1 ? " (" : "; ", w->name.text,
                             now_ms - w->last_message_ms);
    }
    if (count == 0)
        return text;
    return unit_text("%s%s)", text, count > SHOWN_MAX ? "; ..." : "");
}

static void check_dismissal(uint32_t got, int64_t now_ms)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < job_facts.worker_count; i++)
        count += needs_exit(&job_facts.workers[i], now_ms);
    rule_expect(&DISMISSAL, job_facts.is_uncertain || got == count,
                "job_workers_to_dismiss is %" PRIu32 "; expected %" PRIu32
                "%s%s",
                got, count, shown_needing_exit(now_ms), shown_forgotten());
}

void job_rules_check_dismissal(int64_t now_ms)
{
    check_dismissal(job_workers_to_dismiss(job, now_ms), now_ms);
}

uint32_t judged_job_workers_to_dismiss(int64_t now_ms)
{
    unit_call("job_workers_to_dismiss(at %" PRId64 " ms)", now_ms);
    uint32_t count = job_workers_to_dismiss(job, now_ms);
    unit_result("%" PRIu32, count);
    job_facts.forgotten.text[0] = '\0';
    check_dismissal(count, now_ms);
    return count;
}

// --- Requests ----------------------------------------------------------------

// Spoils a string that the core has only borrowed, and frees it.
static void take_back(char *lent)
{
    if (lent != NULL)
        explicit_bzero(lent, strlen(lent));
    free(lent);
}

static const struct rule_text *
note_request(const char *name, struct job_answer answer, int64_t now_ms)
{
    uint32_t workers_before = job_facts.status.workers;
    struct worker_fact *sender = facts_note_message(name, now_ms);
    if (job_facts.is_uncertain)
        return &A_JOB;
    struct attempt_fact *lost = facts_live_at(name);
    facts_note_end(lost, "was at a worker that has asked again");
    job_answer_check(answer, now_ms);
    if (answer.order == JOB_EXIT) {
        sender->has_got_exit = true;
        // The core need not remember a worker that joins only to exit.
        if (job_facts.status.workers > workers_before)
            job_facts.is_uncertain = job_status(job).workers == workers_before;
    } else if (answer.order == JOB_WORK) {
        facts_note_start(answer.work, name, now_ms);
    }
    return lost != NULL ? &ASKS_AGAIN : &A_JOB;
}

struct job_answer judged_job_request(const char *name, int64_t now_ms)
{
    unit_call("job_request(%s, at %" PRId64 " ms)", name, now_ms);
    char *lent = xstrdup(name);
    struct job_answer answer = job_request(job, lent, now_ms);
    take_back(lent);
    if (unit_is_recording())
        unit_result("%s", shown_answer(answer));
    check_state(note_request(name, answer, now_ms));
    return answer;
}

// --- Reports -----------------------------------------------------------------

static bool is_at(const struct attempt_fact *attempt, const char *name)
{
    return attempt != NULL && strcmp(attempt->worker.text, name) == 0;
}

static const struct rule_text *
note_failure(const char *name, struct assignment work, const char *failure)
{
    struct attempt_fact *attempt = facts_live(work);
    if (!is_at(attempt, name)) {
        // Another worker's report does not count, but it may end the attempt.
        if (attempt != NULL && job_status(job).live < job_facts.status.live)
            facts_note_end(attempt, "was ended by another worker's report");
        return &STALE_FAILURE;
    }
    facts_note_failure(attempt);
    if (job_facts.has_failed) {
        last_failure.work = work;
        last_failure.ending = xasprintf("%s: %s", name, failure);
    }
    return &FAILURE;
}

static const struct rule_text *note_report(const char *name,
                                           struct assignment work,
                                           const char *failure, int64_t now_ms)
{
    bool was_live = facts_live(work) != NULL;
    facts_note_message(name, now_ms);
    // If the sender displaces the attempt's worker, either may happen first.
    job_facts.is_uncertain |= was_live && facts_live(work) == NULL;
    const struct task_fact *task = facts_task_of(work);
    if (facts_is_over())
        return &AFTER_THE_END;
    if (task == NULL)
        return &UNKNOWN;
    if (task->is_done)
        return &DONE_ONCE;
    if (failure != NULL)
        return note_failure(name, work, failure);
    bool is_plain = is_at(facts_live(work), name) && task->live_count == 1;
    facts_note_success(work, name, now_ms);
    return is_plain ? &A_JOB : &SUCCESS;
}

static void call_report(const char *name, struct assignment work,
                        const char *failure, int64_t now_ms)
{
    if (unit_is_recording())
        unit_call(
            "job_report(%s, %s, %s, at %" PRId64 " ms)", name, shown_work(work),
            failure == NULL ? "done"
                            : unit_text("failure \"%.20s%s\"", failure,
                                        strlen(failure) > 20 ? "..." : ""),
            now_ms);
    char *lent_name = xstrdup(name);
    char *lent_failure = failure != NULL ? xstrdup(failure) : NULL;
    job_report(job, lent_name, &work, lent_failure, now_ms);
    take_back(lent_name);
    take_back(lent_failure);
}

void judged_job_report(const char *name, struct assignment work,
                       const char *failure, int64_t now_ms)
{
    call_report(name, work, failure, now_ms);
    check_state(note_report(name, work, failure, now_ms));
}

void judged_job_return(const char *name, struct assignment work, int64_t now_ms)
{
    call_report(name, work, NULL, now_ms);
    facts_note_message(name, now_ms);
    if (job_facts.is_uncertain)
        return;
    struct job_status got = job_status(job);
    expect_field(&JOINS, &got, workers);
    // A core that ends the reported attempt again may even count below zero.
    expect_live(&DONE_ONCE, (int32_t)got.live <= (int32_t)job_facts.status.live,
                got.live);
    job_facts.is_uncertain = true;
}

// --- Heartbeats and ticks ----------------------------------------------------

// Returns why the attempt's result is not wanted, or NULL if it is.
static const char *reason_against(struct assignment work)
{
    const struct task_fact *task = facts_task_of(work);
    if (task == NULL)
        return "that attempt was never handed out";
    if (task->is_done)
        return "that task is done";
    return facts_is_over() ? "the job is over" : NULL;
}

bool judged_job_heartbeat(const char *name, struct assignment work,
                          int64_t now_ms)
{
    if (unit_is_recording())
        unit_call("job_heartbeat(%s, %s, at %" PRId64 " ms)", name,
                  shown_work(work), now_ms);
    char *lent = xstrdup(name);
    bool is_wanted = unit_truth(job_heartbeat(job, lent, &work, now_ms));
    take_back(lent);
    facts_note_message(name, now_ms);
    struct attempt_fact *attempt = facts_live(work);
    if (is_at(attempt, name))
        attempt->silent_since_ms = now_ms;
    const char *reason = reason_against(work);
    rule_expect(&WANTED,
                job_facts.is_uncertain || is_wanted == (reason == NULL),
                "the result is %s, but %s", unit_bool(is_wanted),
                reason != NULL ? reason : "that task is not done yet");
    check_state(&HEARTBEAT);
    return is_wanted;
}

bool judged_job_tick(int64_t now_ms)
{
    unit_call("job_tick(at %" PRId64 " ms)", now_ms);
    bool result = unit_truth(job_tick(job, now_ms));
    job_facts.forgotten.text[0] = '\0';
    uint32_t live_before = job_facts.status.live;
    for (uint32_t i = live_before; i-- > 0;)
        if (job_facts.live[i].silent_since_ms <= now_ms - JOB_SILENT_MS)
            facts_note_end(&job_facts.live[i], "was silent at a tick");
    check_state(&SILENCE);
    uint32_t silent = live_before - job_facts.status.live;
    rule_expect(&SILENCE, job_facts.is_uncertain || result == (silent > 0),
                "the result is %s, but %s attempt was silent for too long",
                unit_bool(result), silent > 0 ? "an" : "no");
    return result;
}

// --- Beginning and end -------------------------------------------------------

void judged_job_free(void)
{
    job_free(job);
    job = NULL;
    free(last_failure.ending);
    last_failure.ending = NULL;
}

struct job *judged_job_new(uint32_t maps, uint32_t reduces)
{
    judged_job_free();
    unit_scenario("a job with %" PRIu32 " map and %" PRIu32 " reduce tasks",
                  maps, reduces);
    facts_reset(maps, reduces);
    grouping = SINGLE_CALLS;
    unit_call("job_new(%" PRIu32 ", %" PRIu32 ")", maps, reduces);
    job = job_new(maps, reduces);
    check_state(&A_JOB);
    return job;
}
