// answers.c - each client gets answers within the promised time.
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    ANSWERS = 4, // that each client must get in a phase
};

// What one client, or all work without clients, has been answered.
struct waiter {
    const char *client;
    uint64_t answered;
    int64_t since_ms; // of its last answer
    int missing;      // answers
};

static size_t list_waiters(const struct swarm *s, struct waiter *waiters)
{
    size_t count = 0;
    for (EACH_NODE(i, s->clients))
        waiters[count++].client = name_of(s, i);
    if (count == 0)
        waiters[count++].client = NULL;
    for (struct waiter *w = waiters; w < waiters + count; w++) {
        w->answered = s->work.answered(s->work.arg, w->client);
        w->since_ms = cluster_clock_ms(s->c);
        w->missing = ANSWERS;
    }
    return count;
}

uint64_t swarm_answered(const struct swarm *s)
{
    struct waiter waiters[NAMES_MAX];
    size_t count = list_waiters(s, waiters);
    uint64_t all = 0;
    for (size_t i = 0; i < count; i++)
        all += waiters[i].answered;
    return all;
}

void answers_fail(struct swarm *s, const char *client, const char *text)
{
    if (s->work.judge != NULL)
        s->work.judge(s->work.arg);
    char *faults = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&faults, &size);
    for (size_t i = 0; i < s->fault_count; i++)
        fprintf(out, "\nthis fault lasts: %s", s->faults[i].words);
    if (s->gone != 0)
        fprintf(out, "\nfailed permanently: %s", nodes_names(s, s->gone).text);
    if (s->far_ticks > 0)
        fprintf(out, "\neach call between two groups takes %d ticks",
                s->far_ticks);
    if (s->tick_bytes > 0)
        fprintf(out, "\neach node receives at most %d KiB in a tick",
                s->tick_bytes >> 10);
    fclose(out);
    focus_reset();
    int64_t span_ns = s->promise->answer_ticks * cluster_tick_ms() * 1000000;
    if (client != NULL)
        focus_add_span(focus_now(), FOCUS_NODE, slice_text(client),
                       clock_now_ns() - span_ns, 0);
    cluster_fail_waiting(s->c, "%s%s", text, faults);
}

// Owned.
static char *describe_silence(struct swarm *s, const char *client)
{
    int ticks = s->promise->answer_ticks;
    if (client == NULL)
        return xasprintf("no work was finished for %d ticks, although enough "
                         "nodes are healthy: %s",
                         ticks, s->healthy_names.text);
    uint64_t pins = s->pins[cluster_member(s->c, client)->number];
    if (pins != 0)
        return xasprintf(
            "%s got no answer for %d ticks through %s, after all faults had "
            "ended\nit could call no other server of that group",
            client, ticks, nodes_names(s, pins).text);
    return xasprintf("%s got no answer for %d ticks, although enough servers "
                     "are healthy: %s",
                     client, ticks, s->healthy_names.text);
}

// Returns whether the client still misses answers.
static bool look_at(struct swarm *s, struct waiter *w)
{
    uint64_t answered = s->work.answered(s->work.arg, w->client);
    // A client that the generator plays may rest long between its operations.
    int ticks = s->promise->answer_ticks + 2 * s->period;
    if (answered > w->answered) {
        w->missing--;
        w->answered = answered;
        w->since_ms = cluster_clock_ms(s->c);
    } else if (cluster_wait_is_over(s->c, w->since_ms, ticks)) {
        answers_fail(s, w->client, describe_silence(s, w->client));
    }
    return w->missing > 0;
}

void swarm_expect_answers(struct swarm *s)
{
    struct waiter waiters[NAMES_MAX];
    size_t count = list_waiters(s, waiters);
    bool waits = true;
    s->has_habits = false;
    while (waits && !swarm_is_done(s)) { // ends: in time, or the test fails
        ticks_pass_one(s);
        waits = false;
        for (size_t i = 0; i < count; i++)
            waits = look_at(s, &waiters[i]) || waits;
    }
}
