#include "grading/harness/trace/call_text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"

enum {
    TEXT_BYTES = 120,    // of a message that is shown
    CENTRAL_BYTES = 180, // of a central one
    PAIR_BYTES = 250,    // of a central one, to keep two items of a list
    WHOLE_BYTES = 4000,  // of one that is compared
    WORD_BYTES = FOCUS_TEXT_BYTES + 16,
    CHANGES_MAX = 2, // fields in which a request differs from another
};

// Fields of the course's messages that say nothing about a failure.
static const char *const fillers[] = {
    "checksum",
    "mr.Job.folder",
    "mr.Job.out",
    "mr.Job.temporary",
    "mr.Job.has_arg",
    "done: {needs: [0, 0, 0]}",
    "done: {needs: [0, 0, 0, 0, 0]}",
    "raft.AppendRequest.rejoined: 0",
    "new_disk: 0",
    "shard.Config.groups",
    "shard.MasterOperation.checks_gids",
    "txn.Operation.condition: NONE",
    "txn.Operation.writes: true",
    "txn.Transaction.groups",
    "txn.Transaction.wait_ms",
    "txn.PrepareRequest.ticket",
    "txn.Answer.refused: 0",
    "txn.Answer.silent: 0",
    "txn.Answer.round_trip_ms",
    "causal.Reply.stamp_ms: 0",
    "causal.Reply.stamp_count: 0",
};
// These go first when a message is too long.
static const char *const details[] = {
    "kv.Batch.replica", "kv.Batch.number", "mr.RequestTaskReply.pieces",
    "px.Request.done",  "px.Vote.done",
};
enum {
    FILLERS = sizeof fillers / sizeof *fillers,
    DETAILS = sizeof details / sizeof *details,
};

// What the printing of a message borrows.
struct style {
    char kind[WORD_BYTES]; // "kind: PUT", which the method Put says already
    const char *hidden[1 + FILLERS + DETAILS + 1];
    char words[FOCUS_MAX][WORD_BYTES];
    const char *wanted[FOCUS_MAX + 1];
};

double call_text_ms(const struct printer *p, int64_t time_ns)
{
    int64_t whole_ms = (time_ns - p->first_ns) / 1000000; // as everywhere else
    return (double)whole_ms;
}

static void style_init(struct style *style, const struct scene *s, size_t item)
{
    *style = (struct style){.hidden = {style->kind}};
    memcpy(style->hidden + 1, fillers, sizeof fillers);
    snprintf(style->kind, WORD_BYTES, "kind: %s", scene_short_method(s, item));
    for (char *at = strchr(style->kind, ' '); *at != '\0'; at++)
        *at = (char)toupper((unsigned char)*at);
    size_t count = 0;
    for (size_t i = 0; i < s->focus.count; i++) {
        const struct subject *subject = &s->focus.all[i];
        char *word = style->words[count];
        if (subject->kind == FOCUS_KEY || subject->kind == FOCUS_VALUE)
            snprintf(word, WORD_BYTES, "\"%s\"", subject->text);
        else if (subject->kind == FOCUS_OPERATION ||
                 subject->kind == FOCUS_RERUN)
            snprintf(word, WORD_BYTES, "client: %s", subject->text);
        else
            continue;
        style->wanted[count++] = word;
    }
}

// `items_max` is 0 for the whole message. The text is owned.
static char *print_tersely(const struct scene *s, const struct printer *p,
                           size_t item, size_t max, size_t items_max)
{
    struct style style;
    style_init(&style, s, item);
    if (items_max > 0)
        memcpy(style.hidden + 1 + FILLERS, details, sizeof details);
    struct printing contents;
    printing_init(&contents, max);
    contents.is_terse = true;
    contents.hidden = style.hidden;
    contents.items_max = items_max;
    contents.wanted = style.wanted;
    contents.sessions = &s->sessions;
    print_contents(&contents, p, s->items[item].step);
    struct slice text = buf_slice(&contents.text);
    char *owned = xasprintf("%.*s", (int)text.size, (const char *)text.data);
    printing_release(&contents);
    return owned;
}

char *call_text_fitted(const struct scene *s, const struct printer *p,
                       size_t item, bool is_central)
{
    static const size_t items_max[] = {0, 3, 2};
    size_t max = is_central ? CENTRAL_BYTES : TEXT_BYTES;
    // A history's verdict cites several values, which may travel together.
    bool has_values = focus_find(&s->focus, FOCUS_VALUE, NULL) != NULL;
    for (size_t i = 0; i < sizeof items_max / sizeof *items_max; i++) {
        bool is_pair = is_central && has_values && items_max[i] == 2;
        size_t room = is_pair ? PAIR_BYTES : max;
        char *text = print_tersely(s, p, item, room, items_max[i]);
        if (strlen(text) < room)
            return text;
        free(text);
    }
    return print_tersely(s, p, item, max, 1);
}

char *call_text_message(const struct scene *s, const struct printer *p,
                        size_t item)
{
    return call_text_fitted(s, p, item, false);
}

static bool has_same_paths(const struct printing *a, const struct printing *b)
{
    if (a->field_count != b->field_count)
        return false;
    for (size_t i = 0; i < a->field_count; i++)
        if (strcmp(a->fields[i].path, b->fields[i].path) != 0)
            return false;
    return true;
}

char *call_text_changes(const struct scene *s, const struct printer *p,
                        size_t other, size_t item)
{
    double ms = call_text_ms(p, s->items[other].time_ns);
    bool is_whole = scene_is_whole(s, item) && scene_is_whole(s, other);
    if (scene_is_same_message(s, other, item))
        return is_whole ? xasprintf("as at %.0f ms", ms)
                        : xasprintf("with the first %d bytes as at %.0f ms",
                                    TRACE_BYTES, ms);
    struct printing both[2];
    for (int i = 0; i < 2; i++) {
        printing_init(&both[i], WHOLE_BYTES);
        both[i].lists_fields = both[i].outermost = true;
        print_contents(&both[i], p, s->items[i == 0 ? other : item].step);
    }
    const struct printing *now = &both[1];
    char *text = NULL;
    size_t size = 0;
    size_t changed = 0;
    FILE *out = open_memstream(&text, &size);
    fprintf(out, "as at %.0f ms, but", ms);
    for (size_t k = 0; k < now->field_count; k++) {
        const struct printed_field *f = &now->fields[k];
        if (!printing_has_field(&both[0], now, f))
            fprintf(out, "%s %s: %.*s", changed++ > 0 ? "," : "", f->path,
                    (int)(f->end - f->begin),
                    (const char *)now->text.data + f->begin);
    }
    fclose(out);
    bool says_all = is_whole && changed > 0 && changed <= CHANGES_MAX &&
                    has_same_paths(&both[0], now);
    printing_release(&both[0]);
    printing_release(&both[1]);
    if (says_all)
        return text;
    free(text);
    return NULL;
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
                        const struct scene_call *c, bool is_central)
{
    if (c->end == SCENE_NONE)
        return progress_of(s, p, c);
    if (scene_is_answered(s, c) ||
        (c->arrived == SCENE_NONE && c->lost == SCENE_NONE))
        return call_text_fitted(s, p, c->end, is_central);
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
