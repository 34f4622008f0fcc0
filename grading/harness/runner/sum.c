// sum.c - few tests and fewer parts, so: what belongs together is looked for.
#include "grading/harness/runner/show.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/term.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/points.h"

enum {
    LABEL_COLUMNS = 8,
    PART_COLUMNS = 5,
    TEXT_COLUMNS = 78,
};

// --- what is to do ---

// The part that "II job_request" names.
static size_t part_size(const char *to_do)
{
    return strcspn(to_do, " ");
}

// The part behind `after` (NULL: the first) in the order of their names: that
// in which tests come is not the same in each run. NULL: there is none.
static const char *next_part(const struct run *run, const char *after,
                             bool to_do)
{
    const char *next = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        const char *part = to_do ? test->to_do : test->about.part;
        if (part != NULL && (after == NULL || order_by_part(part, after) > 0) &&
            (next == NULL || order_by_part(part, next) < 0))
            next = part;
    }
    return next;
}

// Tests that came to this first, if `at` is the first of them; otherwise 0.
static size_t count_like(const struct run *run, size_t at)
{
    size_t count = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        const char *other = run->tests[i]->to_do;
        if (other == NULL || strcmp(other, run->tests[at]->to_do) != 0)
            continue;
        if (i < at)
            return 0;
        count++;
    }
    return count;
}

static void print_part_to_do(FILE *out, const struct run *run, const char *part,
                             bool brief)
{
    int column = fprintf(out, "%-*s%-*.*s", LABEL_COLUMNS, "to do",
                         PART_COLUMNS, (int)part_size(part), part);
    const char *between = "";
    for (size_t i = 0; i < run->test_count; i++) {
        const char *what = run->tests[i]->to_do;
        if (what == NULL || order_by_part(what, part) != 0 ||
            count_like(run, i) == 0)
            continue;
        size_t count = count_like(run, i);
        what += part_size(what) + strspn(what + part_size(what), " ");
        char *text =
            xasprintf("%s (%zu test%s)", what, count, count > 1 ? "s" : "");
        column += fprintf(out, "%s", between);
        if (brief && *between != '\0' &&
            column + (int)(strlen(text) + strlen(" , ...")) > TEXT_COLUMNS) {
            fputs(" ...", out);
            free(text);
            break;
        }
        if (column + 1 + (int)strlen(text) > TEXT_COLUMNS && *between != '\0')
            column = fprintf(out, "\n%*s", LABEL_COLUMNS + PART_COLUMNS, "");
        else if (*between != '\0')
            column += fprintf(out, " ");
        column += fprintf(out, "%s", text);
        free(text);
        between = ",";
    }
    fputc('\n', out);
}

// --- points ---

static void print_points(FILE *out, const char *part, struct points p)
{
    fprintf(out, "%-*s%-*s%4g of %g", LABEL_COLUMNS, "points", PART_COLUMNS,
            part, p.got / 100.0, p.of / 100.0);
    if (p.capped_by != NULL)
        fprintf(out, ", capped at %g %%: %s\n%*sin '%s: %s'", p.cap_percent,
                finding_text(p.capped_by->priced), LABEL_COLUMNS + PART_COLUMNS,
                "", p.capped_by->about.suite, p.capped_by->about.name);
    if (p.withheld_by != NULL)
        fprintf(out, "%snot final: %s",
                p.capped_by != NULL ? ";\n             " : ", ",
                finding_text(p.withheld_by->priced));
    fputc('\n', out);
}

static bool all_are_simulated(const struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (!setting_is_simulated(run->tests[i]->program))
            return false;
    return true;
}

static void print_to_do_and_costs(FILE *out, const struct run *run, bool brief)
{
    for (const char *part = next_part(run, NULL, true); part != NULL;
         part = next_part(run, part, true))
        print_part_to_do(out, run, part, brief);
    for (size_t i = 0; i < run->built_count; i++)
        fprintf(out, "%-*s%s:\n%*s%s\n", LABEL_COLUMNS, "cost",
                finding_text(run->built[i].finding), LABEL_COLUMNS, "",
                run->built[i].message);
}

// A memory error in a unit test has no price, since grading checks only the
// simulated tests. But that error ends the part's memory check, and these tests
// are likely to have it too.
static void print_unpriced_finding(FILE *out, const struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *entry = run->tests[i];
        if (entry->found_in == NULL || entry->failed == 0)
            continue;
        struct points p = points_of_part(run, entry->about.part);
        if (p.of > 0 && p.got == p.of) {
            fprintf(out,
                    "%*s`make points` may give less, since a check of part %s "
                    "has failed\n",
                    LABEL_COLUMNS, "", entry->about.part);
            return;
        }
    }
}

bool sum_parts(FILE *out, const struct run *run, bool brief)
{
    print_to_do_and_costs(out, run, brief);
    int parts = 0;
    struct points all = {};
    for (const char *part = next_part(run, NULL, false); part != NULL;
         part = next_part(run, part, false)) {
        struct points p = points_of_part(run, part);
        if (p.of == 0)
            continue;
        print_points(out, part, p);
        all.got += p.got;
        all.of += p.of;
        if (all.withheld_by == NULL)
            all.withheld_by = p.withheld_by;
        parts++;
    }
    if (parts > 1)
        print_points(out, "all", all);
    print_unpriced_finding(out, run);
    if (parts > 0 && all_are_simulated(run))
        fprintf(out, "%*sof simulated tests only; most points need processes\n",
                LABEL_COLUMNS, "");
    if (parts > 0 && term_note() != NULL)
        fprintf(out, "%-*s%s\n", LABEL_COLUMNS, "later", term_note());
    return parts > 0;
}

// Returns whether the part of the failure that is shown has all its points.
static bool is_failure_unpriced(const struct run *run)
{
    const struct test *failure = order_first_failure(run);
    if (failure == NULL || test_is_graded(failure) || failure->found_in != NULL)
        return false;
    struct points p = points_of_part(run, failure->about.part);
    return p.of > 0 && p.got == p.of;
}

void sum_below_failure(FILE *out, const struct run *run)
{
    print_to_do_and_costs(out, run, true);
    int parts = 0;
    bool is_final = true;
    for (const char *part = next_part(run, NULL, false); part != NULL;
         part = next_part(run, part, false)) {
        struct points p = points_of_part(run, part);
        if (p.of == 0)
            continue;
        fprintf(out, "%s%s %g of %g%s", parts++ == 0 ? "points  " : ", ", part,
                p.got / 100.0, p.of / 100.0,
                p.capped_by != NULL ? " (capped)" : "");
        is_final = is_final && p.withheld_by == NULL;
    }
    if (parts > 0)
        fprintf(out, "%s%s\n", is_final ? "" : "; not final",
                all_are_simulated(run) ? "; simulated tests only" : "");
    print_unpriced_finding(out, run);
    if (parts > 0 && is_failure_unpriced(run))
        fprintf(out,
                "%*sthis test earns no points, but `make points` may "
                "deduct some for it\n",
                LABEL_COLUMNS, "");
}
