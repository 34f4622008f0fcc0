#include "lab4-shardkv/transactions/tests/story.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"

enum {
    STEPS = 1024, // the most recent steps are kept
    SHOWN = 12,
    LINE = 160,
};

static struct step {
    unsigned keys;
    char text[LINE];
} steps[STEPS];
static unsigned count;

void story_begin(void)
{
    count = 0;
}

void story_step(unsigned keys, const char *format, ...)
{
    struct step *s = &steps[count++ % STEPS];
    s->keys = keys;
    va_list args;
    va_start(args, format);
    vsnprintf(s->text, sizeof s->text, format, args);
    va_end(args);
    unit_step("%s", s->text);
}

void story_result(const char *result)
{
    struct step *s = &steps[(count - 1) % STEPS];
    size_t size = strlen(s->text);
    snprintf(s->text + size, sizeof s->text - size, ": %s", result);
}

void story_drop(void)
{
    count--;
}

char *story_of(unsigned key)
{
    const struct step *shown[SHOWN];
    unsigned n = 0;
    unsigned oldest = count > STEPS ? count - STEPS : 0;
    for (unsigned i = count; i > oldest && n < SHOWN; i--) {
        const struct step *s = &steps[(i - 1) % STEPS];
        bool is_again = false;
        for (unsigned k = 0; k < n; k++)
            is_again = is_again || strcmp(s->text, shown[k]->text) == 0;
        if ((s->keys >> key & 1) != 0 && !is_again)
            shown[n++] = s;
    }
    char *text = xstrdup("\n(\"1\" reads key 1, \"1=a\" writes a, \"1:x\" "
                         "needs x, \"1!\" needs no value)");
    while (n > 0) { // ends: each is shown once
        char *more = xasprintf("%s\n  %s", text, shown[--n]->text);
        free(text);
        text = more;
    }
    return text;
}
