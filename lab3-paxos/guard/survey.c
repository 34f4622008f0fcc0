// survey.c - see survey.h.
#include "lab3-paxos/guard/survey.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
// STAFF BEGIN raft
#include "lab3-paxos/raft/guard_disk.h"
// STAFF END

// Could one of the two servers count the other's vote?
static bool are_peers(const struct record *a, const struct record *b)
{
    return node_rank(a->name, b->peers) >= 0 ||
           node_rank(b->name, a->peers) >= 0;
}

bool survey_share_name(const char *some, const char *others)
{
    char *copy = xstrdup(some);
    bool shares = false;
    for (char *rest = copy; rest != NULL && !shares;)
        shares = node_rank(strsep(&rest, ","), others) >= 0;
    free(copy);
    return shares;
}

bool survey_is_member(const struct applicant *a, const struct record *server)
{
    return strcmp(a->record.group, server->group) == 0 &&
           (a->record.is_part || are_peers(&a->record, server));
}

static bool is_applicant(const struct applicant *a, const struct record *server)
{
    return strcmp(a->record.key, server->key) == 0;
}

static bool runs(const struct records *r, const struct applicant *a,
                 const struct record *server)
{
    return !is_applicant(a, server) && records_is_running(r, server);
}

// For a stopped server. In doubt, it has its log.
static bool has_log(const struct applicant *a, const struct record *server)
{
    if (!server->has_disk)
        return false;
    if (is_applicant(a, server) && a->brings_log) // the disk may have moved
        return true;
    // STAFF BEGIN raft
    if (server->origin != ORIGIN_UNKNOWN)
        return server->disk[0] != '\0' && guard_disk_has_log(server->disk);
    // STAFF END
    return true;
}

static size_t count_names(const char *names)
{
    size_t count = 1;
    for (const char *at = names; *at != '\0'; at++)
        count += *at == ',';
    return count;
}

static void count_member(struct survey *s, const struct applicant *a,
                         const struct record *member, bool is_running)
{
    bool keeps_log = !is_running && has_log(a, member);
    if (is_running)
        s->running++;
    else if (keeps_log)
        s->logs++;
    else
        s->lost++;
    if (keeps_log && member->origin == ORIGIN_UNKNOWN)
        s->presumed++;
    if (is_applicant(a, member)) {
        s->own = member;
        s->own_has_log = keeps_log;
    }
    s->size = count_names(member->peers);
    if (is_running || keeps_log)
        s->living = member;
    if (member->origin == ORIGIN_FOUNDER && (is_running || keeps_log))
        s->founder = member;
    s->is_inherited |=
        member->origin == ORIGIN_INHERITED || member->origin == ORIGIN_UNKNOWN;
}

struct survey survey_group(struct records *r, const struct applicant *a)
{
    struct survey s = {};
    for (size_t i = 0; i < r->count; i++) {
        const struct record *server = &r->all[i];
        bool is_member = survey_is_member(a, server);
        if (!is_member && !are_peers(&a->record, server))
            continue;
        bool is_running = runs(r, a, server);
        bool differs = strcmp(server->setup, a->record.setup) != 0;
        if (differs && is_running)
            s.rival = server;
        else if (differs && is_member)
            s.other = server;
        if (is_member)
            count_member(&s, a, server, is_running);
    }
    bool had_quorum = 2 * (s.running + s.logs + s.lost) > s.size;
    bool is_used = !a->record.is_part || records_is_used(r, a->record.group);
    s.may_have_data = s.is_inherited || (had_quorum && is_used);
    return s;
}

bool survey_lives(const struct survey *s)
{
    return s->running > 0 || s->logs > 0;
}

bool survey_keeps_quorum(const struct survey *s)
{
    return s->lost == 0 || 2 * s->lost < s->size;
}

bool survey_other_part_lives(const struct records *r, const struct applicant *a)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct record *server = &r->all[i];
        if (server->is_part && !survey_is_member(a, server) &&
            (runs(r, a, server) || has_log(a, server)))
            return true;
    }
    return false;
}

void survey_forget_members(struct records *r, const struct applicant *a)
{
    for (size_t i = r->count; i-- > 0;)
        if (survey_is_member(a, &r->all[i]))
            records_remove(r, i);
}
