#include "grading/harness/seeds/tests/victims.h"

#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/rpc/server.h"
#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "common/runtime/cond.h"
#include "common/runtime/disk.h"
#include "common/runtime/err.h"
#include "common/runtime/file.h"
#include "common/runtime/journal.h"
#include "common/runtime/mutex.h"
#include "common/runtime/process.h"
#include "common/runtime/random.h"
#include "common/runtime/sim/files.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/harness/check/rule.h"
#include "lab0-echo/api.pb-c.h"

enum {
    TURNS = 3,
    REQUESTS = 300,
    FEW_REQUESTS = 3,
    VALUE_BYTES = 4096,
};

// --- Threads that count -----------------------------------------------------

struct counting {
    struct mutex lock;
    int count;
    bool careless;
};

static void count_up(void *arg)
{
    struct counting *c = arg;
    for (int i = 0; i < TURNS; i++) {
        mutex_lock(&c->lock);
        int seen = c->count;
        if (c->careless) { // somebody else may count here
            mutex_unlock(&c->lock);
            mutex_lock(&c->lock);
        }
        c->count = seen + 1;
        mutex_unlock(&c->lock);
    }
}

static void count_together(bool careless)
{
    struct counting c = {.count = 0, .careless = careless};
    struct thread *a;
    struct thread *b;
    mutex_init(&c.lock);
    thread_start("a", count_up, &c, &a);
    thread_start("b", count_up, &c, &b);
    thread_join(a);
    thread_join(b);
    mutex_destroy(&c.lock);
    ck_assert_msg(c.count == 2 * TURNS, "counted to %d", c.count);
}

static void run_right(void *)
{
    count_together(false);
}

static void run_race(void *)
{
    count_together(true);
}

// --- Requests that come twice -----------------------------------------------

struct requests {
    struct mutex lock;
    int count;
    bool careful;
    int last; // that was applied
    int applied;
    int64_t begun_ms;
};

static void apply_once(struct requests *r, int number)
{
    mutex_lock(&r->lock);
    bool fresh = r->last < number;
    if (!r->careful) {
        mutex_unlock(&r->lock); // the same request may be applied here
        mutex_lock(&r->lock);
    }
    if (fresh) {
        r->last = number;
        r->applied++;
    }
    mutex_unlock(&r->lock);
}

static void take_requests(struct requests *r, int late_ms)
{
    for (int i = 1; i <= r->count; i++) {
        clock_sleep_until_ms(r->begun_ms + INT64_C(10) * i + late_ms);
        apply_once(r, i);
    }
}

static void take_first(void *requests)
{
    take_requests(requests, 0);
}

static void take_again(void *requests)
{
    take_requests(requests, 1);
}

// As a node: 0 if each request was applied once.
static int apply_requests(int count, bool careful)
{
    struct requests r = {
        .count = count, .careful = careful, .begun_ms = clock_now_ms()};
    struct thread *first;
    struct thread *again;
    mutex_init(&r.lock);
    thread_start("first", take_first, &r, &first);
    thread_start("again", take_again, &r, &again);
    thread_join(first);
    thread_join(again);
    mutex_destroy(&r.lock);
    return r.applied == count ? 0 : 1;
}

// --- Time -------------------------------------------------------------------

static void run_unsteady(void *)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    // Twice the same once in a million times: by one of them it was in a
    // thousand.
    clock_sleep_ms(1 + now.tv_nsec % 1000);
    clock_sleep_ms(1 + now.tv_nsec / 1000 % 1000);
    thread_yield();
}

static void run_polls(void *)
{
    struct mutex lock;
    mutex_init(&lock);
    int64_t until_ms = clock_now_ms() + 20;
    while (clock_now_ms() < until_ms) { // ends: time goes on for who polls
        mutex_lock(&lock);
        mutex_unlock(&lock);
    }
    struct cond never;
    cond_init(&never);
    until_ms = clock_now_ms() + 20;
    mutex_lock(&lock);
    while (clock_now_ms() < until_ms)
        cond_wait(&never, &lock, clock_now_ms() - 1);
    mutex_unlock(&lock);
    cond_destroy(&never);
    mutex_destroy(&lock);
}

// --- Waiting for ever -------------------------------------------------------

static void run_moody(void *arg)
{
    run_unsteady(arg);
    ck_abort_msg("as always");
}

static void run_once(void *)
{
    int fd = open(getenv("VICTIM_FILE"), O_WRONLY | O_CREAT | O_EXCL, 0600);
    if (fd >= 0)
        ck_abort_msg("never again");
}

struct pair {
    struct mutex first;
    struct mutex second;
};

static void lock_forth(void *arg)
{
    struct pair *p = arg;
    mutex_lock(&p->first);
    clock_sleep_ms(1);
    mutex_lock(&p->second);
    mutex_unlock(&p->second);
    mutex_unlock(&p->first);
}

static void lock_back(void *arg)
{
    struct pair *p = arg;
    mutex_lock(&p->second);
    clock_sleep_ms(1);
    mutex_lock(&p->first);
    mutex_unlock(&p->first);
    mutex_unlock(&p->second);
}

static void join_queue(void *arg)
{
    struct pair *p = arg;
    clock_sleep_ms(2);
    mutex_lock(&p->first);
}

static void run_circle(void *)
{
    struct pair p;
    struct thread *forth;
    struct thread *back;
    mutex_init(&p.first);
    mutex_init(&p.second);
    thread_start("forth", lock_forth, &p, &forth);
    thread_start("back", lock_back, &p, &back);
    struct thread *queued;
    for (int i = 0; i < 40; i++)
        thread_start("queued", join_queue, &p, &queued);
    thread_join(forth);
    thread_join(back);
}

static void run_lost_wakeup(void *)
{
    struct mutex lock;
    struct cond news;
    mutex_init(&lock);
    cond_init(&news);
    cond_signal(&news);
    mutex_lock(&lock);
    cond_wait(&news, &lock, CLOCK_NEVER);
}

// --- A call while holding a lock, or that leaves one locked -----------------

struct caller {
    Echo__Echo_Service service; // first: the handler finds it
    struct node *node;
    struct mutex lock;
    bool keeps; // the handler returns with the lock; else the caller holds it
};

static void echo_say(Echo__Echo_Service *service, const Echo__SayRequest *,
                     Echo__SayReply_Closure reply, void *call)
{
    struct caller *c = (struct caller *)service;
    mutex_lock(&c->lock);
    if (!c->keeps)
        mutex_unlock(&c->lock);
    Echo__SayReply answer = ECHO__SAY_REPLY__INIT;
    reply(&answer, call);
}

static void call_ourselves(void *arg)
{
    struct caller *c = arg;
    struct rpc_method say = {&echo__echo__descriptor, "Say"};
    Echo__SayRequest request = ECHO__SAY_REQUEST__INIT;
    struct rpc_answer answer;
    if (!c->keeps)
        mutex_lock(&c->lock);
    rpc_call(c->node, "me", &say, &request.base, clock_now_ms() + 1000,
             &answer);
    rpc_answer_release(&answer);
    if (!c->keeps)
        mutex_unlock(&c->lock);
}

static void call_with(bool keeps)
{
    static const Echo__Echo_Service init = ECHO__ECHO__INIT(echo_);
    struct caller c = {.service = init, .keeps = keeps};
    struct rpc_server *server;
    struct thread *calling;
    struct thread *idling; // no other thread waits for it
    mutex_init(&c.lock);
    // Not the whole process: a node may not wait with a lock (unlocked.h).
    ck_assert_int_eq(node_open(getenv("TMPDIR"), "me", false, &c.node), ERR_OK);
    ProtobufCService *const services[] = {&c.service.base};
    ck_assert_int_eq(rpc_server_start(c.node, NULL, services, 1, &server),
                     ERR_OK);
    thread_start("idler", run_lost_wakeup, NULL, &idling);
    thread_start("caller", call_ourselves, &c, &calling);
    clock_sleep_ms(500);
    world_print_waits(stderr);
    thread_join(calling);
    ck_abort_msg("it took its deadline");
}

static void run_calls(void *)
{
    call_with(false);
}

static void run_keeps(void *)
{
    call_with(true);
}

// --- Nodes ------------------------------------------------------------------

// What a node has been told is on the disk: the number of the last, 0: none. It
// is not of the disk, and so never lost.
static int told(void)
{
    int number = 0;
    FILE *file = fopen("told", "re");
    if (file != NULL && fscanf(file, "%d", &number) != 1)
        number = 0;
    if (file != NULL)
        fclose(file);
    return number;
}

static void tell(int number)
{
    FILE *file = fopen("told", "we");
    fprintf(file, "%d", number);
    fclose(file);
}

// Puts values, each of one byte again and again, until it is killed.
static int put_values(const char *folder)
{
    static char value[VALUE_BYTES];
    struct disk *disk;
    if (disk_open(folder, &disk) != ERR_OK)
        return 2;
    for (int i = told() + 1;; i++) {
        memset(value, 'a' + i % 26, sizeof value);
        struct slice bytes = slice_of(value, sizeof value);
        // The second time nothing may fail that the first has lost.
        if (disk_put(disk, "value", bytes) != ERR_OK &&
            disk_put(disk, "value", bytes) != ERR_OK)
            return 2;
        tell(i);
    }
}

// 0: it is whole, and the last that was put or the one after.
static int judge_value(int err, struct slice value)
{
    if (err == ERR_NOT_FOUND)
        return told() > 0 ? 5 : 0;
    if (err != ERR_OK)
        return 1;
    if (value.size != VALUE_BYTES)
        return 3;
    const unsigned char *bytes = value.data;
    for (size_t i = 1; i < value.size; i++)
        if (bytes[i] != bytes[0])
            return 4;
    if (bytes[0] == 'a' + (told() + 1) % 26)
        tell(told() + 1); // what has been read must stay, too
    return bytes[0] == 'a' + told() % 26 ? 0 : 6;
}

static int look_at_value(const char *folder)
{
    struct disk *disk;
    struct buf value;
    buf_init(&value, VALUE_BYTES);
    if (disk_open(folder, &disk) != ERR_OK)
        return 2;
    int err = disk_get(disk, "value", &value);
    int status = judge_value(err, buf_slice(&value));
    buf_release(&value);
    disk_close(disk);
    return status;
}

// Each record begins with its number.
static int read_number(void *arg, struct slice record)
{
    int number;
    memcpy(&number, record.data, sizeof number);
    return number == ++*(int *)arg ? ERR_OK : ERR_PROTO;
}

static void add_number(struct journal *journal, int number)
{
    unsigned char *record = journal_add(journal, VALUE_BYTES);
    memset(record, 0, VALUE_BYTES);
    memcpy(record, &number, sizeof number);
}

// Opens a journal of numbers: 0 if all that were flushed are there. Then adds
// others until it is killed, if it `adds`.
static int use_journal(bool adds)
{
    struct disk *disk;
    struct journal *journal;
    int last = 0;
    if (disk_open("disk", &disk) != ERR_OK)
        return 2;
    if (journal_open(disk, "numbers", read_number, &last, &journal) != ERR_OK)
        return 1;
    if (last < told())
        return 3;
    tell(last); // what has been read must stay, too
    while (adds) {
        for (int i = 0; i < 3; i++)
            add_number(journal, ++last);
        if (journal_flush(journal) != ERR_OK &&
            journal_flush(journal) != ERR_OK)
            return 2;
        tell(last);
    }
    journal_close(journal);
    disk_close(disk);
    return 0;
}

// It keeps its own frame in an optimized build too.
__attribute__((noinline)) static void crash(void)
{
    raise(SIGSEGV);
    abort();
}

int node_main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "puts") == 0)
        return put_values("disk");
    if (argc > 1 && strcmp(argv[1], "looks") == 0)
        return look_at_value("disk");
    if (argc > 1 && strcmp(argv[1], "adds numbers") == 0)
        return use_journal(true);
    if (argc > 1 && strcmp(argv[1], "reads numbers") == 0)
        return use_journal(false);
    if (argc > 1 && strcmp(argv[1], "applies") == 0)
        return apply_requests(REQUESTS, false);
    if (argc > 1 && strcmp(argv[1], "applies three") == 0)
        return apply_requests(FEW_REQUESTS, false);
    if (argc > 1 && strcmp(argv[1], "applies three with care") == 0)
        return apply_requests(FEW_REQUESTS, true);
    if (argc > 1 && strcmp(argv[1], "crashes") == 0)
        crash();
    if (argc > 1 && strcmp(argv[1], "spins") == 0)
        // Atomic, so that ThreadSanitizer delivers the timer's signal.
        for (volatile _Atomic bool spins = true; spins;)
            continue;
    size_t size = 16 << 20;
    memset(xmalloc(size), 1, size);
    clock_sleep_ms(1000);
    return 0;
}

static struct process *start_node(const char *what)
{
    const char *argv[] = {"bin/none", what, NULL};
    struct process_spec spec = {.argv = argv};
    struct process *p = NULL;
    ck_assert_int_eq(process_spawn(&spec, &p), ERR_OK);
    return p;
}

static void expect_applied_once(const char *node)
{
    struct process_end end;
    process_wait(start_node(node), CLOCK_NEVER, &end);
    ck_assert_msg(end.code == 0, "a request was applied twice");
}

static void run_twice(void *)
{
    world_may_stall();
    expect_applied_once("applies");
}

static void run_world(void *)
{
    world_offer(&(struct world_offers){.nodes = "", .stall_us = 5000});
    expect_applied_once("applies three");
    world_offer(NULL);
}

static void run_careful_world(void *)
{
    world_offer(&(struct world_offers){
        .nodes = "", .stall_us = 5000, .spared = "node2"});
    expect_applied_once("applies three with care");
    expect_applied_once("applies three"); // careless, but spared
    world_offer(NULL);
    world_mark("the end");
}

static void run_symptoms(void *)
{
    world_offer(&(struct world_offers){.nodes = ""});
    for (uint64_t k = 1; k <= 2; k++)
        ck_assert_msg(world_choose(PLAN_LOSE_REPLY, "a>b:S.M", k) == 0,
                      "a symptom");
    if (world_choose(PLAN_LOSE_REPLY, "a>b:S.M", 3) != 0) {
        unit_answers_begin();
        ck_abort_msg("a lost write");
    }
    world_offer(NULL);
}

static void kill_and_look(const char *works, const char *looks)
{
    ck_assert_int_eq(chdir(getenv("TMPDIR")), 0);
    for (int i = 0; i < 20; i++) {
        files_may_fail(true);
        struct process *p = start_node(works);
        for (int t = 0; t <= i % 8; t++) // as long as so many flushes
            file_sync_folder_of("told");
        process_kill(p);
        files_may_fail(false);
        struct process_end end;
        p = start_node(looks);
        process_wait(p, CLOCK_NEVER, &end);
        ck_assert_msg(end.exited && end.code == 0,
                      "what is there is not right: %d", end.code);
    }
}

static void run_durable(void *)
{
    kill_and_look("puts", "looks");
}

static void run_journal(void *)
{
    kill_and_look("adds numbers", "reads numbers");
}

static void run_spoiled(void *)
{
    struct disk *disk;
    ck_assert_int_eq(chdir(getenv("TMPDIR")), 0);
    ck_assert_int_eq(disk_open("disk", &disk), ERR_OK);
    ck_assert_int_eq(disk_put(disk, "value", slice_text("text")), ERR_OK);
    disk_close(disk);
    ck_abort_msg("the disk is %s", access("disk/value", F_OK) == 0
                                       ? "in a directory"
                                       : "in memory");
}

// From a folder from which its name does not lead to this program, as clusters
// run.
static void run_in_tmp(const char *what)
{
    ck_assert_int_eq(chdir(getenv("TMPDIR")), 0);
    process_wait(start_node(what), CLOCK_NEVER, NULL);
}

static void run_spins(void *)
{
    run_in_tmp("spins");
}

static void run_crashes(void *)
{
    run_in_tmp("crashes");
}

static long resident_mb(void)
{
    long pages = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(fscanf(file, "%*d %ld", &pages), 1);
    fclose(file);
    return pages * sysconf(_SC_PAGESIZE) >> 20;
}

static void run_forgetful(void *)
{
    bool judged = false; // no: malloc is a sanitizer's, or valgrind's
    for (int i = 0; i < 40; i++) {
        struct process *p = start_node("takes memory");
        clock_sleep_ms(10);
        judged = process_memory(p) >= 0;
        process_kill(p);
    }
    ck_assert_msg(!judged || resident_mb() < 100, "%ld MB are in use",
                  resident_mb());
}

// --- Marks ------------------------------------------------------------------

static void run_lucky(void *)
{
    thread_yield();
    if (strtoull(getenv("LAB_SEED"), NULL, 0) % 3 == 0)
        world_mark("luck");
}

static void run_unlucky(void *)
{
    thread_yield();
}

static void run_stuck(void *)
{
    thread_yield();
    if (strtoull(getenv("LAB_SEED"), NULL, 0) % 2 == 0)
        world_stuck("as half of them are");
}

#define VICTIM(name_, run_, marks_)                                            \
    {                                                                          \
        .part = "victim", .name = name_, .run = run_, .marks = marks_,         \
        .limit_s = 90                                                          \
    }

#define SMALL_WORLD(name_, run_)                                               \
    {                                                                          \
        .part = "victim", .name = name_, .run = run_, .faults = 1,             \
        .limit_s = 90                                                          \
    }

const struct graded_test victims[VICTIMS] = {
    [RIGHT] = VICTIM("right", run_right, NULL),
    [RACE] = VICTIM("race", run_race, NULL),
    [TWICE] = VICTIM("twice", run_twice, NULL),
    [WORLD] = SMALL_WORLD("careless world", run_world),
    [CAREFUL_WORLD] = SMALL_WORLD("careful world", run_careful_world),
    [SYMPTOMS] = SMALL_WORLD("symptoms", run_symptoms),
    [UNSTEADY] = VICTIM("unsteady", run_unsteady, NULL),
    [MOODY] = VICTIM("moody", run_moody, NULL),
    [ONCE] = VICTIM("once", run_once, NULL),
    [CIRCLE] = VICTIM("circle", run_circle, NULL),
    [LOST_WAKEUP] = VICTIM("wake-up", run_lost_wakeup, NULL),
    [CALLS] = VICTIM("calls", run_calls, NULL),
    [KEEPS] = VICTIM("keeps", run_keeps, NULL),
    [SPINS] = VICTIM("spins", run_spins, NULL),
    [CRASHES] = VICTIM("crashes", run_crashes, NULL),
    [LUCKY] = VICTIM("lucky", run_lucky, "luck"),
    [UNLUCKY] = VICTIM("never", run_unlucky, "luck"),
    [STUCK] = VICTIM("stuck", run_stuck, NULL),
    [POLLS] = VICTIM("polls", run_polls, NULL),
    [DURABLE] = VICTIM("durable", run_durable, NULL),
    [JOURNAL] = VICTIM("journal", run_journal, NULL),
    [SPOILED] = VICTIM("spoiled", run_spoiled, NULL),
    [FORGETFUL] = VICTIM("forgetful", run_forgetful, NULL),
};
