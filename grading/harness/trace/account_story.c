#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/screen.h"
#include "grading/harness/trace/account.h"
#include "grading/harness/trace/call_text.h"

enum {
    LAST_LINES = 4,     // of each weight, that are not spare
    JOINED_BYTES = 110, // of steps that share a line: two rows of a screen
};

enum weight {
    ACTS,    // any other step
    CALLS,   // FACT_CALL
    SETS_UP, // FACT_SET_UP
    WEIGHTS,
};

// The steps of one millisecond.
struct line {
    double ms;
    char *text; // owned
    enum weight weight;
    size_t rank;
};

struct lines {
    const struct printer *p;
    struct line *all; // owned
    size_t count;
    bool has_begun; // a step has done more than set up or start a node
};

// Takes ownership of `text`.
static void add_step(struct lines *l, int64_t time_ns, char *text,
                     enum weight weight)
{
    struct line line = {call_text_ms(l->p, time_ns), text, weight, 0};
    l->has_begun = l->has_begun || weight != SETS_UP;
    struct line *last = l->count > 0 ? &l->all[l->count - 1] : NULL;
    if (last != NULL && last->ms == line.ms && last->weight == line.weight &&
        strlen(last->text) + strlen(text) <= JOINED_BYTES) {
        line.text = xasprintf("%s; %s", last->text, text);
        free(last->text);
        free(text);
        *last = line;
        return;
    }
    l->all = xrealloc(l->all, (l->count + 1) * sizeof *l->all);
    l->all[l->count++] = line;
}

// The first fact of this kind about the step at `first`, or NULL.
static const struct fact *find_fact(const struct facts *facts, size_t first,
                                    enum fact_kind kind)
{
    for (size_t i = first + 1;
         i < facts->count && facts->all[i].kind != FACT_STEP; i++)
        if (facts->all[i].kind == kind)
            return &facts->all[i];
    return NULL;
}

// Names the nodes, without their command line; owned.
static char *start_text(const struct lines *l, const struct facts *facts,
                        size_t step)
{
    char *text = NULL;
    for (size_t i = step + 1;
         i < facts->count && facts->all[i].kind != FACT_STEP; i++) {
        if (facts->all[i].kind != FACT_ALIVE)
            continue;
        char *longer = xasprintf("%s %s", text != NULL ? text : "start",
                                 print_node(l->p, facts->all[i].node));
        free(text);
        text = longer;
    }
    return text != NULL ? text : xstrdup(facts->all[step].text);
}

static enum weight weight_of(const struct facts *facts, size_t step)
{
    if (find_fact(facts, step, FACT_SET_UP) != NULL)
        return SETS_UP;
    return find_fact(facts, step, FACT_CALL) != NULL ? CALLS : ACTS;
}

static void add_fact(struct lines *l, const struct facts *facts, size_t step)
{
    const struct fact *f = &facts->all[step];
    bool is_start = find_fact(facts, step, FACT_START) != NULL;
    bool is_plan = find_fact(facts, step, FACT_PLAN) != NULL;
    if (is_start && !l->has_begun)
        return;
    add_step(l, f->time_ns,
             is_start ? start_text(l, facts, step)
                      : xasprintf("%s%s", is_plan ? "plan to " : "", f->text),
             weight_of(facts, step));
}

// Adds the chosen events from *next on, up to a time.
static void add_events(struct lines *l, const struct chosen *chosen,
                       size_t *next, int64_t until_ns)
{
    const struct chosen_event *all = chosen->all;
    for (; *next < chosen->count && all[*next].time_ns < until_ns; ++*next)
        add_step(l, all[*next].time_ns, xstrdup(all[*next].text), ACTS);
}

// The first fault ranks first, then the last lines of each weight in turn, and
// the set-up last.
static void rank_lines(const struct lines *l)
{
    size_t later[WEIGHTS] = {0};
    struct line *first_fault = NULL;
    for (size_t i = l->count; i-- > 0;) {
        struct line *line = &l->all[i];
        size_t from_end = ++later[line->weight];
        line->rank = line->weight == SETS_UP
                         ? l->count * WEIGHTS
                         : from_end * WEIGHTS + line->weight;
        if (from_end > LAST_LINES || line->weight == SETS_UP)
            line->rank += SCREEN_SPARE_RANK;
        if (line->weight == ACTS)
            first_fault = line;
    }
    if (first_fault != NULL)
        first_fault->rank = 0;
}

void account_print_story(const struct scene *s, const struct printer *p)
{
    const struct facts *facts = &s->story->facts;
    const struct subject *end = focus_find(&s->focus, FOCUS_END, NULL);
    int64_t end_ns = end != NULL ? end->until_ns : INT64_MAX;
    struct lines l = {.p = p};
    size_t next = 0;
    for (size_t i = 0; i < facts->count; i++) {
        const struct fact *f = &facts->all[i];
        if (f->kind != FACT_STEP || find_fact(facts, i, FACT_DETAIL) != NULL)
            continue;
        if (f->time_ns > end_ns)
            break;
        if (find_fact(facts, i, FACT_FAILED) != NULL)
            continue; // an audit may follow
        add_events(&l, &s->chosen, &next, f->time_ns);
        add_fact(&l, facts, i);
    }
    add_events(&l, &s->chosen, &next, end_ns);
    rank_lines(&l);
    for (size_t i = 0; i < l.count; i++) {
        fprintf(p->out, "%zu %.0f ms: %s\n", l.all[i].rank, l.all[i].ms,
                l.all[i].text);
        free(l.all[i].text);
    }
    free(l.all);
}
