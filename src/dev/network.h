/* network.h -- the network between the members of raftd dev: copies the bytes of their connections,
 * delays them, and discards them on a link that is cut. One thread at a time. */
#ifndef CMD_DEV_NETWORK_H
#define CMD_DEV_NETWORK_H

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

#include "cmd/limits.h"

/* All zero is a valid start. The owner may change the first two fields between calls. */
struct network {
    uint64_t latency_ms;
    bool is_cut[DEV_MEMBERS_MAX][DEV_MEMBERS_MAX];
    unsigned count;
    struct network_connection *connections[NETWORK_CONNECTIONS_MAX];
};

struct network_route {
    unsigned from, to; /* `to` is DEV_MEMBERS_MAX or more for a member started by hand */
};

/* Takes over the non-blocking descriptors, of which the first leads to the connecting member. */
void network_add(struct network *n, struct network_route route, const int fds[2]);
/* Fills out[2 * n->count], and returns the timeout for poll. */
int network_prepare_poll(const struct network *n, uint64_t now, struct pollfd *out);
/* Call it after that poll, and before the next network_add. */
void network_advance(struct network *n, uint64_t now, const struct pollfd *polled);
void network_clear(struct network *n);

#endif
