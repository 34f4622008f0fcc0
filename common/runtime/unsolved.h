// unsolved.h - the body of a function that a student has yet to write.
#ifndef COMMON_RUNTIME_UNSOLVED_H
#define COMMON_RUNTIME_UNSOLVED_H

#include <stddef.h>

enum {
    UNSOLVED_STATUS = 77, // the exit status of a node that called one
    UNSOLVED_YET = '?',   // before `what`: see not_yet
};

// `what` is part and function: "3a acceptor_prepare". Records it for the
// harness (on_unsolved in self.h), which knows whether it explains a failure.
// Without a harness, prints it to stderr. Then ends the node with
// UNSOLVED_STATUS. Any thread.
[[noreturn]] void not_implemented(const char *what);

// For a function that also runs where nothing needs it yet, such as one that a
// timer calls: records `what`, with UNSOLVED_YET before it, and returns. If the
// test fails, the harness says that this function is not implemented.
void not_yet(const char *what);

// For the harness, which keeps one record of `size` bytes: the last one of
// not_implemented; without any, that of the first part. Parts are solved in the
// order of their names.
void unsolved_record(char *record, size_t size, const char *what);

#endif
