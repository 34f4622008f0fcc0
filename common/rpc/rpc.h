// rpc.h - calls between nodes: one request, one reply, three outcomes.
//
// What a caller may conclude:
//   RPC_OK       the handler ran, and this is its reply
//   RPC_REFUSED  nothing was sent: it did not run and will not run
//   RPC_UNKNOWN  it may have run, may still run, or may never run
// So a retry after RPC_UNKNOWN may run the operation twice, unless the server
// can recognize the duplicate by a number in the request (Birrell & Nelson,
// "Implementing Remote Procedure Calls", 1984, section 3.2).
//
//   what happens                                      outcome   when
//   no server listens there, refusing partition,      REFUSED   at once
//     request too large, too many calls, no method
//   no connection before the deadline                 REFUSED   deadline
//   request or reply lost or late, peer paused,       UNKNOWN   deadline
//     silent partition
//   peer dies or stops while the call is in flight    UNKNOWN   at once
//   reply malformed or too large                      UNKNOWN   at once
//
// Messages are protobuf-c's. Any thread may call that holds no mutex: a server
// that holds one ends with a message (common/runtime/unlocked.h), except in an
// open assignment. A peer is named by its node name or, if it has a slash, by
// the path of its socket.
//
// Read next: server.h (the other side), faults.h (faults that tests inject).
#ifndef COMMON_RPC_RPC_H
#define COMMON_RPC_RPC_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

struct node;

enum rpc_outcome {
    RPC_OK,
    RPC_REFUSED,
    RPC_UNKNOWN,
};

// Why, for logs and traces. No program should base a decision on it.
enum rpc_reason {
    RPC_REASON_NONE,      // RPC_OK
    RPC_REASON_NO_PEER,   // no server listens there, or a refusing partition
    RPC_REASON_TOO_LARGE, // our own request exceeds RPC_FRAME_MAX
    RPC_REASON_BUSY,      // RPC_OUTSTANDING_MAX, or out of descriptors
    RPC_REASON_NO_METHOD, // the peer does not serve it
    RPC_REASON_TIMEOUT,   // the deadline passed
    RPC_REASON_CLOSED,    // the peer went away while the call was in flight
    RPC_REASON_MALFORMED, // the reply is malformed or too large
    RPC_REASON_CANCELLED, // node_cancel
    RPC_REASON_DENIED,    // no permission for its socket, or its directory
};

// A method as its .proto declares it: {&echo__descriptor, "Say"}.
struct rpc_method {
    const ProtobufCServiceDescriptor *service;
    const char *name;
};

struct rpc_answer {
    enum rpc_outcome outcome;
    enum rpc_reason reason;
    ProtobufCMessage *reply; // RPC_OK: the method's output type; else NULL
};

enum {
    // Bytes that are sent, read and copied within one tick (the labs' unit of
    // time), even under load. Add one tick to a timeout for each
    // RPC_TICK_BYTES: a caller that gives up too early resends the message, and
    // slows down all.
    RPC_TICK_BYTES = 64 << 10,
};

// Calls `to` and waits for the outcome, until `deadline_ms` (clock_now_ms) at
// the latest; each call has a deadline. All arguments are borrowed. `request`
// must be of the method's input type. Fills *answer, which the caller must pass
// to rpc_answer_release, and returns answer->outcome.
enum rpc_outcome rpc_call(struct node *n, const char *to,
                          const struct rpc_method *method,
                          const ProtobufCMessage *request, int64_t deadline_ms,
                          struct rpc_answer *answer);

void rpc_answer_release(struct rpc_answer *answer); // frees the reply

// Sends one request to `count` peers (1 to RPC_GATHER_MAX) at the same time,
// without a thread for each. As each outcome comes, each(arg, i, answer) is
// called in the caller's thread, at most once for each peer. *answer is
// borrowed during the call; to keep the reply, copy the pointer and set
// answer->reply to NULL. each() returns true to go on. If it returns false the
// gather ends: no other peer is waited for, requests that were sent may still
// run, and one that was sent in part will not. At the deadline the peers that
// are left get RPC_UNKNOWN or RPC_REFUSED. Returns the number of calls of
// each().
enum {
    RPC_GATHER_MAX = 64,
};
size_t rpc_gather(struct node *n, const char *const *to, size_t count,
                  const struct rpc_method *method,
                  const ProtobufCMessage *request, int64_t deadline_ms,
                  bool (*each)(void *arg, size_t i, struct rpc_answer *answer),
                  void *arg);

const char *rpc_outcome_text(enum rpc_outcome outcome); // "ok", "refused", ...
const char *rpc_reason_text(enum rpc_reason reason);

#endif
