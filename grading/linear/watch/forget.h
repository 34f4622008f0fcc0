// forget.h - chooses what a full window forgets; private.
#ifndef GRADING_LINEAR_WATCH_FORGET_H
#define GRADING_LINEAR_WATCH_FORGET_H

#include "grading/linear/watch/window.h"

// *h is w->past joined with w->ops. Marks some of w->ops as forgotten, but none
// that was in progress at position `cut` or later. Sets *next to the new past,
// which includes their effects.
void forget_before(struct window *w, const struct linear_history *h,
                   int64_t cut, struct linear_history *next);

#endif
