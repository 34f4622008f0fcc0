// events.h - the names that kinds of faults had in earlier releases.
//
// Programs that use them still build. New code uses enum plan_kind.
#ifndef COMMON_COMPAT_EVENTS_H
#define COMMON_COMPAT_EVENTS_H

#include "common/runtime/events.h"

// common/runtime/world.h
#define world_event plan_kind
#define WORLD_LOSE_REQUEST PLAN_LOSE_REQUEST
#define WORLD_LOSE_REPLY PLAN_LOSE_REPLY
#define WORLD_LATE PLAN_LATE
#define WORLD_WAIT PLAN_WAIT
#define WORLD_DEED PLAN_DEED
#define WORLD_OP PLAN_OP
#define WORLD_CRASH PLAN_CRASH
#define WORLD_RESTART PLAN_RESTART
#define WORLD_PAUSE PLAN_PAUSE

// common/rpc/faults.h
enum fault_fate {
    FATE_NORMAL, // also for all kinds that these releases did not have
    FATE_LOSE_REQUEST,
    FATE_LOSE_REPLY,
    FATE_LATE,
};

static inline enum fault_fate fault_fate_of(enum plan_kind kind)
{
    static const enum fault_fate fates[PLAN_KINDS] = {
        [PLAN_LOSE_REQUEST] = FATE_LOSE_REQUEST,
        [PLAN_LOSE_REPLY] = FATE_LOSE_REPLY,
        [PLAN_LATE] = FATE_LATE,
    };
    return fates[kind];
}

#endif
