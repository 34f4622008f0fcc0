// watch.c - `linear watch`: checks a history that is still being written.
//
// A sliding window checks lines as they arrive, and can only show that the
// history passes (watch/window.h). Every other verdict comes from `check`,
// which reads everything written so far.
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/linear/key.h"
#include "grading/linear/program/program.h"
#include "grading/linear/watch/source.h"
#include "grading/linear/watch/window.h"

enum {
    PAUSE = 10, // between checks, wait this many times the last one's duration
    SETTLE_MS = 1000, // after a suspicion, wait this long for more input
    GROWTH = 4,       // the window grows by this factor after a false suspicion
    RESTARTS_MAX = 8, // after false suspicions
    MEMORY = 4,      // approximate bytes that a check needs per byte of history
    LARGE = 1 << 20, // bytes; larger allocations use mmap
    GOES_ON = -1,    // instead of an exit status: keep watching
};

struct watch {
    struct source source;
    struct window window;
    struct linear_reading how;
    struct linear_options options;
    unsigned restarts;
};

// Feeds the window until the history ends or the window has a finding.
static enum window_finding follow(struct watch *w)
{
    struct window *window = &w->window;
    enum window_finding finding = WINDOW_FINE;
    int64_t next_ms = 0;
    bool unchecked = false;
    while (finding == WINDOW_FINE && !w->source.ended) {
        bool more = source_read(&w->source, &window->text, window_room(window),
                                unchecked ? next_ms : INT64_MAX);
        if (window->text.size > w->source.size_max)
            return window_doubt(window, WINDOW_LOST,
                                "with this --window, the operations that must "
                                "be kept exceed --max-mem");
        unchecked = more && window_room(window) > 0;
        if (unchecked)
            continue;
        int64_t begin_ms = clock_now_ms();
        finding = window_check(window, w->source.ended);
        next_ms = clock_now_ms() + PAUSE * (clock_now_ms() - begin_ms);
    }
    return finding;
}

static int tell_unknown(const struct watch *w)
{
    int error = w->source.copy_error;
    char *doubt =
        xasprintf("%s; a check of the whole history would decide, but %s%s",
                  w->window.doubt,
                  error != 0 ? "it could not be copied to TMPDIR: "
                             : "it needs more than --max-mem",
                  error != 0 ? strerror(error) : "");
    judged_print_line(stdout, w->source.name, LINEAR_UNKNOWN, doubt,
                      &w->window.counts);
    free(doubt);
    return JUDGED_UNKNOWN;
}

// Starts over with settings that avoid the same false suspicion.
static void restart(struct watch *w, const struct judged *whole)
{
    struct linear_reading how = w->window.how;
    size_t lines = w->window.lines;
    bool is_ambiguous = whole->wrong > 0 && whole->doubt != NULL;
    how.keys = whole->how.keys;
    how.values = whole->how.values;
    how.nil = is_ambiguous ? LINEAR_NIL_UNKNOWN : w->how.nil;
    how.without_refusals = is_ambiguous;
    if (!is_ambiguous || w->window.how.without_refusals)
        lines *= GROWTH;
    window_release(&w->window);
    window_init(&w->window, how, w->options, lines);
    if (is_ambiguous)
        window_doubt(&w->window, WINDOW_FINE, whole->doubt);
    w->source.offset = 0;
}

// Runs `check` on the history so far; GOES_ON if later lines could change that.
static int check_whole(struct watch *w)
{
    struct judged j = {.how = w->how, .options = w->options};
    const char *name = w->source.name;
    int status = GOES_ON;
    j.how.growing = !w->source.ended;
    linear_history_init(&j.h);
    char *bad = linear_read_fd(w->source.file, name, &j.how, &j.h);
    if (bad == NULL)
        bad = linear_loaded(name, &j);
    if (bad == NULL)
        judged_decide(&j);
    if (bad != NULL)
        status = linear_complain(bad);
    else if (w->source.ended || judged_is_final(&j))
        status = judged_tell(stdout, name, &j);
    else
        restart(w, &j);
    judged_release(&j);
    return status;
}

// Returns an exit status, or GOES_ON.
static int watch_once(struct watch *w)
{
    struct source *s = &w->source;
    enum window_finding finding = follow(w);
    bool waits = finding == WINDOW_LOST || w->restarts == RESTARTS_MAX;
    source_skip(s, clock_now_ms() + SETTLE_MS);
    if (waits && !s->ended && source_is_whole(s)) {
        fprintf(stderr, "linear: %s: %s; waiting for the end of the history\n",
                s->name, w->window.doubt);
        source_skip(s, INT64_MAX);
    }
    if (s->error != NULL)
        return linear_complain(xstrdup(s->error));
    if (w->window.doubt != NULL)
        return source_is_whole(s) ? check_whole(w) : tell_unknown(w);
    judged_print_line(stdout, s->name, LINEAR_YES, NULL, &w->window.counts);
    return JUDGED_RIGHT;
}

int linear_watch(const struct linear_arguments *a, const char *path)
{
    struct watch w = {.restarts = 0};
    char *bad = judged_reading(a, &w.how);
    if (bad == NULL)
        bad = judged_options(a, &w.options);
    if (bad != NULL)
        return linear_complain(bad);
    // Each check frees large arrays, which would fragment the heap.
    mallopt(M_MMAP_THRESHOLD, LARGE);
    source_init(&w.source, path, key_options(&w.options).max_mem / MEMORY);
    window_init(&w.window, w.how, w.options, a->window);
    int status;
    while ((status = watch_once(&w)) == GOES_ON) // ends: after RESTARTS_MAX
        w.restarts++;
    window_release(&w.window);
    source_release(&w.source);
    return status;
}
