// chosen.h - the few events of a simulated run that was searched or shrunk.
//
// Each line of log/.chosen is "TIME_NS DELAYED TEXT", on the clock of the
// traces. DELAYED is "s1" for the delay of a request to s1, "s1.reply" for that
// of its reply, and "-" for any other event. A delay's text names the method.
#ifndef GRADING_TRACE_CHOSEN_H
#define GRADING_TRACE_CHOSEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct scene;
struct scene_call;

struct chosen_event {
    int64_t time_ns;
    const char *delayed; // these point into `file`
    const char *text;
};

struct chosen {
    struct chosen_event *all; // by time; owned
    size_t count;
    char *file; // owned
};

void chosen_load(struct chosen *c, const char *folder); // none without the file
void chosen_release(struct chosen *c);

// Does one of the scene's chosen events delay the request or its reply?
bool chosen_delays(const struct scene *s, const struct scene_call *c);

#endif
