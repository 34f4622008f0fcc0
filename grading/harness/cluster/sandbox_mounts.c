// sandbox_mounts.c - builds the file system that a sandboxed node sees.
//
// sandbox_entry.c calls sandbox_mount_system and sandbox_mount_program. They
// assemble a tree below NEW_ROOT, which then becomes the node's root directory:
//
//     /usr, /bin, /lib, ...   the system's, read-only
//     /dev                    only null, zero, full, random and urandom
//     /tmp, /proc             empty mount points, for sandbox_entry.c
//     the node's program      read-only, at its usual path
//
// Nodes must communicate only by messages. But two nodes that see the same
// inode could signal each other by locking it, even if it is read-only. So
// shared files are mounted through an overlay file system, which gives each
// sandbox its own inodes. If the system refuses that, they are bind-mounted.
//
// No function reports an error to its caller: must(ok, action, object) exits
// through sandbox_fail unless `ok` is true.
#include "grading/harness/cluster/sandbox_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/cluster/sandbox_entry.h"

// A read-only overlay needs two lower layers. This is the second, empty one.
#define EMPTY_LAYER NEW_ROOT "/mnt"
// A temporary mount point for the program's directory.
#define PROGRAM_OVERLAY NEW_ROOT "/.program"

[[noreturn]] void sandbox_fail(const char *action, const char *object)
{
    fprintf(stderr, "sandbox: cannot %s %s: %s\n", action, object,
            strerror(errno));
    _exit(SANDBOX_FAILED);
}

void sandbox_mkdir(const char *path)
{
    char *copy = xstrdup(path);
    // If a parent cannot be created, the last mkdir reports the error.
    for (char *slash = strchr(copy + 1, '/'); slash != NULL;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        mkdir(copy, 0755);
        *slash = '/';
    }
    must(mkdir(copy, 0755) == 0 || errno == EEXIST, "create", path);
    free(copy);
}

// Creates an empty file and its parent directories, unless they exist.
static void make_file(const char *path)
{
    char *directory = xstrdup(path);
    *strrchr(directory, '/') = '\0';
    sandbox_mkdir(directory);
    free(directory);
    must(mknod(path, S_IFREG | 0644, 0) == 0 || errno == EEXIST, "create",
         path);
}

void sandbox_mount_new(const char *type, const char *path, unsigned long flags,
                       const char *options)
{
    must(mount(type, path, type, MS_NOSUID | flags, options) == 0, "mount",
         path);
}

void sandbox_make_read_only(const char *path, unsigned long flags)
{
    flags |= MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID;
    must(mount(NULL, path, NULL, flags, NULL) == 0, "protect", path);
}

void sandbox_bind(const char *from, const char *to, enum access access)
{
    struct stat st;
    must(stat(from, &st) == 0, "find", from);
    if (S_ISDIR(st.st_mode))
        sandbox_mkdir(to);
    else
        make_file(to);
    must(mount(from, to, NULL, MS_BIND | MS_REC, NULL) == 0, "bind-mount",
         from);
    if (access == WRITABLE)
        return;
    struct statvfs fs; // a remount must keep the existing restrictions
    must(statvfs(to, &fs) == 0, "inspect", to);
    unsigned long flags = (fs.f_flag & ST_NODEV) != 0 ? MS_NODEV : 0;
    flags |= (fs.f_flag & ST_NOEXEC) != 0 ? MS_NOEXEC : 0;
    sandbox_make_read_only(to, flags);
}

// --- The system and the program ---------------------------------------------

// Mounts a directory as a read-only overlay. Returns false if the system
// refuses.
static bool mount_overlay(const char *from, const char *to)
{
    if (strpbrk(from, ":,\\") != NULL)
        return false; // these characters are special in mount options
    char *options = xasprintf("lowerdir=%s:%s", from, EMPTY_LAYER);
    sandbox_mkdir(to);
    bool is_mounted = mount("overlay", to, "overlay",
                            MS_RDONLY | MS_NOSUID | MS_NODEV, options) == 0;
    free(options);
    return is_mounted;
}

// Copies a file into the sandbox, if it can be read. An overlay works only for
// a directory, so this is how a single small file gets its own inode.
static void copy_file(const char *from, const char *to)
{
    char bytes[1 << 16];
    int in = open(from, O_RDONLY | O_CLOEXEC);
    if (in < 0)
        return; // the file is optional
    make_file(to);
    int out = open(to, O_WRONLY | O_CLOEXEC);
    ssize_t size = read(in, bytes, sizeof bytes);
    for (; size > 0; size = read(in, bytes, sizeof bytes))
        must(write(out, bytes, (size_t)size) == size, "copy", from);
    close(in);
    close(out);
}

// Mounts the directories with programs and libraries that this system has.
// Some, such as /bin, may be symbolic links into /usr, and stay links.
static void mount_system_directories(void)
{
    static const char *const names[] = {
        "/usr",   "/bin",   "/sbin",   "/lib",
        "/lib32", "/lib64", "/libx32", "/etc/alternatives"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char *to = xasprintf("%s%s", NEW_ROOT, names[i]);
        char target[256] = "";
        struct stat st;
        if (readlink(names[i], target, sizeof target - 1) > 0)
            must(symlink(target, to) == 0, "link", names[i]);
        else if (stat(names[i], &st) == 0 && !mount_overlay(names[i], to))
            sandbox_bind(names[i], to, READ_ONLY);
        free(to);
    }
}

// If a solution of the labs is installed below /usr, the grader hides it from
// the student's code. It mounts a *mask* over it: a device over a file, or a
// directory without any permissions over a directory. Returns whether this
// mount point is such a mask.
static bool is_mask(const char *path)
{
    struct stat st;
    return strncmp(path, "/usr/", strlen("/usr/")) == 0 &&
           stat(path, &st) == 0 &&
           (S_ISCHR(st.st_mode) || st.st_mode == S_IFDIR);
}

// An overlay of /usr ignores the mounts below /usr, and so would reveal the
// masked files. This mounts each mask in the table `mounts` again.
static void repeat_masks(FILE *mounts)
{
    for (struct mntent *m = getmntent(mounts); m != NULL;
         m = getmntent(mounts)) {
        if (!is_mask(m->mnt_dir))
            continue;
        char *to = xasprintf("%s%s", NEW_ROOT, m->mnt_dir);
        must(mount(m->mnt_dir, to, NULL, MS_BIND, NULL) == 0 || errno == ENOENT,
             "hide", m->mnt_dir);
        free(to);
    }
}

// Creates the harmless devices. Only root outside a user namespace may do that,
// so other users bind-mount the system's devices instead.
static void mount_devices(void)
{
    static const char *const names[] = {"/dev/null", "/dev/zero", "/dev/full",
                                        "/dev/random", "/dev/urandom"};
    sandbox_mkdir(NEW_ROOT "/dev");
    sandbox_mount_new("tmpfs", NEW_ROOT "/dev", 0, "mode=755,size=64k");
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char *to = xasprintf("%s%s", NEW_ROOT, names[i]);
        struct stat st;
        must(stat(names[i], &st) == 0, "find", names[i]);
        if (mknod(to, S_IFCHR, st.st_rdev) == 0)
            must(chmod(to, 0666) == 0, "chmod", to);
        else
            sandbox_bind(names[i], to, WRITABLE);
        free(to);
    }
}

void sandbox_mount_system(void)
{
    // NEW_ROOT is /proc, so this must be opened before the mount below hides
    // it.
    FILE *mounts = setmntent("/proc/self/mounts", "re");
    must(mounts != NULL, "read", "/proc/self/mounts");
    sandbox_mount_new("tmpfs", NEW_ROOT, MS_NODEV, "mode=755,size=4m");
    sandbox_mkdir(NEW_ROOT "/tmp");
    sandbox_mkdir(NEW_ROOT "/proc");
    sandbox_mkdir(EMPTY_LAYER);
    mount_system_directories();
    repeat_masks(mounts);
    endmntent(mounts);
    copy_file("/etc/ld.so.cache", NEW_ROOT "/etc/ld.so.cache");
    copy_file("/etc/localtime", NEW_ROOT "/etc/localtime");
    mount_devices();
}

// Only a directory can be an overlay, but the node must not see the program's
// neighbors. So the overlay is mounted at a temporary place, just long enough
// to bind-mount the one file.
void sandbox_mount_program(const char *path)
{
    struct stat st; // a symbolic link could expose any file of the harness
    must(lstat(path, &st) == 0 && S_ISREG(st.st_mode), "use", path);
    const char *name = strrchr(path, '/') + 1;
    char *directory = xasprintf("%.*s", (int)(name - path), path);
    char *to = xasprintf("%s%s", NEW_ROOT, path);
    if (mount_overlay(directory, PROGRAM_OVERLAY)) {
        char *from = xasprintf("%s/%s", PROGRAM_OVERLAY, name);
        sandbox_bind(from, to, READ_ONLY);
        free(from);
        must(umount2(PROGRAM_OVERLAY, MNT_DETACH) == 0, "unmount", directory);
    } else {
        sandbox_bind(path, to, READ_ONLY);
    }
    free(to);
    free(directory);
}
