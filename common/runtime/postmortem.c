// postmortem.c - the handler for fatal signals.
//
// The handler calls stdio, which is unsafe only if the program continues. It
// takes no lock, and the worst outcome is a second crash.
#include "common/runtime/postmortem.h"

#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/runtime/output.h"
#include "common/runtime/sanitizer.h"
#include "common/runtime/stack.h"

enum {
    // Sizes of the handler's own stack: the thread's stack may be exhausted.
    MAIN_HANDLER_STACK = 256 << 10, // a simulation prints a backtrace on it
    HANDLER_STACK = 32 << 10,
    BEYOND = 2 * POSTMORTEM_GUARD, // an overflow faults this close to the stack
    REGISTER_BYTES = 256, // hold the general registers of x86-64 and arm64
    NULL_PAGE = 4096,     // a field of a NULL pointer has a smaller address
    HANDLER_S = 10, // the crash may have left a lock that the handler needs
};

thread_local struct postmortem_stack postmortem_stack;
thread_local const char *postmortem_packing;

static void (*also)(int signal);
static char *noted;
static enum postmortem_kind *declared;
static pid_t noting; // forked children must not write to these two
static char last_cause[POSTMORTEM_CAUSE_MAX];

void postmortem_write_lines(void)
{
    // glibc fully changes the mode of a used stream only with a new buffer.
    static char buffer[BUFSIZ];
    if (output_is_captured())
        return;
    fflush(stdout);
    setvbuf(stdout, buffer, _IOLBF, sizeof buffer);
}

void postmortem_also(void (*more)(int signal))
{
    also = more;
}

void postmortem_note_to(char shared[POSTMORTEM_CAUSE_MAX])
{
    noted = shared;
    noting = getpid();
}

void postmortem_declare_to(enum postmortem_kind *shared)
{
    declared = shared;
}

void postmortem_declare(enum postmortem_kind kind)
{
    if (declared != NULL && noting == getpid())
        *declared = kind;
}

void postmortem_detail(const char *cause)
{
    snprintf(last_cause, sizeof last_cause, "%s", cause);
}

void postmortem_note(const char *cause)
{
    postmortem_detail(cause);
    if (noting == getpid())
        snprintf(noted, POSTMORTEM_CAUSE_MAX, "%s", cause);
}

void postmortem_note_stack(int signal)
{
    stack_note_own(signal, last_cause);
}

void postmortem_explain(const char *cause)
{
    postmortem_note(cause);
    char line[POSTMORTEM_CAUSE_MAX + 1];
    int size =
        snprintf(line, sizeof line, "%.*s\n", POSTMORTEM_CAUSE_MAX - 1, cause);
    ssize_t written = write(STDERR_FILENO, line, (size_t)size);
    (void)written; // there is no other place to report to
}

void postmortem_abort(const char *format, ...)
{
    char cause[POSTMORTEM_CAUSE_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(cause, sizeof cause, format, arguments);
    va_end(arguments);
    postmortem_explain(cause);
    abort();
}

#ifdef WITH_SANITIZER
void postmortem_watch(void)
{
}

void postmortem_run_thread(void (*fn)(void *arg), void *arg,
                           [[maybe_unused]] size_t size)
{
    fn(arg);
}
#else
static void explain_overflow(const void *address)
{
    struct postmortem_stack s = postmortem_stack;
    if (s.top == NULL ||
        (uintptr_t)s.top - (uintptr_t)address > s.size + BEYOND)
        return;
    char cause[POSTMORTEM_CAUSE_MAX];
    snprintf(cause, sizeof cause,
             "stack overflow: a thread has %zu KB of stack; look for endless "
             "recursion, and allocate large arrays with xmalloc",
             s.size >> 10);
    if (s.size < POSTMORTEM_STACK)
        postmortem_declare(POSTMORTEM_EXHAUSTED);
    postmortem_explain(cause);
}

// The pointer that was followed is still in a register.
static void explain_freed(const ucontext_t *context)
{
    if (memmem(&context->uc_mcontext, REGISTER_BYTES, POSTMORTEM_FREED,
               sizeof POSTMORTEM_FREED) != NULL)
        postmortem_explain(POSTMORTEM_FREED_CAUSE);
}

// After a call through a bad pointer, the program counter is in no function, so
// the stack cannot be unwound. The return address is still where the call put
// it. These functions move the registers back into the calling instruction.
// They return false if it was a return that jumped to the bad address.
#if defined(__x86_64__)
static uintptr_t program_counter(const mcontext_t *m)
{
    return (uintptr_t)m->gregs[REG_RIP];
}

static bool undo_call(mcontext_t *m)
{
    // The ABI aligns the stack to 16 bytes before a call, which pushes 8.
    if (m->gregs[REG_RSP] % 16 != 8)
        return false;
    m->gregs[REG_RIP] = *(const greg_t *)m->gregs[REG_RSP] - 1;
    m->gregs[REG_RSP] += 8;
    return true;
}
#elif defined(__aarch64__)
static uintptr_t program_counter(const mcontext_t *m)
{
    return m->pc;
}

static bool undo_call(mcontext_t *m)
{
    enum { LINK_REGISTER = 30 }; // BLR sets it, and RET jumps to it
    if (m->regs[LINK_REGISTER] == m->pc)
        return false;
    m->pc = m->regs[LINK_REGISTER] - 1;
    return true;
}
#else
static uintptr_t program_counter([[maybe_unused]] const mcontext_t *m)
{
    return UINTPTR_MAX;
}

static bool undo_call([[maybe_unused]] mcontext_t *m)
{
    return false;
}
#endif

static void explain_jump(uintptr_t target, mcontext_t *registers)
{
    if (!undo_call(registers))
        postmortem_detail("a function returned to an invalid address; look for "
                          "a write past a local array");
    else if (target == 0)
        postmortem_detail("a NULL function pointer was called");
    else
        postmortem_detail("an invalid function pointer was called");
}

static void explain_packing(void)
{
    char cause[POSTMORTEM_CAUSE_MAX];
    snprintf(cause, sizeof cause,
             "a field of the %s to be sent has a NULL or dangling pointer, or "
             "a wrong count",
             postmortem_packing);
    postmortem_detail(cause);
}

static void explain_fault(const siginfo_t *info, ucontext_t *context)
{
    uintptr_t address = (uintptr_t)info->si_addr;
    bool is_memory = info->si_signo == SIGSEGV || info->si_signo == SIGBUS;
    if (info->si_signo == SIGFPE && info->si_code == FPE_INTDIV)
        postmortem_detail("an integer was divided by zero, or the quotient "
                          "overflowed");
    if (!is_memory)
        return;
    // With SI_KERNEL the processor has not reported the address.
    bool has_address = info->si_code > 0 && info->si_code != SI_KERNEL;
    if (postmortem_packing != NULL)
        explain_packing();
    else if (has_address && address == program_counter(&context->uc_mcontext))
        explain_jump(address, &context->uc_mcontext);
    else if (has_address && address < NULL_PAGE)
        postmortem_detail("a NULL pointer was dereferenced");
    if (has_address && info->si_signo == SIGSEGV)
        explain_overflow(info->si_addr);
    explain_freed(context);
}

static void handle(int number, siginfo_t *info, void *context)
{
    stack_unwind_recover();
    // Threads often crash together. The first one ends the process.
    static atomic_flag is_taken = ATOMIC_FLAG_INIT;
    static thread_local bool is_ours;
    if (!is_ours && atomic_flag_test_and_set(&is_taken))
        sleep(HANDLER_S);
    is_ours = true;
    alarm(HANDLER_S);
#ifdef VALGRIND_CLO_CHANGE // a report of leaks would hide the crash
    VALGRIND_CLO_CHANGE("--leak-check=no");
#endif
    fflush_unlocked(stdout);
    // The unwinder reads `context`. A debugger or core file needs the original.
    ucontext_t *interrupted = context;
    mcontext_t registers = interrupted->uc_mcontext;
    explain_fault(info, interrupted);
    postmortem_note_stack(number);
    if (also != NULL)
        also(number);
    interrupted->uc_mcontext = registers;
    signal(number, SIG_DFL);
    raise(number);
}

void postmortem_watch(void)
{
    static char stack[MAIN_HANDLER_STACK];
    static bool watching;
    if (watching)
        return;
    watching = true;
    struct rlimit limit;
    if (postmortem_stack.top == NULL && getrlimit(RLIMIT_STACK, &limit) == 0 &&
        limit.rlim_cur != RLIM_INFINITY)
        postmortem_stack = (struct postmortem_stack){__builtin_frame_address(0),
                                                     limit.rlim_cur};
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);

    static const int numbers[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT};
    struct sigaction ours = {
        .sa_sigaction = handle,
        .sa_flags = SA_ONSTACK | SA_SIGINFO,
    };
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        struct sigaction old;
        if (sigaction(numbers[i], NULL, &old) == 0 && old.sa_handler == SIG_DFL)
            sigaction(numbers[i], &ours, NULL);
    }
}

void postmortem_run_thread(void (*fn)(void *arg), void *arg, size_t size)
{
    char stack[HANDLER_STACK];
    postmortem_stack =
        (struct postmortem_stack){__builtin_frame_address(0), size};
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    fn(arg);
    sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
}
#endif
