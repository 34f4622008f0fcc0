#include "lab3-paxos/tests/on_raft.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"

static bool is_in(const char *const *names, const char *name)
{
    while (*names != NULL && strcmp(*names, name) != 0)
        names++;
    return *names != NULL;
}

int on_raft_main(int argc, char **argv, const struct on_raft *how,
                 const struct cluster_test *tests, size_t count)
{
    const char *engine = getenv("LAB_ENGINE");
    bool all =
        world_is_simulated() || (engine != NULL && strcmp(engine, "raft") == 0);
    struct cluster_test *chosen = xcalloc(count, sizeof *chosen);
    size_t n = 0;
    for (size_t i = 0; i < count; i++) {
        const char *name = tests[i].about.name;
        if (is_in(how->of_paxos, name) ||
            (!all && !is_in(how->processes, name)))
            continue;
        struct cluster_test *test = &chosen[n++];
        *test = tests[i];
        test->about.part = "raft";
        test->about.weight = 0;
        test->about.published_seeds = 0;
        test->about.hidden = true;
        test->about.marks = NULL; // marks name Paxos events
        test->about.repetitions = test->simulated = 1;
    }
    int status = cluster_main(argc, argv, how->suite, &lab3_on_raft, chosen, n);
    free(chosen);
    return status;
}
