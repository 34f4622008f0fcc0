// fiction.h - builds made-up traces, in TMPDIR, for tests of the diagrams.
#ifndef GRADING_TRACE_TESTS_FICTION_H
#define GRADING_TRACE_TESTS_FICTION_H

#include <stdint.h>

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"
#include "grading/harness/trace/story.h"

enum {
    CLIENT, // c1
    SERVER, // s1
    BACKUP, // s2
    FICTION_NODES,
    FICTION_EVENTS = 50000, // limit per node
};

struct fiction {
    struct story story;
    uint32_t clocks[FICTION_NODES][FAULT_NODES_MAX];
    int64_t now_ns;
    const char *folder;
};

void fiction_init(struct fiction *f); // story_release frees it

// Writes a file in the trace's directory.
void fiction_write(const char *name, const char *text);

// Adds a harness action (unless `step` is NULL) and one effect of it.
void fiction_fact(struct fiction *f, const char *step, enum fact_kind kind,
                  int node, int other);

// Adds an event of an "Echo.Say" call from the client to the server, one
// millisecond after the previous event.
void happens(struct fiction *f, int node, enum trace_kind kind, uint64_t id,
             const char *body);
// Like happens, between any nodes, for "Strange.Ask", whose type is unknown.
void happens_between(struct fiction *f, int node, enum trace_kind kind,
                     int source, int target, uint64_t id, const char *body);

// The server sends the backup a value of their log: "Paxos.Decide".
void decides(struct fiction *f, uint64_t id);

// Adds the four events of an answered call.
void call(struct fiction *f, uint64_t id, const char *request,
          const char *reply);
void call_between(struct fiction *f, int source, int target, uint64_t id,
                  const char *request, const char *reply);

typedef void fiction_printer(const struct scene *s, const struct printer *p);

// What `print` says about the trace; owned.
char *fiction_text(const struct fiction *f, fiction_printer *print);

#endif
