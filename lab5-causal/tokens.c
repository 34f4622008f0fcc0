// tokens.c - contexts and sessions as bytes, if you want to keep that apart
// from replica.c. This file may stay empty.
#include "lab5-causal/replica.h"

// SOLUTION BEGIN 5b step 2
#include <string.h>

#include "common/runtime/random.h"

enum {
    NO_RUN = 1, // the birth of an origin whose first writes belong to no run
};

// 0: the replica has no write of this origin.
static uint64_t birth_of(const struct replica *r, unsigned origin)
{
    return r->have.at[origin] > 0 ? replica_lineage(r, origin, 1) | NO_RUN : 0;
}

// The lineage of a dot, shortened to fit into a token. 0: it is unknown here.
static uint32_t tip_of(const struct replica *r, unsigned origin,
                       uint64_t number)
{
    if (number > r->have.at[origin])
        return 0;
    return (uint32_t)replica_lineage(r, origin, number) | NO_RUN;
}

static bool contradicts(uint64_t ours, uint64_t theirs)
{
    return ours != 0 && theirs != 0 && ours != theirs;
}

static uint64_t checksum_of(const char *key, const struct vector *vector)
{
    return random_mix(random_hash(key, strlen(key)),
                      random_hash(vector, sizeof *vector));
}

ProtobufCBinaryData seal_token(const struct replica *r, struct vector vector,
                               const char *key, uint8_t bytes[SEALED_BYTES_MAX])
{
    struct vector births;
    uint32_t tips[SERVERS_MAX];
    for (unsigned i = 0; i < SERVERS_MAX; i++) {
        births.at[i] = birth_of(r, i);
        tips[i] = tip_of(r, i, vector.at[i]);
    }
    Gossip__Token t = GOSSIP__TOKEN__INIT;
    t.vector = vector.at;
    t.births = births.at;
    t.tips = tips;
    t.n_vector = t.n_births = t.n_tips = SERVERS_MAX;
    t.checksum = checksum_of(key, &vector) + checksum_of("", &births);
    return (ProtobufCBinaryData){gossip__token__pack(&t, bytes), bytes};
}

// Clients may hold tokens of the first format, from servers without runs.
static bool read_plain_token(ProtobufCBinaryData token, const char *key,
                             struct vector *vector, struct vector *births)
{
    uint64_t checksum = 0;
    if (token.len != sizeof *vector + sizeof checksum)
        return false;
    memcpy(vector, token.data, sizeof *vector);
    memcpy(&checksum, token.data + sizeof *vector, sizeof checksum);
    for (unsigned i = 0; i < SERVERS_MAX; i++)
        births->at[i] = vector->at[i] > 0 ? NO_RUN : 0;
    return checksum == checksum_of(key, vector);
}

static bool read_token(ProtobufCBinaryData token, const char *key,
                       struct vector *vector, struct vector *births,
                       struct vector *tips)
{
    Gossip__Token *t = gossip__token__unpack(NULL, token.len, token.data);
    if (t == NULL)
        return false;
    *vector = vector_from(t->vector, t->n_vector);
    *births = vector_from(t->births, t->n_births);
    for (size_t i = 0; i < t->n_tips && i < SERVERS_MAX; i++)
        tips->at[i] = t->tips[i];
    bool valid = token.len == 0 || t->checksum == checksum_of(key, vector) +
                                                      checksum_of("", births);
    gossip__token__free_unpacked(t, NULL);
    return valid;
}

bool unseal_token(const struct replica *r, unsigned me,
                  ProtobufCBinaryData token, const char *key,
                  struct vector *out)
{
    struct vector births;
    struct vector tips = {}; // older tokens have none
    if (!read_plain_token(token, key, out, &births) &&
        !read_token(token, key, out, &births, &tips))
        return false;
    for (unsigned i = 0; i < SERVERS_MAX; i++) {
        if (contradicts(birth_of(r, i), births.at[i]) ||
            contradicts(tip_of(r, i, out->at[i]), tips.at[i]))
            return false;
    }
    return out->at[me] <= r->have.at[me];
}
// SOLUTION END
