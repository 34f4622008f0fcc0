// search_verdict.c - puts the result of a fault search (search.h) into words.
//
// A search tries all runs of a short test, the *scenario*, with 0 faults, then
// with 1, and so on; result->level is the number that it has reached. `make
// search` prints the verdict, and a test fails with it. It is one of:
//
//     holds in all 16,520 runs with at most 2 faults
//     violated, with 1 fault: FAULT: THE TEST'S MESSAGE
//     not finished: 165 of 16,400 runs with 2 faults
//     not reached in any run: 'MARK'; so this search is inconclusive
//
// The last one guards against a scenario that passes only because no run got
// into the situation that it was written for. A *mark* names such a situation.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/seeds/search.h"

// Prints the number with commas, as in "16,520".
static void print_number(FILE *out, uint64_t number)
{
    if (number < 1000) {
        fprintf(out, "%" PRIu64, number);
        return;
    }
    print_number(out, number / 1000);
    fprintf(out, ",%03" PRIu64, number % 1000);
}

static void print_fault_count(FILE *out, const char *before, size_t count)
{
    fprintf(out, "%s %zu fault%s", before, count, count == 1 ? "" : "s");
}

// plan_event_print writes "delay c1>s1 #3 = 2500  -- 12.000 ms", and this cuts
// off the comment, which begins at the dashes.
const char *search_fault_text(const struct plan_event *fault)
{
    static char line[256]; // holds at least the start of the comment
    plan_event_print(line, sizeof line, fault);
    *strstr(line, "  -- ") = '\0';
    return line;
}

// A delay names only a link such as "c1>s1", so its `words`, which describe the
// delayed message, follow in parentheses.
static void print_fault(FILE *out, const struct plan_event *fault)
{
    fputs(search_fault_text(fault), out);
    if (fault->kind == PLAN_DELAY && fault->words[0] != '\0')
        fprintf(out, " (%s)", fault->words);
}

static void print_violation(FILE *out, const struct search_result *result)
{
    // Unwritten code and a fault of the machine violate nothing.
    if (result->to_do[0] != '\0' || result->finding == FINDING_UNREPEATABLE) {
        fputs(result->message, out);
        return;
    }
    if (result->fault_count == 0)
        fputs("violated without any fault", out);
    else
        print_fault_count(out, "violated, with", result->fault_count);
    for (size_t i = 0; i < result->fault_count; i++) {
        fputs(i == 0 ? ": " : ", then ", out);
        print_fault(out, &result->faults[i]);
    }
    fprintf(out, ": %s", result->message);
}

static void print_unfinished(FILE *out, const struct search_result *result)
{
    fputs("not finished: ", out);
    print_number(out, result->level_runs);
    fputs(" of ", out);
    print_number(out, result->level_planned);
    print_fault_count(out, " runs with", result->level);
    if (result->overflowed)
        fprintf(out, "; a run has more than %d places for a fault",
                RECORD_OFFERS_MAX);
}

// Prints the required marks that no run has reached, and returns their number.
static size_t print_missed_marks(FILE *out, const struct search_result *result,
                                 const char *required_marks)
{
    char *list = xstrdup(required_marks != NULL ? required_marks : "");
    char *rest = list;
    size_t missed = 0;
    for (char *mark; (mark = strtok_r(rest, ";", &rest)) != NULL;) {
        if (marks_have(result->marks, mark))
            continue;
        fputs(missed == 0 ? "not reached in any run: " : ", ", out);
        fprintf(out, "'%s'", mark);
        missed++;
    }
    if (missed > 0)
        fputs("; so this search is inconclusive", out);
    free(list);
    return missed;
}

bool search_verdict(const struct search_result *result, size_t max_faults,
                    const char *required_marks, char text[SEARCH_TEXT_MAX])
{
    FILE *out = fmemopen(text, SEARCH_TEXT_MAX, "w");
    bool holds = false;
    if (result->violated) {
        print_violation(out, result);
    } else if (!result->finished) {
        print_unfinished(out, result);
    } else if (max_faults == 0) { // the marks may need faults to be reached
        holds = true;
        fputs("holds in the run without faults", out);
    } else if (print_missed_marks(out, result, required_marks) == 0) {
        holds = true;
        fputs("holds in all ", out);
        print_number(out, result->runs);
        print_fault_count(out, " runs with at most", max_faults);
    }
    fclose(out);
    return holds;
}
