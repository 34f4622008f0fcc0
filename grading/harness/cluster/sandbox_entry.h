// sandbox_entry.h - the command lines with which a test program runs a part of
// a node's sandbox instead of its tests.
//
// To start a sandboxed node, sandbox.c executes the test program twice in a new
// pid namespace. The first process is the *keeper*, which controls all others
// in the namespace. The second one becomes the node.
#ifndef GRADING_CLUSTER_SANDBOX_ENTRY_H
#define GRADING_CLUSTER_SANDBOX_ENTRY_H

#include <signal.h>

// TEST-PROGRAM --sandbox-node USER BOX NAMES FILES PROGRAM ARGUMENTS...
//
// Builds the sandbox and executes PROGRAM in it.
//     USER   the user ID to switch to, or 0 to keep the current one
//     BOX    the directory that becomes the node's working directory
//     NAMES  the nodes in this process, as in "c1,c2"
//     FILES  "files" if they may use the test's shared directory files/, or ""
#define SANDBOX_NODE "--sandbox-node"

// TEST-PROGRAM --sandbox-keeper GRACE-MS
//
// Runs the keeper. On SIGTERM, it waits up to GRACE-MS for the other processes
// to exit, and then exits itself. The kernel kills any that remain.
#define SANDBOX_KEEPER "--sandbox-keeper"

// These signals make the keeper stop and continue the other processes.
#define KEEPER_PAUSE SIGUSR1
#define KEEPER_RESUME SIGUSR2

// The keeper reports its state as its process name. It accepts signals once it
// has either name.
#define KEEPER_PAUSED "paused"
#define KEEPER_RESUMED "resumed"

enum {
    SANDBOX_ARGUMENTS = 6, // the index of PROGRAM in the node's command line

    // Exit statuses:
    KEEPER_FOUND_PROCESSES = 3, // some were still running after GRACE-MS
    SANDBOX_FAILED = 125, // it could not be built; the node's log says why
};

// Returns whether these arguments are one of the two command lines above. Then
// main must return the result of sandbox_main.
bool sandbox_is_invoked(int argc, char **argv);
int sandbox_main(int argc, char **argv);

// Runs the keeper for sandbox_main, and returns its exit status.
int sandbox_run_keeper(int grace_ms);

#endif
