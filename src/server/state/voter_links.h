/* voter_links.h -- keeps the links that the next election needs, and reports those that are broken.
 *
 * Raft sends nothing between followers, so a firewall between them would show only when the leader
 * is lost. Each voting follower therefore sends its description (struct about) to the others every
 * LINK_PROBE_MS. That keeps the links open, even through a firewall that rejects new connections.
 *
 * A follower cannot tell a broken link from a stopped member, so its description just lists the
 * voters that it cannot reach. The leader calls a link "broken" if it stays listed while both of
 * its ends respond to the leader. */
#ifndef SERVER_STATE_VOTER_LINKS_H
#define SERVER_STATE_VOTER_LINKS_H

#include "raft/raft.h"
#include "server/service/condition.h"
#include "wire/members.h"

struct shared;
struct peer;

struct voter_links {
    raft_time probe_at;
    raft_time broken_after_ms; /* how long a link must stay listed */
    bool has_warned;           /* true if a link was broken at the last review */
};

struct peer_links {
    bool is_unreachable; /* true if the last send to the peer has failed; written by the sender */
    /* On the leader: since when the peer cannot reach the voter in each slot, or 0. */
    raft_time failing_since[RAFT_MEMBERS_MAX];
};

/* Call it every PEER_REVIEW_MS. */
void voter_links_review(struct shared *s, raft_time now);
/* Probes an unreachable peer at once, because its description shows that it is running. */
void voter_links_record_about(const struct shared *s, struct peer *p);

/* Returns whether a link from or to the peer was listed at the last review, however briefly. */
bool voter_links_are_failing(const struct shared *s, const struct peer *p);
/* Returns whether the voter must not count towards the fault tolerance of `config`. That holds for
 * at least one end of each broken link, so any majority of the other voters can elect a leader. */
bool voter_links_discount(const struct shared *s, raft_time now, const struct members *config, raft_id voter);
void voter_links_add_condition(const struct shared *s, raft_time now, struct conditions *out);

#endif
