// source.h - prints a stack from its innermost frame in the student's code.
//
//     in common/runtime/buf.c:40 (buf_append), called from
//     lab6-locks/server.c:88 (grant)
//          87      struct lock *l = find(s, name);
//       >  88      buf_append(&l->owner, client, size);
//          89  }
//     from lab6-locks/server.c:120 (acquire_lease)
//       > 120      grant(s, name, client);
//
// A lab's file is the student's unless it is a test, or the handout's MANIFEST
// lists it as given. Without such a frame, the stack begins at the innermost
// frame in a lab's given code or in a test.
#ifndef GRADING_CHECK_SOURCE_H
#define GRADING_CHECK_SOURCE_H

#include <stdbool.h>
#include <stdio.h>

#include "common/runtime/stack.h"
#include "common/runtime/symbols.h"

enum {
    SOURCE_FRAMES = 3 * STACK_FRAMES, // inlined calls count
};

struct source_stack {
    struct symbol frames[SOURCE_FRAMES];
    size_t count;
    size_t first;         // the frame to mark; `count` if none is a lab's
    bool has_crashed;     // the innermost frames are then of interest too
    struct symbol locked; // where a misused mutex was locked; line 0: none
};

// For a mutex that was left locked, the only frame is where it was locked.
void source_find(struct source_stack *s, const char *program,
                 const struct stack_note *note);

// Whether a frame is in a lab's code, not counting tests.
bool source_is_in_lab(const struct source_stack *s);

// "lab5-causal/server.c:88 (pull)"; owned.
char *source_place(const struct symbol *at);

// Prints at most 11 lines. Lines of source appear only with `quotes`: a
// student's report must not show those of solutions or hidden tests.
void source_print(FILE *out, int indent, const struct source_stack *s,
                  bool quotes);
void source_quote(FILE *out, int indent, const struct symbol *at, int around);

#endif
