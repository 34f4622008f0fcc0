// form.h - which form of its assignment a program is linked for.
//
// In the guided form students complete a given protocol. In the open form they
// design it, and tests judge only its behavior. Both are linked from the same
// objects: grading/make/lab.mk defines this symbol for the open form.
#ifndef COMMON_RUNTIME_FORM_H
#define COMMON_RUNTIME_FORM_H

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

void course_form_open(void) __attribute__((weak));

static inline bool form_is_open(void)
{
    return course_form_open != NULL;
}

// Whether `status` shows a server's count. In an open assignment the counts are
// optional, and one that was never set cannot be told from 0.
static inline bool form_shows(uint64_t count)
{
    return count > 0 || !form_is_open();
}

static inline void form_print_count(const char *separator, uint64_t count,
                                    const char *what)
{
    if (form_shows(count))
        printf("%s%" PRIu64 " %s", separator, count, what);
}

#endif
