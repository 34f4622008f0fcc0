// job_rules.h - calls the master's core, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if the core breaks a rule of steps 2 to 7. After each call they check
// job_status, job_is_over and job_failure, and call job_check. They demand a
// step's behavior only of calls that need it. One job exists at a time.
#ifndef LAB1_TESTS_JOB_RULES_H
#define LAB1_TESTS_JOB_RULES_H

#include "lab1-mapreduce/job.h"

// Frees the previous job, and returns a new one. It begins a scenario.
struct job *judged_job_new(uint32_t maps, uint32_t reduces);
void judged_job_free(void);

// The core gets copies of the strings, which are valid only during its call. A
// name has at most NODE_NAME_MAX bytes.
struct job_answer judged_job_request(const char *name, int64_t now_ms);
void judged_job_report(const char *name, struct assignment work,
                       const char *failure, int64_t now_ms);
bool judged_job_heartbeat(const char *name, struct assignment work,
                          int64_t now_ms);
bool judged_job_tick(int64_t now_ms);
uint32_t judged_job_workers_to_dismiss(int64_t now_ms);

// A forgotten worker reports success for a done task. Before step 4, the
// assignment says only what that does to the table of workers, so nothing else
// is demanded, and later calls are not judged.
void judged_job_return(const char *name, struct assignment work,
                       int64_t now_ms);

// Checks job_workers_to_dismiss as an effect of the last call.
void job_rules_check_dismissal(int64_t now_ms);

// These surround calls that a report lists as one line, with their joint
// effects. In a *batch*, only the answers are judged at once: the job's state,
// which may take long to compute, is checked at the end.
void job_rules_group_begin(void);
void job_rules_batch_begin(void);
void job_rules_group_end(void); // of either

#endif
