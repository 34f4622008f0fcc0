// unwind.c - the part of stack.h that is the same in both worlds.
#include <link.h>
#include <stdio.h>
#include <unwind.h>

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

struct walk {
    struct stack_note *note;
    uint32_t (*offset_of)(const void *address);
    size_t count;
};

static _Unwind_Reason_Code add_frame(struct _Unwind_Context *frame, void *walk)
{
    struct walk *w = walk;
    int interrupted = 0; // set if a signal interrupted this frame mid-function
    uintptr_t address = _Unwind_GetIPInfo(frame, &interrupted);
    uint32_t offset = w->offset_of((const void *)(address + !!interrupted));
    if (offset != 0)
        w->note->frames[w->count++] = offset;
    return w->count < STACK_FRAMES ? _URC_NO_REASON : _URC_END_OF_STACK;
}

// backtrace() would allocate memory, and the crash may be inside malloc.
void stack_unwind(struct stack_note *note,
                  uint32_t (*offset_of)(const void *address))
{
    _Unwind_Backtrace(add_frame, &(struct walk){note, offset_of, 0});
}

void stack_note_task(struct stack_note *note, const struct stack_task *task)
{
    if (task->method != NULL)
        snprintf(note->handles, sizeof note->handles, "%s", task->method);
    note->deadline_ms = task->deadline_ms;
}
