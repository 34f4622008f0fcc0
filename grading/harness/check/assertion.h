// assertion.h - what an assertion of Check has found, in words.
//
//     Assertion 'table_lookup(s, id) == TABLE_OK' failed:
//         table_lookup(s, id) == 2, TABLE_OK == 0
//
// becomes "table_lookup(s, id) is TABLE_MISSING; it should be TABLE_OK". The
// names of enumerators come from the program's debugging information, by gdb;
// without gdb there are numbers.
#ifndef COMMON_CHECK_ASSERTION_H
#define COMMON_CHECK_ASSERTION_H

// Owned. Any other message stays as it is.
char *assertion_explain(const char *message);

#endif
