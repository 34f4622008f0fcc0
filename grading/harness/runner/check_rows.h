// check_rows.h - adds the findings of the extra runs (checks.h) to the rows of
// `run-tests -o`.
//
// Scripts rely on one row for each program, test and repetition. So a finding
// has no row of its own, but goes into the field `checks` of its test's first
// repetition (check/row.h). That row is often written before the finding is
// made, so the file is rewritten when all runs have ended.
#ifndef GRADING_RUNNER_CHECK_ROWS_H
#define GRADING_RUNNER_CHECK_ROWS_H

#include "grading/harness/runner/run.h"

// `path` names the file that run->rows writes to. Does nothing if that is a
// pipe or a device, which cannot be rewritten.
void check_rows_add(struct run *run, const char *path);

#endif
