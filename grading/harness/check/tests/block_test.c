// block_test.c - tests which rule and which commands a failure report names.
//
// No test really fails here. Each case makes up a test and the result of its
// run (struct trial), prints the report (struct block), and looks for a piece
// of it.
//
// A report cites a *rule* if the failed check has declared one with unit_rule.
// Otherwise it may show the test's own claim as its *aim*.
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "grading/harness/check/block.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/source.h"
#include "grading/harness/check/unit.h"

// Expects `wanted` in the report about the test "s: one log" of `program`,
// which has failed with the message "no" and the seed 7. The report's directory
// does not exist, so no logs are added to it.
static void expect_in_report(const char *program, struct graded_test test,
                             struct trial trial, const char *wanted)
{
    test.name = "one log";
    trial.message = (char[]){"no"};
    const struct block report = {.suite = "s",
                                 .test = &test,
                                 .trial = &trial,
                                 .program = program,
                                 .folder = "nowhere",
                                 .kept = true,
                                 .seed = 7};
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(out);
    block_print(out, &report);
    fclose(out);
    ck_assert_msg(strstr(text, wanted) != NULL, "no \"%s\" in:\n%s", wanted,
                  text);
    free(text);
}

// Expects the report to suggest `command`. If `faults` is above 0, the test is
// a search over all runs with up to that many faults. The report builds its
// commands from UNIT_COMMAND, which make normally sets.
static void expect_command(const char *program, int faults, const char *command)
{
    setenv("UNIT_COMMAND", "make test", 1);
    expect_in_report(program, (struct graded_test){.faults = faults},
                     (struct trial){.verdict = VERDICT_FAIL}, command);
}

// Expects `wanted` in the report about a test that claims "X." from section
// 1.1. `kind` says whether it tests safety, liveness, or a limit on costs such
// as messages. `cause` says how it has failed, and `rule` is the section and
// the sentence that the failed check has declared.
static void expect_citation(enum graded_kind kind, enum cause cause,
                            struct trial_rule rule, const char *wanted)
{
    struct graded_test test = {.kind = kind, .claim = "X.", .section = "1.1"};
    expect_in_report("test", test, (struct trial){.cause = cause, .rule = rule},
                     wanted);
}

START_TEST(a_rule_is_cited_only_for_its_own_checks)
{
    // Each text begins with the failure's message, "no".
    static const char rule[] = "no\n  rule   Y. (section 2.2)\n";
    static const char aim[] =
        "no\n  aim    (not a diagnosis) X. (section 1.1)\n";
    static const char neither[] = "no\n  again";
    const struct trial_rule declared = {"2.2", "Y."};
    const struct trial_rule undeclared = {"", ""};
    for (enum graded_kind kind = GRADED_SAFETY; kind <= GRADED_LIMIT; kind++) {
        expect_citation(kind, CAUSE_CHECK, declared, rule);
        expect_citation(kind, CAUSE_CHECK, undeclared, aim);
        expect_citation(kind, CAUSE_WAIT, declared, rule);
        // A timeout does not show that a limit on costs was exceeded.
        expect_citation(kind, CAUSE_WAIT, undeclared,
                        kind == GRADED_LIMIT ? neither : aim);
        // A crash or a failure of the harness says nothing about any rule.
        expect_citation(kind, CAUSE_CRASH, declared, neither);
        expect_citation(kind, CAUSE_OTHER, undeclared, neither);
    }
}
END_TEST

// The command is the same for a unit test, its simulated form ("-sim"), and a
// cluster test. T selects a test by its title.
START_TEST(command_for_gdb_fits_the_test)
{
    expect_command("build/debug/tests/lab3-paxos/rsm_test", 0,
                   "make gdb LAB=3 T='s: one log' SEED=7\n");
    expect_command("build/debug/tests/lab3-paxos/rsm_test-sim", 0,
                   "make gdb LAB=3 T='s: one log' SEED=7\n");
    expect_command("build/debug/tests/lab3-paxos/kv_cluster_test-sim", 0,
                   "make gdb LAB=3 T='s: one log' SEED=7\n");
}
END_TEST

START_TEST(commands_name_the_lab_as_typed)
{
    static const char program[] = "build/debug/tests/lab3-paxos/rsm_test";
    setenv("LAB", "3-raft", 1);
    expect_command(program, 0, "make test LAB=3-raft T=");
    setenv("LAB", "4", 1); // another lab than the program's, so it is replaced
    expect_command(program, 0, "make test LAB=3 T=");
}
END_TEST

START_TEST(failed_search_names_make_search)
{
    expect_command("build/debug/tests/lab2-pbservice/search_cluster_test-sim",
                   2, "search make search K=2 LAB=2 T='s: one log'\n");
}
END_TEST

// A line number would mislead, because a student's copy of the assignment has
// other line numbers than the course's.
START_TEST(a_section_is_cited_without_a_line)
{
    const char *scratch = getenv("TMPDIR");
    ck_assert(scratch != NULL && chdir(scratch) == 0);
    ck_assert_int_eq(mkdir("lab9-x", 0777), 0);
    FILE *file = fopen("lab9-x/assignment.md", "we");
    ck_assert_ptr_nonnull(file);
    fputs("# Lab\n### 1.1 One\nfirst\n#### 1.2 Two\nsecond\n## End\n", file);
    fclose(file);
    char *first = rule_read("build/debug/tests/lab9-x/a_test", "I", "1.1");
    char *second = rule_read("build/debug/tests/lab9-x/a_test", "I", "1.2");
    ck_assert_str_eq(first, "lab9-x/assignment.md\n1.1 One\nfirst");
    ck_assert_str_eq(second, "lab9-x/assignment.md\n1.2 Two\nsecond");
    free(first);
    free(second);
}
END_TEST

// Without a MANIFEST, every file of a lab counts as the student's.
START_TEST(a_stack_reaches_all_of_the_students_frames)
{
    struct source_stack stack = {
        .frames = {{"common/rpc/client.c", "rpc_call", 1},
                   {"lab9-x/a.c", "send_round", 2},
                   {"lab9-x/a.c", "run_rounds", 3},
                   {"lab9-x/a.c", "propose", 4},
                   {"lab9-x/tests/mock.c", "relay", 5},
                   {"lab9-x/b.c", "choose_deadline", 6}},
        .count = 6};
    source_mark(&stack);
    char text[1000] = "";
    FILE *out = fmemopen(text, sizeof text, "w");
    source_print(out, 0, &stack, false);
    fclose(out);
    ck_assert_str_eq(text, "lab9-x/a.c:2 (send_round)\n"
                           "from lab9-x/a.c:3 (run_rounds)\n"
                           "from lab9-x/a.c:4 (propose)\n"
                           "from lab9-x/b.c:6 (choose_deadline)\n");
}
END_TEST

int main(int argc, char **argv)
{
    // Each row has a part, a name, a test, and a time limit (0: the default).
    const struct unit_test tests[] = {
        {"check", "a rule is cited only for its own checks",
         a_rule_is_cited_only_for_its_own_checks, 0},
        {"check", "a section is cited without a line number",
         a_section_is_cited_without_a_line, 0},
        {"check", "a stack reaches all of the student's frames",
         a_stack_reaches_all_of_the_students_frames, 0},
        {"check", "the command for gdb fits the test",
         command_for_gdb_fits_the_test, 0},
        {"check", "commands name the lab as it was typed",
         commands_name_the_lab_as_typed, 0},
        {"check", "a failed search names the command that keeps its logs",
         failed_search_names_make_search, 0},
    };
    return unit_main(argc, argv, "block", tests, sizeof tests / sizeof *tests);
}
