// on_raft.h - runs the tests of part 3b on a Raft log.
//
// An on_raft_*_test.c includes this header and then the source of a test
// program of part 3b, whose servers now start on Raft. So the tests stay the
// same. Tests about Paxos alone (its messages, gaps or memory) are left out by
// name.
//
//     make test LAB=3 SIM=1 T='on raft'                # all, simulated
//     make test LAB=3 LAB_ENGINE=raft T='on raft'      # between processes too
//
// Without LAB_ENGINE only the tests in `processes` run with real processes.
#ifndef LAB3_TESTS_ON_RAFT_H
#define LAB3_TESTS_ON_RAFT_H

#include "lab3-paxos/tests/raft_servers.h"

#undef start_servers
#define start_servers start_on_raft
#define main main_on_paxos // of the included program
int main_on_paxos(int argc, char **argv);

struct on_raft {
    const char *suite;
    const char *const *of_paxos;  // tests to skip; NULL ends the list
    const char *const *processes; // also ends with NULL
};

// The main() of such a program.
int on_raft_main(int argc, char **argv, const struct on_raft *how,
                 const struct cluster_test *tests, size_t count);

#endif
