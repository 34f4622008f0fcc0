// job_facts.h - what the calls of a job so far have established.
//
// job_rules.c writes these facts down, and judges each result by them. The
// moves of job_moves.c read them. Nothing here chooses a task.
#ifndef LAB1_TESTS_JOB_FACTS_H
#define LAB1_TESTS_JOB_FACTS_H

#include "common/rpc/node.h"
#include "lab1-mapreduce/job.h"
#include "lab1-mapreduce/job_status.h"

enum { FACTS_TASKS_MAX = 4096 }; // of one kind

struct worker_name {
    char text[NODE_NAME_MAX + 1];
};
struct worker_name facts_name(const char *text);

struct task_fact {
    uint32_t attempt_count;
    uint32_t live_count;
    uint32_t failure_count;
    bool is_done;
    const char *last_end; // how an attempt has last ended, such as "has failed"
};

struct attempt_fact {
    struct assignment work;
    struct worker_name worker;
    int64_t start_ms;
    int64_t silent_since_ms;
};

struct worker_fact {
    struct worker_name name;
    int64_t last_message_ms;
    bool has_got_exit;
};

struct job_facts {
    // The assignment has left the core a choice that the test cannot see, such
    // as a tie for the longest silence. Later calls are not judged.
    bool is_uncertain;
    bool has_failed;
    struct job_status status;
    struct task_fact tasks[2][FACTS_TASKS_MAX];  // by enum task_kind
    struct attempt_fact live[JOB_WORKERS_MAX];   // status.live, oldest first
    struct worker_fact workers[JOB_WORKERS_MAX]; // those not forgotten
    uint32_t worker_count;
    struct worker_name forgotten; // by the last call; "" if no worker was
    bool forgotten_had_attempt;
    struct durations {
        int64_t sum_ms;
        int64_t count;
        // One of them was reported by another worker. No real worker does that,
        // so it costs no points to leave such a duration out.
        bool has_foreign;
    } durations[2]; // by enum task_kind
};

extern struct job_facts job_facts;

// --- Questions; a pointer is NULL if nothing matches -------------------------

bool facts_is_over(void);
enum task_kind facts_phase(void);
uint32_t facts_task_count(enum task_kind kind);

// Returns the task of an attempt, if that attempt was ever handed out.
struct task_fact *facts_task_of(struct assignment work);

// Returns whether a task of this phase with a number below `end` is idle, and
// sets *number to one such task.
bool facts_has_idle_below(uint32_t end, uint32_t *number);

struct worker_fact *facts_worker(const char *name);
struct attempt_fact *facts_live_at(const char *worker);
struct attempt_fact *facts_live(struct assignment work);

// The age from which an attempt of this phase gets a backup copy is within
// these bounds, however the core rounds the mean.
struct backup_age {
    int64_t least_ms;
    int64_t most_ms;
};
struct backup_age facts_backup_age(void);

// --- Changes -----------------------------------------------------------------

void facts_reset(uint32_t maps, uint32_t reduces);

// Notes a message, and returns its sender.
struct worker_fact *facts_note_message(const char *name, int64_t now_ms);

void facts_note_start(struct assignment work, const char *worker,
                      int64_t now_ms);

// `how` is a string literal for task_fact.last_end. `attempt` may be NULL.
void facts_note_end(struct attempt_fact *attempt, const char *how);

void facts_note_success(struct assignment work, const char *worker,
                        int64_t now_ms);
void facts_note_failure(struct attempt_fact *attempt);

#endif
