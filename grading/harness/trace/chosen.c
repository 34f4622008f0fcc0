#include "grading/harness/trace/chosen.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/scene.h"

enum {
    NS_PER_US = 1000, // an event's time is rounded down to a microsecond
};

void chosen_load(struct chosen *c, const char *folder)
{
    *c = (struct chosen){.file = scene_read_file(folder, "log/.chosen")};
    char *rest = c->file;
    for (char *line = strsep(&rest, "\n"); rest != NULL;
         line = strsep(&rest, "\n")) {
        struct chosen_event e = {.time_ns =
                                     strtoll(strsep(&line, " "), NULL, 10)};
        e.delayed = strsep(&line, " ");
        e.text = line;
        if (e.text == NULL)
            continue;
        c->all = xrealloc(c->all, (c->count + 1) * sizeof *c->all);
        c->all[c->count++] = e;
    }
}

void chosen_release(struct chosen *c)
{
    free(c->all);
    free(c->file);
}

static bool delays(const struct scene *s, const struct chosen_event *e,
                   const struct scene_call *c)
{
    size_t size = strcspn(e->delayed, ".");
    size_t item = e->delayed[size] == '\0' ? c->send : c->reply;
    return item != SCENE_NONE && (unsigned)c->target < FAULT_NODES_MAX &&
           s->items[item].time_ns / NS_PER_US == e->time_ns / NS_PER_US &&
           slice_equal(slice_of(e->delayed, size),
                       slice_text(s->story->nodes[c->target].name)) &&
           strstr(e->text, scene_method(s, item)) != NULL;
}

bool chosen_delays(const struct scene *s, const struct scene_call *c)
{
    for (size_t i = 0; i < s->chosen.count; i++)
        if (delays(s, &s->chosen.all[i], c))
            return true;
    return false;
}
