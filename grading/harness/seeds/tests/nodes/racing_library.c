// racing_library.c - cases of racing.c whose accesses are inside the C library.
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/newer_libc.h"
#include "grading/harness/seeds/tests/nodes/node.h"
#include "grading/harness/seeds/tests/nodes/racing.h"

static char text[16] = "123,abc";
static char own[16];      // only the second thread uses it
static char *rest = text; // the same

static FILE *file_with(const char *contents)
{
    return fmemopen((char *)contents, strlen(contents), "r");
}

static void write_digit(void *unused)
{
    text[1] = '2';
}

static void write_letter(void *unused)
{
    text[5] = 'b';
}

static void read_comma(void *unused)
{
    SHOW(text[3]);
}

static void read_nul(void *unused)
{
    SHOW(text[7]);
}

// Calls that read text[1] of "123,abc", as X(name of the case, call).
#define READING_CALLS(X)                                                       \
    X(atof, atof(text))                                                        \
    X(atoi, atoi(text))                                                        \
    X(dprintf, dprintf(1, "%s", text))                                         \
    X(fputs, fputs(text, stdout))                                              \
    X(fwrite, fwrite(text, 1, 2, stdout))                                      \
    X(memchr, memchr(text, ',', 7))                                            \
    X(printf, printf("%d %s", 0, text))                                        \
    X(puts, puts(text))                                                        \
    X(sscanf, sscanf(text, "%c", own))                                         \
    X(strcasecmp, strcasecmp(text, "123"))                                     \
    X(strchr, strchr(text, ','))                                               \
    X(strndup, strndup(text, 2))                                               \
    X(strpbrk, strpbrk(text, ","))                                             \
    X(strrchr, strrchr(text, ','))                                             \
    X(strstr, strstr(text, "ab"))                                              \
    X(strtok, strtok(text, ","))                                               \
    X(strtoull, strtoull(text, NULL, 10))                                      \
    X(write, write(1, text, 2))                                                \
    X(xasprintf, xasprintf("%s", text))

// Calls that write text[7], its NUL.
#define WRITING_CALLS(X)                                                       \
    X(fgets, fgets(text, 8, file_with("1234567")))                             \
    X(fread, fread(text, 1, 8, file_with("12345678")))                         \
    X(strlcat, strlcat(text, "d", sizeof text))                                \
    X(strlcpy, strlcpy(text, "1234567", sizeof text))                          \
    X(strncat, strncat(text, rest, 1))

#define DEFINE(name, call)                                                     \
    static void call_##name(void *unused)                                      \
    {                                                                          \
        SHOW((call) != 0);                                                     \
    }

// NOLINTBEGIN(clang-analyzer-unix.Malloc)
READING_CALLS(DEFINE)
WRITING_CALLS(DEFINE)
DEFINE(strsep, strsep(&rest, ","))

// None of these calls gets as far as the letters.
static void read_digits(void *unused)
{
    SHOW(atoi(text));
    SHOW(strchr(text, ',') != NULL);
    SHOW(memchr(text, ',', sizeof text) != NULL);
    SHOW(strstr(text, "23") != NULL);
    SHOW(strnlen(text, 3));
    SHOW(strncasecmp(text, "123,xyz", 7));
    SHOW(strndup(text, 5) != NULL);
    SHOW(strncat(own, text, 5) != NULL);
    printf("%.3s %.*s\n", text, 0, text + 5);
    SHOW(strtok_r(text, ",", &rest) != NULL);
}
// NOLINTEND(clang-analyzer-unix.Malloc)

// Each thread has its own string, but strtok has one position for all.
static void split_own_text(void *unused)
{
    char words[] = "a b";
    SHOW(strtok(words, " ") != NULL);
}

#define AFTER_A_WRITE(name, call) {#name, write_digit, call_##name},
#define AFTER_A_READ(name, call) {#name, read_nul, call_##name},

const struct racing_pair library_pairs[] = {
    {"strsep", read_comma, call_strsep},
    {"two_strtoks", split_own_text, split_own_text},
    {"beyond_the_match", write_letter, read_digits},
    READING_CALLS(AFTER_A_WRITE) // each expands to rows of this table
    WRITING_CALLS(AFTER_A_READ)  //
    {NULL, NULL, NULL},
};
