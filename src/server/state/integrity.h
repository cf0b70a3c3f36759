/* integrity.h -- whether the members' stores are the same, as far as the lock guards it;
 * wire/integrity.h has the frames.
 *
 * The applier notes the store's hash after each entry (kv_store.h). Members report theirs to the
 * leader, which compares it with its own at the same log index. A store is treated as wrong only
 * if a majority of all voters report the same other hash; silent members, and members with a
 * quarantined store, count for neither side:
 * - a member that differs from a leader with such a majority is told of the mismatch;
 * - a leader that differs from such a majority quarantines its own store and hands over;
 * - without such a majority (always with two voters) nobody can tell which store is right. All go
 *   on with what they have, an operator is told, and the leader sends no snapshots, since a copy
 *   of a wrong store would count as a second opinion. For the same reason a new snapshot file is
 *   not sent before all members have reported.
 *
 * A store with corrupt records or pages is quarantined without any comparison.
 *
 * A member with a quarantined store logs it, notes it on disk, applies nothing, serves no reads,
 * hands over leadership and reports it; the leader sends it a snapshot (snapshot_transfer.h),
 * which ends the quarantine. Its log is not affected: it goes on acknowledging and voting. The only
 * voter has nobody to send a snapshot, and stays quarantined until raftd recover -salvage. */
#ifndef SERVER_STATE_INTEGRITY_H
#define SERVER_STATE_INTEGRITY_H

#include <stdbool.h>

#include "server/service/service.h"
#include "server/state/limits.h"
#include "store/kv/kv_store.h"
#include "wire/frame.h"
#include "wire/integrity.h"

struct shared;
struct peer;

/* The hash that a peer reported, for a leader. */
struct reported_hash {
    raft_term term; /* the term of the report; reports of older terms do not count */
    bool compared;
    raft_index index; /* the last index at which its hash and ours were both known */
    uint64_t theirs, ours;
    raft_index last; /* the difference is still the same there; `index` may be an older place
                      * (a checkpoint) */
    raft_index from; /* it has differed by the same amount since there */
    /* For each peer, the first place since `from` at which it agreed with us; 0: none yet. */
    raft_index agreed[RAFT_MEMBERS_MAX];
    unsigned apart;      /* how many reports in a row differed */
    bool quarantined;    /* it has quarantined its store */
    raft_index applied;  /* then: the least index of a snapshot for it */
    bool owed;           /* a mismatch is to be sent to it; the sender clears it */
    bool logged;         /* the difference */
    raft_time report_at; /* when to report to it next, if it leads; the sender */
};

struct integrity {
    bool quarantined; /* this member's store differs or is corrupt */
    bool noted;       /* the quarantine is noted on disk, or could not be; the scrubber */
    /* There is no store any more: it was set aside, and the log does not reach back to its
     * beginning. */
    bool empty;
    char reason[KV_REASON_MAX]; /* for the log and the status */
    struct hash_at last;        /* after the last applied entry; index 0: not known yet */
    struct hash_at checkpoints[INTEGRITY_CHECKPOINTS], recent[INTEGRITY_RECENT];
    /* the scrubber's */
    raft_time scrub_at;
    /* Records checked, complete passes and corrupt records since the start. */
    uint64_t scrubbed, passes, corrupt;
};

/* ---- this member's store ---- */

void integrity_begin(struct shared *s, const struct kv_position *p); /* as found at a start */
/* Entries first .. first + count - 1 were applied; hashes[i] is the store's hash after entry first
 * + i. */
void integrity_applied(struct shared *s, raft_index first, unsigned count, const uint64_t *hashes);
/* A leader's snapshot replaced the store. */
void integrity_installed(struct shared *s, const struct kv_position *p);
/* Quarantines this member's store for this reason, a line of the log. Waiting reads and writes get
 * no answer. */
void integrity_quarantine(struct shared *s, const char *reason);
/* The reason for clients: without the fields after its colon, which name hashes or a key and are
 * for the log alone. */
struct why integrity_public_reason(const struct shared *s);
/* The same for the corrupt record of `key`; writes the reason to `text`, too. */
void integrity_found_corruption(struct shared *s, struct view key, char *text, size_t size);
void integrity_found_history_corruption(struct shared *s, raft_index revision); /* near that one */
void integrity_found_user_corruption(struct shared *s);
void integrity_found_corrupt_page(struct shared *s, uint64_t page);
/* Whether the store is quarantined: nothing is applied or read. */
bool integrity_is_quarantined(const struct shared *s);
/* Whether it is, and this member is the only voter, so that no snapshot will end that. */
bool integrity_needs_salvage(const struct shared *s);
/* The operator's next step for a quarantined store. */
const char *integrity_advice(const struct shared *s);

/* ---- comparing ---- */

/* Whether a leader's store may be the wrong one: a member differs, and there is no majority for
 * the leader's. */
bool integrity_is_disputed(const struct shared *s);
/* The result for member `id` (this one, too), and its index; only a leader knows it of others. */
enum service_store integrity_of(const struct shared *s, raft_id id, raft_index *index);

/* When the sender has a mismatch or a report for p; RAFT_NEVER: nothing. */
raft_time integrity_due(const struct shared *s, const struct peer *p);
/* Encodes it; false: there is nothing to send after all. */
bool integrity_next(struct shared *s, raft_time now, struct peer *p, enum frame_type *type, struct bytes *frame);
/* Received from a peer. ERR_MALFORMED: the frame names another sender. */
int integrity_reported(struct shared *s, const struct hello *h, const struct hash_report *r);
int integrity_mismatched(struct shared *s, const struct hello *h, const struct hash_mismatch *v);
/* Whether a leader must send p a snapshot because p quarantined its store. */
bool integrity_needs_snapshot(const struct shared *s, const struct peer *p);

#endif
