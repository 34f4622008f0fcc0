// rule.h - links a failed check to the rule of the assignment that it tests.
#ifndef GRADING_CHECK_RULE_H
#define GRADING_CHECK_RULE_H

// Called in a test's process. Attributes the following checks to `sentence` and
// `section` of the assignment instead of the test's claim. Both strings are
// copied. unit_rule_end switches back to the claim.
void unit_rule(const char *section, const char *sentence);
void unit_rule_end(void);

// Called in the process of a cluster test. If a check between these two calls
// fails, the run records a *wrong answer*: a client of the running service saw
// a result that the lab's consistency rules out, such as a stale value, a lost
// write or a job's wrong output. Missing answers, costs, and what a test reads
// from a node's state do not belong here.
void unit_answers_begin(void);
void unit_answers_end(void);

// Reads `section` from the assignment that contains `part`, in the lab of the
// test program. Returns "PATH:LINE", a newline, the heading and the text
// (owned), or NULL if it is not found below the working directory.
char *rule_read(const char *program, const char *part, const char *section);

#endif
