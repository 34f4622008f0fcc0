// search_test.c - fault searches find the planted bugs of small sample tests.
//
// A search runs a short test, the *scenario*, once for every combination of a
// few faults (../search.h). It ends in a verdict, such as "holds in all 7 runs
// with at most 1 fault", or "violated" if some run has failed.
//
// The scenarios are the *victims* of victims.h. In most of those used here, two
// threads of a node receive the same request 1 ms apart, and the node must
// apply it once. A careless node unlocks its mutex between checking for a
// duplicate and applying the request. That goes wrong only if the first thread
// *stalls*, which is a fault that suspends a thread after an unlock.
//
//     TWICE          a careless node with many requests, for random seeds
//     WORLD          a careless node with three requests, for a search
//     CAREFUL_WORLD  a node with three requests that keeps its mutex locked
#include <stdlib.h>

#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/search.h"
#include "grading/harness/seeds/tests/tools.h"

static char text[TEXT_MAX]; // the last verdict, or the last command's output

// This test tries random seeds until one fails. seeds_shrink reduces that run
// to the events that it needs, which must be one stall. Switching threads alone
// cannot expose this bug, since a switch takes no time.
START_TEST(a_stall_exposes_a_briefly_released_lock)
{
    struct seeds s;
    struct trial trial;
    victim_begin(&s, TWICE);
    uint64_t seed = find_failure(&s, &trial);
    size_t count = 0;
    struct plan_event *events = seeds_shrink(&s, seed, &trial, &count);
    trial_release(&trial);
    ck_assert_uint_eq(count, 1);
    ck_assert_int_eq(events[0].kind, PLAN_STALL);
    assert_said(events[0].who, ".unlock");

    // With s.events set, a run has these events instead of random ones. So that
    // one stall decides whether the seed fails.
    s.events = events;
    s.event_count = count;
    ck_assert_int_eq(victim_run(&s, seed), VERDICT_FAIL);
    s.event_count = 0;
    ck_assert_int_eq(victim_run(&s, seed), VERDICT_PASS);
    free(events);
    victim_end(&s);
}
END_TEST

// The numbers in search_scenario(&s, 1, 1, ...) are the most faults in a run
// and the number of worker processes. search_verdict writes the verdict to
// `text`, and returns whether the scenario holds.
START_TEST(a_search_tries_each_place_once)
{
    static struct search_result one_fault, two_faults;
    struct seeds s;
    victim_begin(&s, CAREFUL_WORLD);
    search_scenario(&s, 1, 1, &one_fault);
    ck_assert(search_verdict(&one_fault, 1, "the end", text));
    // Two threads unlock three times each, and one run has no fault.
    ck_assert_str_eq(text, "holds in all 7 runs with at most 1 fault");

    // The third argument lists *marks*, situations that some run must reach.
    // The scenario reaches "the end", but never "luck".
    ck_assert(!search_verdict(&one_fault, 1, "the end;luck", text));
    ck_assert_str_eq(text, "not reached in any run: 'luck'; so this search "
                           "is inconclusive");

    // At most one thread stalls in a run, so allowing two faults adds no runs.
    // Neither do more workers, or a new process for each run (`apart`) instead
    // of a snapshot of memory.
    for (unsigned workers = 1; workers <= 3; workers++) {
        s.apart = workers == 1;
        search_scenario(&s, 2, workers, &two_faults);
        ck_assert_uint_eq(two_faults.runs, 7);
        ck_assert_uint_eq(two_faults.hash, one_fault.hash);
    }
    victim_end(&s);
}
END_TEST

// The search may use two faults, but must report the run that needs only one.
START_TEST(a_search_finds_the_fewest_faults)
{
    static struct search_result result;
    struct seeds s;
    victim_begin(&s, WORLD);
    for (int uses_snapshot = 0; uses_snapshot <= 1; uses_snapshot++) {
        s.apart = !uses_snapshot;
        search_scenario(&s, 2, 1, &result);
        ck_assert(!search_verdict(&result, 2, NULL, text));
        // The thread "first" stalls for 5,000 us after its first unlock.
        ck_assert_str_eq(text, "violated, with 1 fault: stall "
                               "node1/first.unlock #1 = 5000: a request was "
                               "applied twice");
    }

    // The faults replay like any trace.
    struct trial trial;
    s.events = result.faults;
    s.event_count = result.fault_count;
    seeds_run(&s, SEARCH_SEED, &trial, NULL, NULL);
    ck_assert_str_eq(trial.message, "a request was applied twice");
    trial_release(&trial);
    victim_end(&s);
}
END_TEST

// SYMPTOMS can lose any of three replies. Losing the first or the second fails
// an ordinary check. Only the third causes a wrong answer, which costs a
// student more points, so the search must go on until it finds that one.
START_TEST(other_failures_hide_no_wrong_answer)
{
    static struct search_result result;
    struct seeds s;
    victim_begin(&s, SYMPTOMS);
    for (unsigned workers = 1; workers <= 3; workers++) {
        s.apart = workers == 1;
        search_scenario(&s, 1, workers, &result);
        ck_assert_str_eq(result.message, "a lost write");
        ck_assert_int_eq(result.finding, FINDING_WRONG_ANSWER);
    }
    victim_end(&s);
}
END_TEST

// sim(text, settings, options) runs bin/sim on the victims. It returns 0 if all
// scenarios hold, 1 after a violation, and 2 for bad arguments. T selects
// scenarios by name. The options give the most faults, the number of processes
// (-j), and the directory for saved violations (-k).
START_TEST(sim_searches_scenarios)
{
    const char *options = "--search 2 -j 2 -k $TMPDIR/kept";
    ck_assert_int_eq(sim(text, "T=careful", options), 0);
    assert_said(text, "victims sim: careful world\n"
                      "    holds in all 7 runs with at most 2 faults\n");

    // "world" selects the careless scenario too.
    ck_assert_int_eq(sim(text, "T=world", options), 1);
    assert_said(text, "victims sim: careless world\n"
                      "    violated, with 1 fault: stall ");
    assert_said(text, "    make replay FILE=");
    assert_said(text, "holds in all 7 runs"); // the careful world

    // The saved violation replays like any trace.
    const char *replay =
        "--replay $TMPDIR/kept/victims-sim/careless-world/run.trace";
    ck_assert_int_eq(sim(text, "", replay), 1);
    assert_said(text, "the same run: ");
    assert_said(text, "a request was applied twice");

    // The test "right" exists, but is not a scenario.
    ck_assert_int_eq(sim(text, "T=right", options), 2);
    assert_said(text, "there is no scenario with T='right'");
    ck_assert_int_eq(sim(text, "T=world", "--search many"), 2);
    assert_said(text, "K (--search) is \"many\": it must be 0 to");
}
END_TEST

START_TEST(a_search_writes_its_verdicts_for_scripts)
{
    ck_assert_int_eq(sim(text, "T=world", "--search 2 -o $TMPDIR/rows"), 1);
    ck_assert_int_eq(shellf(text, "cat $TMPDIR/rows"), 0);
    assert_said(text,
                "{\"world\": \"victims sim: careful world\", \"verdict\": "
                "\"holds\", \"faults\": 2, \"runs\": 7, ");
    assert_said(text,
                "{\"world\": \"victims sim: careless world\", \"verdict\": "
                "\"violated\", \"faults\": 1, ");

    ck_assert_int_eq(sim(text, "T=world", "--search 1 -o /nowhere/rows"), 1);
    assert_said(text, "/nowhere/rows: No such file or directory");
}
END_TEST

START_TEST(an_unrepeatable_failure_is_no_violation)
{
    static const struct search_result result = {.violated = true,
                                                .finding = FINDING_UNREPEATABLE,
                                                .message = "no verdict"};
    char verdict[SEARCH_TEXT_MAX];
    ck_assert(!search_verdict(&result, 1, NULL, verdict));
    ck_assert_str_eq(verdict, "no verdict");
}
END_TEST

int main(int argc, char **argv)
{
    // sim() makes bin/sim start this very program, with VICTIMS set.
    if (getenv("VICTIMS") != NULL)
        return victims_main(argc, argv);
    // Each entry has a part, a name, the test, and its time limit in seconds (0
    // for the default).
    const struct unit_test tests[] = {
        {"seeds", "a stalled thread exposes a briefly released lock",
         a_stall_exposes_a_briefly_released_lock, 60},
        {"search", "a search reports a wrong answer despite other failures",
         other_failures_hide_no_wrong_answer, 0},
        {"search", "each place for a fault is tried once",
         a_search_tries_each_place_once, 60},
        {"search", "a violation has the fewest possible faults",
         a_search_finds_the_fewest_faults, 60},
        {"search", "a failure that passes alone is not called a violation",
         an_unrepeatable_failure_is_no_violation, 0},
        {"sim", "the sim command searches scenarios", sim_searches_scenarios,
         60},
        {"sim", "a search writes its verdicts for scripts",
         a_search_writes_its_verdicts_for_scripts, 60},
    };
    return unit_main(argc, argv, "search", tests, sizeof tests / sizeof *tests);
}
