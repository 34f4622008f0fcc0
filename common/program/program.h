// program.h - the command line of a program: commands, options, help.
//
//     mr run --app wc --workers 4 --out DIR FILE...
//
// A program is a table of options, a table of commands with the options that
// each takes, and a struct for the arguments of a call. The whole command line
// is checked before the command runs; the first mistake ends the program with
// one sentence.
#ifndef COMMON_PROGRAM_PROGRAM_H
#define COMMON_PROGRAM_PROGRAM_H

#include <stddef.h>
#include <stdint.h>

struct node;

// Exit statuses, of all programs; 0: done.
enum {
    EXIT_FAILED = 1,   // the command failed, or a node is gone
    EXIT_USAGE = 2,    // bad usage, bad input
    EXIT_SIGNAL = 128, // + n: ended by signal n
};

// The arguments of a call. A program's own struct begins with this one and has
// a field for each option; strings are borrowed from argv, NULL if missing.
struct arguments {
    const char **files; // the arguments that are not options
    size_t file_count;
};

struct program_option {
    const char *name;  // "out", for --out DIR and --out=DIR
    const char *value; // the name of its value in the help; a "DIR" must not be
                       // empty
    const char *about;
    size_t offset; // of its field: a const char *, or, with `max`, a uint64_t
    uint64_t max;  // the largest value of a number, from 1 on; 0: a string
};

// A command: the options that it takes, those that it needs, and its operands.
struct program_command {
    const char *name;
    const char *about;   // a sentence
    const char *takes;   // " app arg ": names of options between blanks
    const char *needs;   // the same format
    const char *operand; // "FILE...", "DIR" (one), NULL (none)
    int (*run)(const struct arguments *arguments); // returns the exit status
};

struct program {
    const char *name;
    const char *about;                      // a sentence
    const struct program_option *options;   // the last one has no name
    const struct program_command *commands; // the last one has no name
    size_t size;                            // of the program's own struct
    const void *defaults;                   // such a struct, with the defaults
    void (*help)(const struct program_command *command); // prints more; or NULL
};

// Finds the command, reads its options, runs it. Returns the exit status.
int program_main(const struct program *p, int argc, char **argv);

// Returns the course's version, as "6.0 (commit 1a2b3c4d)". Never NULL.
const char *program_course_version(void);

// Waits for one of the signals of process_interrupted(). Returns EXIT_SIGNAL +
// its number. A program that has to clean up at its end calls
// process_interrupted() once before it creates anything.
int program_await_signal(void);

// Prints "NAME: WHY" to stderr and frees `why`. Returns `status`.
int program_complain(const struct program *p, int status, char *why);

// --- Programs that are nodes -----------------------------------------------

// Checks the value of --`option`, a list of node names with commas between.
// Returns a sentence, owned, if it has more than `max` names, an invalid name,
// a name twice, or not the name `me` (unless that is NULL); NULL if the list is
// valid.
char *program_nodes_wrong(const char *option, const char *list, size_t max,
                          const char *me);

// Joins a cluster (node_open, as the whole process). 0 and *out, which the
// caller passes to node_close; or EXIT_USAGE, after an error message.
int program_join(const struct program *p, const char *folder, const char *name,
                 struct node **out);

// Runs a server between its start and its stop; `err` is the result of the
// start. If that is ERR_OK, waits for a signal (see program_await_signal) and
// cancels the node; otherwise prints an error message. Returns the exit status:
// EXIT_FAILED if the server has cancelled its node, because it cannot go on.
int program_serve(const struct program *p, struct node *n, int err);

#endif
