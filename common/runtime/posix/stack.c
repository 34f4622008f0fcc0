// stack.c - with real processes, a signal makes each thread record its stack.
#include "common/runtime/stack.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/posix/mutex_private.h"
#include "common/runtime/process.h"
#include "common/runtime/self.h"

enum {
    ASK_SIGNAL = SIGURG, // a process without a handler ignores it
};

struct stack_task *stack_task(void)
{
    static _Thread_local struct stack_task task;
    return &task;
}

uint32_t stack_place(const void *address)
{
    return stack_program_offset(address);
}

char *stack_file(const char *program)
{
    return xstrdup(program);
}

void stack_note_own(int signal, const char *cause)
{
    const struct self *self = self_get();
    if (self->on_stack == NULL)
        return;
    struct stack_note note = {.signal = signal, .thread = gettid()};
    prctl(PR_GET_NAME, note.name);
    snprintf(note.cause, sizeof note.cause, "%s", cause);
    stack_note_task(&note, stack_task());
    stack_unwind(&note, stack_program_offset);
    const struct mutex_impl *m = mutex_impl_wanted(&note.since_ms);
    if (m != NULL) {
        snprintf(note.waits_for, sizeof note.waits_for, "a mutex");
        note.holder = atomic_load(&m->owner);
        note.locked_at = stack_program_offset(atomic_load(&m->place));
    }
    self->on_stack(self->arg, &note);
}

static void answer(int number)
{
    (void)number;
    int saved = errno;
    stack_note_own(0, "");
    errno = saved;
}

void stack_listen(void)
{
    struct sigaction ours = {.sa_handler = answer, .sa_flags = SA_RESTART};
    sigaction(ASK_SIGNAL, &ours, NULL);
}

size_t stack_ask(struct process *node)
{
    long id = (long)process_id(node);
    char *path = xasprintf("/proc/%ld/task", id);
    DIR *threads = opendir(path);
    free(path);
    if (threads == NULL)
        return 0;
    size_t asked = 0;
    for (struct dirent *e = readdir(threads); e != NULL; e = readdir(threads))
        asked += e->d_name[0] != '.' &&
                 syscall(SYS_tgkill, id, strtol(e->d_name, NULL, 10),
                         ASK_SIGNAL) == 0;
    closedir(threads);
    return asked;
}
