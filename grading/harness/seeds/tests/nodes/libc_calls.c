// libc_calls.c - a program that calls the C library's functions for exiting,
// random numbers, time and signals, and those with static state.
//
// libc_test.c runs it as a real process and as a simulated node, and compares
// the outputs. argv[1] names the function to run, and SHOW prints an expression
// with its value. To test another library function, SHOW its result.
//
// Simulated nodes share one process. So the functions sleep between calls that
// share state: if that state leaked between nodes, it would change meanwhile.
#include <assert.h>
#include <err.h>
#include <errno.h>
#include <error.h>
#include <fcntl.h>
#include <locale.h>
#include <search.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/time.h>
#include <threads.h>
#include <time.h>
#include <unistd.h>

#include "grading/harness/seeds/tests/nodes/node.h"

// Without _GNU_SOURCE, <signal.h> gives signal() this other name.
#ifdef STRICT_SIGNAL
#define signal __sysv_signal
#endif

static void let_others_run(void)
{
    usleep(2000);
}

// --- Exiting ----------------------------------------------------------------

static void first_exit_handler(void)
{
    fputs("registered first\n", stderr);
}

static void late_exit_handler(void)
{
    fputs("registered by a handler\n", stderr);
}

static void on_exit_handler(int status, void *arg)
{
    fprintf(stderr, "%s %d\n", (const char *)arg, status);
    atexit(late_exit_handler);
}

static void quick_exit_handler(void)
{
    fputs("quick\n", stderr);
}

// Registers exit handlers, and leaves a line in the buffer of a stream. The
// output then shows which of these each way of exiting runs or flushes.
// NOLINTBEGIN(clang-analyzer-unix.Stream): it stays open on purpose
static void prepare_exit(void)
{
    atexit(first_exit_handler);
    on_exit(on_exit_handler, "status");
    at_quick_exit(quick_exit_handler);
    FILE *stream = fdopen(dup(STDERR_FILENO), "a");
    assert(stream != NULL);
    fputs("flushed\n", stream);
    let_others_run();
}
// NOLINTEND(clang-analyzer-unix.Stream)

// Exits by calling the function that `how` names, which is NAME if argv[1] is
// "call:NAME". Returns if it is unknown.
static void exit_by(const char *how)
{
    prepare_exit();
    errno = ENOENT; // err() prints it
    if (strcmp(how, "exit") == 0)
        exit(256 + 3); // only the lowest byte counts
    if (strcmp(how, "_exit") == 0)
        _exit(4);
    if (strcmp(how, "_Exit") == 0)
        _Exit(5);
    if (strcmp(how, "quick_exit") == 0)
        quick_exit(6);
    if (strcmp(how, "err") == 0)
        err(7, "file %d", 1);
    if (strcmp(how, "errx") == 0)
        errx(8, "file %d", 2);
    if (strcmp(how, "error") == 0) {
        error(0, 0, "goes on");
        error_at_line(0, EIO, "input", 12, "goes %s", "on");
        error(9, ENOENT, "file %d", 3);
    }
}

// --- Random numbers ---------------------------------------------------------

static void show_each_generator(void)
{
    static unsigned short state[3];
    static unsigned rand_r_state;
    SHOW(rand());
    SHOW(random());
    let_others_run();
    SHOW(rand_r(&rand_r_state));
    SHOW(drand48() * 1e9);
    SHOW(lrand48());
    SHOW(mrand48());
    SHOW(erand48(state) * 1e9);
    SHOW(nrand48(state));
    SHOW(jrand48(state));
}

// Draws from each generator unseeded, and after each way of seeding it.
static void numbers(void)
{
    show_each_generator();
    srand(7);
    srand48(7);
    show_each_generator();
    srandom(8);
    SHOW(seed48((unsigned short[]){1, 2, 3})[0]);
    show_each_generator();
    static int32_t table[16];
    char *first = initstate(9, (char *)table, sizeof table);
    lcong48((unsigned short[]){1, 2, 3, 5, 6, 7, 8});
    show_each_generator();
    SHOW(setstate(first) == (char *)table);
    show_each_generator();
}

// glibc has arc4random and its relatives only from version 2.36 on, so they are
// declared weak. The simulator always has them.
__attribute__((weak)) uint32_t weak_arc4random(void) __asm__("arc4random");
__attribute__((weak)) uint32_t
weak_arc4random_uniform(uint32_t limit) __asm__("arc4random_uniform");
__attribute__((weak)) void
weak_arc4random_buf(void *out, size_t size) __asm__("arc4random_buf");

// Prints one line for each source of the system's random bytes. The values
// differ in each process, so this runs only as a node.
static void entropy(void)
{
    volatile size_t size = sizeof(long); // so that _FORTIFY_SOURCE checks read
    long word = 0;
    let_others_run();
    SHOW(getrandom(&word, size, 0) > 0 ? word : 0);
    SHOW(getentropy(&word, size) == 0 ? word : 0);
    int fd = open("/dev/urandom", O_RDONLY);
    SHOW(read(fd, &word, size) > 0 ? word : 0);
    close(fd);
    FILE *device = fopen("/dev/random", "r");
    assert(device != NULL);
    SHOW(fread(&word, size, 1, device) == 1 ? word : 0);
    fclose(device);
    SHOW(weak_arc4random());
    SHOW(weak_arc4random_uniform(1000000000));
    weak_arc4random_buf(&word, size);
    SHOW(word);
}

// --- Time -------------------------------------------------------------------

static int64_t now_us(clockid_t clock)
{
    struct timespec now;
    int result = clock_gettime(clock, &now);
    assert(result == 0);
    return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

// Prints comparisons rather than times, which would differ in each run.
static void clocks(void)
{
    int64_t start_us = now_us(CLOCK_MONOTONIC);
    struct timespec span = {.tv_nsec = 3000000};
    SHOW(usleep(3000));
    SHOW(nanosleep(&span, NULL));
    SHOW(clock_nanosleep(CLOCK_REALTIME, 0, &span, NULL));
    SHOW(thrd_sleep(&span, NULL));
    SHOW(now_us(CLOCK_MONOTONIC) - start_us >= 12000);

    int64_t end_us = now_us(CLOCK_REALTIME) + 5000;
    struct timespec end = {end_us / 1000000, end_us % 1000000 * 1000};
    SHOW(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &end, NULL));
    struct timeval day;
    SHOW(gettimeofday(&day, NULL));
    SHOW(day.tv_sec * 1000000 + day.tv_usec >= end_us);
    SHOW(timespec_get(&end, TIME_UTC));
    SHOW(labs(time(NULL) - end.tv_sec) < 60);

    // Invalid arguments must give the same errors.
    SHOW(nanosleep(&(struct timespec){.tv_nsec = -1}, NULL) + errno);
    SHOW(clock_nanosleep(CLOCK_MONOTONIC, 0, &(struct timespec){-1, 0}, NULL));
    SHOW(clock_gettime(4711, &end) + errno);
}

// Sleeps for two days, and then busy-waits on each clock. It runs only as a
// node, where that takes no real time.
static void long_waits(void)
{
    time_t start = time(NULL);
    sleep(2 * 86400);
    SHOW(time(NULL) - start);
    while (time(NULL) < start + (time_t)2 * 86400 + 2)
        continue;
    clock_t used = clock();
    while (clock() < used + CLOCKS_PER_SEC / 10)
        continue;
    SHOW(clock() / CLOCKS_PER_SEC);
    int64_t end_us = now_us(CLOCK_MONOTONIC) + 100000;
    while (now_us(CLOCK_MONOTONIC) < end_us)
        continue;
}

// Students seed generators from these clocks, so each line must differ between
// nodes that start at the same time.
static void seeds_from_clocks(void)
{
    struct timeval day;
    struct timespec now;
    SHOW(gettimeofday(&day, NULL) == 0 ? day.tv_usec : 0);
    SHOW(clock_gettime(CLOCK_MONOTONIC, &now) == 0 ? now.tv_nsec : 0);
}

static void sleeps(void)
{
    let_others_run();
}

// Adds calls that are typical of logging. They must not change the simulated
// run, which stays the same as that of `sleeps`.
static void sleeps_and_logs(void)
{
    time_t now = time(NULL);
    srand((unsigned)now);
    signal(SIGPIPE, SIG_IGN);
    printf("%d %s %s", rand(), strerror(EIO), ctime(&now));
    let_others_run();
}

// --- Static variables and settings ------------------------------------------

// Calls functions that keep static state, and checks that state after a sleep.
// The arguments contain the pid, so they differ between nodes.
static void statics(void)
{
    char text[32];
    snprintf(text, sizeof text, "first,%d", getpid());
    SHOW(strcmp(strtok(text, ","), "first"));
    const char *unknown_error = strerror(-getpid());
    time_t seconds = getpid();
    const struct tm *date = gmtime(&seconds);
    // NOLINTNEXTLINE(bugprone-unsafe-functions): asctime is under test
    const char *line = asctime(date);
    SHOW(hcreate(10));
    SHOW(hsearch((ENTRY){"key", text}, ENTER) != NULL);
    let_others_run();

    // The C library must still have this node's values. For example, the text
    // of strerror ends with this node's negative pid, so that sum is 0.
    SHOW(strtok(NULL, ",") - text);
    SHOW(strtol(strrchr(unknown_error, ' '), NULL, 10) + getpid());
    struct tm expected;
    char expected_line[32];
    SHOW(date->tm_sec == gmtime_r(&seconds, &expected)->tm_sec);
    // NOLINTNEXTLINE(bugprone-unsafe-functions): asctime is under test
    SHOW(strcmp(line, asctime_r(&expected, expected_line)));
    SHOW(hsearch((ENTRY){"key", NULL}, FIND)->data == text);
    hdestroy();
    seconds = 1000000000;
    printf("%s, %d, %s", strerror(ENOENT), localtime(&seconds)->tm_year,
           ctime(&seconds));
}

// NOLINTBEGIN(bugprone-signal-handler): students' handlers do this
static void signal_handler(int number)
{
    printf("caught %d\n", number);
    exit(10);
}
// NOLINTEND(bugprone-signal-handler)

// Changes settings that belong to the whole process.
static void settings(void)
{
    SHOW(setlocale(LC_ALL, "C") != NULL);
    SHOW(signal(SIGUSR1, SIG_IGN) == SIG_DFL);
    let_others_run();
    SHOW(signal(SIGUSR1, signal_handler) == SIG_IGN);
    struct sigaction old;
    SHOW(sigaction(SIGUSR1, NULL, &old) == 0 &&
         old.sa_handler == signal_handler);
    SHOW(signal(SIGKILL, SIG_IGN) == SIG_ERR && errno == EINVAL);
    sigset_t all;
    sigfillset(&all);
    SHOW(sigprocmask(SIG_BLOCK, &all, NULL));
}

static void handles_sigterm(void)
{
    signal(SIGTERM, signal_handler);
    sleep(60);
}

static void ignores_sigterm(void)
{
    signal(SIGTERM, SIG_IGN);
    sleep(60);
}

int node_main(int argc, char **argv)
{
    static const struct node_function all[] = {
        {"returns", prepare_exit},
        {"numbers", numbers},
        {"entropy", entropy},
        {"clocks", clocks},
        {"long_waits", long_waits},
        {"seeds_from_clocks", seeds_from_clocks},
        {"sleeps", sleeps},
        {"sleeps_and_logs", sleeps_and_logs},
        {"statics", statics},
        {"settings", settings},
        {"handles_sigterm", handles_sigterm},
        {"ignores_sigterm", ignores_sigterm},
        {NULL, NULL},
    };
    setvbuf(stdout, NULL, _IONBF, 0); // keeps its order with stderr
    if (argc == 2 && strncmp(argv[1], "call:", strlen("call:")) == 0)
        exit_by(argv[1] + strlen("call:"));
    return run_named(all, argc, argv);
}
