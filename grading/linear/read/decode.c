// decode.c - decodes files saved by Windows programs: UTF-8 with a byte-order
// mark, and UTF-16 with or without one.
#include "grading/linear/read/input.h"
#include "grading/linear/read/unescape.h"

enum {
    REPLACEMENT = 0xfffd, // replaces an unpaired surrogate
};

static uint32_t unit_at(const unsigned char *at, bool big)
{
    return (uint32_t)(big ? at[0] << 8 | at[1] : at[1] << 8 | at[0]);
}

static bool is_between(uint32_t unit, uint32_t first, uint32_t last)
{
    return first <= unit && unit <= last;
}

// Decodes the code point at *at, and advances *at past it.
static uint32_t point_at(const unsigned char **at, const unsigned char *end,
                         bool big)
{
    uint32_t high = unit_at(*at, big);
    *at += 2;
    if (!is_between(high, 0xd800, 0xdfff))
        return high;
    uint32_t low = end - *at >= 2 ? unit_at(*at, big) : 0;
    if (high > 0xdbff || !is_between(low, 0xdc00, 0xdfff))
        return REPLACEMENT;
    *at += 2;
    return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

static struct slice from_utf16(struct linear_history *h, struct slice bytes,
                               bool big)
{
    const unsigned char *at = bytes.data;
    const unsigned char *end = at + bytes.size / 2 * 2;
    unsigned char *to = linear_history_reserve(h, bytes.size / 2 * 3);
    size_t size = 0;
    while (at < end) // each unit becomes at most three bytes
        size += utf8_put(to + size, point_at(&at, end, big));
    return slice_of(to, size);
}

void input_decode(struct input *in)
{
    const unsigned char *at = in->bytes.data;
    size_t size = in->bytes.size;
    if (size >= 3 && at[0] == 0xef && at[1] == 0xbb && at[2] == 0xbf) {
        in->bytes = slice_of(at + 3, size - 3);
        return;
    }
    bool little = size >= 2 && at[0] == 0xff && at[1] == 0xfe;
    bool big = size >= 2 && at[0] == 0xfe && at[1] == 0xff;
    size_t mark = little || big ? 2 : 0;
    // Detect UTF-16 without a mark: every format begins with ASCII.
    little = little || (size >= 4 && at[0] != 0 && at[1] == 0 && at[2] != 0 &&
                        at[3] == 0);
    big = big ||
          (size >= 4 && at[0] == 0 && at[1] != 0 && at[2] == 0 && at[3] != 0);
    if (little || big)
        in->bytes = from_utf16(in->h, slice_of(at + mark, size - mark), big);
}
