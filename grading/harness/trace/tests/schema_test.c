// schema_test.c - tests schema.h, which reads protobuf message types at run
// time.
//
// The program `trace` prints a student's messages without linking the student's
// code. It learns their types from a *descriptor set*, which is protoc's
// encoding of .proto files. A type that was read in this way must print like a
// compiled one. And since a student's build writes the set, a damaged set must
// be refused or be harmless.
//
// Most tests use things.proto, beside this file. This program has its types in
// both forms: compiled in, and as a set that the build has written.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/process.h"
#include "common/runtime/random.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/trace/call_text.h"
#include "grading/harness/trace/print_message.h"
#include "grading/harness/trace/schema.h"
#include "grading/harness/trace/services.h"
#include "grading/harness/trace/tests/fixture.h"
#include "grading/harness/trace/tests/things.pb-c.h"

enum {
    MUTATIONS = 2000,
    TEXT_BYTES = 4000,
};

#define THINGS "grading/harness/trace/tests/things"

// This is an encoded things.Thing with each kind of field. The tests expect a
// particular text only for its last bytes: `colours` is GREEN and the
// undeclared value 7, and then an undeclared field 22 has the value 4.
static const char thing[] =
    "\x08\x7f\x10\x03\x18\x09\x21"
    "12345678\x2d\x01\x01\xc1\x3f\x31"
    "1234567@\x38\x01\x40\x01\x4a\x02hi\x52\x03raw\x5a\x03\x0a\x01k\x70\x05"
    "\x7a\x02\x01\x02\x82\x01\x01w\x8a\x01\x03\x12\x01v\x92\x01\x01\x01"
    "\x9a\x01\x01\x01\xa2\x01\x01r\xaa\x01\x02\x01\x07\xb0\x01\x04";

// Returns the path of the descriptor set that the build wrote for PROTO.proto.
// The caller frees it.
static char *path_of(const char *proto)
{
    char *own = process_own_path(); // in build/VARIANT/tests/NAME/
    *strrchr(own, '/') = '\0';
    char *path = xasprintf("%s/../../../gen/%s.schema", own, proto);
    free(own);
    return path;
}

// Returns the descriptor set of things.proto, which the caller releases.
static struct buf read_set(void)
{
    char *path = path_of(THINGS);
    FILE *file = fopen(path, "re");
    ck_assert_msg(file != NULL, "cannot read %s", path);
    struct buf set;
    buf_init(&set, 2 * (size_t)SCHEMA_BYTES_MAX);
    set.size =
        fread(buf_reserve(&set, SCHEMA_BYTES_MAX), 1, SCHEMA_BYTES_MAX, file);
    ck_assert_msg(set.size > 0, "%s is empty", path);
    fclose(file);
    free(path);
    return set;
}

// Returns the text of the first `size` bytes of `thing`, printed twice: as the
// beginning of a longer message, and as if they were a whole one. The caller
// frees the text.
static char *print_prefix(const ProtobufCMessageDescriptor *type, size_t size)
{
    struct printing out;
    printing_init(&out, TEXT_BYTES);
    print_packed(&out, type, slice_of(thing, size), sizeof thing - 1);
    print_packed(&out, type, slice_of(thing, size), size);
    char *text = xasprintf("%.*s", (int)out.text.size, (char *)out.text.data);
    printing_release(&out);
    return text;
}

static bool is_accepted(struct slice set)
{
    struct schema *s = schema_new(set);
    bool is_valid = s != NULL;
    schema_free(s);
    return is_valid;
}

// Compares the two types on every prefix of `thing`, because a trace may have
// recorded only the beginning of a message.
START_TEST(a_read_type_prints_like_the_compiled_one)
{
    struct buf set = read_set();
    struct schema *s = schema_new(buf_slice(&set));
    buf_release(&set);
    ck_assert_ptr_nonnull(s);
    // things.proto declares Pair first, and then Thing.
    ck_assert_str_eq(s->messages[1]->name, "things.Thing");
    for (size_t size = 1; size < sizeof thing; size++) {
        char *compiled = print_prefix(&things__thing__descriptor, size);
        char *read = print_prefix(s->messages[1], size);
        ck_assert_str_eq(read, compiled);
        if (size == sizeof thing - 1)
            ck_assert_ptr_nonnull(strstr(read, "colours: [GREEN, 7], 22: 4}"));
        free(compiled);
        free(read);
    }
    schema_free(s);
}
END_TEST

// services_method(package, name) finds a method in the set that services_load
// has read last, and otherwise among the types that are compiled into this
// program. The set here has KeyValue.Get, but not Echo.Say.
START_TEST(loaded_types_precede_compiled_ones)
{
    const ProtobufCMethodDescriptor *compiled =
        services_method("kv", "KeyValue.Get");
    const ProtobufCMethodDescriptor *say = services_method("", "Echo.Say");
    char *path = path_of("common/kv/api");
    services_load(path);
    free(path);
    const ProtobufCMethodDescriptor *loaded =
        services_method("kv", "KeyValue.Get");
    ck_assert_ptr_ne(loaded, compiled);
    ck_assert_str_eq(loaded->output->name, compiled->output->name);
    ck_assert_ptr_eq(services_method("", "Echo.Say"), say);
    // A lab can declare which type of message a bytes field holds. Here the
    // field `value` of the package px holds a kv.Operation, which is also the
    // request of Get. That name must resolve to the loaded type too.
    const char *rest = "px.value=kv.Operation";
    ck_assert_ptr_eq(services_next_type(&rest, "px", "value"), loaded->input);

    // A missing file, a directory and a file that is not a set load no types.
    static const char *const useless[] = {"/nowhere", "/", "/proc/self/exe"};
    for (size_t i = 0; i < sizeof useless / sizeof *useless; i++) {
        services_load(useless[i]);
        ck_assert_ptr_eq(services_method("kv", "KeyValue.Get"), compiled);
    }
}
END_TEST

// Prints the run's first request as a failure message would summarize it.
static void print_first_request(const struct timeline *run,
                                const struct printer *p)
{
    char *text = call_text_message(run, p, run->calls[0].send);
    fputs(text, p->out);
    free(text);
}

// A failure message hides some fields of the course's messages, such as `job`
// and `found`. It must not hide a student's fields of the same names.
START_TEST(summaries_keep_a_students_fields)
{
    char *path = path_of(THINGS);
    services_load(path);
    free(path);
    struct fixture *f = fixture_new();
    // The fixture builds a made-up run with one call, whose request is a
    // things.Vote. It sets checksum, job, found and one element of ids. A long
    // id is shortened to its last digits.
    add_call_between(f, SERVER, BACKUP, 1,
                     "\x10\x02\x18\x03\x20\x01\x2a\x08"
                     "12345678",
                     "");
    expect_exactly(fixture_text(f, print_first_request),
                   "promised 0, checksum 2, job 3, found true, "
                   "ids [..987505]");
}
END_TEST

// Finds `text` in the set of things.proto, and replaces its first byte with
// `first`. Returns whether schema_new still accepts the set.
static bool is_accepted_with(const char *text, unsigned char first)
{
    struct buf set = read_set();
    size_t at = 0;
    ck_assert(slice_find(buf_slice(&set), slice_text(text), &at));
    set.data[at] = first;
    bool is_valid = is_accepted(buf_slice(&set));
    buf_release(&set);
    return is_valid;
}

// "key" is the name of a field, and "Pair" that of a message which other fields
// refer to.
START_TEST(invalid_sets_are_refused)
{
    ck_assert(is_accepted_with("key", 'K'));
    ck_assert(!is_accepted_with("key", '"')); // HTML gets names unescaped
    ck_assert(!is_accepted_with("key", '\0'));
    ck_assert(!is_accepted_with("Pair", 'F')); // a field's type is missing

    struct buf set = read_set();
    ck_assert(!is_accepted(slice_of(set.data, set.size - 1)));
    buf_release(&set);
}
END_TEST

// Returns whether a set of `count` files with one message each is accepted.
static bool accepts_types(size_t count)
{
    static const char file[] = "\x0a\x05\x22\x03\x0a\x01M"; // message M {}
    struct buf set;
    buf_init(&set, SCHEMA_BYTES_MAX);
    for (size_t i = 0; i < count; i++)
        buf_append(&set, file, sizeof file - 1);
    bool is_valid = is_accepted(buf_slice(&set));
    buf_release(&set);
    return is_valid;
}

START_TEST(the_number_of_types_is_limited)
{
    ck_assert(accepts_types(SCHEMA_TYPES_MAX));
    ck_assert(!accepts_types(SCHEMA_TYPES_MAX + 1));
}
END_TEST

// Changes one byte of the set at a time. Printing must not crash.
START_TEST(damaged_types_still_print)
{
    struct buf set = read_set();
    size_t accepted = 0;
    for (uint64_t i = 0; i < MUTATIONS; i++) {
        unsigned char *byte = &set.data[random_mix(i, 1) % set.size];
        unsigned char original = *byte;
        // Small bytes are likely to be valid field numbers and types.
        *byte = (unsigned char)(random_mix(i, 2) % 24);
        struct schema *s = schema_new(buf_slice(&set));
        *byte = original;
        accepted += s != NULL;
        for (size_t k = 0; s != NULL && s->messages[k] != NULL; k++)
            free(print_prefix(s->messages[k], sizeof thing - 1));
        schema_free(s);
    }
    // The test would show little if nearly all damaged sets were refused.
    ck_assert_uint_gt(accepted, MUTATIONS / 10);
    buf_release(&set);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"grading", "a type that is read prints like the compiled one",
         a_read_type_prints_like_the_compiled_one, 0},
        {"grading", "loaded types precede compiled ones",
         loaded_types_precede_compiled_ones, 0},
        {"grading", "summaries keep a student's fields",
         summaries_keep_a_students_fields, 0},
        {"grading", "invalid sets are refused", invalid_sets_are_refused, 0},
        {"grading", "the number of types is limited",
         the_number_of_types_is_limited, 0},
        {"grading", "damaged types still print", damaged_types_still_print, 0},
    };
    return unit_main(argc, argv, "schemas", tests,
                     sizeof tests / sizeof tests[0]);
}
