// output.h - the output folder: what stands where.
//
//     OUT/part-00000 ...           the output, one file for each reduce task
//     OUT/_SUCCESS-...             the seal of a finished job (seal.h)
//     OUT/_temporary/JOB/...       map outputs and drafts, until the job ends
//
// JOB is random and new for each job: a worker that resumes long after the end
// of its job does not find its directory any more, and can do no harm.
#ifndef LAB1_OUTPUT_H
#define LAB1_OUTPUT_H

#include <stdint.h>

enum { OUTPUT_PARTS_MAX = 1000 };

struct output {
    char *path;      // OUT, absolute
    char *temporary; // OUT/_temporary/JOB
    uint64_t job;    // JOB
    bool made;       // OUT was not there before
    // See output_drop_on_signal.
    struct ticker *signal_watch;
    uint32_t reduces;
};

// Makes the folders. NULL and *out, which must get output_keep or output_drop;
// or why not (owned): OUT is there and not empty, say. Of two jobs that start
// together, the one that creates OUT/_temporary owns OUT.
char *output_make(const char *path, struct output *out);

// The job is done: seals its `reduces` parts, and removes the temporary files.
// NULL, or why not.
char *output_keep(struct output *out, uint32_t reduces);

// Whether OUT has the temporary files of a job that runs, or that was killed.
bool output_is_unfinished(const char *out);

// The job has failed: removes all that it wrote, up to `reduces` parts.
void output_drop(struct output *out, uint32_t reduces);

// For a command that runs the application itself, and so may never get to look
// for signals. Until output_keep or output_drop, a signal (process_interrupted)
// removes all that the job wrote, and ends the process. *out must not move.
void output_drop_on_signal(struct output *out, uint32_t reduces);

// Paths, owned.
char *output_part(const char *out, uint32_t reduce);
char *output_map(const char *temporary, uint32_t map);

// The error message for a part that cannot be read. Owned.
char *output_cannot_read(const char *out, uint32_t reduce, int err);

// A path for a draft that no other attempt of any worker uses: `label` tells
// attempts apart.
char *output_draft(const char *temporary, const char *what, uint32_t task,
                   const char *label);

// Writes the lines of all parts in OUT to stdout, in the order of their keys.
// NULL, or why not (owned). It writes nothing unless seal_check accepts OUT.
// Without a seal, it writes all lines and still returns an error message.
char *output_merge(const char *out);

#endif
