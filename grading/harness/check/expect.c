// expect.c - formats values and failures for the assertions of expect.h.
//
// A macro such as expect_bytes compares two values. If they differ, it turns
// each into text with a function of this file, and calls unit_fail_value:
//
//     proposer_value is "" (0 bytes); expected "own"
//
// These texts come from a ring of buffers, one ring for each thread, so a test
// can pass them as arguments of a format and has nothing to free.
#include "grading/harness/check/expect.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/unit.h"

enum {
    TEXTS = 16, // buffers in the ring; expect.h promises this number
    TEXT_BYTES = 512,
    ESCAPE_BYTES = sizeof "\\xff", // the longest escape sequence, with its NUL
    WHOLE_MAX = 96,    // a value of up to this many bytes is shown whole
    PREFIX_BYTES = 12, // a longer value is cut to this many
};

// --- Values as text --------------------------------------------------------

const char *unit_text(const char *format, ...)
{
    static thread_local char texts[TEXTS][TEXT_BYTES];
    static thread_local unsigned next;
    char *text = texts[next++ % TEXTS];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, TEXT_BYTES, format, arguments);
    va_end(arguments);
    return text;
}

const char *unit_bool(bool value)
{
    return value ? "true" : "false";
}

// printf cannot format 128 bits, but each number fits one of the 64-bit types.
const char *unit_number(const char *prefix, __int128 number)
{
    if (number < 0)
        return unit_text("%s%lld", prefix, (long long)number);
    return unit_text("%s%llu", prefix, (unsigned long long)number);
}

// Writes `byte` as it would appear in a C string literal. If the `next` byte is
// a hexadecimal digit, \x would swallow it, so an octal escape is used.
static void escape(char out[ESCAPE_BYTES], unsigned char byte, int next)
{
    if (byte == '\n' || byte == '\t')
        snprintf(out, ESCAPE_BYTES, "\\%c", byte == '\n' ? 'n' : 't');
    else if (byte == '"' || byte == '\\')
        snprintf(out, ESCAPE_BYTES, "\\%c", byte);
    else if (byte >= ' ' && byte <= '~')
        snprintf(out, ESCAPE_BYTES, "%c", byte);
    else
        snprintf(out, ESCAPE_BYTES, isxdigit(next) ? "\\%03o" : "\\x%02x",
                 byte);
}

const char *unit_quoted(struct slice bytes)
{
    if (bytes.data == NULL && bytes.size > 0)
        return "NULL";
    bool is_cut = bytes.size > WHOLE_MAX;
    size_t size = is_cut ? PREFIX_BYTES : bytes.size;
    char shown[WHOLE_MAX * ESCAPE_BYTES] = "";
    for (size_t i = 0; i < size; i++)
        escape(strchr(shown, '\0'), bytes.data[i],
               i + 1 < size ? bytes.data[i + 1] : 0);
    return unit_text("\"%s\"%s", shown, is_cut ? "..." : "");
}

const char *unit_bytes(struct slice bytes)
{
    return unit_text("%s (%zu byte%s)", unit_quoted(bytes), bytes.size,
                     bytes.size == 1 ? "" : "s");
}

// Two long values may look alike once they are cut, so the text then says where
// they begin to differ.
const char *unit_wanted_bytes(struct slice got, struct slice want)
{
    if (want.size <= WHOLE_MAX || got.data == NULL)
        return unit_quoted(want);
    size_t offset = 0;
    while (offset < got.size && offset < want.size &&
           got.data[offset] == want.data[offset])
        offset++;
    return unit_text("%s, which differs from offset %zu on", unit_bytes(want),
                     offset);
}

bool unit_same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

bool unit_has_part(const char *text, const char *part)
{
    return text != NULL && strstr(text, part) != NULL;
}

const char *unit_string(const char *text)
{
    return text == NULL ? "absent" : unit_bytes(slice_text(text));
}

const char *unit_wanted_string(const char *got, const char *want)
{
    if (want == NULL)
        return "absent";
    return unit_wanted_bytes(slice_text(got != NULL ? got : ""),
                             slice_text(want));
}

// `names` is the list of enumerators as UNIT_ENUM has quoted it, "RED, GREEN",
// and `values` has their values in the same order.
const char *unit_enum(int value, const int *values, const char *names)
{
    for (; *names != '\0'; values++) {
        size_t size = strcspn(names, ", ");
        if (*values == value)
            return unit_text("%.*s", (int)size, names);
        names += size + strspn(names + size, ", ");
    }
    return unit_number("", value);
}

const char *unit_proto_enum(const ProtobufCEnumDescriptor *type, int value)
{
    const ProtobufCEnumValue *known =
        protobuf_c_enum_descriptor_get_value(type, value);
    return known != NULL ? known->name : unit_number("", value);
}

const char *unit_err(int err)
{
    return UNIT_ENUM(err, ERR_OK, ERR_NOT_FOUND, ERR_EXISTS, ERR_DENIED,
                     ERR_FULL, ERR_LIMIT, ERR_TIMEOUT, ERR_BUSY, ERR_PROTO,
                     ERR_CLOSED, ERR_IO);
}

// --- Failures --------------------------------------------------------------

void unit_fail_value(const char *file, int line, const char *got,
                     const char *want, const char *format, ...)
{
    char description[TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(description, sizeof description, format, arguments);
    va_end(arguments);
    unit_fail_at(file, line,
                 xasprintf("%s is %s; expected %s", description, got, want));
}

void rule_fail(const char *file, int line, const struct rule_text *rule,
               const char *format, ...)
{
    char *observed = NULL;
    va_list arguments;
    va_start(arguments, format);
    if (vasprintf(&observed, format, arguments) < 0)
        abort();
    va_end(arguments);
    unit_rule(rule->section, rule->sentence);
    const char *call = unit_last_call();
    call += strspn(call, " ");
    unit_fail_at(file, line,
                 call[0] != '\0' ? xasprintf("%s: %s", call, observed)
                                 : observed);
}

// This implements expect_true(helper(...)) and its relatives. The helper is a
// function of the test that records a call of the code under test and its
// result, which become the message. `calls_before` is the number of recorded
// calls before it ran. If it has recorded no call or no result, the message
// would describe some earlier call. That is the test's mistake, and fails even
// if `holds`.
void unit_check_noted(const char *file, int line, unsigned calls_before,
                      bool holds, const char *want)
{
    if (unit_calls() == calls_before || unit_last_result()[0] == '\0')
        unit_fail_at(file, line,
                     xstrdup("a mistake in the test: its helper must name the "
                             "call and its result (unit_call, unit_result)"));
    if (!holds)
        unit_fail_value(file, line, unit_last_result(), want, "%s",
                        unit_last_call());
    // If the test crashes later, Check reports the last line that was marked.
    _mark_point(file, line);
}
