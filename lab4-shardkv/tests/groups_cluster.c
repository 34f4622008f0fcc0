#define CLUSTER_NO_PLACES
#include "lab4-shardkv/tests/groups.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "grading/harness/check/focus.h"
#include "grading/store_audit.h"
#include "grading/workload.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/names.h"

#define MASTER_LIST "m1,m2,m3"

enum {
    QUICK_LOOKS = 10, // at all servers; later ones are a tick apart
    NOTICE = 30,      // ticks in which most servers learn of a configuration
};

// --- Names -----------------------------------------------------------------

static uint64_t gid_of(char group)
{
    return (uint64_t)(group - 'a' + 1) + (group == 'z' ? UINT64_C(1) << 63 : 0);
}

static void server_name(char group, int number, char *name, size_t size)
{
    snprintf(name, size, "%c%u", group, (unsigned)number % 100);
}

void nth_key_in(unsigned shard, unsigned n, char key[KEY_SIZE])
{
    unsigned found = 0;
    for (unsigned i = 0; found <= n; i++) { // ends: a hash meets each shard
        snprintf(key, KEY_SIZE, "key%u", i);
        found += config_shard_of(slice_text(key), SHARDS) == shard;
    }
}

const char *key_in(unsigned shard)
{
    static char keys[SHARDS][KEY_SIZE];
    nth_key_in(shard, 0, keys[shard]);
    return keys[shard];
}

// --- Starting --------------------------------------------------------------

static unsigned shard_count = SHARDS;

void use_shards(unsigned count)
{
    shard_count = count;
}

static int timeout_ticks = SOON;

void use_timeout(int ticks)
{
    timeout_ticks = ticks;
}

static void launch_group(struct cluster *c, char group)
{
    for (int i = 1; i <= REPLICAS; i++) {
        char name[8];
        server_name(group, i, name, sizeof name);
        cluster_launch(c, name,
                       "shardkvd --gid %" PRIu64 " --peers %c1,%c2,%c3 "
                       "--masters %s --tick %d",
                       gid_of(group), group, group, group, MASTER_LIST,
                       (int)cluster_tick_ms());
    }
}

static void await_group(struct cluster *c, char group)
{
    for (int i = 1; i <= REPLICAS; i++) {
        char name[8];
        server_name(group, i, name, sizeof name);
        cluster_await_ready(c, name);
    }
}

// A failed check of a key also accuses the moves of the key's shard.
static void describe_failure(struct cluster *c, FILE *out)
{
    const struct subject *key = focus_find(focus_now(), FOCUS_KEY, NULL);
    if (key != NULL)
        focus_add_number(
            focus_now(), FOCUS_SHARD,
            (int64_t)config_shard_of(slice_text(key->text), shard_count));
    describe_groups(c, out);
}

void start_groups(struct cluster *c, const char *groups)
{
    cluster_describe(c, describe_failure);
    store_audit_begin(c);
    for (int i = 1; i <= REPLICAS; i++) {
        char name[8];
        server_name('m', i, name, sizeof name);
        cluster_launch(c, name, "masterd --masters %s --shards %u --tick %d",
                       MASTER_LIST, shard_count, (int)cluster_tick_ms());
    }
    for (const char *g = groups; *g != '\0'; g++)
        launch_group(c, *g);
    await_group(c, 'm');
    for (const char *g = groups; *g != '\0'; g++)
        await_group(c, *g);
    cluster_start_clerks(c, "adm", "--role admin --masters %s --tick %d",
                         MASTER_LIST, (int)cluster_tick_ms());
}

void start_group(struct cluster *c, char group)
{
    launch_group(c, group);
    await_group(c, group);
}

void begin_groups(struct cluster *c, const char *groups, const char *joined)
{
    start_groups(c, groups);
    join(c, joined);
    await_settled(c, groups);
}

unsigned begin_two_groups(struct cluster *c)
{
    begin_groups(c, "ab", "ab");
    start_clerks(c, "k1 k2");
    struct owners o = newest(c);
    unsigned shard = first_of(&o, 'a');
    kv_put(c, "k1", key_in(shard), "1");
    return shard;
}

void start_clerks(struct cluster *c, const char *names)
{
    cluster_start_clerks(c, names, "--masters %s --tick %d", MASTER_LIST,
                         (int)cluster_tick_ms());
}

void start_direct(struct cluster *c, const char *name, const char *server)
{
    cluster_start_clerks(c, name, "--role direct --server %s", server);
}

void pause_group(struct cluster *c, char group)
{
    char name[3] = {group, '1', '\0'};
    for (; name[1] <= '3'; name[1]++)
        cluster_pause(c, name);
}

void resume_group(struct cluster *c, char group)
{
    char name[3] = {group, '1', '\0'};
    for (; name[1] <= '3'; name[1]++)
        cluster_resume(c, name);
}

void kill_group(struct cluster *c, char group)
{
    char name[3] = {group, '1', '\0'};
    for (; name[1] <= '3'; name[1]++) {
        cluster_retire(c, name);
        cluster_kill(c, name);
    }
}

static void inject_between(struct cluster *c, struct cluster_rule rule)
{
    rule.from = GROUP_A;
    rule.at = GROUP_B;
    cluster_inject(c, &rule);
    rule.from = GROUP_B;
    rule.at = GROUP_A;
    cluster_inject(c, &rule);
}

void lose_between(struct cluster *c, double requests, double replies)
{
    inject_between(c, (struct cluster_rule){.lose_request_percent = requests,
                                            .lose_reply_percent = replies});
}

void delay_between(struct cluster *c, int least, int most)
{
    inject_between(c, (struct cluster_rule){.delay_percent = 100,
                                            .delay_min_ticks = least,
                                            .delay_max_ticks = most});
}

// --- Configurations --------------------------------------------------------

static void begin_change(struct cluster *c, const char *method,
                         const Shard__MasterOperation *operation)
{
    struct rpc_method m = {&shard__master__descriptor, method};
    client_begin(c, "adm", &m, &operation->base);
    client_describe(c, "adm", "%s", method);
}

bool change_runs(struct cluster *c)
{
    return client_result(c, "adm", NULL) == CLIENT_RUNNING;
}

// Waits for the answer to "adm", which must be OK.
static const Shard__MasterAnswer *await_change(struct cluster *c)
{
    const ProtobufCMessage *reply = NULL;
    if (client_wait(c, "adm", timeout_ticks) == CLIENT_RUNNING)
        cluster_fail_waiting(c, "%s: not answered in %d ticks",
                             client_operation(c, "adm"), timeout_ticks);
    client_result(c, "adm", &reply);
    const Shard__MasterAnswer *answer = (const Shard__MasterAnswer *)reply;
    if (answer == NULL)
        client_fail_unanswered(c, "adm");
    if (answer->status != SHARD__MASTER_STATUS__OK)
        cluster_fail(c, "%s: %s, and not OK", client_operation(c, "adm"),
                     master_status_name(answer->status));
    return answer;
}

void end_change(struct cluster *c)
{
    await_change(c);
}

void begin_join(struct cluster *c, const char *groups)
{
    Shard__Group sent[GROUPS_MAX];
    Shard__Group *pointers[GROUPS_MAX];
    char names[GROUPS_MAX][REPLICAS][8];
    char *servers[GROUPS_MAX][REPLICAS];
    Shard__MasterOperation op = SHARD__MASTER_OPERATION__INIT;
    op.kind = SHARD__MASTER_KIND__JOIN;
    op.groups = pointers;
    for (const char *g = groups; *g != '\0'; g++) {
        size_t i = op.n_groups++;
        ck_assert_msg(i < GROUPS_MAX, "the test joins too many groups");
        for (int k = 0; k < REPLICAS; k++) {
            server_name(*g, k + 1, names[i][k], sizeof names[i][k]);
            servers[i][k] = names[i][k];
        }
        sent[i] = (Shard__Group)SHARD__GROUP__INIT;
        sent[i].gid = gid_of(*g);
        sent[i].servers = servers[i];
        sent[i].n_servers = REPLICAS;
        pointers[i] = &sent[i];
    }
    begin_change(c, "Join", &op);
}

void join(struct cluster *c, const char *groups)
{
    begin_join(c, groups);
    end_change(c);
}

void begin_leave(struct cluster *c, const char *groups)
{
    uint64_t gids[GROUPS_MAX];
    Shard__MasterOperation op = SHARD__MASTER_OPERATION__INIT;
    op.kind = SHARD__MASTER_KIND__LEAVE;
    op.gids = gids;
    for (const char *g = groups; *g != '\0'; g++)
        gids[op.n_gids++] = gid_of(*g);
    begin_change(c, "Leave", &op);
}

void leave(struct cluster *c, const char *groups)
{
    begin_leave(c, groups);
    end_change(c);
}

void begin_move(struct cluster *c, unsigned shard, char group)
{
    uint64_t gid = gid_of(group);
    Shard__MasterOperation op = SHARD__MASTER_OPERATION__INIT;
    op.kind = SHARD__MASTER_KIND__MOVE;
    op.shard = shard;
    op.gids = &gid;
    op.n_gids = 1;
    begin_change(c, "Move", &op);
}

void move(struct cluster *c, unsigned shard, char group)
{
    begin_move(c, shard, group);
    end_change(c);
}

// One of those that are in, or are not; '-': there is none.
static char draw_group(struct cluster *c, const struct fleet *f, bool in)
{
    char groups[GROUPS_MAX];
    size_t count = 0;
    for (const char *g = f->all; *g != '\0'; g++)
        if (f->in[*g - 'a'] == in)
            groups[count++] = *g;
    return count == 0 ? '-' : groups[cluster_random(c, count)];
}

void begin_any_change(struct cluster *c, struct fleet *f)
{
    uint64_t dice = cluster_random(c, 4);
    char one[2] = {draw_group(c, f, dice != 0), '\0'};
    char other = draw_group(c, f, true);
    if (dice == 0 && one[0] != '-') {
        f->in[one[0] - 'a'] = true;
        begin_join(c, one);
    } else if (dice == 1 && one[0] != other) { // there are two at least
        f->in[one[0] - 'a'] = false;
        begin_leave(c, one);
    } else {
        begin_move(c, (unsigned)cluster_random(c, SHARDS), other);
    }
}

void begin_query(struct cluster *c, uint64_t number)
{
    Shard__MasterOperation op = SHARD__MASTER_OPERATION__INIT;
    op.number = number;
    begin_change(c, "Query", &op);
}

struct owners end_with_owners(struct cluster *c)
{
    const Shard__Config *config = await_change(c)->config;
    if (config == NULL || config->n_owners != shard_count)
        cluster_fail(c, "%s: expected a configuration of %u shards; got %zu",
                     client_operation(c, "adm"), shard_count,
                     config == NULL ? 0 : config->n_owners);
    struct owners o = {.number = config->number};
    memcpy(o.gids, config->owners, shard_count * sizeof *o.gids);
    return o;
}

struct owners newest(struct cluster *c)
{
    begin_query(c, CONFIG_NEWEST);
    return end_with_owners(c);
}

char owner_of(const struct owners *o, unsigned shard)
{
    return o->gids[shard] == 0 ? '-'
                               : (char)('a' + (uint8_t)o->gids[shard] - 1);
}

unsigned shards_of(const struct owners *o, char group)
{
    unsigned count = 0;
    for (unsigned s = 0; s < SHARDS; s++)
        count += owner_of(o, s) == group;
    return count;
}

unsigned first_of(const struct owners *o, char group)
{
    for (unsigned s = 0; s < SHARDS; s++)
        if (owner_of(o, s) == group)
            return s;
    ck_abort_msg("group %c has no shard", group);
}

// --- Servers ---------------------------------------------------------------

const Shard__ShardsStatusReply *
ask_status(struct cluster *c, const char *server, struct rpc_answer *answer)
{
    static const struct rpc_method method = {&shard__shards_inspect__descriptor,
                                             "Status"};
    Shard__ShardsStatusRequest request = SHARD__SHARDS_STATUS_REQUEST__INIT;
    cluster_ask(c, server, &method, &request.base, answer);
    if (answer->outcome != RPC_OK)
        cluster_fail_waiting(
            c,
            "%s does not answer ShardsInspect.Status (%s). Status must answer "
            "at once, so it must not wait for a lock that is held during a "
            "call%s",
            server, rpc_reason_text(answer->reason),
            form_is_open() ? " (see \"Status\")" : "");
    return (const Shard__ShardsStatusReply *)answer->reply;
}

uint64_t config_at(struct cluster *c, const char *server)
{
    struct rpc_answer answer;
    const Shard__ShardsStatusReply *r = ask_status(c, server, &answer);
    uint64_t number = r->config == NULL ? 0 : r->config->number;
    rpc_answer_release(&answer);
    return number;
}

static bool is_in_state(struct cluster *c, const char *server, unsigned shard,
                        Shard__ShardStatus__State state)
{
    struct rpc_answer answer;
    const Shard__ShardsStatusReply *r = ask_status(c, server, &answer);
    bool is = shard < r->n_shards && r->shards[shard]->state == state;
    focus_add_number(focus_now(), FOCUS_SHARD, shard);
    rpc_answer_release(&answer);
    return is;
}

bool serves(struct cluster *c, const char *server, unsigned shard)
{
    return is_in_state(c, server, shard, SHARD__SHARD_STATUS__STATE__SERVING);
}

bool awaits(struct cluster *c, const char *server, unsigned shard)
{
    return is_in_state(c, server, shard, SHARD__SHARD_STATUS__STATE__INCOMING);
}

void await_serving(struct cluster *c, const char *server, unsigned shard)
{
    eventually(c, serves(c, server, shard), SOON, "%s serves shard %u", server,
               shard);
}

static void let_notice(struct cluster *c, const char *server)
{
    uint64_t number = newest(c).number;
    for (int i = 0; i < NOTICE && config_at(c, server) < number; i++)
        never(c, false, 1);
}

void await_incoming(struct cluster *c, const char *server, unsigned shard)
{
    if (form_is_open()) {
        let_notice(c, server);
        return;
    }
    eventually(c, awaits(c, server, shard), SOON, "shard %u is incoming at %s",
               shard, server);
}

void await_transit(struct cluster *c, const char *from, const char *to,
                   unsigned shard)
{
    if (form_is_open()) {
        let_notice(c, from);
        let_notice(c, to);
        return;
    }
    eventually(c, awaits(c, to, shard) && !serves(c, from, shard), SOON,
               "shard %u is frozen at %s and incoming at %s", shard, from, to);
}

void never_serving(struct cluster *c, const char *server, unsigned shard,
                   int ticks)
{
    never(c, serves(c, server, shard), ticks, "%s serves shard %u", server,
          shard);
}

// A server that is not settled, and what it has reported.
struct straggler {
    char name[8];
    uint64_t number;   // of its configuration
    int shard;         // the first one in a wrong state; -1 if that is unknown
    const char *state; // of that shard
};

static const char *state_text(Shard__ShardStatus__State state)
{
    if (state == SHARD__SHARD_STATUS__STATE__SERVING)
        return "serves";
    if (state == SHARD__SHARD_STATUS__STATE__INCOMING)
        return "waits for";
    return "does not serve";
}

// Returns whether the server has the configuration `o`, and exactly its group's
// shards. If not, describes it in *straggler.
static bool is_settled(struct cluster *c, const char *server,
                       const struct owners *o, struct straggler *straggler)
{
    struct rpc_answer answer;
    const Shard__ShardsStatusReply *r = ask_status(c, server, &answer);
    bool settled = r->config != NULL && r->config->number == o->number &&
                   r->n_shards == shard_count;
    struct straggler seen = {
        .number = r->config != NULL ? r->config->number : 0, .shard = -1};
    snprintf(seen.name, sizeof seen.name, "%s", server);
    for (unsigned s = 0; s < shard_count && settled; s++) {
        settled =
            r->shards[s]->state == (owner_of(o, s) == server[0]
                                        ? SHARD__SHARD_STATUS__STATE__SERVING
                                        : SHARD__SHARD_STATUS__STATE__ABSENT);
        seen.shard = (int)s;
        seen.state = state_text(r->shards[s]->state);
    }
    if (!settled)
        *straggler = seen;
    rpc_answer_release(&answer);
    return settled;
}

// How many servers of the group are settled, and how many are alive.
static int count_settled(struct cluster *c, char group, const struct owners *o,
                         int *alive, struct straggler *straggler)
{
    int settled = 0;
    *alive = 0;
    for (int i = 1; i <= REPLICAS; i++) {
        char name[8];
        server_name(group, i, name, sizeof name);
        if (cluster_has_ended(c, name) || cluster_is_paused(c, name))
            continue;
        ++*alive;
        settled += is_settled(c, name, o, straggler);
    }
    return settled;
}

static bool are_settled(struct cluster *c, const char *groups, bool all,
                        const struct owners *o, struct straggler *straggler)
{
    for (const char *g = groups; *g != '\0'; g++) {
        int alive;
        int settled = count_settled(c, *g, o, &alive, straggler);
        if (all ? settled < alive : 2 * settled <= REPLICAS)
            return false;
    }
    return true;
}

// Says what the straggler has reported, and makes it the subject of a failure.
static void accuse(const struct straggler *s, char *text, size_t size)
{
    if (s->name[0] == '\0') // too few servers are awake
        return;
    focus_add(focus_keep_methods(), FOCUS_NODE, slice_text(s->name));
    if (s->shard < 0) {
        snprintf(text, size, "; %s has configuration %" PRIu64, s->name,
                 s->number);
        return;
    }
    focus_add_number(focus_now(), FOCUS_SHARD, s->shard);
    snprintf(text, size, "; %s %s shard %d", s->name, s->state, s->shard);
}

// As eventually(). A failure shows the shards of all servers (lab4_cluster.c).
static void await(struct cluster *c, const char *groups, bool all)
{
    char text[160] = "";
    struct straggler straggler = {.name = ""};
    struct cluster_wait wait =
        cluster_wait_begin(c, text, timeout_ticks, NULL, 0);
    struct owners o = newest(c);
    // ends: after timeout_ticks
    for (int looks = 0; !are_settled(c, groups, all, &o, &straggler); looks++) {
        if (looks > QUICK_LOOKS)
            never(c, false, 1);
        snprintf(text, sizeof text,
                 "groups %s have configuration %d and its shards", groups,
                 (int)o.number);
        accuse(&straggler, strchr(text, '\0'), sizeof text - strlen(text));
        cluster_wait_more(&wait);
        o = newest(c);
    }
}

void await_settled(struct cluster *c, const char *groups)
{
    await(c, groups, true);
}

void await_mostly_settled(struct cluster *c, const char *groups)
{
    await(c, groups, false);
}

uint64_t bytes_at(struct cluster *c, const char *server)
{
    struct rpc_answer answer;
    const Shard__ShardsStatusReply *r = ask_status(c, server, &answer);
    uint64_t bytes = r->frozen_bytes;
    for (size_t s = 0; s < r->n_shards; s++)
        bytes += r->shards[s]->bytes;
    rpc_answer_release(&answer);
    return bytes;
}

uint64_t waiting_at(struct cluster *c, const char *server)
{
    struct rpc_answer answer;
    uint64_t waiting = ask_status(c, server, &answer)->waiting;
    rpc_answer_release(&answer);
    return waiting;
}

static bool all_live(struct cluster *c, char group)
{
    bool live = true;
    for (int i = 1; i <= REPLICAS; i++) {
        char name[8];
        server_name(group, i, name, sizeof name);
        live = live && !cluster_has_ended(c, name);
    }
    return live;
}

void kill_firsts(struct cluster *c, const char *groups)
{
    for (const char *g = groups; *g != '\0'; g++) {
        char name[8];
        server_name(*g, 1, name, sizeof name);
        if (all_live(c, *g))
            cluster_kill(c, name);
    }
}

void isolate_groups(struct cluster *c, const char *groups)
{
    await_mostly_settled(c, groups);
    for (const char *g = groups; *g != '\0'; g++)
        for (const char *h = g + 1; *h != '\0'; h++) {
            char one[] = {*g, '1', ' ', *g, '2', ' ', *g, '3', '\0'};
            char other[] = {*h, '1', ' ', *h, '2', ' ', *h, '3', '\0'};
            cluster_partition(c, one, other, CUT_REFUSE);
        }
    kill_firsts(c, groups);
}
