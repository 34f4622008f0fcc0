// nemesis.c - see nemesis.h.
#define CLUSTER_NO_PLACES
#include "grading/nemesis.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "common/runtime/world.h"

// Labs without a key/value service have no load.c, and no load.
void load_drift(struct load *l, int ticks) __attribute__((weak));

enum {
    SERVERS_MAX = 16,
    DEEDS = 5,
    TICKS = 20,
};

enum deed_kind {
    KILL,         // and restart it when it has lasted
    CRASH,        // the same, at a point of its code
    QUICK,        // kill and restart at once
    PAUSE,        // and resume
    HOLD,         // a thread of it, at a point of its code
    CUT,          // its calls to another
    CUT_CENTER,   // its calls to the center
    PART,         // from all other servers and the center
    PART_CLIENTS, // from the clients
    DEED_KINDS,
};

static const unsigned needs[DEED_KINDS] = {
    [KILL] = ALLOW_KILL,      [CRASH] = ALLOW_KILL, [QUICK] = ALLOW_KILL,
    [PAUSE] = ALLOW_PAUSE,    [HOLD] = ALLOW_PAUSE, [CUT] = ALLOW_CUT,
    [CUT_CENTER] = ALLOW_CUT, [PART] = ALLOW_CUT,   [PART_CLIENTS] = ALLOW_CUT,
};

// What a profile does, as a set of kinds, and to messages.
struct profile {
    const char *name;
    unsigned kinds;
    bool loses;
    bool delays;
};
#define SET(kind) (1u << (kind))
static const struct profile profiles[] = {
    {"calm", 0, false, false},
    {"lossy", SET(HOLD) | SET(KILL), true, false},
    {"reordering", SET(HOLD) | SET(PAUSE), false, true},
    {"crashy", SET(KILL) | SET(CRASH) | SET(QUICK) | SET(PAUSE), false, false},
    {"partitions",
     SET(CUT) | SET(CUT_CENTER) | SET(PART) | SET(PART_CLIENTS) | SET(PAUSE),
     false, false},
    {"everything", SET(DEED_KINDS) - 1, true, true},
};

struct deed {
    enum deed_kind kind;
    const char *server;
    const char *other; // of the other servers, for CUT
    enum crash_kind point;
    uint64_t count;
    int gap;
    int lasts;
};

struct victim {
    char name[NODE_NAME_MAX + 1];
    struct deed deed; // that lasts
    int left;         // ticks that it lasts; 0: none does
    unsigned fault;   // its number, for cluster_undo
};

struct nemesis {
    struct cluster *c;
    struct load *load;
    const struct nemesis_spec *spec;
    const struct profile *profile;
    struct victim victims[SERVERS_MAX];
    size_t count;
    unsigned dead;   // for good
    bool every_kind; // false as well if a replay leaves that out
    unsigned met;    // the set of kinds that have begun
};

static const struct profile *profile_of(void)
{
    size_t count = sizeof profiles / sizeof *profiles;
    for (size_t i = 0; i < count; i++)
        if (strcmp(profiles[i].name, world_profile()) == 0)
            return &profiles[i];
    return &profiles[count - 1];
}

static void add_victims(struct nemesis *n)
{
    char *list = xstrdup(n->spec->servers);
    char *rest = list;
    for (char *name = strtok_r(list, " ", &rest); name != NULL;
         name = strtok_r(NULL, " ", &rest)) {
        ck_assert_uint_lt(n->count, SERVERS_MAX);
        snprintf(n->victims[n->count++].name, NODE_NAME_MAX + 1, "%s", name);
    }
    free(list);
}

static bool may_restart(unsigned allows)
{
    return (allows & (ALLOW_RESTART | ALLOW_RESTART_EMPTY)) != 0;
}

// The faults of a node that both the test and the fault model allow.
static unsigned allowed_at(struct cluster *c, const struct nemesis_spec *spec,
                           const char *name)
{
    return spec->allows & cluster_allows(c, name);
}

// Appends to an owned list of names.
static void add_name(char **names, const char *name)
{
    char *longer =
        xasprintf("%s%s%s", *names, **names != '\0' ? " " : "", name);
    free(*names);
    *names = longer;
}

// The names of `list` (NULL: none) whose roles allow `what`, without `except`
// (NULL: with all). Owned.
static char *those_allowing(struct cluster *c, const char *list, unsigned what,
                            const char *except)
{
    char *names = xstrdup("");
    char *copy = xstrdup(list != NULL ? list : "");
    char *rest = copy;
    for (char *name = strtok_r(copy, " ", &rest); name != NULL;
         name = strtok_r(NULL, " ", &rest))
        if ((cluster_allows(c, name) & what) != 0 &&
            (except == NULL || strcmp(name, except) != 0))
            add_name(&names, name);
    free(copy);
    return names;
}

// --- Drawing ----------------------------------------------------------------

static struct random dice_of(struct cluster *c, const char *what, uint64_t k)
{
    struct random dice;
    uint64_t key = random_hash(what, strlen(what));
    random_init(&dice, random_mix(random_mix(cluster_seed(c), key), k));
    return dice;
}

// The set of kinds that the test asks for.
static unsigned kinds_of(const struct nemesis_spec *spec)
{
    unsigned set = 0;
    for (int i = 0; i < DEED_KINDS; i++)
        if ((spec->allows & needs[i]) != 0 &&
            (i != QUICK || may_restart(spec->allows)) &&
            (i != CUT_CENTER || spec->center != NULL) &&
            (i != PART_CLIENTS || spec->clients != NULL))
            set |= SET(i);
    return set;
}

// One kind of a set; false: it is empty.
static bool draw_kind(unsigned set, struct random *dice, enum deed_kind *kind)
{
    enum deed_kind kinds[DEED_KINDS];
    size_t count = 0;
    for (int i = 0; i < DEED_KINDS; i++)
        if ((set & SET(i)) != 0)
            kinds[count++] = (enum deed_kind)i;
    if (count > 0)
        *kind = kinds[random_below(dice, count)];
    return count > 0;
}

static int or_else(int number, int otherwise)
{
    return number > 0 ? number : otherwise;
}

static enum crash_kind draw_point(struct random *dice)
{
    static const enum crash_kind points[] = {
        CRASH_BEFORE_HANDLER, CRASH_BEFORE_REPLY, CRASH_AFTER_REPLY};
    return points[random_below(dice, 3)];
}

// The k-th deed; false: there is none, only the ticks until it (gap) pass.
static bool draw_deed(struct nemesis *n, uint64_t k, struct deed *d)
{
    struct random dice = dice_of(n->c, "nemesis", k);
    *d = (struct deed){.kind = DEED_KINDS, .gap = TICKS / 2};
    if (!draw_kind(n->profile->kinds & kinds_of(n->spec), &dice, &d->kind))
        return false;
    size_t who = random_below(&dice, n->count);
    d->server = n->victims[who].name;
    d->other =
        n->victims[(who + 1 + random_below(&dice, n->count)) % n->count].name;
    d->point = draw_point(&dice);
    d->count = 1 + random_below(&dice, 3);
    d->gap =
        1 + (int)random_below(&dice, (uint64_t)or_else(n->spec->gap, TICKS));
    d->lasts =
        1 + (int)random_below(&dice, (uint64_t)or_else(n->spec->lasts, TICKS));
    return d->kind != CUT || d->other != d->server;
}

// Returns the number of the fault; 0: all servers have reliable channels.
static unsigned inject(struct nemesis *n, struct cluster_rule rule)
{
    char *at = those_allowing(n->c, n->spec->servers, ALLOW_LOSS, NULL);
    unsigned fault = 0;
    if (at[0] != '\0') {
        rule.at = at;
        rule.fallback = true;
        cluster_inject(n->c, &rule);
        fault = cluster_last_fault(n->c);
    }
    free(at);
    return fault;
}

static void lose_fast(struct cluster *c)
{
    cluster_flags(c, cluster_last_flags(c) | FAULT_FAST_LOSS);
}

// The profile's faults of messages; returns as inject does.
static unsigned spoil(struct nemesis *n)
{
    struct random dice = dice_of(n->c, "spoil", 0);
    struct cluster_rule rule = {};
    if (n->profile->loses) {
        rule.lose_request_percent = (double)random_below(&dice, 12);
        rule.lose_reply_percent = (double)random_below(&dice, 16);
    }
    if (n->profile->delays) {
        rule.late_percent = (double)random_below(&dice, 10);
        rule.late_ticks = 1 + (int)random_below(&dice, 2 * TICKS);
        rule.delay_percent = (double)random_below(&dice, 40);
        rule.delay_max_ticks = 1 + (int)random_below(&dice, 4);
    }
    if (random_below(&dice, 2) == 0)
        lose_fast(n->c);
    return n->profile->loses || n->profile->delays ? inject(n, rule) : 0;
}

// --- Doing ------------------------------------------------------------------

static void describe(const struct nemesis *n, const struct deed *d, char *words,
                     size_t size)
{
    switch (d->kind) {
    case KILL:
        snprintf(words, size, "kill %s", d->server);
        break;
    case CRASH:
        snprintf(words, size, "crash %s %s the %d. call", d->server,
                 crash_kind_text(d->point), (int)d->count);
        break;
    case QUICK:
        snprintf(words, size, "restart %s", d->server);
        break;
    case PAUSE:
        snprintf(words, size, "pause %s", d->server);
        break;
    case HOLD:
        snprintf(words, size, "hold %s %s the %d. call", d->server,
                 crash_kind_text(d->point), (int)d->count);
        break;
    case CUT:
        snprintf(words, size, "cut %s from %s", d->server, d->other);
        break;
    case CUT_CENTER:
        snprintf(words, size, "cut %s from %s", d->server, n->spec->center);
        break;
    case PART:
        snprintf(words, size, "part %s from all", d->server);
        break;
    case PART_CLIENTS:
        snprintf(words, size, "part %s from clients", d->server);
        break;
    case DEED_KINDS:
        break;
    }
}

// The nodes that a partition cuts its server off from; owned.
static char *far_side(const struct nemesis *n, const struct deed *d)
{
    const struct nemesis_spec *spec = n->spec;
    char *all = xstrdup(d->kind == CUT            ? d->other
                        : d->kind == PART_CLIENTS ? spec->clients
                        : spec->center != NULL    ? spec->center
                                                  : "");
    if (d->kind == PART)
        add_name(&all, spec->servers);
    char *names = those_allowing(n->c, all, ALLOW_CUT, d->server);
    free(all);
    return names;
}

static void restart(struct cluster *c, const char *server,
                    const struct nemesis_spec *spec)
{
    unsigned allows = allowed_at(c, spec, server);
    if (may_restart(allows))
        cluster_restart(c, server,
                        (allows & ALLOW_RESTART) != 0 ? DISK_KEPT : DISK_LOST);
}

static void cut_off(struct nemesis *n, const struct deed *d)
{
    char *others = far_side(n, d);
    if (d->kind == CUT || d->kind == CUT_CENTER)
        cluster_cut(n->c, d->server, others, CUT_SILENT);
    else
        cluster_partition(n->c, d->server, others,
                          d->kind == PART ? CUT_SILENT : CUT_REFUSE);
    free(others);
}

static void begin_deed(struct nemesis *n, const struct deed *d)
{
    switch (d->kind) {
    case KILL:
        cluster_kill(n->c, d->server);
        break;
    case CRASH:
        cluster_crash_at(n->c, d->server, d->point, NULL, d->count);
        break;
    case QUICK:
        cluster_kill(n->c, d->server);
        restart(n->c, d->server, n->spec);
        break;
    case PAUSE:
        cluster_pause(n->c, d->server);
        break;
    case HOLD:
        cluster_hold_at(n->c, d->server, d->point, NULL, d->count);
        break;
    case CUT:
    case CUT_CENTER:
    case PART:
    case PART_CLIENTS:
        cut_off(n, d);
        break;
    case DEED_KINDS:
        break;
    }
}

static void end_deed(struct nemesis *n, const struct victim *v)
{
    const struct deed *d = &v->deed;
    switch (d->kind) {
    case KILL:
        restart(n->c, d->server, n->spec);
        break;
    case CRASH:
        cluster_undo(n->c, v->fault);
        if (!cluster_has_ended(n->c, d->server))
            cluster_kill(n->c, d->server);
        restart(n->c, d->server, n->spec);
        break;
    case QUICK:
        break;
    case PAUSE:
        cluster_resume(n->c, d->server);
        break;
    case HOLD:
    case CUT:
    case CUT_CENTER:
    case PART:
    case PART_CLIENTS:
        cluster_undo(n->c, v->fault);
        break;
    case DEED_KINDS:
        break;
    }
}

// --- The whole --------------------------------------------------------------

static struct victim *victim_of(struct nemesis *n, const char *server)
{
    for (size_t i = 0; i < n->count; i++)
        if (strcmp(n->victims[i].name, server) == 0)
            return &n->victims[i];
    return NULL;
}

static bool any_lasts(const struct nemesis *n)
{
    for (size_t i = 0; i < n->count; i++)
        if (n->victims[i].left > 0)
            return true;
    return false;
}

static void pass_tick(struct nemesis *n)
{
    if (n->spec->work != NULL)
        n->spec->work(n->spec->arg);
    if (n->load != NULL)
        load_drift(n->load, 1);
    else
        never(n->c, false, 1);
    for (size_t i = 0; i < n->count; i++) {
        struct victim *v = &n->victims[i];
        if (v->left > 0 && --v->left == 0)
            end_deed(n, v);
    }
}

static void await_ends(struct nemesis *n)
{
    while (any_lasts(n)) // ends: each lasts its ticks
        pass_tick(n);
}

static bool is_fatal(const struct nemesis *n, const struct deed *d)
{
    return (d->kind == KILL || d->kind == CRASH) &&
           !may_restart(allowed_at(n->c, n->spec, d->server));
}

// Servers that die permanently: not more than the service can bear. A kind
// does not take the last death from the other one, if every kind is wanted.
static bool can_bear(const struct nemesis *n, enum deed_kind kind)
{
    unsigned most = n->spec->may_die > 0 ? n->spec->may_die : 1;
    bool reserved =
        n->every_kind && (n->met & (SET(KILL) | SET(CRASH))) == SET(kind);
    return n->dead + reserved < most;
}

// A server with an armed crash point counts as down.
static bool may_go_down(const struct nemesis *n, const char *server)
{
    char *doomed = xstrdup(server);
    for (size_t i = 0; i < n->count; i++)
        if (n->victims[i].left > 0 && n->victims[i].deed.kind == CRASH)
            add_name(&doomed, n->victims[i].name);
    bool may = cluster_may_kill(n->c, doomed);
    free(doomed);
    return may;
}

// Not while its victim suffers from another fault, nor outside the fault model.
static bool can_begin(struct nemesis *n, const struct deed *d)
{
    unsigned allows = allowed_at(n->c, n->spec, d->server);
    if (victim_of(n, d->server)->left > 0 ||
        cluster_has_ended(n->c, d->server) || (allows & needs[d->kind]) == 0)
        return false;
    if (needs[d->kind] == ALLOW_CUT) {
        char *others = far_side(n, d);
        bool any = others[0] != '\0';
        free(others);
        return any;
    }
    if (cluster_is_paused(n->c, d->server))
        return false;
    if (needs[d->kind] == ALLOW_PAUSE)
        return true;
    return (d->kind != QUICK || may_restart(allows)) &&
           (!is_fatal(n, d) || can_bear(n, d->kind)) &&
           may_go_down(n, d->server);
}

// Begins the deed, which a trace calls `who` #k, unless a replay leaves it out.
static void begin_if_granted(struct nemesis *n, const struct deed *d,
                             const char *who, uint64_t k)
{
    char words[80];
    describe(n, d, words, sizeof words);
    if (!world_grants(PLAN_DEED, who, k, words))
        return;
    n->dead += is_fatal(n, d);
    n->met |= SET(d->kind);
    begin_deed(n, d);
    struct victim *v = victim_of(n, d->server);
    v->deed = *d;
    v->left = d->lasts;
    v->fault = cluster_last_fault(n->c);
}

static void await_ready(struct nemesis *n)
{
    if (n->spec->await_ready == NULL)
        return;
    await_ends(n);
    n->spec->await_ready(n->c);
}

static void run_profile(struct nemesis *n)
{
    unsigned rule = spoil(n);
    unsigned deeds = n->spec->deeds > 0 ? n->spec->deeds : DEEDS;
    for (unsigned k = 1; k <= deeds; k++) {
        struct deed d;
        bool drawn = draw_deed(n, k, &d);
        for (int i = 0; i < d.gap; i++)
            pass_tick(n);
        if (!drawn)
            continue;
        await_ready(n);
        if (can_begin(n, &d))
            begin_if_granted(n, &d, "nemesis", k);
    }
    await_ends(n);
    cluster_undo(n->c, rule);
}

// --- The kinds that the profile has left out --------------------------------

// A deed of this kind that can begin now, and that lasts for more than half of
// the longest time. False: no server can suffer it.
static bool find_deed(struct nemesis *n, enum deed_kind kind, struct deed *d)
{
    struct random dice = dice_of(n->c, "missing", kind);
    int longest = or_else(n->spec->lasts, TICKS);
    *d = (struct deed){.kind = kind, .point = draw_point(&dice), .count = 1};
    d->lasts = longest - (int)random_below(&dice, (uint64_t)(longest + 1) / 2);
    size_t pairs = n->count * n->count;
    size_t first = random_below(&dice, pairs);
    for (size_t i = first; i < first + pairs; i++) {
        d->server = n->victims[i / n->count % n->count].name;
        d->other = n->victims[i % n->count].name;
        if ((kind != CUT || !cluster_has_ended(n->c, d->other)) &&
            can_begin(n, d))
            return true;
    }
    return false;
}

static void add_work(const struct nemesis *n)
{
    if (n->spec->add_work != NULL)
        n->spec->add_work(n->spec->arg);
}

// Fails the test if it asks for faults of which no kind is in `possible`.
static void expect_possible(const struct nemesis *n, unsigned possible)
{
    unsigned missing = n->spec->allows & (ALLOW_KILL | ALLOW_PAUSE | ALLOW_CUT);
    for (int i = 0; i < DEED_KINDS; i++)
        if ((possible & SET(i)) != 0)
            missing &= ~needs[i];
    if (missing != 0)
        cluster_fail(n->c,
                     "the nemesis is to inject every kind of fault, and can %s "
                     "none of %s: see their roles",
                     (missing & ALLOW_KILL) != 0    ? "kill"
                     : (missing & ALLOW_PAUSE) != 0 ? "pause"
                                                    : "cut off",
                     n->spec->servers);
}

static void run_missing_kinds(struct nemesis *n)
{
    cluster_log(n->c, "the kinds of faults that are still missing");
    lose_fast(n->c); // a client that waits for a timeout would miss a fault
    unsigned rule = inject(n, (struct cluster_rule){.lose_request_percent = 6,
                                                    .lose_reply_percent = 8,
                                                    .late_percent = 6,
                                                    .late_ticks = TICKS / 2,
                                                    .delay_percent = 20,
                                                    .delay_max_ticks = 2});
    add_work(n);
    for (int i = 0; i < TICKS / 2; i++)
        pass_tick(n);
    struct random dice = dice_of(n->c, "order", 0);
    unsigned possible = n->met;
    enum deed_kind kind;
    for (unsigned left = kinds_of(n->spec); draw_kind(left, &dice, &kind);
         left &= ~SET(kind)) {
        if ((n->met & SET(kind)) != 0)
            continue;
        await_ready(n);
        struct deed d;
        if (!find_deed(n, kind, &d))
            continue;
        possible |= SET(kind);
        add_work(n);
        begin_if_granted(n, &d, "missing", (uint64_t)kind + 1);
        await_ends(n);
    }
    cluster_undo(n->c, rule);
    expect_possible(n, possible);
}

// --- For tests --------------------------------------------------------------

// That a run meets every kind is an event of its own: a trace without this
// event replays the faults that were drawn, and no others.
static bool grants_every_kind(void)
{
    return world_grants(PLAN_DEED, "kinds", 1, "every kind of fault");
}

void nemesis_run(struct cluster *c, struct load *l,
                 const struct nemesis_spec *spec)
{
    struct nemesis n = {
        .c = c, .load = l, .spec = spec, .profile = profile_of()};
    add_victims(&n);
    n.every_kind = spec->every_kind && grants_every_kind();
    cluster_log(c, "profile %s", n.profile->name);
    world_may_stall();
    bool was_fast = (cluster_last_flags(c) & FAULT_FAST_LOSS) != 0;
    run_profile(&n);
    if (n.every_kind)
        run_missing_kinds(&n);
    if (!was_fast)
        cluster_flags(c, cluster_last_flags(c) & ~(uint32_t)FAULT_FAST_LOSS);
}

void nemesis_mend(struct cluster *c, const struct nemesis_spec *spec)
{
    cluster_clear(c);
    cluster_flags(c, 0);
    cluster_heal(c);
    char *list = xstrdup(spec->servers);
    char *rest = list;
    for (char *name = strtok_r(list, " ", &rest); name != NULL;
         name = strtok_r(NULL, " ", &rest)) {
        cluster_disarm(c, name);
        if (cluster_has_ended(c, name))
            restart(c, name, spec);
        else if (cluster_is_paused(c, name))
            cluster_resume(c, name);
    }
    free(list);
}

uint64_t nemesis_draw_kind(struct cluster *c, int round, uint64_t kinds)
{
    uint64_t drawn = cluster_random(c, kinds);
    return round == 0 && grants_every_kind() ? cluster_seed(c) % kinds : drawn;
}
