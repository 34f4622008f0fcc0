// fixture.c - builds made-up runs for the tests of this directory, without
// starting any node. A run has the client c1 and the servers s1 and s2:
//
//     struct fixture *f = fixture_new();
//     add_call(f, 1, request, reply);          // c1 calls s1, which replies
//     const struct timeline *run = fixture_analyze(f);
//
// The functions fill in a `struct story`, which holds each node's events and
// the test's actions, as if it had been read from a real run's files. Each
// event advances the time by a millisecond and updates its node's vector clock.
// So the analysis sees the events in the order in which they were added.
#include "grading/harness/trace/tests/fixture.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/page.h"

static const int64_t MS = 1000000; // nanoseconds

// These are the methods' numbers, in the order in which fixture_new registers
// their names.
enum method { SAY, ASK, DECIDE };

void fixture_write(const char *name, const char *text)
{
    FILE *file = fopen(name, "w");
    ck_assert_ptr_nonnull(file);
    fputs(text, file);
    fclose(file);
}

struct fixture *fixture_new(void)
{
    static const char *const names[FIXTURE_NODES] = {"c1", "s1", "s2"};
    struct fixture *f = xcalloc(1, sizeof *f);
    f->now_ns = f->story.begun_ns = 1000 * MS;
    f->story.node_count = FIXTURE_NODES;
    for (int i = 0; i < FIXTURE_NODES; i++) {
        struct story_node *node = &f->story.nodes[i];
        snprintf(node->name, sizeof node->name, "%s", names[i]);
        node->events = xcalloc(FIXTURE_EVENTS, sizeof *node->events);
        // An event has only a method's number. The analysis looks up its name
        // in the node's page of counters, which here is plain memory.
        ck_assert_int_eq(count_page_open(NULL, &node->counts), 0);
        count_method(node->counts, "Echo.Say");
        count_method(node->counts, "Strange.Ask");
        count_method(node->counts, "Paxos.Decide");
        // Mark s1 and s2 as servers. The analysis takes a node that makes
        // calls, but has never served one, for a client.
        atomic_store(&count_life(node->counts)->served, i != CLIENT);
    }
    const char *scratch = getenv("TMPDIR");
    ck_assert(scratch != NULL && chdir(scratch) == 0);
    mkdir("log", 0755);
    return f;
}

// The file log/.focus says what the failed check was about, as in "key 0 0 k".
struct fixture *fixture_with_focus(const char *lines)
{
    struct fixture *f = fixture_new();
    fixture_write("log/.focus", lines);
    return f;
}

void fixture_free(struct fixture *f)
{
    timeline_release(&f->run);
    story_release(&f->story);
    free(f);
}

// Logs an action of the test, such as "kill s1", and then its effect on `node`,
// such as FACT_DEAD. If `text` is NULL, logs only the effect.
void add_action(struct fixture *f, const char *text, enum fact_kind kind,
                int node, int other)
{
    struct facts *facts = &f->story.facts;
    facts->all = xrealloc(facts->all, (facts->count + 2) * sizeof *facts->all);
    f->now_ns += MS;
    if (text != NULL)
        facts->all[facts->count++] =
            (struct fact){f->now_ns, FACT_STEP, 0, 0, xstrdup(text)};
    facts->all[facts->count++] =
        (struct fact){f->now_ns, kind, node, other, xstrdup("")};
}

// Appends an event to a node's trace, and advances its vector clock. `source`
// is the caller and `target` the server, even in a reply. A node that receives
// a message also learns its sender's entry of the clock.
static void append_event(struct fixture *f, int node, enum trace_kind kind,
                         int method, int source, int target, uint64_t id,
                         const char *body)
{
    struct story_node *trace = &f->story.nodes[node];
    uint32_t *clock = f->clocks[node];
    int other = node == source ? target : source;
    if (kind == TRACE_RECEIVE || kind == TRACE_ANSWER)
        clock[other] = f->clocks[other][other];
    clock[node]++;
    struct trace_event *event = &trace->events[trace->count];
    event->head = (struct trace_head){.kind = kind,
                                      .source = source,
                                      .target = target,
                                      .method = (int32_t)method,
                                      .id = id};
    event->index = trace->count++;
    event->time_ns = f->now_ns += MS;
    event->places = FIXTURE_NODES; // the number of entries in its clock
    // A real trace may keep only the start of a message. This one keeps it all.
    event->kept = event->head.length = (uint32_t)strlen(body);
    memcpy(event->bytes, body, event->kept);
    memcpy(event->clock, clock, sizeof event->clock);
}

// Adds an event of a call from c1 to s1, or else a log line of `node`.
void add_event(struct fixture *f, int node, enum trace_kind kind, uint64_t id,
               const char *body)
{
    bool is_log = kind == TRACE_LOG;
    append_event(f, node, kind, SAY, is_log ? node : CLIENT,
                 is_log ? node : SERVER, id, body);
}

void add_event_between(struct fixture *f, int node, enum trace_kind kind,
                       int source, int target, uint64_t id, const char *body)
{
    append_event(f, node, kind, ASK, source, target, id, body);
}

// The body is protobuf's encoding of the number 1 in field 1.
void add_decide(struct fixture *f, uint64_t id)
{
    append_event(f, SERVER, TRACE_SEND, DECIDE, SERVER, BACKUP, id, "\x08\x01");
}

void add_request(struct fixture *f, uint64_t id, const char *request)
{
    add_event(f, CLIENT, TRACE_SEND, id, request);
    add_event(f, SERVER, TRACE_RECEIVE, id, request);
}

// An answered call has four events. TRACE_REPLY is the server sending the
// reply, and TRACE_ANSWER is the caller receiving it.
void add_call(struct fixture *f, uint64_t id, const char *request,
              const char *reply)
{
    add_request(f, id, request);
    add_event(f, SERVER, TRACE_REPLY, id, reply);
    add_event(f, CLIENT, TRACE_ANSWER, id, reply);
}

void add_call_between(struct fixture *f, int source, int target, uint64_t id,
                      const char *request, const char *reply)
{
    add_event_between(f, source, TRACE_SEND, source, target, id, request);
    add_event_between(f, target, TRACE_RECEIVE, source, target, id, request);
    add_event_between(f, target, TRACE_REPLY, source, target, id, reply);
    add_event_between(f, source, TRACE_ANSWER, source, target, id, reply);
}

// The call's id is the time at which it begins.
void add_named_call(struct fixture *f, const char *name, int source, int target,
                    const char *request, const char *reply)
{
    int method = 0; // the same at each node, since all have the same methods
    for (int i = 0; i < FIXTURE_NODES; i++)
        method = count_method(f->story.nodes[i].counts, name);
    uint64_t id = (uint64_t)f->now_ns;
    append_event(f, source, TRACE_SEND, method, source, target, id, request);
    append_event(f, target, TRACE_RECEIVE, method, source, target, id, request);
    append_event(f, target, TRACE_REPLY, method, source, target, id, reply);
    append_event(f, source, TRACE_ANSWER, method, source, target, id, reply);
}

const struct timeline *fixture_analyze(struct fixture *f)
{
    timeline_release(&f->run);
    timeline_init(&f->run, &f->story, ".");
    return &f->run;
}

// Returns the run's HTML page, with the passing run `passes` beside it unless
// that is NULL. Frees both fixtures.
char *fixture_page(struct fixture *f, struct fixture *passes)
{
    char *page = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&page, &size);
    page_write(out, &f->story, ".", passes != NULL ? &passes->story : NULL,
               ".");
    fclose(out);
    fixture_free(f);
    if (passes != NULL)
        fixture_free(passes);
    return page;
}

// Analyzes the run, and returns what `print` prints about it. Frees the
// fixture.
char *fixture_text(struct fixture *f, fixture_printer *print)
{
    const struct timeline *run = fixture_analyze(f);
    struct printer p;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    printer_init(&p, out, &f->story, run->steps, run->step_count);
    print(run, &p);
    fclose(out);
    fixture_free(f);
    return text;
}

void expect_exactly(char *text, const char *wanted)
{
    ck_assert_str_eq(text, wanted);
    free(text);
}

// Expects `text` to contain the strings of `parts` in order, and frees it.
void expect_list(char *text, const char *const *parts)
{
    for (const char *at = text; *parts != NULL; at += strlen(*parts++)) {
        at = strstr(at, *parts);
        ck_assert_msg(at != NULL, "no \"%s\" in:\n%.2000s", *parts, text);
    }
    free(text);
}
