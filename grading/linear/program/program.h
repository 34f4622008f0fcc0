// program.h - the commands of linear; private.
#ifndef GRADING_LINEAR_PROGRAM_PROGRAM_H
#define GRADING_LINEAR_PROGRAM_PROGRAM_H

#include <stdio.h>

#include "common/program/program.h"
#include "grading/linear/judged.h"
#include "grading/linear/read/convert.h"

struct linear_arguments {
    struct arguments beside; // first
    const char *format;
    const char *init;
    const char *model;
    const char *nil_read;
    const char *independent; // "yes"
    const char *lenient;     // "yes"
    const char *ordered;     // "yes"
    const char *engine;
    const char *to;
    const char *html;
    const char *json; // "yes"
    const char *out;
    uint64_t threads;
    uint64_t max_ms;
    uint64_t max_mem; // MiB
    uint64_t max_configs;
    uint64_t width;
    uint64_t window; // lines
    // of gen
    uint64_t ops;
    uint64_t keys;
    uint64_t acts; // 0: no transactions
    uint64_t clients;
    const char *unknown;
    uint64_t seed;
    const char *mix;
    const char *plant;
};

// What the arguments say. NULL, or what is wrong with them; owned.
char *judged_reading(const struct linear_arguments *a,
                     struct linear_reading *how);
char *judged_options(const struct linear_arguments *a,
                     struct linear_options *o);

int linear_program(int argc, char **argv);
// Prints what is wrong, which it frees; returns the exit status.
int linear_complain(char *why);

// Reports the lines that were skipped in a file that has been read. NULL, or
// that it has no operations; owned.
char *linear_loaded(const char *path, const struct judged *j);

// watch.c: checks a file, or a pipe, up to its end or the first violation.
// Returns the exit status.
int linear_watch(const struct linear_arguments *a, const char *path);

// conversion.c: writes j->h in the format `to`, unless `check` without options
// would give the result another verdict. NULL, or why nothing is written;
// owned.
char *linear_convert_checked(FILE *out, const char *path, struct judged *j,
                             enum linear_format to);

// Writes a made-up history to stdout. NULL, or what is wrong with the
// arguments; owned.
char *linear_gen(const struct linear_arguments *a, FILE *out);
char *linear_gen_txns(const struct linear_arguments *a, FILE *out);
char *linear_gen_percent(const char *option, const char *text, uint64_t *out);

#endif
