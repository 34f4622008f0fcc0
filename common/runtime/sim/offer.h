// offer.h - hooks for when a test first offers faults to a search (../world.h).
#ifndef COMMON_RUNTIME_SIM_OFFER_H
#define COMMON_RUNTIME_SIM_OFFER_H

// Calls begin(arg) at that point. It may return repeatedly: see world_repeats.
void sim_at_offer(void (*begin)(void *arg), void *arg);

// Disables pruning: a search also tries faults that no node can observe. Used
// to test that the pruning is sound.
void sim_offer_every(void);

#endif
