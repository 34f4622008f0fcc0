#include "grading/harness/trace/tests/fiction.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/runtime/alloc.h"

static const int64_t MS = 1000000; // nanoseconds

enum method { SAY, ASK, DECIDE };

void fiction_write(const char *name, const char *text)
{
    char *path = xasprintf("%s/%s", getenv("TMPDIR"), name);
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    fputs(text, file);
    fclose(file);
    free(path);
}

static void make_folder(const struct fiction *f, const char *name)
{
    char *path = xasprintf("%s/%s", f->folder, name);
    mkdir(path, 0755);
    free(path);
}

void fiction_init(struct fiction *f)
{
    static const char *const names[FICTION_NODES] = {"c1", "s1", "s2"};
    *f = (struct fiction){.now_ns = 1000 * MS, .folder = getenv("TMPDIR")};
    f->story.node_count = FICTION_NODES;
    for (int i = 0; i < FICTION_NODES; i++) {
        struct story_node *n = &f->story.nodes[i];
        snprintf(n->name, sizeof n->name, "%s", names[i]);
        n->events = xcalloc(FICTION_EVENTS, sizeof *n->events);
        ck_assert_int_eq(count_page_open(NULL, &n->counts), 0);
        count_method(n->counts, "Echo.Say");
        count_method(n->counts, "Strange.Ask");
        count_method(n->counts, "Paxos.Decide");
        atomic_store(&count_life(n->counts)->served, i != CLIENT);
    }
    make_folder(f, "log");
    make_folder(f, "ctl");
    f->story.begun_ns = 1000000000;
}

void fiction_fact(struct fiction *f, const char *step, enum fact_kind kind,
                  int node, int other)
{
    struct facts *d = &f->story.facts;
    d->all = xrealloc(d->all, (d->count + 2) * sizeof *d->all);
    f->now_ns += MS;
    if (step != NULL)
        d->all[d->count++] =
            (struct fact){f->now_ns, FACT_STEP, 0, 0, xstrdup(step)};
    d->all[d->count++] =
        (struct fact){f->now_ns, kind, node, other, xstrdup("")};
}

static void add(struct fiction *f, int node, struct trace_head head,
                const char *body)
{
    struct story_node *n = &f->story.nodes[node];
    uint32_t *clock = f->clocks[node];
    int other = node == head.source ? head.target : head.source;
    if (head.kind == TRACE_RECEIVE || head.kind == TRACE_ANSWER)
        clock[other] = f->clocks[other][other];
    clock[node]++;
    struct trace_event *e = &n->events[n->count];
    e->head = head;
    e->head.length = (uint32_t)strlen(body);
    e->index = n->count++;
    e->time_ns = f->now_ns += MS;
    e->places = FICTION_NODES;
    e->kept = (uint32_t)strlen(body);
    memcpy(e->bytes, body, e->kept);
    memcpy(e->clock, clock, sizeof e->clock);
}

void happens(struct fiction *f, int node, enum trace_kind kind, uint64_t id,
             const char *body)
{
    bool alone = kind == TRACE_LOG;
    add(f, node,
        (struct trace_head){.kind = kind,
                            .source = alone ? node : CLIENT,
                            .target = alone ? node : SERVER,
                            .method = SAY,
                            .id = id},
        body);
}

void happens_between(struct fiction *f, int node, enum trace_kind kind,
                     int source, int target, uint64_t id, const char *body)
{
    add(f, node,
        (struct trace_head){.kind = kind,
                            .source = source,
                            .target = target,
                            .method = ASK,
                            .id = id},
        body);
}

void decides(struct fiction *f, uint64_t id)
{
    add(f, SERVER,
        (struct trace_head){.kind = TRACE_SEND,
                            .source = SERVER,
                            .target = BACKUP,
                            .method = DECIDE,
                            .id = id},
        "\x08\x01");
}

void call(struct fiction *f, uint64_t id, const char *request,
          const char *reply)
{
    happens(f, CLIENT, TRACE_SEND, id, request);
    happens(f, SERVER, TRACE_RECEIVE, id, request);
    happens(f, SERVER, TRACE_REPLY, id, reply);
    happens(f, CLIENT, TRACE_ANSWER, id, reply);
}

void call_between(struct fiction *f, int source, int target, uint64_t id,
                  const char *request, const char *reply)
{
    happens_between(f, source, TRACE_SEND, source, target, id, request);
    happens_between(f, target, TRACE_RECEIVE, source, target, id, request);
    happens_between(f, target, TRACE_REPLY, source, target, id, reply);
    happens_between(f, source, TRACE_ANSWER, source, target, id, reply);
}

char *fiction_text(const struct fiction *f, fiction_printer *print)
{
    struct scene s;
    struct printer p;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    scene_init(&s, &f->story, f->folder);
    printer_init(&p, out, &f->story, s.steps, s.step_count);
    print(&s, &p);
    scene_release(&s);
    fclose(out);
    return text;
}
