// Every statement in an explanation is a claim about the history. The oracle,
// which shares no code with the engines, tries to refute each claim on random
// violations, half of them with repeated values.
//
// LINEAR_CLAIMS sets the number of violations (`make linear-claims`: 100,000).
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/unit.h"
#include "grading/linear/explain.h"
#include "grading/linear/tests/oracle.h"

enum {
    VIOLATIONS = 4000,
    OPS_MAX = SMALL_MAX - 2, // leaves room for two probing operations
    SCALE = 8, // spreads positions, so that probes fit between them
};

static const unsigned profiles[] = {
    0,
    WITH_REPEATS,
    WITH_APPEND | WITH_BLIND,
    WITH_REPEATS | WITH_INIT,
    WITH_CAS | WITH_INIT,
    WITH_REPEATS | WITH_CAS | WITH_REFUSALS,
    WITH_APPEND | WITH_CAS | WITH_REFUSALS,
    WITH_REPEATS | WITH_APPEND | WITH_BLIND | WITH_CAS,
    WITH_VERSIONS | WITH_REFUSALS,
    WITH_REPEATS | WITH_APPEND,
    WITH_LOCK,
    WITH_LOCK | WITH_REPEATS,
    WITH_SET,
    WITH_SET | WITH_REPEATS,
    WITH_QUEUE,
    WITH_QUEUE | WITH_REPEATS,
};
enum {
    PROFILES = sizeof profiles / sizeof profiles[0],
};

struct claims {
    const struct linear_history *h;
    const struct linear_explanation *e;
};

static void refute(const struct claims *c, const char *what)
{
    fprintf(stderr, "The history:\n");
    print_small(c->h);
    linear_explanation_print(stderr, c->h, c->e);
    ck_abort_msg("refuted: %s", what);
}

// --- Subhistories, built independently of the checker ------------------------

// Copies the history as known at `until`: later returns become unknown.
static void copy_until(const struct linear_history *h, int64_t until,
                       struct linear_history *out)
{
    linear_history_init(out);
    out->begins_absent = h->begins_absent;
    out->init = h->init;
    texts_add(&out->keys, h->keys.at[0], NULL);
    texts_add(&out->clients, h->clients.at[0], NULL);
    for (size_t i = 0; i < h->count; i++) {
        struct linear_op *op = linear_history_add(out);
        *op = h->ops[i];
        if (op->call > until)
            op->outcome = LINEAR_FAILED;
        if (op->ret != LINEAR_PENDING && op->ret <= until)
            continue;
        op->ret = LINEAR_PENDING;
        op->seen = LINEAR_SAW_UNKNOWN;
        op->version = LINEAR_NO_VERSION;
        if (op->outcome != LINEAR_FAILED)
            op->outcome = LINEAR_MAYBE;
    }
}

static bool is_in_argument(const struct linear_explanation *e, size_t op)
{
    for (size_t i = 0; i < e->op_count; i++)
        if (e->ops[i] == op)
            return true;
    return false;
}

static bool only_reads(const struct linear_op *op)
{
    return op->kind == LINEAR_GET || op->kind == LINEAR_CONTAINS ||
           op->outcome == LINEAR_NO ||
           (op->kind == LINEAR_DEQUEUE && op->seen == LINEAR_SAW_ABSENT);
}

// Removes the observations of all operations but `reader`.
static void keep_one_reader(struct linear_history *h, size_t reader)
{
    for (size_t i = 0; i < h->count; i++) {
        struct linear_op *op = &h->ops[i];
        if (i != reader && only_reads(op))
            op->outcome = LINEAR_FAILED;
        if (i != reader && op->kind == LINEAR_APPEND)
            op->seen = LINEAR_SAW_UNKNOWN;
        if (i != reader && op->kind == LINEAR_CAS &&
            (op->expects_absent || !slice_equal(op->expected, op->argument)))
            op->kind = LINEAR_PUT;
    }
}

// --- The claims --------------------------------------------------------------

static void expect_certain(const struct claims *c)
{
    struct linear_history h;
    copy_until(c->h, c->e->certain, &h);
    if (oracle(&h))
        refute(c, "it is certain from there on");
    linear_history_release(&h);
    copy_until(c->h, c->e->certain - 1, &h);
    if (!oracle(&h))
        refute(c, "it was not certain before");
    linear_history_release(&h);
}

// The argument must be a violation, whatever the other operations read.
static void expect_argument(const struct claims *c)
{
    struct linear_history h;
    copy_until(c->h, c->e->certain, &h);
    for (size_t i = 0; i < h.count; i++) {
        if (is_in_argument(c->e, i))
            continue;
        if (only_reads(&h.ops[i]))
            h.ops[i].outcome = LINEAR_FAILED;
        if (h.ops[i].kind == LINEAR_APPEND)
            h.ops[i].seen = LINEAR_SAW_UNKNOWN;
    }
    if (oracle(&h))
        refute(c, "these operations suffice");
    linear_history_release(&h);
    if (oracle(&c->e->minimal))
        refute(c, "the minimal history is wrong");
}

static void expect_allowed(const struct claims *c)
{
    for (size_t i = 0; i < c->e->allowed_count + c->e->allowed_absent; i++) {
        struct linear_history h;
        copy_until(c->h, c->e->certain, &h);
        struct linear_op *op = &h.ops[c->e->allowed_op];
        bool absent = i == c->e->allowed_count;
        op->seen = absent ? LINEAR_SAW_ABSENT : LINEAR_SAW_VALUE;
        op->result = absent ? (struct slice){} : c->e->allowed[i];
        if (!oracle(&h))
            refute(c, "that would have been right");
        linear_history_release(&h);
    }
}

static bool saw(const struct linear_op *op, const struct linear_lane *lane)
{
    if (op->kind == LINEAR_CAS && op->outcome == LINEAR_OK)
        return op->expects_absent == lane->absent &&
               (lane->absent || slice_equal(op->expected, lane->value));
    return lane->absent ? op->seen == LINEAR_SAW_ABSENT
                        : op->seen == LINEAR_SAW_VALUE &&
                              slice_equal(op->result, lane->value);
}

// Turns the two probes into operations that contradict the lane: another client
// holds the lock, or the item is not found.
static void ask_object(uint8_t kind, const struct linear_lane *lane,
                       struct linear_op *first, struct linear_op *second)
{
    struct linear_op *both[] = {first, second};
    enum linear_type type = linear_type_of(kind);
    for (size_t i = 0; i < 2 && type != LINEAR_REGISTER; i++) {
        struct linear_op *op = both[i];
        op->seen =
            type == LINEAR_QUEUE ? LINEAR_SAW_ABSENT : LINEAR_SAW_UNKNOWN;
        op->argument = type == LINEAR_SET ? lane->value : slice_text("Z;");
        op->outcome = type == LINEAR_SET ? LINEAR_NO : LINEAR_OK;
        op->kind = type == LINEAR_SET     ? LINEAR_CONTAINS
                   : type == LINEAR_QUEUE ? LINEAR_DEQUEUE
                   : i == 0               ? LINEAR_ACQUIRE
                                          : LINEAR_RELEASE;
    }
}

// Inserting another value from `from` to `to` must cause a violation. Only the
// reads of the lane's value are kept.
static void expect_no_other(const struct claims *c,
                            const struct linear_lane *lane, int64_t from,
                            int64_t to)
{
    struct linear_history h;
    copy_until(c->h, INT64_MAX - 1, &h);
    for (size_t i = 0; i < h.count; i++) {
        struct linear_op *op = &h.ops[i];
        op->call *= SCALE;
        op->ret *= op->ret == LINEAR_PENDING ? 1 : SCALE;
        if (only_reads(op) && !saw(op, lane))
            op->outcome = LINEAR_FAILED;
        if (op->kind == LINEAR_APPEND && !saw(op, lane))
            op->seen = LINEAR_SAW_UNKNOWN;
    }
    struct linear_op *put = linear_history_add(&h);
    put->kind = LINEAR_PUT;
    put->argument = slice_text("Z;");
    put->call = put->ret = from;
    struct linear_op *get = linear_history_add(&h);
    get->seen = LINEAR_SAW_VALUE;
    get->result = slice_text("Z;");
    get->call = get->ret = to;
    ask_object(h.ops[0].kind, lane, put, get);
    if (oracle(&h))
        refute(c, lane->solid ? "it must be the value all this time"
                              : "it must be the value at some moment here");
    linear_history_release(&h);
}

static void expect_lanes(const struct claims *c)
{
    for (size_t i = 0; i < c->e->lane_count; i++) {
        const struct linear_lane *lane = &c->e->lanes[i];
        for (int64_t at = lane->begin; lane->solid && at < lane->end; at++)
            expect_no_other(c, lane, at * SCALE + 1, at * SCALE + 2);
        if (!lane->solid)
            expect_no_other(c, lane, lane->begin * SCALE - 1,
                            lane->end * SCALE + 1);
    }
}

// Without the write `from`, no other write may explain the value that `to` saw.
static void expect_wrong_without(const struct claims *c, size_t from, size_t to)
{
    struct linear_history h;
    copy_until(c->h, INT64_MAX - 1, &h);
    keep_one_reader(&h, to);
    h.ops[from].outcome = LINEAR_FAILED;
    if (oracle(&h))
        refute(c, "it wrote what the other one saw");
    linear_history_release(&h);
}

static void expect_edges(const struct claims *c)
{
    for (size_t i = 0; i < c->e->edge_count; i++) {
        const struct linear_edge *edge = &c->e->edges[i];
        const struct linear_op *from = &c->h->ops[c->e->ops[edge->from]];
        const struct linear_op *to = &c->h->ops[c->e->ops[edge->to]];
        if (strcmp(edge->reason, "returned before") == 0 &&
            !(from->ret >= 0 && from->ret < to->call))
            refute(c, "it returned before the other was called");
        if (strcmp(edge->reason, "returned before") == 0)
            continue;
        expect_wrong_without(c, c->e->ops[edge->from], c->e->ops[edge->to]);
    }
}

// A blamed operation must contradict the writes by itself.
static void expect_blamed(const struct claims *c)
{
    struct linear_history h;
    if (c->e->blamed == SIZE_MAX)
        return;
    copy_until(c->h, c->e->certain, &h);
    keep_one_reader(&h, c->e->blamed);
    if (!is_in_argument(c->e, c->e->blamed) || oracle(&h))
        refute(c, "the blamed operation contradicts the writes");
    // If no write can have produced the value, other reads of it are wrong too.
    bool alone = strstr(c->e->sentence, " had started") == NULL &&
                 strstr(c->e->sentence, " was reported ") == NULL &&
                 strstr(c->e->sentence, " from the beginning") == NULL;
    h.ops[c->e->blamed].outcome = LINEAR_FAILED;
    if (alone && !oracle(&h))
        refute(c, "the writes are right without the blamed operation");
    linear_history_release(&h);
}

static void expect_all(const struct linear_history *h,
                       const struct linear_report *r)
{
    struct linear_explanation e;
    linear_explain(h, NULL, r, &e);
    struct claims c = {h, &e};
    expect_certain(&c);
    expect_argument(&c);
    expect_allowed(&c);
    expect_lanes(&c);
    expect_edges(&c);
    expect_blamed(&c);
    linear_explanation_release(&e);
}

START_TEST(no_claim_is_refuted)
{
    const char *many = getenv("LINEAR_CLAIMS");
    long wanted = many != NULL ? atol(many) : VIOLATIONS;
    ck_assert_int_gt(wanted, 0);
    struct random r;
    random_init(&r, random_seed());
    long done = 0;
    for (size_t run = 0; done < wanted; run++) { // ends: violations are common
        unsigned with = profiles[(size_t)done % PROFILES];
        struct linear_history h;
        struct linear_report report;
        draw_good(&r, with, 2 + random_below(&r, OPS_MAX - 1), 20, &h);
        for (size_t i = run % 3; i < 3; i++)
            draw_change(&r, with, &h);
        if (linear_check(&h, NULL, &report) == LINEAR_NO_ORDER) {
            expect_all(&h, &report);
            done++;
        }
        linear_history_release(&h);
    }
    printf("%ld violations\n", done);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"linear", "an oracle refutes no claim of an explanation",
         no_claim_is_refuted, 600},
    };
    return unit_main(argc, argv, "linear claims", tests,
                     sizeof tests / sizeof tests[0]);
}
