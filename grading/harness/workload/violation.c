// violation.c - turns a history that is not linearizable into a test failure
// that a student can follow. Start reading at violation_fail.
//
// A history may have thousands of operations, so linear_explain picks a few
// that contradict each other: the *explanation*. The failure message labels
// them with letters, lists them, and draws them. For a stale read, they may be:
//
//     A. c1 puts "1", from 10 to 12 ms
//     B. c1 puts "2", from 15 to 18 ms
//     C. c2 gets "1", from 20 to 23 ms
//
// Throughout, `h` is the history and `e` the explanation, whose `ops` are
// indices into h->ops. An operation's `call` and `ret` are not times but
// *stamps*: values of one counter that orders the events of all clients.
#define CLUSTER_NO_PLACES // failures name the test's line, not one of this file
#include "grading/harness/workload/violation.h"

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/cluster/stamps.h"
#include "grading/harness/workload/reruns.h"
#include "grading/linear/explain.h"
#include "grading/linear/picture.h"
#include "grading/linear/txns.h"

enum {
    PICTURE_COLUMNS = 76,
    BRIEF_MS = 500, // the time limit of violation_check_briefly
};

static void write_picture(const struct linear_history *h,
                          const struct linear_explanation *e)
{
    FILE *page = fopen("log/history.html", "we");
    if (page == NULL)
        return;
    linear_picture_html(page, "what clients saw", h, e, 0);
    fclose(page);
}

// Makes the explanation print milliseconds, as the test's log does, instead of
// stamps. h->places is the table in which linear_place_of looks up the number
// to print for a stamp.
static void add_times(const struct cluster *c, struct linear_history *h)
{
    int64_t last_stamp = 0;
    for (size_t i = 0; i < h->count; i++) {
        last_stamp = h->ops[i].call > last_stamp ? h->ops[i].call : last_stamp;
        last_stamp = h->ops[i].ret > last_stamp ? h->ops[i].ret : last_stamp;
    }
    h->place_name = "millisecond";
    h->places = xcalloc((size_t)last_stamp + 1, sizeof h->places[0]);
    for (int64_t stamp = 1; stamp <= last_stamp; stamp++)
        h->places[h->place_count++] =
            (struct linear_place){stamp, cluster_stamp_ms(c, stamp)};
}

// The failure report shows only the messages that concern the *focus*
// (check/focus.h). This sets it to the explanation's operations, the latest
// first, with their labels, keys and written values. The report ends where the
// violation became certain.
static void focus_on(const struct cluster *c, const struct linear_history *h,
                     const struct linear_explanation *e)
{
    struct focus *focus = focus_reset();
    if (e->op_count > 0)
        focus_add_span(focus, FOCUS_END, slice_text(""), 0,
                       cluster_stamp_ns(c, e->certain));
    for (size_t i = e->op_count; i-- > 0;) {
        const struct linear_op *op = &h->ops[e->ops[i]];
        focus_add_span(focus, FOCUS_OPERATION, h->clients.at[op->client],
                       cluster_stamp_ns(c, op->call),
                       cluster_stamp_ns(c, op->ret));
        char label = (char)('A' + i);
        focus_add(focus, FOCUS_LABEL, slice_of(&label, 1));
        if (op->argument.size > 0) // the value that it writes
            focus_add(focus, FOCUS_VALUE, op->argument);
        if (op->kind != LINEAR_TXN)
            focus_add(focus, FOCUS_KEY, h->keys.at[op->key]);
        // A transaction has no key or value of its own. Its accesses to keys
        // are a range of h->acts.
        for (size_t k = 0; op->kind == LINEAR_TXN && k < op->act_count; k++)
            if (h->acts[op->first_act + k].written.size > 0)
                focus_add(focus, FOCUS_VALUE,
                          h->acts[op->first_act + k].written);
    }
}

// If an Append of the explanation ran twice, prints a sentence about it, and
// adds it to the focus so that the report shows its attempts.
static void print_rerun(FILE *out, const struct cluster *c,
                        const struct linear_history *h,
                        const struct linear_explanation *e)
{
    struct rerun rerun;
    if (!reruns_find_in_history(h, e, &rerun))
        return;
    reruns_print(out, h, &rerun);
    const struct linear_op *op = rerun.append;
    focus_add_span(focus_now(), FOCUS_RERUN, h->clients.at[op->client],
                   cluster_stamp_ns(c, op->call), cluster_stamp_ns(c, op->ret));
}

// Prints what is wrong, and then one row for each operation of the explanation.
static void print_operations(FILE *out, const struct linear_history *h,
                             const struct linear_explanation *e)
{
    if (e->op_count > 0 && h->ops[e->ops[0]].kind != LINEAR_TXN) {
        fputs("key ", out);
        linear_print_value(out, h->keys.at[e->report.key]);
        fputs(": ", out);
    }
    fprintf(out, "%s: %s\n", e->kind, e->sentence);
    for (size_t i = 0; i < e->op_count; i++) {
        const struct linear_op *op = &h->ops[e->ops[i]];
        struct slice client = h->clients.at[op->client];
        fprintf(out, "  %c. %.*s, from %lld", (char)('A' + i), (int)client.size,
                (const char *)client.data,
                (long long)linear_place_of(h, op->call));
        if (op->ret == LINEAR_PENDING || op->outcome == LINEAR_MAYBE)
            fputs(" ms, outcome unknown: ", out);
        else
            fprintf(out,
                    " to %lld ms: ", (long long)linear_place_of(h, op->ret));
        linear_print_op(out, h, op);
        fputc('\n', out);
    }
}

void violation_fail(struct cluster *c, const char *headline,
                    struct linear_history *h,
                    const struct linear_report *report)
{
    struct linear_explanation e;
    add_times(c, h);
    linear_explain(h, NULL, report, &e);
    focus_on(c, h, &e);
    write_picture(h, &e);
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    print_rerun(out, c, h, &e);
    // With any other verdict, the checker could not decide.
    bool is_wrong_answer = report->verdict == LINEAR_NO_ORDER;
    if (is_wrong_answer) {
        print_operations(out, h, &e);
        fputc('\n', out);
        linear_picture_text(out, h, &e, PICTURE_COLUMNS);
        fputs("\namong the logs: history, and its picture, history.html", out);
    } else {
        linear_explanation_print(out, h, &e);
    }
    fclose(out);
    linear_explanation_release(&e);
    // The test may be in the middle of checking some rule of the assignment.
    // This failure has nothing to do with that rule, and must not cite it.
    unit_rule_end();
    // Mark the failure as a wrong answer, which caps the points of its part.
    if (is_wrong_answer)
        unit_answers_begin();
    if (headline == NULL)
        headline = "what clients saw is not linearizable";
    cluster_fail(c, "%s\n%s", headline, text);
}

bool violation_check_briefly(struct cluster *c, struct linear_history *h)
{
    const struct linear_options brief = {.threads = 1, .max_ms = BRIEF_MS};
    struct linear_report report;
    if (linear_check(h, &brief, &report) != LINEAR_NO_ORDER)
        return report.verdict == LINEAR_YES;
    // Save the history for the command `linear`. Simulated runs that start from
    // a snapshot (world_repeats) keep no logs.
    FILE *file = world_repeats() ? NULL : fopen("log/history", "we");
    if (file != NULL) {
        linear_write(file, h);
        fclose(file);
    }
    violation_fail(c, NULL, h, &report);
}
