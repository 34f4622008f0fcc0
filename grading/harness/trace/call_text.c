#include "grading/harness/trace/call_text.h"

#include <stdlib.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"

enum {
    TEXT_BYTES = 150,   // of a message that is shown
    WHOLE_BYTES = 4000, // of one that is compared
};

double call_text_ms(const struct printer *p, int64_t time_ns)
{
    int64_t whole_ms = (time_ns - p->first_ns) / 1000000; // as everywhere else
    return (double)whole_ms;
}

char *call_text_message(const struct scene *s, const struct printer *p,
                        size_t item)
{
    struct printing contents;
    printing_init(&contents, TEXT_BYTES);
    contents.is_terse = true;
    print_contents(&contents, p, s->items[item].step);
    struct slice text = buf_slice(&contents.text);
    char *owned = xasprintf("%.*s", (int)text.size, (const char *)text.data);
    printing_release(&contents);
    return owned;
}

char *call_text_changes(const struct scene *s, const struct printer *p,
                        size_t before, size_t item)
{
    bool is_whole = scene_is_whole(s, item);
    if (scene_is_same_message(s, before, item))
        return is_whole
                   ? xstrdup("with the same request")
                   : xasprintf("with the same first %d bytes", TRACE_BYTES);
    struct printing both[2];
    for (int i = 0; i < 2; i++) {
        printing_init(&both[i], WHOLE_BYTES);
        both[i].lists_fields = true;
        print_contents(&both[i], p, s->items[i == 0 ? before : item].step);
    }
    const struct printing *now = &both[1];
    char *text = NULL;
    size_t size = 0;
    size_t changed = 0;
    FILE *out = open_memstream(&text, &size);
    for (size_t k = 0; k < now->field_count; k++) {
        const struct printed_field *f = &now->fields[k];
        if (!printing_has_field(&both[0], now, f))
            fprintf(out, "%s %s: %.*s",
                    changed++ > 0 ? "," : "with the same request, except for",
                    f->path, (int)(f->end - f->begin),
                    (const char *)now->text.data + f->begin);
    }
    fclose(out);
    bool says_all = is_whole && changed > 0 && size <= TEXT_BYTES &&
                    now->field_count == both[0].field_count;
    printing_release(&both[0]);
    printing_release(&both[1]);
    if (says_all)
        return text;
    free(text);
    return call_text_message(s, p, item);
}

// How far a call came whose caller has no reply.
static char *progress_of(const struct scene *s, const struct printer *p,
                         const struct scene_call *c)
{
    size_t item = c->lost_reply != SCENE_NONE ? c->lost_reply : c->reply;
    if (item == SCENE_NONE && c->lost != SCENE_NONE)
        return xstrdup("the request was lost");
    if (item == SCENE_NONE)
        return xstrdup(c->arrived != SCENE_NONE ? "it arrived, and has no reply"
                                                : "no reply");
    char *reply = call_text_message(s, p, item);
    char *text =
        item == c->lost_reply // its text begins with "the reply"
            ? xasprintf("%s was lost", reply)
            : xasprintf("the caller did not get the reply %s of %.0f ms", reply,
                        call_text_ms(p, s->items[item].time_ns));
    free(reply);
    return text;
}

// Fault injection ends such a call at once, and delivers its request later.
static char *late_text(const struct scene *s, const struct printer *p,
                       const struct scene_call *c)
{
    if (c->ran == SCENE_NONE)
        return xstrdup("the request is held back");
    return xasprintf("the request was held back, and delivered at %.0f ms",
                     call_text_ms(p, s->items[c->ran].time_ns));
}

char *call_text_outcome(const struct scene *s, const struct printer *p,
                        const struct scene_call *c)
{
    if (c->end == SCENE_NONE)
        return progress_of(s, p, c);
    if (scene_is_answered(s, c) ||
        (c->arrived == SCENE_NONE && c->lost == SCENE_NONE))
        return call_text_message(s, p, c->end);
    if (c->arrived != SCENE_NONE &&
        scene_kind(&s->items[c->arrived]) == TRACE_LATE)
        return late_text(s, p, c);
    char *progress = progress_of(s, p, c);
    if (c->lost != SCENE_NONE || c->lost_reply != SCENE_NONE)
        return progress;
    // The reason's own words would say that the server is gone.
    bool is_closed =
        s->items[c->end].step->event->head.reason == RPC_REASON_CLOSED;
    char *end = is_closed ? xstrdup("the server closed the connection")
                          : call_text_message(s, p, c->end);
    char *text = xasprintf("%s (%s)", progress, end);
    free(progress);
    free(end);
    return text;
}
