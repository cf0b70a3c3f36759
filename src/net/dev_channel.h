/* dev_channel.h -- the socket on which the members of raftd dev report to their parent process.
 *
 * All members share one socket, so its packets have one order. A member that raftd dev has not
 * started is not attached. See dev/README. */
#ifndef NET_DEV_CHANNEL_H
#define NET_DEV_CHANNEL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

enum dev_packet_type {
    DEV_PACKET_BLOCK,      /* the payload is a block of a recording (wire/recording.h) */
    DEV_PACKET_CONNECTION, /* the parent must relay between the two `fds` */
    DEV_PACKET_ACTION      /* sent by the parent itself, which defines the payload */
};

struct dev_packet {
    enum dev_packet_type type;
    unsigned member; /* 0 for a, 1 for b, and so on */
    unsigned port;   /* for a connection: the peer port that the member has connected to */
    int fds[2];      /* for a connection: the sockets towards the member and towards its peer */
};

/* ---- in raftd dev ---- */

/* Lets the new program attach to `channel`. Call it between fork and exec. On failure, returns
 * false and sets errno. */
bool dev_channel_pass_on(int channel, unsigned member);
/* Sends a packet, blocking while the channel is full. Returns ERR_CLOSED on failure. */
int dev_channel_send(int channel, struct dev_packet packet, struct view payload);
/* Receives a packet without blocking, and replaces *payload with up to payload->limit bytes.
 * Returns ERR_NOT_FOUND if there is no valid packet, or ERR_CLOSED if the channel was shut down. */
int dev_channel_receive(int channel, struct dev_packet *packet, struct bytes *payload);

/* ---- in a member ---- */

/* Attaches to the channel, if the parent has passed one on. Call it before any thread starts. */
void dev_channel_attach(void);
bool dev_channel_is_attached(void);
void dev_channel_report(struct view block);
/* Passes the new connection *fd to raftd dev, and replaces *fd with a socket that raftd dev relays
 * to that connection. Returns ERR_NO_RESOURCES or ERR_CLOSED on failure. */
int dev_channel_divert(int *fd, uint16_t port);

#endif
