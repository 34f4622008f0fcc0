// misuse_test.c - a wrong argument ends the program, with its name. One that is
// only suspicious gets a hint.
#include "common/rpc/misuse.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/rpc/server.h"
#include "common/rpc/tests/misuse.pb-c.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/hint.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/random.h"
#include "common/runtime/self.h"
#include "grading/harness/check/unit.h"

// The arguments of the mistakes, which each test prepares.
static Misuse__Leaf leaf = MISUSE__LEAF__INIT;
static Misuse__List list = MISUSE__LIST__INIT;
static Misuse__Entry entry = MISUSE__ENTRY__INIT;
static Misuse__Leaf *leaves[] = {&leaf};
static Misuse__Entry *entries[] = {&entry};
static char *words_with_null[] = {"one", NULL};
static struct {
    const char *to;
    const char *method;
    const ProtobufCMessage *request;
    int64_t deadline_ms;
    void (*handle)(Misuse__Leaf_Closure reply, void *call);
} ask = {"desk", "Ask", &entry.base, CLOCK_NEVER, NULL};

// Runs `mistake` in a child, which must abort with these words in its cause.
static void expect_abort(void (*mistake)(void), const char *words)
{
    char *cause = mmap(NULL, POSTMORTEM_CAUSE_MAX, PROT_READ | PROT_WRITE,
                       MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ck_assert(cause != MAP_FAILED);
    pid_t child = fork();
    if (child == 0) {
        postmortem_note_to(cause);
        mistake();
        _exit(0);
    }
    int status = 0;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_msg(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT,
                  "no abort for \"%s\"", words);
    ck_assert_msg(strstr(cause, words) != NULL, "expected \"%s\"; got \"%s\"",
                  words, cause);
    munmap(cause, POSTMORTEM_CAUSE_MAX);
}

static struct hint_table hints;

// Runs `call`, which must return, and leave one hint with these words.
static void expect_hint(void (*call)(void), const char *words)
{
    memset(&hints, 0, sizeof hints);
    self_get()->hints = &hints;
    for (volatile int i = 0; i < 2; i++) // one place, also if optimized
        call();
    ck_assert_msg(strstr(hints.all[0].text, words) != NULL,
                  "expected \"%s\"; got \"%s\"", words, hints.all[0].text);
    ck_assert_str_eq(hints.all[1].text, "");
}

// --- Packing ---------------------------------------------------------------

static void measure_list(void)
{
    misuse__list__get_packed_size(&list);
}

static void pack_entry(void)
{
    uint8_t bytes[64];
    misuse__entry__pack(&entry, bytes);
}

static void check_list(void)
{
    misuse_check_message("test", &list.base, NULL);
}

static void free_leaf_as_list(void)
{
    misuse__list__free_unpacked((Misuse__List *)&leaf, NULL);
}

START_TEST(a_oneof_needs_its_case)
{
    entry.leaf = &leaf;
    expect_hint(pack_entry, "Entry.leaf or list or other is set, but the case");
    entry.other = &list;
    entry.what_case = MISUSE__ENTRY__WHAT_LEAF;
    expect_hint(pack_entry, "Entry.leaf has the type Misuse__List; expected "
                            "Misuse__Leaf; does the oneof's case");
    entry.leaf = &leaf;
    entry.large = 7;
    expect_hint(pack_entry, "Entry.small or large is set, but");
    list.entries = entries;
    list.n_entries = 1;
    expect_hint(measure_list, "Entry.small or large is set, but");
}
END_TEST

START_TEST(a_cleared_oneof_is_left_out)
{
    entry.leaf = (Misuse__Leaf *)8; // as if freed: it must not be followed
    entry.what_case = MISUSE__ENTRY__WHAT__NOT_SET;
    uint8_t bytes[1];
    ck_assert_uint_eq(misuse__entry__get_packed_size(&entry), 0);
    ck_assert_uint_eq(misuse__entry__pack(&entry, bytes), 0);
}
END_TEST

START_TEST(a_count_needs_its_array)
{
    list.n_numbers = 2;
    expect_hint(check_list, "List.numbers is NULL, but n_numbers is 2");
    list.n_numbers = 0;
    list.words = words_with_null;
    list.n_words = 2;
    expect_hint(check_list, "List.words[1] is NULL, but n_words is 2");
    list.n_words = 1;
    list.leaves = leaves;
    list.n_leaves = 1;
    leaf.data.len = 3;
    expect_hint(measure_list, "Leaf.data has the len 3, but its data is NULL");
    ck_assert_uint_eq(misuse__leaf__get_packed_size(&leaf), 5);
}
END_TEST

START_TEST(a_message_needs_its_type)
{
    expect_abort(free_leaf_as_list,
                 "misuse__list__free_unpacked: the message has the type "
                 "Misuse__Leaf; expected Misuse__List");
    list.leaves = leaves;
    list.n_leaves = 1;
    memset(&leaf, 0, sizeof leaf);
    expect_abort(measure_list, "List.leaves was not initialized with its");
    memset(&list, 0, sizeof list);
    expect_abort(measure_list, "get_packed_size: the message was not init");
}
END_TEST

START_TEST(unusual_messages_pass)
{
    entry.what_case = MISUSE__ENTRY__WHAT_LEAF; // as from a request without it
    entry.size_case = MISUSE__ENTRY__SIZE_LARGE;
    list.title = NULL;
    list.leaves = leaves;
    leaves[0] = NULL; // beyond the count
    list.entries = entries;
    list.n_entries = 1;
    ck_assert_uint_eq(misuse__list__get_packed_size(&list), 4);
}
END_TEST

// Tags of the fields 1 to 5 and small lengths make many of the inputs valid.
START_TEST(bytes_from_outside_pass)
{
    static const uint8_t alphabet[] = {0,  0,  0,  2,  2,  4,
                                       10, 18, 26, 32, 34, 40};
    struct random random;
    random_init(&random, 1);
    int unpacked = 0;
    for (int round = 0; round < 100000; round++) {
        uint8_t bytes[12];
        size_t size = 2 + 2 * random_below(&random, sizeof bytes / 2);
        for (size_t i = 0; i < size; i++)
            bytes[i] = alphabet[random_below(&random, sizeof alphabet)];
        Misuse__Entry *e = misuse__entry__unpack(NULL, size, bytes);
        if (e != NULL)
            misuse_check_message("test", &e->base, &misuse__entry__descriptor);
        unpacked += e != NULL;
        misuse__entry__free_unpacked(e, NULL);
    }
    ck_assert_int_gt(unpacked, 1000);
}
END_TEST

// --- Calls -----------------------------------------------------------------

static void desk_ask(Misuse__Desk_Service *, const Misuse__Entry *,
                     Misuse__Leaf_Closure reply, void *call)
{
    ask.handle(reply, call);
}

// A node calls its own server.
static void call_desk(void)
{
    Misuse__Desk_Service desk = MISUSE__DESK__INIT(desk_);
    struct node *node = NULL;
    struct rpc_server *server = NULL;
    if (node_open(getenv("TMPDIR"), "desk", false, &node) != ERR_OK ||
        rpc_server_start(node, NULL, (ProtobufCService *[]){&desk.base}, 1,
                         &server) != ERR_OK)
        return;
    struct rpc_method method = {&misuse__desk__descriptor, ask.method};
    struct rpc_answer answer;
    rpc_call(node, ask.to, &method, ask.request, ask.deadline_ms, &answer);
}

static void call_without_a_server(void)
{
    struct node *node = NULL;
    ck_assert_int_eq(node_open(getenv("TMPDIR"), "c1", false, &node), ERR_OK);
    struct rpc_method method = {&misuse__desk__descriptor, ask.method};
    struct rpc_answer answer;
    rpc_call(node, ask.to, &method, ask.request, ask.deadline_ms, &answer);
    ck_assert_int_eq(answer.outcome, RPC_REFUSED);
    node_close(node);
}

START_TEST(a_suspicious_call_goes_on)
{
    ask.deadline_ms = 200; // after a last contact that has never happened
    expect_hint(call_without_a_server,
                "Desk.Ask: the deadline 200 looks like a timeout");
    ask.deadline_ms = clock_now_ms();
    entry.leaf = &leaf;
    expect_hint(call_without_a_server, "other is set, but");
}
END_TEST

START_TEST(a_wrong_call_is_named)
{
    ask.request = &leaf.base;
    expect_abort(call_desk, "Desk.Ask: the message has the type Misuse__Leaf");
    ask.request = NULL;
    expect_abort(call_desk, "Desk.Ask: the message is NULL");
    ask.method = "ask";
    expect_abort(call_desk, "the service Desk has no method \"ask\"");
    ask.to = NULL;
    expect_abort(call_desk, "the name of a peer to call is NULL");
}
END_TEST

static void reply_twice(Misuse__Leaf_Closure reply, void *call)
{
    reply(&leaf, call);
    reply(&leaf, call);
}

static void reply_to_another_pointer(Misuse__Leaf_Closure reply,
                                     [[maybe_unused]] void *call)
{
    reply(&leaf, &list);
}

START_TEST(a_wrong_reply_is_named)
{
    ask.handle = reply_to_another_pointer;
    expect_abort(call_desk, "reply: `call` is not the last parameter");
    ask.handle = reply_twice;
    expect_abort(call_desk, "reply: a second reply to one Desk.Ask");
}
END_TEST

// --- Time ------------------------------------------------------------------

static void take_now_for_a_span(void)
{
    misuse_check_span("measure", clock_now_ms());
}

static void take_a_long_timeout_for_a_deadline(void)
{
    self_get()->begun_ms = 60000;
    misuse_check_deadline("wait", 5000);
}

START_TEST(only_unlikely_times_get_a_hint)
{
    self_get()->hints = &hints;
    const int64_t deadlines[] = {-5, 0, 1, MISUSE_TIMEOUT_MS + 1, CLOCK_NEVER};
    for (size_t i = 0; i < sizeof deadlines / sizeof deadlines[0]; i++)
        misuse_check_deadline("wait", deadlines[i]);
    misuse_check_span("measure", 400);
    ck_assert_uint_eq(hints.calls, 0);
    expect_hint(take_now_for_a_span, "ms looks like a point on the clock");
    expect_hint(take_a_long_timeout_for_a_deadline,
                "5000 looks like a timeout");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"rpc", "a oneof needs its case", a_oneof_needs_its_case, 0},
        {"rpc", "a cleared oneof is left out", a_cleared_oneof_is_left_out, 0},
        {"rpc", "a count needs its array", a_count_needs_its_array, 0},
        {"rpc", "a message needs its type", a_message_needs_its_type, 0},
        {"rpc", "unusual but valid messages are accepted",
         unusual_messages_pass, 0},
        {"rpc", "any message that can be unpacked is accepted",
         bytes_from_outside_pass, 20},
        {"rpc", "a suspicious call goes on", a_suspicious_call_goes_on, 20},
        {"rpc", "a wrong call is named", a_wrong_call_is_named, 20},
        {"rpc", "a wrong reply is named", a_wrong_reply_is_named, 20},
        {"rpc", "only unlikely times get a hint",
         only_unlikely_times_get_a_hint, 0},
    };
    return unit_main(argc, argv, "rpc misuse", tests,
                     sizeof tests / sizeof tests[0]);
}
