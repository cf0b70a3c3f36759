/* snapshot_transfer.h -- a snapshot on its way from a leader to a member whose log is too far
 * behind [paper 7], as far as the lock guards it; wire/snapshot_transfer.h has the frames.
 *
 * The leader sends chunks of a file (snapshotter.c writes it, sender.c sends it) while no message
 * of the core is due. The receiver answers how many bytes it has, and the leader continues from
 * there: after a lost connection, and after a restart of the receiver. Another leader's snapshot
 * is of another position, so a new leader begins a new transfer. Only chunks wait for a slow
 * receiver, no other message does.
 *
 * A lack of space must not prevent the repair for good:
 * - A leader that has no space for the file reports a condition, and transfers leadership to a
 *   voter that has enough (successor.h).
 * - A receiver that has no space for the file or the new store deletes the file, and reports that
 *   it is full. For a while it then accepts only a smaller snapshot.
 * - The leader replaces the file if all receivers are full and the store has shrunk. */
#ifndef SERVER_STATE_SNAPSHOT_TRANSFER_H
#define SERVER_STATE_SNAPSHOT_TRANSFER_H

#include <stdbool.h>

#include "raft/raft.h"
#include "wire/frame.h"
#include "wire/snapshot_transfer.h"

struct shared;
struct peer;

/* This member's snapshot file. The snapshotter writes it. */
struct dump {
    bool ready;         /* it is complete, at DATADIR/dump */
    struct dump_id id;  /* what it is */
    raft_time offer_at; /* not sent before that, when all members have reported their hashes
                         * (integrity.h) */
    raft_time look_at;  /* when to check whether it is still needed */
    raft_time retry_at; /* the next try after a failure; 0: now */
    int failure;        /* the error of the last attempt to write it; 0: none */
    uint64_t required;  /* the free disk space that it needs, if the failure is ERR_NO_SPACE */
    /* store.published_bytes when it was written. */
    uint64_t store_bytes;
};

/* The leader's side, one for each peer. */
struct snapshot_out {
    bool wanted;         /* the peer needs a snapshot and answers, and the leader's store is not
                          * disputed (snapshot_look) */
    bool lacks_log;      /* the core says so: it needs the entries after the snapshot, too */
    bool is_full;        /* the peer reports that it lacks space */
    raft_time awaits_it; /* it needs one but does not answer: the file stays until then; 0: it does
                          * not */
    bool begun;          /* a transfer of `id` has begun; the fields below are about it */
    bool known;          /* it has answered how many bytes it has */
    struct dump_id id;
    uint64_t acked, sent; /* bytes */
    uint64_t again;       /* answers below this may be repeated because chunks were sent twice */
    /* Limit of bytes sent and not answered; it follows the speed of the link. */
    uint64_t window;
    uint64_t mark; /* when this many bytes are answered, the round trip is known; 0: none is
                           * timed */
    raft_time marked_at;
    raft_time send_at; /* the next chunk is not sent before that */
    raft_time ask_at;  /* without an answer until then the leader asks how many bytes it has */
};

/* The receiving side: there is one transfer at a time, at DATADIR/incoming. */
enum snapshot_in_state {
    SNAPSHOT_IDLE,
    SNAPSHOT_LEFT, /* the file is from before the start; only the position in `id` is known until a
                    * leader offers it */
    SNAPSHOT_RECEIVING,
    SNAPSHOT_COMPLETE, /* complete on disk: the applier is next */
    SNAPSHOT_LOADING,  /* the applier loads it */
    SNAPSHOT_TOO_LARGE /* it does not fit: the snapshotter deletes the file */
};
struct snapshot_in {
    enum snapshot_in_state state;
    bool writing; /* a thread uses the file; chunks that arrive meanwhile are dropped */
    /* SNAPSHOT_LEFT: the leader that sends just that dump; 0: none. The snapshotter checks how much
     * of the file is good, and then the leader gets its answer. */
    raft_id offered_by;
    struct dump_id id;
    uint64_t have;      /* bytes */
    raft_time began_at; /* when this process first accepted an offer of it */
};

/* The last incoming snapshot that did not fit. */
struct snapshot_rejected {
    struct dump_id id;
    raft_time until; /* snapshots that are at least as large are ignored until then */
};

/* ---- the leader's side ---- */

/* The least index of a snapshot that serves all members that need one. For a member that lacks
 * entries, the leader's log must continue from there; for one with a quarantined store, it must be
 * as new as that store. */
raft_index snapshot_least(const struct shared *s);

/* Whether this member leads, and only a snapshot can bring member `id` up to date. */
bool snapshot_is_needed(const struct shared *s, raft_time now, raft_id id);
/* A member that waits for a snapshot which this leader has failed to write; NULL: none. */
const struct member *snapshot_blocked_member(const struct shared *s);
/* Whether the file should be replaced, because a smaller one may fit where it did not. */
bool snapshot_is_oversized(const struct shared *s);
/* The pause after a failed attempt to write or to receive a snapshot, which lasted `took` ms. */
raft_time snapshot_retry_delay(raft_time took);

/* Asks the core whether p needs a snapshot. */
void snapshot_look(struct shared *s, raft_time now, struct peer *p);
/* When the sender has a chunk or an answer to send to p; RAFT_NEVER: nothing. */
raft_time snapshot_due(const struct shared *s, const struct peer *p);
/* The next chunk for p: *c without its bytes, of which there are *size from c->offset on. False:
 * none now. */
bool snapshot_next(struct shared *s, raft_time now, struct peer *p, struct chunk *c, size_t *size);
/* The chunk was sent (err 0), or not; sending took `took` ms. */
void snapshot_sent(struct shared *s, raft_time now, raft_time took, struct peer *p, const struct chunk *c, size_t size,
                   int err);
/* The peer's answer. ERR_MALFORMED: the frame names another sender. */
int snapshot_answered(struct shared *s, raft_time now, const struct hello *h, const struct chunk_taken *a);

/* ---- the receiving side ---- */

/* The snapshotter has checked the file (err 0): its first `good` bytes are valid. */
void snapshot_resumed(struct shared *s, uint64_t good, int err);
/* Whether the incoming snapshot is to replace the store: as a rule because it is newer. */
bool snapshot_is_news(const struct shared *s, const struct raft_status *status);
/* The snapshotter has deleted the file. */
void snapshot_dropped(struct shared *s, raft_time now);
/* The size of a snapshot that this member still needs, but had no space for; 0: none. */
uint64_t snapshot_rejected_size(const struct shared *s);

/* A chunk was received. SNAPSHOT_WRITE: write it (incoming_write), then call
 * snapshot_wrote; 0: done; ERR_MALFORMED: the frame names another sender. */
#define SNAPSHOT_WRITE 1
int snapshot_came(struct shared *s, raft_time now, const struct hello *h, const struct chunk *c);
void snapshot_wrote(struct shared *s, const struct chunk *c, int err);

#endif
