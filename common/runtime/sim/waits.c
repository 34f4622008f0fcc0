#include "common/runtime/sim/waits.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/output.h"
#include "common/runtime/report_tags.h"
#include "common/runtime/sim/fatal.h"
#include "common/runtime/sim/places.h"
#include "common/runtime/sim/record.h"
#include "common/runtime/sim/sim.h"

enum {
    EXPLAINS_MAX = 8,
    THREADS_MAX = 128, // in the picture
    OTHERS_MAX = 5,    // that are named
    NS_PER_MS = 1000000,
};

static struct {
    const char *what;
    size_t (*explain)(const struct thread *t, struct wait_cause *out,
                      size_t max);
} explains[EXPLAINS_MAX];

void sim_explain(const char *what,
                 size_t (*explain)(const struct thread *t,
                                   struct wait_cause *out, size_t max))
{
    for (int i = 0; i < EXPLAINS_MAX; i++) {
        if (explains[i].what != NULL && explains[i].what != what)
            continue;
        explains[i].what = what;
        explains[i].explain = explain;
        return;
    }
}

static size_t causes_of(const struct thread *t, struct wait_cause *out)
{
    if (t->state != THREAD_WAITING)
        return 0;
    for (int i = 0; i < EXPLAINS_MAX && explains[i].what != NULL; i++)
        if (explains[i].what == t->what)
            return explains[i].explain(t, out, WAIT_CAUSES_MAX);
    return 0;
}

const char *sim_thread_text(const struct thread *t)
{
    // "s1/pinger.wait" without its end, if it ever called the runtime.
    static char names[4][96];
    static int turn;
    char *name = names[turn++ % 4];
    char number[16] = "";
    if (t->number > 1)
        snprintf(number, sizeof number, "%d", t->number);
    snprintf(name, sizeof names[0], "%s/%s%s", t->node->name, t->name, number);
    return name;
}

void sim_print_place(const char *what, const struct thread *t,
                     const void *where)
{
    dprintf(2, "%s at %s by %s\n", what, place_text(where), sim_thread_text(t));
}

// --- The circle -------------------------------------------------------------

// Is there a way from `t` to `goal`? Then *path holds it, from its end.
static bool find_way(const struct thread *t, const struct thread *goal,
                     const struct thread **path, size_t *size)
{
    struct wait_cause causes[WAIT_CAUSES_MAX];
    if (*size == THREADS_MAX)
        return false;
    for (size_t i = 0; i < *size; i++)
        if (path[i] == t)
            return false; // another circle, which `goal` is not in
    path[(*size)++] = t;
    size_t count = causes_of(t, causes);
    for (size_t i = 0; i < count; i++)
        if (causes[i].thread != NULL &&
            (causes[i].thread == goal ||
             find_way(causes[i].thread, goal, path, size)))
            return true;
    (*size)--;
    return false;
}

static bool print_circle(FILE *out)
{
    const struct thread *path[THREADS_MAX];
    for (const struct thread *t = sim_threads(); t != NULL; t = t->next) {
        size_t size = 0;
        if (!find_way(t, t, path, &size))
            continue;
        fprintf(out, "a circle:");
        for (size_t i = 0; i < size; i++)
            fprintf(out, " %s ->", sim_thread_text(path[i]));
        fprintf(out, " %s\n", sim_thread_text(t));
        return true;
    }
    return false;
}

// --- Locks ------------------------------------------------------------------

static bool wants_lock(const struct thread *t)
{
    return t->state == THREAD_WAITING &&
           strcmp(t->what, STACK_WAITS_MUTEX) == 0;
}

static bool is_first_for_its_lock(const struct thread *t)
{
    for (const struct thread *o = sim_threads(); o != t; o = o->next)
        if (wants_lock(o) && o->channel == t->channel)
            return false;
    return true;
}

static void print_holder(FILE *out, const struct thread *holder)
{
    struct wait_cause causes[WAIT_CAUSES_MAX];
    size_t count = causes_of(holder, causes);
    if (holder->state == THREAD_WAITING)
        fprintf(out, ", which waits for %s since %" PRId64 " ms", holder->what,
                (holder->since_ns - SIM_START_NS) / NS_PER_MS);
    for (size_t i = 0; i < count; i++)
        fprintf(out, "%s %s%s%s", i == 0 ? ":" : ",", causes[i].words,
                causes[i].thread != NULL ? " " : "",
                causes[i].thread != NULL ? sim_thread_text(causes[i].thread)
                                         : "");
    fputc('\n', out);
}

// Each mutex that threads wait for, and what its holder does meanwhile: most
// often that is the reason for all the rest.
static void print_locks(FILE *out)
{
    for (const struct thread *t = sim_threads(); t != NULL; t = t->next) {
        struct wait_cause cause[WAIT_CAUSES_MAX];
        if (!wants_lock(t) || !is_first_for_its_lock(t) ||
            causes_of(t, cause) == 0)
            continue;
        int count = 0;
        for (const struct thread *o = t; o != NULL; o = o->next)
            count += wants_lock(o) && o->channel == t->channel;
        fprintf(out, "%d thread%s for a mutex %s %s", count,
                count > 1 ? "s wait" : " waits", cause[0].words,
                sim_thread_text(cause[0].thread));
        print_holder(out, cause[0].thread);
    }
}

// --- The list ---------------------------------------------------------------

// Threads in the order in which they are shown.
struct picture {
    const struct thread *shown[THREADS_MAX];
    size_t count;
    bool is_of_test; // the test's own calls wait for these threads
};

static bool waits_for(const struct thread *t, const char *what)
{
    return t->state == THREAD_WAITING && strcmp(t->what, what) == 0;
}

// Threads that wait for requests do what they should, and so do those that wait
// for time outside of a handler.
static bool is_idle(const struct thread *t)
{
    return waits_for(t, STACK_WAITS_REQUEST) ||
           (waits_for(t, STACK_WAITS_TIME) && t->task.method == NULL);
}

static bool is_asking(const struct thread *t)
{
    return t == sim_thread() && t->state == THREAD_READY;
}

// Adds the thread, and those that it waits for. Which thread will signal a
// condition is not known: those of the same node that wait for others might.
static void follow(struct picture *p, const struct thread *t)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->shown[i] == t)
            return;
    if (p->count == THREADS_MAX || is_asking(t))
        return;
    p->shown[p->count++] = t;
    struct wait_cause causes[WAIT_CAUSES_MAX];
    size_t count = causes_of(t, causes);
    for (size_t i = 0; i < count; i++)
        if (causes[i].thread != NULL)
            follow(p, causes[i].thread);
    if (!waits_for(t, STACK_WAITS_CONDITION) || t->node->number == 0)
        return;
    for (const struct thread *o = sim_threads(); o != NULL; o = o->next)
        if (o->node == t->node &&
            (waits_for(o, STACK_WAITS_REPLY) || wants_lock(o)))
            follow(p, o);
}

// The test's own calls, and what they wait for; if there are none, handlers and
// the threads that wait for another one. `all`: all that do not go on.
static void choose(struct picture *p, bool all)
{
    for (const struct thread *t = sim_threads(); t != NULL && !all; t = t->next)
        if (t->node->number == 0 && waits_for(t, STACK_WAITS_REPLY))
            follow(p, t);
    p->is_of_test = p->count > 0;
    if (p->is_of_test)
        return;
    for (const struct thread *t = sim_threads(); t != NULL; t = t->next)
        if (!is_idle(t) && !is_asking(t) && p->count < THREADS_MAX &&
            (all || (!t->node->paused && t->state != THREAD_DONE &&
                     (t->task.method != NULL ||
                      !waits_for(t, STACK_WAITS_CONDITION)))))
            p->shown[p->count++] = t;
}

// The test's own threads only lead to those of the nodes, if there are any.
static void leave_out_test(struct picture *p)
{
    size_t kept = 0;
    for (size_t i = 0; i < p->count; i++)
        if (p->shown[i]->node->number != 0)
            p->shown[kept++] = p->shown[i];
    if (kept > 0)
        p->count = kept;
}

static bool waits_for_thread(const struct thread *t)
{
    struct wait_cause causes[WAIT_CAUSES_MAX];
    size_t count = causes_of(t, causes);
    for (size_t i = 0; i < count; i++)
        if (causes[i].thread != NULL)
            return true;
    return false;
}

// A thread that serves no request, such as one that pings, may just happen to
// be waiting.
static bool is_awaited(const struct picture *p, const struct thread *t)
{
    return p->is_of_test || t->task.method != NULL;
}

// The threads that others wait for come first: a screen may have room for one.
static void put_ends_first(struct picture *p)
{
    const struct picture old = *p;
    p->count = 0;
    for (int awaited = 1; awaited >= 0; awaited--)
        for (int follows = 0; follows < 2; follows++)
            for (size_t i = 0; i < old.count; i++)
                if (is_awaited(p, old.shown[i]) == awaited &&
                    waits_for_thread(old.shown[i]) == follows)
                    p->shown[p->count++] = old.shown[i];
}

static void print_thread(FILE *out, const struct thread *t, const char *place)
{
    fprintf(out, "  %s ", sim_thread_text(t));
    if (t->state == THREAD_WAITING)
        fprintf(out, "waits for %s since %" PRId64 " ms", t->what,
                (t->since_ns - SIM_START_NS) / NS_PER_MS);
    else if (t->state == THREAD_DONE)
        fprintf(out, "is done, but not joined");
    else
        fprintf(out, t->node->paused ? "is paused" : "is ready");
    fprintf(out, ", at %s\n", place);
    struct wait_cause causes[WAIT_CAUSES_MAX];
    size_t count = causes_of(t, causes);
    for (size_t i = 0; i < count; i++)
        fprintf(out, "      %s%s%s\n", causes[i].words,
                causes[i].thread != NULL ? " " : "",
                causes[i].thread != NULL ? sim_thread_text(causes[i].thread)
                                         : "");
}

// Threads that wait in the same way at the same place, such as a pool's, are
// told of with the first of them: names the others, and takes them out of
// `shown`.
static void print_others(FILE *out, const struct thread **shown, char **places,
                         size_t i, size_t count)
{
    size_t others = 0;
    for (size_t k = i + 1; k < count; k++) {
        const struct thread *t = shown[k];
        if (t == NULL || t->state != THREAD_WAITING ||
            (wants_lock(t) && t->channel != shown[i]->channel) ||
            t->what != shown[i]->what || strcmp(places[k], places[i]) != 0 ||
            (t->deadline.place != 0) != (shown[i]->deadline.place != 0))
            continue;
        if (others++ < OTHERS_MAX)
            fprintf(out, "%s%s", others == 1 ? "      so do " : ", ",
                    sim_thread_text(t));
        shown[k] = NULL;
    }
    if (others > OTHERS_MAX)
        fprintf(out, " and %zu more", others - OTHERS_MAX);
    fputs(others > 0 ? "\n" : "", out);
}

// The innermost frame is often in given code, and the mistake in a caller.
static void print_callers(FILE *out, const struct thread *t)
{
    if (t->state != THREAD_WAITING || t->node->code.begin == NULL)
        return;
    uint32_t offsets[STACK_FRAMES];
    const void *where[STACK_FRAMES];
    char *places[STACK_FRAMES];
    size_t count = sim_stack_walk(t, t->frame, offsets, STACK_FRAMES);
    if (count < 2)
        return;
    for (size_t i = 1; i < count; i++)
        where[i - 1] = t->node->code.begin + offsets[i];
    places_find(where, count - 1, places);
    for (size_t i = 0; i < count - 1; i++) {
        fprintf(out, REPORT_TAG_CALLER "%s\n", places[i]);
        free(places[i]);
    }
}

// With `has_lead`, the first thread is the one that the others wait for.
static void print_picture(FILE *out, struct picture *p, bool has_lead)
{
    const void *where[THREADS_MAX];
    char *places[THREADS_MAX];
    for (size_t i = 0; i < p->count; i++) {
        const struct thread *t = p->shown[i];
        uint32_t offset = 0;
        if (t->state == THREAD_WAITING && t->node->code.begin != NULL)
            sim_stack_walk(t, t->frame, &offset, 1);
        where[i] = offset != 0 ? t->node->code.begin + offset : t->where;
    }
    places_find(where, p->count, places);
    for (size_t i = 0; i < p->count; i++) {
        const struct thread *t = p->shown[i];
        if (t == NULL)
            continue;
        print_thread(out, t, places[i]);
        if (has_lead && i == 0 && is_awaited(p, t))
            print_callers(out, t);
        if (t->what != NULL && strcmp(t->what, STACK_WAITS_REPLY) != 0)
            print_others(out, p->shown, places, i, p->count);
    }
    for (size_t i = 0; i < p->count; i++)
        free(places[i]);
}

void sim_print_waits(FILE *out, bool all)
{
    struct picture p = {.count = 0};
    choose(&p, all);
    if (!all) {
        leave_out_test(&p);
        put_ends_first(&p);
    }
    if (!all && p.count == 0)
        return;
    fprintf(out, "who waits for what, at %" PRId64 " ms of simulated time:\n",
            (sim_now_ns() - SIM_START_NS) / NS_PER_MS);
    print_circle(out);
    print_locks(out);
    print_picture(out, &p, !all);
    if (p.count == 0)
        fprintf(out, "  no thread waits for another one\n");
}

void sim_dead_lock(void)
{
    fflush(stdout);
    fprintf(output_reports(),
            REPORT_TAG_DEADLOCK "no thread can run, now or later\n");
    sim_print_waits(output_reports(), true);
    fatal_end();
}
