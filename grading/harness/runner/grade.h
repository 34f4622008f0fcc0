// grade.h - `make points`: the grader's checks, on a student's machine.
//
// The steps are those of docs/learn/points.md, in the grader's order: graded
// tests, their twins' published seeds, searches, the other published seeds, and
// memory errors. Only the seeds of tests with processes differ from the
// grader's, which are secret. Read next: repeats.h, points.h.
#ifndef GRADING_RUNNER_GRADE_H
#define GRADING_RUNNER_GRADE_H

#include "grading/harness/runner/run.h"

// Runs the steps on run->tests, and prints each deduction and the points.
// run->rows ends with a row for each part: `part`, `got`, `of`, and if evidence
// is missing, `final`, which is false. Returns the exit status: 0 for full and
// final points, 2 if no test has any, else 1.
int grade_run(struct run *run);

#endif
