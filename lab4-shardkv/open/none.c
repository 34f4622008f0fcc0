// none.c - the open form has neither transactions nor snapshots.
//
// These stubs let the full tree link: its commands and masters refer to both.
#include "common/runtime/unsolved.h"
#include "lab4-shardkv/snapshots/snapshots.h"
#include "lab4-shardkv/transactions/clerk.h"
#include "lab4-shardkv/transactions/command.h"

int command_txn(const struct arguments *arguments)
{
    not_implemented("4b transactions in the open variant");
}

ProtobufCService *txn_clerk_start(struct node *n, const void *arg)
{
    not_implemented("4b transactions in the open variant");
}

void txn_clerk_stop(ProtobufCService *clerk)
{
}

struct snapshots master_snapshots(struct master *m)
{
    return (struct snapshots){.state = m};
}
