// chosen_log.c - lists a simulated run's few deliberate events in plain words.
//
// An *event* is a deviation from the undisturbed run, such as a lost message, a
// delay or a thread switch. A failing run has only a few events if a fault
// search has chosen them, or if the shrinker has removed all that the failure
// does not need. Then these events explain the failure.
//
// keep.c and search_entry.c write them to log/.chosen in the run's directory,
// from where the failure report and the HTML page take them. trace/chosen.h
// reads the file. Each line is "TIME_NS DELAYED TEXT", where DELAYED is the
// receiver of a delayed message, or "-" for any other event:
//
//     1040100000 - lose reply: c1 to s2, KeyValue.Put
#include <inttypes.h>
#include <string.h>

#include "grading/harness/check/kept.h"
#include "grading/harness/seeds/seeds.h"

// Prints "lose-reply" as "lose reply", and "c1>s2:KeyValue.Put" as "c1 to s2,
// KeyValue.Put".
static void print_spelled_out(FILE *out, const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '>')
            fputs(" to ", out);
        else if (*at == ':' && at[1] != ' ')
            fputs(", ", out);
        else
            fputc(*at == '-' ? ' ' : *at, out);
    }
}

// Prints the fields DELAYED and TEXT. event->who names a link ("c1>s1"), a
// request, a thread or a node, and plan_rows[kind].subject says which of these.
// A delay's `words` describe the delayed message. An event's value is in
// microseconds, except that a pause's is in milliseconds.
static void print_event(FILE *out, const struct plan_event *event)
{
    const char *arrow = strchr(event->who, '>');
    if (event->kind == PLAN_DELAY && arrow != NULL) {
        fprintf(out, "%s delay by %.1f ms: %s (%s)", arrow + 1,
                (double)event->value / 1000, event->words, event->who);
    } else if (event->kind == PLAN_STALL) {
        fprintf(out, "- suspend thread %s for %g ms", event->who,
                (double)event->value / 1000);
    } else if (plan_rows[event->kind].subject == PLAN_OF_THREAD) {
        fprintf(out, "- reschedule thread %s", event->who);
    } else {
        fputs("- ", out);
        print_spelled_out(out, plan_kind_text(event->kind));
        fputs(": ", out);
        print_spelled_out(out, event->who);
        if (event->kind == PLAN_PAUSE)
            fprintf(out, ", for %" PRId64 " ms", event->value);
    }
}

// Writes the file for the last run of `s`, which was saved in `folder`.
void seeds_note_chosen(const struct seeds *s, const char *folder)
{
    FILE *file = kept_open(folder, "log/.chosen", "we");
    if (file == NULL) // a test without a cluster may have no log directory
        return;
    for (size_t i = 0; i < s->record->event_count; i++) {
        const struct plan_event *event = &s->record->events[i];
        if (plan_rows[event->kind].subject == PLAN_OF_TEST)
            continue; // the test's own actions are already in its event log
        // at_us counts from the run's start, when the clock shows SIM_START_NS.
        fprintf(file, "%" PRId64 " ", SIM_START_NS + event->at_us * 1000);
        print_event(file, event);
        fputc('\n', file);
    }
    fclose(file);
}
