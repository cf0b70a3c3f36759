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
    DEV_PACKET_CONNECTION, /* the parent is to relay between `fds` */
    DEV_PACKET_ACTION      /* from the parent itself, which defines the payload */
};

struct dev_packet {
    enum dev_packet_type type;
    unsigned member; /* 0 for a, 1 for b, and so on */
    unsigned port;   /* of a connection: the peer port that the member has connected to */
    int fds[2];      /* of a connection: towards the member, and towards its peer */
};

/* ---- in raftd dev ---- */

/* Between fork and exec: lets the new program attach to `channel`. False: see errno. */
bool dev_channel_pass_on(int channel, unsigned member);
/* Waits while the channel is full. ERR_CLOSED. */
int dev_channel_send(int channel, struct dev_packet packet, struct view payload);
/* Does not wait. Replaces *payload with up to payload->limit bytes. ERR_NOT_FOUND: there is no
 * valid packet; ERR_CLOSED: the channel was shut down. */
int dev_channel_receive(int channel, struct dev_packet *packet, struct bytes *payload);

/* ---- in a member ---- */

void dev_channel_attach(void); /* if a channel was passed on; before any thread starts */
bool dev_channel_is_attached(void);
void dev_channel_report(struct view block);
/* Hands the new connection *fd to raftd dev, and replaces it by a socket that raftd dev relays to
 * that connection. ERR_NO_RESOURCES, ERR_CLOSED. */
int dev_channel_divert(int *fd, uint16_t port);

#endif
