// mix.c - draws the sources of a storm, and the faults of each source.
//
// Uniform, sparse faults find few bugs. So a seed has only a few sources, and
// each is narrow: one kind, often one node and one method. Its rate and its
// durations may be of any order of magnitude.
#include <string.h>

#include "grading/harness/swarm/swarm_private.h"

enum {
    DURATION_MAX = 64, // ticks, the mean of a source
    GAP_MAX = 63,      // the same
    TIMEOUT = 16,      // ticks: after about so many, services react to a fault
    SLOW_MAX = 3,      // ticks of a call in a slow storm
    MESSAGE_TICKS_MAX = 128, // by which a message is late or delayed
    ROAMING_MAX = 7,         // ticks, the mean stay of a client that roams
    FIRST_CALLS = 31,        // ticks in which most methods are called once
    LASTING_DRAWS = 50,
    PERIODS_MAX = 3, // for which a request is held back
    // Sources, besides those for slowness, roaming and extra kinds.
    METHODS_MAX = 4,
    OTHERS_MAX = 6,
};

_Static_assert(2 + METHODS_MAX + OTHERS_MAX + KINDS <= SOURCES_MAX,
               "a storm has room for its sources");

// --- Parts of a fault ------------------------------------------------------

static bool has_messages(enum fault_kind kind)
{
    return kind_table[kind].target == &on_messages;
}

static enum fault_kind draw_kind(const struct swarm *s, struct random *dice)
{
    enum fault_kind drawn = KIND_KILL;
    int weights = 0;
    for (int i = 0; i < KINDS; i++) {
        if (kind_table[i].weight == 0 ||
            kind_victims(s, (enum fault_kind)i, s->servers) == 0)
            continue;
        weights += kind_table[i].weight;
        if (dice_between(dice, 1, weights) <= kind_table[i].weight)
            drawn = (enum fault_kind)i;
    }
    return drawn;
}

// One of the points that a node of this role can pass.
static enum crash_kind draw_point(const struct swarm *s, uint64_t victims,
                                  struct random *dice)
{
    static const struct {
        enum crash_kind point;
        bool serves;
        unsigned allows;
    } points[] = {
        {CRASH_BEFORE_HANDLER, true, 0},
        {CRASH_BEFORE_REPLY, true, 0},
        {CRASH_AFTER_REPLY, true, 0},
        {CRASH_BEFORE_LOAD, true, 0},
        {CRASH_BEFORE_PUT, false, ALLOW_RESTART},
        {CRASH_AFTER_PUT, false, ALLOW_RESTART},
        {CRASH_OUTFILE_BEGIN, false, ALLOW_FILES},
        {CRASH_OUTFILE_APPEND, false, ALLOW_FILES},
        {CRASH_BEFORE_COMMIT, false, ALLOW_FILES},
        {CRASH_AFTER_COMMIT, false, ALLOW_FILES},
    };
    uint64_t possible = 0;
    for (int i = 0; i < (int)(sizeof points / sizeof *points); i++) {
        uint64_t nodes = points[i].serves ? nodes_serving(s, victims) : victims;
        if (nodes_allowing(s, nodes, points[i].allows) != 0)
            possible |= set_of(i);
    }
    int drawn = set_next(dice_one_of(dice, possible), 0);
    return drawn >= 0 ? points[drawn].point : CRASH_BEFORE_HANDLER;
}

static struct fault draw_pattern(const struct swarm *s, enum fault_kind kind,
                                 struct random *dice)
{
    struct fault f = {.kind = kind};
    int directions = has_messages(kind) ? CALLS_OUT : CALLS_BOTH;
    f.direction = (enum direction)dice_between(dice, CALLS_IN, directions);
    f.percent = dice_percent(dice, 50) ? dice_between(dice, 1, 100)
                                       : dice_scaled(dice, 2, 100);
    if (dice_percent(dice, 15))
        f.percent = 100;
    f.message_ticks = dice_percent(dice, 50)
                          ? dice_between(dice, 1, MESSAGE_TICKS_MAX)
                          : dice_scaled(dice, 1, MESSAGE_TICKS_MAX);
    f.refuses = dice_percent(dice, 50);
    f.point = draw_point(s, kind_victims(s, kind, s->servers), dice);
    f.key = random_next(dice);
    return f;
}

static uint64_t partners_of(const struct swarm *s, enum partners partners,
                            uint64_t victims, struct random *dice)
{
    uint64_t one = dice_one_of(dice, s->servers & ~victims);
    switch (partners) {
    case PARTNERS_SERVERS:
        return s->servers;
    case PARTNERS_GROUP:
        return nodes_of_groups(s, victims);
    case PARTNERS_ONE:
        return one;
    case PARTNERS_CLIENTS:
        return s->clients;
    case PARTNERS_OTHERS:
        return s->servers & ~victims;
    case PARTNERS_ALL:
        break;
    }
    return s->servers | s->clients;
}

static uint64_t count_calls(struct count_page *page, int method,
                            uint64_t callers)
{
    uint64_t calls = 0;
    for (EACH_NODE(i, callers))
        calls += count_at(page, i, method)->arrived;
    return calls;
}

// The nodes announce the methods of their services' descriptors. Each name gets
// a ticket, as in dice_one_of, so a new method seldom changes the result.
static void draw_method(struct swarm *s, const struct source *from,
                        struct fault *f)
{
    uint64_t receivers = kind_table[f->kind].target->receivers(s, f);
    uint64_t callers = s->servers | s->clients;
    if (has_messages(f->kind))
        callers = messages_senders(f);
    uint64_t highest = 0;
    for (EACH_NODE(i, receivers)) {
        struct count_page *page =
            member_counts(s->c, &s->c->members[i], s->c->count);
        for (int m = 0; m < COUNT_METHODS_MAX; m++) {
            const char *name = count_method_name(page, m);
            uint64_t ticket =
                random_mix(from->pattern.key, random_hash(name, strlen(name)));
            uint64_t calls = count_calls(page, m, callers);
            if (from->focus == ON_RAREST_METHOD)
                ticket = UINT64_MAX - calls;
            if (name[0] == '\0' || ticket <= highest ||
                (from->focus != ON_ANY_METHOD && calls == 0))
                continue;
            highest = ticket;
            snprintf(f->method, sizeof f->method, "%s", name);
        }
        member_counts_close(page);
    }
}

void mix_note_activity(struct swarm *s, uint64_t nodes)
{
    for (EACH_NODE(i, nodes))
        s->activity[i] = nodes_calls(s, i, s->servers);
}

uint64_t mix_busiest(struct swarm *s, uint64_t nodes)
{
    uint64_t busiest = 0;
    uint64_t most = 0;
    for (EACH_NODE(i, nodes)) {
        uint64_t calls = nodes_calls(s, i, s->servers) - s->activity[i];
        if (busiest == 0 || calls > most) {
            busiest = set_of(i);
            most = calls;
        }
    }
    return busiest;
}

// --- Sources ---------------------------------------------------------------

static enum aim draw_aim(enum fault_kind kind, struct random *dice)
{
    static const enum aim of_messages[] = {AIM_ALL, AIM_ALL,  AIM_ALL,
                                           AIM_ANY, AIM_SAME, AIM_BUSIEST};
    static const enum aim of_nodes[] = {AIM_SAME, AIM_BUSIEST, AIM_ANY,
                                        AIM_ANY,  AIM_BUSIEST, AIM_SOME};
    int drawn = dice_between(dice, 0, 5);
    int at_all = kind_table[kind].at_all_percent;
    if (at_all == 100 || (at_all > 0 && dice_percent(dice, at_all)))
        return AIM_ALL;
    return has_messages(kind) ? of_messages[drawn] : of_nodes[drawn];
}

static enum focus_on draw_focus(const struct fault *f, struct random *dice)
{
    bool has_method =
        has_messages(f->kind) || (kind_table[f->kind].target == &on_points &&
                                  crash_is_in_call(f->point));
    if (!has_method || dice_percent(dice, 25))
        return ON_ALL_METHODS;
    return dice_percent(dice, 85) ? ON_CALLED_METHOD : ON_ANY_METHOD;
}

static struct source draw_source(struct swarm *s, int storm_ticks,
                                 struct random *dice)
{
    enum fault_kind kind = draw_kind(s, dice);
    struct source from = {.pattern = draw_pattern(s, kind, dice)};
    from.aim = draw_aim(kind, dice);
    from.partners = (enum partners)dice_between(dice, 0, PARTNERS_CLIENTS);
    from.focus = draw_focus(&from.pattern, dice);
    from.candidates = kind_victims(s, kind, s->servers);
    uint64_t first = dice_one_of(dice, from.candidates);
    if (from.aim == AIM_SAME)
        from.candidates = first;
    else if (dice_percent(dice, 50))
        from.candidates &= nodes_of_groups(s, first);
    if (from.aim == AIM_ALL && from.partners == PARTNERS_ONE)
        from.partners = PARTNERS_SERVERS;
    if (from.partners == PARTNERS_CLIENTS) // no node calls them
        from.pattern.direction = CALLS_IN;
    from.mean_ticks = dice_percent(dice, 50)
                          ? dice_between(dice, TIMEOUT / 2, 2 * TIMEOUT)
                          : dice_scaled(dice, 0, DURATION_MAX);
    from.mean_gap = dice_scaled(dice, 1, GAP_MAX);
    from.next_tick = s->tick + dice_scaled(dice, 0, from.mean_gap);
    if (has_messages(kind) && dice_percent(dice, 30)) {
        from.mean_ticks = FOREVER;
        from.next_tick = s->tick;
    }
    // A permanent fault comes only once, so it may come at any time.
    if (kind_table[kind].stops && nodes_restartable(s, from.candidates) == 0)
        from.next_tick = s->tick + dice_between(dice, 0, storm_ticks);
    return from;
}

// Left alone, clients gather at a server that works well, and stay there. This
// source keeps them moving: one server after the other refuses them.
static struct source draw_roaming(const struct swarm *s, struct random *dice)
{
    return (struct source){
        .pattern = {.kind = KIND_CUT, .direction = CALLS_IN, .refuses = true},
        .aim = dice_percent(dice, 50) ? AIM_SOME : AIM_ANY,
        .partners = PARTNERS_CLIENTS,
        .candidates = kind_victims(s, KIND_CUT, s->servers),
        .mean_ticks = dice_scaled(dice, 1, ROAMING_MAX),
        .next_tick = s->tick,
    };
}

// One method is unreliable everywhere, for the whole storm. Late messages come
// most often: their senders cannot tell them from lost ones, yet they run.
static struct source draw_unreliable(const struct swarm *s, struct random *dice)
{
    static const enum fault_kind of_methods[] = {
        KIND_LATE,         KIND_LATE,          KIND_LATE,
        KIND_LOSE_REPLIES, KIND_LOSE_REQUESTS, KIND_DELAY};
    enum fault_kind kind = of_methods[dice_between(dice, 0, 5)];
    struct source from = {
        .pattern = draw_pattern(s, kind, dice),
        .aim = AIM_ALL,
        .partners = dice_percent(dice, 65) ? PARTNERS_SERVERS : PARTNERS_ALL,
        .focus = ON_CALLED_METHOD,
        .candidates = kind_victims(s, kind, s->servers),
        .mean_ticks = FOREVER,
        .next_tick = s->tick + dice_scaled(dice, 0, FIRST_CALLS),
    };
    from.pattern.direction = CALLS_IN;
    from.pattern.percent = dice_between(dice, 5, 75);
    return from;
}

// Where calls take almost no time, few faults would hit one that is under way.
static struct source draw_slowness(const struct swarm *s, struct random *dice)
{
    return (struct source){
        .pattern = {.kind = KIND_DELAY,
                    .direction = CALLS_IN,
                    .percent = dice_percent(dice, 50)
                                   ? 100
                                   : dice_between(dice, 10, 90),
                    .message_ticks = dice_scaled(dice, 1, SLOW_MAX)},
        .aim = AIM_ALL,
        .candidates = kind_victims(s, KIND_DELAY, s->servers),
        .mean_ticks = FOREVER,
        .next_tick = s->tick,
    };
}

static void add_source(struct swarm *s, struct source from)
{
    snprintf(from.name, sizeof from.name, "%s-%d.%zu",
             kind_table[from.pattern.kind].name, s->round, s->source_count + 1);
    s->sources[s->source_count++] = from;
}

// The source's name and dice depend on no other source.
static void draw_extra(struct swarm *s, enum fault_kind kind, int storm_ticks)
{
    const struct extra *extra = &kind_table[kind].extra;
    struct random dice =
        dice_for(s->c, kind_table[kind].name, (uint64_t)s->round);
    if (!dice_percent(&dice, extra->percent))
        return;
    struct source *from = &s->sources[s->source_count++];
    *from = (struct source){
        .pattern = {.kind = kind,
                    .direction = CALLS_IN,
                    .percent = 100,
                    .key = random_next(&dice)},
        .aim = extra->aim,
        .partners = PARTNERS_OTHERS,
        .candidates = kind_victims(s, kind, s->servers | s->clients),
    };
    snprintf(from->name, sizeof from->name, "%s-%d", kind_table[kind].name,
             s->round);
    from->focus = draw_focus(&from->pattern, &dice);
    from->spreads = dice_percent(&dice, 50);
    from->mean_ticks =
        dice_scaled(&dice, extra->least_ticks, extra->most_ticks);
    from->mean_gap = dice_scaled(&dice, 1, from->mean_ticks);
    from->next_tick = s->tick + dice_scaled(&dice, 0, storm_ticks / 2);
}

static void draw_weighted(struct swarm *s, int storm_ticks)
{
    struct random dice = dice_for(s->c, "mix", (uint64_t)s->round);
    if (dice_percent(&dice, 50))
        add_source(s, draw_slowness(s, &dice));
    int methods =
        dice_percent(&dice, 60) ? dice_between(&dice, 1, METHODS_MAX) : 0;
    for (int i = 0; i < methods; i++)
        add_source(s, draw_unreliable(s, &dice));
    if (dice_percent(&dice, 45))
        add_source(s, draw_roaming(s, &dice));
    int others = methods > 0 ? dice_scaled(&dice, 0, OTHERS_MAX)
                             : dice_between(&dice, 1, OTHERS_MAX);
    for (int i = 0; i < others; i++)
        add_source(s, draw_source(s, storm_ticks, &dice));
}

void mix_draw(struct swarm *s, int storm_ticks)
{
    uint64_t seed = cluster_seed(s->c);
    bool is_published = seed >= 1 && seed <= (uint64_t)s->c->published_seeds;
    bool has_extras = swarm_plays_clients(s) && !is_published;
    s->source_count = 0;
    // Some stalls need a service that works well, apart from one long fault.
    if (!has_extras || swarm_draws(s->c, "many small faults", 50))
        draw_weighted(s, storm_ticks);
    for (int kind = 0; has_extras && kind < KINDS; kind++)
        draw_extra(s, (enum fault_kind)kind, storm_ticks);
}

// A partition would drop the requests that are held back, so a server pauses,
// or loses its own requests.
static struct source draw_role_changes(const struct swarm *s,
                                       struct random *dice)
{
    struct source from = {
        .pattern = {.direction = CALLS_OUT, .percent = 100},
        .candidates = kind_victims(s, KIND_PAUSE, s->servers & ~s->gone),
        .is_periodic = true,
        .next_tick = s->tick + TIMEOUT,
    };
    from.pattern.kind =
        dice_percent(dice, 50) ? KIND_PAUSE : KIND_LOSE_REQUESTS;
    from.aim = dice_percent(dice, 70) ? AIM_SAME : AIM_BUSIEST;
    if (from.aim == AIM_SAME)
        from.candidates = dice_one_of(dice, from.candidates);
    from.mean_ticks = dice_between(dice, TIMEOUT, DURATION_MAX);
    from.mean_gap = dice_between(dice, TIMEOUT, GAP_MAX);
    return from;
}

int mix_draw_held_back(struct swarm *s)
{
    struct random dice = dice_for(s->c, "held back", (uint64_t)s->round);
    struct source changes = draw_role_changes(s, &dice);
    int period = changes.mean_ticks + changes.mean_gap;
    int periods = dice_scaled(&dice, 1, PERIODS_MAX);
    struct source late = draw_unreliable(s, &dice);
    late.pattern.kind = KIND_LATE;
    late.pattern.percent = dice_between(&dice, 40, 90);
    late.pattern.message_ticks =
        periods * period + dice_scaled(&dice, 0, TIMEOUT);
    late.next_tick = changes.next_tick;
    if (dice_percent(&dice, 60)) { // a change of roles has messages of its own
        late.focus = ON_RAREST_METHOD;
        late.partners = PARTNERS_SERVERS;
    }
    s->source_count = 0;
    add_source(s, late);
    add_source(s, changes);
    return TIMEOUT + (periods + 1) * period;
}

// Mostly the whole group of `one`, unless a fault of messages would then have
// none to affect.
static uint64_t draw_in_group(struct swarm *s, const struct source *from,
                              uint64_t one, struct random *dice)
{
    uint64_t group = from->candidates & nodes_of_groups(s, one) & ~s->gone;
    uint64_t calls = 0;
    for (EACH_NODE(i, s->servers & ~group))
        calls += nodes_calls(s, i, group);
    if (has_messages(from->pattern.kind) && calls == 0)
        return one;
    return dice_percent(dice, 80) ? group : dice_some_of(dice, group);
}

static uint64_t draw_victims(struct swarm *s, const struct source *from,
                             struct random *dice)
{
    uint64_t one = dice_one_of(dice, from->candidates);
    uint64_t some = dice_some_of(dice, from->candidates);
    switch (from->aim) {
    case AIM_BUSIEST:
        one = mix_busiest(s, from->candidates);
        mix_note_activity(s, from->candidates);
        break;
    case AIM_SOME:
        return some;
    case AIM_ALL:
        return from->candidates;
    case AIM_GROUP:
        return draw_in_group(s, from, one, dice);
    case AIM_SAME:
    case AIM_ANY:
        break;
    }
    return one;
}

struct fault mix_next(struct swarm *s, struct source *from)
{
    struct random dice = dice_for(s->c, from->name, ++from->count);
    struct fault f = from->pattern;
    f.ticks = from->mean_ticks == FOREVER
                  ? FOREVER
                  : dice_between(&dice, 0, 2 * from->mean_ticks);
    int gap = dice_between(&dice, 0, 2 * from->mean_gap);
    if (from->is_periodic) {
        f.ticks = from->mean_ticks;
        gap = from->mean_gap;
    }
    from->next_tick = s->tick + f.ticks + gap;
    f.key = random_next(&dice);
    from->candidates &=
        s->servers | s->clients; // a group may have been stopped
    f.victims = draw_victims(s, from, &dice);
    f.partners = partners_of(s, from->partners, f.victims, &dice);
    if (from->focus != ON_ALL_METHODS)
        draw_method(s, from, &f);
    if (from->spreads && method_of(&f) != NULL)
        f.victims = f.partners = s->servers;
    return f;
}

// --- Faults that last ------------------------------------------------------

struct fault mix_lasting(struct swarm *s, uint64_t victims, bool silent,
                         struct random *dice)
{
    struct fault f;
    int draws = 0;
    do { // ends: after LASTING_DRAWS
        f = draw_pattern(s, draw_kind(s, dice), dice);
        enum partners partners =
            (enum partners)dice_between(dice, 0, PARTNERS_CLIENTS);
        if (silent || dice_percent(dice, 40))
            partners = PARTNERS_ALL;
        if (silent)
            f.direction = CALLS_BOTH;
        f.victims = victims;
        f.partners = partners_of(s, partners, victims, dice);
        f.ticks = FOREVER;
        if (!fault_may_last(&f))
            f.percent = 100;
        if ((!silent || kind_table[f.kind].silences) && fault_may_last(&f) &&
            faults_allow(s, &f))
            return f;
    } while (++draws < LASTING_DRAWS);
    f.victims = 0; // no fault can begin there
    return f;
}
