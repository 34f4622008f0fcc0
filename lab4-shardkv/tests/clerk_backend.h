// clerk_backend.h - a network and a clock on which a clerk never waits.
//
// This file *defines* all functions of rpc.h and clock.h, so the linker takes
// them instead of the library's. Only the file with main() may include it: in a
// helper, they would replace those of the other test programs too. Calls go to
// clerk_peers.c, and time passes only when the clerk sleeps or waits for a
// call.
#ifndef LAB4_TESTS_CLERK_BACKEND_H
#define LAB4_TESTS_CLERK_BACKEND_H

#include <errno.h>
#include <time.h>
#include <unistd.h>

#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/tests/clerk_peers.h"

// --- The network -------------------------------------------------------------

enum rpc_outcome rpc_call(struct node *n, const char *to,
                          const struct rpc_method *method,
                          const ProtobufCMessage *request, int64_t deadline_ms,
                          struct rpc_answer *answer)
{
    *answer = clerk_peers_answer(to, request, deadline_ms);
    return answer->outcome;
}

size_t rpc_gather(struct node *n, const char *const *to, size_t count,
                  const struct rpc_method *method,
                  const ProtobufCMessage *request, int64_t deadline_ms,
                  bool (*each)(void *arg, size_t i, struct rpc_answer *answer),
                  void *arg)
{
    for (size_t i = 0; i < count; i++) {
        struct rpc_answer next =
            clerk_peers_answer(to[i], request, deadline_ms);
        bool wants_more = each(arg, i, &next);
        rpc_answer_release(&next);
        if (!wants_more)
            return i + 1;
    }
    return count;
}

void rpc_answer_release(struct rpc_answer *answer)
{
    if (answer->reply != NULL)
        protobuf_c_message_free_unpacked(answer->reply, NULL);
    answer->reply = NULL;
}

const char *rpc_outcome_text(enum rpc_outcome outcome)
{
    return outcome == RPC_OK ? "ok" : "failed";
}

const char *rpc_reason_text(enum rpc_reason reason)
{
    return "by the test's script";
}

// --- The clock ---------------------------------------------------------------

static int64_t backend_now_ms = 1000 * 1000;

int64_t clock_now_ms(void)
{
    return backend_now_ms;
}

int64_t clock_now_ns(void)
{
    return backend_now_ms * 1000 * 1000;
}

int64_t clock_system_ms(void)
{
    return CLOCK_TEST_EPOCH_MS + backend_now_ms;
}

void clock_sleep_until_ms(int64_t deadline_ms)
{
    if (deadline_ms > backend_now_ms)
        backend_now_ms = deadline_ms;
}

void clock_sleep_ms(int64_t timeout_ms)
{
    clock_sleep_until_ms(backend_now_ms + timeout_ms);
}

// A clerk may also pause with the C library, as it may in the simulation. The
// harness, which runs while no clerk exists, must really sleep.
// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
int nanosleep(const struct timespec *span, struct timespec *rest)
{
    if (clerk_peers_are_running()) {
        clock_sleep_ms(span->tv_sec * 1000 + span->tv_nsec / 1000000 + 1);
        return 0;
    }
    errno = clock_nanosleep(CLOCK_MONOTONIC, 0, span, rest);
    return errno == 0 ? 0 : -1;
}

int usleep(useconds_t span_us)
{
    long us = span_us;
    return nanosleep(&(struct timespec){us / 1000000, us % 1000000 * 1000},
                     NULL);
}

unsigned sleep(unsigned span_s)
{
    return nanosleep(&(struct timespec){.tv_sec = span_s}, NULL) == 0 ? 0 : 1;
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

#endif
