// assertion.h - turns Check's message for a failed assertion into a sentence.
//
// Check is the unit-testing library that runs our tests. Its message
//
//     Assertion 'table_lookup(s, id) == TABLE_OK' failed:
//         table_lookup(s, id) == 2, TABLE_OK == 0
//
// becomes "table_lookup(s, id) is TABLE_MISSING; expected TABLE_OK". gdb looks
// up the names of enumerators in the program's debug information. Without gdb,
// values are shown as numbers. trial.c passes each failure's message through
// assertion_explain.
#ifndef GRADING_CHECK_ASSERTION_H
#define GRADING_CHECK_ASSERTION_H

// Returns the sentence, or a copy of `message` if it is not about an assertion.
// The caller frees the result. Not thread-safe.
char *assertion_explain(const char *message);

#endif
