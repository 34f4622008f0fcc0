// `watch` must agree with `check`, follow growing files, and bound its memory.
//
// LINEAR_HISTORIES is the number of histories (`make linear-random`: 100,000).
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/unit.h"
#include "grading/linear/program/program.h"
#include "grading/linear/tests/command.h"
#include "grading/linear/tests/served.h"
#include "grading/linear/watch/source.h"
#include "grading/linear/watch/window.h"

enum {
    HISTORIES = 1100,
    LONG = 4000, // operations
};

#define WATCH "watch --idle-ms 1 "
#define WRITE(v) "[1 :invoke :write " #v "]\n[1 :ok :write " #v "]\n"
#define READ(v) "[2 :invoke :read nil]\n[2 :ok :read " #v "]\n"

// --- Random histories --------------------------------------------------------

struct sample {
    char *text; // owned
    size_t size;
    bool in_order; // the text is events in time order
    struct linear_arguments a;
};

static void draw_sample(struct random *r, const struct serving *serving,
                        const char *counter, struct sample *s)
{
    struct linear_history h;
    *s = (struct sample){.a.model =
                             serving->type == SERVED_COUNTER ? counter : NULL};
    served_draw(r, serving, &h);
    FILE *out = open_memstream(&s->text, &s->size);
    if (serving->ops == LONG)
        served_write_events(out, &h);
    else
        s->in_order = served_write(r, out, &h);
    fclose(out);
    linear_history_release(&h);
}

static struct serving draw_serving(struct random *r, unsigned long number)
{
    struct serving s = {.type = (enum served_type)(number % SERVED_TYPES)};
    s.ops = 4 + random_below(r, 30);
    s.keys = 1 + (unsigned)random_below(r, 3);
    s.clients = 1 + (unsigned)random_below(r, 4);
    s.values = 3 * (unsigned)random_below(r, 2);
    s.unknown = 10 * (unsigned)random_below(r, 2);
    s.bugs = 3 * (unsigned)random_below(r, 3);
    return s;
}

// Feeds a window with chunks that may end anywhere. Returns whether the history
// passes, and sets *most to the window's peak size in bytes.
static bool passes_window(const struct sample *s, size_t *most)
{
    struct window w;
    struct linear_reading how;
    ck_assert_ptr_null(judged_reading(&s->a, &how));
    window_init(&w, how, (struct linear_options){}, s->a.window);
    *most = 0;
    for (size_t at = 0; at < s->size && w.doubt == NULL;) {
        size_t size =
            window_room(&w) < s->size - at ? window_room(&w) : s->size - at;
        buf_append(&w.text, s->text + at, size);
        at += size;
        *most = w.text.size > *most ? w.text.size : *most;
        window_check(&w, at == s->size);
    }
    bool passed = w.doubt == NULL;
    window_release(&w);
    return passed;
}

// Whether `watch` would stop if the writer paused after `size` bytes.
static bool stops_at(const struct sample *s, size_t size)
{
    struct judged j = {.wrong = 0};
    ck_assert_ptr_null(judged_reading(&s->a, &j.how));
    j.how.growing = true;
    linear_history_init(&j.h);
    char *bad = linear_read_copy("", slice_of(s->text, size), &j.how, &j.h);
    ck_assert_msg(bad == NULL, "after %zu bytes%s", size, bad);
    if (j.h.count > 0)
        judged_decide(&j);
    bool stops = judged_is_final(&j);
    judged_release(&j);
    return stops;
}

// Unlike a file, a pipe has a certain end, even if calls are open.
static void pipe_to_stdin(const struct sample *s)
{
    int ends[2];
    ck_assert_int_eq(pipe2(ends, O_NONBLOCK), 0);
    ck_assert_int_eq(write(ends[1], s->text, s->size), (ssize_t)s->size);
    close(ends[1]);
    dup2(ends[0], STDIN_FILENO);
    close(ends[0]);
}

static int run_sample(const struct sample *s, bool watch, char said[SAID_MAX])
{
    char *words = xasprintf(
        "%s %d %s %s %s %s -", watch ? "watch --window" : "check --threads",
        watch ? (int)s->a.window : 1, s->a.init != NULL ? "--init" : "",
        s->a.init != NULL ? s->a.init : "", s->a.model != NULL ? "--model" : "",
        s->a.model != NULL ? s->a.model : "");
    pipe_to_stdin(s);
    int status = run(words, said);
    free(words);
    return status;
}

// Runs `watch` and `check`, which must agree. Returns their exit status.
static int expect_same(const struct sample *s, size_t pause)
{
    char checked[SAID_MAX];
    char watched[SAID_MAX];
    int status = run_sample(s, false, checked);
    bool same =
        run_sample(s, true, watched) == status && strcmp(watched, checked) == 0;
    bool early = s->in_order && status != JUDGED_WRONG && stops_at(s, pause);
    if (!same || early || status == JUDGED_BAD) {
        fprintf(stderr, "%s\ncheck: %swatch: %s", s->text, checked, watched);
        ck_abort_msg("they differ with --window %d, --init %s%s",
                     (int)s->a.window, s->a.init != NULL ? s->a.init : "nil",
                     early ? ", if the writer pauses" : "");
    }
    return status;
}

START_TEST(watch_says_what_check_says)
{
    unsigned long wanted = histories_wanted(HISTORIES);
    unsigned long statuses[4] = {};
    unsigned long forgetful = 0;
    char *counter = compile_model("counter");
    struct random r;
    random_init(&r, random_seed());
    for (unsigned long i = 0; i < wanted; i++) {
        struct serving serving = draw_serving(&r, i);
        struct sample s;
        size_t most;
        draw_sample(&r, &serving, counter, &s);
        s.a.window = 1 + random_below(&r, 8);
        s.a.init = random_below(&r, 5) == 0 ? "unknown" : NULL;
        int status =
            s.size > 0 ? expect_same(&s, s.size - random_below(&r, s.size / 2))
                       : JUDGED_BAD;
        statuses[status]++;
        forgetful +=
            status == JUDGED_RIGHT && passes_window(&s, &most) && most < s.size;
        free(s.text);
    }
    printf("%lu right (%lu of them partly forgotten), %lu wrong, %lu unknown\n",
           statuses[JUDGED_RIGHT], forgetful, statuses[JUDGED_WRONG],
           statuses[JUDGED_UNKNOWN]);
    ck_assert_uint_gt(forgetful, wanted / 5);
    ck_assert_uint_gt(statuses[JUDGED_WRONG], wanted / 10);
    free(counter);
}
END_TEST

// False suspicions depend on chance, so the seed is fixed.
START_TEST(every_type_is_forgotten)
{
    char *counter = compile_model("counter");
    struct random r;
    random_init(&r, 1);
    for (enum served_type type = 0; type < SERVED_TYPES; type++) {
        struct serving serving = {type, type == SERVED_LISTS ? LONG / 8 : LONG,
                                  .keys = 3, .clients = 4};
        struct sample s;
        size_t most;
        draw_sample(&r, &serving, counter, &s);
        s.a.window = 100;
        ck_assert_msg(passes_window(&s, &most), "type %d does not pass", type);
        ck_assert_msg(most < s.size / 3, "type %d: %zu of %zu bytes are kept",
                      type, most, s.size);
        free(s.text);
    }
    free(counter);
}
END_TEST

// --- Long files --------------------------------------------------------------

// Writes `head`, 400 kB of cas operations on one register, and `tail`. That is
// too large to check as a whole with --max-mem 1.
static void write_long(const char *head, const char *tail)
{
    FILE *out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    fprintf(out, "%s" WRITE(100), head);
    for (int i = 100; i < 2 * LONG; i++)
        fprintf(out, "[1 :invoke :cas [%d %d]][1 :ok :cas [%d %d]]", i, i + 1,
                i, i + 1);
    fputs(tail, out);
    fclose(out);
}

#define BOUNDED WATCH "--window 100 --max-mem 1 "

START_TEST(long_histories_need_little_memory)
{
    setup("");
    write_long("[", "]");
    expect(BOUNDED "FILE", 0, ": linearizable (7901 operations, 1 key)");
    write_long("[3 :invoke :read nil][4 :invoke :write 1]" READ(1), "");
    expect(BOUNDED "FILE", 3, "test has ended (7904 operations, 1 key)");
    write_long("", READ(100));
    expect(BOUNDED "FILE", 3, "unknown: the latest operations look wrong");
    expect(BOUNDED "FILE", 3, "needs more than --max-mem");
    FILE *out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    struct linear_arguments gen = {
        .ops = LONG, .keys = 2, .clients = 4, .unknown = "10", .seed = 1};
    ck_assert_ptr_null(linear_gen(&gen, out));
    fclose(out);
    expect(BOUNDED "FILE", 0, ": linearizable (4000 operations, 2 keys)");
}
END_TEST

START_TEST(a_doubt_lasts_to_the_end)
{
    setup("");
    write_long(WRITE(1) READ(nil), "");
    expect(WATCH "--window 100 FILE", 3, "if a read of nil says nothing");
    write_long(WRITE(1) WRITE(2) WRITE(1) READ(1), "");
    expect(BOUNDED "--engine blocks FILE", 3, "unknown");
    write_long("[4 :invoke :write 1]" READ(1), "[4 :fail :write 1]");
    expect(BOUNDED "FILE", 3, "a call returned after leaving the window");
    expect_of("1 :invoke :write 1\nx\n1 :ok :write 1\n",
              WATCH "--lenient yes FILE", 3, "skipped: 1 line");
}
END_TEST

START_TEST(bad_input_is_refused)
{
    setup("");
    expect(WATCH "FILE", 2, "no operations in it");
    expect_of(WRITE(1) "x\n", WATCH "FILE", 2, ":3: neither a map nor");
    expect_of("[" WRITE(1), WATCH "FILE", 2, "the list does not end");
    expect(WATCH ".", 2, "Is a directory");
    unlink(path);
    expect(WATCH "FILE", 2, "No such file");
}
END_TEST

// --- Files that are still being written --------------------------------------

struct writer {
    const char *first;
    int64_t pause_ms;
    const char *then;
    bool stays; // it keeps the file open until `watch` has ended
};

static void expect_live(bool piped, struct writer w, int status,
                        const char *says)
{
    int ends[2];
    setup("");
    ck_assert_int_eq(pipe(ends), 0);
    int fd = piped ? dup(ends[1]) : open(path, O_WRONLY | O_CLOEXEC);
    close(ends[1]);
    pid_t child = fork();
    ck_assert_int_ge(child, 0);
    if (child == 0) {
        dprintf(fd, "%s", w.first);
        clock_sleep_ms(w.pause_ms);
        dprintf(fd, "%s", w.then);
        if (w.stays)
            pause();
        _exit(0);
    }
    close(fd);
    dup2(ends[0], STDIN_FILENO);
    close(ends[0]);
    expect(piped ? WATCH "--window 1 -" : WATCH "--window 1 FILE", status,
           says);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}

START_TEST(a_growing_file_is_followed)
{
    expect_live(false,
                (struct writer){WRITE(1) "[1 :inv", 100,
                                "oke :read][1 :ok :read 1]", false},
                0, ": linearizable (2 operations");
    expect_live(false, (struct writer){WRITE(1) WRITE(2), 100, READ(1), true},
                1, "  3. 2             5 - 6       Get = '1'");
}
END_TEST

START_TEST(an_open_call_may_still_return)
{
    setup(WRITE(1) "[2 :invoke :read nil]\n");
    expect(WATCH "FILE", 3, "unknown: a call has not returned");
    expect_of(WRITE(1) READ(2) "[3 :invoke :read nil]\n", WATCH "FILE", 1,
              "NOT linearizable");
    // The times are out of order, so only the whole history is checked.
    expect_of("{:process 1 :type :invoke :f :write :value 1 :time 5}\n"
              "{:process 2 :type :invoke :f :read :time 1}\n"
              "{:process 1 :type :ok :f :write :value 1 :time 6}\n",
              WATCH "--window 1 FILE", 3, "unknown: a call has not returned");
}
END_TEST

// Appends to a watched file, which is open all the time or only for that.
static enum source_writer writer_after_append(bool is_held)
{
    struct source s;
    struct buf bytes;
    setup(WRITE(1));
    buf_init(&bytes, SIZE_MAX / 2);
    FILE *out = is_held ? fopen(path, "a") : NULL;
    source_init(&s, path, SAID_MAX, INT32_MAX);
    ck_assert(source_read(&s, &bytes, SAID_MAX, 0));
    ck_assert(!source_read(&s, &bytes, SAID_MAX, 0));
    if (!is_held)
        out = fopen(path, "a");
    ck_assert_ptr_nonnull(out);
    fputs(READ(1), out);
    fclose(out);
    ck_assert(source_read(&s, &bytes, SAID_MAX, INT64_MAX));
    source_release(&s);
    buf_release(&bytes);
    return s.writer;
}

START_TEST(a_writer_that_reopens_is_recognized)
{
    ck_assert_int_eq(writer_after_append(true), WRITER_HOLDS);
    ck_assert_int_eq(writer_after_append(false), WRITER_REOPENS);
}
END_TEST

// Changes the file after it has been read: in place, or by replacing it.
static void expect_change(bool renewed, const char *text, const char *says)
{
    struct source s;
    struct buf bytes;
    setup(WRITE(1));
    buf_init(&bytes, SIZE_MAX / 2);
    source_init(&s, path, SAID_MAX, 1);
    ck_assert(source_read(&s, &bytes, SAID_MAX, INT64_MAX));
    if (renewed)
        unlink(path);
    write_file(text);
    while (!s.ended) // ends: the file has no writer
        source_read(&s, &bytes, SAID_MAX, INT64_MAX);
    ck_assert_msg(s.error != NULL && strstr(s.error, says) != NULL,
                  "the file was %s, but that is not reported", says);
    source_release(&s);
    buf_release(&bytes);
}

START_TEST(a_file_may_only_grow)
{
    expect_change(false, "", "truncated");
    expect_change(false, WRITE(2), "overwritten");
    expect_change(false, WRITE(2) READ(1), "overwritten");
    expect_change(true, WRITE(2) READ(1), "replaced");
}
END_TEST

#define MANY(x) x x x x x x x x x x x x

// The read of 1 needs a write that the window has forgotten. The pause outlasts
// the time that `watch` waits before it checks the whole history.
START_TEST(a_false_suspicion_does_not_end_the_watch)
{
    struct writer w = {"[3 :invoke :write 1][3 :info :write 1]" MANY(WRITE(2))
                           READ(1),
                       1200, READ(2), true};
    expect_live(true, w, 1, "NOT linearizable (15 operations");
}
END_TEST

START_TEST(a_doubt_does_not_end_the_watch)
{
    struct writer w = {WRITE(1) READ(nil), 1200, MANY(WRITE(2)), false};
    expect_live(true, w, 3, "(--nil-read absent) (14 operations");
}
END_TEST

START_TEST(transactions_may_be_empty)
{
    setup(MANY("[1 :invoke :txn []][1 :ok :txn []]\n") //
          "[1 :invoke :txn [[:w 1 1]]][1 :ok :txn [[:w 1 1]]]\n");
    expect(WATCH "--window 1 FILE", 0, "(13 transactions");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"linear", "watch agrees with check on random histories",
         watch_says_what_check_says, 600},
        {"linear", "old operations of every type are forgotten",
         every_type_is_forgotten, 60},
        {"linear", "long histories need little memory",
         long_histories_need_little_memory, 60},
        {"linear", "an undecided history never passes later",
         a_doubt_lasts_to_the_end, 60},
        {"linear", "bad input is refused", bad_input_is_refused, 0},
        {"linear", "a growing file is followed", a_growing_file_is_followed,
         30},
        {"linear", "a file with an open call does not pass",
         an_open_call_may_still_return, 30},
        {"linear", "a writer that reopens the file is recognized",
         a_writer_that_reopens_is_recognized, 30},
        {"linear", "a file that is replaced or overwritten does not pass",
         a_file_may_only_grow, 30},
        {"linear", "a false suspicion does not end the watch",
         a_false_suspicion_does_not_end_the_watch, 30},
        {"linear", "an undecided history does not end the watch",
         a_doubt_does_not_end_the_watch, 30},
        {"linear", "a window may hold only empty transactions",
         transactions_may_be_empty, 0},
    };
    return unit_main(argc, argv, "linear watch", tests,
                     sizeof tests / sizeof tests[0]);
}
