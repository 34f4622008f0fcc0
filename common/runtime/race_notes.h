// race_notes.h - given code reports its use of a lab's memory to the race
// check.
//
// Only a lab's files have the hooks of that check (sim/race.h). So a given
// function that reads the lab's data, such as rpc_call, declares it here. The
// functions exist only in a simulation; use them through RACE_NOTE.
#ifndef COMMON_RUNTIME_RACE_NOTES_H
#define COMMON_RUNTIME_RACE_NOTES_H

#include <stdarg.h>
#include <stddef.h>

struct ProtobufCMessage;

#define RACE_NOTE(function, ...)                                               \
    do {                                                                       \
        if (function != NULL)                                                  \
            function(__VA_ARGS__);                                             \
    } while (0)

// The calling thread reads a string; all fields of a valid message; or the
// strings among the arguments of a printf format.
__attribute__((weak)) void race_note_string(const char *text);
__attribute__((weak)) void race_note_message(const struct ProtobufCMessage *m);
__attribute__((weak)) void race_note_format(const char *format,
                                            va_list arguments);

// The calling node hosts clerks. A clerk has no lock, because its user makes
// one call at a time. So in this node, each reply happens before the requests
// that arrive later.
__attribute__((weak)) void race_note_clerks(void);

#endif
