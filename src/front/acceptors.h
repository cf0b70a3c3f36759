/* acceptors.h -- private to src/front: accepts new connections on the listening sockets.
 *
 * If no descriptor is left for a new connection, other connections are ended (shedding.h). If none
 * may be ended, accepting is paused, and new connections wait in the kernel's queue. The pause ends
 * when the event loop next checks its timeouts. */
#ifndef FRONT_ACCEPTORS_H
#define FRONT_ACCEPTORS_H

#include "front/loop.h"

struct acceptors *acceptors_new(struct loop *l);
bool acceptors_start(struct acceptors *all); /* adds the listeners to epoll; false on failure */
void acceptors_free(struct acceptors *all);

/* Accepts up to LOOP_ACCEPTED_MAX connections from each listener. The limit keeps a flood of new
 * connections from delaying the requests of other clients. */
void acceptors_accept(struct acceptors *all);
/* Returns whether more connections could be accepted immediately. */
bool acceptors_have_more(const struct acceptors *all);
/* Returns whether accepting is paused for lack of descriptors. acceptors_resume ends the pause. */
bool acceptors_are_paused(const struct acceptors *all);
void acceptors_resume(struct acceptors *all);

#endif
