// form.h - which form of its assignment a program is linked for.
//
// In the guided form students complete a given protocol. In the open form they
// design it, and tests judge only its behavior. Both are linked from the same
// objects: grading/make/lab.mk defines this symbol for the open form.
#ifndef COMMON_RUNTIME_FORM_H
#define COMMON_RUNTIME_FORM_H

#include <stdbool.h>
#include <stddef.h>

void course_form_open(void) __attribute__((weak));

static inline bool form_is_open(void)
{
    return course_form_open != NULL;
}

#endif
