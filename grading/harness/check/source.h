// source.h - prints a stack so that it points at the student's own code.
//
// The innermost frame of a crash is often in a library. So the output centers
// on the *marked frame*, the innermost one in a file that the student wrote:
//
//     in common/runtime/buf.c:40 (buf_append), called from
//     lab6-locks/server.c:88 (grant)
//          87  struct lock *l = find(s, name);
//       >  88  buf_append(&l->owner, client, size);
//          89  l->is_held = true;
//     from lab6-locks/server.c:120 (acquire_lease)
//       > 120  grant(s, name, client);
//
// A lab's file counts as the student's unless it is a test, or was given in the
// handout and is unchanged. If no frame is the student's, the innermost frame
// in a lab's given code or in a test is marked instead. After a crash, the text
// then says so, and names the student's functions that ran last.
#ifndef GRADING_CHECK_SOURCE_H
#define GRADING_CHECK_SOURCE_H

#include <stdio.h>

#include "common/runtime/stack.h"
#include "common/runtime/symbols.h"

enum {
    SOURCE_FRAMES = 3 * STACK_FRAMES, // each inlined call adds a frame
    SOURCE_RECENT = 3,
};

// A stack whose addresses have been resolved to files, lines and functions.
struct source_stack {
    struct symbol frames[SOURCE_FRAMES]; // the innermost comes first
    size_t count;
    size_t first;     // the index of the marked frame, or `count` if none is
    bool is_students; // the marked frame is in the student's code
    bool has_crashed; // the thread crashed, and did not just wait or loop
    bool is_waiting;  // it is known to wait, as for a reply
    bool is_brief;    // `callers` also limits the frames of the student's code
    // If a mutex was misused, this is where it was locked. Else its line is 0.
    struct symbol locked;
    // After a crash in given code, these are the student's functions that
    // returned last, the latest first.
    struct symbol recent[SOURCE_RECENT];
    size_t recent_count;
};

// Fills `s` from a note that the executable `program` has recorded. For a
// mutex that was left locked, the only frame is where it was locked. If
// `program` is NULL, the stack is empty. It is slow, because it runs addr2line.
void source_find(struct source_stack *s, const char *program,
                 const struct stack_note *note);

// Adds the student's functions that returned last. source_find does so itself
// after a crash in given code.
void source_find_recent(struct source_stack *s, const char *program,
                        const struct stack_note *note);

// Chooses the marked frame, for a caller that has filled in the frames itself.
void source_mark(struct source_stack *s);

// Returns whether the frame's file is one that the student wrote.
bool source_is_students(const struct symbol *frame);

// Returns whether any frame is in a lab's code, not counting tests.
bool source_is_in_lab(const struct source_stack *s);

// Returns the text to print before a path that is relative to the top of the
// tree, so that the path is valid in the directory where the user ran make.
const char *source_prefix(const char *path);

// Returns a text such as "lab5-causal/server.c:88 (pull)". The caller frees it.
char *source_place(const struct symbol *frame);

// Prints the stack as shown above, with every frame of the student's. Lines of
// source appear only with `quotes`, because a student's graded report must not
// show the source of solutions or hidden tests.
void source_print(FILE *out, int indent, const struct source_stack *s,
                  bool quotes);

// The same without the lines around the marked one. Frames of given code and of
// tests appear only among its first `callers` callers.
void source_print_callers(FILE *out, int indent, const struct source_stack *s,
                          int callers, bool quotes);

// Prints the frame's line of source, and `around` lines before and after it.
// Prints nothing unless the frame is in a lab or a test.
void source_quote(FILE *out, int indent, const struct symbol *frame,
                  int around);

#endif
