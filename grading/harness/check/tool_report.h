// tool_report.h - shortens a report of valgrind or a sanitizer for the screen.
//
// The tools' reports are long, and most of their frames are in libraries. A
// failure report shows this summary instead:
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

// Summarizes the first report in the nodes' logs, which are in `directory`/log,
// or else in the file `output`, which may be NULL. The caller frees the result.
// Returns NULL if there is no report, or if this program runs without such a
// tool. Set `is_kept` if the reader has the directory. Only then does the text
// name the log's path and quote lines of source, which a graded report must
// not.
char *tool_report_find(const char *directory, const char *output, bool is_kept);

#endif
