// json.h - JSON (RFC 8259) and UTF-8: written, and scanned where they stand.
// jansson is over ten times slower on histories, and uses the same names.
#ifndef COMMON_RUNTIME_JSON_H
#define COMMON_RUNTIME_JSON_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "common/runtime/buf.h"

enum json_type {
    JSON_NULL,
    JSON_BOOL,
    JSON_NUMBER,
    JSON_STRING,
    JSON_ARRAY,
    JSON_OBJECT,
};

struct json {
    const unsigned char *at;
    const unsigned char *end;
    const char *why; // what is wrong at `at`, once a function has said false
};

struct json_value {
    enum json_type type;
    bool escaped; // a string with backslashes in it
    // As written; of a string what is between the quotes, of arrays and
    // objects what is between the brackets.
    struct slice text;
    int64_t integer; // of a number; -1: see json_integer
};

bool json_fail(struct json *j, const char *why); // false
void json_space(struct json *j);
// Takes `c` and the space before it, if that is what comes.
inline bool json_take(struct json *j, unsigned char c)
{
    if (j->at < j->end && *j->at <= ' ')
        json_space(j);
    if (j->at == j->end || *j->at != c)
        return false;
    j->at++;
    return true;
}
bool json_read(struct json *j, struct json_value *value);
// "name": and the space around.
bool json_name(struct json *j, struct json_value *name);

// A whole number in decimal digits; -1 if it is something else, or too large.
int64_t json_integer(struct slice text);

// What stands between the quotes of a string of JSON or EDN, without its
// escapes. `to` has room for text.size bytes. False: an escape is wrong, *why
// says how.
bool json_unescape(unsigned char *to, struct slice text, size_t *size,
                   const char **why);

// Writes a string, with its quotes. Bytes that are no UTF-8 become the
// characters of these numbers. It may stand in a page: no tag begins in it.
void json_put(FILE *out, struct slice text);

// A field of an object in a line that we have written: as it stands there; as
// a text, owned; as a number. Empty, or 0, if it is missing.
struct slice json_field(const char *object, const char *name);
char *json_text(const char *object, const char *name);
uint64_t json_number(const char *object, const char *name);

// The code point at `s`, of *size bytes; 0 bytes: that is no UTF-8.
uint32_t utf8_get(const unsigned char *s, size_t left, size_t *size);
// Writes a code point, 4 bytes at most; how many.
size_t utf8_put(unsigned char *to, uint32_t point);
bool utf8_valid(struct slice text);

#endif
