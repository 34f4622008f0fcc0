// store_audit.h - the auditor (audit.h) of a linearizable store.
//
// It keeps what all clients of a test have read and written, whichever helper
// began their operations. After a failure, idle clients read the keys that were
// written last, and the history of each key must be linearizable. Keys whose
// history is too large to keep are left out.
#ifndef GRADING_STORE_AUDIT_H
#define GRADING_STORE_AUDIT_H

#include "grading/audit.h"
#include "grading/linear/history.h"

// Call it when a test starts its store, which must be empty. A test that
// destroys data on purpose then calls audit_with(c, NULL).
void store_audit_begin(struct cluster *c);

// A kind of client. The one of workload.h is known from the beginning.
struct store_client {
    const ProtobufCMessageDescriptor *request;
    // Calls store_audit_note for each key of the operation.
    void (*note)(const struct observed *operation);
    void (*begin_read)(struct cluster *c, const char *client, const char *key,
                       int ticks);
};
// Adds a second kind, before its first operation. Borrows `kind`.
void store_audit_add(const struct store_client *kind);

// Records what an operation did with one key. The times, the client and the key
// in `access` are ignored, and its strings are copied.
void store_audit_note(const struct observed *operation, struct slice key,
                      struct linear_op access);

#endif
