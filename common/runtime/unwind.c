// unwind.c - the part of stack.h that is the same in both worlds.

// A fortified longjmp aborts when it jumps to another stack.
#undef _FORTIFY_SOURCE

#include <link.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unwind.h>

#include "common/runtime/recent.h"
#include "common/runtime/stack.h"

// The linker defines these.
extern const char program_begin[] __asm__("__executable_start")
    __attribute__((weak));
extern const char program_end[] __asm__("etext") __attribute__((weak));

uint32_t stack_program_offset(const void *address)
{
    uintptr_t at = (uintptr_t)address;
    if (at <= (uintptr_t)program_begin || at >= (uintptr_t)program_end)
        return 0;
    const ElfW(Ehdr) *head = (const void *)program_begin;
    return (uint32_t)(head->e_type == ET_DYN ? at - (uintptr_t)head : at);
}

enum {
    // More than fit on a stack. An overwritten stack may lead in a circle.
    STEPS_MAX = 1 << 20,
};

struct walk {
    struct stack_note *note;
    uint32_t (*offset_of)(const void *address);
    size_t count;
    size_t steps;
    bool is_past_handler;
    sigjmp_buf end;
};

static thread_local struct walk *walking;

static bool has_frame(const struct walk *w, uint32_t offset)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->note->frames[i] == offset)
            return true;
    return false;
}

static _Unwind_Reason_Code add_frame(struct _Unwind_Context *frame, void *walk)
{
    struct walk *w = walk;
    int interrupted = 0; // set if a signal interrupted this frame mid-function
    uintptr_t address = _Unwind_GetIPInfo(frame, &interrupted);
    if (interrupted && !w->is_past_handler) {
        memset(w->note->frames, 0, sizeof w->note->frames);
        w->count = 0;
        w->is_past_handler = true;
    }
    uint32_t offset = w->offset_of((const void *)(address + !!interrupted));
    if (offset != 0 && !has_frame(w, offset))
        w->note->frames[w->count++] = offset;
    return w->count < STACK_FRAMES && ++w->steps < STEPS_MAX
               ? _URC_NO_REASON
               : _URC_END_OF_STACK;
}

static void add_recent_functions(struct walk *w)
{
    w->count++; // the 0 that ends the stack
    for (unsigned age = 0; age < RECENT_MAX && w->count < STACK_FRAMES; age++) {
        // Like a return address, the offset is one byte past the code it means.
        uintptr_t address = (uintptr_t)recent_function(age) + 1;
        uint32_t offset = w->offset_of((const void *)address);
        if (offset != 0 && !has_frame(w, offset))
            w->note->frames[w->count++] = offset;
    }
}

// backtrace() would allocate memory, and the crash may be inside malloc.
void stack_unwind(struct stack_note *note,
                  uint32_t (*offset_of)(const void *address))
{
    struct walk w = {.note = note, .offset_of = offset_of};
    sigset_t faults;
    sigset_t before;
    sigemptyset(&faults);
    sigaddset(&faults, SIGSEGV);
    sigaddset(&faults, SIGBUS);
    pthread_sigmask(SIG_UNBLOCK, &faults, &before);
    if (sigsetjmp(w.end, 0) == 0) {
        walking = &w;
        _Unwind_Backtrace(add_frame, &w);
    }
    walking = NULL;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (note->signal != 0)
        add_recent_functions(&w);
}

void stack_unwind_recover(void)
{
    if (walking != NULL)
        siglongjmp(walking->end, 1);
}

void stack_note_task(struct stack_note *note, const struct stack_task *task)
{
    if (task->method != NULL)
        snprintf(note->handles, sizeof note->handles, "%s", task->method);
    note->deadline_ms = task->deadline_ms;
}
