// relevance.h - decides how closely each call is related to a run's failure.
//
// A failed run has thousands of calls, and its report can show only a few.
// rank.c chooses them by their `enum relevance` (calls.h). If a Get has
// returned a wrong value, that Get is the most relevant call, the Puts of its
// key follow, and heartbeats come last.
//
// A call cannot be judged alone. A heartbeat, for example, is recognized
// because most calls of its method are *polls*: they repeat the previous call
// and get the same reply. So the caller first *surveys* the whole run:
//
//     struct survey s;
//     relevance_survey_init(&s, run);
//     ... relevance_of(&s, call), for any number of calls ...
//     relevance_survey_release(&s);
#ifndef GRADING_TRACE_RELEVANCE_H
#define GRADING_TRACE_RELEVANCE_H

#include "grading/harness/trace/evidence.h"
#include "grading/harness/trace/streams.h"

// What the survey knows about all calls of one method.
struct method {
    const char *name; // NULL in an unused entry
    size_t calls;
    long polls;       // the number of polls, minus the number of other calls
    bool is_in_focus; // some call carries one of the survey's `values`
    const struct call *first;
    struct series *example; // the series that rank.c shows for this method
};

// What is known about the whole run.
struct survey {
    struct timeline *run;
    struct streams streams; // tells which calls have failed
    // What the failed check was about: its keys, and its values along with
    // their slots in a replicated log. They come from run->focus. If that has
    // no values, `values` holds the keys instead.
    struct evidence keys;
    struct evidence values;
    struct method *methods; // ends with an unused entry; owned
    // A method of the replicated log, such as "Paxos.Accept", or NULL. The log
    // lies *beneath* the service under test if servers also call each other for
    // another service, as they do to move shards.
    const char *log;
    bool is_log_beneath;
    // For each call, whether it came just before or after a fault; owned.
    bool *is_near_fault;
    // For each client operation in run->focus, its last attempt, or NULL.
    const struct call *cited[FOCUS_MAX];
};

// Surveys the run, which it borrows. Also sets the run's `failed` to the last
// attempt of the operation that failed the check, or to NULL.
void relevance_survey_init(struct survey *s, struct timeline *run);
void relevance_survey_release(struct survey *s);

// Returns the call's relevance. For this function and those below, the sending
// of the call's request must have been recorded: its `send` is not NO_ITEM.
enum relevance relevance_of(const struct survey *s, const struct call *call);

// Returns the entry of the call's method, and adds one if necessary.
struct method *relevance_method(const struct survey *s,
                                const struct call *call);

// Returns whether the call is lost, late, refused or unanswered.
bool relevance_is_troubled(const struct survey *s, const struct call *call);

// Returns whether the call is a poll, or belongs to a method that mostly polls.
bool relevance_is_poll(const struct survey *s, const struct call *call);

// Returns whether the call goes to the same service as `method`, which is
// "Service.Method" or NULL.
bool relevance_is_of_service(const struct timeline *run,
                             const struct call *call, const char *method);

// Returns whether the request has a sequence number, as only writes do.
bool relevance_is_write(const struct timeline *run, const struct call *call);

#endif
