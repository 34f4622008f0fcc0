// Lab 0: each tool of the course once, on the echo service. The same source
// runs with processes and in simulation.
#include <string.h>

#include "common/rpc/faults.h"
#include "grading/cluster.h"
#include "grading/harness/check/expect.h"
#include "lab0-echo/tests/lab0.h"

enum {
    SHORT_MS = 250,  // a call that must use all of its time
    LONG_MS = 20000, // one that must not
    REQUESTS = 60,
};

// --- Calls and their outcomes ----------------------------------------------

static const Echo__ClerkSaid *say(struct cluster *c, const char *client,
                                  const char *text, uint32_t timeout_ms)
{
    begin_say(c, client, text, timeout_ms, false);
    return end_say(c, client);
}

static const Echo__ClerkSaid *say_until_ok(struct cluster *c,
                                           const char *client, const char *text)
{
    begin_say(c, client, text, LONG_MS, true);
    return end_say(c, client);
}

#define expect_total(c, name, wanted)                                          \
    cluster_expect_eq(c, status_of(c, name).total, wanted, "Says run by " name)

static const char *outcome_name(int outcome)
{
    return unit_proto_enum(&echo__clerk_said__outcome__descriptor, outcome);
}

static const char *state_name(int state)
{
    return UNIT_ENUM(state, CLIENT_IDLE, CLIENT_RUNNING, CLIENT_OK,
                     CLIENT_UNKNOWN);
}

static void expect_outcome(const Echo__ClerkSaid *said,
                           Echo__ClerkSaid__Outcome wanted)
{
    expect_enum(outcome_name, said->outcome, wanted,
                "the outcome of the Say of %s", last_client);
}

static void expect_ok(const Echo__ClerkSaid *said, const char *text)
{
    expect_outcome(said, ECHO__CLERK_SAID__OUTCOME__OK);
    expect_text(said->text, text, "the text from the Say of %s", last_client);
}

static void expect_refused(const Echo__ClerkSaid *said)
{
    expect_outcome(said, ECHO__CLERK_SAID__OUTCOME__REFUSED);
}

static void expect_unknown(const Echo__ClerkSaid *said)
{
    expect_outcome(said, ECHO__CLERK_SAID__OUTCOME__UNKNOWN);
}

static void begin(struct cluster *c)
{
    cluster_start(c, "s1", "server");
    cluster_start_clerks(c, "c1 c2", "--server s1");
}

// --- Tests -----------------------------------------------------------------

static void a_call_is_answered(struct cluster *c)
{
    begin(c);
    const Echo__ClerkSaid *said = say(c, "c1", "hello", LONG_MS);
    expect_ok(said, "hello");
    cluster_expect_eq(c, said->executed, 1, "`executed` in the reply to c1");
    expect_ok(say(c, "c2", "", LONG_MS), "");
    expect_total(c, "s1", 2);
}

static void lost_messages_are_retried(struct cluster *c)
{
    begin(c);
    cluster_flags(c, FAULT_FAST_LOSS);
    cluster_inject(c, &(struct cluster_rule){.at = "s1",
                                             .method = "Echo.Say",
                                             .lose_request_percent = 20,
                                             .lose_reply_percent = 40});
    uint32_t attempts = 0;
    for (int i = 0; i < REQUESTS; i++) {
        const Echo__ClerkSaid *said = say_until_ok(c, "c1", "again");
        expect_ok(said, "again");
        attempts += said->attempts;
    }
    // At least once: that is more than once, for some. (Each runs exactly once
    // with probability 0.6: all of them, never.)
    Echo__StatusReply status = status_of(c, "s1");
    cluster_expect_eq(c, status.distinct, REQUESTS, "distinct Says run by s1");
    cluster_expect_ge(c, status.total, REQUESTS + 1, "Says run by s1");
    cluster_expect_ge(c, status.most, 2, "runs of s1's most repeated Say");
    cluster_expect_le(c, status.total, attempts, "Says run by s1");
}

static void a_lost_request_did_not_run(struct cluster *c)
{
    begin(c);
    cluster_inject(c, &(struct cluster_rule){.at = "s1",
                                             .method = "Echo.Say",
                                             .lose_request_percent = 100});
    expect_unknown(say(c, "c1", "lost", SHORT_MS));
    expect_total(c, "s1", 0);
    cluster_clear(c);
    expect_ok(say(c, "c1", "found", LONG_MS), "found");
}

static void a_lost_reply_hides_that_it_ran(struct cluster *c)
{
    begin(c);
    cluster_inject(c, &(struct cluster_rule){.at = "s1",
                                             .from = "c1",
                                             .method = "Echo.Say",
                                             .lose_reply_percent = 100});
    expect_unknown(say(c, "c1", "lost", SHORT_MS));
    expect_total(c, "s1", 1);
    expect_ok(say(c, "c2", "not mine", LONG_MS), "not mine");
}

static void a_late_request_runs_after_its_deadline(struct cluster *c)
{
    begin(c);
    cluster_inject(c, &(struct cluster_rule){.at = "s1",
                                             .method = "Echo.Say",
                                             .late_percent = 100,
                                             .late_ticks = 20});
    expect_unknown(say(c, "c1", "late", SHORT_MS));
    expect_total(c, "s1", 0);
    eventually(c, status_of(c, "s1").total == 1, SOON,
               "s1 has executed one request");
}

static void a_paused_server_answers_when_it_resumes(struct cluster *c)
{
    begin(c);
    cluster_pause(c, "s1");
    expect_unknown(say(c, "c1", "are you there?", SHORT_MS));
    begin_say(c, "c2", "still waiting", LONG_MS, false);
    never(c, client_result(c, "c2", NULL) != CLIENT_RUNNING, 4,
          "the paused s1 answers c2");
    cluster_resume(c, "s1");
    expect_ok(end_say(c, "c2"), "still waiting");
    // The one that was given up has run as well.
    eventually(c, status_of(c, "s1").total == 2, SOON,
               "s1 has executed two requests");
}

static void a_dead_server_refuses(struct cluster *c)
{
    begin(c);
    expect_ok(say(c, "c1", "hello", LONG_MS), "hello");
    cluster_kill(c, "s1");
    expect_refused(say(c, "c1", "hello?", LONG_MS));
    cluster_restart(c, "s1", DISK_LOST);
    expect_ok(say(c, "c1", "back", LONG_MS), "back");
}

static void crash_before_the_reply(struct cluster *c, enum cluster_disk disk,
                                   uint64_t remembered)
{
    begin_with_disk(c);
    expect_ok(say(c, "c1", "one", LONG_MS), "one");
    cluster_crash_at(c, "s1", CRASH_BEFORE_REPLY, "Echo.Say", 1);
    expect_unknown(say(c, "c1", "two", LONG_MS));
    cluster_expect_crash(c, "s1", SOON);
    cluster_restart(c, "s1", disk);
    expect_total(c, "s1", remembered);
    const Echo__ClerkSaid *said = say(c, "c1", "three", LONG_MS);
    expect_ok(said, "three");
    cluster_expect_eq(c, said->total, remembered + 1, "`total` in s1's reply");
}

static void a_disk_survives_its_server(struct cluster *c)
{
    crash_before_the_reply(c, DISK_KEPT, 2);
}

static void a_server_without_its_disk_forgets(struct cluster *c)
{
    crash_before_the_reply(c, DISK_LOST, 0);
}

static void a_crash_before_a_put_loses_its_value(struct cluster *c)
{
    begin_with_disk(c);
    expect_ok(say(c, "c1", "one", LONG_MS), "one");
    cluster_crash_at(c, "s1", CRASH_BEFORE_PUT, "total", 1);
    expect_unknown(say(c, "c1", "two", LONG_MS));
    cluster_expect_crash(c, "s1", SOON);
    cluster_restart(c, "s1", DISK_KEPT);
    expect_total(c, "s1", 1);
}

static void a_held_reply_comes_after_its_release(struct cluster *c)
{
    begin(c);
    cluster_hold_at(c, "s1", CRASH_BEFORE_REPLY, "Echo.Say", 1);
    begin_say(c, "c1", "held", LONG_MS, false);
    eventually(c, cluster_is_held(c, "s1"), SOON,
               "s1 comes to the point where the test holds it");
    expect_total(c, "s1", 1); // it has run
    expect_ok(say(c, "c2", "passes", LONG_MS), "passes");
    expect_enum(state_name, client_result(c, "c1", NULL), CLIENT_RUNNING,
                "before s1 replies, the Say of c1");
    cluster_release(c, "s1");
    expect_ok(end_say(c, "c1"), "held");
}

static void a_silent_partition_leaves_it_unknown(struct cluster *c)
{
    begin(c);
    cluster_partition(c, "c1", "s1", CUT_SILENT);
    expect_unknown(say(c, "c1", "cut off", SHORT_MS));
    expect_ok(say(c, "c2", "not cut off", LONG_MS), "not cut off");
    expect_total(c, "s1", 1);
    cluster_heal(c);
    expect_ok(say(c, "c1", "healed", LONG_MS), "healed");
}

static void a_refusing_partition_refuses(struct cluster *c)
{
    begin(c);
    cluster_cut(c, "c1", "s1", CUT_REFUSE);
    expect_refused(say(c, "c1", "cut off", LONG_MS));
    expect_ok(say(c, "c2", "not cut off", LONG_MS), "not cut off");
    cluster_heal(c);
    expect_ok(say(c, "c1", "healed", LONG_MS), "healed");
}

static void a_partition_can_be_one_way(struct cluster *c)
{
    begin(c);
    cluster_cut(c, "s1", "c1", CUT_SILENT); // the server makes no calls
    expect_ok(say(c, "c1", "hello", LONG_MS), "hello");
    cluster_cut(c, "c1", "s1", CUT_SILENT);
    expect_unknown(say(c, "c1", "hello?", SHORT_MS));
}

static void a_deleted_socket_refuses(struct cluster *c)
{
    begin(c);
    expect_ok(say(c, "c1", "found", LONG_MS), "found");
    cluster_delete_socket(c, "s1");
    expect_refused(say(c, "c1", "gone", LONG_MS));
    expect_total(c, "s1", 1); // it lives
}

static void a_hidden_socket_refuses_until_shown(struct cluster *c)
{
    begin(c);
    cluster_hide_socket(c, "s1");
    expect_refused(say(c, "c1", "hidden", LONG_MS));
    cluster_show_socket(c, "s1");
    expect_ok(say(c, "c1", "shown", LONG_MS), "shown");
}

static void a_renamed_socket_is_found_there(struct cluster *c)
{
    begin(c);
    cluster_start_clerks(c, "c3", "--server s2");
    expect_refused(say(c, "c3", "no s2 yet", LONG_MS));
    cluster_rename_socket(c, "s1", "s2");
    expect_ok(say(c, "c3", "s1 is", LONG_MS), "s1 is");
    expect_refused(say(c, "c1", "no s1 now", LONG_MS));
}

static void a_call_goes_to_the_named_server(struct cluster *c)
{
    begin(c);
    cluster_start(c, "s2", "server");
    cluster_start_clerks(c, "c3", "--server s2");
    expect_ok(say(c, "c3", "to s2", LONG_MS), "to s2");
    expect_total(c, "s1", 0);
    expect_total(c, "s2", 1);
}

static void a_dead_server_may_be_silent(struct cluster *c)
{
    begin(c);
    cluster_flags(c, FAULT_NO_REFUSED);
    cluster_kill(c, "s1");
    expect_unknown(say(c, "c1", "dead", SHORT_MS));
}

static void a_call_is_one_request(struct cluster *c)
{
    begin(c);
    for (int i = 0; i < 10; i++)
        expect_ok(say(c, "c1", "count me", LONG_MS), "count me");
    struct cluster_count sent = cluster_sent(c, "c1", "s1", "Echo.Say");
    cluster_expect_eq(c, sent.calls, 10, "Say calls from c1 to s1");
    cluster_expect_le(c, sent.bytes, 10 * 200 - 1, "bytes of c1's Say calls");
    cluster_expect_eq(c, cluster_ran(c, "c1", "s1", "Echo.Say"), 10,
                      "Say handlers that s1 ran for c1");
    cluster_expect_eq(c, cluster_sent(c, NULL, NULL, NULL).calls, 10,
                      "calls of all nodes");
}

static void a_dead_client_leaves_it_unknown(struct cluster *c)
{
    begin(c);
    cluster_hold_at(c, "s1", CRASH_BEFORE_HANDLER, "Echo.Say", 1);
    begin_say(c, "c1", "last words", LONG_MS, false);
    eventually(c, cluster_is_held(c, "s1"), SOON,
               "s1 comes to the point where the test holds it");
    cluster_kill(c, "c1");
    expect_enum(state_name, client_wait(c, "c1", SOON), CLIENT_UNKNOWN,
                "after c1 was killed, its Say");
    cluster_release(c, "s1");
    eventually(c, status_of(c, "s1").total == 1, SOON,
               "s1 has executed one request");
}

// --- The registry ----------------------------------------------------------

#define NODES "s1 s2 c1 c2 c3"
#define SAFETY(name, section, run, claim)                                      \
    CLUSTER_TEST("0", 30, NODES, section, 0, GRADED_SAFETY, name, run, claim)

static const struct cluster_test tests[] = {
    SAFETY("a call is answered", "1", a_call_is_answered,
           "A successful call runs once, and its reply comes back."),
    SAFETY("lost messages are retried", "3", lost_messages_are_retried,
           "A client that retries gets its reply, and some requests run "
           "more than once."),
    SAFETY("a lost request did not run", "3", a_lost_request_did_not_run,
           "When a request is lost the caller learns UNKNOWN, and it did "
           "not run."),
    SAFETY("a lost reply hides that it ran", "3",
           a_lost_reply_hides_that_it_ran,
           "When a reply is lost the caller learns UNKNOWN, though it ran."),
    SAFETY("a late request runs after its deadline", "3",
           a_late_request_runs_after_its_deadline,
           "A request may run after its caller has given up."),
    SAFETY("a paused server answers when it resumes", "2",
           a_paused_server_answers_when_it_resumes,
           "A paused server is not dead: it executes its requests when it "
           "resumes."),
    SAFETY("a dead server refuses", "2", a_dead_server_refuses,
           "A call to a dead server is refused at once and did not run."),
    SAFETY("a disk survives its server", "2", a_disk_survives_its_server,
           "What is on disk survives a crash and a restart."),
    SAFETY("a server without its disk forgets", "2",
           a_server_without_its_disk_forgets,
           "A server that restarts without its disk knows nothing."),
    SAFETY("a crash before a put loses its value", "2",
           a_crash_before_a_put_loses_its_value,
           "What was not yet on disk is lost in a crash."),
    SAFETY("a held reply comes after its release", "4",
           a_held_reply_comes_after_its_release,
           "A thread can be held at a point while other threads go on."),
    SAFETY("a silent partition leaves it unknown", "3",
           a_silent_partition_leaves_it_unknown,
           "Nothing passes a silent partition, not even a refusal."),
    SAFETY("a refusing partition refuses", "3", a_refusing_partition_refuses,
           "A refusing partition is reported at once."),
    SAFETY("a partition can be one way", "3", a_partition_can_be_one_way,
           "In a one-way partition calls in the other direction work."),
    SAFETY("a deleted socket refuses", "2", a_deleted_socket_refuses,
           "A server whose socket is deleted lives, but no client finds it."),
    SAFETY("a hidden socket refuses until shown", "2",
           a_hidden_socket_refuses_until_shown,
           "A socket that is renamed back is found again."),
    SAFETY("a renamed socket is found there", "2",
           a_renamed_socket_is_found_there,
           "A server is found under the name that its socket has."),
    SAFETY("a call goes to the named server", "1",
           a_call_goes_to_the_named_server,
           "A call goes to the server that it names."),
    SAFETY("a dead server may be silent", "3", a_dead_server_may_be_silent,
           "With the flag `no refused` a dead server looks like a silent one."),
    SAFETY("a dead client leaves it unknown", "4",
           a_dead_client_leaves_it_unknown,
           "When a client dies, the outcome of its last call is unknown."),
    CLUSTER_TEST("0", 30, NODES, "4", 0, GRADED_LIMIT, "a call is one request",
                 a_call_is_one_request,
                 "A call sends one request and no more."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab0", &lab0, tests,
                        sizeof tests / sizeof tests[0]);
}
