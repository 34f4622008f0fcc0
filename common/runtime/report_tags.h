// report_tags.h - the words that mark the runtime's reports in a node's output.
//
// The harness quotes these reports below a failure, and finds them among the
// node's other lines by these tags. No verdict depends on them.
#ifndef COMMON_RUNTIME_REPORT_TAGS_H
#define COMMON_RUNTIME_REPORT_TAGS_H

// A line begins with one of these.
#define REPORT_TAG_MUTEX "mutex "
#define REPORT_TAG_DEADLOCK "deadlock: "
#define REPORT_TAG_CALLER "      from " // then "file:line (function)"

// These follow a thread's name.
#define REPORT_TAG_SIGNAL " ends by signal "
#define REPORT_TAG_SPINS " spins: "

#endif
