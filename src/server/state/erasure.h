/* erasure.h -- this member's progress in erasing old values from its data directory.
 *
 * A COMMAND_ERASE only compacts the history and raises metadata.erased. Each member then works
 * through these stages by itself, whenever it applies that entry or a later snapshot:
 *
 *     stage    task     work
 *     COPY     eraser   loads a snapshot of the store into a new file (store/kv/kv_copy.h)
 *     FOLLOW   eraser   applies the log to that copy, until it has nearly caught up
 *     SWAP     applier  applies the last entries to the copy, and swaps it in
 *     CUT      eraser   compacts the log beyond the entry
 *     LOG      writer   clears the journal, and copies the rest of the log to a new file
 *     FILES    eraser   waits until no older snapshot or copy is left, and records the revision
 *
 * Only the last stage is durable, so a member that restarts before it begins again. Members report
 * the recorded revision in struct about, and the leader thus knows when all have finished. */
#ifndef SERVER_STATE_ERASURE_H
#define SERVER_STATE_ERASURE_H

#include "base/err.h"
#include "raft/raft.h"

struct about;
struct conditions;
struct kv_store;
struct shared;

enum erasure_stage {
    ERASURE_IDLE,
    ERASURE_COPY,
    ERASURE_FOLLOW,
    ERASURE_SWAP,
    ERASURE_CUT,
    ERASURE_LOG,
    ERASURE_FILES
};

struct erasure {
    raft_index done; /* the revision that the data directory records as erased */
    /* The value of metadata.erased that the store's file had when it was created by this process.
     * The file has no values that were replaced up to that revision. */
    raft_index of_store;

    enum erasure_stage stage;
    raft_index revision; /* that is being erased */
    /* An index at or after the COMMAND_ERASE. Log entries up to it, and snapshots before it, may
     * have the values. */
    raft_index index;
    raft_time began_at; /* when the erasure began, or when its last copy was closed */
    raft_time retry_at; /* the earliest time for the eraser's next step */
    /* Why a stage has failed, with the remedy. It is empty once that stage has succeeded. */
    struct why failure;
    enum erasure_stage failed_stage;

    /* True from when the eraser begins a copy until it has closed it. No snapshot can be loaded
     * meanwhile, and the log keeps the entries after `copied`. */
    bool has_copy;
    raft_index copied;
    struct kv_store *copy; /* it belongs to the applier in the stage SWAP, else to the eraser */
    bool is_swapping;      /* true while the applier works on it */
};

/* Call it at startup, with the revision that the data directory records. */
void erasure_init(struct shared *s, raft_index recorded);
bool erasure_is_pending(const struct shared *s);
/* Returns whether the disk has space for a snapshot and a second store. */
bool erasure_has_space(const struct shared *s);
/* Returns the highest index up to which the log may be compacted. */
raft_index erasure_log_limit(const struct shared *s);

void erasure_enter(struct shared *s, enum erasure_stage stage);
/* Records that the current stage has failed, and that the erasure continues with `stage` after a
 * pause. `took` is the duration of the attempt. */
void erasure_fail(struct shared *s, raft_time now, raft_time took, enum erasure_stage stage, const struct why *why);

/* Sets the fields of *about that concern erasure. */
void erasure_describe(const struct shared *s, struct about *about);
void erasure_add_condition(const struct shared *s, struct conditions *out);

#endif
