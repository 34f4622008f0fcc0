#include "common/runtime/hint.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/runtime/random.h"
#include "common/runtime/self.h"

// Returns a free entry, which now has `key`. NULL: the table has that key
// already, or is full.
static struct hint *claim(struct hint_table *table, uint64_t key)
{
    for (size_t i = 0; i < HINTS_MAX; i++) {
        uint64_t there = 0;
        if (atomic_compare_exchange_strong(&table->all[i].key, &there, key))
            return &table->all[i];
        if (there == key)
            break;
    }
    return NULL;
}

void hint_note(const char *format, ...)
{
    struct hint_table *table = self_get()->hints;
    if (table == NULL || table->calls >= HINT_CALLS_MAX)
        return;
    table->calls++;
    int saved = errno;
    struct stack_note note = {};
    stack_unwind(&note, stack_place);
    uint64_t kind = random_hash(format, strlen(format));
    uint64_t stack = random_hash(note.frames, sizeof note.frames);
    struct hint *hint = claim(table, random_mix(kind, stack) | 1); // never 0
    if (hint != NULL) {
        hint->kind = kind;
        memcpy(hint->frames, note.frames, sizeof hint->frames);
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(hint->text, sizeof hint->text, format, arguments);
        va_end(arguments);
    }
    errno = saved;
}
