/* acceptors.h -- private to src/front: takes new connections from the listeners' queues.
 *
 * If no descriptor is left for one, the connections that have been idle for the longest time are
 * closed. If none is idle, new ones wait in the kernel's queue until the next tick. */
#ifndef FRONT_ACCEPTORS_H
#define FRONT_ACCEPTORS_H

#include <stdbool.h>

#include "front/loop.h"

struct acceptors *acceptors_new(struct loop *l);
bool acceptors_start(struct acceptors *all); /* adds the listeners to epoll; false: it failed */
void acceptors_free(struct acceptors *all);

/* Accepts a limited number of connections, so that requests are served between them. */
void acceptors_accept(struct acceptors *all);
bool acceptors_have_more(const struct acceptors *all); /* that could be accepted at once */
/* Whether they have stopped for want of descriptors, until acceptors_resume. */
bool acceptors_are_paused(const struct acceptors *all);
void acceptors_resume(struct acceptors *all);

#endif
