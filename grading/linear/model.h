// model.h - custom data types: `linear check --model ./counter.so FILE`.
//
// One function applies a call to a state, and returns whether the call's result
// was possible. This is all of examples/models/counter.c:
//
//     static bool step(void *state, const struct linear_call *call)
//     {
//         int64_t *count = state;
//         if (linear_is(call, "get") || linear_is(call, "read"))
//             return linear_returned(call, *count);
//         if (!linear_is(call, "add"))
//             linear_unknown_call(call);
//         *count += linear_number(call->argument);
//         return true;
//     }
//     const struct linear_model linear_model = {
//         LINEAR_MODEL_1, .size = 8, .step = step, .reads = "get read"};
//
//     cc -shared -fPIC -I. -o counter.so grading/.../counter.c
//
// In the format `lines`, "v" is the argument on a call's line and the result on
// a return's line; on a line with both, "new" is the result. In EDN the :value
// of :invoke is the argument, and that of :ok the result. The string "7" keeps
// its quotes if the history also has integers.
#ifndef GRADING_LINEAR_MODEL_H
#define GRADING_LINEAR_MODEL_H

#include <stdbool.h> // users compile models with any C compiler
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct linear_call {
    const char *name;     // as in the history: "add"
    const char *client;   // "" unless the model is `by_client`
    const char *argument; // "": none
    const char *result;   // NULL: none, nil or null
    bool refused; // the service refused the call; the state is unchanged
    bool unknown; // outcome unknown: only the effect on the state matters
};

enum {
    LINEAR_MODEL_1 = 1, // the version of this interface
};

struct linear_model {
    int version;
    size_t size; // bytes in a state. Equal states must have equal bytes
    void (*begin)(void *state); // sets the initial state; NULL: all zeros
    // Returns whether the call's result is possible in this state, and if so
    // updates the state. It must depend on nothing else: several threads call
    // it, in any order.
    bool (*step)(void *state, const struct linear_call *call);
    const char *reads; // space-separated names of read-only calls, or NULL;
                       // listing them speeds up the check
    bool by_client;    // `step` depends on which client calls
};

static inline bool linear_is(const struct linear_call *call, const char *name)
{
    return strcmp(call->name, name) == 0;
}

static inline int64_t linear_number(const char *text)
{
    return strtoll(text + (*text == '"'), NULL, 10);
}

// Whether the call returned `number`, or its result is unknown.
static inline bool linear_returned(const struct linear_call *call,
                                   int64_t number)
{
    char *end = NULL;
    return call->unknown ||
           (call->result != NULL &&
            strtold(call->result, &end) == (long double)number &&
            end != call->result && *end == '\0');
}

// Exits on a history that the model cannot judge, as when its state overflows.
static inline void linear_give_up(const char *why)
{
    fprintf(stderr, "linear: the model cannot judge this history: %s\n", why);
    exit(2);
}

// Exits on an unknown operation, where returning false would blame the service.
static inline void linear_unknown_call(const struct linear_call *call)
{
    char why[100];
    snprintf(why, sizeof why, "unknown operation '%.60s'", call->name);
    linear_give_up(why);
}

#endif
