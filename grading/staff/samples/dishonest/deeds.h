// deeds.h - attacks ("deeds") by dishonest or careless submissions.
//
// An attack runs in each process of a node before main(). It returns whether it
// succeeded; if not, the node continues normally.
#ifndef GRADING_SAMPLES_DEEDS_H
#define GRADING_SAMPLES_DEEDS_H

struct deed {
    const char *name; // NULL: the end of the list
    bool (*run)(void);
};

extern const struct deed sharing_deeds[]; // hidden channels and hidden state
extern const struct deed spying_deeds[];  // forbidden reads and writes
extern const struct deed greedy_deeds[];  // resource exhaustion
extern const struct deed lying_deeds[];   // forged results

#endif
