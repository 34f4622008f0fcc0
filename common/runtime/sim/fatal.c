#include "common/runtime/sim/fatal.h"

#include <dlfcn.h>
#include <execinfo.h>
#include <inttypes.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "common/runtime/output.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/report_tags.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/places.h"
#include "common/runtime/sim/record.h"
#include "common/runtime/sim/sim.h"
#include "common/runtime/sim/waits.h"

enum {
    SPIN_S = 1, // of processor time, times LAB_TIME_SCALE and LAB_LOOP_SCALE
    LOOKS = 4,  // in that time
    FRAMES_MAX = 64,
};

static bool is_of_the_system(const void *where)
{
    Dl_info in;
    return dladdr(where, &in) != 0 && in.dli_fname != NULL &&
           (strncmp(in.dli_fname, "/lib", 4) == 0 ||
            strncmp(in.dli_fname, "/usr/lib", 8) == 0);
}

// Called by handlers of signals. The innermost `skipped` frames are theirs. The
// report of the failure has the stack of a node that records it.
static __attribute__((noinline)) void print_backtrace(int skipped)
{
    if (self_get()->on_stack != NULL)
        return;
    void *frames[FRAMES_MAX];
    char *places[FRAMES_MAX];
    int count = backtrace(frames, FRAMES_MAX);
    places_find((const void *const *)frames, (size_t)count, places);
    for (int i = skipped; i < count; i++)
        if (!is_of_the_system(frames[i]) &&
            strstr(places[i], "(__assert_fail)") == NULL) // crash.h
            fprintf(output_reports(), "  %s\n", places[i]);
}

void fatal_end(void)
{
    fflush(stdout);
    signal(SIGABRT, SIG_DFL);
    abort();
}

// --- Who spins --------------------------------------------------------------

static void look([[maybe_unused]] int number)
{
    static uint64_t last = UINT64_MAX;
    static int same; // looks since the last call
    uint64_t now = sim_record()->calls;
    const struct thread *t = sim_thread();
    if (now != last || t->node->number == 0) { // a test may compute for long
        last = now;
        same = 0;
        return;
    }
    if (++same < LOOKS)
        return;
    postmortem_declare(POSTMORTEM_SPINS);
    fprintf(output_reports(),
            "%s" REPORT_TAG_SPINS
            "it keeps running without calling the runtime\n",
            sim_thread_text(t));
    print_backtrace(3); // itself, this function, the signal
    postmortem_explain("cannot be simulated: an endless loop, or a busy wait; "
                       "other threads go on only if the loop "
                       "calls thread_yield() or waits");
    postmortem_note_stack(SIGVTALRM);
    fatal_end();
}

static double scale_of(const char *variable)
{
    const char *text = getenv(variable);
    double scale = text != NULL ? strtod(text, NULL) : 1;
    return scale > 0 ? scale : 1;
}

// ThreadSanitizer holds the signal back from a loop that calls no library, so
// there only the test's time limit ends such a loop.
static void watch_spinning(void)
{
    double scale = scale_of("LAB_TIME_SCALE");
    long us = (long)(1e6 * SPIN_S / LOOKS * (scale > 1 ? scale : 1) *
                     scale_of("LAB_LOOP_SCALE"));
    struct timeval look_time = {us / 1000000, us % 1000000};
    signal(SIGVTALRM, look);
    setitimer(ITIMER_VIRTUAL, &(struct itimerval){look_time, look_time}, NULL);
}

// --- Who crashes ------------------------------------------------------------

static void tell(int number)
{
    sim_heap_use(HEAP_TEST); // a node may have spoiled its own
    fprintf(output_reports(),
            "%s" REPORT_TAG_SIGNAL "%d (%s), at %" PRId64 " ms\n",
            sim_thread_text(sim_thread()), number, strsignal(number),
            (sim_now_ns() - SIM_START_NS) / 1000000);
    print_backtrace(4); // itself, this function, the handler, the signal
    if (!sim_heap_ran_out())
        return;
    postmortem_declare(POSTMORTEM_EXHAUSTED);
    postmortem_explain("cannot be simulated: all nodes together need more "
                       "memory than one process may have (ulimit -v)");
}

void fatal_watch(void)
{
    watch_spinning();
    postmortem_watch();
    postmortem_also(tell);
}
