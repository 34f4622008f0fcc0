// assertion.c - turns Check's message for a failed assertion into a sentence.
//
// Check, the unit-testing library, reports an assertion only as text. There are
// two forms, for a plain condition and for a comparison:
//
//     Assertion '!serves(s)' failed
//         becomes: serves(s) is true; expected false
//     Assertion 'size(t) <= MAX' failed: size(t) == 12, MAX == 10
//         becomes: size(t) is 12; expected <= MAX (10)
//
// Any other message stays as it is. The result is only shown to people, so a
// message that is not recognized does no harm.
#include "grading/harness/check/assertion.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/crash.h"

enum { NAME_BYTES = 64 };

// Check puts the condition between these two texts.
static const char BEFORE_CONDITION[] = "Assertion '";
static const char AFTER_CONDITION[] = "' failed";

// The parts of a failed comparison. All strings are borrowed.
struct comparison {
    const char *left;        // the expression under test: "size(t)"
    const char *sign;        // the operator, between blanks: " <= "
    const char *right;       // what it was compared with: "MAX"
    const char *left_value;  // "12"
    const char *right_value; // "10"
};

// --- Names of enumerators ---------------------------------------------------

// Returns whether `text` is an uppercase identifier.
static bool is_constant(const char *text)
{
    size_t size = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789");
    return isupper((unsigned char)text[0]) && text[size] == '\0';
}

static bool is_integer(const char *text)
{
    const char *digits = text[0] == '-' ? text + 1 : text;
    return digits[0] != '\0' && digits[strspn(digits, "0123456789")] == '\0';
}

// Has gdb convert `value` to the type of `constant`, and stores the resulting
// enumerator in `name`: TABLE_OK and 2 may give TABLE_MISSING. Returns false if
// there is no such enumerator, or no gdb.
static bool ask_gdb(const char *constant, const char *value,
                    char name[NAME_BYTES])
{
    // gdb gets the program by a descriptor. Under valgrind, other processes
    // would find valgrind itself at /proc/PID/exe.
    int program = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    if (program < 0)
        return false;
    char *command =
        xasprintf("timeout 5 gdb -nx -batch -ex 'whatis %s' "
                  "-ex 'output (typeof(%s))%s' "
                  "/proc/%lld/fd/%d 2>/dev/null </dev/null",
                  constant, constant, value, (long long)getpid(), program);
    FILE *gdb = popen(command, "re");
    free(command);
    // gdb prints the type, and then the value. A type with a brace is an
    // anonymous enum, whose members are unrelated limits and name no value.
    char type[4 * NAME_BYTES];
    bool found = gdb != NULL && fgets(type, sizeof type, gdb) != NULL &&
                 strchr(type, '{') == NULL &&
                 fgets(name, NAME_BYTES, gdb) != NULL;
    if (gdb != NULL)
        pclose(gdb);
    close(program);
    return found && is_constant(name);
}

// Returns the enumerator of `constant`'s type that has this value, or NULL. The
// result is valid until the next call. The last answer is cached, because gdb
// is slow and failures often repeat.
static const char *find_enumerator(const char *constant, const char *value)
{
    static char last_query[2 * NAME_BYTES];
    static char name[NAME_BYTES];
    static bool found;
    // This check also makes both strings safe to use in a shell command.
    if (!is_constant(constant) || !is_integer(value))
        return NULL;
    char query[2 * NAME_BYTES];
    snprintf(query, sizeof query, "%s %s", constant, value);
    if (strcmp(query, last_query) != 0)
        found = ask_gdb(constant, value, name);
    memcpy(last_query, query, sizeof last_query);
    return found ? name : NULL;
}

// --- Parsing ----------------------------------------------------------------

// Returns what follows `prefix` in `text`, or NULL if `text` lacks that prefix.
static char *skip_prefix(const char *text, const char *prefix)
{
    size_t size = strlen(prefix);
    return strncmp(text, prefix, size) == 0 ? (char *)text + size : NULL;
}

// Splits `values`, "LEFT == 12, RIGHT == 10", in place. Returns false if it
// does not name the comparison's operands. Check lists no value for NULL.
static bool split_values(struct comparison *c, char *values)
{
    const char *after_left = skip_prefix(values, c->left);
    c->left_value = after_left != NULL ? skip_prefix(after_left, " == ") : NULL;
    if (c->left_value == NULL)
        return false;
    char *separator = xasprintf(", %s == ", c->right);
    char *end = strstr(c->left_value, separator);
    if (end != NULL) {
        *end = '\0';
        c->right_value = end + strlen(separator);
    }
    free(separator);
    return end != NULL || strcmp(c->right, "NULL") == 0;
}

// Splits `condition` and `values` in place, or returns false. An operand may
// contain operators itself, as in "f(a == b) < 2", so each operator is tried
// until both of its sides appear in `values`.
static bool split_comparison(struct comparison *c, char *condition,
                             char *values)
{
    static const char *const signs[] = {
        " == ", " != ", " <= ", " >= ", " < ", " > "};
    for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
        for (char *at = strstr(condition, signs[i]); at != NULL;
             at = strstr(at + 1, signs[i])) {
            *at = '\0';
            c->left = condition;
            c->sign = signs[i];
            c->right = at + strlen(signs[i]);
            if (split_values(c, values))
                return true;
            *at = ' ';
        }
    }
    return false;
}

// --- Sentences --------------------------------------------------------------
// The caller frees each sentence.

static char *describe_comparison(const struct comparison *c)
{
    bool is_equality = strcmp(c->sign, " == ") == 0;
    if (c->right_value == NULL || strcmp(c->right, "NULL") == 0)
        return xasprintf("%s is %s", c->left,
                         is_equality ? "not NULL; expected NULL"
                                     : "NULL; expected a pointer");
    const char *sign =
        is_equality ? "" : c->sign + 1; // without its first blank
    const char *name = find_enumerator(c->right, c->left_value);
    // The right side's value adds nothing to a literal, or beside two names.
    if (name != NULL || strcmp(c->right, c->right_value) == 0)
        return xasprintf("%s is %s; expected %s%s", c->left,
                         name != NULL ? name : c->left_value, sign, c->right);
    return xasprintf("%s is %s; expected %s%s (%s)", c->left, c->left_value,
                     sign, c->right, c->right_value);
}

// A leading `!` is dropped, unless it negates only a part of the condition.
static char *describe_condition(const char *condition)
{
    bool is_compound =
        strstr(condition, "&&") != NULL || strstr(condition, "||") != NULL;
    if (condition[0] == '!' && !is_compound)
        return xasprintf("%s is true; expected false", condition + 1);
    return xasprintf("%s is false; expected true", condition);
}

// `details` is what Check has printed after the condition. Returns NULL if it
// has neither of the known forms.
static char *describe(char *condition, char *details)
{
    if (details[0] == '\0')
        return describe_condition(condition);
    struct comparison comparison = {};
    char *values = skip_prefix(details, ": ");
    if (values != NULL && split_comparison(&comparison, condition, values))
        return describe_comparison(&comparison);
    return NULL;
}

char *assertion_explain(const char *message)
{
    const char *start = skip_prefix(message, BEFORE_CONDITION);
    const char *end = start != NULL ? strstr(start, AFTER_CONDITION) : NULL;
    if (end == NULL)
        return xstrdup(message);
    // The message is "Assertion 'CONDITION' failed", then the details, and then
    // perhaps a line "last step: ..." that the harness has added. That line is
    // kept.
    const char *rest = end + strlen(AFTER_CONDITION);
    const char *last_step = strstr(rest, CRASH_LAST_STEP);
    if (last_step == NULL)
        last_step = strchr(rest, '\0');
    char *condition = xasprintf("%.*s", (int)(end - start), start);
    char *details = xasprintf("%.*s", (int)(last_step - rest), rest);
    char *sentence = describe(condition, details);
    char *text = sentence != NULL ? xasprintf("%s%s", sentence, last_step)
                                  : xstrdup(message);
    free(sentence);
    free(details);
    free(condition);
    return text;
}
