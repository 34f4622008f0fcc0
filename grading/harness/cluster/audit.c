// audit.c - after a test has failed, looks for a wrong answer behind the
// failure.
//
// A lost write often shows first as a timeout, although the wrong data is the
// more serious and more useful finding. So story.c calls audit_failure before
// it reports a failure. The *audit* ends all faults, and then calls the two
// functions of the lab's `struct auditor` (grading/audit.h) in four stages:
//
//   1. read_back has clients read the data.
//   2. judge looks for a wrong answer among all operations of the clients.
//   3. The busiest server is paused, so that another replica takes over, and
//      read_back runs again. This *failover* takes place only in a simulation,
//      and only if the test has called audit_with_failover.
//   4. judge runs again, if stage 3 has taken place.
//
// If a stage finds a wrong answer, the test fails with that. Otherwise the
// first failure is reported, as if there had been no audit.
//
// The control flow is unusual, because the harness's functions that fail a test
// never return. If a stage fails in another way or times out, the harness calls
// audit_continue from inside that stage, and the remaining stages run there.
#include "grading/audit.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/output.h"
#include "common/runtime/world.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/cluster/cluster_private.h"

enum {
    LOGS_MAX = NAMES_MAX + 2, // one for each node, and two of the harness
};

// An audit in progress. It is never freed, since it ends with the test.
struct audit {
    struct failure first;      // the failure that has started the audit
    struct trial_notes *notes; // what the test had noted for its report
    int64_t begun_ns;
    int64_t deadline_ms; // for the current attempt to read the data back
    // The number of calls that clients had made to each node before the audit.
    uint64_t calls[NAMES_MAX];
    bool has_failed_over; // stage 3 has begun, or was skipped
    bool has_judged;      // the latest reads have been judged
    struct {
        char *path;
        off_t size; // before the audit
    } logs[LOGS_MAX];
    int log_count;
};

// Sets the test's auditor. NULL means that there is no audit.
void audit_with(struct cluster *c, const struct auditor *auditor)
{
    c->auditor = auditor != NULL ? *auditor : (struct auditor){.arg = NULL};
    c->audit_fails_over = false;
}

void audit_with_failover(struct cluster *c)
{
    c->audit_fails_over = true;
}

// From now on, the harness passes each client operation to `observe`, for an
// auditor that keeps its own history.
void audit_observe(struct cluster *c,
                   void (*observe)(const struct observed *operation))
{
    c->observe = observe;
}

// --- Keeping the audit out of the logs ---------------------------------------

// Remembers the size of a log for truncate_logs. Skips anything but a regular
// file, since truncating would follow a symbolic link.
static void note_log_size(struct cluster *c, const char *name)
{
    struct audit *audit = c->audit;
    char *path = cluster_path(c, "log/%s", name);
    struct stat status = {.st_size = 0}; // a node may create its log later
    if (lstat(path, &status) == 0 && !S_ISREG(status.st_mode)) {
        free(path);
        return;
    }
    audit->logs[audit->log_count].path = path;
    audit->logs[audit->log_count++].size = status.st_size;
}

static void note_log_sizes(struct cluster *c)
{
    note_log_size(c, "harness"); // the event log
    note_log_size(c, ".faults"); // its faults, in the form that `trace` reads
    for (int i = 0; i < c->count; i++)
        note_log_size(c, c->members[i].name);
}

// A node's trace keeps only its latest events. In a livelock, the events of the
// audit would replace all those that led to the timeout. So the audit copies
// each trace first. It does not where the nodes could tamper with the files.
static bool copies_traces(const struct cluster *c)
{
    return c->story != NULL && world_is_simulated();
}

enum trace_copy { COPY_MAKE, COPY_RESTORE, COPY_DISCARD };

static void handle_trace_copies(const struct cluster *c, enum trace_copy action)
{
    for (int i = 0; i < c->count && copies_traces(c); i++) {
        char *trace = cluster_path(c, "cnt/%s", c->members[i].name);
        char *copy = cluster_path(c, "cnt/.%s", c->members[i].name);
        if (action == COPY_RESTORE)
            rename(copy, trace);
        else if (action == COPY_DISCARD || kept_copy_file(trace, copy) <= 0)
            unlink(copy);
        free(copy);
        free(trace);
    }
}

// Removes what was logged during the audit, so that the logs end at the first
// failure. Traces cannot be truncated, since they are ring buffers that the
// nodes still write. Instead, ctl/.ended gives their reader the time at which
// to stop.
static void truncate_logs(const struct cluster *c)
{
    const struct audit *a = c->audit;
    for (int i = 0; i < a->log_count; i++)
        if (truncate(a->logs[i].path, a->logs[i].size) != 0 && errno != ENOENT)
            perror(a->logs[i].path);
    char *path = cluster_path(c, "ctl/.ended");
    FILE *file = fopen(path, "we");
    free(path);
    if (file == NULL)
        return;
    fprintf(file, "%" PRId64 "\n", a->begun_ns);
    fclose(file);
}

// --- The stages --------------------------------------------------------------

// Returns whether the test has started a node that is neither a server nor a
// process of clients ("clerks"), but a one-time command. The auditor does not
// know of its writes, so correct reads could look wrong. A node's `role` is
// NULL until it has started.
static bool has_run_commands(const struct cluster *c)
{
    for (const struct member *m = c->members; m < c->members + c->count; m++)
        if (m->role != NULL && !m->role->serves && !m->role->clerks)
            return true;
    return false;
}

// Returns whether this failure gets an audit. A user who debugs the test
// (UNIT_GDB) or keeps its nodes running (UNIT_KEEP) needs them as they were at
// the failure. No audit is needed if the outcome is already settled
// (trial_has_finding), as by a wrong answer or an unwritten function.
static bool should_audit(const struct cluster *c)
{
    bool is_off = setting("LAB_NO_AUDIT") != NULL ||
                  setting("UNIT_GDB") != NULL || setting("UNIT_KEEP") != NULL;
    return c->auditor.read_back != NULL && c->audit == NULL && !is_off &&
           !trial_has_finding() && !has_run_commands(c);
}

// Ends all injected faults, but restarts no node: the test's part of the lab
// may not require recovery yet.
static void end_faults(struct cluster *c)
{
    if (c->searched != NULL) // a fault search must inject no more faults
        search_stop(c);
    cluster_clear(c); // removes the rules that lose or delay messages
    cluster_heal(c);  // removes the partitions
    for (struct member *m = c->members; m < c->members + c->count; m++) {
        fault_disarm(m->faults); // cancels the crashes that are still to come
        fault_set_disk(m->faults, DISK_WORKS);
        if (m->paused)
            cluster_resume(c, m->name);
        if (c->hidden[m->number] && member_runs(c, m))
            cluster_show_socket(c, m->name);
    }
}

// Returns how many calls of clients the server has executed.
static uint64_t count_client_calls(struct cluster *c,
                                   const struct member *server)
{
    uint64_t calls = 0;
    for (const struct member *m = c->members; m < c->members + c->count; m++)
        if (m->role != NULL && m->role->clerks)
            calls += cluster_ran(c, m->name, server->name, NULL);
    return calls;
}

// Returns whether the failover stage may pause this node.
static bool may_fail_over(struct cluster *c, const struct member *m)
{
    return c->audit_fails_over && world_is_simulated() && m->role != NULL &&
           m->role->serves && (m->role->allows & ALLOW_PAUSE) != 0 &&
           member_runs(c, m);
}

// Returns the server that clients have called most during the audit, which is
// probably the primary or leader. Returns NULL if no server may be paused or
// none was called.
static const struct member *find_busiest(struct cluster *c)
{
    const struct member *busiest = NULL;
    uint64_t most = 0;
    for (const struct member *m = c->members; m < c->members + c->count; m++) {
        if (!may_fail_over(c, m))
            continue;
        uint64_t calls = count_client_calls(c, m) - c->audit->calls[m->number];
        if (calls > most) {
            busiest = m;
            most = calls;
        }
    }
    return busiest;
}

static int64_t reading_deadline_ms(void)
{
    int ticks = world_is_simulated() ? AUDIT_SIMULATED_TICKS : AUDIT_TICKS;
    return clock_now_ms() + ticks * cluster_tick_ms();
}

// Pauses the busiest server and reads again. A replica with wrong data may only
// reveal it once it has taken over.
static void read_after_failover(struct cluster *c)
{
    c->audit->has_failed_over = true;
    c->audit->deadline_ms = reading_deadline_ms();
    const struct member *busiest = find_busiest(c);
    if (busiest == NULL)
        return;
    c->audit->has_judged = false;
    cluster_pause(c, busiest->name);
    c->auditor.read_back(c->auditor.arg);
}

// Audits the test and ends it. Returns only if this failure gets no audit. The
// notes for the failure's report are set aside, since the audit's checks would
// overwrite them.
void audit_failure(struct cluster *c, struct failure first)
{
    if (!should_audit(c))
        return;
    c->audit = xmalloc(sizeof *c->audit);
    *c->audit = (struct audit){
        .first = first,
        .notes = trial_take_notes(),
        .begun_ns = clock_now_ns(),
        .deadline_ms = reading_deadline_ms(),
    };
    // c->story is the test's event log. Without it, no logs are shown.
    if (c->story != NULL)
        note_log_sizes(c);
    handle_trace_copies(c, COPY_MAKE);
    // What simulated nodes print from now on stays out of the test's output, so
    // that the failure appears right below the lines that led to it.
    output_end_sharing();
    clock_sleep_ms(1); // so that all events of the audit are after begun_ns
    cluster_log(c, "audit: end all faults, and read the data back");
    end_faults(c);
    // Passes the operations that have ended to the auditor's `observe`.
    clients_observe(c, false);
    for (const struct member *m = c->members; m < c->members + c->count; m++)
        if (may_fail_over(c, m))
            c->audit->calls[m->number] = count_client_calls(c, m);
    c->auditor.read_back(c->auditor.arg);
    audit_continue(c);
}

// Calls the auditor's `judge`, unless nothing was read since its last call. The
// auditor first receives the operations that are still running, with unknown
// outcomes.
static void judge_once(struct cluster *c)
{
    if (c->audit->has_judged || c->auditor.judge == NULL)
        return;
    c->audit->has_judged = true;
    clients_observe(c, true);
    c->auditor.judge(c->auditor.arg);
}

// Runs the stages that remain, and reports the first failure. A stage that
// fails calls this function again, so each stage marks itself as done before it
// runs.
void audit_continue(struct cluster *c)
{
    struct audit *audit = c->audit;
    judge_once(c); // before the failover, in which faulty code may crash
    if (!audit->has_failed_over)
        read_after_failover(c);
    judge_once(c);
    if (c->story != NULL)
        truncate_logs(c);
    handle_trace_copies(c, COPY_RESTORE);
    trial_restore_notes(audit->notes);
    failure_report(audit->first);
}

// Returns the time at which waits must give up and call audit_continue.
int64_t audit_deadline_ms(const struct cluster *c)
{
    return c->audit != NULL ? c->audit->deadline_ms : CLOCK_NEVER;
}

// Returns `message`, which describes the wrong answer that the audit has found,
// with "first sign: " and the first line of the original failure as its second
// line. The caller frees it.
char *audit_explain(const struct cluster *c, const char *message)
{
    handle_trace_copies(c, COPY_DISCARD); // the report shows the audit's calls
    const char *first = c->audit->first.text;
    int headline = (int)strcspn(message, "\n");
    return xasprintf("%.*s\nfirst sign: %.*s%s", headline, message,
                     (int)strcspn(first, "\n"), first, message + headline);
}
