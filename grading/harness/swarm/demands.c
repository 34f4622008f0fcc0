// demands.c - reports what a test demands, and what this run has checked.
#include "grading/harness/check/demands.h"

#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

static const char *const names[] = {
    [DEMAND_OUTLAST] = "answers while faults last",
    [DEMAND_CATCH_UP] = "a returned server serves",
    [DEMAND_CALLS] = "the limit on calls",
    [DEMAND_SPACE] = "the limit on memory and disks",
    [DEMAND_RATE] = "the rate recovers",
};

static void mark(const char *prefix, const char *what)
{
    char text[WORDS_BYTES];
    snprintf(text, sizeof text, "%s%s", prefix, what);
    world_mark(text);
}

void swarm_demands(const char *what)
{
    mark(DEMANDED_MARK, what);
}

void swarm_has_checked(const char *what)
{
    mark(CHECKED_MARK, what);
}

void demand_declare(enum demand demand)
{
    swarm_demands(names[demand]);
}

void demand_note_check(enum demand demand)
{
    swarm_has_checked(names[demand]);
}
