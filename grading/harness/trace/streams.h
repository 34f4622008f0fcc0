// streams.h - groups calls into streams (one method, caller and server), and
// summarizes each stream's outcomes up to the failure.
//
// A call has failed if it gets no reply, or a refusal. Students design replies
// too, so a refusal is recognized only by convention: a status other than OK,
// or a first flag such as `success` that is false. streams.c lists the names.
#ifndef GRADING_TRACE_STREAMS_H
#define GRADING_TRACE_STREAMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "grading/harness/trace/scene.h"

struct stream {
    int source;
    int target;
    const struct scene_call *last;  // NULL if the only call had just begun
    size_t failed;                  // number of trailing failed calls
    const struct scene_call *first; // the first of those calls
    size_t unanswered;              // how many of those got no reply
    int64_t active_ns;              // the last call's end, or else end_ns
    bool used;                      // a mark for users of this header
};

struct streams {
    const struct scene *scene; // borrowed
    int64_t end_ns;            // time of the test's failure
    struct stream *all;        // owned
    size_t count;
};

void streams_init(struct streams *x, const struct scene *s);
void streams_release(struct streams *x);

// Did the call succeed, or has it only just begun?
bool streams_is_well(const struct streams *x, const struct scene_call *c);

// Has the caller waited long for the call, without getting a reply?
bool streams_is_outstanding(const struct streams *x,
                            const struct scene_call *c);

// Has the caller got a reply, before the failure?
bool streams_is_answered(const struct streams *x, const struct scene_call *c);

// Does an answered call carry bytes or a list of messages? Heartbeats do not.
bool streams_has_data(const struct streams *x, const struct scene_call *c);

#endif
