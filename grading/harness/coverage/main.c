// main.c - write-gcda ID.counts...: adds these counts to gcov's .gcda files.
//
// counters.h describes the input. An object file that is a part of several
// programs has the same layout in each, so its counts are added word by word.
#include <err.h>
#include <stdio.h>
#include <string.h>

#include "grading/harness/coverage/counters.h"

enum { COUNTERS_MAX = 1 << 21 }; // of one program

static uint64_t counts[COUNTERS_MAX];
static uint32_t words[GCDA_WORDS_MAX], earlier[GCDA_WORDS_MAX];

// Fills `size` bytes with the file's contents, and with zeros beyond its end.
static void load(const char *path, void *to, size_t size)
{
    memset(to, 0, size);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return;
    if (fread(to, 1, size, file) == size && getc(file) != EOF)
        errx(1, "%s is too large", path);
    fclose(file);
}

// Writes `words` as a .gcda file, with the sums in place of the marks.
static void add_to_gcda(const struct gcda_head *head)
{
    load(head->path, earlier, head->bytes);
    for (size_t at = 0; at + 1 < head->bytes / sizeof *words; at++) {
        if (words[at + 1] != COUNTER_MARK || words[at] >= COUNTERS_MAX)
            continue;
        uint64_t sum;
        memcpy(&sum, &earlier[at], sizeof sum);
        sum += counts[words[at]];
        memcpy(&words[at++], &sum, sizeof sum);
    }
    FILE *out = fopen(head->path, "w");
    if (out == NULL || fwrite(words, head->bytes, 1, out) != 1 ||
        fclose(out) != 0)
        err(1, "%s", head->path);
}

static void add_program(const char *counts_path)
{
    char path[PATH_MAX];
    int stem = (int)(strlen(counts_path) - strlen("counts"));
    snprintf(path, sizeof path, "%.*slayout", stem, counts_path);
    FILE *layout = fopen(path, "r");
    if (layout == NULL)
        err(1, "%s", path);
    load(counts_path, counts, sizeof counts);
    struct gcda_head head;
    while (fread(&head, sizeof head, 1, layout) == 1) {
        if (head.bytes > sizeof words ||
            fread(words, head.bytes, 1, layout) != 1)
            errx(1, "%s is incomplete (was the disk full?)", path);
        add_to_gcda(&head);
    }
    fclose(layout);
}

int main(int argc, char **argv)
{
    for (int i = 1; i < argc; i++)
        add_program(argv[i]);
}
