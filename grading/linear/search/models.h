// models.h - numbers a custom model's states and caches its transitions;
// private to the search.
#ifndef GRADING_LINEAR_SEARCH_MODELS_H
#define GRADING_LINEAR_SEARCH_MODELS_H

#include "grading/linear/key.h"
#include "grading/linear/model.h"
#include "grading/linear/search/records.h"

enum {
    MODEL_NEVER = UINT32_MAX, // not a state: the call's result is impossible
};

struct models {
    const struct linear_history *h;
    const struct linear_model *model;
    struct linear_call *calls; // by operation; owned, with their texts
    size_t call_count;
    struct records states;
    struct records memo; // state, twin -> next[]
    uint32_t *next;      // owned
    size_t room;
    uint64_t *state; // scratch space for one state; owned
};

// Returns NULL if the operations do not belong to a custom model.
struct models *models_new(const struct key_ops *k);
void models_free(struct models *m);

uint32_t models_begin(struct models *m);
// Returns the state after operation `op`, or MODEL_NEVER. Equivalent operations
// share a `twin` number, which keys the cache.
uint32_t models_step(struct models *m, uint32_t state, uint32_t op,
                     uint32_t twin);

// Converts an operation to a call of the model; the call owns its strings.
struct linear_call models_call(const struct linear_history *h,
                               const struct linear_op *op);
void models_call_release(struct linear_call *call);

// Sets a zeroed state to the initial state of the history's key.
void models_first_state(const struct linear_history *h, void *state);
// Returns whether the operation's result is possible; if so, updates `state`.
bool models_apply(const struct linear_history *h, const struct linear_op *op,
                  void *state);

#endif
