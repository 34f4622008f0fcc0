// scenario.c - records a unit test's calls of the code under test.
//
// A scenario is a test's sequence of calls, each with its result and with its
// effects, the changes of state that it caused. This file runs in the test's
// process, and writes them as text into a ring in shared memory. If the test
// fails, its parent lists some of them (scenario_explain.c).
//
// The ring is small, so two things save space. Identical calls in a row are
// merged into one entry with a count. And a test can record a group of calls as
// one entry. While the group is open, its latest call follows that entry; when
// it ends, that call is dropped too:
//
//     the test calls              the entries            count  group_end
//     unit_call("a")              a                      1      0
//     unit_calls_begin("ticks")   a, ticks               2      2
//     unit_call("b")              a, ticks, b            3      2
//     unit_call("c")              a, ticks, c            3      2
//     unit_calls_end()            a, ticks               2      0
//
// `scenario->count` keeps growing when the ring wraps around.
#include "grading/harness/check/scenario.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum { STATES_MAX = 64 };

static struct scenario *shared_record; // NULL if this process runs no test
static struct scenario *scenario; // the same, but NULL while recording is muted
static bool is_off;               // see SCENARIO_OFF

// This lock guards the record and the variables below. It is not a mutex of the
// runtime, because locking one of those is an event in a simulation.
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned calls_recorded; // in all scenarios
// Inside a group of calls, this is the number of entries up to and including
// the group's own. Outside of a group, it is 0.
static unsigned group_end;
// The last value that unit_state has seen for each name in this scenario.
static struct state {
    char name[SCENARIO_TEXT];
    char value[SCENARIO_TEXT];
} states[STATES_MAX];
static size_t state_count;

// --- Scenarios -------------------------------------------------------------

void scenario_watch(struct scenario *shared)
{
    scenario = shared_record = shared;
    group_end = 0;
    is_off = false;
}

void unit_scenario_mute(void)
{
    if (scenario != NULL)
        scenario->count = group_end = 0;
    scenario = NULL;
}

void scenario_set_detail(enum scenario_detail detail)
{
    unit_scenario_mute();
    is_off = detail == SCENARIO_OFF;
    if (shared_record != NULL)
        shared_record->is_whole = detail == SCENARIO_WHOLE;
}

bool unit_is_recording(void)
{
    return scenario != NULL;
}

void unit_scenario(const char *format, ...)
{
    scenario = is_off ? NULL : shared_record;
    if (scenario == NULL)
        return;
    va_list arguments;
    va_start(arguments, format);
    pthread_mutex_lock(&lock);
    vsnprintf(scenario->title, SCENARIO_TEXT, format, arguments);
    scenario->count = group_end = 0;
    scenario->accused[0] = '\0';
    state_count = 0;
    pthread_mutex_unlock(&lock);
    va_end(arguments);
}

void unit_accuse(const char *format, ...)
{
    if (scenario == NULL)
        return;
    va_list arguments;
    va_start(arguments, format);
    pthread_mutex_lock(&lock);
    vsnprintf(scenario->accused, SCENARIO_TEXT, format, arguments);
    pthread_mutex_unlock(&lock);
    va_end(arguments);
}

// --- Calls and results -----------------------------------------------------

static struct scenario_call *call_at(unsigned i)
{
    return &scenario->calls[i % SCENARIO_CALLS];
}

static struct scenario_call *last_call(void)
{
    return call_at(scenario->count - 1);
}

// Merges the last call into the one before it, if the two are identical. This
// has to wait until the next call begins, when the result and effects are
// known.
static void merge_repetition(void)
{
    if (scenario->count < 2)
        return;
    const struct scenario_call *last = last_call();
    struct scenario_call *previous = call_at(scenario->count - 2);
    if (strcmp(last->text, previous->text) == 0 &&
        strcmp(last->result, previous->result) == 0 &&
        strcmp(last->effects, previous->effects) == 0) {
        previous->repetitions++;
        scenario->count--;
    }
}

// Begins a new entry. Inside a group, it replaces the group's previous call. If
// `begins_group`, the entry stands for the calls up to unit_calls_end.
static void record_call(bool begins_group, const char *format,
                        va_list arguments)
{
    if (scenario == NULL)
        return;
    pthread_mutex_lock(&lock);
    if (group_end > 0)
        scenario->count = group_end;
    else
        merge_repetition();
    struct scenario_call *call = call_at(scenario->count++);
    vsnprintf(call->text, SCENARIO_TEXT, format, arguments);
    call->result[0] = call->effects[0] = '\0';
    call->repetitions = 0;
    calls_recorded++;
    if (begins_group)
        group_end = scenario->count;
    pthread_mutex_unlock(&lock);
}

void unit_call(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    record_call(false, format, arguments);
    va_end(arguments);
}

void unit_calls_begin(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    record_call(true, format, arguments);
    va_end(arguments);
}

void unit_calls_end(void)
{
    if (scenario == NULL)
        return;
    pthread_mutex_lock(&lock);
    if (group_end > 0)
        scenario->count = group_end;
    group_end = 0;
    pthread_mutex_unlock(&lock);
}

void unit_result(const char *format, ...)
{
    if (scenario == NULL)
        return;
    va_list arguments;
    va_start(arguments, format);
    pthread_mutex_lock(&lock);
    vsnprintf(last_call()->result, SCENARIO_TEXT, format, arguments);
    pthread_mutex_unlock(&lock);
    va_end(arguments);
}

bool unit_truth(bool result)
{
    unit_result("%s", result ? "true" : "false");
    return result;
}

// --- Effects ---------------------------------------------------------------

// Appends an effect to the call's list. An effect that does not fit is never
// cut, since half of a number would mislead. The list then ends with "...".
static void add_effect(struct scenario_call *call, const char *effect)
{
    static const char ellipsis[] = "...";
    char *effects = call->effects;
    size_t used = strlen(effects);
    if (used >= strlen(ellipsis) &&
        strcmp(effects + used - strlen(ellipsis), ellipsis) == 0)
        return;
    // Room must remain for a final ", ..." after this effect.
    bool fits = used + strlen(", , ") + strlen(effect) + strlen(ellipsis) <
                SCENARIO_TEXT;
    snprintf(effects + used, SCENARIO_TEXT - used, "%s%s", used > 0 ? ", " : "",
             fits ? effect : ellipsis);
}

void unit_effect(const char *format, ...)
{
    if (scenario == NULL)
        return;
    char effect[SCENARIO_TEXT];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(effect, sizeof effect, format, arguments);
    va_end(arguments);
    pthread_mutex_lock(&lock);
    add_effect(last_call(), effect);
    pthread_mutex_unlock(&lock);
}

// A test asks this before it makes extra calls just to record its state. The
// answer is false at first. If the test then fails, `could_observe` tells the
// parent that a second run, with `observes` set, would record more.
bool unit_observes(void)
{
    if (scenario == NULL)
        return false;
    scenario->could_observe = true;
    return scenario->observes;
}

// Returns the state with this name, and adds it with the value `initial` if it
// is new. Returns NULL if the table is full.
static struct state *find_state(const char *name, const char *initial)
{
    for (size_t i = 0; i < state_count; i++)
        if (strcmp(states[i].name, name) == 0)
            return &states[i];
    if (state_count == STATES_MAX)
        return NULL;
    struct state *state = &states[state_count++];
    snprintf(state->name, SCENARIO_TEXT, "%s", name);
    snprintf(state->value, SCENARIO_TEXT, "%s", initial);
    return state;
}

// Records the effect "NAME VALUE" if the value has changed. Inside a group, the
// effect goes to the group's own entry, because the entry of the latest call
// will be replaced.
void unit_state(const char *name, const char *initial, const char *value)
{
    if (scenario == NULL)
        return;
    pthread_mutex_lock(&lock);
    struct state *state = find_state(name, initial);
    if (state != NULL && strncmp(state->value, value, SCENARIO_TEXT - 1) != 0) {
        snprintf(state->value, SCENARIO_TEXT, "%s", value);
        char *effect = xasprintf("%s %s", name, value);
        add_effect(group_end > 0 ? call_at(group_end - 1) : last_call(),
                   effect);
        free(effect);
    }
    pthread_mutex_unlock(&lock);
}

void unit_count(const char *name, uint64_t value)
{
    if (scenario == NULL)
        return;
    char text[32];
    snprintf(text, sizeof text, "%" PRIu64, value);
    unit_state(name, "0", text);
}

// --- Queries, for the assertions of expect.h -------------------------------

const char *unit_last_call(void)
{
    return scenario != NULL && scenario->count > 0 ? last_call()->text : "";
}

const char *unit_last_result(void)
{
    return scenario != NULL ? last_call()->result : "";
}

unsigned unit_calls(void)
{
    pthread_mutex_lock(&lock);
    unsigned count = calls_recorded;
    pthread_mutex_unlock(&lock);
    return count;
}
