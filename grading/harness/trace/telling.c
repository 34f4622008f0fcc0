#include "grading/harness/trace/telling.h"

#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/trace/evidence.h"
#include "grading/harness/trace/relevance.h"
#include "grading/harness/trace/streams.h"

// What a call has to do with the failed check; the closest comes first. A call
// is *troubled* if it is lost, late, refused or unanswered. The *subject* is
// the check's keys, values, slots or counted method, and what a server does
// while it handles a cited operation.
enum bearing {
    FAILED_ATTEMPT,   // the last one of the operation that has failed
    TROUBLED_ATTEMPT, // of any cited operation; it has reached its server
    TROUBLED_SUBJECT,
    SERVERS_SUBJECT, // between servers
    NEAR_SUBJECT,    // other attempts, and what clients did with the subject
    TROUBLED,        // or a node's last call before it crashed
    EVENTFUL,
    NOTABLE_ROUTINE =
        EVENTFUL + 2,       // troubled, or of the failed attempt's server
    ROUTINE = EVENTFUL + 4, // polls, and servers' calls about other keys
    UNRELATED,              // never shown
};

enum {
    REPEAT_COST = 2, // in steps of bearing, for each earlier pick of its sort
    COST_MAX = ROUTINE + 1,
};

// An operation that the verdict cites.
struct cited {
    const struct subject *op;
    const struct scene_call *last; // its last attempt
    size_t attempts;
    bool has_failed; // the check is about its result
};

struct method {
    const char *name;
    long polls;       // calls that repeat the previous one, less the others
    bool has_subject; // so its other calls are about something else
};

struct candidate {
    uint64_t key;
    struct telling_series series;
    const struct cited *cited; // of which it has attempts, or NULL
    enum bearing bearing;
    uint64_t sort;
    size_t latest; // the last item at which one of its calls took effect
    int cost;
    UT_hash_handle hh;
};

struct search {
    const struct scene *s;
    struct streams streams;
    int64_t begin_ns; // of the first cited operation
    int64_t end_ns;
    struct evidence keys;
    struct evidence subject;
    struct cited cited[FOCUS_MAX];
    size_t cited_count;
    struct method *methods; // owned
    size_t method_count;
    bool *
        is_repeated; // by call: its caller repeats it with equal replies; owned
    struct candidate *all; // owned
    size_t count;
};

static bool is_client(const struct scene *s, const struct scene_call *c)
{
    return (unsigned)c->source < FAULT_NODES_MAX && s->is_client[c->source];
}

static bool is_same_service(const char *method, const char *other)
{
    return strncmp(method, other, strcspn(method, ".") + 1) == 0;
}

// --- Cited operations -------------------------------------------------------

// An operation also has other calls, such as those that look for its server.
// Returns its last call with a key of the focus, or else its last one; NULL if
// the record has none.
static const struct scene_call *last_attempt(const struct search *x,
                                             const struct subject *op)
{
    const struct scene_call *last = NULL;
    for (size_t i = x->s->call_count; i-- > 0;) {
        const struct scene_call *c = &x->s->calls[i];
        if (!scene_is_of_operation(x->s, c, op))
            continue;
        if (evidence_has(&x->keys, x->s->items[c->send].step->event))
            return c;
        last = last != NULL ? last : c;
    }
    return last;
}

static bool is_attempt(const struct scene *s, const struct scene_call *c,
                       const struct cited *of)
{
    return c->method == of->last->method && c <= of->last &&
           scene_is_of_operation(s, c, of->op);
}

static size_t count_attempts(const struct scene *s, const struct cited *of)
{
    const struct story_node *client =
        &s->story->nodes[s->items[of->last->send].step->node];
    if (client->gone > 0 && client->events[0].time_ns >= of->op->from_ns)
        return 0;
    size_t count = 0;
    for (const struct scene_call *c = s->calls; c <= of->last; c++)
        count += is_attempt(s, c, of);
    return count;
}

// A wait that has timed out was not for an operation that has a result.
static void cite(struct search *x, const struct subject *op)
{
    const struct scene_call *last = last_attempt(x, op);
    if (last == NULL || (x->s->has_waited && op->until_ns != INT64_MAX &&
                         streams_is_well(&x->streams, last)))
        return;
    struct cited *cited = &x->cited[x->cited_count++];
    *cited = (struct cited){
        .op = op, .last = last, .has_failed = x->cited_count == 1};
    cited->attempts = count_attempts(x->s, cited);
    if (op->from_ns < x->begin_ns)
        x->begin_ns = op->from_ns;
}

static void find_cited(struct search *x)
{
    static const enum focus_kind kinds[] = {FOCUS_RERUN, FOCUS_OPERATION};
    const struct focus *f = &x->s->focus;
    for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++)
        for (size_t i = 0; i < f->count; i++)
            if (f->all[i].kind == kinds[k])
                cite(x, &f->all[i]);
}

static const struct cited *cited_of(const struct search *x,
                                    const struct scene_call *c)
{
    for (size_t i = 0; i < x->cited_count; i++)
        if (is_attempt(x->s, c, &x->cited[i]))
            return &x->cited[i];
    return NULL;
}

// Has the server of `request` made `c` while it handled that?
static bool is_made_during(const struct scene_call *c,
                           const struct scene_call *request)
{
    size_t reply = scene_reply(request);
    return c->source == request->target && c->send != SCENE_NONE &&
           c->send > request->ran && c->send < reply;
}

static bool has_calls_during(const struct scene *s,
                             const struct scene_call *request)
{
    const struct scene_call *end = s->calls + s->call_count;
    for (const struct scene_call *c = request + 1; c < end; c++) {
        if (c->send != SCENE_NONE && c->send > scene_reply(request))
            break;
        if (is_made_during(c, request))
            return true;
    }
    return false;
}

static bool is_handled(const struct scene_call *c)
{
    return c->send != SCENE_NONE && c->ran != SCENE_NONE &&
           c->reply != SCENE_NONE;
}

static bool is_answered_alone(const struct scene *s, const struct scene_call *c)
{
    if (!is_handled(c) || has_calls_during(s, c))
        return false;
    const char *method = scene_method(s, c->send);
    for (const struct scene_call *o = c; o-- > s->calls;)
        if (is_handled(o) && o->target == c->target &&
            is_same_service(scene_method(s, o->send), method))
            return has_calls_during(s, o);
    return false;
}

// --- A call's bearing -------------------------------------------------------

static struct method *method_of(struct search *x, const struct scene_call *c)
{
    const char *name = scene_method(x->s, c->send);
    for (size_t i = 0; i < x->method_count; i++)
        if (strcmp(x->methods[i].name, name) == 0)
            return &x->methods[i];
    x->methods =
        xrealloc(x->methods, (x->method_count + 1) * sizeof *x->methods);
    x->methods[x->method_count] = (struct method){.name = name};
    return &x->methods[x->method_count++];
}

static bool service_has_subject(const struct search *x, const char *method)
{
    for (size_t i = 0; i < x->method_count; i++)
        if (x->methods[i].has_subject &&
            is_same_service(x->methods[i].name, method))
            return true;
    return false;
}

static bool is_late(const struct scene_call *c)
{
    return c->ran != SCENE_NONE && c->ran != c->arrived;
}

static bool is_troubled(const struct search *x, const struct scene_call *c)
{
    return c->lost != SCENE_NONE || c->lost_reply != SCENE_NONE || is_late(c) ||
           !streams_is_well(&x->streams, c) || chosen_delays(x->s, c);
}

static bool is_counted(const struct search *x, const struct scene_call *c)
{
    const struct focus *f = &x->s->focus;
    return focus_find(f, FOCUS_METHOD, scene_method(x->s, c->send)) != NULL ||
           focus_find(f, FOCUS_METHOD, "") != NULL;
}

static bool is_poll(struct search *x, const struct scene_call *c)
{
    return method_of(x, c)->polls > 0 ||
           (x->is_repeated[c->first - x->s->calls] && !is_troubled(x, c));
}

static bool is_by_failed_server(const struct search *x,
                                const struct scene_call *c)
{
    return x->cited_count > 0 && c->source == x->cited[0].last->target;
}

// A server's other threads go on polling meanwhile.
static bool serves_failed_attempt(struct search *x, const struct scene_call *c)
{
    return x->cited_count > 0 && is_made_during(c, x->cited[0].last) &&
           !is_poll(x, c);
}

static bool is_last_before_crash(const struct scene *s,
                                 const struct scene_call *c)
{
    for (const struct fate *f = s->fates; f < s->fates + s->fate_count; f++) {
        if (f->kind != BAND_DEAD || f->node != c->source || f->first < c->send)
            continue;
        const struct scene_call *next = c + 1;
        while (next < s->calls + s->call_count && next->source != c->source)
            next++;
        if (next == s->calls + s->call_count || next->send > f->first)
            return true;
    }
    return false;
}

static enum bearing bearing_of_attempt(const struct search *x,
                                       const struct scene_call *c,
                                       const struct cited *of)
{
    if (c == of->last && of->has_failed)
        return FAILED_ATTEMPT;
    if (c->arrived == SCENE_NONE)
        return c == of->last ? NEAR_SUBJECT : TROUBLED;
    bool is_retry = c == of->last && of->attempts != 1;
    return is_troubled(x, c) || is_retry ? TROUBLED_ATTEMPT : NEAR_SUBJECT;
}

static enum bearing bearing_of(struct search *x, const struct scene_call *c)
{
    const struct scene *s = x->s;
    bool troubled = is_troubled(x, c);
    bool by_client = is_client(s, c);
    bool is_subject = evidence_concerns(&x->subject, s, c);
    const struct method *method = method_of(x, c);
    if (chosen_delays(s, c))
        return TROUBLED_SUBJECT;
    if (is_subject && by_client)
        return NEAR_SUBJECT;
    if (is_subject || is_counted(x, c))
        return troubled ? TROUBLED_SUBJECT : SERVERS_SUBJECT;
    bool has_subject = method->has_subject;
    if (serves_failed_attempt(x, c) && (troubled || !has_subject))
        return troubled ? TROUBLED_SUBJECT : SERVERS_SUBJECT;
    if (evidence_concerns(&x->keys, s, c) && !by_client)
        return scene_sent_ns(s, c) >= x->begin_ns ? NEAR_SUBJECT : EVENTFUL;
    if (by_client && service_has_subject(x, method->name))
        return UNRELATED;
    if (is_poll(x, c) || has_subject)
        return troubled || (!has_subject && is_by_failed_server(x, c))
                   ? NOTABLE_ROUTINE
                   : ROUTINE;
    return troubled || is_last_before_crash(s, c) ? TROUBLED : EVENTFUL;
}

// --- Series -----------------------------------------------------------------

static bool is_in_chain(const struct scene *s, const struct scene_call *c)
{
    for (const struct scene_link *l = s->links; l < s->links + s->link_count;
         l++)
        if (c->source == l->last->source && c->target == l->last->target &&
            c->method == l->last->method && c >= l->first &&
            scene_is_same_message(s, c->send, l->last->send) &&
            (c == l->last ||
             scene_is_same_message(s, scene_reply(c), scene_reply(l->last))))
            return true;
    return false;
}

// Has nothing become of the call yet?
static bool has_just_begun(const struct search *x, const struct scene_call *c)
{
    bool is_cut_short = x->s->crash != NULL && c->ran != SCENE_NONE;
    return c->end == SCENE_NONE && scene_reply(c) == SCENE_NONE &&
           !is_cut_short && !is_troubled(x, c);
}

static uint64_t hash_message(const struct scene *s, size_t item)
{
    if (item == SCENE_NONE)
        return 0;
    const struct trace_event *e = s->items[item].step->event;
    return random_mix(random_hash(e->bytes, e->kept), e->head.length);
}

// Equal for calls whose outcomes read the same, except for their times.
static uint64_t hash_outcome(const struct scene *s, const struct scene_call *c)
{
    if (scene_is_answered(s, c))
        return random_mix(hash_message(s, c->end), scene_is_slow(s, c));
    const size_t items[] = {c->lost, c->arrived, c->ran, c->lost_reply, c->end};
    uint64_t hash = hash_message(s, scene_reply(c));
    for (size_t i = 0; i < sizeof items / sizeof *items; i++)
        if (items[i] != SCENE_NONE)
            hash = random_mix(hash + i, scene_kind(&s->items[items[i]]));
    if (is_late(c))
        hash = random_mix(hash, c->ran);
    if (c->end == SCENE_NONE)
        return hash;
    return random_mix(hash, s->items[c->end].step->event->head.reason);
}

static struct candidate *candidate_of(struct search *x,
                                      struct candidate **table,
                                      const struct scene_call *c)
{
    const struct cited *cited = cited_of(x, c);
    uint64_t method = (uint64_t)(method_of(x, c) - x->methods);
    uint64_t sort = cited != NULL ? random_mix(1, (uint64_t)(cited - x->cited))
                                  : random_mix(2 + is_troubled(x, c), method);
    uint64_t key = random_mix(sort, (uint64_t)c->source);
    key = random_mix(key, hash_message(x->s, c->send));
    key = random_mix(key, hash_outcome(x->s, c));
    key = random_mix(key, c->target < 0); // such a call is in no `targets`
    if (cited != NULL && c == cited->last)
        key = random_mix(key, c->send);
    struct candidate *found = NULL;
    HASH_FIND(hh, *table, &key, sizeof key, found);
    if (found != NULL)
        return found;
    found = &x->all[x->count++];
    *found = (struct candidate){.key = key,
                                .series.first = c,
                                .cited = cited,
                                .bearing = UNRELATED,
                                .sort = sort};
    HASH_ADD(hh, *table, key, sizeof key, found);
    return found;
}

static void add_call(struct search *x, struct candidate *to,
                     const struct scene_call *c)
{
    enum bearing bearing = to->cited != NULL
                               ? bearing_of_attempt(x, c, to->cited)
                               : bearing_of(x, c);
    if (bearing < to->bearing)
        to->bearing = bearing;
    // A caller that has its quorum does not read the other replies.
    bool is_unread = c->end == SCENE_NONE && !is_troubled(x, c);
    to->cost =
        (int)to->bearing + (is_unread && to->cited == NULL ? REPEAT_COST : 0);
    // A late request may have been sent long before it took effect.
    size_t effect = c->reply != SCENE_NONE ? c->reply : c->send;
    if (effect > to->latest && x->s->items[effect].time_ns <= x->end_ns)
        to->latest = effect;
    to->series.last = c;
    to->series.count++;
    if ((unsigned)c->target < FAULT_NODES_MAX)
        to->series.targets |= UINT64_C(1) << c->target;
}

static void find_candidates(struct search *x)
{
    const struct scene *s = x->s;
    const struct scene_call *end = s->calls + s->call_count;
    for (const struct scene_call *c = s->calls; c < end; c++) {
        if (c->send == SCENE_NONE)
            continue;
        struct method *method = method_of(x, c);
        method->polls += c->same > 0 ? 1 : -1;
        x->is_repeated[c->first - s->calls] = c->same > 0;
        method->has_subject |= evidence_concerns(&x->subject, s, c);
    }
    const char *log = matters_find_log_beneath(s);
    struct candidate *table = NULL;
    for (const struct scene_call *c = s->calls; c < end; c++)
        if (c->send != SCENE_NONE && scene_sent_ns(s, c) <= x->end_ns &&
            !matters_is_of_service(s, c->send, log) && !is_in_chain(s, c) &&
            !has_just_begun(x, c))
            add_call(x, candidate_of(x, &table, c), c);
    HASH_CLEAR(hh, table);
}

// --- Ranks ------------------------------------------------------------------

static bool is_better(const struct candidate *a, const struct candidate *b)
{
    if (b == NULL)
        return true;
    if (a->cost != b->cost)
        return a->cost < b->cost;
    if (a->bearing != b->bearing)
        return a->bearing < b->bearing;
    return a->latest > b->latest;
}

// Another attempt, or the same method from another caller, still says much.
static int repeat_cost(const struct candidate *c,
                       const struct candidate *picked)
{
    bool is_alike = c->cited == NULL &&
                    c->series.first->source == picked->series.first->source;
    return is_alike ? REPEAT_COST : 1;
}

// Gives the best candidate this rank. False: none is worth showing.
static bool pick(struct search *x, int rank)
{
    struct candidate *best = NULL;
    for (struct candidate *c = x->all; c < x->all + x->count; c++)
        if (c->series.rank == 0 && c->bearing != UNRELATED &&
            c->cost <= COST_MAX && is_better(c, best))
            best = c;
    if (best == NULL)
        return false;
    best->series.rank = rank;
    for (struct candidate *c = x->all; c < x->all + x->count; c++)
        if (c->sort == best->sort && c->series.rank == 0)
            c->cost += repeat_cost(c, best);
    return true;
}

static struct telling_series describe(const struct search *x,
                                      const struct candidate *c)
{
    struct telling_series series = c->series;
    series.is_central =
        c->bearing <= SERVERS_SUBJECT && !is_counted(x, series.first);
    series.is_minor = c->cost >= EVENTFUL;
    series.op = c->cited != NULL ? c->cited->op : NULL;
    if (c->cited != NULL && c->cited->last == series.last) {
        series.attempts = c->cited->attempts;
        series.is_answered_alone = is_answered_alone(x->s, series.last);
    }
    return series;
}

void telling_find(struct telling *t, const struct scene *s)
{
    const struct subject *end = focus_find(&s->focus, FOCUS_END, NULL);
    struct search x = {.s = s,
                       .begin_ns = INT64_MAX,
                       .end_ns = end != NULL ? end->until_ns : INT64_MAX,
                       .is_repeated = xcalloc(s->call_count + 1, sizeof(bool)),
                       .all = xcalloc(s->call_count + 1, sizeof *x.all)};
    streams_init(&x.streams, s);
    evidence_read_keys(&x.keys, &s->focus);
    evidence_find(&x.subject, s, s->count);
    find_cited(&x);
    find_candidates(&x);
    for (int rank = 1; rank <= TELLING_MAX && pick(&x, rank); rank++)
        continue;
    t->count = 0;
    for (const struct candidate *c = x.all; c < x.all + x.count; c++)
        if (c->series.rank > 0)
            t->all[t->count++] = describe(&x, c);
    streams_release(&x.streams);
    free(x.methods);
    free(x.is_repeated);
    free(x.all);
}
