// process.h - other nodes as processes: start, kill, pause, wait.
//
// A child dies with the *thread* that spawned it (PR_SET_PDEATHSIG), so spawn
// from one that lives as long as the children, such as main's. It is the
// leader of a process group of its own, and kill, stop and continue reach the
// whole group; what is left of the group dies when its leader is waited for.
// Its stdin is /dev/null, stdout and stderr are as said here, and it inherits
// no other descriptor, an empty signal mask and default signal actions.
//
// Any thread; different threads may use one process at the same time, except
// that only one frees it. The first spawn resets SIGCHLD to its default: some
// parents leave it ignored, and then the exit status of children would be lost.
//
// In a simulation a process is a node that runs node_main(argc, argv).
#ifndef COMMON_RUNTIME_PROCESS_H
#define COMMON_RUNTIME_PROCESS_H

#include <stdatomic.h>
#include <stdint.h>

struct process;

struct process_spec {
    const char *const *argv; // argv[0] is the program's path; NULL at the end
    const char *const *env;  // "NAME=value" on top of ours, NULL at the end;
                             // NULL: nothing on top
    const char *output;      // stdout and stderr are appended to this file;
                             // NULL: ours
    const char *folder;      // working directory, from which a relative argv[0]
                             // is looked up; NULL: ours
    bool foreground;         // it keeps our stdin and process group, so that
                             // it can use our terminal: a debugger
    bool survives;           // it does not die with us
};

struct process_end {
    bool exited; // true: by exit, `code` is its status; false: by `signal`
    int code;
    int signal;
};

// ERR_OK and *out, which process_free must get. All of `spec` is borrowed for
// the call. A program that cannot be executed: ERR_NOT_FOUND or ERR_DENIED,
// and there is no child.
int process_spawn(const struct process_spec *spec, struct process **out);

void process_kill(struct process *p);      // SIGKILL; harmless after its end
void process_terminate(struct process *p); // SIGTERM: asks it to end in order
void process_stop(struct process *p);      // SIGSTOP, returns when it stands
void process_continue(struct process *p);  // SIGCONT

// Waits for the end. ERR_OK and *end (which may be NULL), in every call;
// ERR_TIMEOUT at the deadline. An end before the deadline is returned after the
// deadline as well.
int process_wait(struct process *p, int64_t deadline_ms,
                 struct process_end *end);

// Whether none of its code runs any more. process_wait may return much later:
// the system cleans up first, and where many processes of one program begin and
// end at the same time they wait for each other there. That has taken over 20
// s.
bool process_is_leaving(struct process *p);

int64_t process_id(const struct process *p); // the pid

// Bytes of anonymous memory (RssAnon, and what of it is swapped out; in a
// simulation what the node has allocated, if that is less). -1 if the number
// would be meaningless: the process has ended, or runs with a sanitizer or
// under valgrind.
int64_t process_memory(const struct process *p);

// Kills it if it still runs, reaps it, frees `p`. NULL is fine.
void process_free(struct process *p);

// From now on this process keeps some MiB of the memory that it frees, for its
// next allocations. Call it before the first thread starts. On some machines a
// new page costs a hundred times as much as copying one: there a call with 1 MB
// takes 21 ms without this, and 0.8 ms with it.
void process_keep_memory(void);
// Returns the heap's free pages to the system, also those between its blocks.
void process_trim_memory(void);

// Opens those of standard input, output and error that are closed, so that
// reads find nothing and writes fail. Otherwise the next socket would get the
// number, and with it what the program prints. Call it before anything else is
// opened.
void process_fill_standard_files(void);

// Lets any process of this user attach a debugger to this one. Where the system
// restricts ptrace to descendants (Yama's scope 1, the default on Ubuntu),
// `gdb -p` would be refused otherwise.
void process_allow_debuggers(void);

// The path of the program that runs now, for spawning it again. Owned.
char *process_own_path(void);

// Ends this node at once with an exit status; nothing is flushed but stderr.
[[noreturn]] void process_leave(int status);

// Ends this node at once, as SIGKILL would: nothing is flushed, no peer
// notified.
[[noreturn]] void process_die(void);

// From the first call on, SIGINT, SIGTERM, SIGHUP (the terminal is closed) and
// SIGPIPE (the reader of our output is gone) no longer end this node; instead
// this returns the signal's number, or 0 if none came. SIGHUP and SIGPIPE stay
// ignored if they were, as under nohup.
int process_interrupted(void);

// The first of these signals is also stored in *shared, where a harness can
// read it at once. NULL ends that. In a simulation nothing is stored.
void process_share_interrupt(atomic_int *shared);

#endif
