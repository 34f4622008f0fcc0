// peers_cluster.c - see peers.h.
#define CLUSTER_NO_PLACES
#include "lab3-paxos/tests/peers.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/audit.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/focus.h"

enum {
    PEERS_MAX = 8,
    VALUES_MAX = 16,
    INSTANCES_MAX = 512,
};

static const char *const names[PEERS_MAX] = {"s1", "s2", "s3", "s4",
                                             "s5", "s6", "s7", "s8"};

struct value {
    unsigned char *data;
    size_t size;
};

// What the test knows of an instance.
struct known {
    struct value values[VALUES_MAX]; // those proposed: one may be decided
    unsigned count;
    const struct value *decided; // one of them
    unsigned first_peer;         // to answer that `decided` is decided
    enum fate at[PEERS_MAX];     // the last answer of each peer
};

struct peers {
    struct cluster *c;
    unsigned count;
    int ticks;                // of the test, for one of the peers
    char list[PEERS_MAX * 4]; // "s1,s2,s3"
    struct known *known;      // by instance
};

// --- Start and end ---------------------------------------------------------

const char *peer_name(unsigned i)
{
    assert(i < PEERS_MAX);
    return names[i];
}

static unsigned number_of(const struct peers *p, const char *name)
{
    for (unsigned i = 0; i < p->count; i++)
        if (strcmp(names[i], name) == 0)
            return i;
    cluster_fail(p->c, "%s is not a peer", name);
}

void peers_start_later(struct peers *p, const char *name)
{
    cluster_start(p->c, name, "paxos-peer --peers %s --tick %d", p->list,
                  cluster_long_tick_ms(p->ticks));
}

// Each answer is compared with the earlier ones.
static void read_back(void *peers)
{
    struct peers *p = peers;
    for (int64_t instance = 0; instance < INSTANCES_MAX; instance++)
        for (unsigned i = 0; i < p->count && p->known[instance].count > 0; i++)
            if (cluster_starts(p->c, names[i]) > 0 && peers_awake(p, names[i]))
                peers_fate(p, names[i], instance);
}

static struct peers *begin(struct cluster *c, unsigned count, const char *later,
                           int ticks)
{
    struct peers *p = xcalloc(1, sizeof *p);
    p->c = c;
    cluster_describe(c, describe_replicas);
    p->count = count;
    p->ticks = ticks;
    p->known = xcalloc(INSTANCES_MAX, sizeof *p->known);
    for (unsigned i = 0; i < count; i++) {
        strcat(p->list, i > 0 ? "," : "");
        strcat(p->list, peer_name(i));
    }
    for (unsigned i = 0; i < count; i++)
        if (strstr(later, names[i]) == NULL)
            peers_start_later(p, names[i]);
    audit_with(c, &(struct auditor){.read_back = read_back, .arg = p});
    return p;
}

struct peers *peers_begin(struct cluster *c, unsigned count)
{
    return begin(c, count, "", 1);
}

struct peers *peers_begin_without(struct cluster *c, unsigned count,
                                  const char *later)
{
    return begin(c, count, later, 1);
}

struct peers *peers_begin_patient(struct cluster *c, unsigned count, int ticks)
{
    return begin(c, count, "", ticks);
}

void peers_end(struct peers *p)
{
    audit_with(p->c, NULL);
    for (size_t i = 0; i < INSTANCES_MAX; i++)
        for (unsigned k = 0; k < p->known[i].count; k++)
            free(p->known[i].values[k].data);
    free(p->known);
    free(p);
}

// --- What is known ---------------------------------------------------------

static struct known *known_of(struct peers *p, int64_t instance)
{
    if (instance < 0 || instance >= INSTANCES_MAX)
        cluster_fail(p->c, "the tests have no instance %" PRId64, instance);
    return &p->known[instance];
}

static const struct value *find_value(const struct known *k, const void *data,
                                      size_t size)
{
    for (unsigned i = 0; i < k->count; i++)
        if (k->values[i].size == size &&
            (size == 0 || memcmp(k->values[i].data, data, size) == 0))
            return &k->values[i];
    return NULL;
}

static void allow(struct peers *p, int64_t instance, const void *data,
                  size_t size)
{
    struct known *k = known_of(p, instance);
    if (find_value(k, data, size) != NULL)
        return;
    if (k->count == VALUES_MAX)
        cluster_fail(p->c, "instance %" PRId64 " has too many values",
                     instance);
    k->values[k->count++] = (struct value){xmemdup(data, size), size};
}

void peers_allow(struct peers *p, int64_t instance, const char *value)
{
    allow(p, instance, value, strlen(value));
}

// The first bytes of a value, for messages: "s1.7" or so, in *text.
static const char *show(const void *data, size_t size, char text[64])
{
    int shown = size > 20 ? 20 : (int)size;
    snprintf(text, 64, "'%.*s'%s (%zu bytes)", shown, (const char *)data,
             size > 20 ? "..." : "", size);
    return text;
}

// A peer has answered that this value is decided.
static void note_decided(struct peers *p, const char *name, int64_t instance,
                         const void *data, size_t size)
{
    struct known *k = known_of(p, instance);
    const struct value *value = find_value(k, data, size);
    char a[64];
    char b[64];
    if (value == NULL)
        cluster_fail_answer(p->c,
                            "%s answers that instance %" PRId64
                            " is decided: %s, which no peer has proposed",
                            name, instance, show(data, size, a));
    if (k->decided == NULL) {
        k->decided = value;
        k->first_peer = number_of(p, name);
    }
    if (k->decided == value)
        return;
    focus_add(focus_now(), FOCUS_NODE, slice_text(names[k->first_peer]));
    cluster_fail_answer(
        p->c,
        "%s answers that instance %" PRId64
        " is decided: %s; another peer, or the same one "
        "earlier, has answered: %s\nthat earlier answer came from %s",
        name, instance, show(data, size, a),
        show(k->decided->data, k->decided->size, b), names[k->first_peer]);
}

static const char *const fates[] = {"pending", "decided", "forgotten"};

// Fates only go on: pending, decided, forgotten.
static void note_fate(struct peers *p, const char *name, int64_t instance,
                      enum fate fate)
{
    enum fate *at = &known_of(p, instance)->at[number_of(p, name)];
    if (fate < *at)
        cluster_fail(p->c,
                     "%s answers that instance %" PRId64
                     " is %s, and has answered earlier that it is %s",
                     name, instance, fates[fate], fates[*at]);
    *at = fate;
}

// --- Asking ----------------------------------------------------------------

bool peers_awake(struct peers *p, const char *name)
{
    return !cluster_has_ended(p->c, name) && !cluster_is_paused(p->c, name);
}

// A crashed peer's connections are closed a moment before it has ended.
static bool has_just_died(struct peers *p, const char *name)
{
    struct cluster_wait wait = cluster_wait_begin(p->c, "", 4, NULL, 0);
    while (!cluster_has_ended(p->c, name) && cluster_wait_not(&wait, false))
        continue;
    return cluster_has_ended(p->c, name);
}

// The reply, or NULL: the peer has crashed.
static const ProtobufCMessage *ask(struct peers *p, const char *name,
                                   const char *method,
                                   const ProtobufCMessage *request,
                                   struct rpc_answer *answer)
{
    struct rpc_method m = {&px__paxos_control__descriptor, method};
    if (cluster_ask(p->c, name, &m, request, answer) != RPC_OK &&
        !has_just_died(p, name))
        cluster_fail_waiting(p->c, "%s does not answer %s: %s", name, method,
                             rpc_reason_text(answer->reason));
    return answer->reply;
}

bool peers_start_bytes(struct peers *p, const char *name, int64_t instance,
                       struct slice value)
{
    allow(p, instance, value.data, value.size);
    cluster_log_slot_call(p->c, instance, "%s: Start(%" PRId64 ", %s)", name,
                          instance, unit_quoted(value));
    Px__StartRequest request = PX__START_REQUEST__INIT;
    request.instance = instance;
    request.value.data = (uint8_t *)value.data;
    request.value.len = value.size;
    struct rpc_answer answer;
    const Px__StartReply *reply =
        (const Px__StartReply *)ask(p, name, "Start", &request.base, &answer);
    bool started = reply != NULL && !reply->forgotten;
    rpc_answer_release(&answer);
    return started;
}

void peers_start_value(struct peers *p, const char *name, int64_t instance,
                       struct slice value)
{
    if (!peers_start_bytes(p, name, instance, value))
        cluster_fail(
            p->c, "%s has forgotten instance %" PRId64 ", and should start it",
            name, instance);
}

// Takes the next name of the list. False: there is none.
static bool next_name(const char **list, char name[16])
{
    *list += strspn(*list, " ");
    size_t size = strcspn(*list, " ");
    snprintf(name, 16, "%.*s", (int)size, *list);
    *list += size;
    return size > 0;
}

void peers_start(struct peers *p, const char *list, int64_t instance,
                 const char *value)
{
    char name[16];
    while (next_name(&list, name))
        peers_start_bytes(p, name, instance, slice_text(value));
}

static enum fate note(struct peers *p, const char *name, int64_t instance,
                      const Px__FateReply *reply)
{
    enum fate fate = reply->fate == PX__FATE_REPLY__FATE__DECIDED ? FATE_DECIDED
                     : reply->fate == PX__FATE_REPLY__FATE__FORGOTTEN
                         ? FATE_FORGOTTEN
                         : FATE_PENDING;
    note_fate(p, name, instance, fate);
    if (fate == FATE_DECIDED)
        note_decided(p, name, instance, reply->value.data, reply->value.len);
    return fate;
}

enum fate peers_fate(struct peers *p, const char *name, int64_t instance)
{
    Px__FateRequest request = PX__FATE_REQUEST__INIT;
    request.instance = instance;
    struct rpc_answer answer;
    const Px__FateReply *reply =
        (const Px__FateReply *)ask(p, name, "Status", &request.base, &answer);
    enum fate fate =
        reply != NULL ? note(p, name, instance, reply) : FATE_PENDING;
    rpc_answer_release(&answer);
    return fate;
}

void peers_expect_fate(struct peers *p, const char *list, int64_t instance,
                       enum fate fate)
{
    char name[16];
    while (next_name(&list, name)) {
        enum fate is = peers_fate(p, name, instance);
        if (is != fate)
            cluster_fail(p->c,
                         "%s answers that instance %" PRId64
                         " is %s; it should be %s",
                         name, instance, fates[is], fates[fate]);
    }
}

static Px__ProposeRequest to_propose(struct peers *p, const char *name,
                                     int64_t instance, const char *value,
                                     int ticks)
{
    allow(p, instance, value, strlen(value));
    cluster_log_slot_call(p->c, instance,
                          "%s: Propose(%" PRId64 ", %s) for %d ticks", name,
                          instance, unit_quoted(slice_text(value)), ticks);
    Px__ProposeRequest request = PX__PROPOSE_REQUEST__INIT;
    request.instance = instance;
    request.value = (ProtobufCBinaryData){strlen(value), (uint8_t *)value};
    request.timeout_ms = (uint32_t)(ticks * cluster_tick_ms());
    return request;
}

// The handler goes on after this has returned.
static void begin_call(struct peers *p, const char *name, const char *method,
                       const ProtobufCMessage *request)
{
    struct rpc_method m = {&px__paxos_control__descriptor, method};
    struct rpc_answer answer;
    cluster_peek(p->c, name, &m, request, &answer);
    rpc_answer_release(&answer);
}

void peers_begin_propose(struct peers *p, const char *name, int64_t instance,
                         const char *value, int ticks)
{
    Px__ProposeRequest request = to_propose(p, name, instance, value, ticks);
    begin_call(p, name, "Propose", &request.base);
}

static enum fate ask_for_fate(struct peers *p, const char *name,
                              const char *method,
                              const ProtobufCMessage *request, int64_t instance)
{
    struct rpc_answer answer;
    const Px__FateReply *reply =
        (const Px__FateReply *)ask(p, name, method, request, &answer);
    bool has_ended =
        reply != NULL && reply->fate != PX__FATE_REPLY__FATE__PENDING;
    enum fate fate = has_ended ? note(p, name, instance, reply) : FATE_PENDING;
    rpc_answer_release(&answer);
    return fate;
}

enum fate peers_propose_fate(struct peers *p, const char *name,
                             int64_t instance, const char *value, int ticks)
{
    Px__ProposeRequest request = to_propose(p, name, instance, value, ticks);
    return ask_for_fate(p, name, "Propose", &request.base, instance);
}

bool peers_propose(struct peers *p, const char *name, int64_t instance,
                   const char *value, int ticks)
{
    return peers_propose_fate(p, name, instance, value, ticks) == FATE_DECIDED;
}

static Px__WaitRequest to_wait(struct peers *p, const char *name,
                               int64_t instance, int ticks)
{
    cluster_log_slot_call(p->c, instance, "%s: Wait(%" PRId64 ") for %d ticks",
                          name, instance, ticks);
    Px__WaitRequest request = PX__WAIT_REQUEST__INIT;
    request.instance = instance;
    request.timeout_ms = (uint32_t)(ticks * cluster_tick_ms());
    return request;
}

void peers_begin_wait(struct peers *p, const char *name, int64_t instance,
                      int ticks)
{
    Px__WaitRequest request = to_wait(p, name, instance, ticks);
    begin_call(p, name, "Wait", &request.base);
}

enum fate peers_wait(struct peers *p, const char *name, int64_t instance,
                     int ticks)
{
    Px__WaitRequest request = to_wait(p, name, instance, ticks);
    return ask_for_fate(p, name, "Wait", &request.base, instance);
}

enum fate peers_wait_for_end(struct peers *p, const char *name,
                             int64_t instance, int ticks)
{
    enum fate fate = peers_wait(p, name, instance, ticks);
    if (fate == FATE_PENDING)
        cluster_fail_waiting(p->c,
                             "paxos_wait for instance %" PRId64
                             " at %s times out; it was given %d ticks",
                             instance, name, ticks);
    return fate;
}

void peers_decide(struct peers *p, const char *name, int64_t instance,
                  const char *value, int ticks)
{
    if (!peers_propose(p, name, instance, value, ticks))
        cluster_fail_waiting(p->c,
                             "not within %d ticks: Propose of '%s' for "
                             "instance %" PRId64 " at %s has a decision",
                             ticks, value, instance, name);
}

void peers_fail_to_decide(struct peers *p, const char *name, int64_t instance,
                          const char *value, int ticks)
{
    if (peers_propose(p, name, instance, value, ticks))
        cluster_fail(p->c,
                     "must not happen: Propose of '%s' for instance %" PRId64
                     " at %s has a decision",
                     value, instance, name);
}

unsigned peers_know(struct peers *p, const char *list, int64_t instance)
{
    unsigned count = 0;
    char name[16];
    while (next_name(&list, name))
        count += peers_fate(p, name, instance) == FATE_DECIDED;
    return count;
}

bool peers_all_know(struct peers *p, const char *list, int64_t instance)
{
    bool all = true;
    char name[16];
    while (next_name(&list, name))
        all = peers_fate(p, name, instance) == FATE_DECIDED && all;
    return all;
}

// Writes the peers' last answers, as in "s1 decided, s2 pending".
static void print_answers(struct peers *p, const char *list, int64_t instance,
                          char *text, size_t size)
{
    FILE *out = fmemopen(text, size, "w");
    char name[16];
    for (const char *comma = ""; next_name(&list, name); comma = ", ")
        fprintf(out, "%s%s %s", comma, name,
                fates[known_of(p, instance)->at[number_of(p, name)]]);
    fclose(out);
}

void peers_await(struct peers *p, const char *list, int64_t instance, int ticks)
{
    struct cluster_wait wait = cluster_wait_begin(p->c, "", ticks, NULL, 0);
    while (!peers_all_know(p, list, instance)) { // ends: when the time is over
        char answers[PEERS_MAX * 16];
        print_answers(p, list, instance, answers, sizeof answers);
        wait = cluster_wait_for(
            wait, " instance %" PRId64 " is decided at %s; Status says %s",
            instance, list, answers);
        cluster_wait_more(&wait);
    }
}

void peers_expect_none(struct peers *p, const char *list, int64_t instance,
                       int ticks)
{
    struct cluster_wait wait = cluster_wait_begin(p->c, "", ticks, NULL, 0);
    do { // ends: when the time is over
        char name[16];
        for (const char *rest = list; next_name(&rest, name);)
            if (peers_fate(p, name, instance) == FATE_DECIDED)
                cluster_fail(p->c,
                             "%s answers that instance %" PRId64
                             " is decided; none of %s can know that yet",
                             name, instance, list);
    } while (cluster_wait_not(&wait, false));
}

void peers_ask(struct peers *p, const char *list, int64_t instance)
{
    char name[16];
    while (next_name(&list, name))
        if (peers_fate(p, name, instance) == FATE_PENDING)
            peers_start(p, name, instance, "what is it?");
}

bool peers_has(const struct peers *p, int64_t instance, const char *value)
{
    const struct value *decided = p->known[instance].decided;
    return decided != NULL && decided->size == strlen(value) &&
           memcmp(decided->data, value, decided->size) == 0;
}

void peers_expect(struct peers *p, int64_t instance, const char *value)
{
    const struct value *decided = known_of(p, instance)->decided;
    char text[64];
    if (decided == NULL)
        cluster_fail(p->c, "no peer knows the value of instance %" PRId64,
                     instance);
    if (!peers_has(p, instance, value))
        cluster_fail(p->c, "instance %" PRId64 " is decided: %s, and not '%s'",
                     instance, show(decided->data, decided->size, text), value);
}

// --- Done, Min, Max --------------------------------------------------------

void peers_done(struct peers *p, const char *list, int64_t instance)
{
    char name[16];
    while (next_name(&list, name)) {
        cluster_log_call(p->c, "%s: Done(%" PRId64 ")", name, instance);
        Px__DoneRequest request = PX__DONE_REQUEST__INIT;
        request.instance = instance;
        struct rpc_answer answer;
        ask(p, name, "Done", &request.base, &answer);
        rpc_answer_release(&answer);
    }
}

static Px__BoundsReply bounds_of(struct peers *p, const char *name)
{
    Px__BoundsRequest request = PX__BOUNDS_REQUEST__INIT;
    struct rpc_answer answer;
    Px__BoundsReply bounds = *(const Px__BoundsReply *)ask(
        p, name, "Bounds", &request.base, &answer);
    rpc_answer_release(&answer);
    return bounds;
}

int64_t peers_min(struct peers *p, const char *name)
{
    return bounds_of(p, name).min;
}

int64_t peers_max(struct peers *p, const char *name)
{
    return bounds_of(p, name).max;
}

Px__PaxosStatusReply peers_status(struct peers *p, const char *name)
{
    struct rpc_method m = {&px__paxos_inspect__descriptor, "Status"};
    Px__PaxosStatusRequest request = PX__PAXOS_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    if (cluster_ask(p->c, name, &m, &request.base, &answer) != RPC_OK)
        cluster_fail_waiting(p->c, "%s does not answer", name);
    Px__PaxosStatusReply status = *(const Px__PaxosStatusReply *)answer.reply;
    rpc_answer_release(&answer);
    status.peers = NULL;
    status.n_peers = 0;
    return status;
}

// --- The probe -------------------------------------------------------------

void probe_begin(struct peers *p)
{
    cluster_start_clerks(p->c, "p1", "--role probe");
}

static const Px__ProbeReply *probe(struct peers *p, const char *method,
                                   const char *to, int64_t instance,
                                   uint64_t ballot, const char *value)
{
    struct rpc_method m = {&px__probe__descriptor, method};
    Px__ProbeRequest request = PX__PROBE_REQUEST__INIT;
    request.to = (char *)to;
    request.instance = (uint64_t)instance;
    request.ballot = ballot;
    request.value = (ProtobufCBinaryData){strlen(value), (uint8_t *)value};
    if (value[0] != '\0')
        peers_allow(p, instance, value);
    client_begin(p->c, "p1", &m, &request.base);
    client_describe(p->c, "p1", "%s of instance %" PRId64 " at %s", method,
                    instance, to);
    const ProtobufCMessage *reply = NULL;
    client_wait(p->c, "p1", SOON);
    client_result(p->c, "p1", &reply);
    return (const Px__ProbeReply *)reply;
}

const Px__ProbeReply *probe_prepare(struct peers *p, const char *to,
                                    int64_t instance, uint64_t ballot)
{
    return probe(p, "Prepare", to, instance, ballot, "");
}

const Px__ProbeReply *probe_accept(struct peers *p, const char *to,
                                   int64_t instance, uint64_t ballot,
                                   const char *value)
{
    return probe(p, "Accept", to, instance, ballot, value);
}

const Px__ProbeReply *probe_decide(struct peers *p, const char *to,
                                   int64_t instance, const char *value)
{
    return probe(p, "Decide", to, instance, 0, value);
}

void probe_expect_value(struct peers *p, const Px__ProbeReply *reply,
                        const char *value)
{
    char text[64];
    if (reply->value.len != strlen(value) ||
        memcmp(reply->value.data, value, reply->value.len) != 0)
        cluster_fail(p->c, "%s: value %s, and not '%s'",
                     client_operation(p->c, "p1"),
                     show(reply->value.data, reply->value.len, text), value);
}

void probe_expect(struct peers *p, const Px__ProbeReply *reply,
                  Px__ProbeReply__Verdict verdict)
{
    static const char *const verdicts[] = {"OK", "REJECTED", "DECIDED",
                                           "FORGOTTEN"};
    if (reply == NULL)
        cluster_fail_waiting(p->c, "%s: no answer; it should be %s",
                             client_operation(p->c, "p1"), verdicts[verdict]);
    if (reply->verdict != verdict)
        cluster_fail(p->c, "%s: %s; it should be %s",
                     client_operation(p->c, "p1"), verdicts[reply->verdict],
                     verdicts[verdict]);
}
