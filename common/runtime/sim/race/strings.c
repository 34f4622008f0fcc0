// strings.c - reports what the C library's string functions read and write for
// a lab: see wrappers.h.
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/runtime/alloc.h"
#include "common/runtime/newer_libc.h"
#include "common/runtime/race_notes.h"
#include "common/runtime/sim/race/wrappers.h"

// NOLINTBEGIN(bugprone-reserved-identifier)
// A newer glibc's headers give these functions other names for the linker.
#if __GLIBC_PREREQ(2, 38)
#define __wrap_strtol __wrap___isoc23_strtol
#define __wrap_strtoll __wrap___isoc23_strtoll
#define __wrap_strtoul __wrap___isoc23_strtoul
#define __wrap_strtoull __wrap___isoc23_strtoull
#endif

void race_note_string(const char *text)
{
    if (text != NULL)
        READS_STRING(text);
}

// The bytes from `first` to `last`, including both.
static size_t span(const void *first, const void *last)
{
    return (size_t)((const char *)last - (const char *)first) + 1;
}

// The bytes of a string, with its NUL, but at most `most`.
static size_t limited_size(const char *text, size_t most)
{
    size_t length = strnlen(text, most);
    return length < most ? length + 1 : most;
}

// --- Lengths and comparisons ------------------------------------------------

size_t __wrap_strlen(const char *text)
{
    READS_STRING(text);
    return strlen(text);
}

size_t __wrap_strnlen(const char *text, size_t most)
{
    READS(text, limited_size(text, most));
    return strnlen(text, most);
}

int __wrap_strncmp(const char *a, const char *b, size_t most)
{
    size_t equal = 0;
    while (equal < most && a[equal] == b[equal] && a[equal] != '\0')
        equal++;
    READS(a, equal < most ? equal + 1 : most);
    READS(b, equal < most ? equal + 1 : most);
    return strncmp(a, b, most);
}

int __wrap_strcmp(const char *a, const char *b)
{
    return race_current != NULL ? __wrap_strncmp(a, b, SIZE_MAX) : strcmp(a, b);
}

static bool is_same_letter(char a, char b)
{
    return tolower((unsigned char)a) == tolower((unsigned char)b);
}

int __wrap_strncasecmp(const char *a, const char *b, size_t most)
{
    size_t equal = 0;
    while (equal < most && is_same_letter(a[equal], b[equal]) &&
           a[equal] != '\0')
        equal++;
    READS(a, equal < most ? equal + 1 : most);
    READS(b, equal < most ? equal + 1 : most);
    return strncasecmp(a, b, most);
}

int __wrap_strcasecmp(const char *a, const char *b)
{
    return __wrap_strncasecmp(a, b, SIZE_MAX);
}

// --- Searches, which end at the match ---------------------------------------

void *__wrap_memchr(const void *data, int byte, size_t size)
{
    const void *match = memchr(data, byte, size);
    READS(data, match != NULL ? span(data, match) : size);
    return (void *)match;
}

char *__wrap_strchr(const char *text, int byte)
{
    READS(text, span(text, strchrnul(text, byte)));
    return (char *)strchr(text, byte);
}

char *__wrap_strrchr(const char *text, int byte)
{
    READS_STRING(text);
    return (char *)strrchr(text, byte);
}

char *__wrap_strstr(const char *text, const char *part)
{
    const char *match = strstr(text, part);
    READS_STRING(part);
    if (match != NULL)
        READS(text, (size_t)(match - text) + strlen(part));
    else
        READS_STRING(text);
    return (char *)match;
}

size_t __wrap_strspn(const char *text, const char *set)
{
    size_t length = strspn(text, set);
    READS(text, length + 1);
    return length;
}

size_t __wrap_strcspn(const char *text, const char *set)
{
    size_t length = strcspn(text, set);
    READS(text, length + 1);
    return length;
}

char *__wrap_strpbrk(const char *text, const char *set)
{
    const char *end = text + __wrap_strcspn(text, set);
    return *end != '\0' ? (char *)end : NULL;
}

// --- Copies -----------------------------------------------------------------

char *__wrap_stpcpy(char *to, const char *from)
{
    size_t size = strlen(from) + 1;
    READS(from, size);
    WRITES(to, size);
    memmove(to, from, size);
    return to + size - 1;
}

char *__wrap_strcpy(char *to, const char *from)
{
    __wrap_stpcpy(to, from);
    return to;
}

char *__wrap_strncpy(char *to, const char *from, size_t size)
{
    READS(from, strnlen(from, size));
    WRITES(to, size);
    return strncpy(to, from, size);
}

size_t __wrap_strlcpy(char *to, const char *from, size_t size)
{
    READS_STRING(from);
    WRITES(to, limited_size(from, size));
    return strlcpy(to, from, size);
}

char *__wrap_strcat(char *to, const char *from)
{
    __wrap_strcpy(to + __wrap_strlen(to), from);
    return to;
}

char *__wrap_strncat(char *to, const char *from, size_t most)
{
    char *end = to + __wrap_strlen(to);
    WRITES(end, __wrap_strnlen(from, most) + 1);
    return strncat(to, from, most);
}

size_t __wrap_strlcat(char *to, const char *from, size_t size)
{
    size_t used = __wrap_strnlen(to, size);
    return used + __wrap_strlcpy(to + used, from, size - used);
}

// Writing a new block counts too: a thread that gets its address without a lock
// races with that write.
char *__wrap_strndup(const char *text, size_t most)
{
    READS(text, limited_size(text, most));
    char *copy = strndup(text, most);
    if (copy != NULL)
        WRITES_STRING(copy);
    return copy;
}

char *__wrap_strdup(const char *text)
{
    return __wrap_strndup(text, strlen(text) + 1);
}

char *__wrap_xstrdup(const char *text)
{
    READS_STRING(text);
    char *copy = xstrdup(text);
    WRITES_STRING(copy);
    return copy;
}

// --- Tokens, which end where a separator is overwritten with a NUL ----------

// Reports how the token at `text` will be cut off.
static void note_token(const char *text, const char *separators)
{
    const char *end = text + __wrap_strcspn(text, separators);
    if (*end != '\0')
        WRITES(end, 1);
}

char *race_strtok(char *text, const char *separators, char **rest)
{
    const char *start = text != NULL ? text : *rest;
    WRITES(rest, sizeof *rest);
    if (start != NULL)
        note_token(start + __wrap_strspn(start, separators), separators);
    return strtok_r(text, separators, rest);
}

char *__wrap_strtok_r(char *text, const char *separators, char **rest)
    __attribute__((alias("race_strtok")));

char *__wrap_strsep(char **rest, const char *separators)
{
    if (*rest != NULL) {
        WRITES(rest, sizeof *rest);
        note_token(*rest, separators);
    }
    return strsep(rest, separators);
}

// --- Numbers ----------------------------------------------------------------

// The conversion has read up to `stop`. It passes that on in `end`, unless that
// is NULL.
static void end_number(const char *text, char *stop, char **end)
{
    READS(text, span(text, stop));
    if (end != NULL)
        *end = stop;
}

// With an invalid base, the function does not set `stop`.
#define INTEGER(type, name)                                                    \
    type __wrap_##name(const char *text, char **end, int base)                 \
    {                                                                          \
        char *stop = (char *)text;                                             \
        type number = name(text, &stop, base);                                 \
        end_number(text, stop, end);                                           \
        return number;                                                         \
    }

INTEGER(long, strtol)
INTEGER(long long, strtoll)
INTEGER(unsigned long, strtoul)
INTEGER(unsigned long long, strtoull)

double __wrap_strtod(const char *text, char **end)
{
    char *stop;
    double number = strtod(text, &stop);
    end_number(text, stop, end);
    return number;
}

int __wrap_atoi(const char *text)
{
    return (int)__wrap_strtol(text, NULL, 10);
}

long __wrap_atol(const char *text)
{
    return __wrap_strtol(text, NULL, 10);
}

long long __wrap_atoll(const char *text)
{
    return __wrap_strtoll(text, NULL, 10);
}

double __wrap_atof(const char *text)
{
    return __wrap_strtod(text, NULL);
}
// NOLINTEND(bugprone-reserved-identifier)
