// stack.c - in a simulation, a waiting thread's frame pointers give its stack.
#include "common/runtime/stack.h"

#include <stdio.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sim/sim.h"

enum {
    DEPTH_MAX = 64,
    FRAME_BYTES_MAX = 1 << 20,
    SPIN_POLLS = 3,
    NS_PER_MS = 1000000,
};

struct stack_task *stack_task(void)
{
    return &sim_thread()->task;
}

static uint32_t offset_in(const struct process *node, const void *address)
{
    const char *at = address;
    if (node->code.begin == NULL)
        return stack_program_offset(address);
    return at > node->code.begin && at < node->code.end
               ? (uint32_t)(at - node->code.begin)
               : 0;
}

static uint32_t own_offset(const void *address)
{
    return offset_in(sim_thread()->node, address);
}

size_t sim_stack_walk(const struct thread *t, const void *const *frame,
                      uint32_t *offsets, size_t max)
{
    const char *top = (const char *)t->coroutine.bottom + t->coroutine.size;
    size_t count = 0;
    for (int i = 0; frame != NULL && i < DEPTH_MAX && count < max; i++) {
        offsets[count] = offset_in(t->node, frame[1]);
        count += offsets[count] != 0;
        const char *next = frame[0];
        if (next <= (const char *)frame ||
            next - (const char *)frame > FRAME_BYTES_MAX ||
            (t->coroutine.stack != NULL && next + 2 * sizeof next > top))
            break;
        frame = frame[0];
    }
    return count;
}

uint32_t stack_place(const void *address)
{
    uint32_t offset = own_offset(address);
    if (offset == 0)
        sim_stack_walk(sim_thread(), __builtin_frame_address(0), &offset, 1);
    return offset;
}

char *stack_file(const char *program)
{
    char *path = sim_code_path(program);
    return path != NULL ? path : process_own_path();
}

static struct stack_note note_of(const struct thread *t)
{
    struct stack_note note = {.thread = t->id + 1};
    snprintf(note.name, sizeof note.name, "%s", t->name);
    stack_note_task(&note, &t->task);
    return note;
}

static const void *blamed; // see stack_blame_mutex
static bool is_abandoned;

void stack_blame_mutex(const void *place)
{
    blamed = place;
}

void sim_blame_abandoned_mutex(const void *place)
{
    blamed = place;
    is_abandoned = true;
}

void stack_work_ends(void)
{
}

void stack_note_own(int signal, const char *cause)
{
    const struct self *self = self_get();
    if (self->on_stack == NULL)
        return;
    struct stack_note note = note_of(sim_thread());
    note.signal = signal;
    note.locked_at = own_offset(blamed);
    note.holder = is_abandoned ? STACK_ABANDONED : 0;
    snprintf(note.cause, sizeof note.cause, "%s", cause);
    stack_unwind(&note, own_offset);
    self->on_stack(self->arg, &note);
}

void stack_listen(void)
{
}

// A thread that keeps calling the runtime, but never waits.
static void note_spinning(const struct thread *t)
{
    bool spins = t->polls >= SPIN_POLLS || t->is_slowed;
    if (!spins || t == sim_thread() || t->coroutine.stack == NULL)
        return;
    struct stack_note note = note_of(t);
    snprintf(note.waits_for, sizeof note.waits_for, STACK_SPINS);
    sim_stack_walk(t, (const void *)t->coroutine.stack->last_frame, note.frames,
                   STACK_FRAMES);
    t->node->self.on_stack(t->node->self.arg, &note);
}

size_t stack_ask(struct process *node)
{
    for (const struct thread *t = sim_threads(); t != NULL; t = t->next) {
        if (t->node != node || node->self.on_stack == NULL)
            continue;
        if (t->state == THREAD_READY)
            note_spinning(t);
        if (t->state != THREAD_WAITING)
            continue;
        struct stack_note note = note_of(t);
        note.since_ms = t->since_ns / NS_PER_MS;
        snprintf(note.waits_for, sizeof note.waits_for, "%s", t->what);
        sim_stack_walk(t, t->frame, note.frames, STACK_FRAMES);
        const void *locked_at = NULL;
        const struct thread *holder = sim_lock_holder(t, &locked_at);
        note.holder = holder != NULL ? holder->id + 1 : 0;
        note.locked_at =
            offset_in(node, holder != NULL ? locked_at : sim_held_place(t));
        node->self.on_stack(node->self.arg, &note);
    }
    return 0;
}
