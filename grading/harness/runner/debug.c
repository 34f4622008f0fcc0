#include "grading/harness/runner/debug.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/kept_age.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/renamed.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/judge.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/show.h"

// Is T its whole name? Then it does not matter that others contain it.
static bool is_named(const struct test *test, const char *name)
{
    return test_is_named(test->about.suite, test->about.name, name);
}

// Simulated tests have no processes, so one in both worlds means the other.
static struct test *pick(const struct run *run, bool exact, size_t *count)
{
    struct test *found = NULL;
    *count = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        if (exact && !is_named(test, setting("T")))
            continue;
        bool simulated = setting_is_simulated(test->program);
        if (found != NULL &&
            simulated != setting_is_simulated(found->program)) {
            found = simulated ? found : test;
            *count = simulated ? *count : 1;
            continue;
        }
        found = test;
        ++*count;
    }
    return *count == 1 ? found : NULL;
}

static struct test *pick_one(const struct run *run)
{
    size_t count = 0;
    struct test *one = setting("T") != NULL ? pick(run, true, &count) : NULL;
    if (one == NULL)
        one = pick(run, false, &count);
    if (one != NULL)
        return one;
    const char *name = setting("T");
    fprintf(stderr, "One test is needed, and T='%s' picks %zu:\n",
            name != NULL ? name : "", run->test_count);
    for (size_t i = 0; i < run->test_count; i++)
        fprintf(stderr, "    %s: %s (%s)\n", run->tests[i]->about.suite,
                run->tests[i]->about.name, run->tests[i]->program);
    return NULL;
}

// Where files of failed tests are kept, also from within a test's own folder.
static char *kept_folder(void)
{
    const char *base = setting("UNIT_FAILED");
    char *here = getcwd(NULL, 0);
    char *path = base == NULL || base[0] == '/' || here == NULL
                     ? xstrdup(base != NULL ? base : "")
                     : xasprintf("%s/%s", here, base);
    free(here);
    return path;
}

// The terminal sends its signals to the job too, but SIGTERM may reach us
// alone.
static void await_end(struct job *job)
{
    enum { POLL_MS = 100 };
    while (process_interrupted() != SIGTERM)
        if (process_wait(job->process, clock_now_ms() + POLL_MS, &job->end) ==
            ERR_OK)
            return;
    process_terminate(job->process);
    process_wait(job->process, CLOCK_NEVER, &job->end);
}

// Runs the job at our terminal, to its end.
static void run_here(struct job *job, const char *const *argv)
{
    struct process_spec spec = {.argv = argv,
                                .env = (const char *const *)job->settings,
                                .foreground = true};
    job->start_ms = clock_now_ms();
    job->start_err = process_spawn(&spec, &job->process);
    if (job->start_err == ERR_OK)
        await_end(job);
    else
        fprintf(stderr, "%s cannot be started: %s\n", argv[0],
                err_text(job->start_err));
    job->took_ms = clock_now_ms() - job->start_ms;
    char names[1];
    orphans_end(NULL, 0, 0, names, sizeof names);
}

// The test program does not fork, so that gdb sees the test; and time passes
// slowly, since a node that is looked at keeps the others waiting.
static void debug_processes(struct run *run, struct job *job, const char *node)
{
    const char *const in_gdb[] = {"/usr/bin/env", "gdb",        "-q",
                                  "--args",       job->program, NULL};
    const struct test *test = job->test;
    char *kept = kept_folder();
    job_set(job, xasprintf("UNIT_RUN=%zu", test->about.index));
    job_set(job, xasprintf("SEED=%" PRIu64, job->seed));
    job_set(job, xasprintf("UNIT_GDB=%s", node));
    job_set(job, xasprintf("UNIT_RESULT=%s", job->result));
    job_set(job, xasprintf("UNIT_FAILED=%s", kept));
    job_set(job, xstrdup("CK_FORK=no"));
    job_set(job, xstrdup("LAB_TIME_SCALE=1000"));
    job_set(job, xstrdup("LAB_MACHINE_FACTOR=1"));
    job_set(job, xstrdup("UNIT_KEEP="));
    free(kept);
    printf("%s: %s, with %s under gdb\n"
           "Type `break FUNCTION`, then `run`; `quit` ends the test.\n",
           test->about.suite, test->about.name,
           node[0] != '\0' ? node : "the test itself");
    if (node[0] != '\0')
        printf(
            "Time passes 1,000 times as slowly, so that the other nodes wait "
            "for you: what a\nclock begins, such as a ping, may take a "
            "minute to reach your breakpoint.\n");
    else if (strstr(test->program, "cluster_test") != NULL)
        printf("Your code runs in other processes: to stop there, add "
               "NODE=s1 or the like.\n");
    fflush(stdout);
    run_here(job, node[0] != '\0' ? in_gdb + 4 : in_gdb);
    // Without a result, the user has left gdb before the end of the test.
    bool left =
        job->end.exited && job->end.code == 0 && access(job->result, F_OK) != 0;
    if (!left) {
        if (judge_test(run, job))
            show_test(run, job->test);
        show_sum(run);
    }
}

enum {
    GDB_WORDS = 16, // with the final NULL
};

// For a simulation. If `stops`, gdb runs it up to the call that SIM_STOP names.
// Otherwise gdb waits for `run`, as it does with processes.
static void prepare_gdb(const char *argv[GDB_WORDS], const char *program,
                        bool stops)
{
    size_t count = 0;
    argv[count++] = "/usr/bin/env";
    argv[count++] = "gdb";
    argv[count++] = "-q";
    argv[count++] = "-ex=set breakpoint pending on"; // nodes are loaded later
    if (stops) {
        argv[count++] = "-ex=break sim_reached";
        argv[count++] = "-ex=with print frame-info short-location -- run";
        argv[count++] = "-ex=up 3";
    }
    argv[count++] = program;
    argv[count] = NULL;
    printf("Type `break FUNCTION`, then `%s`; `quit` ends the test.\n",
           stops ? "continue" : "run");
    fflush(stdout);
}

// gdb stops at that call of the runtime, unless `call` is NULL.
static void debug_simulation(struct job *job, const char *call)
{
    job_set(job, xasprintf("SIM_RUN=%zu %" PRIu64 " 1 1",
                           job->test->about.index, job->seed));
    // With SIM_STOP the test runs in the process that gdb has started.
    job_set(job, xasprintf("SIM_STOP=%s", call != NULL ? call : "1"));
    job_set(job, xstrdup("SIM_ONE_COPY=1")); // whose symbols gdb finds
    printf("%s: %s, with all its nodes in one process\n",
           job->test->about.suite, job->test->about.name);
    const char *argv[GDB_WORDS];
    prepare_gdb(argv, job->program, call != NULL);
    run_here(job, argv);
}

int debug_gdb(struct run *run, const char *where)
{
    bool seeds = run->deal.seeds > 0;
    struct test *test = seeds ? run->tests[0] : pick_one(run);
    if (test == NULL)
        return 2;
    struct job *job = job_new(run, test->program, test);
    job->repetition = 1;
    job->seed = run->seed;
    job->output = xasprintf("%s.out", job->result);
    if (seeds || strstr(test->program, "cluster_test-sim") != NULL)
        debug_simulation(job, seeds ? where : NULL);
    else
        debug_processes(run, job, where);
    job_free(job);
    return run->failed > 0;
}

int debug_show(struct run *run, const char *server)
{
    struct test *test = pick_one(run);
    if (test == NULL)
        return 2;
    const char *const argv[] = {server, test->program, NULL};
    struct job *job = job_new(run, test->program, test);
    job_set(job, xasprintf("SIM_SHOW=%zu", test->about.index));
    job_set(job, xasprintf("SIM_KEPT=%s",
                           run->deal.kept != NULL ? run->deal.kept : "shown"));
    run_here(job, server[0] != '\0' ? argv : argv + 1);
    int status = job->end.exited ? job->end.code : 1;
    job_free(job);
    return status;
}

static void print_title(void *arg, const char *title)
{
    FILE *out = arg;
    fprintf(out, "    %s\n", title);
}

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
    execv(trace, argv);
    fprintf(stderr, "run-tests: cannot start %s: %s\n", trace, strerror(errno));
    free(argv);
}

// A trace is long, so on a terminal its age is repeated where the eye is.
// Returns the exit status.
static int show_trace(const char *trace, char *folder, char **options)
{
    fflush(stdout);
    pid_t child = isatty(STDOUT_FILENO) ? fork() : -1;
    if (child <= 0)
        become_trace(trace, folder, options);
    if (child == 0)
        _exit(2);
    int status = 0;
    if (child < 0 || waitpid(child, &status, 0) < 0 || !WIFEXITED(status))
        return 2;
    putchar('\n');
    kept_age_print(stdout, folder);
    return WEXITSTATUS(status);
}

// Of a test without nodes, and of a search, only the failure's text is kept.
static void show_failure(const char *folder)
{
    char *path = xasprintf("%s/failure", folder);
    FILE *in = fopen(path, "re");
    free(path);
    char line[1024];
    while (in != NULL && fgets(line, sizeof line, in) != NULL)
        fputs(line, stdout);
    if (in != NULL)
        fclose(in);
    printf("No messages were recorded: this test starts no nodes, or it is a "
           "search.\nUse the last command above to look into it.\n");
}

static bool has_nodes(const char *folder)
{
    char *path = xasprintf("%s/ctl", folder);
    bool there = access(path, F_OK) == 0;
    free(path);
    return there;
}

int debug_trace(const char *trace, char **options)
{
    const char *base = setting("UNIT_FAILED");
    const char *name = setting("T") != NULL ? setting("T") : "";
    char *titles = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&titles, &size);
    char *folder =
        base != NULL ? kept_find(base, name, print_title, out) : NULL;
    fclose(out);
    if (folder != NULL) {
        kept_age_print(stdout, folder);
        putchar('\n');
    }
    int status = 2;
    if (folder != NULL && !has_nodes(folder)) {
        show_failure(folder);
        status = 0;
    } else if (folder != NULL)
        status = show_trace(trace, folder, options);
    else if (size > 0)
        fprintf(stderr, "No saved failure matches '%s'. Saved failures:\n%s",
                name, titles);
    else
        fprintf(stderr, "Nothing is kept: no test has failed.\n");
    if (folder == NULL)
        fprintf(stderr,
                "`make show T=...` draws a run of a test that passes.\n");
    free(folder);
    free(titles);
    return status;
}

// "lab2-pbservice/random_cluster_test-sim" of the path.
static const char *name_of(const char *program)
{
    const char *at = program + strlen(program);
    for (int slashes = 0; at > program; at--)
        if (at[-1] == '/' && ++slashes == 2)
            break;
    return at;
}

int debug_replay(const struct run *run, const char *trace, const char *call)
{
    FILE *in = fopen(trace, "re");
    if (in == NULL) {
        fprintf(stderr, "%s: %s\n", trace, strerror(errno));
        return 2;
    }
    char line[512];
    char named[256] = "";
    while (named[0] == '\0' && fgets(line, sizeof line, in) != NULL)
        if (sscanf(line, "program: %255[^\n]", named) != 1)
            named[0] = '\0';
    fclose(in);
    const char *program = named;
    for (size_t i = run->program_count; i > 0; i--)
        if (strcmp(name_of(run->programs[i - 1]), name_of(named)) == 0)
            program = run->programs[i - 1];
    if (program[0] == '\0') {
        fprintf(stderr, "%s is no trace of a run\n", trace);
        return 2;
    }
    if (access(program, F_OK) != 0) {
        fprintf(stderr, "there is no test program %s\n", program);
        return 2;
    }
    char *times = xasprintf("%lu", run->deal.times);
    setenv("SIM_REPLAY", trace, 1);
    setenv("SIM_TIMES", times, 1);
    free(times);
    const char *argv[GDB_WORDS] = {program, NULL};
    if (call != NULL) {
        setenv("SIM_STOP", call, 1);
        setenv("SIM_ONE_COPY", "1", 1);
        prepare_gdb(argv, program, true);
    }
    execv(argv[0], (char *const *)argv);
    perror(argv[0]);
    return 2;
}

// 0: all worlds of the program hold; 2: none is picked.
static int search_program(struct run *run, const char *program,
                          const char *faults, const char *rows)
{
    const char *const argv[] = {program, NULL};
    const char *kept = run->deal.kept;
    struct job *job = job_new(run, program, NULL);
    job_set(job, xasprintf("SIM_SEARCH=%s %d", faults, run->parallel));
    job_set(job, xasprintf("SIM_KEPT=%s", kept != NULL ? kept : ""));
    job_set(job, xasprintf("SIM_OUT=%s", rows != NULL ? rows : ""));
    run_here(job, argv);
    int status = job->end.exited ? job->end.code : 1;
    job_free(job);
    return status;
}

int debug_search(struct run *run, const char *faults, const char *rows)
{
    int status = 2;
    for (size_t i = 0; i < run->program_count; i++) {
        int ended = search_program(run, run->programs[i], faults, rows);
        if (ended == 130 || process_interrupted() != 0)
            return 130;
        if (ended != 2 && status != 1)
            status = ended;
    }
    if (status == 2) {
        printf("there is no scenario");
        show_selection();
        printf(": scenarios are in lab*/tests/*search_cluster_test.c\n");
    }
    return status;
}
