#include "lab3-paxos/raft/tests/figure3.h"

#include "lab3-paxos/raft/tests/faulty.h"
#include "lab3-paxos/raft/tests/safety_moves.h"

enum { SEQUENCES = 40 }; // in one figure3_run

struct figure3_had had;

static void copy_totals(void)
{
    const struct safety_totals *totals = &safety_totals;
    had = (struct figure3_had){totals->leaders, totals->conflicts,
                               totals->installed, totals->reads,
                               totals->rejoined};
}

void figure3_run(uint64_t seed)
{
    const struct sequence_plan plan = {
        &safety_busy, disk_losses > 0 ? STEP_LOST_DISKS : STEP_SNAPSHOTS,
        .long_size = 120};
    for (uint64_t n = 0; n < SEQUENCES; n++)
        sequence_run_random(&plan, seed * SEQUENCES + n);
    copy_totals();
}

void figure3_begin(enum scope of_run, void (*before_failure)(void))
{
    static const int steps[] = {STEP_ELECTIONS, STEP_LOGS, STEP_CRASHES,
                                STEP_SNAPSHOTS};
    safety_begin(steps[of_run]);
}

void figure3_commit_log(unsigned i)
{
    safety_commit_log(i);
}

void figure3_check(unsigned i)
{
    safety_check(i);
    copy_totals();
}

void figure3_forget(unsigned i)
{
    safety_forget(i);
}

void figure3_take_snapshot(unsigned i, size_t bytes)
{
    safety_take_snapshot(i, bytes);
}

void figure3_read(unsigned i, bool may_begin)
{
    if (may_begin)
        safety_begin_read(i);
    figure3_check(i);
}
