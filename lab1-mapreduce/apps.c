// apps.c - the table of applications.
#include "lab1-mapreduce/apps.h"

#include <string.h>

#include "common/runtime/alloc.h"

static const struct mr_app *const apps[] = {&app_wc, &app_index, &app_grep};

// The linker's names for the two ends of the section that APP_REGISTER fills.
// Both are NULL if no file uses it.
#define APP_SYMBOL(name)                                                       \
    __asm__(name) __attribute__((weak, visibility("hidden")))
extern const struct mr_app *const added[] APP_SYMBOL("__start_mr_apps");
extern const struct mr_app *const added_end[] APP_SYMBOL("__stop_mr_apps");

const struct mr_app *app_find(const char *name)
{
    for (size_t i = 0; app_at(i) != NULL; i++)
        if (strcmp(app_at(i)->name, name) == 0)
            return app_at(i);
    return NULL;
}

const struct mr_app *app_at(size_t i)
{
    size_t count = sizeof apps / sizeof apps[0];
    if (i < count)
        return apps[i];
    i -= count;
    return i < (size_t)(added_end - added) ? added[i] : NULL;
}

char *app_check(const struct mr_app *app, const char *arg)
{
    if (app->start == NULL) {
        if (arg == NULL)
            return NULL;
        return xasprintf("application %s takes no --arg", app->name);
    }
    void *state = NULL;
    char *why = app->start(arg, &state);
    if (why == NULL)
        app->stop(state);
    return why;
}
