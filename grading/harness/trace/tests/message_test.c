// message_test.c - messages as text, whole and cut off.
#include <stdlib.h>
#include <string.h>

#include "common/kv/api.pb-c.h"
#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/trace/mend.h"
#include "grading/harness/trace/print_message.h"
#include "grading/harness/trace/tests/things.pb-c.h"

enum {
    MUTATIONS = 20000,
};

// What was printed into it, as a string; valid until the next call.
static const char *text_of(struct buf *out)
{
    static char text[5000];
    ck_assert_uint_lt(out->size, sizeof text);
    memcpy(text, out->data, out->size);
    text[out->size] = '\0';
    buf_release(out);
    return text;
}

static const char *printed(const ProtobufCMessage *message, size_t max)
{
    struct printing out;
    printing_init(&out, max);
    print_message(&out, message);
    return text_of(&out.text);
}

static const char *printed_packed(const ProtobufCMessageDescriptor *type,
                                  const void *bytes, size_t size,
                                  size_t true_size)
{
    struct printing out;
    printing_init(&out, 4000);
    print_packed(&out, type, slice_of(bytes, size), true_size);
    return text_of(&out.text);
}

static ProtobufCBinaryData binary(const char *bytes, size_t size)
{
    return (ProtobufCBinaryData){.len = size,
                                 .data = (uint8_t *)(uintptr_t)bytes};
}

START_TEST(numbers_are_always_shown)
{
    Things__Thing thing = THINGS__THING__INIT;
    ck_assert_str_eq(printed(&thing.base, 4000),
                     "{i32: 0, s64: 0, u32: 0, f64: 0, real: 0, wide: 0, "
                     "yes: false, colour: RED}");
}
END_TEST

START_TEST(each_kind_of_field_is_shown)
{
    Things__Pair pair = THINGS__PAIR__INIT;
    pair.key = "k";
    pair.value = binary("\0v\xff", 3);
    Things__Pair *pairs[] = {&pair, &pair};
    uint32_t numbers[] = {1, 2, 4000000000};
    char *words[] = {"a", ""};
    protobuf_c_boolean flags[] = {1, 1, 0};
    int64_t wides[] = {INT64_MAX, -1};
    ProtobufCBinaryData raws[] = {binary("a", 1), binary("b", 1)};
    Things__Colour colours[] = {THINGS__COLOUR__GREEN, 7};
    Things__Thing t = THINGS__THING__INIT;
    t.i32 = -1;
    t.s64 = INT64_MIN;
    t.u32 = UINT32_MAX;
    t.f64 = UINT64_MAX;
    t.real = 1.5f;
    t.wide = -0.25;
    t.yes = true;
    t.colour = THINGS__COLOUR__GREEN;
    t.text = "two\nlines \"and\" \\ more";
    t.raw = binary("plain", 5);
    t.pair = &pair;
    t.either_case = THINGS__THING__EITHER_RIGHT;
    t.right = 9;
    t.n_numbers = 3;
    t.numbers = numbers;
    t.n_words = 2;
    t.words = words;
    t.n_pairs = 2;
    t.pairs = pairs;
    t.n_flags = 3;
    t.flags = flags;
    t.n_wides = 2;
    t.wides = wides;
    t.n_raws = 2;
    t.raws = raws;
    t.n_colours = 2;
    t.colours = colours;
    ck_assert_str_eq(
        printed(&t.base, 4000),
        "{i32: -1, s64: -9223372036854775808, u32: 4294967295, "
        "f64: 18446744073709551615, real: 1.5, wide: -0.25, yes: true, "
        "colour: GREEN, text: \"two\\nlines \\\"and\\\" \\\\ more\", "
        "raw: \"plain\", pair: {key: \"k\", value: <00 76 ff>}, "
        "right: 9, numbers: [1, 2, 4000000000], words: [\"a\", \"\"], "
        "pairs: [{key: \"k\", value: <00 76 ff>}, "
        "{key: \"k\", value: <00 76 ff>}], flags: [true, true, false], "
        "wides: [9223372036854775807, -1], raws: [\"a\", \"b\"], "
        "colours: [GREEN, 7]}");
}
END_TEST

START_TEST(what_is_long_is_cut_and_its_size_told)
{
    char text[101];
    memset(text, 'x', 100);
    text[100] = '\0';
    Things__Pair pair = THINGS__PAIR__INIT;
    pair.key = text;
    pair.value = binary("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\2\0\0\0", 20);
    ck_assert_str_eq(
        printed(&pair.base, 4000),
        "{key: \"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx\""
        "... (100 bytes), value: <00*16 02 00*3>}");
    ck_assert_str_eq(printed(&pair.base, 12), "{key: \"xx...");

    uint32_t numbers[100] = {};
    Things__Thing thing = THINGS__THING__INIT;
    thing.n_numbers = 100;
    thing.numbers = numbers;
    ck_assert_ptr_nonnull(
        strstr(printed(&thing.base, 4000),
               "numbers: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, ... (100 of "
               "them)]"));
}
END_TEST

START_TEST(messages_in_messages_have_an_end)
{
    static Things__Tree trees[20];
    for (int i = 0; i < 20; i++) {
        things__tree__init(&trees[i]);
        trees[i].child = i > 0 ? &trees[i - 1] : NULL;
    }
    ck_assert_str_eq(printed(&trees[2].base, 4000), "{child: {child: {}}}");
    ck_assert_ptr_nonnull(strstr(printed(&trees[19].base, 4000), "{...}"));
}
END_TEST

START_TEST(bytes_that_are_no_message_are_shown_as_bytes)
{
    const ProtobufCMessageDescriptor *type = &things__pair__descriptor;
    ck_assert_str_eq(printed_packed(type, "\x0a\x7f", 2, 2), "<0a 7f>");
    ck_assert_str_eq(printed_packed(type, "\x0f", 1, 1), "<0f>");
    ck_assert_str_eq(printed_packed(NULL, "hello", 5, 5), "\"hello\"");
    ck_assert_str_eq(printed_packed(NULL, "hello", 5, 500),
                     "\"hello\"... (500 bytes)");
    ck_assert_str_eq(printed_packed(NULL, "\x0a\1x", 3, 9),
                     "<0a 01 78>... (9 bytes)");
    ck_assert_str_eq(printed_packed(type, "", 0, 0), "{}");
    ck_assert_str_eq(printed_packed(type, "\x20\1\x28\1", 4, 4),
                     "{4: 1, 5: 1}");
}
END_TEST

START_TEST(messages_of_unknown_types_go_by_numbers)
{
    const char text[] = "\x08\x96\x01\x12\x02hi\x1a\x02\x08\x07";
    ck_assert_str_eq(
        printed_packed(NULL, text, sizeof text - 1, sizeof text - 1),
        "{1: 150, 2: \"hi\", 3: {1: 7}}");
    // The same as fields that a message of another type does not have.
    const char more[] = "\x0a\x01k\xa2\x01\x02hi\xa8\x01\x07";
    ck_assert_str_eq(printed_packed(&things__pair__descriptor, more,
                                    sizeof more - 1, sizeof more - 1),
                     "{key: \"k\", 20: \"hi\", 21: 7}");
}
END_TEST

START_TEST(texts_in_other_bytes_are_shown)
{
    Things__Pair pair = THINGS__PAIR__INIT;
    pair.key = "k";
    pair.value = binary("\x08\x01\x12\x02k1\x1a\x05value\x20\xff\x01", 16);
    ck_assert_str_eq(printed(&pair.base, 4000),
                     "{key: \"k\", value: <08 01 12 02 6b 31 1a 05 "
                     "\"value \" ff 01>}");
}
END_TEST

START_TEST(only_declared_bytes_are_unpacked)
{
    Things__Pair pair = THINGS__PAIR__INIT;
    pair.value = binary("\x10\x07", 2);
    ck_assert_str_eq(printed(&pair.base, 4000), "{value: <10 07>}");
    char fields[64] = "";
    struct printing out;
    printing_init(&out, 4000);
    out.types = "things.key=kv.Operation things.value=kv.Batch";
    out.lists_fields = true;
    print_message(&out, &pair.base);
    FILE *json = fmemopen(fields, sizeof fields, "w");
    printing_put_fields(json, &out);
    fclose(json);
    ck_assert(slice_equal(buf_slice(&out.text),
                          slice_text("{value: {replica: 0, number: 7}}")));
    ck_assert_str_eq(fields,
                     "[[\"value.replica\",18,19],[\"value.number\",29,30]]");
    printing_release(&out);
}
END_TEST

START_TEST(a_cut_text_is_the_beginning_of_the_whole)
{
    Things__Pair pair = THINGS__PAIR__INIT;
    pair.value = binary("\x10\x07", 2);
    static const char whole[] = "{value: <10 07>}";
    for (int max = 4; max < (int)strlen(whole); max++) {
        char expected[sizeof whole];
        snprintf(expected, sizeof expected, "%.*s...", max - 3, whole);
        ck_assert_str_eq(printed(&pair.base, (size_t)max), expected);
    }
}
END_TEST

START_TEST(numbers_that_mean_none_are_left_out)
{
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = KV__KIND__PUT;
    ck_assert_str_eq(printed(&op.base, 4000), "{kind: PUT}");
    op.sequence = 3;
    ck_assert_str_eq(printed(&op.base, 4000), "{kind: PUT, sequence: 3}");
}
END_TEST

// --- Messages without their end ----------------------------------------------

static unsigned char packed[5000];

static size_t pack_thing(void)
{
    Things__Pair pair = THINGS__PAIR__INIT;
    pair.key = "key";
    pair.value = binary("some value", 10);
    Things__Pair *pairs[] = {&pair, &pair};
    uint32_t numbers[] = {1, 2, 300};
    Things__Thing thing = THINGS__THING__INIT;
    thing.i32 = 70000;
    thing.f64 = 7;
    thing.real = 1.5f;
    thing.text = "a text of some length";
    thing.n_numbers = 3;
    thing.numbers = numbers;
    thing.n_pairs = 2;
    thing.pairs = pairs;
    return protobuf_c_message_pack(&thing.base, packed);
}

START_TEST(of_a_message_cut_off_the_beginning_is_read)
{
    const ProtobufCMessageDescriptor *pair = &things__pair__descriptor;
    const char cut_value[] = "\x0a\3key\x12\x64"
                             "some";
    ck_assert_str_eq(
        printed_packed(pair, cut_value, sizeof cut_value - 1, 107),
        "{key: \"key\", value: \"some\"... (100 bytes)}... (11 of 107 bytes)");
    ck_assert_str_eq(printed_packed(pair, cut_value, 6, 107),
                     "{key: \"key\"}... (6 of 107 bytes)");
    ck_assert_str_eq(printed_packed(pair, cut_value, 3, 107),
                     "{key: \"k\"... (3 bytes)}... (3 of 107 bytes)");
    ck_assert_str_eq(printed_packed(pair, cut_value, 1, 107),
                     "{}... (1 of 107 bytes)");
    ck_assert_str_eq(printed_packed(pair, "\x0f", 1, 107),
                     "<0f>... (107 bytes)");
}
END_TEST

START_TEST(a_message_cut_off_anywhere_is_read)
{
    size_t size = pack_thing();
    const ProtobufCMessageDescriptor *type = &things__thing__descriptor;
    for (size_t cut = 0; cut < size; cut++) {
        const char *text = printed_packed(type, packed, cut, size);
        ck_assert_msg(text[0] == '{', "cut at %zu: %s", cut, text);
        if (cut > 3)
            ck_assert_ptr_nonnull(strstr(text, "i32: 70000"));
    }
    // The message that is cut in two is there with what is there of it.
    ck_assert_ptr_nonnull(
        strstr(printed_packed(type, packed, size - 5, size),
               "{key: \"key\", value: \"some \"... (10 bytes)}]}"));
}
END_TEST

START_TEST(nonsense_does_no_harm)
{
    struct random random;
    random_init(&random, strtoull(getenv("LAB_SEED"), NULL, 0));
    for (int i = 0; i < MUTATIONS; i++) {
        size_t size = pack_thing();
        for (uint64_t n = random_below(&random, 5); n < 5; n++) {
            unsigned char byte = (unsigned char)random_next(&random);
            packed[random_below(&random, size)] = byte;
        }
        size_t cut = random_below(&random, size + 1);
        // In memory of its own, so that a sanitizer sees what is behind it.
        unsigned char *copy = xmemdup(packed, cut);
        const char *text =
            printed_packed(&things__thing__descriptor, copy, cut, size);
        ck_assert_uint_gt(strlen(text), 0);
        free(copy);
    }
}
END_TEST

START_TEST(short_lists_keep_what_is_wanted)
{
    Things__Pair pairs[3] = {THINGS__PAIR__INIT, THINGS__PAIR__INIT,
                             THINGS__PAIR__INIT};
    pairs[0].key = (char[]){"a"};
    pairs[1].key = (char[]){"b"};
    pairs[2].key = (char[]){"c"};
    Things__Thing thing = THINGS__THING__INIT;
    thing.pairs = (Things__Pair *[]){&pairs[0], &pairs[1], &pairs[2]};
    thing.n_pairs = 3;
    thing.f64 = UINT64_C(98765432101234567);
    struct printing out;
    printing_init(&out, 400);
    out.is_terse = true;
    out.items_max = 2;
    out.wanted = (const char *const[]){"\"c\"", NULL};
    out.hidden =
        (const char *const[]){"things.Thing.u32", "things.Pair.s64", NULL};
    print_message(&out, &thing.base);
    const char *text = text_of(&out.text);
    ck_assert_msg(strstr(text, "{f64 ..234567,") != NULL &&
                      strstr(text, "pairs [{\"a\"}, {\"c\"}, 1 more]") != NULL,
                  "%s", text);
}
END_TEST

// The first record ends within `text`, after `u32`; the second ends before
// both.
START_TEST(only_recorded_zeros_are_shown)
{
    static const char *const records[] = {"\x4a\x10xy", "\x08\x01"};
    for (int i = 0; i < 2; i++) {
        struct printing p;
        printing_init(&p, 200);
        p.is_terse = p.shows_zeros = true;
        print_packed(&p, &things__thing__descriptor, slice_text(records[i]),
                     18);
        size_t at = 0;
        ck_assert_int_eq(
            slice_find(buf_slice(&p.text), slice_text("u32 0"), &at), i == 0);
        printing_release(&p);
    }
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"grading", "only recorded zeros are shown",
         only_recorded_zeros_are_shown, 0},
        {"grading", "a cut text is the beginning of the whole",
         a_cut_text_is_the_beginning_of_the_whole, 0},
        {"grading", "numbers are always shown", numbers_are_always_shown, 0},
        {"grading", "each kind of field is shown", each_kind_of_field_is_shown,
         0},
        {"grading", "what is long is cut, and its size told",
         what_is_long_is_cut_and_its_size_told, 0},
        {"grading", "messages in messages have an end",
         messages_in_messages_have_an_end, 0},
        {"grading", "bytes that are no message are shown as bytes",
         bytes_that_are_no_message_are_shown_as_bytes, 0},
        {"grading", "messages of unknown types go by numbers",
         messages_of_unknown_types_go_by_numbers, 0},
        {"grading", "texts in other bytes are shown",
         texts_in_other_bytes_are_shown, 0},
        {"grading", "only declared bytes are unpacked",
         only_declared_bytes_are_unpacked, 0},
        {"grading", "numbers that mean none are left out",
         numbers_that_mean_none_are_left_out, 0},
        {"grading", "of a message cut off, the beginning is read",
         of_a_message_cut_off_the_beginning_is_read, 0},
        {"grading", "a message cut off anywhere is read",
         a_message_cut_off_anywhere_is_read, 0},
        {"grading", "nonsense does no harm", nonsense_does_no_harm, 0},
        {"grading", "a short list keeps the items that are wanted",
         short_lists_keep_what_is_wanted, 0},
    };
    return unit_main(argc, argv, "messages as text", tests,
                     sizeof tests / sizeof tests[0]);
}
