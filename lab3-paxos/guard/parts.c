// parts.c - see ../guard.h: the groups that are parts of one service.
#include <stdio.h>

#include "common/runtime/err.h"
#include "lab3-paxos/guard.h"
#include "lab3-paxos/guard/records.h"
#include "lab3-paxos/guard/survey.h"

static void init_part(struct applicant *a, const char *group)
{
    *a = (struct applicant){.record.is_part = true};
    snprintf(a->record.group, sizeof a->record.group, "%s", group);
}

int guard_use(struct node *n, const char *group)
{
    struct records r;
    if (!records_open(&r, n))
        return ERR_OK;
    if (!records_is_used(&r, group)) {
        struct applicant part;
        init_part(&part, group);
        struct survey s = survey_group(&r, &part);
        if (!survey_lives(&s) && !s.may_have_data) // it may still start afresh
            survey_forget_members(&r, &part);
        records_add_use(&r, group);
    }
    int err = r.err;
    records_close(&r);
    return err;
}

bool guard_has_lost_quorum(struct node *n, const char *group)
{
    struct records r;
    if (!records_open(&r, n))
        return false;
    struct applicant part;
    init_part(&part, group);
    struct survey s = survey_group(&r, &part);
    bool has_lost = r.err == ERR_OK && !survey_keeps_quorum(&s) &&
                    (survey_lives(&s) || s.may_have_data);
    records_close(&r);
    return has_lost;
}
