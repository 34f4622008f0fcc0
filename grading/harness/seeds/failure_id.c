// failure_id.c - identifies a run's failure by its kind, signal and position.
//
// Shrinking and replaying use the id to decide whether two runs have failed in
// the same way. A `struct trial` is the outcome of one run, and its *finding*
// is the kind of failure. A saved run's file run.trace stores the id as
// "FINDING SIGNAL [FILE:LINE]":
//
//     wrong_answer 0
//     failed_check 0 lab2-pbservice/tests/load_cluster_test.c:88
#include "grading/harness/seeds/failure_id.h"

#include <stdlib.h>
#include <string.h>

struct failure_id failure_id_of(const struct trial *trial)
{
    struct failure_id id = {.finding = trial->finding, .signal = trial->signal};
    // The position counts only for a failed check, or a signal such as that of
    // assert(). The line at which a test notices a timeout or a wrong answer
    // may differ between runs with the same bug.
    bool is_at_check =
        trial->finding == FINDING_FAILED_CHECK || trial->signal != 0;
    // With `behind`, `where` is only the last line that the test got past.
    if (is_at_check && trial->where != NULL && !trial->behind)
        snprintf(id.place, sizeof id.place, "%s", trial->where);
    return id;
}

bool failure_has_id(const struct trial *trial, const struct failure_id *id)
{
    struct failure_id actual = failure_id_of(trial);
    return trial->verdict != VERDICT_PASS && actual.finding == id->finding &&
           actual.signal == id->signal && strcmp(actual.place, id->place) == 0;
}

void failure_id_write(FILE *out, const struct failure_id *id)
{
    char *finding = finding_word(id->finding);
    fprintf(out, "%s %d%s%s\n", finding, id->signal,
            id->place[0] != '\0' ? " " : "", id->place);
    free(finding);
}

bool failure_id_parse(const char *line, struct failure_id *id)
{
    char finding[64];
    *id = (struct failure_id){};
    // The third field, the rest of the line, is optional.
    if (sscanf(line, "%63s %3d %127[^\n]", finding, &id->signal, id->place) < 2)
        return false;
    id->finding = finding_named(finding);
    return true;
}
