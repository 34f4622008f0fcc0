// checker.h - records client operations for a lab's own consistency checker.
//
// For services that are not linearizable; linearizable ones use recorder.h. The
// lab defines an operation, as a struct that begins with a struct recorded, and
// decides which histories are legal. The recording adds the times, writes
// log/operations, and turns an anomaly into a failure whose page shows the
// cited operations and their messages.
//
//     struct recording *r = recording_new(c, &my_checker);
//     client_begin(c, "c1", &write, &request.base);
//     int index = recording_call(r, "c1", "k", "v1");
//     ... fill in operation `index` of recording_ops(r), wait for the reply ...
//     recording_return(r, index);
//     recording_judge(r);
//     recording_free(r);
//
// Only one recording may exist at a time. Not thread-safe.
#ifndef GRADING_CHECKER_H
#define GRADING_CHECKER_H

#include <stdint.h>
#include <stdio.h>

struct cluster;
struct recording;

enum {
    ANOMALY_BYTES = 200,
    ANOMALY_CITED_MAX = 14,
};

struct recorded {
    int64_t begun, ended; // see client_stamps
};

// Why a history is illegal.
struct anomaly {
    char sentence[ANOMALY_BYTES];
    const char *section, *rule;   // the violated rule; NULL: the test's claim
    int cited[ANOMALY_CITED_MAX]; // operation indices; the last one is at fault
    int count;
};

struct checker {
    size_t op_size;
    // If the history is illegal, fills in *why, which is zeroed.
    bool (*is_legal)(const void *ops, int count, struct anomaly *why);
    void (*print)(FILE *out, const void *ops, int index); // without a newline
};

// `checker` is borrowed until recording_free.
struct recording *recording_new(struct cluster *c,
                                const struct checker *checker);
void recording_free(struct recording *r);

// Call after client_begin. Adds a zeroed operation and returns its index.
// `value` is the value written, or NULL. The strings are copied.
int recording_call(struct recording *r, const char *client, const char *key,
                   const char *value);
// Call when the operation has ended and its result is filled in.
void recording_return(struct recording *r, int index);
// The array of all operations; valid until the next recording_call.
void *recording_ops(const struct recording *r);

// Fails the test if the history so far is illegal. That is a wrong answer.
void recording_judge(struct recording *r);
// The same for another rule, whose violation is not a wrong answer.
void recording_expect(struct recording *r,
                      bool (*holds)(const void *ops, int count,
                                    struct anomaly *why));

#endif
