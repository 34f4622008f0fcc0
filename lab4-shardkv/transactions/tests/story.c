// story.c - a log of a random test's steps, for its failure message.
//
// random_test.c logs each step as a line of text, with the set of keys that it
// concerns. When a key has a wrong value, story_of picks the last few steps
// of that key out of thousands. The log is a ring buffer, so old steps are
// lost.
#include "lab4-shardkv/transactions/tests/story.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"

enum {
    STEPS_KEPT = 1024,
    STEPS_SHOWN = 12,
    STEP_TEXT_MAX = 160,
};

static struct step {
    unsigned keys; // bit k is set if the step concerns key k
    char text[STEP_TEXT_MAX];
} steps[STEPS_KEPT];
static unsigned count; // all steps so far, including the overwritten ones

void story_begin(void)
{
    count = 0;
}

void story_step(unsigned keys, const char *format, ...)
{
    struct step *step = &steps[count++ % STEPS_KEPT];
    step->keys = keys;
    va_list args;
    va_start(args, format);
    vsnprintf(step->text, sizeof step->text, format, args);
    va_end(args);
    unit_step("%s", step->text);
}

void story_result(const char *result)
{
    struct step *step = &steps[(count - 1) % STEPS_KEPT];
    size_t size = strlen(step->text);
    snprintf(step->text + size, sizeof step->text - size, ": %s", result);
}

void story_drop(void)
{
    count--;
}

char *story_of(unsigned key)
{
    const struct step *shown[STEPS_SHOWN]; // the newest first
    unsigned n_shown = 0;
    unsigned oldest = count > STEPS_KEPT ? count - STEPS_KEPT : 0;
    for (unsigned i = count; i > oldest && n_shown < STEPS_SHOWN; i--) {
        const struct step *step = &steps[(i - 1) % STEPS_KEPT];
        bool is_repeat = false;
        for (unsigned k = 0; k < n_shown; k++)
            is_repeat = is_repeat || strcmp(step->text, shown[k]->text) == 0;
        if ((step->keys >> key & 1) != 0 && !is_repeat)
            shown[n_shown++] = step;
    }
    char *text = xstrdup("\n(\"1\" reads key 1, \"1=a\" writes a, \"1:x\" "
                         "needs x, \"1!\" needs no value)");
    while (n_shown > 0) { // ends: each is shown once
        char *longer = xasprintf("%s\n  %s", text, shown[--n_shown]->text);
        free(text);
        text = longer;
    }
    return text;
}
