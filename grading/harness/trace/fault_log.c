#include "grading/harness/trace/fault_log.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/story.h"

static FILE *open_in(const char *folder, const char *name)
{
    char *path = xasprintf("%s/%s", folder, name);
    FILE *file = fopen(path, "re");
    free(path);
    return file;
}

// Returns the node's start time, or -1 if its trace no longer has that event.
static int64_t start_of(const struct story *s, const char *name, size_t size)
{
    for (size_t i = 0; i < s->node_count; i++) {
        const struct story_node *n = &s->nodes[i];
        if (strlen(n->name) == size && memcmp(n->name, name, size) == 0 &&
            n->count > 0 && n->events[0].head.kind == TRACE_START)
            return n->events[0].time_ns;
    }
    return -1;
}

// Returns the latest time origin at which no node starts before its start step.
static int64_t guess_beginning(const struct facts *d, const struct story *s)
{
    int64_t beginning = INT64_MAX;
    for (size_t i = 0; i < d->count; i++) {
        const char *text = d->all[i].text;
        if (strncmp(text, "start ", 6) != 0)
            continue;
        int64_t start = start_of(s, text + 6, strcspn(text + 6, ": "));
        if (start >= 0 && start - d->all[i].time_ns < beginning)
            beginning = start - d->all[i].time_ns;
    }
    return beginning != INT64_MAX ? beginning : 0;
}

// Earlier releases wrote seconds, without a unit.
static void add(struct facts *d, const char *line)
{
    double time = 0;
    int size = 0;
    if (sscanf(line, "%lf %n", &time, &size) != 1 || line[size] == '\0')
        return;
    bool in_ms = strncmp(line + size, "ms  ", 4) == 0;
    int64_t us = (int64_t)(time * (in_ms ? 1e3 : 1e6) + 0.5);
    d->all = xrealloc(d->all, (d->count + 1) * sizeof d->all[0]);
    d->all[d->count++] = (struct fact){
        .time_ns = us * 1000, .text = xstrdup(line + size + (in_ms ? 4 : 0))};
}

static void add_fact(struct facts *d, const char *line)
{
    struct fact f = {.time_ns = 0};
    unsigned kind = 0;
    int size = 0;
    if (sscanf(line, "%18" SCNd64 " %2u %2d %18" SCNd64 " %n", &f.time_ns,
               &kind, &f.node, &f.other, &size) != 4 ||
        kind >= FACT_KINDS || f.node < 0 || f.node >= FAULT_NODES_MAX)
        return;
    f.kind = (enum fact_kind)kind;
    f.text = xstrdup(line + size);
    d->all = xrealloc(d->all, (d->count + 1) * sizeof d->all[0]);
    d->all[d->count++] = f;
}

void facts_load(struct facts *d, const char *folder, const struct story *s)
{
    *d = (struct facts){.count = 0};
    FILE *file = open_in(folder, "log/.faults");
    bool is_old = file == NULL;
    if (is_old)
        file = open_in(folder, "log/harness");
    if (file == NULL)
        return;
    char *line = NULL;
    size_t room = 0;
    while (getline(&line, &room, file) > 0) {
        line[strcspn(line, "\n")] = '\0';
        (is_old ? add : add_fact)(d, line);
    }
    free(line);
    fclose(file);
    int64_t beginning = s->begun_ns > 0 ? s->begun_ns : guess_beginning(d, s);
    for (size_t i = 0; i < d->count && is_old; i++)
        d->all[i].time_ns += beginning;
}

void facts_release(struct facts *d)
{
    for (size_t i = 0; i < d->count; i++)
        free(d->all[i].text);
    free(d->all);
    *d = (struct facts){.count = 0};
}
