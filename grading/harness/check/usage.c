// usage.c - limits the memory, output and processor time of tested code.
//
// This file has three parts. The first scales a limit of processor time to this
// machine's processor. The second compares what a process has used with the
// limits, whose values RULE_* come from findings.def; the result is a finding,
// the outcome that grading uses. The third lets a unit test's process watch
// itself, with a timer that fires only while the process computes.
//
// Three environment variables scale the limits:
//
//     LAB_TIME_SCALE      multiplies all limits of elapsed time
//     LAB_MACHINE_FACTOR  is the part of that which is due to a slow machine
//     LAB_LOOP_SCALE      is below 1 once tests of this part of the lab have
//                         looped, so that further loops end sooner
#include "grading/harness/check/usage.h"

#include <errno.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sanitizer.h"
#include "common/runtime/world.h"
#include "grading/harness/check/limit.h"
#include "grading/harness/check/setting.h"

enum {
    CHECK_INTERVAL_NS = 50000000, // of processor time
    BLOCK_BYTES = 4096, // a block of work generates this many random bytes
    BLOCKS_TIMED = 150, // this many blocks measure the processor's speed
    KIB = 1 << 10,
    MIB = 1 << 20,
};

// --- The speed of the processor ----------------------------------------------

// This makes the system call directly. Since glibc 2.41, getrandom() computes
// in the calling process instead of in the kernel.
bool usage_compute_block(void)
{
    char bytes[BLOCK_BYTES];
    return syscall(SYS_getrandom, bytes, sizeof bytes, 0) >= 0;
}

// `machine_factor` says how many times slower this machine is than the
// reference machine, for any reason. Returns how many times slower its
// processor is, as a number from 1 to `machine_factor`.
static double processor_factor(double machine_factor)
{
    if (machine_factor <= 1)
        return machine_factor;
    double start_s = limit_clock_s(CLOCK_THREAD_CPUTIME_ID);
    for (int i = 0; i < BLOCKS_TIMED; i++)
        if (!usage_compute_block())
            return machine_factor;
    double took_s = limit_clock_s(CLOCK_THREAD_CPUTIME_ID) - start_s;
    double factor = took_s * 1e9 / (BLOCKS_TIMED * USAGE_BLOCK_NS);
    if (factor > machine_factor)
        return machine_factor;
    return factor > 1 ? factor : 1;
}

// A busy machine needs more elapsed time, but no more processor time. So this
// function replaces the machine's factor in `seconds` by the processor's.
double usage_cpu_limit_s(double seconds)
{
    double machine_factor = setting_number("LAB_MACHINE_FACTOR", 1);
    // `seconds` was stretched by LAB_TIME_SCALE. If that is less than the
    // machine's factor, the factor is not in it, and cannot be divided out.
    if (machine_factor > setting_number("LAB_TIME_SCALE", 1))
        machine_factor = 1;
    return seconds / machine_factor * processor_factor(machine_factor) *
           setting_number("LAB_LOOP_SCALE", 1);
}

// --- The limits --------------------------------------------------------------

// A simulation has all nodes in one process, so its limit is higher.
static int memory_limit_mib(void)
{
    return world_is_simulated() ? RULE_SIMULATION_MIB : RULE_MEMORY_MIB;
}

enum finding usage_check(struct usage used, double cpu_limit_s)
{
    if (used.memory > (int64_t)memory_limit_mib() * MIB)
        return FINDING_TOO_MUCH_MEMORY;
    if (used.output >= (int64_t)RULE_OUTPUT_MIB * MIB)
        return FINDING_TOO_MUCH_OUTPUT;
    if (cpu_limit_s > 0 && used.cpu_s > cpu_limit_s)
        return FINDING_ENDLESS_LOOP;
    return FINDING_PASSED;
}

char *usage_explain(enum finding finding, const char *who, double cpu_limit_s)
{
    if (finding == FINDING_TOO_MUCH_MEMORY)
        return xasprintf("%s has exceeded the limit of %d MiB of memory", who,
                         memory_limit_mib());
    if (finding == FINDING_TOO_MUCH_OUTPUT)
        return xasprintf("%s has exceeded the limit of %d MiB for its output "
                         "or a file",
                         who, RULE_OUTPUT_MIB);
    if (finding == FINDING_ENDLESS_LOOP)
        return xasprintf(
            "%s has exceeded the limit of %.2g s of processor time "
            "without progress (an endless loop?)",
            who, cpu_limit_s);
    return NULL;
}

// --- Watching this process ---------------------------------------------------

// usage_watch sets these for the signal handler.
static double own_cpu_limit_s;
static double progressed_s; // the processor time at the last progress
static volatile sig_atomic_t has_progressed; // since the last check
static bool measures_memory;
static int64_t output_before; // earlier tests may have printed to the same file
static void (*on_exceeded)(enum finding finding);

// The runner redirects standard output to a file, whose size this returns.
static int64_t output_size(void)
{
    struct stat file;
    return fstat(STDOUT_FILENO, &file) == 0 ? file.st_size : 0;
}

// This is the timer's signal handler.
static void check_own_usage([[maybe_unused]] int signal_number)
{
    int *error = &errno; // NOLINT(bugprone-signal-handler): POSIX allows it
    int saved_errno = *error;
    struct rusage own;
    getrusage(RUSAGE_SELF, &own);
    if (has_progressed)
        progressed_s = limit_cpu_s(RUSAGE_SELF);
    has_progressed = false;
    struct usage used = {
        .memory = measures_memory ? (int64_t)own.ru_maxrss * KIB : -1,
        .output = output_size() - output_before,
        .cpu_s = limit_cpu_s(RUSAGE_SELF) - progressed_s,
    };
    enum finding finding = usage_check(used, own_cpu_limit_s);
    if (finding != FINDING_PASSED)
        on_exceeded(finding);
    *error = saved_errno;
}

void usage_set_cpu_limit(double cpu_limit_s)
{
    own_cpu_limit_s = cpu_limit_s;
}

void usage_note_progress(void)
{
    has_progressed = true;
}

void usage_watch(double cpu_limit_s, void (*exceeded)(enum finding finding))
{
    own_cpu_limit_s = cpu_limit_s;
    progressed_s = 0; // a forked process starts with no processor time
    on_exceeded = exceeded;
    output_before = output_size();
    // The memory of a sanitizer or of valgrind would count as the test's.
#ifndef WITH_SANITIZER
    measures_memory = !RUNNING_ON_VALGRIND;
#endif
    // SIGRTMAX - 1 is taken by the time limit (limit.c).
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL,
                             .sigev_signo = SIGRTMAX - 2};
    struct itimerspec periodic = {.it_interval.tv_nsec = CHECK_INTERVAL_NS,
                                  .it_value.tv_nsec = CHECK_INTERVAL_NS};
    timer_t timer;
    sigaction(event.sigev_signo,
              &(struct sigaction){.sa_handler = check_own_usage,
                                  .sa_flags = SA_RESTART},
              NULL);
    if (timer_create(CLOCK_PROCESS_CPUTIME_ID, &event, &timer) == 0)
        timer_settime(timer, 0, &periodic, NULL);
}
