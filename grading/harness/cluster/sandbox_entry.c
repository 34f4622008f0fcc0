// sandbox_entry.c - a node's process builds its sandbox here, before it
// executes the node's program.
//
// The node sees the system's programs and libraries, its own program, and its
// own entries in the test's directory (common/rpc/node.h): sockets, links,
// pages and disk, all at their usual paths. It sees no other node's files, no
// network and no other processes. Nodes can reach each other only through the
// sockets that the harness links for them.
#include "grading/harness/cluster/sandbox_entry.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/cluster/sandbox_mounts.h"

enum {
    PROCESSES = 512, // including threads
    FILES = 4096,    // open at a time
    CPU_S = 600,     // per process; longer than any test
    KEEPER_LOOK_MS = 2,
};
static const rlim_t file_bytes = 256 << 20;

// --- The test's directory --------------------------------------------------

struct view {
    const char *folder; // the test's directory, absolute
    const char *box;    // mounted over `folder` for the node
    uid_t user;         // 0: keep the current user
};

static void give(const struct view *v, const char *path)
{
    if (v->user != 0)
        must(chown(path, v->user, v->user) == 0, "chown", path);
}

static void show_part(const struct view *v, const char *part, const char *name,
                      enum access access)
{
    char *from = xasprintf("%s/%s", part, name);
    char *to = xasprintf("%s%s/%s/%s", ROOT, v->folder, part, name);
    give(v, from);
    show(from, to, access);
    free(to);
    free(from);
}

static void show_node(const struct view *v, const char *name)
{
    char *disk = xasprintf("disk/%s", name);
    make_folder(disk);
    free(disk);
    show_part(v, "sock", name, WRITABLE);
    show_part(v, "net", name, READ_ONLY);
    show_part(v, "ctl", name, READ_ONLY);
    show_part(v, "cnt", name, WRITABLE);
    show_part(v, "disk", name, WRITABLE);
}

// The node's working directory is also its HOME. It is writable, and no other
// node sees it.
static void show_folder(const struct view *v, const char *names, bool files)
{
    char *tmp = xasprintf("%s/tmp", v->box);
    char *to = xasprintf("%s%s", ROOT, v->folder);
    make_folder(tmp);
    give(v, v->box);
    give(v, tmp);
    show(v->box, to, WRITABLE);
    while (*names != '\0') {
        char *name = xasprintf("%.*s", (int)strcspn(names, ","), names);
        show_node(v, name);
        free(name);
        names += strcspn(names, ",");
        names += strspn(names, ",");
    }
    if (files) {
        must(chmod("files", 0777) == 0, "chmod", "files");
        char *shared = xasprintf("%s/files", to);
        show("files", shared, WRITABLE);
        free(shared);
    }
    free(to);
    free(tmp);
}

// --- Isolation --------------------------------------------------------------

static void protect(const char *path, unsigned long flags)
{
    flags |= MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID;
    must(mount(NULL, path, NULL, flags, NULL) == 0, "protect", path);
}

// Switches to the new root. The old one is unreachable afterward.
static void enter(const char *folder)
{
    must(chdir(ROOT) == 0, "enter", ROOT);
    must(syscall(SYS_pivot_root, ".", ".") == 0, "change", "the root");
    must(umount2(".", MNT_DETACH) == 0, "unmount", "the old root");
    protect("/", MS_NODEV);
    protect("/dev", MS_NOEXEC);
    must(chdir(folder) == 0, "enter", folder);
}

static void build(const char *program, struct view view, const char *names,
                  bool files)
{
    // sandbox.c has already created the pid namespace.
    must(unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC) == 0, "create",
         "namespaces");
    must(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0, "unshare",
         "the mounts");
    char *folder = getcwd(NULL, 0);
    must(folder != NULL, "find", "the test's directory");
    view.folder = folder;
    show_system();
    mount_new("tmpfs", ROOT "/tmp", MS_NODEV,
              "mode=1777,size=64m,nr_inodes=4k");
    mount_new("proc", ROOT "/proc", MS_NODEV, NULL);
    show_program(program); // which may be below /tmp
    show_folder(&view, names, files);
    enter(folder);
    free(folder);
}

// --- Rights and limits -----------------------------------------------------

static void write_text(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    must(fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text),
         "write", path);
    close(fd);
}

// Keeps the uid, but in a user namespace, where processes count separately.
static void become_own_user(void)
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

static void drop_rights(uid_t user)
{
    if (user == 0)
        become_own_user();
    for (unsigned long i = 0; prctl(PR_CAPBSET_DROP, i, 0, 0, 0) == 0; i++)
        continue; // ends: after the last capability
    if (user != 0)
        must(setgroups(0, NULL) == 0 && setresgid(user, user, user) == 0 &&
                 setresuid(user, user, user) == 0,
             "become", "the node's user");
    struct __user_cap_header_struct head = {.version =
                                                _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {{0}};
    must(syscall(SYS_capset, &head, none) == 0 &&
             prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0,
         "drop", "capabilities");
}

static void limit(__rlimit_resource_t what, rlim_t most)
{
    struct rlimit now;
    getrlimit(what, &now);
    now.rlim_max = now.rlim_max < most ? now.rlim_max : most;
    now.rlim_cur = now.rlim_cur < most ? now.rlim_cur : most;
    must(setrlimit(what, &now) == 0, "set", "limits");
}

// The grader already limits memory, for the test and all its nodes.
static void set_limits(void)
{
    limit(RLIMIT_NPROC, PROCESSES);
    limit(RLIMIT_NOFILE, FILES);
    limit(RLIMIT_FSIZE, file_bytes);
    limit(RLIMIT_CPU, CPU_S);
    limit(RLIMIT_CORE, 0);
}

// --- The node and the keeper ------------------------------------------------

// The node's environment reveals nothing about the test, not even the seed.
static char **clean_environment(void)
{
    static const char *const names[] = {
        "PATH",          "HOME",         "LC_ALL",
        "TMPDIR",        "LAB_LOG",      "ASAN_OPTIONS",
        "UBSAN_OPTIONS", "TSAN_OPTIONS", "LAB_TIME_SCALE"};
    const size_t count = sizeof names / sizeof *names;
    char **env = xcalloc(count + 2, sizeof *env);
    size_t used = 0;
    // A build for coverage would write its counts into the node's directory.
    env[used++] = xstrdup("LLVM_PROFILE_FILE=/dev/null");
    for (size_t i = 0; i < count; i++)
        if (getenv(names[i]) != NULL)
            env[used++] = xasprintf("%s=%s", names[i], getenv(names[i]));
    return env;
}

static int run_node(char **argv)
{
    uid_t user = (uid_t)strtoul(argv[2], NULL, 10);
    char **program = argv + INSIDE_ARGUMENTS;
    struct view view = {.box = argv[3], .user = user};
    build(program[0], view, argv[4], argv[5][0] != '\0');
    drop_rights(user);
    set_limits();
    umask(0); // other nodes connect to its socket as other users
    execve(program[0], program, clean_environment());
    fail("start", program[0]);
}

// Signals all other processes in the namespace, whatever their groups and
// sessions. The keeper's new name tells the harness that this is done.
static void signal_others(int signal, const char *name)
{
    kill(-1, signal);
    prctl(PR_SET_NAME, name);
}

// Waits up to `ms` for the namespace's other processes to exit.
static bool await_others(int ms)
{
    for (;; ms -= KEEPER_LOOK_MS) { // ends: at the timeout
        pid_t child = waitpid(-1, NULL, WNOHANG);
        if (child < 0)
            return errno == ECHILD;
        if (child > 0)
            continue;
        if (ms <= 0)
            return false;
        usleep(KEEPER_LOOK_MS * 1000);
    }
}

static int keep(int grace_ms)
{
    prctl(PR_SET_DUMPABLE, 0); // hides the keeper's environment from the node
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, INSIDE_PAUSE);
    sigaddset(&signals, INSIDE_RESUME);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    prctl(PR_SET_NAME, INSIDE_RESUMED); // from here on, no signal is lost
    int signal = 0;
    while (signal != SIGTERM) { // ends: when the node has ended
        sigwait(&signals, &signal);
        if (signal == INSIDE_PAUSE)
            signal_others(SIGSTOP, INSIDE_PAUSED);
        if (signal == INSIDE_RESUME)
            signal_others(SIGCONT, INSIDE_RESUMED);
        await_others(0); // reaps exited children
    }
    return await_others(grace_ms) ? 0 : INSIDE_LEFT;
}

bool inside_is_meant(int argc, char **argv)
{
    return (argc > INSIDE_ARGUMENTS && strcmp(argv[1], INSIDE_NODE) == 0) ||
           (argc == 3 && strcmp(argv[1], INSIDE_KEEPER) == 0);
}

int inside_main(int argc, char **argv)
{
    return argc == 3 ? keep(atoi(argv[2])) : run_node(argv);
}
