// accused.h - finds the calls that a failure's message accuses, so that even
// the shortest report shows them.
//
// Ranks (rank.h) are guesses, and a busy run can crowd out any call. But a
// failed check declares what it is about, in its *focus* (check/focus.h). For
// each of these subjects, one call is shown whatever its rank:
//
//     the subject    the accused call
//     an operation   its last attempt
//     a key          the write that the answer lacks, or else the last write
//     a slot         the last call about it
//     a shard        the last call of each method about it
//     a method       its best-ranked call
//
// A few more calls *explain* these, such as the forward of an accused write.
// After a timeout, so does the last call that a server ran before it began to
// refuse. If the check has no subject, so do the calls around the test's last
// action. They are shown before any call that only has a good rank.
#ifndef GRADING_TRACE_ACCUSED_H
#define GRADING_TRACE_ACCUSED_H

#include "grading/harness/trace/relevance.h"

// Sets the field `need` of the run's series. They must have their ranks.
void accused_mark(const struct survey *s);

// Returns whether the failure accuses one slot, and the call is about another.
bool accused_is_other_slot(const struct timeline *run, const struct call *call);

// Counts the calls about the accused slot, since a call that is missing has no
// line of its own: "all recorded calls about instance 4: 2 Prepare, 2 Accept".
// Returns NULL if no slot is accused. The caller frees the text.
char *accused_count_calls(const struct timeline *run);

#endif
