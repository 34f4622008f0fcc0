#include "lab3-paxos/raft/tests/schedule.h"

#include "lab3-paxos/raft/tests/safety_moves.h"

void schedule_run(enum scope of_run, unsigned number)
{
    static const int steps[] = {STEP_ELECTIONS, STEP_LOGS, STEP_CRASHES,
                                STEP_SNAPSHOTS};
    const struct sequence_plan plan = {&safety_contested, steps[of_run],
                                       .long_size = 250};
    const struct safety_totals before = safety_totals;
    sequence_run_random(&plan, number);
    had.leaders += safety_totals.leaders - before.leaders;
    had.conflicts += safety_totals.conflicts - before.conflicts;
    had.installed += safety_totals.installed - before.installed;
    had.reads += safety_totals.reads - before.reads;
}
