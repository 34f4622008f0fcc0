// fault_log.c - loads what a test did to its nodes, so that a diagram can show
// it among their messages. story.c, which loads a recorded run, is the caller.
//
// The harness writes the file log/.faults in the run's directory. Each line is
// "TIME_NS KIND NODE OTHER TEXT", and becomes one `struct fact`. For example,
// killing node 1 writes the action (kind 0) and then its effect (kind 3):
//
//     1012500000 0 0 0 kill s1
//     1012500000 3 1 0
//
// A run that an earlier release saved has no such file. Its actions are read
// from the plain text in log/harness instead, and have no effects.
//
// Malformed lines are skipped, so that a damaged log still gives a diagram.
#include "grading/harness/trace/fault_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/timeline.h"

// Returns when the node started, according to its own events in `story`.
// Returns -1 if newer events have overwritten that one.
static int64_t start_of(const struct story *story, struct slice name)
{
    for (size_t i = 0; i < story->node_count; i++) {
        const struct story_node *node = &story->nodes[i];
        if (slice_equal(slice_text(node->name), name) && node->count > 0 &&
            node->events[0].head.kind == TRACE_START)
            return node->events[0].time_ns;
    }
    return -1;
}

// Estimates when log/harness begins, on the clock of the nodes' events. Returns
// 0 if the log starts no node whose start time is known.
//
// The harness logs "start s1" before s1 runs. If that line is at 5 ms and s1's
// first event is at 1007 ms, the log began by 1002 ms. Each node gives such a
// bound, and the result is the earliest one.
static int64_t guess_beginning(const struct facts *facts,
                               const struct story *story)
{
    int64_t beginning = INT64_MAX;
    for (size_t i = 0; i < facts->count; i++) {
        const char *text = facts->all[i].text;
        if (strncmp(text, "start ", strlen("start ")) != 0)
            continue;
        const char *name = text + strlen("start ");
        int64_t start = start_of(story, slice_of(name, strcspn(name, ": ")));
        if (start >= 0 && start - facts->all[i].time_ns < beginning)
            beginning = start - facts->all[i].time_ns;
    }
    return beginning != INT64_MAX ? beginning : 0;
}

static void append(struct facts *facts, struct fact entry)
{
    facts->all = xrealloc(facts->all, (facts->count + 1) * sizeof entry);
    facts->all[facts->count++] = entry;
}

// Adds a line of log/harness as a test action, whose kind FACT_STEP is 0. The
// line is "12.5 ms  kill s1" or, in the earliest releases, "0.0125 kill s1", in
// seconds. sscanf's %n gives the offset of what follows the number and blanks.
static void add_old_line(struct facts *facts, const char *line)
{
    double time = 0;
    int offset = 0;
    if (sscanf(line, "%lf %n", &time, &offset) != 1 || line[offset] == '\0')
        return;
    static const char unit[] = "ms  ";
    bool in_ms = strncmp(line + offset, unit, strlen(unit)) == 0;
    int64_t us = (int64_t)(time * (in_ms ? 1e3 : 1e6) + 0.5);
    const char *text = line + offset + (in_ms ? strlen(unit) : 0);
    append(facts, (struct fact){.time_ns = us * 1000, .text = xstrdup(text)});
}

// Adds a line of log/.faults, "TIME_NS KIND NODE OTHER TEXT". The field widths
// keep a damaged number from overflowing, and %n gives the offset of TEXT.
static void add_entry(struct facts *facts, const char *line)
{
    struct fact entry = {.time_ns = 0};
    unsigned kind = 0;
    int offset = 0;
    if (sscanf(line, "%18" SCNd64 " %2u %2d %18" SCNd64 " %n", &entry.time_ns,
               &kind, &entry.node, &entry.other, &offset) != 4 ||
        kind >= FACT_KINDS || entry.node < 0 || entry.node >= FAULT_NODES_MAX)
        return;
    entry.kind = (enum fact_kind)kind;
    entry.text = xstrdup(line + offset);
    append(facts, entry);
}

// After the test's action "end", the harness stops all nodes, but logs no
// action for that. Their ends would pass for effects of an earlier action, and
// move it behind the nodes' last events. So this inserts an action before them,
// with the time of the last one.
static void add_final_stop(struct facts *facts)
{
    size_t first = facts->count;
    while (first > 0 && facts->all[first - 1].kind == FACT_DEAD)
        first--;
    bool has_ended = false;
    for (size_t i = 0; i < first; i++)
        has_ended |= facts->all[i].kind == FACT_STEP &&
                     strcmp(facts->all[i].text, "end") == 0;
    if (!has_ended || first == facts->count)
        return;
    struct fact stop = {.time_ns = facts->all[facts->count - 1].time_ns,
                        .text = xstrdup("the nodes stop")};
    append(facts, stop);
    memmove(facts->all + first + 1, facts->all + first,
            (facts->count - 1 - first) * sizeof stop);
    facts->all[first] = stop;
}

void facts_load(struct facts *facts, const char *dir, const struct story *story)
{
    *facts = (struct facts){.count = 0};
    FILE *file = timeline_open(dir, "log/.faults");
    bool is_old = file == NULL;
    if (is_old)
        file = timeline_open(dir, "log/harness");
    if (file == NULL)
        return;
    char *line = NULL;
    size_t room = 0;
    while (getline(&line, &room, file) > 0) {
        line[strcspn(line, "\n")] = '\0';
        (is_old ? add_old_line : add_entry)(facts, line);
    }
    free(line);
    fclose(file);
    add_final_stop(facts);
    // The times in log/harness count from the beginning of the test. Move them
    // to the clock of the nodes' events.
    int64_t beginning =
        story->begun_ns > 0 ? story->begun_ns : guess_beginning(facts, story);
    for (size_t i = 0; i < facts->count && is_old; i++)
        facts->all[i].time_ns += beginning;
}

void facts_release(struct facts *facts)
{
    for (size_t i = 0; i < facts->count; i++)
        free(facts->all[i].text);
    free(facts->all);
    *facts = (struct facts){.count = 0};
}
