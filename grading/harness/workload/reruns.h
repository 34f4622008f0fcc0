// reruns.h - recognizes a wrong answer that comes from an Append that ran
// twice.
//
// Such a *rerun* means that a server has mistaken a retry for a new request.
// Saying so helps a student more than two values that merely differ. These
// functions only improve the message of a test that is failing anyway, and
// report nothing when the evidence is ambiguous.
#ifndef GRADING_WORKLOAD_RERUNS_H
#define GRADING_WORKLOAD_RERUNS_H

#include <stdio.h>

#include "common/kv/api.pb-c.h"
#include "grading/cluster.h"
#include "grading/linear/explain.h"

// --- For a test that knows which value to expect ---

// Remembers an operation that `client` has just begun. Call it for each one.
void reruns_note(struct cluster *c, const char *client,
                 const Kv__Operation *operation);

// Call it when the client's latest operation has returned `got` instead of
// `expected`. If the only difference is a second copy of one Append's text,
// adds that Append to the failure report (check/focus.h) and returns a
// sentence, which the caller frees. Otherwise returns NULL.
char *reruns_find_in_value(const char *client, struct slice expected,
                           struct slice got);

// --- For a history that is not linearizable ---

// An Append, and the two values to which it was appended. If the value "p;a;a;"
// shows a rerun of "a;", they are "p;" and "p;a;". All three are borrowed from
// the history.
struct rerun {
    const struct linear_op *append;
    struct slice first;
    struct slice second;
    bool is_certain; // false if only the Append's own answer shows `second`
};

// Looks for a rerun among the operations of `e`, which the linearizability
// checker has found to contradict each other. Returns whether it has found one
// and filled *out. It does not count as a rerun if two replicas ran an Append
// once each, after one of them had missed another Append.
bool reruns_find_in_history(const struct linear_history *h,
                            const struct linear_explanation *e,
                            struct rerun *out);

// Prints one line that describes the rerun.
void reruns_print(FILE *out, const struct linear_history *h,
                  const struct rerun *rerun);

#endif
