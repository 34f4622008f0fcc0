// apps.h - the applications that this program knows.
#ifndef LAB1_APPS_H
#define LAB1_APPS_H

#include <stddef.h>

#include "lab1-mapreduce/mr.h"

extern const struct mr_app app_wc;    // app_wc.c
extern const struct mr_app app_index; // app_index.c
extern const struct mr_app app_grep;  // app_grep.c

// Adds an application to the program. Write it in a new file, below the
// definition: `APP_REGISTER(app_anagrams);`. The linker collects the pointers.
#define APP_REGISTER(app)                                                      \
    static const struct mr_app *const registered_##app                         \
        __attribute__((used, section("mr_apps"))) = &(app)

const struct mr_app *app_find(const char *name); // NULL if there is none

const struct mr_app *app_at(size_t i); // 0, 1, ... for --help; NULL: the end

// Checks `arg` (NULL: none) for the application. Returns NULL if it is valid,
// else an error message (owned).
char *app_check(const struct mr_app *app, const char *arg);

// Appends a file's name to `out`, with bytes up to space, DEL and backslash as
// \xHH, so that it fits into a line of output.
void app_print_name(struct buf *out, struct slice file);

#endif
