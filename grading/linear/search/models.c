// models.c - see models.h.
#include "grading/linear/search/models.h"

#include "common/runtime/alloc.h"

static char *text_of(struct slice s)
{
    return xasprintf("%.*s", (int)s.size, s.size > 0 ? (char *)s.data : "");
}

struct linear_call models_call(const struct linear_history *h,
                               const struct linear_op *op)
{
    struct slice client = {};
    if (h->model->by_client)
        client = h->clients.at[op->client];
    return (struct linear_call){
        .name = text_of(op->expected),
        .client = text_of(client),
        .argument = text_of(op->argument),
        .result = op->seen == LINEAR_SAW_VALUE ? text_of(op->result) : NULL,
        .refused = op->outcome == LINEAR_NO,
        .unknown = op->outcome == LINEAR_MAYBE};
}

void models_call_release(struct linear_call *call)
{
    free((void *)call->name);
    free((void *)call->client);
    free((void *)call->argument);
    free((void *)call->result);
}

void models_first_state(const struct linear_history *h, void *state)
{
    if (h->begins_with_state && !h->begins_absent)
        memcpy(state, h->init.data, h->init.size);
    else if (h->model->begin != NULL)
        h->model->begin(state);
}

bool models_apply(const struct linear_history *h, const struct linear_op *op,
                  void *state)
{
    struct linear_call call = models_call(h, op);
    void *copy = call.refused ? xmemdup(state, h->model->size) : NULL;
    bool can = h->model->step(call.refused ? copy : state, &call);
    free(copy);
    models_call_release(&call);
    return can;
}

struct models *models_new(const struct key_ops *k)
{
    if (k->count == 0 || linear_type_of(key_op(k, 0)->kind) != LINEAR_MODEL)
        return NULL;
    struct models *m = xcalloc(1, sizeof *m);
    size_t words = (k->h->model->size + 7) / 8;
    *m = (struct models){
        .h = k->h, .model = k->h->model, .call_count = k->count};
    m->calls = xcalloc(k->count, sizeof m->calls[0]);
    for (uint32_t i = 0; i < k->count; i++)
        m->calls[i] = models_call(k->h, key_op(k, i));
    records_init(&m->states, words);
    records_init(&m->memo, 2);
    m->state = xcalloc(words, sizeof m->state[0]);
    return m;
}

void models_free(struct models *m)
{
    if (m == NULL)
        return;
    for (size_t i = 0; i < m->call_count; i++)
        models_call_release(&m->calls[i]);
    records_release(&m->states);
    records_release(&m->memo);
    free(m->calls);
    free(m->next);
    free(m->state);
    free(m);
}

uint32_t models_begin(struct models *m)
{
    uint32_t number;
    memset(m->state, 0, m->states.words * sizeof m->state[0]);
    models_first_state(m->h, m->state);
    records_add(&m->states, m->state, &number);
    return number;
}

uint32_t models_step(struct models *m, uint32_t state, uint32_t op,
                     uint32_t twin)
{
    uint32_t number;
    if (!records_add(&m->memo, (const uint64_t[]){state, twin}, &number))
        return m->next[number];
    if (number >= m->room) {
        m->room = 2 * m->room + 16;
        m->next = xrealloc(m->next, m->room * sizeof m->next[0]);
    }
    memcpy(m->state, records_get(&m->states, state),
           m->states.words * sizeof m->state[0]);
    m->next[number] = MODEL_NEVER;
    if (!m->model->step(m->state, &m->calls[op]))
        return MODEL_NEVER;
    if (m->calls[op].refused)
        m->next[number] = state;
    else
        records_add(&m->states, m->state, &m->next[number]);
    return m->next[number];
}
