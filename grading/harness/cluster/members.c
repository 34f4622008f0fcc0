// members.c - the names of a test, and what may happen to them.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/world.h"
#include "grading/harness/cluster/cluster_private.h"

struct member *cluster_member(struct cluster *c, const char *name)
{
    for (int i = 0; i < c->count; i++)
        if (strcmp(c->members[i].name, name) == 0)
            return &c->members[i];
    cluster_fail(c,
                 "the test's entry in the registry does not declare a node "
                 "'%s'",
                 name);
}

struct member *home_of(struct cluster *c, const struct member *m)
{
    return &c->members[m->home];
}

bool member_runs(struct cluster *c, const struct member *m)
{
    return m->role != NULL && home_of(c, m)->state == MEMBER_RUNS;
}

// A node may truncate its file, so the harness reads a copy. Runs from a
// snapshot skip that for speed: if one crashes, it is repeated without it.
struct count_page *member_counts(struct cluster *c, const struct member *m,
                                 int peers)
{
    if (world_repeats())
        return m->counts;
    char *path = cluster_path(c, "cnt/%s", m->name);
    struct count_page *page = NULL;
    int err = count_peers_view(path, peers, &page);
    free(path);
    if (err != ERR_OK)
        cluster_fail(c, "the counters of %s are spoiled: %s", m->name,
                     err_text(err));
    return page;
}

void member_counts_close(struct count_page *page)
{
    if (!world_repeats())
        count_page_close(page);
}

struct count_life member_life(struct cluster *c, const struct member *m)
{
    if (world_repeats())
        return *count_life(m->counts);
    char *path = cluster_path(c, "cnt/%s", m->name);
    struct count_life life = {};
    int err = count_life_view(path, &life);
    free(path);
    if (err != ERR_OK)
        cluster_fail(c, "the counters of %s are spoiled: %s", m->name,
                     err_text(err));
    return life;
}

void cluster_each(struct cluster *c, const char *names,
                  void (*each)(struct cluster *c, struct member *m, void *arg),
                  void *arg)
{
    if (names == NULL) {
        for (int i = 0; i < c->count; i++)
            each(c, &c->members[i], arg);
        return;
    }
    char *list = xstrdup(names);
    char *rest = list;
    char *name = strtok_r(list, " ", &rest);
    for (; name != NULL; name = strtok_r(NULL, " ", &rest))
        each(c, cluster_member(c, name), arg);
    free(list);
}

static void add_to_set(struct cluster *, struct member *m, void *set)
{
    *(uint64_t *)set |= UINT64_C(1) << m->number;
}

uint64_t cluster_set_of(struct cluster *c, const char *names)
{
    uint64_t set = 0;
    cluster_each(c, names, add_to_set, &set);
    return set;
}

// The length of a name without the number at its end.
static size_t stem_length(const char *name)
{
    size_t length = strlen(name);
    while (length > 0 && name[length - 1] >= '0' && name[length - 1] <= '9')
        length--;
    return length;
}

static bool are_of_one_group(const struct member *a, const struct member *b)
{
    size_t length = stem_length(a->name);
    return a->role == b->role && stem_length(b->name) == length &&
           strncmp(a->name, b->name, length) == 0;
}

// The members in the set `doomed` do not count as alive.
static int lives_of_group(struct cluster *c, const struct member *m,
                          uint64_t doomed, int *all)
{
    int alive = 0;
    *all = 0;
    for (int i = 0; i < c->count; i++) {
        if (!are_of_one_group(&c->members[i], m))
            continue;
        (*all)++;
        alive += member_runs(c, &c->members[i]) && !set_has(doomed, i);
    }
    return alive;
}

static void retire(struct cluster *, struct member *m, void *)
{
    m->retired = true;
}

void cluster_retire(struct cluster *c, const char *names)
{
    cluster_each(c, names, retire, NULL);
}

unsigned cluster_allows(struct cluster *c, const char *name)
{
    const struct cluster_role *role = cluster_member(c, name)->role;
    return role == NULL ? ~0U : role->allows | (role->clerks ? ALLOW_CUT : 0);
}

bool cluster_may_kill(struct cluster *c, const char *names)
{
    uint64_t doomed = cluster_set_of(c, names);
    for (int i = 0; i < c->count; i++) {
        const struct member *m = &c->members[i];
        if (!set_has(doomed, i) || m->role == NULL)
            continue;
        int all;
        int alive = lives_of_group(c, m, doomed, &all);
        if ((m->role->allows & ALLOW_KILL) == 0 ||
            (m->role->majority && !m->retired && 2 * alive <= all))
            return false;
    }
    return true;
}

void cluster_allow(struct cluster *c, const struct member *m, unsigned what,
                   const char *deed)
{
    if (m->role == NULL)
        cluster_fail(c, "cannot %s %s: it was never started", deed, m->name);
    if ((m->role->allows & what) == 0)
        cluster_fail(c, "the fault model of %s forbids to %s a %s (%s): %s",
                     c->lab->name, deed, m->role->name, m->name,
                     c->lab->fault_model);
    if (!m->role->majority || what != ALLOW_KILL || m->retired)
        return;
    int all;
    int alive = lives_of_group(c, m, 0, &all);
    if (2 * (alive - 1) <= all)
        cluster_fail(c,
                     "the fault model of %s forbids to %s %s: of %d nodes "
                     "only %d would be left: %s",
                     c->lab->name, deed, m->name, all, alive - 1,
                     c->lab->fault_model);
}

void cluster_allow_ahead(struct cluster *c, struct member *m, unsigned what,
                         const char *deed)
{
    m->wanted |= what;
    if (m->role != NULL)
        cluster_allow(c, m, what, deed);
}

void cluster_allow_wanted(struct cluster *c, const struct member *m)
{
    static const struct {
        unsigned what;
        const char *deed;
    } deeds[] = {
        {ALLOW_KILL, "crash"},
        {ALLOW_PAUSE, "hold"},
        {ALLOW_LOSS, "lose or delay messages of"},
        {ALLOW_CUT, "cut off"},
        {ALLOW_DISK, "fill or break the disk of"},
        {ALLOW_CLOCK, "set the wall clock of"},
    };
    unsigned allows = cluster_allows(c, m->name);
    for (size_t i = 0; i < sizeof deeds / sizeof *deeds; i++)
        if ((m->wanted & deeds[i].what & ~allows) != 0)
            cluster_allow(c, m, deeds[i].what, deeds[i].deed);
}

// --- Methods that faults name ----------------------------------------------

bool member_has_method(struct cluster *c, const struct member *m,
                       const char *method)
{
    struct count_page *page = member_counts(c, m, 0);
    bool has = false;
    for (int i = 0; i < COUNT_METHODS_MAX && !has; i++)
        has = strcmp(count_method_name(page, i), method) == 0;
    member_counts_close(page);
    return has;
}

void member_check_methods(struct cluster *c, struct member *m)
{
    if (m->method_count == 0 || !m->ready)
        return;
    for (size_t i = 0; i < m->method_count; i++)
        if (!member_has_method(c, m, m->methods[i]))
            cluster_fail(c,
                         "a fault of %s cannot be applied: %s serves no such "
                         "method",
                         m->methods[i], m->name);
}

void member_needs_method(struct cluster *c, struct member *m,
                         const char *method)
{
    bool known = false;
    for (size_t i = 0; i < m->method_count && !known; i++)
        known = strcmp(m->methods[i], method) == 0;
    if (!known && m->method_count < METHODS_CHECKED_MAX)
        m->methods[m->method_count++] = xstrdup(method);
    member_check_methods(c, m);
}
