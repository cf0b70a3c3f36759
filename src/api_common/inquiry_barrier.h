/* inquiry_barrier.h -- makes the rounds of inquiries (auth/inquiry.h) as calls of the service. */
#ifndef API_COMMON_INQUIRY_BARRIER_H
#define API_COMMON_INQUIRY_BARRIER_H

#include "auth/inquiry.h"

struct api_context;
/* Adds itself to the event loop, which must not run yet. */
struct inquiry_barrier *inquiry_barrier_new(struct api_context *api);
void inquiry_barrier_free(struct inquiry_barrier *b); /* before calls_free_spares */

/* Whether credentials count as wrong only after a successful round. That holds once the store has
 * had users: a token or password may have been replaced. A users file needs no leader. */
bool inquiry_barrier_must_confirm(const struct api_context *api);

/* Its context is the barrier. */
inquiry_round inquiry_barrier_begin;

#endif
