// read.h - histories from files, in the formats that there are.
//
//   lines      ours: a JSON object a line, an operation or an event
//   porcupine  Porcupine's key/value logs (test_data/kv)
//   jepsen     the etcd logs of Jepsen that Porcupine ships (test_data/jepsen)
//   edn        histories of Jepsen and Knossos
//   elle       elle-cli's JSON: EDN's maps as an array of objects
//
// docs/reference/linear.md has their grammars.
#ifndef GRADING_LINEAR_READ_H
#define GRADING_LINEAR_READ_H

#include "grading/linear/history.h"

enum linear_format {
    LINEAR_ANY, // what the file looks like
    LINEAR_LINES,
    LINEAR_PORCUPINE,
    LINEAR_JEPSEN,
    LINEAR_EDN,
    LINEAR_ELLE,
};

enum linear_nil {
    LINEAR_NIL_FORMAT,  // as is usual in the format
    LINEAR_NIL_ABSENT,  // a read of nil says that there was no value
    LINEAR_NIL_UNKNOWN, // it says nothing
};

// The kinds of values that have been read: see read/spelling.h.
struct linear_spelling {
    unsigned strings;
    unsigned others;
    bool all_text; // Appends join them, so 1 and "1" are the same
};

// A call or a return in a file, or a line that has both.
struct linear_event {
    const unsigned char *at; // in the bytes that were read
    size_t op;
    int64_t mark; // the time or index that orders it; -1: none
    bool calls;
    bool returns;
};

struct linear_events {
    struct linear_event *at; // in the order of the file; owned
    size_t count;
    size_t room;
};

struct linear_reading {
    enum linear_format format;
    enum linear_nil nil;
    const struct linear_model *model; // of the operations; NULL: none, see
                                      // model.h
    bool independent;                 // EDN, elle: each value is [key value]
    bool lenient;     // lines that are not understood are skipped
    unsigned threads; // 0: as many as pay
    const char *init; // the value that keys begin with, as in the file
                      // ("nil": none; "unknown": see linear_find_begins); NULL:
                      // as is usual in the format
    bool whole_lines; // a last line that has no end is left out
    bool without_refusals; // in a log, too, a cas that failed did not run
    bool growing; // the bytes may stop in the middle of an event or a list
    struct linear_events *events; // out, unless NULL; needs `threads` 1
    size_t skipped;               // out: lines that were skipped
    size_t nils;     // out: reads of nil that say nothing, as is usual in the
                     // format
    size_t refusals; // out: failures of a cas that are assumed to have run
    bool unended;    // out: the last line has no end, and may be cut off
    struct linear_spelling keys;   // private
    struct linear_spelling values; // private
    struct linear_places *places;  // private
    enum linear_format is;         // out: the format that it was
};

// Fills *h, after its init. NULL, or what is wrong: owned, "FILE:LINE: what".
// `path` "-": standard input.
char *linear_read_file(const char *path, struct linear_reading *how,
                       struct linear_history *h);
// The same from an open file.
char *linear_read_fd(int fd, const char *name, struct linear_reading *how,
                     struct linear_history *h);
// The same from bytes, which must outlive the history; `name` stands for the
// file in what it says.
char *linear_read_bytes(const char *name, struct slice bytes,
                        struct linear_reading *how, struct linear_history *h);

// The same from a copy of the bytes, which the history keeps: so it has places.
char *linear_read_copy(const char *name, struct slice bytes,
                       struct linear_reading *how, struct linear_history *h);

// The same file as that of `from`, read in another way.
char *linear_read_again(const struct linear_history *from, const char *name,
                        struct linear_reading *how, struct linear_history *h);

// Finds out where in its file the events at these positions are, so that they
// are shown by their lines (or by their :index, if all have one). The history
// is from linear_read_file(), and `how` as it was. Nothing happens if the file
// itself has positions: our intervals.
void linear_read_places(struct linear_history *h, struct linear_reading how,
                        const int64_t *positions, size_t count);

// The bytes begin as those of gzip or UTF-16 do.
bool linear_is_encoded(struct slice bytes);

// A format by its name, or -1; and its name.
int linear_format_named(const char *name);
const char *linear_format_name(enum linear_format format);

#endif
