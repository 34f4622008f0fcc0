#include "grading/harness/trace/account.h"
#include "grading/harness/trace/call_text.h"

// Does the step at `first` have a fact of this kind?
static bool has_fact(const struct facts *facts, size_t first,
                     enum fact_kind kind)
{
    for (size_t i = first + 1;
         i < facts->count && facts->all[i].kind != FACT_STEP; i++)
        if (facts->all[i].kind == kind)
            return true;
    return false;
}

static void print_line(const struct printer *p, int64_t time_ns,
                       const char *note, const char *text)
{
    fprintf(p->out, "%.0f ms: %s%s\n", call_text_ms(p, time_ns), note, text);
}

// Prints the chosen events from *next on, up to a time. False: there is none.
static bool print_events(const struct scene *s, const struct printer *p,
                         size_t *next, int64_t until_ns)
{
    size_t first = *next;
    const struct chosen_event *all = s->chosen.all;
    for (; *next < s->chosen.count && all[*next].time_ns < until_ns; ++*next)
        print_line(p, all[*next].time_ns, "", all[*next].text);
    return *next > first;
}

void account_print_story(const struct scene *s, const struct printer *p)
{
    const struct facts *facts = &s->story->facts;
    const struct subject *end = focus_find(&s->focus, FOCUS_END, NULL);
    int64_t end_ns = end != NULL ? end->until_ns : INT64_MAX;
    size_t next = 0;
    bool has_begun = false;
    for (size_t i = 0; i < facts->count; i++) {
        const struct fact *f = &facts->all[i];
        if (f->kind != FACT_STEP || has_fact(facts, i, FACT_DETAIL))
            continue;
        if (f->time_ns > end_ns || has_fact(facts, i, FACT_FAILED))
            break;
        has_begun = print_events(s, p, &next, f->time_ns) || has_begun ||
                    !has_fact(facts, i, FACT_START);
        if (has_begun)
            print_line(p, f->time_ns,
                       has_fact(facts, i, FACT_PLAN) ? "plan to " : "",
                       f->text);
    }
    print_events(s, p, &next, end_ns);
}
