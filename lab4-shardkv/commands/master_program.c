// master_program.c - the commands that serve and show masters: see admin.h.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/process.h"
#include "lab3-paxos/engine.h"
#include "lab3-paxos/guard/guard.h"
// STAFF BEGIN
#include "lab3-paxos/raft/raft_engine.h"
// STAFF END
#include "lab4-shardkv/commands/admin.h"
#include "lab4-shardkv/commands/members.h"
#include "lab4-shardkv/commands/options.h"
#include "lab4-shardkv/commands/status.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/masterd.h"

enum {
    STATUS_TICKS = 10,
};

// --- lab4 masterd ----------------------------------------------------------

int command_masterd(const struct arguments *arguments)
{
    const struct options *o = options_of(arguments);
    int status = options_masters(o, o->name);
    if (status != 0)
        return status;
    struct engine_spec spec = {.peers = o->masters,
                               .tick_ms = (int64_t)o->tick_ms};
    // STAFF BEGIN
    char *wrong = raft_engine_options(o->log, o->disk, o->start, &spec);
    if (wrong != NULL)
        return program_complain(&lab4_program, EXIT_USAGE, wrong);
    spec.log_bytes = (size_t)o->log_bytes;
    // STAFF END
    process_interrupted(); // from now on, signals end the program cleanly
    struct node *node;
    status = program_join(&lab4_program, o->cluster, o->name, &node);
    if (status != 0)
        return status;
    char *shards = xasprintf("--shards %" PRIu64, o->shards);
    const struct guard_spec member = {.group = MEMBERS_MASTERS,
                                      .options = shards,
                                      .log = &spec,
                                      .is_part = true};
    struct masterd *masterd = NULL;
    struct guard *guard;
    status = guard_enter(&lab4_program, node, &member, &guard);
    if (status == 0)
        status = program_serve(
            &lab4_program, node,
            masterd_start(node, &spec, (size_t)o->shards, &masterd));
    masterd_stop(masterd);
    guard_leave(guard);
    free(shards);
    node_close(node);
    return status;
}

// --- lab4 status -----------------------------------------------------------

// Prints the state of a master. *newest becomes its configuration if that is
// newer.
static void tell_of(struct node *node, const char *name, int64_t timeout_ms,
                    Shard__Config **newest)
{
    struct rpc_method method = {&shard__master_inspect__descriptor, "Status"};
    Shard__MasterStatusRequest request = SHARD__MASTER_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    rpc_call(node, name, &method, &request.base, clock_now_ms() + timeout_ms,
             &answer);
    bool ok = answer.outcome == RPC_OK;
    if (ok) {
        Shard__MasterStatusReply *r = (Shard__MasterStatusReply *)answer.reply;
        printf("%-12s  slot %" PRId64 ": %" PRIu64
               " operations, %u sessions, configuration %" PRIu64
               "; discarded up to slot %" PRId64 "\n",
               name, r->next, r->applied, r->sessions, r->newest->number,
               r->min);
        if (*newest == NULL || (*newest)->number < r->newest->number) {
            config_free(*newest);
            *newest = r->newest;
            r->newest = NULL;
        }
    } else {
        printf("%-12s  %s\n", name, rpc_reason_text(answer.reason));
    }
    rpc_answer_release(&answer);
}

int command_status(const struct arguments *arguments)
{
    const struct options *o = options_of(arguments);
    struct node *node = NULL;
    int status = options_masters(o, NULL);
    if (status == 0)
        status = program_join(&lab4_program, o->cluster, "status", &node);
    if (status != 0)
        return status;
    Shard__Config *newest = NULL;
    char *list = xstrdup(o->masters);
    char *rest = list;
    for (char *name = strtok_r(list, ",", &rest); name != NULL;
         name = strtok_r(NULL, ",", &rest))
        tell_of(node, name, STATUS_TICKS * (int64_t)o->tick_ms, &newest);
    status = EXIT_FAILED;
    if (newest != NULL) {
        char *text = config_text(newest);
        fputs(text, stdout);
        free(text);
        const struct master_clerk_spec masters = masters_of(o);
        status_print_groups(node, &masters, newest,
                            STATUS_TICKS * (int64_t)o->tick_ms);
        status = 0;
    }
    config_free(newest);
    free(list);
    node_close(node);
    return status;
}
