// kept.h - what is kept of a test that has failed: BASE/SUITE/NAME/.
//
// Its folder with the regular files in it - logs, disks, counters, traces -
// and `failure`, the block that was printed, whose first line is the test's
// "suite: name". A failure of the same test in a later run takes its place.
#ifndef COMMON_CHECK_KEPT_H
#define COMMON_CHECK_KEPT_H

#include <stdio.h>
#include <sys/types.h>

// Copies `folder` to its place below `base` and returns that, owned; NULL if
// it cannot be written. Files that would make it more than 64 MB are left out
// (holes in them do not count); neither links nor sockets nor devices are
// followed or copied. Other processes that keep a failure of this suite wait
// until kept_release, for 10 seconds at most: so what is said of the files fits
// them.
char *kept_copy(const char *base, const char *suite, const char *name,
                const char *folder);
void kept_release(void);

// That place, whether or not it exists; owned.
char *kept_place(const char *base, const char *suite, const char *name);

// Call it before kept_copy. False: another repetition has been kept, and stays.
// The first failure is kept, until the first wrong answer takes its place.
// `run` is a temporary directory that the repetitions share, or NULL.
bool kept_claim(const char *base, const char *suite, const char *name,
                const char *run, bool is_wrong_answer);

// The name under which to keep an ordinary run of this test; owned. It differs
// from `name` if a search or a hunt has saved a run.trace there: that run took
// long to find, so it stays.
char *kept_name_of_test(const char *base, const char *suite, const char *name);

// The latest failure below `base` with `text` in its "suite: name": the path
// of its folder, owned; NULL if there is none. Calls `accepts` for all, and
// skips those for which it returns false.
char *kept_find(const char *base, const char *text,
                bool (*accepts)(void *arg, const char *folder,
                                const char *title),
                void *arg);

// Draws page.html in a folder that has been kept, with what happened to the
// nodes, if the program `trace` was built beside the test program `program`.
// The file `failure` must be there: the page shows it. `passes` is the folder
// of a run that passes, to be shown beside; NULL: there is none. `quotes`: as
// in source.h.
void kept_draw(const char *program, const char *folder, const char *passes,
               bool quotes);

// Opens the file `name` in a run's directory, as fopen does.
FILE *kept_open(const char *directory, const char *name, const char *mode);

// Writes page.html of the folder to `fd`, if there is one.
void kept_send_page(const char *folder, int fd);

enum {
    KEPT_TITLE_MAX = 512, // bytes of "suite: name"
};

// Copies a file to a new one, and keeps its holes. Returns the bytes written,
// or -1 if the disk is full.
off_t kept_copy_file(const char *from, const char *to);

#endif
