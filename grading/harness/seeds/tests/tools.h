// tools.h - helpers for the tests of grading/harness/seeds.
//
// These tests test the harness, so they need tests to run it on. victims.h
// supplies them: a *victim* is a small sample test, usually with a planted bug.
// A test runs a victim either directly, with victim_begin and victim_run, or
// through a command such as bin/sim. For that, it passes its own program to the
// command with VICTIMS=1, which makes main() call victims_main instead.
//
// If a helper cannot do its job, it fails the calling test.
#ifndef GRADING_SEEDS_TESTS_TOOLS_H
#define GRADING_SEEDS_TESTS_TOOLS_H

#include <stdint.h>

#include "grading/harness/seeds/seeds.h"
#include "grading/harness/seeds/tests/victims.h"

// For a shell command that runs at the top of the tree.
#define COMPILER "$(grading/make/compiler)"

enum {
    TEXT_MAX = 1 << 16, // longer files and outputs are truncated
};

// --- Running a victim directly ---

// victim_begin prepares `s` for runs of the victim, and victim_end releases it.
// victim_run makes one simulated run in a child process.
void victim_begin(struct seeds *s, enum victim victim);
void victim_end(struct seeds *s);
enum verdict victim_run(struct seeds *s, uint64_t seed);

// Returns the first seed that fails. s->record and `trial`, which the caller
// releases, then describe that run.
uint64_t find_failure(struct seeds *s, struct trial *trial);

// --- Running commands ---

// Runs a shell command, which is formatted as by printf. Puts its standard
// output into `text`, and returns its exit status, or -1 after a signal.
int shellf(char text[TEXT_MAX], const char *format, ...)
    __attribute__((format(printf, 2, 3)));

// Runs `SETTINGS bin/TOOL OPTIONS` on the victims, and returns its exit status.
// `settings` assigns environment variables, as in "SEED=1 T=race". `text` gets
// standard output and standard error. sim() runs the tool bin/sim.
int run_tool(char text[TEXT_MAX], const char *tool, const char *settings,
             const char *options);
int sim(char text[TEXT_MAX], const char *settings, const char *options);

// The main() of a test program that consists of the victims.
int victims_main(int argc, char **argv);

// Compiles C code to TMPDIR/NAME.o, and links TMPDIR/sim/NAME.so as the
// Makefile would. The simulator loads that file when a test starts
// TMPDIR/bin/NAME. `options` go to the compiler.
void compile_node(const char *name, const char *code);
void compile_node_with(const char *name, const char *code, const char *options);

// --- Files and texts ---

// Return the absolute paths of this program and of its build directory, such as
// build/debug. The strings are static.
const char *own_program(void);
const char *build_folder(void);

void read_text(const char *path, char text[TEXT_MAX]);

// Fails the test unless `text` contains `part`.
void assert_said(const char *text, const char *part);

#endif
