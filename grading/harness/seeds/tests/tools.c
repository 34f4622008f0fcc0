// tools.c - helpers for the tests of grading/harness/seeds.
//
// They run *victims*, the small sample tests of victims.h on which the harness
// is tested: directly in a child process, or through a command such as bin/sim.
// Other helpers run shell commands, and compile a node from a string of C code.
// Tests start at the top of the tree, and each has its own empty TMPDIR.
#include "grading/harness/seeds/tests/tools.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "common/runtime/alloc.h"
#include "common/runtime/process.h"
#include "grading/harness/check/setting.h"

enum {
    SEEDS_MAX = 200, // that find_failure tries
};

void victim_begin(struct seeds *s, enum victim victim)
{
    *s = (struct seeds){.program = "victims-sim",
                        .suite = "victims sim",
                        .test = &victims[victim],
                        .tmp = xstrdup(getenv("TMPDIR")),
                        .time_scale = setting_number("LAB_TIME_SCALE", 1),
                        .fork = true,
                        .record = sim_record_new()};
    sim_record_use(s->record);
}

void victim_end(struct seeds *s)
{
    sim_record_free(s->record);
    free(s->tmp);
}

enum verdict victim_run(struct seeds *s, uint64_t seed)
{
    struct trial trial;
    seeds_run(s, seed, &trial, NULL, NULL);
    enum verdict verdict = trial.verdict;
    trial_release(&trial);
    return verdict;
}

uint64_t find_failure(struct seeds *s, struct trial *trial)
{
    for (uint64_t seed = 1; seed <= SEEDS_MAX; seed++) {
        seeds_run(s, seed, trial, NULL, NULL);
        if (trial->verdict != VERDICT_PASS)
            return seed;
        trial_release(trial);
    }
    ck_abort_msg("no failure in %d seeds", SEEDS_MAX);
}

void read_text(const char *path, char text[TEXT_MAX])
{
    FILE *in = fopen(path, "re");
    ck_assert_msg(in != NULL, "cannot open %s", path);
    size_t size = fread(text, 1, TEXT_MAX - 1, in);
    text[size] = '\0';
    fclose(in);
}

void assert_said(const char *text, const char *part)
{
    ck_assert_msg(strstr(text, part) != NULL, "'%s' is not in:\n%s", part,
                  text);
}

const char *own_program(void)
{
    static char *path;
    if (path == NULL)
        path = process_own_path();
    return path;
}

// The program is BUILD/tests/grading-harness-seeds/NAME.
const char *build_folder(void)
{
    static char *path;
    if (path == NULL) {
        path = process_own_path();
        for (int i = 0; i < 3; i++)
            *strrchr(path, '/') = '\0';
    }
    return path;
}

int shellf(char text[TEXT_MAX], const char *format, ...)
{
    char command[TEXT_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(command, sizeof command, format, args);
    va_end(args);

    FILE *in = popen(command, "re");
    ck_assert_ptr_nonnull(in);
    size_t size = fread(text, 1, TEXT_MAX - 1, in);
    text[size] = '\0';
    int status = pclose(in);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

void compile_node(const char *name, const char *code)
{
    compile_node_with(name, code, "");
}

// The script writes the code to $o.c, compiles it, and links it. The linker's
// options are those of a lab's node in grading/make/rules.mk: `names` exports
// only node_main, and `wrapped` redirects the C library's functions to the
// simulator.
void compile_node_with(const char *name, const char *code, const char *options)
{
    static char text[TEXT_MAX];
    int status =
        shellf(text,
               "exec 2>&1; n=%s; o=$TMPDIR/$n; mkdir -p $TMPDIR/sim && "
               "cat >$o.c <<'END'\n%s\nEND\n"
               "cd \"%s\" && " COMPILER " -D_GNU_SOURCE -I. -fPIC "
               "-fstack-clash-protection %s -c -o $o.o $o.c && " COMPILER
               " -shared -Wl,-Bsymbolic -o $TMPDIR/sim/$n.so $o.o "
               "-Wl,--version-script=grading/harness/seeds/names "
               "-Wl,@grading/harness/seeds/wrapped",
               name, code, getenv("PWD"), options);
    ck_assert_msg(status == 0, "%s", text);
}

// The variables with which `make test` selected this test must not reach the
// tool. The tool starts this very program, in which VICTIMS=1 makes main() call
// victims_main.
int run_tool(char text[TEXT_MAX], const char *tool, const char *settings,
             const char *options)
{
    return shellf(text,
                  "env -u PART -u T -u UNIT_COMMAND VICTIMS=1 "
                  "%s \"%s\"/bin/%s %s \"%s\" 2>&1",
                  settings, build_folder(), tool, options, own_program());
}

int sim(char text[TEXT_MAX], const char *settings, const char *options)
{
    return run_tool(text, "sim", settings, options);
}

// bin/sim asks for seeds through the environment, which seeds_wanted detects.
// Otherwise the victims run as ordinary tests.
int victims_main(int argc, char **argv)
{
    if (seeds_wanted())
        return seeds_main(argv[0], "victims sim", victims, VICTIMS);
    return graded_main(argc, argv, "victims", victims, VICTIMS);
}
