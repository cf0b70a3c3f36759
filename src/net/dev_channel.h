/* dev_channel.h -- the "channel", a socket on which the members of raftd dev report to their parent
 * process.
 *
 * All members write to one socket, so the parent receives their packets in a single order. Only a
 * member that raftd dev has started is "attached", that is, connected to this socket. See
 * dev/README. */
#ifndef NET_DEV_CHANNEL_H
#define NET_DEV_CHANNEL_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

enum dev_packet_type {
    /* The payload records the Raft core's state or input (wire/recording.h). */
    DEV_PACKET_BLOCK,
    DEV_PACKET_CONNECTION, /* a new peer connection; the parent must copy between the two `fds` */
    DEV_PACKET_ACTION      /* an event for the parent itself, such as a member's exit */
};

struct dev_packet {
    enum dev_packet_type type;
    unsigned member; /* 0 for a, 1 for b, and so on */
    unsigned port;   /* for DEV_PACKET_CONNECTION: the peer port that the member connected to */
    int fds[2];      /* for DEV_PACKET_CONNECTION: the sockets to the member and to its peer */
};

/* ---- in raftd dev ---- */

/* Makes `channel` available to the member that is about to be executed. Call it in the child
 * process, between fork and exec. On failure, returns false and sets errno. */
bool dev_channel_pass_on(int channel, unsigned member);
/* Sends a packet, blocking while the channel is full. Returns ERR_CLOSED on failure. */
enum err dev_channel_send(int channel, struct dev_packet packet, struct view payload);
/* Receives a packet without blocking, and replaces *payload with up to payload->limit bytes.
 * Returns ERR_NOT_FOUND if there is no valid packet, or ERR_CLOSED if the channel was shut down. */
enum err dev_channel_receive(int channel, struct dev_packet *packet, struct bytes *payload);

/* ---- in a member ---- */

/* Attaches to the channel, if the parent has passed one on. Call it before any thread starts. */
void dev_channel_attach(void);
bool dev_channel_is_attached(void);
void dev_channel_report(struct view block);
/* Routes a new peer connection through raftd dev, which can then delay or cut it. Passes *fd to
 * raftd dev, and replaces *fd with a socket to raftd dev, which copies the data between the two.
 * Returns ERR_NO_RESOURCES or ERR_CLOSED on failure. */
enum err dev_channel_divert(int *fd, uint16_t port);

#endif
