#include "common/rpc/released.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/postmortem.h"
#include "common/runtime/sanitizer.h"
#include "common/runtime/self.h"
#include "common/runtime/world.h"

#define EIGHT(text) text text text text text text text text
static const char pattern[] = EIGHT(EIGHT(EIGHT(POSTMORTEM_FREED "\0")));

// Sanitizers and valgrind have better reports, which need a plain free().
static bool is_on(void)
{
#if defined(__OPTIMIZE__) || defined(WITH_SANITIZER)
    return false;
#else
    return !RUNNING_ON_VALGRIND;
#endif
}

void released_overwrite(void *memory, size_t size)
{
    if (is_on())
        memcpy(memory, pattern, size < sizeof pattern ? size : sizeof pattern);
}

void released_free(void *memory)
{
    // A run from a snapshot pays for each page that it touches.
    if (is_on() && !world_repeats() &&
        malloc_usable_size(memory) < sizeof pattern) {
        struct self *self = self_get();
        unsigned turn = atomic_fetch_add(&self->released_count, 1);
        memory = atomic_exchange(&self->released[turn % SELF_RELEASED], memory);
    }
    free(memory);
}
