// page.h - writes a failure as one HTML file; page.c lists its contents.
#ifndef GRADING_TRACE_PAGE_H
#define GRADING_TRACE_PAGE_H

#include <stdbool.h>
#include <stdio.h>

#include "grading/harness/trace/story.h"

enum {
    PAGE_BYTES = 5000000, // size limit; larger for `make show`
};

// Writes a self-contained page for the run `s`, which was read from `folder`;
// the file `failure` there has the test's failure message. `passes`, unless
// NULL, is the nearest passing run, read from `passes_folder`. The two runs are
// shown side by side, with the first difference marked.
void page_write(FILE *out, const struct story *s, const char *folder,
                const struct story *passes, const char *passes_folder);

#endif
