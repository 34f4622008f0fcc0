// trial.c - the test's process, and what its parent may believe of it.
//
// A page of shared memory is all that the two have in common besides Check's
// own pipe. The child's number stands in it, so that a process which the test
// forked, and which runs on into Check's code, cannot finish in its place.
#include "grading/harness/check/trial.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/select.h>
#include <time.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/process.h"
#include "common/runtime/self.h"
#include "common/runtime/unsolved.h"
#include "common/runtime/world.h"
#include "grading/harness/check/assertion.h"
#include "grading/harness/check/crash.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/limit.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/program_kind.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/scenario.h"
#include "grading/harness/check/scratch.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/slow_network.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/check/usage.h"

enum {
    UNSOLVED_MAX = 256, // bytes of what is not implemented
    // A simulated test may last so many times its limit of real time.
    SIMULATED_LIMITS = 20,
    NAMES_MAX = 512, // bytes of the processes that were left
};

static const double OBSERVED_S = 2; // the limit of a run that only observes
static const double LATER_S = 0.5;  // Check ends what has not ended itself

struct page {
    pid_t parent;
    pid_t child;    // the test's process
    pid_t finished; // the same, once the body has come to its end
    double limit_s;
    int own_fds[2];
    bool late;             // it has ended itself
    bool may_leak;         // see struct trial_options
    bool searches;         // its children run a small world
    bool checks_answers;   // between unit_answers_begin and unit_answers_end
    enum cause cause;      // of a check that fails
    bool waited;           // see trial_waited_outside
    bool is_random;        // see trial_note_chance
    enum finding declared; // see trial_declare; FINDING_PASSED: none
    enum finding
        exceeded;       // a limit of usage.h has ended it; FINDING_PASSED: no
    double cpu_limit_s; // 0: none
    struct crash crash;
    struct scenario scenario;
    struct focus focus;
    struct trial_rule rule;
    char unsolved[UNSOLVED_MAX]; // "": nothing
};

// Check's functions take no argument. One test runs at a time.
static struct page *page;
static struct page *own; // this process's, also while it runs tests itself
static const struct graded_test *current;

// Under STEP, UNIT_LATER has a line for each not_yet stub of a later step. The
// step's tests do not need these functions, so they explain no failure.
static bool is_for_later(const char *what)
{
    if (what[0] != UNSOLVED_YET || setting("UNIT_LATER") == NULL)
        return false;
    char *lines = xasprintf("\n%s\n", setting("UNIT_LATER"));
    char *line = xasprintf("\n%s\n", what + 1);
    bool is_listed = strstr(lines, line) != NULL;
    free(lines);
    free(line);
    return is_listed;
}

void trial_unsolved(const char *what)
{
    if (page != NULL && !is_for_later(what))
        unsolved_record(page->unsolved, sizeof page->unsolved, what);
}

// `stub` is a text such as "II job_request". Parts are solved in the order of
// their names.
static bool is_of_later_part(const char *stub)
{
    return strncmp(stub, current->part, strcspn(stub, " ")) > 0;
}

// What the test needs that is not implemented; "": nothing. A function that did
// nothing yet matters if the test failed, and is of its part or an earlier one.
static const char *find_to_do(bool has_failed)
{
    const char *what = page->unsolved;
    if (what[0] != UNSOLVED_YET)
        return what;
    what++;
    bool is_needed = has_failed && !is_of_later_part(what);
    return is_needed ? what : "";
}

// --- in the test's process ---

void unit_rule(const char *section, const char *sentence)
{
    if (page == NULL)
        return;
    snprintf(page->rule.section, sizeof page->rule.section, "%s", section);
    snprintf(page->rule.sentence, sizeof page->rule.sentence, "%s", sentence);
}

void unit_rule_end(void)
{
    unit_rule("", "");
}

void unit_answers_begin(void)
{
    if (page != NULL)
        page->checks_answers = true;
}

void unit_answers_end(void)
{
    if (page != NULL)
        page->checks_answers = false;
}

void trial_cause(enum cause cause)
{
    if (page != NULL)
        page->cause = cause;
}

void trial_waited_outside(void)
{
    trial_cause(CAUSE_OTHER);
    if (page != NULL)
        page->waited = true;
}

void trial_note_chance(void)
{
    if (page != NULL)
        page->is_random = true;
}

void trial_declare(enum finding finding)
{
    if (page == NULL || finding_whose(page->declared) == WHOSE_MACHINE)
        return;
    if (page->declared == FINDING_PASSED ||
        finding_whose(finding) == WHOSE_MACHINE)
        page->declared = finding;
}

bool trial_has_wrong_answer(void)
{
    return page != NULL && page->checks_answers;
}

bool trial_has_finding(void)
{
    return page == NULL || page->checks_answers ||
           page->declared != FINDING_PASSED || find_to_do(true)[0] != '\0';
}

struct trial_notes {
    struct page page;
};

struct trial_notes *trial_take_notes(void)
{
    struct trial_notes *notes = xmalloc(sizeof *notes);
    notes->page = *page;
    unit_rule_end();
    focus_reset();
    return notes;
}

void trial_restore_notes(struct trial_notes *notes)
{
    page->cause = notes->page.cause;
    page->waited = notes->page.waited;
    page->declared = notes->page.declared;
    page->focus = notes->page.focus;
    page->rule = notes->page.rule;
    memcpy(page->unsolved, notes->page.unsolved, sizeof page->unsolved);
    free(notes);
}

void trial_fail_as(const struct trial *t, const char *message)
{
    trial_cause(t->cause);
    unit_rule(t->rule.section, t->rule.sentence);
    char *file = xstrdup(t->where != NULL && !t->behind ? t->where : ":0");
    char *colon = strrchr(file, ':');
    *colon = '\0';
    _ck_assert_failed(file, (int)strtol(colon + 1, NULL, 10), message, NULL);
    abort(); // not reached: the line above ends the test
}

static void note_nothing([[maybe_unused]] int number)
{
}

// gdb gets Ctrl-C; Check would end our whole group, its own included. A handler
// does not go by exec, where "ignored" would stay.
static void leave_interrupts_to_gdb(void)
{
    signal(SIGINT, note_nothing);
}

static void note_unsolved(void *, const char *what)
{
    trial_unsolved(what);
}

// The test's process ends its own group. Check would do so too, but does not
// know how long the test has waited for a processor. And if this process has
// not made that group yet, Check kills nothing and waits forever.
static void end_own_group(void)
{
    crash_note_timeout();
    if (getpgrp() == getpid())
        killpg(0, SIGKILL);
    kill(getpid(), SIGKILL);
}

static void end_late(void)
{
    if (own->searches && limit_extend(page != own ? page->child : 0))
        return;
    own->late = true;
    end_own_group();
}

static void end_greedy(enum finding finding)
{
    own->exceeded = finding;
    end_own_group();
}

// The tests of the course's own tools have no claim.
static bool runs_lab_code(const struct graded_test *test)
{
    return test->claim != NULL || graded_is_own(test);
}

// Of a lab's test that calls the code under test itself. The process of a
// search only waits for its runs, and the simulation has its own watch for
// loops.
static void watch_usage(void)
{
    if (!runs_lab_code(current) || current->evidence != GRADED_SAME_PROCESS ||
        setting("UNIT_GDB") != NULL)
        return;
    if (!world_is_simulated() && (current->points > 0 || current->weight > 0))
        own->cpu_limit_s =
            usage_cpu_limit_s(own->limit_s * RULE_UNIT_TEST_PERCENT / 100);
    usage_watch(own->cpu_limit_s, end_greedy);
}

void trial_limit_stalls(double cpu_limit_s)
{
    page->cpu_limit_s = cpu_limit_s;
    usage_set_cpu_limit(cpu_limit_s);
}

// Tests with random faults or sequences bound their own length.
int64_t trial_simulated_limit_ms(void)
{
    if (current == NULL || !runs_lab_code(current) || current->generated ||
        current->load || current->has_sequences || current->faults > 0)
        return CLOCK_NEVER;
    double limit_s = current->limit_s > 0 ? current->limit_s : UNIT_LIMIT_S;
    return (int64_t)(limit_s * SIMULATED_LIMITS * 1000);
}

// Threads that poll or tick keep a simulation alive, so it would see no
// deadlock. The report lists the test's last calls (scenario.h).
static void end_endless_wait(void)
{
    world_print_waits(stderr);
    trial_cause(CAUSE_WAIT);
    ck_abort_msg(TRIAL_STILL_WAITS, (int)(trial_simulated_limit_ms() / 1000));
}

static void close_own(const int fds[2])
{
    for (int i = 0; i < 2; i++)
        if (fds[i] > 0)
            close(fds[i]);
}

void trial_discard_output(void)
{
    int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (null < 0)
        return;
    dup2(null, STDOUT_FILENO);
    dup2(null, STDERR_FILENO);
    close(null);
}

// Returns whether the test gets a directory of its own for the student's debug
// logs. A student's own test may read files of the tree, and a search has too
// many runs.
static bool may_write_logs(const struct graded_test *test)
{
    bool is_given = program_kind_of(program_invocation_name).is_of_lab &&
                    !graded_is_own(test);
    return (is_given || test->claim != NULL) && test->faults == 0;
}

static void enter_test(void)
{
    if (page->scenario.observes)
        trial_discard_output();
    self_get()->on_unsolved = note_unsolved;
    if (setting("UNIT_GDB") != NULL)
        leave_interrupts_to_gdb();
    page->child = getpid();
    crash_watch(&page->crash);
    scenario_watch(&page->scenario);
    focus_use(&page->focus);
    world_limit_time(trial_simulated_limit_ms(), end_endless_wait);
    process_allow_debuggers(); // no effect where unit.c has sealed the result
    if (page->child != page->parent) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() != page->parent) // it died before we could ask
            raise(SIGKILL);
        own = page;
        limit_start(page->limit_s, end_late);
        watch_usage();
        if (may_write_logs(current))
            scratch_enter(setting("TMPDIR"));
        if (setting("UNIT_GDB") == NULL) { // Check's handlers are its parent's
            signal(SIGINT, SIG_DFL);
            signal(SIGTERM, SIG_DFL);
        }
        close_own(page->own_fds);
    }
    // Check's descriptor for results is not for programs that a test starts.
    if (close_range(3, ~0U, CLOSE_RANGE_CLOEXEC) != 0) // before Linux 5.11
        for (int fd = 3; fd < FD_SETSIZE; fd++)
            fcntl(fd, F_SETFD, FD_CLOEXEC);
}

static void leave_test(void)
{
    if (getpid() != page->child)
        return;
    page->finished = page->child;
    if (page->unsolved[0] == '\0' && !page->may_leak)
        crash_check_leaks();
}

START_TEST(run_current)
{
    current->run(current->arg);
}
END_TEST

// --- in its parent ---

static SRunner *new_runner(const struct graded_test *test,
                           const struct trial_options *o)
{
    Suite *suite = suite_create(o->suite);
    TCase *tcase = tcase_create(test->name);
    tcase_set_timeout(tcase, o->limit_s * LIMIT_STRETCH + LATER_S);
    tcase_add_checked_fixture(tcase, enter_test, leave_test);
    tcase_add_test(tcase, test->test != NULL ? test->test : run_current);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_set_fork_status(runner, o->fork ? CK_FORK : CK_NOFORK);
    return runner;
}

static void failed(struct trial *t, enum finding finding, enum verdict verdict,
                   char *message)
{
    t->finding = finding;
    t->verdict = verdict;
    t->message = message;
}

// The closing parenthesis of the one at `open`; NULL: the text is cut.
static char *find_closing(char *open)
{
    int depth = 0;
    bool quoted = false;
    for (char *at = open; *at != '\0'; at++) {
        quoted = quoted != (*at == '"');
        depth += quoted ? 0 : (*at == '(') - (*at == ')');
        if (depth == 0)
            return at;
    }
    return NULL;
}

// A call of the harness is a macro that also says where it stands (CLUSTER_AT
// in grading/cluster.h), and Check quotes all of that: (cluster_here("x.c", 7),
// kv_get(c)). Leaves the call alone, with NULL spelled as in the source.
static void remove_places(char *text)
{
    static const char place[] = "(cluster_here(";
    static const char null[] = "((void *)0)";
    for (char *at = strstr(text, null); at != NULL; at = strstr(at, null))
        memmove(stpcpy(at, "NULL"), at + strlen(null),
                strlen(at + strlen(null)) + 1);
    for (char *at = strstr(text, place); at != NULL; at = strstr(at, place)) {
        char *call = find_closing(at + strlen(place) - 1);
        char *end = find_closing(at);
        if (call == NULL || end == NULL || strncmp(call, "), ", 3) != 0)
            return;
        memmove(end, end + 1, strlen(end));
        memmove(at, call + 3, strlen(call + 3) + 1);
    }
}

static enum cause find_cause(TestResult *result)
{
    if (tr_rtype(result) == CK_ERROR)
        return CAUSE_CRASH;
    // A history is judged first, whatever else was about to end the test.
    if (page->checks_answers)
        return CAUSE_CHECK;
    return (unsigned)page->cause < CAUSE_OTHER ? page->cause : CAUSE_OTHER;
}

static enum finding find_finding(TestResult *result)
{
    if (tr_rtype(result) == CK_ERROR)
        return crash_finding(&page->crash, tr_msg(result));
    if (finding_whose(page->declared) == WHOSE_MACHINE)
        return page->declared;
    if (page->checks_answers)
        return FINDING_WRONG_ANSWER;
    if (page->declared != FINDING_PASSED)
        return page->declared;
    switch (find_cause(result)) {
    case CAUSE_CRASH:
        return FINDING_CRASHED;
    case CAUSE_WAIT:
        return FINDING_WAITED;
    case CAUSE_OTHER:
        return page->waited ? FINDING_WAITED : FINDING_FAILED_CHECK;
    case CAUSE_CHECK:
        break;
    }
    return FINDING_FAILED_CHECK;
}

static void judge_failure(struct trial *t, TestResult *result, double limit_s)
{
    const char *message = tr_msg(result);
    int status = crash_exit_status(message);
    char *limit =
        usage_explain(page->exceeded, "the code under test", page->cpu_limit_s);
    if (limit != NULL)
        failed(t, page->exceeded, VERDICT_FAIL, limit);
    else if (page->late || strcmp(message, "Test timeout expired") == 0)
        failed(t, FINDING_UNFINISHED, VERDICT_TIMEOUT,
               xasprintf("%snot done after %g s, its limit",
                         page->searches ? "the search is " : "", limit_s));
    else if (status == UNSOLVED_STATUS)
        failed(t, FINDING_UNWRITTEN, VERDICT_UNSOLVED,
               xstrdup("not implemented: the test has printed what"));
    else
        failed(t, find_finding(result), VERDICT_FAIL,
               crash_explain(&page->crash, message));
    t->exit_status = status;
    t->signal = t->verdict == VERDICT_FAIL ? crash_signal(message) : 0;
    if (t->verdict == VERDICT_FAIL)
        t->cause = find_cause(result);
    if (t->verdict == VERDICT_FAIL && tr_rtype(result) == CK_ERROR)
        page->focus.count = 0; // a crash: no check has failed
    remove_places(t->message);
    char *said = t->message;
    t->message = assertion_explain(said);
    if (t->verdict != VERDICT_UNSOLVED)
        t->message = scenario_explain(&page->scenario, t->message, &t->calls);
    free(said);

    if (page->crash.assertion[0] != '\0' && tr_rtype(result) == CK_ERROR) {
        t->where = xstrdup(page->crash.where);
        return;
    }
    // Until a test's first assertion Check knows where the test begins: with
    // us, if we call it.
    if (tr_lfile(result) == NULL || strcmp(tr_lfile(result), __FILE__) == 0)
        return;
    // Nor is line 0 a place: what fails there says in words where. A judge that
    // students get compiled has no file name (flags.mk).
    if (tr_lno(result) == 0 || tr_lfile(result)[0] == '\0')
        return;
    t->where = xasprintf("%s:%d", tr_lfile(result), tr_lno(result));
    t->behind = tr_rtype(result) == CK_ERROR;
}

static void judge(struct trial *t, SRunner *runner, double limit_s)
{
    TestResult **results = srunner_results(runner);
    // LeakSanitizer ends the process where it may not use ptrace.
    bool cannot_find_leaks = page->crash.looks_for_leaks &&
                             page->crash.of_sanitizer == FINDING_PASSED;
    bool has_failed = srunner_ntests_failed(runner) != 0 && !cannot_find_leaks;
    const char *to_do = find_to_do(has_failed);
    if (srunner_ntests_run(runner) != 1)
        failed(t, FINDING_NO_RESULT, VERDICT_ERROR,
               xstrdup("Check has not run it"));
    else if (has_failed)
        judge_failure(t, results[0], limit_s);
    else if (page->finished == 0 || page->finished != page->child)
        failed(t, FINDING_CRASHED, VERDICT_FAIL,
               xstrdup("the test ended early: something called exit(0)"));
    free(results);
    if (to_do[0] == '\0' || finding_whose(t->finding) == WHOSE_MACHINE)
        return;
    bool has_answered_wrongly =
        t->finding == FINDING_WRONG_ANSWER && page->unsolved[0] == UNSOLVED_YET;
    trial_release(t);
    *t = (struct trial){.cause = CAUSE_OTHER,
                        .seconds = t->seconds,
                        .hides_wrong_answer = has_answered_wrongly};
    failed(t, is_of_later_part(to_do) ? FINDING_LATER_STUB : FINDING_UNWRITTEN,
           VERDICT_UNSOLVED, xasprintf("not implemented: %s", to_do));
    t->to_do = xstrdup(to_do);
    t->to_do[strcspn(t->to_do, "\n")] = '\0';
}

// Any failure may follow from a full disk, unless the code has filled it.
static void blame_full_disk(struct trial *t)
{
    const char *folder = setting("TMPDIR");
    if (t->finding == FINDING_TOO_MUCH_OUTPUT || folder == NULL ||
        !scratch_is_full(folder))
        return;
    char *message = xasprintf("the disk of %s is full: %s", folder, t->message);
    free(t->message);
    failed(t, FINDING_DISK_FULL, t->verdict, message);
}

// Reports and tables may show nothing but the start of the message.
static void name_slow_network(struct trial *t)
{
    const char *seed = setting("LAB_SEED");
    if (seed == NULL || t->verdict == VERDICT_UNSOLVED ||
        !slow_network_applies(current, strtoull(seed, NULL, 0)))
        return;
    char *message = xasprintf(TRIAL_ON_SLOW_NETWORK "%s", t->message);
    free(t->message);
    t->message = message;
    t->conditions.is_slow = true;
}

// Keeps the rule and the subjects of the check that failed.
static void keep_check(struct trial *t)
{
    memcpy(t->rule.section, page->rule.section, sizeof t->rule.section - 1);
    memcpy(t->rule.sentence, page->rule.sentence, sizeof t->rule.sentence - 1);
    t->stack = page->crash.stack;
    t->hints = page->crash.hints;
    t->conditions.is_random = page->is_random;
    t->could_observe = page->scenario.could_observe;
    t->wrong_answer = t->finding == FINDING_WRONG_ANSWER;
    t->waited =
        t->cause == CAUSE_WAIT || (t->cause == CAUSE_OTHER && page->waited);
    if (t->verdict == VERDICT_TIMEOUT)
        focus_add(&page->focus, FOCUS_WAITED, slice_text(""));
    if (setting("TMPDIR") != NULL)
        focus_save(&page->focus, setting("TMPDIR"));
}

static void end_processes(struct trial *t, int grace_ms)
{
    char names[NAMES_MAX];
    size_t n = orphans_end(NULL, 0, grace_ms, names, sizeof names);
    if (n > 0 && t->verdict == VERDICT_PASS)
        failed(t, FINDING_FAILED_CHECK, VERDICT_FAIL,
               xasprintf("it left %zu process%s running: %s", n,
                         n > 1 ? "es" : "", names));
}

// Without a fork, nothing has killed the nodes of a test that has failed. A
// node under gdb stays until the user quits, which ends this process too.
static void end_unforked_failure(struct trial *t, int grace_ms)
{
    enum { QUIT_S = 2 };
    if (setting("UNIT_GDB") == NULL) {
        end_processes(t, 0);
        return;
    }
    sleep(QUIT_S); // the test may have failed because the user is quitting
    printf("\nthe test has failed: %.*s\nCtrl-C and `quit` end it\n",
           (int)strcspn(t->message, "\n"), t->message);
    end_processes(t, grace_ms);
}

static double now_s(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

void trial_run(const struct graded_test *test, const struct trial_options *o,
               struct trial *t)
{
    assert((test->test == NULL) != (test->run == NULL));

    *t = (struct trial){.finding = FINDING_PASSED,
                        .verdict = VERDICT_PASS,
                        .cause = CAUSE_OTHER};
    struct page *outer_page = page; // a test may run tests
    const struct graded_test *outer = current;
    if (outer != NULL && outer->faults > 0)
        outer_page->searches = true;
    page = mmap(NULL, sizeof *page, PROT_READ | PROT_WRITE,
                MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert(page != MAP_FAILED);
    page->parent = getpid();
    page->cause = CAUSE_CHECK;
    page->limit_s = o->limit_s;
    page->may_leak = o->may_leak;
    page->scenario.observes = o->observes;
    memcpy(page->own_fds, o->own_fds, sizeof page->own_fds);
    current = test;

    SRunner *runner = new_runner(test, o);
    double start_s = now_s();
    srunner_run_all(runner, CK_SILENT);
    t->seconds = now_s() - start_s;
    judge(t, runner, o->limit_s);
    if (t->verdict != VERDICT_PASS) {
        name_slow_network(t);
        blame_full_disk(t);
        keep_check(t);
    }
    if (t->verdict == VERDICT_PASS || (o->fork && !o->keep))
        end_processes(t, o->grace_ms);
    else if (!o->keep)
        end_unforked_failure(t, o->grace_ms);

    srunner_free(runner);
    struct page *done = page;
    page = outer_page;                           // first, for end_late
    if (self_get()->hints == &done->crash.hints) // it ran without a fork
        self_get()->hints = NULL;
    munmap(done, sizeof *done);
    focus_use(page != NULL ? &page->focus : NULL);
    current = outer;
}

enum finding trial_try(void (*body)(void *arg), void *arg)
{
    struct graded_test test = *current;
    test.test = NULL;
    test.run = body;
    test.arg = arg;
    const struct trial_options options = {.suite = "try",
                                          .fork = true,
                                          .limit_s = page->limit_s,
                                          .may_leak = true};
    struct trial t;
    trial_run(&test, &options, &t);
    trial_release(&t);
    return t.finding;
}

static bool is_same_failure(const struct trial *a, const struct trial *b)
{
    return a->finding == b->finding && a->where != NULL && b->where != NULL &&
           strcmp(a->where, b->where) == 0 &&
           strncmp(a->message, b->message, strcspn(a->message, "\n") + 1) == 0;
}

void trial_add_changes(const struct graded_test *test,
                       const struct trial_options *o, struct trial *t)
{
    if (!t->could_observe || t->finding != FINDING_FAILED_CHECK || !o->fork ||
        o->keep || t->seconds > OBSERVED_S)
        return;
    struct trial_options observing = *o;
    observing.observes = true;
    observing.limit_s = OBSERVED_S;
    struct trial again;
    trial_run(test, &observing, &again);
    if (is_same_failure(t, &again)) {
        char *message = t->message;
        t->message = again.message;
        t->calls = again.calls;
        again.message = message;
    }
    trial_release(&again);
}

void trial_release(struct trial *t)
{
    free(t->message);
    free(t->where);
    free(t->to_do);
}
