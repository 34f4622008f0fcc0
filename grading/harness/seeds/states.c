#include "grading/harness/seeds/states.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/rpc/server.h"
#include "common/runtime/alloc.h"
#include "common/runtime/folder.h"
#include "common/runtime/random.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/peek.h"
#include "common/runtime/sim/sim.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/seeds/seeds.h"

enum {
    STATE_BYTES = 1 << 16,
    FILE_BYTES = 32 << 20,
    INCARNATIONS_MAX = 4096,
    QUICK_S = 10,
};

// --- In the run -------------------------------------------------------------

static int fd = -1;
static ssize_t written;
static struct {
    uint64_t hashes[RPC_SERVICES_MAX]; // of each service's last record
    bool is_over;                      // a final note was written
} incarnations[INCARNATIONS_MAX];

// Unbuffered, since a run may end at any time.
static void put(const struct process *p, const char *package,
                const char *service, void *bytes, size_t size)
{
    char line[256];
    snprintf(line, sizeof line, "%" PRId64 " %s %.63s %.63s %zu\n",
             sim_now_ns(), p->self.name, package[0] != '\0' ? package : ".",
             service, size);
    written +=
        writev(fd, (struct iovec[]){{line, strlen(line)}, {bytes, size}}, 2);
}

struct reading {
    struct process *node;
    ProtobufCService *service;
    unsigned method;
    ProtobufCMessage *request;
    uint64_t *hash;
};

static void take_reply(const ProtobufCMessage *reply, void *reading)
{
    static uint8_t bytes[STATE_BYTES];
    const struct reading *r = reading;
    if (reply == NULL ||
        protobuf_c_message_get_packed_size(reply) > sizeof bytes)
        return;
    size_t size = protobuf_c_message_pack(reply, bytes);
    uint64_t hash = random_hash(bytes, size) | 1; // 0: there is no record yet
    const ProtobufCServiceDescriptor *type = r->service->descriptor;
    if (hash != *r->hash)
        put(r->node, type->package, type->short_name, bytes, size);
    *r->hash = hash;
}

static void call_status(void *reading)
{
    struct reading *r = reading;
    r->service->invoke(r->service, r->method, r->request, take_reply, r);
}

static void read_service(struct reading r)
{
    static const uint8_t detail[] = {15 << 3, true};
    const ProtobufCServiceDescriptor *type = r.service->descriptor;
    const ProtobufCMethodDescriptor *status =
        protobuf_c_service_descriptor_get_method_by_name(type, "Status");
    if (status == NULL || strstr(type->short_name, "Inspect") == NULL)
        return;
    r.method = (unsigned)(status - type->methods);
    r.request =
        protobuf_c_message_unpack(status->input, NULL, sizeof detail, detail);
    if (r.request == NULL)
        return;
    sim_peek(call_status, &r);
    protobuf_c_message_free_unpacked(r.request, NULL);
}

static void read_node(struct process *p)
{
    if (p->number >= INCARNATIONS_MAX || incarnations[p->number].is_over ||
        p->self.name[0] == '\0')
        return;
    if (!p->alive || written > FILE_BYTES) {
        incarnations[p->number].is_over = true;
        put(p, "-", p->alive ? "unknown" : "dead", NULL, 0);
        return;
    }
    const struct node *n = p->self.arg;
    int heap = sim_heap_use(HEAP_TEST); // keeps the node's heap unchanged
    for (size_t i = 0; n != NULL && rpc_control_service(n, i) != NULL; i++)
        read_service(
            (struct reading){.node = p,
                             .service = rpc_control_service(n, i),
                             .hash = &incarnations[p->number].hashes[i]});
    sim_heap_use(heap);
}

void states_record_to(const char *path)
{
    fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    if (fd >= 0)
        sim_on_change = read_node;
}

// --- Starting the second run ------------------------------------------------

// Runs the seed again without changing sim_record(). Returns the run's hash.
static uint64_t repeat(struct seeds s, uint64_t seed, const char *states)
{
    struct sim_record *last = sim_record();
    struct trial t;
    s.states = states;
    s.nodes = NULL;
    s.record = sim_record_new();
    sim_record_use(s.record);
    seeds_run(&s, seed, &t, NULL, NULL);
    uint64_t hash = s.record->hash;
    trial_release(&t);
    sim_record_use(last);
    sim_record_free(s.record);
    return hash;
}

// The second run that states_begin has started.
static struct {
    char *path;  // its states file; NULL: no such run
    int pipe[2]; // for its hash
} early;

void states_begin(const struct seeds *s, uint64_t seed, const char *base)
{
    if (pipe2(early.pipe, O_CLOEXEC) != 0)
        return;
    folder_make(base); // may already exist
    early.path = xasprintf("%s/.states-%d", base, (int)getpid());
    fflush(NULL);
    if (fork() == 0) {
        uint64_t hash = repeat(*s, seed, early.path);
        _exit(write(early.pipe[1], &hash, sizeof hash) < 0);
    }
    close(early.pipe[1]);
    pid_t first = fork();
    if (first == 0)
        return;
    int status = 0;
    bool exited =
        first > 0 && waitpid(first, &status, 0) == first && WIFEXITED(status);
    wait(NULL);
    remove(early.path);
    _exit(exited ? WEXITSTATUS(status) : 1);
}

static void add_if_same(const struct seeds *s, uint64_t seed,
                        const char *folder, uint64_t hash)
{
    char *path = xasprintf("%s/log/.states", folder);
    uint64_t second = 0;
    if (early.path == NULL ||
        read(early.pipe[0], &second, sizeof second) <= 0 ||
        rename(early.path, path) != 0)
        second = repeat(*s, seed, path);
    if (second != hash && remove(path) == 0)
        fputs("the page has no states: a Status handler crashes or changes its "
              "node, or the run does not repeat\n",
              stderr);
    free(path);
}

void states_add(const struct seeds *s, uint64_t seed, const char *folder)
{
    add_if_same(s, seed, folder, s->record->hash);
}

bool states_are_wanted(const struct trial *t)
{
    return setting("SIM_STATES") != NULL && t->verdict == VERDICT_FAIL &&
           t->seconds < QUICK_S;
}

void states_add_to_test(const struct graded_test *test, const struct trial *t,
                        uint64_t seed, const char *folder)
{
    char *nodes = xasprintf("%s/cnt", folder);
    struct seeds s = {.suite = "",
                      .test = test,
                      .tmp = xstrdup(folder),
                      .time_scale = setting_number("LAB_TIME_SCALE", 1),
                      .fork = true};
    *strrchr(s.tmp, '/') = '\0';
    if (states_are_wanted(t) && test->run != NULL && test->faults == 0 &&
        access(nodes, F_OK) == 0)
        add_if_same(&s, seed, folder, repeat(s, seed, NULL));
    free(s.tmp);
    free(nodes);
}
