// node.c - programs that are nodes: see program.h.
#include "common/rpc/node.h"

#include <stdlib.h>
#include <string.h>

#include "common/program/program.h"
#include "common/rpc/transport.h"
#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/process.h"
#include "common/runtime/self.h"
#include "common/runtime/world.h"

enum {
    LOOK_MS = 10, // from one look whether the node should end to the next
};

static char *no_name(const char *name)
{
    return xasprintf("'%s' is not a valid name: 1 to %d of a-z, 0-9 and -",
                     name, NODE_NAME_MAX);
}

static bool is_among(const char *name, const char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0)
            return true;
    return false;
}

// Cuts `rest` into names[0 .. *count). What is wrong with one of them, or NULL.
static char *read_names(char *rest, size_t max, const char **names,
                        size_t *count)
{
    for (char *name = strsep(&rest, ","); name != NULL;
         name = strsep(&rest, ",")) {
        if (!node_is_name(name))
            return no_name(name);
        if (is_among(name, names, *count))
            return xasprintf("%s is listed twice", name);
        if (*count == max)
            return xasprintf("%zu names at most", max);
        names[(*count)++] = name;
    }
    return NULL;
}

char *program_nodes_wrong(const char *option, const char *list, size_t max,
                          const char *me)
{
    char *copy = xstrdup(list);
    const char **names = xcalloc(max, sizeof *names);
    size_t count = 0;
    char *wrong = read_names(copy, max, names, &count);
    if (wrong == NULL && me != NULL && !is_among(me, names, count))
        wrong = xasprintf("%s is not in the list", me);
    char *sentence = NULL;
    if (wrong != NULL)
        sentence = xasprintf("--%s %s: %s", option, list, wrong);
    free(wrong);
    free(names);
    free(copy);
    return sentence;
}

int program_join(const struct program *p, const char *folder, const char *name,
                 struct node **out)
{
    if (!node_is_name(name)) {
        char *why = no_name(name);
        char *sentence = xasprintf("--name: %s", why);
        free(why);
        return program_complain(p, EXIT_USAGE, sentence);
    }
    // Where its socket will be: see node.h.
    size_t size = strlen(folder) + strlen("/sock/") + strlen(name) + 2;
    if (size > TRANSPORT_PATH_MAX)
        return program_complain(
            p, EXIT_USAGE,
            xasprintf("--cluster %s: %zu bytes too long for a socket in it",
                      folder, size - TRANSPORT_PATH_MAX));
    if (node_open(folder, name, true, out) != ERR_OK)
        return program_complain( // node_open has logged why
            p, EXIT_USAGE, xasprintf("cannot join the cluster in %s", folder));
    self_get()->is_by_hand = !node_is_tested(*out) && !world_is_simulated();
    return 0;
}

int program_serve(const struct program *p, struct node *n, int err)
{
    if (err != ERR_OK)
        return program_complain(p, EXIT_FAILED,
                                xasprintf("cannot serve: %s", err_text(err)));
    postmortem_write_lines();
    while (process_interrupted() == 0 && !node_is_cancelled(n))
        world_await_end(LOOK_MS);
    node_cancel(n);
    int signal = process_interrupted();
    return signal != 0 ? EXIT_SIGNAL + signal : EXIT_FAILED;
}
