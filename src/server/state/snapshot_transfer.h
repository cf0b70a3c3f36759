/* snapshot_transfer.h -- transfers a snapshot from the leader to a member whose log is too far
 * behind [paper 7]. This header has the state that the mutex protects; wire/snapshot_transfer.h has
 * the frames.
 *
 * The leader sends the snapshot file in chunks, whenever no Raft message is due. snapshotter.c
 * writes the file, and sender.c sends it. The receiver responds with the number of bytes that it
 * has, and the leader continues from there, even after a lost connection or a restart of the
 * receiver. Another leader's snapshot has a different position, so a new leader begins a new
 * transfer. A slow receiver delays only chunks, and no other messages.
 *
 * A lack of disk space must not block a transfer permanently:
 * - A leader that has no space for the file reports a condition, and transfers leadership to a
 *   voter that has enough space (successor.h).
 * - A receiver that has no space for the file or the new store deletes the file, and reports that
 *   it is full. For a while it then accepts only a smaller snapshot.
 * - The leader replaces the file if all receivers are full and the store has shrunk. */
#ifndef SERVER_STATE_SNAPSHOT_TRANSFER_H
#define SERVER_STATE_SNAPSHOT_TRANSFER_H

#include "base/err.h"
#include "raft/raft.h"
#include "wire/frame.h"
#include "wire/snapshot_transfer.h"

struct shared;
struct peer;

/* The state of the snapshot file that this member sends to peers. The snapshotter task writes the
 * file. */
struct dump {
    bool ready;        /* true if the file is complete, at DATADIR/dump */
    struct dump_id id; /* identifies the snapshot */
    /* The earliest time at which the file is sent. The delay lets all members report the hashes of
     * their stores (integrity.h), so that a diverged store is not copied. */
    raft_time offer_at;
    raft_time check_at; /* when to check whether the file is still needed */
    raft_time retry_at; /* when to retry after a failure; 0 means now */
    enum err failure;   /* the error of the last attempt to write the file, or 0 */
    uint64_t required;  /* the free disk space that the file needs, if `failure` is ERR_NO_SPACE */
    /* The size of the store's published keys, values and history when the file was written. */
    uint64_t store_bytes;
};

/* The leader's side of a transfer. There is one for each peer. */
struct snapshot_out {
    /* True if the leader should send the peer a snapshot: the peer needs one, and is responding.
     * The field stays false while the leader's own store may be wrong (integrity_is_disputed).
     * snapshot_poll sets it. */
    bool wanted;
    /* True if the peer needs the snapshot because it lacks entries that the leader has compacted.
     * The peer then also needs the entries after the snapshot. */
    bool lacks_log;
    bool is_full; /* true if the peer reports that it lacks space */
    /* The time until which the leader keeps the file for a peer that needs a snapshot but does not
     * respond, or 0. */
    raft_time awaits_it;
    /* True if a transfer of `id` has begun. The fields below describe that transfer. */
    bool begun;
    bool known; /* true if the peer has reported how many bytes it has */
    struct dump_id id;
    uint64_t acked, sent; /* the bytes of the file that are acknowledged, and that are sent */
    /* The offset below which chunks may have been sent twice. A repeated acknowledgement normally
     * shows that a chunk was lost, but below this offset it is expected and is ignored. */
    uint64_t again;
    /* The limit on bytes that are sent but not acknowledged. It adapts to the speed of the link. */
    uint64_t window;
    /* The offset whose acknowledgement completes a round-trip measurement, or 0 if no measurement
     * is in progress. */
    uint64_t mark;
    raft_time marked_at;
    raft_time send_at;      /* the earliest time for the next chunk */
    raft_index commit;      /* the commit index at the previous chunk, or at the transfer's start */
    raft_time pauses_until; /* the time until which each chunk is followed by a pause */
    /* If there is no response by this time, the leader queries how many bytes the peer has. */
    raft_time query_at;
};

/* The receiving side. There is one transfer at a time, into DATADIR/incoming. */
enum snapshot_in_state {
    SNAPSHOT_IDLE,
    /* The file is left over from before this member started. Only the log position in `id` is known
     * until a leader offers the same snapshot again. */
    SNAPSHOT_LEFT,
    SNAPSHOT_RECEIVING,
    SNAPSHOT_COMPLETE, /* the file is complete, and is waiting for the applier */
    SNAPSHOT_LOADING,  /* the applier is loading the file */
    SNAPSHOT_TOO_LARGE /* the snapshot does not fit, so the snapshotter deletes the file */
};
struct snapshot_in {
    enum snapshot_in_state state;
    /* True while a thread is using the file. Chunks that arrive meanwhile are dropped. */
    bool writing;
    /* In the state SNAPSHOT_LEFT, the leader that has offered the same snapshot, or 0. The
     * snapshotter checks how much of the file is valid before that leader gets its response. */
    raft_id offered_by;
    struct dump_id id;
    uint64_t have;      /* the number of bytes received */
    raft_time began_at; /* when this process first accepted an offer of the snapshot */
};

/* The last incoming snapshot that did not fit on this member's disk. */
struct snapshot_rejected {
    struct dump_id id;
    raft_time until; /* snapshots that are at least as large are ignored until then */
};

/* ---- the leader's side ---- */

/* Returns the lowest index that a snapshot must have to be of use to all members that need one. For
 * a member that lacks entries, the leader's log must continue from that index. For a member whose
 * store is known to be wrong (quarantined, see integrity.h), the snapshot must be at least as new
 * as that store. */
raft_index snapshot_min_index(const struct shared *s);

/* Returns whether this member is the leader, and only a snapshot can bring the member `id` up to
 * date. */
bool snapshot_is_needed(const struct shared *s, raft_time now, raft_id id);
/* Returns a member that is waiting for a snapshot which this leader has failed to write, or
 * NULL. */
const struct member *snapshot_blocked_member(const struct shared *s);
/* Returns whether the snapshot file should be written again. That is the case if it was too large
 * for its receivers, and the store has shrunk since. */
bool snapshot_is_oversized(const struct shared *s);
/* Returns the pause after a failed attempt to write or receive a snapshot. `took` is the duration
 * of that attempt, in ms. */
raft_time snapshot_retry_delay(raft_time took);

/* Asks the Raft core whether `p` needs a snapshot, and updates p->out. */
void snapshot_poll(struct shared *s, raft_time now, struct peer *p);
/* Returns when the sender has a chunk or a response to send to `p`, or RAFT_NEVER. */
raft_time snapshot_due(const struct shared *s, const struct peer *p);
/* Sets *c to the next chunk for `p`, without its data, which is the *size bytes at c->offset in the
 * file. Returns false if no chunk is due. */
bool snapshot_next(struct shared *s, raft_time now, struct peer *p, struct chunk *c, size_t *size);
/* Records the result of sending a chunk: `err` is 0 on success, and sending took `took` ms. */
void snapshot_sent(struct shared *s, raft_time now, raft_time took, struct peer *p, const struct chunk *c, size_t size,
                   enum err err);
/* Handles the peer's response to a chunk. Returns ERR_MALFORMED if the response names a different
 * sender than the connection's handshake `h`. */
enum err snapshot_handle_response(struct shared *s, raft_time now, const struct hello *h, const struct chunk_taken *a);

/* ---- the receiving side ---- */

/* Records the result of verifying a file in the state SNAPSHOT_LEFT. If `err` is 0, the first
 * `good` bytes are valid. */
void snapshot_resumed(struct shared *s, uint64_t good, enum err err);
/* Returns whether the incoming snapshot should replace the store: the snapshot is newer than the
 * store, or it is equally new and the store is quarantined. */
bool snapshot_replaces_store(const struct shared *s, const struct raft_status *status);
/* Records that the snapshotter has deleted the incoming file. */
void snapshot_dropped(struct shared *s, raft_time now);
/* Returns the size of a snapshot that this member still needs but had no space for, or 0. */
uint64_t snapshot_rejected_size(const struct shared *s);

/* snapshot_receive_chunk handles a received chunk. If it returns SNAPSHOT_WRITE, the caller writes
 * the chunk (incoming_write) and then calls snapshot_wrote. It returns 0 if there is nothing more
 * to do, and ERR_MALFORMED if the chunk names a different sender than the connection's handshake
 * `h`. */
#define SNAPSHOT_WRITE 1
int snapshot_receive_chunk(struct shared *s, raft_time now, const struct hello *h, const struct chunk *c);
void snapshot_wrote(struct shared *s, const struct chunk *c, enum err err);
/* Returns whether an incoming snapshot is ready for the applier. */
bool snapshot_has_come(const struct shared *s);

#endif
