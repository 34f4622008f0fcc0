// clocks.c - clocks and sleep, on virtual time.
//
// As in a process, CLOCK_MONOTONIC is the clock of clock_now_ms, and the time
// of day is that of clock_system_ms. Computing takes no time here, so the
// clocks of processor time count the time since the node's start.
//
// Programs seed rand() with the microseconds or nanoseconds of a clock. Two
// processes never read the same, so nodes that start together must not either:
// each node's clocks are slightly ahead, by less than a message takes.
#include <errno.h>
#include <stdckdint.h>
#include <sys/time.h>
#include <unistd.h>

#include "common/runtime/clock.h"
#include "common/runtime/sim/libc/libc_private.h"

enum {
    NS_PER_US = 1000,
    NS_PER_MS = 1000000,
    NS_PER_S = 1000000000,
    // Linux's default timer slack. Without it, a loop around usleep(1) would
    // need a million turns for each simulated second.
    SLEEP_MIN_NS = 50 * NS_PER_US,
    LEADS = 64, // different leads of the nodes' clocks
};

// Sets *ahead_ns to what `clock` shows beyond the simulation's time. Returns 0,
// or EINVAL for an unknown clock.
static int find_clock(clockid_t clock, int64_t *ahead_ns)
{
    const struct process *node = sim_thread()->node;
    int64_t lead = node->number % LEADS;
    switch (clock) {
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_RAW:
    case CLOCK_MONOTONIC_COARSE:
    case CLOCK_BOOTTIME:
        *ahead_ns = lead; // too little to disagree with clock_now_ms
        return 0;
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
    case CLOCK_TAI:
        *ahead_ns = CLOCK_TEST_EPOCH_MS * NS_PER_MS + lead * NS_PER_US;
        return 0;
    case CLOCK_PROCESS_CPUTIME_ID:
    case CLOCK_THREAD_CPUTIME_ID:
        *ahead_ns = -node->libc.started_ns;
        return 0;
    default:
        return EINVAL;
    }
}

static int read_clock(clockid_t clock, struct timespec *out, const void *where)
{
    int64_t ahead_ns;
    int error = find_clock(clock, &ahead_ns);
    if (error != 0)
        return error;
    int64_t ns = sim_read_clock_ns(where) + ahead_ns;
    *out = (struct timespec){.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};
    return 0;
}

static bool is_normalized(const struct timespec *t)
{
    return t->tv_nsec >= 0 && t->tv_nsec < NS_PER_S;
}

// Returns base_ns + t, within the range of the simulation's time.
static int64_t add_ns(int64_t base_ns, const struct timespec *t)
{
    int64_t ns;
    if (t->tv_sec < 0)
        return 0;
    if (ckd_mul(&ns, t->tv_sec, NS_PER_S) ||
        ckd_add(&ns, ns, base_ns + t->tv_nsec))
        return CLOCK_NEVER;
    return ns < 0 ? 0 : ns;
}

int sim_libc_deadline(clockid_t clock, const struct timespec *point,
                      int64_t *deadline_ns)
{
    int64_t ahead_ns;
    if (find_clock(clock, &ahead_ns) != 0 || !is_normalized(point))
        return EINVAL;
    // Without the lead in nanoseconds, which would end the wait too early for
    // clock_now_ms.
    *deadline_ns = add_ns(-(ahead_ns - ahead_ns % NS_PER_US), point);
    return 0;
}

// NOLINTBEGIN(bugprone-reserved-identifier)
// --- Reading the time -------------------------------------------------------

int __wrap_clock_gettime(clockid_t clock, struct timespec *out)
{
    return sim_libc_result(read_clock(clock, out, CALLER));
}

int __wrap_timespec_get(struct timespec *out, int base)
{
    if (base != TIME_UTC)
        return 0;
    read_clock(CLOCK_REALTIME, out, CALLER);
    return base;
}

int __wrap_gettimeofday(struct timeval *out, struct timezone *zone)
{
    struct timespec now;
    read_clock(CLOCK_REALTIME, &now, CALLER);
    if (out != NULL)
        TIMESPEC_TO_TIMEVAL(out, &now);
    if (zone != NULL)
        *zone = (struct timezone){};
    return 0;
}

time_t __wrap_time(time_t *out)
{
    struct timespec now;
    read_clock(CLOCK_REALTIME, &now, CALLER);
    if (out != NULL)
        *out = now.tv_sec;
    return now.tv_sec;
}

clock_t __wrap_clock(void)
{
    struct timespec used;
    read_clock(CLOCK_PROCESS_CPUTIME_ID, &used, CALLER);
    return add_ns(0, &used) / (NS_PER_S / CLOCKS_PER_SEC);
}

// --- Sleeping ---------------------------------------------------------------
// No signal interrupts a sleep, so no time ever remains.

// Returns 0, or EINVAL.
static int sleep_for(const struct timespec *span, const void *where)
{
    if (span->tv_sec < 0 || !is_normalized(span))
        return EINVAL;
    int64_t deadline_ns = add_ns(sim_now_ns(), span);
    int64_t earliest_ns = sim_now_ns() + SLEEP_MIN_NS;
    sim_wait(NULL, deadline_ns < earliest_ns ? earliest_ns : deadline_ns,
             STACK_WAITS_TIME, where);
    return 0;
}

unsigned __wrap_sleep(unsigned seconds)
{
    sleep_for(&(struct timespec){.tv_sec = seconds}, CALLER);
    return 0;
}

int __wrap_usleep(useconds_t us)
{
    int64_t ns = (int64_t)us * NS_PER_US;
    struct timespec span = {.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};
    return sleep_for(&span, CALLER);
}

int __wrap_nanosleep(const struct timespec *span, struct timespec *)
{
    return sim_libc_result(sleep_for(span, CALLER));
}

int __wrap_thrd_sleep(const struct timespec *span, struct timespec *)
{
    enum { FAILED = -2 }; // -1 would mean a signal
    return sleep_for(span, CALLER) == 0 ? 0 : FAILED;
}

int __wrap_clock_nanosleep(clockid_t clock, int flags, const struct timespec *t,
                           struct timespec *)
{
    int64_t deadline_ns;
    if (sim_libc_deadline(clock, t, &deadline_ns) != 0)
        return EINVAL;
    if ((flags & TIMER_ABSTIME) == 0)
        return sleep_for(t, CALLER);
    sim_wait(NULL, deadline_ns, STACK_WAITS_TIME, CALLER);
    return 0;
}
// NOLINTEND(bugprone-reserved-identifier)
