#include "grading/harness/check/limit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

static const double LEAST_S = 0.001; // a shorter remainder counts as expired

static timer_t timer;
static double limit_s;
static double started_s;
static double waited_before_s;
static void (*on_late)(void);

// Runs in a signal handler, so it cannot use sscanf.
double limit_waited_s(void)
{
    char text[128]; // ns running, ns waiting, time slices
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

static void arm(double seconds)
{
    time_t whole = (time_t)seconds;
    struct itimerspec when = {.it_value.tv_sec = whole,
                              .it_value.tv_nsec =
                                  (long)((seconds - (double)whole) * 1e9)};
    timer_settime(timer, 0, &when, NULL);
}

static double now_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

// Counts from the start, and not from now: on a busy machine this handler is
// late itself, and that delay would be granted again each time.
static void at_limit(int number)
{
    (void)number;
    int *error = &errno; // NOLINT(bugprone-signal-handler): POSIX allows it
    int saved = *error;
    double elapsed_s = now_s() - started_s;
    double allowed_s = limit_s + limit_waited_s() - waited_before_s;
    if (allowed_s > limit_s * LIMIT_STRETCH)
        allowed_s = limit_s * LIMIT_STRETCH;
    if (allowed_s - elapsed_s > LEAST_S)
        arm(allowed_s - elapsed_s);
    else
        on_late();
    *error = saved;
}

bool limit_extend(pid_t running)
{
    struct rusage ended;
    struct timespec used = {0};
    clockid_t clock;
    getrusage(RUSAGE_CHILDREN, &ended);
    if (running > 0 && clock_getcpuclockid(running, &clock) == 0)
        clock_gettime(clock, &used);
    double left_s =
        limit_s - (double)used.tv_nsec / 1e9 -
        (double)(ended.ru_utime.tv_usec + ended.ru_stime.tv_usec) / 1e6 -
        (double)(used.tv_sec + ended.ru_utime.tv_sec + ended.ru_stime.tv_sec);
    if (left_s > LEAST_S)
        arm(left_s);
    return left_s > LEAST_S;
}

void limit_start(double seconds, void (*late)(void))
{
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL,
                             .sigev_signo = SIGRTMAX - 1};
    limit_s = seconds;
    waited_before_s = limit_waited_s();
    started_s = now_s();
    on_late = late;
    signal(SIGRTMAX - 1, at_limit);
    if (timer_create(CLOCK_MONOTONIC, &event, &timer) == 0)
        arm(seconds);
}
