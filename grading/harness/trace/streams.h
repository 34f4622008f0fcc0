// streams.h - how the calls of one method from one node to another went, up to
// the failure.
//
// Nothing here knows a lab. A call has not gone well if it has no answer, or
// one that says no: a status that is not the first of its enum, or a first flag
// that is not set.
#ifndef GRADING_TRACE_STREAMS_H
#define GRADING_TRACE_STREAMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uthash.h>

#include "grading/harness/trace/scene.h"

struct stream {
    uint64_t key;
    int source;
    int target;
    const struct scene_call *last;  // NULL: the only one had just begun
    size_t failed;                  // calls in a row that have not gone well,
    const struct scene_call *first; // and the first of them
    size_t unanswered;              // of them
    int64_t active_ns;              // when the last one ended, or the failure
    bool used;                      // by who reads the streams
    UT_hash_handle hh;
};

struct streams {
    const struct scene *scene; // borrowed
    int64_t end_ns;            // of the failure
    struct stream *all;        // owned
    size_t count;
};

void streams_init(struct streams *x, const struct scene *s);
void streams_release(struct streams *x);

// Has the call gone well, or only just begun?
bool streams_is_well(const struct streams *x, const struct scene_call *c);

// Does an answered call carry bytes or a list of messages? Heartbeats do not.
bool streams_has_data(const struct streams *x, const struct scene_call *c);

// Were the last calls the same, with the same good answer each time? *count
// says how many.
bool stream_repeats(const struct stream *t, size_t *count);

#endif
