#include "grading/harness/trace/relevance.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/trace/chain.h"
#include "grading/harness/trace/evidence.h"
#include "grading/harness/trace/node_faults.h"

enum {
    MATTERS_MAX = 120,   // soft limit on relevant items
    BACKGROUND_MAX = 40, // soft limit on background items
    EACH_MAX = 128,      // limit on items per sort
    RARE_MAX = 8,        // lost or late messages are shown up to this count
    MEANWHILE_MAX = 6,   // limit on a node's calls shown during a request
    POLLS_SHOWN = 3,     // polls shown at the end of a series
    CALL_ITEMS = 4,      // request and reply, at both ends
};

// A class of similar items: calls with the same method, nodes and outcome, or
// log lines that differ only in digits. Only the last few are shown.
struct sort {
    uint64_t key;
    size_t count;
    size_t polls;
    size_t left; // number of items still to be shown
    UT_hash_handle hh;
};

static uint64_t key_of(const struct scene *s, const struct scene_item *item)
{
    const struct trace_event *e = item->step->event;
    char text[TRACE_BYTES + 32];
    int size = snprintf(text, sizeof text, "%d ", item->step->node);
    if (scene_is_call(item)) {
        enum trace_kind end = item->end != SCENE_NONE
                                  ? scene_kind(&s->items[item->end])
                                  : TRACE_NONE;
        size = snprintf(text, sizeof text, "%d>%d:%d %d", e->head.source,
                        e->head.target, e->head.method, (int)end);
    } else {
        for (uint32_t i = 0; i < e->kept; i++)
            if (!isdigit(e->bytes[i]))
                text[size++] = (char)e->bytes[i];
    }
    return random_hash(text, (size_t)size);
}

static struct sort *sort_of(struct sort **all, struct sort *fresh,
                            const struct scene *s,
                            const struct scene_item *item)
{
    uint64_t key = key_of(s, item);
    struct sort *found = NULL;
    HASH_FIND(hh, *all, &key, sizeof key, found);
    if (found == NULL) {
        found = fresh;
        found->key = key;
        HASH_ADD(hh, *all, key, sizeof key, found);
    }
    return found;
}

// Gives each sort a quota of at most `each` items, and returns the total. If
// `sparse`, heartbeats get none.
static size_t deal_out(struct sort *all, size_t each, bool sparse)
{
    size_t sum = 0;
    struct sort *sort = NULL;
    struct sort *next = NULL;
    HASH_ITER(hh, all, sort, next)
    {
        bool heartbeat = sparse && sort->polls > sort->count;
        sort->left = heartbeat ? 0 : sort->count < each ? sort->count : each;
        sum += sort->left;
    }
    return sum;
}

static void drop_what_is_frequent(struct scene *s, bool sparse)
{
    struct sort *all = NULL;
    struct sort *memory = xcalloc(s->count + 1, sizeof memory[0]);
    // sorts[i] is the index in `memory` of item i's sort; actions have none.
    const struct scene_item *const items = s->items;
    size_t *sorts = xcalloc(s->count + 1, sizeof sorts[0]);
    for (size_t i = 0; i < s->count; i++) {
        if (items[i].step == NULL)
            continue;
        struct sort *sort = sort_of(&all, &memory[i], s, &items[i]);
        sorts[i] = (size_t)(sort - memory);
        sort->count += items[i].matters;
        sort->polls += items[i].poll;
    }
    size_t each = EACH_MAX;
    size_t most = sparse ? BACKGROUND_MAX : MATTERS_MAX;
    while (deal_out(all, each, sparse) > most && each > CALL_ITEMS)
        each /= 2; // ends: at one call
    for (size_t i = s->count; i-- > 0;) {
        struct sort *sort = &memory[sorts[i]];
        if (items[i].step == NULL || !items[i].matters)
            continue;
        s->items[i].matters = sort->left > 0;
        sort->left -= sort->left > 0;
    }
    HASH_CLEAR(hh, all);
    free(memory);
    free(sorts);
}

// --- Calls ------------------------------------------------------------------

static void mark_call(struct scene *s, const struct scene_call *c, bool matters)
{
    const size_t items[] = {c->send,  c->lost,       c->arrived, c->ran,
                            c->reply, c->lost_reply, c->end};
    for (size_t i = 0; i < sizeof items / sizeof items[0]; i++)
        if (items[i] != SCENE_NONE)
            s->items[items[i]].matters = matters;
}

static size_t last_item(const struct scene_call *c)
{
    return c->end != SCENE_NONE       ? c->end
           : c->arrived != SCENE_NONE ? c->arrived
                                      : c->send;
}

static bool is_retry(const struct scene *s, const struct scene_call *c,
                     const struct scene_call *before)
{
    return before != NULL && c->method == before->method &&
           scene_is_same_message(s, c->send, before->send) &&
           scene_is_same_message(s, c->reply, before->reply) &&
           scene_kind(&s->items[last_item(c)]) ==
               scene_kind(&s->items[last_item(before)]);
}

// Keeps the first and last of a series of equal calls; the last gets the count.
static void fold_retries(struct scene *s)
{
    const struct scene_call *latest[FAULT_NODES_MAX][FAULT_NODES_MAX] = {
        {NULL}};
    for (size_t i = 0; i < s->call_count; i++) {
        const struct scene_call *c = &s->calls[i];
        if (c->send == SCENE_NONE || !s->items[c->send].matters ||
            (unsigned)c->source >= FAULT_NODES_MAX ||
            (unsigned)c->target >= FAULT_NODES_MAX)
            continue;
        const struct scene_call *before = latest[c->source][c->target];
        latest[c->source][c->target] = c;
        if (!is_retry(s, c, before))
            continue;
        struct scene_item *old = &s->items[last_item(before)];
        struct scene_item *now = &s->items[last_item(c)];
        now->same = old->same + 1;
        now->since_ns =
            old->same > 0 ? old->since_ns : s->items[before->send].time_ns;
        mark_call(s, before, old->same == 0);
        old->same = 0;
    }
}

// If a series' first poll is shown, marks its last polls too, to show the rate.
static void mark_last_polls(struct scene *s, size_t end)
{
    size_t *shown = xcalloc(s->call_count + 1, sizeof shown[0]);
    for (size_t i = s->call_count; i-- > 0;) {
        const struct scene_call *c = &s->calls[i];
        if (c->same == 0 || c->send >= end ||
            !s->items[c->first->send].matters ||
            shown[c->first - s->calls]++ >= POLLS_SHOWN)
            continue;
        mark_call(s, c, true);
        s->items[c->end].same = c->same;
        s->items[c->end].since_ns = s->items[c->first->send].time_ns;
    }
    free(shown);
}

// Marks the chain's calls. The failure is its first branch's last failed link.
static void mark_chain(struct scene *s)
{
    size_t depth = 0;
    for (size_t i = 0; i < s->link_count; i++) {
        const struct scene_link *link = &s->links[i];
        mark_call(s, link->first, true);
        mark_call(s, link->last, true);
        struct scene_item *last = &s->items[last_item(link->last)];
        bool alike = link->unanswered == 0 || link->unanswered == link->count;
        last->same = alike ? link->count - 1 : 0;
        last->since_ns = s->items[link->first->send].time_ns;
        if ((size_t)link->depth == depth && i == depth &&
            (i == 0 ||
             !fate_is_cut(s, link->last->source, link->last->target))) {
            s->failure = last_item(link->last);
            depth++;
        }
    }
}

static void mark_repeats(struct scene *s)
{
    for (size_t i = s->repeat_count; i-- > 0;) {
        const struct scene_link *series = &s->repeats[i];
        mark_call(s, series->first, true);
        mark_call(s, series->last, true);
        s->failure = series->last->end;
        s->items[s->failure].same = series->count - 1;
        s->items[s->failure].since_ns = s->items[series->first->send].time_ns;
    }
}

// --- Background -------------------------------------------------------------

// Returns the last relevant item that is a failed call, a crash or a reply to a
// client (to any node, if `counted`); or else the last relevant event.
static size_t find_failure(const struct scene *s, bool counted)
{
    size_t last = SCENE_NONE;
    for (size_t i = s->count; i-- > 0;) {
        const struct scene_item *item = &s->items[i];
        if (!item->matters || item->step == NULL)
            continue;
        if (scene_row(item)->is_failure ||
            (scene_kind(item) == TRACE_ANSWER &&
             (counted || s->is_client[item->step->node])))
            return i;
        if (last == SCENE_NONE)
            last = i;
    }
    return last;
}

static const char *method_of(const struct scene *s,
                             const struct scene_item *item)
{
    return scene_method(s, (size_t)(item - s->items));
}

static bool is_between_servers(const struct scene *s,
                               const struct scene_item *item)
{
    int source = scene_is_call(item) ? item->step->event->head.source : -1;
    return source >= 0 && !s->is_client[source];
}

// Returns the method of some call about a log slot, or NULL.
static const char *find_log(const struct scene *s)
{
    uint64_t slot = 0;
    for (size_t i = 0; i < s->count; i++)
        if (s->items[i].begin == i && is_between_servers(s, &s->items[i]) &&
            evidence_slot(s->story, s->items[i].step, &slot))
            return method_of(s, &s->items[i]);
    return NULL;
}

const char *matters_find_log_beneath(const struct scene *s)
{
    const char *log = find_log(s);
    for (size_t i = 0; i < s->count && log != NULL; i++)
        if (is_between_servers(s, &s->items[i]) &&
            !matters_is_of_service(s, i, log))
            return log;
    return NULL;
}

bool matters_is_of_service(const struct scene *s, size_t item,
                           const char *method)
{
    return method != NULL && is_between_servers(s, &s->items[item]) &&
           strncmp(scene_method(s, item), method, strcspn(method, ".") + 1) ==
               0;
}

static void drop_log_beneath(struct scene *s)
{
    const char *log = matters_find_log_beneath(s);
    for (size_t i = 0; i < s->count; i++)
        if (matters_is_of_service(s, i, log))
            s->items[i].matters = false;
}

// Marks background items before item `end`. Unless `covered` is NULL, omits
// clients' calls and the calls of the methods in `covered`.
static void mark_background(struct scene *s, size_t end,
                            const struct focus *covered)
{
    for (size_t i = 0; i < s->count; i++) {
        struct scene_item *item = &s->items[i];
        item->matters =
            i < end && !item->poll && scene_kind(item) != TRACE_START;
    }
    drop_log_beneath(s);
    for (size_t i = 0; i < s->count; i++) {
        struct scene_item *item = &s->items[i];
        if (scene_is_call(item) && covered != NULL &&
            (!is_between_servers(s, item) ||
             focus_find(covered, FOCUS_METHOD, method_of(s, item)) != NULL))
            item->matters = false;
        if (scene_is_call(item) && s->link_count > 0 && covered != NULL)
            item->matters = false; // the chain is more informative
    }
    fold_retries(s);
    drop_what_is_frequent(s, covered != NULL || s->link_count > 0);
}

// Marks the first calls that a node makes between two items, to the service of
// the method `like` ("": to any).
static void mark_meanwhile(struct scene *s, int node, size_t from, size_t to,
                           const char *like)
{
    int left = MEANWHILE_MAX;
    for (size_t i = 0; i < s->call_count && left > 0; i++) {
        const struct scene_call *c = &s->calls[i];
        if (c->source != node || c->send <= from || c->send >= to ||
            c->same > 0 ||
            strncmp(method_of(s, &s->items[c->send]), like,
                    strcspn(like, ".")) != 0)
            continue;
        mark_call(s, c, true);
        left--;
    }
}

// Marks the call, and if it is late, also those that overtook it.
static void mark_faulty_call(struct scene *s, const struct scene_call *c)
{
    mark_call(s, c, true);
    if (c->ran != SCENE_NONE && c->ran != c->arrived)
        mark_meanwhile(s, c->source, c->send, c->ran, scene_method(s, c->ran));
}

static bool is_injected(const struct scene *s, size_t item)
{
    return item != SCENE_NONE && scene_is_injected(s, item);
}

// Marks the injected faults if there are few. All those of a run that was
// searched or shrunk are needed for its failure.
static void mark_faults(struct scene *s)
{
    size_t count = 0;
    for (size_t i = 0; i < s->count && count <= RARE_MAX; i++)
        count += scene_is_injected(s, i);
    bool are_few = count <= RARE_MAX || s->chosen.count > 0;
    for (size_t i = 0; i < s->call_count && are_few; i++) {
        const struct scene_call *c = &s->calls[i];
        if (is_injected(s, c->lost) || is_injected(s, c->arrived) ||
            is_injected(s, c->lost_reply) || chosen_delays(s, c))
            mark_faulty_call(s, c);
    }
}

// --- The focus --------------------------------------------------------------

// Marks the calls that concern the focus and begin before item `end`. Adds to
// `covered` the methods whose other calls are about other keys or slots.
static void mark_subjects(struct scene *s, size_t end, struct focus *covered)
{
    const struct focus *f = &s->focus;
    struct evidence e;
    evidence_find(&e, s, end);
    for (size_t i = 0; i < s->call_count; i++) {
        const struct scene_call *c = &s->calls[i];
        if (c->send >= end)
            continue;
        const char *method = method_of(s, &s->items[c->send]);
        bool concerns = evidence_concerns(&e, s, c);
        if (concerns && focus_find(covered, FOCUS_METHOD, method) == NULL)
            focus_add(covered, FOCUS_METHOD, slice_text(method));
        for (size_t k = 0; k < f->count; k++)
            concerns = concerns || scene_is_of_operation(s, c, &f->all[k]);
        bool counted = focus_find(f, FOCUS_METHOD, method) != NULL ||
                       focus_find(f, FOCUS_METHOD, "") != NULL;
        mark_call(s, c,
                  concerns || (counted && e.slot_count + e.value_count == 0));
    }
    fold_retries(s);
    drop_what_is_frequent(s, false);
}

// The failure is the outcome of the failed operation's last call.
static void mark_operation(struct scene *s)
{
    const struct subject *op = focus_find(&s->focus, FOCUS_OPERATION, NULL);
    for (size_t i = s->call_count; i-- > 0;) {
        const struct scene_call *c = &s->calls[i];
        if (!scene_is_of_operation(s, c, op))
            continue;
        mark_call(s, c, true);
        mark_meanwhile(s, c->target, c->ran, c->reply, "");
        s->failure = last_item(c);
        return;
    }
}

// A crash is the failure, together with the last calls of its node.
static void mark_crash(struct scene *s)
{
    if (s->crash == NULL)
        return;
    int node = s->crash->node;
    for (size_t i = 0; i < s->count; i++)
        if (scene_kind(&s->items[i]) == TRACE_CRASH &&
            s->items[i].step->node == node)
            s->failure = i;
    if (s->failure != SCENE_NONE)
        s->items[s->failure].matters = true;
    int left = MEANWHILE_MAX;
    for (size_t i = s->call_count; i-- > 0 && left > 0;)
        if ((s->calls[i].source == node && s->calls[i].send < s->failure) ||
            (s->calls[i].target == node && s->calls[i].ran < s->failure)) {
            mark_call(s, &s->calls[i], true);
            left--;
        }
}

void matters_find(struct scene *s)
{
    const struct subject *until = focus_find(&s->focus, FOCUS_END, NULL);
    size_t end = s->count;
    while (until != NULL && end > 0 &&
           s->items[end - 1].time_ns > until->until_ns)
        end--;
    s->has_waited = focus_find(&s->focus, FOCUS_WAITED, NULL) != NULL;
    if (s->has_waited) {
        chain_find(s);
        scene_find_repeats(s);
    }

    // Subjects and background are limited separately, so both are shown.
    struct focus covered = {.count = 0};
    mark_subjects(s, end, &covered);
    s->failure =
        find_failure(s, focus_find(&s->focus, FOCUS_METHOD, NULL) != NULL);
    struct scene_item *subjects =
        xmemdup(s->items, (s->count + 1) * sizeof s->items[0]);
    for (size_t i = 0; i < s->count; i++)
        s->items[i].same = 0;
    mark_background(s, end, covered.count > 0 ? &covered : NULL);
    for (size_t i = 0; i < s->count; i++)
        if (subjects[i].matters)
            s->items[i] = subjects[i];
    free(subjects);

    if (s->failure == SCENE_NONE)
        s->failure = find_failure(s, false);
    if (covered.count == 0 && s->link_count == 0)
        mark_last_polls(s, end);
    mark_operation(s);
    mark_chain(s);
    mark_repeats(s);
    mark_faults(s);
    mark_crash(s);
    if (focus_find(&s->focus, FOCUS_PASSED, NULL) != NULL)
        s->failure = SCENE_NONE;
}
