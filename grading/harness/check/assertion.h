// assertion.h - turns Check's message for a failed assertion into a sentence.
//
//     Assertion 'table_lookup(s, id) == TABLE_OK' failed:
//         table_lookup(s, id) == 2, TABLE_OK == 0
//
// becomes "table_lookup(s, id) is TABLE_MISSING; expected TABLE_OK". gdb
// looks up the names of enumerators in the program's debug information; without
// gdb, values are shown as numbers.
#ifndef COMMON_CHECK_ASSERTION_H
#define COMMON_CHECK_ASSERTION_H

// Returns an owned string. Other kinds of message are copied unchanged.
char *assertion_explain(const char *message);

#endif
