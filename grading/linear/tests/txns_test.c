// Compares the checker with an exhaustive search on small random histories of
// transactions, and checks the names that it gives to anomalies.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/random.h"
#include "grading/harness/check/unit.h"
#include "grading/linear/explain.h"
#include "grading/linear/read.h"
#include "grading/linear/tests/command.h"
#include "grading/linear/tests/orders.h"
#include "grading/linear/tests/served.h"
#include "grading/linear/txns.h"

enum {
    RUNS = 10000, // per profile
    TXNS_MAX = 7,
    KEYS = 3,
    APART = 10, // the time between transactions
};

enum {
    WITH_BLIND = 1,    // writes do not report what they replaced
    WITH_SEQUENCE = 2, // hardly any overlap
};

// --- Exhaustive search -------------------------------------------------------

// The value of each key; data is NULL if it has none.
struct state {
    struct slice at[KEYS];
};

static bool step(const struct linear_history *h, const struct linear_op *op,
                 const void *before, void *after)
{
    const struct state *state = before;
    struct state *next = after;
    *next = *state;
    for (uint32_t i = 0; i < op->act_count; i++) {
        const struct linear_act *act = &h->acts[op->first_act + i];
        struct slice now = state->at[act->key];
        if (act->seen == LINEAR_SAW_ABSENT && now.data != NULL)
            return false;
        if (act->seen == LINEAR_SAW_VALUE &&
            (now.data == NULL || !slice_equal(now, act->found)))
            return false;
        if (act->writes && op->outcome != LINEAR_NO)
            next->at[act->key] = act->written;
    }
    return true;
}

// --- Random histories --------------------------------------------------------

static struct slice number(struct linear_history *h, size_t i)
{
    char text[24];
    int size = snprintf(text, sizeof text, "%zu", i);
    return linear_history_keep(h, text, (size_t)size);
}

// Adds a transaction that takes effect, if at all, between its call and return.
static void add_txn(struct random *r, unsigned with, struct linear_history *h,
                    size_t i, struct state *state)
{
    struct linear_act acts[KEYS];
    size_t count = 0;
    uint64_t spread = (with & WITH_SEQUENCE) != 0 ? 6 : 40;
    int64_t at = (int64_t)(i + 5) * APART;
    bool known = random_below(r, 10) < 7;
    bool happens = known || random_below(r, 10) < 7;
    for (uint32_t key = 0; key < KEYS; key++) {
        if (random_below(r, 2) == 0)
            continue;
        struct slice now = state->at[key];
        struct linear_act *act = &acts[count++];
        *act = (struct linear_act){.key = key, .found = now};
        act->writes = random_below(r, 2) == 0;
        act->seen = now.data == NULL ? LINEAR_SAW_ABSENT : LINEAR_SAW_VALUE;
        if ((!known && random_below(r, 2) == 0) ||
            ((with & WITH_BLIND) != 0 && act->writes && random_below(r, 3) > 0))
            act->seen = LINEAR_SAW_UNKNOWN;
        act->written = number(h, i);
        if (act->writes && happens)
            state->at[key] = act->written;
    }
    char client[24];
    snprintf(client, sizeof client, "c%zu", i);
    size_t txn = linear_txn_call(
        h, client, at - (int64_t)random_below(r, spread), acts, count);
    linear_txn_return(h, txn, known ? LINEAR_OK : LINEAR_MAYBE,
                      at + (int64_t)random_below(r, spread), acts);
}

static void change_value(struct random *r, struct linear_history *h)
{
    struct linear_act *act = &h->acts[random_below(r, h->act_count)];
    uint64_t writer = random_below(r, h->count + 1);
    if (act->seen == LINEAR_SAW_UNKNOWN)
        return;
    act->seen = writer == h->count ? LINEAR_SAW_ABSENT : LINEAR_SAW_VALUE;
    act->found = number(h, writer);
}

static void change_times(struct random *r, struct linear_history *h)
{
    struct linear_op *op = &h->ops[random_below(r, h->count)];
    int64_t by =
        (int64_t)random_below(r, 8 * (uint64_t)APART) - 4 * (int64_t)APART;
    op->call += op->call + by >= 0 ? by : 0;
    if (op->ret != LINEAR_PENDING)
        op->ret = op->ret + by > op->call ? op->ret + by : op->call;
}

static void draw(struct random *r, unsigned with, struct linear_history *h)
{
    struct state state = {};
    linear_history_init(h);
    linear_key(h, "x");
    linear_key(h, "y");
    linear_key(h, "z");
    size_t count = 2 + random_below(r, TXNS_MAX - 1);
    for (size_t i = 0; i < count; i++)
        add_txn(r, with, h, i, &state);
    for (uint64_t i = random_below(r, 4); i > 0 && h->act_count > 0; i--)
        if (random_below(r, 2) == 0)
            change_value(r, h);
        else
            change_times(r, h);
}

// --- The tests ---------------------------------------------------------------

static void expect_replay(const struct linear_history *h)
{
    size_t count = 0;
    size_t *order = linear_witness(h, 0, NULL, &count);
    ck_assert_ptr_nonnull(order);
    struct state state = {};
    int64_t now = 0;
    for (size_t i = 0; i < count; i++) {
        const struct linear_op *op = &h->ops[order[i]];
        struct state next;
        ck_assert_msg(step(h, op, &state, &next), "the order is wrong");
        state = next;
        now = op->call > now ? op->call : now;
        ck_assert(op->outcome == LINEAR_MAYBE || op->ret >= now);
    }
    free(order);
}

// The minimal history must be a violation. Returns whether it has a named kind.
static bool expect_explained(const struct linear_history *h,
                             const struct linear_report *report)
{
    struct linear_explanation e;
    struct state nothing = {};
    linear_explain(h, NULL, report, &e);
    ck_assert_uint_gt(e.op_count, 0);
    ck_assert_uint_gt(e.minimal.count, 0);
    ck_assert_msg(!orders_any(&e.minimal, &nothing, sizeof nothing, step),
                  "that has an order: %s", e.sentence);
    bool story = strcmp(e.kind, "no order fits") != 0;
    linear_explanation_release(&e);
    return story;
}

START_TEST(verdicts_are_those_of_a_search)
{
    static const unsigned profiles[] = {0, WITH_SEQUENCE, WITH_BLIND,
                                        WITH_BLIND | WITH_SEQUENCE};
    struct random r;
    random_init(&r, random_seed());
    size_t wrong = 0;
    size_t stories = 0;
    for (size_t run = 0; run < (size_t)4 * RUNS; run++) {
        struct linear_history h;
        struct linear_report report;
        struct state nothing = {};
        draw(&r, profiles[run % 4], &h);
        bool right = orders_any(&h, &nothing, sizeof nothing, step);
        enum linear_verdict verdict = linear_check(&h, NULL, &report);
        if ((verdict == LINEAR_YES) != right || verdict == LINEAR_UNKNOWN)
            linear_write(stderr, &h);
        ck_assert_msg((verdict == LINEAR_YES) == right,
                      "the checker says %d, the search %d", (int)verdict,
                      (int)right);
        ck_assert_int_ne(verdict, LINEAR_UNKNOWN);
        if (right)
            expect_replay(&h);
        else
            stories += expect_explained(&h, &report);
        wrong += !right;
        linear_history_release(&h);
    }
    printf("%zu of %d are wrong, %zu without a story\n", wrong, 4 * RUNS,
           wrong - stories);
    ck_assert_uint_gt(wrong, RUNS / 2);
}
END_TEST

// --- Elle's transactions -----------------------------------------------------

enum {
    LIST = 256, // bytes of a list's text
};

// What each key holds: lists, or registers, as text.
struct texts_state {
    char at[KEYS][LIST];
};

static bool elle_step(const struct linear_history *h,
                      const struct linear_op *op, const void *before,
                      void *after)
{
    struct texts_state *next = after;
    memcpy(next, before, sizeof *next);
    for (uint32_t i = 0; i < op->act_count; i++) {
        const struct linear_act *act = &h->acts[op->first_act + i];
        char *now = next->at[act->key];
        if (act->seen != LINEAR_SAW_UNKNOWN &&
            !slice_equal(act->found, slice_text(now)))
            return false;
        if (!act->writes)
            continue;
        if (!act->in_list)
            *now = '\0';
        size_t size = strlen(now);
        snprintf(now + size, LIST - size, "%s%.*s", size > 0 ? " " : "",
                 (int)act->written.size, (const char *)act->written.data);
    }
    return true;
}

// Adds a transaction of reads and appends or writes; keys may repeat.
static void add_elle(struct random *r, bool lists, struct linear_history *h,
                     size_t i, struct texts_state *state)
{
    struct linear_act acts[4];
    size_t count = 1 + random_below(r, 4);
    bool known = random_below(r, 10) < 8;
    int64_t at = (int64_t)(i + 5) * APART;
    char client[24];
    for (size_t k = 0; k < count; k++) {
        acts[k] = (struct linear_act){.key = (uint32_t)random_below(r, 2)};
        acts[k].writes = random_below(r, 2) == 0;
        if (acts[k].writes)
            acts[k].written = number(h, 10 * i + k);
    }
    snprintf(client, sizeof client, "c%zu", i);
    size_t txn = linear_txn_call(h, client, at - (int64_t)random_below(r, 30),
                                 acts, count);
    struct linear_op *op = &h->ops[txn];
    for (uint32_t k = 0; k < op->act_count; k++)
        h->acts[op->first_act + k].in_list = lists;
    for (size_t k = 0; k < count && known; k++) { // compute each read's result
        struct texts_state next;
        op->act_count = (uint32_t)k;
        elle_step(h, op, state, &next);
        struct slice found = slice_text(next.at[acts[k].key]);
        acts[k].seen = acts[k].writes    ? LINEAR_SAW_UNKNOWN
                       : found.size == 0 ? LINEAR_SAW_ABSENT
                                         : LINEAR_SAW_VALUE;
        acts[k].found = linear_history_keep(h, found.data, found.size);
    }
    op->act_count = (uint32_t)count;
    struct texts_state before = *state;
    if (known || random_below(r, 2) == 0)
        elle_step(h, op, &before, state);
    linear_txn_return(h, txn, known ? LINEAR_OK : LINEAR_MAYBE,
                      at + (int64_t)random_below(r, 30), acts);
}

// Corrupts a read: copies another read's result, or drops its last item.
static void change_read(struct random *r, struct linear_history *h)
{
    struct linear_act *act = &h->acts[random_below(r, h->act_count)];
    const struct linear_act *other = &h->acts[random_below(r, h->act_count)];
    if (act->seen == LINEAR_SAW_UNKNOWN)
        return;
    if (other->seen != LINEAR_SAW_UNKNOWN && other->key == act->key)
        act->found = other->found;
    else
        while (act->found.size > 0) {
            if (act->found.data[--act->found.size] == ' ')
                break;
        }
    act->seen = act->found.size > 0 ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT;
}

static void draw_elle(struct random *r, bool lists, struct linear_history *h)
{
    struct texts_state state = {};
    linear_history_init(h);
    h->elle = true;
    linear_key(h, "x");
    linear_key(h, "y");
    size_t count = 2 + random_below(r, 4);
    for (size_t i = 0; i < count; i++)
        add_elle(r, lists, h, i, &state);
    for (uint64_t i = random_below(r, 3); i > 0; i--)
        change_read(r, h);
}

START_TEST(verdicts_of_elles_histories_are_those_of_a_search)
{
    struct random r;
    random_init(&r, random_seed());
    size_t found[2] = {};
    for (size_t run = 0; run < (size_t)2 * RUNS; run++) {
        struct linear_history h;
        struct linear_report report;
        struct texts_state nothing = {};
        bool lists = run % 2 == 0;
        draw_elle(&r, lists, &h);
        bool right = orders_any(&h, &nothing, sizeof nothing, elle_step);
        enum linear_verdict verdict = linear_check(&h, NULL, &report);
        bool fits = (verdict == LINEAR_YES) == right;
        if (!fits)
            linear_write(stderr, &h);
        ck_assert_msg(fits, "the checker says %d, the search %d", (int)verdict,
                      (int)right);
        found[lists] += verdict == LINEAR_NO_ORDER;
        linear_history_release(&h);
    }
    printf("wrong: %zu with lists, %zu with registers\n", found[1], found[0]);
    ck_assert(found[0] > RUNS / 20 && found[1] > RUNS / 20);
}
END_TEST

// --- From a file to its explanation ------------------------------------------

static bool has_order(const struct linear_history *h)
{
    static const struct texts_state nothing;
    return orders_any(h, &nothing, sizeof nothing, elle_step);
}

// Writes *from as text, and parses that into *to with default options.
static void write_and_read(const struct linear_history *from,
                           struct linear_history *to)
{
    struct linear_reading how = {.threads = 1};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    linear_write(out, from);
    fclose(out);
    linear_history_init(to);
    char *bad = linear_read_copy("f", slice_of(text, size), &how, to);
    ck_assert_msg(bad == NULL, "%s in %s", bad, text);
    free(text);
}

// Makes the outcomes and reads of all unlisted transactions unknown.
static void keep_listed(struct linear_history *h,
                        const struct linear_explanation *e)
{
    for (size_t t = 0; t < h->count; t++) {
        struct linear_op *op = &h->ops[t];
        bool listed = false;
        for (size_t i = 0; i < e->op_count; i++)
            listed = listed || e->ops[i] == t;
        ck_assert(!listed || (op->call <= e->certain && op->ret <= e->certain));
        if (listed)
            continue;
        op->outcome = LINEAR_MAYBE;
        for (uint32_t i = 0; i < op->act_count; i++)
            h->acts[op->first_act + i].seen = LINEAR_SAW_UNKNOWN;
    }
}

// Returns the claim that an exhaustive search refutes, or NULL. Changes *h.
static const char *refute(struct linear_history *h,
                          const struct linear_report *r)
{
    struct linear_explanation e;
    struct linear_history shrunk;
    linear_explain(h, NULL, r, &e);
    write_and_read(&e.minimal, &shrunk);
    keep_listed(h, &e);
    const char *claim = has_order(h) ? "the listed transactions are wrong"
                        : has_order(&shrunk) ? "the shrunk history is wrong"
                                             : NULL;
    if (claim != NULL)
        linear_explanation_print(stderr, h, &e);
    linear_history_release(&shrunk);
    linear_explanation_release(&e);
    return claim;
}

// Tests one random history. Returns true if it has a violation.
static bool expect_search_agrees(struct random *r, enum served_type type)
{
    struct serving s = {.type = type, .unknown = 10, .bugs = 15};
    struct linear_history drawn;
    struct linear_history h;
    struct linear_report report;
    s.ops = 2 + random_below(r, TXNS_MAX - 1);
    s.keys = 1 + (unsigned)random_below(r, KEYS);
    s.clients = 1 + (unsigned)random_below(r, 4);
    served_draw(r, &s, &drawn);
    if (random_below(r, 4) == 0)
        change_read(r, &drawn);
    write_and_read(&drawn, &h);
    bool right = has_order(&drawn);
    const char *claim = NULL;
    if (linear_check(&h, NULL, &report) !=
        (right ? LINEAR_YES : LINEAR_NO_ORDER))
        claim = "the verdict";
    else if (!right)
        claim = refute(&h, &report);
    if (claim != NULL)
        linear_write(stderr, &drawn);
    ck_assert_msg(claim == NULL, "refuted: %s", claim);
    linear_history_release(&h);
    linear_history_release(&drawn);
    return !right;
}

START_TEST(files_are_judged_and_explained_as_by_a_search)
{
    static const char *const names[] = {"lines", "registers", "lists"};
    unsigned long wanted = histories_wanted(RUNS / 5);
    struct random r;
    random_init(&r, random_seed());
    for (enum served_type type = SERVED_TXNS; type <= SERVED_LISTS; type++) {
        unsigned long wrong = 0;
        for (unsigned long i = 0; i < wanted; i++)
            wrong += expect_search_agrees(&r, type);
        printf("%s: %lu of %lu are wrong\n", names[type - SERVED_TXNS], wrong,
               wanted);
        ck_assert(wrong > wanted / 10 && wrong < wanted - wanted / 10);
    }
}
END_TEST

// --- Names of anomalies ------------------------------------------------------

struct named {
    const char *text;
    const char *kind; // NULL: no violation
    const char *says; // a substring of the explanation
};

static void expect_named_from(const char *init, const struct named *n)
{
    struct linear_history h;
    struct linear_reading how = {.threads = 1, .init = init};
    struct linear_report r;
    linear_history_init(&h);
    char *bad = linear_read_bytes("f", slice_text(n->text), &how, &h);
    ck_assert_msg(bad == NULL, "%s: %s", n->text, bad);
    linear_check(&h, NULL, &r);
    struct linear_explanation e;
    linear_explain(&h, NULL, &r, &e);
    const char *kind = n->kind != NULL ? n->kind : "strictly serializable";
    ck_assert_msg(strcmp(e.kind, kind) == 0, "%s: it is called %s: %s", n->text,
                  e.kind, e.sentence);
    ck_assert_msg(n->says == NULL || strstr(e.sentence, n->says) != NULL,
                  "%s: it says %s", n->text, e.sentence);
    linear_explanation_release(&e);
    linear_history_release(&h);
}

static void expect_named(const struct named *n)
{
    expect_named_from(NULL, n);
}

#define TXN(client, begin, end, acts)                                          \
    "{\"c\":\"" client "\",\"op\":\"txn\",\"t0\":" begin ",\"t1\":" end        \
    ",\"r\":\"ok\",\"acts\":[" acts "]}\n"
#define READ(key, old) "{\"k\":\"" key "\",\"old\":" old "}"
#define WRITE(key, old, v) "{\"k\":\"" key "\",\"old\":" old ",\"v\":\"" v "\"}"
#define BLIND(key, v) "{\"k\":\"" key "\",\"v\":\"" v "\"}"

START_TEST(what_is_wrong_has_its_name)
{
    static const struct named all[] = {
        {TXN("c1", "1", "9",
             WRITE("x", "null", "1") "," WRITE("y", "null", "1"))
             TXN("c2", "2", "8", READ("x", "\"1\"") "," READ("y", "null")),
         "read skew",
         "B (c2) saw A's (c1's) write of 'x', but not its write of 'y'"},
        {TXN("c1", "1", "9", WRITE("x", "null", "1") "," READ("y", "null"))
             TXN("c2", "2", "8", READ("x", "null") "," WRITE("y", "null", "1")),
         "write skew", "did not see"},
        {TXN("c1", "1", "2", WRITE("x", "null", "1"))
             TXN("c2", "3", "4", READ("x", "null")),
         "stale read", "A (c1) had returned before B (c2) was called"},
        {TXN("c1", "1", "2", READ("x", "\"1\""))
             TXN("c2", "3", "4", WRITE("x", "null", "1")),
         "read from the future", NULL},
        {TXN("c1", "1", "9", WRITE("x", "null", "1"))
             TXN("c2", "2", "8", WRITE("x", "null", "2")),
         "lost update", "both replaced no value in 'x'"},
        {TXN("c1", "1", "2", READ("x", "\"7\"")), "value from nowhere",
         "no transaction wrote it"},
        {TXN("c1", "1", "9",
             WRITE("x", "\"2\"", "1") "," WRITE("y", "null", "1"))
             TXN("c2", "2", "8",
                 WRITE("x", "null", "2") "," WRITE("y", "\"1\"", "2")),
         "write cycle", NULL},
        {TXN("c1", "1", "9", WRITE("x", "null", "1") "," READ("y", "\"2\""))
             TXN("c2", "2", "8",
                 WRITE("y", "null", "2") "," READ("x", "\"1\"")),
         "circular information flow", NULL},
        {TXN("c1", "1", "2", BLIND("x", "1"))
             TXN("c2", "3", "4", BLIND("x", "2"))
                 TXN("c3", "5", "6", READ("x", "\"1\"")),
         "stale read", NULL},
        {TXN("c1", "1", "9", WRITE("x", "null", "1"))
             TXN("c2", "2", "8", WRITE("x", "\"1\"", "1")),
         "unknown", "must be distinct"},
    };
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        expect_named(&all[i]);
}
END_TEST

START_TEST(a_key_may_begin_with_any_one_value)
{
    static const struct named all[] = {
        {TXN("c1", "1", "2", WRITE("x", "\"0\"", "1") "," READ("y", "\"7\""))
             TXN("c2", "3", "4", READ("y", "\"7\"") "," READ("z", "null")),
         NULL, NULL},
        {TXN("c1", "1", "2", READ("x", "\"0\""))
             TXN("c2", "3", "4", READ("x", "\"7\"")),
         "value from nowhere", "B (c2) found '7' in 'x'"},
        {TXN("c1", "1", "2", READ("x", "\"0\""))
             TXN("c2", "3", "4", READ("x", "null")),
         "value from nowhere", "A (c1) found another"},
        {TXN("c1", "1", "2", WRITE("x", "\"0\"", "1"))
             TXN("c2", "3", "4", READ("x", "\"0\"")),
         "stale read", NULL},
    };
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        expect_named_from("unknown", &all[i]);
}
END_TEST

#define CALL(process, acts)                                                    \
    "{:type :invoke :process " process " :f :txn :value [" acts "]}\n"
#define DONE(process, type, acts)                                              \
    "{:type " type " :process " process " :f :txn :value [" acts "]}\n"
#define OK(process, acts) CALL(process, acts) DONE(process, ":ok", acts)

START_TEST(anomalies_of_elle_are_found)
{
    static const struct named all[] = {
        // Lists
        {OK("0", "[:append :x 1]") OK("1", "[:r :x [1]] [:append :x 2]")
             OK("2", "[:r :x [1 2]]"),
         NULL, NULL},
        {OK("0", "[:append :x 1]") OK("1", "[:append :x 2]"), NULL, NULL},
        {OK("0", "[:append :x 1] [:append :x 2]") OK("1", "[:r :x [1]]"),
         "read skew", NULL}, // sees half of a transaction
        {CALL("0", "[:append :x 1]") DONE("0", ":fail", "[:append :x 1]")
             OK("1", "[:r :x [1]]"),
         "failed operation took effect", NULL},
        {CALL("0", "[:append :x 1]") DONE("0", ":info", "[:append :x 1]")
             OK("1", "[:r :x [1]]"),
         NULL, NULL},
        {OK("0", "[:append :x 1]") OK("1", "[:append :x 2]")
             OK("2", "[:r :x [1 2]]") OK("3", "[:r :x [2 1]]"),
         "incompatible order", NULL},
        {OK("0", "[:append :x 1]") OK("1", "[:r :x [1 1]]"),
         "duplicated effect", NULL},
        {OK("0", "[:append :x 1] [:r :x []]"), "contradicts itself", NULL},
        {OK("0", "[:append :x 1]") OK("1", "[:r :x [1]] [:append :x 2]")
             OK("2", "[:r :x [1]] [:append :x 3]"),
         "lost update", NULL},
        {OK("0", "[:append :x 1]") OK("1", "[:r :x nil]"), "stale read", NULL},
        {OK("0", "[:append :x 1]") OK("1", "[:append :x 2]")
             OK("2", "[:r :x [2 1]]"),
         "read from the future", "the evidence includes C (2)"},
        {CALL("0", "[:append :x 1]") DONE("0", ":fail", "[:append :x 1]")
             OK("1", "[:append :x 2]") OK("2", "[:r :x [1 2]]"),
         "failed operation took effect", "(2) found '1'"},
        {OK("0", "[:append :x 1] [:append :x 2]") OK("1", "[:r :x [2 1]]"),
         "order inside a value", "B (1) found a list"},
        // Registers
        {OK("0", "[:w :x 1]") OK("1", "[:w :x 2]") OK("2", "[:r :x 1]"),
         "stale read", NULL},
        {OK("0", "[:r :x nil] [:w :y 1]") OK("1", "[:r :y nil] [:w :x 1]"),
         "write skew", NULL},
        {OK("0", "[:w :x 1]") OK("1", "[:r :x 7]"), "value from nowhere", NULL},
        {OK("0", "[:w :x 2] [:r :x 3]"), "contradicts itself", NULL},
        {OK("0", "[:w :x 0]") OK("1", "[:r :x 0] [:w :x 1]")
             OK("2", "[:r :x 0] [:w :x 2]"),
         "lost update", NULL},
    };
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        expect_named(&all[i]);
}
END_TEST

START_TEST(registers_may_begin_with_a_value)
{
    static const struct named lost = {OK("0", "[:r :x 100] [:w :x 90]")
                                          OK("1", "[:r :x 100] [:w :x 80]"),
                                      "lost update", NULL};
    static const struct named again = {OK("0", "[:r :x 0]")
                                           OK("0", "[:w :x 0]"),
                                       "unknown", "its initial value"};
    expect_named_from("unknown", &lost);
    expect_named_from("0", &again);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"linear", "transactions: verdicts match an exhaustive search",
         verdicts_are_those_of_a_search, 120},
        {"linear", "transactions: verdicts on Elle histories match a search",
         verdicts_of_elles_histories_are_those_of_a_search, 120},
        {"linear", "transactions: a search agrees on random histories",
         files_are_judged_and_explained_as_by_a_search, 600},
        {"linear", "transactions: Elle's registers may begin with a value",
         registers_may_begin_with_a_value, 0},
        {"linear", "transactions: anomalies are named correctly",
         what_is_wrong_has_its_name, 0},
        {"linear", "transactions: a key may begin with any one value",
         a_key_may_begin_with_any_one_value, 0},
        {"linear", "transactions: anomalies in Elle histories are found",
         anomalies_of_elle_are_found, 0},
    };
    return unit_main(argc, argv, "linear transactions", tests,
                     sizeof tests / sizeof tests[0]);
}
