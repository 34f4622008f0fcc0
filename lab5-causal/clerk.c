// clerk.c - see clerk.h.
#include "lab5-causal/clerk.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/disk.h"
#include "common/runtime/err.h"
#include "common/runtime/random.h"
#include "lab5-causal/server.h"

// Returns the reply, borrowed from *answer, or NULL if the call failed.
static const Causal__Reply *send_order(struct node *node,
                                       const Causal__Order *order,
                                       struct rpc_answer *answer)
{
    struct rpc_method method = {&causal__store__descriptor,
                                order->put ? "Put" : "Get"};
    rpc_call(node, order->server, &method, &order->request->base,
             clock_now_ms() + order->timeout_ms, answer);
    return (const Causal__Reply *)answer->reply;
}

// --- For the harness -------------------------------------------------------

struct driven {
    Causal__Clerk_Service service; // must be first: it is cast
    struct node *node;
};

static void clerk_send(Causal__Clerk_Service *service,
                       const Causal__Order *order, Causal__Reply_Closure reply,
                       void *call)
{
    struct rpc_answer answer;
    if (send_order(((struct driven *)service)->node, order, &answer) != NULL)
        reply((const Causal__Reply *)answer.reply, call);
    rpc_answer_release(&answer);
}

static ProtobufCService *start_driven(struct node *node, const void *unused)
{
    struct driven *d = xcalloc(1, sizeof *d);
    *d = (struct driven){CAUSAL__CLERK__INIT(clerk_), node};
    return &d->service.base;
}

static void stop_driven(ProtobufCService *service)
{
    free(service);
}

const struct clerks_kind causal_clerks = {start_driven, stop_driven};

// --- For the command line --------------------------------------------------

// The caller frees out->data, also after an error.
static char *load_token(struct disk *d, const char *name,
                        ProtobufCBinaryData *out)
{
    struct buf token;
    buf_init(&token, TOKEN_BYTES_MAX);
    int err = disk_get(d, name, &token);
    *out = (ProtobufCBinaryData){token.size, token.data};
    if (err == ERR_OK || err == ERR_NOT_FOUND)
        return NULL;
    return xasprintf("cannot read the client's %s: %s", name, err_text(err));
}

static char *save_token(struct disk *d, const char *name, ProtobufCBinaryData t)
{
    int err = disk_put(d, name, slice_of(t.data, t.len));
    if (err == ERR_OK)
        return NULL;
    return xasprintf("the request ran, but cannot save the client's %s: %s",
                     name, err_text(err));
}

static char *why_not_done(const Causal__Order *order, const char *path,
                          const struct rpc_answer *answer)
{
    const Causal__Reply *reply = (const Causal__Reply *)answer->reply;
    bool unknown = order->put && answer->outcome == RPC_UNKNOWN;
    if (reply == NULL)
        return xasprintf("%s: %s%s", order->server,
                         rpc_reason_text(answer->reason),
                         unknown ? "; the put may have run" : "");
    if (reply->refusal[0] != '\0')
        return xasprintf("%s refused: %s (this client's tokens are in %s)",
                         order->server, reply->refusal, path);
    if (reply->behind)
        return xasprintf("%s is behind this client's session: try again, or "
                         "use another server (if the store is new, delete %s)",
                         order->server, path);
    return NULL;
}

char *clerk_by_hand(struct node *node, struct disk *tokens, const char *path,
                    Causal__Order order)
{
    Causal__Request request = *order.request;
    order.request = &request;
    char context[32];
    snprintf(context, sizeof context, "context-%016" PRIx64,
             random_hash(request.key, strlen(request.key)));
    char *wrong = load_token(tokens, "session", &request.session);
    if (wrong == NULL && order.put)
        wrong = load_token(tokens, context, &request.context);
    if (wrong == NULL) {
        struct rpc_answer answer;
        const Causal__Reply *reply = send_order(node, &order, &answer);
        wrong = why_not_done(&order, path, &answer);
        if (wrong == NULL)
            wrong = save_token(tokens, "session", reply->session);
        for (size_t i = 0; wrong == NULL && i < reply->n_values; i++)
            if (puts(reply->values[i]) == EOF || fflush(stdout) == EOF)
                wrong = xasprintf("cannot print the values: %s",
                                  err_text(err_from_errno(errno)));
        if (wrong == NULL && !order.put)
            wrong = save_token(tokens, context, reply->context);
        rpc_answer_release(&answer);
    }
    free(request.session.data);
    free(request.context.data);
    return wrong;
}
