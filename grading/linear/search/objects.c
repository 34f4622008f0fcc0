// objects.c - locks, sets and queues as steps of a search: see search.h.
//
// A lock's value is its holder. A set has just one element here, which is its
// value. A free lock and an empty set have no value.
#include "grading/linear/search/search.h"

static struct step read_value(uint32_t node)
{
    return (struct step){.need = NEED_VALUE, .node = node, .version = -1};
}

static struct step set_value(const struct linear_op *op, uint32_t from,
                             uint32_t to)
{
    return (struct step){.need = NEED_VALUE,
                         .node = from,
                         .version = -1,
                         .effect = EFFECT_SET,
                         .target = to,
                         .optional = op->outcome == LINEAR_MAYBE};
}

static struct step not_value(uint32_t node)
{
    return (struct step){.need = NEED_OTHER_VALUE, .node = node, .version = -1};
}

static struct step dequeue(struct search *s, const struct linear_op *op)
{
    struct step step = {.version = -1,
                        .effect = EFFECT_DEQUEUE,
                        .optional = op->outcome == LINEAR_MAYBE};
    if (step.optional || op->seen == LINEAR_SAW_UNKNOWN)
        return step;
    if (op->seen == LINEAR_SAW_ABSENT)
        return read_value(QUEUE_EMPTY);
    step.need = NEED_FRONT;
    step.node = texts_add(&s->arguments, op->result, NULL);
    return step;
}

// Equivalent operations get equal steps.
static struct step model_step(struct search *s, const struct linear_op *op)
{
    bool changes = op->kind == LINEAR_MODEL_WRITE && op->outcome != LINEAR_NO;
    uint32_t result = 0;
    if (op->seen == LINEAR_SAW_VALUE)
        result = 1 + texts_add(&s->arguments, op->result, NULL);
    return (struct step){
        .need = NEED_MODEL,
        .effect = changes ? EFFECT_MODEL : EFFECT_NONE,
        .optional = op->outcome == LINEAR_MAYBE,
        .node = 4 * result + op->outcome,
        .version = s->ops.h->model->by_client ? (int32_t)op->client : 0,
        .target = texts_add(&s->arguments, op->expected, NULL),
        .argument = texts_add(&s->arguments, op->argument, NULL)};
}

struct step search_object_step(struct search *s, const struct linear_op *op)
{
    bool refused = op->outcome == LINEAR_NO;
    if (op->kind >= LINEAR_MODEL_WRITE)
        return model_step(s, op);
    if (op->kind == LINEAR_DEQUEUE)
        return dequeue(s, op);
    if (op->kind == LINEAR_ENQUEUE)
        return (struct step){.version = -1,
                             .effect = EFFECT_ENQUEUE,
                             .argument =
                                 texts_add(&s->arguments, op->argument, NULL),
                             .optional = op->outcome == LINEAR_MAYBE};
    uint32_t its = states_set(&s->states, op->argument);
    switch (op->kind) {
    case LINEAR_ACQUIRE:
        return refused ? not_value(NODE_ABSENT)
                       : set_value(op, NODE_ABSENT, its);
    case LINEAR_RELEASE:
        return refused ? not_value(its) : set_value(op, its, NODE_ABSENT);
    case LINEAR_ADD:
        return refused ? read_value(its) : set_value(op, NODE_ABSENT, its);
    case LINEAR_REMOVE:
        return refused ? read_value(NODE_ABSENT)
                       : set_value(op, its, NODE_ABSENT);
    default: // LINEAR_CONTAINS
        return read_value(refused ? NODE_ABSENT : its);
    }
}
