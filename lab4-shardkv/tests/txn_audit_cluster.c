#define CLUSTER_NO_PLACES
#include "lab4-shardkv/tests/txn_audit.h"

#include "lab4-shardkv/tests/txn_clients.h"

static struct slice slice_from(ProtobufCBinaryData data)
{
    return slice_of(data.data, data.len);
}

static enum linear_outcome outcome_of_writes(const Txn__Answer *answer)
{
    if (answer == NULL)
        return LINEAR_MAYBE;
    if (answer->status == TXN__STATUS__OK)
        return LINEAR_OK;
    bool has_not_run = answer->status == TXN__STATUS__FAILED ||
                       answer->status == TXN__STATUS__TOO_LARGE ||
                       answer->status == TXN__STATUS__AGAIN;
    return has_not_run ? LINEAR_FAILED : LINEAR_MAYBE;
}

// What operation `i` of `count` has found, or NULL if the answer does not say.
static const Txn__Found *found_by(const Txn__Answer *answer, size_t i,
                                  size_t count)
{
    if (answer == NULL)
        return NULL;
    if (answer->status == TXN__STATUS__OK && answer->n_found == count)
        return answer->found[i];
    bool is_refused =
        answer->status == TXN__STATUS__FAILED && answer->refused == i;
    return is_refused && answer->n_found == 1 ? answer->found[0] : NULL;
}

static struct linear_op access_of(const Txn__Operation *op,
                                  const Txn__Found *found,
                                  enum linear_outcome outcome)
{
    if (found == NULL)
        return (struct linear_op){.kind = LINEAR_PUT,
                                  .outcome = (uint8_t)outcome,
                                  .argument = slice_from(op->value)};
    if (op->writes && outcome == LINEAR_OK)
        return (struct linear_op){.kind = LINEAR_CAS,
                                  .outcome = LINEAR_OK,
                                  .expects_absent = !found->found,
                                  .expected = slice_from(found->value),
                                  .argument = slice_from(op->value)};
    return (struct linear_op){
        .kind = LINEAR_GET,
        .outcome = LINEAR_OK,
        .seen = found->found ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT,
        .result = slice_from(found->value),
    };
}

static void note(const struct observed *txn)
{
    const Txn__ClerkRequest *request = (const Txn__ClerkRequest *)txn->request;
    const Txn__Answer *answer = (const Txn__Answer *)txn->reply;
    for (size_t i = 0; i < request->n_ops; i++) {
        const Txn__Operation *op = request->ops[i];
        const Txn__Found *found = found_by(answer, i, request->n_ops);
        if (op->writes || found != NULL)
            store_audit_note(txn, slice_from(op->key),
                             access_of(op, found, outcome_of_writes(answer)));
    }
}

static void begin_read(struct cluster *c, const char *client, const char *key,
                       int ticks)
{
    txn_begin_for(c, client, &(struct txn_op){.key = key}, 1, ticks);
}

const struct store_client txn_audit_client = {&txn__clerk_request__descriptor,
                                              note, begin_read};
