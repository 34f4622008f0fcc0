// retired.h - two tests with a nemesis. Generated faults replace them; they
// remain so that their saved traces and seeds can be replayed.
#ifndef LAB2_TESTS_RETIRED_H
#define LAB2_TESTS_RETIRED_H

#include "grading/cluster.h"

#define RETIRED_NODES "views s1 s2 s3 c1 c2 c3 c4"
void one_thing_after_the_other(struct cluster *c);
void anything_at_any_time(struct cluster *c);

#endif
