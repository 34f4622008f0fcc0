// rule.h - links a test's checks to the rules of the assignment.
//
// A failure report quotes the rule that the student's code has broken, and says
// where the assignment states it. A test declares that rule around its checks:
//
//     unit_rule("2.3", "The primary waits for the backup's acknowledgment.");
//     ... checks ...
//     unit_rule_end();
//
// A core's rules are checked after each of its calls, by a *judge*, which a
// handout has in compiled form. Each of those checks names its own rule:
//
//     rule_expect(&NUMBERS, now.number == old.number, "the view is %s", ...);
//
// trial.c and expect.c implement what is called in the test's process. rule.c
// implements rule_read, for the code that prints the report.
#ifndef GRADING_CHECK_RULE_H
#define GRADING_CHECK_RULE_H

#include <glob.h>

// Declares that the checks up to unit_rule_end test `sentence`, from this
// section of the assignment. Copies both strings. Only a declared rule is cited
// as broken. For any other check, the report shows the test's claim, the
// sentence that says what the whole test checks, under the label "aim".
void unit_rule(const char *section, const char *sentence);
void unit_rule_end(void);

// One sentence of an assignment or a header, and the section that it is about.
struct rule_text {
    const char *section;
    const char *sentence; // up to 255 bytes
};

// Fails the test unless `holds`, and cites the rule. The message begins with
// the last recorded call (scenario.h). The format that follows `holds` says
// what was observed; its arguments are evaluated only on failure. Unlike the
// assertions of Check, it makes no system call when it passes.
#define rule_expect(rule, holds, ...)                                          \
    ((holds) ? (void)0 : rule_fail(__FILE__, __LINE__, rule, __VA_ARGS__))
[[noreturn]] void rule_fail(const char *file, int line,
                            const struct rule_text *rule, const char *format,
                            ...) __attribute__((format(printf, 4, 5)));

// If a check between these two calls fails, the run records a *wrong answer*: a
// client of the running service saw a result that the lab's consistency rules
// out, such as a stale value, a lost write or a job's wrong output. Missing
// answers, costs, and what a test reads from a node's state do not belong here.
// A unit test uses this only where it plays a whole system, and sees such a
// result or two different decisions.
void unit_answers_begin(void);
void unit_answers_end(void);

// Reads `section` from the assignment that contains `part` ("3a"), in the lab
// that the test program with the path `program` belongs to. Returns the
// assignment's path, a line with the heading, and the section's text; the
// caller frees it. The heading either begins with the section's number, or is
// its title in quotes. Returns NULL if the section is not found below the
// working directory.
char *rule_read(const char *program, const char *part, const char *section);

// Finds the files called `name` of the assignments that a test program may
// belong to. *paths must be zeroed before, and get globfree afterward.
void rule_assignment_files(const char *program, bool is_open, const char *name,
                           glob_t *paths);

#endif
