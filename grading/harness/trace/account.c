// account.c - chooses the lines that a failure message shows of a run: the
// test's actions, and the calls that best explain the failure. For example:
//
//     1000 1    6 ms test: lose all Say replies at s1 (caller c1)
//     1001 0    7 ms c1 to s1: Say(text "lost", ...) -> ... (reply lost)
//
// The lines are printed in order of time. The student does not see the two
// leading numbers. They are for the test runner, which alone knows how many
// lines fit on the screen (check/screen.h):
//
//   - The first is the line's rank, and lower ranks are kept first. It is a
//     tier, such as SCREEN_NEEDED (1000), plus the line's place in that tier.
//   - The second names a list, of which the runner never shows a line without
//     the better ones. It marks with "..." where it has left out an event.
//
// The input is the run's timeline (timeline.h), a list of *items*. An item is
// an event of a node if it has a `step`, and otherwise an action of the test.
// Repeated calls form a *series*, which takes one line. rank.c has already
// ranked the series, from 1 for the likeliest cause, and accused.c has marked
// those that must be shown.
#include "grading/harness/trace/account.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/screen.h"
#include "grading/harness/trace/accused.h"
#include "grading/harness/trace/call_text.h"

enum {
    // The screen grows, if necessary, to show this many lines of each kind.
    NEEDED_FAULTS = 5,
    NEEDED_TEST_CALLS = 3,
    NEEDED_CALLS = 2,
    // It grows for up to this many calls if they are closely related to the
    // failure, which means that their cost is at most CLOSE_COST.
    NEEDED_CLOSE_CALLS = 4,
    CLOSE_COST = RELEVANCE_CHANGE,
    // No more lines than this are shown of one kind of action, or of calls.
    ACTIONS_MAX = 24,
    CALLS_MAX = 16,
    // Actions share a line up to this length, which is two rows of a screen.
    JOINED_BYTES = 120,
    NOT_AN_EVENT = -1, // in the place of a list
};

// account_print numbers its lists by the order of the first three kinds.
enum line_kind {
    LINE_FAULT,     // a fault, a repair, or any other action
    LINE_TEST_CALL, // the test calls the code under test
    LINE_MINOR,     // a node's setup or own exit, or a call for another slot
    LINE_CALL,      // a series of calls between nodes
    LINE_FUNCTIONS, // the functions that sent and answered the call above
};

// A line describes one series of calls, or the actions of one millisecond.
struct line {
    double ms;
    char *text; // owned
    enum line_kind kind;
    int rank; // on the screen
};

// The lines that have been collected so far.
struct account {
    const struct timeline *run;
    const struct printer *p;
    struct line *lines; // owned
    size_t count;
    // Whether the service has been called, or a node has ended. Until then, a
    // start is only a part of the setup.
    bool is_in_use;
    bool has_begun; // whether the test has done more than set up nodes
};

static void add_line(struct account *a, struct line line)
{
    a->lines = xrealloc(a->lines, (a->count + 1) * sizeof *a->lines);
    a->lines[a->count++] = line;
}

// Returns whether the screen must grow to show the series, because of its rank.
//
// A series has a `relevance`, which says how closely it is related to the
// failed check. Its `cost` adds a penalty for resembling a better series. Both
// are RELEVANCE_ values, where lower is better (calls.h).
//
// Calls that the failure message cites or accuses are not counted against the
// other series, so that there is room for a call that explains them: if ranks 1
// and 2 are cited, the series of rank 3 has place 1.
static bool is_needed(const struct timeline *run, const struct series *series)
{
    if (series->relevance == RELEVANCE_CITED)
        return series->rank <= NEEDED_CALLS;
    int place = series->rank;
    for (size_t i = 0; i < run->series_count; i++)
        place -= (run->series[i].relevance == RELEVANCE_CITED ||
                  run->series[i].need == NEED_ACCUSED) &&
                 run->series[i].rank != 0 && run->series[i].rank < series->rank;
    return place <= NEEDED_CALLS ||
           (series->cost <= CLOSE_COST && series->rank <= NEEDED_CLOSE_CALLS);
}

// Returns the rank of the series' line on the screen, or SCREEN_NEVER if the
// series is ranked too low, or not at all (rank 0).
static int screen_rank_of(const struct timeline *run,
                          const struct series *series)
{
    if (series->need == NEED_ACCUSED)
        return SCREEN_ALWAYS + 1; // the message comes first
    if (series->need == NEED_EXPLAINS)
        return SCREEN_NEEDED + 1;
    if (series->rank == 0 || series->rank > CALLS_MAX)
        return SCREEN_NEVER;
    bool is_ordinary = series->cost <= RELEVANCE_EVENTFUL; // or better
    if (!is_ordinary || accused_is_other_slot(run, series->first))
        return SCREEN_ROUTINE + series->rank;
    int tier = is_needed(run, series) ? SCREEN_NEEDED : SCREEN_CAUSE;
    return tier + series->rank;
}

// Adds a line that is never shown, so that the screen marks a gap. One line
// stands for any number of calls.
static void add_gap(struct account *a, int64_t time_ns)
{
    if (a->count == 0 || a->lines[a->count - 1].rank != SCREEN_NEVER)
        add_line(a, (struct line){.ms = call_text_ms(a->p, time_ns),
                                  .text = xstrdup("other calls"),
                                  .kind = LINE_CALL,
                                  .rank = SCREEN_NEVER});
}

// Adds the series' line, and one for its functions.
static void add_series(struct account *a, const struct series *series)
{
    int rank = screen_rank_of(a->run, series);
    a->is_in_use = a->is_in_use || call_is_by_client(a->run, series->first);
    int64_t time_ns = a->run->items[call_effect(series->first)].time_ns;
    if (rank == SCREEN_NEVER) {
        if (time_ns <= a->run->end_ns)
            add_gap(a, time_ns);
        return;
    }
    add_line(a, (struct line){.ms = call_text_ms(a->p, time_ns),
                              .text = call_text_series(a->run, a->p, series),
                              .kind = LINE_CALL,
                              .rank = rank});
    add_line(a, (struct line){.text = call_text_functions(a->run, series),
                              .kind = LINE_FUNCTIONS,
                              .rank = SCREEN_ROUTINE});
}

// Adds a test action. It joins the previous line if that has the same time and
// kind, and is short enough.
static void add_action_line(struct account *a, int64_t time_ns,
                            const char *text, enum line_kind kind)
{
    double ms = call_text_ms(a->p, time_ns);
    a->has_begun = a->has_begun || kind != LINE_MINOR;
    struct line *last = a->count > 0 ? &a->lines[a->count - 1] : NULL;
    if (last == NULL || last->ms != ms || last->kind != kind ||
        strlen(last->text) + strlen(text) > JOINED_BYTES) {
        add_line(a, (struct line){ms, xasprintf("test: %s", text), kind, 0});
        return;
    }
    char *joined = xasprintf("%s; %s", last->text, text);
    free(last->text);
    last->text = joined;
}

// Returns "start s1 s2" for an action that starts nodes, without their command
// line. The caller frees the text.
//
// The fault log (fault_log.h) lists what each action did, as *effects* such as
// FACT_ALIVE for a node that has started. `entry_items` gives the action to
// which each entry of that log belongs.
static char *start_text(const struct account *a, size_t item)
{
    const struct facts *facts = &a->run->story->facts;
    char *text = NULL;
    for (size_t i = 0; i < facts->count; i++) {
        if (a->run->entry_items[i] != item || facts->all[i].kind != FACT_ALIVE)
            continue;
        char *longer = xasprintf("%s %s", text != NULL ? text : "start",
                                 print_node(a->p, facts->all[i].node));
        free(text);
        text = longer;
    }
    return text != NULL ? text : xstrdup(a->run->items[item].action);
}

// Returns whether the action only notes that a node has exited, without an
// injected fault and without a crash.
static bool is_exit(const struct timeline *run, size_t item)
{
    const struct fact *death = timeline_effect(run, item, FACT_DEAD);
    if (death == NULL || timeline_effect(run, item, FACT_FAULT) != NULL)
        return false;
    for (size_t i = 0; i < item; i++)
        if (run->items[i].step != NULL &&
            timeline_kind(&run->items[i]) == TRACE_CRASH &&
            run->items[i].step->node == death->node)
            return false;
    return true;
}

// Returns whether the failure accuses one slot, and the test's call another.
static bool is_about_other_slot(const struct timeline *run,
                                const struct fact *call)
{
    const struct subject *slot = focus_find(&run->focus, FOCUS_SLOT, NULL);
    return slot != NULL && call->other != 0 &&
           call->other - 1 != strtoll(slot->text, NULL, 10);
}

static enum line_kind kind_of(const struct timeline *run, size_t item)
{
    if (timeline_effect(run, item, FACT_SET_UP) != NULL || is_exit(run, item))
        return LINE_MINOR;
    const struct fact *call = timeline_effect(run, item, FACT_CALL);
    if (call == NULL)
        return LINE_FAULT;
    return is_about_other_slot(run, call) ? LINE_MINOR : LINE_TEST_CALL;
}

// Adds a test action, unless it is a detail, the failure itself, or part of the
// initial startup. An action with FACT_PLAN takes effect only if a node later
// reaches some point, so its text begins with "will".
static void add_action(struct account *a, size_t item)
{
    const struct timeline *run = a->run;
    bool is_start = timeline_effect(run, item, FACT_START) != NULL;
    bool is_plan = timeline_effect(run, item, FACT_PLAN) != NULL;
    if (timeline_effect(run, item, FACT_DETAIL) != NULL ||
        timeline_effect(run, item, FACT_FAILED) != NULL ||
        (is_start && !a->has_begun))
        return;
    char *text = is_start ? start_text(a, item)
                          : xasprintf("%s%s", is_plan ? "will " : "",
                                      run->items[item].action);
    enum line_kind kind =
        is_start && !a->is_in_use ? LINE_MINOR : kind_of(run, item);
    a->is_in_use = a->is_in_use || kind == LINE_TEST_CALL ||
                   timeline_effect(run, item, FACT_DEAD) != NULL;
    add_action_line(a, run->items[item].time_ns, text, kind);
    free(text);
}

// Adds the faults and scheduling decisions that the simulator has chosen to
// cause the failure (chosen.h), as if they were actions. It takes those from
// index *next up to `until_ns`, and advances *next. Events after the run's
// `end_ns` have no part in the failure, and are skipped.
static void add_chosen(struct account *a, size_t *next, int64_t until_ns)
{
    const struct chosen_event *all = a->run->chosen.all;
    for (; *next < a->run->chosen.count && all[*next].time_ns < until_ns;
         ++*next)
        if (all[*next].time_ns <= a->run->end_ns)
            add_action_line(a, all[*next].time_ns, all[*next].text, LINE_FAULT);
}

// Ranks the actions of one kind, with the latest first. A short screen thus
// drops the earliest actions, and never shows a fault without its later repair.
// The screen grows for the last `needed` of them.
static void rank_actions(const struct account *a, enum line_kind kind,
                         int needed)
{
    // `later` counts the later lines of this kind. Minor actions start further
    // down, so that they yield to the best calls.
    int later = kind == LINE_MINOR ? CALLS_MAX / 2 : 0;
    for (size_t i = a->count; i-- > 0;) {
        if (a->lines[i].kind != kind)
            continue;
        int tier = later < needed ? SCREEN_NEEDED : SCREEN_CAUSE;
        a->lines[i].rank = later < ACTIONS_MAX ? tier + later : SCREEN_NEVER;
        later++;
    }
}

// Collects the lines in order of time, ranks the actions, and prints each line.
void account_print(const struct timeline *run, const struct printer *p)
{
    struct account a = {.run = run, .p = p};
    size_t next_chosen = 0;
    // A series is listed at the item where its first call takes effect: where
    // the request is sent, or where it runs if it was delayed.
    const struct series **series_at =
        xcalloc(run->item_count + 1, sizeof(struct series *));
    for (size_t i = 0; i < run->series_count; i++)
        series_at[call_effect(run->series[i].first)] = &run->series[i];
    for (size_t i = 0; i < run->item_count; i++) {
        add_chosen(&a, &next_chosen, run->items[i].time_ns);
        if (run->items[i].step == NULL && run->items[i].matters)
            add_action(&a, i);
        if (series_at[i] != NULL)
            add_series(&a, series_at[i]);
    }
    free(series_at);
    add_chosen(&a, &next_chosen, INT64_MAX);
    rank_actions(&a, LINE_FAULT, NEEDED_FAULTS);
    rank_actions(&a, LINE_TEST_CALL, NEEDED_TEST_CALLS);
    rank_actions(&a, LINE_MINOR, 0);
    for (size_t i = 0; i < a.count; i++) {
        const struct line *line = &a.lines[i];
        // Faults form list 1, and the test's calls list 2. 0 means no list.
        int list = line->kind < LINE_MINOR ? (int)line->kind + 1 : 0;
        if (line->kind != LINE_FUNCTIONS)
            fprintf(p->out, "%d %d %4.0f ms %s\n", line->rank, list, line->ms,
                    line->text);
        else if (line->text[0] != '\0')
            fprintf(p->out, "%d %d         %s\n", line->rank, NOT_AN_EVENT,
                    line->text);
        free(line->text);
    }
    free(a.lines);
    char *counts = accused_count_calls(run);
    if (counts != NULL)
        fprintf(p->out, "%d %d %s\n", SCREEN_ALWAYS + 1, NOT_AN_EVENT, counts);
    free(counts);
}
