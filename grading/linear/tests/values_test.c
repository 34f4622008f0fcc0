// Equal values must compare equal in every spelling, type of history and
// format, and a return must agree with its call.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/check/unit.h"
#include "grading/linear/linear-history.h"
#include "grading/linear/tests/command.h"

enum {
    RUNS = 1200,
    SPELLINGS = 3,
    VALUES = 14,
};

enum syntax { EDN, TXT, JSON, SYNTAXES };

// Each row spells one value, which is easily confused with the next row's.
static const char *const edn[VALUES][SPELLINGS] = {
    {"\"\\\"7\\\"\"", "\"\\\"7\\\"\"", "\"\\u00227\\\"\""},
    {"\"7\"", "\"7\"", "\"\\u0037\""},
    {"7", "+7", "7N"},
    {"7.0", "7.00", "0.7e1"},
    {"\"7.0\"", "\"7.0\"", "\"7.0\""},
    {"-0.05", "-5e-2", "-0.050"},
    {"true", "true", "true"},
    {"\"true\"", "\"true\"", "\"true\""},
    {"\":a\"", "\":a\"", "\":a\""},
    {":a", ":a", ":a"},
    {"a", "a", "a"},
    {"\"a\"", "\"a\"", "\"\\u0061\""},
    {"\"a b\"", "\"a b\"", "\"a b\""},
    {"\"\"", "\"\"", "\"\""}};
static const char *const json[VALUES][SPELLINGS] = {
    {"\"7\"", "\"7\"", "\"\\u0037\""},
    {"7", "7.0", "70e-1"},
    {"70", "7e1", "70.00"},
    {"0", "-0", "0.0e5"},
    {"1.5", "1.50", "15E-1"},
    {"\"1.5\"", "\"1.5\"", "\"1.5\""},
    {"\"1.50\"", "\"1.50\"", "\"1.50\""},
    {"1e24", "10e+23", "1000000000000000000000000"},
    {"9007199254740992", "9007199254740992.0", "9007199254740992"},
    {"9007199254740993", "9007199254740993.0", "9007199254740993"},
    {"false", "false", "false"},
    {"\"false\"", "\"false\"", "\"false\""},
    {"\"a,b\"", "\"a,b\"", "\"a,b\""},
    {"\"\"", "\"\"", "\"\""}};

// Each operation is f, the call's value and the return's value. A and B are two
// values, and _ is nil. The history passes if A equals B.
static const struct story {
    const char *ops[2][3];
    int otherwise; // the exit status if they differ
    bool model;
} stories[] = {
    {{{"write", "A", "A"}, {"read", "_", "B"}}, 1, false},
    {{{"write", "A", "A"}, {"cas", "[B,1]", "[B,1]"}}, 1, false},
    {{{"write", "[A,1]", "[A,1]"}, {"read", "[B,_]", "[B,1]"}}, 1, false},
    {{{"enqueue", "A", "A"}, {"dequeue", "_", "B"}}, 1, false},
    {{{"enqueue", "A", "A"}, {"dequeue", "_", "B"}}, 1, true},
    {{{"txn", "[['w',1,A]]", "[['w',1,A]]"},
      {"txn", "[['r',1,_]]", "[['r',1,B]]"}},
     1,
     false},
    {{{"txn", "[['w',A,1]]", "[['w',A,1]]"},
      {"txn", "[['r',B,_]]", "[['r',B,1]]"}},
     1,
     false},
    {{{"txn", "[['append',1,A]]", "_"},
      {"txn", "[['r',1,_]]", "[['r',1,[ B ]]]"}},
     1,
     false},
    {{{"write", "A", "B"}, {"read", "_", "B"}}, 2, false},
    {{{"write", "B", "B"}, {"cas", "[A,1]", "[B,1]"}}, 2, false},
    {{{"enqueue", "A", "B"}, {"dequeue", "_", "B"}}, 2, false},
    {{{"txn", "[['w',1,A]]", "[['w',1,B]]"}, {"txn", "[]", "[]"}}, 2, false},
};

static void write_story(const struct story *s, enum syntax syntax,
                        const char *a, const char *b)
{
    FILE *out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    for (size_t i = 0; i < 4; i++) {
        fprintf(out,
                syntax == EDN ? "{:process 0 :type :%s :f :%s :value "
                : syntax == TXT
                    ? "0 :%s :%s "
                    : "{\"process\":0,\"type\":\"%s\",\"f\":\"%s\",\"value\":",
                i % 2 == 0 ? "invoke" : "ok", s->ops[i / 2][0]);
        for (const char *c = s->ops[i / 2][1 + i % 2]; *c != '\0'; c++)
            if (*c == 'A' || *c == 'B')
                fputs(*c == 'A' ? a : b, out);
            else if (*c == '_')
                fputs(syntax == JSON ? "null" : "nil", out);
            else
                fputc(*c == '\'' ? '"' : *c, out);
        fputs(syntax == TXT ? "\n" : "}\n", out);
    }
    fclose(out);
}

START_TEST(values_are_equal_whatever_their_spelling)
{
    char *model = compile_model("bounded");
    struct random r;
    random_init(&r, random_seed());
    setup("");
    for (size_t i = 0; i < RUNS; i++) {
        const struct story *s =
            &stories[i % (sizeof stories / sizeof *stories)];
        enum syntax syntax = (enum syntax)random_below(&r, SYNTAXES);
        size_t row = random_below(&r, VALUES);
        size_t other = (row + VALUES - 1 + random_below(&r, 3)) % VALUES;
        const char *a =
            (syntax == JSON ? json : edn)[row][random_below(&r, SPELLINGS)];
        const char *b =
            (syntax == JSON ? json : edn)[other][random_below(&r, SPELLINGS)];
        bool escaped_item =
            strstr(s->ops[0][1], "append") != NULL && strchr(b, '\\') != NULL;
        int expected = escaped_item ? 2 : row == other ? 0 : s->otherwise;
        char said[SAID_MAX];
        char *words = xasprintf("check %s %s FILE", s->model ? "--model" : "",
                                s->model ? model : "");
        write_story(s, syntax, a, b);
        ck_assert_msg(run(words, said) == expected,
                      "story %td of %s and %s: %s", s - stories, a, b, said);
        free(words);
        if (expected == 1 && !s->model) {
            ck_assert_int_eq(run((char[]){"shrink FILE"}, said), 1);
            expect_of(said, "check FILE", 1, "NOT");
        }
    }
    free(model);
}
END_TEST

#define DOES(f, v) "[0 :invoke :" f " " v "][0 :ok :" f " " v "]\n"

START_TEST(quotes_are_kept_only_where_they_matter)
{
    setup(DOES("write", "7") DOES("read", "\"7\""));
    expect("check FILE", 1, "Get saw '\"7\"'");
    expect_of(DOES("read", "\"7\""), "check --init 7 FILE", 0, "linearizable");
    expect_of(DOES("write", "1") DOES("append", "2") DOES("read", "\"12\""),
              "check FILE", 0, "linearizable");
}
END_TEST

START_TEST(a_list_is_its_items)
{
    setup(DOES("txn", "[[:append x 1] [:r x [    1    ]]]")
              DOES("txn", "[[:append x 2] [:r x [1 2]]]")
                  DOES("txn", "[[:w y 1] [:r y 1] [:w y 2] [:r y 2]]"));
    expect("check FILE", 0, ": strictly serializable");
    expect_of(DOES("txn", "[[:w x 1]]") DOES("txn", "[[:r x [1]]]"),
              "check FILE", 2, ":2: key x is both a list and a register");
    const char *large = "1000000000000000000000000";
    write_story(
        &(struct story){.ops = {{"txn", "[['append',1,A]]", "_"},
                                {"txn", "[['r',1,_]]", "[['r',1,[B]]]"}}},
        JSON, large, large);
    expect("check FILE", 0, ": strictly serializable");
}
END_TEST

#define LINES(call, ret)                                                       \
    "{\"e\":\"call\",\"id\":1,\"c\":1," call                                   \
    "}\n{\"e\":\"ret\",\"id\":1,\"r\":\"ok\"," ret "}\n"
#define CAS "\"op\":\"cas\",\"k\":\"x\",\"a\":null,\"b\":\"1\""
#define PUT "\"op\":\"put\",\"k\":\"x\",\"v\":\"1\""
#define TXN(old, v)                                                            \
    "\"op\":\"txn\",\"acts\":[{\"k\":\"x\",\"old\":" old ",\"v\":" v "}]"

START_TEST(a_return_must_agree_with_its_call)
{
    static const char *const wrong[] = {
        (LINES(PUT, "\"v\":\"2\"")),
        (LINES(CAS, "\"k\":\"y\"")),
        (LINES(CAS, "\"c\":2")),
        (LINES(CAS, "\"op\":\"get\"")),
        (LINES(CAS, "\"a\":\"2\"")),
        (LINES(CAS, "\"b\":\"2\"")),
        (LINES(TXN("null", "\"1\""), TXN("null", "\"2\""))),
        (LINES(TXN("\"0\"", "\"1\""), TXN("null", "\"1\""))),
        ("{:process 1, :type :invoke, :f :put, :key \"k\", :value \"x\"}\n"
         "{:process 1, :type :ok, :f :put, :key \"k\", :value \"y\"}\n"),
        ("INFO jepsen.util - 0 :invoke :cas [1 2]\nINFO jepsen.util - 0 :fail "
         ":cas [3 2]\n")};
    setup(LINES(CAS, CAS));
    expect("check FILE", 0, "linearizable");
    expect_of(LINES(PUT, PUT), "check FILE", 0, "linearizable");
    expect_of(LINES(PUT, "\"v\":\"\""), "check FILE", 0, "linearizable");
    expect_of(LINES(PUT, "\"v\":\"OK\""), "check FILE", 0, "linearizable");
    expect_of(LINES(PUT, "\"v\":true"), "check FILE", 0, "linearizable");
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        expect_of(wrong[i], "check FILE", 2, ":2: ");
        expect("check FILE", 2, " returns ");
    }
}
END_TEST

// Tests the return as :fail and as :info, in EDN and in history.txt's format.
static void expect_unsuccessful(const char *call, const char *ret, int status,
                                const char *says)
{
    for (int i = 0; i < 4; i++) {
        const char *type = i % 2 == 0 ? "fail" : "info";
        char *text = xasprintf(i < 2 ? "[0 :invoke %s]\n[0 :%s %s]\n"
                                     : "0 :invoke %s\n0 :%s %s\n",
                               call, type, ret);
        expect_of(text, "check FILE", status, says);
        free(text);
    }
}

START_TEST(an_error_is_not_a_contradiction)
{
    static const char *const wrong[][2] = {
        {":write 1", ":write 2"},
        {":enqueue 1.5", ":enqueue 2"},
        {":cas [1 2]", ":cas [3 2]"},
        {":cas [nil 2]", ":cas [nil 3]"},
        {":write [1 2]", ":write [1 3]"},
        {":read [1 nil]", ":read [2 nil]"},
        {":txn [[:w x :a]]", ":txn [[:w x :b]]"},
        {":txn [[:w x 1]]", ":txn [[:r x 1]]"},
        {":txn [[:r x nil]]", ":txn [[:r y nil]]"}};
    static const char *const right[][2] = {
        {":write 1.5", ":write 1.50"},
        {":write 1", ":write nil"},
        {":write :a", ":write :timed-out"},
        {":write \"a\"", ":write \"timed out\""},
        {":write \"a\"", ":write 503"},
        {":write 1", ":write \"503\""},
        {":write 1", ":write {:error 2}"},
        {":read nil", ":read 2"},
        {":cas [1 2]", ":cas 3"},
        {":cas [1 2]", ":cas [:error 503]"},
        {":write [1 2]", ":write [:error 503]"},
        {":write [1 2]", ":write [1 :timed-out]"},
        {":txn [[:w \"1\" 1]]", ":txn [[:w \"1\" nil]]"},
        {":txn [[:w x 1]]", ":txn [[:error y 2]]"},
        {":txn [[:r x nil]]", ":txn [[:r x 1]]"},
        {":txn [[:r x nil] [:w y 1]]", ":txn [[:w y 1]]"}};
    setup("{:process 1 :type :invoke :f :put :key a :value 1}\n"
          "{:process 1 :type :info :f :put :key b}\n");
    expect("check FILE", 2, ":2: it returns with another key");
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
        expect_unsuccessful(wrong[i][0], wrong[i][1], 2, ":2: it returns");
    for (size_t i = 0; i < sizeof right / sizeof right[0]; i++)
        expect_unsuccessful(right[i][0], right[i][1], 3, "has succeeded");
}
END_TEST

START_TEST(a_recorded_put_may_have_a_reply)
{
    struct linear_recording *r = linear_recording_new();
    size_t put = linear_recording_call(r, "c", "put", "k", "1");
    linear_recording_return(r, put, "ok", "OK");
    ck_assert_int_eq(linear_recording_check(r, NULL), 0);
    linear_recording_free(r);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"linear", "equality of values ignores their spelling",
         values_are_equal_whatever_their_spelling, 60},
        {"linear", "a string keeps its quotes only where they matter",
         quotes_are_kept_only_where_they_matter, 0},
        {"linear", "lists are compared item by item", a_list_is_its_items, 0},
        {"linear", "a return must agree with its call",
         a_return_must_agree_with_its_call, 0},
        {"linear", "the library ignores the reply to a put",
         a_recorded_put_may_have_a_reply, 0},
        {"linear", "a :fail or :info may report an error, not a new argument",
         an_error_is_not_a_contradiction, 0},
    };
    return unit_main(argc, argv, "linear values", tests,
                     sizeof tests / sizeof tests[0]);
}
