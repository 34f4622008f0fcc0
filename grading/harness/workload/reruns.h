// reruns.h - recognizes a wrong answer that comes from an Append that ran
// twice.
#ifndef GRADING_WORKLOAD_RERUNS_H
#define GRADING_WORKLOAD_RERUNS_H

#include <stdbool.h>
#include <stdio.h>

#include "common/kv/api.pb-c.h"
#include "grading/cluster.h"
#include "grading/linear/explain.h"

// --- In a test that knows each value ---

// Call when a client has begun an operation.
void reruns_note(struct cluster *c, const char *client,
                 const Kv__Operation *operation);

// Does the client's last operation have the value `expected`, except that the
// text of one Append is in it twice? Then returns a sentence, owned, and adds
// that Append to the focus (check/focus.h). Otherwise returns NULL.
char *reruns_find_in_value(const char *client, struct slice expected,
                           struct slice got);

// --- In a history ---

// An Append, and the two values to which it was appended. All are borrowed from
// the history.
struct rerun {
    const struct linear_op *append;
    struct slice first;
    struct slice second;
    bool is_certain; // false: only the Append's own answer shows `second`
};

// Looks among the Appends of the explanation. An Append that two replicas ran
// once each, after one of them had missed another Append, is not a rerun.
bool reruns_find_in_history(const struct linear_history *h,
                            const struct linear_explanation *e,
                            struct rerun *out);

void reruns_print(FILE *out, const struct linear_history *h,
                  const struct rerun *rerun); // one line

#endif
