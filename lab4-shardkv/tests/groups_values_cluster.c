// Values: what tests write into shards, and expect to find there.
#define CLUSTER_NO_PLACES
#include "lab4-shardkv/tests/groups.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/expect.h"
#include "grading/workload.h"

// --- One value in each shard -----------------------------------------------

static void value_of(unsigned shard, int round, char *text, size_t size)
{
    snprintf(text, size, "shard %u, round %d", shard, round);
}

void put_all(struct cluster *c, const char *client, int round)
{
    for (unsigned s = 0; s < SHARDS; s++) {
        char text[40];
        value_of(s, round, text, sizeof text);
        kv_put(c, client, key_in(s), text);
    }
}

void expect_round(struct cluster *c, const char *client, unsigned shard,
                  int round)
{
    kv_begin_get(c, client, key_in(shard));
    expect_round_ended(c, client, shard, round);
}

void expect_round_ended(struct cluster *c, const char *client, unsigned shard,
                        int round)
{
    char text[40];
    value_of(shard, round, text, sizeof text);
    kv_expect_answer(c, kv_end(c, client), text);
}

void expect_all(struct cluster *c, const char *client, int round)
{
    for (unsigned s = 0; s < SHARDS; s++)
        expect_round(c, client, s, round);
}

void append_all(struct cluster *c, const char *client, const char *text)
{
    for (unsigned s = 0; s < SHARDS; s++)
        kv_append(c, client, key_in(s), text);
}

void expect_each(struct cluster *c, const char *client, const char *value)
{
    for (unsigned s = 0; s < SHARDS; s++)
        kv_expect(c, client, key_in(s), value);
}

// --- Answers ---------------------------------------------------------------

void expect_status(struct cluster *c, const char *client, const char *key,
                   Kv__Status status)
{
    kv_begin_get(c, client, key);
    kv_expect_status(c, client, status);
}

size_t value_size(struct cluster *c, const char *client, const char *key)
{
    kv_begin_get(c, client, key);
    return kv_done(c, client)->value.len;
}

// --- Large shards ----------------------------------------------------------

void put_large(struct cluster *c, const char *client, const char *key,
               char fill, size_t size)
{
    char *value = malloc(size);
    ck_assert_msg(value != NULL, "the test is out of memory");
    memset(value, fill, size);
    kv_begin(c, client, KV__KIND__PUT, key, slice_of(value, size), KV_SOON);
    kv_done(c, client);
    free(value);
}

void expect_large(struct cluster *c, const char *client, const char *key,
                  char fill, size_t size)
{
    kv_begin_get(c, client, key);
    const Kv__Answer *answer = kv_done(c, client);
    const char *data = (const char *)answer->value.data;
    if (answer->value.len != size || data[0] != fill || data[size - 1] != fill)
        cluster_fail_answer(
            c, "the value of %s: expected %zu bytes of '%c'; got %s", key, size,
            fill, unit_bytes(slice_of(data, answer->value.len)));
}

static char fill_of(unsigned i)
{
    return (char)('a' + i % 26);
}

void fill_shard(struct cluster *c, const char *client, unsigned shard)
{
    for (unsigned i = 0; i < LARGE_VALUES; i++) {
        char key[KEY_SIZE];
        nth_key_in(shard, i + 1, key);
        put_large(c, client, key, fill_of(i), LARGE_SIZE);
    }
}

void expect_filled(struct cluster *c, const char *client, unsigned shard)
{
    for (unsigned i = 0; i < LARGE_VALUES; i++) {
        char key[KEY_SIZE];
        nth_key_in(shard, i + 1, key);
        expect_large(c, client, key, fill_of(i), LARGE_SIZE);
    }
}
