// load_private.h - the struct of a load, for load.c and drawn_load.c.
#ifndef GRADING_WORKLOAD_LOAD_PRIVATE_H
#define GRADING_WORKLOAD_LOAD_PRIVATE_H

#include "common/rpc/node.h"
#include "grading/linear/history.h"
#include "grading/workload.h"

enum {
    CLIENTS_MAX = 32,
    KEYS_MAX = 64,
    TEXT_MAX = 32,
};

struct worker {
    char name[NODE_NAME_MAX + 1];
    unsigned number;       // of its last value
    unsigned begun;        // operations, those that were left out, too
    unsigned answered;     // of these
    bool runs;             // has begun an operation that has not ended
    enum linear_kind kind; // of that operation
    int64_t next_ms;       // not before comes the next one
    int ticks;             // that the operation may take
    bool has_short_deadlines;
};

struct load {
    struct cluster *c;
    struct load_spec spec;
    struct worker workers[CLIENTS_MAX + 1]; // behind the last: the reader
    size_t worker_count;
    char keys[KEYS_MAX][TEXT_MAX];
    unsigned appends[KEYS_MAX]; // since the last Put
    int64_t begun_ms;
    bool is_patient;       // no client has short deadlines now
    bool expects_retries;  // see client_expect_retries
    bool has_awkward_data; // which load_end expects
    bool is_played;        // the fault generator begins the operations
    unsigned large_values; // which load_end reads
    bool (*may_use)(void *arg, const char *key);
    void *may_use_arg;

    struct recorder *recorder;
    size_t not_run;  // operations whose clerks have claimed that
    size_t left_out; // operations, in a simulation that replays a part of a run
};

// Notes the operations that have ended, and begins the next ones.
void load_step(struct load *l);
// The same in two steps, for one client. The operation may take `ticks`; with
// 0, the load decides. False: a replay leaves it out.
bool load_is_idle(struct load *l, struct worker *w);
bool load_begin_next(struct load *l, struct worker *w, int ticks);
// The reader puts a value of nearly so many bytes under a key of its own.
void load_put_large(struct load *l, int bytes);

#endif
