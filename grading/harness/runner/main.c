// main.c - runs the tests of many programs side by side, and sums up.
// Under the name sim, it deals seeds to simulated tests. The texts of --help
// below have the options.
//
// Each program is asked for its tests and then started once for each of them
// and each repetition; both sides are in grading/harness/check/unit.c, and
// unit.h has further environment variables. A program that has no test has
// failed, unless T or PART picked some. Read next, for -a: points.h; --points:
// grade.h; --build: build.h; --check: checks.h; -e: estimate.h; -l:
// last_failures.h; -o: grading/harness/check/row.h; --search: grading/search.h;
// V=1 and NO_COLOR: show.h.
//
// Nothing survives it: neither a process nor a file under /tmp. What a SIGKILL
// leaves there the next call removes.
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/program/program.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/file.h"
#include "common/runtime/process.h"
#include "grading/harness/check/kept_age.h"
#include "grading/harness/check/scratch.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/term.h"
#include "grading/harness/runner/check_rows.h"
#include "grading/harness/runner/debug.h"
#include "grading/harness/runner/estimate.h"
#include "grading/harness/runner/gdb.h"
#include "grading/harness/runner/grade.h"
#include "grading/harness/runner/last_failures.h"
#include "grading/harness/runner/machine.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/saved.h"
#include "grading/harness/runner/show.h"
#include "grading/harness/runner/test_jobs.h"
#include "grading/harness/seeds/search.h"

enum {
    FILES_LEAST = 1024, // that a process must be able to open
    FINDINGS_MAX = 16,  // files of -f
};

static const char usage[] =
    "usage: run-tests [-a] [-j N] [-o FILE] [-e FILE] [-l FILE] [-f FILE]\n"
    "                 [-u 'COMMAND ...'] [--build 'COMMAND ...']\n"
    "                 [--check DIRECTORY] PROGRAM...\n"
    "       run-tests [-j N] [-o FILE] [-f FILE] --points DIRECTORY "
    "PROGRAM...\n"
    "       run-tests --gdb NODE PROGRAM...\n"
    "       run-tests --trace PROGRAM [-- OPTION...]\n"
    "       run-tests --trace-seed 'COMMAND ...' [-k FOLDER] PROGRAM...\n"
    "       run-tests -n SEEDS [OPTION...] PROGRAM...: as sim\n";
static const char sim_usage[] =
    "usage: sim [-j N] [-n N] [-o FILE] [-k FOLDER] [--twice] [--hunt] "
    "[--whole] [--times N] PROGRAM...\n"
    "       sim --gdb CALL [--node NODE] PROGRAM...\n"
    "       sim --replay FILE [--times N] [--gdb CALL [--node NODE]] "
    "[PROGRAM...]\n"
    "       sim --search FAULTS [-j N] [-o FILE] [-k FOLDER] PROGRAM...\n"
    "       sim --show[=SERVER] [-k FOLDER] PROGRAM...\n";

static const char help[] =
    "\n"
    "Runs the tests of many programs in parallel, each in a process of its "
    "own.\n"
    "A test that dies without a report has failed. Unit and simulated tests "
    "run\n"
    "first, by part. Tests that measure a limit in real time run last; with "
    "-j N-M,\n"
    "they overlap while all processors are idle.\n"
    "\n"
    "The last line is \"N passed, N failed\". On a terminal, unless V=1, "
    "tests that\n"
    "are likely to repeat a timeout are left out, and the line adds\n"
    "\", N not run\". A terminal also counts tests of unwritten code as \"to "
    "do\".\n"
    "\n"
    "A test program DIR/tests/LAB/NAME starts the nodes' program\n"
    "DIR/bin/PROGRAM. If its name ends in -sim, it loads DIR/sim/PROGRAM.so\n"
    "instead, and simulates the nodes.\n"
    "\n"
    "options:\n"
    "  -j N             run N tests at a time (default: 1); with N-M, up to M\n"
    "                   while processors are idle\n"
    "  -o FILE          write a line of JSON for each test and repetition; in "
    "a\n"
    "                   regular file, its field \"checks\" has memory errors,\n"
    "                   races and failed seeds\n"
    "  -e FILE          keep the tests' times here, to estimate the next "
    "run's\n"
    "  -l FILE          keep the failed tests' names here, to run them first\n"
    "  -f FILE          price these findings of the build too; may be "
    "repeated\n"
    "  -u COMMAND       run each program under this command, such as valgrind\n"
    "  -a               show points: the programs have all graded tests of\n"
    "                   their parts\n"
    "  --build COMMAND  build the programs meanwhile, with this shell "
    "command;\n"
    "                   it may name each one that is ready in a line of the\n"
    "                   file $UNIT_BUILT\n"
    "  --check DIR      also look for memory errors, with the programs of the\n"
    "                   same names in DIR/tests/, and run a few published "
    "seeds\n"
    "  --points DIR     compute points as the grader does; the programs below\n"
    "                   DIR are built with AddressSanitizer\n"
    "  --gdb NODE       run the one test that T selects, with this node under\n"
    "                   gdb; the test itself if NODE is empty\n"
    "  --trace PROGRAM  run this trace printer, with the OPTIONs, on the "
    "latest\n"
    "                   failed test with T in its name\n"
    "  --trace-seed COMMAND\n"
    "                   run this trace printer on the run with SEED of the "
    "one\n"
    "                   test that T selects; if none is saved, run the test\n"
    "                   and save that in the directory of -k\n"
    "  -n SEEDS         run simulated tests, with the options of sim\n"
    "  --help           show this text\n"
    "  --version        show the course's version\n"
    "\n"
    "environment:\n"
    "  T                run only tests with this text in their names\n"
    "  PART             run only tests of this part\n"
    "  SEED             the seed of all random numbers; by default one is\n"
    "                   drawn, and shown if a test fails\n"
    "  KEEP             if 1, run one test at a time up to the first failure,\n"
    "                   and keep that test's processes until Ctrl-C\n"
    "  UNIT_FAILED      the directory for the logs and traces of failed tests\n"
    "  LAB_TIME_SCALE   multiplies the tests' time limits\n"
    "  LAB_MACHINE_FACTOR  how slow this machine is; by default it is "
    "measured\n"
    "  LAB_BIN          the directory of the nodes' programs, if not DIR/bin\n"
    "\n"
    "Exit status: 0, all tests passed; 1, one failed or none ran; 2, invalid\n"
    "arguments, or the build failed; 130, Ctrl-C.\n";
static const char sim_help[] =
    "\n"
    "Runs simulated tests under many seeds. The same seed gives the same run.\n"
    "The tests get the seeds in turn. A failure is reduced to fewer events\n"
    "before it is shown and kept. The last line is \"N seeds, N failed\".\n"
    "\n"
    "options:\n"
    "  -n N             the number of seeds (default: 1)\n"
    "  -j N             run N processes at a time (default: 2)\n"
    "  -o FILE          append the totals as a line of JSON; for a search, a\n"
    "                   line for each scenario; for a replay, its events\n"
    "  -k FOLDER        keep failures in this directory\n"
    "  -u COMMAND       run each program under this command, such as valgrind\n"
    "  --build COMMAND  build the programs first, with this shell command\n"
    "  --twice          run each seed twice, and check that the runs are "
    "equal\n"
    "  --hunt           stop after the first failure\n"
    "  --whole          do not reduce failures\n"
    "  --times N        replay each failure N times, and check that the runs\n"
    "                   are equal\n"
    "  --gdb CALL       run the first test with SEED itself in gdb, up to "
    "this\n"
    "                   call of the runtime\n"
    "  --node NODE      with --gdb, stop only in this node\n"
    "  --replay FILE    replay a saved run.trace, in the first PROGRAM that "
    "has\n"
    "                   the name of the trace's program, or else in that one\n"
    "  --search FAULTS  try all runs of each scenario with at most this "
    "many\n"
    "                   faults, instead of seeds\n"
    "  --show[=SERVER]  draw a run of the one test that T selects; SERVER is "
    "a\n"
    "                   program that steers it\n"
    "  --help           show this text\n"
    "  --version        show the course's version\n"
    "\n"
    "environment:\n"
    "  T                run only tests with this text in their names\n"
    "  PART             run only tests of this part\n"
    "  SEED             the first seed\n"
    "\n"
    "Exit status: 0, no seed failed; 1, one failed, or a test missed a "
    "situation\n"
    "that it must reach; 2, invalid arguments, or there is no simulated test;\n"
    "130, Ctrl-C.\n";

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
    if (process_interrupted() != 0 && !looked_at) {
        show_held_failure(run);
        return interrupted();
    }
    show_sum(run);
    bool may_have_none = run->is_earlier && term_drops_any();
    return run->failed > 0 || (run->passed == 0 && !may_have_none);
}

static void release(struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++) {
        if (run->tests[i]->found_in == NULL)
            listing_release(&run->tests[i]->about);
        test_release(run->tests[i]);
        free(run->tests[i]);
    }
    free(run->tests);
    for (size_t i = 0; i < run->built_count; i++)
        free(run->built[i].message);
    free(run->built);
    free(run->tally.first_row);
    build_release(&run->build);
    unchecked_release(&run->unchecked);
    if (run->rows == NULL)
        return;
    if (ferror(run->rows))
        fputs("run-tests: -o: not all results were saved (is the disk full?)\n",
              stderr);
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

// Each line has a finding's word, a blank and a message.
static bool read_build_findings(struct run *run, const char *path)
{
    FILE *in = fopen(path, "re");
    if (in == NULL) {
        fprintf(stderr, "run-tests: -f: cannot read %s: %s\n", path,
                strerror(errno));
        return false;
    }
    char *word = NULL;
    char *message = NULL;
    for (; fscanf(in, " %ms %m[^\n]", &word, &message) == 2; word = NULL) {
        run->built =
            xrealloc(run->built, (run->built_count + 1) * sizeof *run->built);
        run->built[run->built_count++] =
            (struct build_finding){finding_named(word), message};
        free(word);
    }
    free(word);
    fclose(in);
    return true;
}

struct request {
    bool sim;               // that is our name
    bool help;              // --help
    bool version;           // --version
    const char *out;        // -o; NULL, here and below: not asked for
    const char *build;      // a command
    const char *gdb;        // a node, or a call's number
    const char *node;       // with a call's number; "": any
    const char *trace;      // a program
    const char *trace_seed; // a command
    const char *replay;     // a file
    const char *search;     // how many faults
    const char *show;       // a server, or ""
    const char *findings[FINDINGS_MAX]; // -f
    size_t finding_count;
};

// The file of this option is replaced by renaming another one.
static bool check_replaceable(const char *option, const char *path)
{
    if (!file_is_special(AT_FDCWD, path))
        return true;
    fprintf(stderr, "run-tests: %s %s: expected a regular file\n", option,
            path);
    return false;
}

static bool add_findings(struct request *r, const char *path)
{
    if (r->finding_count == FINDINGS_MAX) {
        fprintf(stderr, "run-tests: -f may be given at most %d times\n",
                FINDINGS_MAX);
        return false;
    }
    r->findings[r->finding_count++] = path;
    return true;
}

static bool read_all_findings(struct run *run, const struct request *r)
{
    for (size_t i = 0; i < r->finding_count; i++)
        if (!read_build_findings(run, r->findings[i]))
            return false;
    return true;
}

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

static bool take_seed_option(struct seed_jobs *d, int option)
{
    switch (option) {
    case 'n':
        return parse_count("N (-n)", optarg, 1, &d->seeds);
    case 'k':
        d->kept = optarg;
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

// False: the option makes no sense.
static bool take_option(struct run *run, struct request *r, int option)
{
    switch (option) {
    case 'j':
        return parse_parallel(run, optarg);
    case 'a':
        return run->has_all = true;
    case 'p':
        run->sanitized = optarg;
        return run->has_all = true;
    case 'c':
        run->checked = optarg;
        return true;
    case 'f':
        return add_findings(r, optarg);
    case 'o':
        r->out = optarg;
        return true;
    case 'e':
        run->times = optarg;
        return check_replaceable("-e", optarg);
    case 'l':
        run->last_failures = optarg;
        return check_replaceable("-l", optarg);
    case 'b':
        r->build = optarg;
        return true;
    case 'u':
        return split_under(run, optarg);
    case 'g':
        r->gdb = optarg;
        return true;
    case 'N':
        r->node = optarg;
        return true;
    case 't':
        r->trace = optarg;
        return true;
    case 'R':
        r->trace_seed = optarg;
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
    case 'H':
        return r->help = true;
    case 'V':
        return r->version = true;
    default:
        return take_seed_option(&run->sim, option);
    }
}

// False: it makes no sense, and that has been said.
static bool parse(int argc, char **argv, struct run *run, struct request *r)
{
    static const struct option options[] = {
        {"build", required_argument, NULL, 'b'},
        {"check", required_argument, NULL, 'c'},
        {"gdb", required_argument, NULL, 'g'},
        {"node", required_argument, NULL, 'N'},
        {"trace", required_argument, NULL, 't'},
        {"trace-seed", required_argument, NULL, 'R'},
        {"points", required_argument, NULL, 'p'},
        {"replay", required_argument, NULL, 'r'},
        {"search", required_argument, NULL, 's'},
        {"show", optional_argument, NULL, 'S'},
        {"times", required_argument, NULL, 'T'},
        {"twice", no_argument, NULL, '2'},
        {"hunt", no_argument, NULL, 'h'},
        {"whole", no_argument, NULL, 'w'},
        {"help", no_argument, NULL, 'H'},
        {"version", no_argument, NULL, 'V'},
        {"h", no_argument, NULL, 'h'}, // it meant --hunt before --help existed
        {}};
    const char *letters = r->sim ? "j:n:o:k:u:" : "+aj:n:o:e:l:f:k:u:";
    int c = 0;
    bool ok = true;
    while (ok && (c = getopt_long(argc, argv, letters, options, NULL)) != -1)
        ok = take_option(run, r, c);
    if (ok && (r->help || r->version))
        return true;
    run->programs = (const char *const *)argv + optind;
    run->program_count = (size_t)(argc - optind);
    if (r->sim && run->program_count == 0 && r->replay == NULL)
        ok = false;
    if (ok && r->build != NULL) // these two start no listed program
        ok = r->trace == NULL && r->replay == NULL;
    else if (ok) // otherwise the build makes the files of -f
        ok = read_all_findings(run, r);
    if (!ok)
        fputs(r->sim ? sim_usage : usage, stderr);
    return ok &&
           (r->out == NULL || run->sim.seeds > 0 || open_rows(run, r->out));
}

static void read_settings(struct run *run, bool foreground)
{
    run->keep = setting_is_on("KEEP") && !foreground;
    if (run->keep) {
        run->parallel = 1;
        run->checked = NULL;
    }
    if (run->checked != NULL)
        unchecked_read(&run->unchecked, run->checked);
    else if (run->sanitized != NULL)
        unchecked_read(&run->unchecked, run->sanitized);
    run->holds_failures =
        show_is_quiet() && !run->keep && run->sanitized == NULL;
    run->has_all = run->has_all && setting("T") == NULL;
    run->is_earlier = setting_is_on("UNIT_EARLIER");
    run->caps = term_caps();
    run->seed = setting_seed();
    run->machine_factor = setting("LAB_MACHINE_FACTOR") != NULL
                              ? setting_number("LAB_MACHINE_FACTOR", 1)
                          : run->sim.seeds > 0 ? 1
                                               : machine_factor();
    run->time_scale = setting_number("LAB_TIME_SCALE", 1) * run->machine_factor;
}

// Prices what the build, the simulated tests and the searches have found.
static void charge_ungraded(struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++) {
        const struct build_finding *b = points_find_build(run, run->tests[i]);
        if (b != NULL)
            points_charge(run->tests[i], b->finding);
    }
    if (!run->has_all)
        return;
    for (size_t i = 0; i < run->test_count; i++)
        points_charge_twin(run, run->tests[i]);
}

// After the tests have run. Returns the exit status.
static int end_tests(struct run *run, const char *out)
{
    charge_ungraded(run);
    if (run->rows != NULL)
        check_rows_add(run, out);
    if (run->times != NULL)
        estimate_keep(run, run->times);
    if (run->last_failures != NULL)
        last_failures_keep(run, run->last_failures);
    return sum_up(run);
}

static int deal_seeds(struct run *run, const char *out)
{
    run->tally.begun_ms = clock_now_ms();
    seed_jobs_run(run);
    if (process_interrupted() != 0) {
        tally_print_interrupted(run);
        return interrupted();
    }
    int status = tally_print(run);
    if (out != NULL)
        tally_append(run, out);
    return status;
}

// Whether a test before number `end` is in this part: the first word counts.
static bool has_part(const struct run *run, size_t end, const char *part)
{
    size_t size = strcspn(part, " ");
    for (size_t i = 0; i < end; i++) {
        const char *other = run->tests[i]->about.part;
        if (strcspn(other, " ") == size && strncmp(other, part, size) == 0)
            return true;
    }
    return false;
}

static int compare_parts(const void *a, const void *b)
{
    return strverscmp((*(const struct test *const *)a)->about.part,
                      (*(const struct test *const *)b)->about.part);
}

// Lists the parts, if the run has no test because PART is not one of them.
// With T, it has only some of the programs, and so may not know all parts.
static void explain_part(struct run *run)
{
    if (run->test_count > 0 || run->failed > 0 || setting("PART") == NULL ||
        setting("T") != NULL)
        return;
    char *part = setting_take("PART");
    struct run all = *run;
    all.asked = 0;
    all.rows = NULL;
    all.built = NULL;
    all.built_count = 0;
    all.build = (struct build){};
    all.early = (struct early){};
    all.unchecked = (struct unchecked){};
    test_jobs_list(&all, 1);
    run->jobs_made = all.jobs_made;
    if (all.test_count > 0 && !has_part(&all, all.test_count, part)) {
        qsort(all.tests, all.test_count, sizeof(struct test *), compare_parts);
        printf("there is no part '%s'; the parts are", part);
        for (size_t i = 0; i < all.test_count; i++) {
            const char *each = all.tests[i]->about.part;
            if (!has_part(&all, i, each))
                printf("%s %.*s", i > 0 ? "," : "", (int)strcspn(each, " "),
                       each);
        }
        printf("\n");
    }
    release(&all);
    setenv("PART", part, 1);
    free(part);
}

// After the build. False: there is no result, and that has been said.
static bool accept_build(struct run *run, const struct request *r)
{
    if (run->build.has_failed)
        fputs("run-tests: the build has failed, so there is no result\n",
              stderr);
    return !run->build.has_failed && read_all_findings(run, r);
}

static int test_during_build(struct run *run, const struct request *r)
{
    show_scale(run);
    test_jobs_run(run);
    if (process_interrupted() != 0)
        return end_tests(run, r->out);
    if (!accept_build(run, r))
        return 2;
    explain_part(run);
    return end_tests(run, r->out);
}

// The other modes need all their tests from the start. So does T, with which
// the output depends on how many there are.
static bool can_test_during_build(const struct run *run,
                                  const struct request *r)
{
    return run->sim.seeds == 0 && run->sanitized == NULL && r->gdb == NULL &&
           r->search == NULL && r->show == NULL && r->trace_seed == NULL &&
           setting("T") == NULL;
}

static int run_built(struct run *run, const struct request *r)
{
    bool seeds = run->sim.seeds > 0;
    if (r->replay != NULL)
        return debug_replay(run, r->replay, r->out, r->gdb, r->node);
    if (r->search != NULL)
        return debug_search(run, r->search, r->out);
    // Which seed a test gets depends on its place.
    test_jobs_list(run, seeds ? 1 : run->parallel);
    if (process_interrupted() != 0)
        return interrupted();
    explain_part(run);
    if (seeds && run->test_count == 0) {
        printf("there is no simulated test");
        show_selection();
        printf("\n");
        if (r->out != NULL)
            tally_append(run, r->out);
        return 2;
    }
    if (run->sim.kept == NULL && (r->show != NULL || r->trace_seed != NULL))
        run->sim.kept = "shown";
    if (r->trace_seed != NULL)
        return saved_trace_seed(run, r->trace_seed);
    if (r->show != NULL)
        return debug_show(run, r->show);
    if (r->gdb != NULL && seeds)
        return gdb_seed(run, run->tests[0], r->gdb, r->node);
    if (r->gdb != NULL)
        return gdb_test(run, r->gdb);
    if (run->sanitized != NULL) {
        int status = grade_run(run);
        return process_interrupted() != 0 ? interrupted() : status;
    }
    if (seeds)
        return deal_seeds(run, r->out);
    show_scale(run);
    test_jobs_run(run);
    return end_tests(run, r->out);
}

static int run_all(struct run *run, const struct request *r)
{
    if (r->build == NULL)
        return run_built(run, r);
    build_start(run, r->build);
    if (can_test_during_build(run, r))
        return test_during_build(run, r);
    pool_await_build(run);
    if (process_interrupted() != 0)
        return interrupted();
    return accept_build(run, r) ? run_built(run, r) : 2;
}

// What makes tests fail through no fault of what they test.
static void warn_of_system(const struct scratch *tmp)
{
    struct rlimit files = {};
    struct rlimit threads = {};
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

// Answers --help or --version. Returns the exit status.
static int describe(const struct request *r)
{
    if (r->help)
        printf("%s%s", r->sim ? sim_usage : usage, r->sim ? sim_help : help);
    else
        printf("%s %s\n", r->sim ? "sim" : "run-tests",
               program_course_version());
    return fflush(stdout) != 0;
}

int main(int argc, char **argv)
{
    kept_age_begin_run();
    struct run run = {.parallel = 1};
    struct request r = {.sim = strcmp(basename(argv[0]), "sim") == 0,
                        .node = ""};
    if (r.sim) {
        run.parallel = 2;
        run.sim.seeds = 1;
    }
    if (!parse(argc, argv, &run, &r))
        return 2;
    if (r.help || r.version)
        return describe(&r);
    if (r.trace != NULL)
        return saved_trace_latest(r.trace, argv + optind);
    if (r.replay != NULL && r.gdb == NULL)
        return debug_replay(&run, r.replay, r.out, NULL, "");
    if (run.program_count == 0 && r.replay == NULL) {
        printf("No test was executed: there is no test program.\n"
               "0 passed, 0 failed\n");
        return 1;
    }
    setvbuf(stdout, NULL, _IOLBF, BUFSIZ); // who reads it need not wait
    read_settings(&run, r.gdb != NULL || r.show != NULL ||
                            r.trace_seed != NULL || run.sim.seeds > 0);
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
