// tools.h - runs the sample tests of victims.h, directly or via sim, and reads
// the output.
#ifndef GRADING_SEEDS_TESTS_TOOLS_H
#define GRADING_SEEDS_TESTS_TOOLS_H

#include <stdint.h>

#include "grading/harness/seeds/seeds.h"
#include "grading/harness/seeds/tests/victims.h"

enum {
    TEXT_MAX = 1 << 16,
};

// victim_begin prepares `s` to run a sample test; victim_end releases it.
void victim_begin(struct seeds *s, enum victim victim);
void victim_end(struct seeds *s);
enum verdict victim_run(struct seeds *s, uint64_t seed);

// Returns the first seed that fails. s->record then describes that run.
uint64_t find_failure(struct seeds *s, struct trial *t);

void read_text(const char *path, char text[TEXT_MAX]);
void assert_said(const char *text, const char *what);

// shell runs a shell command; deal, a program in build/debug/bin on the sample
// tests; sim, bin/sim. Each fills `text` and returns the exit status.
int shell(char text[TEXT_MAX], const char *command);
int deal(char text[TEXT_MAX], const char *program, const char *settings,
         const char *options);
int sim(char text[TEXT_MAX], const char *settings, const char *options);

// Builds TMPDIR/NAME.o and TMPDIR/sim/NAME.so as the Makefile would. The
// simulation loads the latter when a test starts TMPDIR/bin/NAME.
void compile_node(const char *name, const char *code);
void compile_node_with(const char *name, const char *code, const char *options);

char *variant_folder(void); // build/debug, owned

// The main() of a test program made of the sample tests in victims.h.
int victims_main(int argc, char **argv);

#endif
