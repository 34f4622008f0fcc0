#include "lab3-paxos/raft/tests/faulty.h"

#include "lab3-paxos/raft/tests/network.h"
#include "lab3-paxos/raft/tests/safety_rules.h"
#include "lab3-paxos/raft/tests/servers.h"
#include "lab3-paxos/raft/tests/writes.h"

struct random chance;
unsigned disk_losses;
void (*on_restart)(unsigned server);

static unsigned count;
static unsigned cut_off; // `count`: no server is

bool happens(unsigned per_mille)
{
    return random_below(&chance, 1000) < per_mille;
}

void faulty_begin(unsigned how_many, uint64_t seed)
{
    cut_off = count = how_many;
    random_init(&chance, seed);
    network_begin(count, STEP_LOST_DISKS);
    unit_scenario_mute();
}

void faulty_end(void)
{
    network_end();
}

static void step_calls(unsigned from, unsigned to)
{
    bool is_cut = from == cut_off || to == cut_off;
    network_call(from, to, CALL_SENT);
    if (happens(500))
        network_continue(from, to, false,
                         is_cut ? CALL_IS_LOST : CALL_ADVANCES);
}

void faulty_step(bool faults)
{
    now_ms++;
    if (!faults || happens(2))
        cut_off = faults ? (unsigned)random_below(&chance, count + 1) : count;
    for (unsigned i = 0; i < count; i++) {
        if (faults && happens(1)) {
            if (!happens(disk_losses) || !network_restart_empty(i))
                network_restart(i, 0);
            on_restart(i);
        }
        raft_tick(&servers[i].raft, now_ms);
        writes_step(i, false);
        for (unsigned k = 0; k < count; k++)
            if (k != i)
                step_calls(i, k);
    }
}
