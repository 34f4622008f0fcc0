// audit.h - looks for a wrong answer in a test that has failed for another
// reason.
//
// A lost write often shows first as a timeout, or as a node in an unexpected
// state. So before such a failure ends a test, the harness heals the network,
// resumes all nodes, and lets the lab's auditor read the data back and judge
// the history. A wrong answer replaces the first failure. In any other case the
// first failure is reported, and its logs and traces end where it occurred.
//
// An audit restarts no node, since the test's part may not ask for recovery
// yet. Check's own assertions end a test without an audit.
// With LAB_NO_AUDIT=1 in the environment, tests and searches end at their first
// failure.
#ifndef GRADING_AUDIT_H
#define GRADING_AUDIT_H

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

struct cluster;

// The time for reading back. With processes, a student waits for it.
enum {
    AUDIT_TICKS = 20,
    AUDIT_SIMULATED_TICKS = 100,
};

// The functions report a wrong answer as a test does: cluster_fail_answer.
struct auditor {
    // May wait and fail as a test does. It is abandoned at its first failure,
    // or when its time is up.
    void (*read_back)(void *arg);
    // Runs next, however read_back has ended, and must not wait. May be NULL.
    void (*judge)(void *arg);
    void *arg;
};

// Replaces the test's auditor by a copy of this one. NULL: there is no audit.
void audit_with(struct cluster *c, const struct auditor *auditor);

// A replica with wrong data may only make the service hang, until it takes
// over. After this call, a simulated audit reads and judges a second time,
// while the server that the clients have called most is paused.
void audit_with_failover(struct cluster *c);

// --- For an auditor that keeps its own history -------------------------------

// An operation of a client. All pointers are borrowed during the call.
struct observed {
    const char *client;
    const ProtobufCMessage *request;
    const ProtobufCMessage *reply; // NULL: the outcome is unknown
    int64_t begun, ended;          // see client_stamps
};

// From now on `observe` gets each operation once: when its client begins the
// next one, or else in an audit: before `read_back` if it has ended, and before
// `judge` in any case. It must not call the harness.
void audit_observe(struct cluster *c,
                   void (*observe)(const struct observed *operation));

// The type of the client's last request, if the client is alive and that
// operation has ended; otherwise NULL. `number` counts the test's names from 0
// and may be too large. Sets *name if the result is not NULL.
const ProtobufCMessageDescriptor *
audit_idle_client(struct cluster *c, int number, const char **name);

#endif
