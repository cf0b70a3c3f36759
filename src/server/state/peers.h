/* peers.h -- the other servers that this one talks to: a slot for each, with its address and what
 * is on its way to it. */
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

/* The slot of one other server and its sender. Slots follow the latest configuration
 * (peers_assign).
 *
 * A non-member peer is not in the latest configuration but must get a reply: a leader or candidate
 * of a newer configuration, or a removed member that has to learn of its removal. It keeps its slot
 * until a member needs that. */
struct peer {
    raft_id id; /* 0: free */
    bool non_member;
    char address[ADDRESS_MAX];
    /* The address changed or the member was removed: the sender closes its link in its next round.
     * Set by peers_assign, cleared by the sender. */
    bool stale_link;
    bool loaded;     /* the sender's job has entries read from disk; the sender alone */
    bool forwarding; /* its job has the rest of an outbox; the sender alone */
    bool connected;  /* for logs and status; the sender alone */
    /* Why it last refused this member, logged once for each reason; 0: it did not; the sender
     * alone. */
    enum refusal_reason refused;
    raft_time refused_since; /* for that reason; the sender alone */
    /* When the sender looks for something to send, even if not woken; 0: never; it alone. */
    raft_time look_at;
    raft_time heard_at; /* its last message or contact; 0: none yet; receivers */
    /* When this member last began to hand leadership to it; 0: never (successor.h). */
    raft_time asked_to_lead_at;
    /* The address was found by an option (join.c); cleared when it does not answer there. */
    bool found;
    /* When to send it a hello with this member's new address; the sender alone. */
    raft_time greet_at;
    /* The sender has not tried to reach it since this member started; the sender clears it. */
    bool announcement_owed;
    /* Its last hello; of a non-member only `peer`. If the addresses differ from the configuration
     * (`moved`), they are used at once, and the leader's timer proposes them. */
    struct hello told;
    bool moved;
    bool leads;                    /* a non-member that leads: it must learn our address */
    struct about about;            /* what it said of itself last; receivers */
    struct snapshot_out out;       /* the snapshot transfer to it; sender and snapshotter */
    struct chunk_taken answer;     /* to its snapshot chunks; a newer one replaces it */
    bool answer_owed;              /* the sender clears it */
    struct reported_hash reported; /* the hash of its store, and when this member reports its own */
    struct peer_space space;
    struct peer_clock clock;
    struct peer_counters counters;
};

/* NULL: that server has no slot. */
const struct peer *peer_find(const struct shared *s, raft_id id);
struct peer *peer_slot(struct shared *s, raft_id id);
/* Whether this member leads, and has found that member `id` has lost acknowledged entries. */
bool peer_is_old_copy(const struct shared *s, raft_id id);
/* Server `id` told about itself. */
void peer_note_about(struct shared *s, raft_id id, const struct about *about);
/* Counts the payload of a frame from server `id`. */
void peer_note_received(struct shared *s, raft_id id, size_t bytes);

/* Gives each member of the latest configuration a slot. Call it whenever membership.latest
 * is another one. */
void peers_assign(struct shared *s);

/* Makes each sender open its link, which tells the peer the version and the TLS of this start. Two
 * followers might otherwise never connect. There is no second attempt: a member that does not run
 * has forgotten what it was told before. */
void peers_announce_start(struct shared *s);
/* Whether some member may not know this server's address: senders then greet all members, until a
 * committed configuration has the address. So do those of a learner that knows no leader. */
bool peers_must_greet(const struct shared *s);
/* A hello tells the present addresses of its sender. They are used at once: with two members of
 * which one moved, no leader could be elected that would commit the move. */
void peers_note_hello(struct shared *s, const struct hello *h);
/* This server moved, and a member that it told so named the leader, or a voter where nobody leads.
 * If that one is unknown here, or known at another address, it is greeted, too. */
void peers_note_leader(struct shared *s, raft_id leader, const char *address);
/* Member `id` answered at an address that the configuration does not have. It is tried there unless
 * it is connected; when it does not answer there (peer_note_miss), it is tried at its old
 * address. */
void peers_note_found(struct shared *s, raft_id id, const char *address);
void peer_note_miss(struct shared *s, struct peer *p);
/* An unknown server must get a reply: gives it a free slot as a non-member at `address` (from its
 * hello; may be ""). For a member, or without a free slot, nothing happens. */
void peers_add_non_member(struct shared *s, raft_id id, const char *address);

#endif
