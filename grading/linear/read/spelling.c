// spelling.c - see spelling.h.
#include "grading/linear/read/spelling.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum {
    EXPONENT_MAX = 1 << 30,
    ZEROS_MAX = SPELLING_PLAIN_MAX, // more zeros than this become an exponent
};

// --- Strings -----------------------------------------------------------------

bool spelling_has_quotes(struct slice text)
{
    return text.size >= 2 && text.data[0] == '"' &&
           text.data[text.size - 1] == '"';
}

unsigned spelling_kind(struct slice text)
{
    while (spelling_has_quotes(text))
        text = slice_of(text.data + 1, text.size - 2);
    if (text.size == 0)
        return SPELLED_WORD;
    if (is_integer(text))
        return SPELLED_INTEGER;
    if (isdigit(text.data[text.size > 1 && text.data[0] == '-']) != 0)
        return SPELLED_NUMBER;
    if (text.data[0] == ':')
        return SPELLED_KEYWORD;
    return slice_equal(text, slice_text("true")) ||
                   slice_equal(text, slice_text("false"))
               ? SPELLED_BOOLEAN
               : SPELLED_WORD;
}

static unsigned quoted_kinds(const struct linear_spelling *s)
{
    return s->all_text ? 0 : s->strings & s->others;
}

unsigned spelling_version(const struct linear_reading *how)
{
    unsigned mixed = how->values.strings & how->values.others;
    unsigned version = mixed * 2 * SPELLED_WORD + quoted_kinds(&how->keys);
    return 2 * version + (mixed != 0 && how->values.all_text);
}

static struct slice in_quotes(struct input *in, struct slice text)
{
    unsigned char *to = linear_history_reserve(in->h, text.size + 2);
    to[0] = to[text.size + 1] = '"';
    if (text.size > 0)
        memcpy(to + 1, text.data, text.size);
    return slice_of(to, text.size + 2);
}

static struct slice spell(struct input *in, struct linear_spelling *s,
                          const struct value *value)
{
    if (value->type != VALUE_TEXT)
        return value->text;
    unsigned kind = spelling_kind(value->text);
    *(value->quoted ? &s->strings : &s->others) |= kind;
    return value->quoted && (quoted_kinds(s) & kind) != 0
               ? in_quotes(in, value->text)
               : value->text;
}

struct slice spelling_of_value(struct input *in, const struct value *value)
{
    return spell(in, &in->how->values, value);
}

struct slice spelling_of_key(struct input *in, const struct value *key)
{
    return key->quoted && spelling_kind(key->text) == SPELLED_INTEGER
               ? in_quotes(in, key->text)
               : spell(in, &in->how->keys, key);
}

struct slice spelling_of_item(struct input *in, const struct value *item)
{
    struct slice text = item->text;
    bool unclear = text.size == 0;
    for (size_t i = 0; i < text.size && item->quoted; i++)
        unclear = unclear || text.data[i] <= ' ' || text.data[i] == ',' ||
                  text.data[i] == '"';
    return unclear ? in_quotes(in, text) : spelling_of_value(in, item);
}

// --- Numbers -----------------------------------------------------------------

// The number is 0.DIGITS times ten to the power of `point`.
struct decimal {
    const char *sign;
    char *digits; // without leading or trailing zeros
    long point;
    const char *suffix; // EDN's "M", or ""
};

// Splits `text` in place. Returns false if it is not a decimal number.
static bool split_decimal(char *text, struct decimal *d)
{
    static const char digits[] = "0123456789";
    d->sign = *text == '-' ? "-" : "";
    text += *text == '-' || *text == '+';
    size_t before = strspn(text, digits);
    char *fraction = text + before + (text[before] == '.');
    size_t behind = strspn(fraction, digits);
    char *end = fraction + behind;
    long exponent = *end == 'e' || *end == 'E' ? strtol(end + 1, &end, 10) : 0;
    d->suffix = *end == 'M' ? "M" : "";
    if (before == 0 || strcmp(end, d->suffix) != 0 || exponent > EXPONENT_MAX ||
        exponent < -EXPONENT_MAX)
        return false;
    memmove(text + before, fraction, behind);
    size_t size = before + behind;
    while (size > 0 && text[size - 1] == '0')
        size--;
    text[size] = '\0';
    d->digits = text + strspn(text, "0");
    d->point = exponent + (long)before - (d->digits - text);
    return true;
}

// Formats the number without its suffix; the result is owned.
static char *join_decimal(const struct decimal *d, const char *whole)
{
    static const char zeros[ZEROS_MAX + 1] = "00000000000000000000";
    long size = (long)strlen(d->digits);
    if (size == 0)
        return xasprintf("0%s", whole);
    if (d->point < -ZEROS_MAX || d->point - size > ZEROS_MAX)
        return xasprintf("%s%se%ld", d->sign, d->digits, d->point - size);
    if (d->point <= 0)
        return xasprintf("%s0.%.*s%s", d->sign, (int)-d->point, zeros,
                         d->digits);
    if (d->point >= size)
        return xasprintf("%s%s%.*s%s", d->sign, d->digits,
                         (int)(d->point - size), zeros, whole);
    return xasprintf("%s%.*s.%s", d->sign, (int)d->point, d->digits,
                     d->digits + d->point);
}

struct slice spelling_of_number(struct input *in, struct slice text,
                                const char *whole)
{
    if (is_integer(text) && text.size <= ZEROS_MAX && text.data[0] != '-')
        return text;
    struct decimal d;
    char *copy = xasprintf("%.*s", (int)text.size, (const char *)text.data);
    if (split_decimal(copy, &d)) {
        char *number = join_decimal(&d, whole);
        text = linear_history_join(in->h, slice_text(number),
                                   slice_text(d.suffix));
        free(number);
    }
    free(copy);
    return text;
}
