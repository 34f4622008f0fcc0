// show.c - runs a simulated test once and draws its HTML page, whether the run
// passes or fails.
//
// seeds.c calls seeds_show, at the end of this file, for `make show`. The
// environment variable SEED selects the run. The output ends with a line such
// as "the run passes: DIRECTORY/page.html".
//
// A *search scenario* (search.h) is a short test without random faults. For
// such a test, the user can choose faults in the variable FAULTS:
//
//     FAULTS='lose-reply c1>s1:Echo.Say #1; delay c1>s1 #3 = 2500'
//
// That loses the reply to c1's first call of Echo.Say at s1, and delays c1's
// request number 3 to s1 by 2500 microseconds. The page then lists the further
// faults that the run could have had. `make steer` lets the user click on one,
// and runs this code again with that fault added. It takes the page's path from
// the last line of the output.
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/again.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/seeds/search.h"
#include "grading/harness/seeds/states.h"

enum {
    FAULTS_MAX = 32,
    FAULT_VALUE_MAX = 10000000, // the number after "=", usually a duration
    LINE_BYTES = 256,
};

enum { STATUS_DRAWN = 0, STATUS_NOT_DRAWN = 1, STATUS_BAD_FAULTS = 2 };

// --- The setting FAULTS -----------------------------------------------------

// Parses one fault, "KIND WHO #N", which "= VALUE" and "-- COMMENT" may follow.
// It means the N-th opportunity for that kind of fault at WHO. plan_event_parse
// does the work, but ignores any trailing text. This function rejects such
// text, which may be a typo.
static bool parse_fault(const char *text, struct plan_event *fault)
{
    if (!plan_event_parse(text, fault) || fault->value < 0 ||
        fault->value > FAULT_VALUE_MAX)
        return false;
    // The format stores no fields. The first %n sets `end` to the offset after
    // "#N", and the second moves it past "= VALUE" if there is one.
    int end = 0;
    sscanf(text, "%*s %*s #%*[0-9] %n= %*[0-9] %n", &end, &end);
    return text[end] == '\0' || strncmp(text + end, "--", 2) == 0;
}

// Parses the faults in `text`, which semicolons separate. Stores them from
// faults[*count] on, and increases *count. Prints a message and returns false
// if the text is invalid.
static bool parse_faults(const char *text, struct plan_event faults[FAULTS_MAX],
                         size_t *count)
{
    for (text += strspn(text, "; "); *text != '\0';
         text += strspn(text, "; ")) {
        char line[LINE_BYTES];
        size_t size = strcspn(text, ";");
        snprintf(line, sizeof line, "%.*s", (int)size, text);
        if (*count == FAULTS_MAX) {
            fprintf(stderr, "FAULTS: at most %d are allowed\n", FAULTS_MAX);
            return false;
        }
        if (!parse_fault(line, &faults[(*count)++])) {
            fprintf(stderr,
                    "FAULTS: expected a fault such as 'lose-reply "
                    "c1>s1:Echo.Say #1'; got '%s'\n",
                    line);
            return false;
        }
        text += size;
    }
    return true;
}

// Returns whether all faults of FAULTS (s->events) have occurred in the run,
// which s->record describes. A fault may name a message that the run never
// sends. Prints a message about the first such fault.
static bool check_faults_occurred(const struct seeds *s)
{
    for (size_t i = 0; i < s->event_count; i++) {
        if (seeds_find_event(s->record, &s->events[i]) != NULL)
            continue;
        fprintf(stderr,
                "FAULTS: this run has no place for '%s'; the page lists the "
                "possible faults at each event\n",
                search_fault_text(&s->events[i]));
        return false;
    }
    return true;
}

// --- The page ---------------------------------------------------------------

// Writes log/.offers, from which the page (steer.js) makes its list of faults.
// A line is "chosen<TAB>FAULT" for a fault that the run has. It is
// "TIME_US<TAB>FAULT" for an *offer*: a fault that the simulator could have
// injected at that time. Returns false if the file cannot be written.
static bool write_offers(const struct seeds *s, const char *folder)
{
    const struct sim_record *record = s->record;
    FILE *file = kept_open(folder, "log/.offers", "we");
    if (file == NULL)
        return false;
    for (size_t i = 0; i < s->event_count; i++)
        if (seeds_find_event(record, &s->events[i]) != NULL)
            fprintf(file, "chosen\t%s\n", search_fault_text(&s->events[i]));
    for (size_t i = 0; i < record->offer_count && i < RECORD_OFFERS_MAX; i++) {
        const struct plan_event *fault = &record->offers[i];
        if (plan_rows[fault->kind].offer != NULL) // the page has a label for it
            fprintf(file, "%lld\t%s\n", (long long)fault->at_us,
                    search_fault_text(fault));
    }
    bool is_written = !ferror(file);
    return fclose(file) == 0 && is_written;
}

// Returns the run's faults as a value of FAULTS, which the caller frees.
static char *faults_text(const struct seeds *s)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    const char *separator = "";
    for (size_t i = 0; i < s->event_count; i++) {
        if (seeds_find_event(s->record, &s->events[i]) == NULL)
            continue;
        fprintf(out, "%s%s", separator, search_fault_text(&s->events[i]));
        separator = "; ";
    }
    fclose(out);
    return text;
}

// A passing run's report has no commands, and a scenario's name files that the
// next choice of faults replaces. Both get commands that need no file.
static void write_commands(const struct seeds *s, uint64_t seed,
                           const char *folder)
{
    char *faults = s->searched ? faults_text(s) : NULL;
    again_save_shown(&(struct block){.suite = s->suite,
                                     .test = s->test,
                                     .program = s->program,
                                     .folder = folder,
                                     .seed = seed},
                     faults);
    free(faults);
}

// Adds the nodes' states, which take a second run of the same seed. Returns
// false if they cannot be written.
static bool add_states(const struct seeds *s, uint64_t seed,
                       const struct trial *trial, const char *folder)
{
    if (trial->verdict != VERDICT_TIMEOUT)
        return states_add(s, seed, folder);
    fputs("the page has no states, since the run has timed out\n", stderr);
    return true;
}

// Writes the page, and the files in `folder` from which it is drawn. Returns
// false if any part is missing.
static bool write_page(const struct seeds *s, uint64_t seed,
                       const struct trial *trial, const char *folder)
{
    // The *focus* file says what matters in a run. FOCUS_SHOWN gives the page
    // the data that its script needs to offer faults.
    struct focus focus = {.count = 0};
    focus_add(&focus, FOCUS_SHOWN, slice_text(""));
    if (trial->verdict == VERDICT_PASS)
        focus_add(&focus, FOCUS_PASSED, slice_text(""));
    focus_save(&focus, folder);
    if (!add_states(s, seed, trial, folder))
        return false;
    if (s->searched && !write_offers(s, folder))
        return false;
    if (!seeds_describe(s, seed, trial, folder))
        return false;
    if (s->searched || trial->verdict == VERDICT_PASS)
        write_commands(s, seed, folder);
    kept_draw(s->program, folder, NULL, true);
    return true;
}

// Draws the last run, which was saved in `folder`, and prints its outcome.
// `trial` holds its verdict and message. Returns the exit status.
static int draw_page(struct seeds *s, uint64_t seed, const struct trial *trial,
                     const char *folder)
{
    char *page = xasprintf("%s/page.html", folder);
    bool drawn = write_page(s, seed, trial, folder) && access(page, F_OK) == 0;
    if (trial->message != NULL)
        printf("%.*s\n", (int)strcspn(trial->message, "\n"), trial->message);
    bool occurred = check_faults_occurred(s);
    if (drawn)
        printf("%sthe run %s: %s\n", occurred ? "" : "without that fault, ",
               trial->verdict == VERDICT_PASS ? "passes" : "fails", page);
    else
        fprintf(stderr, "cannot draw %s\n", page);
    free(page);
    if (!occurred)
        return STATUS_BAD_FAULTS;
    return drawn ? STATUS_DRAWN : STATUS_NOT_DRAWN;
}

// Runs s->test once, saves the run below the directory `base`, and draws it.
// Returns the exit status. The other fields of `s` are the settings of the run.
int seeds_show(struct seeds *s, const char *base)
{
    static struct plan_event faults[FAULTS_MAX];
    const char *text = setting("FAULTS");
    // Only tests of the page set SIM_NOTES_TO. That file gets a line for each
    // call of the runtime and, because of notes_frames, for each message.
    s->notes = setting("SIM_NOTES_TO");
    s->notes_frames = true;
    s->searched = s->test->faults > 0; // the test is a search scenario
    s->events = s->searched ? faults : NULL;
    if (text != NULL && !s->searched) {
        fprintf(stderr,
                "'%s' takes no FAULTS and cannot be steered: choose a search "
                "scenario (T=search lists them)\n",
                s->test->name);
        return STATUS_BAD_FAULTS;
    }
    if (text != NULL && !parse_faults(text, faults, &s->event_count))
        return STATUS_BAD_FAULTS;

    uint64_t seed = setting("SEED") != NULL ? setting_seed() : SEARCH_SEED;
    struct trial trial;
    char *folder = NULL;
    // To save time, this starts the second run, for the nodes' states, in
    // parallel with the first. It forks, and the rest of this function runs in
    // a child process.
    states_start_early(s, seed, base);
    seeds_run(s, seed, &trial, base, &folder);
    int status = STATUS_NOT_DRAWN;
    if (folder != NULL)
        status = draw_page(s, seed, &trial, folder);
    else
        fprintf(stderr,
                "cannot write to %s (permission denied, or disk full?)\n",
                base);
    kept_release(); // seeds_run has locked out other processes that save runs
    trial_release(&trial);
    free(folder);
    return status;
}
