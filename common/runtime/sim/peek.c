#include "common/runtime/sim/peek.h"

#include <setjmp.h>

#include "common/runtime/recent.h"
#include "common/runtime/self.h"

void (*sim_on_change)(struct process *node);
bool sim_is_peeking;
static jmp_buf abandoned;

void sim_peek_abandon(void)
{
    if (sim_is_peeking)
        longjmp(abandoned, 1);
}

static void abandon_unsolved(void *, [[maybe_unused]] const char *what)
{
    sim_peek_abandon();
}

void sim_peek(void (*read)(void *arg), void *arg)
{
    static struct self before;
    before = *self_get();
    self_get()->on_log = NULL; // a log line would advance the vector clock
    self_get()->on_print = NULL;
    self_get()->hints = NULL;
    self_get()->on_unsolved = abandon_unsolved;
    sim_is_peeking = recent_is_paused = true;
    if (setjmp(abandoned) == 0)
        read(arg);
    sim_is_peeking = recent_is_paused = false;
    *self_get() = before;
}
