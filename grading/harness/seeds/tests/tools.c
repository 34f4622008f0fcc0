#include "grading/harness/seeds/tests/tools.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "common/runtime/alloc.h"
#include "common/runtime/process.h"
#include "grading/harness/check/setting.h"

enum {
    TRIES = 200,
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
    struct trial t;
    seeds_run(s, seed, &t, NULL, NULL);
    enum verdict verdict = t.verdict;
    trial_release(&t);
    return verdict;
}

uint64_t find_failure(struct seeds *s, struct trial *t)
{
    for (uint64_t seed = 1; seed <= TRIES; seed++) {
        seeds_run(s, seed, t, NULL, NULL);
        if (t->verdict != VERDICT_PASS)
            return seed;
        trial_release(t);
    }
    ck_abort_msg("no failure in %d seeds", TRIES);
}

void read_text(const char *path, char text[TEXT_MAX])
{
    FILE *in = fopen(path, "re");
    ck_assert_msg(in != NULL, "cannot open %s", path);
    size_t size = fread(text, 1, TEXT_MAX - 1, in);
    text[size] = '\0';
    fclose(in);
}

void assert_said(const char *text, const char *what)
{
    ck_assert_msg(strstr(text, what) != NULL, "'%s' is not in:\n%s", what,
                  text);
}

// build/debug/tests/grading-harness-seeds/seeds_test-sim -> build/debug, owned.
char *variant_folder(void)
{
    char *path = process_own_path();
    for (int i = 0; i < 3; i++)
        *strrchr(path, '/') = '\0';
    return path;
}

int shell(char text[TEXT_MAX], const char *command)
{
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

void compile_node_with(const char *name, const char *code, const char *options)
{
    static char text[TEXT_MAX];
    char *command =
        xasprintf("exec 2>&1; n=%s; o=$TMPDIR/$n; mkdir -p $TMPDIR/sim && "
                  "cat >$o.c <<'END'\n%s\nEND\n"
                  "cd \"%s\" && ${CC:-cc} -D_GNU_SOURCE -I. -fPIC "
                  "-fstack-clash-protection %s -c -o $o.o $o.c && "
                  "${CC:-cc} -shared -Wl,-Bsymbolic -o $TMPDIR/sim/$n.so $o.o "
                  "-Wl,--version-script=grading/harness/seeds/names "
                  "-Wl,@grading/harness/seeds/wrapped",
                  name, code, getenv("PWD"), options);
    ck_assert_msg(shell(text, command) == 0, "%s", text);
    free(command);
}

int deal(char text[TEXT_MAX], const char *program, const char *settings,
         const char *options)
{
    char *own = process_own_path();
    char *folder = variant_folder();
    char *command = xasprintf("env -u PART -u T -u UNIT_COMMAND VICTIMS=1 "
                              "%s \"%s\"/bin/%s %s \"%s\" 2>&1",
                              settings, folder, program, options, own);
    int status = shell(text, command);
    free(command);
    free(folder);
    free(own);
    return status;
}

int sim(char text[TEXT_MAX], const char *settings, const char *options)
{
    return deal(text, "sim", settings, options);
}

int victims_main(int argc, char **argv)
{
    if (seeds_wanted())
        return seeds_main(argv[0], "victims sim", victims, VICTIMS);
    return graded_main(argc, argv, "victims", victims, VICTIMS);
}
