// figure3.h - for tests that an instructor has copied from versions 7.0
// to 10.0.
//
// These are the earlier names of safety_rules.h and safety_moves.h, which new
// tests use directly.
#ifndef LAB3_RAFT_TESTS_FIGURE3_H
#define LAB3_RAFT_TESTS_FIGURE3_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Runs some random sequences of safety_busy. A failure is not shrunk.
void figure3_run(uint64_t seed);

// A copy of safety_totals, which each function here brings up to date.
extern struct figure3_had {
    unsigned leaders, conflicts, installed, reads;
    unsigned rejoined; // after the loss of their disks
} had;

enum {
    FIGURE3_STATE_BYTES = 32, // of a snapshot, at least
};

// What a run uses. Each scope includes the earlier ones, and is one part.
enum scope {
    SCOPE_ELECTIONS,
    SCOPE_LOGS,
    SCOPE_CRASHES,
    SCOPE_SNAPSHOTS,
};

// `before_failure` is ignored.
void figure3_begin(enum scope of_run, void (*before_failure)(void));
void figure3_commit_log(unsigned i);
void figure3_check(unsigned i);
void figure3_forget(unsigned i);
void figure3_take_snapshot(unsigned i, size_t bytes);
void figure3_read(unsigned i, bool may_begin);

#include "common/compat/raft_tests.h" // IWYU pragma: export

#endif
