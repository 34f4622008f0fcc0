// idle.h - decides how many extra tests the processors have time for.
//
// Most tests spend their time waiting for timers, so a fixed number of tests at
// a time leaves processors idle. Too many at a time cause false timeouts. The
// pool (pool.h) therefore asks this module before it starts jobs, and the
// module answers from the idle time that Linux reports in /proc/stat.
#ifndef GRADING_RUNNER_IDLE_H
#define GRADING_RUNNER_IDLE_H

#include <stdint.h>

// The latest reading of /proc/stat, and what follows from it. Set `extra_max`,
// and zero the other fields.
struct idle {
    int extra_max;       // with 0, /proc/stat is never read
    int extra;           // tests allowed beyond the usual number
    bool is_calm;        // 90 % of the time between the last readings was idle
    int64_t read_ms;     // when the reading was taken
    uint64_t ticks;      // the time of all processors since boot
    uint64_t idle_ticks; // the idle part of `ticks`
};

// Returns whether idle time can be trusted. It cannot if a CPU quota or an
// affinity mask may keep the tests off the idle processors.
bool idle_is_usable(void);

// Returns whether one of a process's cgroups has a CPU quota. `groups` is a
// file like /proc/self/cgroup, and `mount` a directory like /sys/fs/cgroup.
bool idle_has_quota(const char *groups, const char *mount);

// Returns how many extra tests may run now. Takes a new reading at most ten
// times a second.
int idle_extra(struct idle *idle);

// Returns how many tests that measure a limit, such as a throughput, may run
// now, given that `running` of them do. One more may start each time the
// machine is found calm, as in the grader. So tests that wait overlap, but none
// starts beside a test that computes.
int idle_limit_tests(struct idle *idle, int running);

// Takes a reading from `line`, the first line of /proc/stat. `extra` grows by
// one if at least 20 % of the time since the previous reading was idle, and
// otherwise shrinks by one.
void idle_update(struct idle *idle, const char *line);

#endif
