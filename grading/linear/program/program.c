// program.c - the commands: check, explain, shrink, convert, gen.
#include "grading/linear/program/program.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/runtime/alloc.h"
#include "grading/linear/model.h"
#include "grading/linear/picture.h"

enum {
    PICTURE_HEAD_MAX = 32 * 1024, // bytes that hold a page's style and shapes
};

static const struct program linear;

int linear_complain(char *why)
{
    return program_complain(&linear, EXIT_USAGE, why);
}

// --- What was asked for ----------------------------------------------------

static char *bad_option(const char *name, const char *value, const char *known)
{
    return xasprintf("--%s is '%s': it must be one of %s", name, value, known);
}

static bool is_yes(const char *value)
{
    return value != NULL && strcmp(value, "yes") == 0;
}

// A shared object that says what an operation does. It stays loaded.
static char *load_model(const char *path, const struct linear_model **out)
{
    char *file = xasprintf("%s%s", strchr(path, '/') != NULL ? "" : "./", path);
    void *object = dlopen(file, RTLD_NOW | RTLD_LOCAL);
    free(file);
    if (object == NULL)
        return xasprintf("--model: %s", dlerror());
    *out = dlsym(object, "linear_model");
    if (*out == NULL)
        return xasprintf("--model: %s has no linear_model", path);
    if ((*out)->version != LINEAR_MODEL_1)
        return xasprintf("--model: %s was made for another version", path);
    return (*out)->step != NULL && (*out)->size > 0
               ? NULL
               : xasprintf("--model: %s has no size or no step", path);
}

char *judged_reading(const struct linear_arguments *a,
                     struct linear_reading *how)
{
    *how = (struct linear_reading){.init = a->init,
                                   .independent = is_yes(a->independent),
                                   .lenient = is_yes(a->lenient),
                                   .threads = (unsigned)a->threads};
    if (a->format != NULL) {
        int format = linear_format_named(a->format);
        if (format < 0)
            return bad_option("format", a->format,
                              "lines, porcupine, jepsen, edn, elle");
        how->format = (enum linear_format)format;
    }
    char *bad = a->model != NULL ? load_model(a->model, &how->model) : NULL;
    if (bad != NULL || a->nil_read == NULL)
        return bad;
    if (strcmp(a->nil_read, "absent") == 0)
        how->nil = LINEAR_NIL_ABSENT;
    else if (strcmp(a->nil_read, "unknown") == 0)
        how->nil = LINEAR_NIL_UNKNOWN;
    else
        return bad_option("nil-read", a->nil_read, "absent, unknown");
    return NULL;
}

char *judged_options(const struct linear_arguments *a, struct linear_options *o)
{
    static const char *const names[] = {"auto", "blocks", "frontier", "depth"};
    *o = (struct linear_options){.threads = (unsigned)a->threads,
                                 .max_ms = a->max_ms,
                                 .max_mem = a->max_mem << 20,
                                 .max_configs = a->max_configs};
    if (a->engine == NULL)
        return NULL;
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(names[i], a->engine) == 0) {
            o->engine = (enum linear_engine)i;
            return NULL;
        }
    return bad_option("engine", a->engine, "auto, blocks, frontier, depth");
}

// Reads a file. NULL, or what is wrong: also that it has no operations.
// judged_release in any case.
static char *load(const struct linear_arguments *a, const char *path,
                  struct judged *j)
{
    *j = (struct judged){.wrong = 0};
    linear_history_init(&j->h);
    char *bad = judged_reading(a, &j->how);
    if (bad == NULL)
        bad = judged_options(a, &j->options);
    if (bad == NULL)
        bad = linear_read_file(path, &j->how, &j->h);
    return bad != NULL ? bad : linear_loaded(path, j);
}

char *linear_loaded(const char *path, const struct judged *j)
{
    char *lines = judged_count(j->how.skipped, "line");
    if (j->how.skipped > 0)
        fprintf(stderr, "linear: %s: skipped %s that could not be understood\n",
                path, lines);
    free(lines);
    return j->h.count > 0 ? NULL : xasprintf("%s: no operations in it", path);
}

// What was printed may not have reached its file.
static int flushed(int status)
{
    if (fflush(stdout) == 0 && ferror(stdout) == 0)
        return status;
    return linear_complain(
        xasprintf("cannot write the output: %s", strerror(errno)));
}

// --- check, explain --------------------------------------------------------

static int tell_json(const char *path, struct judged *j)
{
    struct linear_explanation e = {};
    bool wrong = j->report.verdict != LINEAR_YES;
    if (wrong)
        judged_explain(j, &e);
    judged_print_json(stdout, path, j, &e);
    if (wrong)
        linear_explanation_release(&e);
    return judged_status(j);
}

static int check_file(const struct linear_arguments *a, const char *path)
{
    struct judged j;
    char *bad = load(a, path, &j);
    if (bad != NULL) {
        judged_release(&j);
        return linear_complain(bad);
    }
    judged_decide(&j);
    int status =
        is_yes(a->json) ? tell_json(path, &j) : judged_tell(stdout, path, &j);
    judged_release(&j);
    return status;
}

// Of several files the worst: unreadable, wrong, unknown.
static int worse(int a, int b)
{
    static const int rank[] = {0, 2, 3, 1};
    return rank[b] > rank[a] ? b : a;
}

static int command_check(const struct arguments *arguments)
{
    const struct linear_arguments *a =
        (const struct linear_arguments *)arguments;
    int status = 0;
    for (size_t i = 0; i < a->beside.file_count; i++)
        status = worse(status, check_file(a, a->beside.files[i]));
    return flushed(status);
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat of_a;
    struct stat of_b;
    return stat(a, &of_a) == 0 && stat(b, &of_b) == 0 &&
           of_a.st_dev == of_b.st_dev && of_a.st_ino == of_b.st_ino;
}

// Recognizes the pages that linear_picture_html of any release has written.
static bool is_picture(FILE *file)
{
    static const char doctype[] = "<!DOCTYPE html>";
    static const char shapes[] =
        "class=\"shapes\" aria-hidden=\"true\"><defs><marker id=\"arrow\"";
    char head[PICTURE_HEAD_MAX];
    head[fread(head, 1, sizeof head - 1, file)] = '\0';
    return strncmp(head, doctype, strlen(doctype)) == 0 &&
           strstr(head, shapes) != NULL;
}

// Returns NULL if writing to `html` loses at most an earlier picture, or else
// an error message (owned).
static char *check_html_path(const char *html, const char *history)
{
    if (is_same_file(html, history)) // it is mapped, and would be lost
        return xasprintf("%s: --html would overwrite the history", history);
    struct stat old;
    if (stat(html, &old) != 0 || !S_ISREG(old.st_mode) || old.st_size == 0)
        return NULL;
    FILE *file = fopen(html, "re");
    if (file == NULL)
        return xasprintf("%s: %s", html, strerror(errno));
    bool may_replace = is_picture(file);
    fclose(file);
    if (may_replace)
        return NULL;
    return xasprintf("%s: --html would overwrite a file that is not a picture "
                     "from linear; name another file, or remove this one",
                     html);
}

static char *write_html(const struct linear_arguments *a, const char *path,
                        const struct linear_history *h,
                        const struct linear_explanation *e)
{
    FILE *out = fopen(a->html, "we");
    if (out == NULL)
        return xasprintf("%s: %s", a->html, strerror(errno));
    linear_picture_html(out, path, h, e, 0);
    bool bad = ferror(out) != 0;
    return fclose(out) != 0 || bad
               ? xasprintf("%s: %s", a->html, strerror(errno))
               : NULL;
}

static char *explain(const struct linear_arguments *a, const char *path,
                     struct judged *j, int *status)
{
    judged_decide(j);
    *status = judged_print(stdout, path, j);
    bool wrong = j->report.verdict != LINEAR_YES;
    struct linear_explanation e;
    judged_explain(j, &e);
    if (wrong)
        judged_print_why(stdout, j, &e);
    if (j->report.verdict == LINEAR_NO_ORDER) {
        putchar('\n');
        linear_picture_text(stdout, &j->h, &e, (unsigned)a->width);
    }
    char *bad = NULL;
    if (a->html != NULL)
        bad = write_html(a, path, &j->h, wrong ? &e : NULL);
    linear_explanation_release(&e);
    return bad;
}

static int command_explain(const struct arguments *arguments)
{
    const struct linear_arguments *a =
        (const struct linear_arguments *)arguments;
    struct judged j;
    int status = 0;
    const char *path = a->beside.files[0];
    char *bad = load(a, path, &j);
    if (bad == NULL && a->html != NULL)
        bad = check_html_path(a->html, path);
    if (bad == NULL)
        bad = explain(a, path, &j, &status);
    judged_release(&j);
    return bad != NULL ? linear_complain(bad) : flushed(status);
}

// --- shrink, convert, gen --------------------------------------------------

static int command_shrink(const struct arguments *arguments)
{
    const struct linear_arguments *a =
        (const struct linear_arguments *)arguments;
    struct judged j;
    const char *path = a->beside.files[0];
    char *bad = load(a, path, &j);
    if (bad != NULL) {
        judged_release(&j);
        return linear_complain(bad);
    }
    judged_decide(&j);
    int status = judged_status(&j);
    if (j.report.verdict == LINEAR_NO_ORDER) {
        struct linear_explanation e;
        linear_explain(&j.h, &j.options, &j.report, &e);
        linear_write(stdout, &e.minimal);
        if (e.shortened)
            fprintf(stderr,
                    "linear: %s: values are shorter than clients saw them\n",
                    path);
        linear_explanation_release(&e);
    } else {
        fprintf(stderr, "linear: %s: there is nothing to shrink: %s\n", path,
                status == 0 ? "it is linearizable" : "its verdict is unknown");
    }
    judged_release(&j);
    return flushed(status);
}

static int command_convert(const struct arguments *arguments)
{
    const struct linear_arguments *a =
        (const struct linear_arguments *)arguments;
    struct judged j;
    int to = linear_format_named(a->to);
    if (to < 0)
        return linear_complain(
            bad_option("to", a->to, "lines, porcupine, jepsen, edn, elle"));
    char *bad = load(a, a->beside.files[0], &j);
    if (bad == NULL)
        bad = linear_convert_checked(stdout, a->beside.files[0], &j,
                                     (enum linear_format)to);
    judged_release(&j);
    return bad != NULL ? linear_complain(bad) : flushed(0);
}

static int command_watch(const struct arguments *arguments)
{
    const struct linear_arguments *a =
        (const struct linear_arguments *)arguments;
    return flushed(linear_watch(a, a->beside.files[0]));
}

static int command_gen(const struct arguments *arguments)
{
    const struct linear_arguments *a =
        (const struct linear_arguments *)arguments;
    char *bad =
        a->acts > 0 ? linear_gen_txns(a, stdout) : linear_gen(a, stdout);
    return bad != NULL ? linear_complain(bad) : flushed(0);
}

// --- The tables ------------------------------------------------------------

#define FIELD(name) offsetof(struct linear_arguments, name)

static const struct program_option options[] = {
    {"format", "NAME",
     "lines, porcupine, jepsen, edn or elle; otherwise it is recognized",
     FIELD(format), 0},
    {"init", "VALUE",
     "the value that keys begin with; nil: they are absent; unknown: any",
     FIELD(init), 0},
    {"model", "FILE.so", "a type of your own: see grading/linear/model.h",
     FIELD(model), 0},
    {"nil-read", "WHAT", "what a read of nil means: absent or unknown",
     FIELD(nil_read), 0},
    {"independent", "yes", "edn, elle: each value is [key value]",
     FIELD(independent), 0},
    {"linearizable-keys", "yes",
     "has no effect: real time always orders transactions", FIELD(ordered), 0},
    {"lenient", "yes",
     "lines, porcupine, jepsen: skip lines that are not understood",
     FIELD(lenient), 0},
    {"engine", "NAME", "auto, blocks, frontier or depth", FIELD(engine), 0},
    {"threads", "N",
     "threads that read the file and check keys; as many as speed it up",
     FIELD(threads), 64},
    {"max-ms", "N", "time limit of the search for one key; 60000",
     FIELD(max_ms), UINT32_MAX},
    {"max-mem", "MIB",
     "memory limit of the search for one key, and of watch; 1024",
     FIELD(max_mem), 1 << 20},
    {"max-configs", "N",
     "state limit before switching to depth-first search; 100000",
     FIELD(max_configs), UINT32_MAX},
    {"json", "yes", "the verdict of each file as one line of JSON", FIELD(json),
     0},
    {"window", "N",
     "about N lines are read before old ones are forgotten; 20000",
     FIELD(window), UINT32_MAX},
    {"html", "FILE",
     "also write a picture; of a linearizable history, an order that fits",
     FIELD(html), 0},
    {"width", "N", "columns of the picture in text; 80", FIELD(width), 500},
    {"to", "FORMAT", "lines, porcupine, jepsen, edn or elle", FIELD(to), 0},
    {"ops", "N", "operations; 1000", FIELD(ops), UINT32_MAX - 2},
    {"keys", "N", "keys; 1", FIELD(keys), 1 << 20},
    {"acts", "N", "generate transactions of N keys each", FIELD(acts), 128},
    {"clients", "N", "clients, one operation each at a time; 10",
     FIELD(clients), 100000},
    {"unknown", "PERCENT", "share of writes with an unknown outcome; 10",
     FIELD(unknown), 0},
    {"seed", "N", "random seed; 1", FIELD(seed), UINT64_MAX},
    {"mix", "LIST", "percents: get=50,put=20,append=30,cas=0", FIELD(mix), 0},
    {"plant", "KIND",
     "plants one violation: nowhere, stale, future, twice or fork; with --acts "
     "read-skew, write-skew, lost-update or stale",
     FIELD(plant), 0},
    {NULL, NULL, NULL, 0, 0},
};

#define READING " format init nil-read independent linearizable-keys lenient "
#define LIMITS " model engine threads max-ms max-mem max-configs "

static const struct program_command commands[] = {
    {"check", "Says whether histories are linearizable; if not, why.",
     READING LIMITS " json ", "", "FILE...", command_check},
    {"explain", "Says why a history is not linearizable, with a picture.",
     READING LIMITS " html width ", "", "FILE", command_explain},
    {"watch",
     "Checks a history while it is written, up to the first violation.",
     READING LIMITS " window ", "", "PIPE", command_watch},
    {"shrink", "Prints a small part of a history that is wrong by itself.",
     READING LIMITS, "", "FILE", command_shrink},
    {"convert",
     "Prints a history in another format, if that keeps its verdict.",
     READING " to ", " to ", "FILE", command_convert},
    {"gen", "Prints a random history, linearizable unless --plant.",
     " ops keys acts clients unknown seed mix plant ", "", NULL, command_gen},
    {NULL, NULL, NULL, NULL, NULL, NULL},
};

static void help(const struct program_command *command)
{
    if (command->run == command_check)
        printf(
            "\nYour own test can write each operation as a line of JSON:\n\n"
            "  {\"c\":\"c1\",\"op\":\"put\",\"k\":\"x\",\"v\":\"1\",\"t0\":100,"
            "\"t1\":250,\"r\":\"ok\"}\n\n"
            "c is the client, k the key, and t0 and t1 are the times of the "
            "call and the\nreturn. r is ok; fail if it certainly did not "
            "happen; maybe if that is unknown;\nor no if the service refused "
            "it. `linear gen` prints an example, and the\ncourse's page "
            "reference/linear.md has all formats and types.\n");
    if (command->run == command_watch)
        printf("\nPIPE is a named pipe, or - for a pipe on standard input. For "
               "a file, use\n`linear check`.\n");
    if (command->run != command_convert && command->run != command_gen)
        printf(
            "\nExit status: 0 linearizable, 1 not, 3 unknown (a limit was "
            "met, or lines were skipped),\n2 bad usage or input, also a file "
            "without operations, or no memory left.\n");
}

static const struct linear_arguments defaults = {.ops = 1000,
                                                 .keys = 1,
                                                 .clients = 10,
                                                 .unknown = "10",
                                                 .seed = 1,
                                                 .window = 20000,
                                                 .width = 80};

static const struct program linear = {
    .name = "linear",
    .about = "Judges, explains and makes histories: of registers, locks, sets, "
             "queues.",
    .options = options,
    .commands = commands,
    .size = sizeof(struct linear_arguments),
    .defaults = &defaults,
    .help = help,
};

int linear_program(int argc, char **argv)
{
    return program_main(&linear, argc, argv);
}
