// unsuccessful.c - compares a :fail or an :info with its call (register.h).
//
// The event's value may repeat the argument, be nil, or describe the error in
// any form. So it contradicts the call only if it cannot be an error report.
#include <stdlib.h>

#include "grading/linear/read/register.h"
#include "grading/linear/read/spelling.h"
#include "grading/linear/txns/acts.h"

// Ignores quotes: canonicalizing `value` would change how others are spelled.
static bool is_other_text(const struct value *value, struct slice called)
{
    if (value->type != VALUE_TEXT || slice_equal(value->text, called))
        return false;
    return !spelling_has_quotes(called) ||
           !slice_equal(value->text,
                        slice_of(called.data + 1, called.size - 2));
}

static bool is_number(struct slice text)
{
    return (spelling_kind(text) & (SPELLED_INTEGER | SPELLED_NUMBER)) != 0;
}

static bool is_other_number(const struct value *value, struct slice called)
{
    return is_other_text(value, called) && !value->quoted &&
           is_number(value->text) && is_number(called);
}

static bool split(const struct registers *r, const struct value *list,
                  struct value *elements, size_t count)
{
    return list->type == VALUE_LIST &&
           registers_split(r, list->text, elements, count);
}

// A shorter list may show how far the transaction got, and is not compared.
static bool has_other_acts(const struct registers *r, const struct value *list,
                           const struct linear_op *op)
{
    const struct linear_history *h = r->in->h;
    struct slice rest = list->text;
    bool other = false;
    for (uint32_t i = 0; i < op->act_count && list->type == VALUE_LIST; i++) {
        const struct linear_act *called = &h->acts[op->first_act + i];
        struct value act;
        struct value fields[3];
        bool writes;
        if (!r->style.take(r->in, &rest, &act) || !split(r, &act, fields, 3) ||
            !registers_is_act(&fields[0], &writes))
            return false;
        other = other || writes != called->writes ||
                is_other_text(&fields[1], h->keys.at[called->key]) ||
                (writes && is_other_text(&fields[2], called->written));
    }
    return other;
}

static bool has_other_argument(const struct registers *r,
                               const struct value *value,
                               const struct linear_op *op)
{
    struct value pair[2];
    if (r->in->how->model != NULL)
        return false; // the value is a result
    if (op->kind != LINEAR_CAS)
        return is_other_number(value, op->argument);
    if (!split(r, value, pair, 2))
        return false;
    return is_other_text(&pair[0], op->expected)
               ? is_other_number(&pair[0], op->expected)
               : is_other_number(&pair[1], op->argument);
}

// Returns the name of the field that differs from the call, or NULL.
static const char *find_other(const struct registers *r, const struct event *e,
                              const struct linear_op *op)
{
    struct value pair[2] = {{.type = VALUE_NIL}, e->value};
    if (op->kind == LINEAR_TXN)
        return has_other_acts(r, &e->value, op) ? "transaction" : NULL;
    struct slice key = r->in->h->keys.at[op->key];
    if (e->has_key && !slice_equal(e->key, key))
        return "key";
    if (r->style.independent && !e->has_key && !split(r, &e->value, pair, 2))
        return NULL;
    if (is_other_text(&pair[0], key))
        return is_other_number(&pair[0], key) ? "key" : NULL;
    return has_other_argument(r, &pair[1], op) ? "value" : NULL;
}

bool registers_return_unsuccessful(const struct registers *r,
                                   const struct event *e,
                                   const struct linear_op *op)
{
    const char *other = find_other(r, e, op);
    free(r->in->error); // an error's elements need not be valid values
    r->in->error = NULL;
    return other == NULL ||
           input_wrong(r->in, e->at,
                       "it returns with another %s than it was called with",
                       other);
}
