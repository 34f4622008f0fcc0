// mix.c - lets the seed choose the faults of a *storm*, the phase of a test in
// which faults overlap (grading/swarm.h).
//
// Faults that are spread evenly over all kinds and nodes find few bugs. So a
// storm has only a few *sources*, each of which repeats one narrow kind of
// fault. One seed might get these two:
//
//   - Pause the busiest server for about 20 ticks, with gaps of about 5.
//   - During the whole storm, lose 30 % of the replies of one RPC method.
//
// This file fills in each `struct source`, and sources.c turns it into faults:
//
//     pattern               the kind of fault, and the details that stay fixed
//     candidates            the nodes that it may hit, as a bit mask
//     aim                   how each fault picks its *victims* among these
//     partners              who is at the other end of the affected calls
//     next_tick             when the first fault begins
//     mean_ticks, mean_gap  how long a fault lasts, and the time until the next
//
// phases.c calls the functions mix_draw..., each of which ends a section below.
//
// The percentages are tuning values. The seeds that grading uses, and the saved
// traces of failures, depend on them and on the order of all draws. So run
// `make regressions` after a change.
#include "grading/harness/swarm/swarm_private.h"

enum {
    // Times, in ticks:
    DURATION_MAX = 64,  // the highest mean length of a source's faults
    GAP_MAX = 63,       // the highest mean gap between them
    TIMEOUT = 16,       // services react to a fault after about this long
    SLOW_MAX = 3,       // the longest delay that draw_slowness gives all calls
    LATENESS_MAX = 128, // the longest time that a message is late or delayed
    ROAMING_MAX = 7,    // the highest mean time that a server refuses clients
    REPLY_MAX = 4,      // the highest mean time that a reply is held back
    FIRST_CALLS = 31,   // most methods have been called once after this long

    // Counts:
    METHODS_MAX = 4,    // sources that make one method unreliable
    OTHERS_MAX = 6,     // sources that are entirely random
    PERIODS_MAX = 3,    // periods for which a request is held back
    LASTING_DRAWS = 50, // attempts to draw a lasting fault that is allowed
};

// A storm may also have one source each for slowness, roaming and every kind.
static_assert(2 + METHODS_MAX + OTHERS_MAX + KINDS <= SOURCES_MAX,
              "a storm has room for its sources");

// --- Patterns --------------------------------------------------------------

// Draws a kind of fault, in proportion to the kinds' weights. It skips the
// kinds that the lab's fault model allows at no server. Each kind replaces the
// choice so far with a probability of its weight divided by the sum of the
// weights so far (reservoir sampling).
static enum fault_kind draw_kind(const struct swarm *s, struct random *rng)
{
    enum fault_kind drawn = KIND_KILL;
    int weights = 0;
    for (int i = 0; i < KINDS; i++) {
        if (kind_table[i].weight == 0 ||
            kind_victims(s, (enum fault_kind)i, s->servers) == 0)
            continue;
        weights += kind_table[i].weight;
        if (draw_between(rng, 1, weights) <= kind_table[i].weight)
            drawn = (enum fault_kind)i;
    }
    return drawn;
}

// Draws a *point*: a place in a node's code at which it crashes or a thread is
// suspended. Some of the victims must be able to reach it.
static enum crash_kind draw_point(const struct swarm *s, uint64_t victims,
                                  struct random *rng)
{
    static const struct {
        enum crash_kind point;
        bool serves;     // only a node that serves calls passes it
        unsigned allows; // only a node with a disk, or with files, passes it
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
    uint64_t possible = 0; // a set of indices into `points`
    for (int i = 0; i < (int)(sizeof points / sizeof *points); i++) {
        uint64_t nodes = points[i].serves ? nodes_serving(s, victims) : victims;
        if (nodes_allowing(s, nodes, points[i].allows) != 0)
            possible |= set_of(i);
    }
    int drawn = set_next(draw_one_of(rng, possible), 0);
    return drawn >= 0 ? points[drawn].point : CRASH_BEFORE_HANDLER;
}

// Draws the details of a fault, except for its nodes, its method and its
// length.
static struct fault draw_pattern(const struct swarm *s, enum fault_kind kind,
                                 struct random *rng)
{
    struct fault f = {.kind = kind};
    // A message fault has one direction; only a partition can have both.
    int last_direction = kind_hits_messages(kind) ? CALLS_OUT : CALLS_BOTH;
    f.direction = (enum direction)draw_between(rng, CALLS_IN, last_direction);
    f.percent = draw_chance(rng, 50) ? draw_between(rng, 1, 100)
                                     : draw_log_uniform(rng, 2, 100);
    if (draw_chance(rng, 15))
        f.percent = 100;
    f.message_ticks = draw_mixed(rng, 1, LATENESS_MAX);
    f.refuses = draw_chance(rng, 50);
    f.point = draw_point(s, kind_victims(s, kind, s->servers), rng);
    f.key = random_next(rng);
    return f;
}

// --- An ordinary storm -----------------------------------------------------

// Draws how a source chooses its victims. An entry that is repeated in a table
// is more likely.
static enum aim draw_aim(enum fault_kind kind, struct random *rng)
{
    static const enum aim of_messages[] = {AIM_ALL, AIM_ALL,  AIM_ALL,
                                           AIM_ANY, AIM_SAME, AIM_BUSIEST};
    static const enum aim of_nodes[] = {AIM_SAME, AIM_BUSIEST, AIM_ANY,
                                        AIM_ANY,  AIM_BUSIEST, AIM_SOME};
    int drawn = draw_between(rng, 0, 5); // an index into either table
    int at_all = kind_table[kind].at_all_percent;
    if (at_all == 100 || (at_all > 0 && draw_chance(rng, at_all)))
        return AIM_ALL;
    return kind_hits_messages(kind) ? of_messages[drawn] : of_nodes[drawn];
}

// Draws whether a source hits all RPC methods or just one. Only a fault of
// messages, or one at a point within a call, can be limited to a method.
static enum method_choice draw_method_choice(const struct fault *fault,
                                             struct random *rng)
{
    bool has_method = kind_hits_messages(fault->kind) ||
                      (kind_table[fault->kind].target == &on_points &&
                       crash_is_in_call(fault->point));
    if (!has_method || draw_chance(rng, 25))
        return METHOD_ALL;
    return draw_chance(rng, 85) ? METHOD_CALLED : METHOD_ANY;
}

// Draws a source of any kind that has a weight, with random victims, partners
// and timing.
static struct source draw_source(struct swarm *s, int storm_ticks,
                                 struct random *rng)
{
    enum fault_kind kind = draw_kind(s, rng);
    struct source source = {.pattern = draw_pattern(s, kind, rng)};
    source.aim = draw_aim(kind, rng);
    // This draws any choice but the last, PARTNERS_OTHERS.
    source.partners = (enum partners)draw_between(rng, 0, PARTNERS_CLIENTS);
    source.method_choice = draw_method_choice(&source.pattern, rng);
    source.candidates = kind_victims(s, kind, s->servers);
    // Narrow the candidates down to one node, or perhaps to its replica group.
    uint64_t one_node = draw_one_of(rng, source.candidates);
    if (source.aim == AIM_SAME)
        source.candidates = one_node;
    else if (draw_chance(rng, 50))
        source.candidates &= nodes_of_groups(s, one_node);
    // The single partner must not be a victim, and here all may be victims.
    if (source.aim == AIM_ALL && source.partners == PARTNERS_ONE)
        source.partners = PARTNERS_SERVERS;
    if (source.partners == PARTNERS_CLIENTS) // no node calls a client
        source.pattern.direction = CALLS_IN;
    // In half of the sources, a fault lasts about as long as services take to
    // react to it.
    source.mean_ticks = draw_chance(rng, 50)
                            ? draw_between(rng, TIMEOUT / 2, 2 * TIMEOUT)
                            : draw_log_uniform(rng, 0, DURATION_MAX);
    source.mean_gap = draw_log_uniform(rng, 1, GAP_MAX);
    source.next_tick = s->tick + draw_log_uniform(rng, 0, source.mean_gap);
    // Some sources have just one fault, which lasts for the whole storm.
    if (kind_hits_messages(kind) && draw_chance(rng, 30)) {
        source.mean_ticks = FOREVER;
        source.next_tick = s->tick;
    }
    // A permanent crash happens only once, so spread it over the whole storm.
    if (kind_table[kind].stops && nodes_restartable(s, source.candidates) == 0)
        source.next_tick = s->tick + draw_between(rng, 0, storm_ticks);
    return source;
}

// Draws a source that keeps the clients moving: one server after the other
// refuses them. Otherwise they would gather at a server that works well, and
// stay there.
static struct source draw_roaming(const struct swarm *s, struct random *rng)
{
    enum aim aim = draw_chance(rng, 50) ? AIM_SOME : AIM_ANY;
    return (struct source){
        .pattern = {.kind = KIND_CUT, .direction = CALLS_IN, .refuses = true},
        .aim = aim,
        .partners = PARTNERS_CLIENTS,
        .candidates = kind_victims(s, KIND_CUT, s->servers),
        .mean_ticks = draw_log_uniform(rng, 1, ROAMING_MAX),
        .next_tick = s->tick,
    };
}

// Draws a source that makes one method unreliable at all servers, until the
// storm ends. Late requests are the most likely kind: their senders cannot
// distinguish them from lost ones, yet they run.
static struct source draw_unreliable(const struct swarm *s, struct random *rng)
{
    static const enum fault_kind of_methods[] = {
        KIND_LATE,         KIND_LATE,          KIND_LATE,
        KIND_LOSE_REPLIES, KIND_LOSE_REQUESTS, KIND_DELAY};
    enum fault_kind kind = of_methods[draw_between(rng, 0, 5)];
    struct source source = {
        .pattern = draw_pattern(s, kind, rng),
        .aim = AIM_ALL,
        .method_choice = METHOD_CALLED,
        .candidates = kind_victims(s, kind, s->servers),
        .mean_ticks = FOREVER,
    };
    source.partners = draw_chance(rng, 65) ? PARTNERS_SERVERS : PARTNERS_ALL;
    source.next_tick = s->tick + draw_log_uniform(rng, 0, FIRST_CALLS);
    source.pattern.direction = CALLS_IN;
    source.pattern.percent = draw_between(rng, 5, 75);
    return source;
}

// Draws a source that delays calls slightly during the whole storm. If calls
// took almost no time, few faults would hit one that is in progress.
static struct source draw_slowness(const struct swarm *s, struct random *rng)
{
    int percent = draw_chance(rng, 50) ? 100 : draw_between(rng, 10, 90);
    return (struct source){
        .pattern = {.kind = KIND_DELAY,
                    .direction = CALLS_IN,
                    .percent = percent,
                    .message_ticks = draw_log_uniform(rng, 1, SLOW_MAX)},
        .aim = AIM_ALL,
        .candidates = kind_victims(s, KIND_DELAY, s->servers),
        .mean_ticks = FOREVER,
        .next_tick = s->tick,
    };
}

// Adds a source, and names it after its kind, the round and its position, as in
// "kill-1.3". The name keys the random draws of its faults.
static void add_source(struct swarm *s, struct source source)
{
    snprintf(source.name, sizeof source.name, "%s-%d.%zu",
             kind_table[source.pattern.kind].name, s->round,
             s->source_count + 1);
    s->sources[s->source_count++] = source;
}

// In some storms, adds a source of this kind, if it is an *extra* kind.
//
// Giving a new kind a weight would change what draw_kind returns in every seed.
// So new kinds have `extra.percent` instead, and a random stream of their own.
// They change no draw of another source.
static void draw_extra(struct swarm *s, enum fault_kind kind, int storm_ticks)
{
    const struct extra *extra = &kind_table[kind].extra;
    struct random rng =
        draw_stream(s->c, kind_table[kind].name, (uint64_t)s->round);
    if (!draw_chance(&rng, extra->percent))
        return;
    struct source *source = &s->sources[s->source_count++];
    *source = (struct source){
        .pattern = {.kind = kind,
                    .direction = CALLS_IN,
                    .percent = 100,
                    .key = random_next(&rng)},
        .aim = extra->aim,
        .partners = PARTNERS_OTHERS,
        .candidates = kind_victims(s, kind, s->servers | s->clients),
    };
    snprintf(source->name, sizeof source->name, "%s-%d", kind_table[kind].name,
             s->round);
    source->method_choice = draw_method_choice(&source->pattern, &rng);
    source->spreads = draw_chance(&rng, 50);
    source->mean_ticks =
        draw_log_uniform(&rng, extra->least_ticks, extra->most_ticks);
    source->mean_gap = draw_log_uniform(&rng, 1, source->mean_ticks);
    source->next_tick = s->tick + draw_log_uniform(&rng, 0, storm_ticks / 2);
}

// Adds the usual sources: perhaps slow calls, a few unreliable methods and
// moving clients, and then some sources that are entirely random.
static void draw_weighted(struct swarm *s, int storm_ticks)
{
    struct random rng = draw_stream(s->c, "mix", (uint64_t)s->round);
    if (draw_chance(&rng, 50))
        add_source(s, draw_slowness(s, &rng));
    int methods =
        draw_chance(&rng, 60) ? draw_between(&rng, 1, METHODS_MAX) : 0;
    for (int i = 0; i < methods; i++)
        add_source(s, draw_unreliable(s, &rng));
    if (draw_chance(&rng, 45))
        add_source(s, draw_roaming(s, &rng));
    int others = methods > 0 ? draw_log_uniform(&rng, 0, OTHERS_MAX)
                             : draw_between(&rng, 1, OTHERS_MAX);
    for (int i = 0; i < others; i++)
        add_source(s, draw_source(s, storm_ticks, &rng));
}

// Replaces the sources with those of this round's storm. The *published* seeds,
// which grading uses, get no extra kinds, so that a new kind cannot change a
// grade. A test that paces its clients itself gets none in any seed.
void mix_draw(struct swarm *s, int storm_ticks)
{
    bool has_extras = swarm_plays_clients(s) && !swarm_is_published(s);
    s->source_count = 0;
    // Some bugs show only if the service works well, apart from one long fault.
    // So half of the seeds with extra kinds get no other sources.
    if (!has_extras || swarm_draws(s->c, "many small faults", 50))
        draw_weighted(s, storm_ticks);
    for (int kind = 0; has_extras && kind < KINDS; kind++)
        draw_extra(s, (enum fault_kind)kind, storm_ticks);
}

// --- A storm that holds requests back --------------------------------------

// Draws a source that makes a server fail and return at a fixed period, so that
// the servers' roles change and change back. The server pauses or loses its own
// requests, since a partition would drop the requests that are held back.
static struct source draw_role_changes(const struct swarm *s,
                                       struct random *rng)
{
    struct source source = {
        .pattern = {.direction = CALLS_OUT, .percent = 100},
        .candidates = kind_victims(s, KIND_PAUSE, s->servers & ~s->dead),
        .is_periodic = true,
        .next_tick = s->tick + TIMEOUT,
    };
    source.pattern.kind =
        draw_chance(rng, 50) ? KIND_PAUSE : KIND_LOSE_REQUESTS;
    source.aim = draw_chance(rng, 70) ? AIM_SAME : AIM_BUSIEST;
    if (source.aim == AIM_SAME)
        source.candidates = draw_one_of(rng, source.candidates);
    source.mean_ticks = draw_between(rng, TIMEOUT, DURATION_MAX);
    source.mean_gap = draw_between(rng, TIMEOUT, GAP_MAX);
    return source;
}

// Replaces the sources with those for swarm_promise.holds_back: roles change
// periodically, and some requests arrive whole periods late, when their
// receiver has the same role again. For example, a backup gets a request from
// its earlier time as backup, and may mistake it for a new one. Returns the
// length of the storm in ticks, which lets the first late requests arrive.
int mix_draw_held_back(struct swarm *s)
{
    struct random rng = draw_stream(s->c, "held back", (uint64_t)s->round);
    struct source changes = draw_role_changes(s, &rng);
    int period = changes.mean_ticks + changes.mean_gap;
    int periods = draw_log_uniform(&rng, 1, PERIODS_MAX);
    struct source late = draw_unreliable(s, &rng);
    late.pattern.kind = KIND_LATE;
    late.pattern.percent = draw_between(&rng, 40, 90);
    late.pattern.message_ticks =
        periods * period + draw_log_uniform(&rng, 0, TIMEOUT);
    late.next_tick = changes.next_tick;
    if (draw_chance(&rng, 60)) { // a change of roles has messages of its own
        late.method_choice = METHOD_RAREST;
        late.partners = PARTNERS_SERVERS;
    }
    s->source_count = 0;
    add_source(s, late);
    add_source(s, changes);
    return TIMEOUT + (periods + 1) * period;
}

// --- Replies that are overtaken --------------------------------------------

// Replaces the sources with one that holds back a reply of `server`, again and
// again. Later replies overtake it, but it usually arrives before its caller's
// timeout. A delay cannot do that, since it comes before the handler.
void mix_draw_late_replies(struct swarm *s, uint64_t server, struct random *rng)
{
    struct source source = {
        .pattern = {.kind = KIND_HOLD, .point = CRASH_BEFORE_REPLY},
        .aim = AIM_SAME,
        .candidates = server,
        .mean_ticks = draw_between(rng, 1, REPLY_MAX),
        .next_tick = s->tick,
    };
    s->source_count = 0;
    add_source(s, source);
}

// --- Lasting faults --------------------------------------------------------

// Draws a fault that stays at these victims until they are healed. With
// `silent`, it makes them fail completely. If no allowed fault is found, the
// result has no victims, and faults_begin ignores it.
struct fault mix_draw_lasting(struct swarm *s, uint64_t victims, bool silent,
                              struct random *rng)
{
    for (int attempt = 0; attempt < LASTING_DRAWS; attempt++) {
        struct fault f = draw_pattern(s, draw_kind(s, rng), rng);
        enum partners partners =
            (enum partners)draw_between(rng, 0, PARTNERS_CLIENTS);
        if (silent || draw_chance(rng, 40))
            partners = PARTNERS_ALL;
        if (silent)
            f.direction = CALLS_BOTH;
        f.victims = victims;
        f.partners = swarm_draw_partners(s, partners, victims, rng);
        f.ticks = FOREVER;
        if (!fault_may_last(&f)) // a dead link may last, but not a flaky one
            f.percent = 100;
        bool is_severe_enough = !silent || kind_table[f.kind].silences;
        if (is_severe_enough && fault_may_last(&f) && faults_allow(s, &f))
            return f;
    }
    return (struct fault){.victims = 0};
}
