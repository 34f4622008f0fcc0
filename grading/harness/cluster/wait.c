// wait.c - ticks, and waiting for what must or must not happen.
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/runtime/clock.h"
#include "common/runtime/world.h"
#include "grading/harness/check/finding.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/limit.h"
#include "grading/harness/cluster/cluster_private.h"

enum {
    TICK_MS = 25, // measured: nodes were never silent for 54 ms under load
    // The labs' SOON, for what must happen eventually. Shorter waits may
    // measure how long something takes.
    LONG_TICKS = 400,
    YOUNG_TICKS = 40, // a test's start says nothing about the machine
    SLOWDOWN_MAX = 5,
    TICK_MS_MAX = 60 * 1000,
};

int64_t cluster_tick_ms(void)
{
    if (world_is_simulated()) // no machine is slow there
        return TICK_MS;
    const char *text = getenv("LAB_TIME_SCALE");
    double scale = text != NULL ? strtod(text, NULL) : 1;
    if (scale <= 0)
        scale = 1;
    int64_t tick_ms = (int64_t)(TICK_MS * scale);
    return tick_ms > 0 ? tick_ms : 1;
}

int cluster_long_tick_ms(int ticks)
{
    int64_t tick_ms = ticks * cluster_tick_ms();
    return tick_ms < TICK_MS_MAX ? (int)tick_ms : TICK_MS_MAX;
}

// On the slow network, what took a tick may also have to wait for a call.
int cluster_ticks_allowed(const struct cluster *c, int ticks)
{
    if (!c->is_slow || ticks < LONG_TICKS)
        return ticks;
    return ticks * (1 + RULE_SLOW_TICKS);
}

int cluster_speed_limit(const struct cluster *c, int ticks)
{
    return c->is_slow && ticks < LONG_TICKS ? LONG_TICKS : ticks;
}

double cluster_slowdown(const struct cluster *c)
{
    int64_t all_ms = clock_now_ms() - c->started_ms;
    if (world_is_simulated() || all_ms < YOUNG_TICKS * cluster_tick_ms())
        return 1;
    double all_s = (double)all_ms / 1000;
    double rest_s = all_s - limit_waited_s();
    if (2 * rest_s >= all_s)
        return 1;
    return SLOWDOWN_MAX * rest_s > all_s ? all_s / rest_s : SLOWDOWN_MAX;
}

struct cluster_wait cluster_wait_begin(struct cluster *c, const char *condition,
                                       int ticks, const char *file, int line)
{
    cluster_here(file, line);
    atomic_fetch_add(&c->progress, 1);
    c->nap_ms = 1;
    c->polled = 0;
    c->awaited = NULL;
    focus_keep_methods();
    return (struct cluster_wait){
        .cluster = c,
        .condition = condition,
        .file = file,
        .line = line,
        .ticks = ticks,
        .until_ms = cluster_clock_ms(c) + ticks * cluster_tick_ms(),
    };
}

struct cluster_wait cluster_wait_for(struct cluster_wait w, const char *format,
                                     ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(w.words, sizeof w.words, format + 1, args); // behind the blank
    va_end(args);
    return w;
}

static const char *words_of(const struct cluster_wait *w)
{
    return w->words[0] != '\0' ? w->words : w->condition;
}

// The length of a tick is set before the first test starts. It knows nothing of
// load that comes later, such as that of the other tests.
bool cluster_wait_is_over(const struct cluster *c, int64_t begun_ms, int ticks)
{
    int64_t waited_ms = cluster_clock_ms(c) - begun_ms;
    int64_t length_ms = cluster_ticks_allowed(c, ticks) * cluster_tick_ms();
    if (waited_ms < length_ms || ticks < LONG_TICKS)
        return waited_ms >= length_ms;
    return (double)waited_ms >= cluster_slowdown(c) * (double)length_ms;
}

// A condition may read the nodes' state, or wait for clients.
[[noreturn]] static void fail_late(const struct cluster_wait *w, int ticks)
{
    struct cluster *c = w->cluster;
    char *polls = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&polls, &size);
    if (c->polled != 0)
        fprintf(out, "\nthe test polled the %s of", c->polled_method);
    for (int i = 0; i < c->count; i++)
        if ((c->polled >> i & 1) != 0)
            fprintf(out, " %s", c->members[i].name);
    fclose(out);
    if (c->awaited != NULL)
        member_focus_on_point(c->awaited);
    cluster_fail_waiting(c, "not within %d ticks: %s%s", ticks, words_of(w),
                         polls);
}

void cluster_wait_more(struct cluster_wait *w)
{
    cluster_here(w->file, w->line); // the condition may have been elsewhere
    int ticks = cluster_speed_limit(w->cluster, w->ticks);
    int64_t begun_ms = w->until_ms - w->ticks * cluster_tick_ms();
    if (cluster_wait_is_over(w->cluster, begun_ms, ticks))
        fail_late(w, cluster_ticks_allowed(w->cluster, ticks));
    cluster_step(w->cluster);
}

bool cluster_wait_not(struct cluster_wait *w, bool is_true)
{
    cluster_here(w->file, w->line);
    if (is_true)
        cluster_fail(w->cluster, "must not happen: %s", words_of(w));
    if (cluster_clock_ms(w->cluster) >= w->until_ms)
        return false;
    atomic_fetch_add(&w->cluster->progress, 1); // time is meant to pass
    cluster_step_toward(w->cluster, w->until_ms);
    return true;
}
