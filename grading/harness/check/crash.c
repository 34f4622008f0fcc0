// crash.c - records and explains why a test's own process has died.
//
// Check, the unit-testing library, runs each test in a child process, and says
// no more about a crash than "Received signal 6 (Aborted)". The first half of
// this file runs in that child. It writes failed assertions, stacks and errors
// of sanitizers into a struct crash that is shared with the parent. The second
// half runs in the parent (trial.c). It turns that record into a message for
// the student, and into a finding, the outcome that grading uses (finding.h).
#include "grading/harness/check/crash.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/single_threaded.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/process.h"
#include "common/runtime/report_tags.h"
#include "common/runtime/sanitizer.h"
#include "common/runtime/self.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/source.h"

#ifdef WITH_ASAN
#include <sanitizer/asan_interface.h>
#include <sanitizer/lsan_interface.h>
#endif

enum {
    // After a timeout, a thread counts as busy if the process uses this much
    // processor time within BUSY_WATCH_NS.
    BUSY_US = 20000,
    BUSY_WATCH_NS = 200000000,
    // runner/checks.c makes the sanitizers exit with this status.
    SANITIZER_STATUS = 99,
};

// --- In the test's process --------------------------------------------------

static struct crash *record; // NULL if this process runs no test

// A process that the test forks inherits `record`, but must not write to it.
static bool is_test_process(void)
{
    return record != NULL && record->process == getpid();
}

// The runtime calls this with a *note*, the stack of a thread that has crashed,
// has timed out (`signal` is SIGALRM), or has ended with a mutex still locked
// (`holder` is STACK_ABANDONED). `locked_at` is where in the code the mutex in
// question was locked.
//
// A new note replaces the earlier one. But a mutex that was left locked
// explains a later timeout, and a later misuse of the same mutex, so its note
// is kept and takes only the new signal.
static void record_stack(void *, const struct stack_note *note)
{
    if (!is_test_process())
        return;
    struct stack_note *earlier = &record->stack;
    if (earlier->holder == STACK_ABANDONED &&
        (note->signal == SIGALRM || note->locked_at == earlier->locked_at))
        earlier->signal = note->signal;
    else
        *earlier = *note;
}

// Points the runtime at `shared`. Its crash handler (postmortem.h) then stores
// the stack, the cause and the kind of a crash there, and hint_note the hints.
void crash_watch(struct crash *shared)
{
    shared->process = getpid();
    record = shared;
    self_get()->on_stack = record_stack;
    self_get()->hints = &shared->hints;
    postmortem_watch();
    postmortem_note_to(shared->cause);
    postmortem_declare_to(&shared->kind);
}

void crash_step(const char *format, va_list arguments)
{
    if (is_test_process())
        vsnprintf(record->step, sizeof record->step, format, arguments);
}

void crash_assertion(const char *condition, const char *file, unsigned line,
                     const char *function)
{
    if (!is_test_process())
        return;
    snprintf(record->assertion, sizeof record->assertion,
             "assertion '%s' failed in %s", condition, function);
    postmortem_note(record->assertion);
    snprintf(record->where, sizeof record->where, "%s:%u", file, line);
}

// Passes the calling thread's stack to record_stack, marked as a timeout. It is
// a signal handler.
static void sample_stack([[maybe_unused]] int signal_number)
{
    stack_note_own(SIGALRM, "");
}

void crash_note_timeout(void)
{
    // In a simulation, the running thread may belong to a node, which has an
    // on_stack of its own.
    if (record == NULL || self_get()->on_stack != record_stack)
        return;
    sample_stack(SIGALRM);
    if (__libc_single_threaded)
        return;
    // Another thread may be in an endless loop. Linux sends the profiling
    // timer's signal to the thread that is on the processor, whose stack then
    // replaces ours. If all threads are blocked, the timer never fires.
    sigaction(SIGPROF, &(struct sigaction){.sa_handler = sample_stack}, NULL);
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_usec = BUSY_US},
              NULL);
    nanosleep(&(struct timespec){.tv_nsec = BUSY_WATCH_NS}, NULL);
}

#ifdef WITH_ASAN
static void record_sanitizer_error(enum finding finding)
{
    if (is_test_process())
        record->of_sanitizer = finding;
}

// The sanitizers call the next two functions when they report an error.
// NOLINTBEGIN(bugprone-reserved-identifier)
void __asan_on_error(void)
{
    const char *kind = __asan_get_report_description();
    record_sanitizer_error(strcmp(kind, "stack-use-after-return") == 0
                               ? FINDING_DEAD_FRAME
                               : FINDING_MEMORY_ERROR);
}

// `make test` sets UNIT_ALL_CHECKS, so that undefined behavior and leaks count.
// Grading does not. There the test continues after undefined behavior, which
// must not take the blame for a later failure.
void __ubsan_on_report(void);
void __ubsan_on_report(void)
{
    if (setting("UNIT_ALL_CHECKS") != NULL)
        record_sanitizer_error(FINDING_UNDEFINED);
}
// NOLINTEND(bugprone-reserved-identifier)
#endif

bool crash_is_sanitized(void)
{
#ifdef WITH_SANITIZER
    return true;
#else
    return false;
#endif
}

void crash_check_leaks(void)
{
#ifdef WITH_ASAN
    if (setting("UNIT_ALL_CHECKS") == NULL)
        return;
    record->looks_for_leaks = true;
    if (__lsan_do_recoverable_leak_check() == 0)
        return;
    record_sanitizer_error(FINDING_LEAK);
    _exit(SANITIZER_STATUS);
#endif
}

// --- In the parent ----------------------------------------------------------

// Check reports how a process has ended only in the text of its message.
int crash_signal(const char *message)
{
    int number = 0;
    return sscanf(message, "Received signal %d", &number) == 1 ? number : 0;
}

int crash_exit_status(const char *message)
{
    int status = 0;
    int matched = sscanf(message, "Early exit with return value %d", &status);
    return matched == 1 ? status : 0;
}

// The most specific evidence decides: a sanitizer's error, then the kind of
// crash that the runtime has declared, and then the signal. EXHAUSTED means
// that the system has refused memory, or a stack of the usual size.
enum finding crash_finding(const struct crash *crash, const char *message)
{
    if (crash->of_sanitizer != FINDING_PASSED)
        return crash->of_sanitizer;
    switch (crash->kind) {
    case POSTMORTEM_SPINS: // a simulated thread never lets the others run
        return FINDING_NOT_SIMULATED;
    case POSTMORTEM_EXHAUSTED:
        return FINDING_EXHAUSTED;
    case POSTMORTEM_PLAIN:
        break;
    }
    if (crash_signal(message) != 0)
        return finding_of_signal(crash_signal(message));
#ifdef WITH_ASAN
    // A sanitizer that exits without reporting an error has run out of memory.
    if (crash_exit_status(message) == SANITIZER_STATUS)
        return FINDING_EXHAUSTED;
#endif
    return FINDING_CRASHED;
}

// Returns the most specific explanation of a death by this signal, or NULL.
static const char *cause_of(const struct crash *crash, int signal_number)
{
    if (crash->cause[0] != '\0')
        return crash->cause;
    if (crash->assertion[0] != '\0')
        return crash->assertion;
    switch (signal_number) {
    case SIGABRT:
        return "aborted by a check of the runtime or the C library, or by "
               "abort(); the output says why";
    case SIGSEGV:
    case SIGBUS:
        return "the code under test used an invalid pointer";
    case SIGFPE:
        return "the code under test divided by zero";
    case SIGXCPU:
        return "the code under test ran out of processor time (endless loop?)";
    default:
        return NULL;
    }
}

char *crash_explain(const struct crash *crash, const char *message)
{
    int number = crash_signal(message);
    const char *cause = number != 0 ? cause_of(crash, number) : NULL;
    const char *step_label = crash->step[0] != '\0' ? CRASH_LAST_STEP : "";
    if (cause == NULL)
        return xasprintf("%s%s%s", message, step_label, crash->step);
    return xasprintf("%s: %s%s%s", message, cause, step_label, crash->step);
}

void crash_print(FILE *out, int indent, const struct stack_note *note,
                 const char *message, bool quotes)
{
    // Without a signal, the test has neither crashed nor timed out.
    if (note->signal == 0)
        return;
    struct source_stack stack;
    char *program = process_own_path();
    source_find(&stack, program, note);
    free(program);
    // After a timeout, a stack that is all in the harness helps no student.
    bool timed_out = note->signal == SIGALRM && note->holder != STACK_ABANDONED;
    if (timed_out && !source_is_in_lab(&stack))
        return;
    fputc('\n', out);
    if (strstr(message, note->cause) == NULL)
        fprintf(out, "%*s%s\n", indent, "", note->cause);
    if (timed_out)
        fprintf(out, "%*swhen the time was up, a thread was at\n", indent, "");
    source_print(out, indent, &stack, quotes);
}

// --- Reading a process's output ---------------------------------------------

// A *tag* is the fixed text that marks one kind of the runtime's reports, such
// as "deadlock: ".
static bool begins_with(const char *line, const char *tag)
{
    return strncmp(line, tag, strlen(tag)) == 0;
}

bool crash_is_about_mutex(const char *line)
{
    return begins_with(line, REPORT_TAG_MUTEX);
}

bool crash_begins_report(const char *line, bool in_report)
{
    bool is_assertion = strstr(line, ": Assertion `") != NULL; // glibc's words
    if (is_assertion || begins_with(line, REPORT_TAG_DEADLOCK))
        return true;
    return !in_report && (crash_is_about_mutex(line) ||
                          strstr(line, REPORT_TAG_SIGNAL) != NULL ||
                          strstr(line, REPORT_TAG_SPINS) != NULL);
}
