// stacks.c - after a failure, has the nodes record where their threads are.
#include <stdlib.h>
#include <string.h>

#include "common/rpc/trace.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/world.h"
#include "grading/harness/check/source.h"
#include "grading/harness/cluster/cluster_private.h"

enum {
    ANSWER_TICKS = 100, // a thread may have ended, or block the signal
    LOOK_MS = 2,
    INDENT = 2,
};

// The notes since event `from`; returns how many. Prints each different stack
// to `out`, unless that is NULL.
static size_t read_notes(const struct trace_ring *ring, uint64_t from,
                         const char *program, FILE *out)
{
    size_t count = 0;
    struct trace_event e;
    struct stack_note last = {};
    for (uint64_t i = from; i < trace_ring_next(ring); i++) {
        if (trace_ring_get(ring, i, &e) != ERR_OK || e.head.kind != TRACE_STACK)
            continue;
        count++;
        struct stack_note note;
        memcpy(&note, e.bytes, sizeof note);
        if (out == NULL ||
            memcmp(note.frames, last.frames, sizeof last.frames) == 0)
            continue;
        last = note;
        struct source_stack stack;
        source_find(&stack, program, &note);
        if (stack.first < stack.count)
            fprintf(out, "its thread '%.15s' is at\n", note.name);
        source_print(out, INDENT, &stack, false);
    }
    return count;
}

static void ask(struct cluster *c, const struct member *home, FILE *out)
{
    char *path = cluster_path(c, "cnt/%s", home->name);
    char *program = stack_file(home->argv[0]);
    struct count_page *page = NULL;
    bool reads = (out != NULL || !world_is_simulated()) &&
                 count_page_view(path, true, &page) == ERR_OK;
    uint64_t from = reads ? trace_ring_next(count_trace(page)) : 0;
    size_t due = stack_ask(home->process);
    int64_t until_ms = clock_now_ms() + ANSWER_TICKS * cluster_tick_ms();
    while (reads) { // ends: at until_ms
        count_page_close(page);
        page = NULL;
        if (count_page_view(path, true, &page) != ERR_OK)
            break;
        reads = read_notes(count_trace(page), from, program, NULL) < due &&
                clock_now_ms() < until_ms && !process_is_leaving(home->process);
        if (reads)
            clock_sleep_ms(LOOK_MS);
        else
            read_notes(count_trace(page), from, program, out);
    }
    count_page_close(page);
    free(program);
    free(path);
}

void cluster_note_stack(struct cluster *c, const struct member *home)
{
    ask(c, home, NULL);
}

void cluster_note_stacks(struct cluster *c)
{
    for (int i = 0; i < c->count; i++) {
        const struct member *m = &c->members[i];
        if (m->home == i && m->state == MEMBER_RUNS && m->ready && !m->paused)
            ask(c, m, NULL);
    }
}

char *cluster_stacks(struct cluster *c, const struct member *home)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    fputc('\n', out);
    ask(c, home, out);
    fclose(out);
    text[size - 1] = '\0';
    return text;
}
