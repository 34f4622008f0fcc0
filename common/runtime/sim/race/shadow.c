// shadow.c - remembers the last accesses to each word of a node's memory, and
// finds the pairs that race.
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/race/private.h"
#include "common/runtime/sim/record.h"

enum {
    WORD = 8,  // bytes
    CELLS = 4, // accesses that are remembered for each word
    PAGE_WORDS = 64,
    PAGE = PAGE_WORDS * WORD, // bytes of memory that one race_page describes
};

// One access to a word.
struct cell {
    uint64_t bytes : 8; // a bit for each; 0: the cell is empty
    uint64_t slot : 8;
    uint64_t site : 16;
    uint64_t writes : 1;
    uint64_t epoch : 31;
};

struct race_page {
    uintptr_t number;       // its address, divided by PAGE
    struct race_page *next; // in its bucket
    uint64_t used;          // a bit for each word whose cells are initialized
    struct cell cells[PAGE_WORDS][CELLS];
};

struct access {
    struct race_thread *by;
    enum race_action action;
    race_frame frame;
    uint16_t site; // 0: it has not been needed yet
};

static size_t page_count; // of all nodes

// --- Pages ------------------------------------------------------------------

static struct race_page **bucket_of(struct race_node *n, uintptr_t number)
{
    return &n->pages[number % RACE_BUCKETS];
}

static struct race_page *find_page(struct race_node *n, uintptr_t number)
{
    struct race_page *page = *bucket_of(n, number);
    while (page != NULL && page->number != number)
        page = page->next;
    return page;
}

// Returns NULL if the shadow has reached its limit.
static struct race_page *add_page(struct race_node *n, uintptr_t number)
{
    if (page_count >= RACE_SHADOW_MAX / sizeof(struct race_page))
        return NULL;
    struct race_page *page = race_allocate(sizeof *page);
    page->number = number;
    page->used = 0;
    page->next = *bucket_of(n, number);
    *bucket_of(n, number) = page;
    page_count++;
    return page;
}

void race_shadow_free(struct race_node *n)
{
    for (size_t i = 0; i < RACE_BUCKETS; i++) {
        while (n->pages[i] != NULL) {
            struct race_page *page = n->pages[i];
            n->pages[i] = page->next;
            free(page);
            page_count--;
        }
    }
}

// Returns a bit for each word of the page that has a byte in [from, to).
static uint64_t words_in(const struct race_page *page, uintptr_t from,
                         uintptr_t to)
{
    uintptr_t base = page->number * PAGE;
    if (to <= base || from >= base + PAGE)
        return 0;
    uintptr_t first = from > base ? (from - base) / WORD : 0;
    uintptr_t last = to < base + PAGE ? (to - 1 - base) / WORD : PAGE_WORDS - 1;
    return UINT64_MAX << first & UINT64_MAX >> (PAGE_WORDS - 1 - last);
}

// A range of more than RACE_BUCKETS pages visits each bucket only once.
static uintptr_t count_buckets(uintptr_t from, uintptr_t to)
{
    uintptr_t pages = to > from ? (to - 1) / PAGE - from / PAGE + 1 : 0;
    return pages < RACE_BUCKETS ? pages : RACE_BUCKETS;
}

void race_shadow_clear(struct race_node *n, const void *data, size_t size)
{
    uintptr_t from = (uintptr_t)data;
    uintptr_t buckets = count_buckets(from, from + size);
    for (uintptr_t i = 0; i < buckets; i++) {
        struct race_page *page = *bucket_of(n, from / PAGE + i);
        for (; page != NULL; page = page->next)
            page->used &= ~words_in(page, from, from + size);
    }
}

size_t race_block_size(const void *block)
{
    size_t size = block != NULL ? sim_heap_block_size(block) : 0;
    return size != SIZE_MAX ? size : 0;
}

void race_forget(const void *data, size_t size)
{
    if (race_current != NULL)
        race_shadow_clear(race_current->node, data, size);
}

// --- Accesses ---------------------------------------------------------------

static uint16_t site_of(struct access *a)
{
    if (a->site == 0)
        a->site = race_site_here(a->action, a->frame);
    return a->site;
}

static void report(struct access *a, struct cell earlier, uintptr_t word)
{
    struct race_finding *race = &sim_record()->races.race;
    // Each thread has its own errno, but all coroutines have it at one address.
    bool is_errno = word / WORD == (uintptr_t)&errno / WORD;
    if (race->count > 0 || is_errno || earlier.site == 0 || site_of(a) == 0)
        return;
    race->steps[0].site = *race_site_numbered(earlier.site);
    race->steps[1].site = *race_site_numbered(a->site);
    race->count = 2;
    race_finding_complete(race);
}

// How much is lost if a cell is overwritten.
enum worth { WORTH_NOTHING, WORTH_ORDERED_READ, WORTH_READ, WORTH_WRITE };

// Compares an access with the cells of its word, and stores it in the one that
// is worth least.
static void check_word(struct access *a, struct cell *cells, uintptr_t word,
                       unsigned bytes)
{
    const struct race_thread *t = a->by;
    bool writes = a->action != RACE_READ;
    uint32_t epoch = t->clock[t->slot];
    struct cell *replaced = cells;
    enum worth least = WORTH_WRITE;
    for (struct cell *cell = cells; cell < cells + CELLS; cell++) {
        struct cell c = *cell;
        bool is_own = c.slot == t->slot;
        if (is_own && c.epoch == epoch && c.writes >= writes &&
            (bytes & ~c.bytes) == 0)
            return; // the cell says all that this access would
        bool is_ordered = is_own || c.epoch <= t->clock[c.slot];
        if (!is_ordered && (c.bytes & bytes) != 0 && (c.writes || writes))
            report(a, c, word);
        enum worth worth = is_ordered ? WORTH_ORDERED_READ : WORTH_READ;
        if (c.writes)
            worth = WORTH_WRITE;
        // Whatever races with a covered cell also races with this access.
        if (is_ordered && (c.bytes & ~bytes) == 0 && writes >= c.writes) {
            *cell = (struct cell){0};
            worth = WORTH_NOTHING;
        }
        if (worth < least) {
            least = worth;
            replaced = cell;
        }
    }
    *replaced = (struct cell){.bytes = bytes & 0xff,
                              .slot = t->slot & 0xff,
                              .site = site_of(a),
                              .writes = writes,
                              .epoch = epoch & RACE_EPOCH_MAX};
}

static void check_bytes(struct access *a, uintptr_t from, uintptr_t to)
{
    struct race_page *page = NULL;
    while (from < to) {
        if (page == NULL || page->number != from / PAGE)
            page = find_page(a->by->node, from / PAGE);
        if (page == NULL)
            page = add_page(a->by->node, from / PAGE);
        if (page == NULL)
            return;
        uintptr_t index = from % PAGE / WORD;
        if ((page->used >> index & 1) == 0)
            memset(page->cells[index], 0, sizeof page->cells[index]);
        page->used |= UINT64_C(1) << index;
        uintptr_t next_word = from / WORD * WORD + WORD;
        uintptr_t count = (next_word < to ? next_word : to) - from;
        check_word(a, page->cells[index], from,
                   ((1U << count) - 1) << from % WORD);
        from = next_word;
    }
}

// Checks only those words of the page that other accesses have touched.
static void check_used_words(struct access *a, const struct race_page *page,
                             uintptr_t from, uintptr_t to)
{
    uint64_t words = page->used & words_in(page, from, to);
    for (; words != 0; words &= words - 1) {
        uintptr_t word =
            page->number * PAGE + WORD * (uintptr_t)__builtin_ctzl(words);
        check_bytes(a, word > from ? word : from,
                    word + WORD < to ? word + WORD : to);
    }
}

// A copy of a megabyte would otherwise need four megabytes of shadow.
static void check_long_access(struct access *a, uintptr_t from, uintptr_t to)
{
    check_bytes(a, from, from + RACE_RANGE_MAX);
    from += RACE_RANGE_MAX;
    uintptr_t buckets = count_buckets(from, to);
    for (uintptr_t i = 0; i < buckets; i++) {
        struct race_page *page = *bucket_of(a->by->node, from / PAGE + i);
        for (; page != NULL; page = page->next)
            check_used_words(a, page, from, to);
    }
}

void race_access(const void *data, size_t size, enum race_action action,
                 race_frame frame)
{
    struct access a = {.by = race_checked(), .action = action, .frame = frame};
    uintptr_t from = (uintptr_t)data;
    if (a.by == NULL)
        return;
    if (size <= RACE_RANGE_MAX)
        check_bytes(&a, from, from + size);
    else
        check_long_access(&a, from, from + size);
}
