#include "common/clerks/kv.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clerks/clerks.h"
#include "common/clerks/witness.h"
#include "common/kv/clerk.pb-c.h"
#include "common/kv/store.h"
#include "common/program/program.h"
#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"

// --- Driven by a test ------------------------------------------------------

struct home {
    const struct kv_clerk_kind *kind;
    const void *arg;
};

struct driven {
    Kv__Clerk_Service service; // first
    const struct kv_clerk_kind *kind;
    struct node *node;
    void *clerk;
};

static void driven_run(Kv__Clerk_Service *service,
                       const Kv__ClerkRequest *request,
                       Kv__ClerkReply_Closure reply, void *call)
{
    struct driven *d = (struct driven *)service;
    Kv__ClerkReply answer = KV__CLERK_REPLY__INIT;
    const Kv__Operation *op = request->operation;
    if (op == NULL || op->kind < KV__KIND__GET ||
        op->kind > (op->client != 0 ? KV__KIND__CLOSE : KV__KIND__APPEND))
        return;
    struct witness witness;
    witness_init(&witness, d->node);
    answer.answer = d->kind->run(
        d->clerk, op, clock_now_ms() + request->timeout_ms, &answer.attempts);
    if (answer.answer != NULL ||
        (request->report_not_run && !witness.may_have_run))
        reply(&answer, call);
    witness_release(&witness);
    kv__answer__free_unpacked(answer.answer, NULL);
}

static ProtobufCService *start_driven(struct node *n, const void *arg)
{
    static const Kv__Clerk_Service init = KV__CLERK__INIT(driven_);
    const struct home *home = arg;
    struct driven *d = xcalloc(1, sizeof *d);
    d->service = init;
    d->node = n;
    d->kind = home->kind;
    d->clerk = home->kind->start(n, home->arg);
    return &d->service.base;
}

static void stop_driven(ProtobufCService *service)
{
    struct driven *d = (struct driven *)service;
    d->kind->stop(d->clerk);
    free(d);
}

int kv_clerks_main(const char *folder, const char *names,
                   const struct kv_clerk_kind *kind, const void *arg)
{
    const struct home home = {kind, arg};
    const struct clerks_kind clerks = {start_driven, stop_driven};
    kv_send_oversized();
    return clerks_main(folder, names, &clerks, &home);
}

// --- By hand ---------------------------------------------------------------

static ProtobufCBinaryData bytes_of(const char *text)
{
    return (ProtobufCBinaryData){.len = strlen(text), .data = (uint8_t *)text};
}

// Reads the words; false if they are invalid.
static bool read_words(const char *const *words, size_t count,
                       Kv__Operation *out)
{
    static const struct {
        const char *word;
        Kv__Kind kind;
        size_t count;
    } kinds[] = {
        {"get", KV__KIND__GET, 2},
        {"put", KV__KIND__PUT, 3},
        {"append", KV__KIND__APPEND, 3},
    };
    *out = (Kv__Operation)KV__OPERATION__INIT;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (count == 0 || strcmp(words[0], kinds[i].word) != 0 ||
            count != kinds[i].count)
            continue;
        out->kind = kinds[i].kind;
        out->key = bytes_of(words[1]);
        if (count > 2)
            out->value = bytes_of(words[2]);
        return true;
    }
    return false;
}

static int print_value(FILE *output, ProtobufCBinaryData value)
{
    if (value.len > 0) // else there is no data either
        fwrite(value.data, 1, value.len, output);
    fputc('\n', output);
    return 0;
}

static int print_answer(FILE *output, const char *program,
                        const Kv__Operation *op, const Kv__Answer *answer,
                        const char *unanswered)
{
    const char *why = unanswered;
    if (answer != NULL) {
        switch (answer->status) {
        case KV__STATUS__OK:
            if (op->kind == KV__KIND__GET || answer->found)
                return print_value(output, answer->value);
            return 0;
        case KV__STATUS__NO_KEY:
            why = "there is no such key";
            break;
        case KV__STATUS__BAD_KEY:
            why = "the key is empty";
            break;
        case KV__STATUS__TOO_LARGE:
            why = op->kind == KV__KIND__PUT && op->value.len <= STORE_VALUE_MAX
                      ? "refused: the store is full"
                      : "refused: the value would exceed 1 MiB, or the store "
                        "is full";
            break;
        case KV__STATUS__SESSION_EXPIRED:
        case KV__STATUS__WRONG_SERVER:
        case KV__STATUS__WRONG_GROUP:
        default:   // from outside
            break; // not final: an earlier attempt may have run
        }
    }
    fprintf(stderr, "%s: %s\n", program, why);
    return EXIT_FAILED;
}

int kv_command(const char *program, struct node *n, const char *const *words,
               size_t count, int64_t timeout_ms,
               const struct kv_clerk_kind *kind, const void *arg)
{
    Kv__Operation op;
    if (!read_words(words, count, &op)) {
        fprintf(stderr,
                "%s: expected get KEY, put KEY VALUE or append KEY VALUE\n",
                program);
        return EXIT_USAGE;
    }
    if (op.key.len == 0) {
        fprintf(stderr, "%s: the key is empty\n", program);
        return EXIT_USAGE;
    }
    if (op.key.len > STORE_KEY_MAX) {
        fprintf(stderr, "%s: the key has %zu bytes; the limit is %d\n", program,
                op.key.len, STORE_KEY_MAX);
        return EXIT_USAGE;
    }
    // Scripts read the value from stdout, so what the clerk prints goes to
    // stderr. glibc lets a program assign to its standard streams.
    FILE *output = stdout;
    stdout = stderr;
    void *clerk = kind->start(n, arg);
    uint32_t attempts = 0;
    struct witness witness;
    witness_init(&witness, n);
    Kv__Answer *answer =
        kind->run(clerk, &op, clock_now_ms() + timeout_ms, &attempts);
    char *unanswered = witness_text(&witness);
    witness_release(&witness);
    int status = print_answer(output, program, &op, answer, unanswered);
    free(unanswered);
    if (answer != NULL)
        kv__answer__free_unpacked(answer, NULL);
    kind->stop(clerk);
    stdout = output;
    return status;
}
