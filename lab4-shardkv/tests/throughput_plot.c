// `make throughput`: measures how many operations one to four groups answer in
// a second of virtual time, and draws a chart. It gives no points.
//
// In the simulation computing takes no time, so nothing would limit a group.
// Here each node receives at most BYTES_PER_S (world_limit_bandwidth). So the
// rate depends on which messages a solution sends, on their sizes, and on which
// servers receive them. It does not depend on how fast the code runs.
//
// The groups join one by one, and the clients stay the same. The chart goes to
// the file that LAB_CHART names, if the whole run has had only right answers.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/runtime/clock.h"
#include "common/runtime/world.h"
#include "grading/workload.h"
#include "lab4-shardkv/tests/groups.h"

enum {
    CLIENTS = 48,
    BYTES_PER_S = 1000 * 1000,
    VALUE_BYTES = 1000,
    WARM_UP_TICKS = 8, // clerks learn the configuration, and queues fill
    MEASURED_TICKS = 80,
    BAR_COLUMNS = 40, // for GROUPS_MAX times the rate of one group
};

#define GROUPS "abcd"
#define CLIENT_NAMES                                                           \
    "k1 k2 k3 k4 k5 k6 k7 k8 k9 k10 k11 k12 k13 k14 k15 k16 k17 k18 k19 k20 "  \
    "k21 k22 k23 k24 k25 k26 k27 k28 k29 k30 k31 k32 k33 k34 k35 k36 k37 k38 " \
    "k39 k40 k41 k42 k43 k44 k45 k46 k47 k48"

// --- The clients -----------------------------------------------------------

// A client either puts a new random key, or gets the key that it has put last.
// It chooses at random: with a fixed order, all clients would put at once.
struct user {
    char name[16];
    char key[32];
    char value[VALUE_BYTES + 1]; // the key, padded with blanks
    enum { USER_IDLE, USER_PUTS, USER_GETS } state;
};

// Waits for the user's operation, if there is one, and checks the answer.
static void end_operation(struct cluster *c, struct user *u)
{
    if (u->state == USER_PUTS)
        kv_done(c, u->name);
    if (u->state == USER_GETS)
        kv_expect_answer(c, kv_end(c, u->name), u->value);
    u->state = USER_IDLE;
}

static void begin_next_operation(struct cluster *c, struct user *u)
{
    end_operation(c, u);
    if (u->key[0] != '\0' && cluster_random(c, 2) == 0) {
        kv_begin_get(c, u->name, u->key);
        u->state = USER_GETS;
        return;
    }
    snprintf(u->key, sizeof u->key, "%s.%" PRIx64, u->name,
             cluster_random(c, UINT32_MAX));
    snprintf(u->value, sizeof u->value, "%-*s", VALUE_BYTES, u->key);
    kv_begin_put(c, u->name, u->key, u->value);
    u->state = USER_PUTS;
}

// Keeps all users busy for so many ticks. Returns the number of answers.
static unsigned run_users(struct cluster *c, struct user *users, int ticks)
{
    unsigned answers = 0;
    struct cluster_wait wait = CLUSTER_WAIT(c, "", ticks, "the clients work");
    while (cluster_wait_not(&wait, false)) { // ends: after `ticks`
        for (struct user *u = users; u < users + CLIENTS; u++) {
            if (u->state != USER_IDLE && kv_runs(c, u->name))
                continue;
            answers += u->state != USER_IDLE;
            begin_next_operation(c, u);
        }
    }
    return answers;
}

// --- Measuring -------------------------------------------------------------

struct point {
    struct owners owners;
    double rate;  // operations per second
    double calls; // that the groups' servers have received, per operation
};

static uint64_t calls_at_groups(struct cluster *c, int groups)
{
    uint64_t calls = 0;
    for (int i = 0; i < groups * REPLICAS; i++) {
        const char name[] = {GROUPS[i / REPLICAS], (char)('1' + i % REPLICAS),
                             '\0'};
        calls += cluster_ran(c, NULL, name, NULL);
    }
    return calls;
}

static struct point measure(struct cluster *c, struct user *users, int groups)
{
    struct point p = {.owners = newest(c)};
    cluster_log(c, "measuring with %d of %d groups", groups, GROUPS_MAX);
    world_limit_bandwidth(BYTES_PER_S);
    run_users(c, users, WARM_UP_TICKS);
    uint64_t calls = calls_at_groups(c, groups);
    int64_t begun_ms = clock_now_ms();
    unsigned answers = run_users(c, users, MEASURED_TICKS);
    if (answers == 0)
        cluster_fail_waiting(c, "no operation was answered in %d ticks",
                             MEASURED_TICKS);
    p.rate = 1000.0 * answers / (double)(clock_now_ms() - begun_ms);
    p.calls = (double)(calls_at_groups(c, groups) - calls) / answers;
    for (struct user *u = users; u < users + CLIENTS; u++)
        end_operation(c, u);
    world_limit_bandwidth(0); // moves are not measured
    return p;
}

// --- The chart -------------------------------------------------------------

// The bar is cut off at BAR_COLUMNS; dots continue it to linear growth.
static void print_row(FILE *out, const struct point *p, int groups,
                      double speedup)
{
    int width = fprintf(out, "%6d ", groups);
    for (int i = 0; i < groups; i++)
        width += fprintf(out, "%c%u", i == 0 ? ' ' : '+',
                         shards_of(&p->owners, GROUPS[i]));
    fprintf(out, "%*s %8.2f %6.0f %7.2f  ", 15 - width, "", p->calls, p->rate,
            speedup);
    int unit = BAR_COLUMNS / GROUPS_MAX;
    int bar = (int)(speedup * unit + 0.5);
    for (int i = 0; i < BAR_COLUMNS && (i < bar || i < groups * unit); i++)
        fputc(i < bar ? '#' : '.', out);
    fputc('\n', out);
}

static void print_chart(FILE *out, const struct point *points, uint64_t seed)
{
    fprintf(out,
            "Throughput in virtual time: %d clients put and get random keys "
            "(seed %" PRIu64 ").\n\n"
            "groups  shards  calls/op  ops/s speedup  # measured, . linear\n",
            CLIENTS, seed);
    for (int i = 0; i < GROUPS_MAX; i++)
        print_row(out, &points[i], i + 1, points[i].rate / points[0].rate);
    fprintf(
        out,
        "\nThe only limit: each node receives %d kB a second, one message at a "
        "time.\n"
        "Computing and sending take no time. A value has %d bytes.\n"
        "calls/op: requests that the groups' servers receive, per operation.\n",
        BYTES_PER_S / 1000, VALUE_BYTES);
}

static void save_chart(struct cluster *c, const struct point *points)
{
    const char *path = getenv("LAB_CHART");
    if (path == NULL)
        return;
    FILE *out = fopen(path, "w");
    if (out != NULL)
        print_chart(out, points, cluster_seed(c));
    if (out == NULL || fclose(out) != 0)
        cluster_fail(c, "cannot write the chart to %s", path);
}

static void plot_throughput(struct cluster *c)
{
    start_groups(c, GROUPS);
    struct user users[CLIENTS] = {};
    for (struct user *u = users; u < users + CLIENTS; u++) {
        snprintf(u->name, sizeof u->name, "k%d", (int)(u - users) + 1);
        start_clerks(c, u->name); // one process would share one bandwidth
    }
    struct point points[GROUPS_MAX];
    for (int i = 0; i < GROUPS_MAX; i++) {
        join(c, (const char[]){GROUPS[i], '\0'});
        await_settled(c, GROUPS);
        // A broken service fails here, with one client to describe.
        kv_put(c, "k1", "trial", "1");
        kv_expect(c, "k1", "trial", "1");
        points[i] = measure(c, users, i + 1);
    }
    save_chart(c, points);
}

#define NODES                                                                  \
    MASTERS " " GROUP_A " " GROUP_B " " GROUP_C " d1 d2 d3 adm " CLIENT_NAMES

// grading/make/choose and running.mk know this name.
static const struct cluster_test tests[] = {
    CLUSTER_TEST("4b", 120, NODES, "2.1", 0, GRADED_PROGRESS,
                 "throughput of one to four groups", plot_throughput,
                 "While groups join one by one, each operation is answered, "
                 "and each Get returns what its client has put.",
                 .repetitions = 1, .fast_only = "it measures rates"),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab4 plot", &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
