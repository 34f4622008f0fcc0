#include "grading/staff/bench/etcds.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "grading/staff/bench/bench.pb-c.h"
#include "grading/staff/bench/echo.h"
#include "grading/staff/bench/rafts.h"

static const char *program(void)
{
    static const char *path;
    if (path == NULL)
        path = getenv("BENCH_ETCD");
    if (path == NULL)
        path = bench_find_program("etcd");
    return path != NULL ? path : "";
}

bool etcds_are_installed(void)
{
    return access(program(), X_OK) == 0;
}

// --- Start and stop --------------------------------------------------------

static uint16_t free_port(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bench_check(bind(fd, (struct sockaddr *)&at, size) == 0 &&
                    getsockname(fd, (struct sockaddr *)&at, &size) == 0,
                "a free port");
    close(fd);
    return ntohs(at.sin_port);
}

static void start_member(struct etcds *e, int i, uint16_t peer, const char *all)
{
    char *name = xasprintf("e%d", i);
    char *data = xasprintf("%s/e%d", e->disks, i);
    char *client_url = xasprintf("http://127.0.0.1:%u", e->ports[i]);
    char *peer_url = xasprintf("http://127.0.0.1:%u", peer);
    const char *const argv[] = {program(),  "--name",
                                name,       "--data-dir",
                                data,       "--listen-client-urls",
                                client_url, "--advertise-client-urls",
                                client_url, "--listen-peer-urls",
                                peer_url,   "--initial-advertise-peer-urls",
                                peer_url,   "--initial-cluster",
                                all,        "--log-level",
                                "panic",    NULL};
    const struct process_spec spec = {.argv = argv, .output = "/dev/null"};
    bench_check(process_spawn(&spec, &e->members[i]) == ERR_OK, program());
    free(name);
    free(data);
    free(client_url);
    free(peer_url);
}

// Whether member i responds and is the leader.
static bool leads(const struct etcds *e, int i)
{
    struct grpc *g = grpc_open(e->ports[i]);
    if (g == NULL)
        return false;
    Bench__EtcdStatus request = BENCH__ETCD_STATUS__INIT;
    Bench__EtcdStatusReply *reply = (Bench__EtcdStatusReply *)grpc_call(
        g, "/etcdserverpb.Maintenance/Status", &request.base,
        &bench__etcd_status_reply__descriptor);
    bool found = reply != NULL && reply->header != NULL && reply->leader != 0 &&
                 reply->leader == reply->header->member_id;
    if (reply != NULL)
        bench__etcd_status_reply__free_unpacked(reply, NULL);
    grpc_close(g);
    return found;
}

void etcds_start(struct etcds *e, const char *disks)
{
    uint16_t peers[ETCDS];
    *e = (struct etcds){.disks = rafts_folder(disks)};
    for (int i = 0; i < ETCDS; i++) {
        e->ports[i] = free_port();
        peers[i] = free_port();
    }
    char *all = xasprintf("e0=http://127.0.0.1:%u,e1=http://127.0.0.1:%u,"
                          "e2=http://127.0.0.1:%u",
                          peers[0], peers[1], peers[2]);
    for (int i = 0; i < ETCDS; i++)
        start_member(e, i, peers[i], all);
    free(all);
    int64_t deadline_ms = clock_now_ms() + INT64_C(3) * BENCH_TIMEOUT_MS;
    while (!leads(e, e->leader)) {
        bench_check(clock_now_ms() < deadline_ms, "etcd to have a leader");
        clock_sleep_ms(10);
        e->leader = (e->leader + 1) % ETCDS;
    }
}

void etcds_stop(struct etcds *e)
{
    for (int i = 0; i < ETCDS; i++)
        process_free(e->members[i]);
    bench_remove(e->disks);
    free(e->disks);
}

// --- Calls -----------------------------------------------------------------

struct grpc *etcds_connect(const struct etcds *e)
{
    struct grpc *g = grpc_open(e->ports[e->leader]);
    bench_check(g != NULL, "the leader of etcd");
    return g;
}

static ProtobufCBinaryData key_of(const char *key)
{
    return (ProtobufCBinaryData){strlen(key), (uint8_t *)key};
}

static ProtobufCBinaryData blob(const unsigned char *value)
{
    return (ProtobufCBinaryData){BENCH_BLOB, (uint8_t *)value};
}

void etcds_put(struct grpc *g, const char *key, const unsigned char *value)
{
    Bench__EtcdPut put = BENCH__ETCD_PUT__INIT;
    put.key = key_of(key);
    put.value = blob(value);
    Bench__EtcdPutReply *reply =
        (Bench__EtcdPutReply *)grpc_call(g, "/etcdserverpb.KV/Put", &put.base,
                                         &bench__etcd_put_reply__descriptor);
    bench_check(reply != NULL && reply->header != NULL, "a Put of etcd");
    bench__etcd_put_reply__free_unpacked(reply, NULL);
}

void etcds_swap(struct grpc *g, const struct swap *swap)
{
    Bench__EtcdCompare compares[2];
    Bench__EtcdCompare *compare[2];
    Bench__EtcdPut puts[2];
    Bench__EtcdRequestOp requests[2];
    Bench__EtcdRequestOp *success[2];
    for (int i = 0; i < 2; i++) {
        bench__etcd_compare__init(&compares[i]);
        compares[i].target = BENCH__ETCD_COMPARE__TARGET__VALUE;
        compares[i].key = key_of(swap->keys[i]);
        compares[i].target_union_case = BENCH__ETCD_COMPARE__TARGET_UNION_VALUE;
        compares[i].value = blob(swap->expected);
        compare[i] = &compares[i];
        bench__etcd_put__init(&puts[i]);
        puts[i].key = key_of(swap->keys[i]);
        puts[i].value = blob(swap->value);
        bench__etcd_request_op__init(&requests[i]);
        requests[i].request_case = BENCH__ETCD_REQUEST_OP__REQUEST_PUT;
        requests[i].put = &puts[i];
        success[i] = &requests[i];
    }
    Bench__EtcdTxn txn = BENCH__ETCD_TXN__INIT;
    txn.compare = compare;
    txn.n_compare = swap->expected == NULL ? 0 : 2;
    txn.success = success;
    txn.n_success = 2;
    Bench__EtcdTxnReply *reply =
        (Bench__EtcdTxnReply *)grpc_call(g, "/etcdserverpb.KV/Txn", &txn.base,
                                         &bench__etcd_txn_reply__descriptor);
    bench_check(reply != NULL && reply->succeeded, "a transaction of etcd");
    bench__etcd_txn_reply__free_unpacked(reply, NULL);
}
