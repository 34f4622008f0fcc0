#include "lab4-shardkv/tests/shards_donors.h"

#include <stdio.h>
#include <string.h>

#include "lab4-shardkv/tests/configs.h"

enum { PIECES_MAX = 3, ITEMS_MAX = 3 };

// Each string is a piece: 'p' is a pair, and 's' a session.
static const char *const SHAPES[DONORS_SHAPES][PIECES_MAX + 1] = {
    {"ps"}, {""}, {"p", "s"}, {"pp", "ps", "s"}, {"ps", "s"}, {"p", "p", "p"}};

unsigned donors_piece_count(const struct donated *snapshot)
{
    unsigned count = 0;
    while (SHAPES[snapshot->shape][count] != NULL)
        count++;
    return count;
}

bool donors_has_sessions(const struct donated *snapshot)
{
    unsigned last = donors_piece_count(snapshot) - 1;
    return strchr(SHAPES[snapshot->shape][last], 's') != NULL;
}

// A piece, with room for its parts.
struct built_piece {
    Kv__State state;
    Kv__Pair pairs[ITEMS_MAX], *pair_list[ITEMS_MAX];
    Kv__Session sessions[ITEMS_MAX], *session_list[ITEMS_MAX];
    Kv__Answer answer;
    char value[24];
};

static void add_pair(struct built_piece *b, ProtobufCBinaryData key)
{
    Kv__Pair *pair = &b->pairs[b->state.n_pairs];
    kv__pair__init(pair);
    pair->key = key;
    pair->value = (ProtobufCBinaryData){strlen(b->value), (uint8_t *)b->value};
    b->pair_list[b->state.n_pairs++] = pair;
}

static void add_session(struct built_piece *b, uint64_t client, uint64_t last)
{
    Kv__Session *session = &b->sessions[b->state.n_sessions];
    kv__session__init(session);
    session->client = client;
    session->last = last;
    session->answer = &b->answer;
    b->session_list[b->state.n_sessions++] = session;
}

bool donors_install(struct judged_shards *g, const struct donated *snapshot,
                    unsigned index, bool is_malformed)
{
    const char *const *pieces = SHAPES[snapshot->shape];
    struct built_piece b = {KV__STATE__INIT, .answer = KV__ANSWER__INIT};
    b.state.pairs = b.pair_list;
    b.state.sessions = b.session_list;
    snprintf(b.value, sizeof b.value, "v%u", (unsigned)snapshot->id.number);
    unsigned pairs = 0;
    unsigned sessions = 0;
    for (unsigned i = 0; i < index; i++)
        for (const char *item = pieces[i]; *item != '\0'; item++)
            ++*(*item == 'p' ? &pairs : &sessions);
    uint64_t from = pairs + sessions;
    size_t shard = snapshot->id.shard % snapshot->shards;
    for (const char *item = pieces[index]; *item != '\0'; item++) {
        if (*item == 'p')
            add_pair(&b, configs_key(snapshot->shards, shard, pairs++));
        else
            add_session(&b, DONORS_CLIENT + sessions++, snapshot->sequence);
    }
    if (is_malformed)
        add_session(&b, 0, 0);
    return judged_shards_install(g, snapshot->id, from, &b.state,
                                 pieces[index + 1] == NULL);
}
