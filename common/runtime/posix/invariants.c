// invariants.c - real threads have no moment at which a check could run without
// slowing them down, so only the simulation checks invariants.
#include "common/runtime/invariants.h"

void invariants_watch([[maybe_unused]] invariants_check *check, void *)
{
}

void invariants_forget(const void *)
{
}
