// racing_values.c - cases of racing.c for which the compilers have no hooks of
// their own: structs that are copied for a call, and literals that are copied
// in place.
#include <stdatomic.h>
#include <stdint.h>

#include "common/runtime/mutex.h"
#include "grading/harness/seeds/tests/nodes/node.h"
#include "grading/harness/seeds/tests/nodes/racing.h"

// One is passed in registers, and the other on the stack.
struct small {
    int32_t ms, count;
};

struct large {
    int64_t at[5];
};

static struct clocks {
    struct small small;
    struct large large[2];
    unsigned next : 2; // an index; a bit-field has no address
} clocks;

static struct small small_after(int32_t ms)
{
    return (struct small){.ms = ms + 1};
}

static struct large large_after(int64_t first)
{
    return (struct large){.at = {first + 1}};
}

static int64_t ms_of(struct small s)
{
    return s.ms;
}

static int64_t first_of(struct large l)
{
    return l.at[0];
}

static void write_members(void *unused)
{
    clocks.small.count = 1;
    clocks.large[0].at[4] = 1;
}

static void write_other_element(void *unused)
{
    clocks.large[1].at[0] = 1;
}

static void pass_small(void *unused)
{
    SHOW(ms_of(clocks.small));
}

static void pass_large(void *unused)
{
    int64_t (*function)(struct large) = first_of;
    void *pointer = &clocks;
    SHOW(function(((struct clocks *)pointer)->large[clocks.next]));
}

static void return_small(void *unused)
{
    clocks.small = small_after(1);
}

// The target is evaluated only once.
static void append_large(void *unused)
{
    size_t count = 0;
    if (count == 0)
        clocks.large[count++] = large_after(1);
    SHOW(count);
}

static struct small lock_and_get(void)
{
    mutex_lock(&lock_a);
    return small_after(0);
}

// The result is stored after the call has taken the lock.
static void return_with_lock(void *unused)
{
    clocks.small = lock_and_get();
    mutex_unlock(&lock_a);
}

static void return_into_atomic(void *unused)
{
    static _Atomic struct small latest;
    latest = small_after(0);
    SHOW(ms_of(latest));
}

static char name[8];

static void copy_literal(void *unused)
{
    strcpy(name, "s1"); // NOLINT(clang-analyzer-security.insecureAPI.strcpy)
}

static void print_literal(void *unused)
{
    snprintf(name, sizeof name, "s2");
}

const struct racing_pair value_pairs[] = {
    {"small_argument", write_members, pass_small},
    {"large_argument", write_members, pass_large},
    {"small_result", write_members, return_small},
    {"large_result", write_members, append_large},
    {"other_element", write_other_element, append_large},
    {"only_arguments", pass_large, pass_large},
    {"result_with_lock", return_with_lock, return_with_lock},
    {"atomic_result", return_into_atomic, return_into_atomic},
    {"literals", copy_literal, print_literal},
    {NULL, NULL, NULL},
};
