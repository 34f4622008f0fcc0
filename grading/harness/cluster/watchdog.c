// watchdog.c - ends a node that exceeds a limit of check/usage.h. Output ends
// no node: a log that is too long is emptied.
//
// It is a thread of its own, since the test may be blocked in a call to that
// very node. A node's processor time counts only from the test's last progress,
// so a node may be busy for as long as its clients get answers.
//
// A node may also poll while the test waits, and only the test's outcome shows
// whose wait that was. So processor time fails no test: it explains a failure.
// Only in a part that has failed so before is a node ended at that limit, since
// each further test would keep the processors busy until its timeout.
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/output.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/check/usage.h"
#include "grading/harness/cluster/cluster_private.h"

enum {
    LOOK_MS = 50,
    RECENT_MS = 1000, // from the end of a wait to the failure that it causes
};
static const double BUSY_S = 0.01; // a node that used less has hardly grown

struct watched {
    bool runs;
    clockid_t clock;
    double at_progress_s;     // its processor time at the test's last progress
    double measured_s;        // and when its sizes were last read
    int64_t suspect_until_ms; // its processor time explains an earlier failure
};

struct watchdog {
    struct cluster *c;
    double cpu_limit_s;
    bool is_known_to_loop;
    struct thread *thread;
    struct mutex lock; // guards the rest, and the processes that are watched
    struct cond stopped;
    bool is_stopping;
    uint64_t progress; // the test's, at the last look
    struct watched nodes[NAMES_MAX];
    const struct member *culprit; // NULL: no node has exceeded a limit
    enum finding finding;
};

static double cpu_s_of(const struct watched *node)
{
    struct timespec used = {0};
    clock_gettime(node->clock, &used); // fails only after the node's end
    return (double)used.tv_sec + (double)used.tv_nsec / 1e9;
}

// The node appends to its log, so it continues at the new end.
static void empty_full_log(const struct cluster *c, const struct member *home)
{
    char *path = cluster_path(c, "log/%s", home->name);
    struct stat log;
    int fd = -1;
    if (lstat(path, &log) == 0 && log.st_size >= (off_t)OUTPUT_KEPT_MIB << 20)
        fd = open(path, O_WRONLY | O_APPEND | O_TRUNC | O_NOFOLLOW | O_CLOEXEC);
    free(path);
    if (fd < 0)
        return;
    dprintf(fd, "(this log has reached %d MiB; earlier output is dropped)\n",
            OUTPUT_KEPT_MIB);
    close(fd);
}

static enum finding check_locked(struct watchdog *w, const struct member *home,
                                 bool has_progressed)
{
    struct watched *node = &w->nodes[home->number];
    double cpu_s = cpu_s_of(node);
    if (has_progressed)
        node->at_progress_s = cpu_s;
    if (cpu_s - node->measured_s < BUSY_S)
        return FINDING_PASSED;
    node->measured_s = cpu_s;
    empty_full_log(w->c, home);
    struct usage used = {.memory = process_memory(home->process),
                         .output = -1,
                         .cpu_s = cpu_s - node->at_progress_s};
    return usage_check(used, w->cpu_limit_s);
}

// Kills the first node that exceeds a limit, which fails the test. Others are
// stopped, so that they use nothing while the failure is reported.
static void halt_locked(struct watchdog *w, const struct member *home,
                        enum finding finding)
{
    bool is_first = w->culprit == NULL;
    if (is_first) {
        w->culprit = home;
        w->finding = finding;
        trial_declare(finding);
    }
    w->nodes[home->number].runs = false;
    cluster_note_stack(w->c, home);
    if (is_first)
        process_kill(home->process);
    else
        process_stop(home->process);
}

static void look_locked(struct watchdog *w)
{
    uint64_t progress = atomic_load(&w->c->progress);
    for (int i = 0; i < NAMES_MAX; i++) {
        const struct member *home = &w->c->members[i];
        if (!w->nodes[i].runs)
            continue;
        enum finding finding = check_locked(w, home, progress != w->progress);
        if (finding == FINDING_ENDLESS_LOOP && !w->is_known_to_loop)
            w->nodes[i].suspect_until_ms = clock_now_ms() + RECENT_MS;
        else if (finding != FINDING_PASSED)
            halt_locked(w, home, finding);
    }
    w->progress = progress;
}

static void watch(void *arg)
{
    struct watchdog *w = arg;
    mutex_lock(&w->lock);
    while (!w->is_stopping) { // ends: watchdog_stop
        cond_wait(&w->stopped, &w->lock, clock_now_ms() + LOOK_MS);
        look_locked(w);
    }
    mutex_unlock(&w->lock);
}

void watchdog_start(struct cluster *c)
{
    if (world_is_simulated() || setting("UNIT_GDB") != NULL)
        return;
    struct watchdog *w = xcalloc(1, sizeof *w);
    w->c = c;
    w->cpu_limit_s =
        usage_cpu_limit_s(RULE_NODE_S * setting_number("LAB_TIME_SCALE", 1));
    w->is_known_to_loop = setting_number("LAB_LOOP_SCALE", 1) < 1;
    mutex_init(&w->lock);
    cond_init(&w->stopped);
    int err = thread_start("watchdog", watch, w, &w->thread);
    if (err != ERR_OK) {
        trial_declare(FINDING_EXHAUSTED);
        cluster_fail(c, "the harness cannot start a thread: %s", err_text(err));
    }
    c->watchdog = w;
}

void watchdog_stop(struct cluster *c)
{
    struct watchdog *w = c->watchdog;
    if (w == NULL)
        return;
    mutex_lock(&w->lock);
    w->is_stopping = true;
    cond_broadcast(&w->stopped);
    mutex_unlock(&w->lock);
    thread_join(w->thread);
    cond_destroy(&w->stopped);
    mutex_destroy(&w->lock);
    free(w);
    c->watchdog = NULL;
}

void watchdog_set_running(struct cluster *c, const struct member *home,
                          bool runs)
{
    struct watchdog *w = c->watchdog;
    if (w == NULL)
        return;
    struct watched node = {.runs = false};
    if (runs)
        node.runs = clock_getcpuclockid((pid_t)process_id(home->process),
                                        &node.clock) == 0;
    mutex_lock(&w->lock);
    w->nodes[home->number] = node;
    mutex_unlock(&w->lock);
}

static void halt_suspects_locked(struct watchdog *w)
{
    int64_t now_ms = clock_now_ms();
    for (int i = 0; i < NAMES_MAX; i++)
        if (w->nodes[i].runs && now_ms < w->nodes[i].suspect_until_ms)
            halt_locked(w, &w->c->members[i], FINDING_ENDLESS_LOOP);
}

const struct member *watchdog_culprit(struct cluster *c, char **why)
{
    struct watchdog *w = c->watchdog;
    if (w == NULL)
        return NULL;
    mutex_lock(&w->lock);
    if (why != NULL && !trial_has_finding())
        halt_suspects_locked(w);
    const struct member *culprit = w->culprit;
    if (culprit != NULL && why != NULL)
        *why = usage_explain(w->finding, culprit->name, w->cpu_limit_s);
    mutex_unlock(&w->lock);
    return culprit;
}
