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
#include "grading/harness/runner/test_jobs.h"

// --- Printing a trace --------------------------------------------------------

// PROGRAM FOLDER OPTION...
static void become_trace(const char *trace, char *folder, char **options)
{
    size_t count = 0;
    while (options[count] != NULL)
        count++;
    char **argv = xcalloc(count + 3, sizeof argv[0]);
    argv[0] = (char *)trace;
    argv[1] = folder;
    memcpy(argv + 2, options, count * sizeof argv[0]);
    signal(SIGPIPE, SIG_DFL);
    execv(trace, argv);
    fprintf(stderr, "run-tests: cannot start %s: %s\n", trace, strerror(errno));
    free(argv);
}

// A trace is long, so on a terminal its age is repeated where the eye is.
// Returns the exit status.
static int show_trace(const char *trace, char *folder, char **options)
{
    fflush(stdout);
    pid_t child = fork();
    if (child == 0) {
        become_trace(trace, folder, options);
        _exit(2);
    }
    int status = 0;
    if (child < 0 || waitpid(child, &status, 0) < 0)
        return 2;
    if (!WIFEXITED(status)) // `make trace | head` has read enough
        return WTERMSIG(status) == SIGPIPE ? 0 : 2;
    if (isatty(STDOUT_FILENO)) {
        putchar('\n');
        kept_age_print(stdout, folder);
    }
    return WEXITSTATUS(status);
}

static void print_file(const char *path)
{
    FILE *in = fopen(path, "re");
    char line[1024];
    while (in != NULL && fgets(line, sizeof line, in) != NULL)
        fputs(line, stdout);
    if (in != NULL)
        fclose(in);
}

// Of a test without nodes, and of a search that holds, only a text is kept.
static int show_saved(const char *trace, char *folder, char **options)
{
    kept_age_print(stdout, folder);
    putchar('\n');
    char *nodes = xasprintf("%s/ctl", folder);
    bool has_nodes = access(nodes, F_OK) == 0;
    free(nodes);
    if (has_nodes)
        return show_trace(trace, folder, options);
    char *text = xasprintf("%s/failure", folder);
    print_file(text);
    free(text);
    printf("No messages were recorded: this test starts no nodes, or it is a "
           "search.\n`make test` with this T shows what it prints, and `make "
           "gdb` steps through it.\n");
    return 0;
}

// --- The latest failure ------------------------------------------------------

// Do LAB and SIM allow it? A failure of an earlier release names no program.
static bool is_selected(const char *folder)
{
    struct kept_origin origin;
    if (!kept_origin_read(folder, &origin))
        return true;
    const char *sim = setting("SIM");
    if (sim != NULL && strcmp(sim, "0") != 0 &&
        !setting_is_simulated(origin.program))
        return false;
    const char *lab = setting("LAB");
    int digits = lab != NULL ? (int)strspn(lab, "0123456789") : 0;
    if (digits == 0)
        return true;
    char *tests = xasprintf("/tests/lab%.*s-", digits, lab);
    bool is_of_lab = strstr(origin.program, tests) != NULL;
    free(tests);
    return is_of_lab;
}

static bool list_failure(void *arg, const char *folder, const char *title)
{
    FILE *out = arg;
    fprintf(out, "    %s\n", title);
    return is_selected(folder);
}

int saved_trace_latest(const char *trace, char **options)
{
    const char *base = setting("UNIT_FAILED");
    const char *name = setting("T") != NULL ? setting("T") : "";
    char *titles = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&titles, &size);
    char *folder =
        base != NULL ? kept_find(base, name, list_failure, out) : NULL;
    fclose(out);
    int status = 2;
    if (folder != NULL)
        status = show_saved(trace, folder, options);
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

static char *place_of(const char *base, const struct test *test)
{
    char *name = kept_name_of_test(base, test->about.suite, test->about.name);
    char *place = kept_place(base, test->about.suite, name);
    free(name);
    return place;
}

static bool is_of(const char *folder, const struct test *test, uint64_t seed)
{
    struct kept_origin origin;
    return kept_origin_read(folder, &origin) && origin.seed == seed &&
           strcmp(origin.program, test->program) == 0;
}

// NULL if `base` is, or has no such run.
static char *find_run(const char *base, const struct test *test, uint64_t seed)
{
    if (base == NULL)
        return NULL;
    char *folder = place_of(base, test);
    if (is_of(folder, test, seed) && kept_age_is_current(folder, test->program))
        return folder;
    free(folder);
    return NULL;
}

static char *make_run(struct run *run, const char *base, struct test *test)
{
    char *folder = place_of(base, test);
    folder_remove(folder);
    printf("running '%s: %s' with SEED=%" PRIu64 "\n", test->about.suite,
           test->about.name, run->seed);
    struct job *job = test_job_new(run, test, 1, run->seed);
    job_set(job, xasprintf("UNIT_FAILED=%s", base));
    job_set(job, xstrdup("UNIT_SAVE_PASS=1"));
    foreground_run(job, (const char *const[]){test->program, NULL});
    if (!is_of(folder, test, run->seed)) {
        print_file(job->output);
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
    char *folder = find_run(setting("UNIT_FAILED"), test, run->seed);
    if (folder == NULL)
        folder = find_run(run->deal.kept, test, run->seed);
    return folder != NULL ? folder : make_run(run, run->deal.kept, test);
}

int saved_trace_seed(struct run *run, const char *command)
{
    struct test *test = foreground_pick(run);
    char *folder = test != NULL ? saved_run(run, test) : NULL;
    if (folder == NULL)
        return 2;
    char *text = xstrdup(command);
    char **words = xcalloc(strlen(text) + 2, sizeof *words);
    char *rest = text;
    for (size_t i = 0; (words[i] = strtok_r(rest, " ", &rest)) != NULL; i++)
        continue;
    int status = 2;
    if (words[0] != NULL)
        status = show_saved(words[0], folder, words + 1);
    else
        fputs("run-tests: --trace-seed: the command is empty\n", stderr);
    free(words);
    free(text);
    free(folder);
    return status;
}
