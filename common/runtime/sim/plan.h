// plan.h - by what a run deviates from the quiet one.
//
// In the quiet run a thread goes on until it waits, who was ready first goes
// next, and every message takes the same time. Whatever else happens by chance
// or on order is an event: a kind, somebody, and the how-manieth occasion of
// that kind it is for him. So its name means the same after a small change of
// the code under test:
//
//     preempt s1/pinger.lock #17
//     delay c1>s1 #3 = 2500
//     lose-reply c1>s2:KeyValue.Put #2
//
// Which ones occur is drawn from the seed by keyed dice, or read from a list.
// Both ways what has occurred is kept (record.h): a run that reads the list of
// another is the same run, and one that reads a part of it a simpler one.
#ifndef COMMON_RUNTIME_SIM_PLAN_H
#define COMMON_RUNTIME_SIM_PLAN_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/events.h"

enum {
    PLAN_WHO_MAX = 96, // bytes, with the final NUL
    PLAN_WORDS_MAX = 80,
};

struct plan_event {
    enum plan_kind kind;
    char who[PLAN_WHO_MAX];     // no blanks
    uint64_t k;                 // from 1
    int64_t value;              // 1 where there is nothing to say; never 0
    int64_t at_us;              // of virtual time, for people, as the next
    char words[PLAN_WORDS_MAX]; // "": none
};

const char *plan_kind_text(enum plan_kind kind); // "lose-reply"

// Before the first call of the runtime: reads events instead of drawing them.
// Without it they are drawn from LAB_SEED; if that is not set, the run is
// quiet, and orders are followed.
void plan_read(const struct plan_event *events, size_t count);

// --- Searches: grading/search.h ---

// As plan_read, for a run of a search: it is the quiet run, but for these
// events. All that a test orders happens.
void plan_deviate(const struct plan_event *events, size_t count);

// From now on each occasion of this kind is a choice, which the record keeps
// (sim_record.offers): the event may occur there, with this value. Two values
// can be offered for a kind. plan_offer_nothing ends all of it. `now_ns` reads
// the simulation's clock, which programs that only parse events do not have.
void plan_offer(enum plan_kind kind, int64_t value, int64_t (*now_ns)(void));
void plan_offer_nothing(void);
// No occasion that involves one of these nodes is a choice: names between
// blanks, borrowed; NULL: none.
void plan_spare(const char *nodes);
// Is this name, of `size` bytes, in such a list?
bool plan_is_listed(const char *names, const char *name, size_t size);

// What has been chosen at this occasion; 0: nothing. `k` is 0 if the caller
// does not count occasions: then they are counted from the first offer on. In a
// run, one node crashes or pauses at most, and one thread stalls.
int64_t plan_choose(enum plan_kind kind, const char *who, uint64_t k);

// Whom events concern. Set once; `who` may be NULL until it is known.
struct plan_who {
    uint64_t key;
    const char *who; // borrowed
};
struct plan_who plan_who(const char *who);

// What occurs at the k-th occasion, and keeps it; 0: nothing. `draw` makes a
// value of a die, when values are drawn.
int64_t plan_draw(enum plan_kind kind, struct plan_who who, uint64_t k,
                  int64_t (*draw)(uint64_t die));
// Are the events few, and for people to read: those of a list or a search?
bool plan_is_chosen(void);
// Gives these words to the event that plan_draw has just kept.
void plan_describe(const char *words);
// May happen what was ordered? Keeps it, with these words, if so.
bool plan_grant(enum plan_kind kind, const char *who, uint64_t k,
                const char *words);

// One line, without the newline, and back; false if it is none.
int plan_event_print(char *out, size_t size, const struct plan_event *e);
bool plan_event_parse(const char *line, struct plan_event *e);

#endif
