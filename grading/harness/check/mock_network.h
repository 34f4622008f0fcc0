// mock_network.h - a network and a clock on which a clerk never waits.
//
// This file *defines* all functions of rpc.h and clock.h, so the linker takes
// them instead of the library's. Only the file with main() may include it: in a
// helper, they would replace those of the other test programs too.
//
// The test answers each call itself. Time passes only when the clerk sleeps, or
// when the test calls mock_network_time_out.
#ifndef GRADING_CHECK_MOCK_NETWORK_H
#define GRADING_CHECK_MOCK_NETWORK_H

#include <errno.h>
#include <sched.h>
#include <time.h>
#include <unistd.h>

#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"

struct mock_network {
    // Returns the outcome of one call. The caller frees the reply.
    struct rpc_answer (*answer)(const char *to, const ProtobufCMessage *request,
                                int64_t deadline_ms);
    // Whether the code under test is running. At other times the C library's
    // functions really sleep, because the harness needs them.
    bool (*is_running)(void);
    void (*note_sleep)(int64_t timeout_ms); // may be NULL
    // If not NULL, it implements rpc_gather. Otherwise the calls of a gather
    // are answered one after the other.
    size_t (*gather)(const char *const *to, size_t count,
                     const ProtobufCMessage *request, int64_t deadline_ms,
                     bool (*each)(void *arg, size_t i,
                                  struct rpc_answer *answer),
                     void *arg);
    // While it returns true, a sleep only lets other threads run. May be NULL.
    bool (*holds_clock)(void);
};

// The file that includes this one defines it.
extern const struct mock_network mock_network;

// --- The network -------------------------------------------------------------

enum rpc_outcome rpc_call(struct node *n, const char *to,
                          const struct rpc_method *method,
                          const ProtobufCMessage *request, int64_t deadline_ms,
                          struct rpc_answer *answer)
{
    *answer = mock_network.answer(to, request, deadline_ms);
    return answer->outcome;
}

size_t rpc_gather(struct node *n, const char *const *to, size_t count,
                  const struct rpc_method *method,
                  const ProtobufCMessage *request, int64_t deadline_ms,
                  bool (*each)(void *arg, size_t i, struct rpc_answer *answer),
                  void *arg)
{
    if (mock_network.gather != NULL)
        return mock_network.gather(to, count, request, deadline_ms, each, arg);
    for (size_t i = 0; i < count; i++) {
        struct rpc_answer next =
            mock_network.answer(to[i], request, deadline_ms);
        bool wants_more = each(arg, i, &next);
        rpc_answer_release(&next);
        if (!wants_more)
            return i + 1;
    }
    return count;
}

void rpc_answer_release(struct rpc_answer *answer)
{
    protobuf_c_message_free_unpacked(answer->reply, NULL);
    answer->reply = NULL;
}

const char *rpc_outcome_text(enum rpc_outcome outcome)
{
    return outcome == RPC_OK ? "ok" : "failed";
}

const char *rpc_reason_text(enum rpc_reason reason)
{
    return "as the test has planned";
}

// --- The clock ---------------------------------------------------------------

// It starts beyond 32 bits, so a deadline that is stored in an int fails.
static int64_t mock_now_ms = INT64_C(1) << 40;

// Lets a call take until its deadline. Unlike a sleep, this is not noted.
static inline void mock_network_time_out(int64_t deadline_ms)
{
    mock_now_ms = deadline_ms;
}

int64_t clock_now_ms(void)
{
    return mock_now_ms;
}

int64_t clock_now_ns(void)
{
    return mock_now_ms * 1000 * 1000;
}

int64_t clock_system_ms(void)
{
    return CLOCK_TEST_EPOCH_MS + mock_now_ms;
}

void clock_sleep_ms(int64_t timeout_ms)
{
    if (timeout_ms <= 0)
        return;
    if (mock_network.holds_clock != NULL && mock_network.holds_clock()) {
        sched_yield();
        return;
    }
    if (mock_network.note_sleep != NULL && mock_network.is_running())
        mock_network.note_sleep(timeout_ms);
    mock_now_ms += timeout_ms;
}

void clock_sleep_until_ms(int64_t deadline_ms)
{
    if (deadline_ms > mock_now_ms)
        clock_sleep_ms(deadline_ms - mock_now_ms);
}

// A clerk may also pause with the C library, as it may in the simulation.
// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
int nanosleep(const struct timespec *span, struct timespec *rest)
{
    if (mock_network.is_running()) {
        clock_sleep_ms(span->tv_sec * 1000 +
                       (span->tv_nsec + 999999) / 1000000);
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
