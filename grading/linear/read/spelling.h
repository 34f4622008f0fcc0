// spelling.h - canonical text for EDN and JSON values: two texts are equal if
// and only if their values are.
//
// A number has one spelling: 1.50 and 15e-1 become 1.5. A string loses its
// quotes, unless it could then be mistaken for another value of the history:
// "7" keeps them if the history has integers, ":a" if it has keywords. That is
// known only at the end of the file, which in this rare case is read again.
#ifndef GRADING_LINEAR_READ_SPELLING_H
#define GRADING_LINEAR_READ_SPELLING_H

#include "grading/linear/read/register.h"

// The bits of struct linear_spelling.
enum {
    SPELLED_INTEGER = 1,
    SPELLED_NUMBER = 2, // any other number
    SPELLED_KEYWORD = 4,
    SPELLED_BOOLEAN = 8,
    SPELLED_WORD = 16, // anything else
};

enum {
    SPELLING_PLAIN_MAX = 20, // digits of an integer that keeps its spelling
};

// Returns the SPELLED_ kind that the text resembles, ignoring any quotes.
unsigned spelling_kind(struct slice text);
bool spelling_has_quotes(struct slice text);
// Returns a number that changes when text already read needs a new spelling.
unsigned spelling_version(const struct linear_reading *how);

// These texts live as long as in->h.
struct slice spelling_of_value(struct input *in, const struct value *value);
struct slice spelling_of_key(struct input *in, const struct value *key);
// A list item also keeps its quotes if it is empty or contains a separator.
struct slice spelling_of_item(struct input *in, const struct value *item);
// Normalizes a decimal number; other text is unchanged. Integral values get the
// suffix `whole`: in EDN 1.0 is not 1, but JSON has one type of number.
struct slice spelling_of_number(struct input *in, struct slice text,
                                const char *whole);

#endif
