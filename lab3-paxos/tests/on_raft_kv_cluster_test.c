#include "lab3-paxos/tests/on_raft.h"
// The tests.
// NOLINTNEXTLINE(bugprone-suspicious-include): one source for both engines
#include "lab3-paxos/tests/kv_cluster_test.c"
#undef main

int main(int argc, char **argv)
{
    static const char *const of_paxos[] = {
        "a server that resumes returns no stale value",
        "a repeated Get returns the new value",
        "a queued Get returns no stale value",
        "a timed-out Append runs everywhere or nowhere",
        "missed operations are recovered",
        "a write is seen without its Decide",
        "a server recovers a lost decision",
        "a crashed server's gap is filled",
        "a crashed server's operation runs once or never",
        "a server that is behind catches up",
        "old slots are forgotten",
        "a paused server misses nothing",
        "a Put takes two rounds of messages",
        "a Put does not wait for Decide",
        "many operations share a slot",
        "a value is sent twice",
        "idle servers send nothing",
        NULL,
    };
    static const char *const processes[] = {
        "each server returns the latest value",
        "a retry at another server runs once",
        NULL,
    };
    const struct on_raft how = {"lab3 kv on raft", of_paxos, processes};
    return on_raft_main(argc, argv, &how, tests, sizeof tests / sizeof *tests);
}
