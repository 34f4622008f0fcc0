// demands.c - reports which guarantees a test demands, and which of them this
// run has checked.
//
// A *demand* is a guarantee that only some seeds get to check, such as "a
// returned server serves". A test whose seeds never check one would pass
// without proving anything. So each run reports both lists as *marks*: strings
// that the simulation passes to the runner. The runner counts them over all
// seeds, and fails the test if many seeds have run and none of them has checked
// some demand (runner/seed_targets.h).
#include "grading/harness/check/demands.h"

#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

static void mark(const char *prefix, const char *demand)
{
    char text[DESCRIPTION_BYTES];
    snprintf(text, sizeof text, "%s%s", prefix, demand);
    world_mark(text);
}

// Declares that some seeds of this test must check `what`.
void swarm_demands(const char *what)
{
    mark(DEMANDED_MARK, what);
}

// Records that this run has checked `what`.
void swarm_has_checked(const char *what)
{
    mark(CHECKED_MARK, what);
}
