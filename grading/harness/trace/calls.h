// calls.h - groups the recorded events of a run into RPC calls, so that a
// failure message can show each call as one line.
//
// A timeline (timeline.h) lists a run's events as *items*, which are named by
// their indexes. A *call* collects the items of one request:
//
//     item 4   c1 sends Put to s1      send
//     item 5   s1 receives it          arrived, ran
//     item 8   s1 replies              reply
//     item 9   c1 receives the reply   end
//
// If c1 makes this call 50 times with the same outcome, the calls form one
// *series*, and share one line. calls.c finds the calls and series. This header
// also has the types in which relevance.c, rank.c and chain.c then record which
// calls explain the failure.
#ifndef GRADING_TRACE_CALLS_H
#define GRADING_TRACE_CALLS_H

#include <stddef.h>
#include <stdint.h>

struct timeline;

// A call is identified by its caller, the caller's sequence number and its
// server, because one request may go to several servers.
struct call {
    int source; // the caller's node index; negative if unknown
    int target; // the server's node index; negative if unknown
    int method; // the method number in the call's first item
    // These are items, or NO_ITEM for what did not happen or was not recorded.
    size_t send;       // the caller sends the request
    size_t arrived;    // the request first reaches the server
    size_t lost;       // the request is lost
    size_t ran;        // the handler starts; later than `arrived` if delayed
    size_t reply;      // the server sends the reply
    size_t lost_reply; // the reply is lost
    size_t end;        // the caller learns the outcome
    // These are NULL if there is none, and always in a call without a `send`.
    const struct call *previous; // with the same method, caller and server
    // The client operation that made the call, if the failed check is about
    // that operation (check/focus.h).
    const struct subject *op;
    struct series *series;
};

// How closely a call is related to the failed check, with the closest first.
// relevance.c has the exact rules.
//
// A call is *in focus* if it concerns what the check was about: its keys,
// values, log slots, methods or operations. A call is *troubled* if it is lost,
// late, refused or unanswered.
enum relevance {
    // The last attempt of the operation that failed the check. Also a call that
    // kept the test waiting, or whose handler ran as its server crashed.
    RELEVANCE_FAILED,
    // The last attempt of another operation that the check's message cites.
    RELEVANCE_CITED,
    RELEVANCE_TROUBLED_FOCUS, // in focus, and troubled or a retry
    RELEVANCE_CHANGE,         // in focus, and a write or a state transfer
    RELEVANCE_FOCUS,          // any other call in focus
    RELEVANCE_TROUBLED,       // troubled, or just before or after a fault
    RELEVANCE_EVENTFUL,       // an ordinary call
    // A call that repeats the previous request and reply, or is about other
    // keys. rank.c uses the levels as costs, so the gap ranks these far lower.
    RELEVANCE_ROUTINE = RELEVANCE_EVENTFUL + 3,
    RELEVANCE_NONE, // the call gets no rank
};

// Whether a report must show a series, whatever its rank (accused.h).
enum need {
    NEED_NONE,
    NEED_EXPLAINS, // it is shown if the screen can grow enough
    NEED_ACCUSED,  // it is always shown
};

// The calls of a series have the same caller, method, request, outcome and
// `op`, but may go to different servers.
struct series {
    const struct call *first;
    const struct call *last;
    size_t count;
    uint64_t targets; // bit i is set if a call went to node i
    // rank_series sets the remaining fields (rank.h).
    enum relevance relevance;
    int cost; // the relevance, raised if similar series have better ranks
    int rank; // 1 for the likeliest cause; 0 if the series has no rank
    enum need need;
};

enum {
    CHAIN_LINKS_MAX = 12,
};

// After a timeout, the report shows a *chain* of failing calls (chain.h): c1
// waits for s1, which in turn keeps calling s2 without success. Each such step
// is a link. It holds the failing calls of one method between two nodes.
struct chain_link {
    int depth;   // 1 more than that of the link that waits for this one
    bool beside; // this is the previous link's request, sent to another node
    const struct call *first;
    const struct call *last;
    size_t count;       // the number of failed calls
    size_t unanswered;  // how many of them got no reply
    bool changes;       // their requests differ
    int64_t waiting_ns; // the age of `last` if its caller still waits, or 0
};

// Fills in the timeline's calls and series, and the items' links to each other.
void calls_find(struct timeline *run);

// Returns when the request was sent. The call must have a `send`.
int64_t call_sent_ns(const struct timeline *run, const struct call *call);

// Returns whether the caller is a client. The call must have a `send`.
bool call_is_by_client(const struct timeline *run, const struct call *call);

// Returns whether the caller received a reply.
bool call_is_answered(const struct timeline *run, const struct call *call);

// Returns whether the call took over 20 ms. It must have an `end`.
bool call_is_slow(const struct timeline *run, const struct call *call);

// Returns whether the request was delayed or held at its server, and then ran.
bool call_is_late(const struct call *call);

// Returns the item at which the call takes effect. That is `ran` for a late
// request, which may have been sent long before, and otherwise `send`.
size_t call_effect(const struct call *call);

// Returns whether the handler began, and the connection then closed without a
// reply, within 20 ms of the request's sending.
bool call_is_closed_at_once(const struct timeline *run,
                            const struct call *call);

// Returns the item with the server's reply, even a lost one, or NO_ITEM.
size_t call_reply(const struct call *call);

// Returns whether fault injection lost the request or the reply, or made the
// request late. A loss that a partition explains does not count.
bool call_has_fault(const struct timeline *run, const struct call *call);

// Returns whether the server of `request` made `call` while handling it.
bool call_is_made_during(const struct call *call, const struct call *request);

#endif
