// fixture.h - builds made-up runs for the tests of this directory, without
// starting any node.
//
// The code under test turns a recorded run into failure messages and diagrams.
// A test writes such a recording by hand, for a client c1 and two servers s1
// and s2, and checks what is printed:
//
//     struct fixture *f = fixture_new();
//     add_call(f, 1, "\x0a\x01k", "\x10\x02");
//     expect_parts(fixture_text(f, account_print), "c1 to s1: Say");
//
// Messages are C strings in protobuf's encoding. The request above has the
// string "k" in field 1, and the reply has the number 2 in field 2. The 1 is
// the call's `id`, which all its events share. Each event or test action
// happens a millisecond after the previous one.
#ifndef GRADING_TRACE_TESTS_FIXTURE_H
#define GRADING_TRACE_TESTS_FIXTURE_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/timeline.h"

enum {
    CLIENT, // c1
    SERVER, // s1
    BACKUP, // s2
    FIXTURE_NODES,
    FIXTURE_EVENTS = 50000, // limit per node
};

struct fixture {
    struct story story; // the events and actions that the test has added
    // The vector clock of each node.
    uint32_t clocks[FIXTURE_NODES][FAULT_NODES_MAX];
    int64_t now_ns;      // the time of the latest event or action
    struct timeline run; // the result of fixture_analyze
};

// Returns an empty run. Its directory is TMPDIR, which becomes the working
// directory.
struct fixture *fixture_new(void);

// Returns an empty run with these lines in log/.focus, which says what the
// failed check was about. Each is "KIND FROM_NS UNTIL_NS TEXT" (check/focus.h),
// such as "key 0 0 k". The run begins at 1 s, and its first event is at
// 1001000000 ns.
struct fixture *fixture_with_focus(const char *lines);
void fixture_free(struct fixture *f);

// Writes a file in the run's directory, such as "failure".
void fixture_write(const char *name, const char *text);

// Adds a test action and its effect (fault_log.h), as in add_action(f, "kill
// s1", FACT_DEAD, SERVER, 0). `other` is the far end of a cut or healed link.
// If `text` is NULL, adds another effect to the previous action.
void add_action(struct fixture *f, const char *text, enum fact_kind kind,
                int node, int other);

// Adds one event of a call from c1 to s1, as `node` has recorded it. The method
// is Echo.Say, whose field names the printer knows. `body` is the message. With
// the kind TRACE_LOG, this adds a log line of `node` instead.
void add_event(struct fixture *f, int node, enum trace_kind kind, uint64_t id,
               const char *body);
// Adds one event of a call from `source` to `target`. The method is
// Strange.Ask, whose fields the printer shows by number, unless the test has
// loaded the types of things.proto.
void add_event_between(struct fixture *f, int node, enum trace_kind kind,
                       int source, int target, uint64_t id, const char *body);

// Makes s1 send Paxos.Decide to s2, which is a request of a replicated log.
void add_decide(struct fixture *f, uint64_t id);

// Makes c1 send a request of Echo.Say, and s1 receive it.
void add_request(struct fixture *f, uint64_t id, const char *request);

// These add the four events of an answered call: SEND, RECEIVE, REPLY and
// ANSWER. add_call calls Echo.Say from c1 to s1, and add_call_between calls
// Strange.Ask.
void add_call(struct fixture *f, uint64_t id, const char *request,
              const char *reply);
void add_call_between(struct fixture *f, int source, int target, uint64_t id,
                      const char *request, const char *reply);

// Adds an answered call of any method, whose name is "Service.Method".
void add_named_call(struct fixture *f, const char *name, int source, int target,
                    const char *request, const char *reply);

// Analyzes the run so far. The result is valid until the next analysis.
const struct timeline *fixture_analyze(struct fixture *f);

// Returns the run's HTML page, which the caller frees. `passes` is a passing
// run to show beside it, or NULL. Frees both fixtures.
char *fixture_page(struct fixture *f, struct fixture *passes);

// A function under test that prints a run, such as account_print.
typedef void fixture_printer(const struct timeline *run,
                             const struct printer *p);

// Analyzes the run, and returns what `print` prints, which the caller frees.
// Frees the fixture.
char *fixture_text(struct fixture *f, fixture_printer *print);

// Expects `text` to equal `wanted`, and frees it.
void expect_exactly(char *text, const char *wanted);

// Expects `text` to contain these strings in this order, and frees it.
#define expect_parts(text, ...) expect_list(text, WORDS(__VA_ARGS__))
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
void expect_list(char *text, const char *const *parts);

#endif
