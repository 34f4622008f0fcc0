// in_gdb.c - gives gdb one node; grading/harness/runner/gdb.c names it.
//
// UNIT_GDB names a node that is a process. The test starts it under gdb, in the
// user's terminal. Quitting gdb kills the node. Time limits are long under gdb,
// so the test would keep running without it. A thread therefore waits for gdb
// to exit and then ends the test program; run-tests cleans up.
//
// SIM_GDB names a simulated node, and the test program itself is under gdb.
// Each node then loads a file of its own, and only that node's file has
// symbols. With SIM_GDB_CHECK, the program exits once it has found the node.
#include <errno.h>
#include <link.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/stack.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/cluster/cluster_private.h"

static const struct member *chosen; // NULL: no node is debugged

void find_gdb_node(struct cluster *c)
{
    const char *name = setting(world_is_simulated() ? "SIM_GDB" : "UNIT_GDB");
    chosen = NULL;
    if (name == NULL)
        return;
    for (int i = 0; i < c->count; i++)
        if (strcmp(name, c->members[i].name) == 0)
            chosen = &c->members[i];
    if (chosen == NULL) {
        fprintf(stderr, "NODE=%s: no such node; this test has", name);
        for (int i = 0; i < c->count; i++)
            fprintf(stderr, " %s", c->members[i].name);
        fputc('\n', stderr);
        _exit(2);
    }
    if (setting("SIM_GDB_CHECK") != NULL)
        _exit(0);
}

// Several clerks may share one process, which has the name of the first.
static bool hosts_chosen(const struct member *home)
{
    return chosen != NULL && chosen->home == home->number;
}

// --- A simulated node --------------------------------------------------------

bool cluster_is_simulated_in_gdb(void)
{
    return chosen != NULL && world_is_simulated();
}

// The dynamic symbols, node_main among them, and the tables that refer to them.
static bool is_about_exports(const ElfW(Shdr) * section)
{
    ElfW(Word) type = section->sh_type;
    return type == SHT_DYNSYM || type == SHT_RELA || type == SHT_HASH ||
           type == SHT_GNU_HASH || type == SHT_GNU_versym;
}

// gdb finds symbols by the sections' headers, which the loader does not read.
static void hide_symbols(void *file)
{
    const ElfW(Ehdr) *head = file;
    ElfW(Shdr) *sections = (ElfW(Shdr) *)((char *)file + head->e_shoff);
    for (int i = 0; i < head->e_shnum; i++) {
        bool is_for_debuggers =
            (sections[i].sh_flags & SHF_ALLOC) == 0 && i != head->e_shstrndx;
        if (is_for_debuggers || is_about_exports(&sections[i]))
            sections[i] = (ElfW(Shdr)){.sh_type = SHT_NULL};
    }
}

static bool copy_code(const char *from, const char *to, bool has_symbols)
{
    struct stat about;
    FILE *in = stat(from, &about) == 0 ? fopen(from, "re") : NULL;
    if (in == NULL)
        return false;
    size_t size = (size_t)about.st_size;
    char *file = xcalloc(size + SELFMAG, 1);
    bool is_read = fread(file, 1, size, in) == size;
    fclose(in);
    // The file is an error message if the lab cannot be simulated.
    if (is_read && !has_symbols && memcmp(file, ELFMAG, SELFMAG) == 0)
        hide_symbols(file);
    FILE *out = is_read ? fopen(to, "we") : NULL;
    bool is_written = out != NULL && fwrite(file, 1, size, out) == size;
    free(file);
    return out != NULL && fclose(out) == 0 && is_written;
}

// The simulation loads DIR/sim/NAME.so for a program DIR/bin/NAME. DIR is named
// for the node, so that gdb's backtraces name the nodes without symbols.
int cluster_spawn_in_gdb(struct cluster *c, const struct member *home,
                         struct process_spec spec, struct process **out)
{
    const char *name = basename(spec.argv[0]);
    char *top = xasprintf("%s/%s.%u", c->folder, home->name, home->lives + 1);
    char *folder = xasprintf("%s/sim", top);
    char *original = stack_file(spec.argv[0]);
    char *copy = xasprintf("%s/%s.so", folder, name);
    char *program = xasprintf("%s/bin/%s", top, name);
    if (mkdir(top, 0755) != 0 || mkdir(folder, 0755) != 0 ||
        !copy_code(original, copy, hosts_chosen(home)))
        cluster_fail(c, "cannot copy %s to %s: %s", original, copy,
                     strerror(errno));
    const char *argv[ARGUMENTS_MAX] = {program};
    for (size_t i = 1; spec.argv[i] != NULL; i++)
        argv[i] = spec.argv[i];
    spec.argv = argv;
    int err = process_spawn(&spec, out);
    free(program);
    free(copy);
    free(original);
    free(folder);
    free(top);
    return err;
}

// --- A process ---------------------------------------------------------------

struct watch {
    const struct member *home;
    id_t gdb; // a copy: the test frees home->process while the thread runs
    struct thread *thread;
};

static struct watch watch;

bool is_in_gdb(const struct member *home)
{
    return hosts_chosen(home) && !world_is_simulated();
}

void leave_with_gdb(void)
{
    printf("gdb has exited, so the test was stopped\n");
    fflush(stdout);
    _exit(0);
}

// Does not reap gdb: the harness does, and may already have (ECHILD). A test
// whose node was killed by gdb can fail before gdb itself exits.
static void wait_for_gdb(void *arg)
{
    const struct watch *w = arg;
    siginfo_t info = {0};
    int err = -1;
    do
        err = waitid(P_PID, w->gdb, &info, WEXITED | WNOWAIT);
    while (err != 0 && errno == EINTR);
    bool ended = err == 0 || errno == ECHILD; // a closed terminal may kill gdb
    if (ended && !w->home->told)
        leave_with_gdb();
}

// SIGTERM would work, but gdb complains about it while the node is running.
void end_gdb(const struct member *home)
{
    kill((pid_t)process_id(home->process), SIGHUP);
}

int spawn_in_gdb(const struct member *home, struct process **out)
{
    // env searches PATH; process_spawn does not.
    const char *argv[ARGUMENTS_MAX + 5] = {"/usr/bin/env", "gdb", "-q",
                                           "--args"};
    for (size_t i = 0; home->argv[i] != NULL; i++)
        argv[i + 4] = home->argv[i];
    struct process_spec spec = {.argv = argv, .foreground = true};
    return process_spawn(&spec, out);
}

void unwatch_gdb(void)
{
    thread_join(watch.thread);
    watch.thread = NULL;
}

void watch_gdb(const struct member *home)
{
    watch = (struct watch){home, (id_t)process_id(home->process), NULL};
    if (thread_start("gdb", wait_for_gdb, &watch, &watch.thread) != ERR_OK)
        watch.thread = NULL;
}
