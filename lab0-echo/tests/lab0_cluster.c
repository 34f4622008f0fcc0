#define CLUSTER_NO_PLACES // a failure names the line of the test
#include "lab0-echo/tests/lab0.h"

static const struct cluster_role roles[] = {
    {.name = "server",
     .allows = ALLOW_KILL | ALLOW_PAUSE | ALLOW_RESTART | ALLOW_RESTART_EMPTY |
               ALLOW_LOSS | ALLOW_CUT | ALLOW_SOCKET,
     .serves = true},
    {.name = "clerks", .allows = ALLOW_KILL | ALLOW_PAUSE, .clerks = true},
    {.name = NULL},
};

const struct cluster_lab lab0 = {"lab0", "lab0", roles,
                                 "anything may happen to an echo server"};

const char *last_client;

void begin_with_disk(struct cluster *c)
{
    cluster_start(c, "s1", "server --disk disk/s1");
    cluster_start_clerks(c, "c1 c2", "--server s1");
}

void begin_say(struct cluster *c, const char *client, const char *text,
               uint32_t timeout_ms, bool again)
{
    static const struct rpc_method say = {&echo__clerk__descriptor, "Say"};
    Echo__ClerkSay request = ECHO__CLERK_SAY__INIT;
    request.text = (char *)text;
    request.timeout_ms = timeout_ms;
    request.again = again;
    client_begin(c, client, &say, &request.base);
}

const Echo__ClerkSaid *end_say(struct cluster *c, const char *client)
{
    const ProtobufCMessage *reply = NULL;
    last_client = client;
    if (client_wait(c, client, 2 * SOON) != CLIENT_OK)
        cluster_fail_waiting(c, "the Say of %s does not return", client);
    client_result(c, client, &reply);
    return (const Echo__ClerkSaid *)reply;
}

Echo__StatusReply status_of(struct cluster *c, const char *name)
{
    static const struct rpc_method method = {&echo__inspect__descriptor,
                                             "Status"};
    Echo__StatusRequest request = ECHO__STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    enum rpc_outcome outcome =
        cluster_ask(c, name, &method, &request.base, &answer);
    if (outcome != RPC_OK)
        cluster_fail_waiting(c, "%s does not answer Status: %s", name,
                             rpc_outcome_text(outcome));
    Echo__StatusReply status = *(const Echo__StatusReply *)answer.reply;
    rpc_answer_release(&answer);
    return status;
}
