// measure.c - the memory of nodes, for tests of a limit.
#include <inttypes.h>
#include <string.h>

#include "common/runtime/world.h"
#include "grading/harness/cluster/cluster_private.h"

int64_t cluster_memory(struct cluster *c, const char *name)
{
    struct member *m = cluster_member(c, name);
    if (!member_runs(c, m))
        cluster_fail(c, "cannot measure %s: it is not running", name);
    int64_t now = process_memory(home_of(c, m)->process);
    if (now >= 0)
        cluster_log_as(c, FACT_DETAIL, "%s has %" PRId64 " KiB of memory", name,
                       now >> 10);
    return now;
}

void cluster_expect_memory(struct cluster *c, const char *name, int64_t bytes)
{
    int64_t now = cluster_memory(c, name);
    if (now <= bytes)
        return;
    // A simulation counts only the heap.
    const char *stacks =
        world_is_simulated()
            ? ""
            : "\nthreads' stacks count once they were touched: "
              "look for large local variables, and for leaks";
    cluster_fail(c,
                 "%s has %" PRId64 " KiB of memory; expected at most %" PRId64
                 " KiB%s",
                 name, now >> 10, bytes >> 10, stacks);
}

void cluster_expect_role_memory(struct cluster *c, const char *role,
                                int64_t bytes)
{
    int measured = 0;
    for (int i = 0; i < c->count; i++) {
        const struct member *m = &c->members[i];
        if (m->role == NULL || strcmp(m->role->name, role) != 0 ||
            cluster_has_ended(c, m->name))
            continue;
        cluster_expect_memory(c, m->name, bytes);
        measured++;
    }
    if (measured == 0)
        cluster_fail(c, "no node of the role '%s' is running", role);
}
