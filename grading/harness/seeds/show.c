// show.c - draws one run, with the faults that the user has chosen.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/seeds/search.h"
#include "grading/harness/seeds/states.h"

enum {
    FAULTS_MAX = 32,
    VALUE_MAX = 10000000,
    LINE_BYTES = 256,
};

// Formats the fault as a line of a trace, without the comment.
static const char *fault_text(const struct plan_event *e, char line[LINE_BYTES])
{
    plan_event_print(line, LINE_BYTES, e);
    *strstr(line, "  --") = '\0';
    return line;
}

// Also rejects trailing text, which plan_event_parse ignores: it may be a typo.
static bool parse_fault(const char *text, struct plan_event *e)
{
    if (!plan_event_parse(text, e) || e->value < 0 || e->value > VALUE_MAX)
        return false;
    int end = 0;
    sscanf(text, "%*s %*s #%*[0-9] %n= %*[0-9] %n", &end, &end);
    return text[end] == '\0' || strncmp(text + end, "--", 2) == 0;
}

static bool parse_faults(const char *text, struct plan_event *all,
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
        if (!parse_fault(line, &all[(*count)++])) {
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

static bool all_occurred(const struct seeds *s)
{
    char line[LINE_BYTES];
    for (size_t i = 0; i < s->event_count; i++) {
        if (seeds_find_event(s->record, &s->events[i]) != NULL)
            continue;
        fprintf(stderr,
                "FAULTS: this run has no place for '%s'; the page lists the "
                "possible faults at each event\n",
                fault_text(&s->events[i], line));
        return false;
    }
    return true;
}

// For steer.js: a line for each fault that the run has, or could have had.
static void write_offers(const struct seeds *s, const char *folder)
{
    const struct sim_record *r = s->record;
    char *path = xasprintf("%s/log/.offers", folder);
    FILE *file = fopen(path, "we");
    free(path);
    if (file == NULL)
        return;
    char line[LINE_BYTES];
    for (size_t i = 0; i < s->event_count; i++)
        if (seeds_find_event(r, &s->events[i]) != NULL)
            fprintf(file, "chosen\t%s\n", fault_text(&s->events[i], line));
    for (size_t i = 0; i < r->offer_count && i < RECORD_OFFERS_MAX; i++)
        if (plan_rows[r->offers[i].kind].offer != NULL)
            fprintf(file, "%lld\t%s\n", (long long)r->offers[i].at_us,
                    fault_text(&r->offers[i], line));
    fclose(file);
}

static int draw(struct seeds *s, uint64_t seed, const struct trial *t,
                const char *folder)
{
    struct focus focus = {.count = 0};
    focus_add(&focus, FOCUS_SHOWN, slice_text(""));
    if (t->verdict == VERDICT_PASS)
        focus_add(&focus, FOCUS_PASSED, slice_text(""));
    focus_save(&focus, folder);
    if (t->verdict != VERDICT_TIMEOUT)
        states_add(s, seed, folder);
    if (s->searched)
        write_offers(s, folder);
    char *page = xasprintf("%s/page.html", folder);
    bool drawn = seeds_draw(s, seed, t, folder) && access(page, F_OK) == 0;
    if (t->message != NULL)
        printf("%.*s\n", (int)strcspn(t->message, "\n"), t->message);
    bool occurred = all_occurred(s);
    if (drawn)
        printf("%sthe run %s: %s\n", occurred ? "" : "without that fault, ",
               t->verdict == VERDICT_PASS ? "passes" : "fails", page);
    else
        fprintf(stderr, "cannot draw %s\n", page);
    free(page);
    return !occurred ? 2 : !drawn;
}

int seeds_show(struct seeds *s, const char *base)
{
    static struct plan_event faults[FAULTS_MAX];
    const char *text = setting("FAULTS");
    s->notes = setting("SIM_NOTES_TO"); // for tests of the page
    s->notes_frames = true;
    s->searched = s->test->faults > 0;
    s->events = s->searched ? faults : NULL;
    if (text != NULL && !s->searched) {
        fprintf(stderr,
                "'%s' takes no FAULTS and cannot be steered: choose a search "
                "scenario (T=search lists them)\n",
                s->test->name);
        return 2;
    }
    if (text != NULL && !parse_faults(text, faults, &s->event_count))
        return 2;
    uint64_t seed = setting("SEED") != NULL ? setting_seed() : SEARCH_SEED;
    struct trial t;
    char *folder = NULL;
    states_begin(s, seed, base);
    seeds_run(s, seed, &t, base, &folder);
    if (folder == NULL)
        fprintf(stderr,
                "cannot write to %s (permission denied, or disk full?)\n",
                base);
    int status = folder != NULL ? draw(s, seed, &t, folder) : 1;
    kept_release();
    trial_release(&t);
    free(folder);
    return status;
}
