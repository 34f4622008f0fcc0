// kinds.c - the kinds of generated faults: how each begins and ends.
//
// Faults overlap, so an end assumes nothing: another fault may have restarted
// the victim meanwhile.
#include <string.h>

#include "grading/harness/swarm/swarm_private.h"

enum {
    PASSES_MAX = 8,     // of a point, before a crash or a hold
    SPLIT_PERCENT = 60, // of all links are cut
    MILD_PERCENT = 10,
    MILD_TICKS = 3,
    CLOCK_STEP_MS = 3600 * 1000,
    CLOCK_DRIFT_PERCENT = 10,
};

static struct random details_of(const struct fault *f)
{
    struct random dice;
    random_init(&dice, f->key);
    return dice;
}

static const char *method_of(const struct fault *f)
{
    return f->method[0] != '\0' ? f->method : NULL;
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
    cluster_fail_power(s->c, nodes_names(s, f->victims).text);
}

static void restart_victims(struct swarm *s, const struct fault *f)
{
    uint64_t returning = nodes_restartable(s, f->victims);
    uint64_t keeping = nodes_allowing(s, f->victims, ALLOW_RESTART);
    if (f->kind == KIND_WIPE)
        keeping = 0;
    for (EACH_NODE(i, returning)) {
        if (!cluster_has_ended(s->c, name_of(s, i)))
            cluster_kill(s->c, name_of(s, i));
        if (!swarm_is_done(s))
            cluster_restart(s->c, name_of(s, i),
                            set_has(keeping, i) ? DISK_KEPT : DISK_LOST);
    }
}

// A victim that has not reached its crash point is killed now.
static void end_crash(struct swarm *s, const struct fault *f)
{
    kill_victims(s, f);
    restart_victims(s, f);
}

static void arm_point(struct swarm *s, const struct fault *f)
{
    struct random dice = details_of(f);
    uint64_t count = (uint64_t)dice_scaled(&dice, 1, PASSES_MAX);
    for (EACH_NODE(i, f->victims)) {
        if (f->kind == KIND_HOLD)
            cluster_hold_at(s->c, name_of(s, i), f->point, method_of(f), count);
        else
            cluster_crash_at(s->c, name_of(s, i), f->point, method_of(f),
                             count);
    }
}

static void break_disk(struct swarm *s, const struct fault *f)
{
    struct random dice = details_of(f);
    enum disk_state state = dice_percent(&dice, 50) ? DISK_FULL : DISK_FAILS;
    for (EACH_NODE(i, f->victims))
        cluster_set_disk(s->c, name_of(s, i), state);
}

// A victim that has seen an error may be about to exit.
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

static void set_clock(struct swarm *s, const struct fault *f)
{
    struct random dice = details_of(f);
    for (EACH_NODE(i, f->victims)) {
        int step_ms = dice_scaled(&dice, 1, CLOCK_STEP_MS);
        cluster_step_clock(s->c, name_of(s, i),
                           dice_percent(&dice, 50) ? step_ms : -step_ms);
        cluster_drift_clock(
            s->c, name_of(s, i),
            dice_between(&dice, -CLOCK_DRIFT_PERCENT, CLOCK_DRIFT_PERCENT));
    }
}

// --- Sockets ---------------------------------------------------------------

static void hide_sockets(struct swarm *s, const struct fault *f)
{
    for (EACH_NODE(i, f->victims))
        cluster_hide_socket(s->c, name_of(s, i));
}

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

static enum cluster_cut cut_of(const struct fault *f)
{
    return f->refuses ? CUT_REFUSE : CUT_SILENT;
}

static uint64_t far_side(const struct swarm *s, const struct fault *f)
{
    return nodes_allowing(s, f->partners & ~f->victims, ALLOW_CUT);
}

static void cut_off(struct swarm *s, const struct fault *f)
{
    struct names victims = nodes_names(s, f->victims);
    struct names others = nodes_names(s, far_side(s, f));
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

// Cuts most links between the victims, each direction by itself.
static void split(struct swarm *s, const struct fault *f)
{
    struct random dice = details_of(f);
    for (EACH_NODE(from, f->victims)) {
        uint64_t to = 0;
        for (EACH_NODE(i, f->victims))
            if (i != from && dice_percent(&dice, SPLIT_PERCENT))
                to |= set_of(i);
        if (to != 0)
            cluster_cut(s->c, name_of(s, from), nodes_names(s, to).text,
                        cut_of(f));
    }
}

// --- Messages --------------------------------------------------------------

static uint64_t senders_of(const struct fault *f)
{
    return f->direction == CALLS_OUT ? f->victims : f->partners;
}

uint64_t fault_receivers(const struct swarm *s, const struct fault *f)
{
    if (!kind_table[f->kind].has_messages)
        return nodes_serving(s, f->victims);
    uint64_t at = f->direction == CALLS_OUT ? f->partners : f->victims;
    return nodes_serving(s, nodes_allowing(s, at & s->servers, ALLOW_LOSS));
}

// Such a fault takes one rule in a page, not one for each sender. Clients do
// not call the methods that servers call.
static bool is_from_all(const struct swarm *s, const struct fault *f)
{
    return senders_of(f) == (s->servers | s->clients) ||
           (senders_of(f) == s->servers && method_of(f) != NULL);
}

static uint64_t nodes_with_method(struct swarm *s, uint64_t set,
                                  const char *method)
{
    uint64_t having = 0;
    for (EACH_NODE(i, set))
        if (method == NULL ||
            member_has_method(s->c, &s->c->members[i], method))
            having |= set_of(i);
    return having;
}

static void inject(struct swarm *s, const struct fault *f)
{
    struct names at = nodes_names(
        s, nodes_with_method(s, fault_receivers(s, f), method_of(f)));
    struct names from = nodes_names(s, senders_of(f));
    struct cluster_rule rule = {
        .at = at.text,
        .from = is_from_all(s, f) ? NULL : from.text,
        .method = method_of(f),
        // Only one rule applies to a call, so this one repeats its usual delay.
        .delay_percent = s->call_ticks > 0 ? 100 : 0,
        .delay_min_ticks = s->call_ticks,
        .delay_max_ticks = s->call_ticks,
    };
    if (f->kind == KIND_LOSE_REQUESTS) {
        rule.lose_request_percent = f->percent;
    } else if (f->kind == KIND_LOSE_REPLIES) {
        rule.lose_reply_percent = f->percent;
    } else if (f->kind == KIND_LATE) {
        rule.late_percent = f->percent;
        rule.late_ticks = f->message_ticks;
    } else {
        rule.delay_percent = f->percent;
        rule.delay_max_ticks += f->message_ticks;
    }
    cluster_inject(s->c, &rule);
}

// --- The table -------------------------------------------------------------

#define MESSAGES(name_, weight_)                                               \
    {                                                                          \
        .name = (name_), .weight = (weight_), .has_partners = true,            \
        .has_messages = true, .begin = inject,                                 \
    }

const struct kind kind_table[KINDS] = {
    [KIND_KILL] = {"kill", ALLOW_KILL, USES_PROCESS, 8, .stops = true,
                   .begin = kill_victims, .end = restart_victims},
    [KIND_POWER] = {"power", ALLOW_KILL | ALLOW_RESTART, USES_PROCESS, 5,
                    .stops = true, .begin = fail_power, .end = restart_victims},
    [KIND_WIPE] = {"wipe", ALLOW_KILL | ALLOW_RESTART | ALLOW_RESTART_EMPTY,
                   USES_PROCESS, 2, .stops = true, .begin = kill_victims,
                   .end = restart_victims},
    [KIND_CRASH] = {"crash", ALLOW_KILL, USES_PROCESS, 6, .stops = true,
                    .begin = arm_point, .end = end_crash},
    [KIND_DISK] = {"disk", ALLOW_KILL | ALLOW_RESTART | ALLOW_DISK,
                   USES_PROCESS | USES_SOCKET, 2, .stops = true,
                   .begin = break_disk, .end = repair_disk},
    [KIND_PAUSE] = {"pause", ALLOW_PAUSE, USES_PROCESS, 6,
                    .begin = pause_victims, .end = resume_victims},
    [KIND_HOLD] = {"hold", ALLOW_PAUSE, USES_PROCESS, 4, .begin = arm_point},
    [KIND_HIDE] = {"hide", ALLOW_SOCKET, USES_SOCKET, 5, .begin = hide_sockets,
                   .end = show_sockets},
    [KIND_DELETE] = {"delete", ALLOW_KILL | ALLOW_SOCKET,
                     USES_PROCESS | USES_SOCKET, 2, .stops = true,
                     .begin = delete_sockets, .end = restart_victims},
    [KIND_CUT] = {"cut", ALLOW_CUT, 0, 14, .has_partners = true,
                  .begin = cut_off},
    [KIND_SPLIT] = {"split", ALLOW_CUT, 0, 4, .begin = split},
    [KIND_LOSE_REQUESTS] = MESSAGES("lose", 5),
    [KIND_LOSE_REPLIES] = MESSAGES("lose-replies", 6),
    [KIND_LATE] = MESSAGES("late", 7),
    [KIND_DELAY] = MESSAGES("delay", 5),
    [KIND_CLOCK] = {"clock", ALLOW_CLOCK, 0, 4, .begin = set_clock},
};

uint64_t kind_victims(const struct swarm *s, enum fault_kind kind, uint64_t set)
{
    if (kind_table[kind].has_messages) // a caller need not allow anything
        return nodes_allowing(s, s->servers, ALLOW_LOSS) != 0 ? set : 0;
    if ((kind_table[kind].needs & ALLOW_SOCKET) != 0)
        set = nodes_serving(s, set);
    return nodes_allowing(s, set, kind_table[kind].needs);
}

static bool has_room(const struct swarm *s, uint64_t set, int rules, int points)
{
    for (EACH_NODE(i, set)) {
        const struct member *m = &s->c->members[i];
        if (m->rule_count + rules > FAULT_RULES_MAX ||
            m->point_count + points > FAULT_CRASHES_MAX)
            return false;
    }
    return true;
}

bool fault_fits(struct swarm *s, const struct fault *f)
{
    const struct kind *kind = &kind_table[f->kind];
    if (kind->has_messages) {
        uint64_t at = nodes_with_method(s, fault_receivers(s, f), method_of(f));
        int rules = is_from_all(s, f) ? 1 : set_size(senders_of(f));
        return at != 0 && rules > 0 && has_room(s, at, rules, 0);
    }
    if (kind->begin == arm_point)
        return has_room(s, f->victims, 0, 1) &&
               nodes_with_method(s, f->victims, method_of(f)) == f->victims;
    return !kind->has_partners || far_side(s, f) != 0;
}

bool fault_may_last(const struct fault *f)
{
    if (method_of(f) != NULL)
        return false;
    if (f->kind == KIND_DELAY)
        return f->message_ticks <= MILD_TICKS;
    return !kind_table[f->kind].has_messages || f->percent == 100 ||
           f->percent <= MILD_PERCENT;
}

// --- In words --------------------------------------------------------------

static struct names short_names_of(const struct swarm *s, uint64_t set)
{
    struct names names = nodes_names(s, set);
    if (set == (s->servers | s->clients))
        strcpy(names.text, "all");
    else if (set == s->clients)
        strcpy(names.text, "clients");
    else if (set == s->servers)
        strcpy(names.text, "servers");
    return names;
}

static void print_calls(const struct swarm *s, const struct fault *f, FILE *out)
{
    static const char *const arrows[] = {
        [CALLS_IN] = "<-", [CALLS_OUT] = "->", [CALLS_BOTH] = "<->"};
    fprintf(out, " %s %s", arrows[f->direction],
            short_names_of(s, f->partners).text);
    if (kind_table[f->kind].has_messages)
        fprintf(out, ", %d %% of %s", f->percent,
                method_of(f) != NULL ? f->method : "all calls");
}

void fault_describe(const struct swarm *s, struct fault *f)
{
    const struct kind *kind = &kind_table[f->kind];
    memset(f->words, 0, sizeof f->words);
    FILE *out = fmemopen(f->words, sizeof f->words - 1, "w");
    fprintf(out, "%s %s", kind->name, short_names_of(s, f->victims).text);
    if (kind->has_partners)
        print_calls(s, f, out);
    if (kind->begin == arm_point)
        fprintf(out, " %s %s", crash_kind_text(f->point),
                method_of(f) != NULL ? f->method : "anything");
    fclose(out);
}
