// crash.c - what a harness does to a node: the places where it can be made to
// crash, in words, and its disk.
#include "common/runtime/self.h"

const char *crash_kind_text(enum crash_kind kind)
{
    static const char *const texts[] = {
        [CRASH_NONE] = "somewhere",
        [CRASH_BEFORE_HANDLER] = "before the handler of",
        [CRASH_BEFORE_REPLY] = "after the handler and before the reply of",
        [CRASH_AFTER_REPLY] = "after the reply of",
        [CRASH_BEFORE_PUT] = "before the put of",
        [CRASH_AFTER_PUT] = "after the put of",
        [CRASH_OUTFILE_BEGIN] = "when it begins to write",
        [CRASH_OUTFILE_APPEND] = "while it writes",
        [CRASH_BEFORE_COMMIT] = "before it commits",
        [CRASH_AFTER_COMMIT] = "after it commits",
        [CRASH_BEFORE_LOAD] = "before it unpacks",
    };
    return kind < sizeof texts / sizeof *texts ? texts[kind] : "?";
}

enum disk_state self_disk_state(void)
{
    const struct self *self = self_get();
    return self->disk_state != NULL ? self->disk_state(self->arg) : DISK_WORKS;
}
