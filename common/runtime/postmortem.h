// postmortem.h - crash handling: flushes the output that printf has buffered,
// records the stack, and names the cause if it can.
//
// For the libraries and the harness. Builds with a sanitizer install no signal
// handler, because the sanitizer prints its own reports.
#ifndef COMMON_RUNTIME_POSTMORTEM_H
#define COMMON_RUNTIME_POSTMORTEM_H

#include <stddef.h>

enum {
    POSTMORTEM_STACK = 8 << 20,   // minimum bytes in a thread's stack
    POSTMORTEM_GUARD = 128 << 10, // guard area; large frames probe every 64 KB
    POSTMORTEM_CAUSE_MAX = 256,   // bytes, with the final NUL
};

// What a released request or reply is overwritten with. With its NUL it fills
// a pointer, which is then invalid.
#define POSTMORTEM_FREED "[freed]"
#define POSTMORTEM_FREED_CAUSE                                                 \
    "a request or reply was used after it had been released; copy what you "   \
    "keep of a message"

// A crash that need not be a mistake of the code that was running.
enum postmortem_kind {
    POSTMORTEM_PLAIN,
    POSTMORTEM_SPINS,     // a simulated thread lets no other run
    POSTMORTEM_EXHAUSTED, // the system has refused memory, or a whole stack
};

struct postmortem_stack {
    const char *top; // it grows down from here; NULL: unknown
    size_t size;
};

// The running thread's stack. The simulator updates it at each context switch.
extern thread_local struct postmortem_stack postmortem_stack;

// The type of the message that this thread is packing; NULL: none. The code
// that filled in the message may have returned, so a crash names the type.
extern thread_local const char *postmortem_packing;

// Installs the crash handler, except for signals that the program already
// handles. Call it in the main thread; further calls do nothing.
void postmortem_watch(void);

// Makes stdout line-buffered, because a kill leaves no time to flush.
void postmortem_write_lines(void);

// Calls fn(arg) as the body of a new OS thread, whose stack has `size` bytes.
void postmortem_run_thread(void (*fn)(void *arg), void *arg, size_t size);

// The handler calls `more` last, before the signal ends the process.
void postmortem_also(void (*more)(int signal));

// The cause of a crash of this process, if known, is also written to `shared`.
void postmortem_note_to(char shared[POSTMORTEM_CAUSE_MAX]);

// Declares the kind of the crash that follows, which is written to `shared`.
void postmortem_declare_to(enum postmortem_kind *shared);
void postmortem_declare(enum postmortem_kind kind);

// Prints why the process is about to end, and copies that to `shared`, if set.
void postmortem_explain(const char *cause);
// Only notes it, for a caller that has printed more.
void postmortem_note(const char *cause);
// Notes a cause only with the stack. `shared` becomes the first line of the
// failure, by which saved traces recognize it, so its wording must not change.
void postmortem_detail(const char *cause);
// Notes the crash of the calling thread (stack.h), with that cause.
void postmortem_note_stack(int signal);

// A failed assertion with a message. For given code that cannot go on with the
// state that the student's code has left: name the fields and their values.
[[noreturn]] void postmortem_abort(const char *format, ...)
    __attribute__((format(printf, 1, 2)));

#endif
