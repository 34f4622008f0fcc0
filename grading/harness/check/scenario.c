#include "grading/harness/check/scenario.h"

#include <ctype.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum {
    STATES_MAX = 64,
    // A call's cost is the number of different calls after it, changed by:
    LAST_CALLS = 2,  // so many come first anyway
    NAMED_CALLS = 3, // and so many changes of what the message names
    CHANGE_GAIN = 5,
    NAMED_GAIN = 5,
    REPEAT_COST = SCENARIO_CALLS,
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

struct candidate {
    char *text; // owned
    int cost;
    int rank; // 0: it is not listed
};

static bool has_word(const char *text, const char *word, size_t size)
{
    for (const char *at = text; *at != '\0'; at++)
        if (strncmp(at, word, size) == 0 && !isalnum((unsigned char)at[size]) &&
            (at == text || !isalnum((unsigned char)at[-1])))
            return true;
    return false;
}

// Does `text` name a state that the call has changed? Each effect begins with
// its name, or with an owner such as "group 1:".
static bool names_effect(const char *text, const struct scenario_call *call)
{
    char *effects = xasprintf("%.*s", TEXT_MAX, call->effects);
    bool found = false;
    for (char *rest = effects; rest != NULL && !found;) {
        const char *name = strsep(&rest, ",");
        if (strstr(name, ": ") != NULL)
            name = strstr(name, ": ") + 1;
        name += strspn(name, " ");
        found = name[0] != '\0' && has_word(text, name, strcspn(name, " "));
    }
    free(effects);
    return found;
}

// The small numbers that follow `word` in `text`, as bits.
static uint64_t numbers_after(const char *text, const char *word)
{
    uint64_t numbers = 0;
    for (const char *at = strstr(text, word); at != NULL;
         at = strstr(at, word)) {
        at += strlen(word);
        unsigned long number = strtoul(at, NULL, 10);
        if (isdigit((unsigned char)*at) && number < 64)
            numbers |= UINT64_C(1) << number;
    }
    return numbers;
}

// Is the call only about other shards or servers than the message names?
static bool is_unrelated(const char *message, const char *call)
{
    static const char *const nouns[] = {"shard ", "server "};
    uint64_t peers =
        numbers_after(call, "(to ") | numbers_after(call, "(from ");
    for (size_t i = 0; i < sizeof nouns / sizeof *nouns; i++) {
        uint64_t named = numbers_after(message, nouns[i]);
        uint64_t own = numbers_after(call, nouns[i]);
        if (named != 0 && own != 0 && (named & (own | peers)) == 0)
            return true;
    }
    return false;
}

static bool is_repeated_later(const struct candidate *all, int i, int count)
{
    for (int later = i + 1; later < count; later++)
        if (strcmp(all[i].text, all[later].text) == 0)
            return true;
    return false;
}

// Fills `all` with the last `count` calls.
static void weigh_calls(const struct scenario *s, const char *message,
                        struct candidate *all, int count)
{
    int later = 0;
    int named = 0; // later calls that changed what the message names
    for (int i = count; i-- > 0;) {
        const struct scenario_call *call =
            &s->calls[(s->count - (unsigned)(count - i)) % SCENARIO_CALLS];
        struct candidate *c = &all[i];
        *c = (struct candidate){.text = call_text(call), .cost = later};
        bool changes = call->effects[0] != '\0';
        bool is_repeat =
            later >= LAST_CALLS && !changes && is_repeated_later(all, i, count);
        if (is_repeat || (later > 0 && is_unrelated(message, c->text)))
            c->cost += REPEAT_COST;
        else if (later > 0 && names_effect(message, call) &&
                 named < NAMED_CALLS)
            c->cost = ++named - CHANGE_GAIN - NAMED_GAIN;
        else if (later < LAST_CALLS || names_effect(message, call) ||
                 names_effect(all[count - 1].text, call))
            c->cost -= CHANGE_GAIN + NAMED_GAIN;
        else if (changes)
            c->cost -= CHANGE_GAIN;
        later += c->cost < REPEAT_COST;
    }
}

// An indented call is a part of the call above it, which is listed with it.
static void rank_calls(struct candidate *all, int count)
{
    int rank = 0;
    while (rank < count && rank < SCENARIO_LISTED) {
        int best = 0;
        for (int i = 0; i < count; i++)
            if (all[best].rank != 0 ||
                (all[i].rank == 0 && all[i].cost <= all[best].cost))
                best = i;
        int whole = best;
        while (whole > 0 && all[whole].text[0] == ' ')
            whole--;
        if (whole != best && all[whole].rank == 0)
            all[whole].rank = ++rank;
        if (rank < SCENARIO_LISTED)
            all[best].rank = ++rank;
    }
}

char *scenario_explain(const struct scenario *s, char *message,
                       struct scenario_list *list)
{
    int count = s->count < SCENARIO_CALLS ? (int)s->count : SCENARIO_CALLS;
    if (count == 0)
        return message;
    struct candidate all[SCENARIO_CALLS];
    weigh_calls(s, message, all, count);
    rank_calls(all, count);
    *list = (struct scenario_list){.count = 1};
    for (const char *at = message; *at != '\0'; at++)
        list->first_line += *at == '\n';
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    fprintf(out, "%s\nthe calls", message);
    if (s->title[0] != '\0')
        fprintf(out, " (%.*s)", TEXT_MAX, s->title);
    fputc(':', out);
    bool follows_gap = s->count > SCENARIO_CALLS;
    for (int i = 0; i < count; i++) {
        if (all[i].rank != 0) {
            fprintf(out, "\n%s%s", follows_gap ? "... " : "  ", all[i].text);
            list->ranks[list->count++] = all[i].rank;
        }
        follows_gap = all[i].rank == 0;
        free(all[i].text);
    }
    fclose(out);
    free(message);
    return text;
}
