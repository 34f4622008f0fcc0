// trial.h - one test, run once by Check: how it ended, where, and why.
//
// The test runs in a process of its own. It has passed only if its body came
// to its end there, which is noted in memory that both processes share: Check
// alone takes an exit(0) in the code under test for a pass. What a test has
// left running is ended, and fails it.
#ifndef COMMON_CHECK_TRIAL_H
#define COMMON_CHECK_TRIAL_H

#include <stdint.h>

#include "common/runtime/hint.h"
#include "common/runtime/stack.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/row.h"
#include "grading/harness/check/scenario.h"

// A failure's message begins with this if its run had the slow network.
#define TRIAL_ON_SLOW_NETWORK "on a slow network: "

struct trial_rule {
    char section[16];
    char sentence[256]; // "": the check has declared none
};

struct trial {
    enum finding finding;
    enum verdict verdict;
    enum cause cause;
    double seconds;
    char *message;      // owned; why it has not passed; NULL: it has
    char *where;        // owned; "file:line", or NULL if that says nothing
    bool behind;        // somewhere behind that line
    bool wrong_answer;  // it has failed, since a client got one: rule.h
    bool waited;        // it has failed only since it waited too long
    bool could_observe; // see unit_observes (scenario.h)
    struct run_conditions conditions;
    int exit_status; // of a test's process that has exited early; else 0
    int signal;      // that ended it, except at a timeout; else 0
    char *to_do;     // owned; "II job_request" is not implemented; NULL: all is
    bool hides_wrong_answer;    // that function returned, and a client got one
    struct trial_rule rule;     // of the check that failed: rule.h
    struct scenario_list calls; // in the message
    struct stack_note stack;    // of a crash outside of the nodes of a cluster
    struct hint_table hints;    // of the test's own process, not of its nodes
};

struct trial_options {
    const char *suite;
    bool fork;      // false: in this process, without a time limit, for gdb
    double limit_s; // as it is
    int grace_ms;   // for processes that the test killed and did not wait for
    bool keep;      // leave what runs as it is if the test fails
    bool observes;  // for unit_observes; what the test prints is discarded
    bool may_leak;  // no leak check follows the test
    int own_fds[2]; // closed in the test's process: what is written there is a
                    // result; 0 or -1: there is none
};

// Runs it; t must get trial_release. From one thread, one at a time.
void trial_run(const struct graded_test *test, const struct trial_options *o,
               struct trial *t);
void trial_release(struct trial *t);

// If a check of `t` has failed and the test could observe more (scenario.h),
// runs it again. If the same check fails, t->message gets that run's calls.
void trial_add_changes(const struct graded_test *test,
                       const struct trial_options *o, struct trial *t);

// In a test's process, or in one that it has forked: runs `body` in a new
// process, with the limits of the running test. Returns how that has ended.
// There is no leak check, which would cost more than most tries.
enum finding trial_try(void (*body)(void *arg), void *arg);

// In the test's process: from now on, the test may use this much processor time
// between two calls of usage_note_progress, and any amount in all.
void trial_limit_stalls(double cpu_limit_s);

// Sends all that this process prints to /dev/null.
void trial_discard_output(void);

// In the test's process: if a check fails from now on, that is the cause. No
// rule of the assignment is cited for CAUSE_CRASH and CAUSE_OTHER.
void trial_cause(enum cause cause);

// In the test's process: the check that fails next has waited too long for a
// node to start or exit, or for its sandbox. Its cause is CAUSE_OTHER, but as
// with CAUSE_WAIT, a slow machine may be at fault.
void trial_waited_outside(void);

// In the test's process: the test leaves its operations or faults to chance. So
// its failure is explained only if no scripted test fails (rank.h).
void trial_note_chance(void);

// Returns how much simulated time the current test may take, or CLOCK_NEVER.
// After that, it fails with this message, so that no wait can be endless.
int64_t trial_simulated_limit_ms(void);
#define TRIAL_STILL_WAITS "the test still waits after %d simulated seconds"

// In the test's process: if the test fails from now on, that is the finding. Of
// several, the machine's first one counts, or else the first. Without this call
// the finding follows from the cause.
void trial_declare(enum finding finding);

// In the test's process: whether a failure would now be a wrong answer; and
// whether it would be that, a declared finding, or code that is not written.
bool trial_has_wrong_answer(void);
bool trial_has_finding(void);

// In the test's process: sets aside what has been noted for the next failure
// (its cause, rule and focus), so that other checks can run first. Restoring
// frees the notes, and discards all that these checks have noted.
struct trial_notes *trial_take_notes(void);
void trial_restore_notes(struct trial_notes *notes);

// In the test's process: fails with the place, cause and rule of `t`, a run
// that the test has made itself, and with this message.
[[noreturn]] void trial_fail_as(const struct trial *t, const char *message);

// In the test's process: what the test asked for is not implemented. See
// unit_unsolved in unit.h.
void trial_unsolved(const char *what);

#endif
