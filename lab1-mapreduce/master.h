// master.h - the master's shell: serves tasks to workers until all are done.
//
// The shell around the core (job.h): RPC, a lock, a clock and a ticker.
// Services: Master (peer.proto) and Inspect (api.proto).
#ifndef LAB1_MASTER_H
#define LAB1_MASTER_H

#include <stdint.h>

#include "lab1-mapreduce/engine/output.h"
#include "lab1-mapreduce/engine/split.h"
#include "lab1-mapreduce/job_status.h"
#include "lab1-mapreduce/mr.h"

struct node;
struct master;

// Borrowed until master_stop.
struct master_spec {
    const struct mr_app *app;
    const char *arg; // NULL: none
    const struct split *split;
    uint32_t reduces;
    const struct output *output;
};

// Serves at `node`. ERR_OK and *out, or an error of rpc_server_start.
int master_start(struct node *node, const struct master_spec *spec,
                 struct master **out);

// Waits until the job is over. False at the deadline.
bool master_wait(struct master *m, int64_t deadline_ms);

// After the job: waits until all workers that seem to be alive have been told
// to exit; until the deadline at most.
void master_linger(struct master *m, int64_t deadline_ms);

struct job_status master_status(struct master *m);

// The error message of a failed job, owned; NULL if it has not failed.
char *master_failure(struct master *m);

// Stops the server and frees `m`. The results of workers that still run are
// lost. NULL is fine.
void master_stop(struct master *m);

#endif
