#include "grading/harness/check/kept.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <glob.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/folder.h"
#include "grading/harness/check/renamed.h"

enum {
    KEPT_MAX = 64 << 20, // bytes of a test's files
    SLUG_MAX = 80,
    COPY_BYTES = 1 << 16,
    TURN_LOOKS = 200, // whether another process still keeps a failure
    TURN_LOOK_NS = 50000000,
};

// "it's safe to go on" becomes "it-s-safe-to-go-on".
static void make_slug(const char *text, char slug[SLUG_MAX])
{
    size_t size = 0;
    for (; *text != '\0' && size < SLUG_MAX - 1; text++) {
        unsigned char c = (unsigned char)*text;
        if (isalnum(c))
            slug[size++] = (char)tolower(c);
        else if (size > 0 && slug[size - 1] != '-')
            slug[size++] = '-';
    }
    while (size > 0 && slug[size - 1] == '-')
        size--;
    slug[size] = '\0';
}

// Makes the folder and those above it; those that are there are fine.
static bool make_folders(char *path)
{
    for (char *p = path + 1; *p != '\0'; p++) {
        if (*p != '/')
            continue;
        *p = '\0';
        mkdir(path, 0755);
        *p = '/';
    }
    return mkdir(path, 0755) == 0;
}

static bool is_zero(const char *bytes, size_t size)
{
    return size == 0 ||
           (bytes[0] == 0 && memcmp(bytes, bytes + 1, size - 1) == 0);
}

// Holes stay holes: most of a ring of counters and traces is one.
static off_t write_part(int out, const char *bytes, size_t size)
{
    if (is_zero(bytes, size))
        return lseek(out, (off_t)size, SEEK_CUR) < 0 ? -1 : 0;
    return write(out, bytes, size) == (ssize_t)size ? (off_t)size : -1;
}

// The bytes that were written; -1: not all could be.
off_t kept_copy_file(const char *from, const char *to)
{
    int in = open(from, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (in < 0)
        return 0;
    off_t total = 0;
    bool is_full = false;
    int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    char *bytes = xmalloc(COPY_BYTES);
    for (ssize_t n = 1; n > 0 && out >= 0;) {
        off_t data = lseek(in, lseek(in, 0, SEEK_CUR), SEEK_DATA);
        if (data < 0 && errno == ENXIO)
            data = lseek(in, 0, SEEK_END);
        if (data > 0)
            lseek(out, data, SEEK_SET);
        n = read(in, bytes, COPY_BYTES);
        off_t written = n > 0 ? write_part(out, bytes, (size_t)n) : 0;
        is_full = written < 0;
        if (is_full)
            break;
        total += written;
    }
    free(bytes);
    close(in);
    if (out >= 0) {
        off_t size = lseek(out, 0, SEEK_CUR);
        if (ftruncate(out, size) != 0) // a hole at the end
            total = 0;
        close(out);
    }
    return is_full ? -1 : total;
}

// False: a file could not be written whole.
static bool copy_all(const char *from, const char *to)
{
    char *roots[] = {(char *)from, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    if (walk == NULL)
        return false;
    off_t left = KEPT_MAX;
    off_t size = 0;
    for (FTSENT *e = fts_read(walk); e != NULL && size >= 0;
         e = fts_read(walk)) {
        if (e->fts_info == FTS_F && e->fts_statp->st_size == 0 &&
            e->fts_statp->st_nlink > 1)
            continue; // a link to a simulated socket
        char *target = xasprintf("%s%s", to, e->fts_path + strlen(from));
        if (e->fts_info == FTS_D && e->fts_level > 0)
            mkdir(target, 0755);
        else if (e->fts_info == FTS_F && e->fts_statp->st_size <= KEPT_MAX &&
                 e->fts_statp->st_blocks * 512 <= left)
            left -= size = kept_copy_file(e->fts_path, target);
        free(target);
    }
    fts_close(walk);
    return size >= 0;
}

// Repetitions of a test may fail at the same time: they take turns.
static int lock = -1;

void kept_release(void)
{
    if (lock >= 0)
        close(lock);
    lock = -1;
}

static void take_turn(const char *suite)
{
    const struct timespec pause = {.tv_nsec = TURN_LOOK_NS};
    if (lock >= 0)
        return;
    lock = open(suite, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    for (int i = 0; i < TURN_LOOKS && lock >= 0; i++) {
        if (flock(lock, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK)
            return;
        nanosleep(&pause, NULL);
    }
}

// With an empty name, the suite's directory.
char *kept_place(const char *base, const char *suite, const char *name)
{
    char suite_slug[SLUG_MAX];
    char name_slug[SLUG_MAX];
    make_slug(suite, suite_slug);
    make_slug(name, name_slug);
    return xasprintf("%s/%s/%s", base, suite_slug, name_slug);
}

char *kept_name_of_test(const char *base, const char *suite, const char *name)
{
    char *place = kept_place(base, suite, name);
    char *path = xasprintf("%s/run.trace", place);
    bool is_taken = access(path, F_OK) == 0;
    free(path);
    free(place);
    return xasprintf("%s%s", is_taken ? "test " : "", name);
}

static char *await_place(const char *base, const char *suite, const char *name)
{
    char *place = kept_place(base, suite, "");
    make_folders(place);
    take_turn(place);
    free(place);
    return kept_place(base, suite, name);
}

// Makes a mark in `run`. False: another process has made it already.
static bool make_mark(const char *run, const char *kind, const char *suite,
                      const char *name)
{
    char *base = xasprintf("%s/%s", run, kind);
    char *mark = kept_place(base, suite, name);
    bool is_first = make_folders(mark) || errno != EEXIST;
    free(mark);
    free(base);
    return is_first;
}

bool kept_claim(const char *base, const char *suite, const char *name,
                const char *run, bool is_wrong_answer)
{
    if (run == NULL)
        return true;
    free(await_place(base, suite, name));
    bool is_first = make_mark(run, "kept-failures", suite, name);
    if (is_wrong_answer)
        return make_mark(run, "kept-wrong-answers", suite, name);
    return is_first;
}

char *kept_copy(const char *base, const char *suite, const char *name,
                const char *folder)
{
    char *place = await_place(base, suite, name);
    folder_remove(place);
    bool is_made = make_folders(place);
    if (is_made && copy_all(folder, place))
        return place;
    fprintf(stderr, "cannot keep the failure's files in %s: %s\n", place,
            is_made ? "a file cannot be written (is the disk full?)"
                    : strerror(errno));
    folder_remove(place);
    free(place);
    return NULL;
}

void kept_draw(const char *program, const char *folder, const char *passes,
               bool quotes)
{
    const char *end = strstr(program, "/tests/");
    if (end == NULL)
        return;
    char *trace = xasprintf("%.*s/bin/trace", (int)(end - program), program);
    char *page = xasprintf("%s/page.html", folder);
    char *waits = xasprintf("%s/waits", folder);
    char *argv[10] = {trace, (char *)folder, "--page", page, "--waits", waits};
    char **more = argv + 6;
    if (quotes)
        *more++ = "--source";
    if (passes != NULL) {
        *more++ = "--beside";
        *more = (char *)passes;
    }
    posix_spawn_file_actions_t quiet; // not each test has nodes
    posix_spawn_file_actions_init(&quiet);
    posix_spawn_file_actions_addopen(&quiet, STDERR_FILENO, "/dev/null",
                                     O_WRONLY, 0);
    pid_t pid = 0;
    if (access(trace, X_OK) == 0 &&
        posix_spawn(&pid, trace, &quiet, NULL, argv, environ) == 0)
        while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
            continue; // ends: with the program
    posix_spawn_file_actions_destroy(&quiet);
    free(waits);
    free(page);
    free(trace);
}

void kept_send_page(const char *folder, int fd)
{
    char *path = xasprintf("%s/page.html", folder);
    int in = open(path, O_RDONLY | O_CLOEXEC);
    free(path);
    char *bytes = xmalloc(COPY_BYTES);
    ssize_t n = in >= 0 ? read(in, bytes, COPY_BYTES) : 0;
    while (n > 0 && write(fd, bytes, (size_t)n) == n)
        n = read(in, bytes, COPY_BYTES);
    free(bytes);
    if (in >= 0)
        close(in);
}

// The first line of the file, without its end.
static bool read_title(const char *path, char title[KEPT_TITLE_MAX])
{
    FILE *file = fopen(path, "re");
    bool ok = file != NULL && fgets(title, KEPT_TITLE_MAX, file) != NULL;
    if (file != NULL)
        fclose(file);
    if (ok)
        title[strcspn(title, "\n")] = '\0';
    return ok;
}

static bool is_later(struct timespec a, struct timespec b)
{
    return a.tv_sec > b.tv_sec ||
           (a.tv_sec == b.tv_sec && a.tv_nsec > b.tv_nsec);
}

char *kept_find(const char *base, const char *text,
                bool (*accepts)(void *arg, const char *folder,
                                const char *title),
                void *arg)
{
    char *pattern = xasprintf("%s/*/*/failure", base);
    glob_t all = {};
    if (glob(pattern, 0, NULL, &all) != 0)
        all.gl_pathc = 0;
    const char *found = NULL;
    struct timespec latest = {};
    for (size_t i = 0; i < all.gl_pathc; i++) {
        char *path = all.gl_pathv[i];
        char title[KEPT_TITLE_MAX];
        struct stat s;
        if (!read_title(path, title) || stat(path, &s) != 0)
            continue;
        *strrchr(path, '/') = '\0';
        if (!accepts(arg, path, title) || !test_title_has(title, text) ||
            !is_later(s.st_mtim, latest))
            continue;
        latest = s.st_mtim;
        found = path;
    }
    char *folder = found != NULL ? xstrdup(found) : NULL;
    globfree(&all);
    free(pattern);
    return folder;
}
