/* peers.h -- the other servers with which this server communicates. Each has a slot with its
 * address and the state of what is being sent to it. */
#ifndef SERVER_STATE_PEERS_H
#define SERVER_STATE_PEERS_H

#include <stdbool.h>

#include "base/address.h"
#include "raft/raft.h"
#include "server/service/service.h"
#include "server/state/clocks.h"
#include "server/state/integrity.h"
#include "server/state/retention.h"
#include "server/state/snapshot_transfer.h"
#include "wire/frame.h"

struct shared;

/* The slot of another server, which has its own sender task. Slots follow the latest configuration
 * (peers_assign).
 *
 * A non-member peer is not in the latest configuration but must get a response: a leader or
 * candidate of a newer configuration, or a removed member that has to learn of its removal. It
 * keeps its slot until a member needs the slot. */
struct peer {
    raft_id id; /* 0 if the slot is free */
    bool non_member;
    char address[ADDRESS_MAX];
    /* The address has changed or the member was removed, so the sender must close its link in its
     * next iteration. peers_assign sets this flag, and the sender clears it. */
    bool stale_link;
    /* The sender's job holds entries that were read from disk; written by the sender. */
    bool loaded;
    /* The sender's job holds the unsent part of an outbox; written by the sender. */
    bool forwarding;
    bool connected; /* the link is open; for logs and the status; written by the sender */
    /* The reason why the peer last rejected this member, or 0. Each reason is logged once. Written
     * by the sender. */
    enum refusal_reason refused;
    /* Since when the peer has been giving that reason; written by the sender. */
    raft_time refused_since;
    /* When the sender next polls for messages even if it is not woken, or 0 for never. Written by
     * the sender. */
    raft_time poll_at;
    /* The time of the peer's last message or contact, or 0; written by receivers. */
    raft_time heard_at;
    /* When this member last began to transfer leadership to the peer, or 0 (successor.h). */
    raft_time transfer_began_at;
    /* `address` was found through a seed (join.c). The flag is cleared when the peer does not
     * respond there. */
    bool found;
    /* When to send the peer a hello with this member's new address. Written by the sender. */
    raft_time greet_at;
    /* The sender has not tried to reach the peer since this member started. The sender clears this
     * flag. */
    bool announcement_owed;
    /* The peer's last hello; for a non-member, only its field `peer` is set. If its addresses
     * differ from the configuration, `moved` is set, the addresses are used immediately, and the
     * leader's timer proposes them. */
    struct hello last_hello;
    bool moved;
    /* The peer is a non-member and the leader, so it must learn this member's address. */
    bool leads;
    struct about about; /* the peer's latest description of itself; written by receivers */
    /* The snapshot transfer to the peer; written by the sender and the snapshotter. */
    struct snapshot_out out;
    /* The response to the peer's snapshot chunks; a newer response replaces it. */
    struct chunk_taken response;
    bool response_owed; /* the response has yet to be sent; the sender clears this flag */
    /* The hash of the peer's store, and the time at which this member reports its own hash. */
    struct reported_hash reported;
    struct peer_space space;
    struct peer_clock clock;
    struct peer_counters counters;
};

/* These functions return the slot of the server `id`, or NULL if it has none. */
const struct peer *peer_find(const struct shared *s, raft_id id);
struct peer *peer_slot(struct shared *s, raft_id id);
/* Returns whether this member is the leader and has found that the member `id` has lost
 * acknowledged entries. */
bool peer_is_old_copy(const struct shared *s, raft_id id);
/* Records the description that the server `id` has sent of itself. */
void peer_record_about(struct shared *s, raft_id id, const struct about *about);
/* Counts the payload bytes of a frame from the server `id`. */
void peer_record_received(struct shared *s, raft_id id, size_t bytes);

/* Gives each member of the latest configuration a slot. Call it whenever membership.latest has
 * changed. */
void peers_assign(struct shared *s);

/* Makes each sender open its link, which tells the peer this member's current version and whether
 * it uses TLS. Two followers might otherwise never connect. There is no second attempt, because a
 * member that is not running has forgotten the earlier information anyway. */
void peers_announce_start(struct shared *s);
/* Returns whether the senders must send hellos to all members. That is the case while some member
 * may not know this server's address, until a committed configuration has the address. It is also
 * the case for a learner that knows no leader. */
bool peers_must_greet(const struct shared *s);
/* Records the current addresses in a hello. They are used immediately, because in a cluster of two
 * members, one of which has moved, no leader could otherwise be elected to commit the move. */
void peers_record_hello(struct shared *s, const struct hello *h);
/* Records the server that another member has named in response to this server's new address: the
 * leader or, if there is none, a voter. If that server is unknown here, or known at another
 * address, it is also sent a hello. */
void peers_record_leader(struct shared *s, raft_id leader, const char *address);
/* Records that the member `id` has responded at an address that is not in the configuration. Unless
 * the member is connected, it is contacted at that address. If it does not respond there
 * (peer_record_miss), its old address is used again. */
void peers_record_found(struct shared *s, raft_id id, const char *address);
void peer_record_miss(struct shared *s, struct peer *p);
/* Gives a free slot to an unknown server that must get a response, as a non-member. `address` comes
 * from its hello and may be "". The call has no effect for a member, or if no slot is free. */
void peers_add_non_member(struct shared *s, raft_id id, const char *address);

#endif
