// expect.h - assertions whose failures show the actual and the expected value.
//
// A student reads the failure, not the test's source. So each assertion takes
// the actual value, the expected value, and a description of the value in the
// student's terms:
//
//     expect_bytes(proposer_value(&p), slice_text("own"), "proposer_value");
//     // fails with: proposer_value is "" (0 bytes); expected "own"
//
// The description is a printf format, whose arguments are evaluated only on
// failure. The two values are evaluated exactly once. A failure ends the test,
// and its report also lists the last recorded calls (scenario.h).
#ifndef GRADING_CHECK_EXPECT_H
#define GRADING_CHECK_EXPECT_H

#include <check.h>
#include <protobuf-c/protobuf-c.h>

#include "common/runtime/buf.h"
#include "grading/harness/check/scenario.h"

// --- Values ----------------------------------------------------------------

// These compare integers of any types, also a signed with an unsigned one.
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

// Expects two slices to have the same bytes.
#define expect_bytes(got, want, ...)                                           \
    UNIT_EXPECT(struct slice, got, want, slice_equal(got_, want_),             \
                unit_bytes(got_), unit_wanted_bytes(got_, want_), __VA_ARGS__)
// Expects two equal strings. Either may be NULL, which is shown as "absent".
#define expect_text(got, want, ...)                                            \
    UNIT_EXPECT(const char *, got, want, unit_same_text(got_, want_),          \
                unit_string(got_), unit_wanted_string(got_, want_),            \
                __VA_ARGS__)
// Expects the string `got`, which may be NULL, to contain the string `want`.
#define expect_part(got, want, ...)                                            \
    UNIT_EXPECT(const char *, got, want, unit_has_part(got_, want_),           \
                unit_string(got_), unit_text("it to contain \"%s\"", want_),   \
                __VA_ARGS__)
// Expects equal values of an enum. The function `name_of` returns a value's
// name, for example by means of UNIT_ENUM.
#define expect_enum(name_of, got, want, ...)                                   \
    UNIT_EXPECT(int, (int)(got), (int)(want), got_ == want_, name_of(got_),    \
                name_of(want_), __VA_ARGS__)
// Expects a truth value that the code under test has returned or stored.
#define expect_bool(got, want, ...)                                            \
    UNIT_EXPECT(bool, got, want, got_ == want_, unit_bool(got_),               \
                unit_bool(want_), __VA_ARGS__)

// --- Results of helpers ----------------------------------------------------

// `helper` is a call of a test's function that calls the code under test, and
// records that with unit_call and unit_result (scenario.h). The recorded call
// serves as the description: "job_tick(at 5 ms) is false; expected true". If
// the helper records nothing, the test fails whatever the value is. The `want`
// of expect_result is an enumerator.
#define expect_true(helper) UNIT_NOTED(helper, "true")
#define expect_false(helper) UNIT_NOTED(!(helper), "false")
#define expect_result(helper, want) UNIT_NOTED((helper) == (want), #want)

// --- Values as text --------------------------------------------------------
// Do not free these texts. Each is valid until its thread has made 16 more.

const char *unit_text(const char *format, ...) UNIT_PRINTF(1);
const char *unit_bool(bool value);           // true
const char *unit_quoted(struct slice bytes); // "own", with the quotes
const char *unit_bytes(struct slice bytes);  // "own" (3 bytes)
const char *unit_err(int err);               // ERR_TIMEOUT
// These two return the name of `value`, or its number if it has no name.
// UNIT_ENUM takes the enumerators: UNIT_ENUM(order, JOB_WORK, JOB_WAIT).
const char *unit_proto_enum(const ProtobufCEnumDescriptor *type, int value);
#define UNIT_ENUM(value, ...)                                                  \
    unit_enum((int)(value), (const int[]){__VA_ARGS__}, #__VA_ARGS__)

// --- Internals of the macros above -----------------------------------------

// Stores the two values in `got_` and `want_`, which the expressions `holds`,
// `got_text` and `want_text` may use. mark_point lets Check name this line if
// the test crashes later.
#define UNIT_EXPECT(type, got, want, holds, got_text, want_text, ...)          \
    do {                                                                       \
        type got_ = (got);                                                     \
        type want_ = (want);                                                   \
        if (!(holds))                                                          \
            unit_fail_value(__FILE__, __LINE__, got_text, want_text,           \
                            __VA_ARGS__);                                      \
        mark_point();                                                          \
    } while (0)
// Compares in 128 bits, which hold every signed and every unsigned integer. The
// unary plus lets auto accept a bit-field. `words` describes `sign`.
#define UNIT_NUMBER(got, sign, words, want, ...)                               \
    UNIT_EXPECT(auto, +(got), +(want), (__int128)got_ sign(__int128) want_,    \
                unit_number("", got_), unit_number(words, want_), __VA_ARGS__)
// Evaluating `holds` runs the test's helper. The recorded calls are counted
// before that, so that unit_check_noted can tell whether the helper added one.
#define UNIT_NOTED(holds, want)                                                \
    do {                                                                       \
        unsigned calls_ = unit_calls();                                        \
        unit_check_noted(__FILE__, __LINE__, calls_, holds, want);             \
    } while (0)

// Fails the test with "DESCRIPTION is GOT; expected WANT".
[[noreturn]] void unit_fail_value(const char *file, int line, const char *got,
                                  const char *want, const char *format, ...)
    UNIT_PRINTF(5);
// Fails the test unless `holds` is true and a new call has been recorded.
void unit_check_noted(const char *file, int line, unsigned calls_before,
                      bool holds, const char *want);

// The macros compare and format their values with these functions.
const char *unit_number(const char *prefix, __int128 number);
const char *unit_enum(int value, const int *values, const char *names);
const char *unit_wanted_bytes(struct slice got, struct slice want);
bool unit_same_text(const char *a, const char *b);
bool unit_has_part(const char *text, const char *part);
const char *unit_string(const char *text);
const char *unit_wanted_string(const char *got, const char *want);

#endif
