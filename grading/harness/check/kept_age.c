// kept_age.c - tells whether a saved failure is still up to date.
//
// The files of a failed test are kept in a directory (kept.h), and commands
// such as `make trace` show them later. They warn the student if the code has
// changed or the test has passed since. For that, these files in the directory
// are used:
//
//     failure  the report, which block.c writes; its first line is the title
//     begun    when run-tests started, in nanoseconds since the epoch
//     origin   "SEED PASSES PROGRAM", where PASSES is 0 or 1
//     passed   the seed with which the test has passed in a later run
//
// run-tests is the program that starts the test programs, once the build is
// done. A source file that has changed since `begun` was therefore not tested.
// PASSES is 1 if the user had a passing run saved.
//
// These files are only advice, so errors in writing them are ignored.
#include "grading/harness/check/kept_age.h"

#include <fts.h>
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/setting.h"

enum {
    NS_PER_S = 1000000000,
    FILES_LISTED = 3, // further changed files are only counted
};

static int64_t ns_of(struct timespec when)
{
    return (int64_t)when.tv_sec * NS_PER_S + when.tv_nsec;
}

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return ns_of(now);
}

// The test programs inherit UNIT_BEGUN from run-tests.
void kept_age_begin_run(void)
{
    char *text = xasprintf("%" PRId64, now_ns());
    setenv("UNIT_BEGUN", text, 1);
    free(text);
}

// Returns when run-tests started. A test program that was started by hand has
// no such time, and uses the present.
static int64_t this_run_ns(void)
{
    const char *text = setting("UNIT_BEGUN");
    return text != NULL ? strtoll(text, NULL, 10) : now_ns();
}

// --- The files in the directory ---------------------------------------------

FILE *kept_open(const char *directory, const char *name, const char *mode)
{
    char *path = xasprintf("%s/%s", directory, name);
    FILE *file = fopen(path, mode);
    free(path);
    return file;
}

// Replaces the file's content by `text`, and frees `text`.
static void write_file(const char *directory, const char *name, char *text)
{
    FILE *file = kept_open(directory, name, "we");
    if (file != NULL) {
        fputs(text, file);
        fclose(file);
    }
    free(text);
}

// Reads the file's first line, without its newline. Returns false if the file
// is missing or empty.
static bool read_line(const char *directory, const char *name,
                      char line[KEPT_TITLE_MAX])
{
    FILE *file = kept_open(directory, name, "re");
    if (file == NULL)
        return false;
    bool has_line = fgets(line, KEPT_TITLE_MAX, file) != NULL;
    fclose(file);
    if (has_line)
        line[strcspn(line, "\n")] = '\0';
    return has_line;
}

// Returns when the report was written, or 0 if the directory has none.
static int64_t failure_saved_ns(const char *directory)
{
    char *path = xasprintf("%s/failure", directory);
    struct stat failure;
    bool exists = stat(path, &failure) == 0;
    free(path);
    return exists ? ns_of(failure.st_mtim) : 0;
}

// Returns when the saved run began. Earlier releases did not record that, so
// the time of the report stands in for it.
static int64_t saved_run_ns(const char *directory)
{
    char line[KEPT_TITLE_MAX];
    return read_line(directory, "begun", line) ? strtoll(line, NULL, 10)
                                               : failure_saved_ns(directory);
}

void kept_age_note_run(const char *directory, const char *program,
                       uint64_t seed, bool passes)
{
    write_file(directory, "begun", xasprintf("%" PRId64 "\n", this_run_ns()));
    write_file(directory, "origin",
               xasprintf("%" PRIu64 " %d %s\n", seed, passes, program));
}

bool kept_origin_read(const char *directory, struct kept_origin *origin)
{
    *origin = (struct kept_origin){};
    FILE *file = kept_open(directory, "origin", "re");
    if (file == NULL)
        return false;
    int passes = 0;
    bool is_read =
        fscanf(file, "%" SCNu64 " %d ", &origin->seed, &passes) == 2 &&
        fgets(origin->program, sizeof origin->program, file) != NULL;
    fclose(file);
    origin->passes = passes != 0;
    origin->program[strcspn(origin->program, "\n")] = '\0';
    return is_read;
}

// One start of run-tests may repeat a test with several seeds. If one seed
// fails and another passes, nothing was fixed, so only a later start counts.
void kept_age_note_pass(const char *directory, uint64_t seed)
{
    int64_t began_ns = saved_run_ns(directory);
    if (began_ns != 0 && began_ns < this_run_ns())
        write_file(directory, "passed", xasprintf("%" PRIu64 "\n", seed));
}

// --- Changes since the failure ----------------------------------------------

// Hidden files, such as the lock files of editors, do not count as sources.
static bool is_source(const FTSENT *entry)
{
    const char *dot = strrchr(entry->fts_name, '.');
    return entry->fts_info == FTS_F && entry->fts_name[0] != '.' &&
           dot != NULL &&
           (strcmp(dot, ".c") == 0 || strcmp(dot, ".h") == 0 ||
            strcmp(dot, ".proto") == 0);
}

static int compare_names(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

// Returns how many sources in the labs and in common/ were modified after
// `since_ns`. Unless `out` is NULL, also prints a warning with the first few.
static size_t print_changed(FILE *out, int64_t since_ns)
{
    glob_t roots = {};
    FTS *walk = glob("{lab*-*,common}", GLOB_BRACE, NULL, &roots) == 0
                    ? fts_open(roots.gl_pathv, FTS_PHYSICAL | FTS_NOCHDIR,
                               compare_names)
                    : NULL;
    size_t count = 0;
    const FTSENT *entry = NULL;
    while (walk != NULL && (entry = fts_read(walk)) != NULL) {
        if (!is_source(entry) || ns_of(entry->fts_statp->st_mtim) <= since_ns)
            continue;
        count++;
        if (count == 1 && out != NULL)
            fputs("it is a run of OLD CODE; changed since:\n", out);
        if (count <= FILES_LISTED && out != NULL)
            fprintf(out, "    %s\n", entry->fts_path);
    }
    if (walk != NULL)
        fts_close(walk);
    globfree(&roots);
    return count;
}

bool kept_age_is_current(const char *directory, const char *program)
{
    struct stat built;
    return stat(program, &built) == 0 &&
           ns_of(built.st_mtim) <= failure_saved_ns(directory) &&
           print_changed(NULL, saved_run_ns(directory)) == 0;
}

// Prints a line with the title, the time and the seed of the saved run.
static void print_origin(FILE *out, const char *directory)
{
    char title[KEPT_TITLE_MAX] = "";
    read_line(directory, "failure", title);
    time_t seconds = (time_t)(failure_saved_ns(directory) / NS_PER_S);
    struct tm local;
    char when[32] = "";
    if (localtime_r(&seconds, &local) != NULL)
        strftime(when, sizeof when, "%F %T", &local);
    struct kept_origin origin;
    bool has_origin = kept_origin_read(directory, &origin);
    fprintf(out, "the saved %s of '%s', from %s",
            origin.passes ? "passing run" : "failure", title, when);
    if (has_origin)
        fprintf(out, ", with SEED=%" PRIu64, origin.seed);
    fputc('\n', out);
}

void kept_age_print(FILE *out, const char *directory)
{
    print_origin(out, directory);
    size_t changed = print_changed(out, saved_run_ns(directory));
    if (changed == 0)
        fputs("no source file has changed since\n", out);
    if (changed > FILES_LISTED)
        fprintf(out, "    and %zu more\n", changed - FILES_LISTED);
    char seed[KEPT_TITLE_MAX];
    if (read_line(directory, "passed", seed))
        fprintf(out,
                "the test has PASSED since, with SEED=%s; `make show` draws a "
                "simulated run\n",
                seed);
}
