/* network.h -- the network between the members of raftd dev. It copies and delays the bytes of
 * their connections, and discards the bytes between two members that the user has cut off from each
 * other. Only one thread at a time may use it. */
#ifndef DEV_NETWORK_H
#define DEV_NETWORK_H

#include <poll.h>
#include <stdint.h>

#include "dev/limits.h"

/* An all-zero struct is a valid initial state. The owner may change latency_ms and is_cut between
 * calls. */
struct network {
    uint64_t latency_ms;
    bool is_cut[DEV_MEMBERS_MAX][DEV_MEMBERS_MAX];
    unsigned count;
    struct network_connection *connections[NETWORK_CONNECTIONS_MAX];
};

struct network_route {
    /* Member numbers. `to` is DEV_MEMBERS_MAX or more if raftd dev did not start that member. */
    unsigned from, to;
};

/* Adds a connection, and takes ownership of its non-blocking descriptors. fds[0] leads to the
 * connecting member. */
void network_add(struct network *n, struct network_route route, const int fds[2]);
/* Prepares a call of poll(2). Fills in two elements of `out` for each connection, and returns the
 * timeout. */
int network_prepare_poll(const struct network *n, uint64_t now, struct pollfd *out);
/* Reads and writes the connections that poll(2) has reported as ready in `polled`. network_add must
 * not be called between network_prepare_poll and this call. */
void network_advance(struct network *n, uint64_t now, const struct pollfd *polled);
void network_clear(struct network *n);

#endif
