// world.c - between processes whatever happens may happen, and nobody sees all.
#include "common/runtime/world.h"

#include <limits.h>
#include <linux/futex.h>
#include <stdatomic.h>
#include <stddef.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

bool world_is_simulated(void)
{
    return false;
}

char *world_refuses([[maybe_unused]] const char *program)
{
    return NULL;
}

bool world_grants(enum plan_kind, [[maybe_unused]] const char *who,
                  [[maybe_unused]] uint64_t k,
                  [[maybe_unused]] const char *words)
{
    return true;
}

void world_may_stall(void)
{
}

void world_end_stalls(void)
{
}

void world_limit_bandwidth([[maybe_unused]] int64_t bytes_per_s)
{
}

void world_offer(const struct world_offers *)
{
}

int64_t world_faults_last_until_ms(void)
{
    return 0;
}

bool world_has_stalled([[maybe_unused]] const char *node,
                       [[maybe_unused]] int64_t least_ms,
                       [[maybe_unused]] int64_t since_ms)
{
    return true;
}

bool world_repeats(void)
{
    return false;
}

int64_t world_look_ms(int64_t ms)
{
    return ms;
}

static atomic_int may_end; // a futex, since that needs no initialization

void world_await_end([[maybe_unused]] int64_t look_ms)
{
    // Ends in time also for a second thread that waits here.
    const struct timespec longest = {.tv_sec = 1};
    if (atomic_exchange(&may_end, 0) == 0)
        syscall(SYS_futex, &may_end, FUTEX_WAIT_PRIVATE, 0, &longest);
}

void world_may_end(void)
{
    atomic_store(&may_end, 1);
    syscall(SYS_futex, &may_end, FUTEX_WAKE_PRIVATE, INT_MAX);
}

void world_note_answer([[maybe_unused]] uint64_t hash)
{
}

bool world_is_searched(void)
{
    return false;
}

int64_t world_choose(enum plan_kind, [[maybe_unused]] const char *who,
                     [[maybe_unused]] uint64_t k)
{
    return 0;
}

void world_writing(void)
{
}

bool world_syncing(void)
{
    return true;
}

void world_power_fails([[maybe_unused]] bool fails)
{
}

int64_t world_disk_bytes([[maybe_unused]] const char *path)
{
    return -1;
}

size_t world_block_size([[maybe_unused]] const void *p)
{
    return SIZE_MAX;
}

void world_limit_time([[maybe_unused]] int64_t limit_ms, void (*overdue)(void))
{
    (void)overdue;
}

void world_print_waits(FILE *)
{
}

void world_mark([[maybe_unused]] const char *mark)
{
}

void world_stuck([[maybe_unused]] const char *why)
{
}
