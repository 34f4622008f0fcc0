#include "common/runtime/json.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/scan.h"

enum {
    DEPTH_MAX = 64, // nesting limit; the parser is recursive
};

// --- Parsing -----------------------------------------------------------------

static bool skip(struct json *j, struct json_value *value, int depth);

bool json_fail(struct json *j, const char *why)
{
    j->why = why;
    return false;
}

void json_space(struct json *j)
{
    while (j->at < j->end && (*j->at == ' ' || *j->at == '\t' ||
                              *j->at == '\n' || *j->at == '\r'))
        j->at++;
}

extern inline bool json_take(struct json *j, unsigned char c);

static bool read_string(struct json *j, struct json_value *value)
{
    const unsigned char *start = j->at + 1;
    const unsigned char *stop = scan_string(start, j->end);
    value->type = JSON_STRING;
    value->escaped = false;
    while (stop < j->end && *stop == '\\' && j->end - stop > 1) {
        value->escaped = true;
        stop = scan_string(stop + 2, j->end);
    }
    if (stop < j->end && *stop < 0x20) {
        j->at = stop;
        return json_fail(j, "a control character in a string");
    }
    if (stop == j->end || *stop != '"')
        return json_fail(j, "an unterminated string");
    value->text = slice_of(start, (size_t)(stop - start));
    j->at = stop + 1;
    return true;
}

static const unsigned char *digits(const unsigned char *at,
                                   const unsigned char *end)
{
    while (at < end && *at >= '0' && *at <= '9')
        at++;
    return at;
}

// The end of the number at `at`; NULL if it is malformed.
static const unsigned char *number_end(const unsigned char *at,
                                       const unsigned char *end)
{
    if (at < end && *at == '-')
        at++;
    const unsigned char *stop = digits(at, end);
    if (stop == at || (*at == '0' && stop - at > 1))
        return NULL;
    if (stop < end && *stop == '.') {
        at = stop + 1;
        stop = digits(at, end);
        if (stop == at)
            return NULL;
    }
    if (stop < end && (*stop == 'e' || *stop == 'E')) {
        at = stop + 1;
        if (at < end && (*at == '+' || *at == '-'))
            at++;
        stop = digits(at, end);
        if (stop == at)
            return NULL;
    }
    return stop;
}

static bool read_number(struct json *j, struct json_value *value)
{
    const unsigned char *stop = number_end(j->at, j->end);
    if (stop == NULL)
        return json_fail(j, "a malformed number");
    value->type = JSON_NUMBER;
    value->text = slice_of(j->at, (size_t)(stop - j->at));
    value->integer = json_integer(value->text);
    j->at = stop;
    return true;
}

static bool read_word(struct json *j, struct json_value *value)
{
    static const char *const words[] = {"null", "true", "false"};
    for (size_t i = 0; i < 3; i++) {
        size_t size = strlen(words[i]);
        if ((size_t)(j->end - j->at) < size ||
            memcmp(j->at, words[i], size) != 0)
            continue;
        value->type = i == 0 ? JSON_NULL : JSON_BOOL;
        value->text = slice_of(j->at, size);
        j->at += size;
        return true;
    }
    return json_fail(j, "not JSON");
}

// Skips the rest of an array or object, after its opening bracket.
static bool skip_rest(struct json *j, unsigned char close, int depth)
{
    struct json_value ignored;
    if (json_take(j, close))
        return true;
    for (;;) { // ends: each iteration consumes bytes
        if (close == '}' && !json_name(j, &ignored))
            return false;
        if (!skip(j, &ignored, depth))
            return false;
        if (json_take(j, close))
            return true;
        if (!json_take(j, ','))
            return json_fail(j, close == '}' ? "\",\" or \"}\" is missing"
                                             : "\",\" or \"]\" is missing");
    }
}

static bool skip_nested(struct json *j, struct json_value *value, int depth)
{
    bool object = *j->at == '{';
    if (depth == 0)
        return json_fail(j, "nested too deeply");
    j->at++;
    const unsigned char *start = j->at;
    if (!skip_rest(j, object ? '}' : ']', depth - 1))
        return false;
    value->type = object ? JSON_OBJECT : JSON_ARRAY;
    value->text = slice_of(start, (size_t)(j->at - 1 - start));
    return true;
}

static bool skip(struct json *j, struct json_value *value, int depth)
{
    json_space(j);
    if (j->at == j->end)
        return json_fail(j, "a value is missing");
    unsigned char c = *j->at;
    if (c == '"')
        return read_string(j, value);
    if ((c >= '0' && c <= '9') || c == '-')
        return read_number(j, value);
    if (c == '{' || c == '[')
        return skip_nested(j, value, depth);
    return read_word(j, value);
}

bool json_read(struct json *j, struct json_value *value)
{
    value->escaped = false;
    return skip(j, value, DEPTH_MAX);
}

bool json_name(struct json *j, struct json_value *name)
{
    json_space(j);
    if (j->at == j->end || *j->at != '"')
        return json_fail(j, "the name of a field is missing");
    if (!read_string(j, name))
        return false;
    return json_take(j, ':') || json_fail(j, "\":\" is missing after a name");
}

int64_t json_integer(struct slice text)
{
    if (text.size == 0)
        return -1;
    uint64_t value = 0; // 19 digits cannot overflow it
    for (size_t i = 0; i < text.size; i++) {
        unsigned digit = text.data[i] - (unsigned)'0';
        if (digit > 9 || i == 19)
            return -1;
        value = value * 10 + digit;
    }
    return value <= INT64_MAX ? (int64_t)value : -1;
}

// --- UTF-8 -------------------------------------------------------------------

uint32_t utf8_get(const unsigned char *s, size_t left, size_t *size)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    size_t n = s[0] < 0x80   ? 1
               : s[0] < 0xc2 ? 0
               : s[0] < 0xe0 ? 2
               : s[0] < 0xf0 ? 3
               : s[0] < 0xf5 ? 4
                             : 0;
    *size = 0;
    if (n == 0 || n > left)
        return 0;
    uint32_t code = n == 1 ? s[0] : s[0] & (0x7fU >> n);
    for (size_t i = 1; i < n; i++) {
        if ((s[i] & 0xc0) != 0x80)
            return 0;
        code = code << 6 | (s[i] & 0x3fU);
    }
    if (code < least[n] || code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
        return 0;
    *size = n;
    return code;
}

size_t utf8_put(unsigned char *to, uint32_t point)
{
    if (point < 0x80) {
        to[0] = (unsigned char)point;
        return 1;
    }
    size_t size = point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
    static const unsigned char heads[] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = size - 1; i > 0; i--) {
        to[i] = (unsigned char)(0x80 | (point & 0x3f));
        point >>= 6;
    }
    to[0] = (unsigned char)(heads[size] | point);
    return size;
}

bool utf8_valid(struct slice text)
{
    size_t size = 1;
    for (size_t i = 0; i < text.size && size > 0; i += size)
        utf8_get(text.data + i, text.size - i, &size);
    return size > 0;
}

// --- Escapes -----------------------------------------------------------------

enum {
    HIGH_FIRST = 0xd800, // surrogates: a high one, then a low one
    LOW_FIRST = 0xdc00,
    LOW_LAST = 0xdfff,
};

// Parses four hexadecimal digits; returns UINT32_MAX for anything else.
static uint32_t hex4(const unsigned char *at, const unsigned char *end)
{
    if (end - at < 4)
        return UINT32_MAX;
    uint32_t value = 0;
    for (size_t i = 0; i < 4; i++) {
        unsigned char c = at[i];
        if (c >= '0' && c <= '9')
            value = value << 4 | (uint32_t)(c - '0');
        else if ((c | 0x20) >= 'a' && (c | 0x20) <= 'f')
            value = value << 4 | (uint32_t)((c | 0x20) - 'a' + 10);
        else
            return UINT32_MAX;
    }
    return value;
}

// Decodes the digits after "\u", and advances *at past them.
static bool unescape_point(const unsigned char **at, const unsigned char *end,
                           uint32_t *point, const char **why)
{
    *point = hex4(*at, end);
    if (*point == UINT32_MAX) {
        *why = "\\u without four hexadecimal digits";
        return false;
    }
    *at += 4;
    if (*point < HIGH_FIRST || *point > LOW_LAST)
        return true;
    *why = "half of a surrogate pair";
    if (*point >= LOW_FIRST || end - *at < 6 || (*at)[0] != '\\' ||
        (*at)[1] != 'u')
        return false;
    uint32_t low = hex4(*at + 2, end);
    if (low < LOW_FIRST || low > LOW_LAST)
        return false;
    *at += 6;
    *point = 0x10000 + ((*point - HIGH_FIRST) << 10) + (low - LOW_FIRST);
    return true;
}

// Decodes the escape after a backslash, and advances *at past it.
static bool unescape_one(const unsigned char **at, const unsigned char *end,
                         uint32_t *point, const char **why)
{
    static const char names[] = "\"\\/bfnrt";
    static const char means[] = "\"\\/\b\f\n\r\t";
    *why = "an unknown escape sequence";
    if (*at == end)
        return false;
    unsigned char c = *(*at)++;
    if (c == 'u')
        return unescape_point(at, end, point, why);
    const char *name = c != '\0' ? strchr(names, c) : NULL;
    if (name == NULL)
        return false;
    *point = (uint32_t)means[name - names];
    return true;
}

bool json_unescape(unsigned char *to, struct slice text, size_t *size,
                   const char **why)
{
    const unsigned char *at = text.data;
    const unsigned char *end = at + text.size;
    *size = 0;
    while (at < end) { // the output is never longer than the input
        const unsigned char *slash = memchr(at, '\\', (size_t)(end - at));
        size_t plain = (size_t)((slash != NULL ? slash : end) - at);
        memcpy(to + *size, at, plain);
        *size += plain;
        at += plain;
        if (slash == NULL)
            break;
        at++;
        uint32_t point;
        if (!unescape_one(&at, end, &point, why))
            return false;
        *size += utf8_put(to + *size, point);
    }
    return true;
}

// --- Writing, and reading our own output -------------------------------------

void json_put(FILE *out, struct slice text)
{
    fputc('"', out);
    size_t size;
    for (size_t i = 0; i < text.size; i += size) {
        const unsigned char *at = text.data + i;
        utf8_get(at, text.size - i, &size);
        bool plain = *at >= ' ' && *at != 0x7f && *at != '<' && size > 0;
        size += size == 0;
        if (*at == '"' || *at == '\\')
            fprintf(out, "\\%c", *at);
        else if (plain && size == 1)
            putc(*at, out);
        else if (plain)
            fwrite(at, 1, size, out);
        else
            fprintf(out, "\\u%04x", *at);
    }
    fputc('"', out);
}

struct slice json_field(const char *object, const char *name)
{
    struct slice all = slice_text(object);
    struct json j = {.at = all.data, .end = all.data + all.size};
    struct json_value field;
    struct json_value value;
    unsigned char before = '{';
    while (json_take(&j, before) && json_name(&j, &field) &&
           json_read(&j, &value)) { // ends: each iteration consumes bytes
        if (slice_equal(field.text, slice_text(name)))
            return value.text;
        before = ',';
    }
    return slice_of(NULL, 0);
}

char *json_text(const char *object, const char *name)
{
    struct slice text = json_field(object, name);
    char *plain = xmalloc(text.size + 1);
    size_t size = 0;
    const char *why;
    if (text.size > 0 && // a missing field has no data
        !json_unescape((unsigned char *)plain, text, &size, &why))
        size = 0;
    plain[size] = '\0';
    return plain;
}

uint64_t json_number(const char *object, const char *name)
{
    struct slice text = json_field(object, name);
    return text.size > 0 ? strtoull((const char *)text.data, NULL, 10) : 0;
}
