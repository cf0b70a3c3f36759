/* priority.h -- moves leadership to the voters with the highest -leader-priority.
 *
 * Elections ignore priorities. Afterwards, the leader transfers leadership to a voter of higher
 * priority that has been "fit" for PRIORITY_WAIT_MS. A voter is fit if it is sound (successor.h),
 * reports that it is ready to lead, and has links to the other voters.
 *
 * Each failure of a leader is an outage, and so is a failed transfer. A voter's wait therefore
 * grows with each further "turn" at leading, until it exceeds the time for which a flapping member
 * stays up. Followers count the turns too, because any of them may be the next leader. A turn that
 * ends with a planned transfer, as in a restart, has caused no outage and does not count.
 *
 * A leader that an operator has chosen ignores priorities for that term. The previous leader tells
 * it so in its description (struct about), which precedes TimeoutNow on the link. */
#ifndef SERVER_STATE_PRIORITY_H
#define SERVER_STATE_PRIORITY_H

#include "raft/raft.h"
#include "server/state/timeline.h"
#include "wire/frame.h"

struct shared;
struct peer;

struct priority {
    raft_term chosen_term;      /* the term for which an operator has chosen this member, or 0 */
    raft_term resigned_term;    /* the last term in which it has begun a planned transfer, or 0 */
    raft_index reviewed_commit; /* the commit index at the last review */
    /* The commit index at the review before. A voter that has it counts as up to date. */
    raft_index required_match;
};

struct peer_priority {
    raft_time fit_since; /* on the leader; 0 if the peer is not fit */
    unsigned turns;
    raft_term last_turn;
    raft_time steady_since; /* when its last turn began, or it last became fit */
};

/* Begins a transfer if one is due. Call it every PEER_REVIEW_MS, after voter_links_review. */
void priority_review(struct shared *s, raft_time now);
/* Restarts the wait of a peer that connects again, because no review may see it restart. */
void priority_record_hello(struct peer *p);
/* Records that an operator has chosen this member, which already leads. */
void priority_keep_leadership(struct shared *s);
/* Records that this leader has begun a transfer. */
void priority_record_transfer(struct shared *s, enum timeline_cause cause);

/* Returns the rest of a fit peer's wait on this leader, or 0 if the peer is not waiting. */
raft_time priority_remaining_ms(const struct shared *s, raft_time now, const struct peer *p);
/* Returns whether a peer of higher priority should lead only as a last resort, because it is not
 * ready, or has failed repeatedly and is still waiting. */
bool priority_is_suspended(const struct shared *s, raft_time now, const struct peer *p);

/* Sets the fields of this member's description that concern only the peer `to`. */
void priority_describe(const struct shared *s, raft_time now, const struct peer *to, struct about *about);
/* Call it before `about` replaces the peer's previous description. */
void priority_record_about(struct shared *s, raft_id from, const struct about *about);

#endif
