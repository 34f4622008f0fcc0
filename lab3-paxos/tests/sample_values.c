// sample_values.c - see sample_values.h.
#include "lab3-paxos/tests/sample_values.h"

#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/sequence.h"
#include "lab3-paxos/paxos.h"

enum {
    LONG_BYTES = 70000, // its size needs more than 16 bits
    SHOWN_BYTES = 32,
};

// The two long values differ in their last byte only.
static struct slice long_value(unsigned which)
{
    static unsigned char bytes[2][LONG_BYTES];
    if (bytes[which][0] == 0) {
        memset(bytes[which], 'x', LONG_BYTES);
        bytes[which][LONG_BYTES - 1] = (unsigned char)('a' + which);
    }
    return slice_of(bytes[which], LONG_BYTES);
}

struct slice sample_value_pick(void)
{
    static const char *const plain[] = {"a", "b", ""};
    static const char *const binary[] = {"a\0b", "a\0c", "\0\0\0"};
    unsigned which = sequence_pick(3);
    if (sequence_chance(25))
        return slice_of(binary[which], 3);
    if (sequence_chance(3))
        return long_value(which % 2);
    return slice_text(plain[which]);
}

struct slice sample_value_largest(void)
{
    static unsigned char *bytes;
    if (bytes == NULL) {
        bytes = xcalloc(1, PAXOS_VALUE_MAX);
        bytes[0] = bytes[PAXOS_VALUE_MAX - 1] = 'x';
    }
    return slice_of(bytes, PAXOS_VALUE_MAX);
}

static struct buf lent = {.max = PAXOS_VALUE_MAX + 2};

// The copy is followed by "#" and a NUL, so code that treats it as a string
// gets the same wrong value each time.
struct slice sample_value_lend(struct slice value)
{
    buf_clear(&lent);
    if (value.size == 0)
        return slice_of(NULL, 0);
    unsigned char *copy = buf_reserve(&lent, value.size + 2);
    memcpy(copy, value.data, value.size);
    memcpy(copy + value.size, "#", 2);
    lent.size = value.size;
    return buf_slice(&lent);
}

void sample_value_take_back(void)
{
    if (lent.size > 0)
        memset(lent.data, '#', lent.size);
}

const char *shown_value(struct slice value)
{
    if (value.size <= SHOWN_BYTES || value.data == NULL)
        return unit_quoted(value);
    return unit_text("%zu bytes that end in %s", value.size,
                     unit_quoted(slice_of(value.data + value.size - 2, 2)));
}
