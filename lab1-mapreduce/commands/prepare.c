// prepare.c - see prepare.h.
//
// All that can be known to be wrong is found here, before anything is written
// or started; what goes wrong later is a failure of the job.
#include "lab1-mapreduce/commands/prepare.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "lab1-mapreduce/apps.h"

static char *no_such_app(const char *name)
{
    struct buf known;
    buf_init(&known, 1024);
    for (size_t i = 0; app_at(i) != NULL; i++) {
        buf_append(&known, i > 0 ? ", " : "", i > 0 ? 2 : 0);
        struct slice text = slice_text(app_at(i)->name);
        buf_append(&known, text.data, text.size);
    }
    char *why = xasprintf("no such application: %s (there are %.*s)", name,
                          (int)known.size, (const char *)known.data);
    buf_release(&known);
    return why;
}

// Finds *app and checks its argument. Returns NULL, or an error text (owned).
static char *prepare_app(const struct options *o, const struct mr_app **app)
{
    *app = app_find(o->app);
    if (*app == NULL)
        return no_such_app(o->app);
    return app_check(*app, o->arg);
}

static char *cannot_read(const char *file, int err)
{
    return xasprintf("cannot read input file %s: %s", file,
                     input_error_text(err));
}

static char *take_stamps(const struct options *o, struct input_stamp *stamps)
{
    for (size_t i = 0; i < o->beside.file_count; i++) {
        int err = input_stamp(o->beside.files[i], &stamps[i]);
        if (err != ERR_OK)
            return cannot_read(o->beside.files[i], err);
    }
    return NULL;
}

static char *cut_input(const struct options *o,
                       const struct input_stamp *stamps, struct split *split)
{
    uint64_t *sizes = xcalloc(o->beside.file_count + 1, sizeof sizes[0]);
    for (size_t i = 0; i < o->beside.file_count; i++)
        sizes[i] = stamps[i].size;
    size_t wrong = 0;
    int err = split_files(o->beside.files, sizes, o->beside.file_count,
                          o->split, input_line_end, split, &wrong);
    free(sizes);
    return err == ERR_OK ? NULL : cannot_read(o->beside.files[wrong], err);
}

char *prepare(const struct options *o, struct prepared *out)
{
    *out = (struct prepared){
        .spec.arg = o->arg,
        .spec.reduces = (uint32_t)o->reduces,
        .spec.split = &out->split,
        .spec.output = &out->output,
        .options = o,
        .stamps = xcalloc(o->beside.file_count + 1, sizeof out->stamps[0]),
    };
    char *why = prepare_app(o, &out->spec.app);
    if (why == NULL)
        why = take_stamps(o, out->stamps);
    if (why == NULL)
        why = cut_input(o, out->stamps, &out->split);
    if (why == NULL)
        why = output_make(o->out, &out->output);
    if (why != NULL) {
        split_release(&out->split);
        free(out->stamps);
    }
    return why;
}

// A map task reads only its pieces, so it cannot notice that other tasks have
// read another version of the file.
static char *check_stamps(const struct prepared *p)
{
    for (size_t i = 0; i < p->options->beside.file_count; i++) {
        const char *file = p->options->beside.files[i];
        if (input_has_changed(file, &p->stamps[i]))
            return input_changed(file);
    }
    return NULL;
}

char *prepared_end(struct prepared *p, bool keep)
{
    char *why = keep ? check_stamps(p) : NULL;
    if (keep && why == NULL)
        why = output_keep(&p->output, p->spec.reduces);
    else
        output_drop(&p->output, p->spec.reduces);
    split_release(&p->split);
    free(p->stamps);
    return why;
}
