// network.c - who finds whom: links, sockets, cuts.
//
// A node dials net/ME/NAME, a hard link to the socket of whoever has that
// name. What should stand there follows from the state (should_link), and each
// change of that state puts the links that it concerns right. A link that
// stays is never away for a moment: the new one is renamed onto it.
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/cluster/cluster_private.h"

// --- Links -----------------------------------------------------------------

static bool should_link(struct cluster *c, int me, int name)
{
    int owner = c->owners[name];
    return owner >= 0 && c->members[owner].ready &&
           c->members[owner].role->serves && !c->hidden[name] &&
           c->cuts[me][name] != LINK_REFUSED;
}

static void put_link(struct cluster *c, int me, int name)
{
    char *socket = cluster_path(c, "sock/%s/s", c->members[name].name);
    char *path = cluster_path(c, "net/%s/%s", c->members[me].name,
                              c->members[name].name);
    char *fresh = xasprintf("%s+", path); // no node's name has a plus
    int status = link(socket, fresh);
    if (status == 0)
        status = rename(fresh, path);
    if (status != 0 && errno != ENOENT)
        cluster_fail(c, "cannot link %s to %s: %s", path, socket,
                     strerror(errno));
    unlink(fresh); // a rename onto the same file leaves it
    free(fresh);
    free(path);
    free(socket);
}

static void set_link(struct cluster *c, int me, int name)
{
    bool linked = c->linked[me][name];
    c->linked[me][name] = should_link(c, me, name);
    if (c->linked[me][name])
        put_link(c, me, name);
    if (c->linked[me][name] || !linked)
        return;
    char *path = cluster_path(c, "net/%s/%s", c->members[me].name,
                              c->members[name].name);
    unlink(path);
    free(path);
}

static void set_links_to(struct cluster *c, int name)
{
    for (int me = 0; me < c->count; me++)
        set_link(c, me, name);
}

void cluster_link_new(struct cluster *c, struct member *m)
{
    if (!m->role->serves)
        return;
    for (int i = 0; i < c->count; i++) {
        if (c->owners[i] != m->number || i == m->number)
            continue;
        c->owners[i] = -1; // a name that it had been given
        set_links_to(c, i);
    }
    c->owners[m->number] = m->number;
    c->hidden[m->number] = false;
    set_links_to(c, m->number);
}

// --- Sockets ---------------------------------------------------------------

static struct member *served(struct cluster *c, const char *name,
                             const char *deed)
{
    struct member *m = cluster_member(c, name);
    cluster_allow(c, m, ALLOW_SOCKET, deed);
    if (m->role->serves && m->role->may_end && !member_runs(c, m))
        return m; // the test cannot know when it ends
    if (!m->ready || !m->role->serves || c->owners[m->number] != m->number)
        cluster_fail(c, "cannot %s %s: it has none", deed, name);
    return m;
}

// A node that may end by itself may have removed its socket just now.
static void move_socket(struct cluster *c, const struct member *m,
                        const char *from_, const char *to, const char *to_)
{
    char *old = cluster_path(c, "sock/%s/%s", m->name, from_);
    char *new = cluster_path(c, "sock/%s/%s", to, to_);
    if (rename(old, new) != 0 && !(errno == ENOENT && m->role->may_end))
        cluster_fail(c, "cannot rename %s to %s: %s", old, new,
                     strerror(errno));
    free(old);
    free(new);
}

void cluster_delete_socket(struct cluster *c, const char *name)
{
    struct member *m = served(c, name, "delete the socket of");
    cluster_log_fault(c, "delete the socket of %s", name);
    c->owners[m->number] = -1;
    set_links_to(c, m->number);
    char *path = cluster_path(c, "sock/%s/s", name);
    unlink(path);
    free(path);
}

void cluster_rename_socket(struct cluster *c, const char *name, const char *to)
{
    struct member *m = served(c, name, "rename the socket of");
    struct member *other = cluster_member(c, to);
    if (other->role != NULL)
        cluster_fail(c, "cannot give %s the name %s: that is a node's", name,
                     to);
    cluster_log_fault(c, "rename the socket of %s: %s", name, to);
    move_socket(c, m, "s", to, "s");
    c->owners[m->number] = -1;
    c->owners[other->number] = m->number;
    set_links_to(c, m->number);
    set_links_to(c, other->number);
}

void cluster_hide_socket(struct cluster *c, const char *name)
{
    struct member *m = served(c, name, "hide the socket of");
    if (c->hidden[m->number])
        cluster_fail(c, "the socket of %s is hidden already", name);
    cluster_log_fault(c, "hide the socket of %s", name);
    c->hidden[m->number] = true;
    set_links_to(c, m->number);
    move_socket(c, m, "s", name, "hidden");
}

void cluster_show_socket(struct cluster *c, const char *name)
{
    struct member *m = cluster_member(c, name);
    if (!c->hidden[m->number])
        cluster_fail(c, "the socket of %s is not hidden", name);
    cluster_log_as(c, FACT_REPAIR, "show the socket of %s", name);
    move_socket(c, m, "hidden", name, "s");
    m->was_shown = true;
    c->hidden[m->number] = false;
    set_links_to(c, m->number);
}

// --- Cuts ------------------------------------------------------------------

static void set_cut(struct cluster *c, int from, int to, enum link_cut cut)
{
    if (c->cuts[from][to] == cut)
        return;
    c->cuts[from][to] = (unsigned char)cut;
    cluster_fact(c, cut != LINK_WHOLE ? FACT_CUT : FACT_HEALED, from, to, "");
    fault_cut_out(c->members[from].faults, to, cut != LINK_WHOLE);
    fault_cut_in(c->members[to].faults, from, cut != LINK_WHOLE);
    if (c->linked[from][to] != should_link(c, from, to))
        set_link(c, from, to);
}

// What one call of cluster_cut or cluster_partition has cut.
struct partition {
    unsigned fault;
    uint64_t from; // sets of members
    uint64_t to;
    bool both_ways;
    enum link_cut cut;
    char *text; // for log/harness: owned
    struct partition *next;
};

static void check_cuttable(struct cluster *c, struct member *m, void *)
{
    if (m->role == NULL || !m->role->clerks) // clients may always be cut
        cluster_allow_ahead(c, m, ALLOW_CUT, "cut off");
}

// The newest partition that has a link decides how it is cut.
static enum link_cut cut_of(const struct cluster *c, int from, int to)
{
    for (const struct partition *p = c->partitions; p != NULL; p = p->next)
        if ((set_has(p->from, from) && set_has(p->to, to)) ||
            (p->both_ways && set_has(p->from, to) && set_has(p->to, from)))
            return p->cut;
    return LINK_WHOLE;
}

static void set_cuts(struct cluster *c)
{
    for (int from = 0; from < c->count; from++)
        for (int to = 0; to < c->count; to++)
            if (from != to)
                set_cut(c, from, to, cut_of(c, from, to));
}

static void add_partition(struct cluster *c, const char *from, const char *to,
                          bool both_ways, enum cluster_cut how)
{
    char *text = strcmp(from, to) == 0
                     ? xasprintf("all links among %s", from)
                     : xasprintf(both_ways ? "links between %s and %s"
                                           : "links from %s to %s",
                                 from, to);
    cluster_log_fault(c, "cut %s (calls are %s)", text,
                      how == CUT_REFUSE ? "refused" : "lost");
    cluster_each(c, from, check_cuttable, NULL);
    cluster_each(c, to, check_cuttable, NULL);
    struct partition *p = xmalloc(sizeof *p);
    *p = (struct partition){
        .fault = ++c->last_fault,
        .from = cluster_set_of(c, from),
        .to = cluster_set_of(c, to),
        .both_ways = both_ways,
        .cut = how == CUT_REFUSE ? LINK_REFUSED : LINK_SILENT,
        .text = text,
        .next = c->partitions,
    };
    c->partitions = p;
    set_cuts(c);
}

void cluster_cut(struct cluster *c, const char *from, const char *to,
                 enum cluster_cut how)
{
    add_partition(c, from, to, false, how);
}

void cluster_partition(struct cluster *c, const char *some, const char *others,
                       enum cluster_cut how)
{
    add_partition(c, some, others, true, how);
}

static void remove_partition(struct partition **at)
{
    struct partition *p = *at;
    *at = p->next;
    free(p->text);
    free(p);
}

void partitions_undo(struct cluster *c, unsigned fault)
{
    struct partition **at = &c->partitions;
    while (*at != NULL && (*at)->fault != fault)
        at = &(*at)->next;
    if (*at == NULL)
        return;
    cluster_log(c, "heal %s", (*at)->text);
    remove_partition(at);
    set_cuts(c);
}

void cluster_heal(struct cluster *c)
{
    cluster_log(c, "heal");
    while (c->partitions != NULL)
        remove_partition(&c->partitions);
    set_cuts(c);
}
