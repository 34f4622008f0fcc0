// heap.c - size classes and free lists; blocks never move between heaps.
#include "common/runtime/sim/heap.h"

#include <errno.h>
#include <malloc.h>
#include <stdckdint.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/runtime/fill.h"
#include "common/runtime/postmortem.h"
#include "common/runtime/sanitizer.h"
#include "common/runtime/sim/race.h"

static bool reuses;
static bool ran_out;

bool sim_heap_is_reused(void)
{
    return reuses;
}

bool sim_heap_ran_out(void)
{
    return ran_out;
}

#ifdef WITH_SANITIZER
int sim_heap_use([[maybe_unused]] int heap)
{
    return HEAP_TEST;
}

void sim_heap_drop([[maybe_unused]] int heap)
{
}

void sim_heap_reuse([[maybe_unused]] int nodes)
{
}

void sim_heap_shrink(void)
{
}

int64_t sim_heap_used([[maybe_unused]] int heap)
{
    return -1;
}

int64_t sim_heap_touched(int heap)
{
    return sim_heap_used(heap);
}

bool sim_heap_has([[maybe_unused]] const void *p)
{
    return false;
}

size_t sim_heap_block_size([[maybe_unused]] const void *p)
{
    return SIZE_MAX;
}
#else

enum {
    HEAPS_MAX = 2048,
    EXTENTS_MAX = 1 << 15,
    GRAIN = 16, // of sizes, and of addresses
    SMALL = 1024,
    CLASSES = SMALL / GRAIN + 40,
    CHUNK = 1 << 20,       // by which a heap grows,
    LARGE = 4 << 20,       // and by which a large one does
    GIVEN_BACK = 32 << 20, // so large a block goes to the system at once
    REUSED = 128 << 20,    // of all heaps, by the next run from a snapshot
    OVERRUN = 4096,        // that a faulty run may write past its last block
};

// A heap's addresses: room enough that it never meets the next.
static const uintptr_t FIRST = 0x100000000000;
static const uintptr_t APART = (uintptr_t)1 << 34;

// Numbers that other data is unlikely to have.
enum block_state {
    IN_USE = 0x5a17c0de,
    FREED = 0x3f4eeb10,
    ALIGNED = 0x6a119bed, // it lies within a larger block
};

// Before each block.
struct head {
    size_t size; // asked for; ALIGNED: how far it is into the larger block
    uint16_t class;
    uint16_t heap;
    enum block_state state;
};

struct heap {
    char *top;     // from here to `end` nothing has been allocated yet
    char *end;     // of its latest extent
    size_t mapped; // bytes, in all of its extents
    bool begun;    // something has been allocated from it
    bool dead;
    size_t used; // bytes, in blocks that were asked for and not freed
    struct head *free[CLASSES]; // the next stands in the block
};

// What a heap has grown by at one time.
struct extent {
    char *from;
    size_t size;
    int heap;
};

static struct heap heaps[HEAPS_MAX];
static struct extent extents[EXTENTS_MAX];
static size_t extent_count;
static size_t extents_kept; // by sim_heap_shrink
static int current;
// For each heap, the bytes from its first address on that earlier runs have
// left mapped and zeroed; then, how many these runs have added in all. In
// shared memory, which snapshots do not restore.
static size_t *left_mapped;

static size_t page_size(void)
{
    return (size_t)sysconf(_SC_PAGESIZE);
}

// `unit` is a power of two.
static uintptr_t round_up(uintptr_t n, size_t unit)
{
    return (n + unit - 1) & ~(unit - 1);
}

// Sizes of a class: multiples of GRAIN, then powers of two.
static uint32_t class_of(size_t size)
{
    if (size <= SMALL)
        return (uint32_t)((size + GRAIN - 1) / GRAIN);
    uint32_t class = SMALL / GRAIN;
    for (size_t most = SMALL; most < size; most *= 2)
        class ++;
    return class;
}

static size_t size_of(uint32_t class)
{
    if (class <= SMALL / GRAIN)
        return (size_t)(class == 0 ? 1 : class) * GRAIN;
    return (size_t)SMALL << (class - SMALL / GRAIN);
}

static char *address_in(int heap, size_t offset)
{
    return (char *)(FIRST + (uintptr_t)heap * APART + offset);
}

// Maps the heap's next `more` bytes, unless an earlier run has.
static char *map_extent(const struct heap *h, int heap, size_t more)
{
    char *hint = address_in(heap, h->mapped);
    if (left_mapped != NULL && left_mapped[heap] > h->mapped) {
        if (left_mapped[heap] >= h->mapped + more)
            return hint;
        munmap(hint, left_mapped[heap] - h->mapped);
        left_mapped[HEAPS_MAX] -= left_mapped[heap] - h->mapped;
        left_mapped[heap] = h->mapped;
    }
    return mmap(hint, more, PROT_READ | PROT_WRITE,
                MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
}

static bool grow(struct heap *h, int heap, size_t size)
{
    if (size <= (size_t)(h->end - h->top))
        return true;
    bool large = size >= CHUNK || h->mapped >= LARGE;
    size_t more = round_up(size, large ? LARGE : CHUNK);
    if (h->mapped + more > APART || extent_count == EXTENTS_MAX)
        return false;
    char *at = map_extent(h, heap, more);
    if (at == MAP_FAILED) {
        ran_out = true;
        return false;
    }
    // For fewer page faults: they took half of some tests' time. A huge block
    // may be a pool that is hardly used.
    if (large && size < GIVEN_BACK)
        madvise(at, more, MADV_HUGEPAGE);
    extents[extent_count++] = (struct extent){at, more, heap};
    if (at != h->end)
        h->top = at;
    h->end = at + more;
    h->mapped += more;
    return true;
}

// Maps what a run may need: if it did so itself, each run would begin with page
// faults.
static void prepare(int nodes)
{
    for (int i = 0, fresh = 0; i < HEAPS_MAX && fresh < nodes; i++) {
        struct heap *h = &heaps[i];
        fresh += !h->begun;
        if (!h->dead)
            grow(h, i, CHUNK - 1);
    }
}

// *fresh: it has never been used, and so is zero.
static struct head *take(struct heap *h, int heap, uint32_t class, bool *fresh)
{
    struct head *b = h->free[class];
    *fresh = b == NULL;
    if (b != NULL) {
        h->free[class] = *(struct head **)(b + 1);
        return b;
    }
    size_t size = sizeof *b + size_of(class);
    if (!grow(h, heap, size))
        return NULL;
    b = (struct head *)(void *)h->top;
    h->top += size;
    h->begun = true;
    return b;
}

static void *allocate(size_t size, bool *fresh)
{
    struct heap *h = &heaps[current];
    uint32_t class = size < APART ? class_of(size) : CLASSES;
    struct head *b = class < CLASSES ? take(h, current, class, fresh) : NULL;
    if (b == NULL) {
        errno = ENOMEM;
        return NULL;
    }
    *b = (struct head){size, (uint16_t) class, (uint16_t)current, IN_USE};
    h->used += size;
    if (current != HEAP_TEST && !*fresh)
        race_forget(b + 1, size_of(class));
    return b + 1;
}

int sim_heap_use(int heap)
{
    int before = current;
    current = heap < HEAPS_MAX && !heaps[heap].dead ? heap : HEAP_TEST;
    return before;
}

void sim_heap_drop(int heap)
{
    if (heap == HEAP_TEST || heap >= HEAPS_MAX)
        return;
    struct heap *h = &heaps[heap];
    if (current == heap)
        current = HEAP_TEST;
    h->dead = true;
    if (reuses)
        return; // the next run would need its pages again
    for (size_t i = 0; i < extent_count; i++)
        if (extents[i].heap == heap)
            madvise(extents[i].from, extents[i].size, MADV_DONTNEED);
}

void sim_heap_reuse(int nodes)
{
    prepare(nodes);
    reuses = true;
    extents_kept = extent_count;
    if (left_mapped == NULL)
        left_mapped =
            mmap(NULL, (HEAPS_MAX + 1) * sizeof *left_mapped,
                 PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (left_mapped == MAP_FAILED)
        abort();
    // Reading all of `heaps` would add its 1.7 MB to the snapshot.
    memset(left_mapped, 0, HEAPS_MAX * sizeof *left_mapped);
    for (size_t i = 0; i < extent_count; i++)
        left_mapped[extents[i].heap] += extents[i].size;
}

// Zeroing an extent is faster than the page faults of a new one, unless it is
// huge: that may be a pool that is hardly used.
void sim_heap_shrink(void)
{
    size_t *all = &left_mapped[HEAPS_MAX];
    for (size_t i = extents_kept; i < extent_count; i++) {
        const struct extent *e = &extents[i];
        const struct heap *h = &heaps[e->heap];
        size_t *left = &left_mapped[e->heap];
        uintptr_t offset = (uintptr_t)e->from - FIRST - APART * (size_t)e->heap;
        if (offset == *left && e->size < GIVEN_BACK &&
            *all + e->size <= REUSED) {
            *left += e->size;
            *all += e->size;
        }
        if (offset >= *left) {
            munmap(e->from, e->size);
            continue;
        }
        size_t used = h->end == e->from + e->size
                          ? (size_t)(h->top - e->from) + OVERRUN
                          : e->size;
        memset(e->from, 0, used < e->size ? used : e->size);
    }
}

int64_t sim_heap_used(int heap)
{
    // Nothing was ever allocated from it: malloc is valgrind's.
    if (heap >= HEAPS_MAX || heaps[heap].dead || !heaps[heap].begun)
        return -1;
    return (int64_t)heaps[heap].used;
}

static size_t resident_bytes(const struct extent *e)
{
    unsigned char resident[CHUNK >> 12]; // no page is smaller than 4 KB
    size_t page = page_size();
    size_t bytes = 0;
    for (size_t at = 0; at < e->size; at += CHUNK) {
        if (mincore(e->from + at, CHUNK, resident) != 0)
            return e->size;
        for (size_t i = 0; i < CHUNK / page; i++)
            bytes += (resident[i] & 1U) * page;
    }
    return bytes;
}

int64_t sim_heap_touched(int heap)
{
    int64_t used = sim_heap_used(heap);
    int64_t resident = 0;
    for (size_t i = 0; i < extent_count && resident < used; i++)
        if (extents[i].heap == heap)
            resident += (int64_t)resident_bytes(&extents[i]);
    return resident < used ? resident : used;
}

// --- Pointers that come back ------------------------------------------------

static bool is_in_dead_heap(const void *p)
{
    for (size_t i = 0; i < extent_count; i++)
        if ((uintptr_t)p - (uintptr_t)extents[i].from < extents[i].size)
            return heaps[extents[i].heap].dead;
    return false;
}

// The head of the block that `p` was allocated in; NULL: its heap has been
// dropped. Aborts, in the name of `function`, if there is no such block.
static struct head *head_of(void *p, const char *function)
{
    struct head *b = (struct head *)p - 1;
    bool aligned = (uintptr_t)p % GRAIN == 0;
    if (aligned && b->state == ALIGNED)
        b -= b->size / sizeof *b;
    if (aligned && b->state == IN_USE)
        return heaps[b->heap].dead ? NULL : b;
    if (is_in_dead_heap(p))
        return NULL;
    postmortem_abort(
        "%s(): %s", function,
        aligned && b->state == FREED
            ? "double free: this block has been freed already"
            : "invalid pointer, or a write past the block before it");
}

// Bytes from `p` to the end of its block.
static size_t size_from(const struct head *b, const char *p)
{
    return b == NULL ? 0 : b->size - (size_t)(p - (const char *)(b + 1));
}

bool sim_heap_has(const void *p)
{
    for (size_t i = 0; i < extent_count; i++)
        if ((uintptr_t)p - (uintptr_t)extents[i].from < extents[i].size)
            return true;
    return false;
}

size_t sim_heap_block_size(const void *p)
{
    const struct head *b = (const struct head *)p - 1;
    bool is_block = (uintptr_t)p % GRAIN == 0 && sim_heap_has(b);
    return is_block && b->state == IN_USE ? b->size : SIZE_MAX;
}

// --- What the program calls -------------------------------------------------

// What an earlier use has left in a block may be an address, which differs from
// run to run. A large new block stays untouched, so it takes no memory yet.
static void fill(void *p, size_t size, bool fresh)
{
    if (current == HEAP_TEST)
        return;
    if ((fresh || size >= GIVEN_BACK) && size > FILL_MAX)
        size = FILL_MAX;
    memset(p, FILL_BYTE, size);
}

void *malloc(size_t size)
{
    bool fresh;
    void *p = allocate(size, &fresh);
    if (p != NULL)
        fill(p, size, fresh);
    return p;
}

void free(void *p)
{
    struct head *b = p != NULL ? head_of(p, "free") : NULL;
    if (b == NULL)
        return;
    struct heap *h = &heaps[b->heap];
    h->used -= b->size < h->used ? b->size : h->used;
    if (size_of(b->class) >= GIVEN_BACK)
        madvise((void *)round_up((uintptr_t)(b + 1), page_size()),
                size_of(b->class) - page_size(), MADV_DONTNEED);
    b->state = FREED;
    *(struct head **)(b + 1) = h->free[b->class];
    h->free[b->class] = b;
}

void *calloc(size_t count, size_t size)
{
    size_t all;
    if (ckd_mul(&all, count, size)) {
        errno = ENOMEM;
        return NULL;
    }
    bool fresh;
    void *p = allocate(all, &fresh);
    if (p != NULL && !fresh)
        memset(p, 0, all);
    return p;
}

void *realloc(void *old, size_t size)
{
    if (old == NULL)
        return malloc(size);
    struct head *b = head_of(old, "realloc");
    if (size == 0) {
        free(old);
        return NULL;
    }
    size_t had = size_from(b, old);
    // An array that grows by one element at a time is not copied each time.
    if (b != NULL && old == b + 1 && b->heap == current && size >= had &&
        size <= size_of(b->class)) {
        heaps[current].used += size - had;
        b->size = size;
        fill((char *)old + had, size - had, false);
        return old;
    }
    void *p = malloc(size);
    if (p == NULL)
        return NULL;
    memcpy(p, old, had < size ? had : size);
    free(old);
    return p;
}

size_t malloc_usable_size(void *p)
{
    return p == NULL ? 0 : size_from(head_of(p, "malloc_usable_size"), p);
}

void *memalign(size_t alignment, size_t size)
{
    if (alignment <= GRAIN || size >= APART)
        return malloc(size);
    size_t unit = GRAIN;
    while (unit < alignment && unit < APART)
        unit *= 2;
    bool fresh;
    char *p = allocate(size + unit, &fresh);
    if (p == NULL)
        return NULL;
    fill(p, size + unit, fresh);
    size_t offset = round_up((uintptr_t)p + 1, unit) - (uintptr_t)p;
    struct head *b = (struct head *)(void *)(p + offset) - 1;
    *b = (struct head){.size = offset, .state = ALIGNED};
    return b + 1;
}

void *aligned_alloc(size_t alignment, size_t size)
{
    return memalign(alignment, size);
}

void *valloc(size_t size)
{
    return memalign(page_size(), size);
}

void *pvalloc(size_t size)
{
    return valloc(size < APART ? round_up(size, page_size()) : size);
}

int posix_memalign(void **out, size_t alignment, size_t size)
{
    if (alignment < sizeof(void *) || (alignment & (alignment - 1)) != 0)
        return EINVAL;
    void *p = memalign(alignment, size);
    if (p == NULL)
        return ENOMEM;
    *out = p;
    return 0;
}
#endif
