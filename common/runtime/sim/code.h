// code.h - each node has a copy of the program of its own.
//
// A program bin/NAME has a twin sim/NAME.so, made of the same objects. A node
// gets a copy of that file, and so global variables that no other node has,
// and none from an earlier life. Where there is no such file the nodes run the
// node_main of the test program, and share its globals.
#ifndef COMMON_RUNTIME_SIM_CODE_H
#define COMMON_RUNTIME_SIM_CODE_H

#include <stddef.h>

struct sim_code {
    int (*main)(int argc, char **argv); // NULL: there is none
    const char *begin;                  // of the copy in memory
    const char *end;
};

// build/debug/bin/lab2 -> build/debug/sim/lab2.so; owned. NULL: no such file.
char *sim_code_path(const char *program);

// Whether that path is sim/lab2.plain.so from now on, where that file exists.
// It lacks the hooks of race.h, which would slow a search by a third.
void sim_code_prefer_plain(bool does);

// For a node that runs `program`, build/debug/bin/lab2. If `main` is NULL,
// sim_code_refusal may know why.
struct sim_code sim_code_load(const char *program);

// So many copies more of the program that was loaded last are at hand.
void sim_code_prepare(int number);
// The same for a program that no node has loaded yet.
void sim_code_prepare_for(const char *program, int number);

// Why a program must not be simulated, or why the loader has just rejected it.
// NULL: it may be, or it is not there. Owned.
char *sim_code_refusal(const char *program);

// The file that `where` is in, and its offset in it; NULL: in no copy.
const char *sim_code_find(const void *where, size_t *offset);

#endif
