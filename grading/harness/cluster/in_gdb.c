// in_gdb.c - runs one node of a test under gdb, for `make gdb NODE=s1`.
//
// runner/gdb.c passes the node's name in one of two environment variables, and
// nodes.c then starts nodes through this file. Each case has a section below.
//
//     SIM_GDB   The node is simulated, and the whole test program is under gdb.
//               Each node loads its own copy of the lab's code. Only the chosen
//               node's copy has symbols, so breakpoints stop no other node.
//     UNIT_GDB  The node is a process, which the test starts under gdb in the
//               user's terminal. Time limits are long under gdb, so a thread
//               ends the test program as soon as the user quits gdb.
//
// A `struct member` is a node of the test. Several nodes may share a process. A
// parameter `home` is the one that owns the process, and each member's field
// `home` holds the `number` of that owner.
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

static const struct member *chosen; // the node to debug, or NULL

// Finds the node that the user has named, or exits with status 2. The runner
// sets SIM_GDB_CHECK to validate the name before it starts gdb.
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

// Returns whether the chosen node is in the process of `home`.
static bool hosts_chosen(const struct member *home)
{
    return chosen != NULL && chosen->home == home->number;
}

// --- A simulated node --------------------------------------------------------

bool cluster_is_simulated_in_gdb(void)
{
    return chosen != NULL && world_is_simulated();
}

// Returns whether the section holds the dynamic symbols, such as node_main, or
// a table that refers to them.
static bool holds_exports(const ElfW(Shdr) * section)
{
    ElfW(Word) type = section->sh_type;
    return type == SHT_DYNSYM || type == SHT_RELA || type == SHT_HASH ||
           type == SHT_GNU_HASH || type == SHT_GNU_versym;
}

// Erases the section headers through which gdb finds the symbols of an ELF
// file. The file can still be loaded, since the loader does not read section
// headers.
static void hide_symbols(void *file)
{
    const ElfW(Ehdr) *header = file;
    ElfW(Shdr) *sections = (ElfW(Shdr) *)((char *)file + header->e_shoff);
    for (int i = 0; i < header->e_shnum; i++) {
        // A section without SHF_ALLOC is never loaded, and so serves only
        // tools. The table of section names (e_shstrndx) stays anyway, since
        // the remaining headers refer to it.
        bool is_for_debuggers =
            (sections[i].sh_flags & SHF_ALLOC) == 0 && i != header->e_shstrndx;
        if (is_for_debuggers || holds_exports(&sections[i]))
            sections[i] = (ElfW(Shdr)){.sh_type = SHT_NULL};
    }
}

// Copies a shared object, with or without its symbols. Returns false on an
// error.
static bool copy_code(const char *from, const char *to, bool has_symbols)
{
    struct stat status;
    FILE *in = stat(from, &status) == 0 ? fopen(from, "re") : NULL;
    if (in == NULL)
        return false;
    size_t size = (size_t)status.st_size;
    // The padding lets memcmp look for ELF's magic number even in a tiny file.
    char *file = xcalloc(size + SELFMAG, 1);
    bool is_read = fread(file, 1, size, in) == size;
    fclose(in);
    // If the lab cannot be simulated, the file holds an error message instead.
    if (is_read && !has_symbols && memcmp(file, ELFMAG, SELFMAG) == 0)
        hide_symbols(file);
    FILE *out = is_read ? fopen(to, "we") : NULL;
    bool is_written = out != NULL && fwrite(file, 1, size, out) == size;
    free(file);
    return out != NULL && fclose(out) == 0 && is_written;
}

// Starts a simulated node from its own copy of the code. When asked to start
// DIR/bin/NAME, the simulation loads DIR/sim/NAME.so; stack_file returns that
// path. So this function copies the file to a new DIR, and changes argv[0]:
//
//     original  build/debug/sim/NAME.so
//     copy      TEST_DIR/s1.2/sim/NAME.so
//     program   TEST_DIR/s1.2/bin/NAME       (need not exist)
//
// "s1.2" stands for the second start of s1 (`lives` counts the earlier ones).
// That way, gdb's backtraces identify even the nodes without symbols.
int cluster_spawn_in_gdb(struct cluster *c, const struct member *home,
                         struct process_spec spec, struct process **out)
{
    const char *name = basename(spec.argv[0]);
    char *root = xasprintf("%s/%s.%u", c->folder, home->name, home->lives + 1);
    char *sim_dir = xasprintf("%s/sim", root);
    char *original = stack_file(spec.argv[0]);
    char *copy = xasprintf("%s/%s.so", sim_dir, name);
    char *program = xasprintf("%s/bin/%s", root, name);
    if (mkdir(root, 0755) != 0 || mkdir(sim_dir, 0755) != 0 ||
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
    free(sim_dir);
    free(root);
    return err;
}

// --- A process ---------------------------------------------------------------
//
// If is_in_gdb, nodes.c starts the node with spawn_in_gdb and watch_gdb, and
// ends it with end_gdb. It calls unwatch_gdb before a restart and at the end.

// The thread that waits for gdb to exit. At most one node is under gdb.
static struct {
    const struct member *home;
    id_t gdb_pid; // a copy, since the test may free home->process meanwhile
    struct thread *thread;
} watch;

bool is_in_gdb(const struct member *home)
{
    return hosts_chosen(home) && !world_is_simulated();
}

// Ends the test program at once. The runner cleans up the other nodes.
void leave_with_gdb(void)
{
    printf("gdb has exited, so the test was stopped\n");
    fflush(stdout);
    _exit(0);
}

// Waits until gdb exits, and then ends the test unless the test itself has
// ended the node (`told`). Leaves it to nodes.c to reap gdb, which may already
// have happened (ECHILD).
static void wait_for_gdb(void *)
{
    siginfo_t info = {};
    int err = -1;
    do
        err = waitid(P_PID, watch.gdb_pid, &info, WEXITED | WNOWAIT);
    while (err != 0 && errno == EINTR);
    bool has_exited = err == 0 || errno == ECHILD;
    if (has_exited && !watch.home->told)
        leave_with_gdb();
}

// Ends gdb and its node. SIGTERM would work too, but gdb complains about it
// while the node is running.
void end_gdb(const struct member *home)
{
    kill((pid_t)process_id(home->process), SIGHUP);
}

// Starts the process of `home` under gdb, in the terminal's foreground.
int spawn_in_gdb(const struct member *home, struct process **out)
{
    enum { PREFIX = 4 }; // the arguments before the node's own
    // env searches PATH for gdb, which process_spawn does not.
    const char *argv[PREFIX + ARGUMENTS_MAX + 1] = {"/usr/bin/env", "gdb", "-q",
                                                    "--args"};
    for (size_t i = 0; home->argv[i] != NULL; i++)
        argv[PREFIX + i] = home->argv[i];
    struct process_spec spec = {.argv = argv, .foreground = true};
    return process_spawn(&spec, out);
}

// Joins the watching thread, if there is one. The node must have ended.
void unwatch_gdb(void)
{
    thread_join(watch.thread);
    watch.thread = NULL;
}

// Starts the watching thread. Call it after spawn_in_gdb.
void watch_gdb(const struct member *home)
{
    watch.home = home;
    watch.gdb_pid = (id_t)process_id(home->process);
    if (thread_start("gdb", wait_for_gdb, NULL, &watch.thread) != ERR_OK)
        watch.thread = NULL;
}
