/* integrity.h -- checks that the members' stores are identical. This header has the state that the
 * mutex protects; wire/integrity.h has the frames.
 *
 * The applier records the store's hash after each entry (kv_store.h). Members report their hashes
 * to the leader, which compares each with its own hash at the same log index. A store is treated as
 * wrong only if a majority of all voters agree on a different hash. Silent members and members with
 * a quarantined store (see below) are not counted for either hash.
 * - If a majority agrees with the leader, a member that differs is notified of the mismatch.
 * - If the leader differs from a majority, it quarantines its own store and transfers leadership.
 * - If no majority agrees on a hash, nobody can tell which store is correct. With two voters, every
 *   mismatch is of this kind. The comparison is "undecided", which the leader tells its followers.
 *   All members refuse linearizable reads, but accept the writes that repair the stores.
 *   The leader sends no snapshots, because a copy of a wrong store would add a vote for the wrong
 *   hash. For the same reason, a new snapshot file is not sent until all members have reported.
 *
 * A store with corrupt records or pages is quarantined without any comparison.
 *
 * A quarantined store is one that is known to be wrong, and is no longer used. Its member logs the
 * quarantine, records it on disk, and reports it to the leader. The member applies nothing, serves
 * no reads, and transfers leadership. The leader sends it a snapshot (snapshot_transfer.h), which
 * ends the quarantine. The member's log is not affected, so it continues to acknowledge entries and
 * to vote. A sole voter cannot receive a snapshot, and stays quarantined until
 * `raftd recover -salvage` is run. */
#ifndef SERVER_STATE_INTEGRITY_H
#define SERVER_STATE_INTEGRITY_H

#include "base/err.h"
#include "server/service/service_types.h"
#include "server/state/limits.h"
#include "store/kv/kv_store.h"
#include "wire/frame.h"
#include "wire/integrity.h"

struct shared;
struct peer;

/* The leader's record of the hash that a peer has reported. */
struct reported_hash {
    raft_term term; /* the term of the report; reports from older terms are ignored */
    bool compared;
    /* A comparison of two hashes at the log index `index`: the peer's hash, `theirs`, and this
     * member's hash, `ours`. Their "difference" is theirs - ours. The fields normally describe the
     * newest comparison. If the hashes had the same nonzero difference at the peer's last
     * checkpoint, the fields describe that checkpoint instead. A checkpoint is an index whose hash
     * the members keep for longer than usual. */
    raft_index index;
    uint64_t theirs, ours;
    /* The newest index at which the two hashes were compared. At that index they differed by the
     * same amount as `theirs` and `ours` do. */
    raft_index last;
    /* The oldest index at which the hashes are known to have had this same difference. */
    raft_index from;
    /* The evidence that other peers agree with this member. agreed[i] is the first index, at or
     * after `from`, at which shared.peers[i] was found to have the same hash as this member. It is
     * 0 if there is no such index. */
    raft_index agreed[RAFT_MEMBERS_MAX];
    /* The number of consecutive reports whose hash differed from this member's, since a majority
     * last agreed with this member. */
    unsigned apart;
    bool quarantined; /* true if the peer has quarantined its store */
    /* If `quarantined` is set, the lowest index that a snapshot must have to replace the peer's
     * store. */
    raft_index applied;
    /* True if the peer has yet to be notified of a mismatch. The peer's sender task clears the
     * flag. */
    bool owed;
    bool logged; /* true if the difference has been logged */
    /* The peer's sender task writes the remaining fields. This one is the time at which this member
     * next sends the peer a hash report, if one of them is the leader. */
    raft_time report_at;
    /* Whether this leader has last told the peer that the comparison is undecided, and the last
     * term in which it was. */
    bool knows_undecided;
    raft_term undecided_term;
};

struct integrity {
    bool quarantined; /* true if this member's store differs or is corrupt */
    /* True once the quarantine has been recorded on disk, or recording it has failed. The scrubber
     * (the task that verifies all records) writes this field. */
    bool is_recorded;
    /* True if the member has no usable store. The old store was unreadable and was moved aside. It
     * cannot be rebuilt from the log, because the log no longer begins at the first entry. */
    bool empty;
    char reason[KV_REASON_MAX]; /* the reason for the quarantine, for the log and the status */
    /* The term whose leader currently reports that the comparison is undecided, or 0. */
    raft_term undecided_term;
    /* The hash after the last applied entry; its index is 0 if it is not known yet. */
    struct hash_at last;
    struct hash_at checkpoints[INTEGRITY_CHECKPOINTS], recent[INTEGRITY_RECENT];
    /* The scrubber, which verifies all records in the background, writes the fields of this
     * group. */
    raft_time scrub_at;
    /* The number of records checked, complete passes and corrupt records since startup. */
    uint64_t scrubbed, passes, corrupt;
};

/* ---- this member's store ---- */

/* Initializes s->integrity at startup, from the store's applied index and hash in *p. */
void integrity_begin(struct shared *s, const struct kv_position *p);
/* Records that `count` entries were applied, starting with `first`. hashes[i] is the store's hash
 * after the entry first + i. */
void integrity_applied(struct shared *s, raft_index first, unsigned count, const uint64_t *hashes);
/* Records that a leader's snapshot has replaced the store, which ends any quarantine. */
void integrity_installed(struct shared *s, const struct kv_position *p);
/* Quarantines this member's store, and logs `reason`, which is one line. Waiting reads and writes
 * end without a result. */
void integrity_quarantine(struct shared *s, const char *reason);
/* Returns the reason for the quarantine as clients may see it. The text is cut at its first colon,
 * because the details after it contain hashes or a key and are only for the log. */
struct why integrity_public_reason(const struct shared *s);
/* Quarantines the store because the record of `key` is corrupt, and copies the reason to `text`. */
void integrity_found_corruption(struct shared *s, struct view key, char *text, size_t size);
/* Quarantines the store because the history is corrupt near `revision`. */
void integrity_found_history_corruption(struct shared *s, raft_index revision);
void integrity_found_user_corruption(struct shared *s);
void integrity_found_corrupt_page(struct shared *s, uint64_t page);
/* Returns whether the store is quarantined, in which case nothing is applied or read. */
bool integrity_is_quarantined(const struct shared *s);
/* Returns whether the store is quarantined and this member is the only voter, so that no snapshot
 * will end the quarantine. */
bool integrity_needs_salvage(const struct shared *s);
/* Returns the remedy for a quarantined store, for the operator. */
const char *integrity_advice(const struct shared *s);

/* ---- comparing ---- */

/* Returns whether this leader's store may be wrong: a member's store differs, and no majority
 * agrees with the leader. */
bool integrity_is_disputed(const struct shared *s);
/* Returns whether the leader's store is disputed, and further reports are not expected to settle
 * the dispute. No store is then known to be right. A follower learns this from its leader. */
bool integrity_is_undecided(const struct shared *s);
/* Call it when a follower asks for a read index. While the comparison is undecided, the leader's
 * report then precedes its response, because the follower may have restarted. */
void integrity_note_read(struct shared *s, raft_id from);
/* Returns the comparison result for the member `id`, which may be this member, and sets *index to
 * the index of the comparison. Only the leader knows the results of other members. */
enum service_store integrity_of(const struct shared *s, raft_id id, raft_index *index);

/* Returns when the sender task has a mismatch notice or a report to send to `p`, or RAFT_NEVER. */
raft_time integrity_due(const struct shared *s, const struct peer *p);
/* Encodes the mismatch notice or report that is due for `p`. Returns false if there is nothing to
 * send after all. */
bool integrity_next(struct shared *s, raft_time now, struct peer *p, enum frame_type *type, struct bytes *frame);
/* These functions handle a hash report and a mismatch notice from the peer whose handshake is `h`.
 * They return ERR_MALFORMED if the message names a different sender than `h`. */
enum err integrity_reported(struct shared *s, const struct hello *h, const struct hash_report *r);
enum err integrity_mismatched(struct shared *s, const struct hello *h, const struct hash_mismatch *v);
/* Returns whether the leader must send `p` a snapshot because `p` has quarantined its store. */
bool integrity_needs_snapshot(const struct shared *s, const struct peer *p);

#endif
