// scan.h - the ends of strings, eight bytes at a time. Inline: there are
// twenty strings in a line of a history, and a million lines.
#ifndef COMMON_RUNTIME_SCAN_H
#define COMMON_RUNTIME_SCAN_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__,
              "the first byte of a word is its lowest");

constexpr uint64_t SCAN_ONES = 0x0101010101010101; // times c: c in each byte

static inline uint64_t scan_load(const unsigned char *at)
{
    uint64_t word;
    memcpy(&word, at, sizeof word);
    return word;
}

// The highest bit of each byte that is 0, up to the first; those behind may be
// wrong. So below.
static inline uint64_t scan_zeros(uint64_t word)
{
    return (word - SCAN_ONES) & ~word & SCAN_ONES << 7;
}

// Of each quote, backslash or control character.
static inline uint64_t scan_stops(uint64_t word)
{
    return scan_zeros(word ^ SCAN_ONES * '"') |
           scan_zeros(word ^ SCAN_ONES * '\\') |
           ((word - SCAN_ONES * 0x20) & ~word & SCAN_ONES << 7);
}

// The byte with the first of such bits.
static inline size_t scan_first(uint64_t bits)
{
    return (size_t)__builtin_ctzll(bits) / 8;
}

// How many digits the word begins with; *value: their number.
static inline size_t scan_digits(uint64_t word, uint64_t *value)
{
    word ^= SCAN_ONES * '0';
    uint64_t others = (word | (word + SCAN_ONES * (0x80 - 10))) & SCAN_ONES
                                                                      << 7;
    size_t count = others != 0 ? scan_first(others) : 8;
    word = count > 0 ? word << 8 * (8 - count) : 0;
    // Neighbors join: to numbers of two digits, of four, of eight.
    word = (word * 10 + (word >> 8)) & 0x00ff00ff00ff00ff;
    word = (word * 100 + (word >> 16)) & 0x0000ffff0000ffff;
    *value = (word * 10000 + (word >> 32)) & 0xffffffff;
    return count;
}

// The first quote from `at` on; `end` if there is none.
static inline const unsigned char *scan_quote(const unsigned char *at,
                                              const unsigned char *end)
{
    for (; end - at >= 8; at += 8) {
        uint64_t quotes = scan_zeros(scan_load(at) ^ SCAN_ONES * '"');
        if (quotes != 0)
            return at + scan_first(quotes);
    }
    while (at < end && *at != '"')
        at++;
    return at;
}

// The first quote, backslash or control character from `at` on; `end` if
// there is none.
static inline const unsigned char *scan_string(const unsigned char *at,
                                               const unsigned char *end)
{
#ifdef __SSE2__
    for (; end - at >= 16; at += 16) {
        unsigned char bytes __attribute__((vector_size(16)));
        memcpy(&bytes, at, sizeof bytes);
        int stops =
            __builtin_ia32_pmovmskb128((char __attribute__((vector_size(16))))(
                (bytes == '"') | (bytes == '\\') | (bytes < 0x20)));
        if (stops != 0)
            return at + __builtin_ctz((unsigned)stops);
    }
#endif
    for (; end - at >= 8; at += 8) {
        uint64_t stops = scan_stops(scan_load(at));
        if (stops != 0)
            return at + scan_first(stops);
    }
    while (at < end && *at != '"' && *at != '\\' && *at >= 0x20)
        at++;
    return at;
}

#endif
