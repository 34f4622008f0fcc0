// kinds.c - defines each kind of fault that the fault generator
// (grading/swarm.h) can inject: how it begins, how it ends, and how it is
// described.
//
// Start at kind_table, near the end, which has a row for each kind. The row
// "pause", for example, names three functions. For a pause of the node s2,
// faults.c calls them like this:
//
//     describe_victims   completes the description, "pause s2"
//     pause_victims      begins the fault through grading/cluster.h
//     resume_victims     ends it, some ticks later
//
// A `struct fault` has been drawn before it gets here. f->victims are the nodes
// that it hits, with one bit for each node. A network fault affects their calls
// to or from a second set, f->partners.
//
// Faults overlap, so a function that ends one assumes nothing about its
// victims: another fault may have killed or restarted them meanwhile.
//
// docs/maintain/recipes.md explains how to add a kind.
#include <string.h>

#include "grading/harness/swarm/swarm_private.h"

enum {
    PASSES_MAX = 8,     // a victim passes its crash point at most this often
    SPLIT_PERCENT = 60, // the share of links that a split cuts
    NARROW_BYTES_MIN = 1 << 10, // the lowest bandwidth, in bytes per tick
    // A link that loses or delays no more than this counts as nearly intact.
    MILD_PERCENT = 10,
    MILD_TICKS = 3,
    CLOCK_STEP_MAX_MS = 3600 * 1000,
    DRIFT_MAX = 10, // of a clock, in percent
};

// Returns the random stream for the details that struct fault has no field for.
// Each call starts the stream again from f->key, so the functions that begin
// and describe a fault draw the same numbers.
static struct random details_of(const struct fault *f)
{
    struct random rng;
    random_init(&rng, f->key);
    return rng;
}

// Removes the partitions, message rules and crash points that the fault has
// set. faults.c has noted their numbers in first_id and last_id.
static void undo(struct swarm *s, const struct fault *f)
{
    for (unsigned number = f->first_id; number <= f->last_id; number++)
        cluster_undo(s->c, number);
}

// --- Processes -------------------------------------------------------------

static void kill_victims(struct swarm *s, const struct fault *f)
{
    uint64_t running = nodes_running(s, f->victims);
    for (EACH_NODE(i, running))
        cluster_kill(s->c, name_of(s, i));
}

static void fail_power(struct swarm *s, const struct fault *f)
{
    cluster_fail_power(s->c, names_of(s->c, f->victims).text);
}

// Restarts the victims that may restart, first killing those that still run.
// Only the nodes in `with_disk` keep their disks. No node restarts once a
// finite workload, such as a MapReduce job, is done.
static void restart(struct swarm *s, const struct fault *f, uint64_t with_disk)
{
    uint64_t returning = nodes_restartable(s, f->victims);
    for (EACH_NODE(i, returning)) {
        if (!cluster_has_ended(s->c, name_of(s, i)))
            cluster_kill(s->c, name_of(s, i));
        if (!swarm_is_done(s))
            cluster_restart(s->c, name_of(s, i),
                            set_has(with_disk, i) ? DISK_KEPT : DISK_LOST);
    }
}

// Restarts the victims, with their disks where the fault model has durable
// storage (ALLOW_RESTART), and otherwise empty.
static void restart_victims(struct swarm *s, const struct fault *f)
{
    restart(s, f, nodes_allowing(s, f->victims, ALLOW_RESTART));
}

static void restart_without_disks(struct swarm *s, const struct fault *f)
{
    restart(s, f, 0);
}

// Ends the fault that arm_crash has begun. A victim that has not crashed yet is
// killed now.
static void end_crash(struct swarm *s, const struct fault *f)
{
    undo(s, f);
    kill_victims(s, f);
    restart_victims(s, f);
}

// Returns n such that the fault strikes when a victim passes f->point for the
// n-th time. Small numbers are more likely.
static uint64_t passes_of(const struct fault *f)
{
    struct random rng = details_of(f);
    return (uint64_t)draw_log_uniform(&rng, 1, PASSES_MAX);
}

// Makes each victim crash when it reaches f->point. A *point* is a place in a
// node's code, such as just before a reply.
static void arm_crash(struct swarm *s, const struct fault *f)
{
    for (EACH_NODE(i, f->victims))
        cluster_crash_at(s->c, name_of(s, i), f->point, method_of(f),
                         passes_of(f));
}

// Like arm_crash, but only *holds* (suspends) the thread that reaches the
// point.
static void arm_hold(struct swarm *s, const struct fault *f)
{
    for (EACH_NODE(i, f->victims))
        cluster_hold_at(s->c, name_of(s, i), f->point, method_of(f),
                        passes_of(f));
}

static void break_disk(struct swarm *s, const struct fault *f)
{
    struct random rng = details_of(f);
    enum disk_state state = draw_chance(&rng, 50) ? DISK_FULL : DISK_FAILS;
    for (EACH_NODE(i, f->victims))
        cluster_set_disk(s->c, name_of(s, i), state);
}

// A victim that has seen a disk error may be about to exit, so all victims are
// killed and restarted.
static void repair_disk(struct swarm *s, const struct fault *f)
{
    kill_victims(s, f);
    for (EACH_NODE(i, f->victims))
        cluster_set_disk(s->c, name_of(s, i), DISK_WORKS);
    restart_victims(s, f);
}

static void pause_victims(struct swarm *s, const struct fault *f)
{
    for (EACH_NODE(i, f->victims))
        cluster_pause(s->c, name_of(s, i));
}

static void resume_victims(struct swarm *s, const struct fault *f)
{
    for (EACH_NODE(i, f->victims))
        if (cluster_is_paused(s->c, name_of(s, i)))
            cluster_resume(s->c, name_of(s, i));
}

// Steps each victim's wall clock forward or back, and lets it drift. The clock
// stays wrong after the fault, since `undo` finds nothing to remove.
static void set_clock(struct swarm *s, const struct fault *f)
{
    struct random rng = details_of(f);
    for (EACH_NODE(i, f->victims)) {
        int step_ms = draw_log_uniform(&rng, 1, CLOCK_STEP_MAX_MS);
        cluster_step_clock(s->c, name_of(s, i),
                           draw_chance(&rng, 50) ? step_ms : -step_ms);
        cluster_drift_clock(s->c, name_of(s, i),
                            draw_between(&rng, -DRIFT_MAX, DRIFT_MAX));
    }
}

// --- Sockets ---------------------------------------------------------------

static void hide_sockets(struct swarm *s, const struct fault *f)
{
    for (EACH_NODE(i, f->victims))
        cluster_hide_socket(s->c, name_of(s, i));
}

// Ends hide_sockets. A victim that has restarted since has a visible socket.
static void show_sockets(struct swarm *s, const struct fault *f)
{
    uint64_t running = nodes_running(s, f->victims);
    for (EACH_NODE(i, running))
        if (s->c->hidden[i])
            cluster_show_socket(s->c, name_of(s, i));
}

static void delete_sockets(struct swarm *s, const struct fault *f)
{
    for (EACH_NODE(i, f->victims))
        cluster_delete_socket(s->c, name_of(s, i));
}

// --- Partitions ------------------------------------------------------------

// Returns whether calls across the partition are refused at once, or time out.
static enum cluster_cut cut_of(const struct fault *f)
{
    return f->refuses ? CUT_REFUSE : CUT_SILENT;
}

// Partitions the victims from their partners, in one direction or in both.
static void cut_off(struct swarm *s, const struct fault *f)
{
    struct names victims = names_of(s->c, f->victims);
    struct names others = names_of(s->c, links_far_side(s, f));
    switch (f->direction) {
    case CALLS_IN:
        cluster_cut(s->c, others.text, victims.text, cut_of(f));
        break;
    case CALLS_OUT:
        cluster_cut(s->c, victims.text, others.text, cut_of(f));
        break;
    case CALLS_BOTH:
        cluster_partition(s->c, victims.text, others.text, cut_of(f));
        break;
    }
}

// Cuts a random part of the links between the victims, deciding separately for
// each direction.
static void split(struct swarm *s, const struct fault *f)
{
    struct random rng = details_of(f);
    for (EACH_NODE(from, f->victims)) {
        uint64_t to = 0;
        for (EACH_NODE(i, f->victims))
            if (i != from && draw_chance(&rng, SPLIT_PERCENT))
                to |= set_of(i);
        if (to != 0)
            cluster_cut(s->c, name_of(s, from), names_of(s->c, to).text,
                        cut_of(f));
    }
}

// --- Messages --------------------------------------------------------------

// These four supply a rule's effect. messages_inject (targets.c) adds the
// senders, receivers and method to which it applies.
static void lose_requests(struct swarm *s, const struct fault *f)
{
    messages_inject(s, f,
                    (struct cluster_rule){.lose_request_percent = f->percent});
}

static void lose_replies(struct swarm *s, const struct fault *f)
{
    messages_inject(s, f,
                    (struct cluster_rule){.lose_reply_percent = f->percent});
}

// The caller gets no reply to a late request, but the request still runs later.
static void make_late(struct swarm *s, const struct fault *f)
{
    messages_inject(s, f,
                    (struct cluster_rule){.late_percent = f->percent,
                                          .late_ticks = f->message_ticks});
}

static void delay(struct swarm *s, const struct fault *f)
{
    messages_inject(s, f,
                    (struct cluster_rule){.delay_percent = f->percent,
                                          .delay_max_ticks = f->message_ticks});
}

// This function and the next decide whether a fault makes its links flaky:
// neither dead nor nearly intact. Such a fault must end before the test demands
// answers.
static bool loses_some(const struct fault *f)
{
    return f->percent > MILD_PERCENT && f->percent < 100;
}

static bool delays_much(const struct fault *f)
{
    return f->message_ticks > MILD_TICKS;
}

// --- Bandwidth -------------------------------------------------------------

// Returns the bytes per tick during the fault. The highest value is
// RPC_TICK_BYTES, the least that the labs' timeouts assume.
static int bandwidth_of(const struct fault *f)
{
    struct random rng = details_of(f);
    return draw_log_uniform(&rng, NARROW_BYTES_MIN, RPC_TICK_BYTES);
}

// Lowers the bandwidth of all links, until `widen` restores it.
static void narrow(struct swarm *s, const struct fault *f)
{
    cluster_log_fault(s->c, "%s", f->description);
    network_limit(bandwidth_of(f));
}

static void widen(struct swarm *s, const struct fault *)
{
    cluster_log(s->c, "the links have their earlier bandwidth");
    network_limit(s->bytes_per_tick);
}

// --- Descriptions ----------------------------------------------------------

// Returns the nodes' names, or "all", "clients" or "servers" if the set is
// exactly one of those.
static struct names short_names_of(const struct swarm *s, uint64_t set)
{
    struct names names = names_of(s->c, set);
    if (set == (s->servers | s->clients))
        strcpy(names.text, "all");
    else if (set == s->clients)
        strcpy(names.text, "clients");
    else if (set == s->servers)
        strcpy(names.text, "servers");
    return names;
}

static void describe_victims(const struct swarm *s, const struct fault *f,
                             FILE *out)
{
    fputs(short_names_of(s, f->victims).text, out);
}

static void describe_point(const struct swarm *s, const struct fault *f,
                           FILE *out)
{
    describe_victims(s, f, out);
    fprintf(out, " %s %s", crash_kind_text(f->point),
            method_of(f) != NULL ? f->method : "anything");
}

static void describe_links(const struct swarm *s, const struct fault *f,
                           FILE *out)
{
    static const char *const arrows[] = {
        [CALLS_IN] = "<-", [CALLS_OUT] = "->", [CALLS_BOTH] = "<->"};
    describe_victims(s, f, out);
    fprintf(out, " %s %s", arrows[f->direction],
            short_names_of(s, f->partners).text);
}

static void describe_messages(const struct swarm *s, const struct fault *f,
                              FILE *out)
{
    describe_links(s, f, out);
    fprintf(out, ", %d %% of %s", f->percent,
            method_of(f) != NULL ? f->method : "all calls");
}

static void describe_bandwidth(const struct swarm *, const struct fault *f,
                               FILE *out)
{
    fprintf(out, "all links to %d bytes a tick", bandwidth_of(f));
}

// --- The table -------------------------------------------------------------

// A row begins with the name, the target (what the fault acts on; targets.c),
// and the functions that begin, end and describe the fault. The other fields:
//
//     needs           what the lab's fault model must allow at a victim
//     uses            the parts of a victim that no other fault may also use
//     weight          how often the kind is drawn, relative to the others
//     at_all_percent  how often it hits all possible victims at once
//     stops           it ends the victim's process
//     wipes           it erases the victim's disk
//     silences        it can make a node fail completely
//     is_flaky        says whether it leaves a link unreliable (fault_may_last)
//
// Changing a weight changes the run of every seed.
const struct kind kind_table[] = {
    [KIND_KILL] = {"kill", &on_nodes, kill_victims, restart_victims,
                   describe_victims, .needs = ALLOW_KILL, .uses = USES_PROCESS,
                   .weight = 8, .stops = true, .silences = true},
    [KIND_POWER] = {"power", &on_nodes, fail_power, restart_victims,
                    describe_victims, .needs = ALLOW_KILL | ALLOW_RESTART,
                    .uses = USES_PROCESS, .weight = 5, .at_all_percent = 40,
                    .stops = true},
    [KIND_WIPE] = {"wipe", &on_nodes, kill_victims, restart_without_disks,
                   describe_victims,
                   .needs = ALLOW_KILL | ALLOW_RESTART | ALLOW_RESTART_EMPTY,
                   .uses = USES_PROCESS, .weight = 2, .stops = true,
                   .wipes = true},
    [KIND_CRASH] = {"crash", &on_points, arm_crash, end_crash, describe_point,
                    .needs = ALLOW_KILL, .uses = USES_PROCESS, .weight = 6,
                    .stops = true},
    [KIND_DISK] = {"disk", &on_nodes, break_disk, repair_disk, describe_victims,
                   .needs = ALLOW_KILL | ALLOW_RESTART | ALLOW_DISK,
                   .uses = USES_PROCESS | USES_SOCKET, .weight = 2,
                   .stops = true},
    [KIND_PAUSE] = {"pause", &on_nodes, pause_victims, resume_victims,
                    describe_victims, .needs = ALLOW_PAUSE,
                    .uses = USES_PROCESS, .weight = 6, .silences = true},
    [KIND_HOLD] = {"hold", &on_points, arm_hold, undo, describe_point,
                   .needs = ALLOW_PAUSE, .uses = USES_PROCESS, .weight = 4},
    [KIND_HIDE] = {"hide", &on_nodes, hide_sockets, show_sockets,
                   describe_victims, .needs = ALLOW_SOCKET, .uses = USES_SOCKET,
                   .weight = 5},
    [KIND_DELETE] = {"delete", &on_nodes, delete_sockets, restart_victims,
                     describe_victims, .needs = ALLOW_KILL | ALLOW_SOCKET,
                     .uses = USES_PROCESS | USES_SOCKET, .weight = 2,
                     .stops = true, .silences = true},
    [KIND_CUT] = {"cut", &on_links, cut_off, undo, describe_links,
                  .needs = ALLOW_CUT, .weight = 14, .silences = true},
    [KIND_SPLIT] = {"split", &on_nodes, split, undo, describe_victims,
                    .needs = ALLOW_CUT, .weight = 4, .at_all_percent = 100},
    [KIND_LOSE_REQUESTS] = {"lose", &on_messages, lose_requests, undo,
                            describe_messages, .needs = ALLOW_LOSS, .weight = 5,
                            .is_flaky = loses_some},
    [KIND_LOSE_REPLIES] = {"lose-replies", &on_messages, lose_replies, undo,
                           describe_messages, .needs = ALLOW_LOSS, .weight = 6,
                           .is_flaky = loses_some},
    [KIND_LATE] = {"late", &on_messages, make_late, undo, describe_messages,
                   .needs = ALLOW_LOSS, .weight = 7, .is_flaky = loses_some},
    [KIND_DELAY] = {"delay", &on_messages, delay, undo, describe_messages,
                    .needs = ALLOW_LOSS, .weight = 5, .is_flaky = delays_much},
    [KIND_CLOCK] = {"clock", &on_nodes, set_clock, undo, describe_victims,
                    .needs = ALLOW_CLOCK, .weight = 4},

    // The remaining kinds are drawn separately and have no weight, so that
    // adding one changes no other draw. `.extra = {40, AIM_GROUP, 32, 255}`
    // means that 40 % of the phases of random faults have this kind, that it
    // aims at a whole replica group, and that its mean length is 32 to 255
    // ticks. The two "block" kinds lose all messages instead of some.
    [KIND_HANG] = {"hang", &on_nodes, pause_victims, resume_victims,
                   describe_victims, .needs = ALLOW_PAUSE, .uses = USES_PROCESS,
                   .extra = {40, AIM_GROUP, 32, 255}},
    [KIND_BLOCK_REQUESTS] = {"block", &on_messages, lose_requests, undo,
                             describe_messages, .needs = ALLOW_LOSS,
                             .extra = {40, AIM_GROUP, 64, 511}},
    [KIND_BLOCK_REPLIES] = {"block-replies", &on_messages, lose_replies, undo,
                            describe_messages, .needs = ALLOW_LOSS,
                            .extra = {40, AIM_GROUP, 64, 511}},
    [KIND_NARROW] = {"narrow", &on_nodes, narrow, widen, describe_bandwidth,
                     .needs = ALLOW_LOSS, .extra = {10, AIM_ALL, 8, 127}},
    [KIND_KILL_CLIENTS] = {"kill-clients", &on_clients, kill_victims,
                           restart_victims, describe_victims,
                           .needs = ALLOW_KILL | ALLOW_RESTART_EMPTY,
                           .uses = USES_PROCESS, .stops = true,
                           .extra = {30, AIM_ANY, 2, 63}},
    [KIND_PAUSE_CLIENTS] = {"pause-clients", &on_clients, pause_victims,
                            resume_victims, describe_victims,
                            .needs = ALLOW_PAUSE, .uses = USES_PROCESS,
                            .extra = {15, AIM_ANY, 8, 127}},
};
static_assert(sizeof kind_table / sizeof *kind_table == KINDS,
              "each kind needs a row");

bool kind_hits_messages(enum fault_kind kind)
{
    return kind_table[kind].target == &on_messages;
}

// Returns the nodes of `set` at which the fault model allows this kind.
uint64_t kind_victims(const struct swarm *s, enum fault_kind kind, uint64_t set)
{
    return kind_table[kind].target->victims(s, kind_table[kind].needs, set);
}

// Returns whether the fault may stay active while the test demands answers. It
// must leave each link either dead or nearly intact, because no assignment
// promises that a service notices a node which loses half of its calls, or all
// calls of one method.
bool fault_may_last(const struct fault *f)
{
    const struct kind *kind = &kind_table[f->kind];
    return method_of(f) == NULL &&
           (kind->is_flaky == NULL || !kind->is_flaky(f));
}

// Sets f->description, for example to "cut s1 <-> servers".
void fault_describe(const struct swarm *s, struct fault *f)
{
    memset(f->description, 0, sizeof f->description);
    FILE *out = fmemopen(f->description, sizeof f->description - 1, "w");
    fprintf(out, "%s ", kind_table[f->kind].name);
    kind_table[f->kind].describe(s, f, out);
    fclose(out);
}
