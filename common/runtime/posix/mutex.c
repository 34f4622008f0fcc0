// mutex.c - a pthread mutex that notes who holds it, and since which line.
//
// Most of this file is the message: a wrong unlock is found at once, but the
// question is always who took the lock, and where.
#include "common/runtime/mutex.h"

#include <assert.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/posix/mutex_private.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/report_tags.h"
#include "common/runtime/stack.h"
#include "common/runtime/unlocked.h"

enum {
    PATIENCE_S = 2, // the message below names it
};

// What this thread holds: the one that it locked last comes first.
static thread_local struct mutex_impl *held;

static atomic_int blocked;

static thread_local const struct mutex_impl *wanted;
static thread_local int64_t wanted_since_ms;

const struct mutex_impl *mutex_impl_wanted(int64_t *since_ms)
{
    *since_ms = wanted != NULL ? wanted_since_ms : 0;
    return wanted;
}

int mutex_impl_blocked(void)
{
    return atomic_load_explicit(&blocked, memory_order_relaxed);
}

static int this_thread(void)
{
    // Asked once a thread: a system call costs more than the whole lock.
    static thread_local int number;
    if (number == 0)
        number = gettid();
    return number;
}

// What follows runs when something is wrong: mostly on the way to abort().

static void thread_name(int number, char *name, size_t room)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/self/task/%d/comm", number);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? -1 : read(fd, name, room - 1);
    if (fd >= 0)
        close(fd);
    if (size <= 0)
        snprintf(name, room, "%d (gone)", number);
    else
        name[size - 1] = '\0'; // in place of the newline
}

// `place` is a return address: the call itself ends one byte before. Where a
// program is loaded changes from run to run, so addr2line needs the offset.
// NULL prints no place.
static void print_place(const char *what, const void *place, int thread)
{
    char name[32];
    thread_name(thread, name, sizeof name);
    if (place == NULL) {
        dprintf(2, REPORT_TAG_MUTEX "%s by thread %s\n", what, name);
        return;
    }
    dprintf(2, REPORT_TAG_MUTEX "%s at %p by thread %s", what, place, name);

    Dl_info in;
    if (dladdr(place, &in) != 0 && in.dli_fname != NULL) {
        const ElfW(Ehdr) *program = in.dli_fbase;
        uintptr_t base = program->e_type == ET_DYN ? (uintptr_t)program : 0;
        dprintf(2, " (addr2line -e %s 0x%zx)", in.dli_fname,
                (size_t)((uintptr_t)place - base - 1));
    }
    dprintf(2, "\n");
}

static void tell(const struct mutex_impl *m, const char *what,
                 const void *place, bool with_addresses)
{
    // Asked before a word is said: the owner may let go meanwhile.
    int owner = atomic_load(&m->owner);
    const void *taken_at = atomic_load(&m->place);
    print_place(what, with_addresses ? place : NULL, this_thread());
    if (owner == 0)
        dprintf(2, REPORT_TAG_MUTEX "not locked\n");
    else
        print_place("locked", with_addresses ? taken_at : NULL, owner);
}

void mutex_impl_tell(const struct mutex_impl *m, const char *what,
                     const void *place)
{
    tell(m, what, place, true);
}

void mutex_impl_fail(const struct mutex_impl *m, const char *mistake,
                     const void *place, const char *advice)
{
    // If the harness gets this node's stacks, the failure has the lines.
    tell(m, mistake, place, !stack_is_listening());
    dprintf(2, "%s", advice);
    postmortem_detail(xasprintf("a mutex was %s", mistake));
    if (atomic_load(&m->owner) != 0)
        stack_blame_mutex(atomic_load(&m->place));
    abort();
}

[[noreturn]] static void fail(const struct mutex_impl *m, const char *mistake,
                              const void *place)
{
    postmortem_note(xasprintf("a mutex was %s", mistake));
    mutex_impl_fail(m, mistake, place, "");
}

bool mutex_impl_is_mine(const struct mutex_impl *m)
{
    int owner = atomic_load_explicit(&m->owner, memory_order_relaxed);
    return owner == this_thread();
}

void mutex_impl_need(const struct mutex_impl *m, const void *place)
{
    if (!mutex_impl_is_mine(m))
        fail(m, "needed but not held", place);
}

// Notes that the calling thread has `m` now.
static void taken(struct mutex_impl *m, const void *place)
{
    atomic_store_explicit(&m->place, place, memory_order_relaxed);
    atomic_store_explicit(&m->owner, this_thread(), memory_order_relaxed);
    m->next_held = held;
    held = m;
}

// Notes that the calling thread is about to unlock `m`.
static void let_go(struct mutex_impl *m)
{
    struct mutex_impl **at = &held;
    while (*at != m) // ends: this thread holds it
        at = &(*at)->next_held;
    *at = m->next_held;
    atomic_store_explicit(&m->owner, 0, memory_order_relaxed);
}

const struct mutex_impl *mutex_impl_held(const struct mutex *own)
{
    const struct mutex_impl *m = held;
    if (m != NULL && own != NULL && m == own->impl)
        m = m->next_held;
    return m;
}

void mutex_init(struct mutex *m)
{
    m->impl = xcalloc(1, sizeof *m->impl);
    int failed = pthread_mutex_init(&m->impl->lock, NULL);
    assert(failed == 0);
}

void mutex_destroy(struct mutex *m)
{
    assert(m->impl != NULL); // else it is not initialized, or released already
    if (atomic_load(&m->impl->owner) != 0)
        fail(m->impl, "destroyed while it is locked",
             __builtin_return_address(0));
    int failed = pthread_mutex_destroy(&m->impl->lock);
    assert(failed == 0);
    free(m->impl);
    m->impl = NULL;
}

// Reports once if it takes suspiciously long: a deadlock is silent otherwise.
static int wait_for(struct mutex_impl *m, const void *place)
{
    // By the wall clock: ThreadSanitizer does not know pthread_mutex_clocklock.
    // If somebody sets it we tell too early, or never.
    struct timespec until;
    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += PATIENCE_S;
    atomic_fetch_add_explicit(&blocked, 1, memory_order_relaxed);
    int failed = pthread_mutex_timedlock(&m->lock, &until);
    atomic_fetch_sub_explicit(&blocked, 1, memory_order_relaxed);
    if (failed != ETIMEDOUT)
        return failed;
    mutex_impl_tell(m, "not acquired within 2 s", place);
    return pthread_mutex_lock(&m->lock);
}

void mutex_impl_lock(struct mutex_impl *m, const void *place)
{
    int failed = pthread_mutex_trylock(&m->lock);
    if (failed == EBUSY) {
        wanted_since_ms = clock_now_ms();
        wanted = m;
        failed = wait_for(m, place);
        wanted = NULL;
    }
    assert(failed == 0);
    taken(m, place);
}

void mutex_lock(struct mutex *m)
{
    assert(m->impl != NULL);
    const void *place = __builtin_return_address(0);
    if (mutex_impl_is_mine(m->impl))
        fail(m->impl, "locked a second time", place);
    mutex_impl_lock(m->impl, place);
}

void mutex_impl_unlock(struct mutex_impl *m)
{
    struct waiter *woken = m->woken;
    m->woken = NULL;
    let_go(m);
    int failed = pthread_mutex_unlock(&m->lock);
    assert(failed == 0);
    waiters_wake(woken); // `m` may have been released meanwhile
}

void mutex_unlock(struct mutex *m)
{
    assert(m->impl != NULL);
    if (!mutex_impl_is_mine(m->impl))
        fail(m->impl, "unlocked but not held", __builtin_return_address(0));
    mutex_impl_unlock(m->impl);
}

void mutex_assert_held(const struct mutex *m)
{
    assert(m->impl != NULL);
    mutex_impl_need(m->impl, __builtin_return_address(0));
}
