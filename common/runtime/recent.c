#include "common/runtime/recent.h"

#include <stdatomic.h>

// Threads that return at the same moment may overwrite each other's entry.
// Preventing that would cost more than most calls do.
static const void *_Atomic ring[RECENT_MAX];
static atomic_uint last;
bool recent_is_paused;

const void *recent_function(unsigned age)
{
    return ring[(last - age) % RECENT_MAX];
}

// The compiler calls these two by their second names.
void recent_enter(void *function,
                  void *caller) __asm__("__cyg_profile_func_enter");
void recent_exit(void *function,
                 void *caller) __asm__("__cyg_profile_func_exit");

void recent_enter([[maybe_unused]] void *function,
                  [[maybe_unused]] void *caller)
{
}

void recent_exit(void *function, [[maybe_unused]] void *caller)
{
    if (recent_is_paused || function == recent_function(0))
        return;
    unsigned next = last + 1;
    atomic_store_explicit(&ring[next % RECENT_MAX], function,
                          memory_order_relaxed);
    atomic_store_explicit(&last, next, memory_order_relaxed);
}
