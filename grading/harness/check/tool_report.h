// tool_report.h - shortens a report of valgrind or a sanitizer for the screen.
//
//     valgrind found an error in s1
//     Invalid read of size 8
//       lab6-locks/server.c:88 (grant)
//         >  88  return l->owner;
//     Address is 8 bytes inside a block of size 24 free'd
//       lab6-locks/server.c:61 (expire)
//         >  61  free(l);
//     whole report: build/failed/lab6/a-lease-expires/log/s1
//
// This text is only shown: no verdict or finding depends on it.
#ifndef GRADING_CHECK_TOOL_REPORT_H
#define GRADING_CHECK_TOOL_REPORT_H

#include <stdbool.h>

// Returns the first report in a node's log in `folder`, or else in the file
// `output`, which may be NULL. Owned; NULL if there is no report, or if this
// program runs without such a tool. `is_kept`: the reader has that folder, and
// may see lines of source (source.h).
char *tool_report_find(const char *folder, const char *output, bool is_kept);

#endif
