// sessions_rules.h - calls the table of sessions, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if the table breaks a rule of step 5. After a change they also call
// sessions_find, but record only a call with a wrong result. One table exists
// at a time.
#ifndef LAB2_TESTS_SESSIONS_RULES_H
#define LAB2_TESTS_SESSIONS_RULES_H

#include "common/kv/sessions.h"

// Frees the previous table, and returns a new one. It begins a scenario.
const struct sessions *judged_sessions_new(void);
void judged_sessions_free(void);

enum sessions_verdict judged_sessions_find(uint64_t client, uint64_t sequence,
                                           struct slice *answer);
// The operation must be the client's next one.
void judged_sessions_record(uint64_t client, uint64_t sequence,
                            struct slice answer);
void judged_sessions_close(uint64_t client, uint64_t sequence);

// Copies the table as a state transfer does, and judges the copy's verdicts.
// Each answer of up to 24 bytes must be a packed Kv.Answer; longer ones are
// skipped.
void judged_sessions_transfer(void);

// What the calls so far imply for a client. Without a session, all is zero.
struct session_facts {
    uint64_t last;  // the number of its last operation
    uint64_t close; // the number of the close that has ended it, or 0
    bool has_answer;
    size_t answer_size;
};
struct session_facts judged_sessions_facts(uint64_t client);

// Returns the client whose last sessions_record is the oldest, after `skip`
// older ones; or 0.
uint64_t judged_sessions_oldest(unsigned skip);

#endif
