// subjects.h - derives the focus of a check (check/focus.h) from requests and
// from the stamps of operations.
#ifndef GRADING_CLUSTER_SUBJECTS_H
#define GRADING_CLUSTER_SUBJECTS_H

#include <protobuf-c/protobuf-c.h>

#include "grading/harness/check/focus.h"

struct cluster;

// Adds the fields `key` and `instance` of a request, at any depth.
void subjects_add(struct focus *f, const ProtobufCMessage *request);

// Converts a stamp from client_stamps to a clock_now_ns time; an unknown stamp
// gives the current time. cluster_stamp_ms counts from the start of the test.
int64_t cluster_stamp_ns(const struct cluster *c, int64_t stamp);
int64_t cluster_stamp_ms(const struct cluster *c, int64_t stamp);
void cluster_stamp_keep(struct cluster *c, int64_t stamp, int64_t time_ns);

// When the client's last operation began, by clock_now_ns. Unlike
// client_stamps, this is not a call of the runtime.
int64_t client_begun_ns(struct cluster *c, const char *client);

#endif
