// wait_ticks.h - the name that cluster_wait_ticks had in version 9.0.
//
// A test for 8.0 may define its own static function of that name. So this is a
// function of GNU C that is only inlined, which a later definition may replace.
// The macro leaves the name free for variables, as it was in 9.0.
#ifndef COMMON_COMPAT_WAIT_TICKS_H
#define COMMON_COMPAT_WAIT_TICKS_H

#ifdef GRADING_CLUSTER_H // which includes this file, at its end
extern inline __attribute__((gnu_inline, always_inline)) void
compat_wait_ticks(struct cluster *c, int ticks)
{
    struct cluster_wait wait = cluster_wait_begin(c, "false", ticks, NULL, 0);
    while (cluster_wait_not(&wait, false))
        continue;
}

#define wait_ticks(...) compat_wait_ticks(__VA_ARGS__)
#endif

#endif
