// statics.c - functions that keep their state or result in a static variable.
// Each node has its own, which its threads share, as those of a process do.
#include <execinfo.h>
#include <search.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/libc/libc_private.h"
#include "common/runtime/sim/race.h"

enum {
    TEXT_BYTES = 64,
};

struct statics {
    char *rest;                  // of strtok
    char error_text[TEXT_BYTES]; // of strerror, for an unknown number
    struct tm date;              // of localtime and gmtime
    char date_text[TEXT_BYTES];  // of asctime and ctime
    struct hsearch_data table;
};

static struct statics *statics(void)
{
    struct sim_libc *libc = sim_libc();
    if (libc->statics == NULL)
        libc->statics = xcalloc(1, sizeof *libc->statics);
    return libc->statics;
}

// NOLINTBEGIN(bugprone-reserved-identifier)
char *__wrap_strtok(char *text, const char *separators)
{
    return race_strtok(text, separators, &statics()->rest);
}

char *__wrap_strerror(int number)
{
    return strerror_r(number, statics()->error_text, TEXT_BYTES);
}

struct tm *__wrap_localtime(const time_t *t)
{
    return localtime_r(t, &statics()->date);
}

struct tm *__wrap_gmtime(const time_t *t)
{
    return gmtime_r(t, &statics()->date);
}

char *__wrap_asctime(const struct tm *date)
{
    // NOLINTNEXTLINE(bugprone-unsafe-functions): it stands in for asctime
    return asctime_r(date, statics()->date_text);
}

char *__wrap_ctime(const time_t *t)
{
    const struct tm *date = __wrap_localtime(t);
    return date != NULL ? __wrap_asctime(date) : NULL;
}

int __wrap_hcreate(size_t count)
{
    return hcreate_r(count, &statics()->table);
}

ENTRY *__wrap_hsearch(ENTRY item, ACTION action)
{
    ENTRY *found = NULL;
    hsearch_r(item, action, &found, &statics()->table);
    return found;
}

void __wrap_hdestroy(void)
{
    hdestroy_r(&statics()->table);
}

// All nodes share the locale, so it stays "C" whichever one is asked for.
char *__wrap_setlocale([[maybe_unused]] int category,
                       [[maybe_unused]] const char *locale)
{
    static char name[] = "C";
    return name;
}

// The first call loads a library, which must outlive this node's heap.
int __wrap_backtrace(void **frames, int most)
{
    int heap = sim_heap_use(HEAP_TEST);
    int count = backtrace(frames, most);
    sim_heap_use(heap);
    return count;
}
// NOLINTEND(bugprone-reserved-identifier)
