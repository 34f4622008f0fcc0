// scenario.h - the calls of a unit test's scenario, for its failure.
//
// A value is often wrong because of an earlier call. So a test's helpers note
// their calls of the code under test, and a failure lists some of them:
//
//     unit_call("job_tick(at %d ms)", ms);
//     return unit_truth(job_tick(job, now_ms));
//
// The notes are in memory that the test's process shares with its parent, so
// they survive a crash. Any thread may write them, and they call nothing of the
// runtime. Outside of a test nothing is noted.
#ifndef GRADING_CHECK_SCENARIO_H
#define GRADING_CHECK_SCENARIO_H

#include <stdbool.h>
#include <stdint.h>

#define UNIT_PRINTF(at) __attribute__((format(printf, at, (at) + 1)))

// Begins a scenario, such as "3 servers", and forgets the calls before it.
void unit_scenario(const char *format, ...) UNIT_PRINTF(1);

// Forgets the calls, and notes none until the next scenario. For a long random
// run, whose last calls say nothing.
void unit_scenario_mute(void);

// Notes a call with its arguments, before it is made.
void unit_call(const char *format, ...) UNIT_PRINTF(1);
// What the last call has returned. unit_truth returns its argument.
void unit_result(const char *format, ...) UNIT_PRINTF(1);
bool unit_truth(bool result);
// Adds something that the last call has changed: "term 5".
void unit_effect(const char *format, ...) UNIT_PRINTF(1);

// For state that takes calls to read, which could change a test's outcome. A
// test asks unit_observes before it makes them. That is true only when a failed
// test runs once more, to add these notes to its failure.
bool unit_observes(void);
// Adds "NAME VALUE" as an effect, if the value differs from the last one of
// this name in the scenario, or else from `initial`.
void unit_state(const char *name, const char *initial, const char *value);
void unit_count(const char *name, uint64_t value); // initially 0

// Notes many calls as one, such as "10 times views_tick". Until unit_calls_end,
// each call replaces the one before it, so a failure shows the last one too.
void unit_calls_begin(const char *format, ...) UNIT_PRINTF(1);
void unit_calls_end(void);

// The last call and its result, borrowed until the next call is noted; and a
// number that grows with each note.
const char *unit_last_call(void);
const char *unit_last_result(void);
unsigned unit_calls(void);

// --- For the code that runs tests ------------------------------------------

enum {
    SCENARIO_CALLS = 256, // that are kept
    SCENARIO_LISTED = 20,
    SCENARIO_TEXT = 160,
};

struct scenario {
    char title[SCENARIO_TEXT]; // "": none
    bool observes;             // what unit_observes returns
    bool could_observe;        // the test has asked that
    unsigned count;            // of all calls, where repetitions count once
    struct scenario_call {
        char text[SCENARIO_TEXT];
        char result[SCENARIO_TEXT];
        char effects[SCENARIO_TEXT];
        unsigned repetitions; // further calls that were just the same
    } calls[SCENARIO_CALLS];  // a ring
};

// Called in the test's process. From now on, notes go to `shared`.
void scenario_watch(struct scenario *shared);

// Where a message lists calls, and which of its lines tell most.
struct scenario_list {
    int first_line; // the heading; 0 is the message's second line
    int count;
    int ranks[1 + SCENARIO_LISTED]; // 0 for the heading, then from 1
};

// Returns `message`, followed by the last call and those closest to the cause:
// calls that changed state or that the message names, and recent ones. Takes
// ownership of `message`; the result is owned.
char *scenario_explain(const struct scenario *s, char *message,
                       struct scenario_list *list);

#endif
