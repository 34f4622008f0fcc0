// diagnosis.c - points to the lines of a lab's code that may have caused a
// failure, such as a crash or a mutex that stays locked. The terminal and the
// failure's HTML page both show its text, which begins with a sentence such as:
//
//     s1: the handler of Echo.Say keeps a mutex locked in echo_say, and other
//     threads wait for it
//
// When a test fails, the nodes record their threads' stacks. Each stack comes
// with a `note` on what its thread was doing (common/runtime/stack.h). Each
// check_* function looks for one kind of problem. diagnosis_text tries them on
// every stack, the most telling check first, until PROBLEMS_MAX problems are
// printed. A check that explains the whole failure ends the search at once, by
// setting the count to PROBLEMS_MAX.
#include "grading/harness/trace/diagnosis.h"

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
    PROBLEMS_MAX = 2,
    OVERDUE_MS = 200, // a handler that keeps its deadline may be this late
    BLOCKED_MS = 500, // a longer wait for a mutex counts as blocked
    NS_PER_MS = 1000000,
};

struct diagnosis {
    const struct timeline *run; // run->story has the stacks
    const struct printer *p;    // supplies the nodes' names and the start time
    FILE *out;
    bool quotes; // whether source lines are quoted
    int count;   // the number of problems that are printed
    const struct story_stack *shown[2 * PROBLEMS_MAX]; // the printed stacks
    size_t shown_count;
};

// Prints "NODE: the thread NAME VERB in FUNCTION" followed by `rest`, and then
// the thread's stack. A thread that runs a handler is named by the method that
// it `handles`. To save space, only the first problem quotes source lines.
static void print_stack(struct diagnosis *d, const struct story_stack *thread,
                        const char *verb, const char *rest)
{
    struct source_stack stack;
    source_find(&stack, d->run->program, &thread->note);
    bool handles = thread->note.handles[0] != '\0';
    fprintf(d->out, "%s: the %s %s %s", print_node(d->p, thread->node),
            handles ? "handler of" : "thread",
            handles ? thread->note.handles : thread->note.name, verb);
    // `first` is the frame to blame, preferably the innermost one that the
    // student wrote. After a crash, its function is not named: the crash may be
    // in the course's code that it has called.
    if (stack.first < stack.count && !stack.has_crashed)
        fprintf(d->out, " in %s", stack.frames[stack.first].function);
    fprintf(d->out, "%s\n", rest);
    source_print(d->out, INDENT, &stack, d->quotes && d->count == 0);
    d->shown[d->shown_count++] = thread;
}

// Prints `what` and the source line of a code address, if that line is known.
static void print_place(const struct diagnosis *d, const char *what,
                        uint32_t place)
{
    struct symbol at = {.line = 0};
    if (d->run->program != NULL && place != 0)
        symbols_find(d->run->program, &place, 1, &at);
    if (at.line == 0)
        return;
    char *text = source_place(&at);
    fprintf(d->out, "%*s%s %s\n", INDENT, "", what, text);
    free(text);
    if (d->quotes)
        source_quote(d->out, INDENT, &at, 0);
}

// --- Threads ----------------------------------------------------------------

// Returns whether a thread with the same stack has been printed already.
static bool is_shown(const struct diagnosis *d,
                     const struct story_stack *thread)
{
    for (size_t i = 0; i < d->shown_count; i++)
        if (memcmp(d->shown[i]->note.frames, thread->note.frames,
                   sizeof thread->note.frames) == 0)
            return true;
    return false;
}

// Reports a mutex that a finished thread or handler has left locked. The
// runtime records that as a note with the holder STACK_ABANDONED. It explains
// the node's later waits, and any later misuse of that mutex.
static void check_abandoned(struct diagnosis *d,
                            const struct story_stack *thread)
{
    if (thread->note.holder != STACK_ABANDONED)
        return;
    struct source_stack stack;
    source_find(&stack, d->run->program, &thread->note);
    fprintf(d->out, "%s: %s\n", print_node(d->p, thread->node),
            thread->note.cause);
    source_print(d->out, INDENT, &stack, d->quotes);
    d->count = PROBLEMS_MAX;
}

// Returns whether the thread's trouble is with a mutex that was left locked. A
// mutex is recognized by `locked_at`, the code address where it was locked.
static bool is_about_abandoned(const struct story *story,
                               const struct story_stack *thread)
{
    for (size_t i = 0; i < story->stack_count; i++)
        if (story->stacks[i].node == thread->node &&
            story->stacks[i].note.holder == STACK_ABANDONED &&
            story->stacks[i].note.locked_at == thread->note.locked_at)
            return true;
    return false;
}

// Reports the fatal crash. A crash on a mutex that was left locked is only a
// consequence, so check_abandoned reports that instead.
static void check_crash(struct diagnosis *d, const struct story_stack *thread)
{
    if (thread != d->run->crash || is_about_abandoned(d->run->story, thread))
        return;
    const struct stack_note *note = &thread->note;
    const char *cause =
        note->cause[0] != '\0' ? note->cause : strsignal(note->signal);
    char *rest = xasprintf(" at %.0f ms: %s",
                           call_text_ms(d->p, thread->time_ns), cause);
    // The simulator ends a thread that loops endlessly with SIGVTALRM.
    print_stack(d, thread, note->signal == SIGVTALRM ? "spins" : "crashes",
                rest);
    free(rest);
    d->count = PROBLEMS_MAX;
}

// Returns whether the thread has waited long for a mutex. `holder` is the
// number of the thread that holds the awaited mutex, or 0 if there is none.
static bool is_blocked(const struct story_stack *thread)
{
    return thread->note.holder != 0 &&
           thread->time_ns / NS_PER_MS - thread->note.since_ms > BLOCKED_MS;
}

// Reports a long wait for a mutex. It shows the holder's stack if that was
// recorded, and otherwise the waiting thread's.
static void check_mutex(struct diagnosis *d, const struct story_stack *thread)
{
    const struct story *story = d->run->story;
    const struct story_stack *holder = NULL;
    for (size_t i = 0; i < story->stack_count; i++)
        if (story->stacks[i].node == thread->node &&
            story->stacks[i].note.thread == thread->note.holder)
            holder = &story->stacks[i];
    if (!is_blocked(thread) || is_shown(d, holder != NULL ? holder : thread))
        return;
    char *rest =
        xasprintf(", since %.0f ms",
                  call_text_ms(d->p, thread->note.since_ms * NS_PER_MS));
    if (holder != NULL)
        print_stack(d, holder, "keeps a mutex locked",
                    ", and other threads wait for it");
    else
        print_stack(d, thread, "waits for a mutex", rest);
    print_place(d, "the mutex was locked at", thread->note.locked_at);
    free(rest);
    d->count++;
}

static bool spins(const struct story_stack *thread)
{
    return strcmp(thread->note.waits_for, STACK_SPINS) == 0;
}

// Reports a thread that computes without end, if nothing else was found.
static void check_spin(struct diagnosis *d, const struct story_stack *thread)
{
    if (!spins(thread) || d->count > 0)
        return;
    print_stack(d, thread, "keeps computing", ", and waits for nothing");
    d->count++;
}

// Reports a handler that is still running well after its caller's deadline.
static void check_overdue(struct diagnosis *d, const struct story_stack *thread)
{
    long long late_ms = thread->time_ns / NS_PER_MS - thread->note.deadline_ms;
    if (thread->note.handles[0] == '\0' || late_ms < OVERDUE_MS ||
        is_blocked(thread) || is_shown(d, thread))
        return;
    bool waits = thread->note.waits_for[0] != '\0' && !spins(thread);
    char *verb = xasprintf("still %s%s", waits ? "waits for " : "is",
                           waits ? thread->note.waits_for : "");
    char *rest = xasprintf(", %lld ms after its caller's deadline", late_ms);
    print_stack(d, thread, verb, rest);
    free(rest);
    free(verb);
    d->count++;
}

// Reports a thread that holds a mutex while it waits, if nothing else was
// found. It may have slowed other threads down, even if none is waiting for the
// mutex now.
static void check_holder(struct diagnosis *d, const struct story_stack *thread)
{
    static const char *const long_waits[] = {
        STACK_WAITS_TIME, STACK_WAITS_REPLY, STACK_WAITS_CONDITION};
    bool waits = false;
    for (size_t i = 0; i < sizeof long_waits / sizeof *long_waits; i++)
        waits = waits || strcmp(thread->note.waits_for, long_waits[i]) == 0;
    // In a thread that does not wait for a mutex (holder is 0), locked_at
    // belongs to a mutex that the thread holds itself.
    if (!waits || thread->note.locked_at == 0 || thread->note.holder != 0 ||
        d->count > 0)
        return;
    bool quotes = d->quotes;
    d->quotes = false; // this may be harmless, so it gets few lines
    char *verb = xasprintf("holds a mutex while it waits for %s",
                           thread->note.waits_for);
    print_stack(d, thread, verb, "");
    print_place(d, "the mutex was locked at", thread->note.locked_at);
    free(verb);
    d->quotes = quotes;
    d->count++;
}

// --- Calls ------------------------------------------------------------------

// Reports a message that contains bytes of a released request or reply. A debug
// build overwrites those with POSTMORTEM_FREED (common/rpc/released.h), so this
// searches the nodes' events (the items with a `step`) for that text.
static void check_freed(struct diagnosis *d)
{
    for (size_t i = 0; i < d->run->item_count && d->count < PROBLEMS_MAX; i++) {
        const struct story_step *step = d->run->items[i].step;
        if (step == NULL || step->event->head.kind == TRACE_PRINT ||
            !slice_find(timeline_bytes(d->run, i), slice_text(POSTMORTEM_FREED),
                        NULL))
            continue;
        fprintf(d->out, "%s sends \"%s\" at %.0f ms: %s\n",
                print_node(d->p, step->node), POSTMORTEM_FREED,
                call_text_ms(d->p, step->event->time_ns),
                POSTMORTEM_FREED_CAUSE);
        char *text = call_text_message(d->run, d->p, i);
        fprintf(d->out, "%*sthe message: %s\n", INDENT, "", text);
        free(text);
        print_place(d, "  from", timeline_place(&d->run->items[i]));
        d->count = PROBLEMS_MAX;
    }
}

char *diagnosis_text(const struct timeline *run, const struct printer *p,
                     bool quotes)
{
    static void (*const checks[])(struct diagnosis *,
                                  const struct story_stack *) = {
        check_crash,   check_abandoned, check_mutex,
        check_overdue, check_spin,      check_holder};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    struct diagnosis d = {.run = run, .p = p, .out = out, .quotes = quotes};
    for (size_t check = 0; check < sizeof checks / sizeof *checks; check++)
        for (size_t i = 0; i < run->story->stack_count; i++)
            if (d.count < PROBLEMS_MAX)
                checks[check](&d, &run->story->stacks[i]);
    if (!timeline_has(run, FOCUS_PASSED))
        check_freed(&d);
    fclose(out);
    return text;
}

// A hint is a library's note that the lab's code has probably misused it. Each
// node keeps its hints with its counters, which outlive its process.
char *diagnosis_hints(const struct timeline *run)
{
    const struct hint_table *tables[FAULT_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < run->story->node_count; i++)
        if (run->story->nodes[i].counts != NULL)
            tables[count++] = count_hints(run->story->nodes[i].counts);
    return hint_lines(run->program, tables, count);
}
