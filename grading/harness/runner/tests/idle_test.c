// idle_test.c - tests how idle processor time decides the number of tests that
// the runner runs at once (idle.h).
//
// Most tests wait for timers, so the runner starts *extra* tests, beyond its
// usual number, while the processors have time to spare. It learns that from
// the first line of /proc/stat, for which these tests pass in made-up lines:
//
//          user nice system idle iowait irq softirq steal
//     cpu  16   0    0      904  0      0   0       0
//
// The columns count ticks since boot, so only the difference between two lines
// matters.
#include <check.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "grading/harness/check/row.h"
#include "grading/harness/check/shell.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/idle.h"

// `extra` grows by one if at least 20 % of the ticks since the previous line
// were idle, and otherwise shrinks. The second line adds 16 busy and 4 idle.
START_TEST(extra_tests_follow_idle_time)
{
    const struct {
        const char *line;
        int extra; // expected after this line
    } steps[] = {
        {"cpu  0 0 0 900 0 0 0 0 0 0", 0}, // the first reading has no baseline
        {"cpu  16 0 0 904 0 0 0 0 0 0", 1},
        {"cpu  16 0 0 924 0 0 0 0 0 0", 2},
        {"cpu  16 0 0 944 0 0 0 0 0 0", 2},  // extra_max is reached
        {"cpu  16 0 0 947 0 0 0 17 0 0", 1}, // taken by the hypervisor
        {"cpu  16 0 0 947 0 0 0 17 0 0", 0}, // the counters did not advance
        {"", 0},
    };
    struct idle idle = {.extra_max = 2};
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        idle_update(&idle, steps[i].line);
        ck_assert_msg(idle.extra == steps[i].extra, "%d extra after line %zu",
                      idle.extra, i);
    }
}
END_TEST

// Lets 100 ticks pass, of which `idle_ticks` are idle. Returns how many tests
// that measure a limit may then run, if `running` of them do already.
static int limit_tests_after(int idle_ticks, int running, struct idle *idle)
{
    char line[64];
    snprintf(line, sizeof line, "cpu  %d 0 0 %d 0 0 0 0", 100 - idle_ticks,
             900 + idle_ticks);
    // With read_ms in the future, idle_limit_tests decides from these two
    // lines, and not from the real /proc/stat.
    *idle = (struct idle){.extra_max = 2, .read_ms = INT64_MAX};
    idle_update(idle, "cpu  0 0 0 900 0 0 0 0");
    idle_update(idle, line);
    return idle_limit_tests(idle, running);
}

// A test of a limit measures something like throughput. A further one may start
// only while the machine is *calm*: at least 90 % idle.
START_TEST(limits_overlap_only_on_a_calm_machine)
{
    struct idle idle;
    ck_assert_int_eq(limit_tests_after(0, 0, &idle), 1); // one may always run
    ck_assert_int_eq(limit_tests_after(89, 1, &idle), 1);
    ck_assert_int_eq(limit_tests_after(100, 3, &idle), 3); // 1 + extra_max
    ck_assert_int_eq(limit_tests_after(90, 1, &idle), 2);
    // Starting the second test has used up the calm reading.
    idle.read_ms = INT64_MAX;
    ck_assert_msg(idle_limit_tests(&idle, 2) == 2,
                  "one reading has let two tests start");
}
END_TEST

// The test pins itself to one processor, so the others' idle time is useless.
START_TEST(other_processors_do_not_count)
{
    long processors = sysconf(_SC_NPROCESSORS_ONLN);
    cpu_set_t one = {};
    CPU_SET((size_t)sched_getcpu(), &one);
    ck_assert_int_eq(sched_setaffinity(0, sizeof one, &one), 0);
    ck_assert(processors == 1 || !idle_is_usable());
}
END_TEST

// Under a CPU quota, the tests cannot use idle processors. The test's directory
// stands for /sys/fs/cgroup, with quotas on the groups /a (cgroup v2) and /b
// (cgroup v1). Three files stand for /proc/self/cgroup:
//
//     v2    the process is in /a/job, below the quota of /a
//     v1    the process is in /b/job, below the quota of /b
//     free  it is in /a and /b, but under the wrong version or controller
START_TEST(quotas_of_enclosing_groups_count)
{
    shell_folder();
    const char *commands =
        "mkdir -p a cpu/b && echo 1 2 >a/cpu.max && "
        "echo 1 >cpu/b/cpu.cfs_quota_us && echo 0::/a/job >v2 && "
        "printf '3:pids:/\\n2:cpu,cpuacct:/b/job\\n' >v1 && "
        "printf '2:cpuset:/b\\n1:cpu:/a\\n0::/b\\n' >free";
    ck_assert_int_eq(system(commands), 0);
    ck_assert(idle_has_quota("v2", "."));
    ck_assert(idle_has_quota("v1", "."));
    ck_assert(!idle_has_quota("free", "."));
}
END_TEST

// Simulated time does not depend on the machine's load, so only the first of
// these two listed tests has to run alone.
START_TEST(simulated_limits_run_beside_others)
{
    char lines[] =
        "{\"suite\": \"s\", \"program\": \"a_test\", \"kind\": \"limit\"}\n"
        "{\"suite\": \"s\", \"program\": \"a_test-sim\", \"kind\": "
        "\"limit\"}\n";
    FILE *in = fmemopen(lines, strlen(lines), "r");
    for (int i = 0; i < 2; i++) {
        struct listing test;
        ck_assert(listing_read(in, &test));
        ck_assert(test.alone == (i == 0));
        listing_release(&test);
    }
    fclose(in);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"runner", "more tests start only while processors are idle",
         extra_tests_follow_idle_time, 0},
        {"runner", "tests of limits overlap only on a calm machine",
         limits_overlap_only_on_a_calm_machine, 0},
        {"runner", "processors outside of the affinity mask do not count",
         other_processors_do_not_count, 0},
        {"runner", "the quota of an enclosing cgroup counts",
         quotas_of_enclosing_groups_count, 0},
        {"runner", "a simulated limit runs beside other tests",
         simulated_limits_run_beside_others, 0},
    };
    return unit_main(argc, argv, "idle processors", tests,
                     sizeof tests / sizeof tests[0]);
}
