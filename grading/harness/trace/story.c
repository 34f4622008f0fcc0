#include "grading/harness/trace/story.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "common/rpc/prints.h"
#include "common/runtime/alloc.h"
#include "common/runtime/err.h"

void story_init(struct story *s)
{
    *s = (struct story){.node_count = 0};
}

void story_release(struct story *s)
{
    for (size_t i = 0; i < FAULT_NODES_MAX; i++) {
        count_page_close(s->nodes[i].counts);
        free(s->nodes[i].events);
    }
    facts_release(&s->facts);
    free(s->stacks);
    story_init(s);
}

// --- Loading -----------------------------------------------------------------

// A node may have written anything, so end the note's strings.
static void add_stack(struct story *s, int node, const struct trace_event *e)
{
    s->stacks = xrealloc(s->stacks, (s->stack_count + 1) * sizeof *s->stacks);
    struct story_stack *t = &s->stacks[s->stack_count++];
    *t = (struct story_stack){.node = node, .time_ns = e->time_ns};
    struct stack_note *n = memcpy(&t->note, e->bytes, sizeof t->note);
    n->name[sizeof n->name - 1] = n->waits_for[sizeof n->waits_for - 1] = '\0';
    n->handles[sizeof n->handles - 1] = n->cause[sizeof n->cause - 1] = '\0';
}

// A node may have written anything. -1: the caller or server is not known.
static bool has_possible_ends(const struct trace_head *head)
{
    return head->source >= -1 && head->source < FAULT_NODES_MAX &&
           head->target >= -1 && head->target < FAULT_NODES_MAX;
}

// Copies what the ring holds. A node that lives goes on writing: what is
// overwritten meanwhile is gone, what comes meanwhile is not looked for.
static void read_ring(struct story *s, struct story_node *n)
{
    const struct trace_ring *ring = count_trace(n->counts);
    uint64_t next = trace_ring_next(ring);
    uint64_t first = next > TRACE_SLOTS ? next - TRACE_SLOTS : 0;
    n->events = xcalloc(next - first + 1, sizeof *n->events);
    n->gone = first;
    for (uint64_t i = first; i < next; i++) {
        struct trace_event *e = &n->events[n->count];
        if (trace_ring_get(ring, i, e) != ERR_OK)
            n->gone = n->count == 0 ? i + 1 : n->gone;
        else if (e->head.kind == TRACE_STACK)
            add_stack(s, (int)(n - s->nodes), e);
        else if (has_possible_ends(&e->head))
            n->count++;
    }
}

// A node's events, while its printed lines are merged into them.
struct merging {
    int node;
    struct trace_event *recorded;
    size_t recorded_count;
    size_t next; // of the recorded ones
    struct trace_event *all;
    size_t count;
};

static void merge_events_before(struct merging *m, uint64_t index)
{
    while (m->next < m->recorded_count && m->recorded[m->next].index < index)
        m->all[m->count++] = m->recorded[m->next++];
}

static void merge_line(void *arg, const struct printed_line *line)
{
    struct merging *m = arg;
    merge_events_before(m, line->next_event);
    struct trace_event *e = &m->all[m->count++];
    // The line knows what the event before it knew, and has no tick of its own.
    if (m->next > 0)
        *e = m->recorded[m->next - 1];
    e->clock[m->node]++;
    e->head = (struct trace_head){.kind = TRACE_PRINT,
                                  .source = m->node,
                                  .target = m->node,
                                  .method = -1,
                                  .length = (uint32_t)line->text.size};
    e->time_ns = line->time_ns;
    e->kept = e->head.length < TRACE_BYTES ? e->head.length : TRACE_BYTES;
    memcpy(e->bytes, line->text.data, e->kept);
}

static void count_line(void *count, const struct printed_line *)
{
    ++*(size_t *)count;
}

static void merge_prints(struct story_node *n, int node)
{
    const struct prints *prints = count_prints(n->counts);
    prints_each(prints, count_line, &n->print_count);
    if (n->print_count == 0)
        return;
    struct merging m = {
        .node = node,
        .recorded = n->events,
        .recorded_count = n->count,
        .all = xcalloc(n->count + n->print_count + 1, sizeof *m.all),
    };
    prints_each(prints, merge_line, &m);
    merge_events_before(&m, UINT64_MAX);
    free(m.recorded);
    n->events = m.all;
    n->count = m.count;
    n->has_lost_prints = prints->size > PRINTS_BYTES;
}

// Fault pages (common/rpc/faults.c) grow from release to release, but all begin
// with these three numbers.
static int read_number(const char *path, int *self)
{
    enum { MAGIC = 0x4c465031, FIRST_RELEASE_BYTES = 8520 };
    struct {
        int32_t magic, nodes, self;
    } head;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return err_from_errno(errno);
    bool whole = fread(&head, sizeof head, 1, file) == 1 &&
                 fseek(file, 0, SEEK_END) == 0 &&
                 ftell(file) >= FIRST_RELEASE_BYTES;
    fclose(file);
    if (!whole || head.magic != MAGIC || head.self < 0 ||
        head.self >= FAULT_NODES_MAX)
        return ERR_PROTO;
    *self = head.self;
    return ERR_OK;
}

// Takes over the node whose fault page is FOLDER/ctl/NAME.
static bool load_node(struct story *s, const char *folder, const char *name,
                      FILE *complaints)
{
    char *path = xasprintf("%s/ctl/%s", folder, name);
    int self = 0;
    int err = read_number(path, &self);
    if (err == ERR_OK) {
        struct story_node *n = &s->nodes[self];
        snprintf(n->name, sizeof n->name, "%.*s", NODE_NAME_MAX, name);
        if (s->node_count <= (size_t)self)
            s->node_count = (size_t)self + 1;
        free(path);
        path = xasprintf("%s/cnt/%s", folder, name);
        if (n->counts == NULL)
            err = count_page_view(path, true, &n->counts);
        if (err == ERR_OK && n->events == NULL) {
            read_ring(s, n);
            merge_prints(n, self);
        }
    }
    if (err != ERR_OK)
        fprintf(complaints, "trace: %s: %s\n", path, err_text(err));
    free(path);
    return err == ERR_OK;
}

// The number in FOLDER/ctl/NAME, or 0 if there is none up to `most`.
static int64_t read_time(const char *folder, const char *name, int64_t most)
{
    char *path = xasprintf("%s/ctl/%s", folder, name);
    FILE *file = fopen(path, "re");
    free(path);
    if (file == NULL)
        return 0;
    long long time = 0;
    bool there = fscanf(file, "%18lld", &time) == 1;
    fclose(file);
    return there && time >= 0 && time <= most ? time : 0;
}

// Drops the events of an audit that has found nothing (grading/audit.h).
static void drop_audit(struct story *s, const char *folder)
{
    int64_t end_ns = read_time(folder, ".ended", INT64_MAX);
    for (size_t i = 0; i < s->node_count && end_ns > 0; i++) {
        struct story_node *n = &s->nodes[i];
        while (n->count > 0 && n->events[n->count - 1].time_ns > end_ns)
            n->count--;
    }
}

void story_load_facts(struct story *s, const char *folder)
{
    facts_release(&s->facts);
    facts_load(&s->facts, folder, s);
    for (size_t i = 0; i < s->facts.count; i++)
        if (s->facts.all[i].kind == FACT_ALIVE)
            s->nodes[s->facts.all[i].node].bytes = s->facts.all[i].text;
}

bool story_load(struct story *s, const char *folder, FILE *complaints)
{
    char *path = xasprintf("%s/ctl", folder);
    DIR *ctl = opendir(path);
    if (ctl == NULL) {
        fprintf(complaints, "trace: %s: %s%s\n", path, strerror(errno),
                errno == ENOENT ? " (a cluster that was started by hand keeps "
                                  "no trace)"
                                : "");
        free(path);
        return false;
    }
    bool fine = true;
    for (struct dirent *e = readdir(ctl); fine && e != NULL; e = readdir(ctl))
        if (e->d_name[0] != '.')
            fine = load_node(s, folder, e->d_name, complaints);
    closedir(ctl);
    s->begun_ns = read_time(folder, ".begun", INT64_MAX / 1000000) * 1000000;
    drop_audit(s, folder);
    story_load_facts(s, folder);
    if (fine && s->node_count == 0) {
        fprintf(complaints, "trace: %s: there is no node\n", path);
        fine = false;
    }
    free(path);
    return fine;
}

// --- Order -------------------------------------------------------------------

// Where the telling is: of each node, the events before next[node] are told.
struct telling {
    const struct story *story;
    size_t next[FAULT_NODES_MAX];
};

static const struct trace_event *head(const struct telling *t, size_t node)
{
    const struct story_node *n = &t->story->nodes[node];
    return t->next[node] < n->count ? &n->events[t->next[node]] : NULL;
}

// Has all been told that `event` of node `of` knew of?
static bool is_ready(const struct telling *t, const struct trace_event *event,
                     size_t of)
{
    for (size_t i = 0; i < t->story->node_count && i < event->places; i++) {
        const struct trace_event *other = i == of ? NULL : head(t, i);
        // An event's place in its own node's clock is its number there.
        if (other != NULL && i < other->places &&
            other->clock[i] <= event->clock[i])
            return false;
    }
    return true;
}

// The node whose next event is to be told: the earliest that is ready. Clocks
// that lie may leave none; then the earliest of all.
static int choose(const struct telling *t)
{
    int chosen = -1;
    bool chosen_ready = false;
    for (size_t i = 0; i < t->story->node_count; i++) {
        const struct trace_event *event = head(t, i);
        if (event == NULL)
            continue;
        bool ready = is_ready(t, event, i);
        const struct trace_event *best =
            chosen < 0 ? NULL : head(t, (size_t)chosen);
        if (best == NULL || (ready && !chosen_ready) ||
            (ready == chosen_ready && event->time_ns < best->time_ns)) {
            chosen = (int)i;
            chosen_ready = ready;
        }
    }
    return chosen;
}

// --- Numbers of calls -------------------------------------------------------

struct arrival {
    uint64_t id; // the caller's, first: what is hashed
    uint64_t source;
    uint64_t number; // from 1 among those that the ring still has
    int method;
    UT_hash_handle hh;
};

static struct arrival *find_arrival(struct arrival *all,
                                    const struct trace_head *h)
{
    const uint64_t key[2] = {h->id, (uint64_t)(int64_t)h->source};
    struct arrival *a = NULL;
    HASH_FIND(hh, all, key, sizeof key, a);
    return a;
}

// The requests that came to node `n`, numbered by caller and method.
static struct arrival *list_arrivals(const struct story_node *n, int self)
{
    struct arrival *all = NULL;
    static uint64_t seen[FAULT_NODES_MAX][COUNT_METHODS_MAX];
    memset(seen, 0, sizeof seen);
    for (size_t i = 0; i < n->count; i++) {
        const struct trace_head *h = &n->events[i].head;
        bool arrives = trace_row(h->kind)->phase == TRACE_PHASE_REQUEST_IN;
        if (!arrives || h->target != self || h->source < 0 ||
            h->source >= FAULT_NODES_MAX || h->method < 0 ||
            h->method >= COUNT_METHODS_MAX || find_arrival(all, h) != NULL)
            continue;
        struct arrival *a = xmalloc(sizeof *a);
        *a = (struct arrival){.id = h->id,
                              .source = (uint64_t)h->source,
                              .number = ++seen[h->source][h->method],
                              .method = h->method};
        HASH_ADD(hh, all, id, 2 * sizeof a->id, a);
    }
    // The node has counted all that ever came: the last one here was the last.
    struct arrival *a = NULL;
    struct arrival *next = NULL;
    HASH_ITER(hh, all, a, next)
    {
        uint64_t count =
            count_at(n->counts, (int)a->source, a->method)->arrived;
        uint64_t here = seen[a->source][a->method];
        a->number += count > here ? count - here : 0;
    }
    return all;
}

static void free_arrivals(struct arrival *all)
{
    struct arrival *a = NULL;
    struct arrival *next = NULL;
    HASH_ITER(hh, all, a, next)
    {
        HASH_DEL(all, a);
        free(a);
    }
}

static void number_calls(const struct story *s, struct story_step *steps,
                         size_t count)
{
    struct arrival *at[FAULT_NODES_MAX] = {NULL};
    for (size_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].counts != NULL)
            at[i] = list_arrivals(&s->nodes[i], (int)i);
    for (size_t i = 0; i < count; i++) {
        const struct trace_head *h = &steps[i].event->head;
        bool call = trace_is_of_call(h->kind);
        if (!call || h->target < 0 || h->target >= FAULT_NODES_MAX)
            continue;
        const struct arrival *a = find_arrival(at[h->target], h);
        steps[i].number = a != NULL ? a->number : 0;
    }
    for (size_t i = 0; i < s->node_count; i++)
        free_arrivals(at[i]);
}

bool story_is_log(const struct story_step *step)
{
    uint32_t kind = step->event->head.kind;
    return kind == TRACE_LOG || kind == TRACE_PRINT;
}

struct story_step *story_tell(const struct story *s, size_t *count)
{
    struct telling t = {.story = s};
    size_t all = 0;
    for (size_t i = 0; i < s->node_count; i++)
        all += s->nodes[i].count;
    struct story_step *steps = xcalloc(all + 1, sizeof *steps);
    for (*count = 0; *count < all; (*count)++) {
        int node = choose(&t);
        steps[*count] =
            (struct story_step){.node = node, .event = head(&t, (size_t)node)};
        t.next[node]++;
    }
    number_calls(s, steps, all);
    return steps;
}
