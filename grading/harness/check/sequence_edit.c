// sequence_edit.c - the edits with which a failing sequence is shrunk.
//
// The edits of a sequence are numbered, so that a new process can continue
// where a crashed one has stopped. There are three kinds, in this order:
//
//   1. Remove a stretch of moves: a half, a quarter, and so on down to one.
//   2. Lower one pick.
//   3. Remove some moves and change another one, at random. This helps where no
//      single edit does: two waits become one longer wait, or a job loses a
//      task together with the moves that finish it.
#include <string.h>

#include "common/runtime/random.h"
#include "grading/harness/check/sequence_private.h"

enum lowering { TO_ZERO, TO_HALF, BY_ONE, LOWERINGS };

enum {
    RANDOM_EDITS = 2000,
    RANDOM_STRETCH = 3, // a random edit removes up to so many moves in a row
};

static unsigned move_count(const struct sequence *s)
{
    return s->size - 1;
}

// Removes up to `count` moves. The first move has the index 1.
static void remove_moves(struct sequence *s, unsigned index, unsigned count)
{
    if (count > s->size - index)
        count = s->size - index;
    memmove(&s->entries[index], &s->entries[index + count],
            (s->size - index - count) * sizeof *s->entries);
    s->size -= count;
}

// --- Removing a stretch ------------------------------------------------------

static unsigned stretches_of(const struct sequence *s, unsigned length)
{
    return (move_count(s) + length - 1) / length;
}

static unsigned removal_count(const struct sequence *s)
{
    unsigned count = 0;
    for (unsigned length = s->size / 2; length > 0; length /= 2)
        count += stretches_of(s, length);
    return count;
}

static void remove_stretch(struct sequence *s, unsigned number)
{
    unsigned length = s->size / 2;
    for (; length > 1 && number >= stretches_of(s, length); length /= 2)
        number -= stretches_of(s, length);
    remove_moves(s, 1 + number * length, length);
}

// --- Lowering a pick ---------------------------------------------------------

static unsigned pick_count(const struct sequence *s)
{
    unsigned count = 0;
    for (unsigned i = 0; i < s->size; i++)
        count += s->entries[i].pick_count;
    return count;
}

static struct sequence_choice *pick_at(struct sequence *s, unsigned index)
{
    struct sequence_entry *entry = s->entries;
    for (; index >= entry->pick_count; entry++)
        index -= entry->pick_count;
    return &entry->picks[index];
}

// Returns false if an earlier way of lowering has given the same value.
static bool lower_pick(struct sequence *s, unsigned number)
{
    struct sequence_choice *pick = pick_at(s, number / LOWERINGS);
    unsigned value = pick->value;
    enum lowering how = number % LOWERINGS;
    if (value <= (unsigned)how)
        return false;
    const unsigned lowered[LOWERINGS] = {
        [TO_ZERO] = 0, [TO_HALF] = value / 2, [BY_ONE] = value - 1};
    pick->value = (uint16_t)lowered[how];
    return true;
}

// --- Random edits ------------------------------------------------------------

static unsigned below(struct random *random, unsigned count)
{
    return (unsigned)random_below(random, count);
}

static void change_pick(struct sequence *s, struct random *random)
{
    if (pick_count(s) == 0)
        return;
    struct sequence_choice *pick = pick_at(s, below(random, pick_count(s)));
    pick->value = (uint16_t)below(random, pick->max + 1U);
}

static void change_row(const struct sequence_plan *plan, struct sequence *s,
                       struct random *random)
{
    unsigned rows = 1;
    while (plan->core->moves[rows].make != NULL)
        rows++;
    unsigned index = 1 + below(random, move_count(s));
    s->entries[index].row = (uint8_t)below(random, rows);
}

static void remove_at_random(struct sequence *s, struct random *random)
{
    unsigned index = 1 + below(random, move_count(s));
    remove_moves(s, index, 1 + below(random, RANDOM_STRETCH));
}

static bool edit_at_random(const struct sequence_plan *plan, struct sequence *s,
                           unsigned number)
{
    struct random random;
    random_init(&random, random_mix(s->size, number));
    if (move_count(s) > 0)
        remove_at_random(s, &random);
    if (move_count(s) == 0)
        return false;
    if (number % 4 == 0)
        remove_at_random(s, &random);
    else if (number % 4 == 1)
        change_row(plan, s, &random);
    if (number % 8 != 0)
        change_pick(s, &random);
    return true;
}

// --- All edits ---------------------------------------------------------------

unsigned sequence_edit_count(const struct sequence *s)
{
    return removal_count(s) + LOWERINGS * pick_count(s) + RANDOM_EDITS;
}

bool sequence_edit(const struct sequence_plan *plan, struct sequence *s,
                   unsigned number)
{
    if (number < removal_count(s)) {
        remove_stretch(s, number);
        return true;
    }
    number -= removal_count(s);
    if (number < LOWERINGS * pick_count(s))
        return lower_pick(s, number);
    return edit_at_random(plan, s, number - LOWERINGS * pick_count(s));
}

static unsigned sum_of_picks(const struct sequence *s)
{
    unsigned sum = 0;
    for (unsigned i = 0; i < s->size; i++)
        for (unsigned k = 0; k < s->entries[i].pick_count; k++)
            sum += s->entries[i].picks[k].value;
    return sum;
}

bool sequence_is_simpler(const struct sequence *a, const struct sequence *b)
{
    if (a->size != b->size)
        return a->size < b->size;
    return sum_of_picks(a) < sum_of_picks(b);
}
