// seal.h - tells whether an output directory holds exactly a job's parts.
//
// A finished job leaves a *seal*: the empty file OUT/_SUCCESS-COUNT-CHECKSUM,
// whose name has the number of parts and a checksum of their bytes. It is empty
// so that `cat` prints only the output when it is given all files, and it is
// not hidden so that `cp` then copies it.
//
// Versions up to 11.0 wrote no seal, and an incomplete copy may lack it.
// Nothing else can show that such parts are complete.
#ifndef LAB1_SEAL_H
#define LAB1_SEAL_H

#include <stdint.h>

#define SEAL_PREFIX "_SUCCESS-"

// Seals the `count` parts in `out`. The draft is written below `temporary`.
// Returns NULL, or an error message (owned).
char *seal_write(const char *out, const char *temporary, uint32_t count);

// Counts the parts in `out`, and compares them with the seal if *is_sealed.
// Returns NULL, or an error message (owned) if a part is known to be missing or
// wrong.
char *seal_check(const char *out, uint32_t *count, bool *is_sealed);

#endif
