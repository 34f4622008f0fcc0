// report_filter.h - keeps the messages of other jobs from the master's
// handlers.
//
// A worker of a killed job may resume, and call the next master at the same
// socket. Its report must not end that job's task with the same number. Given
// code; a student need not read it.
#ifndef LAB1_REPORT_FILTER_H
#define LAB1_REPORT_FILTER_H

#include <stdint.h>

#include "lab1-mapreduce/peer.pb-c.h"

struct report_filter {
    Mr__Master_Service service; // must be first: it is cast
    Mr__Master_Service *master;
    uint64_t job;
};

// Returns the service to serve in place of `master`. It borrows both structs.
ProtobufCService *report_filter_init(struct report_filter *f,
                                     Mr__Master_Service *master, uint64_t job);

#endif
