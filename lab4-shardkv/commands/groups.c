#include "lab4-shardkv/commands/groups.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clerks/kv.h"
#include "common/program/program.h"
#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/form.h"
#include "common/runtime/process.h"
#include "lab3-paxos/engine.h"
#include "lab3-paxos/guard/guard.h"
#include "lab3-paxos/paxos.h"
// STAFF BEGIN
#include "lab3-paxos/raft/raft_engine.h"
// STAFF END
#include "lab4-shardkv/clerk.h"
#include "lab4-shardkv/commands/admin.h"
#include "lab4-shardkv/commands/members.h"
#include "lab4-shardkv/commands/options.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master_clerk.h"
#include "lab4-shardkv/shardkvd.h"

// --- lab4 shardkvd, lab4 kv ------------------------------------------------

// NULL, or a message about --peers, owned.
static char *peers_wrong(const struct options *o)
{
    char *wrong =
        program_nodes_wrong("peers", o->peers, CONFIG_SERVERS_MAX, o->name);
    char *copy = xstrdup(o->peers);
    char *rest = copy;
    while (wrong == NULL && rest != NULL) {
        const char *peer = strsep(&rest, ",");
        if (node_rank(peer, o->masters) >= 0) // one name, two nodes
            wrong =
                xasprintf("--peers %s: %s is a shard master", o->peers, peer);
    }
    free(copy);
    return wrong;
}

// 0 and *gid, or EXIT_USAGE after a message.
static int read_group(const struct options *o, uint64_t *gid)
{
    char *wrong = admin_read_gid(o->gid, gid);
    if (wrong != NULL) {
        char *why = xasprintf("--gid: %s", wrong);
        free(wrong);
        wrong = why;
    } else {
        wrong = peers_wrong(o);
    }
    return wrong == NULL ? 0
                         : program_complain(&lab4_program, EXIT_USAGE, wrong);
}

int command_shardkvd(const struct arguments *arguments)
{
    const struct options *o = options_of(arguments);
    uint64_t gid = 0;
    int status = options_masters(o, NULL);
    if (status == 0)
        status = read_group(o, &gid);
    if (status != 0)
        return status;
    struct engine_spec log = {.peers = o->peers};
    // STAFF BEGIN
    char *wrong = raft_engine_options(o->log, o->disk, o->start, &log);
    if (wrong == NULL && log.disk != NULL && form_is_open())
        wrong = xstrdup("--log raft: the open variant runs on paxos only");
    if (wrong != NULL)
        return program_complain(&lab4_program, EXIT_USAGE, wrong);
    // STAFF END
    process_interrupted(); // from now on, signals end the program cleanly
    struct node *node;
    status = program_join(&lab4_program, o->cluster, o->name, &node);
    if (status != 0)
        return status;
    const struct shardkvd_spec spec = {.gid = gid,
                                       .peers = o->peers,
                                       .masters = o->masters,
                                       .tick_ms = (int64_t)o->tick_ms,
                                       // STAFF BEGIN
                                       .disk = log.disk,
                                       .ran_before = log.ran_before,
                                       .log_bytes = (size_t)o->log_bytes,
                                       // STAFF END
                                       .batch = (size_t)o->batch};
    char *group = members_group_name(gid);
    const struct guard_spec member = {
        .group = group, .log = &log, .is_part = true};
    struct shardkvd *kvd = NULL;
    struct guard *guard;
    status = guard_enter(&lab4_program, node, &member, &guard);
    if (status == 0)
        status = program_serve(&lab4_program, node,
                               shardkvd_start(node, &spec, &kvd));
    shardkvd_stop(kvd);
    guard_leave(guard);
    free(group);
    node_close(node);
    return status;
}

int command_kv(const struct arguments *arguments)
{
    const struct options *o = options_of(arguments);
    int status = options_masters(o, NULL);
    if (status != 0)
        return status;
    struct node *node;
    const char *name = o->name != NULL ? o->name : "kv";
    status = program_join(&lab4_program, o->cluster, name, &node);
    if (status != 0)
        return status;
    const struct master_clerk_spec masters = masters_of(o);
    status = kv_command(lab4_program.name, node, o->beside.files,
                        o->beside.file_count, ask_ms(o), &clerk_kind, &masters);
    node_close(node);
    return status;
}

// --- lab4 status -----------------------------------------------------------

char *groups_serving(const Shard__ShardsStatusReply *status)
{
    const uint64_t serving = SHARD__SHARD_STATUS__STATE__SERVING;
    uint64_t *states = xcalloc(status->n_shards + 1, sizeof *states);
    for (size_t i = 0; i < status->n_shards; i++)
        states[i] = status->shards[i]->state;
    char *text;
    config_shards(states, status->n_shards, serving, &text);
    free(states);
    return text;
}

// Appends the shards of a donor to `text`, which it frees. Owned.
static char *add_donor(char *text, const uint64_t *donors, size_t shards,
                       uint64_t gid)
{
    char *its;
    config_shards(donors, shards, gid, &its);
    char *both = xasprintf("%s%s%s of group %" PRIu64, text,
                           text[0] == '\0' ? "" : ",", its, gid);
    free(text);
    free(its);
    return both;
}

char *groups_incoming(const Shard__ShardsStatusReply *status)
{
    size_t count = status->n_shards;
    uint64_t *donors = xcalloc(count + 1, sizeof *donors); // 0: not incoming
    for (size_t i = 0; i < count; i++)
        if (status->shards[i]->state == SHARD__SHARD_STATUS__STATE__INCOMING)
            donors[i] = status->shards[i]->donor;
    char *text = xstrdup("");
    for (size_t i = 0; i < count; i++) {
        size_t first = 0; // of this donor
        while (donors[first] != donors[i])
            first++;
        if (donors[i] != 0 && first == i)
            text = add_donor(text, donors, count, donors[i]);
    }
    free(donors);
    return text;
}

static void print_shards(const char *what, char *shards)
{
    if (shards[0] != '\0')
        printf("; %s%s", what, shards);
    free(shards);
}

static void print_server(const char *name, const Shard__ShardsStatusReply *r)
{
    uint64_t keys = 0;
    uint64_t bytes = 0;
    for (size_t i = 0; i < r->n_shards; i++) {
        keys += r->shards[i]->keys;
        bytes += r->shards[i]->bytes;
    }
    printf("%-12s  group %" PRIu64 ", configuration %" PRIu64, name, r->gid,
           r->config == NULL ? 0 : r->config->number);
    print_shards("serves", groups_serving(r));
    print_shards("waits for", groups_incoming(r));
    if (form_shows((uint64_t)r->next))
        printf("\n%-12s  slot %" PRId64, "", r->next);
    form_print_count(": ", r->applied, "operations");
    form_print_count("; ", keys, "keys");
    form_print_count(", ", bytes, "bytes");
    if (r->frozen > 0)
        printf("; %u frozen shards, %" PRIu64 " bytes", r->frozen,
               r->frozen_bytes);
    if (r->pending_deletes > 0)
        printf("; %u deletions pending", r->pending_deletes);
    // STAFF BEGIN transactions
    if (r->transactions > 0)
        printf("; %u transactions under way%s%s", r->transactions,
               r->locks[0] == '\0' ? "" : ": ", r->locks);
    // STAFF END
    putchar('\n');
}

Shard__ShardsStatusReply *
groups_print_server(struct node *node, const char *name, int64_t timeout_ms)
{
    struct rpc_method method = {&shard__shards_inspect__descriptor, "Status"};
    Shard__ShardsStatusRequest request = SHARD__SHARDS_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    rpc_call(node, name, &method, &request.base, clock_now_ms() + timeout_ms,
             &answer);
    if (answer.outcome == RPC_OK)
        print_server(name, (const Shard__ShardsStatusReply *)answer.reply);
    else
        printf("%-12s  %s\n", name, rpc_reason_text(answer.reason));
    return (Shard__ShardsStatusReply *)answer.reply;
}
