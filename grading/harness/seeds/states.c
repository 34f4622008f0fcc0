// states.c - adds the nodes' states to a saved run, by running its seed again.
//
// The HTML page of a simulated run shows each node's state over time. Reading a
// state calls the node's Status handler, which may run the student's code and
// must not influence the verdict. So there are two runs with the same seed:
//
//   1. The *real run* decides the verdict, and reads no states.
//   2. The *state run* records the states (states_record.c) in log/.states.
//
// Each run has a hash of all its messages and calls of the runtime. If the two
// hashes differ, the states describe some other run, and are deleted.
//
// Usually the state run follows a failed real run. For `make show` and `make
// steer`, where a user waits for each page, the two run in parallel.
#include "grading/harness/seeds/states.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/folder.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/seeds/rerun.h"

enum {
    QUICK_FAILURE_S = 10, // a slower failure is not worth a state run
};

// The state run, if states_start_early has started it in parallel.
static struct {
    char *path;  // the file with its states; NULL if there is no such run
    int pipe[2]; // delivers its hash when it has ended
} parallel_run;

// Runs the seed again, and returns that run's hash. Writes the states to
// `path`, unless that is NULL. `s` has the test's settings, and is a copy.
static uint64_t run_for_states(struct seeds s, uint64_t seed, const char *path)
{
    s.states = path;
    s.nodes = NULL; // the real run saves the nodes' output
    return rerun_seed(s, seed, NULL).hash;
}

// Starts the state run, and returns so that the caller can make the real run.
//
// A run kills all other children of its process when it ends. So the two runs
// must be in sibling processes, and this function forks twice:
//
//     the original process   waits, and exits as its second child does
//     its first child        makes the state run, and sends its hash
//     its second child       returns to the caller
void states_start_early(const struct seeds *s, uint64_t seed, const char *base)
{
    if (pipe2(parallel_run.pipe, O_CLOEXEC) != 0)
        return;
    folder_make(base); // it may already exist
    parallel_run.path = xasprintf("%s/.states-%d", base, (int)getpid());
    fflush(NULL);
    if (fork() == 0) {
        uint64_t hash = run_for_states(*s, seed, parallel_run.path);
        _exit(write(parallel_run.pipe[1], &hash, sizeof hash) < 0);
    }
    close(parallel_run.pipe[1]);

    pid_t real_run = fork();
    if (real_run == 0)
        return;
    int status = 0;
    bool exited = real_run > 0 && waitpid(real_run, &status, 0) == real_run &&
                  WIFEXITED(status);
    wait(NULL); // for the state run
    remove(parallel_run.path);
    _exit(exited ? WEXITSTATUS(status) : 1);
}

// Waits for the parallel state run, gets its hash, and moves its states to
// `path`. Returns false if there is no such run, or it has left no result.
static bool collect_parallel_run(const char *path, uint64_t *hash)
{
    return parallel_run.path != NULL &&
           read(parallel_run.pipe[0], hash, sizeof *hash) > 0 &&
           rename(parallel_run.path, path) == 0;
}

// Adds the states to the saved run in `folder`, and makes the state run first
// if necessary. Deletes them again unless that run's hash is `real_hash`.
// Returns false, after a message, if they could not be written.
static bool add_if_same_run(const struct seeds *s, uint64_t seed,
                            const char *folder, uint64_t real_hash)
{
    char *path = xasprintf("%s/log/.states", folder);
    uint64_t state_hash = 0;
    if (!collect_parallel_run(path, &state_hash))
        state_hash = run_for_states(*s, seed, path);
    bool is_written = access(path, F_OK) == 0;
    if (!is_written)
        fprintf(stderr,
                "cannot write the nodes' states to %s (permission denied, or "
                "disk full?)\n",
                path);
    else if (state_hash != real_hash && remove(path) == 0)
        fputs("the page has no states: a Status handler crashes or changes its "
              "node, or the run does not repeat\n",
              stderr);
    free(path);
    return is_written;
}

bool states_are_wanted(const struct trial *trial)
{
    return setting("SIM_STATES") != NULL && trial->verdict == VERDICT_FAIL &&
           trial->seconds < QUICK_FAILURE_S;
}

// For callers that have just made the real run with `s`, which has its record.
bool states_add(const struct seeds *s, uint64_t seed, const char *folder)
{
    return add_if_same_run(s, seed, folder, s->record->hash);
}

// For check/unit.c, after it has made the real run of an ordinary test.
void states_add_to_test(const struct graded_test *test,
                        const struct trial *trial, uint64_t seed,
                        const char *folder)
{
    char *counters = xasprintf("%s/cnt", folder); // only a cluster creates it
    bool has_cluster = test->run != NULL && access(counters, F_OK) == 0;
    free(counters);
    bool is_search = test->faults != 0; // search_entry.c adds its own states
    if (!has_cluster || is_search || !states_are_wanted(trial))
        return;
    // The real run's hash may not have been recorded. So a third run, without
    // states, supplies the hash to compare with.
    struct seeds s = rerun_settings(test, folder);
    add_if_same_run(&s, seed, folder, run_for_states(s, seed, NULL));
    free(s.tmp);
}
