// violation.h - fails a test whose clients' history is not linearizable.
//
// A *history* (linear/history.h) lists the clients' operations, each with the
// stamps of its call and its return (cluster/stamps.h). recorder.c and
// store_audit.c collect histories, and use these functions to report a
// violation in the same way.
#ifndef GRADING_WORKLOAD_VIOLATION_H
#define GRADING_WORKLOAD_VIOLATION_H

#include "grading/linear/linear.h"

struct cluster;

// Fails the test with an explanation of `report`, a result of linear_check that
// is not LINEAR_YES. The message begins with `headline`, or with a default if
// that is NULL. Also draws the violation in log/history.html.
[[noreturn]] void violation_fail(struct cluster *c, const char *headline,
                                 struct linear_history *h,
                                 const struct linear_report *report);

// Checks `h` with a short time limit. If it is not linearizable, writes it to
// log/history and fails the test. Otherwise returns true, or false if the time
// was too short to decide.
bool violation_check_briefly(struct cluster *c, struct linear_history *h);

#endif
