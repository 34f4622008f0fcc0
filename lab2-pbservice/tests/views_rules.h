// views_rules.h - calls the view service's core, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if the core breaks a rule of steps 1 and 2. One core exists at a time.
#ifndef LAB2_TESTS_VIEWS_RULES_H
#define LAB2_TESTS_VIEWS_RULES_H

#include "lab2-pbservice/views.h"

// Frees the previous core, and returns a new one. It begins a scenario.
struct views *judged_views_new(void);
void judged_views_free(void);

void judged_views_ping(const char *name, uint64_t number);
void judged_views_tick(void);

// Returns "view 2 (primary s1, no backup)", as a text of expect.h.
const char *shown_view(const struct view *view);

#endif
