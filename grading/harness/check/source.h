// source.h - prints a stack from its innermost frame in the student's code.
//
//     in common/runtime/buf.c:40 (buf_append), called from
//     lab6-locks/server.c:88 (grant)
//          87  struct lock *l = find(s, name);
//       >  88  buf_append(&l->owner, client, size);
//          89  l->is_held = true;
//     from lab6-locks/server.c:120 (acquire_lease)
//       > 120  grant(s, name, client);
//
// A lab's file is the student's unless it is a test, or a given file of the
// handout's MANIFEST that is unchanged. Without such a frame, the stack begins
// at the innermost frame in a lab's given code or in a test. After a crash, the
// text then says so, and names the student's functions that ran last.
#ifndef GRADING_CHECK_SOURCE_H
#define GRADING_CHECK_SOURCE_H

#include <stdbool.h>
#include <stdio.h>

#include "common/runtime/stack.h"
#include "common/runtime/symbols.h"

enum {
    SOURCE_FRAMES = 3 * STACK_FRAMES, // inlined calls count
    SOURCE_RECENT = 3,
};

struct source_stack {
    struct symbol frames[SOURCE_FRAMES];
    size_t count;
    size_t first;         // the frame to mark; `count` if none is a lab's
    bool is_students;     // that frame is the student's
    bool has_crashed;     // the innermost frames are then of interest too
    struct symbol locked; // where a misused mutex was locked; line 0: none
    // After a crash in given code: the student's last functions, latest first.
    struct symbol recent[SOURCE_RECENT];
    size_t recent_count;
};

// For a mutex that was left locked, the only frame is where it was locked.
void source_find(struct source_stack *s, const char *program,
                 const struct stack_note *note);

// Chooses the frame to mark, for a caller that has filled in the frames itself.
void source_mark(struct source_stack *s);

// Whether a frame is in a lab's code, not counting tests.
bool source_is_in_lab(const struct source_stack *s);

// Returns what to print before a path of the tree, so that the path exists from
// where make was typed: COURSE_TOP in running.mk.
const char *source_prefix(const char *path);

// "lab5-causal/server.c:88 (pull)"; owned.
char *source_place(const struct symbol *at);

// Prints at most 8 lines. Lines of source appear only with `quotes`: a
// student's report must not show those of solutions or hidden tests.
void source_print(FILE *out, int indent, const struct source_stack *s,
                  bool quotes);
// The same, with no lines around the marked one, and only one caller.
void source_print_short(FILE *out, int indent, const struct source_stack *s,
                        bool quotes);
// The same with up to so many callers.
void source_print_callers(FILE *out, int indent, const struct source_stack *s,
                          int callers, bool quotes);
void source_quote(FILE *out, int indent, const struct symbol *at, int around);

#endif
