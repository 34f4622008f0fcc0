// journal_test.c - records that survive a crash, and files that are damaged.
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/disk.h"
#include "common/runtime/err.h"
#include "common/runtime/journal.h"
#include "common/runtime/report_tags.h"
#include "common/runtime/tests/child.h"
#include "common/runtime/thread.h"
#include "grading/harness/check/unit.h"

enum {
    BIG = 3 << 20,
    HEAD = 20, // bytes in a record's header, and in a seal
};

static struct disk *disk;
static struct journal *journal;

// The records that were read, each followed by a space.
static char texts[4096];

static int note_text(void *, struct slice record)
{
    size_t used = strlen(texts);
    snprintf(texts + used, sizeof texts - used, "%.*s ", (int)record.size,
             (const char *)record.data);
    return slice_equal(record, slice_text("refuse")) ? ERR_LIMIT : ERR_OK;
}

static int try_open(void)
{
    texts[0] = '\0';
    ck_assert_int_eq(disk_open(in_folder("disk"), &disk), ERR_OK);
    return journal_open(disk, "log", note_text, NULL, &journal);
}

static void end(void)
{
    journal_close(journal);
    disk_close(disk);
    journal = NULL;
}

static void add(const char *text)
{
    memcpy(journal_add(journal, strlen(text)), text, strlen(text));
}

static void expect(const char *expected)
{
    ck_assert_int_eq(try_open(), ERR_OK);
    ck_assert_str_eq(texts, expected);
    end();
}

// Flushes "one two", then "three".
static void write_two_flushes(void)
{
    ck_assert_int_eq(try_open(), ERR_OK);
    add("one");
    add("two");
    ck_assert_int_eq(journal_flush(journal), ERR_OK);
    add("three");
    ck_assert_int_eq(journal_flush(journal), ERR_OK);
    end();
}

START_TEST(records_are_read_in_order)
{
    write_two_flushes();
    ck_assert_int_eq(try_open(), ERR_OK);
    ck_assert_str_eq(texts, "one two three ");
    add("");
    add("four");
    ck_assert_int_eq(journal_flush(journal), ERR_OK);
    ck_assert_int_eq(journal_flush(journal), ERR_OK); // nothing new
    add("lost");
    end();
    expect("one two three  four ");
}
END_TEST

START_TEST(a_restart_replaces_all_records)
{
    write_two_flushes();
    ck_assert_int_eq(try_open(), ERR_OK);
    uint64_t size = journal_size(journal);
    journal_restart(journal);
    memset(journal_add(journal, BIG), 'x', BIG); // overflows the buffer
    add("lost");
    end(); // before the flush
    expect("one two three ");
    ck_assert_int_eq(try_open(), ERR_OK);
    journal_restart(journal);
    add("new");
    ck_assert_int_eq(journal_flush(journal), ERR_OK);
    ck_assert_uint_lt(journal_size(journal), size);
    add("and more");
    ck_assert_int_eq(journal_flush(journal), ERR_OK);
    end();
    expect("new and more ");
}
END_TEST

// --- Crashes ---------------------------------------------------------------

struct crash {
    enum crash_kind kind;
    bool restart;
    const char *left;
};

static void crash_in_flush(const void *arg)
{
    const struct crash *crash = arg;
    if (try_open() != ERR_OK)
        _exit(1);
    if (crash->restart)
        journal_restart(journal);
    child_crash_at(crash->kind, 1); // writes "four" and some of the next
    add("four");
    add("fifth one");
    (void)journal_flush(journal);
}

START_TEST(a_flush_happens_or_is_cut_short)
{
    const struct crash crashes[] = {
        {CRASH_BEFORE_PUT, false, "one two three "},
        {CRASH_OUTFILE_APPEND, false, "one two three four "},
        {CRASH_AFTER_PUT, false, "one two three four fifth one "},
        {CRASH_BEFORE_PUT, true, "one two three "},
        {CRASH_OUTFILE_APPEND, true, "one two three "},
        {CRASH_AFTER_PUT, true, "four fifth one "},
    };
    for (size_t i = 0; i < sizeof crashes / sizeof crashes[0]; i++) {
        unlink(in_folder("disk/log"));
        write_two_flushes();
        struct child_end child = child_run(crash_in_flush, &crashes[i]);
        ck_assert(WIFSIGNALED(child.status));
        ck_assert_int_eq(try_open(), ERR_OK);
        ck_assert_str_eq(texts, crashes[i].left);
        add("next");
        ck_assert_int_eq(journal_flush(journal), ERR_OK);
        end();
        char all[100];
        snprintf(all, sizeof all, "%snext ", crashes[i].left);
        expect(all);
    }
}
END_TEST

static ino_t inode(void)
{
    struct stat file;
    ck_assert_int_eq(stat(in_folder("disk/log"), &file), 0);
    return file.st_ino;
}

static void open_unsynced(const void *)
{
    if (disk_open(in_folder("disk"), &disk) != ERR_OK)
        _exit(1);
    child_refuse_call_on(SYS_fsync, next_descriptor(), EIO);
    _exit(journal_open(disk, "log", note_text, NULL, &journal) == ERR_IO ? 0
                                                                         : 2);
}

// After a failed flush, the old file's records may exist only in the page
// cache.
START_TEST(what_is_read_is_written_again)
{
    write_two_flushes();
    ino_t old = inode();
    expect("one two three ");
    ck_assert_uint_ne(inode(), old);
    ck_assert_int_eq(child_run(open_unsynced, NULL).status, 0);
    expect("one two three ");
}
END_TEST

// --- Files -----------------------------------------------------------------

static unsigned char file[4096];

static struct slice read_file(void)
{
    int fd = open(in_folder("disk/log"), O_RDONLY | O_CLOEXEC);
    ssize_t size = read(fd, file, sizeof file);
    ck_assert_int_gt(size, 0);
    close(fd);
    return slice_of(file, (size_t)size);
}

static int read_records(struct slice bytes, size_t *at)
{
    texts[0] = '\0';
    return journal_read(bytes, note_text, NULL, at);
}

START_TEST(any_part_of_a_flush_may_be_missing)
{
    write_two_flushes();
    struct slice all = read_file();
    all.size -= HEAD;                  // the flush has not ended: no seal
    size_t last = all.size - 5 - HEAD; // "three" and its header
    size_t at;
    for (size_t size = last; size < all.size; size++) {
        ck_assert_int_eq(read_records(slice_of(file, size), &at), ERR_OK);
        ck_assert_str_eq(texts, "one two ");
        ck_assert_uint_eq(at, last);
    }
    memset(file + all.size - 3, 0, 3); // the size grew, but the data was lost
    ck_assert_int_eq(read_records(all, &at), ERR_OK);
    ck_assert_str_eq(texts, "one two ");
}
END_TEST

// A seal reaches the disk with the next flush, which writes pages in any order.
START_TEST(a_power_failure_may_tear_a_seal)
{
    write_two_flushes();
    size_t size = read_file().size - HEAD;
    size_t at;
    memset(file + size - 5 - HEAD - HEAD, 0, HEAD);
    ck_assert_int_eq(read_records(slice_of(file, size), &at), ERR_OK);
    ck_assert_str_eq(texts, "one two ");
}
END_TEST

static void write_file(struct slice bytes)
{
    int fd = open(in_folder("disk/log"), O_WRONLY | O_TRUNC | O_CLOEXEC);
    ck_assert_int_eq(write(fd, bytes.data, bytes.size), (ssize_t)bytes.size);
    close(fd);
}

static void expect_refused_and_kept(struct slice bytes, const char *steps,
                                    size_t at)
{
    write_file(bytes);
    int err = journal_open(disk, "log", note_text, NULL, &journal);
    ck_assert_msg(err == ERR_PROTO, "after '%s', damage at byte %zu passes",
                  steps, at);
    ck_assert(slice_equal(read_file(), bytes));
}

// Creates a journal and runs `steps`: a(dd), f(lush), r(estart), o(pen again).
static void take_steps(const char *steps)
{
    unlink(in_folder("disk/log"));
    ck_assert_int_eq(try_open(), ERR_OK);
    for (; *steps != '\0'; steps++) {
        if (*steps == 'a') {
            add("x");
        } else if (*steps == 'f') {
            ck_assert_int_eq(journal_flush(journal), ERR_OK);
        } else if (*steps == 'r') {
            journal_restart(journal);
        } else {
            end();
            ck_assert_int_eq(try_open(), ERR_OK);
        }
    }
    journal_close(journal);
    journal = NULL;
}

static const struct ending {
    const char *steps;
    const char *appended; // all records, if the last flush appended; or NULL
} endings[] = {
    {"", NULL},        {"aaf", "x x "},   {"aafaf", "x x x "}, {"aff", "x "},
    {"afa", "x "},     {"afra", "x "},    {"afraaf", NULL},    {"afrf", NULL},
    {"raaff", NULL},   {"rafaf", "x x "}, {"aafafo", NULL},    {"rafoo", NULL},
    {"afoaf", "x x "},
};

static void damage_each_byte(const struct ending *e)
{
    static const unsigned char masks[] = {'1' ^ '2', 0x80};
    unsigned char copy[sizeof file];
    size_t size = read_file().size;
    size_t durable = e->appended != NULL ? size - HEAD : size;
    memcpy(copy, file, size);
    ck_assert_ptr_nonnull(freopen("/dev/null", "w", stderr)); // hide the logs
    for (size_t i = 0; i < size * sizeof masks; i++) {
        size_t at = i % size;
        size_t ended;
        copy[at] ^= masks[i / size];
        if (at < durable) {
            expect_refused_and_kept(slice_of(copy, size), e->steps, at);
        } else { // the last seal, which holds no data
            ck_assert_int_eq(read_records(slice_of(copy, size), &ended),
                             ERR_OK);
            ck_assert_str_eq(texts, e->appended);
        }
        copy[at] ^= masks[i / size];
    }
    for (size_t cut = 1; cut < size && e->appended == NULL; cut++)
        expect_refused_and_kept(slice_of(copy, cut), e->steps, cut);
}

START_TEST(damage_to_any_durable_byte_is_refused)
{
    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        take_steps(endings[i].steps);
        damage_each_byte(&endings[i]);
        end();
    }
}
END_TEST

// What write_two_flushes() leaves in the format without seals.
static const char unsealed[] =
    "journal1"
    "\x03\0\0\0\x08\0\0\0\0\0\0\0\xa9\x5e\x23\xcf\xb8\xc9\x1a\x78"
    "one"
    "\x03\0\0\0\x08\0\0\0\0\0\0\0\xb6\x76\x3f\xa2\x2a\x85\xe3\xab"
    "two"
    "\x05\0\0\0\x36\0\0\0\0\0\0\0\x3e\x76\x5c\x0c\x95\x04\x7f\xf3"
    "three";

START_TEST(a_journal_without_seals_opens)
{
    expect("");
    write_file(slice_of(unsealed, sizeof unsealed - 3));
    expect("one two ");
    write_file(slice_of(unsealed, sizeof unsealed - 1));
    expect("one two three ");
    expect("one two three ");
    ck_assert_int_eq(disk_open(in_folder("disk"), &disk), ERR_OK);
    damage_each_byte(&(struct ending){"o", NULL});
    end();
}
END_TEST

static void open_and_say(const void *)
{
    _exit(try_open() == ERR_PROTO ? 0 : 1);
}

START_TEST(a_message_names_the_file_and_the_byte)
{
    write_two_flushes();
    int fd = open(in_folder("disk/log"), O_WRONLY | O_CLOEXEC);
    ck_assert_int_eq(pwrite(fd, "X", 1, 8 + 3 * HEAD + 3), 1); // in "two"
    close(fd);
    struct child_end child = child_run(open_and_say, NULL);
    ck_assert_int_eq(child.status, 0);
    ck_assert_ptr_nonnull(strstr(child.text, "log: the record at byte 51 of "));
}
END_TEST

START_TEST(what_is_no_journal_is_refused)
{
    ck_assert_int_eq(disk_open(in_folder("disk"), &disk), ERR_OK);
    const char *const files[] = {"", "journal", "journal2", "some text"};
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        ck_assert_int_eq(disk_put(disk, "log", slice_text(files[i])), ERR_OK);
        ck_assert_int_eq(journal_open(disk, "log", note_text, NULL, &journal),
                         ERR_PROTO);
    }
    ck_assert_int_eq(journal_open(disk, "../log", note_text, NULL, &journal),
                     ERR_PROTO);
    disk_close(disk);
}
END_TEST

START_TEST(the_reader_may_refuse_a_record)
{
    ck_assert_int_eq(try_open(), ERR_OK);
    add("one");
    add("refuse");
    add("two");
    ck_assert_int_eq(journal_flush(journal), ERR_OK);
    end();
    ck_assert_int_eq(try_open(), ERR_LIMIT);
    ck_assert_str_eq(texts, "one refuse ");
    disk_close(disk);
}
END_TEST

static void fill_the_disk(const void *restarts)
{
    if (try_open() != ERR_OK)
        _exit(1);
    if (*(const bool *)restarts)
        journal_restart(journal);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){BIG / 2, BIG / 2});
    memset(journal_add(journal, BIG), 'x', BIG);
    if (journal_flush(journal) != ERR_FULL)
        _exit(2);
    add("more");
    if (journal_flush(journal) != ERR_FULL)
        _exit(3);
    end();
    _exit(access(in_folder("disk/.log.tmp"), F_OK) != 0 ? 0 : 4);
}

START_TEST(a_full_disk_keeps_what_was_flushed)
{
    write_two_flushes();
    for (int restarts = 0; restarts < 2; restarts++) {
        struct child_end child =
            child_run(fill_the_disk, &(bool){restarts == 1});
        ck_assert_int_eq(child.status, 0);
        expect("one two three ");
    }
}
END_TEST

static off_t file_size(void)
{
    struct stat now;
    ck_assert_int_eq(stat(in_folder("disk/log"), &now), 0);
    return now.st_size;
}

START_TEST(most_flushes_do_not_grow_the_file)
{
    ck_assert_int_eq(try_open(), ERR_OK);
    add("one");
    ck_assert_int_eq(journal_flush(journal), ERR_OK);
    off_t padded = file_size();
    add("two");
    ck_assert_int_eq(journal_flush(journal), ERR_OK);
    ck_assert_int_eq(file_size(), padded);
    off_t size = (off_t)journal_size(journal);
    struct slice at_crash = read_file();
    end();
    ck_assert_int_eq(file_size(), size);
    write_file(at_crash);
    expect("one two ");
}
END_TEST

static void flush_unsynced(const void *)
{
    if (disk_open(in_folder("disk"), &disk) != ERR_OK)
        _exit(1);
    child_refuse_call_on(SYS_fdatasync, next_descriptor(), EIO);
    if (journal_open(disk, "log", note_text, NULL, &journal) != ERR_OK)
        _exit(2);
    add("one");
    _exit(journal_flush(journal) == ERR_IO ? 0 : 3);
}

START_TEST(a_failed_sync_fails_the_flush)
{
    ck_assert_int_eq(child_run(flush_unsynced, NULL).status, 0);
}
END_TEST

static void add_second(void *)
{
    add("two");
}

static void let_a_thread_in(void *, enum crash_kind kind,
                            [[maybe_unused]] const char *name)
{
    struct thread *other;
    if (kind == CRASH_BEFORE_COMMIT &&
        thread_start("other", add_second, NULL, &other) == ERR_OK)
        thread_join(other);
}

static void share_without_a_lock(const void *)
{
    if (disk_open(in_folder("disk"), &disk) != ERR_OK ||
        journal_open(disk, "log", note_text, NULL, &journal) != ERR_OK)
        _exit(1);
    self_get()->on_crash_point = let_a_thread_in;
    add("one");
    (void)journal_flush(journal);
}

START_TEST(a_change_during_a_flush_aborts)
{
    struct child_end end = child_run(share_without_a_lock, NULL);
    ck_assert(WIFSIGNALED(end.status));
    ck_assert_msg(strstr(end.text, REPORT_TAG_MUTEX) != NULL &&
                      strstr(end.text, "journal_add") != NULL,
                  "%s", end.text);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"runtime", "most flushes do not grow the file",
         most_flushes_do_not_grow_the_file, 0},
        {"runtime", "a failed sync fails the flush",
         a_failed_sync_fails_the_flush, 0},
        {"runtime", "records are read in order", records_are_read_in_order, 0},
        {"runtime", "a restart replaces all records",
         a_restart_replaces_all_records, 0},
        {"runtime", "a crash during a flush leaves only whole records",
         a_flush_happens_or_is_cut_short, 0},
        {"runtime", "opening a journal rewrites its records",
         what_is_read_is_written_again, 0},
        {"runtime", "a torn flush is dropped",
         any_part_of_a_flush_may_be_missing, 0},
        {"runtime", "a power failure may tear a seal",
         a_power_failure_may_tear_a_seal, 0},
        {"runtime", "damage to any durable byte is refused",
         damage_to_any_durable_byte_is_refused, 0},
        {"runtime", "a journal without seals opens",
         a_journal_without_seals_opens, 0},
        {"runtime", "a message names the file and the byte",
         a_message_names_the_file_and_the_byte, 0},
        {"runtime", "a file that is not a journal is refused",
         what_is_no_journal_is_refused, 0},
        {"runtime", "the reader may refuse a record",
         the_reader_may_refuse_a_record, 0},
        {"runtime", "a full disk keeps what was flushed",
         a_full_disk_keeps_what_was_flushed, 0},
        {"runtime", "a change during another thread's flush aborts",
         a_change_during_a_flush_aborts, 0},
    };
    return unit_main(argc, argv, "journal", tests,
                     sizeof tests / sizeof tests[0]);
}
