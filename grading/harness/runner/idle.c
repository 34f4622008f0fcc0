#include "grading/harness/runner/idle.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/clock.h"

enum {
    SPAN_MS = 100,
    IDLE_PERCENT = 20,
    CALM_PERCENT = 90,
    LINE_BYTES = 256,
    // proc(5): user, nice, system, idle, iowait, irq, softirq, steal.
    COLUMNS = 8,
    IDLE_COLUMN = 3,
};

// Returns "" if the file cannot be read.
static const char *first_line(const char *path, char line[LINE_BYTES])
{
    FILE *in = fopen(path, "re");
    if (in == NULL)
        return "";
    const char *got = fgets(line, LINE_BYTES, in);
    fclose(in);
    return got != NULL ? got : "";
}

// Without a quota, the file begins with "max" (cgroup v2) or "-1" (v1).
static bool has_quota(const char *path)
{
    char line[LINE_BYTES];
    return strtol(first_line(path, line), NULL, 10) > 0;
}

// Also checks the ancestors of `group`, whose quotas apply. Truncates `group`.
static bool group_has_quota(const char *mount, char *group, const char *file)
{
    for (char *end = strchrnul(group, '\n'); end != NULL;
         end = strrchr(group, '/')) {
        char path[PATH_MAX];
        *end = '\0';
        snprintf(path, sizeof path, "%s%s/%s", mount, group, file);
        if (has_quota(path))
            return true;
    }
    return false;
}

bool idle_has_quota(const char *groups, const char *mount)
{
    FILE *in = fopen(groups, "re");
    if (in == NULL)
        return false;
    char v1[PATH_MAX];
    snprintf(v1, sizeof v1, "%s/cpu", mount);
    bool found = false;
    char line[PATH_MAX]; // ID:CONTROLLERS:GROUP
    while (!found && fgets(line, sizeof line, in) != NULL) {
        char *group = strstr(line, ":/");
        if (strncmp(line, "0::/", 4) == 0)
            found = group_has_quota(mount, group + 1, "cpu.max");
        else if (group && (strstr(line, "cpu:/") || strstr(line, ":cpu,")))
            found = group_has_quota(v1, group + 1, "cpu.cfs_quota_us");
    }
    fclose(in);
    return found;
}

bool idle_is_usable(void)
{
    cpu_set_t ours;
    return sched_getaffinity(0, sizeof ours, &ours) == 0 &&
           CPU_COUNT(&ours) >= sysconf(_SC_NPROCESSORS_ONLN) &&
           !idle_has_quota("/proc/self/cgroup", "/sys/fs/cgroup");
}

void idle_update(struct idle *idle, const char *line)
{
    uint64_t ticks = 0;
    uint64_t idle_ticks = 0;
    const char *at = line + strcspn(line, " ");
    for (int column = 0; column < COLUMNS; column++) {
        char *end = NULL;
        uint64_t count = strtoull(at, &end, 10);
        at = end;
        ticks += count;
        if (column == IDLE_COLUMN)
            idle_ticks = count;
    }
    uint64_t percent = 0;
    if (idle->ticks > 0 && ticks > idle->ticks)
        percent = 100 * (idle_ticks - idle->idle_ticks) / (ticks - idle->ticks);
    idle->is_calm = percent >= CALM_PERCENT;
    bool has_time = percent >= IDLE_PERCENT;
    if (has_time && idle->extra < idle->most)
        idle->extra++;
    if (!has_time && idle->extra > 0)
        idle->extra--;
    idle->ticks = ticks;
    idle->idle_ticks = idle_ticks;
}

static void read_if_due(struct idle *idle)
{
    if (idle->most > 0 && clock_now_ms() - idle->read_ms >= SPAN_MS) {
        char line[LINE_BYTES];
        idle_update(idle, first_line("/proc/stat", line));
        idle->read_ms = clock_now_ms();
    }
}

int idle_extra(struct idle *idle)
{
    read_if_due(idle);
    return idle->extra;
}

int idle_limit_tests(struct idle *idle, int running)
{
    read_if_due(idle);
    if (running > 0 && (!idle->is_calm || running > idle->most))
        return running;
    // The next reading must cover only the time after this test has started.
    *idle = (struct idle){.most = idle->most};
    read_if_due(idle);
    return running + 1;
}
