// journal_fuzz.c - libFuzzer target: parses arbitrary bytes as a journal.
//
// Truncating the input where parsing ended must yield the same records.
//
// `build/fuzz/journal --write-corpus DIRECTORY` writes the seed corpus, which
// is kept in corpus/journal.
#include <assert.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/disk.h"
#include "common/runtime/err.h"
#include "common/runtime/journal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerInitialize(int *argc, char ***argv);

struct sum {
    size_t records;
    size_t bytes;
};

static int add_up(void *arg, struct slice record)
{
    struct sum *sum = arg;
    sum->records++;
    for (size_t i = 0; i < record.size; i++)
        sum->bytes += record.data[i];
    return ERR_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sum all = {0, 0};
    struct sum again = {0, 0};
    size_t end;
    size_t same_end;
    int err = journal_read(slice_of(data, size), add_up, &all, &end);
    assert(end <= size);
    if (err == ERR_OK) {
        err = journal_read(slice_of(data, end), add_up, &again, &same_end);
        assert(err == ERR_OK && same_end == end);
        assert(all.records == again.records && all.bytes == again.bytes);
    }
    return 0;
}

static void write_seed(struct disk *d, const char *name, size_t flushes,
                       size_t records)
{
    struct journal *j;
    int err = journal_open(d, name, add_up, &(struct sum){0, 0}, &j);
    for (size_t i = 0; i < flushes && err == ERR_OK; i++) {
        for (size_t k = 0; k < records; k++)
            memset(journal_add(j, 7 * k), 'a' + (int)k, 7 * k);
        err = journal_flush(j);
    }
    if (err != ERR_OK) {
        fprintf(stderr, "%s: %s\n", name, err_text(err));
        exit(1);
    }
    journal_close(j);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    struct disk *d;
    if (*argc != 3 || strcmp((*argv)[1], "--write-corpus") != 0)
        return 0;
    if (disk_open((*argv)[2], &d) != ERR_OK) {
        perror((*argv)[2]);
        exit(1);
    }
    write_seed(d, "empty", 0, 0);
    write_seed(d, "one-flush", 1, 3);
    write_seed(d, "three-flushes", 3, 2);
    disk_close(d);
    exit(0);
}
