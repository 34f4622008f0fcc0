// survey.h - the state of a group, by the guard's records (guard.h).
#ifndef LAB3_GUARD_SURVEY_H
#define LAB3_GUARD_SURVEY_H

#include <stddef.h>

#include "lab3-paxos/guard/records.h"

// A server that wants to start, and holds its lock. Or a whole group that is
// a part of a service; then the record has only `group` and `is_part`.
struct applicant {
    struct record record;
    bool brings_log;
};

// The applicant's group. The pointers last until a record is removed.
struct survey {
    const struct record *own;   // the applicant's last start, or NULL
    const struct record *rival; // a running peer with another setup, or NULL
    const struct record *other; // a stopped member with another setup, or NULL
    const struct record *founder; // one that has kept its state, or NULL
    const struct record *living;  // a member that runs or has its log, or NULL
    size_t size;                  // how many servers its members list
    size_t running;
    size_t logs;     // stopped members that have their log
    size_t lost;     // stopped members that have lost their state
    size_t presumed; // of `logs`: those whose records name no disk to check
    bool own_has_log;
    bool may_have_data;
    bool is_inherited; // the group is older than its records
};

struct survey survey_group(struct records *r, const struct applicant *a);

bool survey_lives(const struct survey *s);
// Whether the members that have not lost their state are a quorum.
bool survey_keeps_quorum(const struct survey *s);

// Whether a part of the service lives, other than the applicant's group.
bool survey_other_part_lives(const struct records *r,
                             const struct applicant *a);

// Whether two lists of names, with commas between, have a name in common.
bool survey_share_name(const char *some, const char *others);

bool survey_is_member(const struct applicant *a, const struct record *server);
// Deletes the records of the applicant's group.
void survey_forget_members(struct records *r, const struct applicant *a);

#endif
