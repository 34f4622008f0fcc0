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
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/cluster/sandbox_entry.h"

// A read-only overlay needs two lower layers: this one stays empty.
#define EMPTY ROOT "/mnt"
// A temporary mount point for the program's directory.
#define ASIDE ROOT "/.program"

_Noreturn void fail(const char *deed, const char *what)
{
    fprintf(stderr, "sandbox: cannot %s %s: %s\n", deed, what, strerror(errno));
    _exit(INSIDE_FAILED);
}

void make_folder(const char *path)
{
    char *copy = xstrdup(path);
    for (char *at = strchr(copy + 1, '/'); at != NULL;
         at = strchr(at + 1, '/')) {
        *at = '\0';
        mkdir(copy, 0755);
        *at = '/';
    }
    must(mkdir(copy, 0755) == 0 || errno == EEXIST, "create", path);
    free(copy);
}

static void make_file(const char *path)
{
    char *folder = xstrdup(path);
    *strrchr(folder, '/') = '\0';
    make_folder(folder);
    free(folder);
    must(mknod(path, S_IFREG | 0644, 0) == 0 || errno == EEXIST, "create",
         path);
}

void mount_new(const char *type, const char *path, unsigned long flags,
               const char *options)
{
    must(mount(type, path, type, MS_NOSUID | flags, options) == 0, "mount",
         path);
}

void show(const char *from, const char *to, enum access access)
{
    struct stat st;
    must(stat(from, &st) == 0, "find", from);
    if (S_ISDIR(st.st_mode))
        make_folder(to);
    else
        make_file(to);
    must(mount(from, to, NULL, MS_BIND | MS_REC, NULL) == 0, "bind-mount",
         from);
    if (access == WRITABLE)
        return;
    struct statvfs fs; // a remount must keep the existing restrictions
    must(statvfs(to, &fs) == 0, "inspect", to);
    unsigned long flags = MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID;
    flags |= (fs.f_flag & ST_NODEV) != 0 ? MS_NODEV : 0;
    flags |= (fs.f_flag & ST_NOEXEC) != 0 ? MS_NOEXEC : 0;
    must(mount(NULL, to, NULL, flags, NULL) == 0, "protect", to);
}

// --- Private inodes ---------------------------------------------------------

// Mounts a directory as an overlay. Returns false if the system refuses.
static bool overlay(const char *from, const char *to)
{
    if (strpbrk(from, ":,\\") != NULL)
        return false; // these characters are special in mount options
    char *options = xasprintf("lowerdir=%s:%s", from, EMPTY);
    make_folder(to);
    bool done = mount("overlay", to, "overlay",
                      MS_RDONLY | MS_NOSUID | MS_NODEV, options) == 0;
    free(options);
    return done;
}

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

static void show_folders(void)
{
    static const char *const names[] = {
        "/usr",   "/bin",   "/sbin",   "/lib",
        "/lib32", "/lib64", "/libx32", "/etc/alternatives"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char *to = xasprintf("%s%s", ROOT, names[i]);
        char target[256] = "";
        struct stat st;
        if (readlink(names[i], target, sizeof target - 1) > 0)
            must(symlink(target, to) == 0, "link", names[i]);
        else if (stat(names[i], &st) == 0 && !overlay(names[i], to))
            show(names[i], to, READ_ONLY);
        free(to);
    }
}

// The grader hides installed solutions by mounting a device or an inaccessible
// directory over them. An overlay exposes them, so repeat those mounts.
static void repeat_masks(FILE *mounts)
{
    for (struct mntent *m = getmntent(mounts); m != NULL;
         m = getmntent(mounts)) {
        struct stat st;
        if (strncmp(m->mnt_dir, "/usr/", strlen("/usr/")) != 0 ||
            stat(m->mnt_dir, &st) != 0 ||
            !(S_ISCHR(st.st_mode) || st.st_mode == S_IFDIR))
            continue;
        char *to = xasprintf("%s%s", ROOT, m->mnt_dir);
        must(mount(m->mnt_dir, to, NULL, MS_BIND, NULL) == 0 || errno == ENOENT,
             "hide", m->mnt_dir);
        free(to);
    }
}

// Creates devices if allowed (root, outside a user namespace); else binds them.
static void show_devices(void)
{
    static const char *const names[] = {"/dev/null", "/dev/zero", "/dev/full",
                                        "/dev/random", "/dev/urandom"};
    make_folder(ROOT "/dev");
    mount_new("tmpfs", ROOT "/dev", 0, "mode=755,size=64k");
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char *to = xasprintf("%s%s", ROOT, names[i]);
        struct stat st;
        must(stat(names[i], &st) == 0, "find", names[i]);
        if (mknod(to, S_IFCHR, st.st_rdev) == 0) {
            must(chmod(to, 0666) == 0, "chmod", to);
        } else {
            make_file(to);
            must(mount(names[i], to, NULL, MS_BIND, NULL) == 0, "bind-mount",
                 names[i]);
        }
        free(to);
    }
}

void show_system(void)
{
    FILE *mounts = setmntent("/proc/self/mounts", "re"); // ROOT will hide it
    must(mounts != NULL, "read", "/proc/self/mounts");
    mount_new("tmpfs", ROOT, MS_NODEV, "mode=755,size=4m");
    make_folder(ROOT "/tmp");
    make_folder(ROOT "/proc");
    make_folder(EMPTY);
    show_folders();
    repeat_masks(mounts);
    endmntent(mounts);
    copy_file("/etc/ld.so.cache", ROOT "/etc/ld.so.cache");
    copy_file("/etc/localtime", ROOT "/etc/localtime");
    show_devices();
}

void show_program(const char *path)
{
    struct stat st; // a symbolic link could expose any file of the harness
    must(lstat(path, &st) == 0 && S_ISREG(st.st_mode), "use", path);
    const char *name = strrchr(path, '/') + 1;
    char *folder = xasprintf("%.*s", (int)(name - path), path);
    char *to = xasprintf("%s%s", ROOT, path);
    if (overlay(folder, ASIDE)) {
        char *from = xasprintf("%s/%s", ASIDE, name);
        show(from, to, READ_ONLY);
        free(from);
        must(umount2(ASIDE, MNT_DETACH) == 0, "unmount", folder);
    } else {
        show(path, to, READ_ONLY);
    }
    free(to);
    free(folder);
}
