// chain_text.c - formats the links of a chain as text.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/chain.h"
#include "grading/harness/trace/node_faults.h"

enum {
    INDENT = 2,       // columns per level
    TEXT_BYTES = 400, // limit per message
};

static const double MS = 1e6; // nanoseconds

static char *contents_of(const struct printer *p, const struct story_step *step)
{
    struct printing contents;
    printing_init(&contents, TEXT_BYTES);
    print_contents(&contents, p, step);
    struct buf text = contents.text;
    char *owned = xasprintf("%.*s", (int)text.size, (const char *)text.data);
    buf_release(&text);
    return owned;
}

static const char *fate_text(const struct scene *s, int node,
                             const char *const texts[2])
{
    if (node < 0)
        return "";
    if (fate_at_end(s, BAND_DEAD, node) != SCENE_NONE)
        return texts[0];
    if (fate_at_end(s, BAND_PAUSED, node) != SCENE_NONE)
        return texts[1];
    return "";
}

char *chain_call_text(const struct scene *s, const struct printer *p,
                      const struct scene_link *link)
{
    static const char *const fates[] = {", which is dead,",
                                        ", which is paused,"};
    const struct scene_item *send = &s->items[link->last->send];
    const struct scene_link *end = s->links + s->link_count;
    struct buf to;
    buf_init(&to, TEXT_BYTES);
    for (const struct scene_link *l = link; l < end && (l == link || l->beside);
         l++) {
        const char *name = print_node(p, l->last->target);
        buf_append(&to, " ", 1);
        buf_append(&to, name, strlen(name));
    }
    char *contents = contents_of(p, send->step);
    char *text =
        xasprintf("%s%s asks%.*s: %s %s", print_node(p, link->last->source),
                  fate_text(s, link->last->source, fates), (int)to.size,
                  (const char *)buf_slice(&to).data,
                  print_method(p, send->step), contents);
    buf_release(&to);
    free(contents);
    return text;
}

static char *answer_text(const struct scene *s, const struct printer *p,
                         const struct scene_call *c)
{
    if (c->end != SCENE_NONE || c->reply != SCENE_NONE)
        return contents_of(
            p, s->items[c->end != SCENE_NONE ? c->end : c->reply].step);
    return xstrdup(c->arrived != SCENE_NONE
                       ? "it has arrived, and has no answer yet"
                       : "no answer; it has not arrived");
}

char *chain_outcome_text(const struct scene *s, const struct printer *p,
                         const struct scene_link *link)
{
    static const char *const fates[] = {": that node is dead",
                                        ": that node is paused"};
    const struct scene_item *first = &s->items[link->first->send];
    bool one_of_many =
        link->beside || (link + 1 < s->links + s->link_count && link[1].beside);
    char to[NODE_NAME_MAX + 3] = "";
    if (one_of_many)
        snprintf(to, sizeof to, "%s: ", print_node(p, link->last->target));
    char times[32] = "";
    if (link->count > 1)
        snprintf(times, sizeof times, "%zu times ", link->count);
    char mixed[64] = "";
    if (link->unanswered > 0 && link->unanswered < link->count)
        snprintf(mixed, sizeof mixed, ", %zu of them unanswered; the last",
                 link->unanswered);
    bool over =
        link->last->end != SCENE_NONE || link->last->reply != SCENE_NONE;
    char *answer = answer_text(s, p, link->last);
    char *text =
        xasprintf("%s%s%s %.0f ms%s: %s%s", to, times,
                  over && link->count == 1 ? "at" : "since",
                  (double)(first->time_ns - p->first_ns) / MS, mixed, answer,
                  fate_is_cut(s, link->last->source, link->last->target)
                      ? ": that link is cut"
                      : fate_text(s, link->last->target, fates));
    free(answer);
    return text;
}

// Prints `text`, truncated to PRINT_COLUMNS, and frees it.
static void print_line(FILE *out, int indent, char *text)
{
    int room = PRINT_COLUMNS - indent;
    int size = (int)strlen(text);
    fprintf(out, "%*s%.*s%s\n", indent, "", size > room ? room - 3 : size, text,
            size > room ? "..." : "");
    free(text);
}

const char *chain_title(const struct scene *s)
{
    return s->is_idle ? "no node waited for another; the last calls before the "
                        "failure:"
                      : "what the test waited for, and what that waited for:";
}

void chain_print(const struct scene *s, const struct printer *p)
{
    if (s->link_count > 0)
        fprintf(p->out, "%s\n", chain_title(s));
    for (size_t i = 0; i < s->link_count; i++) {
        const struct scene_link *link = &s->links[i];
        int indent = INDENT * (link->depth + 1);
        if (!link->beside)
            print_line(p->out, indent, chain_call_text(s, p, link));
        print_line(p->out, indent + 2 * INDENT, chain_outcome_text(s, p, link));
    }
}
