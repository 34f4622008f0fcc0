#include "lab3-paxos/raft/tests/faulty.h"

#include <check.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/unit.h"
#include "lab3-paxos/raft/tests/servers.h"

enum {
    CALLS = 3,      // concurrent calls from one server to another
    TIMEOUT = 60,   // ms until a call times out
    LATE = 400,     // ms that a message may be late
    USUAL = 8,      // ms
    WRITE_MAX = 20, // ms
    DOWN = 200,     // ms, on average
};

struct random chance;
unsigned disk_losses;
void (*on_restart)(unsigned server);

static unsigned count;
static uint64_t run; // its seed
static int64_t began_ms;
static unsigned loss; // of messages, per mille
static bool cut[RAFT_SERVERS_MAX][RAFT_SERVERS_MAX];

static struct call {
    bool is_used;
    bool is_open; // the caller waits
    bool was_sent;
    int64_t until_ms;
    struct raft_request request;
    int64_t arrivals_ms[2]; // of the request and its duplicate; 0: none
    ProtobufCMessage *reply;
    uint64_t reply_after; // D1
    int64_t reply_ms;     // 0: it is not sent yet
} calls[RAFT_SERVERS_MAX][RAFT_SERVERS_MAX][CALLS];

static struct disk_write {
    struct write write;
    int64_t until_ms; // 0: there is none
} writes[RAFT_SERVERS_MAX];

bool happens(unsigned per_mille)
{
    return random_below(&chance, 1000) < per_mille;
}

static int64_t later(unsigned most_ms)
{
    return now_ms + 1 + (int64_t)random_below(&chance, most_ms);
}

// Records the step, so that a crash report can name it.
static void note_step(const char *what, unsigned server)
{
    unit_step("run %" PRIu64 " with %u servers, after %" PRId64
              " ms: server %u %s",
              run, count, now_ms - began_ms, server, what);
}

// --- Messages --------------------------------------------------------------

static int64_t arrival_ms(void)
{
    return later(happens(20) ? LATE : USUAL);
}

static void drop_reply(struct call *c)
{
    free(c->reply);
    c->reply = NULL;
    c->reply_ms = 0;
}

// Delivers the reply to the caller, or a timeout if `reply` is NULL.
static void finish(struct call *c, unsigned from, unsigned to,
                   const ProtobufCMessage *reply)
{
    note_step(reply != NULL ? "gets a reply" : "gets no reply", from);
    raft_on_reply(&servers[from].raft, to, &c->request, reply, now_ms);
    c->is_open = false;
    drop_reply(c);
}

static void begin_call(struct call *c, unsigned from, unsigned to)
{
    if (c->is_used || !servers[from].is_up ||
        !raft_next(&servers[from].raft, to, now_ms, &c->request))
        return;
    c->is_used = c->is_open = true;
    c->was_sent = false;
    c->until_ms = now_ms + TIMEOUT;
}

static void send_request(struct call *c, unsigned from)
{
    if (!c->is_open || c->was_sent ||
        servers[from].raft.durable.saved < c->request.after) // D2
        return;
    c->was_sent = true;
    if (!happens(loss))
        c->arrivals_ms[0] = arrival_ms();
    if (happens(loss / 4))
        c->arrivals_ms[1] = arrival_ms();
}

static const char *const requests[] = {
    [RAFT_REQUEST_VOTE] = "gets a RequestVote",
    [RAFT_APPEND_ENTRIES] = "gets an AppendEntries",
    [RAFT_INSTALL_SNAPSHOT] = "gets an InstallSnapshot",
};

static void receive_request(struct call *c, unsigned from, unsigned to)
{
    for (int i = 0; i < 2; i++) {
        if (c->arrivals_ms[i] == 0 || now_ms < c->arrivals_ms[i])
            continue;
        c->arrivals_ms[i] = 0;
        if (!servers[to].is_up || cut[from][to])
            continue;
        note_step(requests[c->request.call], to);
        ProtobufCMessage *reply = server_answer(to, &c->request);
        if (c->is_open && c->reply == NULL) {
            c->reply = reply;
            c->reply_after =
                change_before_reply(&servers[to].raft, &c->request);
        } else {
            free(reply);
        }
    }
}

static void receive_reply(struct call *c, unsigned from, unsigned to)
{
    if (c->reply != NULL && c->reply_ms == 0 &&
        servers[to].raft.durable.saved >= c->reply_after) { // D1
        c->reply_ms = arrival_ms();
        if (happens(loss) || cut[to][from])
            drop_reply(c);
    }
    if (c->reply_ms != 0 && now_ms >= c->reply_ms)
        finish(c, from, to, c->reply);
    if (c->is_open && now_ms >= c->until_ms)
        finish(c, from, to, NULL);
    if (!c->is_open && c->arrivals_ms[0] == 0 && c->arrivals_ms[1] == 0 &&
        c->is_used) {
        raft_request_release(&c->request);
        c->is_used = false;
    }
}

static void step_calls(unsigned from, unsigned to)
{
    for (size_t i = 0; i < CALLS && from != to; i++) {
        struct call *c = &calls[from][to][i];
        begin_call(c, from, to);
        send_request(c, from);
        receive_request(c, from, to);
        receive_reply(c, from, to);
    }
}

// --- Disks and crashes -----------------------------------------------------

static void end_write(unsigned i)
{
    write_release(&writes[i].write);
    writes[i].until_ms = 0;
}

static void step_disk(unsigned i)
{
    struct disk_write *w = &writes[i];
    struct raft *r = &servers[i].raft;
    if (w->until_ms != 0 && now_ms >= w->until_ms) {
        write_put(i, &w->write, UINT64_MAX);
        durable_done(r, &w->write.unsaved);
        end_write(i);
    }
    if (w->until_ms == 0 && durable_has_next(r)) {
        w->write = write_begin(i);
        w->until_ms = later(WRITE_MAX);
    }
}

static void crash(unsigned i)
{
    if (writes[i].until_ms != 0) {
        if (happens(500)) // a partial write
            write_put(i, &writes[i].write, random_below(&chance, 4));
        end_write(i);
    }
    for (unsigned k = 0; k < count; k++)
        for (size_t c = 0; c < CALLS; c++) {
            calls[i][k][c].is_open = false;
            drop_reply(&calls[i][k][c]);
            if (calls[k][i][c].reply_ms == 0) // it had not answered yet
                drop_reply(&calls[k][i][c]);
        }
    server_crash(i);
}

// Counts by the disks' contents: a server may crash before it has saved that it
// has rejoined.
static bool may_lose_disk(unsigned i)
{
    unsigned lost = 1;
    for (unsigned k = 0; k < count; k++)
        lost += k != i && servers[k].disk.new_disk != 0;
    return lost <= (count - 1) / 2;
}

static void step_server(unsigned i, bool faults)
{
    if (!servers[i].is_up && (!faults || happens(1000 / DOWN))) {
        if (faults && disk_losses > 0 && happens(disk_losses) &&
            may_lose_disk(i))
            server_lose_disk(i);
        server_restart(i);
        on_restart(i);
    }
    if (!servers[i].is_up)
        return;
    note_step("runs raft_tick", i);
    raft_tick(&servers[i].raft, now_ms);
    step_disk(i);
    if (faults && happens(2))
        crash(i);
}

// --- The run ---------------------------------------------------------------

// Occasionally draws a new loss rate, new partitions, or a power failure.
static void draw_faults(bool faults)
{
    if (faults && !happens(8))
        return;
    static const unsigned losses[] = {0, 20, 100, 300};
    loss = faults ? losses[random_below(&chance, 4)] : 0;
    unsigned cuts = happens(300) ? 300 : happens(300) ? 100 : 0;
    for (unsigned i = 0; i < count; i++)
        for (unsigned k = 0; k < count; k++)
            cut[i][k] = faults && happens(cuts);
    if (faults && happens(50)) // a power failure
        for (unsigned i = 0; i < count; i++)
            if (servers[i].is_up)
                crash(i);
}

void faulty_step(bool faults)
{
    now_ms++;
    draw_faults(faults);
    for (unsigned i = 0; i < count; i++)
        step_server(i, faults);
    for (unsigned i = 0; i < count; i++)
        for (unsigned k = 0; k < count; k++)
            step_calls(i, k);
}

void faulty_begin(unsigned how_many, uint64_t seed)
{
    count = how_many;
    run = seed;
    random_init(&chance, seed);
    memset(calls, 0, sizeof calls);
    memset(writes, 0, sizeof writes);
    servers_begin(count, seed);
    unit_scenario_mute();
    began_ms = now_ms;
}

void faulty_end(void)
{
    for (unsigned i = 0; i < count; i++)
        if (servers[i].is_up)
            crash(i);
    for (int64_t end_ms = now_ms + LATE + 2; now_ms < end_ms; now_ms++)
        for (unsigned i = 0; i < count; i++)
            for (unsigned k = 0; k < count; k++)
                step_calls(i, k);
    servers_end();
}
