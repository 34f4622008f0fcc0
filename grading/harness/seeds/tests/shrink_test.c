// shrink_test.c - tests that shrinking a failing run keeps its failure.
//
// The shrinker removes a run's *events* (faults and thread switches) for as
// long as the run still fails. A shorter run that fails for another reason
// would mislead the student, so the shrinker compares the failures' ids
// (../failure_id.h), which include the source line.
//
// The sample test here fails at one line if it has no events, and at another
// line after certain thread switches. A careless shrinker would remove all
// events from a run of the second kind, and so turn it into the first.
#include <stdlib.h>

#include "common/runtime/clock.h"
#include "common/runtime/thread.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/failure_id.h"
#include "grading/harness/seeds/seeds.h"
#include "grading/harness/seeds/tests/tools.h"

static void set_flag(void *flag)
{
    *(bool *)flag = true;
}

// The sample test. It fails in every run with the same message, and the order
// of the two threads decides at which line.
static void run_two_failures(void *)
{
    bool has_run = false;
    struct thread *thread = NULL;
    thread_start("other", set_flag, &has_run, &thread);
    clock_now_ms(); // the simulator may switch threads in this call
    bool was_first = has_run;
    thread_join(thread);
    ck_assert_msg(!was_first, "it fails");
    ck_assert_msg(was_first, "it fails");
}

START_TEST(shrinking_keeps_the_failure)
{
    struct seeds s;
    // Take the default settings of some sample test, and put in our own.
    victim_begin(&s, RIGHT);
    s.test = &(struct graded_test){
        .part = "a", .name = "two failures", .run = run_two_failures};

    // First learn how the test fails without any event. A run has exactly the
    // s.event_count events at s.events, and that count is still 0.
    struct plan_event none;
    struct trial trial; // the result of the latest run
    s.events = &none;
    seeds_run(&s, 1, &trial, NULL, NULL);
    struct failure_id without_events = failure_id_of(&trial);

    // Find a seed that ends in the other failure, and shrink its run. With
    // s.events NULL, the seed draws the events.
    s.events = NULL;
    uint64_t seed = 0;
    while (failure_has_id(&trial, &without_events)) {
        ck_assert_uint_lt(++seed, 1000);
        trial_release(&trial);
        seeds_run(&s, seed, &trial, NULL, NULL);
    }
    struct failure_id original = failure_id_of(&trial);
    size_t count = 0;
    struct plan_event *events = seeds_shrink(&s, seed, &trial, &count);
    trial_release(&trial);

    // The remaining events must still lead to that seed's failure.
    s.events = events;
    s.event_count = count;
    seeds_run(&s, seed, &trial, NULL, NULL);
    ck_assert(failure_has_id(&trial, &original));
    trial_release(&trial);
    free(events);
    victim_end(&s);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test test = {
        "seeds", "shrinking does not turn one failure into another",
        shrinking_keeps_the_failure, 60};
    return unit_main(argc, argv, "shrink", &test, 1);
}
