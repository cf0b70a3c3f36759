/* inquiry_barrier.h -- performs the rounds of inquiries (auth/inquiry.h) as service calls. */
#ifndef API_COMMON_INQUIRY_BARRIER_H
#define API_COMMON_INQUIRY_BARRIER_H

#include "auth/inquiry.h"

struct api_context;
/* Creates the barrier and adds it to the event loop, which must not be running yet. */
struct inquiry_barrier *inquiry_barrier_new(struct api_context *api);
void inquiry_barrier_free(struct inquiry_barrier *b); /* call it before calls_free_spares */

/* Returns whether credentials may be rejected as wrong only after a successful round. That is the
 * case once the store has had users, because a token or password may have been replaced. Users from
 * the users file do not depend on the leader. */
bool inquiry_barrier_must_confirm(const struct api_context *api);

/* Begins a round. Pass this callback to inquiries_new, with the barrier as its context. */
inquiry_round inquiry_barrier_begin;

#endif
