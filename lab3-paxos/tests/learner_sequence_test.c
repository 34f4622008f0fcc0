// Generated sequences of Done and of other peers' Done vectors.
// learner_rules.h judges each call.
#include <inttypes.h>

#include "grading/harness/check/scenario.h"
#include "grading/harness/check/sequence.h"
#include "lab3-paxos/tests/learner_rules.h"
#include "lab3-paxos/tests/points.h"

// Entries that need more than 31 and 32 bits, and the highest valid one.
static const uint64_t LARGE[] = {UINT64_C(1) << 31, UINT64_C(1) << 32,
                                 (UINT64_C(1) << 32) + 1, INT64_MAX};
static const uint64_t INVALID[] = {(uint64_t)INT64_MAX + 1, UINT64_MAX};

static struct learner *learner;
static unsigned peers;
static bool has_large_numbers; // in this sequence

static void begin(int step)
{
    static const unsigned counts[] = {3, 2, 1, 4, 5, PAXOS_PEERS_MAX};
    peers = counts[sequence_chance(60) ? sequence_pick(6) : 0];
    learner = judged_learner_init(peers, sequence_pick(peers));
    has_large_numbers = sequence_chance(25);
}

// --- Moves -------------------------------------------------------------------

// Returns an entry above 0.
static uint64_t pick_entry(void)
{
    if (has_large_numbers && sequence_chance(60))
        return LARGE[sequence_pick(4)];
    return 1 + sequence_pick(sequence_chance(70) ? 9 : 2);
}

static bool done(void)
{
    judged_learner_done((int64_t)(pick_entry() - 1));
    return true;
}

// Fills `count` entries with one number, and then changes a few of them.
static void pick_vector(uint64_t *needs, unsigned count)
{
    uint64_t entry = pick_entry();
    for (unsigned i = 0; i < count; i++)
        needs[i] = entry;
    for (unsigned i = 0; i < 3 && sequence_chance(60); i++) {
        unsigned peer = sequence_pick(count);
        needs[peer] = sequence_chance(25) ? 0 : pick_entry();
    }
}

static bool merge(void)
{
    uint64_t needs[PAXOS_PEERS_MAX];
    pick_vector(needs, peers);
    judged_learner_merge(needs, peers);
    return true;
}

// The sender knows of only one peer.
static bool merge_one_entry(void)
{
    uint64_t needs[PAXOS_PEERS_MAX] = {};
    unsigned peer = sequence_pick(peers);
    needs[peer] = pick_entry();
    judged_learner_merge(needs, peers);
    return true;
}

static bool merge_invalid_entry(void)
{
    if (!sequence_chance(90))
        return false;
    uint64_t needs[PAXOS_PEERS_MAX];
    pick_vector(needs, peers);
    unsigned peer = sequence_pick(peers);
    needs[peer] = INVALID[sequence_pick(2)];
    judged_learner_merge(needs, peers);
    return true;
}

// The sender has another list of peers.
static bool merge_wrong_count(void)
{
    unsigned count = sequence_pick(2) == 0 ? peers + 1 : peers - 1;
    if (count == 0)
        return false;
    uint64_t needs[PAXOS_PEERS_MAX + 1];
    pick_vector(needs, count);
    judged_learner_merge(needs, count);
    return true;
}

// A message about an instance raises Max, and adds the instance to the table.
static bool hear_of_instance(void)
{
    if (!sequence_chance(90))
        return false;
    int64_t number = (int64_t)(pick_entry() - 1);
    unit_call("learner_get(%" PRId64 ")", number);
    learner_get(learner, number);
    return true;
}

static const struct sequence_move moves[] = {
    {done, .step = 3, .weight = 6},
    {merge, .step = 3, .weight = 6},
    {merge_one_entry, .step = 3, .weight = 4},
    {merge_invalid_entry, .step = 3, .weight = 2},
    {merge_wrong_count, .step = 3, .weight = 1},
    {hear_of_instance, .step = 3, .weight = 1},
    {.make = NULL},
};

// --- The registry ------------------------------------------------------------

static const struct sequence_core core = {
    .begin = begin, .end = judged_learner_release, .moves = moves};

static const struct graded_test tests[] = {
    SEQUENCE_TEST(
        "3a", "1.10", 1, "any sequence of Done vectors keeps the rules",
        "The rules of step 3 hold after each learner_done and "
        "learner_merge, in any order and for any number of peers.",
        &core, .step = 3, .short_size = 3, .long_count = 5000, .long_size = 12),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab3 learner", tests,
                       sizeof tests / sizeof tests[0]);
}
