#include "grading/harness/trace/lead.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/postmortem.h"
#include "grading/harness/check/hint_lines.h"
#include "grading/harness/check/source.h"
#include "grading/harness/trace/call_text.h"

enum {
    INDENT = 2,
    LEADS_MAX = 2,
    OVERDUE_MS = 200, // a handler that keeps its deadline may be this late
    BLOCKED_MS = 500, // a longer wait for a mutex counts as blocked
    NS_PER_MS = 1000000,
};

struct lead {
    const struct scene *s;
    const struct printer *p;
    FILE *out;
    bool quotes;
    int count;
    const struct story_stack *shown[2 * LEADS_MAX];
    size_t shown_count;
};

static long long ms_of(const struct lead *l, int64_t time_ns)
{
    return (time_ns - l->p->first_ns) / NS_PER_MS;
}

// Begins a sentence with the node and the thread's work; the stack follows.
static void print_stack(struct lead *l, const struct story_stack *t,
                        const char *verb, const char *rest)
{
    struct source_stack stack = {.count = 0};
    if (l->s->program != NULL)
        source_find(&stack, l->s->program, &t->note);
    bool handles = t->note.handles[0] != '\0';
    fprintf(l->out, "%s: the %s %s %s", print_node(l->p, t->node),
            handles ? "handler of" : "thread",
            handles ? t->note.handles : t->note.name, verb);
    // A crash may be in given code that this function has called.
    if (stack.first < stack.count && !stack.has_crashed)
        fprintf(l->out, " in %s", stack.frames[stack.first].function);
    fprintf(l->out, "%s\n", rest);
    source_print(l->out, INDENT, &stack, l->quotes && l->count == 0);
    l->shown[l->shown_count++] = t;
}

static void print_place(const struct lead *l, const char *what, uint32_t place)
{
    struct symbol at = {.line = 0};
    if (l->s->program != NULL && place != 0)
        symbols_find(l->s->program, &place, 1, &at);
    if (at.line == 0)
        return;
    char *text = source_place(&at);
    fprintf(l->out, "%*s%s %s\n", INDENT, "", what, text);
    free(text);
    if (l->quotes)
        source_quote(l->out, INDENT, &at, 0);
}

// --- Threads ----------------------------------------------------------------

static bool is_shown(const struct lead *l, const struct story_stack *t)
{
    for (size_t i = 0; i < l->shown_count; i++)
        if (memcmp(l->shown[i]->note.frames, t->note.frames,
                   sizeof t->note.frames) == 0)
            return true;
    return false;
}

// A mutex that was left locked explains the node's later waits, and its misuse.
static void lead_abandoned(struct lead *l, const struct story_stack *t)
{
    if (t->note.holder != STACK_ABANDONED)
        return;
    struct source_stack stack = {.count = 0};
    if (l->s->program != NULL)
        source_find(&stack, l->s->program, &t->note);
    fprintf(l->out, "%s: %s\n", print_node(l->p, t->node), t->note.cause);
    source_print(l->out, INDENT, &stack, l->quotes);
    l->count = LEADS_MAX;
}

static bool is_about_abandoned(const struct story *s,
                               const struct story_stack *t)
{
    for (size_t i = 0; i < s->stack_count; i++)
        if (s->stacks[i].node == t->node &&
            s->stacks[i].note.holder == STACK_ABANDONED &&
            s->stacks[i].note.locked_at == t->note.locked_at)
            return true;
    return false;
}

static const char *cause_of(const struct stack_note *note)
{
    if (note->cause[0] != '\0')
        return note->cause;
    if (note->signal == SIGSEGV) // the stack often shows only a victim
        return "Segmentation fault";
    return strsignal(note->signal);
}

static void lead_crash(struct lead *l, const struct story_stack *t)
{
    if (t != l->s->crash || is_about_abandoned(l->s->story, t))
        return;
    char *rest =
        xasprintf(" at %lld ms: %s", ms_of(l, t->time_ns), cause_of(&t->note));
    print_stack(l, t, t->note.signal == SIGVTALRM ? "spins" : "crashes", rest);
    free(rest);
    l->count = LEADS_MAX;
}

static bool is_blocked(const struct story_stack *t)
{
    return t->note.holder != 0 &&
           t->time_ns / NS_PER_MS - t->note.since_ms > BLOCKED_MS;
}

static void lead_mutex(struct lead *l, const struct story_stack *t)
{
    const struct story *story = l->s->story;
    const struct story_stack *holder = NULL;
    for (size_t i = 0; i < story->stack_count; i++)
        if (story->stacks[i].node == t->node &&
            story->stacks[i].note.thread == t->note.holder)
            holder = &story->stacks[i];
    if (!is_blocked(t) || is_shown(l, holder != NULL ? holder : t))
        return;
    char *rest =
        xasprintf(", since %lld ms", ms_of(l, t->note.since_ms * NS_PER_MS));
    if (holder != NULL)
        print_stack(l, holder, "keeps a mutex locked",
                    ", and other threads wait for it");
    else
        print_stack(l, t, "waits for a mutex", rest);
    print_place(l, "the mutex was locked at", t->note.locked_at);
    free(rest);
    l->count++;
}

static bool spins(const struct story_stack *t)
{
    return strcmp(t->note.waits_for, STACK_SPINS) == 0;
}

static void lead_spin(struct lead *l, const struct story_stack *t)
{
    if (!spins(t) || l->count > 0)
        return;
    print_stack(l, t, "keeps computing", ", and waits for nothing");
    l->count++;
}

static void lead_overdue(struct lead *l, const struct story_stack *t)
{
    long long late_ms = t->time_ns / NS_PER_MS - t->note.deadline_ms;
    if (t->note.handles[0] == '\0' || late_ms < OVERDUE_MS || is_blocked(t) ||
        is_shown(l, t))
        return;
    bool waits = t->note.waits_for[0] != '\0' && !spins(t);
    char *verb = xasprintf("still %s%s", waits ? "waits for " : "is",
                           waits ? t->note.waits_for : "");
    char *rest = xasprintf(", %lld ms after its caller's deadline", late_ms);
    print_stack(l, t, verb, rest);
    free(rest);
    free(verb);
    l->count++;
}

// Others may be slow because of it, without waiting at this moment.
static void lead_holder(struct lead *l, const struct story_stack *t)
{
    static const char *const long_waits[] = {"time", "a reply", "a condition"};
    bool waits = false;
    for (size_t i = 0; i < sizeof long_waits / sizeof *long_waits; i++)
        waits = waits || strcmp(t->note.waits_for, long_waits[i]) == 0;
    if (!waits || t->note.locked_at == 0 || t->note.holder != 0 || l->count > 0)
        return;
    bool quotes = l->quotes;
    l->quotes = false; // this need not be the mistake, so it gets few rows
    char *verb =
        xasprintf("holds a mutex while it waits for %s", t->note.waits_for);
    print_stack(l, t, verb, "");
    print_place(l, "the mutex was locked at", t->note.locked_at);
    free(verb);
    l->quotes = quotes;
    l->count++;
}

// --- Calls ------------------------------------------------------------------

static void print_item(const struct lead *l, const char *what, size_t item)
{
    char *text = call_text_message(l->s, l->p, item);
    fprintf(l->out, "%*s%s %s\n", INDENT, "", what, text);
    free(text);
    print_place(l, "  from", scene_place(&l->s->items[item]));
}

static void lead_freed(struct lead *l)
{
    for (size_t i = 0; i < l->s->count && l->count < LEADS_MAX; i++) {
        const struct story_step *step = l->s->items[i].step;
        if (step == NULL || step->event->head.kind == TRACE_PRINT ||
            memmem(step->event->bytes, step->event->kept, POSTMORTEM_FREED,
                   strlen(POSTMORTEM_FREED)) == NULL)
            continue;
        fprintf(l->out, "%s sends \"%s\" at %lld ms: %s\n",
                print_node(l->p, step->node), POSTMORTEM_FREED,
                ms_of(l, step->event->time_ns), POSTMORTEM_FREED_CAUSE);
        print_item(l, "the message:", i);
        l->count = LEADS_MAX;
    }
}

char *lead_text(const struct scene *s, const struct printer *p, bool quotes)
{
    static void (*const ways[])(struct lead *, const struct story_stack *) = {
        lead_crash,   lead_abandoned, lead_mutex,
        lead_overdue, lead_spin,      lead_holder};
    char *text = NULL;
    size_t size = 0;
    struct lead l = {s, p, open_memstream(&text, &size), quotes, 0, {NULL}, 0};
    for (size_t k = 0; k < sizeof ways / sizeof *ways; k++)
        for (size_t i = 0; i < s->story->stack_count; i++)
            if (l.count < LEADS_MAX)
                ways[k](&l, &s->story->stacks[i]);
    if (focus_find(&s->focus, FOCUS_PASSED, NULL) == NULL)
        lead_freed(&l);
    fclose(l.out);
    return text;
}

char *lead_hints(const struct scene *s)
{
    const struct hint_table *tables[FAULT_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < s->story->node_count; i++)
        if (s->story->nodes[i].counts != NULL)
            tables[count++] = count_hints(s->story->nodes[i].counts);
    return hint_lines(s->program, tables, count);
}
