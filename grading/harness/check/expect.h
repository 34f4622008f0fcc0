// expect.h - assertions whose failures show values.
//
// A student reads the failure, not the test. So each assertion here has a
// subject in the student's terms, and prints what came and what was expected:
//
//     expect_bytes(proposer_value(&p), slice_text("own"), "proposer_value");
//         proposer_value is "" (0 bytes); expected "own"
//
// The subject is a format with arguments. They are evaluated only on failure;
// the values are evaluated once. The last calls (scenario.h) follow the
// message.
#ifndef GRADING_CHECK_EXPECT_H
#define GRADING_CHECK_EXPECT_H

#include <check.h>
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "common/runtime/buf.h"
#include "grading/harness/check/scenario.h"

// --- Values ----------------------------------------------------------------

// Integers of any type: equal, not equal, at most, at least, below, above.
#define expect_eq(got, want, ...) UNIT_NUMBER(got, ==, "", want, __VA_ARGS__)
#define expect_ne(got, want, ...)                                              \
    UNIT_NUMBER(got, !=, "anything but ", want, __VA_ARGS__)
#define expect_le(got, want, ...)                                              \
    UNIT_NUMBER(got, <=, "at most ", want, __VA_ARGS__)
#define expect_ge(got, want, ...)                                              \
    UNIT_NUMBER(got, >=, "at least ", want, __VA_ARGS__)
#define expect_lt(got, want, ...)                                              \
    UNIT_NUMBER(got, <, "less than ", want, __VA_ARGS__)
#define expect_gt(got, want, ...)                                              \
    UNIT_NUMBER(got, >, "more than ", want, __VA_ARGS__)

// Two slices.
#define expect_bytes(got, want, ...)                                           \
    UNIT_EXPECT(struct slice, got, want, slice_equal(got_, want_),             \
                unit_bytes(got_), unit_wanted_bytes(got_, want_), __VA_ARGS__)
// Two strings. Either may be NULL, which is shown as "absent".
#define expect_text(got, want, ...)                                            \
    UNIT_EXPECT(const char *, got, want, unit_same_text(got_, want_),          \
                unit_string(got_), unit_wanted_string(got_, want_),            \
                __VA_ARGS__)
// A string, which may be NULL, and a part that it must contain.
#define expect_part(got, want, ...)                                            \
    UNIT_EXPECT(const char *, got, want, unit_has_part(got_, want_),           \
                unit_string(got_), unit_text("it to contain \"%s\"", want_),   \
                __VA_ARGS__)
// Two values of an enum, and a function that returns the name of one.
#define expect_enum(name_of, got, want, ...)                                   \
    UNIT_EXPECT(int, (int)(got), (int)(want), got_ == want_, name_of(got_),    \
                name_of(want_), __VA_ARGS__)
// A truth value that the code under test has returned or stored.
#define expect_bool(got, want, ...)                                            \
    UNIT_EXPECT(bool, got, want, got_ == want_, unit_bool(got_),               \
                unit_bool(want_), __VA_ARGS__)

// --- Results of helpers ----------------------------------------------------

// `helper` is a call of a test's helper that notes a call of the code under
// test (unit_call). That call is the subject. If the helper notes none, the
// test fails whatever the value is. expect_result takes an enumerator, and
// shows what the helper has passed to unit_result.
#define expect_true(helper) UNIT_NOTED(helper, "true")
#define expect_false(helper) UNIT_NOTED(!(helper), "false")
#define expect_result(helper, want) UNIT_NOTED((helper) == (want), #want)

// --- Values as text --------------------------------------------------------
// Each text is valid until its thread has asked for 16 more.

const char *unit_text(const char *format, ...) UNIT_PRINTF(1);
const char *unit_bool(bool value);
const char *unit_quoted(struct slice bytes); // "own", with the quotes
const char *unit_bytes(struct slice bytes);  // "own" (3 bytes)
const char *unit_err(int err);               // ERR_TIMEOUT
// The name of `value`, or its number if it has none. UNIT_ENUM takes the
// enumerators: UNIT_ENUM(order, JOB_WORK, JOB_WAIT, JOB_EXIT).
const char *unit_proto_enum(const ProtobufCEnumDescriptor *type, int value);
#define UNIT_ENUM(value, ...)                                                  \
    unit_enum((int)(value), (const int[]){__VA_ARGS__}, #__VA_ARGS__)

// --- What the macros are made of -------------------------------------------

#define UNIT_EXPECT(type, got, want, holds, got_text, want_text, ...)          \
    do {                                                                       \
        type got_ = (got);                                                     \
        type want_ = (want);                                                   \
        if (!(holds))                                                          \
            unit_fail_value(__FILE__, __LINE__, got_text, want_text,           \
                            __VA_ARGS__);                                      \
        mark_point();                                                          \
    } while (0)
// Both are widened to a type that holds every signed and unsigned number.
#define UNIT_NUMBER(got, sign, words, want, ...)                               \
    UNIT_EXPECT(__auto_type, +(got), +(want),                                  \
                (__int128)got_ sign(__int128) want_, unit_number("", got_),    \
                unit_number(words, want_), __VA_ARGS__)
#define UNIT_NOTED(holds, want)                                                \
    do {                                                                       \
        unsigned calls_ = unit_calls();                                        \
        unit_check_noted(__FILE__, __LINE__, calls_, holds, want);             \
    } while (0)

_Noreturn void unit_fail_value(const char *file, int line, const char *got,
                               const char *want, const char *subject, ...)
    UNIT_PRINTF(5);
void unit_check_noted(const char *file, int line, unsigned calls_before,
                      bool holds, const char *want);
const char *unit_number(const char *words, __int128 number);
const char *unit_enum(int value, const int *values, const char *names);
const char *unit_wanted_bytes(struct slice got, struct slice want);
bool unit_same_text(const char *a, const char *b);
bool unit_has_part(const char *text, const char *part);
const char *unit_string(const char *text);
const char *unit_wanted_string(const char *got, const char *want);

#endif
