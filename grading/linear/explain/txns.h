// txns.h - shared by the files that explain transactions; private.
#ifndef GRADING_LINEAR_EXPLAIN_TXNS_H
#define GRADING_LINEAR_EXPLAIN_TXNS_H

#include "grading/linear/explain/private.h"
#include "grading/linear/txns/flaw.h"

// txns_least.c: shrinks the flaw *f. Sets e->ops to transactions that are a
// violation whatever the others read, e->certain to their last return, and
// e->minimal to them plus the writes that they read. Updates *f to the flaw
// that they show. If there are too many, lists none.
void find_least(const struct linear_history *h, struct flaw *f,
                const struct linear_options *o, struct linear_explanation *e);

#endif
