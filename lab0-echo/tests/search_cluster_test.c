// Searches all runs of one request with one fault (grading/search.h).
#include "grading/search.h"
#include "lab0-echo/tests/lab0.h"

enum {
    TIMEOUT_MS = 500, // of the request: a clerk retries after 200 ms
    LATE = 10,        // ticks
};

static void a_refused_request_has_not_run(struct cluster *c)
{
    begin_with_disk(c);
    cluster_search_begin(
        c, &(struct cluster_search){.pause_ticks = {LATE}, .late_ticks = LATE});
    begin_say(c, "c1", "hello", TIMEOUT_MS, true);
    const Echo__ClerkSaid *said = end_say(c, "c1");
    cluster_search_end(c); // a server that has crashed restarts with its disk
    uint64_t total = status_of(c, "s1").total;
    if (said->outcome == ECHO__CLERK_SAID__OUTCOME__REFUSED && total > 0)
        cluster_fail(c, "c1 got REFUSED, but its request has run");
    if (said->outcome == ECHO__CLERK_SAID__OUTCOME__OK && total == 0)
        cluster_fail(c, "c1 got OK, but its request has not run");
}

static const struct cluster_test tests[] = {
    CLUSTER_TEST("0", 30, "s1 c1 c2", "3", 0, GRADED_SAFETY,
                 "a refused request has not run", a_refused_request_has_not_run,
                 "REFUSED says that no attempt has run, whatever fault occurs.",
                 .faults = 1,
                 .marks = "lose-reply Echo.Say;"
                          "crash before-the-handler-of-Echo.Say"),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab0 search", &lab0, tests,
                        sizeof tests / sizeof tests[0]);
}
