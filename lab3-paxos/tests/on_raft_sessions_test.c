// Runs the test of late duplicates with servers on a Raft log.
#include <stdlib.h>

#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "lab3-paxos/engine.h"
#include "lab3-paxos/kvd.h"

static int start_on_raft(struct node *n, const struct engine_spec *spec,
                         struct kvd **out)
{
    struct engine_spec whole = *spec;
    char *disk = xasprintf("%s/disk-%s", getenv("TMPDIR"), node_name(n));
    whole.disk = disk;
    int err = kvd_start(n, &whole, out);
    free(disk);
    return err;
}

#define kvd_start start_on_raft
#define main main_on_paxos
int main_on_paxos(int argc, char **argv);
// NOLINTNEXTLINE(bugprone-suspicious-include): one source for both engines
#include "lab3-paxos/tests/sessions_test.c"
#undef main

int main(int argc, char **argv)
{
    const struct graded_test test = {
        .part = "raft",
        .name = "late duplicates do not run",
        .claim = "A duplicate that arrives late does not run at any server.",
        .section = "2.5",
        .kind = GRADED_SAFETY,
        .evidence = GRADED_SAME_PROCESS,
        .hidden = true,
        .limit_s = 30,
        .run = late_duplicates_do_not_run,
    };
    return graded_main(argc, argv, "lab3 sessions on raft", &test, 1);
}
