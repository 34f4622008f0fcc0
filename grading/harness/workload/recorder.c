// recorder.c - see recorder.h.
//
// Operations get their stamps in cluster/client.c, when they are sent and
// answered.
#define CLUSTER_NO_PLACES
#include "grading/recorder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/cluster/subjects.h"
#include "grading/harness/workload/recorder_private.h"
#include "grading/harness/workload/reruns.h"
#include "grading/linear/explain.h"
#include "grading/linear/picture.h"
#include "grading/linear/txns.h"

enum {
    PICTURE_COLUMNS = 76,
    IDLE = -1, // in `running`
    BRIEF_MS = 500,
};

static const char not_linearizable[] = "what clients saw is not linearizable";

struct recorder {
    struct cluster *c;
    const char *wrong;
    struct linear_history h;
    long long *running; // per client: the index of its operation, or IDLE
    size_t answered;
    FILE *file; // log/history, flushed after each operation; may be NULL
};

struct recorder *recorder_begin(struct cluster *c, const char *wrong)
{
    struct recorder *r = xcalloc(1, sizeof *r);
    r->c = c;
    r->wrong = wrong != NULL ? wrong : not_linearizable;
    linear_history_init(&r->h);
    if (!world_repeats())                     // a repeated run is not saved
        r->file = fopen("log/history", "we"); // in the test's directory
    return r;
}

// --- Operations ------------------------------------------------------------

static struct slice keep(struct recorder *r, struct slice s)
{
    return linear_history_keep(&r->h, s.data, s.size);
}

static uint32_t client_number(struct recorder *r, const char *name)
{
    size_t before = r->h.clients.count;
    uint32_t number = linear_client(&r->h, name);
    if (r->h.clients.count > before) {
        r->running =
            xrealloc(r->running, r->h.clients.count * sizeof r->running[0]);
        r->running[number] = IDLE;
    }
    return number;
}

// Writes out a client's operation, which has returned or been abandoned.
static void finish(struct recorder *r, uint32_t client)
{
    if (r->file != NULL) {
        linear_write_op(r->file, &r->h, (size_t)r->running[client]);
        fflush(r->file);
    }
    r->running[client] = IDLE;
}

// Assigns the history's next index to the client's new operation. Returns the
// stamp of its call.
static int64_t begin(struct recorder *r, const char *client)
{
    uint32_t number = client_number(r, client);
    if (r->running[number] != IDLE)
        finish(r, number);
    r->running[number] = (long long)r->h.count;
    int64_t begun;
    int64_t ended;
    client_stamps(r->c, client, &begun, &ended);
    return begun;
}

void recorder_call(struct recorder *r, const char *client, const char *key,
                   const struct linear_op *what)
{
    int64_t begun = begin(r, client);
    struct linear_op *op = linear_history_add(&r->h);
    op->client = client_number(r, client);
    op->key = linear_key(&r->h, key);
    op->call = begun;
    op->kind = what->kind;
    op->outcome = LINEAR_MAYBE;
    op->expects_absent = what->expects_absent;
    op->wanted = what->wanted;
    op->argument = keep(r, what->argument);
    op->expected = keep(r, what->expected);
}

// Returns the index of the client's operation and sets *ended to its end stamp.
// If it has not ended, that stamp belongs to an earlier operation.
static size_t running(struct recorder *r, const char *client, int64_t *ended)
{
    int64_t begun;
    uint32_t number = client_number(r, client);
    if (r->running[number] == IDLE)
        cluster_fail(r->c, "recorder_return: no operation of %s is recorded",
                     client);
    client_stamps(r->c, client, &begun, ended);
    return (size_t)r->running[number];
}

void recorder_return(struct recorder *r, const char *client,
                     const struct linear_op *what)
{
    int64_t ended;
    struct linear_op *op = &r->h.ops[running(r, client, &ended)];
    if (what->outcome != LINEAR_MAYBE) {
        op->ret = ended;
        op->outcome = what->outcome;
        op->seen = what->seen;
        op->result = keep(r, what->result);
        if (what->version > 0 ||
            (op->kind == LINEAR_VPUT && op->outcome == LINEAR_NO))
            op->version = what->version;
        r->answered++;
    }
    finish(r, op->client);
}

// --- Transactions ------------------------------------------------------------

uint32_t recorder_key(struct recorder *r, const char *key)
{
    return linear_key(&r->h, key);
}

void recorder_call_txn(struct recorder *r, const char *client,
                       const struct linear_act *acts, size_t count)
{
    int64_t begun = begin(r, client);
    linear_txn_call(&r->h, client, begun, acts, count);
}

void recorder_return_txn(struct recorder *r, const char *client,
                         enum linear_outcome outcome,
                         const struct linear_act *acts)
{
    int64_t ended;
    size_t txn = running(r, client, &ended);
    linear_txn_return(&r->h, txn, outcome, ended, acts);
    r->answered += outcome != LINEAR_MAYBE;
    finish(r, r->h.ops[txn].client);
}

size_t recorder_answered(const struct recorder *r)
{
    return r->answered;
}

// --- The verdict -----------------------------------------------------------

static void draw_page(const struct recorder *r,
                      const struct linear_explanation *e)
{
    FILE *page = fopen("log/history.html", "we");
    if (page == NULL)
        return;
    linear_picture_html(page, "what clients saw", &r->h, e, 0);
    fclose(page);
}

// Converts stamps to milliseconds, the unit of the test's log and diagram.
static void convert_stamps(struct recorder *r)
{
    struct linear_history *h = &r->h;
    int64_t last = 0;
    for (size_t i = 0; i < h->count; i++) {
        last = h->ops[i].call > last ? h->ops[i].call : last;
        last = h->ops[i].ret > last ? h->ops[i].ret : last;
    }
    h->place_name = "millisecond";
    h->places = xcalloc((size_t)last + 1, sizeof h->places[0]);
    for (int64_t stamp = 1; stamp <= last; stamp++)
        h->places[h->place_count++] =
            (struct linear_place){stamp, cluster_stamp_ms(r->c, stamp)};
}

// Sets the focus to the contradictory operations, the latest first.
static void focus_on(const struct recorder *r,
                     const struct linear_explanation *e)
{
    struct focus *f = focus_reset();
    if (e->op_count > 0)
        focus_add_span(f, FOCUS_END, slice_text(""), 0,
                       cluster_stamp_ns(r->c, e->certain));
    for (size_t i = e->op_count; i-- > 0;) {
        const struct linear_op *op = &r->h.ops[e->ops[i]];
        focus_add_span(f, FOCUS_OPERATION, r->h.clients.at[op->client],
                       cluster_stamp_ns(r->c, op->call),
                       cluster_stamp_ns(r->c, op->ret));
        focus_add(f, FOCUS_LABEL, slice_of(&(char){(char)('A' + i)}, 1));
        if (op->argument.size > 0)
            focus_add(f, FOCUS_VALUE, op->argument);
        if (op->kind != LINEAR_TXN)
            focus_add(f, FOCUS_KEY, r->h.keys.at[op->key]);
        for (size_t k = 0; op->kind == LINEAR_TXN && k < op->act_count; k++)
            if (r->h.acts[op->first_act + k].written.size > 0)
                focus_add(f, FOCUS_VALUE, r->h.acts[op->first_act + k].written);
    }
}

// Prints the sentence, and has the failure show the Append's attempts.
static void tell_rerun(const struct recorder *r, const struct rerun *rerun,
                       FILE *out)
{
    const struct linear_op *op = rerun->append;
    reruns_print(out, &r->h, rerun);
    focus_add_span(focus_now(), FOCUS_RERUN, r->h.clients.at[op->client],
                   cluster_stamp_ns(r->c, op->call),
                   cluster_stamp_ns(r->c, op->ret));
}

// One row for each operation. The picture shows what orders them.
static void print_briefly(FILE *out, const struct linear_history *h,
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

// Fails the test with an explanation of the violation, and draws a picture.
_Noreturn static void fail_with(struct recorder *r,
                                const struct linear_report *report)
{
    struct linear_explanation e;
    convert_stamps(r);
    linear_explain(&r->h, NULL, report, &e);
    focus_on(r, &e);
    draw_page(r, &e);
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    struct rerun rerun;
    if (reruns_find_in_history(&r->h, &e, &rerun))
        tell_rerun(r, &rerun, out);
    if (report->verdict == LINEAR_NO_ORDER)
        print_briefly(out, &r->h, &e);
    else
        linear_explanation_print(out, &r->h, &e);
    if (report->verdict == LINEAR_NO_ORDER) {
        fputc('\n', out);
        linear_picture_text(out, &r->h, &e, PICTURE_COLUMNS);
        fprintf(out, "\namong the logs: history, and its picture, "
                     "history.html");
    }
    fclose(out);
    linear_explanation_release(&e);
    unit_rule_end(); // of the check that was about to fail
    if (report->verdict == LINEAR_NO_ORDER)
        unit_answers_begin();
    cluster_fail(r->c, "%s\n%s", r->wrong, text);
}

static void finish_all(struct recorder *r)
{
    for (uint32_t i = 0; i < r->h.clients.count; i++)
        if (r->running[i] != IDLE)
            finish(r, i);
}

void recorder_judge_so_far(void *recorder)
{
    struct recorder *r = recorder;
    finish_all(r);
    struct linear_report report;
    if (linear_check(&r->h, NULL, &report) == LINEAR_NO_ORDER)
        fail_with(r, &report);
}

bool recorder_judge_briefly(struct cluster *c, const struct linear_history *h)
{
    const struct linear_options brief = {.threads = 1, .max_ms = BRIEF_MS};
    struct linear_report report;
    if (linear_check(h, &brief, &report) != LINEAR_NO_ORDER)
        return report.verdict == LINEAR_YES;
    FILE *file = world_repeats() ? NULL : fopen("log/history", "we");
    for (size_t i = 0; file != NULL && i < h->count; i++)
        linear_write_op(file, h, i);
    if (file != NULL)
        fclose(file);
    fail_with(&(struct recorder){.c = c, .wrong = not_linearizable, .h = *h},
              &report);
}

void recorder_end(struct recorder *r)
{
    finish_all(r);
    cluster_log(r->c, "%zu operations, %zu of them answered", r->h.count,
                r->answered);
    if (r->file != NULL)
        fclose(r->file);
    struct linear_report report;
    if (linear_check(&r->h, NULL, &report) != LINEAR_YES)
        fail_with(r, &report);
    linear_history_release(&r->h);
    free(r->running);
    free(r);
}
