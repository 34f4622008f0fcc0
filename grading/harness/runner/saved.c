// saved.c - implements `make trace`: finds a saved run of a test, and starts
// the trace printer on it. main.c and debug.c are the callers.
//
// A *saved run* is a directory with the logs and messages of one run of a test
// (check/kept.h). The *trace printer* is the program bin/trace, which prints
// these messages. Without a SEED, the user gets the latest saved failure. With
// one, the user gets the run of that seed, which is made now if it is not
// saved.
//
// The settings come from the environment: T is a part of the test's name, LAB
// the lab's number, and SIM=1 asks for a simulated test. Failures are saved
// below the directory UNIT_FAILED. A run that is made on request goes below
// run->sim.kept instead, so that it never replaces a failure.
#include "grading/harness/runner/saved.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/folder.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/kept_age.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/foreground.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/show.h"
#include "grading/harness/runner/test_jobs.h"

enum { EXIT_NO_TRACE = 2 }; // no run was found, or the printer did not work

// --- Printing a trace --------------------------------------------------------

// Replaces this process with `printer folder options...`. Returns only if that
// fails.
static void exec_printer(const char *printer, char *folder, char **options)
{
    size_t count = 0;
    while (options[count] != NULL)
        count++;
    char **argv = xcalloc(count + 3, sizeof argv[0]);
    argv[0] = (char *)printer;
    argv[1] = folder;
    memcpy(argv + 2, options, count * sizeof argv[0]);
    signal(SIGPIPE, SIG_DFL); // a closed pipe should end the printer quietly
    execv(printer, argv);
    fprintf(stderr, "run-tests: cannot start %s: %s\n", printer,
            strerror(errno));
    free(argv);
}

// Runs the trace printer, and returns its exit status. A trace is longer than
// the screen, so on a terminal the run's age is printed again below it.
static int run_printer(const char *printer, char *folder, char **options)
{
    fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        exec_printer(printer, folder, options);
        _exit(EXIT_NO_TRACE);
    }
    int status = 0;
    if (child < 0 || waitpid(child, &status, 0) < 0)
        return EXIT_NO_TRACE;
    if (!WIFEXITED(status)) // SIGPIPE is normal in `make trace | head`
        return WTERMSIG(status) == SIGPIPE ? 0 : EXIT_NO_TRACE;
    if (isatty(STDOUT_FILENO)) {
        putchar('\n');
        kept_age_print(stdout, folder);
    }
    return WEXITSTATUS(status);
}

// Prints the age of a saved run and its trace, and returns the exit status.
// Only a run with nodes, which leaves a directory "ctl", has a trace. For other
// runs, the saved report is printed instead.
static int show_saved(const char *printer, char *folder, char **options)
{
    kept_age_print(stdout, folder);
    putchar('\n');
    char *nodes = xasprintf("%s/ctl", folder);
    bool has_nodes = access(nodes, F_OK) == 0;
    free(nodes);
    if (has_nodes)
        return run_printer(printer, folder, options);
    char *text = xasprintf("%s/failure", folder);
    show_lines(text, SIZE_MAX);
    free(text);
    printf("No messages were recorded: this test starts no nodes, or it is a "
           "search.\n`make test` with this T shows what it prints, and `make "
           "gdb` steps through it.\n");
    return 0;
}

// --- The latest failure ------------------------------------------------------

// Returns whether the saved failure matches the settings SIM and LAB. A failure
// that an earlier release saved does not name its program, and always matches.
static bool is_selected(const char *folder)
{
    struct kept_origin origin;
    if (!kept_origin_read(folder, &origin))
        return true;
    if (setting_is_on("SIM") && !setting_is_simulated(origin.program))
        return false;
    // Only the leading digits count: LAB=3a matches ".../tests/lab3-NAME/...".
    const char *lab = setting("LAB");
    int digits = lab != NULL ? (int)strspn(lab, "0123456789") : 0;
    if (digits == 0)
        return true;
    char *tests = xasprintf("/tests/lab%.*s-", digits, lab);
    bool is_of_lab = strstr(origin.program, tests) != NULL;
    free(tests);
    return is_of_lab;
}

// kept_find calls this for each saved failure. It writes the title to the
// stream `arg`, for the message that is printed if no failure matches.
static bool list_and_select(void *arg, const char *folder, const char *title)
{
    FILE *out = arg;
    fprintf(out, "    %s\n", title);
    return is_selected(folder);
}

int saved_trace_latest(const char *printer, char **options)
{
    const char *base = setting("UNIT_FAILED");
    const char *name = setting("T") != NULL ? setting("T") : "";
    char *titles = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&titles, &size);
    char *folder =
        base != NULL ? kept_find(base, name, list_and_select, out) : NULL;
    fclose(out);
    int status = EXIT_NO_TRACE;
    if (folder != NULL)
        status = show_saved(printer, folder, options);
    else if (size > 0)
        fprintf(stderr,
                "No saved failure matches T, LAB and SIM. Saved failures:\n%s",
                titles);
    else
        fprintf(stderr, "There is no saved run, because no test has failed.\n");
    if (folder == NULL)
        fprintf(stderr, "With T and a SEED, `make trace` runs the test, even "
                        "if it passes.\n");
    free(folder);
    free(titles);
    return status;
}

// --- The run of a seed -------------------------------------------------------

// Returns the directory below `base` for runs of this test, whether or not it
// exists. The caller frees it.
static char *folder_of(const char *base, const struct test *test)
{
    // The name differs from the test's if a search or a hunt has saved a run
    // under that one. Such a run took long to find, so it is not replaced.
    char *name = kept_name_of_test(base, test->about.suite, test->about.name);
    char *place = kept_place(base, test->about.suite, name);
    free(name);
    return place;
}

// Returns whether the run in `folder` is of this test's program and this seed.
static bool holds_run(const char *folder, const struct test *test,
                      uint64_t seed)
{
    struct kept_origin origin;
    return kept_origin_read(folder, &origin) && origin.seed == seed &&
           strcmp(origin.program, test->program) == 0;
}

// Returns the directory below `base` with the test's run of this seed, which
// the caller frees. Returns NULL if `base` is NULL, if there is no such run, or
// if the code has changed since.
static char *find_current_run(const char *base, const struct test *test,
                              uint64_t seed)
{
    if (base == NULL)
        return NULL;
    char *folder = folder_of(base, test);
    if (holds_run(folder, test, seed) &&
        kept_age_is_current(folder, test->program))
        return folder;
    free(folder);
    return NULL;
}

// Runs the test with run->seed, and has it save its files below `base` even if
// it passes. Returns their directory, which the caller frees, or NULL after a
// message.
static char *make_run(struct run *run, const char *base, struct test *test)
{
    char *folder = folder_of(base, test);
    folder_remove(folder);
    printf("running '%s: %s' with SEED=%" PRIu64 "\n", test->about.suite,
           test->about.name, run->seed);
    struct job *job = test_job_new(run, test, 1, run->seed, run->time_scale);
    job_set(job, xasprintf("UNIT_FAILED=%s", base));
    job_set(job, xstrdup("UNIT_SAVE_PASS=1"));
    foreground_run(job, (const char *const[]){test->program, NULL});
    if (!holds_run(folder, test, run->seed)) {
        show_lines(job->output, SIZE_MAX);
        fprintf(stderr, "the run was %s saved in %s\n",
                process_interrupted() != 0 ? "interrupted, and not" : "not",
                folder);
        free(folder);
        folder = NULL;
    }
    job_free(job);
    return folder;
}

char *saved_run(struct run *run, struct test *test)
{
    char *folder = find_current_run(setting("UNIT_FAILED"), test, run->seed);
    if (folder == NULL)
        folder = find_current_run(run->sim.kept, test, run->seed);
    return folder != NULL ? folder : make_run(run, run->sim.kept, test);
}

int saved_trace_seed(struct run *run, const char *command)
{
    struct test *test = foreground_pick(run);
    char *folder = test != NULL ? saved_run(run, test) : NULL;
    if (folder == NULL)
        return EXIT_NO_TRACE;
    char *text = xstrdup(command);
    // The text cannot have more words than characters.
    char **words = xcalloc(strlen(text) + 2, sizeof *words);
    char *rest = text;
    for (size_t i = 0; (words[i] = strtok_r(rest, " ", &rest)) != NULL; i++)
        continue; // ends: after the last word, with the NULL that argv needs
    int status = EXIT_NO_TRACE;
    if (words[0] != NULL)
        status = show_saved(words[0], folder, words + 1);
    else
        fputs("run-tests: --trace-seed: the command is empty\n", stderr);
    free(words);
    free(text);
    free(folder);
    return status;
}
