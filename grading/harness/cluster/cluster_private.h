// cluster_private.h - what the files of the harness share.
#ifndef GRADING_CLUSTER_PRIVATE_H
#define GRADING_CLUSTER_PRIVATE_H
#define CLUSTER_NO_PLACES

#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#include "common/rpc/counters.h"
#include "common/rpc/faults.h"
#include "common/rpc/node.h"
#include "common/runtime/cond.h"
#include "common/runtime/mutex.h"
#include "common/runtime/process.h"
#include "common/runtime/random.h"
#include "grading/audit.h"
#include "grading/cluster.h"
#include "grading/harness/trace/fault_log.h"

enum {
    NAMES_MAX = FAULT_NODES_MAX,
    ARGUMENTS_MAX = 64,
    METHODS_CHECKED_MAX = 16,
    READY_TICKS = 400, // a node has so long to become ready
    END_TICKS = 400,   // and so long to end when it is asked
};

enum member_state {
    MEMBER_NEW,   // it was never started
    MEMBER_RUNS,  // also paused
    MEMBER_ENDED, // `end` says how
};

// One name of the test: a node, alone in its process or at home in another's.
struct member {
    char name[NODE_NAME_MAX + 1];
    int number; // in fault pages
    struct fault_page *faults;
    struct count_page *counts;                // read it through member_counts
    const char *methods[METHODS_CHECKED_MAX]; // that faults name: owned
    size_t method_count;
    unsigned wanted; // ALLOW_...: faults that it had before it had a role
    // The numbers of the faults (cluster_last_fault), by position in `faults`.
    unsigned rules[FAULT_RULES_MAX];
    int rule_count;
    unsigned points[FAULT_CRASHES_MAX];
    bool point_holds[FAULT_CRASHES_MAX]; // false: it crashes
    int point_count;
    char point_method[64]; // of its last point; "": that names none

    const struct cluster_role *role; // NULL: never started
    int home;                        // the member whose process it is in
    // Of that one:
    enum member_state state;
    struct process *process;
    struct process *keeper; // of its sandbox; NULL: it has none
    char **argv;            // what starts it again: owned, NULL at the end
    struct process_end end;
    _Atomic bool told;  // its end is our doing, or was waited for
    bool is_terminated; // we have sent it SIGTERM
    bool paused;
    bool retired; // of its group none need live
    bool spoiled; // its disk is full or fails: it may exit by itself
    unsigned lives;
    // Of each:
    bool ready;
    bool was_shown;  // by cluster_show_socket
    uint64_t joined; // before this life, as its page tells
    uint64_t served;
    uint64_t controlled;
    uint64_t crashed;

    struct client *client; // NULL: it is none

    // Of a search:
    int64_t resume_ms; // it is paused until then; 0: it is not
    bool returns;      // it has crashed, and is restarted at once
};

enum link_cut { LINK_WHOLE, LINK_SILENT, LINK_REFUSED };

struct cluster {
    const struct cluster_lab *lab;
    int published_seeds; // of the test
    char *folder;        // absolute
    uint64_t seed;
    bool is_slow;   // the network of this run
    uint32_t flags; // of fault pages, whatever the test says
    uint32_t last_flags;
    unsigned last_fault;
    struct partition *partitions; // that have not healed, newest first: owned
    struct told_rule *told_rules; // the words for each injected rule: owned
    struct random random;
    int64_t started_ms;
    int64_t limit_ms; // of the test's simulated time; CLOCK_NEVER: none
    int64_t lost_ms;  // in which the machine stood still
    bool has_reaped;  // a node that cluster_watch has not seen end
    bool is_unsolved; // a node has reached a stub
    FILE *story;      // log/harness
    FILE *facts;      // log/.faults; used only with `story`
    void (*describe)(struct cluster *c, FILE *out); // NULL: there is none
    void (*judge)(void *arg); // cluster_judge_first; NULL: none
    void *judge_arg;
    struct auditor auditor;
    bool audit_fails_over;
    void (*observe)(const struct observed *operation); // NULL: none
    struct audit *audit;                               // NULL: none has begun
    // The nodes that the current wait has asked, and its last method.
    uint64_t polled;
    const char *polled_method;
    const struct member *awaited; // the current wait has asked if it is held
    struct node *asking;          // the harness's own end of control calls
    struct member members[NAMES_MAX];
    int count;
    atomic_int_least64_t stamps; // of clients' operations, from 1 on
    // Counts the test's steps and the operations that have ended.
    _Atomic uint64_t progress;
    uint64_t napped_at;        // `progress` at the last nap,
    int64_t stalled_ms;        // and since when it has had that value
    struct watchdog *watchdog; // NULL: the nodes are not watched
    int64_t *stamps_ns;        // their times, by stamp; owned
    int64_t stamp_room;
    // cuts[a][b]: the calls that a makes to b.
    unsigned char cuts[NAMES_MAX][NAMES_MAX];
    int owners[NAMES_MAX];  // whose socket a name leads to; -1: nobody's
    bool hidden[NAMES_MAX]; // the socket of that name
    bool linked[NAMES_MAX][NAMES_MAX]; // net/a/b is there
    char *searched; // names of nodes that may crash, owned; NULL: no search
    struct thread *resumer; // of nodes that a search has paused
    // Looks are rare in the runs of a search, unless something has happened.
    bool looks_less;
    int64_t nap_ms;    // up to the next look
    struct mutex lock; // guards the rest
    struct cond news;
    bool has_news;
};

// --- story.c: what is done, and what goes wrong ---

// FOLDER/..., owned.
char *cluster_path(const struct cluster *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
char *cluster_log_tail(const struct cluster *c, const char *name); // owned
// As cluster_log, for a step of this kind.
void cluster_log_as(struct cluster *c, enum fact_kind kind, const char *format,
                    ...) __attribute__((format(printf, 3, 4)));
// Records an effect of the last line of the story (trace/fault_log.h).
void cluster_fact(struct cluster *c, enum fact_kind kind, int node,
                  int64_t other, const char *text);
// The same for each node that is in the process of `home`.
void cluster_fact_at(struct cluster *c, enum fact_kind kind,
                     const struct member *home);

struct failure {
    const char *file;
    int line;
    const char *text;
};
[[noreturn]] void failure_report(struct failure f); // to Check

// --- audit.c: what follows a failure ---

// Audits the test, and ends it. Returns only if no audit is due.
void audit_failure(struct cluster *c, struct failure first);
// During an audit: its current stage has ended without a wrong answer.
[[noreturn]] void audit_continue(struct cluster *c);
int64_t audit_deadline_ms(const struct cluster *c); // CLOCK_NEVER: no audit
// Adds the first failure to the message of a wrong answer. Owned.
char *audit_explain(const struct cluster *c, const char *wrong);

// --- request_focus.c ---

void request_focus_add(const ProtobufCMessage *request);

// --- stacks.c: what a node hangs at ---

// Where the threads of the process are, as the end of a message; owned.
char *cluster_stacks(struct cluster *c, const struct member *home);
// Has all running nodes record their stacks in their traces.
void cluster_note_stacks(struct cluster *c);
void cluster_note_stack(struct cluster *c, const struct member *home);

// --- watchdog.c: the limits of a node's process ---

void watchdog_start(struct cluster *c); // does nothing in a simulation
void watchdog_stop(struct cluster *c);
// Call it after the process of `home` has started, and before it is freed.
void watchdog_set_running(struct cluster *c, const struct member *home,
                          bool runs);
// The node that was killed at a limit, or NULL. Only a test that is failing
// passes `why`: that kills a node which seems to loop, and *why gets a sentence
// about the culprit; owned.
const struct member *watchdog_culprit(struct cluster *c, char **why);

// --- blame.c: findings that override what the test has seen ---

// Whether an injected crash has ended the last life of a node in this process.
bool member_has_crashed(struct cluster *c, const struct member *home);
// Call it for each end of a node that the harness has not caused.
void blame_end(struct cluster *c, const struct member *home,
               struct process_end end);
// Call it when the test may be about to fail: looks at the nodes whose ends
// have not been noticed yet.
void blame_outside(struct cluster *c);

// --- members.c: names ---

struct member *cluster_member(struct cluster *c, const char *name);
struct member *home_of(struct cluster *c, const struct member *m);
bool member_runs(struct cluster *c, const struct member *m);
struct count_life member_life(struct cluster *c, const struct member *m);
// The counters for peers numbered below `peers`. They are valid until the
// caller waits, or passes them to member_counts_close (NULL is fine).
struct count_page *member_counts(struct cluster *c, const struct member *m,
                                 int peers);
void member_counts_close(struct count_page *page);
// Calls each(c, m, arg) for each name in a list between blanks, NULL for all.
void cluster_each(struct cluster *c, const char *names,
                  void (*each)(struct cluster *c, struct member *m, void *arg),
                  void *arg);
// The same list as a set, with a bit for each member's number.
uint64_t cluster_set_of(struct cluster *c, const char *names);
static inline bool set_has(uint64_t set, int number)
{
    return (set >> number & 1) != 0;
}
// Fails the test with a sentence if the fault model forbids it: now, for a
// node that was started; or ordered for one that may not have been yet, and
// then when it is.
void cluster_allow(struct cluster *c, const struct member *m, unsigned what,
                   const char *deed);
void cluster_allow_ahead(struct cluster *c, struct member *m, unsigned what,
                         const char *deed);
void cluster_allow_wanted(struct cluster *c, const struct member *m);
// Whether the node has announced, or called, a method of this name.
bool member_has_method(struct cluster *c, const struct member *m,
                       const char *method);
// The methods that faults at `m` name must be served by it.
void member_check_methods(struct cluster *c, struct member *m);
void member_needs_method(struct cluster *c, struct member *m,
                         const char *method);

// --- nodes.c: processes ---

// For the test program build/debug/tests/lab1-mapreduce/cluster_test, "mr" is
// build/debug/bin/mr. Owned.
char *cluster_program_path(const char *program);
// Fails the test if a node has ended that was not told to.
void cluster_watch(struct cluster *c);
// Fails the test if any node has come to code that nobody has written yet: a
// call that goes wrong may be seen before the end of who did it.
void cluster_expect_solved(struct cluster *c);
// The test fails: tells the runner what is not implemented at any node.
void cluster_note_unsolved(struct cluster *c);
// One look later: a nap of some milliseconds, and cluster_watch.
void cluster_step(struct cluster *c);
// The same, but with processes the nap ends at `until_ms` (cluster_clock_ms).
void cluster_step_toward(struct cluster *c, int64_t until_ms);
// Something has happened that is waited for: the next look comes at once.
void cluster_notice(struct cluster *c);
// clock_now_ms, but for the time in which the machine stood still: what is
// waited for had none either. For all patience of the harness.
int64_t cluster_clock_ms(const struct cluster *c);
// 1, unless the machine is overloaded: the test has waited for a processor for
// more than half of its time. Then by what factor that has slowed it, up to 5.
double cluster_slowdown(const struct cluster *c);
// Is a wait of `ticks` over that began at `begun_ms` (cluster_clock_ms)? Long
// waits are stretched by cluster_slowdown.
bool cluster_wait_is_over(const struct cluster *c, int64_t begun_ms, int ticks);
// Ends all nodes in order.
void cluster_end_nodes(struct cluster *c);
void cluster_free_nodes(struct cluster *c);

// --- sandbox.c: walls around each node ---

bool sandbox_is_on(void);
// process_spawn, with a new working and home directory for each real process: a
// restarted node finds only its disk. A sandbox lasts until sandbox_close.
int sandbox_spawn(struct cluster *c, struct member *home,
                  const struct process_spec *spec, struct process **out);
// Stops or continues all processes of the node, those too that have left its
// process group. Harmless without a sandbox.
void sandbox_set_paused(struct cluster *c, const struct member *home,
                        bool paused);
// Call when the node has been waited for: ends what it has left. In order: then
// it must not have left any process. Harmless without a sandbox.
void sandbox_close(struct cluster *c, struct member *home, bool in_order);

// --- search.c: faults that a search has chosen ---

// Restarts nodes that are to return. Call often.
void search_restart_crashed(struct cluster *c);
// The search chooses no more faults, and ends none.
void search_stop(struct cluster *c);

// --- in_gdb.c: the node that NODE of `make gdb` names ---

void find_gdb_node(struct cluster *c); // exits with status 2 if it has none
// If one simulated node is chosen, all nodes must start by the second function.
bool cluster_is_simulated_in_gdb(void);
int cluster_spawn_in_gdb(struct cluster *c, const struct member *home,
                         struct process_spec spec, struct process **out);
bool is_in_gdb(const struct member *home); // as a process
int spawn_in_gdb(const struct member *home, struct process **out);
// Call next: ends the test program when gdb ends and the node should run.
void watch_gdb(const struct member *home);
void unwatch_gdb(void); // the node has ended; waits until that was noticed
[[noreturn]] void leave_with_gdb(void);  // the same, at once
void end_gdb(const struct member *home); // and the node

// --- network.c: links ---
// The node has a new socket: others find it.
void cluster_link_new(struct cluster *c, struct member *m);

// Heals the partition with this number, if there is one.
void partitions_undo(struct cluster *c, unsigned fault);

// --- spoil.c ---

void told_rules_free(struct cluster *c);

// Gives the run the slow network (check/slow_network.h), before nodes start.
void cluster_slow_down(struct cluster *c);
// Call it when the node gets its role.
void member_set_network(struct cluster *c, struct member *m);

// Whether the point is in a call, so that it has a method.
bool crash_is_in_call(enum crash_kind kind);
// The node has not reached its last point: has the failure show where the calls
// of that method went.
void member_focus_on_point(const struct member *m);

// --- clients.c ---

void client_attach(struct cluster *c, struct member *m);
// A line, behind a newline, for each operation that has not ended; these
// operations join the focus.
void clients_print_running(struct cluster *c, FILE *out);
// Passes each client's last operation to c->observe, unless it has it already.
void clients_observe(struct cluster *c, bool also_running);
void clients_stop(struct cluster *c);

// --- grading/harness/seeds, in test programs that are linked with the
// simulation ---

bool seeds_wanted(void) __attribute__((weak));
int seeds_main(const char *program, const char *suite,
               const struct graded_test *tests, size_t count)
    __attribute__((weak));
void search_test(const char *program, const char *suite,
                 const struct graded_test *test) __attribute__((weak));
void search_run_ended(void) __attribute__((weak));
void batch_allow(char *path) __attribute__((weak));
bool batch_next_seed(int nodes, uint64_t *seed) __attribute__((weak));

// --- setup.c ---

void cluster_set_up(struct cluster *c, const struct cluster_lab *lab,
                    const char *nodes);
void cluster_tear_down(struct cluster *c); // ends all, audits, frees

#endif
