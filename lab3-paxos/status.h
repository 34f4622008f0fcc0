// status.h - what the command `lab3 status` prints about a server.
#ifndef LAB3_STATUS_H
#define LAB3_STATUS_H

#include <stdint.h>

struct node;

// Prints the status of the server `name`, or why there is none. False: it did
// not answer.
bool status_print(struct node *node, const char *name, int64_t timeout_ms);

#endif
