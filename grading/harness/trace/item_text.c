// item_text.c - puts the items of a run into words for its HTML page. An *item*
// is a node's event or a test action (timeline.h). Its text has three parts:
//
//     time   title              message
//     12.50  c1 asks s1: Put A  the request's fields, such as its key
//
// Here "A" is the label by which the failure message refers to that operation.
// A test action, such as "kill s1", has no event (`step` is NULL), and so no
// message.
//
// The diagram's rows (diagram.c) and the script's data (page_data.c) show the
// same text, so item_text_of formats each item once, when it is first needed.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/evidence.h"
#include "grading/harness/trace/page_private.h"

enum {
    TEXT_BYTES = 1200, // a longer message is truncated
};

// Returns whether the request `sent` only prepares the operation `op`, as one
// for the current view does: it lacks the key, which another request of the
// operation has.
static bool is_lookup(const struct timeline *run, const struct subject *op,
                      const struct item *sent)
{
    struct evidence keys;
    evidence_read_keys(&keys, &run->focus);
    if (evidence_has(&keys, run, (size_t)(sent - run->items)))
        return false;
    for (size_t i = 0; i < run->call_count; i++)
        if (run->calls[i].op == op &&
            evidence_has(&keys, run, run->calls[i].send))
            return true;
    return false;
}

// Returns the label, such as "A" or "#154", of the operation that the item's
// call is an attempt of, or "".
//
// run->focus lists what the failed check was about (check/focus.h). A labeled
// operation takes two entries there. The first, `op`, has its client's name and
// its span of time, and the second, op[1], has its label.
static const char *label_of(const struct timeline *run, const struct item *item)
{
    // `begin` is the first item of the call, normally the sending of the
    // request.
    const struct item *sent =
        item->begin != NO_ITEM ? &run->items[item->begin] : item;
    const char *caller = run->story->nodes[sent->step->node].name;
    for (size_t i = 1; i < run->focus.count; i++) {
        const struct subject *op = &run->focus.all[i - 1];
        if (op[1].kind == FOCUS_LABEL && strcmp(op->text, caller) == 0 &&
            op->from_ns <= sent->time_ns && sent->time_ns < op->until_ns)
            return is_lookup(run, op, sent) ? "" : op[1].text;
    }
    return "";
}

char *item_text_call(const struct page *page, const struct item *item)
{
    size_t index = (size_t)(item - page->run.items);
    const char *label = label_of(&page->run, item);
    return xasprintf("%s%s%s", timeline_short_method(&page->run, index),
                     label[0] != '\0' ? " " : "", label);
}

// Fills in a pattern such as "{caller} asks {server}: {call}", with `name` for
// {call}. The caller frees the text.
static char *sentence_of(const char *pattern, const char *caller,
                         const char *server, const char *name)
{
    const struct {
        const char *field;
        const char *text;
    } fields[] = {{"{caller}", caller}, {"{server}", server}, {"{call}", name}};
    char *sentence = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&sentence, &size);
    for (const char *at = pattern; *at != '\0'; at++) {
        if (*at != '{') {
            fputc(*at, out);
            continue;
        }
        for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
            if (strncmp(at, fields[i].field, strlen(fields[i].field)) == 0)
                fputs(fields[i].text, out);
        at = strchr(at, '}'); // events_test.c checks that it is there
    }
    fclose(out);
    return sentence;
}

// Returns a title such as "c1 asks s1: Put", which the caller frees.
// timeline_traits supplies the wording for each kind of event: a pattern for an
// event of a call, and a word for any other (common/runtime/events.c).
static char *title_of(const struct page *page, const struct item *item)
{
    if (item->step == NULL)
        return xstrdup(item->action);
    const struct trace_head *head = &item->step->event->head;
    if (!timeline_is_call(item))
        return xasprintf("%s %s", print_node(&page->printer, item->step->node),
                         timeline_traits(item)->word);
    // The last item of a repeated call stands for the earlier calls too, and
    // `repeats` counts those. From three calls on, the title gives their
    // number. Otherwise it only says "again" if the request is a retry.
    char times[64] = "";
    if (item->repeats > 1)
        snprintf(times, sizeof times, "(%zu times since %.0f ms) ",
                 item->repeats + 1,
                 (double)(item->since_ns - page->printer.first_ns) / 1e6);
    char *name = item_text_call(page, item);
    char *sentence =
        sentence_of(timeline_traits(item)->sentence,
                    print_node(&page->printer, head->source),
                    print_node(&page->printer, head->target), name);
    char *title = xasprintf("%s%s%s", times, sentence,
                            item->again && item->repeats <= 1 ? " again" : "");
    free(sentence);
    free(name);
    return title;
}

const struct item_text *item_text_of(const struct page *page, size_t i)
{
    const struct item *item = &page->run.items[i];
    struct item_text *text = &page->texts[i];
    if (text->time != NULL)
        return text;
    int64_t us = (item->time_ns - page->printer.first_ns) / 1000;
    text->time = xasprintf("%.2f", (double)us / 1000);
    text->title = title_of(page, item);
    printing_init(&text->message, TEXT_BYTES);
    // Record where each field is in the text, so that it can be highlighted.
    text->message.lists_fields = true;
    if (item->step != NULL)
        print_contents(&text->message, &page->printer, item->step);
    return text;
}
