// command.h - runs commands of `linear` on one file, in the test's process.
#ifndef GRADING_LINEAR_TESTS_COMMAND_H
#define GRADING_LINEAR_TESTS_COMMAND_H

enum {
    SAID_MAX = 8192,
};

extern char path[]; // the file's path

// Creates the file in TMPDIR, which the harness removes after the test.
void setup(const char *text);
void write_file(const char *text);

// Runs a command line, in which FILE stands for the file, and returns the exit
// status. `said` receives both standard output and standard error.
int run(char *words, char said[SAID_MAX]);
void expect(const char *call, int status, const char *says);
// Like expect, after writing `text` to the file.
void expect_of(const char *text, const char *call, int status,
               const char *says);

// Compiles examples/models/NAME.c into TMPDIR. Returns the path, owned.
char *compile_model(const char *name);

// The number of random histories to test: LINEAR_HISTORIES, or else `quick`.
unsigned long histories_wanted(unsigned long quick);

#endif
