// command.h - `lab4 txn`: one transaction from the command line.
#ifndef LAB4_TXN_COMMAND_H
#define LAB4_TXN_COMMAND_H

struct arguments;

// Returns the exit status: 0 committed; 1 nothing was written, because a
// condition failed or a limit was exceeded; 2 invalid arguments; 3 no answer; 4
// committed, but the output could not be printed.
int command_txn(const struct arguments *arguments);

#endif
