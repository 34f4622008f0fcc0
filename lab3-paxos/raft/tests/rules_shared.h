// rules_shared.h - what the files *_rules.c behind rules.h share.
//
// Each rules_expect_* compares `r` with the state before the call, and fails
// the test if they do not fit together.
#ifndef LAB3_RAFT_TESTS_RULES_SHARED_H
#define LAB3_RAFT_TESTS_RULES_SHARED_H

#include <inttypes.h>

#include "grading/harness/check/rule.h"
#include "lab3-paxos/raft/tests/noted.h"
#include "lab3-paxos/raft/tests/rules.h"

extern int rules_step; // see rules_check_steps

// The server before the call. Its pointers may be stale by now, so read its log
// through the functions below.
extern const struct raft *const rules_old;
uint64_t rules_old_term(uint64_t index); // as raft_log_term
uint64_t rules_old_last_index(void);
// The references to the snapshot that was being sent to this server.
unsigned rules_old_users(unsigned server);
struct slice rules_old_pieces(void); // see rules_before_piece

// --- state_rules.c -----------------------------------------------------------

// The parts of a server's state.
enum {
    PART_TERM = 1 << 0,
    PART_VOTE = 1 << 1,
    PART_ROLE = 1 << 2, // with `leader`
    PART_TIMER = 1 << 3,
    PART_LOG = 1 << 4,
    PART_COMMIT = 1 << 5,
    PART_ALL = (1 << 6) - 1,
};

void rules_expect_number(const struct rule_text *rule, const char *name,
                         uint64_t value, uint64_t wanted);
void rules_expect_vote(const struct rule_text *rule, const struct raft *r,
                       int wanted);
void rules_expect_same(const struct rule_text *rule, const struct raft *r,
                       unsigned parts);
// The log still has the entries from `first` to `last` that it had before.
void rules_expect_kept(const struct rule_text *rule, const struct raft *r,
                       uint64_t first, uint64_t last);
void rules_expect_last_index(const struct rule_text *rule, const struct raft *r,
                             uint64_t wanted);
// `e` is the entry at `index`, or the snapshot up to it. It may be NULL.
void rules_expect_entry(const struct rule_text *rule, const struct entry *e,
                        uint64_t index, uint64_t term, struct slice command);
void rules_expect_new_timer(const struct rule_text *rule, const struct raft *r,
                            int64_t now_ms);
void rules_expect_role(const struct rule_text *rule, const struct raft *r,
                       enum raft_role role, int leader);

// The server has adopted this higher term, and now has this vote.
void rules_expect_adopted(const struct raft *r, uint64_t term, int voted_for,
                          int64_t now_ms);
void rules_expect_reply_term(const struct raft *r, uint64_t reply_term);

// Judges how the server has treated the term and the sender of a leader's
// request. Returns false if the request was stale, so nothing else may change.
bool rules_expect_following(const struct raft *r, uint64_t term,
                            unsigned leader, int64_t now_ms);

// --- durable_rules.c ---------------------------------------------------------

// Begins to watch for the reports of one call.
void rules_watch_reports(void);
// If the term or the vote has changed, that was reported.
void rules_expect_vote_reported(const struct raft *r);
// The log's change from `index` on was reported.
void rules_expect_log_reported(const struct rule_text *rule,
                               const struct raft *r, uint64_t index);

// --- leader_rules.c ----------------------------------------------------------

// The leader's commit_index is one that it may have. If `is_due`, it is also
// the highest one.
void rules_expect_commit(const struct raft *r, bool is_due);

#endif
