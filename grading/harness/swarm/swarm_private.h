// swarm_private.h - what the files of the fault generator share (swarm.h).
//
// Each file calls only those above it:
//
//     dice.c      keyed random numbers
//     nodes.c     sets of nodes, and what the promise says about them
//     demands.c   counts what a run has checked
//     network.c   the conditions of the network that last for a whole run
//     targets.c   what faults can hit: nodes, points, links, messages
//     kinds.c     the kinds of faults: how each begins, ends and is described
//     faults.c    the faults that last now
//     mix.c       draws the sources of faults, and the faults of a source
//     operator.c  stops and restarts whole groups
//     clients.c   draws the clients' habits, and begins their operations
//     ticks.c     lets time pass
//     answers.c   demands answers
//     rates.c     demands that the rate of answers recovers
//     bounds.c    demands bounded memory, disks and traffic
//     phases.c    a round
//
// A set of nodes has a bit for each member's number (cluster_set_of).
#ifndef GRADING_SWARM_PRIVATE_H
#define GRADING_SWARM_PRIVATE_H

#include <limits.h>

#include "grading/harness/cluster/cluster_private.h"
#include "grading/swarm.h"

enum {
    SOURCES_MAX = 48,
    FAULTS_MAX = 32, // that last at the same time
    FOREVER = INT_MAX / 2,
    WORDS_BYTES = 80,
    MUCH_DATA = 1 << 20, // bytes
};

// --- dice.c ---

struct random dice_for(const struct cluster *c, const char *what, uint64_t k);
bool dice_percent(struct random *dice, int percent);
int dice_between(struct random *dice, int least, int most);
int dice_scaled(struct random *dice, int least, int most); // as swarm_draw
uint64_t dice_one_of(struct random *dice, uint64_t set);   // 0: it is empty
uint64_t dice_some_of(struct random *dice, uint64_t set);  // at least one

// --- Faults ---

enum fault_kind {
    KIND_KILL,
    KIND_POWER,
    KIND_WIPE,
    KIND_CRASH,
    KIND_DISK,
    KIND_PAUSE,
    KIND_HOLD,
    KIND_HIDE,
    KIND_DELETE,
    KIND_CUT,
    KIND_SPLIT,
    KIND_LOSE_REQUESTS,
    KIND_LOSE_REPLIES,
    KIND_LATE,
    KIND_DELAY,
    KIND_CLOCK,
    KIND_HANG,
    KIND_BLOCK_REQUESTS,
    KIND_BLOCK_REPLIES,
    KIND_NARROW,
    KIND_KILL_CLIENTS,
    KIND_PAUSE_CLIENTS,
    KINDS,
};

// Which calls between a fault's victims and its partners are affected.
enum direction { CALLS_IN, CALLS_OUT, CALLS_BOTH };

struct fault {
    enum fault_kind kind;
    uint64_t victims;
    uint64_t partners;
    enum direction direction;
    char method[FAULT_METHOD_MAX]; // "": all
    int percent;                   // of the messages
    int message_ticks;             // by which they are late or delayed
    bool refuses;                  // a partition is not silent
    enum crash_kind point;
    uint64_t key; // of the dice for further details
    int ticks;    // that it lasts

    // Set when it begins.
    int end_tick;
    unsigned first_number, last_number; // for cluster_undo
    char words[WORDS_BYTES];
};

static inline const char *method_of(const struct fault *f)
{
    return f->method[0] != '\0' ? f->method : NULL;
}

// What a fault occupies at its victims: no two faults have the same at once.
enum { USES_PROCESS = 1, USES_SOCKET = 2 };

// How a source finds the victim of each of its faults.
enum aim {
    AIM_SAME,    // one node, which flaps
    AIM_ANY,     // another one each time
    AIM_BUSIEST, // the one that has lately made most calls
    AIM_SOME,    // several at once
    AIM_ALL,
    AIM_GROUP, // mostly all nodes of one group, otherwise some of them
};

struct target {
    // The nodes of `set` that can be victims of a kind with these needs.
    uint64_t (*victims)(const struct swarm *s, unsigned needs, uint64_t set);
    // The nodes whose served methods the fault may name.
    uint64_t (*receivers)(const struct swarm *s, const struct fault *f);
    // Whether the fault would affect anything, and the fault pages have room.
    bool (*fits)(struct swarm *s, const struct fault *f);
    // The nodes that the calls of node `from` may not reach during the fault.
    uint64_t (*hides)(struct swarm *s, const struct fault *f, int from);
};

struct kind {
    // Each row has these.
    const char *name; // one word, in traces and marks
    const struct target *target;
    void (*begin)(struct swarm *s, const struct fault *f);
    void (*end)(struct swarm *s, const struct fault *f);
    void (*describe)(const struct swarm *s, const struct fault *f, FILE *out);

    unsigned needs;     // ALLOW_...: all of these
    unsigned uses;      // USES_...
    int weight;         // how many seeds have it, relative to the other kinds
    int at_all_percent; // of its sources hit all nodes at once
    bool stops;         // it ends the victim's incarnation, sooner or later
    bool wipes;         // and the victim's disk is lost
    bool silences;      // it can make a node fail completely
    // Whether the fault leaves a link neither dead nor nearly well. NULL:
    // never.
    bool (*limps)(const struct fault *f);

    // A new kind has this instead of a weight, which would change every seed.
    // It is drawn by dice of its own, where the generator plays the clients,
    // and never in a published seed.
    struct extra {
        int percent; // of the storms
        enum aim aim;
        int least_ticks, most_ticks; // the mean of a fault
    } extra;
};
extern const struct kind *const kind_table; // by enum fault_kind

enum partners {
    PARTNERS_ALL,
    PARTNERS_SERVERS,
    PARTNERS_GROUP,
    PARTNERS_ONE,
    PARTNERS_CLIENTS,
    PARTNERS_OTHERS, // the servers that are not victims: for extra kinds
};

enum focus_on {
    ON_ALL_METHODS,
    ON_CALLED_METHOD,
    ON_ANY_METHOD,
    ON_RAREST_METHOD, // of the called ones
};

// A series of similar faults, one after the other. Sources run independently,
// so their faults overlap.
struct source {
    char name[32]; // in traces
    struct fault pattern;
    enum aim aim;
    enum partners partners;
    enum focus_on focus;
    bool spreads; // once it has drawn a method, that fails at all servers
    uint64_t candidates; // for victims
    int mean_ticks;      // of a fault
    int mean_gap;        // between two faults, in ticks
    bool is_periodic;    // each fault and gap takes exactly its mean
    uint64_t count;      // faults so far
    int next_tick;
};

struct names {
    char text[NAMES_MAX * (NODE_NAME_MAX + 1)];
};

// A client that the generator plays.
struct player {
    int deadline; // ticks after which it gives up, by its habit
    int next_tick;
    uint64_t begun, left_out; // operations
};

// The latest fault that has hidden one node from another.
struct excuse {
    int tick;                // its last one
    char words[WORDS_BYTES]; // "": there was none
};

struct swarm {
    struct cluster *c;
    const struct swarm_promise *promise;
    struct swarm_work work;
    uint64_t groups[SWARM_GROUPS_MAX]; // the nodes of each that were started
    uint64_t servers;
    uint64_t clients;
    int round, rounds;
    int tick;
    int call_ticks;                 // that each call between servers takes
    int far_ticks;                  // the same between two groups
    unsigned first_rule, last_rule; // the numbers of the rules for these
    int tick_bytes;  // that a node can receive in a tick; 0: any number
    uint32_t flags;  // the test's own (cluster_flags)
    bool is_careful; // crashes wait for promise->can_crash

    struct source sources[SOURCES_MAX];
    size_t source_count;
    struct fault faults[FAULTS_MAX];
    size_t fault_count;

    uint64_t healthy; // no fault may begin at these
    struct names healthy_names;
    uint64_t gone;                // they never serve again
    uint64_t wiped;               // they have lost their disks
    uint64_t returning;           // they were left out of the last `healthy`
    uint64_t activity[NAMES_MAX]; // calls of each server, at the last look
    uint64_t lasting[NAMES_MAX];  // lasting faults of each server so far
    // For each client, the only servers of their groups that it may call.
    uint64_t pins[NAMES_MAX];
    struct excuse *excuses; // by caller and receiver

    // If the generator plays the clients:
    struct player players[NAMES_MAX];
    int period;          // mean ticks between two operations of a client
    bool has_fixed_rate; // exactly so many, whatever the answers
    int patient_period;  // the same without habits
    bool has_habits;     // now; otherwise all clients are patient
    uint64_t measured[NAMES_MAX]; // each client's answers in swarm_measure
    int measured_ticks;           // its length; 0: the rate is not known
};

static inline bool swarm_is_done(const struct swarm *s)
{
    return s->work.is_done != NULL && s->work.is_done(s->work.arg);
}

static inline bool swarm_plays_clients(const struct swarm *s)
{
    return s->work.begin != NULL;
}

// --- nodes.c ---

// for (EACH_NODE(i, set)) ...: `i` is the number of each member of the set.
#define EACH_NODE(i, set)                                                      \
    int i = set_next(set, 0);                                                  \
    i >= 0;                                                                    \
    i = set_next(set, i + 1)

// The first member whose number is at least `from`, or -1.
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

struct names names_of(const struct cluster *c, uint64_t set);
struct names nodes_names(const struct swarm *s, uint64_t set);
uint64_t nodes_started(struct cluster *c, const char *names); // NULL: none
uint64_t nodes_running(struct swarm *s, uint64_t set);
uint64_t nodes_allowing(const struct swarm *s, uint64_t set, unsigned allows);
uint64_t nodes_serving(const struct swarm *s, uint64_t set);
uint64_t nodes_restartable(const struct swarm *s, uint64_t set);
uint64_t nodes_with_method(struct swarm *s, uint64_t set, const char *method);
// These nodes and the other nodes of their groups.
uint64_t nodes_of_groups(const struct swarm *s, uint64_t set);
// Whether each group has as many of these nodes as it needs.
bool nodes_are_enough(const struct swarm *s, uint64_t set);

// The calls that a node has made to the nodes `to`, also the refused ones.
uint64_t nodes_calls(struct swarm *s, int from, uint64_t to);

// --- demands.c ---

enum demand {
    DEMAND_OUTLAST,
    DEMAND_CATCH_UP,
    DEMAND_CALLS,
    DEMAND_SPACE,
    DEMAND_RATE,
};
void demand_declare(enum demand demand);
void demand_note_check(enum demand demand);

// --- network.c ---

void network_draw(struct swarm *s);
void network_limit(int tick_bytes); // as in struct swarm
void network_restore(struct swarm *s);

// --- targets.c ---

extern const struct target on_nodes, on_points, on_clients, on_links,
    on_messages;

// The partners that the victims can be cut off from.
uint64_t links_far_side(const struct swarm *s, const struct fault *f);
uint64_t messages_senders(const struct fault *f);
// Applies the effects of `rule` to the messages that `f` selects.
void messages_inject(struct swarm *s, const struct fault *f,
                     struct cluster_rule rule);

// --- kinds.c ---

// The nodes of `set` at which the fault model allows this kind.
uint64_t kind_victims(const struct swarm *s, enum fault_kind kind,
                      uint64_t set);
// Whether it leaves a link dead, or nearly well. No assignment promises to
// notice a node that limps: one that loses half of its calls, or one method.
bool fault_may_last(const struct fault *f);
void fault_describe(const struct swarm *s, struct fault *f);

// --- faults.c ---

// Begins the k-th fault of `who`. False: the fault model or another fault
// prevents it now, or a replay leaves it out.
bool faults_begin(struct swarm *s, struct fault f, const char *who, uint64_t k);
bool faults_allow(struct swarm *s, const struct fault *f);
void faults_end_due(struct swarm *s);
// Ends all faults that harm one of these nodes.
void faults_end_at(struct swarm *s, uint64_t nodes);
// The same for those that occupy a process or a socket.
void faults_end_using(struct swarm *s, uint64_t nodes);

// --- mix.c ---

// Replaces the sources with those of this round's storm.
void mix_draw(struct swarm *s, int storm_ticks);
// The same for swarm_promise.holds_back. Returns the storm's ticks.
int mix_draw_held_back(struct swarm *s);
// Draws the next fault of a source, and the time of the one after it.
struct fault mix_next(struct swarm *s, struct source *from);
// The node that matters most usually makes the most calls: the one of `nodes`
// that has, since mix_note_activity.
uint64_t mix_busiest(struct swarm *s, uint64_t nodes);
void mix_note_activity(struct swarm *s, uint64_t nodes);
// A fault that lasts, at these victims. If `silent`, they fail completely.
struct fault mix_lasting(struct swarm *s, uint64_t victims, bool silent,
                         struct random *dice);

// --- clients.c ---

// Draws the habits, and sets work.ticks.
void clients_draw(struct swarm *s);
void clients_step(struct swarm *s);

// --- ticks.c ---

void ticks_pass_one(struct swarm *s);
// False if a simulation that shrinks a failure leaves the phase out.
bool phase_takes_place(const struct swarm *s, const char *phase);
// The length of a phase, within what the work and the world can afford.
int phase_ticks(const struct swarm *s, const char *phase, int least, int most);

// --- answers.c ---

uint64_t swarm_answered(const struct swarm *s); // of all clients
// Fails the test with `text` and the faults that last. `client` may be NULL.
_Noreturn void answers_fail(struct swarm *s, const char *client,
                            const char *text);

// --- bounds.c ---

void bounds_declare(const struct swarm *s);
// Passes so many ticks, in which healthy servers must not send too much.
void bounds_expect_traffic(struct swarm *s, int ticks);
// Passes ticks until no healthy server has too much in memory or on its disk.
void bounds_expect_space(struct swarm *s);

#endif
