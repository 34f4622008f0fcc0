// Compiles the example models, and compares the checker's verdicts on random
// histories with those of an exhaustive search.
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/random.h"
#include "grading/harness/check/unit.h"
#include "grading/linear/explain.h"
#include "grading/linear/model.h"
#include "grading/linear/tests/command.h"
#include "grading/linear/tests/orders.h"

enum {
    RUNS = 20000, // histories per model
    OPS = 8,
    STATE_MAX = 512,
};

static const struct example {
    const char *name;
    const char *calls[3];
    const char *reads;
} examples[] = {{"counter", {"add", "get", "add"}, "get"},
                {"reentrant", {"acquire", "release", "acquire"}, ""},
                {"bounded", {"enqueue", "dequeue", "enqueue"}, ""},
                {"set", {"add", "remove", "contains"}, "contains"}};

static const char *const numbers[] = {"0", "1", "2", "3", "4", "5", "6"};

static const struct linear_model *load(const char *name)
{
    char *file = compile_model(name);
    void *object = dlopen(file, RTLD_NOW | RTLD_LOCAL);
    ck_assert_msg(object != NULL, "%s", dlerror());
    free(file);
    return dlsym(object, "linear_model");
}

// --- Exhaustive search -------------------------------------------------------

// All texts here are NUL-terminated string constants.
static struct linear_call call_of(const struct linear_history *h,
                                  const struct linear_op *op)
{
    return (struct linear_call){
        .name = (const char *)op->expected.data,
        .client =
            h->model->by_client ? (char *)h->clients.at[op->client].data : "",
        .argument = (const char *)op->argument.data,
        .result = op->seen == LINEAR_SAW_VALUE ? (char *)op->result.data : NULL,
        .refused = op->outcome == LINEAR_NO,
        .unknown = op->outcome == LINEAR_MAYBE};
}

static bool step(const struct linear_history *h, const struct linear_op *op,
                 const void *state, void *next)
{
    struct linear_call call = call_of(h, op);
    memcpy(next, state, STATE_MAX);
    bool can = h->model->step(next, &call);
    if (call.refused)
        memcpy(next, state, STATE_MAX);
    return can;
}

// --- Random histories --------------------------------------------------------

static void draw_end(struct random *r, struct linear_op *op)
{
    bool nothing = random_below(r, 3) == 0;
    op->outcome = random_below(r, 4) == 0 ? LINEAR_NO : LINEAR_OK;
    op->seen = nothing ? LINEAR_SAW_ABSENT : LINEAR_SAW_VALUE;
    op->result = slice_text(numbers[random_below(r, 7)]);
}

// Applies `op` to the state, trying random results until one is valid.
static void happen(struct random *r, const struct linear_history *h,
                   struct linear_op *op, uint64_t *state)
{
    uint64_t next[STATE_MAX / 8];
    for (int tries = 0; tries < 100; tries++) {
        if (op->outcome != LINEAR_MAYBE)
            draw_end(r, op);
        if (!step(h, op, state, next))
            continue;
        memcpy(state, next, STATE_MAX);
        return;
    }
}

static void draw(struct random *r, const struct example *e,
                 const struct linear_model *model, struct linear_history *h)
{
    static const char *const clients[] = {"a", "b", "c"};
    uint64_t state[STATE_MAX / 8] = {};
    int64_t time = 0;
    linear_history_init(h);
    h->model = model;
    texts_add(&h->keys, slice_text("k"), NULL);
    for (size_t i = 0; i < 3; i++)
        texts_add(&h->clients, slice_text(clients[i]), NULL);
    for (size_t i = 0; i < OPS; i++) {
        struct linear_op *op = linear_history_add(h);
        op->expected = slice_text(e->calls[random_below(r, 3)]);
        op->argument = slice_text(numbers[random_below(r, 3)]);
        op->kind = slice_equal(op->expected, slice_text(e->reads))
                       ? LINEAR_MODEL_READ
                       : LINEAR_MODEL_WRITE;
        op->client = (uint32_t)random_below(r, 3);
        op->outcome = random_below(r, 6) == 0 ? LINEAR_MAYBE : LINEAR_OK;
        time += (int64_t)random_below(r, 3);
        op->call = time - (int64_t)random_below(r, time < 4 ? 1 : 4);
        op->ret = time + (int64_t)random_below(r, 4);
        happen(r, h, op, state);
    }
    if (random_below(r, 2) == 0) {
        struct linear_op *op = &h->ops[random_below(r, OPS)];
        if (op->outcome != LINEAR_MAYBE)
            draw_end(r, op);
    }
}

START_TEST(examples_say_what_all_orders_say)
{
    struct random r;
    random_init(&r, random_seed());
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        const struct linear_model *model = load(examples[i].name);
        size_t right = 0;
        for (size_t run = 0; run < RUNS; run++) {
            static const uint64_t zeros[STATE_MAX / 8];
            struct linear_options o = {.engine = run % 2 == 0 ? LINEAR_AUTO
                                                              : LINEAR_DEPTH};
            struct linear_history h;
            struct linear_report report;
            draw(&r, &examples[i], model, &h);
            bool fine = orders_any(&h, zeros, STATE_MAX, step);
            if ((linear_check(&h, &o, &report) == LINEAR_YES) != fine) {
                linear_write(stderr, &h);
                ck_abort_msg("%s: it is %s", examples[i].name,
                             fine ? "linearizable" : "a violation");
            }
            right += fine;
            if (!fine && run % 16 == 0) {
                struct linear_explanation e;
                linear_explain(&h, NULL, &report, &e);
                ck_assert(!orders_any(&e.minimal, zeros, STATE_MAX, step));
                linear_explanation_release(&e);
            }
            linear_history_release(&h);
        }
        printf("%s: %zu of %d are linearizable\n", examples[i].name, right,
               RUNS);
        ck_assert(right > RUNS / 10 && right < RUNS - RUNS / 10);
    }
}
END_TEST

START_TEST(an_unknown_name_is_no_violation)
{
    for (size_t i = 0; i < sizeof examples / sizeof examples[0]; i++) {
        const struct linear_model *model = load(examples[i].name);
        struct linear_call call = {"pop", "", "1", .result = NULL};
        uint64_t state[STATE_MAX / 8] = {};
        int status;
        pid_t child = fork();
        if (child == 0)
            _exit(model->step(state, &call));
        ck_assert_int_eq(waitpid(child, &status, 0), child);
        ck_assert_int_eq(WEXITSTATUS(status), 2);
    }
}
END_TEST

START_TEST(a_text_is_no_number)
{
    ck_assert(linear_returned(&(struct linear_call){.result = "3"}, 3));
    ck_assert(!linear_returned(&(struct linear_call){.result = "3.5"}, 3));
    ck_assert(!linear_returned(&(struct linear_call){.result = "\"0\""}, 0));
    ck_assert(!linear_returned(&(struct linear_call){.result = "error"}, 0));
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"linear", "custom models agree with an exhaustive search",
         examples_say_what_all_orders_say, 120},
        {"linear", "a model gives up on a name that it does not know",
         an_unknown_name_is_no_violation, 60},
        {"linear", "a numeric result must match exactly", a_text_is_no_number,
         0},
    };
    return unit_main(argc, argv, "linear models", tests,
                     sizeof tests / sizeof tests[0]);
}
