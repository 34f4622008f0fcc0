// sequence.h - tests a core with many generated sequences of calls.
//
// A scripted test tries the calls that its author has thought of. This engine
// tries all short sequences of calls, and many long random ones. If one fails,
// crashes or loops, the engine shrinks it, and the failure lists its calls.
//
// A core supplies two things. Its *rules* (rule.h) judge the result of each
// call. Its *moves* say which calls may come next:
//
//     static bool ping(void)
//     {
//         const char *name = SERVERS[sequence_pick(4)];
//         judged_views_ping(name, sequence_chance(20) ? 0 : current_number());
//         return true;
//     }
//
//     static const struct sequence_move moves[] = {
//         {ping, .step = 1, .weight = 8},
//         {tick, .step = 2, .weight = 3},
//         {.make = NULL},
//     };
//
// The engine repeats and shrinks a sequence by giving a move's picks other
// results. So a move must depend only on its picks and on the earlier moves. It
// should make its simplest calls if all picks are 0 and all chances are false.
//
// The sequences depend neither on SEED nor on the machine, so they are the same
// at home and in grading. They run in child processes, whose output is
// discarded. A failing sequence then runs in the test's own process, once it is
// shrunk, so printf and gdb show only the calls that the failure lists.
//
// lab2-pbservice/tests/views_sequence_test.c is a complete example.
#ifndef GRADING_CHECK_SEQUENCE_H
#define GRADING_CHECK_SEQUENCE_H

#include <stdint.h>

#include "grading/harness/check/graded.h"

enum {
    SEQUENCE_MOVES_MAX = 1024, // in one sequence
    SEQUENCE_PICKS_MAX = 24,   // in one move; a chance counts as a pick
    SEQUENCE_KINDS_MAX = 32,   // rows in a table of moves
    SEQUENCE_LIMIT_S = 60,     // for all sequences of a test together
};

// One kind of move: a call of the core, or a few calls that belong together.
struct sequence_move {
    // Returns false if the move is impossible now. It must then have changed
    // nothing.
    bool (*make)(void);
    int step; // the first step of the assignment whose code can handle it
    // How often random sequences choose it, compared with the other rows. Each
    // sequence also favors some rows and leaves out others, at random.
    unsigned weight;
};

struct sequence_core {
    // Creates a fresh core, and begins a scenario (scenario.h). It may pick.
    // Only the functions of the steps up to `step` may be written yet.
    void (*begin)(int step);
    // Frees the core. It may make final calls and check them, but cannot pick.
    void (*end)(void);
    const struct sequence_move *moves; // the last row has no `make`
    // If not NULL, it is called once all sequences have passed. It can check
    // that they have reached the situations that they are meant for.
    void (*check_totals)(void);
};

// What one test runs. A core has a plan for each step that adds to it.
struct sequence_plan {
    const struct sequence_core *core;
    int step;            // the moves of later steps are left out
    unsigned short_size; // all sequences of this many moves are tried
    unsigned long_count; // and then this many random sequences,
    unsigned long_size;  // for each of which this many moves are drawn
};

// An entry for graded_main. The last arguments are the fields of its plan:
//     SEQUENCE_TEST("2a", "1.1", 1, "a name", "A claim.", &core, .step = 1,
//     ...)
#define SEQUENCE_TEST(part_, section_, weight_, name_, claim_, ...)            \
    WEIGHTED_TEST(part_, section_, weight_, GRADED_SAFETY, name_,              \
                  sequence_test, claim_, .has_sequences = true,                \
                  .arg = &(struct sequence_plan){__VA_ARGS__})

// The body of such a test. With a sanitizer or under valgrind, it tries fewer
// sequences: the short ones have one move less, and a tenth of the long ones.
// It renews the test's time limit as long as sequences pass.
void sequence_test(void *plan);

// Runs the plan's random sequence with this number in the calling process, and
// records its calls. A failure is not shrunk.
void sequence_run_random(const struct sequence_plan *plan, uint64_t number);

// --- For moves, and for `begin` ----------------------------------------------

// Returns a number below `count`, which is from 1 to 65536. The short sequences
// try each one, so keep `count` small unless a chance guards the pick.
unsigned sequence_pick(unsigned count);

// Returns true in `percent` of the calls in random sequences, and never in the
// short ones.
bool sequence_chance(unsigned percent);

#endif
