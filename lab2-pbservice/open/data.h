// data.h - the data of a server, if you want to keep it apart from the
// protocol.
#ifndef LAB2_OPEN_DATA_H
#define LAB2_OPEN_DATA_H

#include "common/kv/api.pb-c.h"
#include "common/kv/store.h"

// SOLUTION BEGIN 2b
// Not thread-safe: the server holds its lock for each call.
struct data {
    struct store *store;
    Kv__Session **receipts; // each client's last write, with its answer
    size_t clients;
    size_t answer_bytes; // of the values in their answers
};

void data_init(struct data *d);
void data_release(struct data *d);

// Runs an operation unless it is a duplicate. The answer borrows from `d`.
Kv__Answer data_execute(struct data *d, const Kv__Operation *op);

// Fills an empty *state, which borrows from `d` until data_unfill.
void data_fill(const struct data *d, Kv__State *state);
void data_unfill(Kv__State *state);
void data_replace(struct data *d, const Kv__State *state); // copies
// SOLUTION END

#endif
