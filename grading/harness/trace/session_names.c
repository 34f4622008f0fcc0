#include "grading/harness/trace/session_names.h"

#include <stdio.h>

#include "grading/harness/trace/evidence.h"
#include "grading/harness/trace/scene.h"

const char *session_name(const struct session_names *names, uint64_t number)
{
    for (size_t i = 0; i < names->count; i++)
        if (names->all[i].number == number)
            return names->all[i].name;
    return NULL;
}

static void add_name(struct session_names *names, const struct scene *s,
                     int node, uint64_t number)
{
    if (names->count == SESSION_NAMES_MAX ||
        session_name(names, number) != NULL)
        return;
    int nth = 1;
    for (size_t i = 0; i < names->count; i++)
        nth += names->all[i].node == node;
    names->all[names->count].number = number;
    names->all[names->count].node = node;
    snprintf(names->all[names->count].name, sizeof names->all[0].name,
             nth > 1 ? "%s (session %d)" : "%s", s->story->nodes[node].name,
             nth);
    names->count++;
}

static void add_names(struct session_names *names, const struct scene *s,
                      uint64_t least_sequence)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct story_step *step = s->items[i].step;
        uint64_t number = 0;
        uint64_t sequence = 0;
        if (scene_kind(&s->items[i]) != TRACE_SEND || !s->is_client[step->node])
            continue;
        evidence_number(s->story, step, "client", &number);
        evidence_number(s->story, step, "sequence", &sequence);
        if (number != 0 && sequence >= least_sequence)
            add_name(names, s, step->node, number);
    }
}

// Sessions with writes come first. A clerk may have another one with the
// service that names its servers, where it only reads.
void session_names_find(struct session_names *names, const struct scene *s)
{
    names->count = 0;
    add_names(names, s, 1);
    add_names(names, s, 0);
}
