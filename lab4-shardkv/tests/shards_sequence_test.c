// Generated logs of one group: configurations, operations, pieces and Deletes,
// also repeated and late. The test plays the masters and the other groups, and
// shards_rules.h judges each call.
#include "common/kv/store.h"
#include "grading/harness/check/scenario.h"
#include "grading/harness/check/sequence.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/configs.h"
#include "lab4-shardkv/tests/points.h"
#include "lab4-shardkv/tests/shards_mock_facts.h"

enum { BOUNCES = 70, LISTED_BOUNCES = 3 }; // see bounce

static int step;

static void begin(int last_step)
{
    step = last_step;
    size_t shards = sequence_chance(70) ? 1 + sequence_pick(MOCK_USED) : 2;
    if (sequence_chance(1) && sequence_chance(50))
        shards = CONFIG_SHARDS_MAX;
    mock_begin(shards, sequence_chance(20) ? 1 + sequence_pick(2) : 0, step);
}

static struct used_shard *pick_shard(void)
{
    return &mock.used[sequence_pick(mock.used_count)];
}

// Prefers recent entries of a list.
static unsigned pick_index(unsigned count)
{
    bool is_any = count < 4 || sequence_chance(50);
    return count - 1 - sequence_pick(is_any ? count : 4);
}

// --- Configurations ----------------------------------------------------------

// In step 4, only a shard that never had an owner gets one.
static void pick_owner(uint64_t *owner)
{
    unsigned choice = sequence_pick(MOCK_GROUPS + 1);
    if (sequence_chance(15))
        choice = 0;
    if (step >= 6 || *owner == 0)
        *owner = choice < MOCK_GROUPS ? mock.gids[choice] : 0;
}

// A configuration that was rejected comes again.
static bool reconfigure(void)
{
    if (mock.made == mock.adopted) {
        uint64_t *owners = mock_copy_owners();
        pick_owner(&owners[pick_shard()->number]);
        for (unsigned i = 0; i < mock.used_count; i++)
            if (sequence_chance(35))
                pick_owner(&owners[mock.used[i].number]);
        mock_add_config(owners);
    }
    unsigned shapes = step >= 7 ? DONORS_SHAPES : DONORS_WHOLE_SHAPES;
    unsigned shape =
        step >= 6 && sequence_chance(75) ? sequence_pick(shapes) : 0;
    for (unsigned i = 0; i < mock.used_count; i++)
        mock.used[i].shape = (shape + i) % shapes;
    mock_log_config();
    return true;
}

static bool repeat_config(void)
{
    unsigned number = pick_index((unsigned)mock.adopted + 1);
    judged_shards_reconfigure(mock.group, mock.configs[number]);
    return true;
}

// It gives this group all shards, but skips a number or has another size.
static bool log_unfit_config(void)
{
    uint64_t number = mock.adopted + 1;
    size_t size = mock.shards;
    unsigned flaw = sequence_pick(mock.adopted > 0 ? 3 : 1);
    if (flaw == 0)
        number += sequence_chance(20) ? UINT64_C(1) << 32 : 1;
    else
        size += flaw == 1 ? 1 : (size_t)-1;
    if (size == 0 || size > CONFIG_SHARDS_MAX)
        return false;
    uint64_t *owners = mock_copy_owners();
    for (size_t s = 0; s < size; s++)
        owners[s] = mock.gids[0];
    Shard__Config *unfit =
        configs_make(number, owners, size, mock.groups, MOCK_GROUPS);
    judged_shards_reconfigure(mock.group, unfit);
    config_free(unfit);
    return true;
}

// --- Clients -----------------------------------------------------------------

static Kv__Operation operation(Kv__Kind kind, const struct used_shard *u)
{
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = kind;
    op.key = configs_key(mock.shards, u->number,
                         sequence_chance(30) ? sequence_pick(CONFIGS_KEYS) : 0);
    if (kind == KV__KIND__GET)
        return op;
    op.client = DONORS_CLIENT;
    op.sequence = u->sequence + 1;
    if (kind != KV__KIND__CLOSE)
        op.value = (ProtobufCBinaryData){1, (uint8_t *)"x"};
    return op;
}

static bool get(void)
{
    static uint8_t long_key[STORE_KEY_MAX + 1];
    Kv__Operation op = operation(KV__KIND__GET, pick_shard());
    if (sequence_chance(10)) {
        size_t sizes[] = {0, STORE_KEY_MAX, STORE_KEY_MAX + 1};
        op.key = (ProtobufCBinaryData){sizes[sequence_pick(3)], long_key};
    }
    judged_shards_client(mock.group, &op, &(Kv__Answer)KV__ANSWER__INIT);
    return true;
}

// It is the client's next operation, a retry, or an old duplicate.
static bool write_value(void)
{
    struct used_shard *u = pick_shard();
    Kv__Kind kind = sequence_chance(25) ? KV__KIND__PUT : KV__KIND__APPEND;
    Kv__Operation op =
        operation(sequence_chance(5) ? KV__KIND__CLOSE : kind, u);
    unsigned age = sequence_chance(40) ? 1 + sequence_pick(2) : 0;
    if (age < op.sequence)
        op.sequence -= age;
    Kv__Answer answer;
    if (judged_shards_client(mock.group, &op, &answer) &&
        answer.status == KV__STATUS__OK && op.sequence > u->sequence)
        u->sequence = op.sequence;
    return true;
}

// --- The receiver ------------------------------------------------------------

static void install_next(struct used_shard *u, bool is_malformed)
{
    struct arrival *arrival = u->arrival;
    if (arrival->is_own) {
        Kv__State piece;
        judged_shards_fetch(mock.group, arrival->snapshot.id, 0, &piece,
                            &arrival->has_arrived);
        judged_shards_install(mock.group, arrival->snapshot.id, 0, &piece,
                              arrival->has_arrived);
        u->departure->is_taken = true;
    } else if (donors_install(mock.group, &arrival->snapshot, arrival->next,
                              is_malformed)) {
        arrival->has_arrived =
            ++arrival->next == donors_piece_count(&arrival->snapshot);
        if (arrival->has_arrived)
            u->sequence = donors_has_sessions(&arrival->snapshot)
                              ? arrival->snapshot.sequence
                              : 0;
    } else {
        arrival->next = 0;
    }
    if (arrival->has_arrived)
        u->arrival = NULL;
}

static struct used_shard *pick_incoming(void)
{
    struct used_shard *incoming[MOCK_USED];
    unsigned count = 0;
    for (struct used_shard *u = mock.used; u < mock.used + mock.used_count; u++)
        if (u->arrival != NULL)
            incoming[count++] = u;
    return count > 0 ? incoming[sequence_pick(count)] : NULL;
}

static bool install(void)
{
    struct used_shard *u = pick_incoming();
    if (u != NULL)
        install_next(u, false);
    return u != NULL;
}

static bool install_malformed(void)
{
    struct used_shard *u = pick_incoming();
    if (u == NULL || u->arrival->is_own)
        return false;
    install_next(u, true);
    return true;
}

// A slow server logs a piece that is not the next one. Until step 7, its shard
// is not incoming.
static bool install_late(void)
{
    if (mock.arrival_count == 0)
        return false;
    const struct arrival *arrival =
        &mock.arrivals[pick_index(mock.arrival_count)];
    unsigned index = sequence_pick(donors_piece_count(&arrival->snapshot));
    bool is_next =
        !arrival->has_arrived && (arrival->is_own || index == arrival->next);
    if (is_next || (step < 7 && mock_state(arrival->snapshot.id.shard) ==
                                    SHARD__SHARD_STATUS__STATE__INCOMING))
        return false;
    donors_install(mock.group, &arrival->snapshot, index,
                   step >= 7 && sequence_chance(10));
    return true;
}

// The piece may begin at the right item, but is from an earlier move.
static bool install_of_earlier_move(void)
{
    const struct used_shard *u = pick_incoming();
    if (u == NULL)
        return false;
    for (const struct arrival *m = mock.arrivals; m < u->arrival; m++) {
        if (m->snapshot.id.shard == u->number &&
            u->arrival->next < donors_piece_count(&m->snapshot)) {
            donors_install(mock.group, &m->snapshot, u->arrival->next, false);
            return true;
        }
    }
    return false;
}

static uint32_t pick_invalid_shard(void)
{
    if (mock.adopted == 0 && !sequence_chance(50))
        return 0;
    return sequence_chance(50) ? UINT32_MAX : (uint32_t)mock.shards;
}

static bool install_invalid_shard(void)
{
    struct donated snapshot = {{mock.adopted, pick_invalid_shard()},
                               .shards = 1};
    snapshot.id.number += mock.adopted == 0;
    donors_install(mock.group, &snapshot, 0, false);
    return true;
}

// A group that is its own donor deletes before it confirms.
static bool confirm(void)
{
    if (mock.arrival_count == 0)
        return false;
    const struct arrival *arrival =
        &mock.arrivals[pick_index(mock.arrival_count)];
    if (!arrival->has_arrived)
        return false;
    if (arrival->is_own)
        judged_shards_delete(mock.group, arrival->snapshot.id);
    judged_shards_confirm_delete(mock.group, arrival->snapshot.id);
    return true;
}

// A shard leaves and returns many times, while no Delete gets through.
static bool bounce(void)
{
    if (mock.made > mock.adopted || mock.made > BOUNCES || mock.shards > 1 ||
        mock.used[0].arrival != NULL || !sequence_chance(3))
        return false;
    mock.used[0].shape = 0;
    for (int i = 0; i < 2 * BOUNCES; i++) {
        if (i == 2 * LISTED_BOUNCES)
            unit_calls_begin("%d more times: shard 0 leaves and returns",
                             BOUNCES - LISTED_BOUNCES);
        mock_add_config(&mock.gids[i % 2 == 0]);
        mock_log_config();
        if (mock.used[0].arrival != NULL)
            install_next(&mock.used[0], false);
    }
    unit_calls_end();
    return true;
}

// --- The donor ---------------------------------------------------------------

// A receiver may be ahead of this group, or far behind.
static bool fetch(void)
{
    struct frozen_id id = {1 + pick_index((unsigned)mock.adopted + 1),
                           pick_shard()->number};
    if (sequence_chance(20))
        id.number += sequence_pick(2) == 0 ? 1 : UINT64_C(1) << 32;
    if (sequence_chance(10))
        id.shard = pick_invalid_shard();
    uint64_t from = step >= 7 && sequence_chance(50) ? 1 : 0;
    judged_shards_fetch(mock.group, id, from, &(Kv__State)KV__STATE__INIT,
                        &(bool){false});
    return true;
}

static bool delete_snapshot(void)
{
    if (mock.departure_count == 0)
        return false;
    const struct departure *departure =
        &mock.departures[pick_index(mock.departure_count)];
    if (departure->is_taken)
        judged_shards_delete(mock.group, departure->id);
    return departure->is_taken;
}

static const struct sequence_move moves[] = {
    {reconfigure, .step = 4, .weight = 24},
    {get, .step = 4, .weight = 4},
    {write_value, .step = 4, .weight = 10},
    {repeat_config, .step = 4, .weight = 2},
    {log_unfit_config, .step = 4, .weight = 2},
    {install, .step = 6, .weight = 40},
    {install_late, .step = 6, .weight = 8},
    {install_invalid_shard, .step = 6, .weight = 1},
    {fetch, .step = 6, .weight = 4},
    {install_of_earlier_move, .step = 7, .weight = 10},
    {install_malformed, .step = 7, .weight = 4},
    {delete_snapshot, .step = 8, .weight = 6},
    {confirm, .step = 8, .weight = 6},
    {bounce, .step = 8, .weight = 1},
    {.make = NULL},
};

// --- The registry ------------------------------------------------------------

static const struct sequence_core core = {
    .begin = begin, .end = mock_end, .moves = moves};

static const struct graded_test tests[] = {
    SEQUENCE_TEST(
        "4b", "2.2", 1, "any sequence of first owners keeps the rules",
        "The rules of step 4 hold after each configuration and "
        "operation, as long as no shard moves.",
        &core, .step = 4, .short_size = 3, .long_count = 1500, .long_size = 20),
    SEQUENCE_TEST("4b", "2.4", 2, "any sequence of moves keeps the rules",
                  "The rules of steps 4 and 6 hold after each call, whichever "
                  "groups get and lose the shards.",
                  &core, .step = 6, .short_size = 3, .long_count = 3000,
                  .long_size = 40),
    SEQUENCE_TEST("4b", "2.12", 1, "any sequence of pieces keeps the rules",
                  "The rules of steps 4 to 7 hold after each call, whichever "
                  "pieces are late, repeated or malformed.",
                  &core, .step = 7, .short_size = 2, .long_count = 4000,
                  .long_size = 50),
    SEQUENCE_TEST("4b", "2.5", 1, "any sequence of Deletes keeps the rules",
                  "The rules of steps 4 to 8 hold after each call, whichever "
                  "Deletes and confirmations are late or repeated.",
                  &core, .step = 8, .short_size = 2, .long_count = 3000,
                  .long_size = 50),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab4 shards", tests,
                       sizeof tests / sizeof tests[0]);
}
