// What the readers of the formats of others say of bad files.
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/unit.h"
#include "grading/linear/tests/read_dump.h"

struct bad {
    const char *text;
    const char *error;
};

#define COLLECTION                                                             \
    "f:1: a value that is a collection: histories of sets or bank accounts "   \
    "are not supported"

static const struct bad bad_porcupine[] = {
    {"{:process 0, :type :invoke,  :f :get, :key \"1\", :value nil}",
     "f:1: not a line of a Porcupine log"},
    {"{:process 0, :type :invoke, :f :put, :key \"1\", :value nil}",
     "f:1: not a line of a Porcupine log"},
    {"{:process 0, :type :ok, :f :get, :key \"1\", :value nil}",
     "f:1: not a line of a Porcupine log"},
    {"{:process 0, :type :ok, :f :get, :key \"1\", :value \"x\"}",
     "f:1: process 0 returns without a call"},
    {"{:process 0, :type :invoke, :f :get, :key \"1\", :value nil}\n{:process"
     " 0, :type :invoke, :f :get, :key \"1\", :value nil}\n",
     "f:2: process 0 calls while its last call is open"},
    {"{:process 0, :type :invoke, :f :get, :key \"1\", :value nil}\n{:process"
     " 0, :type :ok, :f :put, :key \"1\", :value \"x\"}",
     "f:2: process 0 returns from an operation that it did not call"},
    {"{:process 0, :type :invoke, :f :get, :key \"1\", :value nil}\n{:process"
     " 0, :type :ok, :f :get, :key \"2\", :value \"x\"}",
     "f:2: it returns with another key"},
    {"{:process 0, :type :invoke, :f :get, :key \"1\", :value nil}\n{:process"
     " 0, :type :ok, :f :get, :key \"1\", :value \"x\" }",
     "f:2: not a line of a Porcupine log"},
};

static const struct bad bad_jepsen[] = {
    {"INFO  jepsen.util - 0 :invoke :read", "f:1: not a line of a Jepsen log"},
    {"INFO  jepsen.util - 0 :invoke :read x",
     "f:1: not a line of a Jepsen log"},
    {"INFO  jepsen.util - 0 invoke :read x", "f:1: not a line of a Jepsen log"},
    {"INFO  jepsen.util - 0 :invoke :read nil\n"
     "INFO  jepsen.util -\u00a00 :ok :read 1", // a blank that does not break
     "f:2: not a line of a Jepsen log"},
    {"INFO  jepsen.util - 0 :invoke :txn nil",
     "f:1: a transaction's value must be a list"},
    {"0 :invoke :write 1\nwhat", "f:2: not a line of a Jepsen log"},
    {"0 :invoke :write 1\rwhat\r", "f:2: not a line of a Jepsen log"},
    {"INFO  jepsen.util - 0 :invoke :write nil", "f:1: a write of nil"},
    {"INFO  jepsen.util - 0 :invoke :cas [1]",
     "f:1: the value of a cas is not [old new]"},
    {"INFO  jepsen.util - 0 :invoke :cas 1",
     "f:1: the value of a cas is not [old new]"},
    {"INFO  jepsen.util - 0 :info :write :timed-out",
     "f:1: process 0 returns without a call"},
    {"INFO  jepsen.util - 0 :invoke :write :timed-out",
     "f:1: not a line of a Jepsen log"},
};

static const struct bad bad_edn[] = {
    {"[{:process 0 :type :invoke", "f:1: a collection that does not end"},
    {"[{:process 0 :type :invoke :f :read}", "f:1: the list does not end"},
    {"[{:process 0 :type :invoke :f :read}] x", "f:1: text after the list"},
    {"{:process 0 :type :invoke :f :read ]",
     "f:1: a bracket that closes nothing"},
    {"{:process 0 :type :invoke :f}", "f:1: a key without its value"},
    {"{:process 0 :type :what :f :read}", "f:1: invalid :type: :what"},
    {"{:process 1.5 :type :ok :f :read}", "f:1: invalid :process: 1.5"},
    {"{:process 0 :type :ok :f 1.5}", "f:1: invalid :f: 1.5"},
    {"{:type :invoke :f :read}", "f:1: no process"},
    {"{:process 0 :f :read}", "f:1: no type"},
    {"{:process 0 :type :invoke}", "f:1: no f"},
    {"{:process 0 :process 0 :type :invoke :f :read}",
     "f:1: a key appears twice"},
    {"{:process 0 :type :invoke :f :txn :value [[:inc 1 2]]}",
     "f:1: not supported: inc in a transaction"},
    {"{:process 0 :type :invoke :value [[:append 1 [2]]]}",
     "f:1: the value written is not a simple one"},
    {"{:process 0 :type :invoke :value [[:r 1 nil]]}\n"
     "{:process 0 :type :ok :value [[:r 2 nil]]}",
     "f:2: the return's operations differ from the call's"},
    {"{:process 0 :type :invoke :value [[:r 1 nil]]}\n"
     "{:process 1 :type :invoke :f :read}",
     "f:2: transactions and others in one history"},
    {"{:process 0 :type :invoke :f :transfer :value {:from 0 :to 1}}",
     "f:1: bank accounts are not supported (transfer)"},
    {"{:process 0 :type :invoke :f :what}", "f:1: not supported: what"},
    {"[0 :invoke :acquire nil]\n[1 :invoke :read nil]",
     "f:2: locks and registers in one history"},
    {"[0 :invoke :read nil]\n[1 :invoke :release nil]",
     "f:2: locks and registers in one history"},
    {"[0 :invoke :acquire nil]\n[0 :ok :release nil]",
     "f:2: process 0 returns from an operation that it did not call"},
    {"[0 :invoke :acquire nil]\n[0 :ok :cas [1 2]]",
     "f:2: process 0 returns from an operation that it did not call"},
    {"{:process 0 :type :invoke :f :write}", "f:1: a write of nil"},
    {"[0 :invoke :read nil]\n{:process 0 :type :ok :f :read :val 1}",
     "f:2: the value that it returned is missing"},
    {"[0 :invoke :read nil]\n[0 :ok :read]",
     "f:2: the value that it returned is missing"},
    {"{:process 0 :type :invoke :f :write :value [1 2 3]}", COLLECTION},
    {"{:process 0 :type :invoke :f :cas :value [1 nil]}",
     "f:1: the value of a cas is not [old new]"},
    {"{:process 0 :type :invoke :f :cas :value [1 2 3]}",
     "f:1: the value of a cas is not [old new]"},
    {"{:process 0 :type :invoke :f :read :index 1}\n{:process 0 :type :ok :f "
     ":read :index 1}",
     "f:2: a second event of index 1"},
    {"[0 :invoke]", "f:1: not [process type f value]"},
    {"[0 :invoke :read nil nil]", "f:1: not [process type f value]"},
    {"[0 :ok :read nil]", "f:1: process 0 returns without a call"},
    {"\n\n[0 :invoke :read nil]\n[0 :invoke :read nil]",
     "f:4: process 0 calls while its last call is open"},
    {"#{1}", "f:1: neither a map nor a vector"},
    {"x", "f:1: neither a map nor a vector"},
    {"#_", "f:1: a tag without a value"},
    {"\"x", "f:1: a string that does not end"},
    {"[0 :invoke :write \"\\x\"]", "f:1: an unknown escape sequence"},
    {"[0 :invoke :write 007]", "f:1: a malformed number"},
    {"[0 :invoke :write 1x]", "f:1: a malformed number"},
    {"[0 :invoke :write 0x]", "f:1: a malformed number"},
    {"[0 :invoke :write ##", "f:1: a collection that does not end"},
    {"[0 :invoke :write :]", "f:1: a keyword without a name"},
    {"[0 :invoke :write # ]", "f:1: \"#\" without a tag"},
    {"[0 :invoke :read [[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[["
     "[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]"
     "]]]]]]]]]]]]]]]]",
     "f:1: nested too deeply"},
};

static const struct bad bad_edn_independent[] = {
    {"{:process 0 :type :invoke :f :read :value 1}",
     "f:1: the value is not [key value]"},
};

static const struct bad bad_elle[] = {
    {"[{]", "f:1: the name of a field is missing"},
    {"[{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}",
     "f:1: \",\" or \"]\" is missing"},
    {"[{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}] 1",
     "f:1: text after the array"},
    {"{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"} 1",
     "f:1: not a JSON object"},
    {"{\"process\":0,\"type\":\"invoke\",\"f\":\"append\",\"value\":null}",
     "f:1: a write of nil"},
    {"{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":{}}",
     COLLECTION},
    {"{\"process\":0,\"type\":\"invoke\",\"f\":\"read\",\"f\":\"read\"}",
     "f:1: a field appears twice"},
    {"{\"process\":0,\"type\":\"invoke\",\"f\":\"read\",\"index\":\"x\"}",
     "f:1: invalid \"index\": x"},
    {"{\"process\":0,\"type\":\"invoke\",\"f\":1}", "f:1: invalid \"f\": 1"},
    {"{\"process\":1.5}", "f:1: invalid \"process\": 1.5"},
    {"{\"type\":\"no\"}", "f:1: invalid \"type\": no"},
    {"{}", "f:1: no process, which the format elle needs; the native format "
           "has one object per line, and no array"},
    {"{\"process\":0,\"type\":\"invoke\",\"f\":\"read\",\"value\":\"\\u\"}",
     "f:1: \\u without four hexadecimal digits"},
    {"{\"process\":0,\"type\":\"invoke\",\"f\":\"cas\",\"value\":[1,2,3]}",
     "f:1: the value of a cas is not [old new]"},
};

static void expect(enum linear_format format, bool independent,
                   const struct bad *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct linear_history h;
        linear_history_init(&h);
        struct linear_reading how = {.format = format,
                                     .independent = independent};
        char *error = read_text(rows[i].text, how, &h);
        ck_assert_msg(error != NULL, "row %zu is fine", i);
        ck_assert_msg(strcmp(error, rows[i].error) == 0, "row %zu: %s\nnot %s",
                      i, error, rows[i].error);
        free(error);
        linear_history_release(&h);
    }
}

START_TEST(porcupine)
{
    expect(LINEAR_PORCUPINE, false, bad_porcupine,
           sizeof bad_porcupine / sizeof bad_porcupine[0]);
}
END_TEST

START_TEST(jepsen)
{
    expect(LINEAR_JEPSEN, false, bad_jepsen,
           sizeof bad_jepsen / sizeof bad_jepsen[0]);
}
END_TEST

START_TEST(edn)
{
    expect(LINEAR_EDN, false, bad_edn, sizeof bad_edn / sizeof bad_edn[0]);
}
END_TEST

START_TEST(edn_independent)
{
    expect(LINEAR_EDN, true, bad_edn_independent,
           sizeof bad_edn_independent / sizeof bad_edn_independent[0]);
}
END_TEST

START_TEST(elle)
{
    expect(LINEAR_ELLE, false, bad_elle, sizeof bad_elle / sizeof bad_elle[0]);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"linear", "bad logs of porcupine are told", porcupine, 0},
        {"linear", "bad logs of jepsen are told", jepsen, 0},
        {"linear", "bad EDN is told", edn, 0},
        {"linear", "values without keys are told", edn_independent, 0},
        {"linear", "bad histories of elle are told", elle, 0},
    };
    return unit_main(argc, argv, "linear read bad", tests,
                     sizeof tests / sizeof tests[0]);
}
