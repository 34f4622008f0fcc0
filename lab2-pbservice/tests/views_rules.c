// views_rules.c - the rules of the view service, checked after each call.
//
// The checks compare what the core reports before and after a call. They accept
// any result that the assignment allows, and never compute the next view.
#include "lab2-pbservice/tests/views_rules.h"

#include <inttypes.h>
#include <string.h>

#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text FIRST_VIEW = {
    "1.1", "The first server that pings becomes the primary of view 1, without "
           "a backup. Before that, the view number is 0."};
static const struct rule_text LISTED_ONCE = {
    "1.1", "Servers are listed once, in the order of their first pings. A ping "
           "is ignored if its name is invalid, or the list has no room."};
static const struct rule_text FIRST_IDLE = {
    "1.1",
    "A new backup is the first idle server in the list, if there is one. "
    "An idle server is alive, and is not in the view."};
static const struct rule_text NUMBERS = {
    "1.3",
    "The view number grows by one when the primary or the backup changes, "
    "and only then. No server is both primary and backup."};
static const struct rule_text ACKNOWLEDGMENT = {
    "1.5", "A view is acknowledged once its primary, unless it is empty, has "
           "pinged with that view's number."};
static const struct rule_text WAITS_FOR_ACKNOWLEDGMENT = {
    "1.5", "A view lasts until its primary has acknowledged it."};
static const struct rule_text SILENCE = {
    "1.2",
    "A server is dead once it has not pinged for VIEWS_DEAD_TICKS ticks. "
    "`missed` counts these ticks, and stops at that number."};
static const struct rule_text DEAD_ARE_REMOVED = {
    "1.2",
    "An idle server leaves the list in the tick in which it dies. A dead "
    "member stays until it has left the view, or one tick longer."};
static const struct rule_text ELIGIBLE_STAY = {
    "1.2", "A member that is neither dead nor empty stays in the view, and an "
           "eligible primary keeps its role."};
static const struct rule_text CHANGES_AT_ONCE = {
    "1.2", "An acknowledged view changes in the very ping or tick that gives a "
           "reason: a member is dead or empty, or a backup can be added."};
static const struct rule_text PRIMARY_HAS_DATA = {
    "1.4", "The next primary is a member of this view that is neither dead nor "
           "empty. Without such a member, the view stays."};
static const struct rule_text EMPTY_IN_ONE_VIEW = {
    "1.4", "A member is empty if it has pinged 0 in the current view. The ping "
           "that caused the view to be created does not count."};

// --- What the calls so far have shown ----------------------------------------

// A server that the core has listed. `missed` is the test's own count.
struct known {
    struct node_name name;
    int missed;
    bool is_empty;
    bool may_move; // it was dead outside of the view, and has pinged again
};

static struct views *views;
static struct {
    struct view view;
    bool is_acknowledged;
    struct known list[VIEWS_SERVERS_MAX]; // in the core's order
    size_t count;
    bool needs_step_2; // a tick has passed, or a member has restarted
} seen;

static bool same(const struct node_name *a, const struct node_name *b)
{
    return strcmp(a->text, b->text) == 0;
}

static bool is_in(const struct view *view, const struct node_name *name)
{
    return same(name, &view->primary) || same(name, &view->backup);
}

static struct known *known_as(const struct node_name *name)
{
    for (struct known *k = seen.list; k < seen.list + seen.count; k++)
        if (same(&k->name, name))
            return k;
    return NULL;
}

static bool is_alive(const struct known *k)
{
    return k != NULL && k->missed < VIEWS_DEAD_TICKS;
}

static bool can_keep_role(const struct node_name *member)
{
    const struct known *k = known_as(member);
    return is_alive(k) && !k->is_empty;
}

static const char *shown_condition(const struct node_name *name)
{
    const struct known *k = known_as(name);
    if (k == NULL)
        return "unknown";
    if (!is_alive(k))
        return "dead";
    if (!is_in(&seen.view, name))
        return "idle";
    return k->is_empty ? "empty" : "eligible";
}

const char *shown_view(const struct view *view)
{
    if (view->number == 0 && view->primary.text[0] == '\0')
        return "view 0";
    return unit_text("view %" PRIu64 " (primary %s, %s%s)", view->number,
                     view->primary.text[0] != '\0' ? view->primary.text
                                                   : "none",
                     view->backup.text[0] != '\0' ? "backup " : "no backup",
                     view->backup.text);
}

// --- The list of servers -----------------------------------------------------

static void expect_listed(const struct known *k, size_t index)
{
    struct views_server got = {.name.text = "no server"};
    bool exists = views_server(views, index, &got);
    rule_expect(&LISTED_ONCE, exists && same(&got.name, &k->name),
                "views_server(%zu) is %s; expected %s", index, got.name.text,
                k->name.text);
    rule_expect(&SILENCE, got.missed == k->missed,
                "`missed` of %s is %d; expected %d", k->name.text, got.missed,
                k->missed);
}

static bool is_listed_at(const struct known *k, size_t index)
{
    struct views_server got;
    return views_server(views, index, &got) && same(&got.name, &k->name);
}

// Returns whether the core has dropped `k`, which would be at `index`.
static bool has_left_list(const struct known *k, size_t index,
                          const struct view *now, bool is_tick)
{
    if (is_alive(k) || is_in(now, &k->name))
        return false;
    bool is_listed = is_listed_at(k, index);
    rule_expect(&DEAD_ARE_REMOVED,
                !is_listed || !is_tick || is_in(&seen.view, &k->name),
                "views_server(%zu) is still %s, which is dead and not in the "
                "view",
                index, k->name.text);
    return !is_listed;
}

// Compares the core's list with seen.list, which adopts each permitted change.
static void check_list(const struct view *now, bool is_tick)
{
    struct known moved = {.may_move = false};
    size_t index = 0;
    for (size_t i = 0; i < seen.count; i++) {
        struct known k = seen.list[i];
        if (k.may_move && !is_listed_at(&k, index)) {
            moved = k;
        } else if (!has_left_list(&k, index, now, is_tick)) {
            expect_listed(&k, index);
            k.may_move = false;
            seen.list[index++] = k;
        }
    }
    if (moved.may_move) {
        expect_listed(&moved, index);
        moved.may_move = false;
        seen.list[index++] = moved;
    }
    seen.count = index;
    struct views_server extra;
    rule_expect(&LISTED_ONCE, !views_server(views, index, &extra),
                "views_server(%zu) is '%s'; expected only %zu servers", index,
                extra.name.text, index);
}

// Returns the first server that may be the backup beside `primary`, or NULL.
static const struct known *first_spare(const struct node_name *primary)
{
    for (const struct known *k = seen.list; k < seen.list + seen.count; k++)
        if (is_alive(k) && !same(&k->name, primary) &&
            !same(&k->name, &seen.view.backup))
            return k;
    return NULL;
}

// --- Views -------------------------------------------------------------------

static const char *shown_change(const struct view *now)
{
    return unit_text("%s is followed by %s", shown_view(&seen.view),
                     shown_view(now));
}

static void check_first_view(const struct view *now)
{
    struct view wanted = {.number = 0};
    if (seen.count > 0)
        wanted = (struct view){.number = 1, .primary = seen.list[0].name};
    rule_expect(&FIRST_VIEW,
                now->number == wanted.number &&
                    same(&now->primary, &wanted.primary) &&
                    same(&now->backup, &wanted.backup),
                "views_current is %s; expected %s", shown_view(now),
                shown_view(&wanted));
}

static void check_new_primary(const struct view *now)
{
    const struct view *old = &seen.view;
    rule_expect(&WAITS_FOR_ACKNOWLEDGMENT, seen.is_acknowledged,
                "%s, but %s has not acknowledged view %" PRIu64,
                shown_change(now), old->primary.text, old->number);
    rule_expect(&PRIMARY_HAS_DATA,
                is_in(old, &now->primary) && can_keep_role(&now->primary),
                "%s, but its primary was %s", shown_change(now),
                shown_condition(&now->primary));
    rule_expect(
        &ELIGIBLE_STAY,
        !can_keep_role(&old->primary) || same(&now->primary, &old->primary),
        "%s, but %s was eligible", shown_change(now), old->primary.text);
    rule_expect(&ELIGIBLE_STAY,
                !can_keep_role(&old->backup) || is_in(now, &old->backup),
                "%s, but %s was eligible", shown_change(now), old->backup.text);
}

static void check_new_backup(const struct view *now)
{
    bool has_backup = now->backup.text[0] != '\0';
    rule_expect(&NUMBERS, !same(&now->primary, &now->backup), "%s",
                shown_change(now));
    rule_expect(&FIRST_IDLE, !has_backup || is_alive(known_as(&now->backup)),
                "%s, but %s is %s", shown_change(now), now->backup.text,
                shown_condition(&now->backup));
    const struct known *spare = first_spare(&now->primary);
    rule_expect(&FIRST_IDLE, spare == NULL || same(&spare->name, &now->backup),
                "%s; expected the backup %s", shown_change(now),
                spare->name.text);
}

static void check_unchanged_view(void)
{
    const struct view *view = &seen.view;
    if (!seen.is_acknowledged)
        return;
    if (!can_keep_role(&view->primary)) {
        rule_expect(&CHANGES_AT_ONCE, !can_keep_role(&view->backup),
                    "%s stays, but its primary is %s and its backup eligible",
                    shown_view(view), shown_condition(&view->primary));
    } else if (view->backup.text[0] != '\0') {
        rule_expect(&CHANGES_AT_ONCE, can_keep_role(&view->backup),
                    "%s stays, but its backup is %s", shown_view(view),
                    shown_condition(&view->backup));
    } else {
        const struct known *spare = first_spare(&view->primary);
        rule_expect(&CHANGES_AT_ONCE, spare == NULL, "%s stays, but %s is idle",
                    shown_view(view), spare->name.text);
    }
}

static void check_view(const struct view *now)
{
    bool has_changed = !same(&now->primary, &seen.view.primary) ||
                       !same(&now->backup, &seen.view.backup);
    rule_expect(&NUMBERS, now->number == seen.view.number + has_changed, "%s",
                shown_change(now));
    if (has_changed) {
        check_new_primary(now);
        check_new_backup(now);
    } else {
        check_unchanged_view();
    }
}

// A flag that is left over would cost its server the role in a later call.
static void check_empty_flags(void)
{
    // Until view 1 is acknowledged, the core may set the flag and ignore it.
    if (!seen.needs_step_2 || (seen.view.number == 1 && !seen.is_acknowledged))
        return;
    for (size_t i = 0; i < seen.count; i++) {
        const struct known *k = &seen.list[i];
        struct views_server got;
        if (k->is_empty || !is_in(&seen.view, &k->name))
            continue;
        rule_expect(&EMPTY_IN_ONE_VIEW,
                    !views_server(views, i, &got) || !got.empty,
                    "`empty` of %s is true, but it has lost no data in %s",
                    k->name.text, shown_view(&seen.view));
    }
}

static void check_call(bool is_tick)
{
    struct view now = views_current(views);
    bool is_acknowledged = views_acknowledged(views);
    if (unit_is_recording())
        unit_state("in", "view 0",
                   unit_text("%s%s", shown_view(&now),
                             is_acknowledged ? ", acknowledged" : ""));
    check_list(&now, is_tick);
    if (seen.view.number == 0)
        check_first_view(&now);
    else
        check_view(&now);
    if (now.number != seen.view.number) {
        seen.view = now;
        seen.is_acknowledged = false;
        for (size_t i = 0; i < seen.count; i++)
            seen.list[i].is_empty = false;
    }
    rule_expect(&ACKNOWLEDGMENT, is_acknowledged == seen.is_acknowledged,
                "views_acknowledged is %s for %s; expected %s",
                unit_bool(is_acknowledged), shown_view(&now),
                unit_bool(seen.is_acknowledged));
    check_empty_flags();
}

// --- The calls ---------------------------------------------------------------

static void note_ping(const struct node_name *name, uint64_t number)
{
    struct known *k = known_as(name);
    if (k == NULL) {
        if (name->text[0] != '\0' && seen.count < VIEWS_SERVERS_MAX)
            seen.list[seen.count++] = (struct known){.name = *name};
        return;
    }
    k->may_move = !is_alive(k) && !is_in(&seen.view, name);
    k->missed = 0;
    bool has_data_to_lose = seen.view.number > 1 || seen.is_acknowledged;
    if (number == 0 && is_in(&seen.view, name) && has_data_to_lose)
        seen.needs_step_2 = k->is_empty = true;
    if (number == seen.view.number && same(name, &seen.view.primary))
        seen.is_acknowledged |= !k->is_empty;
}

void judged_views_ping(const char *name, uint64_t number)
{
    unit_call("views_ping(\"%s\", %" PRIu64 ")", name, number);
    views_ping(views, name, number);
    struct node_name sender = node_name_of(name);
    note_ping(&sender, number);
    check_call(false);
}

void judged_views_tick(void)
{
    unit_call("views_tick()");
    views_tick(views);
    seen.needs_step_2 = true;
    for (size_t i = 0; i < seen.count; i++)
        seen.list[i].missed += is_alive(&seen.list[i]);
    check_call(true);
}

void judged_views_free(void)
{
    views_free(views);
    views = NULL;
}

struct views *judged_views_new(void)
{
    judged_views_free();
    unit_scenario("at a new view service");
    seen.view = (struct view){.number = 0};
    seen.is_acknowledged = seen.needs_step_2 = false;
    seen.count = 0;
    views = views_new();
    return views;
}
