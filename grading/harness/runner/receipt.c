#include "grading/harness/runner/receipt.h"

#include <string.h>

#include "common/runtime/json.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/show.h"

enum {
    MESSAGE_LINES = 6,
};

static void print_title(const char *label, const struct test *test)
{
    printf("%-7s %-4s %s: %s\n", label, test->about.part, test->about.suite,
           test->about.name);
}

// The command that repeats the finding, unless the build has made it.
static void print_again(const struct run *run, const struct test *test)
{
    if (points_find_build(run, test) == NULL)
        show_again(test, NULL);
}

// For these findings, the message names the lines of code.
static void print_message(const struct test *test)
{
    const char *line = test->message;
    if (test->priced != FINDING_NOT_SIMULATED &&
        test->priced != FINDING_DATA_RACE && test->priced != FINDING_DEADLOCK)
        return;
    for (int i = 0; i < MESSAGE_LINES && *line != '\0'; i++) {
        int size = (int)strcspn(line, "\n");
        printf("    %.*s\n", size, line);
        line += size + (line[size] == '\n');
    }
}

static const char *name_of(enum step step)
{
    switch (step) {
    case STEP_TEST:
        break;
    case STEP_SEARCH:
        return "the searches";
    case STEP_SEEDS:
        return "the published seeds";
    case STEP_MEMORY:
        return "the memory check";
    }
    return "the graded tests";
}

static void print_deduction(const struct run *run, const struct test *test)
{
    const struct test *cause = test->lost_to != NULL ? test->lost_to : test;
    char label[32];
    snprintf(label, sizeof label, "-%g", points_of_test(run, test) / 100.0);
    print_title(label, test);
    if (cause == test)
        printf("    %s\n", finding_text(test->priced));
    else if (test_step(cause) == STEP_SEEDS && tests_are_twins(test, cause))
        printf("    in the simulation, %s\n", finding_text(cause->priced));
    else
        printf("    it passes, but loses points for a failure in %s: %s\n",
               name_of(test_step(cause)), finding_text(cause->priced));
    if (cause != test)
        print_message(cause);
    print_again(run, cause);
}

// Failures without a deduction are still bugs, and may hide a wrong answer.
static void print_if_free(const struct run *run, const struct test *test)
{
    unsigned shown_elsewhere = PRICE_TEST | PRICE_CAP | PRICE_WITHHOLD;
    if (test->to_do != NULL || test->priced == FINDING_PASSED ||
        (test->price & shown_elsewhere) != 0)
        return;
    for (size_t i = 0; i < run->test_count; i++)
        if (run->tests[i]->lost_to == test)
            return;
    print_title("failed", test);
    printf("    %s\n", test_is_graded(test)
                           ? "it passed when repeated, so nothing is deducted"
                           : "nothing is deducted for this failure");
    print_again(run, test);
}

static void print_cause(const struct run *run, const char *label,
                        const struct test *test)
{
    if (test == NULL)
        return;
    print_title(label, test);
    printf("    %s\n", finding_text(test->priced));
    print_message(test);
    print_again(run, test);
}

static bool is_first_of_part(const struct run *run, size_t at)
{
    size_t first = 0;
    while (!test_is_in_part(run->tests[first], run->tests[at]->about.part))
        first++;
    return first == at;
}

// Returns whether the part's points are full and final.
static bool print_part(const struct run *run, const char *part)
{
    struct points p = points_of_part(run, part);
    if (p.of == 0)
        return true;
    print_cause(run, "cap", p.capped_by);
    print_cause(run, "open", p.withheld_by);
    bool is_final = p.withheld_by == NULL && !run->sanitizer_fails;
    if (run->rows != NULL) {
        fputs("{\"part\": ", run->rows);
        json_put(run->rows, slice_text(part));
        fprintf(run->rows, ", \"got\": %.2f, \"of\": %.2f%s}\n", p.got / 100.0,
                p.of / 100.0, is_final ? "" : ", \"final\": false");
    }
    return is_final && p.got == p.of;
}

static void print_left_out(const struct run *run, const char *part)
{
    for (enum step step = STEP_SEARCH; step <= STEP_MEMORY; step++) {
        bool is_left_out = false;
        for (size_t i = 0; i < run->test_count; i++)
            is_left_out |= run->tests[i]->is_left_out &&
                           test_step(run->tests[i]) == step &&
                           test_is_in_part(run->tests[i], part);
        if (is_left_out)
            printf("not checked: %s of part %s, %s\n", name_of(step), part,
                   points_of_part(run, part).withheld_by != NULL
                       ? "whose points are not final"
                       : "since a failure there would cost no more points");
    }
}

// Says what to do about points that are not final.
static void print_advice(const struct run *run)
{
    bool is_own = false, is_machines = false;
    for (size_t i = 0; i < run->test_count; i++) {
        if (!is_first_of_part(run, i))
            continue;
        struct points p = points_of_part(run, run->tests[i]->about.part);
        if (p.of == 0 || p.withheld_by == NULL)
            continue;
        if (finding_whose(p.withheld_by->priced) == WHOSE_STUDENT)
            is_own = true;
        else
            is_machines = true;
    }
    if (is_own)
        printf("next    a simulation gave no result: run the command below "
               "\"open\" on an idle\n"
               "        machine; if that fails too, fix your code, or your "
               "grade will wait\n"
               "        for your instructor's decision\n");
    if (is_machines)
        printf("next    run `make points` again on an idle machine with free "
               "memory and disk\n"
               "        space; if the points are still not final, show this "
               "to the course staff\n");
}

int receipt_print(const struct run *run)
{
    bool is_full = true;
    show_no_status();
    for (size_t i = 0; i < run->test_count; i++)
        print_if_free(run, run->tests[i]);
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        if (test_is_graded(test) && points_are_lost(test) &&
            test->priced != FINDING_UNWRITTEN)
            print_deduction(run, test);
    }
    for (size_t i = 0; i < run->test_count; i++)
        if (is_first_of_part(run, i))
            is_full &= print_part(run, run->tests[i]->about.part);
    if (!sum_parts(stdout, run, true)) {
        printf("no test has points");
        show_selection();
        printf("\n");
        return 2;
    }
    for (size_t i = 0; i < run->test_count; i++)
        if (is_first_of_part(run, i))
            print_left_out(run, run->tests[i]->about.part);
    if (run->sanitizer_fails)
        printf(
            "not checked: memory errors, since AddressSanitizer cannot start "
            "here (is `ulimit -v` set?)\n");
    print_advice(run);
    return is_full ? 0 : 1;
}
