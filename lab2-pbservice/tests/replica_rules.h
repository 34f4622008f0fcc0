// replica_rules.h - calls a server's core, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if the core breaks a rule of steps 4, 6 and 7. One core exists at a
// time.
#ifndef LAB2_TESTS_REPLICA_RULES_H
#define LAB2_TESTS_REPLICA_RULES_H

#include "lab2-pbservice/replica.h"

#define JUDGED_SERVER "s2" // the name of the server that is tested

// Returns the core of a server that has just started, and begins a scenario.
// The functions of the steps after `last_step` may be unwritten. Where one of
// them would change the core, the test sets the fields that the assignment
// names, and records that in parentheses.
const struct replica *judged_replica_init(int last_step);

bool judged_replica_adopt_view(const struct view *view, bool acknowledged);
void judged_replica_backup_synced(uint64_t view);
void judged_replica_backup_silent(uint64_t view);
void judged_replica_installed(uint64_t applied);
void judged_replica_superseded(uint64_t view);

enum replica_verdict judged_replica_check_forward(uint64_t view,
                                                  const char *sender,
                                                  uint64_t number);
enum replica_verdict judged_replica_check_transfer(uint64_t view,
                                                   const char *sender);

// Adds 1 to `applied`, as the server does when it applies a batch.
void judged_replica_count_batch(void);

// Returns the enumerator's name, as a text of expect.h.
const char *shown_replica_state(int state);

#endif
