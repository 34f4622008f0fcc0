// values.c - the values that operations read and write: see private.h.
#include <string.h>

#include "grading/linear/explain/private.h"

bool precedes(const struct linear_op *a, const struct linear_op *b)
{
    return a->ret != LINEAR_PENDING && a->outcome != LINEAR_MAYBE &&
           a->ret < b->call;
}

bool found_by(const struct linear_op *op, struct found *out)
{
    *out = (struct found){.absent = op->seen == LINEAR_SAW_ABSENT};
    if (op->outcome != LINEAR_OK && op->outcome != LINEAR_NO)
        return false;
    if (op->kind == LINEAR_CAS && op->outcome == LINEAR_OK) {
        out->value = op->expected;
        out->absent = op->expects_absent;
        return true;
    }
    if (op->seen == LINEAR_SAW_VALUE)
        out->value = op->result;
    return op->seen != LINEAR_SAW_UNKNOWN;
}

bool same_found(const struct found *a, const struct found *b)
{
    return a->absent == b->absent &&
           (a->absent || slice_equal(a->value, b->value));
}

bool can_leave(const struct linear_op *op, const struct found *found)
{
    struct slice value = found->value;
    size_t size = op->argument.size;
    if (!linear_op_writes(op) || found->absent || op->kind >= LINEAR_DEQUEUE)
        return false;
    if (op->kind != LINEAR_APPEND)
        return slice_equal(op->argument, value);
    return value.size >= size &&
           (size == 0 || memcmp(value.data + value.size - size,
                                op->argument.data, size) == 0);
}

bool begins_with_found(const struct linear_history *h,
                       const struct found *found)
{
    return h->begins_absent
               ? found->absent
               : !found->absent && slice_equal(h->init, found->value);
}

size_t count_writers(const struct linear_history *h, uint32_t key,
                     int64_t until, const struct found *found)
{
    size_t count = begins_with_found(h, found);
    for (size_t i = 0; i < h->count; i++) {
        const struct linear_op *op = &h->ops[i];
        count += op->key == key && op->call <= until && can_leave(op, found);
    }
    return count;
}
