// terminal.h - runs a program in a pseudo-terminal, where a test can type.
//
// The runner behaves differently on a terminal than in a pipe, and gdb needs
// one. A test acts as a user would, on one terminal at a time:
//
//     terminal_start(argv);
//     terminal_await("(gdb) ");
//     terminal_type("quit\n");
//     terminal_expect_exit(0);
//
// The terminal turns each "\n" of the output into "\r\n". Any error fails the
// calling test, and so does any wait of more than 30 seconds.
#ifndef GRADING_RUNNER_TESTS_TERMINAL_H
#define GRADING_RUNNER_TESTS_TERMINAL_H

#define CTRL_C "\003" // for terminal_type

// These return paths for use in a command: in the test's TMPDIR, and in the
// build directory, such as build/debug. Do not free them. Each comes from
// unit_text (check/expect.h), and is valid until that has made 16 more texts.
const char *tmp_path(const char *name);
const char *build_path(const char *rest);

// Starts argv[0] as the first process of a new terminal, with TERM=dumb.
void terminal_start(const char *const *argv);

// Waits until the program prints `text`, after the text that was awaited last.
// Returns the output that follows `text` so far, which is valid until the next
// wait.
const char *terminal_await(const char *text);

// Sends `text` to the program as keyboard input.
void terminal_type(const char *text);

// Waits until the program has exited and no process has the terminal open.
// Returns the exit status.
int terminal_end(void);

// Waits for the program's end, and fails the test unless its exit status is
// `status`.
void terminal_expect_exit(int status);

// Returns all output that has been read since terminal_start. It is valid until
// the next wait or start.
const char *terminal_output(void);

#endif
