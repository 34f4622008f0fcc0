#include "grading/harness/check/scenario.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/words.h"

enum {
    SHOWN_LINES = 12,
    OBSERVED_LINES = 18, // such a failure has no stack to show
    STATES_MAX = 64,
    COLUMNS = 74,
    TEXT_MAX = SCENARIO_TEXT - 1, // the test's process may have erased a NUL
};

static struct scenario *watched;  // NULL: this process runs no test
static struct scenario *scenario; // the same, or NULL while it is muted
// Not a mutex of the runtime, which would be an event in a simulation.
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned notes;
static unsigned kept; // calls up to unit_calls_begin; 0: it has ended

// The last values of unit_state.
static struct state {
    char name[SCENARIO_TEXT];
    char value[SCENARIO_TEXT];
} states[STATES_MAX];
static size_t state_count;

// --- In the test's process -------------------------------------------------

void scenario_watch(struct scenario *shared)
{
    scenario = watched = shared;
    kept = 0;
}

static struct scenario_call *call_at(unsigned i)
{
    return &scenario->calls[i % SCENARIO_CALLS];
}

static struct scenario_call *last_call(void)
{
    return call_at(scenario->count - 1);
}

void unit_scenario_mute(void)
{
    if (scenario != NULL)
        scenario->count = kept = 0;
    scenario = NULL;
}

void unit_scenario(const char *format, ...)
{
    scenario = watched;
    if (scenario == NULL)
        return;
    va_list arguments;
    va_start(arguments, format);
    pthread_mutex_lock(&lock);
    vsnprintf(scenario->title, SCENARIO_TEXT, format, arguments);
    scenario->count = kept = 0;
    state_count = 0;
    pthread_mutex_unlock(&lock);
    va_end(arguments);
}

// Counts the last call as a repetition if it equals the one before it.
static void fold_last_call(void)
{
    if (scenario->count < 2)
        return;
    const struct scenario_call *last = last_call();
    struct scenario_call *before = call_at(scenario->count - 2);
    if (strcmp(last->text, before->text) == 0 &&
        strcmp(last->result, before->result) == 0 &&
        strcmp(last->effects, before->effects) == 0) {
        before->repetitions++;
        scenario->count--;
    }
}

static void note_call(const char *format, va_list arguments)
{
    if (kept > 0)
        scenario->count = kept;
    else
        fold_last_call();
    struct scenario_call *call = call_at(scenario->count++);
    vsnprintf(call->text, SCENARIO_TEXT, format, arguments);
    call->result[0] = call->effects[0] = '\0';
    call->repetitions = 0;
    notes++;
}

void unit_call(const char *format, ...)
{
    if (scenario == NULL)
        return;
    va_list arguments;
    va_start(arguments, format);
    pthread_mutex_lock(&lock);
    note_call(format, arguments);
    pthread_mutex_unlock(&lock);
    va_end(arguments);
}

void unit_calls_begin(const char *format, ...)
{
    if (scenario == NULL)
        return;
    va_list arguments;
    va_start(arguments, format);
    pthread_mutex_lock(&lock);
    note_call(format, arguments);
    kept = scenario->count;
    pthread_mutex_unlock(&lock);
    va_end(arguments);
}

void unit_calls_end(void)
{
    pthread_mutex_lock(&lock);
    if (kept > 0)
        scenario->count = kept;
    kept = 0;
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

// Half of a number would be a false statement, and so would silence.
static void add_effect(struct scenario_call *call, const char *effect)
{
    static const char more[] = "...";
    char *all = call->effects;
    size_t used = strlen(all);
    if (used >= strlen(more) && strcmp(all + used - strlen(more), more) == 0)
        return;
    bool fits =
        used + strlen(", , ") + strlen(effect) + strlen(more) < SCENARIO_TEXT;
    snprintf(all + used, SCENARIO_TEXT - used, "%s%s", used > 0 ? ", " : "",
             fits ? effect : more);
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

bool unit_observes(void)
{
    if (scenario == NULL)
        return false;
    scenario->could_observe = true;
    return scenario->observes;
}

// NULL: there is no room for another one.
static struct state *state_of(const char *name, const char *initial)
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

// Of many calls that are noted as one, only that note stays.
void unit_state(const char *name, const char *initial, const char *value)
{
    if (scenario == NULL)
        return;
    pthread_mutex_lock(&lock);
    struct state *state = state_of(name, initial);
    if (state != NULL && strncmp(state->value, value, TEXT_MAX) != 0) {
        snprintf(state->value, SCENARIO_TEXT, "%s", value);
        char *effect = xasprintf("%s %s", name, value);
        add_effect(kept > 0 ? call_at(kept - 1) : last_call(), effect);
        free(effect);
    }
    pthread_mutex_unlock(&lock);
}

void unit_count(const char *name, uint64_t value)
{
    char text[32];
    snprintf(text, sizeof text, "%" PRIu64, value);
    unit_state(name, "0", text);
}

const char *unit_last_call(void)
{
    return scenario != NULL ? last_call()->text : "";
}

const char *unit_last_result(void)
{
    return scenario != NULL ? last_call()->result : "";
}

unsigned unit_calls(void)
{
    pthread_mutex_lock(&lock);
    unsigned count = notes;
    pthread_mutex_unlock(&lock);
    return count;
}

// --- In its parent ---------------------------------------------------------

// Owned.
static char *call_text(const struct scenario_call *call)
{
    char times[32] = "";
    if (call->repetitions > 0)
        snprintf(times, sizeof times, " (%u times)", call->repetitions + 1);
    return xasprintf("%.*s%s%.*s%s%.*s%s", TEXT_MAX, call->text,
                     call->result[0] != '\0' ? " -> " : "", TEXT_MAX,
                     call->result, call->effects[0] != '\0' ? "; now " : "",
                     TEXT_MAX, call->effects, times);
}

// One call as indented lines, each after a newline. Owned.
static char *call_lines(const struct scenario_call *call)
{
    char *lines = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&lines, &size);
    char *text = call_text(call);
    fputs("\n  ", out);
    words_wrap(out, text, COLUMNS - 2);
    free(text);
    fclose(out);
    if (lines[size - 1] == '\n')
        lines[size - 1] = '\0';
    return lines;
}

static size_t count_lines(const char *text)
{
    size_t count = 0;
    for (; *text != '\0'; text++)
        count += *text == '\n';
    return count;
}

char *scenario_explain(const struct scenario *s, char *message)
{
    if (s->count == 0)
        return message;
    char *list = xstrdup("");
    unsigned first = s->count;
    while (first > 0) { // ends: each call takes a line
        char *lines = call_lines(&s->calls[(first - 1) % SCENARIO_CALLS]);
        bool fits = count_lines(lines) + count_lines(list) <=
                    (s->observes ? OBSERVED_LINES : SHOWN_LINES);
        char *longer = xasprintf("%s%s", fits ? lines : "", list);
        free(lines);
        free(list);
        list = longer;
        if (!fits)
            break;
        first--;
    }
    bool has_title = s->title[0] != '\0';
    char *all = xasprintf(
        "%s\nthe %s%s%.*s%s:%s", message, first > 0 ? "last calls" : "calls",
        has_title ? " (" : "", TEXT_MAX, s->title, has_title ? ")" : "", list);
    free(list);
    free(message);
    return all;
}
