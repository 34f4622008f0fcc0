// limit.c - enforces a test's time limit, fairly even on a busy machine.
//
// A plain timeout would fail correct code whenever other programs keep the test
// from running. So when the timer fires, its handler asks the kernel how long
// the test has waited for a processor, and sets the timer again to make up for
// that. Only when nothing is left to make up does it call the function that
// ends the test. trial.c starts the timer in each test's process.
//
// For example, a test with a limit of 10 s has waited for 3 s when the timer
// fires. It is allowed 13 s, so the timer is set to 3 s. However long the test
// waits, it gets at most LIMIT_STRETCH times its limit.
#include "grading/harness/check/limit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

// If less time than this is left, the limit counts as expired.
static const double MIN_REMAINDER_S = 0.001;

static timer_t timer;
static bool has_timer;
static double limit_s;
static double started_s;       // when the timer was last restarted
static double waited_before_s; // limit_waited_s() at that time
static void (*on_timeout)(void);

// /proc/self/schedstat has three numbers: nanoseconds on a processor,
// nanoseconds waiting for one, and time slices. This function runs in a signal
// handler, so it parses the second number without sscanf.
double limit_waited_s(void)
{
    char text[128];
    int fd = open("/proc/self/schedstat", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    ssize_t size = read(fd, text, sizeof text);
    close(fd);
    ssize_t at = 0;
    while (at < size && text[at] != ' ')
        at++;
    double ns = 0;
    for (at++; at < size && text[at] >= '0' && text[at] <= '9'; at++)
        ns = ns * 10 + (text[at] - '0');
    return ns / 1e9;
}

static void set_timer(double seconds)
{
    time_t whole = (time_t)seconds;
    struct itimerspec when = {.it_value.tv_sec = whole,
                              .it_value.tv_nsec =
                                  (long)((seconds - (double)whole) * 1e9)};
    timer_settime(timer, 0, &when, NULL);
}

double limit_clock_s(clockid_t clock)
{
    struct timespec time = {};
    clock_gettime(clock, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

double limit_cpu_s(int processes)
{
    struct rusage usage;
    getrusage(processes, &usage);
    return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

// Extends the limit by the time spent waiting for a processor, or ends the
// test. The remainder is computed from the start of the test. On a busy machine
// this handler runs late itself, and must not grant that delay a second time.
static void handle_timer([[maybe_unused]] int signal_number)
{
    int *error = &errno; // NOLINT(bugprone-signal-handler): POSIX allows it
    int saved_errno = *error;
    double elapsed_s = limit_clock_s(CLOCK_MONOTONIC) - started_s;
    double allowed_s = limit_s + limit_waited_s() - waited_before_s;
    if (allowed_s > limit_s * LIMIT_STRETCH)
        allowed_s = limit_s * LIMIT_STRETCH;
    if (allowed_s - elapsed_s > MIN_REMAINDER_S)
        set_timer(allowed_s - elapsed_s);
    else
        on_timeout();
    *error = saved_errno;
}

// getrusage covers only the children that have been waited for, so the time of
// the `running` child, unless that is 0, is read from its own clock.
bool limit_extend(pid_t running)
{
    double left_s = limit_s - limit_cpu_s(RUSAGE_CHILDREN);
    clockid_t clock;
    if (running > 0 && clock_getcpuclockid(running, &clock) == 0)
        left_s -= limit_clock_s(clock);
    if (left_s > MIN_REMAINDER_S)
        set_timer(left_s);
    return left_s > MIN_REMAINDER_S;
}

void limit_pause(void)
{
    if (has_timer)
        set_timer(0);
}

void limit_restart(void)
{
    waited_before_s = limit_waited_s();
    started_s = limit_clock_s(CLOCK_MONOTONIC);
    if (has_timer)
        set_timer(limit_s);
}

void limit_start(double seconds, void (*timed_out)(void))
{
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL,
                             .sigev_signo = SIGRTMAX - 1};
    limit_s = seconds;
    on_timeout = timed_out;
    signal(SIGRTMAX - 1, handle_timer);
    has_timer = timer_create(CLOCK_MONOTONIC, &event, &timer) == 0;
    limit_restart();
}
