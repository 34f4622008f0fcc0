// main.c - runs the tests of many programs side by side, and sums up.
//
//     run-tests [-a] [-j N] [-o FILE] [-e FILE] [-u 'COMMAND ...'] PROGRAM...
//     run-tests [-j N] [-o FILE] --points DIRECTORY PROGRAM...
//     run-tests --gdb NODE PROGRAM...
//     run-tests --trace PROGRAM [-- OPTION...]
//
// -a: the programs have all graded tests of their parts, so the tests' shares
// of points can be computed (points.h).
// --points: grades as the grader does (grade.h). The programs below DIRECTORY
// are built with AddressSanitizer.
// -j: N tests at the same time; with N-M, up to M while processors are idle.
// Those that measure a limit in real time run alone, after the others.
// -o: FILE gets a row of JSON for each test and repetition
// (grading/harness/check/row.h). -e: FILE has the times of earlier runs, from
// which this one is estimated (estimate.h). -u: runs each program under COMMAND
// (valgrind).
//
// Each program is asked for its tests and then started once for each of them
// and each repetition; both sides are in grading/harness/check/unit.c. A test
// that dies without a report has failed. So has a program that has no test,
// unless T or PART picked some. The last line is "N passed, N failed". The exit
// status is 0 if all passed, 1 if not or if nothing ran, 2 if the call makes no
// sense, 130 after Ctrl-C.
//
// --gdb: the one test that T picks, in the foreground, with NODE under gdb; the
// test program itself if NODE is empty; a simulated test whole, in one process.
// --trace: the trace printer PROGRAM on the latest failed test with T in its
// name, with these options.
//
//     run-tests -n N [-j N] [-o FILE] [-k FOLDER] [--twice] [--hunt] [--whole]
//         [--times N] PROGRAM...
//     run-tests -n 1 --gdb CALL PROGRAM...
//     run-tests --replay FILE [--times N] [--gdb CALL] [PROGRAM...]
//     run-tests --search K [-j N] [-o FILE] [-k FOLDER] PROGRAM...
//
// Deals N seeds to simulated tests; the same program under the name sim does so
// without -n. Seed number i, from SEED on, goes to test i modulo their number.
// -k: where failures are kept. -o: the sum as a line of JSON, appended; of a
// search a line for each world.
// --twice: each seed twice, which must be the same run. --hunt: no more after
// the first failure. --whole: failures are not made smaller. --times: what
// fails runs so often again; all must be the same run. --gdb: the first of
// these tests with SEED itself, up to that call of the runtime. --replay: the
// trace's run, in the first PROGRAM that has the name of the trace's, from
// whichever folder, or in that itself. --search: not seeds, but all runs with
// at most K faults of each small world (grading/search.h), -j processes at a
// time. --show: draws a run of the one test that T picks; SERVER steers it.
//
// The last line is "N seeds, N failed". The exit status is 1 also if a test
// missed its marks, and 2 if there is none.
//
// The environment: T, PART, SEED, LAB_TIME_SCALE and the others of unit.h;
// KEEP=1: one at a time up to the first failure, whose processes are kept until
// Ctrl-C. LAB_MACHINE_FACTOR: taken as it is, and not measured.
// V=1 and NO_COLOR: show.h.
//
// Nothing survives it: neither a process nor a file under /tmp. What a SIGKILL
// leaves there the next call removes.
#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/process.h"
#include "grading/harness/check/scratch.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/debug.h"
#include "grading/harness/runner/estimate.h"
#include "grading/harness/runner/grade.h"
#include "grading/harness/runner/machine.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/show.h"
#include "grading/harness/runner/test_jobs.h"
#include "grading/harness/seeds/search.h"

enum {
    FILES_LEAST = 1024, // that a process must be able to open
};

static const char usage[] =
    "usage: run-tests [-a] [-j N] [-o FILE] [-e FILE] [-u 'COMMAND ...'] "
    "PROGRAM...\n"
    "       run-tests [-j N] [-o FILE] --points DIRECTORY PROGRAM...\n"
    "       run-tests --gdb NODE PROGRAM...\n"
    "       run-tests --trace PROGRAM [-- OPTION...]\n"
    "       run-tests -n SEEDS [OPTION...] PROGRAM...: as sim\n";
static const char sim_usage[] =
    "usage: sim [-j N] [-n N] [-o FILE] [-k FOLDER] [--twice] [--hunt] "
    "[--whole] [--times N] PROGRAM...\n"
    "       sim --gdb CALL PROGRAM...\n"
    "       sim --replay FILE [--times N] [--gdb CALL] [PROGRAM...]\n"
    "       sim --search FAULTS [-j N] [-o FILE] [-k FOLDER] PROGRAM...\n"
    "       sim --show[=SERVER] [-k FOLDER] PROGRAM...\n";

// --- the phases ---

// The exit status, and that is said.
static int interrupted(void)
{
    show_no_status();
    printf("interrupted\n");
    return 128 + process_interrupted();
}

static int sum_up(const struct run *run)
{
    bool looked_at = run->keep && run->failed > 0; // Ctrl-C ended the looking
    if (process_interrupted() != 0 && !looked_at)
        return interrupted();
    show_sum(run);
    return run->failed > 0 || run->passed == 0;
}

static void release(struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++) {
        listing_release(&run->tests[i]->about);
        test_release(run->tests[i]);
        free(run->tests[i]);
    }
    free(run->tests);
    free(run->tally.first_row);
    if (run->rows != NULL)
        fclose(run->rows);
}

// --- the call ---

static bool split_under(struct run *run, char *command)
{
    char *rest = command;
    char *word = strtok_r(command, " \t", &rest);
    for (; word != NULL; word = strtok_r(NULL, " \t", &rest)) {
        if (run->under_count == UNDER_MAX)
            return false;
        run->under[run->under_count++] = word;
    }
    return true;
}

static bool parse_parallel(struct run *run, const char *text)
{
    char *end = NULL;
    long n = strtol(text, &end, 10);
    long most = *end == '-' ? strtol(end + 1, &end, 10) : n;
    if (*end == '\0' && n >= 1 && n <= most && most <= 1024) {
        run->parallel = (int)n;
        run->extra = (int)(most - n);
        return true;
    }
    fprintf(stderr,
            "run-tests: -j is \"%s\": a number of tests is needed, from 1 to "
            "1024, or a range such as 5-10\n",
            text);
    return false;
}

static bool open_rows(struct run *run, const char *path)
{
    run->rows = fopen(path, "we");
    if (run->rows == NULL)
        fprintf(stderr, "run-tests: -o: cannot write %s: %s\n", path,
                strerror(errno));
    return run->rows != NULL;
}

struct request {
    bool sim;           // that is our name
    const char *out;    // -o; NULL, here and below: not asked for
    const char *past;   // -e
    const char *gdb;    // a node, or a call's number
    const char *trace;  // a program
    const char *points; // a directory
    const char *replay; // a file
    const char *search; // how many faults
    const char *show;   // a server, or ""
};

static bool is_number_of_faults(const char *text)
{
    bool is =
        text[0] >= '0' && text[0] <= '0' + SEARCH_FAULTS_MAX && text[1] == '\0';
    if (!is)
        fprintf(stderr, "K (--search) is \"%s\": it must be 0 to %d faults\n",
                text, SEARCH_FAULTS_MAX);
    return is;
}

static bool parse_count(const char *name, const char *text, unsigned least,
                        uint64_t *count)
{
    size_t digits = strspn(text, "0123456789");
    *count = strtoull(text, NULL, 10);
    if (digits >= 1 && digits <= 18 && text[digits] == '\0' && *count >= least)
        return true;
    fprintf(stderr, "%s is \"%s\": expected digits only, from %u on\n", name,
            text, least);
    return false;
}

// False: the option makes no sense.
static bool take_option(struct run *run, struct request *r, int option)
{
    struct deal *d = &run->deal;
    switch (option) {
    case 'j':
        return parse_parallel(run, optarg);
    case 'a':
        return run->has_all = true;
    case 'p':
        r->points = optarg;
        return run->has_all = true;
    case 'n':
        return parse_count("N (-n)", optarg, 1, &d->seeds);
    case 'o':
        r->out = optarg;
        return true;
    case 'e':
        r->past = optarg;
        return true;
    case 'u':
        return split_under(run, optarg);
    case 'k':
        d->kept = optarg;
        return true;
    case 'g':
        r->gdb = optarg;
        return true;
    case 't':
        r->trace = optarg;
        return true;
    case 'r':
        r->replay = optarg;
        return true;
    case 's':
        r->search = optarg;
        return is_number_of_faults(optarg);
    case 'S':
        r->show = optarg != NULL ? optarg : "";
        return true;
    case 'T':
        return parse_count("TIMES (--times)", optarg, 0, &d->times);
    case '2':
        return d->twice = true;
    case 'h':
        return d->hunt = true;
    case 'w':
        return d->whole = true;
    default:
        return false;
    }
}

// False: it makes no sense, and that has been said.
static bool parse(int argc, char **argv, struct run *run, struct request *r)
{
    static const struct option options[] = {
        {"gdb", required_argument, NULL, 'g'},
        {"trace", required_argument, NULL, 't'},
        {"points", required_argument, NULL, 'p'},
        {"replay", required_argument, NULL, 'r'},
        {"search", required_argument, NULL, 's'},
        {"show", optional_argument, NULL, 'S'},
        {"times", required_argument, NULL, 'T'},
        {"twice", no_argument, NULL, '2'},
        {"hunt", no_argument, NULL, 'h'},
        {"whole", no_argument, NULL, 'w'},
        {0}};
    const char *letters = r->sim ? "j:n:o:k:u:" : "+aj:n:o:e:k:u:";
    int c = 0;
    bool ok = true;
    while (ok && (c = getopt_long(argc, argv, letters, options, NULL)) != -1)
        ok = take_option(run, r, c);
    run->programs = (const char *const *)argv + optind;
    run->program_count = (size_t)(argc - optind);
    if (r->sim && run->program_count == 0 && r->replay == NULL)
        ok = false;
    if (!ok)
        fputs(r->sim ? sim_usage : usage, stderr);
    return ok &&
           (r->out == NULL || run->deal.seeds > 0 || open_rows(run, r->out));
}

static void read_settings(struct run *run, bool foreground)
{
    const char *keep = setting("KEEP");
    run->keep = keep != NULL && strcmp(keep, "0") != 0 && !foreground;
    if (run->keep)
        run->parallel = 1;
    run->has_all = run->has_all && setting("T") == NULL;
    run->seed = setting_seed();
    run->machine_factor = setting("LAB_MACHINE_FACTOR") != NULL
                              ? setting_number("LAB_MACHINE_FACTOR", 1)
                          : run->deal.seeds > 0 ? 1
                                                : machine_factor();
    run->time_scale = setting_number("LAB_TIME_SCALE", 1) * run->machine_factor;
}

static int test(struct run *run, const char *past)
{
    show_scale(run);
    if (past != NULL)
        estimate_show(run, past);
    test_jobs_run(run);
    if (past != NULL)
        estimate_keep(run, past);
    return sum_up(run);
}

static int deal_seeds(struct run *run, const char *out)
{
    run->tally.begun_ms = clock_now_ms();
    deal_run(run);
    if (process_interrupted() != 0)
        return interrupted();
    int status = tally_print(run);
    if (out != NULL)
        tally_append(run, out);
    return status;
}

static int run_all(struct run *run, const struct request *r)
{
    bool seeds = run->deal.seeds > 0;
    if (r->search != NULL)
        return debug_search(run, r->search, r->out);
    // Which seed a test gets depends on its place.
    test_jobs_list(run, seeds ? 1 : run->parallel);
    if (process_interrupted() != 0)
        return interrupted();
    if (seeds && run->test_count == 0) {
        printf("there is no simulated test");
        show_selection();
        printf("\n");
        return 2;
    }
    if (r->show != NULL)
        return debug_show(run, r->show);
    if (r->gdb != NULL)
        return debug_gdb(run, r->gdb);
    if (r->points != NULL) {
        int status = grade_run(run, r->points);
        return process_interrupted() != 0 ? interrupted() : status;
    }
    return seeds ? deal_seeds(run, r->out) : test(run, r->past);
}

// What makes tests fail through no fault of what they test.
static void warn_of_system(const struct scratch *tmp)
{
    struct rlimit files = {0};
    struct rlimit threads = {0};
    getrlimit(RLIMIT_NOFILE, &files);
    getrlimit(RLIMIT_NPROC, &threads);
    if (!scratch_runs_programs(tmp))
        fprintf(stderr,
                "run-tests: /dev/shm, /tmp and /var/tmp are mounted noexec or "
                "read-only: tests that start programs there will fail "
                "(sudo mount -o remount,exec /var/tmp)\n");
    if (files.rlim_max < FILES_LEAST) // RLIM_INFINITY is the largest number
        fprintf(stderr,
                "run-tests: a process may open %ju files here (ulimit -n): "
                "tests with many connections need %d\n",
                (uintmax_t)files.rlim_max, FILES_LEAST);
    if (geteuid() != 0 && threads.rlim_max < THREADS_LEAST)
        fprintf(stderr,
                "run-tests: you may have %ju processes and threads here "
                "(ulimit -u): tests need up to %d; J=1 needs fewer\n",
                (uintmax_t)threads.rlim_max, THREADS_LEAST);
}

int main(int argc, char **argv)
{
    struct run run = {.parallel = 1};
    struct request r = {.sim = strcmp(basename(argv[0]), "sim") == 0};
    if (r.sim) {
        run.parallel = 2;
        run.deal.seeds = 1;
    }
    if (!parse(argc, argv, &run, &r))
        return 2;
    if (r.trace != NULL)
        return debug_trace(r.trace, argv + optind);
    if (r.replay != NULL)
        return debug_replay(&run, r.replay, r.gdb);
    if (run.program_count == 0) {
        printf("No test was executed: there is no test program.\n"
               "0 passed, 0 failed\n");
        return 1;
    }
    setvbuf(stdout, NULL, _IOLBF, BUFSIZ); // who reads it need not wait
    read_settings(&run, r.gdb != NULL || run.deal.seeds > 0);
    scratch_sweep(NULL);
    scratch_sweep("/tmp");
    pool_prepare();
    if (!scratch_make_locked(NULL, &run.tmp))
        return 1;
    warn_of_system(&run.tmp);

    int status = run_all(&run, &r);
    scratch_remove(&run.tmp);
    release(&run);
    if (fflush(stdout) != 0 || ferror(stdout)) {
        fputs("cannot write to standard output: results are lost\n", stderr);
        return status != 0 ? status : 1;
    }
    return status;
}
