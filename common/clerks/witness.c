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

// Removes `name` from a list. False: it was not there.
static bool remove_name(char **names, size_t *count, const char *name)
{
    size_t i = 0;
    while (i < *count && strcmp(names[i], name) != 0)
        i++;
    if (i == *count)
        return false;
    free(names[i]);
    names[i] = names[--*count];
    return true;
}

static void add_name(char ***names, size_t *count, const char *name)
{
    for (size_t i = 0; i < *count; i++)
        if (strcmp((*names)[i], name) == 0)
            return;
    *names = xrealloc(*names, (*count + 1) * sizeof **names);
    (*names)[(*count)++] = xstrdup(name);
}

static void on_call(void *witness, const char *to,
                    const struct rpc_method *method,
                    const struct rpc_answer *answer)
{
    struct witness *w = witness;
    if (method->service == &kv__key_value__descriptor && !is_refusal(answer))
        w->may_have_run = true;
    if (answer->outcome == RPC_OK) {
        remove_name(w->silent, &w->n_silent, to);
        add_name(&w->heard, &w->n_heard, to);
        return;
    }
    // The operation's deadline may leave its last call no time. So one timeout
    // after a reply does not make a peer silent.
    bool was_heard = remove_name(w->heard, &w->n_heard, to);
    bool is_excused = was_heard && answer->reason == RPC_REASON_TIMEOUT;
    if (!is_excused && answer->reason != RPC_REASON_CANCELLED)
        add_name(&w->silent, &w->n_silent, to);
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
    for (size_t i = 0; i < w->n_heard; i++)
        free(w->heard[i]);
    free(w->heard);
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
