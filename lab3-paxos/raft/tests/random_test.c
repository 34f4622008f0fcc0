// The five properties of the paper's Figure 3 under random faults.
#include "lab3-paxos/raft/tests/points.h"
#include "lab3-paxos/raft/tests/safety_moves.h"

// The last arguments are the fields of a plan (sequence.h).
#define SAFETY_TEST(part, section, name, claim, ...)                           \
    WEIGHTED_TEST(part, section, 1, GRADED_SAFETY, name, sequence_test, claim, \
                  .has_sequences = true, .load = true,                         \
                  .arg = &(struct sequence_plan){__VA_ARGS__})

static const struct graded_test tests[] = {
    SAFETY_TEST("R1", "1.3", "no schedule elects a wrong leader",
                "However long a message waits, a term has at most one leader, "
                "which has all committed entries.",
                &safety_contested, STEP_ELECTIONS, .long_count = 6000,
                .long_size = 40),
    SAFETY_TEST("R2", "2.4", "no schedule commits two different logs",
                "The five properties of Figure 3 hold however long a message "
                "waits, and whenever a server times out.",
                &safety_contested, STEP_LOGS, .long_count = 5000,
                .long_size = 80),
    SAFETY_TEST(
        "R3", "3.1", "no crash loses a vote or an entry",
        "The five properties of Figure 3 hold whenever a server crashes.",
        &safety_contested, STEP_CRASHES, .long_count = 4500, .long_size = 80),
    SAFETY_TEST("R4", "4.4", "the five properties of figure 3 hold",
                "No schedule of faults breaks one of the paper's five "
                "properties.",
                &safety_busy, STEP_SNAPSHOTS, .long_count = 1500,
                .long_size = 120),
    SAFETY_TEST("R4", "4.4", "no schedule loses a committed entry",
                "The five properties hold however long a message waits, and "
                "whenever a server times out or crashes.",
                &safety_contested, STEP_SNAPSHOTS, .long_count = 6000,
                .long_size = 100),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "raft random", tests,
                       sizeof tests / sizeof tests[0]);
}
