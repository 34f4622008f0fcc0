// page.h - writes a recorded run as one HTML file, with an interactive
// space-time diagram (`trace --page`). The file needs no server and no other
// file, so a grading report can embed it. page.c lists its parts.
#ifndef GRADING_TRACE_PAGE_H
#define GRADING_TRACE_PAGE_H

#include "grading/harness/trace/story.h"

enum {
    PAGE_BYTES = 5000000, // the size limit
};

// Writes a self-contained page for `story`, which holds the nodes' recorded
// events from the run's directory `dir`. The file `failure` there holds the
// test's failure message. A long run loses its earliest events until the page
// is within its size limit.
//
// Unless `passes` is NULL, it is a similar run that passes, read from
// `passes_dir`. The page then also shows the two runs side by side, and marks
// their first difference.
void page_write(FILE *out, const struct story *story, const char *dir,
                const struct story *passes, const char *passes_dir);

#endif
