// main.c - linear: judges, explains, shrinks, converts and makes histories.
#include <signal.h>
#include <unistd.h>

#include "grading/linear/program/program.h"

// alloc.c has said that no memory is left. That is no verdict.
static void end_without_verdict([[maybe_unused]] int signal)
{
    _exit(EXIT_USAGE);
}

// Histories are mapped into memory, and a page beyond a file's end is a SIGBUS.
static void end_without_file(int signal)
{
    static const char text[] = "linear: the file was truncated, or became "
                               "unreadable, while it was read\n";
    ssize_t written = write(STDERR_FILENO, text, sizeof text - 1);
    (void)written;
    end_without_verdict(signal);
}

int main(int argc, char **argv)
{
    signal(SIGABRT, end_without_verdict);
    signal(SIGBUS, end_without_file);
    return linear_program(argc, argv);
}
