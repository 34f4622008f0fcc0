// sandbox_entry.c - builds a node's sandbox from the inside, and executes the
// node's program in it.
//
// sandbox.c starts the test program in a new pid namespace, with the arguments
// of sandbox_entry.h, and main passes them to sandbox_main. run_node then
// assembles a new root file system (sandbox_mounts.h), drops all privileges and
// sets limits.
//
// The node sees the system's programs and libraries, its own program, and its
// own entries in the test's directory (common/rpc/node.h), all at their usual
// paths. It sees no other node's files, no network, and no process outside of
// its pid namespace. So nodes can reach each other only through the sockets
// that the harness links for them. The one exception is the test's directory
// files/, which nodes share if their role allows it.
//
// Until enter_new_root, the working directory is the test's directory, and the
// new root is assembled below the path NEW_ROOT. The *box* is a new directory
// for this start of the process, which the node sees in the place of the test's
// directory. `must(ok, action, object)` ends the process with a message unless
// `ok` holds.
#include "grading/harness/cluster/sandbox_entry.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/cluster/sandbox_mounts.h"

enum {
    PROCESSES_MAX = 512, // including threads
    OPEN_FILES_MAX = 4096,
    FILE_BYTES_MAX = 256 << 20,
    CPU_MAX_S = 600, // for each process; longer than any test
};

// The sandbox to build, mostly from the command line.
struct sandbox {
    uid_t user;          // 0 keeps the current user
    const char *box;     // the directory that the node sees at `folder`
    char *names;         // of the nodes in this process, as in "c1,c2"
    bool shares_files;   // whether they may use the test's directory files/
    const char *program; // an absolute path
    const char *folder;  // the test's directory, as an absolute path
};

// --- The test's directory --------------------------------------------------

// Makes the node's user the owner of `path`.
static void give_to_user(const struct sandbox *sandbox, const char *path)
{
    if (sandbox->user != 0)
        must(chown(path, sandbox->user, sandbox->user) == 0, "chown", path);
}

// Mounts the entry `part`/`name` of the test's directory into the sandbox.
static void mount_entry(const struct sandbox *sandbox, const char *part,
                        const char *name, enum access access)
{
    char *from = xasprintf("%s/%s", part, name);
    char *to = xasprintf("%s%s/%s/%s", NEW_ROOT, sandbox->folder, part, name);
    give_to_user(sandbox, from);
    sandbox_bind(from, to, access);
    free(to);
    free(from);
}

// Mounts one node's socket (sock/), its links to other nodes (net/), its
// injected faults (ctl/), its counters (cnt/) and its disk. The node cannot
// change the links and the faults.
static void mount_node_entries(const struct sandbox *sandbox, const char *name)
{
    char *disk = xasprintf("disk/%s", name);
    sandbox_mkdir(disk);
    free(disk);
    mount_entry(sandbox, "sock", name, WRITABLE);
    mount_entry(sandbox, "net", name, READ_ONLY);
    mount_entry(sandbox, "ctl", name, READ_ONLY);
    mount_entry(sandbox, "cnt", name, WRITABLE);
    mount_entry(sandbox, "disk", name, WRITABLE);
}

// Mounts the box in the place of the test's directory, and the nodes' own
// entries inside it. The box is the working directory and HOME, and no other
// sandbox sees it.
static void mount_box(const struct sandbox *sandbox)
{
    char *tmp = xasprintf("%s/tmp", sandbox->box);
    char *to = xasprintf("%s%s", NEW_ROOT, sandbox->folder);
    sandbox_mkdir(tmp);
    give_to_user(sandbox, sandbox->box);
    give_to_user(sandbox, tmp);
    sandbox_bind(sandbox->box, to, WRITABLE);
    for (char *names = sandbox->names; names != NULL;)
        mount_node_entries(sandbox, strsep(&names, ","));
    if (sandbox->shares_files) {
        must(chmod("files", 0777) == 0, "chmod", "files");
        char *shared = xasprintf("%s/files", to);
        sandbox_bind("files", shared, WRITABLE);
        free(shared);
    }
    free(to);
    free(tmp);
}

// --- Isolation --------------------------------------------------------------

// Switches to the new root and changes to `folder` in it. The old root is
// unreachable afterward: pivot_root(".", ".") stacks it on top of the new one,
// from where umount2 removes it.
static void enter_new_root(const char *folder)
{
    must(chdir(NEW_ROOT) == 0, "enter", NEW_ROOT);
    must(syscall(SYS_pivot_root, ".", ".") == 0, "change", "the root");
    must(umount2(".", MNT_DETACH) == 0, "unmount", "the old root");
    sandbox_make_read_only("/", MS_NODEV);
    sandbox_make_read_only("/dev", MS_NOEXEC);
    must(chdir(folder) == 0, "enter", folder);
}

// Leaves the machine's network and file system, and enters the sandbox's own.
static void isolate(struct sandbox sandbox)
{
    // sandbox.c has already created the pid namespace.
    must(unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC) == 0, "create",
         "namespaces");
    must(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0, "unshare",
         "the mounts");
    char *folder = getcwd(NULL, 0);
    must(folder != NULL, "find", "the test's directory");
    sandbox.folder = folder;
    sandbox_mount_system();
    sandbox_mount_new("tmpfs", NEW_ROOT "/tmp", MS_NODEV,
                      "mode=1777,size=64m,nr_inodes=4k");
    sandbox_mount_new("proc", NEW_ROOT "/proc", MS_NODEV, NULL);
    sandbox_mount_program(sandbox.program); // after /tmp, which may contain it
    mount_box(&sandbox);
    enter_new_root(folder);
    free(folder);
}

// --- Privileges and limits -------------------------------------------------

static void write_text(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    must(fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text),
         "write", path);
    close(fd);
}

// Keeps the user ID, but moves to a new user namespace. There the limit on
// processes counts only this node's.
static void enter_user_namespace(void)
{
    char users[64];
    char groups[64];
    snprintf(users, sizeof users, "%u %u 1", getuid(), getuid());
    snprintf(groups, sizeof groups, "%u %u 1", getgid(), getgid());
    must(unshare(CLONE_NEWUSER) == 0, "create", "a user namespace");
    write_text("/proc/self/setgroups", "deny");
    write_text("/proc/self/uid_map", users);
    write_text("/proc/self/gid_map", groups);
}

// Switches to the node's user and drops all capabilities, so that no program
// that the node executes can regain them.
static void drop_privileges(uid_t user)
{
    if (user == 0)
        enter_user_namespace();
    for (unsigned long i = 0; prctl(PR_CAPBSET_DROP, i, 0, 0, 0) == 0; i++)
        continue; // ends: after the last capability
    if (user != 0)
        must(setgroups(0, NULL) == 0 && setresgid(user, user, user) == 0 &&
                 setresuid(user, user, user) == 0,
             "become", "the node's user");
    struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {};
    must(syscall(SYS_capset, &header, none) == 0 &&
             prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0,
         "drop", "capabilities");
}

// Lowers the soft and the hard limit of a resource to `most`, where they are
// higher.
static void lower_limit(__rlimit_resource_t resource, rlim_t most)
{
    struct rlimit limit;
    getrlimit(resource, &limit);
    limit.rlim_max = limit.rlim_max < most ? limit.rlim_max : most;
    limit.rlim_cur = limit.rlim_cur < most ? limit.rlim_cur : most;
    must(setrlimit(resource, &limit) == 0, "set", "limits");
}

// Memory is not limited here, since the grader limits it for the test and all
// its nodes together.
static void set_limits(void)
{
    lower_limit(RLIMIT_NPROC, PROCESSES_MAX);
    lower_limit(RLIMIT_NOFILE, OPEN_FILES_MAX);
    lower_limit(RLIMIT_FSIZE, FILE_BYTES_MAX);
    lower_limit(RLIMIT_CPU, CPU_MAX_S);
    lower_limit(RLIMIT_CORE, 0);
}

// --- Starting the node -----------------------------------------------------

// Returns the node's environment, which reveals nothing about the test, not
// even the seed.
static char **clean_environment(void)
{
    static const char *const names[] = {
        "PATH",          "HOME",         "LC_ALL",
        "TMPDIR",        "LAB_LOG",      "ASAN_OPTIONS",
        "UBSAN_OPTIONS", "TSAN_OPTIONS", "LAB_TIME_SCALE"};
    const size_t count = sizeof names / sizeof *names;
    char **env = xcalloc(count + 1, sizeof *env);
    size_t used = 0;
    for (size_t i = 0; i < count; i++)
        if (getenv(names[i]) != NULL)
            env[used++] = xasprintf("%s=%s", names[i], getenv(names[i]));
    return env;
}

// Builds the sandbox and executes the node's program. Never returns. `argv` is
//
//     TEST-PROGRAM --sandbox-node USER BOX NAMES FILES PROGRAM ARGUMENTS...
static int run_node(char **argv)
{
    char **command = argv + SANDBOX_ARGUMENTS;
    struct sandbox sandbox = {.user = (uid_t)strtoul(argv[2], NULL, 10),
                              .box = argv[3],
                              .names = argv[4],
                              .shares_files = argv[5][0] != '\0',
                              .program = command[0]};
    isolate(sandbox);
    drop_privileges(sandbox.user);
    set_limits();
    umask(0); // other nodes connect to its socket as other users
    execve(command[0], command, clean_environment());
    sandbox_fail("start", command[0]);
}

bool sandbox_is_invoked(int argc, char **argv)
{
    return (argc > SANDBOX_ARGUMENTS && strcmp(argv[1], SANDBOX_NODE) == 0) ||
           (argc == 3 && strcmp(argv[1], SANDBOX_KEEPER) == 0);
}

// Three arguments mean "TEST-PROGRAM --sandbox-keeper GRACE-MS". That runs the
// *keeper*, the namespace's first process, which pauses and ends the others.
int sandbox_main(int argc, char **argv)
{
    return argc == 3 ? sandbox_run_keeper(atoi(argv[2])) : run_node(argv);
}
