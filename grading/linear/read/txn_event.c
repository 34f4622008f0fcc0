// txn_event.c - parses transactions of Jepsen and Elle (register.h): [[:r x
// nil] [:w y 1] [:append z 2]]. txns/elle.c interprets them.
#include "grading/linear/read/register.h"
#include "grading/linear/read/spelling.h"
#include "grading/linear/txns/acts.h"

// Returns the text of a keyword or string, without a leading colon.
static struct slice word_of(const struct value *value)
{
    bool keyword = value->text.size > 0 && value->text.data[0] == ':';
    return keyword ? slice_of(value->text.data + 1, value->text.size - 1)
                   : value->text;
}

static bool is_one_of(struct slice word, const char *name, const char *other)
{
    return slice_equal(word, slice_text(name)) ||
           slice_equal(word, slice_text(other));
}

bool registers_is_act(const struct value *f, bool *writes)
{
    struct slice word = word_of(f);
    *writes = is_one_of(word, "w", "write") ||
              slice_equal(word, slice_text("append"));
    return *writes || is_one_of(word, "r", "read");
}

// Rewrites *list with each item in its canonical spelling.
static bool spell_list(const struct event *e, const struct registers *r,
                       struct slice *list)
{
    bool plain = true; // nearly all lists have nothing but short integers
    bool simple = true;
    size_t digits = 0;
    for (size_t i = 0; i < list->size; i++) {
        unsigned char c = list->data[i];
        digits = c >= '0' && c <= '9' ? digits + 1 : 0;
        plain = plain && digits <= SPELLING_PLAIN_MAX &&
                (digits > 0 || c == ' ' || c == ',');
        simple = simple && c != '\\';
    }
    if (plain) {
        r->in->how->values.others |= SPELLED_INTEGER;
        return true;
    }
    struct buf items;
    struct value item;
    buf_init(&items, SIZE_MAX / 2);
    while (simple && r->style.take(r->in, list, &item)) {
        struct slice text = spelling_of_item(r->in, &item);
        simple = item.type <= VALUE_TEXT;
        if (items.size > 0)
            buf_append(&items, " ", 1);
        buf_append(&items, text.data, text.size);
    }
    *list = linear_history_keep(r->in->h, items.data, items.size);
    buf_release(&items);
    return simple || input_wrong(r->in, e->at,
                                 "a list whose elements are not simple values");
}

// Records a read's result: a value, a list, or nothing.
static bool set_found(const struct event *e, const struct registers *r,
                      const struct value *value, struct linear_act *act)
{
    act->in_list = value->type == VALUE_LIST;
    act->seen = value->type == VALUE_NIL ? LINEAR_SAW_ABSENT : LINEAR_SAW_VALUE;
    act->found = spelling_of_value(r->in, value);
    struct slice rest = value->text;
    struct value first;
    if (act->in_list && !r->style.take(r->in, &rest, &first))
        act->seen = LINEAR_SAW_ABSENT;
    if (act->seen == LINEAR_SAW_ABSENT)
        act->found = slice_of(NULL, 0);
    else if (act->in_list)
        return spell_list(e, r, &act->found);
    return value->type != VALUE_OTHER ||
           input_wrong(r->in, e->at, "the collection read is not a list");
}

// Parses [f key value]. A read may omit the value in its call.
static bool read_act(const struct registers *r, const struct event *e,
                     const struct value *list, struct slice *key,
                     struct linear_act *act)
{
    struct value fields[3] = {{.type = VALUE_NIL}};
    char shown[INPUT_SHOWN_MAX];
    *act = (struct linear_act){.writes = false};
    if (list->type != VALUE_LIST ||
        (!registers_split(r, list->text, fields, 3) &&
         !registers_split(r, list->text, fields, 2)) ||
        fields[0].type != VALUE_TEXT || fields[1].type != VALUE_TEXT)
        return input_wrong(r->in, e->at,
                           "the value of a transaction is not [[f key value] "
                           "...]");
    *key = spelling_of_key(r->in, &fields[1]);
    struct slice f = word_of(&fields[0]);
    if (!registers_is_act(&fields[0], &act->writes))
        return input_wrong(r->in, e->at, "not supported: %s in a transaction",
                           input_show(shown, f));
    if (!act->writes)
        return set_found(e, r, &fields[2], act);
    act->in_list = slice_equal(f, slice_text("append"));
    act->written = act->in_list ? spelling_of_item(r->in, &fields[2])
                                : spelling_of_value(r->in, &fields[2]);
    return fields[2].type == VALUE_TEXT ||
           input_wrong(r->in, e->at, "the value written is not a simple one");
}

// A key holds lists or single values, never both: 1 is not [1].
static bool keeps_shape(struct registers *r, const struct event *e,
                        const struct linear_act *act)
{
    enum { SINGLE = 1, LIST = 2 };
    char shown[INPUT_SHOWN_MAX];
    while (r->shapes.size <= act->key)
        buf_append(&r->shapes, "", 1);
    if (act->writes || act->seen == LINEAR_SAW_VALUE)
        r->shapes.data[act->key] |= act->in_list ? LIST : SINGLE;
    return r->shapes.data[act->key] != (SINGLE | LIST) ||
           input_wrong(r->in, e->at, "key %s is both a list and a register",
                       input_show(shown, r->in->h->keys.at[act->key]));
}

bool registers_call_txn(struct registers *r, const struct event *e,
                        struct linear_op *op)
{
    struct linear_history *h = r->in->h;
    struct slice rest = e->value.text;
    struct value one;
    acts_begin(h, op);
    h->elle = true;
    if (e->value.type != VALUE_LIST)
        return input_wrong(r->in, e->at,
                           "a transaction's value must be a list");
    while (r->style.take(r->in, &rest, &one)) { // ends: at the list's end
        struct slice key = slice_of(NULL, 0);
        struct linear_act act;
        if (!read_act(r, e, &one, &key, &act))
            return false;
        act.key = texts_add(&h->keys, key, NULL);
        if (!act.writes)
            act.seen = LINEAR_SAW_UNKNOWN;
        if (!keeps_shape(r, e, &act))
            return false;
        *acts_add(h, op) = act;
    }
    return r->in->error == NULL;
}

bool registers_return_txn(struct registers *r, const struct event *e,
                          const struct linear_op *op)
{
    struct linear_history *h = r->in->h;
    struct slice rest = e->value.text;
    struct value one;
    uint32_t count = 0;
    if (e->value.type != VALUE_LIST)
        return true;                            // the reply has no values
    while (r->style.take(r->in, &rest, &one)) { // ends: at the list's end
        struct slice key = slice_of(NULL, 0);
        struct linear_act act;
        if (!read_act(r, e, &one, &key, &act))
            return false;
        act.key = texts_add(&h->keys, key, NULL);
        struct linear_act *called = &h->acts[op->first_act + count];
        if (count++ == op->act_count || called->key != act.key ||
            called->writes != act.writes ||
            !slice_equal(called->written, act.written))
            return input_wrong(
                r->in, e->at, "the return's operations differ from the call's");
        if (!keeps_shape(r, e, &act))
            return false;
        *called = act;
    }
    return r->in->error == NULL &&
           (count == op->act_count ||
            input_wrong(r->in, e->at,
                        "the return's operations differ from the call's"));
}
