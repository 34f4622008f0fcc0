// files.c - simulates a page cache and the disk beneath it.
//
// File contents and directory entries each have a cached and a durable state.
// All of it is allocated in the test's heap.
#include "common/runtime/sim/files.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/disk_private.h"
#include "common/runtime/err.h"
#include "common/runtime/file.h"
#include "common/runtime/folder.h"
#include "common/runtime/random.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/sim.h"
#include "common/runtime/world.h"

enum {
    PAGE = 4096,          // bytes that reach the disk together
    SYNC_NS = 200 * 1000, // the duration of a sync
};

struct disk_file {
    struct buf bytes;  // the cached contents, which processes see
    struct buf stored; // the durable contents; never longer than `bytes`
    size_t clean;      // the next flush writes the bytes from here on
    bool has_lost;     // a failed flush has lost some pages before `clean`
    int users;         // open handles
    struct disk *disk;
    struct disk_file *next;
};

struct name {
    char text[DISK_DRAFT_MAX];
    struct disk_file *file;
};

// A directory's entries, sorted by name. Each change creates a new version.
struct names {
    struct names *before; // NULL: this version is durable
    uint64_t number;
    size_t count;
    struct name all[];
};

struct disk {
    char *path;
    const struct process *user; // NULL: no process has it open
    struct names *names;        // the latest version
    struct disk_file *files;    // files that are open, or named in some version
    struct disk *next;
};

static struct disk *disks;
static uint64_t failures; // counts the kills that could lose data
static uint64_t flushes;  // counts the flushes that could fail
static bool may_fail;
static bool power_fails; // forces the next kills to be power failures

// --- Names ------------------------------------------------------------------

static struct disk_file *find(const struct names *n, const char *name)
{
    for (size_t i = 0; i < n->count; i++)
        if (strcmp(n->all[i].text, name) == 0)
            return n->all[i].file;
    return NULL;
}

// Binds `name` to `file`, or removes the name if `file` is NULL.
static void bind(struct names *n, const char *name, struct disk_file *file)
{
    size_t i = 0;
    while (i < n->count && strcmp(n->all[i].text, name) < 0)
        i++;
    bool found = i < n->count && strcmp(n->all[i].text, name) == 0;
    size_t behind = n->count - i - found; // entries that follow it
    memmove(&n->all[i + (file != NULL)], &n->all[i + found],
            behind * sizeof *n->all);
    n->count = i + (file != NULL) + behind;
    if (file == NULL)
        return;
    snprintf(n->all[i].text, sizeof n->all[i].text, "%s", name);
    n->all[i].file = file;
}

// Starts a new version of the directory, with room for one more name.
static struct names *next_version(struct disk *d)
{
    size_t count = d->names == NULL ? 0 : d->names->count;
    struct names *n = xcalloc(1, sizeof *n + (count + 1) * sizeof *n->all);
    if (d->names != NULL)
        memcpy(n, d->names, sizeof *n + count * sizeof *n->all);
    n->before = d->names;
    n->number++;
    d->names = n;
    return n;
}

static bool has_name(const struct disk *d, const struct disk_file *f)
{
    for (const struct names *n = d->names; n != NULL; n = n->before)
        for (size_t i = 0; i < n->count; i++)
            if (n->all[i].file == f)
                return true;
    return false;
}

static void free_unused_files(struct disk *d)
{
    struct disk_file **at = &d->files;
    while (*at != NULL) {
        struct disk_file *f = *at;
        if (f->users > 0 || has_name(d, f)) {
            at = &f->next;
            continue;
        }
        *at = f->next;
        buf_release(&f->bytes);
        buf_release(&f->stored);
        free(f);
    }
}

// Makes version `n` durable, and frees the older versions.
static void forget_before(struct disk *d, struct names *n)
{
    while (n->before != NULL) {
        struct names *before = n->before;
        n->before = before->before;
        free(before);
    }
    free_unused_files(d);
}

// --- Durable state ----------------------------------------------------------

// Chooses the file's durable size after an interrupted flush.
static size_t draw_size(const struct disk_file *f, uint64_t roll)
{
    size_t more = f->bytes.size - f->stored.size;
    if (random_mix(roll, 0) % 2 != 0)
        return f->bytes.size;
    return f->stored.size + random_mix(roll, 1) % (more + 1);
}

// Writes the dirty pages: all if `die` is 0, else a subset chosen by that seed.
// A skipped page keeps its old contents, or zeros if the file was shorter.
static void write_pages(struct disk_file *f, uint64_t roll)
{
    size_t size = roll != 0 ? draw_size(f, roll) : f->bytes.size;
    size_t more = size - f->stored.size;
    if (more > 0)
        memset(buf_reserve(&f->stored, more), 0, more);
    f->stored.size = size;
    for (size_t at = f->clean / PAGE * PAGE; at < size; at += PAGE) {
        size_t rest = size - at;
        if (roll == 0 || random_mix(roll, 2 + at / PAGE) % 2 != 0)
            memcpy(f->stored.data + at, f->bytes.data + at,
                   rest < PAGE ? rest : PAGE);
    }
    f->clean = f->bytes.size;
}

// Drops the cache, so that processes see the durable contents.
static void forget_pages(struct disk_file *f)
{
    buf_clear(&f->bytes);
    buf_append(&f->bytes, f->stored.data, f->stored.size);
    f->clean = f->bytes.size;
    f->has_lost = false;
}

static bool is_stored(const struct disk_file *f)
{
    return f->clean == f->bytes.size && !f->has_lost;
}

void world_power_fails(bool fails)
{
    power_fails = fails;
}

static int64_t draw_loss(uint64_t roll)
{
    bool only_killed = roll % 3 == 0 && !power_fails;
    return only_killed ? 0 : 1 + (int64_t)(roll / 3 % 1000000);
}

static int64_t draw_undo(uint64_t roll)
{
    return roll % 2 == 0 ? 0 : 1 + (int64_t)(roll / 2 % 4);
}

static void lose_power(struct disk *d, struct plan_who who)
{
    bool stored = true;
    for (const struct disk_file *f = d->files; f != NULL; f = f->next)
        stored = stored && is_stored(f);
    if (stored && d->names->before == NULL)
        return;
    failures++;
    int64_t loss = stored ? 0 : plan_draw(PLAN_TEAR, who, failures, draw_loss);
    int64_t undone = d->names->before == NULL
                         ? 0
                         : plan_draw(PLAN_UNDO, who, failures, draw_undo);
    if (loss == 0 && undone == 0)
        return; // only the process was killed
    uint64_t roll = (uint64_t)loss;
    for (struct disk_file *f = d->files; f != NULL; f = f->next) {
        if (is_stored(f))
            continue;
        write_pages(f, loss != 0 ? roll++ : 0);
        forget_pages(f);
    }
    for (; undone > 0 && d->names->before != NULL; undone--) {
        struct names *latest = d->names;
        d->names = latest->before;
        free(latest);
    }
    forget_before(d, d->names);
}

static void leave(struct disk *d)
{
    d->user = NULL;
    for (struct disk_file *f = d->files; f != NULL; f = f->next)
        f->users = 0;
    free_unused_files(d);
}

void files_node_ended(const struct process *node, bool killed)
{
    int heap = sim_heap_use(HEAP_TEST);
    for (struct disk *d = disks; d != NULL; d = d->next) {
        if (d->user != node)
            continue;
        leave(d);
        if (killed)
            lose_power(d, plan_who(node->name));
    }
    sim_heap_use(heap);
}

// --- Copies for inspection --------------------------------------------------

static bool shown;

void files_show(void)
{
    shown = true;
}

// Copies the file's durable bytes, starting at offset `from`, to a real file.
static void show_file(const struct disk *d, const struct name *n, size_t from)
{
    char *path = xasprintf("%s/%s", d->path, n->text);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    const struct buf *b = &n->file->stored;
    if (fd < 0 || pwrite(fd, b->data + from, b->size - from, (off_t)from) < 0 ||
        ftruncate(fd, (off_t)b->size) != 0)
        perror(path);
    if (fd >= 0)
        close(fd);
    free(path);
}

static void show_stored(const struct disk *d, const struct disk_file *f,
                        size_t from)
{
    for (size_t i = 0; shown && i < d->names->count; i++)
        if (d->names->all[i].file == f)
            show_file(d, &d->names->all[i], from);
}

static void show_names(const struct disk *d)
{
    if (!shown)
        return;
    folder_remove(d->path);
    folder_make(d->path);
    for (size_t i = 0; i < d->names->count; i++)
        show_file(d, &d->names->all[i], 0);
}

// --- What disk.c and journal.c call -----------------------------------------

static void wait_for_disk(const void *where)
{
    sim_wait(NULL, sim_now_ns() + SYNC_NS, "a disk", where);
}

void world_writing(void)
{
    sim_yield(CALL_DISK, __builtin_return_address(0));
}

bool world_syncing(void)
{
    wait_for_disk(__builtin_return_address(0));
    return false;
}

// Returns the canonical path of a directory, owned; NULL if its parent does not
// exist.
static char *key_of(const char *path)
{
    char *copy = xstrdup(path);
    size_t size = strlen(copy);
    while (size > 1 && copy[size - 1] == '/')
        copy[--size] = '\0';
    char *name = (char *)file_name_of(copy);
    char *parent = name == copy ? xstrdup(".")
                                : xasprintf("%.*s", (int)(name - copy), copy);
    char *real = size > 0 ? realpath(parent, NULL) : NULL;
    char *key = real != NULL ? xasprintf("%s/%s", real, name) : NULL;
    free(real);
    free(parent);
    free(copy);
    return key;
}

static struct disk **find_disk(const char *key)
{
    struct disk **at = &disks;
    while (*at != NULL && strcmp((*at)->path, key) != 0)
        at = &(*at)->next;
    return at;
}

int disk_open_folder(const char *path, struct disk **out)
{
    int heap = sim_heap_use(HEAP_TEST);
    char *key = key_of(path);
    struct disk **at = key != NULL ? find_disk(key) : NULL;
    if (at != NULL && *at == NULL) {
        *at = xcalloc(1, sizeof **at);
        (*at)->path = xstrdup(key);
        next_version(*at);
    }
    free(key);
    sim_heap_use(heap);
    if (at == NULL)
        return ERR_NOT_FOUND;
    struct disk *d = *at;
    if (d->user != NULL)
        return ERR_BUSY;
    d->user = sim_thread()->node;
    wait_for_disk(__builtin_return_address(0)); // syncs the parent directory
    *out = d;
    return ERR_OK;
}

void disk_close(struct disk *d)
{
    if (d != NULL)
        leave(d);
}

int64_t world_disk_bytes(const char *path)
{
    char *key = key_of(path);
    const struct disk *d = key != NULL ? *find_disk(key) : NULL;
    free(key);
    int64_t bytes = 0;
    for (size_t i = 0; d != NULL && i < d->names->count; i++)
        bytes += (int64_t)d->names->all[i].file->bytes.size;
    return bytes;
}

int disk_erase(const char *path)
{
    char *key = key_of(path);
    struct disk **at = key != NULL ? find_disk(key) : NULL;
    free(key);
    struct disk *d = at != NULL ? *at : NULL;
    if (d == NULL)
        return ERR_OK;
    *at = d->next;
    d->names->count = 0;
    forget_before(d, d->names);
    free(d->names);
    free(d->path);
    free(d);
    return folder_remove(path); // the copy made for files_show, if any
}

int disk_sync(struct disk *d)
{
    uint64_t number = d->names->number;
    wait_for_disk(__builtin_return_address(0));
    struct names *n = d->names;
    while (n->number > number && n->before != NULL)
        n = n->before;
    forget_before(d, n);
    show_names(d);
    return ERR_OK;
}

int disk_rename(struct disk *d, const char *from, const char *to)
{
    sim_yield(CALL_DISK, __builtin_return_address(0));
    struct disk_file *f = find(d->names, from);
    if (f == NULL)
        return ERR_NOT_FOUND;
    int heap = sim_heap_use(HEAP_TEST);
    struct names *n = next_version(d);
    bind(n, from, NULL);
    bind(n, to, f);
    sim_heap_use(heap);
    return ERR_OK;
}

int disk_unlink(struct disk *d, const char *name)
{
    if (find(d->names, name) == NULL)
        return ERR_NOT_FOUND;
    int heap = sim_heap_use(HEAP_TEST);
    bind(next_version(d), name, NULL);
    sim_heap_use(heap);
    return ERR_OK;
}

int disk_each(struct disk *d, bool (*wanted)(const char *name),
              void (*each)(void *arg, const char *name), void *arg)
{
    size_t count = d->names->count;
    struct name *all = xmemdup(d->names->all, count * sizeof *all);
    for (size_t i = 0; i < count; i++)
        if (wanted(all[i].text))
            each(arg, all[i].text);
    free(all);
    return ERR_OK;
}

int disk_file_create(struct disk *d, const char *name, struct disk_file **out)
{
    int heap = sim_heap_use(HEAP_TEST);
    struct disk_file *f = xcalloc(1, sizeof *f);
    f->disk = d;
    buf_init(&f->bytes, SIZE_MAX / 2);
    buf_init(&f->stored, SIZE_MAX / 2);
    f->users = 1;
    f->next = d->files;
    d->files = f;
    bind(next_version(d), name, f);
    sim_heap_use(heap);
    *out = f;
    return ERR_OK;
}

int disk_file_open(struct disk *d, const char *name, struct disk_file **out)
{
    *out = find(d->names, name);
    if (*out == NULL)
        return ERR_NOT_FOUND;
    (*out)->users++;
    return ERR_OK;
}

void disk_file_close(struct disk_file *f)
{
    if (f != NULL && --f->users == 0)
        free_unused_files(f->disk);
}

int disk_file_append(struct disk_file *f, const void *data, size_t size)
{
    sim_yield(CALL_DISK, __builtin_return_address(0));
    if (self_disk_state() == DISK_FULL)
        return ERR_FULL;
    int heap = sim_heap_use(HEAP_TEST);
    int err = buf_append(&f->bytes, data, size);
    sim_heap_use(heap);
    return err;
}

void files_may_fail(bool may)
{
    may_fail = may;
}

static int64_t draw_failure(uint64_t roll)
{
    bool fails = roll % 16 == 0 || self_disk_state() == DISK_FAILS;
    return fails ? 1 + (int64_t)(roll / 16 % 1000000) : 0;
}

int disk_file_sync(struct disk_file *f)
{
    wait_for_disk(__builtin_return_address(0));
    struct plan_who who = plan_who(f->disk->user->name);
    bool may = may_fail || self_disk_state() == DISK_FAILS;
    int64_t loss = may ? plan_draw(PLAN_FAIL, who, ++flushes, draw_failure) : 0;
    size_t from = f->clean;
    int heap = sim_heap_use(HEAP_TEST);
    write_pages(f, (uint64_t)loss);
    f->has_lost = f->has_lost || loss != 0;
    if (loss % 2 != 0) // like Btrfs; ext4 and XFS keep the lost pages cached
        forget_pages(f);
    sim_heap_use(heap);
    if (loss != 0)
        return ERR_IO;
    show_stored(f->disk, f, from);
    return ERR_OK;
}

int disk_file_read(struct disk_file *f, struct buf *out)
{
    return buf_append(out, f->bytes.data, f->bytes.size);
}
