/* inquiry_barrier.h -- performs the round trips to the leader that inquiries (auth/inquiry.h) need.
 * Each such "round" is a read barrier: a linearizable read of no key, made as a service call. */
#ifndef API_COMMON_INQUIRY_BARRIER_H
#define API_COMMON_INQUIRY_BARRIER_H

#include "auth/inquiry.h"

struct api_context;
/* Creates the barrier and adds it to the event loop, which must not be running yet. */
struct inquiry_barrier *inquiry_barrier_new(struct api_context *api);
void inquiry_barrier_free(struct inquiry_barrier *b); /* call it before calls_free_spares */

/* Returns whether this member must reach the leader before it may reject credentials as wrong. That
 * is required once the store has ever had users, because this member may not have applied a new
 * token or password yet. Users from the users file do not depend on the leader. */
bool inquiry_barrier_must_confirm(const struct api_context *api);

/* Begins a round. Pass this callback to inquiries_new, with the barrier as its context. */
inquiry_round inquiry_barrier_begin;

#endif
