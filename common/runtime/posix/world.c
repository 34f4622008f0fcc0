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

char *world_refuses(const char *program)
{
    (void)program;
    return NULL;
}

bool world_grants(enum plan_kind what, const char *who, uint64_t k,
                  const char *words)
{
    (void)what;
    (void)who;
    (void)k;
    (void)words;
    return true;
}

void world_may_stall(void)
{
}

void world_end_stalls(void)
{
}

void world_limit_bandwidth(int64_t bytes_per_s)
{
    (void)bytes_per_s;
}

void world_offer(const struct world_offers *offers)
{
    (void)offers;
}

int64_t world_faults_last_until_ms(void)
{
    return 0;
}

bool world_has_stalled(const char *node, int64_t least_ms, int64_t since_ms)
{
    (void)node;
    (void)least_ms;
    (void)since_ms;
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

void world_await_end(int64_t look_ms)
{
    (void)look_ms;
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

void world_note_answer(uint64_t hash)
{
    (void)hash;
}

bool world_is_searched(void)
{
    return false;
}

int64_t world_choose(enum plan_kind what, const char *who, uint64_t k)
{
    (void)what;
    (void)who;
    (void)k;
    return 0;
}

void world_writing(void)
{
}

bool world_syncing(void)
{
    return true;
}

void world_power_fails(bool fails)
{
    (void)fails;
}

int64_t world_disk_bytes(const char *path)
{
    (void)path;
    return -1;
}

size_t world_block_size(const void *p)
{
    (void)p;
    return SIZE_MAX;
}

void world_limit_time(int64_t limit_ms, void (*overdue)(void))
{
    (void)limit_ms;
    (void)overdue;
}

void world_print_waits(FILE *out)
{
    (void)out;
}

void world_mark(const char *mark)
{
    (void)mark;
}

void world_stuck(const char *why)
{
    (void)why;
}
