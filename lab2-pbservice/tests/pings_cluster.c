#define CLUSTER_NO_PLACES // a failure names the line of the test
#include "lab2-pbservice/tests/pings.h"

#include <string.h>

#include "lab2-pbservice/tests/lab2.h"

static struct seen seen_of(const Pb__View *view)
{
    ck_assert_msg(view != NULL, "the view service's reply to Ping has no view");
    struct seen seen = {.number = view->number};
    strncpy(seen.primary, view->primary, sizeof seen.primary - 1);
    strncpy(seen.backup, view->backup, sizeof seen.backup - 1);
    return seen;
}

void begin_ping(struct cluster *c, const char *name, uint64_t number)
{
    static const struct rpc_method method = {&pb__pinger__descriptor, "Ping"};
    Pb__PingRequest request = PB__PING_REQUEST__INIT;
    request.number = number;
    client_begin(c, name, &method, &request.base);
    client_describe(c, name, "ping with number %u", (unsigned)number);
}

// Waits for the view service's reply to the client. NULL: there is no reply.
static const ProtobufCMessage *reply_to(struct cluster *c, const char *name)
{
    const ProtobufCMessage *reply = NULL;
    client_wait(c, name, SOON);
    client_result(c, name, &reply);
    return reply;
}

bool ping_ends(struct cluster *c, const char *name, struct seen *seen)
{
    const Pb__PingReply *reply = (const Pb__PingReply *)reply_to(c, name);
    if (reply == NULL)
        return false;
    *seen = seen_of(reply->view);
    seen->acknowledged = reply->acknowledged;
    return true;
}

struct seen end_ping(struct cluster *c, const char *name)
{
    struct seen seen = {};
    if (!ping_ends(c, name, &seen))
        cluster_fail_waiting(c, "%s: no reply", client_operation(c, name));
    return seen;
}

struct seen get_view(struct cluster *c, const char *name)
{
    static const struct rpc_method method = {&pb__pinger__descriptor, "Get"};
    Pb__GetViewRequest request = PB__GET_VIEW_REQUEST__INIT;
    client_begin(c, name, &method, &request.base);
    const ProtobufCMessage *reply = reply_to(c, name);
    if (reply == NULL)
        cluster_fail_waiting(c, "%s: no reply", client_operation(c, name));
    return seen_of((const Pb__View *)reply);
}

bool is_view(struct seen seen, uint64_t number, const char *primary,
             const char *backup)
{
    return seen.number == number && strcmp(seen.primary, primary) == 0 &&
           strcmp(seen.backup, backup) == 0;
}
