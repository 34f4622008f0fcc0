// sessions_rules.c - the rules of the table of sessions, checked after each
// call.
//
// The rows of the table are the student's own. So the checks observe it only
// through sessions_find, sessions_count and sessions_bytes.
#include "lab2-pbservice/tests/sessions_rules.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"

enum {
    SLOTS = 1 << 15, // for the clients of a scenario, and for its records
    FEW = 8,         // in a table of this size, all sessions are checked
    HEAD_BYTES = 24, // of a longer answer, only so many are compared
};

// --- The rules ---------------------------------------------------------------

static const struct rule_text MALFORMED = {
    "2.6", "An operation whose client or number is 0 is malformed, and gets "
           "SESSIONS_EXPIRED."};
static const struct rule_text NUMBERS = {
    "2.6", "The number after a session's last one is SESSIONS_NEW, a higher "
           "one SESSIONS_EXPIRED, and one below the last SESSIONS_OLD. For an "
           "unknown client, the last number counts as 0."};
static const struct rule_text RETRY = {
    "2.6", "A retry of a client's last operation gets SESSIONS_RETRY, and a "
           "copy of the recorded answer, even if that is empty."};
static const struct rule_text CLOSED = {
    "2.6", "In a closed session, the last operation's number and lower ones "
           "are SESSIONS_OLD, and higher ones SESSIONS_EXPIRED."};
static const struct rule_text CLOSING = {
    "2.6", "A close frees the answer, and the session stays in the table. It "
           "does nothing if the session is unknown, or has already used the "
           "close's number."};
static const struct rule_text ONE_ANSWER = {
    "2.6", "The table has one session for each client, with the answer to its "
           "last operation."};
static const struct rule_text LEAST_RECENT = {
    "2.6", "With more than SESSIONS_MAX sessions, the least recently used one "
           "is removed. A use is a sessions_record, and perhaps a close."};
static const struct rule_text OLDEST_ANSWERS = {
    "2.6", "While the answers exceed SESSIONS_BYTES_MAX, the oldest nonempty "
           "one is dropped, but its session stays. A retry of that operation "
           "gets SESSIONS_EXPIRED."};

// --- What the calls so far have shown ----------------------------------------

struct known {
    uint64_t client; // 0: the slot is free
    struct session_facts facts;
    size_t recorded; // the index of its last record in seen.records
    size_t touched;  // the same, or that of the last record before a close
    unsigned char head[HEAD_BYTES]; // of its answer
};

static struct sessions *table;
static struct known slots[SLOTS];
static struct {
    struct known *records[SLOTS]; // the client of each sessions_record
    size_t record_count;
    size_t first_record; // no session has its last record before this index
    uint32_t sessions;
    uint64_t bytes;
} seen;

// Returns the client's slot, or the free one that it would get.
static struct known *slot_of(uint64_t client)
{
    size_t i = client % SLOTS;
    while (slots[i].client != 0 && slots[i].client != client)
        i = (i + 1) % SLOTS; // ends: there are more slots than records
    return &slots[i];
}

// Returns the session whose last record has this index, or NULL.
static struct known *recorded_at(size_t index)
{
    struct known *k = seen.records[index];
    return k->facts.last > 0 && k->recorded == index ? k : NULL;
}

// Returns the session with the oldest record from index `from` on, or NULL.
static struct known *oldest_from(size_t from)
{
    for (size_t i = from; i < seen.record_count; i++)
        if (recorded_at(i) != NULL)
            return seen.records[i];
    return NULL;
}

static struct known *oldest(void)
{
    struct known *k = oldest_from(seen.first_record);
    if (k != NULL)
        seen.first_record = k->recorded;
    return k;
}

static struct known *next_younger(const struct known *k)
{
    return oldest_from(k->recorded + 1);
}

static void note_lost_answer(struct known *k)
{
    seen.bytes -= k->facts.answer_size;
    k->facts.answer_size = 0;
    k->facts.has_answer = false;
}

struct session_facts judged_sessions_facts(uint64_t client)
{
    return slot_of(client)->facts;
}

uint64_t judged_sessions_oldest(unsigned skip)
{
    const struct known *k = oldest();
    for (; k != NULL && skip > 0; skip--)
        k = next_younger(k);
    return k != NULL ? k->client : 0;
}

// --- Verdicts ----------------------------------------------------------------

// One call of sessions_find.
struct lookup {
    const struct sessions *in;
    uint64_t client;
    uint64_t sequence;
    enum sessions_verdict verdict;
    struct slice answer;
};

// The verdicts that a rule allows. Mostly the two are the same.
struct allowed {
    const struct rule_text *rule;
    enum sessions_verdict verdict, other;
};

static const char *shown_verdict(enum sessions_verdict verdict)
{
    return UNIT_ENUM(verdict, SESSIONS_NEW, SESSIONS_RETRY, SESSIONS_OLD,
                     SESSIONS_EXPIRED);
}

static void record_find(uint64_t client, uint64_t sequence)
{
    unit_call("sessions_find(client %" PRIu64 ", sequence %" PRIu64 ")", client,
              sequence);
}

static struct lookup look_up(const struct sessions *in, uint64_t client,
                             uint64_t sequence)
{
    struct lookup l = {in, client, sequence, .answer = slice_text("not set")};
    l.verdict = sessions_find(in, client, sequence, &l.answer);
    return l;
}

static struct allowed only(const struct rule_text *rule,
                           enum sessions_verdict verdict)
{
    return (struct allowed){rule, verdict, verdict};
}

static struct allowed allowed_for(const struct lookup *l)
{
    const struct session_facts *f = &slot_of(l->client)->facts;
    if (l->client == 0 || l->sequence == 0)
        return only(&MALFORMED, SESSIONS_EXPIRED);
    if (f->close > 0) // the close may count as an operation, or not
        return (struct allowed){
            &CLOSED, l->sequence > f->last ? SESSIONS_EXPIRED : SESSIONS_OLD,
            l->sequence > f->close ? SESSIONS_EXPIRED : SESSIONS_OLD};
    if (l->sequence == f->last)
        return f->has_answer ? only(&RETRY, SESSIONS_RETRY)
                             : only(&OLDEST_ANSWERS, SESSIONS_EXPIRED);
    if (l->sequence > f->last + 1)
        return only(&NUMBERS, SESSIONS_EXPIRED);
    return only(&NUMBERS, l->sequence > f->last ? SESSIONS_NEW : SESSIONS_OLD);
}

static struct slice head_of(const void *data, size_t size)
{
    return slice_of(data, size < HEAD_BYTES ? size : HEAD_BYTES);
}

static bool has_right_answer(const struct lookup *l)
{
    const struct known *k = slot_of(l->client);
    return l->verdict != SESSIONS_RETRY ||
           (l->answer.size == k->facts.answer_size &&
            slice_equal(head_of(l->answer.data, l->answer.size),
                        head_of(k->head, l->answer.size)));
}

// Shows whether sessions_find has misread a row, or an earlier call has left it
// wrong. sessions_fill omits an answer that is not a packed Kv.Answer.
static const char *shown_row(const struct lookup *l)
{
    const struct known *k = slot_of(l->client);
    struct slice head = head_of(k->head, k->facts.answer_size);
    Kv__Answer *recorded = kv__answer__unpack(NULL, head.size, head.data);
    const char *unanswered = recorded != NULL ? ", `answered` false" : "";
    kv__answer__free_unpacked(recorded, NULL);
    const char *text = "the client has no row";
    Kv__State state = KV__STATE__INIT;
    sessions_fill(l->in, &state);
    for (size_t i = 0; i < state.n_sessions; i++) {
        const Kv__Session *s = state.sessions[i];
        if (s->client == l->client)
            text = unit_text("the row has `last` %" PRIu64 ", `closed` %s%s",
                             s->last, unit_bool(s->closed),
                             s->answer ? ", `answered` true" : unanswered);
    }
    sessions_unfill(&state);
    return text;
}

// Unless the call `is_listed` already, it is recorded only if it is wrong.
static void judge_lookup(const struct lookup *l, bool is_listed)
{
    struct allowed allowed = allowed_for(l);
    bool fits = l->verdict == allowed.verdict || l->verdict == allowed.other;
    if (fits && has_right_answer(l))
        return;
    if (!is_listed) {
        unit_calls_end(); // a group would hide the call before this one
        record_find(l->client, l->sequence);
        unit_result("%s", shown_verdict(l->verdict));
    }
    const struct known *k = slot_of(l->client);
    rule_expect(allowed.rule, fits, "it returns %s; expected %s (%s)",
                shown_verdict(l->verdict), shown_verdict(allowed.verdict),
                unit_is_recording() ? shown_row(l) : "");
    size_t size = k->facts.answer_size;
    rule_expect(&RETRY, l->answer.size == size,
                "*answer has %zu bytes; expected %zu", l->answer.size, size);
    rule_expect(&RETRY, has_right_answer(l),
                "*answer begins with %s; expected %s",
                unit_quoted(head_of(l->answer.data, size)),
                unit_quoted(head_of(k->head, size)));
}

// Asks for the client's last operation, and for the one after it.
static void check_client(const struct sessions *in, uint64_t client)
{
    const struct session_facts *f = &slot_of(client)->facts;
    uint64_t next = (f->close > 0 ? f->close : f->last) + 1;
    if (f->last > 0) {
        struct lookup retry = look_up(in, client, f->last);
        judge_lookup(&retry, false);
    }
    struct lookup later = look_up(in, client, next);
    judge_lookup(&later, false);
}

// --- The table as a whole ----------------------------------------------------

static void expect_count(const struct rule_text *rule)
{
    rule_expect(rule, sessions_count(table) == seen.sessions,
                "sessions_count is %" PRIu32 "; expected %" PRIu32,
                sessions_count(table), seen.sessions);
}

static void expect_total_bytes(const struct rule_text *rule)
{
    rule_expect(rule, sessions_bytes(table) == seen.bytes,
                "sessions_bytes is %" PRIu64 "; expected %" PRIu64,
                sessions_bytes(table), seen.bytes);
}

static void check_sessions(uint64_t changed)
{
    if (seen.sessions > FEW || slot_of(changed)->facts.last == 0)
        check_client(table, changed);
    if (seen.sessions > FEW)
        return;
    for (const struct known *k = oldest(); k != NULL; k = next_younger(k))
        check_client(table, k->client);
}

// Finds the session that has had to go. A close may have made a session newer,
// so there can be several candidates.
static void check_removal(void)
{
    struct known *first = oldest();
    size_t latest_use = first->touched;
    seen.sessions--;
    expect_count(&LEAST_RECENT);
    for (struct known *k = first; k != NULL && k->recorded <= latest_use;
         k = next_younger(k)) {
        if (look_up(table, k->client, 1).verdict == SESSIONS_NEW) {
            note_lost_answer(k);
            k->facts = (struct session_facts){.last = 0};
            return;
        }
        if (k->touched < latest_use)
            latest_use = k->touched;
    }
    rule_expect(
        &LEAST_RECENT, false,
        "the table has removed a session, but not that of client %" PRIu64
        ", whose last record is the oldest",
        first->client);
}

// No scenario closes a session after a gap, and then reaches this limit. So the
// age of an answer is that of its record.
static void check_dropped_answers(void)
{
    rule_expect(&OLDEST_ANSWERS, sessions_bytes(table) <= SESSIONS_BYTES_MAX,
                "sessions_bytes is %" PRIu64 ", which is %" PRIu64 " too many",
                sessions_bytes(table),
                sessions_bytes(table) - SESSIONS_BYTES_MAX);
    struct known *k = oldest();
    for (; seen.bytes > SESSIONS_BYTES_MAX; k = next_younger(k))
        if (k->facts.answer_size > 0)
            note_lost_answer(k);
    expect_total_bytes(&OLDEST_ANSWERS);
    const struct known *older = oldest();
    for (int i = 0; i < FEW && older != NULL; i++, older = next_younger(older))
        check_client(table, older->client);
}

// --- The calls ---------------------------------------------------------------

enum sessions_verdict judged_sessions_find(uint64_t client, uint64_t sequence,
                                           struct slice *answer)
{
    record_find(client, sequence);
    struct lookup l = look_up(table, client, sequence);
    if (unit_is_recording())
        unit_result("%s", shown_verdict(l.verdict));
    judge_lookup(&l, true);
    *answer = l.answer;
    return l.verdict;
}

static void note_record(uint64_t client, uint64_t sequence, struct slice answer)
{
    struct known *k = slot_of(client);
    assert(sequence == k->facts.last + 1 && k->facts.close == 0);
    assert(seen.record_count < SLOTS - 1);
    seen.sessions += k->facts.last == 0;
    seen.bytes += answer.size - k->facts.answer_size;
    k->client = client;
    k->facts = (struct session_facts){
        .last = sequence, .has_answer = true, .answer_size = answer.size};
    k->recorded = k->touched = seen.record_count;
    seen.records[seen.record_count++] = k;
    if (answer.size > 0)
        memcpy(k->head, answer.data, head_of(answer.data, answer.size).size);
}

void judged_sessions_record(uint64_t client, uint64_t sequence,
                            struct slice answer)
{
    static unsigned char reused[HEAD_BYTES]; // as the store reuses its buffer
    note_record(client, sequence, answer);
    if (answer.size > 0 && answer.size <= HEAD_BYTES)
        answer.data = memcpy(reused, answer.data, answer.size);
    unit_call("sessions_record(client %" PRIu64 ", sequence %" PRIu64
              ", %zu bytes)",
              client, sequence, answer.size);
    sessions_record(table, client, sequence, answer);
    memset(reused, '?', sizeof reused);
    // A limit is to blame if this call has exceeded it, or if the table has
    // shrunk too early.
    bool is_over = seen.sessions > SESSIONS_MAX;
    if (is_over)
        check_removal();
    bool is_early =
        seen.sessions == SESSIONS_MAX && sessions_count(table) < seen.sessions;
    expect_count(is_over || is_early ? &LEAST_RECENT : &ONE_ANSWER);
    is_over = seen.bytes > SESSIONS_BYTES_MAX;
    if (is_over)
        check_dropped_answers();
    is_early = seen.bytes > SESSIONS_BYTES_MAX / 2 &&
               sessions_bytes(table) < seen.bytes;
    expect_total_bytes(is_over || is_early ? &OLDEST_ANSWERS : &ONE_ANSWER);
    check_sessions(client);
}

void judged_sessions_close(uint64_t client, uint64_t sequence)
{
    unit_call("sessions_close(client %" PRIu64 ", sequence %" PRIu64 ")",
              client, sequence);
    sessions_close(table, client, sequence);
    struct known *k = slot_of(client);
    uint64_t next = k->facts.last + 1;
    if (k->facts.last > 0 && sequence >= next) {
        k->touched = seen.record_count - 1;
        // After a gap, the session may stay open.
        if (sequence == next ||
            look_up(table, client, next).verdict != SESSIONS_NEW) {
            k->facts.close = sequence;
            note_lost_answer(k);
        }
    }
    expect_count(&CLOSING);
    expect_total_bytes(&CLOSING);
    check_sessions(client);
}

void judged_sessions_transfer(void)
{
    unit_call("(a state transfer copies the table, by the rows' fields)");
    Kv__State state = KV__STATE__INIT;
    sessions_fill(table, &state);
    struct sessions *copy = sessions_new();
    sessions_take(copy, &state); // after an error, sessions are missing
    sessions_unfill(&state);
    for (const struct known *k = oldest(); k != NULL; k = next_younger(k))
        if (k->facts.answer_size <= HEAD_BYTES)
            check_client(copy, k->client);
    sessions_free(copy);
}

void judged_sessions_free(void)
{
    sessions_free(table);
    table = NULL;
}

const struct sessions *judged_sessions_new(void)
{
    judged_sessions_free();
    for (size_t i = 0; i < seen.record_count; i++)
        *seen.records[i] = (struct known){.client = 0};
    seen.record_count = seen.first_record = 0;
    seen.sessions = 0;
    seen.bytes = 0;
    unit_scenario("with a new table");
    table = sessions_new();
    return table;
}
