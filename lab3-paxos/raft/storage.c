#include "lab3-paxos/raft/storage.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/disk.h"
#include "common/runtime/err.h"
#include "common/runtime/journal.h"
#include "common/runtime/log.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/random.h"
#include "lab3-paxos/raft/durable.h"
#include "lab3-paxos/raft/snapshot.h"
#include "lab3-paxos/raft/state.h"
#include "lab3-paxos/raft/storage.pb-c.h"

static const char JOURNAL[] = "raft.log";

struct storage {
    char *path;
    struct disk *disk;
    struct journal *journal;
    char *owner;
    bool was_empty;
    // The write in progress: entries[0] has the index unsaved.first_index.
    struct unsaved unsaved;
    struct entry *snapshot; // NULL: no new snapshot
    struct entry **entries;
    size_t count;
};

// --- Loading ---------------------------------------------------------------

struct loading {
    struct raft *raft;
    const char *owner;
    struct buf state; // the pieces of a snapshot
    bool has_vote;    // a record of that kind was read
    bool is_refused;  // a record was refused, and the reason logged
};

// Logs that a function of durable.h has refused the record described by
// `format`, and the state loaded so far. Either that function or the file is
// wrong. Returns false.
__attribute__((format(printf, 2, 3))) static bool
refuse(struct loading *l, const char *format, ...)
{
    char what[200];
    va_list args;
    va_start(args, format);
    vsnprintf(what, sizeof what, format, args);
    va_end(args);
    const struct raft *r = l->raft;
    log_error("raft",
              "%s was refused; before it, current_term is %" PRIu64
              ", and the log ends with entry %" PRIu64 " of term %" PRIu64,
              what, r->current_term, raft_log_last_index(&r->log),
              raft_log_last_term(&r->log));
    l->is_refused = true;
    return false;
}

static bool load_vote(struct loading *l, const Raft__SavedVote *saved)
{
    // Disks of earlier releases record no owner.
    if (saved->owner[0] != '\0' && strcmp(saved->owner, l->owner) != 0) {
        log_error("raft", "this disk belongs to %s, not to %s", saved->owner,
                  l->owner);
        l->is_refused = true;
        return false;
    }
    l->has_vote = true;
    if (saved->current_term == 0 && saved->new_disk == 0) // see storage_claim
        return true;
    durable_load_new_disk(l->raft, saved->new_disk);
    return durable_load_vote(l->raft, saved->current_term, saved->voted_for) ||
           refuse(l,
                  "durable_load_vote: term %" PRIu64 ", vote for server %d "
                  "(-1: none)",
                  saved->current_term, saved->voted_for);
}

static bool load_piece(struct loading *l, const Raft__SnapshotRequest *piece)
{
    if (piece->offset != l->state.size ||
        buf_append(&l->state, piece->data.data, piece->data.len) != ERR_OK)
        return false;
    if (!piece->done)
        return true;
    uint64_t index = piece->last_included_index;
    uint64_t term = piece->last_included_term;
    bool loaded =
        durable_load_snapshot(l->raft, index, term, buf_slice(&l->state));
    buf_release(&l->state);
    return loaded || refuse(l,
                            "durable_load_snapshot: the snapshot up to entry "
                            "%" PRIu64 " of term %" PRIu64,
                            index, term);
}

static bool load_entry(struct loading *l, const Raft__SavedEntry *saved)
{
    const Raft__Entry *e = saved->entry;
    return e != NULL &&
           (durable_load_entry(l->raft, saved->index, e->term,
                               slice_of(e->command.data, e->command.len)) ||
            refuse(l, "durable_load_entry: entry %" PRIu64 " of term %" PRIu64,
                   saved->index, e->term));
}

static int load_record(void *loading, struct slice bytes)
{
    struct loading *l = loading;
    Raft__Record *record = raft__record__unpack(NULL, bytes.size, bytes.data);
    if (record == NULL)
        return ERR_PROTO;
    bool loaded = false;
    if (record->vote != NULL)
        loaded = load_vote(l, record->vote);
    else if (record->snapshot != NULL)
        loaded = load_piece(l, record->snapshot);
    else if (record->entry != NULL)
        loaded = load_entry(l, record->entry);
    raft__record__free_unpacked(record, NULL);
    return loaded ? ERR_OK : ERR_PROTO;
}

// Describes a disk error, and what to do about it.
static const char *reason(int err, bool is_refused)
{
    if (err == ERR_FULL)
        return "no space left (make room, and start this server again)";
    if (err == ERR_IO)
        return "input/output error (if the disk is broken, start this server "
               "with an empty directory and --start again)";
    if (err == ERR_PROTO && is_refused)
        return "a record of its log was refused";
    if (err == ERR_PROTO)
        return "its log is damaged (start this server with an empty directory "
               "and --start again; it will copy the leader's log)";
    return err_text(err);
}

int storage_open(const char *path, const char *owner, struct raft *r,
                 struct storage **out)
{
    struct storage *s = xcalloc(1, sizeof *s);
    s->path = xstrdup(path);
    s->owner = xstrdup(owner);
    struct loading l = {.raft = r, .owner = owner};
    buf_init(&l.state, SNAPSHOT_MAX);
    int err = disk_open(path, &s->disk);
    if (err == ERR_OK)
        err = journal_open(s->disk, JOURNAL, load_record, &l, &s->journal);
    buf_release(&l.state);
    if (err != ERR_OK) {
        log_error("raft", "cannot use the directory %s: %s", path,
                  reason(err, l.is_refused));
        storage_close(s);
        return err;
    }
    s->was_empty = !l.has_vote;
    *out = s;
    return ERR_OK;
}

void storage_close(struct storage *s)
{
    if (s == NULL)
        return;
    journal_close(s->journal);
    disk_close(s->disk);
    free(s->entries);
    free(s->owner);
    free(s->path);
    free(s);
}

bool storage_was_empty(const struct storage *s)
{
    return s->was_empty;
}

uint64_t storage_bytes(const struct storage *s)
{
    return journal_size(s->journal);
}

char *storage_owner(const char *name, const char *peers)
{
    return xasprintf("%s (of %s)", name, peers);
}

static int summarize_record(void *summary, struct slice bytes)
{
    struct storage_summary *s = summary;
    Raft__Record *record = raft__record__unpack(NULL, bytes.size, bytes.data);
    if (record == NULL)
        return ERR_PROTO;
    const Raft__SavedVote *vote = record->vote;
    if (vote != NULL) {
        s->has_log = true;
        s->rejoins = vote->new_disk != 0;
        if (s->owner == NULL && vote->owner[0] != '\0')
            s->owner = xstrdup(vote->owner);
    }
    raft__record__free_unpacked(record, NULL);
    return ERR_OK;
}

int storage_summarize(struct disk *d, struct storage_summary *out)
{
    *out = (struct storage_summary){};
    struct buf file;
    buf_init(&file, SIZE_MAX / 2);
    int err = disk_get(d, JOURNAL, &file);
    if (err == ERR_OK) {
        size_t end;
        out->hash = random_hash(file.data, file.size);
        if (journal_read(buf_slice(&file), summarize_record, out, &end) !=
            ERR_OK)
            out->has_log = true; // storage_open reports the damage
    }
    buf_release(&file);
    return err == ERR_NOT_FOUND ? ERR_OK : err;
}

// --- Writing ---------------------------------------------------------------

// The entries to write must be in the log.
static void assert_in_log(const struct unsaved *u, const struct raft_log *log)
{
    if (u->first_index > u->last_index + 1)
        postmortem_abort("durable.changed_index is %" PRIu64
                         ", but the log ends at index %" PRIu64
                         "; durable_log_changed must lower it whenever entries "
                         "are replaced or deleted",
                         u->first_index, u->last_index);
    if (u->first_index <= log->snapshot_index)
        postmortem_abort(
            "durable.changed_index is %" PRIu64
            ", but must be above log.snapshot_index, which is %" PRIu64
            "; see durable_log_changed and durable_load_*",
            u->first_index, log->snapshot_index);
}

void storage_begin(struct storage *s, struct raft *r)
{
    s->unsaved = durable_next(r);
    const struct unsaved *u = &s->unsaved;
    assert_in_log(u, &r->log);
    if (u->snapshot_index != 0)
        s->snapshot = entry_hold(r->log.snapshot);
    s->count = (size_t)(u->last_index + 1 - u->first_index);
    s->entries = xrealloc(s->entries, (s->count + 1) * sizeof(struct entry *));
    for (size_t i = 0; i < s->count; i++)
        s->entries[i] = entry_hold(raft_log_at(&r->log, u->first_index + i));
}

void storage_end(struct storage *s, struct raft *r)
{
    for (size_t i = 0; i < s->count; i++)
        entry_drop(s->entries[i]);
    entry_drop(s->snapshot);
    s->snapshot = NULL;
    s->count = 0;
    if (r != NULL)
        durable_done(r, &s->unsaved);
}

static void add_record(struct storage *s, const Raft__Record *record)
{
    size_t size = raft__record__get_packed_size(record);
    raft__record__pack(record, journal_add(s->journal, size));
}

static void add_vote(struct storage *s)
{
    Raft__SavedVote vote = RAFT__SAVED_VOTE__INIT;
    vote.current_term = s->unsaved.current_term;
    vote.voted_for = s->unsaved.voted_for;
    vote.new_disk = s->unsaved.new_disk;
    vote.owner = s->owner;
    Raft__Record record = RAFT__RECORD__INIT;
    record.vote = &vote;
    add_record(s, &record);
}

static void add_entry(struct storage *s, size_t i)
{
    Raft__SavedEntry entry = RAFT__SAVED_ENTRY__INIT;
    entry.index = s->unsaved.first_index + i;
    entry.entry = &s->entries[i]->message;
    Raft__Record record = RAFT__RECORD__INIT;
    record.entry = &entry;
    add_record(s, &record);
}

static void add_snapshot(struct storage *s)
{
    struct slice state = entry_command(s->snapshot);
    Raft__SnapshotRequest piece = RAFT__SNAPSHOT_REQUEST__INIT;
    piece.last_included_index = s->unsaved.snapshot_index;
    piece.last_included_term = s->snapshot->message.term;
    Raft__Record record = RAFT__RECORD__INIT;
    record.snapshot = &piece;
    while (!piece.done) { // ends: each round consumes a piece of the state
        size_t rest = state.size - (size_t)piece.offset;
        piece.data.data = (uint8_t *)state.data + piece.offset;
        piece.data.len = rest < SNAPSHOT_PIECE ? rest : SNAPSHOT_PIECE;
        piece.done = piece.data.len == rest;
        add_record(s, &record);
        piece.offset += piece.data.len;
    }
}

static int flush(struct storage *s)
{
    int err = journal_flush(s->journal);
    if (err != ERR_OK)
        log_error("raft", "stopping: cannot write to %s/%s: %s", s->path,
                  JOURNAL, reason(err, false));
    return err;
}

int storage_claim(struct storage *s)
{
    s->unsaved = (struct unsaved){.voted_for = NO_SERVER};
    add_vote(s);
    return flush(s);
}

int storage_write(struct storage *s)
{
    if (s->snapshot != NULL)
        journal_restart(s->journal);
    if (s->snapshot != NULL || s->unsaved.vote_changed)
        add_vote(s); // first, so no entry's term is ahead of the saved term
    if (s->snapshot != NULL)
        add_snapshot(s);
    for (size_t i = 0; i < s->count; i++)
        add_entry(s, i);
    return flush(s);
}
