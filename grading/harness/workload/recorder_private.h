// recorder_private.h - the recorder's verdict, for a history that it has not
// recorded itself.
#ifndef GRADING_WORKLOAD_RECORDER_PRIVATE_H
#define GRADING_WORKLOAD_RECORDER_PRIVATE_H

#include "grading/linear/history.h"

struct cluster;

// If `h` is not linearizable, writes it to log/history and fails the test as
// recorder_end does. Returns false if a short search could not decide.
bool recorder_judge_briefly(struct cluster *c, const struct linear_history *h);

#endif
