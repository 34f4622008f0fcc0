// kv.h - the names that functions of common/kv/ had in earlier releases.
//
// Programs that use them still build. New code uses the new names. The headers
// that declare the functions include this one.
#ifndef COMMON_COMPAT_KV_H
#define COMMON_COMPAT_KV_H

#include "common/kv/sessions.h"

#define SESSIONS_AGAIN SESSIONS_RETRY
#define SESSIONS_LATE SESSIONS_OLD

// Wrap sessions_find and sessions_record for answers of type Kv.Answer. *answer
// is borrowed until the next call.
enum sessions_verdict sessions_check(struct sessions *s, uint64_t client,
                                     uint64_t sequence,
                                     const Kv__Answer **answer);
void sessions_note(struct sessions *s, uint64_t client, uint64_t sequence,
                   const Kv__Answer *answer);

// Where sessions_check keeps its answer; sessions_free frees it.
Kv__Answer **sessions_checked(struct sessions *s);

#endif
