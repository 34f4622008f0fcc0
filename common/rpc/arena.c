#include "common/rpc/arena.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/released.h"
#include "common/runtime/sanitizer.h"

struct arena_block {
    struct arena_block *next;
    alignas(16) unsigned char data[];
};

enum {
    BLOCK_MIN = 16 * 1024,
    ALIGN = 16,
};

static size_t aligned(size_t size)
{
    return (size + ALIGN - 1) / ALIGN * ALIGN;
}

static void *add_block(struct arena *a, size_t room)
{
    struct arena_block *block = malloc(sizeof *block + room);
    if (block == NULL)
        return NULL;
    block->next = a->blocks;
    a->blocks = block;
    return block->data;
}

#ifdef WITH_ASAN
// The sanitizer knows where a block ends, but not where a part of it does.
static void *add_piece(struct arena *a, size_t size)
{
    return add_block(a, size);
}
#else
static void *add_piece(struct arena *a, size_t size)
{
    size_t need = aligned(size + sizeof ARENA_GUARD);
    if (need > a->room - a->used) {
        size_t room = need > BLOCK_MIN ? need : BLOCK_MIN;
        unsigned char *data = add_block(a, room);
        if (data == NULL)
            return NULL;
        a->at = data;
        a->used = 0;
        a->room = room;
    }
    unsigned char *piece = a->at + a->used;
    a->used += need;
    memcpy(piece + size, ARENA_GUARD, sizeof ARENA_GUARD);
    return piece;
}
#endif

static void *arena_alloc(void *data, size_t size)
{
    struct arena *a = data;
    if (size > a->left || size > SIZE_MAX / 2) // rounding must not overflow
        return NULL;
    a->left -= aligned(size) < a->left ? aligned(size) : a->left;
    return add_piece(a, size);
}

// Single pieces are not given back: the whole arena is.
static void arena_no_free([[maybe_unused]] void *data,
                          [[maybe_unused]] void *pointer)
{
}

void arena_init(struct arena *a, size_t limit)
{
    a->allocator.alloc = arena_alloc;
    a->allocator.free = arena_no_free;
    a->allocator.allocator_data = a;
    a->used = 0;
    a->room = ARENA_FIRST;
    a->at = a->first;
    a->left = limit;
    a->blocks = NULL;
}

void arena_overwrite(struct arena *a)
{
    released_overwrite(a->first, a->blocks == NULL ? a->used : ARENA_FIRST);
    for (struct arena_block *b = a->blocks; b != NULL; b = b->next)
        released_overwrite(b->data, BLOCK_MIN);
}

void arena_release(struct arena *a)
{
    while (a->blocks != NULL) {
        struct arena_block *block = a->blocks;
        a->blocks = block->next;
        free(block);
    }
    a->used = 0;
    a->room = 0;
}
