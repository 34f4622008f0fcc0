// All engines against an oracle that tries all orders: on histories that are
// good by construction, and on ones in which something was changed.
#include <stdio.h>
#include <stdlib.h>

#include "grading/harness/check/unit.h"
#include "grading/linear/read.h"
#include "grading/linear/tests/oracle.h"

enum {
    RUNS = 4600, // of each profile
    WIDE_RUNS = 4000,
};

static const unsigned profiles[] = {
    0,
    WITH_APPEND,
    WITH_APPEND | WITH_BLIND,
    WITH_CAS,
    WITH_APPEND | WITH_CAS | WITH_INIT,
    WITH_CAS | WITH_REFUSALS,
    WITH_APPEND | WITH_BLIND | WITH_CAS | WITH_REFUSALS,
    WITH_VERSIONS,
    WITH_VERSIONS | WITH_REFUSALS,
    WITH_REPEATS,
    WITH_REPEATS | WITH_APPEND | WITH_BLIND,
    WITH_REPEATS | WITH_CAS | WITH_REFUSALS | WITH_INIT,
    WITH_REPEATS | WITH_APPEND | WITH_CAS | WITH_REFUSALS,
    WITH_REPEATS | WITH_VERSIONS | WITH_REFUSALS,
    WITH_APPEND | WITH_INIT,
    WITH_REPEATS | WITH_APPEND | WITH_BLIND | WITH_CAS | WITH_INIT,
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

static void expect_verdict(const struct linear_history *h,
                           enum linear_engine engine,
                           enum linear_verdict wanted)
{
    struct linear_report r;
    struct linear_options o = {.engine = engine, .threads = 1};
    enum linear_verdict verdict = linear_check(h, &o, &r);
    if (engine == LINEAR_BLOCKS && verdict == LINEAR_UNKNOWN)
        return; // it may say so
    // An assertion that holds costs a write to a file, and there are millions.
    if (verdict == wanted &&
        (verdict == LINEAR_YES) == (r.why == LINEAR_FINE) &&
        (verdict == LINEAR_YES || r.witness_count > 0))
        return;
    print_small(h);
    ck_abort_msg("engine %d says %d (reason %d, %zu witnesses), the oracle %d",
                 (int)engine, (int)verdict, (int)r.why, r.witness_count,
                 (int)wanted);
}

static void check_all(const struct linear_history *h, bool good)
{
    enum linear_verdict wanted = good ? LINEAR_YES : LINEAR_NO_ORDER;
    for (enum linear_engine e = LINEAR_AUTO; e <= LINEAR_DEPTH; e++) {
        expect_verdict(h, e, wanted);
        // It asserts that the order, replayed, is right.
        struct linear_options o = {.engine = e};
        size_t count;
        size_t *order = linear_witness(h, 0, &o, &count);
        if (e != LINEAR_BLOCKS && (order != NULL) != good)
            ck_abort_msg("engine %d finds %s order", (int)e,
                         good ? "no" : "an");
        free(order);
    }
}

static size_t run_profile(struct random *r, unsigned with, bool change)
{
    size_t good_count = 0;
    for (int run = 0; run < RUNS; run++) {
        struct linear_history h;
        size_t count = 1 + random_below(r, 6);
        draw_good(r, with, count, run % 3 == 0 ? 0 : 30, &h);
        for (int i = run % 3; change && i >= 0; i--)
            draw_change(r, with, &h);
        bool good = !change || oracle(&h);
        good_count += good;
        check_all(&h, good);
        linear_history_release(&h);
    }
    return good_count;
}

START_TEST(what_happened_is_linearizable)
{
    struct random r;
    random_init(&r, random_seed());
    for (size_t i = 0; i < PROFILES; i++)
        run_profile(&r, profiles[i], false);
}
END_TEST

START_TEST(verdicts_are_the_oracles)
{
    struct random r;
    random_init(&r, random_seed());
    for (size_t i = 0; i < PROFILES; i++) {
        size_t good = run_profile(&r, profiles[i], true);
        ck_assert_uint_gt(good, RUNS / 10);
        ck_assert_uint_lt(good, RUNS - RUNS / 20);
    }
}
END_TEST

// Too many for the oracle: wide frontiers, in which much is left out, and the
// search in depth must agree.
START_TEST(wide_frontiers_say_what_depth_says)
{
    struct random r;
    random_init(&r, random_seed());
    size_t good = 0;
    for (int run = 0; run < WIDE_RUNS; run++) {
        struct linear_history h;
        struct linear_report a;
        struct linear_report b;
        struct linear_options frontier = {.engine = LINEAR_FRONTIER};
        struct linear_options depth = {.engine = LINEAR_DEPTH};
        unsigned with = run % 2 == 0 ? WITH_REPEATS : WITH_REPEATS | WITH_CAS;
        draw_good(&r, with, 12 + random_below(&r, 12), 40, &h);
        for (int i = run % 4; i > 0; i--)
            draw_change(&r, with, &h);
        linear_check(&h, &frontier, &a);
        linear_check(&h, &depth, &b);
        if (a.verdict != b.verdict)
            print_small(&h);
        ck_assert_int_eq(a.verdict, b.verdict);
        ck_assert(a.verdict != LINEAR_UNKNOWN);
        ck_assert(run % 4 != 0 || a.verdict == LINEAR_YES);
        // The first moment at which it is certain is the same, too.
        ck_assert(a.verdict == LINEAR_YES || a.witnesses[0] == b.witnesses[0]);
        good += a.verdict == LINEAR_YES;
        linear_history_release(&h);
    }
    ck_assert_uint_gt(good, WIDE_RUNS / 4);
    ck_assert_uint_lt(good, WIDE_RUNS);
}
END_TEST

// One client writes each of these and reads it; but read `wrong` sees the next.
static enum linear_verdict check_texts(const char *const *texts, size_t count,
                                       size_t wrong)
{
    struct linear_history h;
    linear_history_init(&h);
    texts_add(&h.keys, slice_text("k"), NULL);
    texts_add(&h.clients, slice_text("c"), NULL);
    for (size_t i = 0; i < 2 * count; i++) {
        struct linear_op *op = linear_history_add(&h);
        op->call = (int64_t)(2 * i);
        op->ret = op->call + 1;
        op->kind = i % 2 == 0 ? LINEAR_PUT : LINEAR_GET;
        if (op->kind == LINEAR_PUT) {
            op->argument = slice_text(texts[i / 2]);
            continue;
        }
        op->seen = LINEAR_SAW_VALUE;
        op->result = slice_text(texts[(i / 2 + (i / 2 == wrong)) % count]);
    }
    struct linear_report r;
    struct linear_options o = {.engine = LINEAR_BLOCKS};
    linear_check(&h, &o, &r);
    linear_history_release(&h);
    return r.verdict;
}

START_TEST(values_alike_are_told_apart)
{
    const char *const texts[] = {"",      "1",      "1;",   "11;",    "11",
                                 "c1.1;", "c1.1,",  "c1.1", "c1.11;", "c1.21;",
                                 "c2.1;", "1 y",    "1 yz", "1 yyz",  "x 1 1 y",
                                 "x y",   "c1.01;", "11 y", "x 1 0 y"};
    size_t count = sizeof texts / sizeof texts[0];
    ck_assert_int_eq(check_texts(texts, count, count), LINEAR_YES);
    for (size_t wrong = 0; wrong < count; wrong++)
        ck_assert_int_eq(check_texts(texts, count, wrong), LINEAR_NO_ORDER);
}
END_TEST

// R5 of search.h. The Put of "d" may not be skipped: a Get that has not
// returned saw it.
START_TEST(a_write_counts_until_its_last_reader_returns)
{
    static const char text[] =
        "{\"c\":\"a\",\"op\":\"get\",\"k\":\"k\",\"t0\":1,\"t1\":12,\"r\":"
        "\"ok\"}\n"
        "{\"c\":\"b\",\"op\":\"get\",\"k\":\"k\",\"v\":\"f\",\"t0\":2,\"t1\":8,"
        "\"r\":\"ok\"}\n"
        "{\"c\":\"c\",\"op\":\"put\",\"k\":\"k\",\"v\":\"c\",\"t0\":3,\"t1\":4,"
        "\"r\":\"ok\"}\n"
        "{\"c\":\"c\",\"op\":\"put\",\"k\":\"k\",\"v\":\"d\",\"t0\":5,\"t1\":8,"
        "\"r\":\"ok\"}\n"
        "{\"c\":\"d\",\"op\":\"get\",\"k\":\"k\",\"v\":\"d\",\"t0\":6,\"t1\":8,"
        "\"r\":\"ok\"}\n"
        "{\"c\":\"e\",\"op\":\"put\",\"k\":\"k\",\"v\":\"f\",\"t0\":7,\"t1\":"
        "10,"
        "\"r\":\"ok\"}\n";
    struct linear_reading how = {.format = LINEAR_LINES};
    struct linear_history h;
    linear_history_init(&h);
    ck_assert_ptr_null(linear_read_bytes("test", slice_text(text), &how, &h));
    check_all(&h, true);
    linear_history_release(&h);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"linear", "all engines accept what happened",
         what_happened_is_linearizable, 120},
        {"linear", "all engines say what an oracle says that tries all orders",
         verdicts_are_the_oracles, 120},
        {"linear", "wide frontiers say what the search in depth says",
         wide_frontiers_say_what_depth_says, 120},
        {"linear", "values that are nearly the same are told apart",
         values_alike_are_told_apart, 10},
        {"linear", "a write counts until its last reader returns",
         a_write_counts_until_its_last_reader_returns, 10},
    };
    return unit_main(argc, argv, "linear", tests,
                     sizeof tests / sizeof tests[0]);
}
