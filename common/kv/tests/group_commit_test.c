// Group commit with a state machine that lists the operations that it ran.
#include <stdlib.h>

#include "common/kv/group_commit.h"
#include "common/runtime/clock.h"
#include "common/runtime/cond.h"
#include "common/runtime/err.h"
#include "common/runtime/mutex.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/unit.h"

enum {
    THREADS = 8,
    LONG_MS = 60 * 1000, // longer than the test's time limit
};

// What the owner's `commit` does with a batch.
enum answer {
    COMMIT,
    FAIL,        // returns at once, and is called again
    HANG,        // blocks until the test changes the answer
    LOSE,        // another replica's batch is committed first, then ours
    ABORT,       // this replica may no longer commit
    ABORT_LATER, // like ABORT, but the batch is then committed anyway
};

struct owner {
    struct mutex lock;
    struct cond changed;
    struct group_commit *group;
    struct buf applied; // operations, each followed by a space
    enum answer answer;
    int calls;          // calls of `commit`
    unsigned posters;   // bit i: client i posts its operation
    struct buf last;    // the last batch passed to `commit`
    bool other_batch;   // `last` differs from the previous batch
    struct slice other; // another replica's batch
};

static bool apply(void *state, struct slice operation, struct buf *reply)
{
    struct owner *o = state;
    buf_append(&o->applied, operation.data, operation.size);
    buf_append(&o->applied, " ", 1);
    if (slice_equal(operation, slice_text("duplicate")))
        return false;
    if (reply != NULL)
        buf_append(reply, operation.data, operation.size);
    return true;
}

static void commit(void *owner, struct slice batch,
                   [[maybe_unused]] int64_t deadline_ms)
{
    struct owner *o = owner;
    mutex_assert_held(&o->lock);
    o->other_batch = !slice_equal(buf_slice(&o->last), batch);
    buf_clear(&o->last);
    buf_append(&o->last, batch.data, batch.size);
    o->calls++;
    cond_broadcast(&o->changed);
    enum answer answer = o->answer;
    while (o->answer == HANG)
        cond_wait(&o->changed, &o->lock, CLOCK_NEVER);
    if (answer == FAIL) {
        mutex_unlock(&o->lock);
        clock_sleep_ms(1);
        mutex_lock(&o->lock);
        return;
    }
    if (answer == LOSE)
        group_commit_apply_locked(o->group, o->other);
    o->answer = COMMIT;
    if (answer == ABORT || answer == ABORT_LATER)
        group_commit_abort_locked(o->group);
    if (answer != LOSE && answer != ABORT)
        group_commit_apply_locked(o->group, batch);
}

static void begin(struct owner *o)
{
    *o = (struct owner){.answer = COMMIT};
    mutex_init(&o->lock);
    cond_init(&o->changed);
    buf_init(&o->last, 1 << 20);
    buf_init(&o->applied, 1 << 10);
    const struct group_commit_spec spec = {
        .lock = &o->lock,
        .machine = {apply, o},
        .commit = commit,
        .owner = o,
    };
    o->group = group_commit_new(&spec);
    mutex_lock(&o->lock);
}

static void end(struct owner *o)
{
    mutex_unlock(&o->lock);
    group_commit_free(o->group);
    buf_release(&o->last);
    buf_release(&o->applied);
    cond_destroy(&o->changed);
    mutex_destroy(&o->lock);
}

static void expect_applied(const struct owner *o, const char *wanted)
{
    ck_assert(slice_equal(buf_slice(&o->applied), slice_text(wanted)));
}

// Submits an operation, and checks its outcome and reply (NULL: no reply).
static void submit(struct owner *o, const char *operation, int64_t timeout_ms,
                   int wanted, const char *answer)
{
    struct buf reply;
    buf_init(&reply, 100);
    int err = group_commit_submit_locked(o->group, slice_text(operation),
                                         clock_now_ms() + timeout_ms, &reply);
    ck_assert_int_eq(err, wanted);
    ck_assert(slice_equal(buf_slice(&reply),
                          slice_text(answer == NULL ? "" : answer)));
    buf_release(&reply);
}

// A thread that submits one operation, or posts it and waits for the outcome.
struct client {
    struct group_commit_post post; // must be first: it is cast
    struct owner *owner;
    struct thread *thread;
    const char *operation;
    int64_t timeout_ms;
    int64_t keeps_lock_ms; // how long it holds the lock at the end
    int err;
    bool posts;
    bool ended;
};

static void post_ended(struct group_commit_post *post)
{
    struct client *c = (struct client *)post;
    mutex_lock(&c->owner->lock);
    c->ended = true;
    cond_broadcast(&c->owner->changed);
    mutex_unlock(&c->owner->lock);
}

static int post_and_wait_locked(struct client *c, int64_t deadline_ms,
                                struct buf *reply)
{
    c->post = (struct group_commit_post){.operation = slice_text(c->operation),
                                         .deadline_ms = deadline_ms,
                                         .reply = reply,
                                         .ended = post_ended};
    group_commit_post_locked(c->owner->group, &c->post);
    while (!c->ended)
        cond_wait(&c->owner->changed, &c->owner->lock, CLOCK_NEVER);
    return c->post.outcome;
}

static void run_client(void *client)
{
    struct client *c = client;
    struct buf reply;
    buf_init(&reply, 100);
    mutex_lock(&c->owner->lock);
    int64_t deadline_ms = clock_now_ms() + c->timeout_ms;
    c->err = c->posts ? post_and_wait_locked(c, deadline_ms, &reply)
                      : group_commit_submit_locked(c->owner->group,
                                                   slice_text(c->operation),
                                                   deadline_ms, &reply);
    clock_sleep_ms(c->keeps_lock_ms);
    mutex_unlock(&c->owner->lock);
    if (c->err == ERR_OK)
        ck_assert(slice_equal(buf_slice(&reply), slice_text(c->operation)));
    buf_release(&reply);
}

static size_t waiting(struct owner *o)
{
    return group_commit_status_locked(o->group).waiting;
}

// Starts clients 0, 1, ... one after the other; returns when all wait, the
// first one in `commit`.
static void start_clients(struct owner *o, struct client *clients, size_t count,
                          int64_t timeout_ms)
{
    static const char *const names[THREADS] = {"c0", "c1", "c2", "c3",
                                               "c4", "c5", "c6", "c7"};
    int calls = o->calls;
    o->answer = HANG;
    for (size_t i = 0; i < count; i++) {
        clients[i] = (struct client){.posts = (o->posters >> i & 1) != 0,
                                     .owner = o,
                                     .operation = names[i],
                                     .timeout_ms = timeout_ms};
        ck_assert_int_eq(
            thread_start("client", run_client, &clients[i], &clients[i].thread),
            ERR_OK);
        while (waiting(o) <= i || o->calls == calls)
            cond_wait(&o->changed, &o->lock, clock_now_ms() + 1);
    }
}

static void go_on(struct owner *o, enum answer answer)
{
    o->answer = answer;
    cond_broadcast(&o->changed);
}

static void join(struct owner *o, struct client *clients, size_t count)
{
    mutex_unlock(&o->lock);
    for (size_t i = 0; i < count; i++)
        thread_join(clients[i].thread);
    mutex_lock(&o->lock);
}

START_TEST(a_committed_operation_is_applied_and_answered)
{
    struct owner o;
    begin(&o);
    submit(&o, "a", LONG_MS, ERR_OK, "a");
    submit(&o, "b", LONG_MS, ERR_OK, "b");
    submit(&o, "duplicate", LONG_MS, ERR_NOT_FOUND, NULL);
    expect_applied(&o, "a b duplicate ");
    ck_assert_int_eq(o.calls, 3);
    end(&o);
}
END_TEST

static void expect_a_shared_batch(unsigned posters)
{
    struct owner o;
    struct client clients[THREADS];
    begin(&o);
    o.posters = posters;
    start_clients(&o, clients, THREADS, LONG_MS);
    go_on(&o, COMMIT);
    join(&o, clients, THREADS);
    ck_assert_int_eq(o.calls, 2); // one for c0, one for all the others
    expect_applied(&o, "c0 c1 c2 c3 c4 c5 c6 c7 ");
    for (int i = 0; i < THREADS; i++)
        ck_assert_int_eq(clients[i].err, ERR_OK);
    end(&o);
}

START_TEST(operations_that_wait_share_a_batch)
{
    expect_a_shared_batch(0);
}
END_TEST

START_TEST(posted_operations_share_a_batch)
{
    expect_a_shared_batch(0xff);
    expect_a_shared_batch(0xaa); // mixed with submitted operations
    expect_a_shared_batch(0x55);
}
END_TEST

START_TEST(a_post_ends_at_its_deadline)
{
    int64_t soon_ms = setting_stretched_ms(20);
    struct owner o;
    struct client clients[2];
    begin(&o);
    o.posters = 3;
    start_clients(&o, clients, 2, soon_ms); // commit hangs meanwhile
    mutex_unlock(&o.lock);
    clock_sleep_ms(soon_ms + 1);
    mutex_lock(&o.lock);
    go_on(&o, COMMIT);
    join(&o, clients, 2);
    ck_assert_int_eq(clients[0].err, ERR_OK);
    ck_assert_int_eq(clients[1].err, ERR_TIMEOUT);

    o.answer = FAIL;
    mutex_unlock(&o.lock);
    struct client late = {
        .posts = true, .owner = &o, .operation = "late", .timeout_ms = soon_ms};
    run_client(&late);
    mutex_lock(&o.lock);
    ck_assert_int_eq(late.err, ERR_TIMEOUT);
    ck_assert_uint_eq(waiting(&o), 0);
    expect_applied(&o, "c0 ");
    end(&o);
}
END_TEST

enum {
    ROUNDS = 100,
    CALL_MS = 2, // duration of a commit, and of a client's pause
};

static void commit_slowly(void *owner, struct slice batch,
                          [[maybe_unused]] int64_t deadline_ms)
{
    struct owner *o = owner;
    mutex_unlock(&o->lock);
    clock_sleep_ms(CALL_MS);
    mutex_lock(&o->lock);
    buf_clear(&o->applied);
    group_commit_apply_locked(o->group, batch);
}

static void call_again_and_again(void *client)
{
    struct client *c = client;
    for (int i = 0; i < ROUNDS; i++) {
        clock_sleep_ms(CALL_MS);
        run_client(c);
        ck_assert_int_eq(c->err, ERR_OK);
    }
}

// Two clients that pause longer than a batch waits for them alternate, and take
// barely longer than one would. Only simulated time can measure that exactly.
START_TEST(a_batch_does_not_wait_for_slow_clients)
{
    struct owner o;
    struct client clients[2];
    begin(&o);
    const struct group_commit_spec spec = {.lock = &o.lock,
                                           .machine = {apply, &o},
                                           .commit = commit_slowly,
                                           .owner = &o};
    group_commit_free(o.group);
    o.group = group_commit_new(&spec);
    int64_t begun_ms = clock_now_ms();
    for (int i = 0; i < 2; i++) {
        clients[i] = (struct client){
            .owner = &o, .operation = "a", .timeout_ms = LONG_MS};
        ck_assert_int_eq(thread_start("client", call_again_and_again,
                                      &clients[i], &clients[i].thread),
                         ERR_OK);
    }
    join(&o, clients, 2);
    int64_t took_ms = clock_now_ms() - begun_ms;
    int64_t least_ms = (int64_t)2 * CALL_MS * ROUNDS;
    ck_assert_int_ge(took_ms, least_ms);
    if (world_is_simulated())
        ck_assert_int_le(took_ms, least_ms * 5 / 4);
    end(&o);
}
END_TEST

START_TEST(a_batch_has_its_limit)
{
    struct owner o;
    struct client clients[THREADS];
    begin(&o);
    group_commit_limit_locked(o.group, 2);
    start_clients(&o, clients, THREADS, LONG_MS);
    go_on(&o, COMMIT);
    join(&o, clients, THREADS);
    ck_assert_int_eq(o.calls, 5); // 1, 2, 2, 2, 1
    expect_applied(&o, "c0 c1 c2 c3 c4 c5 c6 c7 ");
    end(&o);
}
END_TEST

START_TEST(a_failed_batch_is_tried_again_unchanged)
{
    struct owner o;
    begin(&o);
    o.answer = FAIL;
    submit(&o, "a", setting_stretched_ms(200), ERR_TIMEOUT, NULL);
    ck_assert_uint_eq(waiting(&o), 0);
    int before = o.calls;
    while (o.calls <= before + 1) // a busy machine needs more than one
        submit(&o, "b", 20, ERR_TIMEOUT, NULL); // queued, not batched
    ck_assert(!o.other_batch);
    expect_applied(&o, "");
    o.answer = COMMIT;
    submit(&o, "c", LONG_MS, ERR_OK, "c");
    expect_applied(&o, "a c ");
    end(&o);
}
END_TEST

START_TEST(a_thread_leaves_at_its_deadline)
{
    struct owner o;
    struct client clients[3];
    begin(&o);
    start_clients(&o, clients, 3, LONG_MS);
    submit(&o, "late", 20, ERR_TIMEOUT, NULL); // commit hangs meanwhile
    ck_assert_uint_eq(waiting(&o), 3);
    go_on(&o, COMMIT);
    join(&o, clients, 3);
    expect_applied(&o, "c0 c1 c2 ");
    end(&o);
}
END_TEST

// The first client wakes the second, which should commit next, but holds the
// lock until the second client's deadline has passed.
START_TEST(a_thread_that_leaves_lets_another_one_commit)
{
    int64_t short_ms = setting_stretched_ms(50);
    struct owner o;
    struct client clients[3];
    begin(&o);
    start_clients(&o, clients, 1, LONG_MS);
    clients[0].keeps_lock_ms = 2 * short_ms;
    for (size_t i = 1; i < 3; i++) {
        clients[i] = (struct client){.owner = &o, .operation = "c"};
        clients[i].timeout_ms = i == 1 ? short_ms : 100 * short_ms;
        ck_assert_int_eq(
            thread_start("client", run_client, &clients[i], &clients[i].thread),
            ERR_OK);
        while (waiting(&o) <= i)
            cond_wait(&o.changed, &o.lock, clock_now_ms() + 1);
    }
    go_on(&o, COMMIT);
    join(&o, clients, 3);
    ck_assert_int_eq(clients[2].err, ERR_OK);
    end(&o);
}
END_TEST

// Starts another replica, whose batch with the operation "a" is uncommitted.
static void begin_other(struct owner *other)
{
    begin(other);
    other->answer = FAIL;
    while (other->calls == 0) // ends: an attempt is batched before its deadline
        submit(other, "a", 1, ERR_TIMEOUT, NULL);
}

START_TEST(equal_operations_of_two_replicas_are_told_apart)
{
    struct owner o;
    struct owner other;
    begin_other(&other);
    mutex_unlock(&other.lock);
    begin(&o);
    o.other = buf_slice(&other.last);
    o.answer = LOSE;
    submit(&o, "a", LONG_MS, ERR_OK, "a");
    expect_applied(&o, "a a ");
    ck_assert_int_eq(o.calls, 2); // our batch lost once and was retried
    ck_assert(!o.other_batch);
    struct group_commit_status status = group_commit_status_locked(o.group);
    ck_assert_uint_eq(status.applied, 2);
    ck_assert_uint_eq(status.ours, 1);
    end(&o);
    mutex_lock(&other.lock);
    end(&other);
}
END_TEST

START_TEST(an_abort_tells_what_may_have_run)
{
    struct owner o;
    struct client clients[3];
    begin(&o);
    start_clients(&o, clients, 3, LONG_MS);
    group_commit_abort_locked(o.group);
    ck_assert_uint_eq(waiting(&o), 0); // including the batch in `commit`
    mutex_unlock(&o.lock);
    thread_join(clients[1].thread);
    thread_join(clients[2].thread);
    mutex_lock(&o.lock);
    ck_assert_int_eq(clients[0].err, 0);
    ck_assert_int_eq(clients[1].err, ERR_DENIED); // was in no batch
    ck_assert_int_eq(clients[2].err, ERR_DENIED);
    go_on(&o, COMMIT);
    join(&o, clients, 1);
    ck_assert_int_eq(clients[0].err, ERR_CLOSED);

    // After an abort the replica may commit again.
    o.answer = ABORT;
    submit(&o, "a", LONG_MS, ERR_CLOSED, NULL);
    submit(&o, "b", LONG_MS, ERR_OK, "b");
    o.answer = ABORT_LATER; // a late answer to an aborted batch
    submit(&o, "c", LONG_MS, ERR_CLOSED, NULL);
    end(&o);
}
END_TEST

START_TEST(without_operations_a_no_op_is_committed)
{
    struct owner o;
    struct client client;
    begin(&o);
    ck_assert(group_commit_run_locked(o.group, clock_now_ms() + LONG_MS));
    ck_assert_int_eq(o.calls, 1);
    ck_assert_uint_eq(group_commit_status_locked(o.group).empty, 1);
    o.answer = FAIL;
    group_commit_run_locked(o.group, clock_now_ms() + LONG_MS);
    o.answer = COMMIT;
    submit(&o, "a", LONG_MS, ERR_OK, "a"); // the no-op is not tried again
    ck_assert_uint_eq(group_commit_status_locked(o.group).empty, 1);

    start_clients(&o, &client, 1, LONG_MS);
    ck_assert(!group_commit_run_locked(o.group, clock_now_ms() + LONG_MS));
    go_on(&o, COMMIT);
    join(&o, &client, 1);
    end(&o);
}
END_TEST

static void expect_a_stop(unsigned posters)
{
    struct owner o;
    struct client clients[3];
    begin(&o);
    o.posters = posters;
    start_clients(&o, clients, 3, LONG_MS);
    group_commit_stop_locked(o.group);
    go_on(&o, COMMIT);
    join(&o, clients, 3);
    for (int i = 0; i < 3; i++)
        ck_assert_int_eq(clients[i].err, ERR_CLOSED);
    ck_assert_int_eq(o.calls, 1);
    submit(&o, "a", LONG_MS, ERR_CLOSED, NULL);
    end(&o);
}

START_TEST(a_stop_ends_all_waits)
{
    expect_a_stop(0);
    expect_a_stop(7);
    expect_a_stop(5);
}
END_TEST

START_TEST(large_operations_are_refused_malformed_batches_do_nothing)
{
    struct owner o;
    begin(&o);
    char *large = calloc(1, GROUP_COMMIT_OPERATION_MAX + 1);
    ck_assert_ptr_nonnull(large);
    struct slice operation = slice_of(large, GROUP_COMMIT_OPERATION_MAX + 1);
    ck_assert_int_eq(group_commit_submit_locked(o.group, operation,
                                                clock_now_ms() + LONG_MS, NULL),
                     ERR_LIMIT);
    free(large);
    group_commit_apply_locked(o.group, slice_text("\xff"));
    expect_applied(&o, "");
    end(&o);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"kv", "a committed operation is applied and answered",
         a_committed_operation_is_applied_and_answered, 0},
        {"kv", "operations that wait share a batch",
         operations_that_wait_share_a_batch, 0},
        {"kv", "posted operations share a batch",
         posted_operations_share_a_batch, 0},
        {"kv", "a post ends at its deadline", a_post_ends_at_its_deadline, 0},
        {"kv", "a batch does not wait for slow clients",
         a_batch_does_not_wait_for_slow_clients, 0},
        {"kv", "a batch respects its size limit", a_batch_has_its_limit, 0},
        {"kv", "a failed batch is tried again unchanged",
         a_failed_batch_is_tried_again_unchanged, 0},
        {"kv", "a submission times out at its deadline",
         a_thread_leaves_at_its_deadline, 0},
        {"kv", "a thread that times out wakes the next committer",
         a_thread_that_leaves_lets_another_one_commit, 0},
        {"kv", "equal operations of two replicas are told apart",
         equal_operations_of_two_replicas_are_told_apart, 0},
        {"kv", "an abort reports which operations may have run",
         an_abort_tells_what_may_have_run, 0},
        {"kv", "without operations a no-op is committed",
         without_operations_a_no_op_is_committed, 0},
        {"kv", "a stop ends all waits", a_stop_ends_all_waits, 0},
        {"kv", "large operations and malformed batches are refused",
         large_operations_are_refused_malformed_batches_do_nothing, 0},
    };
    return unit_main(argc, argv, "group commit", tests,
                     sizeof tests / sizeof tests[0]);
}
