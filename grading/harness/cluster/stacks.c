// stacks.c - where the threads of a node stand that does not go on. gdb looks;
// what it says is kept whole in log/NAME.stacks, and shortened to our lines.
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/world.h"
#include "grading/harness/cluster/cluster_private.h"

enum {
    GDB_MS = 20000, // that it has, on a busy machine too
    CALLS_MAX = 4,  // shown of a thread, from the innermost on
    STANDS_MAX = 64,
    LINE_ROOM = 1024,
};

// Threads that stand at the same place, as many a server's workers do.
struct stand {
    char name[32];
    char calls[512]; // "cond_wait (common/...c:47), ..."; "": not in our code
    int threads;
};

static int ask_gdb(const struct member *home, const char *output)
{
    char pid[32];
    snprintf(pid, sizeof pid, "%lld", (long long)process_id(home->process));
    const char *argv[] = {"/usr/bin/env",
                          "gdb",
                          "-nx",
                          "-batch",
                          "-p",
                          pid,
                          "-ex",
                          "set print address off",
                          "-ex",
                          "set print frame-arguments none",
                          "-ex",
                          "thread apply all backtrace",
                          NULL};
    const struct process_spec spec = {.argv = argv, .output = output};
    struct process *gdb = NULL;
    int err = process_spawn(&spec, &gdb);
    if (err == ERR_OK)
        err = process_wait(gdb, clock_now_ms() + GDB_MS, NULL);
    process_free(gdb);
    return err;
}

// `Thread 2 (Thread 0x7f... (LWP 12) "rpc worker"):`
static bool read_thread(const char *line, struct stand *s)
{
    if (strncmp(line, "Thread ", 7) != 0)
        return false;
    const char *name = strchr(line, '"');
    *s = (struct stand){.threads = 1};
    if (name != NULL)
        snprintf(s->name, sizeof s->name, "%.*s", (int)strcspn(name + 1, "\""),
                 name + 1);
    return true;
}

// `#3  serve (command=...) at lab2-pbservice/viewd.c:12`; the system's own
// calls are in no folder of ours.
static void read_call(const char *line, struct stand *s, int *calls)
{
    const char *place = strstr(line, ") at ");
    if (line[0] != '#' || place == NULL || *calls == CALLS_MAX)
        return;
    place += 5;
    if (strncmp(place, "lab", 3) != 0 && strncmp(place, "common/", 7) != 0 &&
        strncmp(place, "grading/", 8) != 0)
        return;
    const char *name = line + strcspn(line, " ");
    name += strspn(name, " ");
    size_t used = strlen(s->calls);
    snprintf(s->calls + used, sizeof s->calls - used, "%s%.*s (%.*s)",
             used > 0 ? ", " : "", (int)strcspn(name, " "), name,
             (int)strcspn(place, "\n"), place);
    (*calls)++;
}

static size_t add_stand(struct stand *all, size_t count, const struct stand *s)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(all[i].calls, s->calls) == 0 &&
            strcmp(all[i].name, s->name) == 0) {
            all[i].threads++;
            return count;
        }
    if (s->calls[0] == '\0' || count == STANDS_MAX)
        return count;
    all[count] = *s;
    return count + 1;
}

static size_t read_stands(FILE *file, struct stand *all)
{
    char line[LINE_ROOM];
    struct stand now = {0};
    size_t count = 0;
    int calls = 0;
    while (fgets(line, sizeof line, file) != NULL) {
        struct stand next;
        if (read_thread(line, &next)) {
            count = add_stand(all, count, &now);
            now = next;
            calls = 0;
        }
        read_call(line, &now, &calls);
    }
    return add_stand(all, count, &now);
}

static char *tell_stands(const struct stand *all, size_t count)
{
    char *text = xstrdup(count > 0 ? "\nits threads stand at:" : "");
    for (size_t i = 0; i < count; i++) {
        char *more =
            xasprintf("%s\n  %s%s: %s", text, all[i].name,
                      all[i].threads > 1 ? " and others" : "", all[i].calls);
        free(text);
        text = more;
    }
    return text;
}

char *cluster_stacks(const struct cluster *c, const struct member *home)
{
    if (world_is_simulated())
        return xstrdup("");
    char *path = cluster_path(c, "log/%s.stacks", home->name);
    struct stand *all = xcalloc(STANDS_MAX, sizeof *all);
    FILE *file = ask_gdb(home, path) == ERR_OK ? fopen(path, "re") : NULL;
    size_t count = 0;
    if (file != NULL) {
        count = read_stands(file, all);
        fclose(file);
    }
    char *text = tell_stands(all, count);
    free(all);
    free(path);
    return text;
}
