// stack.c - with real processes, a signal makes each thread record its stack.
#include "common/runtime/stack.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/posix/mutex_private.h"
#include "common/runtime/process.h"
#include "common/runtime/self.h"
#include "common/runtime/unlocked.h"

enum {
    ASK_SIGNAL = SIGURG, // a process without a handler ignores it
    SPIN_MS = 200,       // of processor time without a wait
    SPIN_WATCH_MS = 1000,
    LOOK_MS = 2,
    NS_PER_MS = 1000000,
};

static atomic_bool is_listening;
static thread_local const void *blamed; // see stack_blame_mutex

// The first mutex that a handler or thread left locked. The failure comes
// later, when the node's trace may have dropped the note, so it is sent again.
static struct stack_note abandoned;
static atomic_bool is_abandoned_due;

struct stack_task *stack_task(void)
{
    static thread_local struct stack_task task;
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

void stack_blame_mutex(const void *place)
{
    blamed = place;
}

static struct stack_note own_note(void)
{
    struct stack_note note = {.thread = gettid()};
    prctl(PR_GET_NAME, note.name);
    stack_note_task(&note, stack_task());
    return note;
}

// The node goes on: if no thread needs that mutex again, it may pass its test.
void stack_work_ends(void)
{
    static atomic_flag is_noted = ATOMIC_FLAG_INIT;
    const struct mutex_impl *m = mutex_impl_held(NULL);
    if (m == NULL || atomic_flag_test_and_set(&is_noted))
        return;
    abandoned = own_note();
    abandoned.holder = STACK_ABANDONED;
    abandoned.locked_at = stack_program_offset(atomic_load(&m->place));
    bool handles = abandoned.handles[0] != '\0';
    snprintf(abandoned.cause, sizeof abandoned.cause,
             "a mutex is still locked at the end of the %s %s",
             handles ? "handler of" : "thread",
             handles ? abandoned.handles : abandoned.name);
    dprintf(2, "%s\n", abandoned.cause);
    atomic_store(&is_abandoned_due, true);
    const struct self *self = self_get();
    if (self->on_stack != NULL)
        self->on_stack(self->arg, &abandoned);
}

static void note_own(int signal, const char *cause, const char *waits_for)
{
    const struct self *self = self_get();
    if (self->on_stack == NULL)
        return;
    if (atomic_exchange(&is_abandoned_due, false))
        self->on_stack(self->arg, &abandoned);
    struct stack_note note = own_note();
    note.signal = signal;
    note.locked_at = stack_program_offset(blamed);
    snprintf(note.cause, sizeof note.cause, "%s", cause);
    stack_unwind(&note, stack_program_offset);
    const struct mutex_impl *m = mutex_impl_wanted(&note.since_ms);
    if (m != NULL) {
        waits_for = STACK_WAITS_MUTEX;
        note.holder = atomic_load(&m->owner);
        note.locked_at = stack_program_offset(atomic_load(&m->place));
    }
    snprintf(note.waits_for, sizeof note.waits_for, "%s", waits_for);
    self->on_stack(self->arg, &note);
}

void stack_note_own(int signal, const char *cause)
{
    note_own(signal, cause, "");
}

static void answer([[maybe_unused]] int number, siginfo_t *info, void *)
{
    int saved = errno;
    bool spins = info->si_code == SI_QUEUE && info->si_value.sival_int != 0;
    note_own(0, "", spins ? STACK_SPINS : "");
    errno = saved;
}

void stack_listen(void)
{
    struct sigaction ours = {.sa_sigaction = answer,
                             .sa_flags = SA_RESTART | SA_SIGINFO};
    sigaction(ASK_SIGNAL, &ours, NULL);
    atomic_store(&is_listening, true);
}

bool stack_is_listening(void)
{
    return atomic_load(&is_listening);
}

// --- In the harness ---------------------------------------------------------

struct activity {
    bool runs;       // or waits only for a processor
    long long waits; // how often it has blocked
    long long run_ms;
};

// Returns the text after `key` in a file of /proc/ID/task/THREAD/, or "". It is
// valid until `text` changes.
static const char *read_task(long id, long thread, const char *name,
                             const char *key, char text[BUFSIZ])
{
    char *path = xasprintf("/proc/%ld/task/%ld/%s", id, thread, name);
    FILE *file = fopen(path, "re");
    free(path);
    if (file == NULL)
        return "";
    text[fread(text, 1, BUFSIZ - 1, file)] = '\0';
    fclose(file);
    const char *at = strstr(text, key);
    return at != NULL ? at + strlen(key) : "";
}

static struct activity activity_of(long id, long thread)
{
    char text[BUFSIZ];
    struct activity a;
    a.runs = read_task(id, thread, "status", "\nState:\t", text)[0] == 'R';
    a.waits = strtoll(
        read_task(id, thread, "status", "\nvoluntary_ctxt_switches:", text),
        NULL, 10);
    a.run_ms = strtoll(read_task(id, thread, "schedstat", "", text), NULL, 10) /
               NS_PER_MS;
    return a;
}

// Watches a running thread until it waits, or has computed for SPIN_MS.
static bool keeps_computing(long id, long thread, int64_t deadline_ms)
{
    struct activity first = activity_of(id, thread);
    struct activity now = first;
    while (now.runs && now.waits == first.waits &&
           clock_now_ms() < deadline_ms) {
        if (now.run_ms - first.run_ms >= SPIN_MS)
            return true;
        clock_sleep_ms(LOOK_MS);
        now = activity_of(id, thread);
    }
    return false;
}

static bool ask_thread(long id, long thread, bool spins)
{
    siginfo_t info = {.si_signo = ASK_SIGNAL, .si_code = SI_QUEUE};
    info.si_value.sival_int = spins;
    return syscall(SYS_rt_tgsigqueueinfo, id, thread, ASK_SIGNAL, &info) == 0;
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
    int64_t deadline_ms = clock_now_ms() + SPIN_WATCH_MS;
    for (struct dirent *e = readdir(threads); e != NULL; e = readdir(threads)) {
        if (e->d_name[0] == '.')
            continue;
        long thread = strtol(e->d_name, NULL, 10);
        bool spins = keeps_computing(id, thread, deadline_ms);
        if (spins)
            deadline_ms = 0; // one such thread is enough
        asked += ask_thread(id, thread, spins);
    }
    closedir(threads);
    return asked;
}
