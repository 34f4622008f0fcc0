// journal.c - see journal.h. journal_format.c describes the file format.
//
// Records are buffered in memory and written by the flush. A large restart is
// written in chunks to a draft file, which is renamed when it is complete, as
// in disk.c.
#include "common/runtime/journal.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/disk_private.h"
#include "common/runtime/err.h"
#include "common/runtime/journal_private.h"
#include "common/runtime/log.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/process.h"
#include "common/runtime/report_tags.h"
#include "common/runtime/self.h"

enum {
    CHUNK = 1 << 20, // bytes that a restart collects before it writes them
};

struct journal {
    struct disk *disk;
    char *name;
    struct disk_file *file; // NULL if opening it failed
    int err;                // the first failure
    bool restarts;          // the file is a draft
    uint64_t written;       // bytes in the file
    uint64_t flushed;       // where the records of the next flush begin
    struct buf added;       // records not yet written to the file
    size_t last;   // offset in `added` of the last record, if `has_last`
    bool has_last; // the caller may still be filling it: no checksum yet
    atomic_bool is_flushing;
};

// A flush waits for the disk, so that is when a forgotten lock lets a second
// thread in. MUTEX_NEEDED would also refuse a journal with a thread of its own.
static void check_alone(const struct journal *j, const char *function)
{
    if (!atomic_load(&j->is_flushing))
        return;
    dprintf(2,
            REPORT_TAG_MUTEX "missing: %s is called while another thread is in "
                             "journal_flush (a data race)\n",
            function);
    postmortem_detail(
        xasprintf("%s was called during another thread's flush", function));
    abort();
}

uint64_t journal_size(const struct journal *j)
{
    return j->written + j->added.size;
}

// --- Adding and flushing ---------------------------------------------------

static void finish_last(struct journal *j)
{
    if (!j->has_last)
        return;
    unsigned char *head = j->added.data + j->last;
    size_t size = j->added.size - j->last - JOURNAL_HEAD;
    journal_write_head(head, slice_of(head + JOURNAL_HEAD, size), j->flushed);
    j->has_last = false;
}

static void write_added(struct journal *j)
{
    finish_last(j);
    if (j->err != ERR_OK)
        return;
    // The harness may inject a crash between the two halves.
    size_t half = self_get()->on_crash_point != NULL ? j->added.size / 2 : 0;
    if (half > 0) {
        j->err = disk_file_append(j->file, j->added.data, half);
        self_crash_point(CRASH_OUTFILE_APPEND, j->name);
    }
    if (j->err == ERR_OK)
        j->err = disk_file_append(j->file, j->added.data + half,
                                  j->added.size - half);
    j->written += j->added.size;
    buf_clear(&j->added);
}

unsigned char *journal_add(struct journal *j, size_t size)
{
    assert(size <= JOURNAL_RECORD_MAX);
    check_alone(j, __func__);
    finish_last(j);
    if (j->restarts && j->added.size >= CHUNK)
        write_added(j);
    unsigned char *head = buf_reserve(&j->added, JOURNAL_HEAD + size);
    assert(head != NULL);
    j->last = j->added.size;
    j->has_last = true;
    j->added.size += JOURNAL_HEAD + size;
    return head + JOURNAL_HEAD;
}

static void write_seal(struct journal *j)
{
    unsigned char seal[JOURNAL_HEAD];
    journal_write_seal(seal, j->written);
    if (j->err == ERR_OK)
        j->err = disk_file_append(j->file, seal, sizeof seal);
    j->written += sizeof seal;
}

// Renames the completed draft to the journal's name.
static int end_restart(struct journal *j)
{
    char draft[DISK_DRAFT_MAX];
    disk_draft_of(draft, j->name);
    int err = disk_rename(j->disk, draft, j->name);
    j->restarts = false;
    process_trim_memory(); // copies of the whole state leave large holes
    return err == ERR_OK ? disk_sync(j->disk) : err;
}

int journal_flush(struct journal *j)
{
    check_alone(j, __func__);
    atomic_store(&j->is_flushing, true);
    self_crash_point(CRASH_BEFORE_PUT, j->name);
    bool appends = !j->restarts && j->added.size > 0;
    write_added(j);
    if (j->restarts) // a crash cannot tear a draft, so seal it first
        write_seal(j);
    self_crash_point(CRASH_BEFORE_COMMIT, j->name);
    if (j->err == ERR_OK)
        j->err = disk_file_sync(j->file);
    if (j->err == ERR_OK && j->restarts)
        j->err = end_restart(j);
    j->flushed = j->written;
    if (appends)
        write_seal(j);
    if (j->err == ERR_OK)
        self_crash_point(CRASH_AFTER_PUT, j->name);
    atomic_store(&j->is_flushing, false);
    return j->err;
}

static void create_draft(struct journal *j)
{
    char draft[DISK_DRAFT_MAX];
    disk_draft_of(draft, j->name);
    disk_file_close(j->file);
    j->file = NULL;
    int err = disk_file_create(j->disk, draft, &j->file);
    if (j->err == ERR_OK)
        j->err = err;
    j->restarts = true;
}

static void begin_file(struct journal *j)
{
    j->written = 0;
    j->flushed = JOURNAL_BEGIN;
    j->has_last = false;
    buf_clear(&j->added);
    buf_append(&j->added, journal_magic, JOURNAL_BEGIN);
}

void journal_restart(struct journal *j)
{
    check_alone(j, __func__);
    create_draft(j);
    begin_file(j);
}

// --- Opening ---------------------------------------------------------------

// Rewrites the file without the debris of an interrupted flush. The records
// just read may exist only in the page cache: their writer was killed before
// its sync, or the sync failed, and then syncing the same file again would
// write nothing and report no error.
static int write_again(struct journal *j)
{
    create_draft(j);
    return journal_flush(j);
}

struct reader {
    struct journal *copy; // receives each record
    int (*each)(void *arg, struct slice record);
    void *arg;
    bool refuses;
};

static int read_record(void *reader, struct slice record)
{
    struct reader *r = reader;
    int err = r->each(r->arg, record);
    r->refuses = err != ERR_OK;
    memcpy(journal_add(r->copy, record.size), record.data, record.size);
    return err;
}

static void log_damage(const struct journal *j, const struct reader *r,
                       size_t end, size_t size)
{
    if (end == 0)
        log_error("journal",
                  "%s is not a journal, or is damaged: it has %zu bytes",
                  j->name, size);
    else
        log_error("journal", "%s: the record at byte %zu of %zu is %s", j->name,
                  end, size, r->refuses ? "refused" : "damaged");
}

static int load(struct journal *j, struct reader *r)
{
    struct buf bytes;
    buf_init(&bytes, SIZE_MAX / 2);
    int err = disk_file_read(j->file, &bytes);
    size_t size = bytes.size;
    size_t end = 0;
    begin_file(j);
    if (err == ERR_OK) {
        err = journal_read(buf_slice(&bytes), read_record, r, &end);
        if (err != ERR_OK)
            log_damage(j, r, end, size);
    }
    while (size > end && bytes.data[size - 1] == 0) // see disk_file_sync
        size--;
    buf_release(&bytes);
    if (err != ERR_OK)
        return err;
    if (end < size)
        log_info("journal", "%s: dropped %zu bytes of an unfinished flush",
                 j->name, size - end);
    return write_again(j);
}

int journal_open(struct disk *d, const char *name,
                 int (*each)(void *arg, struct slice record), void *arg,
                 struct journal **out)
{
    if (!disk_is_name(name))
        return ERR_PROTO;
    struct journal *j = xcalloc(1, sizeof *j);
    j->disk = d;
    j->name = xstrdup(name);
    buf_init(&j->added, SIZE_MAX / 2);
    int err = disk_file_open(d, name, &j->file);
    if (err == ERR_OK) {
        err = load(j, &(struct reader){j, each, arg, false});
    } else if (err == ERR_NOT_FOUND) { // create it atomically, like a restart
        journal_restart(j);
        err = journal_flush(j);
    }
    if (err != ERR_OK) {
        log_error("journal", "cannot open the file %s: %s", name,
                  err_text(err));
        journal_close(j);
    } else {
        *out = j;
    }
    return err;
}

void journal_close(struct journal *j)
{
    if (j == NULL)
        return;
    disk_file_close(j->file);
    if (j->restarts) { // remove the draft: the disk may be full
        char draft[DISK_DRAFT_MAX];
        disk_draft_of(draft, j->name);
        disk_unlink(j->disk, draft);
    }
    buf_release(&j->added);
    free(j->name);
    free(j);
}
