// habits.c - a program that uses nothing but the C library. libc_test.c runs it
// as a process and as a node; argv[1] names the function to run.
//
// The functions sleep between steps that share state, so that other nodes run.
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

#ifdef STRICT_SIGNAL // as <signal.h> does without _GNU_SOURCE
#define signal __sysv_signal
#endif

static void let_others_run(void)
{
    usleep(2000);
}

// --- Ending -----------------------------------------------------------------

static void say_first(void)
{
    fputs("registered first\n", stderr);
}

static void say_late(void)
{
    fputs("registered by a handler\n", stderr);
}

static void say_status(int status, void *arg)
{
    fprintf(stderr, "%s %d\n", (const char *)arg, status);
    atexit(say_late);
}

static void say_quick(void)
{
    fputs("quick\n", stderr);
}

// Leaves exit handlers, and a line in the buffer of a stream.
// NOLINTBEGIN(clang-analyzer-unix.Stream): it stays open on purpose
static void returns(void)
{
    atexit(say_first);
    on_exit(say_status, "status");
    at_quick_exit(say_quick);
    FILE *stream = fdopen(dup(STDERR_FILENO), "a");
    assert(stream != NULL);
    fputs("flushed\n", stream);
    let_others_run();
}
// NOLINTEND(clang-analyzer-unix.Stream)

static void exits(void)
{
    returns();
    exit(256 + 3);
}

static void exits_at_once(void)
{
    returns();
    _exit(4);
}

static void exits_as_in_c99(void)
{
    returns();
    _Exit(5);
}

static void exits_quickly(void)
{
    returns();
    quick_exit(6);
}

static void calls_err(void)
{
    returns();
    errno = ENOENT;
    err(7, "file %d", 1);
}

static void calls_errx(void)
{
    returns();
    errx(8, "file %d", 2);
}

static void calls_error(void)
{
    returns();
    error(0, 0, "goes on");
    error_at_line(0, EIO, "input", 12, "goes %s", "on");
    error(9, ENOENT, "file %d", 3);
}

// --- Random numbers ---------------------------------------------------------

static void draw_each(void)
{
    static unsigned short state[3];
    static unsigned own;
    SHOW(rand());
    SHOW(random());
    let_others_run();
    SHOW(rand_r(&own));
    SHOW(drand48() * 1e9);
    SHOW(lrand48());
    SHOW(mrand48());
    SHOW(erand48(state) * 1e9);
    SHOW(nrand48(state));
    SHOW(jrand48(state));
}

static void numbers(void)
{
    draw_each();
    srand(7);
    srand48(7);
    draw_each();
    srandom(8);
    SHOW(seed48((unsigned short[]){1, 2, 3})[0]);
    draw_each();
    static int32_t table[16];
    char *first = initstate(9, (char *)table, sizeof table);
    lcong48((unsigned short[]){1, 2, 3, 5, 6, 7, 8});
    draw_each();
    SHOW(setstate(first) == (char *)table);
    draw_each();
}

// glibc has these from 2.36 on. The simulation always has them.
__attribute__((weak)) uint32_t bsd_random(void) __asm__("arc4random");
__attribute__((weak)) uint32_t
bsd_uniform(uint32_t limit) __asm__("arc4random_uniform");
__attribute__((weak)) void bsd_fill(void *out,
                                    size_t size) __asm__("arc4random_buf");

// Each line comes from one source, and must differ from seed to seed.
static void entropy(void)
{
    volatile size_t size = sizeof(long); // unknown, so that read is fortified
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
    SHOW(bsd_random());
    SHOW(bsd_uniform(1000000000));
    bsd_fill(&word, size);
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

    SHOW(nanosleep(&(struct timespec){.tv_nsec = -1}, NULL) + errno);
    SHOW(clock_nanosleep(CLOCK_MONOTONIC, 0, &(struct timespec){-1, 0}, NULL));
    SHOW(clock_gettime(4711, &end) + errno);
}

// Takes two days in a process.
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

// Each line must differ between nodes that start at the same time.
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

// The same run as `sleeps`.
static void sleeps_and_logs(void)
{
    time_t now = time(NULL);
    srand((unsigned)now);
    signal(SIGPIPE, SIG_IGN);
    printf("%d %s %s", rand(), strerror(EIO), ctime(&now));
    let_others_run();
}

// --- Static variables and settings ------------------------------------------

// Its nodes use different arguments, since their pids differ.
static void statics(void)
{
    char text[32];
    snprintf(text, sizeof text, "first,%d", getpid());
    SHOW(strcmp(strtok(text, ","), "first"));
    const char *unknown = strerror(-getpid());
    time_t t = getpid();
    const struct tm *date = gmtime(&t);
    const char *line = asctime(date);
    SHOW(hcreate(10));
    SHOW(hsearch((ENTRY){"key", text}, ENTER) != NULL);
    let_others_run();

    SHOW(strtok(NULL, ",") - text);
    SHOW(strtol(strrchr(unknown, ' '), NULL, 10) + getpid());
    struct tm expected;
    char expected_line[32];
    SHOW(date->tm_sec == gmtime_r(&t, &expected)->tm_sec);
    SHOW(strcmp(line, asctime_r(&expected, expected_line)));
    SHOW(hsearch((ENTRY){"key", NULL}, FIND)->data == text);
    hdestroy();
    t = 1000000000;
    printf("%s, %d, %s", strerror(ENOENT), localtime(&t)->tm_year, ctime(&t));
}

// NOLINTBEGIN(bugprone-signal-handler): students' handlers do this
static void say_signal(int number)
{
    printf("caught %d\n", number);
    exit(10);
}
// NOLINTEND(bugprone-signal-handler)

static void settings(void)
{
    SHOW(setlocale(LC_ALL, "C") != NULL);
    SHOW(signal(SIGUSR1, SIG_IGN) == SIG_DFL);
    let_others_run();
    SHOW(signal(SIGUSR1, say_signal) == SIG_IGN);
    struct sigaction old;
    SHOW(sigaction(SIGUSR1, NULL, &old) == 0 && old.sa_handler == say_signal);
    SHOW(signal(SIGKILL, SIG_IGN) == SIG_ERR && errno == EINVAL);
    sigset_t all;
    sigfillset(&all);
    SHOW(sigprocmask(SIG_BLOCK, &all, NULL));
}

static void handles_sigterm(void)
{
    signal(SIGTERM, say_signal);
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
        {"returns", returns},
        {"exits", exits},
        {"exits_at_once", exits_at_once},
        {"exits_as_in_c99", exits_as_in_c99},
        {"exits_quickly", exits_quickly},
        {"calls_err", calls_err},
        {"calls_errx", calls_errx},
        {"calls_error", calls_error},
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
    return run_named(all, argc, argv);
}
