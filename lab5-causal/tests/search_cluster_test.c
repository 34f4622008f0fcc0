// Lab 5: all runs of a small world with few faults (grading/search.h).
#include "grading/search.h"
#include "lab5-causal/tests/clients.h"

// At first s3 cannot call, or a pull would replace a lost push before c3 reads.
static void question_and_answer(struct cluster *c)
{
    struct run *r = run_begin(c, 3, WITH_SESSIONS);
    r->timeout_ticks = 3;
    cluster_cut(c, "s3", "s1 s2", CUT_REFUSE);
    unsigned cut = cluster_last_fault(c);
    cluster_search_begin(c, &(struct cluster_search){.late_ticks = 5});
    TRY_PUT(r, 1, 1, 1);
    cluster_wait_ticks(c, 3);
    TRY_GET(r, 2, 2, 1);
    TRY_PUT(r, 2, 2, 2);
    cluster_wait_ticks(c, 1);
    TRY_GET(r, 3, 3, 2);
    TRY_GET(r, 3, 3, 1);
    cluster_undo(c, cut);
    cluster_wait_ticks(c, 3);
    TRY_GET(r, 3, 3, 2);
    TRY_GET(r, 3, 3, 1);
    cluster_search_end(c);
    END(r);
}

int main(int argc, char **argv)
{
    const struct cluster_test world = CLUSTER_TEST(
        "5c", 120, NODES, "3.1", 0, GRADED_SAFETY,
        "a write depends on an earlier write", question_and_answer,
        "No fault shows an effect without its cause.", .faults = 1);
    return cluster_main(argc, argv, "lab5 search", &lab5, &world, 1);
}
