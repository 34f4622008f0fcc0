// target_txns.c - writes Elle's transactions as EDN: see target.h.
#include <inttypes.h>
#include <stdlib.h>

#include "common/runtime/json.h"
#include "grading/linear/read/spelling.h"
#include "grading/linear/read/target.h"
#include "grading/linear/txns/acts.h"

// `strings` has the SPELLED_ kinds whose unquoted text represents a string.
static void write_scalar(FILE *out, struct slice text, unsigned strings)
{
    if ((spelling_kind(text) & strings) != 0)
        json_put(out, text);
    else if (spelling_has_quotes(text))
        json_put(out, slice_of(text.data + 1, text.size - 2));
    else
        fwrite(text.data, 1, text.size, out);
}

static void write_found(FILE *out, const struct linear_history *h,
                        const struct linear_act *act)
{
    if (!act->in_list) {
        write_scalar(out, act->found, h->string_values);
        return;
    }
    struct slice list = act->found;
    struct slice item;
    for (char before = '['; acts_take_item(&list, &item); before = ' ') {
        bool bare = spelling_has_quotes(item) ||
                    (spelling_kind(item) & h->string_values) == 0;
        fprintf(out, bare ? "%c%.*s" : "%c\"%.*s\"", before, (int)item.size,
                (const char *)item.data);
    }
    fputc(']', out);
}

static void write_act(FILE *out, const struct linear_history *h,
                      const struct linear_act *act, bool call)
{
    bool quoted_item = act->in_list && spelling_has_quotes(act->written);
    fputs(!act->writes ? "[:r " : act->in_list ? "[:append " : "[:w ", out);
    write_scalar(out, h->keys.at[act->key], h->string_keys);
    fputc(' ', out);
    if (act->writes)
        write_scalar(out, act->written, quoted_item ? 0 : h->string_values);
    else if (call || act->seen != LINEAR_SAW_VALUE)
        fputs("nil", out);
    else
        write_found(out, h, act);
    fputc(']', out);
}

void target_write_txns(FILE *out, const struct linear_history *h)
{
    size_t count;
    struct moment *moments = moments_of(h, &count);
    uint64_t *processes = moments_processes(h, moments, count);
    for (const struct moment *m = moments; m < moments + count; m++) {
        if (m->type == MOMENT_NOTE)
            continue;
        const struct linear_op *op = &h->ops[m->index];
        bool call = m->type == MOMENT_CALL;
        const char *end = op->outcome == LINEAR_OK ? "ok" : "fail";
        const char *before = "";
        fprintf(out, "{:process %" PRIu64 ", :type :%s, :f :txn, :value [",
                processes[m->index], call ? "invoke" : end);
        for (uint32_t a = op->first_act; a < op->first_act + op->act_count;
             a++) {
            if (!h->acts[a].writes && h->acts[a].seen == LINEAR_SAW_UNKNOWN)
                continue; // nil would claim that there was no value
            fputs(before, out);
            write_act(out, h, &h->acts[a], call);
            before = " ";
        }
        fputs("]}\n", out);
    }
    free(processes);
    free(moments);
}
