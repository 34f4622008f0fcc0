// program_kind.h - decides what kind of tests a test program has.
//
// Make must know the kind before it links a program, so the end of the
// program's name declares it (grading/make/tests.mk). This is the only place in
// C that interprets that name:
//
//     views_test               unit tests
//     program_test             tests that type the lab's commands
//     pb_cluster_test          cluster tests, whose nodes are processes
//     pb_cluster_test-sim      the same tests, in the simulation
//     throughput_plot-sim      a measurement, in the simulation
#ifndef GRADING_CHECK_PROGRAM_KIND_H
#define GRADING_CHECK_PROGRAM_KIND_H

enum program_tests {
    PROGRAM_UNIT,     // any name that does not end like those below
    PROGRAM_COMMANDS, // *program_test
    PROGRAM_CLUSTER,  // *cluster_test
    PROGRAM_PLOT,     // *_plot
};

struct program_kind {
    enum program_tests tests;
    bool is_simulated; // "-sim" follows: it is linked with the simulation
    bool is_of_lab;    // the program's directory is tests/lab*
};

// Returns the kind of the test program with this path. The result does not
// depend on where the build directory is, or on what it is named.
struct program_kind program_kind_of(const char *path);

#endif
