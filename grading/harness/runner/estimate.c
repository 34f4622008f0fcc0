#include "grading/harness/runner/estimate.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "common/runtime/alloc.h"

enum {
    MINUTE_S = 60,
    SCALES_MAX = 4, // time scales remembered per test
};

// A test's durations in earlier runs.
struct past {
    char *title; // owned
    double scales[SCALES_MAX];
    double seconds[SCALES_MAX]; // of one repetition
    size_t count;
    UT_hash_handle hh;
};

// The time scale without the machine factor, which varies between runs.
static double scale_of(const struct run *run)
{
    return run->time_scale / run->machine_factor;
}

static bool is_same(double a, double b)
{
    return fabs(a - b) < 0.01 * b;
}

// --- The file ----------------------------------------------------------------

static struct past *find(struct past **all, const char *title)
{
    struct past *p = NULL;
    HASH_FIND_STR(*all, title, p);
    if (p != NULL)
        return p;
    p = xcalloc(1, sizeof *p);
    p->title = xstrdup(title);
    HASH_ADD_KEYPTR(hh, *all, p->title, strlen(p->title), p);
    return p;
}

// Keeps the latest duration for each scale. When full, drops the oldest scale.
static void add(struct past *p, double scale, double seconds)
{
    size_t i = 0;
    while (i < p->count && !is_same(p->scales[i], scale))
        i++;
    if (i == SCALES_MAX) {
        memmove(p->scales, p->scales + 1, --i * sizeof p->scales[0]);
        memmove(p->seconds, p->seconds + 1, i * sizeof p->seconds[0]);
    } else if (i == p->count) {
        p->count++;
    }
    p->scales[i] = scale;
    p->seconds[i] = seconds;
}

static struct past *read_past(const char *path)
{
    struct past *all = NULL;
    FILE *in = fopen(path, "re");
    char *line = NULL;
    size_t room = 0;
    while (in != NULL && getline(&line, &room, in) > 0) {
        double scale = 0;
        double seconds = 0;
        int size = 0;
        line[strcspn(line, "\n")] = '\0';
        if (sscanf(line, "%lf %lf %n", &scale, &seconds, &size) == 2 &&
            scale > 0 && seconds >= 0 && line[size] != '\0')
            add(find(&all, line + size), scale, seconds);
    }
    free(line);
    if (in != NULL)
        fclose(in);
    return all;
}

static void free_past(struct past *all)
{
    struct past *p = all;
    HASH_CLEAR(hh, all); // frees the table but keeps the entries linked
    while (p != NULL) {
        struct past *next = p->hh.next;
        free(p->title);
        free(p);
        p = next;
    }
}

static char *title_of(const struct test *test)
{
    return xasprintf("%s: %s", test->about.suite, test->about.name);
}

// --- Before a run -----------------------------------------------------------

// Expected seconds per repetition at `scale`; negative if the test never ran.
static double expected_s(const struct past *p, double scale)
{
    if (p->count == 0)
        return -1;
    for (size_t i = 0; i < p->count; i++)
        if (is_same(p->scales[i], scale))
            return p->seconds[i];
    return p->seconds[0] * scale / p->scales[0];
}

static void print(size_t known, size_t all, int minutes)
{
    printf("%zu test%s: about %d min", all, all > 1 ? "s" : "", minutes);
    if (known < all)
        printf(" for the %zu that have run here before", known);
    printf("\n");
    fflush(stdout);
}

void estimate_make(struct run *run, const char *path)
{
    struct past *past = read_past(path);
    double beside = 0; // seconds of the tests that run in parallel
    double longest = 0;
    double alone = 0;
    size_t known = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct listing *about = &run->tests[i]->about;
        char *title = title_of(run->tests[i]);
        double seconds = expected_s(find(&past, title), scale_of(run));
        free(title);
        if (seconds < 0)
            continue;
        run->tests[i]->expected_s = seconds;
        known++;
        longest = fmax(longest, seconds);
        *(about->alone ? &alone : &beside) += seconds * about->repetitions;
    }
    double all_s = alone + fmax(longest, beside / run->parallel);
    if (all_s >= MINUTE_S)
        run->estimate_min = (int)ceil(all_s / MINUTE_S);
    if (run->estimate_min > 0 && !run->holds_failures)
        print(known, run->test_count, run->estimate_min);
    free_past(past);
}

// --- After a run ------------------------------------------------------------

void estimate_keep(const struct run *run, const char *path)
{
    struct past *past = read_past(path);
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        if (test->ended == 0 || test->to_do != NULL || test->found_in != NULL)
            continue;
        char *title = title_of(test);
        add(find(&past, title), scale_of(run),
            (double)test->took_ms / 1e3 / test->ended);
        free(title);
    }
    char *draft = xasprintf("%s.draft", path);
    FILE *out = fopen(draft, "we");
    for (struct past *p = past; p != NULL && out != NULL; p = p->hh.next)
        for (size_t i = 0; i < p->count; i++)
            fprintf(out, "%g %.3f %s\n", p->scales[i], p->seconds[i], p->title);
    if (out != NULL && fclose(out) == 0)
        rename(draft, path);
    free(draft);
    free_past(past);
}
