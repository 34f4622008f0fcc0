// tokens.c - see tokens.h.
#include "grading/linear/tokens.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/big.h"

enum {
    TAIL_MAX = 3,      // bytes behind the last digit
    OPS_OF_A_TEN = 20, // if half of them write
};

// "c3.17;" is "c3.1", a digit, and ";".
struct parts {
    struct slice head;
    uint32_t hash; // of head and tail
    unsigned digit;
};

void tokens_init(struct tokens *t, size_t ops)
{
    *t = (struct tokens){.ten_room = ops / OPS_OF_A_TEN + 1};
    t->ten = big_alloc(t->ten_room, sizeof t->ten[0]);
    texts_init(&t->heads);
    texts_expect(&t->heads, t->ten_room);
    texts_init(&t->others);
}

void tokens_release(struct tokens *t)
{
    texts_release(&t->heads);
    texts_release(&t->others);
    free(t->ten);
    free(t->other);
    *t = (struct tokens){};
}

// False: there is no digit near its end. Of two equal heads with the same hash
// the tail is the same as well: it is in the hash times an odd number.
static bool split(struct slice text, struct parts *p)
{
    uint32_t tail = 1;
    for (size_t end = text.size; end > 0 && text.size - end <= TAIL_MAX;) {
        unsigned char byte = text.data[--end];
        p->digit = byte - (unsigned)'0';
        if (p->digit < 10) {
            p->head = (struct slice){text.data, end};
            p->hash = texts_hash(p->head) ^ (tail * 0x9e3779b9U);
            return true;
        }
        tail = tail << 8 | byte;
    }
    return false;
}

uint32_t tokens_find(const struct tokens *t, struct slice text)
{
    struct parts p;
    if (split(text, &p)) {
        uint32_t head = texts_find_hashed(&t->heads, p.head, p.hash);
        return head == TEXTS_NONE ? TEXTS_NONE : t->ten[head].numbers[p.digit];
    }
    uint32_t other = texts_find(&t->others, text);
    return other == TEXTS_NONE ? TEXTS_NONE : t->other[other];
}

static uint32_t *add_digit(struct tokens *t, const struct parts *p)
{
    bool added = false;
    uint32_t head = texts_add_hashed(&t->heads, p->head, p->hash, &added);
    if (head >= t->ten_room) {
        t->ten_room = 2 * t->ten_room;
        t->ten = big_grow(t->ten, head, t->ten_room, sizeof t->ten[0]);
    }
    if (added)
        memset(&t->ten[head], 0xff, sizeof t->ten[head]);
    return &t->ten[head].numbers[p->digit];
}

static uint32_t *add_other(struct tokens *t, struct slice text)
{
    bool added = false;
    uint32_t other = texts_add(&t->others, text, &added);
    if (other >= t->other_room) {
        t->other_room = 2 * t->other_room + 64;
        t->other = xrealloc(t->other, t->other_room * sizeof t->other[0]);
    }
    if (added)
        t->other[other] = TEXTS_NONE;
    return &t->other[other];
}

bool tokens_name(struct tokens *t, uint32_t number, struct slice text)
{
    struct parts p;
    uint32_t *at = split(text, &p) ? add_digit(t, &p) : add_other(t, text);
    if (*at != TEXTS_NONE)
        return false;
    *at = number;
    return true;
}

bool tokens_add(struct tokens *t, struct slice text)
{
    bool added = tokens_name(t, (uint32_t)t->count, text);
    t->count += added;
    return added;
}

void tokens_skip(struct tokens *t)
{
    t->count++;
}
