// json.h - writes JSON (RFC 8259) and UTF-8, and parses them in place. jansson
// is over ten times slower on histories, and its names collide with these.
#ifndef COMMON_RUNTIME_JSON_H
#define COMMON_RUNTIME_JSON_H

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
    const char *why; // the error at `at`, after a function has returned false
};

struct json_value {
    enum json_type type;
    bool escaped; // the string contains backslashes
    // The source text, without the enclosing quotes or brackets.
    struct slice text;
    int64_t integer; // for a number: json_integer(text)
};

bool json_fail(struct json *j, const char *why); // sets j->why; returns false
void json_space(struct json *j);
// Skips whitespace, then consumes `c` if it is the next byte.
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
// Reads a field's name and the colon after it.
bool json_name(struct json *j, struct json_value *name);

// Parses decimal digits. Returns -1 for any other text, or on overflow.
int64_t json_integer(struct slice text);

// Decodes the escapes in the body of a JSON or EDN string. `to` has room for
// text.size bytes. On an invalid escape, sets *why and returns false.
bool json_unescape(unsigned char *to, struct slice text, size_t *size,
                   const char **why);

// Writes a quoted string. A byte that is not valid UTF-8 becomes the code point
// of the same value. '<' is escaped, so the output is safe to embed in HTML.
void json_put(FILE *out, struct slice text);

// Return a field of a trusted JSON object: as source text, as an owned string,
// or as a number. A missing field is empty, or 0.
struct slice json_field(const char *object, const char *name);
char *json_text(const char *object, const char *name);
uint64_t json_number(const char *object, const char *name);

// Decodes the code point at `s`. *size is its length, or 0 for invalid UTF-8.
uint32_t utf8_get(const unsigned char *s, size_t left, size_t *size);
// Encodes a code point, and returns its length: at most 4 bytes.
size_t utf8_put(unsigned char *to, uint32_t point);
bool utf8_valid(struct slice text);

#endif
