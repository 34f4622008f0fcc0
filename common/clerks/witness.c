#include "common/clerks/witness.h"

#include <stdlib.h>
#include <string.h>

#include "common/clerks/calls.h"
#include "common/rpc/node.h"
#include "common/runtime/alloc.h"

static bool is_refusal(const struct rpc_answer *call)
{
    if (call->outcome != RPC_OK)
        return call->outcome == RPC_REFUSED;
    const Kv__Answer *answer = (const Kv__Answer *)call->reply;
    return !answer->queued && (answer->status == KV__STATUS__WRONG_SERVER ||
                               answer->status == KV__STATUS__WRONG_GROUP);
}

static void on_call(void *witness, const char *to,
                    const struct rpc_method *method,
                    const struct rpc_answer *answer)
{
    struct witness *w = witness;
    if (method->service == &kv__key_value__descriptor && !is_refusal(answer))
        w->may_have_run = true;
    size_t i = 0;
    while (i < w->n_silent && strcmp(w->silent[i], to) != 0)
        i++;
    if (answer->outcome == RPC_OK && i < w->n_silent) {
        free(w->silent[i]);
        w->silent[i] = w->silent[--w->n_silent];
    } else if (answer->outcome != RPC_OK && i == w->n_silent &&
               answer->reason != RPC_REASON_CANCELLED) {
        w->silent = xrealloc(w->silent, (i + 1) * sizeof *w->silent);
        w->silent[w->n_silent++] = xstrdup(to);
    }
}

void witness_init(struct witness *w, struct node *n)
{
    *w = (struct witness){.node = n};
    node_watch(n, on_call, w);
}

void witness_release(struct witness *w)
{
    node_watch(w->node, NULL, NULL);
    for (size_t i = 0; i < w->n_silent; i++)
        free(w->silent[i]);
    free(w->silent);
}

char *witness_explain(const struct node *n, const char *cause,
                      bool may_have_run)
{
    bool was_refused = !may_have_run && node_was_heard(n);
    return xasprintf("%s (%s)",
                     was_refused ? "it did not run and will not run"
                                 : caller_outcome_text(may_have_run),
                     cause);
}

char *witness_text(const struct witness *w)
{
    char *cause = xstrdup(w->n_silent > 0 ? "no answer from"
                                          : "no server completed it in time");
    for (size_t i = 0; i < w->n_silent; i++) {
        char *longer =
            xasprintf("%s%s %s", cause, i > 0 ? "," : "", w->silent[i]);
        free(cause);
        cause = longer;
    }
    char *text = witness_explain(w->node, cause, w->may_have_run);
    free(cause);
    return text;
}
