// states_record.c - writes the nodes' states to a file during a simulated run.
//
// The simulator calls record_node whenever a node may have changed. A node's
// *state* is its reply to the RPC method Status, of each service whose name
// contains "Inspect". record_node calls these methods directly, in a way that
// the run does not notice (sim_peek), and appends each reply that differs from
// the previous one. An entry is the line "TIME_NS NODE PACKAGE SERVICE BYTES",
// and then the packed reply (states.h).
//
// This code runs in the run's own process, where run.c turns it on.
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/rpc/server.h"
#include "common/runtime/random.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/peek.h"
#include "common/runtime/sim/sim.h"
#include "grading/harness/seeds/states.h"

enum {
    STATE_BYTES_MAX = 1 << 16, // a larger state is skipped
    FILE_BYTES_MAX = 32 << 20,
    INCARNATIONS_MAX = 4096, // nodes that start later are skipped
    // If a Status request has a field with this number, setting it to true asks
    // for more details.
    DETAIL_FIELD = 15,
};

static const char *file_path;
static int file_fd = -1;
static ssize_t file_bytes;

// Indexed by process.number. A node gets a new number when it restarts.
static struct {
    uint64_t hashes[RPC_SERVICES_MAX]; // of each service's last state, or 0
    bool has_last_note; // "dead" or "unknown" is written, so no entry follows
} incarnations[INCARNATIONS_MAX];

// Appends one entry. It is not buffered, since a run may crash at any time. A
// file that lacks an entry would show wrong states, so it is removed.
static void write_entry(const struct process *node, const char *package,
                        const char *service, void *bytes, size_t size)
{
    char line[256];
    snprintf(line, sizeof line, "%" PRId64 " %s %.63s %.63s %zu\n",
             sim_now_ns(), node->self.name, package[0] != '\0' ? package : ".",
             service, size);
    struct iovec parts[] = {{line, strlen(line)}, {bytes, size}};
    ssize_t written = writev(file_fd, parts, 2);
    if (written != (ssize_t)(strlen(line) + size))
        unlinkat(AT_FDCWD, file_path, 0);
    file_bytes += written;
}

// One call of a service's Status method.
struct status_call {
    struct process *node;
    ProtobufCService *service;
    unsigned method; // its index in the service
    ProtobufCMessage *request;
    uint64_t *last_hash; // points into `incarnations`
};

// The callback that receives Status's reply.
static void write_if_changed(const ProtobufCMessage *reply, void *status_call)
{
    static uint8_t bytes[STATE_BYTES_MAX];
    const struct status_call *call = status_call;
    if (reply == NULL ||
        protobuf_c_message_get_packed_size(reply) > sizeof bytes)
        return;
    size_t size = protobuf_c_message_pack(reply, bytes);
    uint64_t hash = random_hash(bytes, size) | 1; // 0 means no state yet
    const ProtobufCServiceDescriptor *type = call->service->descriptor;
    if (hash != *call->last_hash)
        write_entry(call->node, type->package, type->short_name, bytes, size);
    *call->last_hash = hash;
}

static void invoke_status(void *status_call)
{
    struct status_call *call = status_call;
    call->service->invoke(call->service, call->method, call->request,
                          write_if_changed, call);
}

// Does nothing unless the service is an Inspect service with a Status method.
static void record_service(struct process *node, ProtobufCService *service,
                           uint64_t *last_hash)
{
    const ProtobufCServiceDescriptor *type = service->descriptor;
    const ProtobufCMethodDescriptor *status =
        protobuf_c_service_descriptor_get_method_by_name(type, "Status");
    if (status == NULL || strstr(type->short_name, "Inspect") == NULL)
        return;
    // Each lab has its own request type, so the request is built from
    // protobuf's wire format: the tag of a boolean field, and its value.
    static const uint8_t packed[] = {DETAIL_FIELD << 3, true};
    ProtobufCMessage *request =
        protobuf_c_message_unpack(status->input, NULL, sizeof packed, packed);
    if (request == NULL)
        return;
    unsigned method = (unsigned)(status - type->methods);
    struct status_call call = {node, service, method, request, last_hash};
    // If the handler would have to wait for a lock, sim_peek abandons the call.
    sim_peek(invoke_status, &call);
    protobuf_c_message_free_unpacked(request, NULL);
}

// Records the state of each of the node's services. A dead node gets the last
// note "dead" instead, and each node gets "unknown" once the file is full.
static void record_node(struct process *node)
{
    if (node->number >= INCARNATIONS_MAX || node->self.name[0] == '\0' ||
        incarnations[node->number].has_last_note)
        return;
    if (!node->alive || file_bytes > FILE_BYTES_MAX) {
        incarnations[node->number].has_last_note = true;
        write_entry(node, "-", node->alive ? "unknown" : "dead", NULL, 0);
        return;
    }
    // `rpc` is the node's RPC endpoint, or NULL until the node opens it.
    const struct node *rpc = node->self.arg;
    // Each node has its own heap. Allocating from it here could change the run,
    // so this switches to the test's heap meanwhile.
    int node_heap = sim_heap_use(HEAP_TEST);
    for (size_t i = 0; rpc != NULL && rpc_control_service(rpc, i) != NULL; i++)
        record_service(node, rpc_control_service(rpc, i),
                       &incarnations[node->number].hashes[i]);
    sim_heap_use(node_heap);
}

void states_record_to(const char *path)
{
    file_path = path;
    file_fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    if (file_fd >= 0)
        sim_on_change = record_node;
}
