// network.h - the calls between the servers of servers.h, one stage at a time.
//
// A call may wait at any stage while elections come and go. A disk writes only
// when a message has to wait for it. Figure 3 is checked after each call of the
// core (safety_rules.h).
#ifndef LAB3_RAFT_TESTS_NETWORK_H
#define LAB3_RAFT_TESTS_NETWORK_H

#include <stdint.h>

enum { NETWORK_SERVERS = 5 }; // at most

enum call_stage {
    CALL_ENDED,    // the caller has the outcome
    CALL_SENT,     // the request is on its way
    CALL_HANDLED,  // the reply waits for the receiver's disk
    CALL_ANSWERED, // the reply is on its way
    CALL_REPEATED, // it has ended, and a copy of the request is on its way
};

// What can happen to a call that is under way.
enum call_event {
    CALL_COMPLETES,
    CALL_ADVANCES, // by one stage
    CALL_IS_LOST,  // the caller times out
    CALL_IS_LATE,  // the caller times out, but the request may still arrive
};

// Starts the servers, which use only the code of the steps up to `step`.
void network_begin(unsigned count, int step);
void network_end(void);

// Takes the next request of `from` up to this stage. Returns false, and does
// nothing, if there is none.
bool network_call(unsigned from, unsigned to, enum call_stage stage);

// Applies the event to the oldest call from one server to the other, or to the
// newest. Returns false if no call is under way.
bool network_continue(unsigned from, unsigned to, bool is_newest,
                      enum call_event event);

// The server crashes and restarts. See writes_crash for `records`.
void network_restart(unsigned i, unsigned records);
// The same with an empty disk. Returns false, and does nothing, if half of the
// servers would then have to rejoin.
bool network_restart_empty(unsigned i);

#endif
