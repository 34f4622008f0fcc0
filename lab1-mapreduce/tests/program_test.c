// The program as people use it: commands, outputs, errors, exit statuses.
#include <grp.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/random.h"
#include "common/runtime/thread.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/shell.h"
#include "grading/harness/check/unit.h"
#include "lab1-mapreduce/engine/output.h"
#include "lab1-mapreduce/tests/files.h"
#include "lab1-mapreduce/tests/shell.h"

enum {
    NOBODY = 65534,
    FAILED = 1,
    USAGE = 2,
    SOON_MS = 10000,
};

// The test's folder holds what this list says, besides mr, stdout and stderr:
// no temporary file or folder is left anywhere in it but those of a sanitizer
// or valgrind that was killed, and the student's logs.
static void expect_names(const char *list)
{
    const char *script = "names=$(ls -A | grep -vx "
                         "'mr\\|stdout\\|stderr\\|tsan.*\\|valgrind_proc.*\\|"
                         ".*\\.log' | "
                         "tr '\\n' ' '); printf %s \"$names\" >names";
    ck_assert_int_eq(system(script), 0);
    char *names = shell_read("names", NULL);
    ck_assert_int_eq(unlink("names"), 0);
    ck_assert_str_eq(names, list);
    free(names);
}

static void expect_file(const char *name, const char *wanted)
{
    char *text = shell_read(name, NULL);
    ck_assert_str_eq(text, wanted);
    free(text);
}

// --- Jobs ------------------------------------------------------------------

START_TEST(run_equals_sequential)
{
    shell_begin("mr");
    write_words("f0", random_seed(), 2000);
    write_words("f1", random_seed(), 200);
    ck_assert_int_eq(shell_run("mr run --app wc --split 5000 --out a f0 f1"),
                     0);
    ck_assert_int_eq(shell_run("mr sequential --app wc --out b f0 f1"), 0);
    expect_same_output("a", "b");
    ck_assert_int_eq(shell_run("mr local --app wc --split 5000 --out e f0 f1"),
                     0);
    expect_same_output("e", "b");
    ck_assert_int_eq(
        shell_run("mr run --app grep --arg 'the.*Lord' --out c f0 f1"), 0);
    ck_assert_int_eq(
        shell_run("mr sequential --app grep --arg 'the.*Lord' --out d f0 f1"),
        0);
    expect_same_output("c", "d");
    expect_names("a b c d e f0 f1 ");
}
END_TEST

START_TEST(merge_prints_all_in_order)
{
    shell_begin("mr");
    write_text("f0", "to be or not to be");
    ck_assert_int_eq(shell_run("mr run --app wc --reduces 3 --out a f0"), 0);
    ck_assert_int_eq(shell_run("mr merge a"), 0);
    expect_file("stdout", "be\t2\nnot\t1\nor\t1\nto\t2\n");
    expect_file("stderr", "");
}
END_TEST

START_TEST(run_ends_with_a_summary)
{
    shell_begin("mr");
    write_text("f0", "to be or not to be");
    ck_assert_int_eq(shell_run("mr run --app wc --reduces 3 --out a f0"), 0);
    char *text = shell_read("stderr", NULL);
    const char *wanted = "mr: wc: 1 maps and 3 reduces done in ";
    ck_assert_msg(strstr(text, wanted) != NULL, "%s", text);
    free(text);
    text = shell_read("stdout", NULL);
    ck_assert_msg(strstr(text, wanted) == NULL, "stdout holds: %s", text);
    free(text);
}
END_TEST

START_TEST(progress_is_shown_on_a_terminal)
{
    shell_begin("mr");
    write_words("f0", random_seed(), 3000);
    ck_assert_int_eq(
        shell_run("script -qec 'mr run --app wc --split 1000 --out a "
                  "f0' /dev/null </dev/null"),
        0);
    char *text = shell_read("stdout", NULL);
    ck_assert_msg(strstr(text, "maps ") != NULL &&
                      strstr(text, "/8  running ") != NULL &&
                      strstr(text, "done again ") != NULL,
                  "%s", text);
    free(text);
}
END_TEST

START_TEST(empty_output_folder_may_be_there)
{
    shell_begin("mr");
    write_text("f0", "one");
    ck_assert_int_eq(shell_run("mkdir a && mr run --app wc --out a f0"), 0);
    ck_assert_uint_eq(count_parts("a"), 8);
}
END_TEST

START_TEST(no_input_is_fine)
{
    shell_begin("mr");
    write_text("f0", "");
    ck_assert_int_eq(shell_run("mr run --app wc --out a f0 >&2 && mr merge a"),
                     0);
    expect_file("stdout", "");
    ck_assert_uint_eq(count_parts("a"), 8);
}
END_TEST

START_TEST(ten_thousand_tiny_files)
{
    shell_begin("mr");
    ck_assert_int_eq(mkdir("in", 0777), 0);
    for (int i = 0; i < 10000; i++) {
        char name[32];
        snprintf(name, sizeof name, "in/%d", i);
        write_text(name, i % 2 == 0 ? "all w7x" : "all w\nx\n");
    }
    ck_assert_int_eq(
        shell_run("mr run --app wc --out a in/* >&2 && mr merge a"), 0);
    expect_file("stdout", "all\t10000\nw\t10000\nx\t10000\n");
    ck_assert_int_eq(
        shell_run("mr run --app index --out b in/* >&2 && mr merge b | "
                  "grep ^all | wc -w"),
        0);
    expect_file("stdout", "10001\n");
}
END_TEST

START_TEST(giant_line_is_one_task)
{
    shell_begin("mr");
    ck_assert_int_eq(
        shell_run("yes 'some words' | head -n 700000 | tr '\\n' ' ' "
                  ">f0 && mr run --app wc --out a f0 >&2 && mr merge a"),
        0);
    expect_file("stdout", "some\t700000\nwords\t700000\n");
}
END_TEST

START_TEST(odd_names_and_repeated_files)
{
    shell_begin("mr");
    write_text("with space", "word\n");
    write_text("-dash", "word");
    write_text("new\nline", "other");
    ck_assert_int_eq(
        shell_run("mr run --app index --out a 'with space' ./-dash "
                  "'with space' 'new\nline' >&2 && mr merge a"),
        0);
    expect_file("stdout",
                "other\tnew\\x0aline\nword\t./-dash with\\x20space\n");
    ck_assert_int_eq(shell_run("mr run --app=wc --out=b -- 'with space' -dash "
                               "'with space' >&2 && mr merge b"),
                     0);
    expect_file("stdout", "word\t3\n");
}
END_TEST

// --- Master and workers by hand --------------------------------------------

// Waits until `mr status` says this of a master.
static void wait_for_status(pid_t master, const char *line)
{
    char script[128];
    snprintf(script, sizeof script,
             "mr status --cluster c 2>/dev/null | grep -qx '%s'", line);
    int64_t deadline_ms = clock_now_ms() + setting_stretched_ms(SOON_MS);
    while (system(script) != 0) {
        shell_expect_running(master);
        ck_assert_msg(clock_now_ms() < deadline_ms, "never: %s", line);
    }
}

// Unlike shell_run, it leaves the file stderr to the master.
static void run_worker(void)
{
    int status = system("mr worker --cluster c --name ann 2>ann");
    shell_fail_if_unsolved("ann");
    ck_assert_msg(status == 0, "the worker has failed: %s",
                  shell_read("ann", NULL));
}

START_TEST(master_waits_for_workers_and_tells_its_status)
{
    shell_begin("mr");
    write_text("f0", "one two");
    ck_assert_int_eq(shell_run("mkdir c"), 0);
    const char *const arguments[] = {"master", "--cluster", "c",  "--app", "wc",
                                     "--out",  "out",       "f0", NULL};
    pid_t master = shell_start(arguments);
    int64_t deadline_ms = clock_now_ms() + setting_stretched_ms(SOON_MS);
    while (system("mr status --cluster c >status 2>/dev/null") != 0) {
        shell_expect_running(master);
        ck_assert_int_lt(clock_now_ms(), deadline_ms);
    }
    char *text = shell_read("status", NULL);
    ck_assert_msg(
        strncmp(text, "phase          MAP\nmaps           0 of 1\n", 30) == 0,
        "%s", text);
    free(text);
    run_worker();
    ck_assert_int_eq(shell_wait(master), 0);
    ck_assert_uint_eq(count_parts("out"), 8);
}
END_TEST

// Starts a master without workers, in cluster c and with output a.
static pid_t begin_with_master(void)
{
    shell_begin("mr");
    write_text("f0", "one two");
    ck_assert_int_eq(shell_run("touch -d yesterday f0 && mkdir c"), 0);
    const char *const arguments[] = {"master", "--cluster", "c",  "--app", "wc",
                                     "--out",  "a",         "f0", NULL};
    pid_t master = shell_start(arguments);
    wait_for_status(master, "phase          MAP");
    return master;
}

START_TEST(missing_socket_is_reported)
{
    pid_t master = begin_with_master();
    ck_assert_int_eq(unlink("c/sock/master/s"), 0);
    int64_t deadline_ms = clock_now_ms() + setting_stretched_ms(SOON_MS);
    while (system("grep -q 'c/sock/master/s is missing' stderr") != 0)
        ck_assert_int_lt(clock_now_ms(), deadline_ms);
    kill(master, SIGTERM);
    ck_assert_int_eq(shell_wait(master), 128 + SIGTERM);
}
END_TEST

static void expect_change_fails_the_job(const char *change)
{
    pid_t master = begin_with_master();
    ck_assert_int_eq(system(change), 0);
    run_worker();
    ck_assert_int_eq(shell_wait(master), FAILED);
    ck_assert_int_eq(
        system("grep -q 'f0 has changed since the job began' stderr"), 0);
    ck_assert(!is_there("a"));
}

START_TEST(grown_input_fails_the_job)
{
    expect_change_fails_the_job("printf 'three four five' >f0");
}
END_TEST

START_TEST(rewritten_input_fails)
{
    expect_change_fails_the_job("printf 'two one' >f0");
}
END_TEST

START_TEST(replaced_input_fails)
{
    expect_change_fails_the_job(
        "printf 'two one' >f1 && touch -r f0 f1 && mv f1 f0");
}
END_TEST

START_TEST(two_masters_cannot_share_a_name)
{
    pid_t master = begin_with_master();
    ck_assert_int_eq(shell_run("mr master --cluster c --app wc --out b f0"),
                     FAILED);
    ck_assert(!is_there("b"));
    kill(master, SIGTERM);
    ck_assert_int_eq(shell_wait(master), 128 + SIGTERM);
    ck_assert(!is_there("a"));
}
END_TEST

// --- Errors ----------------------------------------------------------------

START_TEST(bad_usage_is_reported)
{
    shell_begin("mr");
    write_text("f0", "one");
    shell_expect_usage("mr", "missing command");
    shell_expect_usage("mr fly", "no such command: fly");
    shell_expect_usage("mr run --app wc f0", "run needs --out DIR");
    shell_expect_usage("mr run --out a f0", "run needs --app APP");
    shell_expect_usage("mr run --app wc --out a", "run needs FILE...");
    shell_expect_usage("mr run --app wc --out a --fly f0",
                       "run has no option --fly");
    shell_expect_usage("mr run --app wc --out a -w f0", "run has no option -w");
    shell_expect_usage("mr run f0 --app wc --out",
                       "option --out needs a value");
    shell_expect_usage("mr run --app wc --out a --workers 0 f0",
                       "--workers 0: not a number from 1 to 64");
    shell_expect_usage("mr run --app wc --out a --reduces 1001 f0",
                       "--reduces 1001: not a number from 1 to 1000");
    shell_expect_usage("mr run --app wc --out a --split 4M f0", "--split 4M");
    shell_expect_usage("mr run --app wc --out a "
                       "--split 99999999999999999999999999 f0",
                       "--split 9999");
    shell_expect_usage("mr merge", "merge needs DIR");
    shell_expect_usage("mr merge a b", "merge takes one DIR only");
    shell_expect_usage("mr worker --cluster c --name ann f0",
                       "worker takes no argument f0");
    expect_names("f0 ");
}
END_TEST

START_TEST(bad_application_is_reported)
{
    shell_begin("mr");
    write_text("f0", "one");
    shell_expect_usage("mr run --app sort --out a f0",
                       "no such application: sort (there are wc, index, grep)");
    shell_expect_usage("mr run --app grep --out a f0", "grep needs --arg");
    shell_expect_usage("mr run --app grep --arg '(' --out a f0",
                       "--arg ( is not a regular expression: ");
    shell_expect_usage("mr run --app wc --arg x --out a f0",
                       "wc takes no --arg");
    shell_expect_usage("mr sequential --app sort --out a f0",
                       "no such application");
    shell_expect_usage("mr local --app sort --out a f0", "no such application");
    expect_names("f0 ");
}
END_TEST

// The kernel makes up the content of some files when they are read. A sandbox
// may hide them.
static void expect_wrong_size(const char *command, const char *file)
{
    if (access(file, R_OK) != 0)
        return;
    char *script = xasprintf("mr %s --app wc --out a %s", command, file);
    shell_expect_usage(script, "its reported size does not match its content");
    free(script);
}

START_TEST(bad_input_is_reported)
{
    shell_begin("mr");
    write_text("f0", "one");
    ck_assert_int_eq(mkdir("folder", 0777), 0);
    shell_expect_usage("mr run --app wc --out a f0 f1",
                       "cannot read input file f1: not found");
    shell_expect_usage("mr run --app wc --out a f0 folder",
                       "cannot read input file folder: not a regular file");
    shell_expect_usage("mr run --app wc --out a f0 /dev/zero",
                       "cannot read input file /dev/zero: not a regular file");
    expect_wrong_size("local", "/proc/version");
    expect_wrong_size("run", "/proc/version");
    expect_wrong_size("sequential", "/proc/version");
    expect_names("f0 folder ");
}
END_TEST

START_TEST(unreadable_input_is_reported)
{
    shell_begin("mr");
    write_text("f0", "secret");
    ck_assert_int_eq(chmod("f0", 0), 0);
    ck_assert_int_eq(chmod(".", 0777), 0);
    ck_assert_int_eq(system("cp mr mine"), 0); // others may not see build/
    pid_t pid = fork();
    ck_assert_int_ge(pid, 0);
    if (pid == 0) { // root may read all: so be another
        if (geteuid() == 0 && (setgroups(0, NULL) != 0 || setgid(NOBODY) != 0 ||
                               setuid(NOBODY) != 0))
            _exit(99);
        execl("/bin/sh", "sh", "-c",
              "./mine run --app wc --out a f0 >stdout 2>stderr", NULL);
        _exit(98);
    }
    ck_assert_int_eq(shell_wait(pid), USAGE);
    shell_expect_complaint("cannot read input file f0: permission denied");
    expect_names("f0 mine ");
}
END_TEST

START_TEST(bad_output_folder_is_reported)
{
    shell_begin("mr");
    write_text("f0", "one");
    ck_assert_int_eq(shell_run("mkdir full && echo mine >full/file"), 0);
    shell_expect_usage("mr run --app wc --out full f0",
                       "output directory full is not empty");
    ck_assert_uint_eq(count_names("full"), 1);
    shell_expect_usage("mr run --app wc --out f0 f0",
                       "cannot use f0 as output directory: not a directory");
    shell_expect_usage("mr run --app wc --out no/where f0",
                       "cannot make output directory no/where: not found");
    shell_expect_usage("mr local --app wc --out full f0",
                       "output directory full is not empty");
    shell_expect_usage("mr sequential --app wc --out full f0 >&2",
                       "output directory full is not empty");
    expect_names("f0 full ");
}
END_TEST

START_TEST(invalid_setting_leaves_no_output)
{
    shell_begin("mr");
    write_text("f0", "one");
    ck_assert_int_eq(shell_run("LAB_SEED=x mr run --app wc --out a f0"), 2);
    ck_assert_int_eq(shell_run("LAB_LOG=x mr run --app wc --out b f0"), 2);
    expect_names("f0 ");
}
END_TEST

// Runs a job whose files cannot grow large. What the student's code prints goes
// through a pipe, and so does not fill the file stderr before the complaint.
static void expect_no_room(const char *command)
{
    char *script = xasprintf(
        "exit $({ { (ulimit -f 100 && mr %s --app wc --out a f0) 2>&1\n"
        "  echo $? >&3; } | grep -a 'mr: \\|not implemented' >&2; } 3>&1)",
        command);
    ck_assert_int_eq(shell_run(script), FAILED);
    shell_expect_complaint("cannot write ");
    free(script);
}

START_TEST(full_disk_is_reported)
{
    shell_begin("mr");
    ck_assert_int_eq(shell_run("seq 100000 | tr 0-9 a-j >f0"), 0);
    expect_no_room("run");
    shell_expect_complaint("a/_temporary/");
    expect_no_room("local");
    expect_no_room("sequential");
    expect_names("f0 ");
}
END_TEST

START_TEST(lost_output_is_reported)
{
    shell_begin("mr");
    write_text("f0", "one");
    ck_assert_int_eq(shell_run("mr run --app wc --out a f0"), 0);
    ck_assert_int_eq(shell_run("mr merge a >/dev/full"), FAILED);
    shell_expect_complaint("cannot write to standard output: no space");
    ck_assert_int_eq(shell_run("mr --help >/dev/full"), FAILED);
    shell_expect_complaint("cannot write to standard output");
    ck_assert_int_eq(shell_run("mr merge nothing"), FAILED);
    shell_expect_complaint("cannot read nothing/part-00000: not found");
    ck_assert_int_eq(shell_run("mkdir a/_temporary; mr merge a"), FAILED);
    shell_expect_complaint("the job that writes to a has not ended");
}
END_TEST

START_TEST(missing_part_is_reported)
{
    shell_begin("mr");
    ck_assert_int_eq(shell_run("mkdir a && echo x >a/part-00000 && "
                               "echo y >a/part-00003 && mr merge a"),
                     FAILED);
    shell_expect_complaint("cannot read a/part-00001: not found");
}
END_TEST

// Writes the outputs a, with 8 parts, and b, with 2 parts of other words.
static void begin_with_outputs(void)
{
    shell_begin("mr");
    ck_assert_int_eq(
        shell_run("seq 2000 | tr 0-9 a-j >f0 && seq 2000 | tr 0-9 k-t >f1 && "
                  "mr local --app index --out a f0 && "
                  "mr local --app index --reduces 2 --out b f1"),
        0);
}

// Copies the output a, and changes the copy. Merging it must print nothing.
static void expect_bad_copy(const char *change, const char *complaint)
{
    char *script =
        xasprintf("rm -rf c && cp -r a c && %s && mr merge c >merged", change);
    ck_assert_int_eq(shell_run(script), FAILED);
    shell_expect_complaint(complaint);
    expect_file("merged", "");
    free(script);
}

START_TEST(missing_last_part_is_reported)
{
    begin_with_outputs();
    expect_bad_copy("rm c/part-00007", "cannot read c/part-00007: not found");
}
END_TEST

START_TEST(changed_part_is_reported)
{
    begin_with_outputs();
    expect_bad_copy("sed -i '$d' c/part-00003", "do not match the checksum");
    expect_bad_copy("sed -i s/f0/f9/ c/part-00003",
                    "do not match the checksum");
    expect_bad_copy("cp -r b/. c/", "do not match the checksum");
}
END_TEST

START_TEST(complete_copy_is_merged)
{
    begin_with_outputs();
    shell_expect("cat a/* | wc -l", 0, "2000\n");
    shell_expect("mkdir c && cp a/* c && mr merge c | wc -l", 0, "2000\n");
    shell_expect("cp -r a/. b/ && mr merge b | wc -l", 0, "2000\n");
}
END_TEST

// Version 11.0 wrote the same parts, but no seal.
START_TEST(unsealed_output_is_printed_but_fails)
{
    begin_with_outputs();
    shell_expect("mr merge a >whole && mkdir c && cp a/part-* c", 0, "");
    shell_expect("sed -i '$d' c/part-00003 && mr merge c >merged", FAILED, "");
    shell_expect_complaint("the output may be incomplete");
    shell_expect(": >c/part-00003 && mr merge c >merged", FAILED, "");
    shell_expect_complaint("the output may be incomplete");
    shell_expect("cp a/part-* c && mr merge c >merged", FAILED, "");
    shell_expect_complaint("c has no file _SUCCESS-");
    shell_expect("cmp whole merged && wc -l <merged", 0, "2000\n");
}
END_TEST

struct rival {
    struct output output;
    char *why; // of its refusal
    atomic_int *ready;
};

static void start_with_rival(void *arg)
{
    struct rival *r = arg;
    ++*r->ready;
    while (*r->ready < 2) // ends: when the other thread has started
        thread_yield();
    r->why = output_make("out", &r->output);
}

START_TEST(refused_job_leaves_the_other_alone)
{
    enum { ROUNDS = 200 };
    shell_begin("mr");
    for (int round = 0; round < ROUNDS; round++) {
        atomic_int ready = 0;
        struct rival a = {.ready = &ready};
        struct rival b = {.ready = &ready};
        struct thread *thread = NULL;
        ck_assert_int_eq(thread_start("rival", start_with_rival, &a, &thread),
                         0);
        start_with_rival(&b);
        thread_join(thread);
        ck_assert((a.why == NULL) != (b.why == NULL));
        struct output *winner = a.why == NULL ? &a.output : &b.output;
        ck_assert_msg(access(winner->temporary, F_OK) == 0,
                      "the refused job has removed the other's files");
        output_drop(winner, 0);
        rmdir("out"); // the refused job may have created it
        free(a.why);
        free(b.why);
    }
}
END_TEST

START_TEST(missing_cluster_is_reported)
{
    shell_begin("mr");
    write_text("f0", "one");
    ck_assert_int_eq(shell_run("mr status --cluster nowhere"), USAGE);
    expect_names("f0 ");
    ck_assert_int_eq(
        shell_run("mr local --app wc --out a --cluster nowhere f0"), USAGE);
    expect_names("f0 ");
    ck_assert_int_eq(shell_run("mkdir c && mr status --cluster c"), FAILED);
    shell_expect_complaint("no answer from master in cluster c");
}
END_TEST

START_TEST(missing_tmpdir_is_reported)
{
    shell_begin("mr");
    write_text("f0", "one");
    ck_assert_int_eq(shell_run("TMPDIR=/no/such mr run --app wc --out a f0"),
                     FAILED);
    shell_expect_complaint("cannot make a directory in /no/such: not found");
}
END_TEST

START_TEST(help_is_help)
{
    shell_begin("mr");
    ck_assert_int_eq(
        shell_run("mr --help && for c in run local master worker "
                  "sequential merge status; do mr $c --help || exit 9; done"),
        0);
    expect_file("stderr", "");
    char *text = shell_read("stdout", NULL);
    ck_assert_ptr_nonnull(strstr(text, "usage: mr run --app APP [--arg TEXT] "
                                       "[--workers N] [--reduces N] [--split "
                                       "BYTES] --out DIR FILE...\n"));
    ck_assert_ptr_nonnull(strstr(text, "usage: mr status --cluster DIR "
                                       "[--master NAME]\n"));
    free(text);
}
END_TEST

// --- Signals and dying workers ---------------------------------------------

static void interrupt_with(int signal)
{
    const char *const arguments[] = {"run",   "--app", "wc", "--split", "1",
                                     "--out", "a",     "f0", NULL};
    pid_t run = shell_start(arguments);
    pid_t workers[8];
    int64_t deadline_ms = clock_now_ms() + setting_stretched_ms(SOON_MS);
    while (workers_of(run, workers, 8) < 4) {
        shell_expect_running(run);
        ck_assert_int_lt(clock_now_ms(), deadline_ms);
    }
    kill(run, signal);
    ck_assert_int_eq(shell_wait(run), 128 + signal);
    for (size_t i = 0; i < 4; i++)
        ck_assert_int_ne(kill(workers[i], 0), 0);
    expect_names("f0 ");
}

START_TEST(interrupted_run_leaves_nothing)
{
    shell_begin("mr");
    write_words("f0", random_seed(), 20000);
    interrupt_with(SIGINT);
    interrupt_with(SIGTERM);
}
END_TEST

// The signal comes while the output is being written, part by part.
static void interrupt_alone(const char *command)
{
    const char *const arguments[] = {command,     "--app", "index",
                                     "--reduces", "1000",  "--out",
                                     "a",         "f0",    NULL};
    pid_t job = shell_start(arguments);
    while (access("a/part-00000", F_OK) != 0 && !shell_has_ended(job))
        thread_yield();
    kill(job, SIGINT);
    int status = shell_wait(job);
    if (status == 0) // it was done before it looked for the signal
        ck_assert_int_eq(shell_run("rm a/part-* a/_SUCCESS-* && rmdir a"), 0);
    else
        ck_assert_int_eq(status, 128 + SIGINT);
    expect_names("f0 ");
}

START_TEST(interrupted_local_job_leaves_nothing)
{
    shell_begin("mr");
    write_words("f0", random_seed(), 20000);
    interrupt_alone("local");
    interrupt_alone("sequential");
    ck_assert_int_eq(
        shell_run("mkdir -p a/_temporary; mr local --app index --out a f0"), 2);
    shell_expect_complaint("after a crash, remove the directory");
}
END_TEST

START_TEST(run_gives_up_when_workers_only_die)
{
    shell_begin("mr");
    ck_assert_int_eq( // one task, too long for who lives so short
        shell_run("yes words | head -n 5000000 | tr '\\n' ' ' >f0"), 0);
    const char *const arguments[] = {"run", "--app", "wc", "--out",
                                     "a",   "f0",    NULL};
    pid_t run = shell_start(arguments);
    while (!shell_has_ended(run)) {
        pid_t workers[8];
        size_t count = workers_of(run, workers, 8);
        for (size_t i = 0; i < count; i++)
            kill(workers[i], SIGKILL);
    }
    ck_assert_int_eq(shell_wait(run), FAILED);
    ck_assert_int_eq(truncate("stdout", 0), 0); // the student's prints
    shell_expect_complaint(
        "workers have died and no task was done meanwhile; the "
        "last one died of signal 9");
    expect_names("f0 ");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"II", "mr run gives what mr sequential gives", run_equals_sequential,
         0},
        {"II", "mr merge prints all parts in order", merge_prints_all_in_order,
         0},
        {"II", "mr run ends with a summary", run_ends_with_a_summary, 0},
        {"II", "progress is shown on a terminal",
         progress_is_shown_on_a_terminal, 0},
        {"II", "the output directory may be there if it is empty",
         empty_output_folder_may_be_there, 0},
        {"II", "empty input gives empty parts", no_input_is_fine, 0},
        {"II", "10,000 tiny files are one job", ten_thousand_tiny_files, 40},
        {"II", "a giant line is one task", giant_line_is_one_task, 0},
        {"II", "files may have odd names and come twice",
         odd_names_and_repeated_files, 0},
        {"II", "a master waits for workers and shows its status",
         master_waits_for_workers_and_tells_its_status, 20},
        {"II", "two masters cannot share a name",
         two_masters_cannot_share_a_name, 20},
        {"II", "a missing socket is reported", missing_socket_is_reported, 20},
        {"II", "an input file that grows fails the job",
         grown_input_fails_the_job, 20},
        {"II", "a rewritten input fails the job", rewritten_input_fails, 20},
        {"II", "a replaced input fails the job", replaced_input_fails, 20},
        {"II", "bad usage is reported", bad_usage_is_reported, 0},
        {"II", "a bad application is reported", bad_application_is_reported, 0},
        {"II", "bad input is reported", bad_input_is_reported, 0},
        {"II", "unreadable input is reported", unreadable_input_is_reported, 0},
        {"II", "a bad output directory is reported",
         bad_output_folder_is_reported, 0},
        {"II", "an invalid setting leaves no output",
         invalid_setting_leaves_no_output, 0},
        {"II", "a full disk is reported", full_disk_is_reported, 20},
        {"II", "lost output is reported", lost_output_is_reported, 0},
        {"II", "mr merge reports a missing part", missing_part_is_reported, 0},
        {"II", "mr merge reports a missing last part",
         missing_last_part_is_reported, 0},
        {"II", "mr merge reports a changed part", changed_part_is_reported, 0},
        {"II", "mr merge accepts a complete copy", complete_copy_is_merged, 0},
        {"II", "mr merge prints an output without a seal, but fails",
         unsealed_output_is_printed_but_fails, 0},
        {"II", "a refused job leaves the running one alone",
         refused_job_leaves_the_other_alone, 30},
        {"II", "a missing cluster or master is reported",
         missing_cluster_is_reported, 0},
        {"II", "a TMPDIR that is not there is named",
         missing_tmpdir_is_reported, 0},
        {"II", "--help lists commands and options", help_is_help, 0},
        {"I", "an interrupted job without workers leaves nothing",
         interrupted_local_job_leaves_nothing, 20},
        {"II", "an interrupted run leaves nothing",
         interrupted_run_leaves_nothing, 20},
        {"III", "a run gives up when its workers only die",
         run_gives_up_when_workers_only_die, 60},
    };
    return unit_main(argc, argv, "lab1 program", tests,
                     sizeof tests / sizeof tests[0]);
}
