#include "lab3-paxos/status.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"
#include "common/runtime/form.h"
#include "lab3-paxos/acceptor.h"
#include "lab3-paxos/api.pb-c.h"
// STAFF BEGIN raft
#include "lab3-paxos/raft/api.pb-c.h"
// STAFF END

// Calls the Status method of this service. The caller releases *answer
// (rpc_answer_release), from which the result is borrowed.
static const ProtobufCMessage *
ask_status(struct node *node, const char *to,
           const ProtobufCServiceDescriptor *service,
           const ProtobufCMessage *request, int64_t timeout_ms,
           struct rpc_answer *answer)
{
    struct rpc_method method = {service, "Status"};
    rpc_call(node, to, &method, request, clock_now_ms() + timeout_ms, answer);
    return answer->reply;
}

static void print_server(const char *name, const Px__ServerStatusReply *r)
{
    if (form_shows((uint64_t)r->next))
        printf("%-12s  slot %" PRId64, name, r->next);
    else
        printf("%-12s  running", name);
    form_print_count(": ", r->applied, "operations");
    form_print_count(", ", r->keys, "keys");
    form_print_count(", ", r->bytes, "bytes");
    form_print_count(", ", r->sessions, "sessions");
    if (form_shows(r->ours))
        printf("\n%-12s  filled %" PRIu64 " slots itself", "", r->ours);
    form_print_count(", ", r->no_ops, "are no-ops");
    form_print_count("; ", r->waiting, "operations wait");
    putchar('\n');
}

// Prints the state of a server's log. False: it did not answer.
static bool print_paxos(struct node *node, const char *name, int64_t timeout_ms)
{
    Px__PaxosStatusRequest request = PX__PAXOS_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    const Px__PaxosStatusReply *r = (const Px__PaxosStatusReply *)ask_status(
        node, name, &px__paxos_inspect__descriptor, &request.base, timeout_ms,
        &answer);
    if (r != NULL) {
        printf("%-12s  instances %" PRId64 " to %" PRId64 ": %" PRIu64
               " in memory, %" PRIu64 " bytes; ballot %" PRIu64 ".%u\n",
               "", r->min, r->max, r->instances, r->bytes,
               ballot_round(r->ballot), ballot_peer(r->ballot));
        printf("%-12s  the first that each needs:", "");
        for (size_t i = 0; i < r->n_peers; i++)
            printf(" %s %" PRId64, r->peers[i]->name, r->peers[i]->min);
        putchar('\n');
    }
    rpc_answer_release(&answer);
    return r != NULL;
}

// STAFF BEGIN raft
// The same for a log by Raft.
static bool print_raft(struct node *node, const char *name, int64_t timeout_ms)
{
    Raft__RaftStatusRequest request = RAFT__RAFT_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    const Raft__RaftStatusReply *r = (const Raft__RaftStatusReply *)ask_status(
        node, name, &raft__raft_inspect__descriptor, &request.base, timeout_ms,
        &answer);
    if (r != NULL) {
        printf("%-12s  term %" PRIu64 ", leader %s; entries %" PRIu64
               " to %" PRIu64 ", %" PRIu64 " committed\n",
               "", r->term, r->leader[0] != '\0' ? r->leader : "unknown",
               r->snapshot_index + 1, r->last_index, r->commit_index);
        printf("%-12s  %" PRIu64 " bytes of entries in memory, %" PRIu64
               " of a snapshot, %" PRIu64 " on disk\n",
               "", r->log_bytes, r->snapshot_bytes, r->disk_bytes);
        if (r->rejoins)
            printf("%-12s  has lost its disk, and does not vote yet\n", "");
    }
    rpc_answer_release(&answer);
    return r != NULL;
}
// STAFF END

bool status_print(struct node *node, const char *name, int64_t timeout_ms)
{
    Px__ServerStatusRequest request = PX__SERVER_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    const Px__ServerStatusReply *r = (const Px__ServerStatusReply *)ask_status(
        node, name, &px__server_inspect__descriptor, &request.base, timeout_ms,
        &answer);
    bool ok = r != NULL;
    if (!ok) {
        printf("%-12s  %s\n", name, rpc_reason_text(answer.reason));
        // STAFF BEGIN raft
    } else if (r->on_raft) {
        print_server(name, r);
        ok = print_raft(node, name, timeout_ms);
        // STAFF END
    } else {
        print_server(name, r);
        ok = print_paxos(node, name, timeout_ms);
    }
    rpc_answer_release(&answer);
    return ok;
}
