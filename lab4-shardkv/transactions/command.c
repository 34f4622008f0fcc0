// command.c - `lab4 txn`: runs one transaction from the command line.
//
//     lab4 txn if ann = 100 put ann 70 get bob
//
// If ann has the value 100, this command sets it to 70, and prints a line such
// as "bob = 5". Otherwise it writes nothing, and reports the value of ann.
//
// The arguments are *clauses*, each of which begins with `if`, `get` or `put`.
// All clauses about one key become one operation. A clerk runs the transaction.
// If no answer comes in time, the command reports what it was waiting for.
#include "lab4-shardkv/transactions/command.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clerks/witness.h"
#include "common/kv/store.h"
#include "common/program/program.h"
#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "lab4-shardkv/clerk.h"
#include "lab4-shardkv/commands/options.h"
#include "lab4-shardkv/transactions/choice.h"
#include "lab4-shardkv/transactions/clerk.h"
#include "lab4-shardkv/transactions/ops.h"

enum {
    EXIT_UNKNOWN = 3,   // there was no answer
    EXIT_UNPRINTED = 4, // committed, but the values were not printed
};

// The parsed command line. Keys and values are borrowed from the arguments.
struct clauses {
    Txn__Operation ops[OPS_MAX];   // one for each key
    Txn__Operation *list[OPS_MAX]; // sorted by key after parsing
    const char **gets;             // the keys to print, in command-line order
    size_t count;                  // of `ops` and `list`
    size_t n_gets;
};

// --- Parsing the arguments -------------------------------------------------

static ProtobufCBinaryData bytes_of(const char *text)
{
    return (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
}

static bool has_key(const Txn__Operation *op, const char *key)
{
    return slice_equal(slice_of(op->key.data, op->key.len), slice_text(key));
}

// Finds or adds the operation for `key`: its `if`, `get` and `put` share one.
// Returns NULL if there are too many keys.
static Txn__Operation *find_or_add_op(struct clauses *parsed, const char *key)
{
    for (size_t i = 0; i < parsed->count; i++)
        if (has_key(&parsed->ops[i], key))
            return &parsed->ops[i];
    if (parsed->count == OPS_MAX)
        return NULL;
    Txn__Operation *op = &parsed->ops[parsed->count];
    txn__operation__init(op);
    op->key = bytes_of(key);
    parsed->list[parsed->count++] = op;
    return op;
}

// The syntax of a clause: VERB KEY or VERB KEY KEYWORD, and perhaps a value.
struct form {
    const char *verb;
    const char *keyword; // the third word, or NULL if there is none
    size_t words;        // the length of the clause
    bool has_value;      // its last word is a value
};
static const struct form forms[] = {
    {"if", "=", 4, true},
    {"if", "absent", 3, false},
    {"get", NULL, 2, false},
    {"put", NULL, 3, true},
};

// Returns the form of the first clause in `words`, or NULL if none matches.
static const struct form *match_form(const char *const *words, size_t count)
{
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        const struct form *form = &forms[i];
        if (count >= form->words && strcmp(words[0], form->verb) == 0 &&
            (form->keyword == NULL || strcmp(words[2], form->keyword) == 0))
            return form;
    }
    return NULL;
}

// Enters a clause into its key's operation. Returns false if the key already
// has such an `if` or `put`.
static bool merge_clause(struct clauses *parsed, Txn__Operation *op,
                         const struct form *form, const char *const *words)
{
    if (strcmp(form->verb, "get") == 0) {
        parsed->gets[parsed->n_gets++] = words[1];
        return true;
    }
    const char *value = form->has_value ? words[form->words - 1] : "";
    if (strcmp(form->verb, "put") == 0) {
        bool is_first = !op->writes;
        op->writes = true;
        op->value = bytes_of(value);
        return is_first;
    }
    bool is_first = op->condition == TXN__OPERATION__CONDITION__NONE;
    op->condition = form->has_value ? TXN__OPERATION__CONDITION__EQUALS
                                    : TXN__OPERATION__CONDITION__ABSENT;
    op->expected = bytes_of(value);
    return is_first;
}

// Adds one clause. Returns NULL, or an error message (owned).
static char *add_clause(struct clauses *parsed, const struct form *form,
                        const char *const *words)
{
    size_t size = strlen(words[1]);
    if (size == 0)
        return xstrdup("a key is empty");
    if (size > STORE_KEY_MAX)
        return xasprintf("a key has %zu bytes; the limit is %d", size,
                         STORE_KEY_MAX);
    if (form->has_value && strlen(words[form->words - 1]) > STORE_VALUE_MAX)
        return xasprintf("the value of %s has %zu bytes; the limit is %d",
                         words[1], strlen(words[form->words - 1]),
                         STORE_VALUE_MAX);
    Txn__Operation *op = find_or_add_op(parsed, words[1]);
    if (op == NULL)
        return xasprintf("too many keys; the limit is %d", OPS_MAX);
    return merge_clause(parsed, op, form, words)
               ? NULL
               : xasprintf("'%s %s' is given twice", form->verb, words[1]);
}

static int compare_keys(const void *a, const void *b)
{
    return ops_compare(*(Txn__Operation *const *)a,
                       *(Txn__Operation *const *)b);
}

// Parses all clauses. Returns NULL, or an error message (owned).
static char *parse_clauses(struct clauses *parsed, const char *const *words,
                           size_t count)
{
    size_t at = 0;
    do { // ends: each clause consumes words
        const struct form *form = match_form(&words[at], count - at);
        if (form == NULL)
            return xasprintf("%s%s%s: expected if KEY = VALUE, if KEY absent, "
                             "get KEY or put KEY VALUE",
                             at < count ? "'" : "",
                             at < count ? words[at] : "no words",
                             at < count ? "'" : "");
        char *error = add_clause(parsed, form, &words[at]);
        if (error != NULL)
            return error;
        at += form->words;
    } while (at < count);
    qsort(parsed->list, parsed->count, sizeof(Txn__Operation *), compare_keys);
    return NULL;
}

// --- Printing --------------------------------------------------------------

static void print_found(FILE *out, const Txn__Found *found)
{
    if (!found->found) {
        fprintf(out, "absent");
        return;
    }
    fprintf(out, "= ");
    if (found->value.len > 0) // otherwise `data` is NULL
        fwrite(found->value.data, 1, found->value.len, out);
}

// Prints the values of a committed transaction. Returns the exit status.
static int print_gets(const struct clauses *parsed, const Txn__Answer *answer)
{
    for (size_t i = 0; i < parsed->n_gets; i++) {
        size_t op = 0;
        while (!has_key(parsed->list[op], parsed->gets[i]))
            op++; // ends: each get has an operation
        printf("%s ", parsed->gets[i]);
        print_found(stdout, answer->found[op]);
        printf("\n");
    }
    if (fflush(stdout) == 0 && !ferror(stdout))
        return 0;
    clearerr(stdout);
    return program_complain(
        &lab4_program, EXIT_UNPRINTED,
        xasprintf("committed, but cannot print the values: %s",
                  err_text(err_from_errno(errno))));
}

// Prints the values, or why nothing was written. Returns the exit status.
static int print_answer(const struct clauses *parsed, const Txn__Answer *answer)
{
    const char *program = lab4_program.name;
    // After OK, `found` has a value for each operation of `list`. After FAILED,
    // it has one, for the operation at index `refused`.
    if (answer->status == TXN__STATUS__OK && answer->n_found == parsed->count)
        return print_gets(parsed, answer);
    if (answer->status == TXN__STATUS__FAILED && answer->n_found == 1 &&
        answer->refused < parsed->count) {
        const Txn__Operation *op = parsed->list[answer->refused];
        fprintf(stderr, "%s: nothing was written: %.*s ", program,
                (int)op->key.len, (const char *)op->key.data);
        print_found(stderr, answer->found[0]);
        fprintf(stderr, "\n");
    } else {
        fprintf(stderr,
                "%s: nothing was written: the keys' current values exceed "
                "%d MiB in total, or the transaction exceeds %d MiB\n",
                program, OPS_FOUND_MAX >> 20, OPS_BYTES_MAX >> 20);
    }
    return EXIT_FAILED;
}

// --- Without an answer -----------------------------------------------------

// The latest reason why the transaction has not finished, for the message after
// a timeout. obstacle_text puts each kind into words.
struct obstacle {
    enum { NO_MASTERS, NO_COORDINATOR, NO_VOTE, NO_OWNER, LOCKS } kind;
    uint64_t gid;      // NO_VOTE: the group that has not voted
    bool has_called;   // a call to a coordinator has ended
    int64_t cutoff_ms; // a call that ends later was cut short by the deadline
};

// Updates the obstacle each time one of the clerk's calls ends (node_watch).
// The clerk first asks the masters who serves the keys, and then calls the
// coordinator group. A call that the deadline has cut short says nothing about
// its server, so it counts only if it is the first call to a coordinator.
static void note_obstacle(void *obstacle, const char *to,
                          const struct rpc_method *method,
                          const struct rpc_answer *call)
{
    struct obstacle *o = obstacle;
    bool is_cut_short = clock_now_ms() >= o->cutoff_ms;
    // A call to the masters counts only while nothing else is known. If they
    // answer and no group is called, a key must lack an owner.
    if (method->service == &shard__master__descriptor && !is_cut_short &&
        (o->kind == NO_MASTERS || o->kind == NO_OWNER))
        o->kind = call->reply == NULL ? NO_MASTERS : NO_OWNER;
    if (method->service != &txn__transactions__descriptor ||
        (is_cut_short && o->has_called))
        return;
    o->has_called = true;
    const Txn__Answer *answer = (const Txn__Answer *)call->reply;
    if (answer == NULL) {
        o->kind = NO_COORDINATOR;
    } else if (answer->silent != 0) { // that group has not voted
        o->kind = NO_VOTE;
        o->gid = answer->silent;
    } else {
        o->kind = answer->status == TXN__STATUS__WRONG_GROUP ? NO_OWNER : LOCKS;
    }
}

// Describes the obstacle. The caller frees the text.
static char *obstacle_text(const struct obstacle *o,
                           const struct clauses *parsed,
                           const Shard__Config *config)
{
    switch (o->kind) {
    case NO_MASTERS:
        return xstrdup("no answer from the masters");
    case NO_COORDINATOR:
        return xasprintf(
            "no answer from group %" PRIu64,
            config->owners[choice_shard(config, parsed->list, parsed->count)]);
    case NO_VOTE:
        return xasprintf("no answer from group %" PRIu64, o->gid);
    case NO_OWNER:
        return xstrdup("one of the keys is not served by any group");
    case LOCKS:
        break;
    }
    return xstrdup("no decision in time; the keys may be locked or moving");
}

// --- lab4 txn --------------------------------------------------------------

// Joins the cluster, runs the transaction, and returns the exit status.
static int run_transaction(const struct options *opts, struct clauses *parsed)
{
    struct node *node;
    int status = program_join(&lab4_program, opts->cluster,
                              opts->name != NULL ? opts->name : "txn", &node);
    if (status != 0)
        return status;
    const struct master_clerk_spec masters = masters_of(opts);
    void *clerk = clerk_kind.start(node, &masters);
    int64_t deadline_ms = clock_now_ms() + ask_ms(opts);
    struct obstacle obstacle = {.kind = NO_MASTERS,
                                .cutoff_ms = deadline_ms - masters.tick_ms};
    node_watch(node, note_obstacle, &obstacle);
    // A new clerk does not know which servers hang, so probe them first.
    choice_in_advance(clerk, parsed->list, parsed->count, deadline_ms);
    bool may_have_run;
    Txn__Answer *answer = txn_clerk_run(clerk, parsed->list, parsed->count,
                                        deadline_ms, &may_have_run);
    if (answer != NULL) {
        status = print_answer(parsed, answer);
    } else {
        char *cause =
            obstacle_text(&obstacle, parsed, clerk_parts(clerk).config);
        status = program_complain(&lab4_program, EXIT_UNKNOWN,
                                  witness_explain(node, cause, may_have_run));
        free(cause);
    }
    txn__answer__free_unpacked(answer, NULL);
    clerk_kind.stop(clerk);
    node_close(node);
    return status;
}

int command_txn(const struct arguments *arguments)
{
    const struct options *opts = options_of(arguments);
    int status = options_masters(opts, NULL);
    if (status != 0)
        return status;
    // `beside.files` has the arguments that are not options: the clauses.
    struct clauses parsed = {
        .gets = xcalloc(opts->beside.file_count + 1, sizeof *parsed.gets)};
    char *error =
        parse_clauses(&parsed, opts->beside.files, opts->beside.file_count);
    status = error != NULL ? program_complain(&lab4_program, EXIT_USAGE, error)
                           : run_transaction(opts, &parsed);
    free(parsed.gets);
    return status;
}
