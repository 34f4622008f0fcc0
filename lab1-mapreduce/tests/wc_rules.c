// wc_rules.c - the rules of the word count, checked for each emitted pair.
#include "lab1-mapreduce/tests/wc_rules.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"
#include "lab1-mapreduce/apps.h"

static const struct rule_text WORDS = {
    "1.1", "wc_map emits each word of its text, in order. A word is a maximal "
           "run of the letters A to Z, a to z, and the bytes from 0x80 up."};
static const struct rule_text ONES = {
    "1.1", "wc_map emits each word with the value 1."};
static const struct rule_text SUM = {
    "1.3", "wc_reduce emits its word once, with the sum of its values, in "
           "decimal and without leading zeros. A sum has up to 64 bits."};

enum {
    NUMBER_BYTES = 32, // for a value, and the digits after it
    SHOWN_VALUES = 5,
};

// Returns a copy of the bytes between two letters, and then a NUL. Free it with
// take_back.
static struct slice lend(struct slice bytes)
{
    char *copy = xcalloc(bytes.size + 3, 1);
    memset(copy, 'Q', bytes.size + 2);
    if (bytes.size > 0)
        memcpy(copy + 1, bytes.data, bytes.size);
    return slice_of(copy + 1, bytes.size);
}

static void take_back(struct slice lent)
{
    free((void *)(uintptr_t)(lent.data - 1));
}

// --- wc_map ------------------------------------------------------------------

struct map_judge {
    struct emitter emitter; // must be first: it is cast
    struct emitter *out;
    struct slice text;
    size_t used; // the words before this offset have been emitted
    size_t pair_count;
};

static bool is_letter(unsigned char byte)
{
    static const char ascii[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    return byte > 127 || memchr(ascii, byte, sizeof ascii - 1) != NULL;
}

// Consumes the letters, or the other bytes, that come next in the text.
static struct slice take_run(struct map_judge *judge, bool of_letters)
{
    size_t first = judge->used;
    while (judge->used < judge->text.size &&
           is_letter(judge->text.data[judge->used]) == of_letters)
        judge->used++;
    return slice_of(judge->text.data + first, judge->used - first);
}

static void check_word(struct emitter *e, struct slice key, struct slice value)
{
    struct map_judge *judge = (struct map_judge *)e;
    size_t number = ++judge->pair_count;
    take_run(judge, false);
    struct slice word = take_run(judge, true);
    rule_expect(&WORDS, word.size > 0,
                "pair %zu has the key %s, but the text has no further word",
                number, unit_bytes(key));
    rule_expect(&WORDS, slice_equal(key, word),
                "pair %zu has the key %s; expected %s", number, unit_bytes(key),
                unit_bytes(word));
    rule_expect(&ONES, slice_equal(value, slice_text("1")),
                "pair %zu has the value %s; expected \"1\" (1 byte)", number,
                unit_bytes(value));
    if (judge->out != NULL)
        mr_emit(judge->out, key, value);
}

void judged_wc_map(struct slice text, uint64_t offset, struct emitter *out)
{
    if (unit_is_recording() && offset == 0)
        unit_call("wc_map(%s)", unit_bytes(text));
    else if (unit_is_recording())
        unit_call("wc_map(%s, offset %" PRIu64 ")", unit_bytes(text), offset);
    struct map_input in = {.file = "f", .offset = offset, .text = lend(text)};
    struct map_judge judge = {{check_word}, .out = out, .text = text};
    app_wc.map(&in, &judge.emitter);
    take_back(in.text);
    unit_result("%zu pair%s", judge.pair_count,
                judge.pair_count == 1 ? "" : "s");
    take_run(&judge, false);
    struct slice missing = take_run(&judge, true);
    rule_expect(&WORDS, missing.size == 0,
                "it returns without emitting word %zu, %s",
                judge.pair_count + 1, unit_bytes(missing));
}

// --- wc_reduce ---------------------------------------------------------------

// Each value overwrites the one before it, as mr.h allows.
struct numbers {
    struct values values; // must be first: it is cast
    const uint64_t *next;
    size_t left;
    char digits[NUMBER_BYTES];
};

static bool next_number(struct values *values, struct slice *value)
{
    struct numbers *n = (struct numbers *)values;
    if (n->left == 0)
        return false;
    n->left--;
    int size = snprintf(n->digits, NUMBER_BYTES, "%" PRIu64 "7", *n->next++);
    *value = slice_of(n->digits, (size_t)size - 1);
    return true;
}

struct reduce_judge {
    struct emitter emitter; // must be first: it is cast
    struct emitter *out;
    struct slice key;
    char sum[NUMBER_BYTES];
    bool has_emitted;
};

static void check_sum(struct emitter *e, struct slice key, struct slice value)
{
    struct reduce_judge *judge = (struct reduce_judge *)e;
    rule_expect(&SUM, !judge->has_emitted,
                "it emits a second pair, with the value %s", unit_bytes(value));
    judge->has_emitted = true;
    rule_expect(&SUM, slice_equal(key, judge->key),
                "it emits the key %s; expected %s", unit_bytes(key),
                unit_bytes(judge->key));
    rule_expect(&SUM, slice_equal(value, slice_text(judge->sum)),
                "it emits the value %s; expected \"%s\"", unit_bytes(value),
                judge->sum);
    if (judge->out != NULL)
        mr_emit(judge->out, key, value);
}

static const char *shown_values(const uint64_t *values, size_t count)
{
    const char *text = "";
    for (size_t i = 0; i < count && i < SHOWN_VALUES; i++)
        text = unit_text("%s %" PRIu64, text, values[i]);
    if (count > SHOWN_VALUES)
        return unit_text("%s ... (%zu in all)", text, count);
    return text;
}

void judged_wc_reduce(struct slice key, const uint64_t *values, size_t count,
                      struct emitter *out)
{
    if (unit_is_recording())
        unit_call("wc_reduce(key %s, values%s)", unit_quoted(key),
                  shown_values(values, count));
    uint64_t total = 0;
    for (size_t i = 0; i < count; i++)
        total += values[i];
    struct reduce_judge judge = {{check_sum}, .out = out, .key = key};
    snprintf(judge.sum, sizeof judge.sum, "%" PRIu64, total);
    struct numbers numbers = {{next_number}, .next = values, .left = count};
    struct slice lent = lend(key);
    app_wc.reduce(lent, &numbers.values, &judge.emitter);
    take_back(lent);
    rule_expect(&SUM, judge.has_emitted, "it emits nothing; expected \"%s\"",
                judge.sum);
}

void wc_scenario_begin(void)
{
    unit_scenario("slices have no NUL: in memory, 'Q' follows a text or key, "
                  "and '7' a value");
}
