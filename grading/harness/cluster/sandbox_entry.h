// sandbox_entry.h - the arguments that make a test program set up a node's
// sandbox instead of running tests.
#ifndef GRADING_CLUSTER_SANDBOX_ENTRY_H
#define GRADING_CLUSTER_SANDBOX_ENTRY_H

#include <signal.h>
#include <stdbool.h>

// TEST-PROGRAM --sandbox-node USER BOX NAMES FILES PROGRAM ARGUMENTS...
//     Builds the sandbox and executes PROGRAM in it. USER: the uid to switch
//     to, or 0 to keep it; BOX: a path for the working directory; NAMES: the
//     nodes in this process, as in "c1,c2"; FILES: "files" if they use the
//     test's shared directory of that name, or "".
// TEST-PROGRAM --sandbox-keeper GRACE-MS
//     On SIGTERM, waits for the other processes in its pid namespace to exit.
//     After GRACE-MS it exits with INSIDE_LEFT, and the kernel kills them. On
//     INSIDE_PAUSE it stops them and renames itself INSIDE_PAUSED;
//     INSIDE_RESUME does the opposite. It accepts signals once it has either
//     name.
#define INSIDE_NODE "--sandbox-node"
#define INSIDE_KEEPER "--sandbox-keeper"
#define INSIDE_PAUSE SIGUSR1
#define INSIDE_RESUME SIGUSR2
#define INSIDE_PAUSED "paused"
#define INSIDE_RESUMED "resumed"

enum {
    INSIDE_ARGUMENTS = 6, // before PROGRAM
    INSIDE_LEFT = 3,
    INSIDE_FAILED = 125, // the sandbox cannot be built: the node's log says why
};

bool inside_is_meant(int argc, char **argv);
int inside_main(int argc, char **argv);

#endif
