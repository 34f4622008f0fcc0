// chain_text.c - formats the links of a chain as text.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/call_text.h"
#include "grading/harness/trace/chain.h"
#include "grading/harness/trace/node_faults.h"

enum {
    INDENT = 2,        // columns per level
    NAMES_BYTES = 400, // of a link's servers
};

static const char *fate_text(const struct scene *s, const struct scene_call *c)
{
    if (c->target < 0)
        return "";
    if (fate_at_end(s, BAND_DEAD, c->target) != SCENE_NONE)
        return ": that node is dead";
    if (fate_is_cut(s, c->source, c->target))
        return ": that link is cut";
    if (fate_at_end(s, BAND_PAUSED, c->target) != SCENE_NONE)
        return ": that node is paused";
    return "";
}

char *chain_call_text(const struct scene *s, const struct printer *p,
                      const struct scene_link *link)
{
    const struct scene_link *end = s->links + s->link_count;
    struct buf to;
    buf_init(&to, NAMES_BYTES);
    for (const struct scene_link *l = link; l < end && (l == link || l->beside);
         l++) {
        int target = l->last->target;
        const char *name =
            target >= 0 ? print_node(p, target) : CALL_TEXT_NO_NODE;
        buf_append(&to, " ", 1);
        buf_append(&to, name, strlen(name));
    }
    char *contents = call_text_message(s, p, link->last->send);
    char *text =
        xasprintf("%s%s asks%.*s: %s(%s)", link->depth > 0 ? "meanwhile " : "",
                  print_node(p, link->last->source), (int)to.size,
                  (const char *)buf_slice(&to).data,
                  scene_short_method(s, link->last->send), contents);
    buf_release(&to);
    free(contents);
    return text;
}

// The link's first line has only the last request.
static const char *noun_of(const struct scene *s, const struct scene_link *link)
{
    if (link->changes)
        return "calls with differing requests";
    return scene_is_whole(s, link->last->send) ? "times" : "such calls";
}

char *chain_outcome_text(const struct scene *s, const struct printer *p,
                         const struct scene_link *link)
{
    const struct scene_item *first = &s->items[link->first->send];
    bool one_of_many =
        link->beside || (link + 1 < s->links + s->link_count && link[1].beside);
    char to[NODE_NAME_MAX + 3] = "";
    if (one_of_many)
        snprintf(to, sizeof to, "%s: ", print_node(p, link->last->target));
    char times[80] = "";
    if (link->count > 1)
        snprintf(times, sizeof times, "%zu %s ", link->count, noun_of(s, link));
    char mixed[64] = "";
    if (link->unanswered > 0 && link->unanswered < link->count)
        snprintf(mixed, sizeof mixed, ", %zu of them unanswered; the last",
                 link->unanswered);
    char *outcome = call_text_outcome(s, p, link->last);
    char *text = xasprintf("%s%ssince %.0f ms%s: %s%s", to, times,
                           call_text_ms(p, first->time_ns), mixed, outcome,
                           fate_text(s, link->last));
    free(outcome);
    return text;
}

static void print_line(FILE *out, int indent, char *text)
{
    fprintf(out, "%*s%s\n", indent, "", text);
    free(text);
}

const char *chain_title(const struct scene *s)
{
    if (s->is_awaited)
        return "what the test waited for:";
    if (s->link_count > 0)
        return "calls that are outstanding or keep failing:";
    return s->has_stuck_minority
               ? "only calls to a minority of the servers keep failing or "
                 "are outstanding"
               : "no call keeps failing or has been outstanding for 100 ms";
}

void chain_print(const struct scene *s, const struct printer *p)
{
    if (s->has_waited)
        fprintf(p->out, "%s\n", chain_title(s));
    for (size_t i = 0; i < s->link_count; i++) {
        const struct scene_link *link = &s->links[i];
        int indent = INDENT * (link->depth + 1);
        if (!link->beside)
            print_line(p->out, indent, chain_call_text(s, p, link));
        print_line(p->out, indent + 2 * INDENT, chain_outcome_text(s, p, link));
    }
}
