// signals.c - a node's signal handlers.
//
// The only signal that a node can get is the SIGTERM of process_terminate: the
// functions that send others are refused, and a crash ends the whole run. So
// the other handlers are only stored, and signal masks are ignored.
#include <errno.h>
#include <signal.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sim/libc/libc_private.h"

// The runtime's handler. A node's own handler may call it, or restore it.
static void note_sigterm([[maybe_unused]] int number)
{
    sim_thread()->node->asked = true;
}

static struct sigaction sigterm_action(const struct process *node)
{
    if (node->libc.actions != NULL)
        return node->libc.actions[SIGTERM];
    return (struct sigaction){.sa_handler =
                                  node->asks ? note_sigterm : SIG_DFL};
}

static struct sigaction *actions(void)
{
    struct sim_libc *libc = sim_libc();
    if (libc->actions == NULL) {
        struct sigaction *all = xcalloc(NSIG, sizeof *all);
        all[SIGTERM] = sigterm_action(sim_thread()->node);
        libc->actions = all;
    }
    return libc->actions;
}

void sim_libc_watch_sigterm(void)
{
    struct sigaction *all = sim_thread()->node->libc.actions;
    if (all != NULL)
        all[SIGTERM] = (struct sigaction){.sa_handler = note_sigterm};
}

// A handler interrupts no thread here: it runs in one of its own.
static void run_handler(void *node)
{
    struct sigaction action = sigterm_action(node);
    if (action.sa_handler == SIG_DFL || action.sa_handler == SIG_IGN)
        return; // the node has removed it meanwhile
    if ((action.sa_flags & SA_SIGINFO) != 0)
        action.sa_sigaction(SIGTERM, &(siginfo_t){.si_signo = SIGTERM},
                            &(ucontext_t){});
    else
        action.sa_handler(SIGTERM);
}

static bool start_handler(struct process *node)
{
    struct thread *t = sim_thread_new(node, "signal", run_handler, node);
    if (t != NULL)
        t->is_detached = true;
    return t != NULL;
}

bool sim_libc_deliver_sigterm(struct process *node)
{
    sighandler_t handler = sigterm_action(node).sa_handler;
    if (handler == SIG_DFL)
        return false;
    if (handler == note_sigterm)
        node->asked = true;
    else if (handler != SIG_IGN)
        return start_handler(node);
    return true;
}

// NOLINTBEGIN(bugprone-reserved-identifier)
int __wrap_sigaction(int number, const struct sigaction *action,
                     struct sigaction *old)
{
    bool is_fixed = number == SIGKILL || number == SIGSTOP;
    if (number < 1 || number >= NSIG || (is_fixed && action != NULL))
        return sim_libc_result(EINVAL);
    struct sigaction before = actions()[number];
    if (action != NULL)
        actions()[number] = *action;
    if (old != NULL)
        *old = before;
    return 0;
}

sighandler_t __wrap_signal(int number, sighandler_t handler)
{
    struct sigaction action = {.sa_handler = handler};
    struct sigaction old = {.sa_handler = SIG_ERR};
    __wrap_sigaction(number, &action, &old);
    return old.sa_handler;
}

// The name of signal() in strict ISO C.
sighandler_t __wrap___sysv_signal(int number, sighandler_t handler)
    SAME_AS(signal);

int __wrap_sigprocmask([[maybe_unused]] int how,
                       [[maybe_unused]] const sigset_t *mask, sigset_t *old)
{
    return old != NULL ? sigemptyset(old) : 0;
}

int __wrap_pthread_sigmask(int how, const sigset_t *mask, sigset_t *old)
    SAME_AS(sigprocmask);
// NOLINTEND(bugprone-reserved-identifier)
