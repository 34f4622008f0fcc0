#include "grading/harness/check/crash.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/self.h"

static struct crash *crash; // NULL: this process runs no test

static void note_stack(void *unused, const struct stack_note *note)
{
    (void)unused;
    if (crash->process == getpid())
        crash->stack = *note;
}

void crash_watch(struct crash *shared)
{
    shared->process = getpid();
    crash = shared;
    self_get()->on_stack = note_stack;
    postmortem_watch();
    postmortem_note_to(shared->cause);
}

void crash_step(const char *format, va_list arguments)
{
    if (crash != NULL && crash->process == getpid())
        vsnprintf(crash->step, sizeof crash->step, format, arguments);
}

void crash_assertion(const char *condition, const char *file, unsigned line,
                     const char *function)
{
    if (crash == NULL || crash->process != getpid())
        return;
    snprintf(crash->assertion, sizeof crash->assertion,
             "assertion '%s' failed in %s", condition, function);
    postmortem_note(crash->assertion);
    snprintf(crash->where, sizeof crash->where, "%s:%u", file, line);
}

static const char *cause_of(int number)
{
    switch (number) {
    case SIGABRT:
        return "the code under test called abort(); its output says why";
    case SIGSEGV:
    case SIGBUS:
        return "the code under test used an invalid pointer; run make asan";
    case SIGFPE:
        return "the code under test divided by zero";
    case SIGXCPU:
        return "the code under test ran out of processor time (endless loop?)";
    default:
        return NULL;
    }
}

char *crash_explain(const struct crash *c, const char *message)
{
    int number = 0;
    const char *cause = NULL;
    if (sscanf(message, "Received signal %d", &number) == 1)
        cause = c->cause[0] != '\0'       ? c->cause
                : c->assertion[0] != '\0' ? c->assertion
                                          : cause_of(number);
    return xasprintf("%s%s%s%s%s", message, cause != NULL ? ": " : "",
                     cause != NULL ? cause : "",
                     c->step[0] != '\0' ? "\nlast step: " : "", c->step);
}
