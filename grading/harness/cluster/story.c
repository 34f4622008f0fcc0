// story.c - what the harness has done, and the end of a test that failed.
//
// Each deed is a line in log/harness, with the time since the test began; some
// of them stand in the failure's text. A failure is reported at the line
// of the test that called us, as far as that is known.
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/form.h"
#include "common/runtime/world.h"
#include "grading/harness/check/block.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/cluster/cluster_private.h"

enum {
    TAIL_BYTES = 600,     // of a node's log, in a failure
    MESSAGE_BYTES = 3600, // Check takes 4,096 with all that is around
};

// Where the test is, in words if the line is 0: not yet in it, or no longer.
// One a process, as assertions are.
static const char *here_file = "the start of the test";
static int here_line;

void cluster_here(const char *file, int line)
{
    if (file == NULL || (file == here_file && line == here_line))
        return;
    here_file = file;
    here_line = line;
    // For a failure by a signal, which Check reports, but not of a searched
    // run.
    if (line > 0 && !world_repeats())
        _mark_point(file, line);
}

void cluster_fact(struct cluster *c, enum fact_kind kind, int node,
                  int64_t other, const char *text)
{
    if (c->story == NULL || c->facts == NULL)
        return;
    fprintf(c->facts, "%" PRId64 " %d %d %" PRId64 " %.*s\n", clock_now_ns(),
            kind, node, other, (int)strcspn(text, "\n"), text);
    fflush(c->facts);
}

void cluster_fact_at(struct cluster *c, enum fact_kind kind,
                     const struct member *home)
{
    for (int i = 0; i < c->count && c->story != NULL; i++) {
        const struct cluster_role *role = c->members[i].role;
        if (role == NULL || c->members[i].home != home->number)
            continue;
        const char *bytes = form_is_open() ? role->open_bytes : role->bytes;
        cluster_fact(c, kind, i, 0,
                     kind == FACT_ALIVE && bytes != NULL ? bytes : "");
    }
}

static void tell(struct cluster *c, const char *format, va_list args)
{
    char *text = NULL;
    atomic_fetch_add(&c->progress, 1);
    if (c->story == NULL || vasprintf(&text, format, args) < 0)
        return;
    int64_t us = clock_now_ns() / 1000 - c->started_ms * 1000;
    fprintf(c->story, "%9.3f ms  %s\n", (double)us / 1000, text);
    fflush(c->story);
    cluster_fact(c, FACT_STEP, 0, 0, text);
    free(text);
}

void cluster_log(struct cluster *c, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    tell(c, format, args);
    va_end(args);
}

void cluster_log_fault(struct cluster *c, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    tell(c, format, args);
    va_end(args);
    cluster_fact(c, FACT_FAULT, 0, 0, "");
}

void cluster_log_call(struct cluster *c, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    tell(c, format, args);
    va_end(args);
    cluster_fact(c, FACT_CALL, 0, 0, "");
}

void cluster_log_slot_call(struct cluster *c, int64_t slot, const char *format,
                           ...)
{
    va_list args;
    va_start(args, format);
    tell(c, format, args);
    va_end(args);
    cluster_fact(c, FACT_CALL, 0, slot + 1, "");
}

void cluster_log_as(struct cluster *c, enum fact_kind kind, const char *format,
                    ...)
{
    va_list args;
    va_start(args, format);
    tell(c, format, args);
    va_end(args);
    cluster_fact(c, kind, 0, 0, "");
}

void cluster_describe(struct cluster *c,
                      void (*describe)(struct cluster *c, FILE *out))
{
    c->describe = describe;
}

void cluster_describe_role(struct cluster *c, const char *role,
                           void (*print)(struct cluster *c, const char *name,
                                         FILE *out),
                           FILE *out)
{
    for (const struct member *m = c->members; m < c->members + c->count; m++) {
        if (m->role == NULL || strcmp(m->role->name, role) != 0)
            continue;
        fprintf(out, "%s: ", m->name);
        if (cluster_has_ended(c, m->name))
            fputs("has ended", out);
        else if (cluster_is_paused(c, m->name))
            fputs("is paused", out);
        else
            print(c, m->name, out);
        fputc('\n', out);
    }
}

// Prints lines of the form "NAME: STATE", with the names of neighbors that have
// the same state in one line.
static void put_states(FILE *out, char *lines)
{
    const char *state = NULL;
    for (char *line = strtok_r(lines, "\n", &lines); line != NULL;
         line = strtok_r(NULL, "\n", &lines)) {
        int name = (int)strcspn(line, ": ");
        bool is_same =
            state != NULL && state[0] == ':' && strcmp(state, line + name) == 0;
        if (!is_same)
            fprintf(out, "%s\n", state != NULL ? state : "");
        fprintf(out, "%s%.*s", is_same ? " " : "", name, line);
        state = line + name;
    }
    fputs(state != NULL ? state : "", out);
}

// Appends what the lab says of its nodes. A failure while it asks them is not
// described again.
static void describe_nodes(struct cluster *c, char *text, size_t room)
{
    static bool describing;
    if (describing || c->asking == NULL || c->describe == NULL)
        return;
    describing = true;
    char *nodes = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&nodes, &size);
    c->describe(c, out);
    fclose(out);
    size_t used = strlen(text);
    out = fmemopen(text + used, room - used, "w");
    if (out != NULL) {
        fputs(size > 0 ? BLOCK_STATES : "", out);
        put_states(out, nodes);
        fclose(out);
    }
    free(nodes);
    describing = false;
}

void cluster_judge_first(struct cluster *c, void (*judge)(void *arg), void *arg)
{
    c->judge = judge;
    c->judge_arg = arg;
}

// What the test has seen of a node that was killed at a limit is only a
// symptom. Returns the message to report.
static const char *blame_limit(struct cluster *c, const char *message)
{
    char *why = NULL;
    const struct member *culprit = watchdog_culprit(c, &why);
    if (culprit == NULL)
        return message;
    focus_add(focus_reset(), FOCUS_NODE, slice_text(culprit->name));
    focus_add(focus_now(), FOCUS_WAITED, slice_text(""));
    trial_cause(CAUSE_CRASH);
    return xasprintf("%s%s", why, cluster_log_tail(c, culprit->name));
}

void failure_report(struct failure f)
{
    _ck_assert_failed(f.file, f.line, f.text, NULL);
    abort(); // not reached: the line above ends the test
}

// Ends the test. Behind the message come the nodes' states.
[[noreturn]] static void end_test(struct cluster *c, const char *message)
{
    if (c->audit != NULL && !trial_has_wrong_answer())
        audit_continue(c);
    if (c->audit != NULL)
        message = audit_explain(c, message);
    void (*judge)(void *arg) = c->judge;
    c->judge = NULL;
    blame_outside(c);
    if (judge != NULL)
        judge(c->judge_arg);
    message = blame_limit(c, message);
    char text[MESSAGE_BYTES] = "";
    if (here_line == 0)
        snprintf(text, sizeof text, "at %s: ", here_file);
    size_t size = strlen(text);
    snprintf(text + size, sizeof text - size, "%s", message);
    cluster_log(c, "FAILED: %.*s", (int)strcspn(text, "\n"), text);
    cluster_fact(c, FACT_FAILED, 0, 0, "");
    if (c->story != NULL && !c->is_unsolved)
        cluster_note_stacks(c);
    size = strlen(text);
    if (cluster_slowdown(c) > 1)
        snprintf(text + size, sizeof text - size,
                 "\nthe machine is overloaded: this test has waited for a "
                 "processor most of the time (try J=1)");
    describe_nodes(c, text, sizeof text);
    cluster_note_unsolved(c);
    const struct failure failure = {here_file, here_line, text};
    audit_failure(c, failure);
    failure_report(failure);
}

void cluster_fail(struct cluster *c, const char *format, ...)
{
    char text[MESSAGE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    end_test(c, text);
}

void cluster_fail_answer(struct cluster *c, const char *format, ...)
{
    char text[MESSAGE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    unit_answers_begin();
    end_test(c, text);
}

void cluster_compare(struct cluster *c, const char *file, int line,
                     long double got, char sign, long double wanted,
                     const char *format, ...)
{
    if (got == wanted || sign == (got < wanted ? '<' : '>'))
        return;
    char what[MESSAGE_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(what, sizeof what, format, args);
    va_end(args);
    const char *bound = sign == '<' ? "at most " : "at least ";
    cluster_here(file, line);
    cluster_fail(c, "%s: expected %s%.0Lf; got %.0Lf", what,
                 sign == '=' ? "" : bound, wanted, got);
}

void cluster_mark(struct cluster *c, const char *mark)
{
    cluster_log_as(c, FACT_DETAIL, "mark: %s", mark);
    world_mark(mark);
}

void cluster_stuck(struct cluster *c, const char *why)
{
    cluster_log(c, "stuck, and has to be: %s", why);
    world_stuck(why);
}

// Writes which thread waits for what, if that is known.
static void note_waits(void)
{
    FILE *file = world_is_simulated() ? fopen("log/waits", "we") : NULL;
    if (file == NULL)
        return;
    world_print_waits(file);
    fclose(file);
}

void cluster_fail_waiting(struct cluster *c, const char *format, ...)
{
    char text[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    char *message = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&message, &size);
    fputs(text, out);
    focus_add(focus_now(), FOCUS_WAITED, slice_text(""));
    clients_print_running(c, out);
    fclose(out);
    if (c->audit == NULL)
        note_waits();
    trial_cause(CAUSE_WAIT);
    end_test(c, message);
}

char *cluster_path(const struct cluster *c, const char *format, ...)
{
    char rest[512];
    va_list args;
    va_start(args, format);
    vsnprintf(rest, sizeof rest, format, args);
    va_end(args);
    char *path = xmalloc(strlen(c->folder) + strlen(rest) + 2);
    stpcpy(stpcpy(stpcpy(path, c->folder), "/"), rest);
    return path;
}

char *cluster_log_tail(const struct cluster *c, const char *name)
{
    char *path = cluster_path(c, "log/%s", name);
    char text[TAIL_BYTES + 1] = "";
    FILE *file = fopen(path, "re");
    free(path);
    if (file == NULL)
        return xstrdup("");
    if (fseek(file, -TAIL_BYTES, SEEK_END) != 0)
        rewind(file);
    size_t size = fread(text, 1, TAIL_BYTES, file);
    fclose(file);
    // From the beginning of a line on.
    const char *from = text;
    if (size == TAIL_BYTES && strchr(text, '\n') != NULL)
        from = strchr(text, '\n') + 1;
    return *from == '\0' ? xstrdup("")
                         : xasprintf("\nthe end of its log:\n%s", from);
}
