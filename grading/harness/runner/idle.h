// idle.h - how many extra tests the processors have time for. Most tests wait
// for ticks, so a fixed number at a time leaves processors idle.
#ifndef GRADING_RUNNER_IDLE_H
#define GRADING_RUNNER_IDLE_H

#include <stdbool.h>
#include <stdint.h>

// Starts zeroed, except for `most`.
struct idle {
    int most;
    int extra;    // 0 to most
    bool is_calm; // nine tenths of the time before the last reading were idle
    int64_t read_ms;
    uint64_t ticks; // of all processors, at read_ms
    uint64_t idle_ticks;
};

// False if a CPU quota or affinity mask may keep tests off idle processors.
bool idle_is_usable(void);

// Whether a cgroup listed in the file `groups` has a quota. `mount`: cgroupfs.
bool idle_has_quota(const char *groups, const char *mount);

// Reads /proc/stat, at most ten times a second, and returns idle->extra.
int idle_extra(struct idle *idle);

// Returns how many tests of limits may run, if `running` do. One more may start
// each time that the machine is found calm, as in the grader (judge.py). So
// tests that wait overlap, and none starts beside a test that computes.
int idle_limit_tests(struct idle *idle, int running);

// Takes a first line of /proc/stat. `extra` grows by one if a fifth of the time
// since the previous line was idle, and otherwise shrinks by one.
void idle_update(struct idle *idle, const char *line);

#endif
