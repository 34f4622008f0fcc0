// prepare.h - checks what a job needs before it begins.
#ifndef LAB1_PREPARE_H
#define LAB1_PREPARE_H

#include "lab1-mapreduce/commands/options.h"
#include "lab1-mapreduce/engine/input.h"
#include "lab1-mapreduce/engine/output.h"
#include "lab1-mapreduce/engine/split.h"
#include "lab1-mapreduce/master.h"

// Everything that the master borrows for one job.
struct prepared {
    struct master_spec spec;
    struct split split;
    struct output output;
    const struct options *options; // borrowed
    struct input_stamp *stamps;    // of the input files, when the job began
};

// Finds the application, splits the input and creates the output directory.
// Returns NULL and *out (end it with prepared_end), or an error text (owned).
char *prepare(const struct options *o, struct prepared *out);

// Keeps or removes the job's output. Returns NULL, or an error text (owned).
// If an input file has changed, the output is removed despite `keep`.
char *prepared_end(struct prepared *p, bool keep);

#endif
