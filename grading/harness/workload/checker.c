// checker.c - see checker.h.
#define CLUSTER_NO_PLACES
#include "grading/checker.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/cluster.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/cluster/subjects.h"

// The failure page uses these to find an operation's messages. Owned.
struct labels {
    char *client, *key, *value;
};

struct recording {
    struct cluster *c;
    const struct checker *checker;
    void *ops;
    struct labels *labels;
    int count;
    FILE *file; // NULL if log/operations is not written
};

struct recording *recording_new(struct cluster *c,
                                const struct checker *checker)
{
    ck_assert_uint_ge(checker->op_size, sizeof(struct recorded));
    struct recording *r = xcalloc(1, sizeof *r);
    r->c = c;
    r->checker = checker;
    if (!world_repeats())                        // a repeated run is not saved
        r->file = fopen("log/operations", "we"); // in the test's directory
    return r;
}

void *recording_ops(const struct recording *r)
{
    return r->ops;
}

static struct recorded *op_at(const struct recording *r, int index)
{
    if (index < 0 || index >= r->count)
        cluster_fail(r->c, "operation %d is not among the %d recorded ones",
                     index, r->count);
    return (void *)((char *)r->ops + (size_t)index * r->checker->op_size);
}

int recording_call(struct recording *r, const char *client, const char *key,
                   const char *value)
{
    int index = r->count++;
    r->ops = xrealloc(r->ops, (size_t)r->count * r->checker->op_size);
    r->labels = xrealloc(r->labels, (size_t)r->count * sizeof *r->labels);
    r->labels[index] = (struct labels){xstrdup(client), xstrdup(key),
                                       value != NULL ? xstrdup(value) : NULL};
    struct recorded *op = memset(op_at(r, index), 0, r->checker->op_size);
    client_stamps(r->c, client, &op->begun, &op->ended);
    return index;
}

static void print_line(const struct recording *r, FILE *out, int index)
{
    fprintf(out, "%7lld ms  ",
            (long long)cluster_stamp_ms(r->c, op_at(r, index)->begun));
    r->checker->print(out, r->ops, index);
    fputc('\n', out);
    fflush(out);
}

void recording_return(struct recording *r, int index)
{
    struct recorded *op = op_at(r, index);
    client_stamps(r->c, r->labels[index].client, &op->begun, &op->ended);
    if (r->file != NULL)
        print_line(r, r->file, index);
}

static void focus_on_cited(const struct recording *r, const struct anomaly *why)
{
    struct focus *f = focus_reset();
    int64_t end_ns = 0;
    for (int i = why->count; i-- > 0;) {
        const struct recorded *op = op_at(r, why->cited[i]);
        const struct labels *l = &r->labels[why->cited[i]];
        int64_t until_ns = cluster_stamp_ns(r->c, op->ended);
        end_ns = until_ns > end_ns ? until_ns : end_ns;
        focus_add_span(f, FOCUS_OPERATION, slice_text(l->client),
                       cluster_stamp_ns(r->c, op->begun), until_ns);
        char label[16];
        snprintf(label, sizeof label, "#%d", why->cited[i]);
        focus_add(f, FOCUS_LABEL, slice_text(label));
        focus_add(f, FOCUS_KEY, slice_text(l->key));
        if (l->value != NULL)
            focus_add(f, FOCUS_VALUE, slice_text(l->value));
    }
    if (why->count > 0)
        focus_add_span(f, FOCUS_END, slice_text(""), 0, end_ns);
}

static void fail_with(struct recording *r, const struct anomaly *why)
{
    focus_on_cited(r, why);
    unit_rule_end();
    if (why->rule != NULL)
        unit_rule(why->section, why->rule);
    char *cited = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&cited, &size);
    for (int i = 0; i < why->count; i++)
        print_line(r, out, why->cited[i]);
    fclose(out);
    cluster_fail(r->c, "%s\n%s\nall operations: `operations`, among the logs",
                 why->sentence, cited);
}

void recording_judge(struct recording *r)
{
    struct anomaly why = {.count = 0};
    if (r->checker->is_legal(r->ops, r->count, &why))
        return;
    unit_answers_begin();
    fail_with(r, &why);
}

void recording_expect(struct recording *r,
                      bool (*holds)(const void *ops, int count,
                                    struct anomaly *why))
{
    struct anomaly why = {.count = 0};
    if (!holds(r->ops, r->count, &why))
        fail_with(r, &why);
}

void recording_free(struct recording *r)
{
    if (r == NULL)
        return;
    if (r->file != NULL)
        fclose(r->file);
    for (int i = 0; i < r->count; i++) {
        free(r->labels[i].client);
        free(r->labels[i].key);
        free(r->labels[i].value);
    }
    free(r->labels);
    free(r->ops);
    free(r);
}
