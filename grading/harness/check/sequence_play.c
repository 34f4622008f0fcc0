// sequence_play.c - makes the moves of one sequence, and answers their picks.
//
// The answers come from a script, which is an earlier sequence, or from a
// generator of random numbers. Either way they are recorded, and that record
// can be the next script. All short sequences are enumerated as an odometer
// counts: the last pick that can still grow is raised, and all after it are 0.
#include <assert.h>
#include <string.h>

#include "common/runtime/random.h"
#include "grading/harness/check/sequence_private.h"
#include "grading/harness/check/usage.h"

// The move that is being made.
static struct {
    struct sequence_entry *record;
    const struct sequence_entry *script; // NULL: its picks are random
    struct random random;
} now;

// --- Picks -------------------------------------------------------------------

static unsigned scripted_pick(unsigned count)
{
    unsigned index = now.record->pick_count;
    if (index >= now.script->pick_count)
        return 0;
    // In an edited sequence, this pick may have fewer options than before.
    return now.script->picks[index].value % count;
}

static unsigned record_pick(unsigned value, unsigned count, bool is_chance)
{
    assert(now.record->pick_count < SEQUENCE_PICKS_MAX);
    now.record->picks[now.record->pick_count++] = (struct sequence_choice){
        (uint16_t)value, (uint16_t)(count - 1), is_chance};
    return value;
}

unsigned sequence_pick(unsigned count)
{
    assert(now.record != NULL && count >= 1 && count - 1 <= UINT16_MAX);
    unsigned value = now.script != NULL
                         ? scripted_pick(count)
                         : (unsigned)random_below(&now.random, count);
    return record_pick(value, count, false);
}

bool sequence_chance(unsigned percent)
{
    assert(now.record != NULL);
    unsigned value = now.script != NULL
                         ? scripted_pick(2)
                         : random_below(&now.random, 100) < percent;
    return record_pick(value, 2, true) == 1;
}

// --- Moves -------------------------------------------------------------------

static void begin_entry(struct sequence *played, unsigned row,
                        const struct sequence_entry *script)
{
    assert(played->size <= SEQUENCE_MOVES_MAX);
    usage_note_progress();
    now.script = script;
    now.record = &played->entries[played->size++];
    now.record->row = (uint8_t)row;
    now.record->pick_count = 0;
}

static void begin_core(const struct sequence_plan *plan,
                       const struct sequence_entry *script,
                       struct sequence *played)
{
    played->size = 0;
    begin_entry(played, 0, script);
    plan->core->begin(plan->step);
}

// Returns whether the move was possible. It is recorded in either case.
static bool try_move(const struct sequence_plan *plan, unsigned row,
                     const struct sequence_entry *script,
                     struct sequence *played)
{
    const struct sequence_move *move = &plan->core->moves[row];
    begin_entry(played, row, script);
    return move->step <= plan->step && move->make();
}

static void end_core(const struct sequence_plan *plan)
{
    now.record = NULL;
    usage_note_progress();
    plan->core->end();
}

void sequence_copy(struct sequence *to, const struct sequence *from)
{
    to->size = from->size;
    memcpy(to->entries, from->entries, from->size * sizeof *from->entries);
}

void sequence_play(const struct sequence_plan *plan,
                   const struct sequence *script, struct sequence *played)
{
    begin_core(plan, &script->entries[0], played);
    for (unsigned i = 1; i < script->size; i++)
        if (!try_move(plan, script->entries[i].row, &script->entries[i],
                      played))
            played->size--;
    end_core(plan);
}

// --- All short sequences -----------------------------------------------------

static bool raise_last_pick(struct sequence_entry *entry)
{
    for (; entry->pick_count > 0; entry->pick_count--) {
        struct sequence_choice *last = &entry->picks[entry->pick_count - 1];
        if (!last->is_chance && last->value < last->max) {
            last->value++;
            return true;
        }
    }
    return false;
}

static bool raise_row(const struct sequence_plan *plan,
                      struct sequence_entry *entry)
{
    const struct sequence_move *moves = plan->core->moves;
    for (entry->row++; moves[entry->row].make != NULL; entry->row++)
        if (moves[entry->row].step <= plan->step)
            return true;
    return false;
}

// Turns a sequence into the beginning of the next one.
static bool advance(const struct sequence_plan *plan, struct sequence *s)
{
    for (; s->size > 0; s->size--) {
        struct sequence_entry *last = &s->entries[s->size - 1];
        if (raise_last_pick(last) || (s->size > 1 && raise_row(plan, last)))
            return true;
    }
    return false;
}

// An impossible move ends the sequence, and stays its last entry. So the next
// sequence skips all that would have followed that move.
bool sequence_play_next(const struct sequence_plan *plan, unsigned size,
                        struct sequence *played)
{
    static const struct sequence_entry first = {.row = 0};
    static struct sequence script;
    sequence_copy(&script, played);
    if (script.size > 0 && !advance(plan, &script))
        return false;
    begin_core(plan, script.size > 0 ? &script.entries[0] : &first, played);
    bool is_possible = true;
    for (unsigned i = 1; i <= size && is_possible; i++) {
        const struct sequence_entry *entry =
            i < script.size ? &script.entries[i] : &first;
        is_possible = try_move(plan, entry->row, entry, played);
    }
    end_core(plan);
    return true;
}

// --- Random sequences --------------------------------------------------------

// Some states are reached only by many moves of one kind, without the moves
// that undo them. So each sequence has weights of its own (Groce and others,
// "Swarm Testing", ISSTA 2012). Returns their sum, which is not 0.
static unsigned draw_weights(const struct sequence_plan *plan,
                             unsigned weights[SEQUENCE_KINDS_MAX])
{
    static const unsigned factors[] = {0, 1, 4, 4, 4, 4, 4, 16};
    const struct sequence_move *moves = plan->core->moves;
    unsigned sum = 0;
    while (sum == 0) // ends: a plan has a move, whose factor is seldom 0
        for (unsigned row = 0; moves[row].make != NULL; row++) {
            assert(row < SEQUENCE_KINDS_MAX && moves[row].weight > 0);
            unsigned factor = factors[random_below(
                &now.random, sizeof factors / sizeof *factors)];
            bool is_in_plan = moves[row].step <= plan->step;
            weights[row] = is_in_plan ? factor * moves[row].weight : 0;
            sum += weights[row];
        }
    return sum;
}

void sequence_play_random(const struct sequence_plan *plan, uint64_t number,
                          struct sequence *played)
{
    random_init(&now.random, random_mix((uint64_t)plan->step, number));
    unsigned weights[SEQUENCE_KINDS_MAX] = {};
    unsigned sum = draw_weights(plan, weights);
    begin_core(plan, NULL, played);
    for (unsigned i = 0; i < plan->long_size; i++) {
        uint64_t rest = random_below(&now.random, sum);
        unsigned row = 0;
        while (rest >= weights[row]) // ends: `rest` is below the sum
            rest -= weights[row++];
        if (!try_move(plan, row, NULL, played))
            played->size--;
    }
    end_core(plan);
}
