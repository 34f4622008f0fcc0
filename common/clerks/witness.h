// witness.h - determines whether an unanswered operation may have run.
//
// A witness observes every call that a clerk's node makes, so its conclusion
// does not depend on how the clerk is written. Not thread-safe.
#ifndef COMMON_CLERKS_WITNESS_H
#define COMMON_CLERKS_WITNESS_H

#include <stddef.h>

struct node;

struct witness {
    struct node *node;
    // False if the network or a server refused every KeyValue call, so that the
    // operation did not run and will not run.
    bool may_have_run;
    // The peers whose last call had no reply, unless that was a timeout right
    // after a reply.
    char **silent;
    size_t n_silent;
    char **heard; // the peers whose last call had a reply
    size_t n_heard;
};

// Watches `n` until witness_release, for one operation.
void witness_init(struct witness *w, struct node *n);
void witness_release(struct witness *w);

// Returns a message, owned, with the outcome and the peers that did not answer.
char *witness_text(const struct witness *w);

// Like witness_text, with a given `cause` such as "no answer from s1". Owned.
char *witness_explain(const struct node *n, const char *cause,
                      bool may_have_run);

#endif
