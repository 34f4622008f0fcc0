// operations.c - operations of a key/value service, one by one.
#define CLUSTER_NO_PLACES
#include "grading/harness/check/expect.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/workload/reruns.h"
#include "grading/workload.h"

#include <stdio.h>
#include <string.h>

enum {
    SHOWN = 60, // bytes of a value in a message
    KEY_SHOWN = 40,
    NAMES_BYTES = 256,
};

// The operation that kv_end has returned last, for failures.
static char ended[160] = "an operation";
static char ended_by[NAMES_BYTES];

// --- Begun, and done -------------------------------------------------------

static ProtobufCBinaryData data_of(struct slice s)
{
    return (ProtobufCBinaryData){.len = s.size, .data = (uint8_t *)s.data};
}

static const char *kind_name(Kv__Kind kind)
{
    switch (kind) {
    case KV__KIND__GET:
        return "Get";
    case KV__KIND__PUT:
        return "Put";
    case KV__KIND__APPEND:
        return "Append";
    case KV__KIND__CLOSE:
    case _KV__KIND_IS_INT_SIZE:
        break;
    }
    return "operation";
}

static void send_operation(struct cluster *c, const char *client, Kv__Kind kind,
                           struct slice key, struct slice value, int ticks,
                           bool claims)
{
    static const struct rpc_method run = {&kv__clerk__descriptor, "Run"};
    Kv__Operation operation = KV__OPERATION__INIT;
    operation.kind = kind;
    operation.key = data_of(key);
    operation.value = data_of(value);
    Kv__ClerkRequest request = KV__CLERK_REQUEST__INIT;
    request.operation = &operation;
    request.timeout_ms =
        (uint32_t)(cluster_ticks_allowed(c, ticks) * cluster_tick_ms());
    request.report_not_run = claims;
    client_begin(c, client, &run, &request.base);
    reruns_note(c, client, &operation);
    int shown = (int)strnlen((const char *)key.data,
                             key.size < KEY_SHOWN ? key.size : KEY_SHOWN);
    if ((size_t)shown == key.size && shown > 0)
        client_describe(c, client, "%s of %.*s", kind_name(kind), shown,
                        (const char *)key.data);
    else
        client_describe(c, client, "%s of a key of %zu bytes ('%.*s...')",
                        kind_name(kind), key.size, shown < 8 ? shown : 8,
                        (const char *)key.data);
}

void kv_begin_bytes(struct cluster *c, const char *client, Kv__Kind kind,
                    struct slice key, struct slice value, int ticks)
{
    send_operation(c, client, kind, key, value, ticks, false);
}

void kv_begin(struct cluster *c, const char *client, Kv__Kind kind,
              const char *key, struct slice value, int ticks)
{
    send_operation(c, client, kind, slice_text(key), value, ticks, false);
}

void kv_begin_claiming(struct cluster *c, const char *client, Kv__Kind kind,
                       const char *key, struct slice value, int ticks)
{
    send_operation(c, client, kind, slice_text(key), value, ticks, true);
}

void kv_begin_get(struct cluster *c, const char *client, const char *key)
{
    kv_begin(c, client, KV__KIND__GET, key, slice_of(NULL, 0), KV_SOON);
}

void kv_begin_put(struct cluster *c, const char *client, const char *key,
                  const char *value)
{
    kv_begin(c, client, KV__KIND__PUT, key, slice_text(value), KV_SOON);
}

void kv_begin_append(struct cluster *c, const char *client, const char *key,
                     const char *value)
{
    kv_begin(c, client, KV__KIND__APPEND, key, slice_text(value), KV_SOON);
}

bool kv_runs(struct cluster *c, const char *client)
{
    return client_result(c, client, NULL) == CLIENT_RUNNING;
}

static const char *status_name(const Kv__Answer *answer)
{
    if (answer == NULL)
        return "unknown";
    const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(
        &kv__status__descriptor, (int)answer->status);
    return value != NULL ? value->name : "?";
}

// NULL: the outcome is not known.
static const Kv__Answer *answer_of(struct cluster *c, const char *client)
{
    const ProtobufCMessage *reply = NULL;
    client_result(c, client, &reply);
    return reply != NULL ? ((const Kv__ClerkReply *)reply)->answer : NULL;
}

bool kv_did_not_run(struct cluster *c, const char *client)
{
    return client_result(c, client, NULL) == CLIENT_OK &&
           answer_of(c, client) == NULL;
}

const Kv__Answer *kv_end(struct cluster *c, const char *client)
{
    if (client_wait(c, client, 2 * KV_SOON) == CLIENT_RUNNING)
        cluster_fail_waiting(c, "%s has not ended within %d ticks",
                             client_operation(c, client),
                             cluster_ticks_allowed(c, 2 * KV_SOON));
    snprintf(ended_by, sizeof ended_by, "%s", client);
    snprintf(ended, sizeof ended, "%s", client_operation(c, client));
    return answer_of(c, client);
}

[[noreturn]] static void fail_ended(struct cluster *c, const char *client)
{
    const Kv__Answer *answer = answer_of(c, client);
    if (answer == NULL)
        cluster_fail(c, "%s must wait, but its clerk gave up",
                     client_operation(c, client));
    cluster_fail(c, "%s should still be waiting, but returned %s",
                 client_operation(c, client), status_name(answer));
}

void kv_expect_waiting(struct cluster *c, const char *clients, int ticks)
{
    struct cluster_wait wait = cluster_wait_begin(c, "", ticks, NULL, 0);
    char names[NAMES_BYTES];
    do {
        snprintf(names, sizeof names, "%s", clients);
        char *rest = names;
        for (char *name = strtok_r(names, " ", &rest); name != NULL;
             name = strtok_r(NULL, " ", &rest))
            if (!kv_runs(c, name))
                fail_ended(c, name);
    } while (cluster_wait_not(&wait, false));
}

// --- Expected --------------------------------------------------------------

const Kv__Answer *kv_expect_status(struct cluster *c, const char *client,
                                   Kv__Status status)
{
    const Kv__Answer *answer = kv_end(c, client);
    if (answer == NULL)
        client_fail_unanswered(c, client);
    if (status == KV__STATUS__OK && answer->status == KV__STATUS__NO_KEY)
        unit_answers_begin(); // a write is lost
    if (answer->status != status)
        cluster_fail(c, "%s: expected %s; got %s", client_operation(c, client),
                     status_name(&(Kv__Answer){.status = status}),
                     status_name(answer));
    return answer;
}

const Kv__Answer *kv_done(struct cluster *c, const char *client)
{
    return kv_expect_status(c, client, KV__STATUS__OK);
}

void kv_put(struct cluster *c, const char *client, const char *key,
            const char *value)
{
    kv_begin_put(c, client, key, value);
    kv_done(c, client);
}

void kv_append(struct cluster *c, const char *client, const char *key,
               const char *value)
{
    kv_begin_append(c, client, key, value);
    kv_done(c, client);
}

void kv_append_after_outage(struct cluster *c, const char *client,
                            const char *key, const char *value, int ticks)
{
    kv_begin(c, client, KV__KIND__APPEND, key, slice_text(value),
             KV_OUTAGE + 2 * KV_SOON);
    never(c, false, KV_OUTAGE);
    cluster_clear(c);
    cluster_heal(c);
    eventually(c, !kv_runs(c, client), ticks,
               "%s is answered, after an outage of %d ticks has ended",
               client_operation(c, client), KV_OUTAGE);
    kv_done(c, client);
}

void kv_put_promptly(struct cluster *c, const char *client, const char *key,
                     int count, int ticks)
{
    struct cluster_wait wait = cluster_wait_begin(
        c, "all Puts are done, one after the other", ticks, NULL, 0);
    for (int i = 0; i < count; i++) {
        kv_begin_put(c, client, key, "prompt");
        while (kv_runs(c, client))
            cluster_wait_more(&wait);
        kv_done(c, client);
    }
}

// Such an answer says nothing about the key.
static bool is_refusal(const Kv__Answer *answer)
{
    return answer->status != KV__STATUS__OK &&
           answer->status != KV__STATUS__NO_KEY;
}

void kv_expect_get_waiting(struct cluster *c, const char *client,
                           const char *value, int ticks)
{
    struct cluster_wait wait = cluster_wait_begin(c, "", ticks, NULL, 0);
    while (kv_runs(c, client) && cluster_wait_not(&wait, false))
        continue;
    const Kv__Answer *answer = kv_runs(c, client) ? NULL : kv_end(c, client);
    if (answer != NULL && !is_refusal(answer))
        kv_expect_answer(c, answer, value);
    kv_expect_waiting(c, client, 0);
}

// Has the report show the write with which the answer's difference begins.
static void accuse_missing(const char *expected, struct slice got)
{
    size_t same = 0;
    while (same < got.size && expected[same] != '\0' &&
           (unsigned char)expected[same] == got.data[same])
        same++;
    const char *missing = expected + same;
    focus_add(focus_now(), FOCUS_MISSING,
              slice_of(missing, strnlen(missing, FOCUS_TEXT_BYTES - 1)));
}

// Returns the value in quotation marks, or the beginning of a long one.
static const char *quoted(struct slice value)
{
    if (value.size <= SHOWN)
        return unit_text("'%.*s'", (int)value.size, (const char *)value.data);
    return unit_text("'%.*s...' (%zu bytes)", SHOWN, (const char *)value.data,
                     value.size);
}

void kv_expect_answer(struct cluster *c, const Kv__Answer *answer,
                      const char *value)
{
    if (answer == NULL)
        client_fail_unanswered(c, ended_by);
    struct slice got = slice_of(answer->value.data, answer->value.len);
    if (value == NULL && answer->found)
        cluster_fail_answer(c, "%s: there should be no value, and there is %s",
                            ended, quoted(got));
    if (value == NULL)
        return;
    if (answer->found && slice_equal(got, slice_text(value)))
        return;
    accuse_missing(value, got);
    if (!answer->found && !is_refusal(answer))
        unit_answers_begin();
    if (!answer->found)
        cluster_fail(c, "%s: the value should be %s, and there is none (%s%s)",
                     ended, quoted(slice_text(value)), status_name(answer),
                     got.size > 0 ? ", but `found` is false" : "");
    char *rerun = reruns_find_in_value(ended_by, slice_text(value), got);
    cluster_fail_answer(c, "%s: the value should be %s, and is %s%s%s", ended,
                        quoted(slice_text(value)), quoted(got),
                        rerun != NULL ? "\n" : "", rerun != NULL ? rerun : "");
}

void kv_expect(struct cluster *c, const char *client, const char *key,
               const char *value)
{
    kv_begin_get(c, client, key);
    kv_expect_answer(c, kv_end(c, client), value);
}
