/* peers.h -- the other servers with which this server communicates. Each has a slot with its
 * address and the state of what is being sent to it.
 *
 * Each slot has a "sender", the task that sends to that server over a connection called its link. A
 * "hello" is the first frame on a link; it carries the identity and addresses of the server that
 * opened the link.
 *
 * The addresses in a hello normally replace those in the configuration. However, etcd changes a
 * peer URL with MemberUpdate, and ignores the flag at a restart. A member that was started as etcd
 * therefore "keeps" its configured peer address, unless it is moving to an address that is new in
 * its flags. Its hello still has the address with which it started. If the two addresses differ,
 * senders stay on a link that works, and otherwise try both in turn. */
#ifndef SERVER_STATE_PEERS_H
#define SERVER_STATE_PEERS_H

#include "base/address.h"
#include "raft/raft.h"
#include "server/service/service_types.h"
#include "server/state/clocks.h"
#include "server/state/integrity.h"
#include "server/state/priority.h"
#include "server/state/retention.h"
#include "server/state/snapshot_transfer.h"
#include "server/state/voter_links.h"
#include "wire/frame.h"

struct shared;

/* The slot of another server, which has its own sender task. peers_assign gives each member of the
 * latest configuration a slot.
 *
 * A non-member peer is not in the latest configuration but must get a response: a leader or
 * candidate of a newer configuration, or a removed member that has to learn of its removal. It
 * keeps its slot until a member needs the slot. */
struct peer {
    raft_id id; /* 0 if the slot is free */
    bool non_member;
    char address[ADDRESS_MAX];
    /* True if the sender must close its link in its next iteration, because the address has changed
     * or the member was removed. peers_assign sets this flag, and the sender clears it. */
    bool stale_link;
    /* True if the sender has read entries from disk and has yet to send them. Written by the
     * sender. */
    bool loaded;
    /* True if the sender has sent only a part of the messages that it has taken from the event
     * loop's queue (shared.outboxes), such as forwarded client requests. Written by the sender. */
    bool forwarding;
    /* True if the link is open. Written by the sender, for log lines and the status. */
    bool connected;
    /* The reason why the peer last rejected this member, or 0. Each reason is logged once. Written
     * by the sender. */
    enum refusal_reason refused;
    /* When the peer first rejected this member for the reason in `refused`. Written by the
     * sender. */
    raft_time refused_since;
    /* When the sender next checks for messages to send, even if it is not woken, or 0 for never.
     * Written by the sender. */
    raft_time poll_at;
    /* When a message or other data last arrived from the peer, or 0. Written by the receiver
     * threads. */
    raft_time heard_at;
    /* When this member last began to transfer leadership to the peer, or 0 (successor.h). */
    raft_time transfer_began_at;
    raft_term transfer_term; /* in which that transfer began */
    /* The term in which this leader recorded the loss of the peer, or 0 after its return
     * (timeline.h). */
    raft_term lost_term;
    /* True if the seeker task (join/seeker.c) has found `address` by querying the servers in -join
     * or -cluster. The flag is cleared when the peer does not respond at that address. */
    bool found;
    /* When to send the peer a hello with this member's new address. Written by the sender. */
    raft_time greet_at;
    /* True if the sender is to send this member's description, after a start, as a probe
     * (voter_links.h) or before a transfer (priority.h). The sender clears this flag. */
    bool announcement_owed;
    /* The peer's last hello. For a non-member, only last_hello.peer is set. If the addresses in the
     * hello differ from the configuration, `moved` is true. The new addresses are then used
     * immediately, and the leader proposes a configuration that contains them. */
    struct hello last_hello;
    bool moved;
    /* True if the peer is the leader but is not in this member's configuration. Like the members,
     * it must be told when this member's address changes. */
    bool leads;
    /* The peer's latest description of itself, such as its version. Written by the receiver
     * threads. */
    struct about about;
    /* The state of the snapshot transfer to the peer. Written by the sender, and by the task that
     * writes the snapshot file (the snapshotter). */
    struct snapshot_out out;
    /* This member's response to the snapshot chunks that the peer has sent. Only the newest
     * response is kept. */
    struct chunk_taken response;
    /* True if `response` has yet to be sent. The sender clears this flag. */
    bool response_owed;
    /* The hash that the peer has reported for its store, and the time at which this member next
     * reports its own hash to the peer. */
    struct reported_hash reported;
    struct peer_space space;
    struct peer_clock clock;
    struct peer_links links;
    struct peer_priority priority;
    struct peer_counters counters;
    uint32_t round_trip_us; /* TCP's recent minimum, or 0. Written by the sender. */
};

/* These functions return the slot of the server `id`, or NULL if it has none. */
const struct peer *peer_find(const struct shared *s, raft_id id);
struct peer *peer_slot(struct shared *s, raft_id id);
/* Returns whether this member is the leader and has found that the member `id` has lost
 * acknowledged entries. */
bool peer_is_old_copy(const struct shared *s, raft_id id);
/* Records the description that the server `id` has sent of itself, such as its version. */
void peer_record_about(struct shared *s, raft_id id, const struct about *about);
/* Returns whether the member `id`, which may be this one, keeps its configured peer address. */
bool peer_keeps_address(const struct shared *s, raft_id id);
/* Counts the payload bytes of a frame from the server `id`. */
void peer_record_received(struct shared *s, raft_id id, size_t bytes);

/* Gives each member of the latest configuration a slot. Call it whenever membership.latest has
 * changed. */
void peers_assign(struct shared *s);

/* Makes each sender open its link once after startup. That tells the peer which raftd version this
 * member now runs, and whether this member uses TLS. A learner and a follower might otherwise never
 * connect. A failed attempt is not repeated, because it means that the peer is not running. A peer
 * that starts later has no outdated information about this member. */
void peers_announce_start(struct shared *s);
/* If this member's name was shortened, sends its description with the full name to the member `id`.
 * An open link is used, so two members do not keep answering each other's hellos. */
void peers_announce_name(struct shared *s, raft_id id);
/* Returns whether the senders must keep sending hellos to all members. They must do so after this
 * server's address has changed, until a committed configuration has the new address. They must also
 * do so while this server knows no leader, if it is a learner or its configured peer address is not
 * the one with which it started. */
bool peers_must_greet(const struct shared *s);
/* Records the peer's current addresses from its hello. The addresses are used immediately, without
 * waiting for a configuration entry. Waiting could block a cluster of two members in which one has
 * moved. Only a leader can commit the entry, and the members need the new address to elect a
 * leader. */
void peers_record_hello(struct shared *s, const struct hello *h);
/* Records the server `leader`, which a peer has named in its response to this member's hello. A
 * peer names its leader, or some voter if the peer knows no leader. If `leader` or its `address` is
 * new to this member, this member also sends a hello to `leader`. The call has no effect unless
 * peers_must_greet returns true. */
void peers_record_leader(struct shared *s, raft_id leader, const char *address);
/* Records that the member `id` has responded at an address that is not in the configuration. The
 * sender switches to that address, unless its link is already open. If the member does not respond
 * there (peer_record_miss), the sender returns to the old address. */
void peers_record_found(struct shared *s, raft_id id, const char *address);
void peer_record_miss(struct shared *s, struct peer *p);
/* Gives a free slot to a server that is not a member but must get a response. `address` comes from
 * that server's hello and may be "". The call has no effect for a member, or if no slot is free. */
void peers_add_non_member(struct shared *s, raft_id id, const char *address);

#endif
