// receipt.h - the result of `make points`: each deduction, with the command
// that repeats its cause; the points; and the steps that were left out.
#ifndef GRADING_RUNNER_RECEIPT_H
#define GRADING_RUNNER_RECEIPT_H

#include "grading/harness/runner/run.h"

// Also writes the rows of the parts. Returns the exit status: see grade.h.
int receipt_print(const struct run *run);

#endif
