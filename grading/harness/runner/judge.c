#include "grading/harness/runner/judge.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/json.h"
#include "grading/harness/check/program_kind.h"
#include "grading/harness/check/row.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/term.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/points.h"

enum { EXPLANATION_BYTES = 120 }; // of the line that a job has printed

static bool picky(void)
{
    return setting("T") != NULL || setting("PART") != NULL ||
           setting("UNIT_ONLY") != NULL || term_drops_any();
}

struct result {
    int passed;
    int failed;
    char *to_do; // owned; what is not implemented; NULL: nothing
    char *row;   // owned; NULL: none
};

static void result_release(struct result *r)
{
    free(r->to_do);
    free(r->row);
}

// "PASSED FAILED TO DO", the last of which may be missing.
static bool read_counts(FILE *file, struct result *r)
{
    char *line = NULL;
    size_t room = 0;
    int size = 0;
    bool ok = getline(&line, &room, file) > 0 &&
              sscanf(line, "%d %d %n", &r->passed, &r->failed, &size) == 2 &&
              r->passed >= 0 && r->failed >= 0;
    if (ok) {
        line[strcspn(line, "\n")] = '\0';
        if (strlen(line) > (size_t)size)
            r->to_do = xstrdup(line + size);
    }
    free(line);
    return ok;
}

// False: there is none, or it makes no sense.
static bool read_result(const char *path, struct result *r)
{
    *r = (struct result){};
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return false;
    bool ok = read_counts(file, r);
    size_t room = 0;
    if (getline(&r->row, &room, file) <= 0 || r->row[0] != '{') {
        free(r->row);
        r->row = NULL;
    }
    fclose(file);
    return ok;
}

bool judge_sees_failure(const struct job *job)
{
    struct result r;
    bool sees =
        job->test != NULL && read_result(job->result, &r) && r.failed > 0;
    if (job->test != NULL)
        result_release(&r);
    return sees;
}

// How a job has ended; owned.
static char *describe(const struct job *job)
{
    if (job->start_err != ERR_OK)
        return xasprintf("cannot be started: %s", err_text(job->start_err));
    if (job->end.exited)
        return xasprintf("ended with status %d", job->end.code);
    return xasprintf("died of signal %d (%s)", job->end.signal,
                     strsignal(job->end.signal));
}

// Returns how a job has ended, with the first line that it has printed, such as
// "ended with status 1: out of memory". The caller frees it.
static char *explain_end(const struct job *job)
{
    char line[EXPLANATION_BYTES];
    FILE *output = fopen(job->output, "re");
    // A sanitizer begins its lines with "==PID==", and its reports with a rule.
    bool has_line = output != NULL && fscanf(output, "%*[=0-9 \n]") != EOF &&
                    fgets(line, sizeof line, output) != NULL;
    if (output != NULL)
        fclose(output);
    char *end = describe(job);
    if (!has_line)
        return end;
    char *text = xasprintf("%s: %.*s", end, (int)strcspn(line, "\n"), line);
    free(end);
    return text;
}

// A test program creates its result, or a draft of it, before it runs any code
// of the student (check/unit.h). The program has already listed its tests, so
// if it now dies earlier than that, the machine is at fault.
static bool has_died_before_test(const struct job *job)
{
    char *draft = xasprintf("%s" UNIT_DRAFT, job->result);
    bool has_begun = access(job->result, F_OK) == 0 || access(draft, F_OK) == 0;
    free(draft);
    return job->test != NULL && job->start_err == ERR_OK && !has_begun;
}

// What is wrong with a job that reported `r` (NULL: nothing); owned, or NULL.
static char *complaint_about(const struct job *job, const struct result *r)
{
    bool clean = job->end.exited && job->end.code == 0;
    if (r != NULL && (clean || r->failed > 0 || job->running))
        return NULL;
    if (has_died_before_test(job))
        return explain_end(job);
    if (clean && job->test == NULL && program_kind_of(job->program).is_of_lab)
        return xstrdup("has called neither srunner_run_all nor cluster_main: "
                       "see docs/learn/testing.md");
    char *end = describe(job);
    char *complaint = job->start_err != ERR_OK
                          ? xstrdup(end)
                          : xasprintf(r != NULL ? "%s, though no test failed"
                                                : "%s, and reported nothing",
                                      end);
    free(end);
    return complaint;
}

// For a job without a valid report.
static enum finding finding_of_end(const struct job *job)
{
    if (job->start_err != ERR_OK)
        return FINDING_EXHAUSTED;
    bool is_killed = job->end.exited
                         ? status_is_from_outside(job->end.code)
                         : finding_of_signal(job->end.signal) == FINDING_KILLED;
    if (is_killed)
        return FINDING_KILLED;
    if (scratch_is_full(job->folder))
        return FINDING_DISK_FULL;
    return has_died_before_test(job) ? FINDING_EXHAUSTED : FINDING_NO_RESULT;
}

void judge_unchecked(struct run *run, const struct job *job,
                     enum finding finding)
{
    char *end = explain_end(job);
    unchecked_note_job(&run->unchecked, finding, job->program, end);
    free(end);
}

// --- programs ---

static void add_test(struct run *run, const struct job *job,
                     const struct listing *about)
{
    struct test *test = xcalloc(1, sizeof *test);
    *test = (struct test){.about = *about,
                          .program = job->program,
                          .is_sanitized = run_is_sanitized(run, job->program)};
    if (test->is_sanitized)
        test->about.weight = test->about.hundredths = 0;
    if (run->is_earlier) // its own step has run all its repetitions
        test->about.repetitions = 1;
    run_add_test(run, test);
}

// What is wrong with its list; owned, or NULL.
static char *read_list(struct run *run, const struct job *job)
{
    FILE *file = fopen(job->list, "re");
    if (file == NULL)
        return xasprintf("has a list that cannot be read");
    size_t count = 0;
    struct listing about;
    for (; listing_read(file, &about); count++)
        add_test(run, job, &about);
    bool whole = feof(file) != 0;
    fclose(file);
    if (!whole)
        return xasprintf("has a malformed list of tests");
    if (count == 0 && !picky())
        return xasprintf("has no test");
    return NULL;
}

static char *judge_whole(struct run *run, const struct job *job)
{
    struct result r;
    bool reported = read_result(job->result, &r);
    char *complaint = complaint_about(job, reported ? &r : NULL);
    if (reported) {
        run->passed += r.passed;
        run->failed += r.failed;
        if (r.passed + r.failed == 0 && complaint == NULL && !picky())
            complaint = xasprintf("has executed no test");
    }
    result_release(&r);
    return complaint;
}

bool judge_listing(struct run *run, const struct job *job, char **complaint)
{
    bool clean = job->end.exited && job->end.code == 0;
    bool listed = clean && access(job->list, F_OK) == 0;
    *complaint = NULL;
    if (!listed && run_is_sanitized(run, job->program)) {
        judge_unchecked(run, job, FINDING_EXHAUSTED);
        return false;
    }
    *complaint = listed ? read_list(run, job) : judge_whole(run, job);
    run->failed += *complaint != NULL;
    run->stop = run->stop || (run->keep && run->failed > 0);
    unlink(job->list);
    return !listed || *complaint != NULL;
}

// --- tests ---

// Writes a row for a run that has none of its own.
static void write_made_row(struct run *run, const struct job *job,
                           struct row_end end)
{
    if (run->rows == NULL)
        return;
    end.repetition = job->repetition;
    end.cause = CAUSE_OTHER;
    end.rank = job->test->about.rank;
    end.seconds = (double)job->took_ms / 1e3;
    end.seed = job->seed;
    end.scale = run->time_scale;
    end.machine_factor = run->machine_factor;
    char *made = row_make(job->test->about.about, &end);
    fputs(made, run->rows);
    free(made);
    fflush(run->rows);
}

static void write_row(struct run *run, const struct job *job, const char *row,
                      const char *complaint)
{
    if (row == NULL || complaint != NULL) {
        write_made_row(run, job,
                       (struct row_end){.finding = finding_of_end(job),
                                        .verdict = VERDICT_ERROR,
                                        .message = complaint});
    } else if (run->rows != NULL) {
        fputs(row, run->rows);
        fflush(run->rows);
    }
}

enum finding judge_peek(const struct job *job, enum finding *noted)
{
    struct result r;
    bool has_row = read_result(job->result, &r) && r.row != NULL;
    enum finding finding = has_row ? row_finding(r.row) : finding_of_end(job);
    *noted = has_row ? row_noted(r.row) : FINDING_PASSED;
    result_release(&r);
    return finding;
}

// Whether this run is shown in place of an earlier one that has failed.
static bool tells_more(const struct test *test, const char *row)
{
    if (row == NULL)
        return false;
    bool was_wrong = test->finding == FINDING_WRONG_ANSWER;
    if ((row_finding(row) == FINDING_WRONG_ANSWER) != was_wrong)
        return !was_wrong;
    return row_has_folder(row);
}

// One failure is shown whole: a wrong answer before any other, and among equals
// the one whose files were kept (kept_claim), or else the first. Of the others
// only the seeds are shown. `row` may be NULL.
static void note_end(struct test *test, struct job *job, enum finding finding,
                     const char *row, char *complaint)
{
    bool failed = finding != FINDING_PASSED;
    bool is_shown = test->failed == 0 || tells_more(test, row);
    // A story may have failed in its second run, on the slow network.
    uint64_t seed = row != NULL ? json_number(row, "seed") : job->seed;
    test->ended++;
    test->took_ms += job->took_ms;
    if (failed && test->failed > 0) {
        char *more = xasprintf("%s SEED=%" PRIu64,
                               test->more != NULL ? test->more
                                                  : "    it failed also with",
                               is_shown ? test->seed : seed);
        free(test->more);
        test->more = more;
    }
    if (is_shown) {
        test->finding = finding;
        test->rank = row != NULL ? row_rank(row) : test->about.rank;
        free(test->message);
        test->message = row != NULL ? json_text(row, "message") : NULL;
        free(test->output);
        free(test->complaint);
        test->output = xstrdup(job->output);
        test->complaint = complaint;
        test->seed = seed;
    } else
        free(complaint);
    test->failed += failed;
}

// Returns the finding. *complaint is owned, and NULL if the report is valid.
static enum finding read_end(struct run *run, const struct job *job,
                             struct result *r, char **complaint)
{
    bool reported = read_result(job->result, r);
    *complaint = complaint_about(job, reported ? r : NULL);
    if (*complaint == NULL && r->passed + r->failed != 1)
        *complaint =
            xasprintf("reported %d tests for one", r->passed + r->failed);
    write_row(run, job, r->row, *complaint);
    if (*complaint != NULL)
        return finding_of_end(job);
    unlink(job->result);
    if (r->to_do != NULL && job->test->to_do == NULL)
        job->test->to_do = xstrdup(r->to_do);
    if (r->failed == 0)
        return FINDING_PASSED;
    enum finding finding = row_finding(r->row != NULL ? r->row : "");
    job->test->has_looped |= finding == FINDING_ENDLESS_LOOP;
    return finding != FINDING_PASSED ? finding : FINDING_NO_RESULT;
}

enum finding judge_run(struct run *run, const struct job *job, char **message)
{
    struct result r;
    enum finding finding = read_end(run, job, &r, message);
    if (*message == NULL)
        *message = json_text(r.row != NULL ? r.row : "", "message");
    result_release(&r);
    unlink(job->output);
    return finding;
}

// Orders the findings of a test's seeds, as search_check.py does.
static int cost_rank(enum finding finding)
{
    unsigned price = finding_price(finding, STEP_SEEDS);
    return (finding != FINDING_PASSED) + ((price & PRICE_FINDING_CAP) != 0) +
           2 * ((price & PRICE_TWIN) != 0);
}

enum finding judge_seeds(const struct job *job, uint64_t *seed, char **message)
{
    enum finding found = FINDING_PASSED;
    bool is_stopped = false;
    uint64_t count = 0;
    FILE *in = fopen(job->result, "re");
    char *row = NULL;
    size_t room = 0;
    *message = xstrdup("");
    while (!is_stopped && in != NULL && getline(&row, &room, in) > 0) {
        enum finding finding = row_finding(row);
        count++;
        is_stopped = (finding_price(finding, STEP_SEEDS) & PRICE_STOP) != 0;
        if (!is_stopped && cost_rank(finding) <= cost_rank(found))
            continue;
        found = finding;
        uint64_t slow_seed = json_number(row, "slow_seed");
        *seed = slow_seed != 0 ? slow_seed : count;
        free(*message);
        *message = json_text(row, "message");
    }
    free(row);
    if (in != NULL)
        fclose(in);
    unlink(job->output);
    bool is_whole = job->end.exited && job->end.code == 0 &&
                    (is_stopped || count >= job->count);
    return is_whole ? found : finding_of_end(job);
}

bool judge_test(struct run *run, struct job *job)
{
    if (job->told)
        return false;
    struct result r;
    char *complaint = NULL;
    struct test *test = job->test;
    enum finding finding = read_end(run, job, &r, &complaint);
    bool failed = finding != FINDING_PASSED;
    points_charge(test, finding);
    note_end(test, job, finding, r.row, complaint);
    result_release(&r);
    run->stop = run->stop || (run->keep && failed);
    if (test->ended < test->about.repetitions && !run->stop)
        return false;
    run->tests_ended++;
    run->passed += test->failed == 0;
    run->failed += test->failed > 0;
    return true;
}
