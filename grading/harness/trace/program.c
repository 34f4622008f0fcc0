#include "grading/harness/trace/program.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/program/program.h"
#include "common/runtime/alloc.h"
#include "grading/harness/trace/account.h"
#include "grading/harness/trace/chain.h"
#include "grading/harness/trace/diagnosis.h"
#include "grading/harness/trace/excerpt.h"
#include "grading/harness/trace/lanes.h"
#include "grading/harness/trace/page.h"
#include "grading/harness/trace/print.h"
#include "grading/harness/trace/story.h"
#include "grading/harness/trace/timeline.h"

static const char usage[] =
    "usage: trace FOLDER [--node NAME]... [--method TEXT] [--log]\n"
    "       [--tail N] [--json] [--why]\n"
    "       trace FOLDER --page FILE [--beside FOLDER] [--waits FILE]\n"
    "       trace FOLDER --rows [--show WHAT]... [--hide FIELD]...\n";

static const char help[] =
    "\n"
    "Prints what the nodes of the cluster in FOLDER did, merged into one\n"
    "list in which nothing comes before its cause. Each node keeps its\n"
    "last 4,096 events, also after it was killed; a cluster that runs can\n"
    "be looked at as well. Messages of unknown services are shown with\n"
    "field numbers instead of names.\n"
    "\n"
    "  --node NAME  only what this node did; more than once: these nodes\n"
    "  --method TEXT  only calls with this in \"Service.Method\"\n"
    "  --log        only what nodes logged or printed; with --method: that, "
    "too\n"
    "  --tail N     only the last N events of what remains\n"
    "  --json       one JSON object a line; with --why: all events and the\n"
    "               test's steps, marked as relevant, faults or the failure\n"
    "  --why        before all that, what the test waited for, and what that\n"
    "               waited for in turn; and what matters most to the failure,\n"
    "               with a column for each node if there is room\n"
    "  --page FILE  writes a page for a browser: a diagram, and all events\n"
    "  --beside FOLDER  with that run, which passes, beside this one\n"
    "  --waits FILE\n"
    "               also writes what the test waited for, if it did; notes\n"
    "               the server to debug in FOLDER/log/.focus, and writes\n"
    "               the failure's lead and story into FOLDER\n"
    "  --source     quotes lines of the lab's source on the page\n"
    "  --no-log     leaves log lines and the names of functions off the page\n"
    "  --rows       the rows of a short diagram around the first fault, as\n"
    "               JSON; grading/harness/trace/excerpt.h describes them\n"
    "  --show WHAT  with --rows: a method's calls, or a log's prefix\n"
    "  --hide FIELD\n"
    "               with --rows: leaves this field out of messages\n"
    "  --help       this text\n"
    "  --version    the course's version\n"
    "\n"
    "A call from s1 to s2 that goes well is four events:\n"
    "  s1 -> s2  asks     the request leaves s1\n"
    "  s1 -> s2  gets     it has come to s2, whose handler runs now\n"
    "  s1 <- s2  replies  its reply leaves s2\n"
    "  s1 <- s2  ok       it has come to s1\n"
    "and otherwise REFUSED or UNKNOWN at s1. Messages are lost (LOST) or\n"
    "late (LATE) by fault injection or a partition. #7 is the seventh call of\n"
    "that method from that caller; -: it never reached its server.\n"
    "\n"
    "Exit status: 0; 1: the traces cannot be read; 2: wrong arguments.\n";

enum {
    WHY_LINES = 40,
    WORDS_MAX = 64, // of --show, and of --hide
};

struct word_list {
    const char *all[WORDS_MAX + 1]; // NULL follows the last
    size_t count;
};

struct options {
    const char *folder;
    const char *nodes[FAULT_NODES_MAX]; // none: all
    size_t node_count;
    const char *method; // NULL: all
    const char *page;   // NULL: text is wanted
    const char *beside; // folder of a run that passes; NULL: none
    const char *waits;  // file for what was waited for; NULL: it is not wanted
    struct word_list show;
    struct word_list hide;
    bool rows;
    bool log;
    bool no_log;
    bool source;
    bool why;
    size_t tail;
    bool json;
    bool help;
    bool version;
};

// A number of digits alone, 1 at least.
static bool parse_count(const char *text, size_t *out)
{
    char *end = NULL;
    *out = strtoul(text, &end, 10);
    return text[0] >= '0' && text[0] <= '9' && *end == '\0' && *out > 0;
}

static bool can_add(const struct word_list *list, const char *word)
{
    return word != NULL && list->count < WORDS_MAX;
}

// False: they make no sense.
static bool parse(struct options *o, int argc, char **argv, FILE *complaints)
{
    for (int i = 1; i < argc; i++) {
        const char *arg = argv[i];
        const char *value = i + 1 < argc ? argv[i + 1] : NULL;
        if (strcmp(arg, "--help") == 0) {
            o->help = true;
        } else if (strcmp(arg, "--version") == 0) {
            o->version = true;
        } else if (strcmp(arg, "--json") == 0) {
            o->json = true;
        } else if (strcmp(arg, "--log") == 0) {
            o->log = true;
        } else if (strcmp(arg, "--no-log") == 0) {
            o->no_log = true;
        } else if (strcmp(arg, "--source") == 0) {
            o->source = true;
        } else if (strcmp(arg, "--why") == 0) {
            o->why = true;
        } else if (strcmp(arg, "--rows") == 0) {
            o->rows = true;
        } else if (strcmp(arg, "--show") == 0 && can_add(&o->show, value)) {
            o->show.all[o->show.count++] = value;
            i++;
        } else if (strcmp(arg, "--hide") == 0 && can_add(&o->hide, value)) {
            o->hide.all[o->hide.count++] = value;
            i++;
        } else if (strcmp(arg, "--method") == 0 && value != NULL) {
            o->method = value;
            i++;
        } else if (strcmp(arg, "--beside") == 0 && value != NULL) {
            o->beside = value;
            i++;
        } else if (strcmp(arg, "--waits") == 0 && value != NULL) {
            o->waits = value;
            i++;
        } else if (strcmp(arg, "--page") == 0 && value != NULL) {
            o->page = value;
            i++;
        } else if (strcmp(arg, "--node") == 0 && value != NULL &&
                   o->node_count < FAULT_NODES_MAX) {
            o->nodes[o->node_count++] = value;
            i++;
        } else if (strcmp(arg, "--tail") == 0 && value != NULL &&
                   parse_count(value, &o->tail)) {
            i++;
        } else if (arg[0] != '-' && o->folder == NULL) {
            o->folder = arg;
        } else {
            fprintf(complaints, "trace: what is '%s'?\n", arg);
            return false;
        }
    }
    if (!o->rows && o->show.count + o->hide.count > 0) {
        fprintf(complaints, "trace: --show and --hide need --rows\n");
        return false;
    }
    return o->help || o->version || o->folder != NULL;
}

static bool has_node(const struct story *s, const char *name)
{
    for (size_t i = 0; i < s->node_count; i++)
        if (strcmp(s->nodes[i].name, name) == 0)
            return true;
    return false;
}

// Is each --node one of the story's? Names those that there are if not.
static bool check_nodes(const struct options *o, const struct story *s,
                        FILE *complaints)
{
    for (size_t i = 0; i < o->node_count; i++) {
        if (has_node(s, o->nodes[i]))
            continue;
        fprintf(complaints, "trace: %s has no node '%s', but", o->folder,
                o->nodes[i]);
        for (size_t j = 0; j < s->node_count; j++)
            fprintf(complaints, " %s", s->nodes[j].name);
        fprintf(complaints, "\n");
        return false;
    }
    return true;
}

static bool is_wanted(const struct options *o, const struct printer *p,
                      const struct story_step *step)
{
    bool wanted = o->node_count == 0;
    for (size_t i = 0; i < o->node_count && !wanted; i++)
        wanted = strcmp(print_node(p, step->node), o->nodes[i]) == 0;
    if (!wanted || (o->method == NULL && !o->log))
        return wanted;
    return (o->log && story_is_log(step)) ||
           (o->method != NULL && step->event->head.method >= 0 &&
            strstr(print_method(p, step), o->method) != NULL);
}

// Leaves the steps that are asked for; returns how many.
static size_t pick(const struct options *o, const struct printer *p,
                   struct story_step *steps, size_t count)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++)
        if (is_wanted(o, p, &steps[i]))
            steps[kept++] = steps[i];
    if (o->tail == 0 || kept <= o->tail)
        return kept;
    memmove(steps, steps + kept - o->tail, o->tail * sizeof *steps);
    return o->tail;
}

static void tell_item(const struct printer *p, const struct item *item)
{
    if (item->step != NULL)
        print_step(p, item->step);
    else
        print_deed(p, item->time_ns, item->action);
}

static void tell_waits(const struct timeline *s, const struct printer *p)
{
    if (!s->has_waited)
        return;
    chain_print(s, p);
    fputc('\n', p->out);
}

// The last lines that matter to the failure, and what the test did meanwhile.
static void tell_why(const struct options *o, const struct story *s, FILE *out,
                     size_t all)
{
    struct timeline timeline;
    struct printer p;
    struct lanes l;
    timeline_init(&timeline, s, o->folder);
    printer_init(&p, out, s, timeline.steps, all);
    bool wide = lanes_init(&l, &timeline, &p);
    size_t count = 0;
    size_t first = timeline.item_count;
    while (first > 0 && count < WHY_LINES) {
        const struct item *item = &timeline.items[--first];
        count += wide ? lanes_shows(item) : item->matters;
    }
    tell_waits(&timeline, &p);
    fprintf(out, "what matters most, %zu of %zu events:\n", count, all);
    if (wide)
        lanes_print_head(&l);
    for (size_t i = first; i < timeline.item_count; i++) {
        const struct item *item = &timeline.items[i];
        if (wide && lanes_shows(item))
            lanes_print(&l, item);
        else if (!wide && item->matters)
            tell_item(&p, item);
        if (item->matters && item->repeats > 1)
            fprintf(out, "%18s(as %zu times before, since %.0f ms)\n", "",
                    item->repeats, (double)(item->since_ns - p.first_ns) / 1e6);
    }
    fprintf(out, "\nall events:\n");
    timeline_release(&timeline);
}

static void tell_timeline(const struct options *o, const struct story *s,
                          FILE *out)
{
    struct timeline timeline;
    struct printer p;
    timeline_init(&timeline, s, o->folder);
    printer_init(&p, out, s, timeline.steps, timeline.step_count);
    if (o->rows)
        excerpt_print(&timeline, &p,
                      (struct excerpt_choice){o->show.all, o->hide.all});
    else
        print_timeline_json(&p, &timeline);
    timeline_release(&timeline);
}

static void tell_gaps(const struct story_node *n, const char *folder, FILE *out)
{
    if (n->gone > 0)
        fprintf(out, "%s: %" PRIu64 " older events are gone\n", n->name,
                n->gone);
    if (n->has_lost_prints)
        fprintf(out, "%s: some printed lines are only in %s/log/%s\n", n->name,
                folder, n->name);
}

static void tell_no_match(const struct options *o, FILE *out)
{
    if (o->method != NULL)
        fprintf(out, "no call here has '%s' in its name; letter case counts\n",
                o->method);
    else if (o->log)
        fputs("no printed or logged line is recorded; printf adds one\n", out);
}

static void tell(const struct options *o, const struct story *s, FILE *out)
{
    size_t count = 0;
    struct story_step *steps = story_tell(s, &count);
    struct printer p;
    printer_init(&p, out, s, steps, count);
    if (o->why && count > WHY_LINES)
        tell_why(o, s, out, count);
    if (!o->json) {
        for (size_t i = 0; i < s->node_count; i++)
            tell_gaps(&s->nodes[i], o->folder, out);
        print_head(&p);
    }
    if (count == 0 && !o->json)
        fprintf(out,
                "no node has sent, received or logged anything: look at what "
                "they have printed, in %s/log/\n",
                o->folder);
    bool has_events = count > 0;
    count = pick(o, &p, steps, count);
    if (has_events && count == 0 && !o->json)
        tell_no_match(o, out);
    for (size_t i = 0; i < count; i++) {
        if (o->json)
            print_json(&p, &steps[i]);
        else
            print_step(&p, &steps[i]);
    }
    free(steps);
}

static void write_story(const struct options *o,
                        const struct timeline *timeline, struct printer *p)
{
    char *path = xasprintf("%s/story", o->folder);
    p->out = fopen(path, "we");
    free(path);
    if (p->out == NULL)
        return;
    account_print(timeline, p);
    fclose(p->out);
}

// Creates the file `prints` if a node has printed anything.
static void note_prints(const struct options *o, const struct story *s)
{
    size_t count = 0;
    for (size_t i = 0; i < s->node_count; i++)
        count += s->nodes[i].print_count;
    char *path = xasprintf("%s/prints", o->folder);
    FILE *file = count > 0 ? fopen(path, "we") : NULL;
    if (file != NULL)
        fclose(file);
    free(path);
}

// Creates the file unless `text` is empty. Frees `text`.
static void write_part(const struct options *o, const char *name, char *text)
{
    char *path = xasprintf("%s/%s", o->folder, name);
    FILE *file = text[0] != '\0' ? fopen(path, "we") : NULL;
    if (file != NULL) {
        fputs(text, file);
        fclose(file);
    }
    free(path);
    free(text);
}

// Writes the parts of the failure's text (check/block.h).
static void write_waits(const struct options *o, const struct story *s)
{
    struct timeline timeline;
    struct printer p;
    timeline_init(&timeline, s, o->folder);
    printer_init(&p, NULL, s, timeline.steps, timeline.step_count);
    if (timeline.failure != NO_ITEM &&
        timeline_is_call(&timeline.items[timeline.failure])) {
        int server = timeline.items[timeline.failure].step->event->head.target;
        struct focus found = {.count = 0};
        focus_add(&found, FOCUS_SERVER, slice_text(print_node(&p, server)));
        focus_save(&found, o->folder);
    }
    p.out = timeline.has_waited ? fopen(o->waits, "we") : NULL;
    if (p.out != NULL) {
        chain_print(&timeline, &p);
        fclose(p.out);
    }
    write_story(o, &timeline, &p);
    note_prints(o, s);
    write_part(o, "lead", diagnosis_text(&timeline, &p, o->source));
    write_part(o, "hints", diagnosis_hints(&timeline));
    timeline_release(&timeline);
}

static bool write_page(const struct options *o, const struct story *s,
                       FILE *complaints)
{
    struct story passes;
    story_init(&passes);
    passes.hides_log = o->no_log;
    bool beside =
        o->beside != NULL && story_load(&passes, o->beside, complaints);
    FILE *file = fopen(o->page, "we");
    if (file != NULL)
        page_write(file, s, o->folder, beside ? &passes : NULL, o->beside);
    story_release(&passes);
    if (o->waits != NULL)
        write_waits(o, s);
    if (file != NULL && fclose(file) == 0)
        return true;
    fprintf(complaints, "trace: %s cannot be written\n", o->page);
    return false;
}

int trace_program(int argc, char **argv, FILE *out, FILE *complaints)
{
    struct options o = {.folder = NULL};
    if (!parse(&o, argc, argv, complaints)) {
        fputs(usage, complaints);
        return 2;
    }
    if (o.help) {
        fprintf(out, "%s%s", usage, help);
        return 0;
    }
    if (o.version) {
        fprintf(out, "trace %s\n", program_course_version());
        return 0;
    }
    struct story s;
    story_init(&s);
    s.hides_log = o.no_log;
    s.quotes = o.source;
    int status = 1;
    if (story_load(&s, o.folder, complaints)) {
        status = check_nodes(&o, &s, complaints) ? 0 : 2;
        if (status == 0 && o.page != NULL)
            status = write_page(&o, &s, complaints) ? 0 : 1;
        else if (status == 0 && (o.rows || (o.why && o.json)))
            tell_timeline(&o, &s, out);
        else if (status == 0)
            tell(&o, &s, out);
    }
    story_release(&s);
    if (fflush(out) != 0 && status == 0) {
        fprintf(complaints, "trace: the output cannot be written\n");
        status = 1;
    }
    return status;
}
