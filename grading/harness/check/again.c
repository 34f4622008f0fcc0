// again.c - builds the `make` commands that repeat or debug a failed test.
//
// A failure report (struct block) ends with commands for the student to paste.
// Each is a make target followed by variables that select the failed run:
//
//     make gdb VARIANT=asan LAB=3 T='lab3 rsm: one log' SEED=7 NODE=s1
//
// Here LAB selects the lab to build, T a test by its title "suite: name", SEED
// the run's random choices, and NODE the node to debug. SIM=1 asks for
// simulated nodes, and K for a search of all runs with up to K faults.
//
// VARIANT and other build options are copied from the environment variable
// UNIT_COMMAND, the command that runs tests in this build. The other variables
// come from the report, in which `program` is the test program's path and
// `folder` is the directory with the failed run's files.
#include "grading/harness/check/again.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/screen.h"
#include "grading/harness/check/setting.h"

static const char SHELL_SPECIALS[] = " \t\n'\"`\\$&;|<>()*?[]{}!#~";

// --- Variables --------------------------------------------------------------
// Each text begins with a blank, unless it is empty.

// Returns what follows "make TARGET" in UNIT_COMMAND, such as " VARIANT=asan".
// The text is borrowed. In the format, %*s skips the target, and %n stores how
// many bytes have been read.
static const char *build_options(void)
{
    const char *usual = setting("UNIT_COMMAND");
    int options_at = 0; // stays 0 unless `usual` begins with make and a target
    if (usual != NULL)
        sscanf(usual, "make %*s%n", &options_at);
    return options_at > 0 ? usual + options_at : "";
}

// Returns " NAME='VALUE'", which the caller frees. The value is quoted for the
// shell, and each `$` is doubled, because make would expand it.
static char *quoted_variable(const char *name, const char *value)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    fprintf(out, " %s='", name);
    for (; *value != '\0'; value++) {
        if (*value == '\'')
            fputs("'\\''", out);
        else if (*value == '$')
            fputs("$$", out);
        else
            fputc(*value, out);
    }
    fputc('\'', out);
    fclose(out);
    return text;
}

// A lab has a *guided* form, in which students complete a given protocol, and
// may have an *open* form, in which they design it. Returns whether `lab`, a
// value of LAB, selects just the guided form of the lab whose number is the
// first `digits` bytes of `number`. For lab 3, "3" and "3-raft" do, but
// "3-open" and "3 4" do not.
static bool is_guided_lab(const char *lab, const char *number, size_t digits)
{
    return strchr(lab, ' ') == NULL && strstr(lab, "-open") == NULL &&
           strcspn(lab, "-") == digits && strncmp(lab, number, digits) == 0;
}

// Returns " LAB=3" for a program such as build/debug/tests/lab3-paxos/rsm_test,
// so that make does not build the tests of all labs, or "" for a program
// outside of the labs. Keeps the user's own value if it is for this lab. The
// caller frees the text.
static char *lab_variable(const struct block *report)
{
    static const char prefix[] = "/tests/lab";
    const char *directory = strstr(report->program, prefix);
    const char *number = directory != NULL ? directory + strlen(prefix) : "";
    size_t digits = strspn(number, "0123456789");
    if (digits == 0)
        return xstrdup("");
    const char *typed = setting("LAB");
    bool is_open = report->is_open || form_is_open();
    if (typed != NULL && !is_open && is_guided_lab(typed, number, digits))
        return xasprintf(" LAB=%s", typed);
    return xasprintf(" LAB=%.*s%s", (int)digits, number,
                     is_open ? "-open" : "");
}

// Returns " T='suite: name'", which the caller frees.
static char *title_variable(const struct block *report)
{
    if (report->suite == NULL)
        return quoted_variable("T", report->test->name);
    char *title = xasprintf("%s: %s", report->suite, report->test->name);
    char *variable = quoted_variable("T", title);
    free(title);
    return variable;
}

// --- The commands -----------------------------------------------------------

// Returns the two texts joined, and frees them both.
static char *join(char *first, char *second)
{
    char *both = xasprintf("%s%s", first, second);
    free(first);
    free(second);
    return both;
}

// Appends the variables that select this test and no other. Frees `command`.
static char *with_test(char *command, const struct block *report)
{
    return join(command, join(lab_variable(report), title_variable(report)));
}

char *again_test(const struct block *report)
{
    const char *usual =
        report->command != NULL ? report->command : setting("UNIT_COMMAND");
    char *make = xstrdup(usual != NULL ? usual : "make test");
    char *seed = xasprintf(" SEED=%" PRIu64 "%s", report->seed,
                           block_is_simulated_cluster(report) ? " SIM=1" : "");
    // `rows` is 0 unless the report has to fit a terminal.
    if (report->rows == 0)
        return join(with_test(make, report), seed);
    // On a terminal the long title comes last, so that two rows are enough.
    return join(join(make, lab_variable(report)),
                join(seed, title_variable(report)));
}

char *again_replay(const struct block *report)
{
    char *file = strpbrk(report->folder, SHELL_SPECIALS) != NULL
                     ? quoted_variable("FILE", report->folder)
                     : xasprintf(" FILE=%s", report->folder);
    char *command =
        xasprintf("make replay%s%s/run.trace", build_options(), file);
    free(file);
    return join(command, lab_variable(report));
}

char *again_search(const struct block *report)
{
    int faults = report->test->faults;
    return with_test(xasprintf("make search%s K=%d", build_options(), faults),
                     report);
}

char *again_trace(const struct block *report)
{
    return with_test(xasprintf("make trace%s", build_options()), report);
}

char *again_gdb_in(const struct block *report, const char *node)
{
    char *command = with_test(xasprintf("make gdb%s", build_options()), report);
    command = join(command, xasprintf(" SEED=%" PRIu64, report->seed));
    return node[0] != '\0' ? join(command, xasprintf(" NODE=%s", node))
                           : command;
}

// The *focus*, which is saved with the run, lists what the failed check was
// about. The command names its first node, or else the server of the failing
// call. That node must have run, which its file of counters in cnt/ shows.
char *again_gdb(const struct block *report)
{
    struct focus focus;
    focus_load(&focus, report->folder);
    const struct subject *node = focus_find(&focus, FOCUS_NODE, NULL);
    if (node == NULL)
        node = focus_find(&focus, FOCUS_SERVER, NULL);
    bool has_run = node != NULL && block_has_file(report, "cnt", node->text);
    return again_gdb_in(report, has_run ? node->text : "");
}

// --- The commands of a shown run --------------------------------------------

// Returns again_test's command with another target.
static char *with_target(const struct block *report, const char *target)
{
    char *make = xasprintf("make %s%s", target, build_options());
    struct block changed = *report;
    changed.command = make;
    char *command = again_test(&changed);
    free(make);
    return command;
}

// Prints a line of a report, and frees `command`.
static void put_command(FILE *out, const char *label, char *command)
{
    fprintf(out, "%*s%-*s%s\n", SCREEN_INDENT, "", SCREEN_LABEL_COLUMNS, label,
            command);
    free(command);
}

// Returns the offset of a saved report's last line with the label "again",
// where its commands begin. Returns its size if there is no such line.
static long find_commands(FILE *file)
{
    static const char label[] = "again ";
    long found = -1;
    char *line = NULL;
    size_t capacity = 0;
    for (long at = 0; getline(&line, &capacity, file) > 0; at = ftell(file))
        if (strspn(line, " ") == SCREEN_INDENT &&
            strncmp(line + SCREEN_INDENT, label, strlen(label)) == 0)
            found = at;
    free(line);
    return found >= 0 ? found : ftell(file);
}

void again_save_shown(const struct block *report, const char *faults)
{
    FILE *file = kept_open(report->folder, "failure", "r+e");
    if (file == NULL)
        return;
    long end = find_commands(file);
    if (fseek(file, end, SEEK_SET) == 0 && ftruncate(fileno(file), end) == 0) {
        char *show = with_target(report, "show");
        if (faults != NULL) {
            put_command(file, "again",
                        join(show, quoted_variable("FAULTS", faults)));
            put_command(file, "search", again_search(report));
        } else {
            put_command(file, "again", show);
            put_command(file, "trace", with_target(report, "trace"));
            put_command(file, "gdb", with_target(report, "gdb"));
        }
    }
    fclose(file);
}

// --- Breaking a command into lines ------------------------------------------

// Returns the length of the first word of `text`. As in a shell, a blank that
// is quoted or escaped does not end the word.
static int word_size(const char *text)
{
    bool is_quoted = false;
    int size = 0;
    for (; text[size] != '\0' && (is_quoted || text[size] != ' '); size++) {
        if (text[size] == '\'')
            is_quoted = !is_quoted;
        else if (!is_quoted && text[size] == '\\' && text[size + 1] != '\0')
            size++;
    }
    return size;
}

// `column` is the position on the terminal. It includes the `margin` blanks
// that the caller adds to each line later, which are therefore not printed.
void again_print(FILE *out, const char *command, int indent, int margin,
                 int columns)
{
    static const char continuation[] = " \\";
    int size = word_size(command);
    int column = indent + fprintf(out, "%.*s", size, command);
    for (const char *word = command + size; *word == ' '; word += size) {
        size = word_size(++word);
        // Each word but the last must leave room for a backslash.
        int width = size + (word[size] != '\0' ? (int)strlen(continuation) : 0);
        if (columns == 0 || column + 1 + width <= columns) {
            column += fprintf(out, " ");
        } else {
            // A word that is too long for an indented line starts further left.
            column = indent + width <= columns ? indent : margin;
            fprintf(out, "%s\n%*s", continuation, column - margin, "");
        }
        column += fprintf(out, "%.*s", size, word);
    }
    fputc('\n', out);
}
