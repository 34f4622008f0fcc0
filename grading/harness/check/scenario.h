// scenario.h - records a unit test's calls, so that its failure can list them.
//
// A value is often wrong because of an earlier call. So a test's helpers record
// each call of the code under test, with its result and its effects on the
// state. A *scenario* is one such sequence of calls, from a fresh state:
//
//     unit_scenario("3 servers");
//     unit_call("vote(from %d)", 2);
//     unit_truth(vote(server, 2));
//     unit_effect("term %d", 5);
//
// If the test fails later, its message ends with:
//
//     the calls (3 servers):
//       vote(from 2) -> true; now term 5
//
// The record is in memory that the test's process shares with its parent, so it
// survives a crash. Any thread may record, and doing so does not affect a
// simulation. Outside of a test, nothing is recorded.
#ifndef GRADING_CHECK_SCENARIO_H
#define GRADING_CHECK_SCENARIO_H

#include <stdint.h>

// Has the compiler check a printf format, which is argument number `at`.
#define UNIT_PRINTF(at) __attribute__((format(printf, at, (at) + 1)))

// Begins a scenario with a title such as "3 servers", and forgets earlier
// calls.
void unit_scenario(const char *format, ...) UNIT_PRINTF(1);

// Forgets the calls, and records none until the next scenario. Use it for a
// long random run, whose last calls explain nothing.
void unit_scenario_mute(void);

// Returns whether calls are being recorded. Most generated sequences
// (sequence.h) are not, so ask before you compute a text just for the record.
bool unit_is_recording(void);

// Records a call with its arguments. Do so before making the call, which may
// crash.
void unit_call(const char *format, ...) UNIT_PRINTF(1);

// These record what the last call has returned. unit_truth returns its
// argument.
void unit_result(const char *format, ...) UNIT_PRINTF(1);
bool unit_truth(bool result);

// Records something that the last call has changed, such as "term 5".
void unit_effect(const char *format, ...) UNIT_PRINTF(1);

// Returns whether the test may call getters of the code under test, just to
// record its state. Such extra calls could change the outcome, so this is false
// in the run that counts. If that run fails a check, the harness may repeat it
// with this set to true, to get a more detailed list of calls.
bool unit_observes(void);

// These record an effect only if a value has changed. For example, call
// unit_count("sessions", n) after every call: the effect "sessions 2" appears
// only where n has become 2. The first value in a scenario is compared with
// `initial`, or for unit_count with 0.
void unit_state(const char *name, const char *initial, const char *value);
void unit_count(const char *name, uint64_t value);

// These record a group of calls as one, such as "10 times views_tick". If the
// test fails inside the group, its latest call is listed too.
void unit_calls_begin(const char *format, ...) UNIT_PRINTF(1);
void unit_calls_end(void);

// Declares what the next checks are about, such as "slot 0". If one fails, its
// list has the first calls with these words, however long ago they were made.
// The declaration lasts until the next one, or the next scenario.
void unit_accuse(const char *format, ...) UNIT_PRINTF(1);

// These return the last call and its result, valid until the next call is
// recorded.
const char *unit_last_call(void);
const char *unit_last_result(void);

// Returns how many calls this process has recorded, in all scenarios.
unsigned unit_calls(void);

// --- For the code that runs tests ------------------------------------------

enum {
    SCENARIO_CALLS = 256,       // only this many of the latest calls are kept
    SCENARIO_LISTED = 20,       // a failure lists at most this many
    SCENARIO_WHOLE_LISTED = 80, // or this many, with SCENARIO_WHOLE
    SCENARIO_TEXT = 160,        // bytes of each text, with its NUL
};

// The record of a scenario. It starts out zeroed.
struct scenario {
    char title[SCENARIO_TEXT];   // "" if it has none
    char accused[SCENARIO_TEXT]; // see unit_accuse; "" if nothing is
    bool observes;               // the parent sets what unit_observes returns
    bool could_observe;          // the test has called unit_observes
    bool is_whole;               // see SCENARIO_WHOLE
    unsigned count;              // calls so far; repetitions count once
    struct scenario_call {
        char text[SCENARIO_TEXT];
        char result[SCENARIO_TEXT];
        char effects[SCENARIO_TEXT]; // separated by commas
        unsigned repetitions; // identical calls that directly followed this one
    } calls[SCENARIO_CALLS];  // call number i is at i % SCENARIO_CALLS
};

// Call it in the test's process. From now on, calls are recorded in `shared`.
void scenario_watch(struct scenario *shared);

enum scenario_detail {
    SCENARIO_OFF,     // nothing is recorded, even after unit_scenario
    SCENARIO_EXCERPT, // a failure lists the calls that seem most relevant
    SCENARIO_WHOLE,   // each call matters, so a failure lists all that fit
};

// Forgets the calls so far, and sets the detail of the following scenarios. A
// test starts with SCENARIO_EXCERPT.
void scenario_set_detail(enum scenario_detail detail);

// Says where the list of calls is in a failure's message. A report that is
// short of space uses it to drop the least relevant lines.
struct scenario_list {
    int first_line; // the list's heading; 0 is the message's second line
    int count;      // lines in the list, with the heading
    // The rank of each line: 0 for the heading, 1 for the most relevant call, 2
    // for the next, and so on.
    int ranks[1 + SCENARIO_WHOLE_LISTED];
    bool is_whole; // see SCENARIO_WHOLE
};

// Returns `message` followed by the most relevant calls, and describes these
// lines in `list`. Takes ownership of `message`; the caller frees the result.
// If no call was recorded, returns `message` itself and leaves `list`
// unchanged.
char *scenario_explain(const struct scenario *scenario, char *message,
                       struct scenario_list *list);

#endif
