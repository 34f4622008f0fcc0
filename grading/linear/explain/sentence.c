// sentence.c - what is wrong, in one sentence that names clients and
// operations: the simplest true story.
//
// The patterns are tried in a fixed order, for the operation whose return made
// the violation certain, and then for the others of the argument. One operation
// is blamed only if it contradicts the writes alone, whatever all others say
// that they found: that is asked of the checker. The last resort is that the
// argument's operations contradict each other.
//
// All patterns speak of the state that an operation has found: a value, or
// none. A lock is free or has a holder; a set's element is in it or not.
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/explain/chain.h"

enum {
    HOLDERS_MAX = 64, // Acquires among which a second holder is looked for
};

struct story {
    const struct linear_history *h;
    const struct linear_history *p; // up to e->certain, of one key
    const struct linear_options *options;
    struct linear_explanation *e;
    FILE *out;
    enum linear_type type;
    const struct linear_op *told[LINEAR_ARGUMENT_MAX]; // of p
    size_t told_count;
};

// The operation takes part in the story; it is there once. May be NULL.
static void show(struct story *s, const struct linear_op *op)
{
    for (size_t i = 0; i < s->told_count; i++)
        if (s->told[i] == op)
            return;
    if (op != NULL && s->told_count < LINEAR_ARGUMENT_MAX)
        s->told[s->told_count++] = op;
}

static void say_op(struct story *s, const struct linear_op *op, bool whole)
{
    char *words = op_words(s->h, op->origin);
    show(s, op);
    if (whole)
        print_whole(s->out, s->h, op->origin);
    else
        fputs(words, s->out);
    free(words);
}

// Says it and returns `kind`. In `format` there are %n, an operation's name
// (c1's Append 'a'), %w, the same with what came of it (c1's Get = 'a'), %f, a
// state that was found, %s and %d, a size_t.
static const char *tell(struct story *s, const char *kind, const char *format,
                        ...)
{
    va_list args;
    va_start(args, format);
    for (const char *at = format; *at != '\0'; at++) {
        const struct found *found;
        if (*at != '%') {
            fputc(*at, s->out);
            continue;
        }
        switch (*++at) {
        case 'n':
        case 'w':
            say_op(s, va_arg(args, const struct linear_op *), *at == 'w');
            break;
        case 'f':
            found = va_arg(args, const struct found *);
            if (found->absent)
                fputs("no value", s->out);
            else
                linear_print_value(s->out, found->value);
            break;
        case 's':
            fputs(va_arg(args, const char *), s->out);
            break;
        default:
            fprintf(s->out, "%zu", va_arg(args, size_t));
        }
    }
    va_end(args);
    return kind;
}

// --- States ------------------------------------------------------------------

static bool has_ended(const struct linear_op *op)
{
    return op->outcome == LINEAR_OK || op->outcome == LINEAR_NO;
}

// The state that the operation says it has found. False: it does not.
static bool finds(const struct linear_op *op, struct found *out)
{
    enum linear_type type = linear_type_of(op->kind);
    bool no = op->outcome == LINEAR_NO;
    if (type == LINEAR_MODEL) // a state has no name
        return false;
    if (type == LINEAR_REGISTER || type == LINEAR_QUEUE)
        return found_by(op, out);
    bool is_in = op->kind == LINEAR_RELEASE || (op->kind == LINEAR_ADD) == no;
    *out = (struct found){.value = op->argument,
                          .absent = !is_in || op->kind == LINEAR_ACQUIRE};
    return has_ended(op) && (type == LINEAR_SET || !no);
}

// Has it said what it found, or that it was refused?
static bool speaks(const struct linear_op *op)
{
    struct found found;
    return finds(op, &found) || op->outcome == LINEAR_NO ||
           (has_ended(op) &&
            (op->version != LINEAR_NO_VERSION || op->kind == LINEAR_VPUT));
}

// Can it leave that state?
static bool leaves(const struct linear_op *op, const struct found *found)
{
    if (op->kind == LINEAR_RELEASE || op->kind == LINEAR_REMOVE)
        return found->absent && linear_op_writes(op);
    return can_leave(op, found);
}

// A CAS that leaves what it has found.
static bool keeps(const struct linear_op *op)
{
    return op->kind == LINEAR_CAS && !op->expects_absent &&
           slice_equal(op->expected, op->argument);
}

// It has found the state, and ended it.
static bool replaces(const struct linear_op *op, const struct found *found)
{
    struct found its;
    return op->outcome == LINEAR_OK && linear_op_writes(op) &&
           finds(op, &its) && same_found(&its, found) && !leaves(op, found);
}

// Do they speak of the same thing? In a set each element is one.
static bool concerns(const struct story *s, const struct linear_op *x,
                     const struct linear_op *op)
{
    return s->type != LINEAR_SET || slice_equal(x->argument, op->argument);
}

static bool begins_so(const struct story *s, const struct found *found)
{
    return s->type == LINEAR_SET || s->type == LINEAR_QUEUE
               ? found->absent
               : begins_with_found(s->p, found);
}

// --- What an operation says that it found
// --------------------------------------

// No operation had begun to bring that about.
static const char *tell_from_nowhere(struct story *s, const struct linear_op *x,
                                     const struct found *found)
{
    static const char *const enters[] = {"write", "Acquire", "Add", "Enqueue"};
    const struct linear_op *failed = NULL;
    bool later = false;
    for (size_t i = 0; i < s->p->count; i++) {
        struct linear_op op = s->p->ops[i];
        op.outcome = LINEAR_OK;
        if (keeps(&op) || &s->p->ops[i] == x || op.call > x->ret ||
            !concerns(s, x, &op) || !leaves(&op, found))
            continue;
        if (linear_op_writes(&s->p->ops[i]))
            return NULL;
        failed = &s->p->ops[i];
    }
    for (size_t i = 0; i < s->h->count; i++)
        later = later ||
                (s->h->ops[i].key == s->e->report.key &&
                 s->h->ops[i].call > x->ret && concerns(s, x, &s->h->ops[i]) &&
                 leaves(&s->h->ops[i], found));
    if (begins_so(s, found))
        return NULL;
    s->e->blamed = x->origin;
    if (s->type == LINEAR_REGISTER)
        tell(s, NULL, "%n saw %f", x, found);
    else
        tell(s, NULL, "%w", x);
    if (found->absent)
        return tell(s, "value from nowhere", ", but %s from the beginning",
                    s->type == LINEAR_LOCK ? "the lock was held"
                                           : "the key had a value");
    if (failed != NULL) {
        show(s, failed);
        return tell(s, "failed operation took effect",
                    ", whose %s was reported %s", enters[s->type],
                    failed->outcome == LINEAR_NO ? "refused" : "failed");
    }
    return tell(s,
                later                        ? "read from the future"
                : s->type == LINEAR_LOCK     ? "not the holder"
                : s->type == LINEAR_REGISTER ? "value from nowhere"
                                             : "from nowhere",
                ", but no %s of it had started%s", enters[s->type],
                later ? " yet" : "");
}

// A state that was brought about so many times can be ended as many times.
static const char *tell_too_many(struct story *s, const struct linear_op *x,
                                 const struct found *found)
{
    static const char *const kinds[][2] = {{"lost update", "lost update"},
                                           {"released twice", "two holders"},
                                           {"removed twice", "added twice"},
                                           {"delivered twice", ""}};
    static const char *const causes[][2] = {{"write", "write"},
                                            {"Acquire", "Release"},
                                            {"Add", "Remove"},
                                            {"Enqueue", ""}};
    size_t ended = 0;
    size_t begun = 0;
    const struct linear_op *other = NULL;
    for (size_t i = 0; i < s->p->count; i++) {
        const struct linear_op *op = &s->p->ops[i];
        begun += concerns(s, x, op) && leaves(op, found);
        if (!concerns(s, x, op) || !replaces(op, found))
            continue;
        ended++;
        other = op != x ? op : other;
    }
    if (!replaces(x, found) || ended <= begun + begins_so(s, found))
        return NULL;
    bool all = ended + begun <= LINEAR_ARGUMENT_MAX;
    for (size_t i = 0; i < s->p->count && all; i++)
        if (concerns(s, x, &s->p->ops[i]) &&
            (leaves(&s->p->ops[i], found) || replaces(&s->p->ops[i], found)))
            show(s, &s->p->ops[i]);
    if (ended == 2)
        tell(s, NULL, "%n and %n", other->call < x->call ? other : x,
             other->call < x->call ? x : other);
    else
        tell(s, NULL, "%d %ss", ended,
             s->type == LINEAR_REGISTER ? "operation"
             : s->type == LINEAR_QUEUE  ? "Dequeue"
                                        : causes[s->type][!found->absent]);
    if (s->type == LINEAR_REGISTER && ended == 2)
        return tell(
            s, "lost update",
            " found, and replaced, the same value: one of them is lost");
    if (s->type == LINEAR_REGISTER)
        tell(s, NULL, " found, and replaced, %f", found);
    else
        tell(s, NULL, ended == 2 ? " both succeeded" : " succeeded");
    show(s, x);
    if (begun == 0)
        return tell(s, kinds[s->type][found->absent], ", but no %s had started",
                    causes[s->type][found->absent]);
    return tell(s, kinds[s->type][found->absent],
                ", but only %d %s%s had started", begun,
                causes[s->type][found->absent], begun == 1 ? "" : "s");
}

// Has the holder begun no Release since?
static bool holds(const struct story *s, const struct linear_op *acquire)
{
    for (size_t i = 0; i < s->p->count; i++) {
        const struct linear_op *op = &s->p->ops[i];
        if (op->kind == LINEAR_RELEASE && linear_op_writes(op) &&
            !precedes(op, acquire) &&
            slice_equal(op->argument, acquire->argument))
            return false;
    }
    return acquire->kind == LINEAR_ACQUIRE && acquire->outcome == LINEAR_OK;
}

static const char *tell_two_holders(struct story *s, const struct linear_op *x)
{
    size_t tries = HOLDERS_MAX;
    for (size_t i = s->p->count; i-- > 0 && tries > 0 && holds(s, x);) {
        const struct linear_op *op = &s->p->ops[i];
        if (op == x || op->kind != LINEAR_ACQUIRE || op->outcome != LINEAR_OK)
            continue;
        tries--;
        if (holds(s, op))
            return tell(s, "two holders",
                        "%n and %n both succeeded, and neither had been "
                        "released",
                        op, x);
    }
    return NULL;
}

static const char *tell_versions(struct story *s, const struct linear_op *x)
{
    for (size_t i = 0; i < s->p->count && x->kind == LINEAR_VPUT; i++) {
        const struct linear_op *op = &s->p->ops[i];
        if (op != x && op->kind == LINEAR_VPUT && op->wanted == x->wanted &&
            op->outcome == LINEAR_OK && x->outcome == LINEAR_OK)
            return tell(s, "lost update",
                        "%n and %n found, and replaced, the same version: one "
                        "of them is lost",
                        op, x);
    }
    return NULL;
}

// --- Asked of the checker
// ------------------------------------------------------

static struct linear_op *same_op(const struct linear_history *h,
                                 const struct linear_op *x)
{
    size_t i = 0;
    while (h->ops[i].origin != x->origin)
        i++;
    return &h->ops[i];
}

// Would there be an order if `x` had been called at that time?
static bool fits_since(const struct story *s, struct linear_history *h,
                       const struct linear_op *x, int64_t call)
{
    struct linear_report r;
    struct linear_op *op = same_op(h, x);
    int64_t its = op->call;
    op->call = call;
    bool fits = linear_check(h, s->options, &r) == LINEAR_YES;
    op->call = its;
    return fits;
}

// Is there no order with `x`, but one without it?
static bool is_wrong_one(const struct story *s, struct linear_history *h,
                         const struct linear_op *x)
{
    struct linear_op *op = same_op(h, x);
    if (!is_violation(h, s->options))
        return false;
    op->outcome = LINEAR_FAILED;
    bool others = is_violation(h, s->options);
    op->outcome = x->outcome;
    return !others;
}

// The operation after whose return it was too late for `x` to be called. NULL:
// it would have been wrong at any time.
static const struct linear_op *find_end(const struct story *s,
                                        struct linear_history *h,
                                        const struct linear_op *x)
{
    int64_t low = x->call; // early enough, at last: mostly it is not far
    int64_t high = low;
    for (int64_t step = 4; low == high; step *= 4) {
        if (low == 0)
            return NULL;
        low = low > step ? low - step : 0;
        if (!fits_since(s, h, x, low))
            high = low;
    }
    while (low + 1 < high) {
        int64_t middle = low + (high - low) / 2;
        if (fits_since(s, h, x, middle))
            low = middle;
        else
            high = middle;
    }
    for (size_t i = 0; i < s->p->count; i++)
        if (s->p->ops[i].ret == low && s->p->ops[i].outcome == LINEAR_OK)
            return &s->p->ops[i];
    return NULL;
}

// Copies `x` and all writes, which do not say what they found.
static void copy_writes(const struct story *s, const struct linear_op *x,
                        struct linear_history *out)
{
    linear_history_init_like(out, s->p);
    for (size_t i = 0; i < s->p->count; i++) {
        const struct linear_op *op = &s->p->ops[i];
        if (op != x && !linear_op_writes(op))
            continue;
        struct linear_op *copy = history_copy(s->p, op, out);
        if (op != x && op->kind == LINEAR_APPEND)
            copy->seen = LINEAR_SAW_UNKNOWN;
        if (op != x && op->kind == LINEAR_CAS && !keeps(op))
            copy->kind = LINEAR_PUT;
    }
}

static const char *tell_refusal(struct story *s, const struct linear_op *x)
{
    struct found expected = {x->expected, x->expects_absent};
    struct found found;
    if (x->kind == LINEAR_CAS && finds(x, &found))
        return same_found(&found, &expected)
                   ? tell(s, "unjust refusal",
                          "%n was refused although it found what it expected",
                          x)
                   : NULL;
    tell(s, NULL, "%n was refused although ", x);
    if (s->type == LINEAR_LOCK)
        return tell(s, "unjust refusal",
                    x->kind == LINEAR_ACQUIRE ? "the lock was free"
                                              : "it held the lock");
    if (x->kind == LINEAR_VPUT)
        return tell(s, "unjust refusal", "the version must have been %d",
                    (size_t)x->wanted);
    return tell(s, "unjust refusal",
                expected.absent ? "there can have been %f"
                                : "the value must have been %f",
                &expected);
}

static void value_chain(const struct story *s, const struct found *found,
                        struct chain *c)
{
    bool has_parts = s->type == LINEAR_REGISTER && !found->absent;
    chain_init(c, s->p, has_parts ? found->value : slice_of("", 0));
}

// The last operation to be called, before `x`, that can have left the state.
static const struct linear_op *last_cause(const struct story *s,
                                          const struct linear_op *x,
                                          const struct found *found)
{
    const struct linear_op *last = NULL;
    for (size_t i = 0; i < s->p->count; i++) {
        const struct linear_op *op = &s->p->ops[i];
        if (op != x && op->call <= x->call && concerns(s, x, op) &&
            leaves(op, found) && (last == NULL || op->call > last->call))
            last = op;
    }
    return last;
}

// That was over when `end` had returned, before `x` was called.
static const char *tell_replaced(struct story *s, const struct linear_op *x,
                                 const struct found *found,
                                 const struct linear_op *end)
{
    show(s, last_cause(s, x, found));
    show(s, end);
    if (s->type != LINEAR_REGISTER)
        return tell(s, found->absent ? "lost write" : "stale read",
                    "%w, though %n had returned before it was called", x, end);
    if (found->absent)
        return tell(s, "lost write",
                    "%n saw no value, though a write had returned before it "
                    "was called",
                    x);
    return tell(s, "stale read",
                "%n saw %f, which had certainly been replaced before it was "
                "called",
                x, found);
}

// `x` contradicts the writes, which are in `h`.
static const char *tell_blamed(struct story *s, const struct linear_op *x,
                               struct linear_history *h)
{
    struct found found;
    const char *kind = NULL;
    s->e->blamed = x->origin;
    if (x->outcome == LINEAR_NO && s->type != LINEAR_SET)
        kind = tell_refusal(s, x);
    if (kind != NULL || !finds(x, &found))
        return kind != NULL ? kind
                            : tell(s, "no order fits",
                                   "%w fits no order of the writes", x);
    struct chain c;
    value_chain(s, &found, &c);
    const struct linear_op *first = NULL;
    const struct linear_op *second = NULL;
    const struct chain_part *part = chain_unwritten(&c);
    if (part != NULL)
        kind = tell(s, "value from nowhere",
                    "%n saw %f, but no write of %f had started", x, &found,
                    &(struct found){.value = part->text});
    else if ((first = chain_twice(&c)) != NULL)
        kind = tell(s, "duplicated effect", "%n took effect twice: %n saw %f",
                    first, x, &found);
    else if (chain_disordered(&c, &first, &second))
        kind = tell(s, "order inside a value",
                    "%n had ended before %n began, but %n saw them in the "
                    "other order: %f",
                    first, second, x, &found);
    else if ((first = find_end(s, h, x)) != NULL)
        kind = tell_replaced(s, x, &found, first);
    else if ((first = chain_missing(&c, x)) != NULL)
        kind = tell(s, "lost write",
                    "%n saw %f without %n, though that had returned before it "
                    "was called",
                    x, &found, first);
    else if (chain_headless(&c, &first, &second))
        kind = tell(s, "fork",
                    "%n saw %f, but %n must have found something: %n had "
                    "returned before",
                    x, &found, first, second);
    else
        kind = tell(s, "no order fits",
                    "%n saw %f, which fits no order of the writes", x, &found);
    chain_release(&c);
    return kind;
}

static const char *tell_against_writes(struct story *s,
                                       const struct linear_op *x)
{
    struct linear_history h;
    const char *kind = NULL;
    if (!speaks(x) || (s->type == LINEAR_LOCK && x->outcome == LINEAR_OK) ||
        s->type == LINEAR_QUEUE || s->type == LINEAR_MODEL)
        return NULL;
    copy_writes(s, x, &h);
    if (is_wrong_one(s, &h, x))
        kind = tell_blamed(s, x, &h);
    linear_history_release(&h);
    return kind;
}

// --- In their order
// ------------------------------------------------------------

static const char *tell_of(struct story *s, const struct linear_op *x)
{
    struct found found;
    const char *kind = tell_versions(s, x);
    if (kind == NULL && finds(x, &found) &&
        !(s->type == LINEAR_QUEUE && found.absent)) {
        kind = tell_from_nowhere(s, x, &found);
        if (kind == NULL)
            kind = tell_two_holders(s, x);
        if (kind == NULL)
            kind = tell_too_many(s, x, &found);
        struct chain c;
        value_chain(s, &found, &c);
        const struct linear_op *append = chain_fork(&c, x);
        if (kind == NULL && append != NULL && chain_twice(&c) == NULL)
            kind = tell(s, "fork", "%w, but %w", x, append);
        chain_release(&c);
    }
    return kind != NULL ? kind : tell_against_writes(s, x);
}

static const struct linear_op *op_of(const struct story *s, size_t origin)
{
    size_t i = 0;
    while (s->p->ops[i].origin != origin)
        i++;
    return &s->p->ops[i];
}

// Two values that have become different ones of the same.
static const char *tell_fork(struct story *s)
{
    const char *kind = NULL;
    for (size_t i = 0; i < s->e->op_count && kind == NULL; i++) {
        const struct linear_op *x = op_of(s, s->e->ops[i]);
        struct found found;
        struct found its;
        struct chain c;
        if (!finds(x, &found))
            continue;
        value_chain(s, &found, &c);
        for (size_t k = i + 1; k < s->e->op_count && kind == NULL; k++) {
            const struct linear_op *op = op_of(s, s->e->ops[k]);
            size_t common = finds(op, &its) && !its.absent
                                ? chain_common(&c, its.value)
                                : 0;
            if (common > 0)
                kind =
                    tell(s, "fork",
                         "%w and %w disagree about what came after %f", x, op,
                         &(struct found){
                             .value = slice_of(found.value.data, common)});
        }
        chain_release(&c);
    }
    return kind;
}

// Reads of which each would be right if it had been called earlier: one of them
// is stale.
static const char *tell_earlier(struct story *s)
{
    const struct linear_history *minimal = &s->e->minimal;
    struct linear_history p = *s->p; // shares all
    const struct linear_op *late[LINEAR_ARGUMENT_MAX];
    size_t count = 0;
    for (size_t i = 0; i < minimal->count && count < LINEAR_ARGUMENT_MAX; i++) {
        const struct linear_op *x = op_of(s, minimal->ops[i].origin);
        if ((x->kind == LINEAR_GET || x->kind == LINEAR_CONTAINS ||
             x->kind == LINEAR_MODEL_READ) &&
            has_ended(x) && fits_since(s, &p, x, 0))
            late[count++] = x;
    }
    const struct linear_op *end = count == 1 ? find_end(s, &p, late[0]) : NULL;
    if (count == 0 || (count == 1 && end == NULL))
        return NULL;
    if (count == 1)
        tell(s, NULL,
             "%w is out of date: it was called after %w had returned, so it "
             "must see that state or a newer one",
             late[0], end);
    else if (count == 2)
        tell(s, NULL,
             "%w and %w cannot both be right: one of them saw what was there "
             "earlier",
             late[0], late[1]);
    else
        tell(s, NULL,
             "%d reads cannot all be right: one of them saw what was there "
             "earlier",
             count);
    for (size_t i = 0; i < count; i++)
        show(s, late[i]);
    for (size_t i = 0; i < s->e->op_count; i++)
        show(s, op_of(s, s->e->ops[i]));
    return "stale read";
}

static const char *tell_story(struct story *s)
{
    const char *kind = NULL;
    for (size_t i = 0; i < s->p->count && kind == NULL; i++)
        if (s->p->ops[i].ret == s->e->certain && has_ended(&s->p->ops[i]))
            kind = tell_of(s, &s->p->ops[i]);
    for (size_t i = s->e->op_count; i-- > 0 && kind == NULL;)
        if (has_ended(op_of(s, s->e->ops[i])))
            kind = tell_of(s, op_of(s, s->e->ops[i]));
    if (kind == NULL)
        kind = tell_fork(s);
    if (kind == NULL)
        kind = tell_earlier(s);
    for (size_t i = s->p->count; i-- > 0 && s->type == LINEAR_MODEL;) {
        const struct linear_op *op = &s->p->ops[i];
        if (kind == NULL && op->ret == s->e->certain)
            kind = tell(s, "no order fits",
                        "%w fits no order of what happened before", op);
    }
    for (size_t i = s->p->count; i-- > 0 && s->type == LINEAR_MODEL;)
        if (linear_op_writes(&s->p->ops[i]))
            show(s, &s->p->ops[i]);
    return kind;
}

bool find_story(const struct linear_history *h, const struct linear_history *p,
                const struct linear_options *options,
                struct linear_explanation *e)
{
    struct story s = {.h = h,
                      .p = p,
                      .options = options,
                      .e = e,
                      .type = linear_type_of(p->ops[0].kind)};
    size_t size = 0;
    s.out = open_memstream(&e->sentence, &size);
    e->kind = tell_story(&s);
    fclose(s.out);
    if (e->kind == NULL) {
        free(e->sentence);
        e->sentence = NULL;
        return false;
    }
    e->op_count = s.told_count;
    for (size_t i = 0; i < s.told_count; i++)
        e->ops[i] = s.told[i]->origin;
    return true;
}

// --- Without a story
// -----------------------------------------------------------

static const char *tell_contradiction(FILE *out, const struct linear_history *h,
                                      const struct linear_explanation *e)
{
    size_t said = 0;
    size_t count = 0;
    for (size_t i = 0; i < e->op_count; i++)
        count += speaks(&h->ops[e->ops[i]]);
    if (e->minimal.count > e->op_count || count < 2 || count > 3) {
        fprintf(out,
                "%zu operations cannot all be right: no order of them fits",
                e->minimal.count);
        return "no order fits";
    }
    for (size_t i = 0; i < e->op_count; i++) {
        if (!speaks(&h->ops[e->ops[i]]))
            continue;
        fputs(said == 0 ? "" : said + 1 < count ? ", " : " and ", out);
        print_whole(out, h, e->ops[i]);
        said++;
    }
    fprintf(out, " cannot %s be right", count > 2 ? "all" : "both");
    return "contradiction";
}

static void print_unknown(FILE *out, const struct linear_history *h,
                          const struct linear_report *r)
{
    if (r->why == LINEAR_NOT_DISTINCT) {
        fprintf(out, "the values do not say which write they are from: some "
                     "are equal, empty, or the beginning of another one");
        return;
    }
    const char *limit = r->why == LINEAR_LIMIT_MS ? "time (--max-ms)"
                        : r->why == LINEAR_LIMIT_MEMORY
                            ? "memory (--max-mem)"
                            : "configurations (--max-configs)";
    fprintf(out, "the search has reached its limit of %s", limit);
    if (r->witness_count > 0) {
        char *words = op_words(h, r->witnesses[0]);
        fprintf(out, " at %s", words);
        free(words);
    }
}

void find_sentence(const struct linear_history *h, struct linear_explanation *e)
{
    size_t size = 0;
    if (e->sentence != NULL)
        return;
    FILE *out = open_memstream(&e->sentence, &size);
    e->kind = "unknown";
    if (e->report.verdict == LINEAR_YES) {
        e->kind = "linearizable";
        fprintf(out, "the history is linearizable");
    } else if (e->report.verdict == LINEAR_UNKNOWN) {
        print_unknown(out, h, &e->report);
    } else {
        e->kind = explain_queue(out, h, e);
        if (e->kind == NULL)
            e->kind = tell_contradiction(out, h, e);
    }
    fclose(out);
}
