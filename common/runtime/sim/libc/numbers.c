// numbers.c - random numbers. Each node has the generators of a process, which
// give the same numbers as there. Entropy comes from the run's seed.
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/types.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "common/runtime/sim/libc/libc_private.h"

enum {
    TABLE_WORDS = 32,     // of the table that a process begins with
    GETENTROPY_MAX = 256, // bytes
};

struct generators {
    struct random_data random; // of rand and random
    int32_t first_table[TABLE_WORDS];
    char *table; // the one in use: see initstate(3)
    struct drand48_data rand48;
};

static struct generators *generators(void)
{
    struct sim_libc *libc = sim_libc();
    if (libc->generators == NULL) {
        struct generators *g = xcalloc(1, sizeof *g);
        g->table = (char *)g->first_table;
        initstate_r(1, g->table, sizeof g->first_table, &g->random);
        libc->generators = g;
    }
    return libc->generators;
}

// NOLINTBEGIN(bugprone-reserved-identifier)
// --- rand and random --------------------------------------------------------

long __wrap_random(void)
{
    int32_t number;
    random_r(&generators()->random, &number);
    return number;
}

int __wrap_rand(void)
{
    return (int)__wrap_random();
}

void __wrap_srandom(unsigned seed)
{
    srandom_r(seed, &generators()->random);
}

void __wrap_srand(unsigned seed) SAME_AS(srandom);

// Returns the table that was in use.
static char *replace_table(char *table)
{
    char *old = generators()->table;
    generators()->table = table;
    return old;
}

char *__wrap_initstate(unsigned seed, char *table, size_t size)
{
    if (initstate_r(seed, table, size, &generators()->random) != 0)
        return NULL;
    return replace_table(table);
}

char *__wrap_setstate(char *table)
{
    if (setstate_r(table, &generators()->random) != 0)
        return NULL;
    return replace_table(table);
}

// --- drand48 and its family -------------------------------------------------

double __wrap_erand48(unsigned short state[3])
{
    double number;
    erand48_r(state, &generators()->rand48, &number);
    return number;
}

long __wrap_nrand48(unsigned short state[3])
{
    long number;
    nrand48_r(state, &generators()->rand48, &number);
    return number;
}

long __wrap_jrand48(unsigned short state[3])
{
    long number;
    jrand48_r(state, &generators()->rand48, &number);
    return number;
}

double __wrap_drand48(void)
{
    return __wrap_erand48(generators()->rand48.__x);
}

long __wrap_lrand48(void)
{
    return __wrap_nrand48(generators()->rand48.__x);
}

long __wrap_mrand48(void)
{
    return __wrap_jrand48(generators()->rand48.__x);
}

void __wrap_srand48(long seed)
{
    srand48_r(seed, &generators()->rand48);
}

unsigned short *__wrap_seed48(unsigned short seed[3])
{
    seed48_r(seed, &generators()->rand48);
    return generators()->rand48.__old_x;
}

void __wrap_lcong48(unsigned short parameters[7])
{
    lcong48_r(parameters, &generators()->rand48);
}

// --- Entropy ----------------------------------------------------------------

// Not from random_seed(): a call of it would change the runtime's later seeds.
static uint64_t entropy_word(void)
{
    uint64_t k = sim_libc()->entropy_drawn++;
    const char *text = getenv("LAB_SEED"); // changes between runs of a batch
    uint64_t seed = text != NULL ? strtoull(text, NULL, 0) : 0;
    const char *name = sim_thread()->node->name;
    return random_mix(random_mix(random_hash(name, strlen(name)), seed), k);
}

void sim_libc_entropy(void *out, size_t size)
{
    for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
        uint64_t word = entropy_word();
        size_t left = size - at;
        memcpy((char *)out + at, &word,
               left < sizeof word ? left : sizeof word);
    }
}

ssize_t __wrap_getrandom(void *out, size_t size,
                         [[maybe_unused]] unsigned flags)
{
    sim_libc_entropy(out, size);
    return (ssize_t)size;
}

int __wrap_getentropy(void *out, size_t size)
{
    if (size > GETENTROPY_MAX)
        return sim_libc_result(EIO);
    sim_libc_entropy(out, size);
    return 0;
}

uint32_t __wrap_arc4random(void)
{
    return (uint32_t)entropy_word();
}

void __wrap_arc4random_buf(void *out, size_t size)
{
    sim_libc_entropy(out, size);
}

uint32_t __wrap_arc4random_uniform(uint32_t limit)
{
    struct random r;
    random_init(&r, entropy_word());
    return limit == 0 ? 0 : (uint32_t)random_below(&r, limit);
}
// NOLINTEND(bugprone-reserved-identifier)
