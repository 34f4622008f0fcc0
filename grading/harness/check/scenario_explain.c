// scenario_explain.c - chooses which calls a unit test's failure lists.
//
// A test records each call of the code under test, with its result and its
// effects, the changes of state that it caused (scenario.h). After a failure,
// the test's parent appends the most relevant calls to the message:
//
//     the calls (3 servers):
//       vote(from 2) -> true; now term 5
//     ... tick(at 90 ms) -> false (3 times)
//
// Each call gets a cost, and the cheapest calls are listed in their original
// order, with "..." after a gap. Costs are heuristics that compare words of the
// message with words of the calls. They affect what is shown, never a verdict.
// Calls that the test has accused (unit_accuse) come before all others.
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/scenario.h"

// A call's cost starts at its *age*, the number of calls after it, so recent
// calls are preferred. A bonus then lowers the cost. For example, a relevant
// call of age 12 costs 2, and is chosen before a call of age 3 that has changed
// nothing. assign_costs says which calls are relevant, and which are noise.
enum {
    CHANGE_BONUS = 5,    // is subtracted if the call has changed any state
    RELEVANT_BONUS = 10, // is subtracted instead if the call is relevant
    NOISE_COST = SCENARIO_CALLS, // is added to noise, and exceeds any age
    LAST_CALLS = 2,    // this many of the last calls count as relevant
    NAMED_CALLS = 3,   // this many likely causes are preferred at any age
    ACCUSED_CALLS = 5, // as many as the shortest report lists (block.c)
    ACCUSED_COST = -2 * RELEVANT_BONUS, // is below any other cost
    // Texts are printed with this limit, because a bug in the test's process
    // may have overwritten their final NUL.
    TEXT_MAX = SCENARIO_TEXT - 1,
};

// A call that may be listed.
struct candidate {
    char *text; // its line; owned
    int cost;
    int rank; // from 1, in the order of choosing; 0 if it is not listed
};

// Returns "CALL -> RESULT; now EFFECTS (N times)", without the parts that are
// empty. The caller frees it.
static char *format_call(const struct scenario_call *call)
{
    char times[32] = "";
    if (call->repetitions > 0)
        snprintf(times, sizeof times, " (%u times)", call->repetitions + 1);
    return xasprintf("%.*s%s%.*s%s%.*s%s", TEXT_MAX, call->text,
                     call->result[0] != '\0' ? " -> " : "", TEXT_MAX,
                     call->result, call->effects[0] != '\0' ? "; now " : "",
                     TEXT_MAX, call->effects, times);
}

// --- Comparing a call with the message -------------------------------------

// Returns whether the first `size` bytes of `word` are a whole word of `text`.
static bool has_word(const char *text, const char *word, size_t size)
{
    for (const char *at = text; *at != '\0'; at++)
        if (strncmp(at, word, size) == 0 && !isalnum((unsigned char)at[size]) &&
            (at == text || !isalnum((unsigned char)at[-1])))
            return true;
    return false;
}

// Returns whether `text` names a state that the call has changed. The effects
// "term 5, group 1: leader 2" change the states "term" and "leader": the name
// is an effect's first word, after any prefix that ends in a colon.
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

// Returns the set of numbers below 64 that follow `word` in `text`, as bits.
// For "shard " in "shard 0 and shard 2", that is binary 101.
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

// Returns whether the call is only about other shards or servers than those in
// the message. If the message names server 1, a call of server 2 is unrelated,
// unless its text also has "(to 1" or "(from 1".
static bool is_unrelated(const char *message, const char *call)
{
    static const char *const nouns[] = {"shard ", "server "};
    uint64_t peers =
        numbers_after(call, "(to ") | numbers_after(call, "(from ");
    for (size_t i = 0; i < sizeof nouns / sizeof *nouns; i++) {
        uint64_t in_message = numbers_after(message, nouns[i]);
        uint64_t in_call = numbers_after(call, nouns[i]);
        if (in_message != 0 && in_call != 0 &&
            (in_message & (in_call | peers)) == 0)
            return true;
    }
    return false;
}

// --- Choosing the calls ----------------------------------------------------

static bool is_repeated_later(const struct candidate *calls, int i, int count)
{
    for (int later = i + 1; later < count; later++)
        if (strcmp(calls[i].text, calls[later].text) == 0)
            return true;
    return false;
}

// Fills `calls` with the last `count` calls and their costs, working backward
// from the failure. The first of these cases that applies decides a call's
// cost:
//
//   1. It is noise: a poll that changes nothing and recurs later, or a call
//      about another server or shard. The very last call is never noise. Noise
//      does not add to the age of earlier calls. A shrunk sequence has none.
//   2. It is one of the last NAMED_CALLS to change a state that the message
//      names. It is a likely cause however old it is, so its age is ignored.
//   3. It is relevant: one of the last calls, or a change of a state that the
//      message or the last call names.
//   4. It changes some other state.
static void assign_costs(const struct scenario *scenario, const char *message,
                         struct candidate *calls, int count)
{
    // The record is a ring, so calls[i] is call number oldest + i of the test.
    unsigned oldest = scenario->count - (unsigned)count;
    int age = 0;
    int likely_causes = 0; // calls so far in case 2
    for (int i = count; i-- > 0;) {
        const struct scenario_call *call =
            &scenario->calls[(oldest + (unsigned)i) % SCENARIO_CALLS];
        calls[i] = (struct candidate){.text = format_call(call), .cost = age};
        bool is_recent = age < LAST_CALLS;
        bool changes = call->effects[0] != '\0';
        bool is_in_message = names_effect(message, call);
        bool is_poll =
            !is_recent && !changes && is_repeated_later(calls, i, count);
        bool is_noise =
            is_poll || (age > 0 && is_unrelated(message, calls[i].text));
        if (is_noise && !scenario->is_whole)
            calls[i].cost += NOISE_COST;
        else if (age > 0 && is_in_message && likely_causes < NAMED_CALLS)
            calls[i].cost = ++likely_causes - RELEVANT_BONUS;
        else if (is_recent || is_in_message ||
                 names_effect(calls[count - 1].text, call))
            calls[i].cost -= RELEVANT_BONUS;
        else if (changes)
            calls[i].cost -= CHANGE_BONUS;
        if (calls[i].cost < NOISE_COST)
            age++;
    }
}

// Makes the first calls that name the accused subject the cheapest. The call
// before each of them shows what led to it, and comes next.
static void prefer_accused(const struct scenario *scenario,
                           struct candidate *calls, int count)
{
    size_t size = strnlen(scenario->accused, TEXT_MAX);
    int found = 0;
    for (int i = 0; size > 0 && i < count && found < ACCUSED_CALLS; i++) {
        if (!has_word(calls[i].text, scenario->accused, size))
            continue;
        found++;
        calls[i].cost = ACCUSED_COST;
        if (i > 0 && calls[i - 1].cost != ACCUSED_COST)
            calls[i - 1].cost = ACCUSED_COST + 1;
    }
}

// Ranks up to `listed` calls, the cheapest first. Among equal costs, the later
// call wins.
//
// A call whose text is indented is a detail of its `parent`, the nearest call
// above it that is not. It makes no sense alone, so the parent is ranked just
// before it.
static void assign_ranks(struct candidate *calls, int count, int listed)
{
    int rank = 0;
    while (rank < count && rank < listed) {
        int best = 0; // becomes the cheapest call that has no rank yet
        for (int i = 0; i < count; i++)
            if (calls[best].rank != 0 ||
                (calls[i].rank == 0 && calls[i].cost <= calls[best].cost))
                best = i;
        int parent = best;
        while (parent > 0 && calls[parent].text[0] == ' ')
            parent--;
        if (parent != best && calls[parent].rank == 0)
            calls[parent].rank = ++rank;
        if (rank < listed)
            calls[best].rank = ++rank;
    }
}

char *scenario_explain(const struct scenario *scenario, char *message,
                       struct scenario_list *list)
{
    bool follows_gap = scenario->count > SCENARIO_CALLS; // the oldest are lost
    int count = follows_gap ? SCENARIO_CALLS : (int)scenario->count;
    if (count == 0)
        return message;
    struct candidate calls[SCENARIO_CALLS];
    assign_costs(scenario, message, calls, count);
    prefer_accused(scenario, calls, count);
    assign_ranks(calls, count,
                 scenario->is_whole ? SCENARIO_WHOLE_LISTED : SCENARIO_LISTED);

    // A report that is short of space drops the calls with the worst ranks. So
    // `list` records where the calls are in the message, and their ranks.
    // `first_line` counts from the message's second line, so it equals the
    // number of newlines so far.
    *list = (struct scenario_list){.count = 1, // the heading
                                   .is_whole = scenario->is_whole};
    for (const char *at = message; *at != '\0'; at++)
        list->first_line += *at == '\n';
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    fprintf(out, "%s\nthe calls", message);
    if (scenario->title[0] != '\0')
        fprintf(out, " (%.*s)", TEXT_MAX, scenario->title);
    fputc(':', out);
    for (int i = 0; i < count; i++) {
        if (calls[i].rank != 0) {
            fprintf(out, "\n%s%s", follows_gap ? "... " : "  ", calls[i].text);
            list->ranks[list->count++] = calls[i].rank;
        }
        follows_gap = calls[i].rank == 0;
        free(calls[i].text);
    }
    fclose(out);
    free(message);
    return text;
}
