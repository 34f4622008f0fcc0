// The program as it is called: what it ends with, what it says, and what it
// leaves alone.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "grading/harness/check/shell.h"
#include "grading/harness/check/unit.h"
#include "grading/linear/tests/command.h"

#define BAD                                                                    \
    "[0 :invoke :write 1][0 :ok :write 1][1 :invoke :read nil]"                \
    "[1 :ok :read 2]\n"

START_TEST(html_does_not_overwrite_the_history)
{
    setup(BAD);
    expect("explain --html FILE FILE", 2, "--html would overwrite");
    expect("check FILE", 1, "NOT linearizable (2 operations");
    unlink(path);
}
END_TEST

START_TEST(html_replaces_only_a_picture)
{
    shell_begin("linear");
    shell_expect("linear gen --ops 5 >run1 && linear gen --ops 6 >run2 && "
                 "echo '<!DOCTYPE html><p>Notes' >notes.html && "
                 "ln -s run1 link.html && cat run1 notes.html >before",
                 0, "");
    shell_expect_usage("linear explain --html run1 run2",
                       "run1: --html would overwrite");
    shell_expect_usage("linear explain --html link.html run2",
                       "link.html: --html would overwrite");
    shell_expect_usage("linear explain --html notes.html run2",
                       "notes.html: --html would overwrite");
    shell_expect("cat run1 notes.html | cmp - before", 0, "");

    ck_assert_int_eq(shell_run("linear explain --html page run1"), 0);
    ck_assert_int_eq(shell_run("linear explain --html page run2"), 0);
    ck_assert_int_eq(shell_run(": >empty; linear explain --html empty run2"),
                     0);
    shell_expect("cmp page empty", 0, "");
    ck_assert_int_eq(shell_run("linear explain --html /dev/null run2"), 0);
}
END_TEST

// --- Nothing read is never a pass -------------------------------------------

#define LOG "INFO jepsen.util - "
#define MAELSTROM                                                              \
    "INFO [2026-01-02 10:00:00,010] jepsen worker 0 - jepsen.util "
#define SINCE_2023                                                             \
    "2025-06-23 17:56:59,435{GMT}\tINFO\t[jepsen worker 0] jepsen.util: "
#define SINCE_2026                                                             \
    "2026-08-01 17:56:59,435{GMT}\tINFO\t[jepsen worker 0] jepsen.print: "
#define TEST_MAP                                                               \
    "2026-08-01 17:56:58,435{GMT}\tINFO\t[main] jepsen.core: Running test:\n"  \
    "{:nemesis\n  :small-fault :check-small,\n   :other 1}\n"

START_TEST(nothing_read_is_no_pass)
{
    static const char *const nothing = "no operations in it";
    setup("");
    expect("check FILE", 2, nothing);
    expect("explain FILE", 2, nothing);
    expect("shrink FILE", 2, nothing);
    expect_of("x\n", "check --format porcupine --lenient yes FILE", 2, nothing);
    expect_of("x\n", "check --format lines --lenient yes FILE", 2, nothing);
    expect_of("x\n", "check --format jepsen --lenient yes FILE", 2, nothing);
    expect_of("x\n", "check --lenient yes FILE", 2,
              "unknown format: name it with --format");
    expect_of("lein test a.b\nINFO jepsen.core - Worker 4 starting\n",
              "check --format jepsen FILE", 2, nothing);
    unlink(path);
}
END_TEST

START_TEST(what_was_skipped_decides_nothing)
{
    setup(LOG "0 :invoke :write 1\n" LOG "0 :ok :write 1\n" LOG "1 :ok\n");
    expect("check FILE", 2, "not a line of a Jepsen log");
    expect("check --lenient yes FILE", 3,
           "unknown: the parsed lines are linearizable (1 operation, 1 key; "
           "skipped: 1 line)");
    expect("explain --lenient yes FILE", 3, "skipped 1 line that could not");
    expect("shrink --lenient yes FILE", 3, "skipped 1 line that could not");
    expect_of(
        LOG "0 :invoke\n" LOG "1 :invoke :read nil\n" LOG "1 :ok :read 1\n",
        "check --lenient yes FILE", 3, "a skipped line may be the reason");
    unlink(path);
}
END_TEST

START_TEST(what_failed_decides_nothing)
{
    setup("[1 :invoke :write 1]\n[1 :fail :write 1 :no-conns]\n");
    expect("check FILE", 3,
           "unknown: no operation has succeeded (0 operations, 1 key; failed: "
           "1)");
    expect_of(LOG "0 :invoke :write 1\n" LOG "0 :info :write 1 :timeout\n",
              "check FILE", 3, "no operation has succeeded (1 operation,");
    unlink(path);
}
END_TEST

START_TEST(what_nil_means_is_not_guessed)
{
    static const char lost[] = "[1 :invoke :write 1][1 :ok :write 1]"
                               "[1 :invoke :read nil][1 :ok :read nil]";
    setup(lost);
    expect("check FILE", 3,
           "unknown: it is linearizable if a read of nil says");
    expect("check FILE", 3, "lost write: 1's Get saw no value");
    expect("check --nil-read unknown FILE", 0, "linearizable");
    expect("check --nil-read absent FILE", 1, "NOT linearizable");
    expect_of("[1 :invoke :read nil][1 :ok :read nil]", "check FILE", 0,
              "linearizable");
    unlink(path);
}
END_TEST

#define FAILED_CAS(error)                                                      \
    LOG "0 :invoke :write 1\n" LOG "0 :ok :write 1\n" LOG                      \
        "1 :invoke :cas [1 2]\n" LOG "1 :fail :cas [1 2]" error "\n"

START_TEST(a_failed_cas_need_not_have_run)
{
    setup(FAILED_CAS("\t:connection-refused"));
    expect("check FILE", 0, "linearizable (1 operation, 1 key; failed: 1)");
    write_file(FAILED_CAS(""));
    expect("check FILE", 3, "the log does not say that they ran");
    expect_of(FAILED_CAS("") LOG "0 :invoke :read nil\n" LOG "0 :ok :read 2\n",
              "check FILE", 1, "NOT linearizable");
    unlink(path);
}
END_TEST

START_TEST(a_log_may_be_cut_off)
{
    setup(LOG "0 :invoke :write 12\n" LOG "0 :ok :write 12\n" LOG
              "1 :invoke :read nil\n" LOG "1 :ok :read 1");
    expect("check FILE", 3, "last line, which has no newline and may be cut");
    expect_of(LOG "0 :invoke :write 12\n" LOG "0 :ok :write 12\n" LOG
                  "1 :invoke :read nil\n" LOG "1 :ok :read 2",
              "check FILE", 1, "value from nowhere");
    expect_of(LOG "0 :invoke :read nil\n" LOG "0 :ok :read 7\n" LOG
                  "1 :invoke :read nil\n" LOG "1 :ok :read 1",
              "check FILE", 1, "NOT linearizable");
    unlink(path);
}
END_TEST

START_TEST(packed_files_are_read)
{
    char command[SAID_MAX];
    setup(BAD);
    snprintf(command, sizeof command, "gzip '%s' && mv '%s.gz' '%s'", path,
             path, path);
    ck_assert_int_eq(system(command), 0);
    expect("check FILE", 1, "NOT linearizable (2 operations");
    expect("check FILE", 1, "certain from line 1 on");
    ck_assert_int_eq(truncate(path, 40), 0);
    expect("check FILE", 2, "gzip cannot unpack it");
    unlink(path);
}
END_TEST

// --- Formats as people have them --------------------------------------------

START_TEST(logs_of_jepsen_are_read)
{
    static const char *const before[] = {
        "",
        LOG,
        MAELSTROM,
        SINCE_2023,
        SINCE_2026,
        (TEST_MAP SINCE_2026),
        ("lein test a.b\n\nINFO jepsen.core - Worker 4 starting\n" LOG)};
    setup("");
    for (size_t i = 0; i < sizeof before / sizeof before[0]; i++) {
        char text[SAID_MAX];
        const char *own = strrchr(before[i], '\n');
        const char *b = own != NULL ? own + 1 : before[i];
        snprintf(text, sizeof text,
                 "%s0\t:invoke\t:write\t1\n%s0\t:ok\t:write\t1\n"
                 "%s1\t:invoke\t:read\tnil\n%s1\t:ok\t:read\t7\n",
                 before[i], b, b, b);
        expect_of(text, "check FILE", 1, "NOT linearizable (2 operations");
        strcpy(strrchr(text, '7'), "1\n");
        expect_of(text, "check FILE", 0, "linearizable (2 operations, 1 key)");
    }
    // A failed write has its reason, and so has one of unknown outcome.
    expect_of(LOG "0 :invoke :write 1\n" LOG "0 :fail :write 1 :no-conns\n" LOG
                  "1 :invoke :read nil\n" LOG "1 :ok :read 1\n",
              "check FILE", 1, "whose write was reported failed");
    unlink(path);
}
END_TEST

static void write_utf16(const char *text, bool big, bool mark)
{
    FILE *out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    if (mark)
        fputs(big ? "\xfe\xff" : "\xff\xfe", out);
    for (; *text != '\0'; text++) {
        fputc(big ? 0 : *text, out);
        fputc(big ? *text : 0, out);
    }
    fclose(out);
}

START_TEST(files_of_windows_programs_are_read)
{
    static const char bad[] = "[0 :invoke :write 1]\r\n[0 :ok :write 1]\r\n"
                              "[1 :invoke :read nil]\r\n[1 :ok :read 2]\r\n";
    static const char wrong[] = "NOT linearizable (2 operations";
    char text[sizeof bad + 3];
    setup(bad);
    expect("check FILE", 1, wrong);
    snprintf(text, sizeof text, "\xef\xbb\xbf%s", bad);
    expect_of(text, "check FILE", 1, wrong);
    expect_of("0 :invoke :write 1\r0 :ok :write 1\r1 :invoke :read nil \r"
              "1 :ok :read 2\r",
              "check FILE", 1, wrong);
    for (int i = 0; i < 4; i++) {
        write_utf16(bad, i % 2 == 1, i / 2 == 1);
        expect("check FILE", 1, wrong);
    }
    unlink(path);
}
END_TEST

static void append(const char *bytes)
{
    FILE *out = fopen(path, "a");
    ck_assert_ptr_nonnull(out);
    fputs(bytes, out);
    fclose(out);
}

START_TEST(invalid_utf16_is_refused_with_its_line)
{
    setup("");
    write_utf16("[0 :invoke :write 1]\n[0 :ok :write 1]\n", false, true);
    append("\x01"); // half a character, at the end
    expect("check FILE", 0, "linearizable (1 operation");
    append("\xdc"); // now it is the second half of a surrogate pair
    expect("check FILE", 2, ":3: invalid UTF-16");
    unlink(path);
}
END_TEST

// --- Explanations are true --------------------------------------------------

#define WRITE(p, v)                                                            \
    "[" #p " :invoke :write " #v "]\n[" #p " :ok :write " #v "]\n"
#define READ(p, v) "[" #p " :invoke :read nil]\n[" #p " :ok :read " #v "]\n"
#define KEY_READ(k, v)                                                         \
    "[1 :invoke :read [" #k " nil]]\n[1 :ok :read [" #k " " #v "]]\n"

START_TEST(sentences_say_what_is_certain)
{
    setup("[1 :invoke :write 1]\n[2 :invoke :write 2]\n[1 :ok :write 1]\n"
          "[2 :ok :write 2]\n[1 :invoke :read nil]\n[2 :invoke :read nil]\n"
          "[1 :ok :read 1]\n[2 :ok :read 2]\n");
    expect("check FILE", 1,
           "stale read: 1's Get = '1' and 2's Get = '2' cannot both be right: "
           "one");
    // The last write of what was seen, and the one that replaced it.
    expect_of(WRITE(1, 1) WRITE(1, 1) WRITE(1, 2) READ(2, 1), "check FILE", 1,
              "3 operations suffice");
    // The first of two violations.
    expect_of(WRITE(1, 1) WRITE(1, 2) READ(2, 1) READ(2, 2) READ(2, 1),
              "check FILE", 1, "It is certain from line 6 on; 3 operations");
    expect_of(
        "{:process 1, :type :invoke, :f :put, :key \"k\", :value \"x\"}\n"
        "{:process 1, :type :ok, :f :put, :key \"k\", :value \"x\"}\n"
        "{:process 1, :type :invoke, :f :append, :key \"k\", :value \"a\"}\n"
        "{:process 2, :type :invoke, :f :get, :key \"k\", :value nil}\n"
        "{:process 1, :type :ok, :f :append, :key \"k\", :value \"a\"}\n"
        "{:process 2, :type :ok, :f :get, :key \"k\", :value \"\"}\n",
        "check FILE", 1, "would have been right with, for example, 'x'");
    // A value that was written twice is not there all the time.
    write_file(WRITE(1, 1) WRITE(1, 3) READ(2, 3) WRITE(1, 1) WRITE(1, 2)
                   READ(2, 1));
    char said[SAID_MAX];
    ck_assert_int_eq(run((char[]){"explain FILE"}, said), 1);
    ck_assert_ptr_null(strstr(said, "= '1'\n=")); // no lane
    ck_assert_ptr_nonnull(strstr(said, "certainly been replaced"));
    unlink(path);
}
END_TEST

START_TEST(values_may_have_been_there_before)
{
    setup(READ(1, 0) "[2 :invoke :write 0]\n[2 :fail :write 0]\n");
    expect("check FILE", 1, "1's Get saw '0', but no write of it had started");
    expect("check FILE", 1, "this one is linearizable: --init 0");
    expect("check --init 0 FILE", 0, "linearizable");
    write_file("[1 :invoke :read nil]\n[1 :ok :read \"a b\"]\n");
    expect("check FILE", 1, "this one is linearizable: --init 'a b'\n");
    write_file(KEY_READ(a, 7) KEY_READ(b, 8) KEY_READ(b, 8));
    expect("check FILE", 1, "this one is linearizable: --init unknown, or");
    expect("check --init unknown FILE", 0, "linearizable");
    write_file(KEY_READ(a, 7) KEY_READ(b, 8) KEY_READ(b, 9));
    expect("check --init unknown FILE", 1, "is assumed to begin with '8'");
    write_file("[2 :invoke :append 7][2 :ok :append 7]" READ(2, 577));
    expect("check --init unknown FILE", 0, "linearizable");
    write_file(KEY_READ(1, 7) KEY_READ("1", 8));
    expect("check --init unknown FILE", 0, "linearizable (2 operations, 2 k");
    unlink(path);
}
END_TEST

// Each value that a read saw may be the initial one. The last of them is.
START_TEST(an_untried_initial_value_is_no_violation)
{
    enum { VALUES = 70 };
    setup("");
    FILE *out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    for (int i = 1; i <= VALUES; i++)
        fprintf(out, "[%d :invoke :read nil]\n", i);
    for (int i = 1; i < VALUES; i++)
        fprintf(out, "[0 :invoke :write %d][0 :ok :write %d]\n", i, i);
    for (int i = 1; i <= VALUES; i++)
        fprintf(out, "[%d :ok :read %d]\n", i, i);
    fclose(out);
    expect("check --init 70 FILE", 0, "linearizable");
    expect("check --init unknown FILE", 3, "too many initial values");
    unlink(path);
}
END_TEST

START_TEST(operations_are_found_in_the_file)
{
    setup("[:nemesis :info :start nil]\n" WRITE(1, 1) READ(2, 7));
    expect("check FILE", 1, "It is certain from line 5 on");
    expect_of("[{:process 1 :type :invoke :f :read :index 3} {:process 1 :type "
              ":ok :f :read :value 7 :index 8}]",
              "check FILE", 1, "It is certain from :index 8 on");
    expect_of("{\"c\":\"c\",\"op\":\"get\",\"k\":\"k\",\"t0\":12,\"t1\":15,"
              "\"r\":\"ok\",\"v\":\"7\"}\n",
              "check FILE", 1, "It is certain from time 15 on");
    unlink(path);
}
END_TEST

START_TEST(all_wrong_keys_are_named)
{
    setup(KEY_READ(a, nil) KEY_READ(c, 7) KEY_READ(b, 8) KEY_READ(a, 9));
    expect("check FILE", 1, "3 keys are wrong: 'a', 'c', 'b'");
    expect("check FILE", 1, "key 'c': value from nowhere: 1's Get saw '7'");
    unlink(path);
}
END_TEST

// --- Other types ------------------------------------------------------------

#define DOES(p, f, v) "[" #p " :invoke :" f " " v "][" #p " :ok :" f " " v "]\n"

START_TEST(locks_and_queues_are_explained)
{
    setup(DOES(1, "acquire", "nil") DOES(2, "acquire", "nil"));
    expect("explain FILE", 1,
           "two holders: 1's Acquire and 2's Acquire both succeeded, and nei");
    expect_of(DOES(1, "acquire", "nil") DOES(2, "release", "nil")
                  DOES(2, "release", "nil"),
              "check FILE", 1, "released twice: 2's Release and 2's Release");
    expect_of(DOES(1, "acquire",
                   "nil") "[2 :invoke :release nil]"
                          "[2 :info :release nil]" DOES(3, "acquire", "nil")
                              DOES(4, "acquire", "nil"),
              "check FILE", 1,
              "3 Acquires succeeded, but only 1 Release had started");
    expect_of(
        "{\"c\":\"a\",\"op\":\"enqueue\",\"k\":\"q\",\"v\":\"1\",\"t0\":1,"
        "\"t1\":2,\"r\":\"fail\"}\n{\"c\":\"b\",\"op\":\"dequeue\",\"k\":\"q\","
        "\"v\":\"1\",\"t0\":3,\"t1\":4,\"r\":\"ok\"}\n",
        "check FILE", 1, "whose Enqueue was reported failed");
    expect_of(DOES(1, "acquire", "nil") DOES(1, "release", "nil")
                  DOES(2, "acquire", "nil"),
              "check FILE", 0, "linearizable (3 operations");
    expect_of(DOES(1, "acquire", "[a nil]") DOES(2, "acquire", "[b nil]")
                  DOES(1, "release", "[b nil]"),
              "check FILE", 0, "linearizable (3 operations");
    expect_of(DOES(1, "release", "nil"), "check FILE", 1, "no Acquire of it");
    expect_of(DOES(1, "enqueue", "1") DOES(1, "enqueue", "2")
                  DOES(2, "dequeue", "2"),
              "explain FILE", 1,
              "out of order: 2's Dequeue = '2', but '1' had been enqueued");
    expect_of(DOES(1, "enqueue", "1") DOES(2, "dequeue", "nil"), "check FILE",
              1, "not empty: 2's Dequeue: empty, but '1' was in the queue");
    expect_of(DOES(1, "dequeue", "7"), "check FILE", 1, "no Enqueue of it had");
    unlink(path);
}
END_TEST

#define ESCAPE "\\u001b"

START_TEST(a_value_keeps_its_accents)
{
    // An e with an accent, a backslash, and a mark that reverses the text.
    setup("{\"c\":\"c\",\"op\":\"get\",\"k\":\"k\",\"t0\":1,\"t1\":2,"
          "\"r\":\"ok\",\"v\":\"\\u00e9\\\\\\u202e\"}\n");
    char said[SAID_MAX];
    char words[] = "explain FILE";
    ck_assert_int_eq(run(words, said), 1);
    ck_assert_ptr_nonnull(strstr(said, "saw '\xc3\xa9\\x5c\\xe2\\x80\\xae'"));
    unlink(path);
}
END_TEST

START_TEST(names_do_not_change_the_terminal)
{
    setup("{\"c\":\"" ESCAPE "c\",\"op\":\"get\",\"k\":\"" ESCAPE "k\","
          "\"t0\":1,\"t1\":2,\"r\":\"ok\",\"v\":\"" ESCAPE "v\"}\n");
    char said[SAID_MAX];
    char words[] = "explain FILE";
    ck_assert_int_eq(run(words, said), 1);
    ck_assert_ptr_null(strchr(said, '\x1b'));
    ck_assert_ptr_nonnull(strstr(said, "\\x1bc's Get saw '\\x1bv'"));
    unlink(path);
}
END_TEST

START_TEST(what_could_not_be_planted_is_not_written)
{
    char said[SAID_MAX];
    char words[] = "gen --ops 20 --keys 2 --plant twice";
    ck_assert_int_eq(run(words, said), 2);
    ck_assert_ptr_nonnull(strstr(said, "no Get is suitable"));
    ck_assert_ptr_null(strchr(said, '{'));
}
END_TEST

START_TEST(models_must_be_models)
{
    setup(BAD);
    expect("check --model FILE FILE", 2, "--model: ");
    expect("check --model no.so FILE", 2, "./no.so: cannot open");
    unlink(path);
}
END_TEST

START_TEST(verdicts_are_json_for_programs)
{
    setup(WRITE(1, 1) WRITE(1, 2) READ(2, 1));
    expect("check --json yes FILE", 1,
           "\"verdict\":\"violation\",\"operations\":3,\"failed\":0,"
           "\"skipped\":0,\"keys\":1,\"wrong\":[\"\"],\"kind\":\"stale read\"");
    expect("check --json yes FILE", 1,
           "{\"client\":\"2\",\"operation\":\"Get = '1'\",\"called\":5,"
           "\"returned\":6}]}\n");
    expect_of(WRITE(1, 1), "check --json yes FILE", 0,
              "\"verdict\":\"linearizable\"");
    expect_of("[1 :invoke :write 1]", "check --json yes FILE", 3,
              "\"doubt\":\"no operation has succeeded\",\"wrong\":[]}\n");
    unlink(path);
}
END_TEST

#define TXN(process, call, value)                                              \
    "{:type :invoke :process " #process " :value [" call "]}\n"                \
    "{:type :ok :process " #process " :value [" value "]}\n"

START_TEST(real_time_orders_registers)
{
    setup(TXN(1, "[:w x 1]", "[:w x 1]") TXN(1, "[:w x 2]", "[:w x 2]")
              TXN(2, "[:r x nil]", "[:r x 1]"));
    expect("check FILE", 1,
           "NOT strictly serializable (3 transactions, 1 key)");
    expect("check --linearizable-keys yes FILE", 1, "stale read: ");
    expect("convert --to lines FILE", 2, "Elle's histories cannot be");
    unlink(path);
}
END_TEST

START_TEST(an_error_may_have_several_lines)
{
    setup("0\t:invoke\t:write\t1\n0\t:info\t:write\t1\tERROR: no leader\n"
          "  Detail: {:type :failure, :info 1}\n503 Service Unavailable\n"
          "1\t:invoke\t:read\tnil\n1\t:ok\t:read\t1\n");
    expect("check FILE", 0, "linearizable (2 operations, 1 key)");
    expect_of("0 :invoke :write 1\n0 :fail :write 1 no\n1 :invok :read nil\n",
              "check FILE", 2, ":3: not a line of a Jepsen log");
    expect_of("0 :invoke :write 1\n0 :ok :write 1\nDetail\n", "check FILE", 2,
              ":3: not a line of a Jepsen log");
    unlink(path);
}
END_TEST

// Or the file's name would be taken for the value.
START_TEST(switches_are_yes_or_no)
{
    setup(BAD);
    expect("check --lenient FILE", 2, "': it must be yes or no");
    expect("check --lenient no FILE", 1, "NOT linearizable");
    unlink(path);
}
END_TEST

START_TEST(help_tells_how_it_ends)
{
    expect("check --help", 0, "Exit status: 0 linearizable, 1 not");
    expect("explain --help", 0, "Exit status: 0 linearizable, 1 not");
    expect("shrink --help", 0, "Exit status: 0 linearizable, 1 not");
    expect("check --help", 0, "lines, porcupine, jepsen: skip lines that");
}
END_TEST

// Only the number of writes shows that the reads alternate too often.
START_TEST(an_excerpt_is_marked)
{
    enum { WRITES = 14 };
    char said[SAID_MAX];
    setup(BAD);
    ck_assert_int_eq(run((char[]){"check FILE"}, said), 1);
    ck_assert_ptr_null(strstr(said, "excerpt"));
    FILE *out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    for (int i = 0; i < WRITES; i++)
        fprintf(out, "[%d :invoke :write %d]\n", i + 1, i % 2);
    for (int i = 0; i <= WRITES; i++)
        fprintf(out, "[0 :invoke :read nil][0 :ok :read %d]\n", i % 2);
    fclose(out);
    expect("check FILE", 1, "an excerpt: `linear shrink` prints");
    expect("check --json yes FILE", 1, "\"excerpt\":true");
    ck_assert_int_eq(run((char[]){"shrink FILE"}, said), 1);
    expect_of(said, "check FILE", 1, "NOT linearizable");
    unlink(path);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"linear", "a picture does not overwrite the history",
         html_does_not_overwrite_the_history, 0},
        {"linear", "a picture replaces only an earlier picture",
         html_replaces_only_a_picture, 0},
        {"linear", "a file without operations does not pass",
         nothing_read_is_no_pass, 0},
        {"linear", "a file with skipped lines does not pass",
         what_was_skipped_decides_nothing, 0},
        {"linear", "a run in which all failed does not pass",
         what_failed_decides_nothing, 0},
        {"linear", "reads of nil do not decide unless it is said how",
         what_nil_means_is_not_guessed, 0},
        {"linear", "a failed cas in a log proves no violation",
         a_failed_cas_need_not_have_run, 0},
        {"linear", "a log that is cut off in a value is no violation",
         a_log_may_be_cut_off, 0},
        {"linear", "files of gzip are read", packed_files_are_read, 0},
        {"linear", "all logs of Jepsen are read", logs_of_jepsen_are_read, 0},
        {"linear", "files that Windows programs save are read",
         files_of_windows_programs_are_read, 0},
        {"linear", "invalid UTF-16 is refused with its line",
         invalid_utf16_is_refused_with_its_line, 0},
        {"linear", "a sentence says what is certain",
         sentences_say_what_is_certain, 0},
        {"linear", "a value that keys may begin with is suggested",
         values_may_have_been_there_before, 0},
        {"linear", "an initial value that was not tried proves no violation",
         an_untried_initial_value_is_no_violation, 0},
        {"linear", "an operation is told by its place in the file",
         operations_are_found_in_the_file, 0},
        {"linear", "an explanation says if it lists only an excerpt",
         an_excerpt_is_marked, 30},
        {"linear", "all wrong keys are named", all_wrong_keys_are_named, 0},
        {"linear", "what is wrong with a lock or a queue is told",
         locks_and_queues_are_explained, 0},
        {"linear", "a value keeps its accents", a_value_keeps_its_accents, 0},
        {"linear", "names do not change the terminal",
         names_do_not_change_the_terminal, 0},
        {"linear", "a history without its planted violation is not written",
         what_could_not_be_planted_is_not_written, 0},
        {"linear", "a file that is no model is told", models_must_be_models, 0},
        {"linear", "programs get the verdict as JSON",
         verdicts_are_json_for_programs, 0},
        {"linear", "real time orders Elle's registers",
         real_time_orders_registers, 0},
        {"linear", "an error in history.txt may have several lines",
         an_error_may_have_several_lines, 0},
        {"linear", "a switch is followed by yes or no", switches_are_yes_or_no,
         0},
        {"linear", "help tells how it ends", help_tells_how_it_ends, 0},
    };
    return unit_main(argc, argv, "linear program", tests,
                     sizeof tests / sizeof tests[0]);
}
