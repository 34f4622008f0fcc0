#include "grading/harness/runner/demand_counts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/demands.h"

enum {
    // So many seeds miss a check that one in ten makes, once in seven million.
    SEEDS_MIN = 150,
};

static struct demand_count *find_or_add(struct demand_counts *d,
                                        const char *name)
{
    for (size_t i = 0; i < d->count; i++)
        if (strcmp(d->at[i].name, name) == 0)
            return &d->at[i];
    d->at = xrealloc(d->at, (d->count + 1) * sizeof *d->at);
    d->at[d->count] = (struct demand_count){.name = xstrdup(name)};
    return &d->at[d->count++];
}

void demand_counts_add(struct demand_counts *d, const char *marks)
{
    char *list = xstrdup(marks);
    for (char *rest = list; rest != NULL;) {
        const char *mark = strsep(&rest, ";");
        if (strncmp(mark, DEMANDED_MARK, strlen(DEMANDED_MARK)) == 0)
            find_or_add(d, mark + strlen(DEMANDED_MARK));
        if (strncmp(mark, CHECKED_MARK, strlen(CHECKED_MARK)) == 0)
            find_or_add(d, mark + strlen(CHECKED_MARK))->seeds++;
    }
    free(list);
}

bool demand_counts_print(const struct demand_counts *d, const char *suite,
                         const char *test, int seeds)
{
    if (d->count > 0)
        printf("%s: %s\n", suite, test);
    bool all = true;
    for (size_t i = 0; i < d->count; i++) {
        bool is_missed = d->at[i].seeds == 0 && seeds >= SEEDS_MIN;
        printf("%-6s %5d of %d seeds checked: %s\n", is_missed ? "FAILED" : "",
               d->at[i].seeds, seeds, d->at[i].name);
        all = all && !is_missed;
    }
    return all;
}

void demand_counts_release(struct demand_counts *d)
{
    for (size_t i = 0; i < d->count; i++)
        free(d->at[i].name);
    free(d->at);
}
