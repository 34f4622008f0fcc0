// program.c - the commands of lab4, and their options.
#include "lab4-shardkv/commands/program.h"

#include <string.h>

#include "common/clerks/clerks.h"
#include "common/clerks/direct.h"
#include "common/kv/group_commit.h"
#include "common/runtime/alloc.h"
#include "lab3-paxos/paxos.h"
// STAFF BEGIN
#include "lab3-paxos/raft/raft_engine.h"
// STAFF END
#include "lab4-shardkv/clerk.h"
#include "lab4-shardkv/commands/admin.h"
#include "lab4-shardkv/commands/groups.h"
#include "lab4-shardkv/commands/options.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/nodes/asker.h"
#include "lab4-shardkv/playground/playground.h"
#include "lab4-shardkv/playground/table.h"
// STAFF BEGIN transactions
#include "lab4-shardkv/transactions/clerk.h"
#include "lab4-shardkv/transactions/command.h"
// STAFF END

static int command_clerks(const struct arguments *arguments)
{
    const struct options *o = options_of(arguments);
    int status = options_masters(o, NULL);
    if (status != 0)
        return status;
    const struct master_clerk_spec masters = masters_of(o);
    const struct clerks_kind admins = {asker_start, asker_stop};
    const struct clerks_kind probes = {asker_start_probe, asker_stop};
    if (strcmp(o->role, "client") == 0)
        return kv_clerks_main(o->cluster, o->names, &clerk_kind, &masters);
    // STAFF BEGIN transactions
    const struct clerks_kind transactions = {txn_clerk_start, txn_clerk_stop};
    if (strcmp(o->role, "txn") == 0)
        return clerks_main(o->cluster, o->names, &transactions, &masters);
    // STAFF END
    if (strcmp(o->role, "direct") == 0)
        return kv_clerks_main(o->cluster, o->names, &direct_kind, o->server);
    if (strcmp(o->role, "admin") == 0)
        return clerks_main(o->cluster, o->names, &admins, &masters);
    if (strcmp(o->role, "probe") == 0)
        return clerks_main(o->cluster, o->names, &probes, o->server);
    return program_complain(
        &lab4_program, EXIT_USAGE,
        xasprintf("--role is '%s': client, direct, admin or probe is needed",
                  o->role));
}

int options_masters(const struct options *o, const char *me)
{
    char *wrong =
        program_nodes_wrong("masters", o->masters, PAXOS_PEERS_MAX, me);
    return wrong == NULL ? 0
                         : program_complain(&lab4_program, EXIT_USAGE, wrong);
}

#define FIELD(name) offsetof(struct options, name)

static const struct program_option options[] = {
    {"cluster", "DIR", "directory of the cluster", FIELD(cluster), 0},
    {"name", "NAME", "this node's name", FIELD(name), 0},
    {"names", "NAMES", "the clerks' names, comma-separated", FIELD(names), 0},
    {"masters", "NAMES", "all shard masters, comma-separated (m1,m2,m3)",
     FIELD(masters), 0},
    {"gid", "GID", "the group's number", FIELD(gid), 0},
    {"peers", "NAMES",
     "the group's servers, comma-separated; the same for all of them",
     FIELD(peers), 0},
    {"batch", "N", "operations in a slot of the log, at most", FIELD(batch),
     GROUP_COMMIT_OPERATIONS},
    {"role", "ROLE",
     "client, direct (of one server), admin (asks the masters), probe (of one "
     "master) (client)",
     FIELD(role), 0},
    {"server", "NAME", "the server that a probe or a direct client asks (m1)",
     FIELD(server), 0},
    {"shards", "N", "number of shards (10); the same for all masters",
     FIELD(shards), CONFIG_SHARDS_MAX},
    {"groups", "N", "number of groups (3)", FIELD(groups), TABLE_GROUPS_MAX},
    {"replicas", "N", "servers of a group (3)", FIELD(replicas),
     PLAYGROUND_REPLICAS_MAX},
    {"clients", "N", "clients that keep putting and getting (none)",
     FIELD(clients), PLAYGROUND_CLIENTS_MAX},
    // STAFF BEGIN
    {"log", "ENGINE", "paxos or raft (paxos); the same for all of a group",
     FIELD(log), 0},
    {"log-bytes", "N", "a shorter Raft log gets no snapshot (262144)",
     FIELD(log_bytes), LOG_BYTES_MAX},
    {"disk", "DIR", "directory for this server's log alone (--log raft)",
     FIELD(disk), 0},
    {"start", "WHICH", "first, or again: then an empty --disk was lost (first)",
     FIELD(start), 0},
    // STAFF END
    {"tick", "MS", "milliseconds of a tick (100); the same for all",
     FIELD(tick_ms), TICK_MS_MAX},
    {NULL, NULL, NULL, 0, 0},
};

static const struct program_command commands[] = {
    {"masterd", "Serves configurations: one of the shard masters.",
     // STAFF BEGIN
     " log log-bytes disk start "
     // STAFF END
     " cluster name masters shards tick ",
     " cluster name ", NULL, command_masterd},
    {"shardkvd", "Serves shards: one of a group's servers.",
     // STAFF BEGIN
     " log log-bytes disk start "
     // STAFF END
     " cluster name gid peers masters batch tick ",
     " cluster name gid peers ", NULL, command_shardkvd},
    {"kv", "Runs one operation: get KEY, put KEY VALUE, append KEY VALUE.",
     " cluster name masters tick ", " cluster ", "WORD...", command_kv},
    // STAFF BEGIN transactions
    {"txn",
     "Runs a transaction: if KEY = VALUE, if KEY absent, get KEY, put "
     "KEY VALUE. A get prints the value from before the transaction.",
     " cluster name masters tick ", " cluster ", "WORD...", command_txn},
    // STAFF END
    {"admin",
     "Asks the masters: join GID=SERVER,..., leave GID..., move SHARD GID, "
     "query [NUMBER].",
     " cluster name masters tick ", " cluster ", "WORD...", command_admin},
    {"status",
     "Prints the state of masters and groups, and the newest configuration.",
     " cluster masters tick ", " cluster ", NULL, command_status},
    {"cluster",
     "Starts masters and groups to play with, and shows what they do.",
     // STAFF BEGIN
     " log disk "
     // STAFF END
     " cluster groups replicas clients shards tick ",
     " ", NULL, command_cluster},
    {"clerks", "Clients that a test harness drives.",
     " cluster names masters role server tick ", " cluster names ", NULL,
     command_clerks},
    {NULL, NULL, NULL, NULL, NULL, NULL},
};

static const struct options defaults = {.masters = "m1,m2,m3",
                                        .role = "client",
                                        .server = "m1",
                                        .shards = CONFIG_SHARDS,
                                        .groups = 3,
                                        .replicas = 3,
                                        // STAFF BEGIN
                                        .log = "paxos",
                                        .start = "first",
                                        // STAFF END
                                        .tick_ms = TICK_MS};

const struct program lab4_program = {
    .name = "lab4",
    .about = "A key/value service of many groups, each with a log of its own.",
    .options = options,
    .commands = commands,
    .size = sizeof(struct options),
    .defaults = &defaults,
};

int node_main(int argc, char **argv)
{
    return program_main(&lab4_program, argc, argv);
}
