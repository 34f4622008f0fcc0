// scenario.h - what the scenarios behind the oral questions share.
//
// A scenario is a simulated test that is short enough to print. It either
// orders its faults, or is a world (grading/search.h) in which a search adds
// one that makes it fail. Each file also has scenarios whose names begin with
// "without faults", which every question's bug must pass.
#ifndef GRADING_STAFF_QUESTIONS_SCENARIO_H
#define GRADING_STAFF_QUESTIONS_SCENARIO_H

#include "common/rpc/faults.h"
#include "grading/cluster.h"
#include "grading/search.h"

// The file defines PART, which is any part of its lab, and NODES.
#define SCENARIO(name, run, ...)                                               \
    CLUSTER_TEST(PART, 120, NODES, "1", 0, GRADED_SAFETY, name, run, name,     \
                 __VA_ARGS__)
#define SCRIPT(name, run) SCENARIO(name, run, .faults = 0)
#define WORLD(name, run) SCENARIO(name, run, .faults = 1)

#define SCENARIOS_MAIN(lab, tests)                                             \
    int main(int argc, char **argv)                                            \
    {                                                                          \
        return cluster_main(argc, argv, "oral", &(lab), tests,                 \
                            sizeof(tests) / sizeof(tests)[0]);                 \
    }

// These three rules last until cluster_clear. A NULL method means all methods.
static inline void lose_requests(struct cluster *c, const char *at,
                                 const char *method)
{
    cluster_lose(c, at, method, 100, 0);
}

static inline void lose_replies(struct cluster *c, const char *at,
                                const char *method)
{
    cluster_lose(c, at, method, 0, 100);
}

static inline void make_late(struct cluster *c, const char *at,
                             const char *method, int ticks)
{
    cluster_inject(c, &(struct cluster_rule){.at = at,
                                             .method = method,
                                             .late_percent = 100,
                                             .late_ticks = ticks});
}

// Removes all rules as soon as `at` has run `method` once more.
static inline void clear_after(struct cluster *c, const char *at,
                               const char *method)
{
    uint64_t before = cluster_ran(c, NULL, at, method);
    eventually(c, cluster_ran(c, NULL, at, method) > before, 400, "%s runs %s",
               at, method);
    cluster_clear(c);
}

#endif
