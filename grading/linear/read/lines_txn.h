// lines_txn.h - parses a transaction's accesses in the format `lines`:
//
//     "acts":[{"k":"x","old":"1","v":"2"},{"k":"y","old":null}]
#ifndef GRADING_LINEAR_READ_LINES_TXN_H
#define GRADING_LINEAR_READ_LINES_TXN_H

#include "grading/linear/read/fields.h"
#include "grading/linear/txns.h"

// The current line's accesses, held until the whole line is known to be valid.
struct lines_acts {
    struct fields f; // the fields of one access
    struct lines_act {
        struct slice key;
        struct linear_act act; // act.key is not set yet
    } * at;                    // owned
    size_t count;
    size_t room;
};

void lines_acts_init(struct lines_acts *a, struct input *in);
void lines_acts_release(struct lines_acts *a);

// Parses a line's "acts" field. Returns false if it is malformed.
bool lines_acts_read(struct lines_acts *a, const struct fields *line);
// Attaches the parsed accesses to `op`, the last operation. `keys` is a cache.
void lines_acts_add(struct lines_acts *a, struct linear_op *op,
                    struct texts_recent *keys);
// Reports an error, and returns false, unless the accesses match those of `op`.
bool lines_acts_fit(struct lines_acts *a, const struct linear_op *op,
                    const struct fields *line);
// Records the reply's values, if it has any, in the accesses of `op`.
void lines_acts_return(struct lines_acts *a, const struct linear_op *op);

#endif
