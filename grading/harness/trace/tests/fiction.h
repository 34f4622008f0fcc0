// fiction.h - a story made up by hand, in TMPDIR, for tests of what is drawn.
#ifndef GRADING_TRACE_TESTS_FICTION_H
#define GRADING_TRACE_TESTS_FICTION_H

#include <stdint.h>

#include "grading/harness/trace/story.h"

enum {
    CLIENT, // c1
    SERVER, // s1
    BACKUP, // s2
    FICTION_NODES,
    FICTION_EVENTS = 50000, // of a node, at most
};

struct fiction {
    struct story story;
    uint32_t clocks[FICTION_NODES][FAULT_NODES_MAX];
    int64_t now_ns;
    const char *folder;
};

void fiction_init(struct fiction *f); // story_release frees it

// A file of the story's folder.
void fiction_write(const char *name, const char *text);

// A step of the harness, unless that is NULL, and an effect of it.
void fiction_fact(struct fiction *f, const char *step, enum fact_kind kind,
                  int node, int other);

// An event, a millisecond later: of a call from the client to the server, whose
// method is "Echo.Say".
void happens(struct fiction *f, int node, enum trace_kind kind, uint64_t id,
             const char *body);
// Or from a node to another, whose method is "Strange.Ask", of no known type.
void happens_between(struct fiction *f, int node, enum trace_kind kind,
                     int source, int target, uint64_t id, const char *body);

// The server sends the backup a value of their log: "Paxos.Decide".
void decides(struct fiction *f, uint64_t id);

// The four events of a call that goes well.
void call(struct fiction *f, uint64_t id, const char *request,
          const char *reply);
void call_between(struct fiction *f, int source, int target, uint64_t id,
                  const char *request, const char *reply);

#endif
