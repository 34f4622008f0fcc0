// mix.h - clients that send a random mix of requests, within the limits of the
// assignment. Their replies are judged by the rules of the steps so far.
//
// The values have mixed sizes. A Put has a fresh, a used, an old or an empty
// context. Several requests often run at once. All choices come from the seed.
#ifndef LAB5_TESTS_MIX_H
#define LAB5_TESTS_MIX_H

#include "lab5-causal/tests/clients.h"
#include "lab5-causal/tests/stamps.h"

// The steps of the assignment, named for what they add.
enum store_step {
    STEP_SIBLINGS = 2,
    STEP_GOSSIP,
    STEP_CRASHES,
    STEP_STAMPS,
    STEP_SESSIONS,
};

enum {
    SIBLINGS_MAX = 128,    // of one key
    BUSY_KEY = 5,          // for writes that go on while servers converge
    SLOW_TICKS = 5,        // the delay of a call that "Convergence" allows
    WRITTEN_MAX = 4000000, // bytes of keys and values in one test
    READER = CLIENTS,      // it reads whole servers, and sends no other request
    MIXERS = CLIENTS - 1,  // the clients from c1 to this one send the mix
};

struct mix {
    struct run *r;
    enum store_step step;
    struct wall_clocks clocks;
    int absent;        // a paused server, which gets no requests; 0: none
    bool is_crash_due; // so a request may get no reply
    int written;       // bytes so far
    int puts[KEYS];    // so far; each of them may still be a sibling
    bool has_emptied;  // some Put had the empty value
    struct mixer {
        int64_t begun_ms; // its server's wall clock when its request began
        // A context that it has kept for later.
        int kept_key, kept_get;
        struct token kept;
    } of[CLIENTS + 1];
};

struct mix *mix_begin(struct cluster *c, int servers, enum store_step step);
// Judges the history and frees `m`. It does not wait for convergence.
void mix_end(struct mix *m);

int mix_below(struct mix *m, int n);
bool mix_chance(struct mix *m, int percent);
int mix_pick_server(struct mix *m);

// Sends so many requests, or groups of them. Ticks pass between some of them.
void mix_work(struct mix *m, int turns);

// Both run one request, retry while the server is behind, and return its index.
// They do not judge the history, which takes long.
int mix_put(struct mix *m, int client, int server, int key, int bytes);
int mix_get(struct mix *m, int client, int server, int key);
// These send one request, and accept the reply "behind".
void mix_try_put(struct mix *m, int client, int server, int key);
void mix_try_get(struct mix *m, int client, int server, int key);
// Returns a size of up to VALUE_BYTES_MAX for a value.
int mix_pick_bytes(struct mix *m, int large_percent);

// A new client reads all written keys at this server. With sessions it does so
// twice, since the last key may have causes in the first.
void mix_read_server(struct mix *m, int server);

// Fails the test unless all servers have all writes within SOON ticks.
// Meanwhile a client keeps writing BUSY_KEY, if `is_busy`.
void mix_expect_convergence(struct mix *m, bool is_busy);

#endif
