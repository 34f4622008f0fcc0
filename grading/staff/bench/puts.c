// Measures the leader's cost per Put in lab 3's store on Raft, with 64 clients:
// context switches, processor time and, if strace is installed, system calls.
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/process.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/echo.h"
#include "grading/staff/bench/rafts.h"

enum {
    CLIENTS = 64,
    MEASURE_MS = 2000,
};

struct costs {
    double switches, seconds, puts;
};

// Adds up the numbers that follow `field` in a file in /proc.
static double sum_of(const char *path, const char *field)
{
    char line[256];
    double sum = 0;
    FILE *file = fopen(path, "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        const char *at = strstr(line, field);
        if (at != NULL)
            sum += strtod(at + strlen(field), NULL);
    }
    if (file != NULL)
        fclose(file); // NULL if the thread has exited
    return sum;
}

static double switches_of(int64_t pid)
{
    char *threads = xasprintf("/proc/%" PRId64 "/task", pid);
    DIR *folder = opendir(threads);
    if (folder == NULL) {
        bench_check(false, threads);
        return 0;
    }
    double sum = 0;
    for (const struct dirent *e; (e = readdir(folder)) != NULL;) {
        char *status = xasprintf("%s/%s/status", threads, e->d_name);
        sum += sum_of(status, "voluntary_ctxt_switches:"); // and nonvoluntary
        free(status);
    }
    closedir(folder);
    free(threads);
    return sum;
}

static double seconds_of(int64_t pid)
{
    char *path = xasprintf("/proc/%" PRId64 "/stat", pid);
    FILE *file = fopen(path, "re");
    unsigned long user = 0, system = 0;
    bench_check(file != NULL &&
                    fscanf(file,
                           "%*d (%*[^)]) %*c %*d %*d %*d %*d %*d %*u %*u %*u "
                           "%*u %*u %lu %lu",
                           &user, &system) == 2,
                path);
    fclose(file);
    free(path);
    return (double)(user + system) / (double)sysconf(_SC_CLK_TCK);
}

static struct costs now(const struct store_load *load, int64_t pid)
{
    return (struct costs){switches_of(pid), seconds_of(pid),
                          (double)store_load_puts(load)};
}

// Lets the clients work for one measurement, and for at least one Put.
static void measure(const struct store_load *load)
{
    uint64_t before = store_load_puts(load);
    while (store_load_puts(load) == before) // ends: a failed Put ends the bench
        clock_sleep_ms(bench_size(MEASURE_MS));
}

static void report(const char *what, const char *unit, double value)
{
    bench_tell(&(struct bench){.name = what, .unit = unit}, value, 0);
}

// Reads strace's total of system calls: the 4th column of its last line.
static double total_of(const char *path)
{
    char line[256] = "";
    double calls = 0;
    FILE *file = fopen(path, "re");
    bench_check(file != NULL, path);
    while (fgets(line, sizeof line, file) != NULL)
        if (strstr(line, " total") != NULL)
            bench_check(sscanf(line, "%*s %*s %*s %lf", &calls) == 1, line);
    fclose(file);
    return calls;
}

static void count_calls(const struct rafts *r, struct store_client *clients,
                        int64_t pid, const char *program)
{
    char *out = xasprintf("%s/strace", r->folder);
    char *status = xasprintf("/proc/%" PRId64 "/status", pid);
    char number[24];
    snprintf(number, sizeof number, "%" PRId64, pid);
    struct process *strace = store_spawn((const char *[]){
        program, "-q", "-f", "-c", "-o", out, "-p", number, NULL});
    int64_t deadline_ms = clock_now_ms() + BENCH_TIMEOUT_MS;
    while (sum_of(status, "TracerPid:") == 0) {
        bench_check(clock_now_ms() < deadline_ms, "strace");
        clock_sleep_ms(10);
    }
    struct store_load *load = store_load_start(clients, CLIENTS);
    measure(load);
    double puts = (double)store_load_puts(load);
    store_load_stop(load);
    process_terminate(strace);
    process_wait(strace, deadline_ms + MEASURE_MS, NULL);
    process_free(strace);
    report("leader's system calls per Put", "calls", total_of(out) / puts);
    free(status);
    free(out);
}

int main(int argc, char **argv)
{
    if (bench_mode_of(argc, argv) != BENCH_FREE)
        return 0;
    struct rafts r;
    struct store_client clients[CLIENTS];
    rafts_start(&r, rafts_memory(), false);
    int64_t pid = process_id(r.servers[rafts_leader(&r)]);
    for (int i = 0; i < CLIENTS; i++)
        clients[i] = rafts_client(&r);
    struct store_load *load = store_load_start(clients, CLIENTS);
    clock_sleep_ms(MEASURE_MS / 4); // lets all clients start
    struct costs before = now(load, pid);
    measure(load);
    struct costs after = now(load, pid);
    store_load_stop(load);
    double puts = after.puts - before.puts;
    report("leader's context switches per Put", "times",
           (after.switches - before.switches) / puts);
    report("leader's processor time per Put", "us",
           (after.seconds - before.seconds) * 1e6 / puts);
    char *strace = bench_find_program("strace");
    if (strace != NULL)
        count_calls(&r, clients, pid, strace);
    free(strace);
    rafts_stop(&r);
    return 0;
}
