// chosen.h - reads the list of the few events that made a simulated run fail.
//
// In two cases the simulator knows exactly which faults and thread switches a
// failure needs: a systematic search has chosen them, or a random run was
// shrunk until only they were left. seeds/chosen_log.c writes these *chosen
// events* to the run's file log/.chosen. The failure message lists them, and
// prefers to show the calls that they delay.
//
// Each line is "TIME_NS DELAYED TEXT", on the clock of the nodes' traces:
//
//     1040100000 - lose reply: c1 to s2, KeyValue.Put
//
// DELAYED is "s1" if the event delays a request to s1, "s1.reply" if it delays
// a reply of s1, and "-" for any other event. TEXT is for people. In a delay it
// names the method, by which chosen_delays recognizes the call.
#ifndef GRADING_TRACE_CHOSEN_H
#define GRADING_TRACE_CHOSEN_H

#include <stddef.h>
#include <stdint.h>

struct timeline;
struct call;

struct chosen_event {
    int64_t time_ns;
    // These two point into the `file` of the struct chosen.
    const char *delayed;
    const char *text;
};

struct chosen {
    struct chosen_event *all; // in order of time; owned
    size_t count;
    char *file; // the contents of log/.chosen; owned
};

// Reads the events of the run in `dir`. Without the file, there are none.
void chosen_load(struct chosen *c, const char *dir);
void chosen_release(struct chosen *c);

// Returns whether an event of run->chosen delays the call's request or reply.
bool chosen_delays(const struct timeline *run, const struct call *call);

#endif
