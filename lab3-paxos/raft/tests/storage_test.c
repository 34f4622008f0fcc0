// What a server finds on its disk after a crash.
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/self.h"
#include "lab3-paxos/raft/durable.h"
#include "lab3-paxos/raft/raft.h"
#include "lab3-paxos/raft/snapshot.h"
#include "lab3-paxos/raft/storage.h"
#include "lab3-paxos/raft/tests/rules.h"
#include "lab3-paxos/raft/tests/servers.h"

static struct raft raft;
static struct storage *storage;

static int try_start(const char *owner)
{
    const struct raft_spec spec = {1, 0, 10, 1};
    raft_init(&raft, &spec, 0);
    char *path = xasprintf("%s/disk", getenv("TMPDIR"));
    unit_call("storage_open(owner \"%s\"), which calls durable_load_*", owner);
    int err = storage_open(path, owner, &raft, &storage);
    unit_result("%s", unit_err(err));
    if (err == ERR_OK)
        unit_effect("term %d, voted_for %s, last index %d",
                    (int)raft.current_term, shown_server(raft.voted_for),
                    (int)raft_log_last_index(&raft.log));
    free(path);
    return err;
}

static void start(void)
{
    expect_enum(unit_err, try_start("s1 (of s1)"), ERR_OK, "storage_open");
}

static void save(void)
{
    while (durable_has_next(&raft)) {
        unit_call("the server saves what durable_next returns");
        storage_begin(storage, &raft);
        ck_assert_int_eq(storage_write(storage), ERR_OK);
        storage_end(storage, &raft);
    }
}

static void stop(void)
{
    storage_close(storage);
    raft_release(&raft);
}

static void restart(void)
{
    stop();
    start();
    ck_assert(!durable_has_next(&raft));
}

// A single server is its own majority: its term rises by 1.
static void lead(void)
{
    noted_raft_tick(&raft, raft.election_ms);
    expect_enum(shown_role, raft.role, RAFT_LEADER,
                "the role of the only server");
}

static void expect_entry(uint64_t index, uint64_t term, const char *command)
{
    const struct entry *e = raft_log_at(&raft.log, index);
    ck_assert_msg(e != NULL, "the log has no entry %d; expected one of term %d",
                  (int)index, (int)term);
    expect_eq(e->message.term, term, "the term of entry %d", (int)index);
    expect_bytes(entry_command(e), slice_text(command),
                 "the command of entry %d", (int)index);
}

// Invalid disk records are refused. The server is in term 5, and its last entry
// has term 2.
static void expect_checked_records(void)
{
    struct slice none = slice_of(NULL, 0);
    uint64_t next = raft_log_last_index(&raft.log) + 1;
    expect_false(noted_durable_load_vote(&raft, 4, 0)); // the term falls
    expect_false(noted_durable_load_vote(&raft, 5, 1)); // there is one server
    expect_false(noted_durable_load_vote(&raft, 5, NO_SERVER - 1));
    expect_false(noted_durable_load_entry(&raft, next + 1, 5, none)); // a gap
    expect_false(noted_durable_load_entry(&raft, next, 6, none));
    expect_false(noted_durable_load_entry(&raft, next, 1, none));
    expect_false(noted_durable_load_entry(&raft, 1, 0, none));
    // An entry replaces those that follow it, whatever its term.
    expect_true(noted_durable_load_entry(&raft, 2, 1, none));
    ck_assert_uint_eq(raft_log_last_index(&raft.log), 2);
    ck_assert_uint_eq(raft.durable.saved_index, 2);
    expect_true(
        noted_durable_load_vote(&raft, 6, NO_SERVER)); // no vote in this term
    expect_enum(shown_server, raft.voted_for, NO_SERVER, "raft.voted_for");
}

static void a_restarted_server_has_its_vote_and_its_log(void *arg)
{
    start();
    lead();
    save(); // the vote; then entries alone
    noted_replication_propose(&raft, slice_text("a"));
    noted_replication_propose(&raft, slice_text("b"));
    save();
    noted_replication_propose(&raft, slice_text("not durable"));
    restart();
    ck_assert_uint_eq(raft.current_term, 1);
    expect_enum(shown_server, raft.voted_for, 0, "raft.voted_for");
    ck_assert_uint_eq(raft_log_last_index(&raft.log), 3);
    expect_entry(1, 1, "");
    expect_entry(3, 1, "b");
    ck_assert_uint_eq(raft.commit_index, 0);
    lead();
    save();
    ck_assert_uint_eq(raft.commit_index, 4);
    noted_adopt_term(&raft, 5, 0);
    save();
    raft.voted_for = 0; // in a term that the disk has already
    unit_call("the server votes for 0, and calls durable_vote_changed");
    durable_vote_changed(&raft);
    save();
    restart();
    ck_assert_uint_eq(raft.current_term, 5);
    expect_enum(shown_server, raft.voted_for, 0, "raft.voted_for");
    ck_assert_uint_eq(raft.durable.saved_index, 4);
    ck_assert_uint_eq(raft.durable.changed_index, 5);
    expect_checked_records();
    stop();
}

// A leader sends two entries, which follow the one at `previous`.
static void receive(uint64_t term, uint64_t previous, const char *commands[2])
{
    struct entry *entries[2];
    for (int i = 0; i < 2; i++)
        entries[i] = entry_new(term, slice_text(commands[i]));
    Raft__AppendRequest request = RAFT__APPEND_REQUEST__INIT;
    request.term = term;
    request.prev_log_index = previous;
    request.prev_log_term = raft_log_term(&raft.log, previous);
    request.entries = (Raft__Entry **)entries;
    request.n_entries = 2;
    expect_reply(noted_replication_on_request(&raft, &request, 0), success,
                 true);
    expect_reply_waits(&raft, "the new entries");
    for (int i = 0; i < 2; i++)
        entry_drop(entries[i]);
}

static void entries_that_were_replaced_stay_replaced(void *arg)
{
    start();
    receive(1, 0, (const char *[]){"a", "b"});
    save();
    receive(1, 2, (const char *[]){"c", "d"});
    save();
    receive(5, 1, (const char *[]){"e", "f"}); // A3
    ck_assert_uint_eq(raft.durable.saved_index, 1);
    save();
    restart();
    ck_assert_uint_eq(raft_log_last_index(&raft.log), 3);
    expect_entry(1, 1, "a");
    expect_entry(2, 5, "e");
    expect_entry(3, 5, "f");
    receive(6, 2, (const char *[]){"g", "h"}); // replaces the last saved entry
    expect_eq(raft.durable.saved_index, 2,
              "after entry 3 was replaced, saved_index");
    stop();
}

static void a_snapshot_makes_the_file_small(void *arg)
{
    static unsigned char state[2 * SNAPSHOT_PIECE]; // the last piece is full
    state[SNAPSHOT_PIECE] = 1;
    start();
    lead();
    for (int i = 0; i < 20; i++)
        noted_replication_propose(&raft, slice_of(state, SNAPSHOT_PIECE));
    noted_replication_propose(&raft, slice_text("after"));
    save();
    uint64_t bytes = storage_bytes(storage);
    noted_snapshot_take(&raft, 21, slice_of(state, sizeof state));
    save();
    ck_assert_uint_lt(storage_bytes(storage), bytes / 9);
    restart();
    ck_assert_uint_eq(raft.log.snapshot_index, 21);
    ck_assert_uint_eq(raft.commit_index, 21);
    expect_bytes(entry_command(raft.log.snapshot),
                 slice_of(state, sizeof state),
                 "after a restart, the snapshot");
    expect_entry(22, 1, "after");
    noted_snapshot_take(&raft, 21, slice_text("older"));
    ck_assert(!durable_has_next(&raft));
    stop();
}

static void a_disk_of_another_list_of_servers_is_refused(void *arg)
{
    expect_enum(unit_err, try_start(""), ERR_OK,
                "storage_open"); // as earlier releases did
    lead();
    save();
    restart();
    lead();
    save();
    noted_snapshot_take(&raft, 1, slice_text("state")); // rewrites the file
    save();
    stop();
    expect_enum(unit_err, try_start("s2 (of s1,s2)"), ERR_PROTO,
                "storage_open");
    raft_release(&raft);
    expect_enum(unit_err, try_start("s1 (of s1,s2)"), ERR_PROTO,
                "storage_open");
    raft_release(&raft);
    start();
    stop();
}

static char said[2000]; // the log lines of expect_refusal

static void note_line(void *arg, const char *line, size_t size)
{
    size_t used = strlen(said);
    snprintf(said + used, sizeof said - used, "%.*s\n", (int)size, line);
}

static void expect_refusal(const char *what, const char *then)
{
    said[0] = '\0';
    self_get()->on_log = note_line;
    expect_enum(unit_err, try_start("s1 (of s1)"), ERR_PROTO, "storage_open");
    self_get()->on_log = NULL;
    raft_release(&raft);
    ck_assert_msg(strstr(said, what) != NULL && strstr(said, then) != NULL,
                  "'%s' and '%s' are not in: %s", what, then, said);
}

static void empty_the_log(void)
{
    char *path = xasprintf("%s/disk/raft.log", getenv("TMPDIR"));
    ck_assert_int_eq(truncate(path, 0), 0);
    free(path);
}

static void a_damaged_disk_is_reported_with_its_cause(void *arg)
{
    start();
    lead();
    save();
    raft_log_append(&raft.log, entry_new(9, slice_text("of a later term")));
    durable_log_changed(&raft, 2);
    save();
    stop();
    expect_refusal("durable_load_entry: entry 2 of term 9 was refused",
                   "current_term is 1, and the log ends with entry 1 of term "
                   "1");
    empty_the_log();
    expect_refusal("raft.log is not a journal, or is damaged: it has 0 bytes",
                   "start this server with an empty directory and --start "
                   "again");
}

static void two_servers_cannot_share_a_directory(void *arg)
{
    start();
    struct storage *first = storage;
    struct raft first_raft = raft;
    expect_enum(unit_err, try_start("s1 (of s1)"), ERR_BUSY, "storage_open");
    raft_release(&raft);
    raft = first_raft;
    storage = first;
    stop();
}

// --- The registry ----------------------------------------------------------

static const struct graded_test tests[] = {
    CORE_TEST("R3", "3.3", 1, "a restarted server has its vote and its log",
              a_restarted_server_has_its_vote_and_its_log,
              "A restart restores exactly the saved state."),
    CORE_TEST("R3", "3.3", 1, "entries that were replaced stay replaced",
              entries_that_were_replaced_stay_replaced,
              "An entry on the disk replaces those from its index on."),
    CORE_TEST("R4", "4.1", 0, "a snapshot makes the file small",
              a_snapshot_makes_the_file_small,
              "A snapshot replaces all that is on the disk."),
    CORE_TEST("R4", "4.1", 0, "a disk of another list of servers is refused",
              a_disk_of_another_list_of_servers_is_refused,
              "A server refuses a disk that is not its own."),
    CORE_TEST("R3", "3.3", 0, "a damaged disk is reported with its cause",
              a_damaged_disk_is_reported_with_its_cause,
              "A message names the function, the entry and the terms."),
    CORE_TEST("R3", "3.3", 0, "two servers cannot share a directory",
              two_servers_cannot_share_a_directory,
              "Two servers cannot use one directory."),
};

int main(int argc, char **argv)
{
    rules_check_steps(8);
    return graded_main(argc, argv, "raft storage", tests,
                       sizeof tests / sizeof tests[0]);
}
