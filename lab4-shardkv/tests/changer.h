// changer.h - an administrator who changes the configuration at random.
//
// "adm" retries each request until it is answered, and no other client changes
// anything. So every answer can be checked against the configurations so far.
#ifndef LAB4_TESTS_CHANGER_H
#define LAB4_TESTS_CHANGER_H

#include "lab4-shardkv/tests/groups.h"

enum {
    CHANGER_CONFIGS_MAX = 100,
};

enum changer_request {
    CHANGER_IDLE,
    CHANGER_QUERY,
    CHANGER_JOIN,
    CHANGER_LEAVE,
    CHANGER_MOVE
};

struct changer {
    struct cluster *c;
    struct fleet fleet;
    struct owners configs[CHANGER_CONFIGS_MAX];
    uint64_t newest;
    unsigned changes_left; // the test sets it; otherwise there are only Queries
    bool shrinks;      // a change is a Leave, as long as a group would remain
    char first_leaver; // if it shrinks; 0: any group
    int rest;          // mean ticks between two requests

    uint64_t ticks, requests, rolls; // so far
    enum changer_request runs;
    uint64_t number; // of a Query; the shard of a Move
    char group;      // of a change
};

// `groups` ("abc") have been started. Joins the first of them, or several.
// `groups` is borrowed, and the caller may remove a group that has left from
// it.
void changer_init(struct changer *a, struct cluster *c, const char *groups);

// Call at each tick: checks an answer, or may begin a request.
void changer_step(struct changer *a);
// Begins a change that leaves some group in the configuration.
void changer_begin_change(struct changer *a);
// Lets the group join, unless it is in the configuration.
void changer_join(struct changer *a, char group);
// Waits for the answer, if a request runs, and until a group has the shards.
void changer_finish(struct changer *a);

#endif
