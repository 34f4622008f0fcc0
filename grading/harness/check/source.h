// source.h - prints a stack from its innermost frame in a lab's code.
//
//     lab6-locks/server.c:88 (grant)
//          87      struct lock *l = find(s, name);
//       >  88      l->owner = client;
//          89  }
//     from lab6-locks/server.c:120 (acquire_lease)
//       > 120      grant(s, name, client);
#ifndef GRADING_CHECK_SOURCE_H
#define GRADING_CHECK_SOURCE_H

#include <stdbool.h>
#include <stdio.h>

#include "common/runtime/stack.h"
#include "common/runtime/symbols.h"

struct source_stack {
    struct symbol frames[STACK_FRAMES];
    size_t count;
    size_t first; // the innermost frame in a lab's code or test; else `count`
};

void source_find(struct source_stack *s, const char *program,
                 const struct stack_note *note);

// "lab5-causal/server.c:88 (pull)"; owned.
char *source_place(const struct symbol *at);

// Lines of source appear only with `quotes`: a student's report must not show
// those of solutions or hidden tests.
void source_print(FILE *out, int indent, const struct source_stack *s,
                  bool quotes);
void source_quote(FILE *out, int indent, const struct symbol *at, int around);

#endif
