// unchecked.h - says what the memory check has not checked, and why.
//
// Silence would look like a pass. There are two kinds of causes:
//
//   - Before any test runs, make tries AddressSanitizer on this machine
//     (grading/make/try-sanitizer). If the sanitizer or its search for leaks
//     does not work, a file in the directory of the checked build says so.
//   - A program of the checked build may still end without a result, for
//     example because the machine is out of memory.
#ifndef GRADING_RUNNER_UNCHECKED_H
#define GRADING_RUNNER_UNCHECKED_H

#include "grading/harness/check/finding.h"

// Each field is an owned text of whole lines, or NULL if there is no such
// obstacle. The text names the cause and the remedy.
struct unchecked {
    char *memory;     // the sanitizer does not work here
    char *leaks;      // its search for leaks fails
    char *failed_job; // about the first job that gave no result
};

// Reads what make has found out about the checked build in `directory`.
void unchecked_read(struct unchecked *unchecked, const char *directory);

// Records that a run of `program` has ended in `finding`, and so has checked
// nothing. `end` says how, such as "ended with status 1".
void unchecked_note_job(struct unchecked *unchecked, enum finding finding,
                        const char *program, const char *end);

// Returns whether a memory error may have gone unnoticed.
bool unchecked_has_memory(const struct unchecked *unchecked);

// Prints why memory errors, or leaks, were not checked; or nothing.
void unchecked_print_memory(const struct unchecked *unchecked);
void unchecked_print_leaks(const struct unchecked *unchecked);

void unchecked_release(struct unchecked *unchecked);

#endif
