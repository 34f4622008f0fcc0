// place.h - the directory of a playground, which no other one may use. In the
// end it is as it was before, apart from files that the user has put there.
//
// One thread.
#ifndef LAB4_PLACE_H
#define LAB4_PLACE_H

#include <stddef.h>

struct options;
struct table;

struct place {
    char *folder; // NULL: none is claimed
    bool is_new;  // place_claim has made it, under the name that was wanted
    bool is_temporary; // place_claim has made it, and has chosen its name
};

// Claims the directory `wanted`, which must be empty or not exist; NULL: a new
// one. The exit status: 0, or another one after a message; then nothing has
// changed.
int place_claim(struct place *p, const char *wanted);

// The log of a server. Owned.
char *place_log(const struct place *p, const char *server);

// The first letter of the names of a group's servers, and so of their files.
// Group 0 is the masters.
char place_letter(size_t group);

// STAFF BEGIN
// Whether an earlier playground has left a log of one of these servers.
bool place_ran_before(const struct options *o, char letter, size_t count);

// NULL, or a refusal (owned) if --disk holds more groups than --groups.
char *place_check_groups(const struct options *o);
// STAFF END

// Removes the files that the servers of the table have made there, and frees
// what is inside. Does nothing if no directory is claimed.
void place_release(struct place *p, const struct table *t);

#endif
