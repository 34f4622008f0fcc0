#include "common/runtime/sim/stacks.h"

#include <sys/mman.h>
#include <sys/resource.h>

#include "common/runtime/postmortem.h"

enum {
    GUARD = POSTMORTEM_GUARD, // whole pages on every machine
    SWITCH = 1 << 10,         // bytes that a switch may use below `last_frame`
};

static struct sim_stack *newest;
static struct sim_stack *newest_kept; // sim_stacks_shrink stops here
static size_t mapped;                 // bytes of all stacks

// Stacks kept for reuse: a new stack costs system calls and page faults.
static struct sim_stack *spares;

static struct sim_stack *map_stack(size_t size)
{
    char *guard =
        mmap(NULL, GUARD + size, PROT_READ | PROT_WRITE,
             MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK | MAP_NORESERVE, -1, 0);
    if (guard == MAP_FAILED)
        return NULL;
    madvise(guard, GUARD + size, MADV_NOHUGEPAGE);
    mprotect(guard, GUARD, PROT_NONE);
    char *bottom = guard + GUARD;
    void *top = bottom + size;
    struct sim_stack *s = (struct sim_stack *)top - 1;
    *s = (struct sim_stack){
        .bottom = bottom, .size = size, .taken = true, .older = newest};
    newest = s;
    mapped += size;
    return s;
}

static struct sim_stack *new_stack(void)
{
    struct rlimit limit = {.rlim_cur = RLIM_INFINITY};
    getrlimit(RLIMIT_AS, &limit);
    struct sim_stack *s = NULL;
    if (mapped + POSTMORTEM_STACK <= limit.rlim_cur / 2)
        s = map_stack(POSTMORTEM_STACK);
    return s != NULL ? s : map_stack(SIM_STACK_SMALL);
}

struct sim_stack *sim_stack_take(void)
{
    struct sim_stack *s = spares;
    if (s == NULL)
        return new_stack();
    spares = s->next_spare;
    s->taken = true;
    return s;
}

void sim_stack_give_back(struct sim_stack *s)
{
    s->last_frame = NULL;
    s->next_spare = spares;
    spares = s;
}

size_t sim_stack_unused(const struct sim_stack *s)
{
    size_t most = s->size - SIM_STACK_SMALL;
    if (s->last_frame == NULL)
        return most;
    size_t below = (size_t)(s->last_frame - s->bottom);
    size_t unused = below < SWITCH ? 0 : (below - SWITCH) / GUARD * GUARD;
    return unused < most ? unused : most;
}

const struct sim_stack *sim_stack_at(const void *bottom)
{
    const struct sim_stack *s = newest;
    while (s != NULL && s->bottom != bottom)
        s = s->older;
    return s;
}

void sim_stacks_reuse(int count)
{
    for (int i = 0; i < count; i++) {
        struct sim_stack *s = new_stack();
        if (s != NULL)
            sim_stack_give_back(s);
    }
    for (struct sim_stack *s = spares; s != NULL; s = s->next_spare)
        s->taken = false;
    newest_kept = newest;
}

void sim_stacks_shrink(void)
{
    while (newest != newest_kept) {
        struct sim_stack s = *newest;
        munmap(s.bottom - GUARD, GUARD + s.size);
        newest = s.older;
    }
}
