// `watch` must agree with `check`, wait for the end, and bound its memory.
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
#include "grading/linear/watch/window.h"

enum {
    HISTORIES = 1100,
    LONG = 4000, // operations
};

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

// --- Long histories ----------------------------------------------------------

// Pipes the file into `watch`, which gets these options.
static void expect_piped(const char *options, int status, const char *says)
{
    char *cat = xasprintf("exec cat '%s'", path);
    char *call = xasprintf("watch %s -", options);
    int before = dup(STDIN_FILENO);
    FILE *in = popen(cat, "r");
    ck_assert_ptr_nonnull(in);
    dup2(fileno(in), STDIN_FILENO);
    expect(call, status, says);
    dup2(before, STDIN_FILENO); // or `cat` might wait for this reader
    close(before);
    pclose(in);
    free(call);
    free(cat);
}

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

#define BOUNDED "--window 100 --max-mem 1"

START_TEST(long_histories_need_little_memory)
{
    setup("");
    write_long("[", "]");
    expect_piped(BOUNDED, 0, ": linearizable (7901 operations, 1 key)");
    write_long("[3 :invoke :read nil][4 :invoke :write 1]" READ(1), "");
    expect_piped(BOUNDED, 0, ": linearizable (7904 operations, 1 key)");
    write_long("", READ(100));
    expect_piped(BOUNDED, 3, "unknown: the latest operations look wrong");
    expect_piped(BOUNDED, 3, "needs more than --max-mem");
    FILE *out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    struct linear_arguments gen = {
        .ops = LONG, .keys = 2, .clients = 4, .unknown = "10", .seed = 1};
    ck_assert_ptr_null(linear_gen(&gen, out));
    fclose(out);
    expect_piped(BOUNDED, 0, ": linearizable (4000 operations, 2 keys)");
}
END_TEST

START_TEST(a_doubt_lasts_to_the_end)
{
    setup("");
    write_long(WRITE(1) READ(nil), "");
    expect_piped("--window 100", 3, "if a read of nil says nothing");
    write_long(WRITE(1) WRITE(2) WRITE(1) READ(1), "");
    expect_piped(BOUNDED " --engine blocks", 3, "unknown");
    write_long("[4 :invoke :write 1]" READ(1), "[4 :fail :write 1]");
    expect_piped(BOUNDED, 3, "a call returned after leaving the window");
    write_file("INFO jepsen.util - 0 :invoke :write 1\n"
               "INFO jepsen.util - 0 :ok :write 1\n"
               "INFO jepsen.util - 1 :invoke :cas [1 2]\n"
               "INFO jepsen.util - 1 :fail :cas [1 2]\n");
    expect_piped("", 3, "the log does not say that they ran");
    write_file("1 :invoke :write 1\nx\n1 :ok :write 1\n");
    expect_piped("--lenient yes", 3, "skipped: 1 line");
}
END_TEST

START_TEST(bad_input_is_refused)
{
    setup("");
    expect_piped("", 2, "no operations in it");
    write_file(WRITE(1) "x\n");
    expect_piped("", 2, ":3: neither a map nor");
    write_file("[" WRITE(1));
    expect_piped("", 2, "the list does not end");
    expect("watch .", 2, "Is a directory");
    unlink(path);
    expect("watch FILE", 2, "No such file");
}
END_TEST

START_TEST(a_file_gets_no_verdict)
{
    setup(WRITE(1) READ(1));
    expect("watch FILE", 2, "or from an earlier run");
    ck_assert_ptr_nonnull(freopen(path, "r", stdin));
    expect("watch -", 2, "or from an earlier run");
}
END_TEST

// --- Histories that are still being written ----------------------------------

struct writer {
    const char *first;
    int64_t pause_ms;
    const char *then;
    bool stays; // it keeps the pipe open until `watch` has ended
};

static void expect_live(struct writer w, int status, const char *says)
{
    int ends[2];
    ck_assert_int_eq(pipe(ends), 0);
    pid_t child = fork();
    ck_assert_int_ge(child, 0);
    if (child == 0) {
        dprintf(ends[1], "%s", w.first);
        clock_sleep_ms(w.pause_ms);
        dprintf(ends[1], "%s", w.then);
        if (w.stays)
            pause();
        _exit(0);
    }
    close(ends[1]);
    dup2(ends[0], STDIN_FILENO);
    close(ends[0]);
    expect("watch --window 1 -", status, says);
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}

START_TEST(a_pause_is_not_the_end)
{
    expect_live((struct writer){WRITE(1) "[1 :inv", 100,
                                "oke :read][1 :ok :read 1]", false},
                0, ": linearizable (2 operations");
    expect_live((struct writer){WRITE(1) WRITE(2), 100, READ(1), true}, 1,
                "  3. 2             5 - 6       Get = '1'");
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
    expect_live(w, 1, "NOT linearizable (15 operations");
}
END_TEST

START_TEST(a_doubt_does_not_end_the_watch)
{
    struct writer w = {WRITE(1) READ(nil), 1200, MANY(WRITE(2)), false};
    expect_live(w, 3, "(--nil-read absent) (14 operations");
}
END_TEST

START_TEST(transactions_may_be_empty)
{
    setup(MANY("[1 :invoke :txn []][1 :ok :txn []]\n") //
          "[1 :invoke :txn [[:w 1 1]]][1 :ok :txn [[:w 1 1]]]\n");
    expect_piped("--window 1", 0, "(13 transactions");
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
        {"linear", "a file gets no verdict", a_file_gets_no_verdict, 0},
        {"linear", "a writer's pause is not the end", a_pause_is_not_the_end,
         30},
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
