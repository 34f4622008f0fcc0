// swarm_private.h - the types and functions that the files of the fault
// generator share. Its interface for tests is grading/swarm.h.
//
// The generator injects random faults while clients work, and checks that the
// service keeps its *promise*: what the lab's assignment guarantees in spite of
// faults. Time is counted in ticks. The main types, from small to large, are:
//
//     struct fault    one fault: "pause s2 for 12 ticks"; s2 is its *victim*
//     struct kind     what all pauses, or all partitions, have in common
//     struct source   a series of faults: "pause some server every 50 ticks"
//     struct swarm    the whole run, with its sources and its active faults
//
// A run has one or more *rounds*. Each begins with a *storm*, in which several
// sources are active at once, and goes on with checks (phases.c).
//
// The seed determines the whole run. If it fails, the simulation saves a
// *trace* that names its faults, operations and phases. A *replay* runs the
// seed again, but skips whatever the trace does not name. That is how a failure
// is reduced to the few faults that it needs.
//
// A set of nodes is a uint64_t, in which bit i stands for c->members[i]. The
// last part of this header lists the files in order: each calls only those
// before it. Functions are described where they are defined.
#ifndef GRADING_SWARM_PRIVATE_H
#define GRADING_SWARM_PRIVATE_H

#include <limits.h>

#include "grading/harness/cluster/cluster_private.h"
#include "grading/swarm.h"

enum {
    SOURCES_MAX = 48,
    FAULTS_MAX = 32,       // that are active at the same time
    FOREVER = INT_MAX / 2, // in ticks; adding the current tick cannot overflow
    DESCRIPTION_BYTES = 80,
    BULK_DATA_BYTES = 1 << 20, // a workload with more data is costly to run
};

// --- Faults ----------------------------------------------------------------

// The table in kinds.c defines each kind. Add new kinds at the end, since the
// order determines what a seed draws.
enum fault_kind {
    KIND_KILL,           // the victim is killed, and restarts later if it may
    KIND_POWER,          // its machine loses power, and so its unsynced writes
    KIND_WIPE,           // it is killed, and restarts with an empty disk
    KIND_CRASH,          // it dies at a chosen point in its code
    KIND_DISK,           // its disk is full or fails
    KIND_PAUSE,          // its process is suspended
    KIND_HOLD,           // one thread is suspended at a point in its code
    KIND_HIDE,           // its socket is unreachable for a while
    KIND_DELETE,         // its socket is deleted, and later it is killed
    KIND_CUT,            // a partition between victims and partners
    KIND_SPLIT,          // random links among the victims are cut
    KIND_LOSE_REQUESTS,  // some requests are lost
    KIND_LOSE_REPLIES,   // some requests run, but their replies are lost
    KIND_LATE,           // some calls fail, but their requests run later
    KIND_DELAY,          // some calls are slow
    KIND_CLOCK,          // its wall clock jumps and drifts
    KIND_HANG,           // a long pause, usually of a whole group
    KIND_BLOCK_REQUESTS, // all requests are lost for a long time
    KIND_BLOCK_REPLIES,  // all replies are lost for a long time
    KIND_NARROW,         // all links have a low bandwidth
    KIND_KILL_CLIENTS,   // a process of clients is killed and restarted
    KIND_PAUSE_CLIENTS,  // a process of clients is suspended
    KINDS,
};

// Which calls a network fault affects: those that its victims receive from its
// partners, those that they send to them, or both.
enum direction { CALLS_IN, CALLS_OUT, CALLS_BOTH };

// One fault. Each kind uses only the fields that apply to it. For example, if
// s1 loses half of the requests from c1, then the victim is s1, the partner is
// c1, the direction is CALLS_IN, and `percent` is 50.
struct fault {
    enum fault_kind kind;
    uint64_t victims;
    uint64_t partners; // the nodes at the other end of the affected calls
    enum direction direction;
    char method[FAULT_METHOD_MAX]; // the affected RPC method, or "" for all
    int percent;                   // the share of messages that are affected
    int message_ticks;             // how long a message is late or delayed
    bool refuses; // a partition refuses calls, instead of letting them time out
    enum crash_kind point; // where in its code a victim crashes or is held
    uint64_t key;          // seeds the draws of any further details
    int ticks;             // how long the fault lasts

    // These are set when the fault begins.
    int end_tick;
    // The cluster gives an ID to each partition, message rule and crash point.
    // This fault has created those in this range, and undoes them when it ends.
    // The range is empty if first_id > last_id.
    unsigned first_id, last_id;
    char description[DESCRIPTION_BYTES]; // as in "pause s2"
};

// Returns the fault's method, or NULL for all methods, as cluster.h expects it.
static inline const char *method_of(const struct fault *f)
{
    return f->method[0] != '\0' ? f->method : NULL;
}

// The parts of a victim that a fault takes over. Two active faults cannot use
// the same part of one node.
enum { USES_PROCESS = 1, USES_SOCKET = 2 };

// How a source chooses the victims of each fault from its candidates.
enum aim {
    AIM_SAME,    // always the same node
    AIM_ANY,     // a random node each time
    AIM_BUSIEST, // the node that has recently made the most calls
    AIM_SOME,    // a random subset
    AIM_ALL,     // all of them at once
    AIM_GROUP,   // usually a whole replica group, and otherwise a part of it
};

// What a kind of fault acts on: nodes, points in their code, clients, links or
// messages. targets.c defines one target for each of these five.
struct target {
    // Returns the nodes of `set` that can be victims of a kind that needs these
    // ALLOW_... flags.
    uint64_t (*victims)(const struct swarm *s, unsigned needs, uint64_t set);
    // Returns whether the fault would affect anything, and the nodes have room
    // for its rules. NULL means always.
    bool (*fits)(struct swarm *s, const struct fault *f);
    // Returns the nodes that node `from` may fail to reach during the fault.
    uint64_t (*blocks)(struct swarm *s, const struct fault *f, int from);
};

// A row of kind_table, which says how to inject one kind of fault.
struct kind {
    // Every row sets these five.
    const char *name; // one word, which appears in saved traces
    const struct target *target;
    void (*begin)(struct swarm *s, const struct fault *f);
    void (*end)(struct swarm *s, const struct fault *f);
    void (*describe)(const struct swarm *s, const struct fault *f, FILE *out);

    unsigned needs;     // the ALLOW_... flags that a victim's role must have
    unsigned uses;      // USES_... flags
    int weight;         // how often it is drawn, relative to the other kinds
    int at_all_percent; // the share of its sources that have AIM_ALL
    bool stops;         // it ends the victim's process, sooner or later
    bool wipes;         // it also erases the victim's disk
    bool silences;      // it can make a node fail completely
    // Returns whether the fault leaves a link unreliable: neither dead nor
    // nearly intact. NULL means never.
    bool (*is_flaky)(const struct fault *f);

    // Giving a new kind a weight would change what every seed draws. So a new
    // kind sets `extra` instead. A storm draws such kinds only if
    // swarm_plays_clients, and never in a seed that grading uses.
    struct extra {
        int percent; // the share of storms that have a source of this kind
        enum aim aim;
        int least_ticks, most_ticks; // the range of a source's mean_ticks
    } extra;
};
extern const struct kind kind_table[]; // indexed by enum fault_kind

// --- Sources ---------------------------------------------------------------

// How a source chooses the partners of each fault.
enum partners {
    PARTNERS_ALL,
    PARTNERS_SERVERS,
    PARTNERS_GROUP, // the victims' replica groups
    PARTNERS_ONE,   // one server that is not a victim
    PARTNERS_CLIENTS,
    PARTNERS_OTHERS, // all servers that are not victims; never drawn at random
};

// How a source chooses the RPC method of each fault.
enum method_choice {
    METHOD_ALL,    // the fault affects every method
    METHOD_CALLED, // one of the methods that have been called
    METHOD_ANY,    // one of the methods that are served
    METHOD_RAREST, // the method with the fewest calls, but at least one
};

// A series of similar faults, one after the other. Sources run independently,
// so the faults of different sources overlap.
struct source {
    char name[32];        // identifies its faults in saved traces
    struct fault pattern; // the fields that all its faults have in common
    enum aim aim;
    enum partners partners;
    enum method_choice method_choice;
    // If this is set, a fault of one method ignores `aim` and `partners`, and
    // affects that method on every link between servers.
    bool spreads;
    uint64_t candidates; // the possible victims
    int mean_ticks;      // the mean length of a fault
    int mean_gap;        // the mean number of ticks between two faults
    bool is_periodic;    // each fault and each gap takes exactly its mean
    uint64_t count;      // the faults that it has drawn so far
    int next_tick;       // when the next fault is due
};

// --- The generator ---------------------------------------------------------

// Names separated by spaces. The struct lets functions return them by value.
struct names {
    char text[NAMES_MAX * (NODE_NAME_MAX + 1)];
};

// A client whose operations the generator begins itself (swarm_plays_clients).
struct played_client {
    int timeout_ticks; // after so many it gives up, if swarm.has_habits
    int next_tick;     // when its next operation is due
    uint64_t begun;    // its operations so far
    uint64_t left_out; // those of them that a replay has skipped
};

// The latest fault that may have kept one node from reaching another. A test
// asks for it to decide whether a stalled service has a valid excuse.
struct excuse {
    int tick;                            // the last tick in which it was active
    char description[DESCRIPTION_BYTES]; // "" if there was no such fault
};

// The state of the generator in one run. Only the test's thread uses it.
struct swarm {
    struct cluster *c;
    const struct swarm_promise *promise;
    struct swarm_work work;
    uint64_t groups[SWARM_GROUPS_MAX]; // the started nodes of each group
    uint64_t servers;
    uint64_t clients;
    int round, rounds; // the current round, from 1, and their number
    int tick;
    bool delays_crashes; // a crash must wait for promise->can_crash

    // The conditions of the network for the whole run (network.c).
    int call_ticks;     // the delay of each call between servers
    int far_ticks;      // the delay of each call between two groups
    int bytes_per_tick; // the bandwidth of each node, or 0 for no limit
    unsigned first_rule, last_rule; // the rules that cause these delays
    uint32_t test_flags;            // the test's own cluster_flags, to restore

    struct source sources[SOURCES_MAX];
    size_t source_count;
    struct fault faults[FAULTS_MAX]; // the active ones, oldest first
    size_t fault_count;

    // The servers that must serve now, and get no faults. It is empty in a
    // storm.
    uint64_t healthy;
    struct names healthy_names;
    uint64_t dead;  // servers that have crashed and cannot restart
    uint64_t wiped; // servers that have lost their disks
    // The servers that failed in swarm_outlast, and must catch up afterward.
    uint64_t returning;
    // Each server's count of calls at the latest nodes_note_activity.
    uint64_t earlier_calls[NAMES_MAX];
    // The number of faults drawn so far that last until they are healed,
    // indexed by their first victim.
    uint64_t lasting_faults[NAMES_MAX];
    // To check that certain servers have caught up, catch_up.c pins a client
    // to them: it may call no other server of their groups. This is the set of
    // servers to which each client is pinned, or 0.
    uint64_t pins[NAMES_MAX];
    struct excuse *excuses; // indexed by caller * c->count + receiver

    // The rest is used only if swarm_plays_clients. The clients' *habits* are
    // the pace and the timeouts that the seed has drawn for them.
    struct played_client played[NAMES_MAX];
    int period;          // the mean ticks between two operations of a client
    bool has_fixed_rate; // the period is exact, whatever the answers
    int patient_period;  // replaces `period` while has_habits is false
    bool has_habits;     // if false, clients wait as long as the promise allows
    uint64_t measured[NAMES_MAX]; // each client's answers in swarm_measure
    int measured_ticks; // the length of that phase, or 0 if it gave no rate
};

// Returns whether a finite workload, such as a MapReduce job, has finished.
static inline bool swarm_is_done(const struct swarm *s)
{
    return s->work.is_done != NULL && s->work.is_done(s->work.arg);
}

// Returns whether the generator *plays* the clients: it decides when each one
// begins an operation (clients.c). Otherwise the test's workload decides that.
static inline bool swarm_plays_clients(const struct swarm *s)
{
    return s->work.begin != NULL;
}

// Returns whether grading uses this run's seed. Such a run gets no new kinds of
// faults, which could change a grade.
static inline bool swarm_is_published(const struct swarm *s)
{
    uint64_t seed = cluster_seed(s->c);
    return seed >= 1 && seed <= (uint64_t)s->c->published_seeds;
}

// --- Sets of nodes ---------------------------------------------------------

// `for (EACH_NODE(i, set))` loops over the numbers of the set's members.
#define EACH_NODE(i, set)                                                      \
    int i = set_next(set, 0);                                                  \
    i >= 0;                                                                    \
    i = set_next(set, i + 1)

// Returns the first member whose number is at least `from`, or -1.
static inline int set_next(uint64_t set, int from)
{
    if (from >= NAMES_MAX || set >> from == 0)
        return -1;
    return from + __builtin_ctzll(set >> from);
}

static inline uint64_t set_of(int number)
{
    return UINT64_C(1) << number;
}

static inline int set_size(uint64_t set)
{
    return __builtin_popcountll(set);
}

static inline const char *name_of(const struct swarm *s, int number)
{
    return s->c->members[number].name;
}

// --- draws.c: random numbers that depend only on the seed and a name ---

struct random draw_stream(const struct cluster *c, const char *name,
                          uint64_t k);
bool draw_chance(struct random *rng, int percent);
int draw_between(struct random *rng, int least, int most);
int draw_log_uniform(struct random *rng, int least, int most);
int draw_mixed(struct random *rng, int least, int most);
uint64_t draw_one_of(struct random *rng, uint64_t set);
uint64_t draw_some_of(struct random *rng, uint64_t set);

// --- nodes.c: selects nodes by their roles, groups and calls ---

struct names names_of(const struct cluster *c, uint64_t set);
uint64_t nodes_started(struct cluster *c, const char *names);
uint64_t nodes_running(struct swarm *s, uint64_t set);
uint64_t nodes_allowing(const struct swarm *s, uint64_t set, unsigned allows);
uint64_t nodes_serving(const struct swarm *s, uint64_t set);
uint64_t nodes_restartable(const struct swarm *s, uint64_t set);
uint64_t nodes_with_method(struct swarm *s, uint64_t set, const char *method);
uint64_t nodes_of_groups(const struct swarm *s, uint64_t set);
bool nodes_are_enough(const struct swarm *s, uint64_t set);
uint64_t nodes_calls(struct swarm *s, int from, uint64_t to);
void nodes_note_activity(struct swarm *s, uint64_t set);
uint64_t nodes_busiest(struct swarm *s, uint64_t set);

// --- demands.c: reports which guarantees a run has checked ---

// A *demand* is a guarantee that only some seeds get to check. These are the
// generator's own, for swarm_demands and swarm_has_checked.
#define DEMAND_OUTLAST "answers while faults last"
#define DEMAND_CATCH_UP "a returned server serves"
#define DEMAND_CALLS "the limit on calls"
#define DEMAND_SPACE "the limit on memory and disks"
#define DEMAND_RATE "the rate recovers"

// --- network.c: the conditions of the network for a whole run ---

void network_draw(struct swarm *s);
void network_limit(int bytes_per_tick);
void network_restore(struct swarm *s);

// --- targets.c: where each kind of fault is possible ---

extern const struct target on_nodes, on_points, on_clients, on_links,
    on_messages;
uint64_t links_far_side(const struct swarm *s, const struct fault *f);
uint64_t messages_senders(const struct fault *f);
uint64_t messages_receivers(const struct swarm *s, const struct fault *f);
void messages_inject(struct swarm *s, const struct fault *f,
                     struct cluster_rule rule);

// --- kinds.c: how each kind of fault begins, ends and is described ---

bool kind_hits_messages(enum fault_kind kind);
uint64_t kind_victims(const struct swarm *s, enum fault_kind kind,
                      uint64_t set);
bool fault_may_last(const struct fault *f);
void fault_describe(const struct swarm *s, struct fault *f);

// --- faults.c: the list of active faults ---

bool faults_allow(struct swarm *s, const struct fault *f);
void faults_begin(struct swarm *s, struct fault f, const char *origin,
                  uint64_t k);
void faults_end_due(struct swarm *s);
void faults_end_at(struct swarm *s, uint64_t nodes);
void faults_end_using(struct swarm *s, uint64_t nodes);

// --- sources.c: draws the next fault of a source ---

uint64_t swarm_draw_partners(const struct swarm *s, enum partners partners,
                             uint64_t victims, struct random *rng);
struct fault source_next_fault(struct swarm *s, struct source *source);

// --- mix.c: draws the sources of a storm, and lasting faults ---

void mix_draw(struct swarm *s, int storm_ticks);
int mix_draw_held_back(struct swarm *s);
void mix_draw_late_replies(struct swarm *s, uint64_t server,
                           struct random *rng);
struct fault mix_draw_lasting(struct swarm *s, uint64_t victims, bool silent,
                              struct random *rng);

// --- clients.c: plays the clients ---

void clients_draw(struct swarm *s);
void clients_step(struct swarm *s);

// --- ticks.c: lets time pass ---

void ticks_pass_one(struct swarm *s);
bool phase_takes_place(const struct swarm *s, const char *phase);
int phase_ticks(const struct swarm *s, const char *phase, int least, int most);

// --- answers.c: checks that clients are answered ---

uint64_t swarm_answered(const struct swarm *s);
[[noreturn]] void answers_fail(struct swarm *s, const char *client,
                               const char *text);

// --- bounds.c: checks the limits on traffic, memory and disks ---

void bounds_expect_traffic(struct swarm *s, int ticks);
void bounds_expect_space(struct swarm *s);

// --- catch_up.c: checks that servers catch up after their faults ---

bool catch_up_can_be_checked(const struct swarm *s);
void catch_up_expect_answers(struct swarm *s, uint64_t returned);
void catch_up_expect_space(struct swarm *s);

// The remaining files only define functions of swarm.h. rates.c checks that
// throughput recovers, operator.c stops and restarts whole groups, and phases.c
// runs the phases of a round.

#endif
