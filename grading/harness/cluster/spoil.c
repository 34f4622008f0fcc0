// spoil.c - injects faults into messages and clocks, and at points in nodes'
// code.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "grading/harness/check/finding.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/cluster/cluster_private.h"

static uint32_t ppm(double percent)
{
    return (uint32_t)(percent / 100 * FAULT_SURE + 0.5);
}

static uint32_t ticks_ms(int ticks)
{
    return (uint32_t)(ticks * cluster_tick_ms());
}

// --- Messages --------------------------------------------------------------

// "lose 40 % of Put replies", after a comma unless it is the first part.
static bool put_share(FILE *out, const struct cluster_rule *r, const char *verb,
                      double percent, const char *noun)
{
    if (percent <= 0)
        return false;
    fprintf(out, "%s%s ", ftell(out) > 0 ? ", " : "", verb);
    if (percent < 100)
        fprintf(out, "%g %% of ", percent);
    else
        fputs("all ", out);
    if (r->method != NULL) {
        const char *dot = strchr(r->method, '.');
        fprintf(out, "%s ", dot != NULL ? dot + 1 : r->method);
    }
    fputs(noun, out);
    return true;
}

// The rule in words, for log/harness; owned.
static char *rule_text(const struct cluster_rule *r)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    put_share(out, r, "lose", r->lose_request_percent, "requests");
    put_share(out, r, "lose", r->lose_reply_percent, "replies");
    if (put_share(out, r, "deliver", r->late_percent, "requests"))
        fprintf(out, " %u ms late", ticks_ms(r->late_ticks));
    if (put_share(out, r, "delay", r->delay_percent, "calls"))
        fprintf(out, " by %s%u ms",
                r->delay_min_ticks < r->delay_max_ticks ? "up to " : "",
                ticks_ms(r->delay_max_ticks) + (uint32_t)r->delay_extra_ms);
    if (ftell(out) == 0)
        put_share(out, r, "deliver", 100, "calls normally");
    if (r->at != NULL)
        fprintf(out, " at %s", r->at);
    if (r->from != NULL)
        fprintf(out, " (caller %s)", r->from);
    fclose(out);
    return text;
}

static void add_rule(struct cluster *c, struct member *m, void *arg)
{
    const struct cluster_rule *r = arg;
    if (r->at != NULL) // at all nodes: at those that it is allowed for
        cluster_allow_ahead(c, m, ALLOW_LOSS, "lose or delay messages of");
    else if (m->role != NULL && (m->role->allows & ALLOW_LOSS) == 0)
        return;
    struct fault_rule rule = {
        .source = r->from == NULL ? FAULT_ANYBODY
                                  : cluster_member(c, r->from)->number,
        .lose_request_ppm = ppm(r->lose_request_percent),
        .lose_reply_ppm = ppm(r->lose_reply_percent),
        .late_ppm = ppm(r->late_percent),
        .late_ms = ticks_ms(r->late_ticks),
        .delay_ppm = ppm(r->delay_percent),
        .delay_min_ms =
            ticks_ms(r->delay_min_ticks) + (uint32_t)r->delay_extra_ms,
        .delay_max_ms =
            ticks_ms(r->delay_max_ticks) + (uint32_t)r->delay_extra_ms,
    };
    if (r->method != NULL) {
        snprintf(rule.method, sizeof rule.method, "%s", r->method);
        // At all nodes: at those that have it.
        if (r->at != NULL)
            member_needs_method(c, m, r->method);
    }
    int position = r->fallback ? 0 : m->rule_count;
    if (fault_insert_rule(m->faults, position, &rule) != ERR_OK)
        cluster_fail(c, "more than %d rules at %s", FAULT_RULES_MAX, m->name);
    for (int i = m->rule_count++; i > position; i--)
        m->rules[i] = m->rules[i - 1];
    m->rules[position] = c->last_fault;
}

static void add_rules_from(struct cluster *c, struct member *caller, void *arg)
{
    struct cluster_rule one = *(const struct cluster_rule *)arg;
    one.from = caller->name;
    cluster_each(c, one.at, add_rule, &one);
}

struct told_rule {
    unsigned fault;
    char *text; // owned
    struct told_rule *next;
};

void told_rules_free(struct cluster *c)
{
    while (c->told_rules != NULL) {
        struct told_rule *told = c->told_rules;
        c->told_rules = told->next;
        free(told->text);
        free(told);
    }
}

static bool is_chance(double percent)
{
    return percent > 0 && percent < 100;
}

void cluster_inject(struct cluster *c, const struct cluster_rule *rule)
{
    if (is_chance(rule->lose_request_percent) ||
        is_chance(rule->lose_reply_percent) || is_chance(rule->late_percent) ||
        is_chance(rule->delay_percent))
        trial_note_chance();
    struct told_rule *told = xmalloc(sizeof *told);
    *told = (struct told_rule){++c->last_fault, rule_text(rule), c->told_rules};
    c->told_rules = told;
    cluster_log(c, "%s", told->text);
    struct cluster_rule copy = *rule;
    if (rule->from == NULL)
        cluster_each(c, rule->at, add_rule, &copy);
    else
        cluster_each(c, rule->from, add_rules_from, &copy);
}

void cluster_lose(struct cluster *c, const char *at, const char *method,
                  double request_percent, double reply_percent)
{
    cluster_inject(
        c, &(struct cluster_rule){.at = at,
                                  .method = method,
                                  .lose_request_percent = request_percent,
                                  .lose_reply_percent = reply_percent});
}

static void clear_rules(struct cluster *, struct member *m, void *)
{
    fault_clear_rules(m->faults);
    m->rule_count = 0;
}

void cluster_clear(struct cluster *c)
{
    int rules = 0;
    for (int i = 0; i < c->count; i++)
        rules += c->members[i].rule_count;
    cluster_log(c, "stop losing and delaying messages");
    if (rules == 0)
        cluster_fact(c, FACT_DETAIL, 0, 0, "");
    cluster_each(c, NULL, clear_rules, NULL);
}

void cluster_slow_down(struct cluster *c)
{
    c->is_slow = true;
    cluster_log_fault(c, "slow network: delay all calls by %u ms",
                      ticks_ms(RULE_SLOW_TICKS));
}

void member_set_network(struct cluster *c, struct member *m)
{
    bool is_slow = c->is_slow && (m->role->allows & ALLOW_SLOW) != 0;
    fault_set_least_wait(m->faults, is_slow ? ticks_ms(RULE_SLOW_TICKS) : 0);
}

static void set_flags(struct cluster *c, struct member *m, void *arg)
{
    fault_set_flags(m->faults, *(const uint32_t *)arg | c->flags);
}

void cluster_flags(struct cluster *c, uint32_t flags)
{
    uint32_t all = flags | c->flags;
    if (all != 0)
        cluster_log_as(c, FACT_DETAIL, "flags:%s%s%s",
                       (all & FAULT_FAST_LOSS) != 0 ? " fast loss" : "",
                       (all & FAULT_NO_REFUSED) != 0 ? " no refused" : "",
                       (all & FAULT_SHARED) != 0 ? " shared files" : "");
    cluster_each(c, NULL, set_flags, &flags);
    c->last_flags = flags;
}

uint32_t cluster_last_flags(const struct cluster *c)
{
    return c->last_flags;
}

void cluster_set_disk(struct cluster *c, const char *name,
                      enum disk_state state)
{
    static const char *const texts[] = {[DISK_WORKS] = "works",
                                        [DISK_FULL] = "is full",
                                        [DISK_FAILS] = "fails"};
    struct member *m = cluster_member(c, name);
    cluster_allow_ahead(c, m, ALLOW_DISK, "fill or break the disk of");
    cluster_log(c, "the disk of %s %s", name, texts[state]);
    cluster_fact(c, state == DISK_WORKS ? FACT_REPAIR : FACT_FAULT, 0, 0, "");
    fault_set_disk(m->faults, state);
    m->spoiled = state != DISK_WORKS;
}

// --- Wall clocks -----------------------------------------------------------

static struct fault_page *clock_to_set(struct cluster *c, const char *name)
{
    struct member *m = cluster_member(c, name);
    cluster_allow_ahead(c, m, ALLOW_CLOCK, "set the wall clock of");
    return m->faults;
}

void cluster_step_clock(struct cluster *c, const char *name, int64_t step_ms)
{
    cluster_log(c, "the wall clock of %s steps by %+lld ms", name,
                (long long)step_ms);
    if (step_ms == 0)
        cluster_fact(c, FACT_DETAIL, 0, 0, "");
    if (cluster_starts(c, name) > 0) // before that, the step is its skew
        cluster_fact(c, FACT_FAULT, 0, 0, "");
    else
        cluster_fact(c, FACT_SET_UP, 0, 0, "");
    fault_step_clock(clock_to_set(c, name), step_ms);
}

void cluster_drift_clock(struct cluster *c, const char *name, double percent)
{
    if (!(percent >= -100 && percent <= 100))
        cluster_fail(c, "a drift of %g %%: expected -100 to 100", percent);
    cluster_log_fault(c, "the wall clock of %s drifts by %+g %%", name,
                      percent);
    fault_drift_clock(clock_to_set(c, name),
                      (int32_t)(percent * FAULT_SURE / 100));
}

int64_t cluster_wall_ms(struct cluster *c, const char *name)
{
    return fault_wall_ms(cluster_member(c, name)->faults);
}

// --- Points ----------------------------------------------------------------

bool crash_is_in_call(enum crash_kind kind)
{
    return kind == CRASH_BEFORE_HANDLER || kind == CRASH_BEFORE_REPLY ||
           kind == CRASH_AFTER_REPLY;
}

static void add_point(struct cluster *c, const char *name, enum crash_kind kind,
                      const char *what, uint64_t count, bool holds)
{
    struct member *m = cluster_member(c, name);
    char passing[48] = "";
    if (count > 1)
        snprintf(passing, sizeof passing, " (occurrence %llu)",
                 (unsigned long long)count);
    const char *any = crash_is_in_call(kind) ? "any method" : "a file";
    const char *verb = holds ? "hold" : "crash";
    if (what == NULL && (kind == CRASH_BEFORE_PUT || kind == CRASH_AFTER_PUT))
        cluster_log_fault(c, "%s %s %s a write to its disk%s", verb, name,
                          kind == CRASH_BEFORE_PUT ? "before" : "after",
                          passing);
    else
        cluster_log_fault(c, "%s %s %s %s%s", verb, name, crash_kind_text(kind),
                          what != NULL ? what : any, passing);
    cluster_fact(c, FACT_PLAN, 0, 0, "");
    cluster_allow_ahead(c, m, holds ? ALLOW_PAUSE : ALLOW_KILL, verb);
    bool has_method = what != NULL && crash_is_in_call(kind);
    if (has_method)
        member_needs_method(c, m, what);
    snprintf(m->point_method, sizeof m->point_method, "%s",
             has_method ? what : "");
    struct fault_crash crash = {
        .kind = (uint32_t)kind, .count = count, .holds = holds};
    snprintf(crash.method, sizeof crash.method, "%s", what != NULL ? what : "");
    if (fault_add_crash(m->faults, &crash) != ERR_OK)
        cluster_fail(c, "more than %d points at %s", FAULT_CRASHES_MAX, name);
    m->point_holds[m->point_count] = holds;
    m->points[m->point_count++] = ++c->last_fault;
}

void cluster_crash_at(struct cluster *c, const char *name, enum crash_kind kind,
                      const char *what, uint64_t count)
{
    add_point(c, name, kind, what, count, false);
}

void cluster_hold_at(struct cluster *c, const char *name, enum crash_kind kind,
                     const char *what, uint64_t count)
{
    add_point(c, name, kind, what, count, true);
}

void member_focus_on_point(const struct member *m)
{
    if (m->point_method[0] != '\0')
        focus_add(focus_now(), FOCUS_METHOD, slice_text(m->point_method));
}

bool cluster_is_held(struct cluster *c, const char *name)
{
    struct member *m = cluster_member(c, name);
    c->awaited = m;
    struct count_life life = member_life(c, m);
    return life.held > 0;
}

void cluster_release(struct cluster *c, const char *name)
{
    cluster_log_as(c, FACT_REPAIR, "release %s", name);
    fault_release(cluster_member(c, name)->faults);
}

void cluster_disarm(struct cluster *c, const char *name)
{
    struct member *m = cluster_member(c, name);
    cluster_log(c, "cancel planned faults of %s", name);
    if (m->point_count == 0)
        cluster_fact(c, FACT_DETAIL, 0, 0, "");
    fault_disarm(m->faults);
}

// --- Ending one fault ------------------------------------------------------

unsigned cluster_last_fault(const struct cluster *c)
{
    return c->last_fault;
}

// False: the node has no such rule.
static bool undo_rule(struct member *m, unsigned fault)
{
    int count = m->rule_count;
    m->rule_count = 0;
    for (int i = 0; i < count; i++) {
        if (m->rules[i] == fault)
            fault_remove_rule(m->faults, m->rule_count);
        else
            m->rules[m->rule_count++] = m->rules[i];
    }
    return m->rule_count < count;
}

static void undo_point(struct cluster *c, struct member *m, unsigned fault)
{
    for (int i = 0; i < m->point_count; i++) {
        if (m->points[i] != fault)
            continue;
        if (m->point_holds[i])
            cluster_log(c, "end the hold of %s", m->name);
        else
            cluster_log(c, "cancel a planned crash of %s", m->name);
        fault_remove_crash(m->faults, i);
    }
}

void cluster_undo(struct cluster *c, unsigned fault)
{
    partitions_undo(c, fault);
    bool was_rule = false;
    for (int i = 0; i < c->count; i++) {
        was_rule = undo_rule(&c->members[i], fault) || was_rule;
        undo_point(c, &c->members[i], fault);
    }
    for (const struct told_rule *r = c->told_rules; r != NULL; r = r->next)
        if (was_rule && r->fault == fault)
            cluster_log(c, "no longer %s", r->text);
}
