#define CLUSTER_NO_PLACES
#include "lab2-pbservice/tests/view_watch.h"

#include <stdio.h>
#include <string.h>

#include "lab2-pbservice/tests/lab2.h"

// --- The rules -------------------------------------------------------------

// 1.4: a server is listed once.
static void expect_known_once(struct cluster *c, const Pb__ViewStatusReply *r)
{
    for (size_t i = 0; i < r->n_servers; i++)
        for (size_t k = 0; k < i; k++)
            if (strcmp(r->servers[i]->name, r->servers[k]->name) == 0)
                cluster_fail(c, "the view service lists %s twice",
                             r->servers[i]->name);
}

// 1.4: the next primary is a member of this view.
static void expect_successor(const struct view_watch *w, const Pb__View *view)
{
    if (w->number > 0 && view->number == w->number + 1 &&
        strcmp(view->primary, w->primary.name) != 0 &&
        strcmp(view->primary, w->backup.name) != 0)
        cluster_fail(w->c,
                     "%s became primary, but the previous view had primary "
                     "'%s' and backup '%s'",
                     view->primary, w->primary.name, w->backup.name);
}

// --- The data --------------------------------------------------------------

// A new primary keeps its data. A new backup counts as having none.
static void adopt(struct view_watch *w, const Pb__View *view)
{
    if (view->number == w->number)
        return;
    if (strcmp(view->primary, w->primary.name) != 0)
        w->primary = w->backup;
    if (view->number != w->number + 1)
        w->primary.with_data = 0;
    w->backup.with_data = 0;
    w->number = view->number;
    snprintf(w->primary.name, sizeof w->primary.name, "%s", view->primary);
    snprintf(w->backup.name, sizeof w->backup.name, "%s", view->backup);
}

static bool has_data(const struct view_watch *w, const struct view_member *m)
{
    return m->with_data != 0 && m->with_data == cluster_starts(w->c, m->name) &&
           !cluster_has_ended(w->c, m->name);
}

// Asks the member for its state, until it has the data.
static void ask_member(struct view_watch *w, struct view_member *m,
                       Pb__ServerStatusReply__State with_data)
{
    static const struct rpc_method method = {&pb__server_inspect__descriptor,
                                             "Status"};
    if (m->name[0] == '\0' || m->with_data != 0 ||
        cluster_is_paused(w->c, m->name))
        return;
    Pb__ServerStatusRequest request = PB__SERVER_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    cluster_peek(w->c, m->name, &method, &request.base, &answer);
    const Pb__ServerStatusReply *r =
        (const Pb__ServerStatusReply *)answer.reply;
    if (r != NULL && r->view != NULL && r->view->number == w->number &&
        r->state == with_data)
        m->with_data = cluster_starts(w->c, m->name);
    rpc_answer_release(&answer);
}

void view_watch_look(void *watch)
{
    struct view_watch *w = watch;
    struct rpc_answer answer;
    const Pb__ViewStatusReply *r = ask_views(w->c, &answer);
    expect_known_once(w->c, r);
    expect_successor(w, r->view);
    adopt(w, r->view);
    w->acknowledged = r->acknowledged;
    w->primary.pings = pings_regularly(r, w->primary.name);
    w->backup.pings = pings_regularly(r, w->backup.name);
    rpc_answer_release(&answer);
    if (w->asks_servers) {
        ask_member(w, &w->primary, PB__SERVER_STATUS_REPLY__STATE__PRIMARY);
        ask_member(w, &w->backup, PB__SERVER_STATUS_REPLY__STATE__BACKUP);
    }
}

bool view_watch_has_two_copies(void *watch)
{
    const struct view_watch *w = watch;
    return w->acknowledged && w->primary.pings && w->backup.pings &&
           has_data(w, &w->primary) && has_data(w, &w->backup);
}

bool view_watch_may_stop(const struct view_watch *w)
{
    return !has_data(w, &w->primary) &&
           !(w->acknowledged && has_data(w, &w->backup));
}
