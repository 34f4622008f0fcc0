// job_answers.h - judges the answers of job_request, for job_rules.c.
#ifndef LAB1_TESTS_JOB_ANSWERS_H
#define LAB1_TESTS_JOB_ANSWERS_H

#include "lab1-mapreduce/job.h"

// Fails the test unless the facts (job_facts.h) allow this answer. They must
// already include the request's message, and the attempts that it has ended.
void job_answer_check(struct job_answer answer, int64_t now_ms);

// These return texts of expect.h, such as "map 0 attempt 1" or "JOB_WAIT".
const char *shown_kind(enum task_kind kind);
const char *shown_work(struct assignment work);
const char *shown_answer(struct job_answer answer);

#endif
