// replica_rules.c - the rules of a server's core, checked after each call.
//
// The checks compare `struct replica` before and after a call. Outside of the
// primary's states, a flag may be false even if it could be true.
#include "lab2-pbservice/tests/replica_rules.h"

#include <inttypes.h>
#include <string.h>

#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text NEWEST_VIEW = {
    "2.4", "A server adopts each newer view, whatever its role in it. It "
           "ignores view 0, and views that are older than its own."};
static const struct rule_text ROLE_LASTS = {
    "2.4", "Only a newer view gives a server a new role. A late or repeated "
           "reply changes neither its state nor the number that it pings."};
static const struct rule_text MAY_BE_PRIMARY = {
    "2.4", "A server may be the primary of view n + 1 only if it had the data "
           "in view n, and of view 1 only if that view is still "
           "unacknowledged."};
static const struct rule_text ACCEPTS_ROLE = {
    "2.2", "A server that may be primary has to accept that role."};
static const struct rule_text STATES = {
    "2.4", "In a newer view, the backup is BACKUP_EMPTY. The primary is "
           "PRIMARY_SYNCING if it has a backup, and PRIMARY if not. Any other "
           "server is IDLE."};
static const struct rule_text PINGS = {
    "2.4", "A server pings the number of its view, with two exceptions. A "
           "syncing primary pings what it pinged before, and a server that is "
           "named primary but may not be pings 0."};
static const struct rule_text FLAGS_OF_A_VIEW = {
    "2.4", "replica_adopt_view sets `alone` and `superseded` for each new "
           "view. `alone` says that the view has no backup."};
static const struct rule_text ACKNOWLEDGED = {
    "2.4", "A primary serves clients once the view service has reported that "
           "its current view is acknowledged, and no earlier."};
static const struct rule_text RESULT = {
    "2.4", "replica_adopt_view returns true if the view is newer, or if a "
           "primary may serve because of this reply; else false."};
static const struct rule_text KEEPS_ITS_DATA = {
    "2.4", "A server keeps its name. While it has the data, `applied` counts "
           "the batches in it, across views."};
static const struct rule_text SYNCED = {
    "2.5", "When its backup has the data, a syncing primary becomes PRIMARY, "
           "and acknowledges the view by pinging its number."};
static const struct rule_text SILENT = {
    "2.5", "If its backup is silent, a syncing primary acknowledges the view "
           "anyway. The state stays PRIMARY_SYNCING."};
static const struct rule_text OTHER_VIEW = {
    "2.5", "The result of a state transfer is ignored in any other view."};
static const struct rule_text INSTALLED = {
    "2.5", "After the state transfer the state is BACKUP, and the count of "
           "applied batches is that of the transfer."};
static const struct rule_text NEWER_CALL = {
    "2.5", "A call of a newer view than the receiver's gets REPLICA_WAIT, from "
           "any sender."};
static const struct rule_text STALE_CALL = {
    "2.5", "A call gets REPLICA_STALE if it is of an older view, or is not "
           "from this view's primary, or the receiver is not this view's "
           "backup."};
static const struct rule_text PROBE = {
    "2.5", "The backup confirms a probe of its primary, with or without the "
           "data."};
static const struct rule_text TRANSFER_ONCE = {
    "2.5", "The backup installs the first transfer of its view, and only "
           "acknowledges later ones."};
static const struct rule_text BATCHES_IN_ORDER = {
    "2.3", "The backup applies each batch once, in the order of the numbers, "
           "and acknowledges a repeated one. A batch before the state "
           "transfer, or after a gap, gets REPLICA_WAIT."};
static const struct rule_text SUPERSEDED = {
    "2.3", "A primary is superseded once its backup has refused a call of the "
           "current view. That lasts until it adopts a newer view, and changes "
           "nothing else."};

// --- What the calls so far have shown ----------------------------------------

static struct replica core;
static struct {
    int last_step;
    struct replica before; // the core after the previous call
    uint64_t data_view;    // the last view in which it had the data; 0: none
    // These are about the current view.
    bool was_told;    // a reply has said that it is acknowledged
    bool must_serve;  // such a reply has reached it in the state PRIMARY
    bool was_refused; // its backup has refused a call
} seen;

static bool is_me(const struct node_name *name)
{
    return strcmp(name->text, JUDGED_SERVER) == 0;
}

static bool leads(void)
{
    return core.state == PRIMARY || core.state == PRIMARY_SYNCING;
}

static bool has_data(void)
{
    return leads() || core.state == BACKUP;
}

const char *shown_replica_state(int state)
{
    return UNIT_ENUM(state, IDLE, BACKUP_EMPTY, BACKUP, PRIMARY_SYNCING,
                     PRIMARY);
}

static const char *shown_state(void)
{
    return shown_replica_state((int)core.state);
}

static const char *shown_fields(const struct view *view)
{
    return unit_text("{%" PRIu64 ", \"%s\", \"%s\"}", view->number,
                     view->primary.text, view->backup.text);
}

static void record_effects(void)
{
    const struct replica *old = &seen.before;
    if (!unit_is_recording())
        return;
    if (core.state != old->state)
        unit_effect("%s", shown_state());
    if (core.ping != old->ping)
        unit_effect("ping %" PRIu64, core.ping);
    if (core.applied != old->applied)
        unit_effect("applied %" PRIu64, core.applied);
    if (core.acknowledged != old->acknowledged)
        unit_effect("%sacknowledged", core.acknowledged ? "" : "not ");
    if (core.superseded != old->superseded)
        unit_effect("%ssuperseded", core.superseded ? "" : "not ");
}

// --- Checks that several calls share -----------------------------------------

static void expect_ping(const struct rule_text *rule, uint64_t ping)
{
    rule_expect(rule, core.ping == ping,
                "`ping` is %" PRIu64 " in the state %s; expected %" PRIu64,
                core.ping, shown_state(), ping);
}

static void expect_role(const struct rule_text *rule, enum replica_state state,
                        uint64_t ping)
{
    rule_expect(rule, core.state == state, "`state` is %s; expected %s",
                shown_state(), shown_replica_state((int)state));
    expect_ping(rule, ping);
}

static void expect_view(const struct view *view)
{
    rule_expect(&NEWEST_VIEW,
                core.view.number == view->number &&
                    node_name_equal(&core.view.primary, &view->primary) &&
                    node_name_equal(&core.view.backup, &view->backup),
                "`view` is %s; expected %s", shown_fields(&core.view),
                shown_fields(view));
}

static void expect_applied(const struct rule_text *rule, uint64_t applied)
{
    rule_expect(rule, core.applied == applied,
                "`applied` is %" PRIu64 "; expected %" PRIu64, core.applied,
                applied);
}

static void check_flags(const struct rule_text *of_superseded)
{
    uint64_t number = core.view.number;
    bool has_backup = core.view.backup.text[0] != '\0';
    rule_expect(&FLAGS_OF_A_VIEW,
                core.alone ? !has_backup : has_backup || !leads(),
                "`alone` is %s in the view %s", unit_bool(core.alone),
                shown_fields(&core.view));
    rule_expect(of_superseded, core.superseded == seen.was_refused,
                "`superseded` is %s, but %s backup has refused view %" PRIu64,
                unit_bool(core.superseded), seen.was_refused ? "the" : "no",
                number);
    rule_expect(&ACKNOWLEDGED, seen.was_told || !core.acknowledged,
                "`acknowledged` is true, but no reply has said that of view "
                "%" PRIu64,
                number);
    rule_expect(&ACKNOWLEDGED,
                core.acknowledged || !seen.must_serve || seen.was_refused,
                "`acknowledged` is false, but a reply has said that view "
                "%" PRIu64 " is acknowledged",
                number);
}

// Checks the fields that the call's own rules leave out. `view` is the newest.
static void end_call(const struct view *view, uint64_t applied,
                     const struct rule_text *of_superseded)
{
    expect_view(view);
    rule_expect(&KEEPS_ITS_DATA, is_me(&core.me), "`me` is \"%s\"",
                core.me.text);
    if (has_data()) {
        expect_applied(&KEEPS_ITS_DATA, applied);
        seen.data_view = view->number;
    }
    check_flags(of_superseded);
    seen.before = core;
}

static void end_call_in_same_view(void)
{
    end_call(&seen.before.view, seen.before.applied, &SUPERSEDED);
}

// --- Replies of the view service ---------------------------------------------

static void check_named_primary(const struct view *view, bool acknowledged)
{
    uint64_t previous = view->number - 1;
    bool may_lead = previous == 0 ? !acknowledged : seen.data_view == previous;
    if (previous == 0)
        rule_expect(may_lead ? &ACCEPTS_ROLE : &MAY_BE_PRIMARY,
                    leads() == may_lead, "`state` is %s, but view 1 is %s",
                    shown_state(),
                    acknowledged ? "already acknowledged" : "unacknowledged");
    else
        rule_expect(may_lead ? &ACCEPTS_ROLE : &MAY_BE_PRIMARY,
                    leads() == may_lead,
                    "`state` is %s, but the server %s the data in view "
                    "%" PRIu64,
                    shown_state(), may_lead ? "had" : "did not have", previous);
}

static void check_newer_view(const struct view *view, bool acknowledged)
{
    bool is_named = is_me(&view->primary);
    bool has_backup = view->backup.text[0] != '\0';
    expect_view(view);
    if (is_named)
        check_named_primary(view, acknowledged);
    bool fits = false;
    switch (core.state) {
    case IDLE:
    case BACKUP_EMPTY:
        fits = (core.state == BACKUP_EMPTY) == is_me(&view->backup);
        break;
    case PRIMARY_SYNCING:
    case PRIMARY:
        fits = is_named && (core.state == PRIMARY_SYNCING) == has_backup;
        break;
    case BACKUP:
        break;
    }
    rule_expect(&STATES, fits, "`state` of %s is %s in this new view",
                JUDGED_SERVER, shown_state());
    if (core.state == PRIMARY_SYNCING)
        expect_ping(&PINGS, seen.before.ping);
    else
        expect_ping(&PINGS, is_named && !leads() ? 0 : view->number);
    seen.was_told = acknowledged;
    seen.must_serve = seen.was_refused = false;
    end_call(view, seen.before.applied, &FLAGS_OF_A_VIEW);
}

static void expect_change(bool has_changed, bool wanted)
{
    rule_expect(&RESULT, has_changed == wanted, "it returns %s; expected %s",
                unit_bool(has_changed), unit_bool(wanted));
}

static void check_known_view(const struct view *view, bool acknowledged,
                             bool has_changed)
{
    const struct replica old = seen.before;
    expect_view(&old.view);
    expect_role(&ROLE_LASTS, old.state, old.ping);
    if (acknowledged && view->number == old.view.number) {
        seen.was_told = true;
        seen.must_serve |= core.state == PRIMARY;
    }
    end_call_in_same_view();
    // A server that notes the acknowledgment but cannot serve may report that
    // as well, since it only wakes some threads.
    bool begins_to_serve = replica_serves(&core) && !replica_serves(&old);
    if (begins_to_serve || core.acknowledged == old.acknowledged)
        expect_change(has_changed, begins_to_serve);
}

bool judged_replica_adopt_view(const struct view *view, bool acknowledged)
{
    if (unit_is_recording())
        unit_call("replica_adopt_view(%s, %sacknowledged)", shown_fields(view),
                  acknowledged ? "" : "not ");
    bool has_changed =
        unit_truth(replica_adopt_view(&core, view, acknowledged));
    record_effects();
    if (view->number > seen.before.view.number) {
        check_newer_view(view, acknowledged);
        expect_change(has_changed, true);
    } else {
        check_known_view(view, acknowledged, has_changed);
    }
    return has_changed;
}

// --- What happens within a view ----------------------------------------------

static void check_transfer_result(const struct rule_text *rule, uint64_t view,
                                  enum replica_state state)
{
    record_effects();
    if (view == seen.before.view.number)
        expect_role(rule, state, view);
    else
        expect_role(&OTHER_VIEW, seen.before.state, seen.before.ping);
    end_call_in_same_view();
}

void judged_replica_backup_synced(uint64_t view)
{
    if (seen.last_step >= 6) {
        unit_call("replica_backup_synced(view %" PRIu64 ")", view);
        replica_backup_synced(&core, view);
    } else {
        unit_call("(the backup gets the data, as in step 6)");
        core.state = PRIMARY;
        core.ping = view;
    }
    check_transfer_result(&SYNCED, view, PRIMARY);
}

void judged_replica_backup_silent(uint64_t view)
{
    if (seen.last_step >= 6) {
        unit_call("replica_backup_silent(view %" PRIu64 ")", view);
        replica_backup_silent(&core, view);
    } else {
        unit_call("(the backup is silent, as in step 6)");
        core.ping = view;
    }
    check_transfer_result(&SILENT, view, PRIMARY_SYNCING);
}

void judged_replica_installed(uint64_t applied)
{
    if (seen.last_step >= 6) {
        unit_call("replica_installed(applied %" PRIu64 ")", applied);
        replica_installed(&core, applied);
    } else {
        unit_call("(the state transfer arrives, as in step 6)");
        core.state = BACKUP;
        core.applied = applied;
    }
    record_effects();
    expect_role(&INSTALLED, BACKUP, seen.before.ping);
    expect_applied(&INSTALLED, applied);
    end_call(&seen.before.view, applied, &SUPERSEDED);
}

void judged_replica_superseded(uint64_t view)
{
    if (seen.last_step >= 7) {
        unit_call("replica_superseded(view %" PRIu64 ")", view);
        replica_superseded(&core, view);
    } else {
        unit_call("(the backup refuses a call, as in step 7)");
        core.superseded = true;
    }
    record_effects();
    seen.was_refused |= view == seen.before.view.number;
    expect_role(&SUPERSEDED, seen.before.state, seen.before.ping);
    end_call_in_same_view();
}

void judged_replica_count_batch(void)
{
    unit_call("(the server applies a batch)");
    core.applied++;
    record_effects();
    seen.before = core;
}

// --- Verdicts ----------------------------------------------------------------

static const char *shown_verdict(enum replica_verdict verdict)
{
    return UNIT_ENUM(verdict, REPLICA_APPLY, REPLICA_APPLIED, REPLICA_WAIT,
                     REPLICA_STALE);
}

// Judges the verdict if the rule `applies`. Returns `applies`.
static bool judge(const struct rule_text *rule, bool applies,
                  enum replica_verdict got, enum replica_verdict wanted)
{
    rule_expect(rule, !applies || got == wanted,
                "it returns %s; expected %s (the server is %s in the view %s, "
                "and `applied` is %" PRIu64 ")",
                shown_verdict(got), shown_verdict(wanted), shown_state(),
                shown_fields(&core.view), core.applied);
    return applies;
}

// Returns whether the call's view or sender decides the verdict.
static bool judge_origin(enum replica_verdict got, uint64_t view,
                         const char *sender)
{
    if (unit_is_recording())
        unit_result("%s", shown_verdict(got));
    bool is_expected = view == core.view.number && is_me(&core.view.backup) &&
                       strcmp(core.view.primary.text, sender) == 0;
    return judge(&NEWER_CALL, view > core.view.number, got, REPLICA_WAIT) ||
           judge(&STALE_CALL, !is_expected, got, REPLICA_STALE);
}

enum replica_verdict
judged_replica_check_forward(uint64_t view, const char *sender, uint64_t number)
{
    unit_call("replica_check_forward(view %" PRIu64 ", from %s, number %" PRIu64
              ")",
              view, sender, number);
    enum replica_verdict got =
        replica_check_forward(&core, view, sender, number);
    if (judge_origin(got, view, sender) ||
        judge(&PROBE, number == 0, got, REPLICA_APPLIED))
        return got;
    uint64_t next = core.applied + 1;
    judge(&BATCHES_IN_ORDER, !has_data() || number > next, got, REPLICA_WAIT);
    judge(&BATCHES_IN_ORDER, has_data() && number == next, got, REPLICA_APPLY);
    judge(&BATCHES_IN_ORDER, has_data() && number < next, got, REPLICA_APPLIED);
    return got;
}

enum replica_verdict judged_replica_check_transfer(uint64_t view,
                                                   const char *sender)
{
    unit_call("replica_check_transfer(view %" PRIu64 ", from %s)", view,
              sender);
    enum replica_verdict got = replica_check_transfer(&core, view, sender);
    if (judge_origin(got, view, sender))
        return got;
    judge(&TRANSFER_ONCE, has_data(), got, REPLICA_APPLIED);
    judge(&TRANSFER_ONCE, !has_data(), got, REPLICA_APPLY);
    return got;
}

const struct replica *judged_replica_init(int last_step)
{
    unit_scenario("at the server %s", JUDGED_SERVER);
    replica_init(&core, JUDGED_SERVER);
    memset(&seen, 0, sizeof seen);
    seen.last_step = last_step;
    seen.before = core;
    return &core;
}
