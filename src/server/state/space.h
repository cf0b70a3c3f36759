/* space.h -- the budget of disk space: what sets, deletes, the log and the history may take.
 *
 * The store measures (struct kv_space), the tasks note what has failed (struct space), and
 * space_budget works out from both what everything else goes by. As a disk fills, the history gives
 * way first (retention.h), then the log gets shorter, then sets are refused, and deletes last.
 *
 * Each reason for refusing a write of keys with 507 is in space_allows; backups and restores check
 * the space for their files themselves. */
#ifndef SERVER_STATE_SPACE_H
#define SERVER_STATE_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/raft.h"
#include "store/kv/kv_store.h"
#include "wire/cost.h"
#include "wire/space_report.h"

struct shared;

/* The cost of the entries that are in the log, and not applied yet. Each of the two sums counts
 * until its last entry is applied, and only the newer one grows. So an entry counts at most until
 * the next few are applied, too. Followers keep them as well, since each may lead next. */
struct space_promises {
    struct space_promise {
        struct cost cost;
        raft_index last;
    } older, newer;
};

/* The facts from which the budget is made, and the times of the next tries. */
struct space {
    uint64_t largest;               /* bytes of the largest key and value that clients may send */
    struct kv_space measured;       /* most recently, by any thread */
    struct space_promises promises; /* the thread that adds an entry to the log */
    raft_index first_promised;      /* since the start; 0: none */
    /* Copies of fewer bytes are not worth a closer look (kv_cost.h). Read without the lock. */
    _Atomic uint64_t negligible;

    /* The snapshotter, which looks at the disk every second. */
    raft_time look_at;          /* when it looks next */
    bool was_full;              /* at its last look */
    uint64_t log_share;         /* bytes of the disk for the log, as of that look */
    uint64_t unmeasured;        /* the cost of the entries that a follower has got since */
    raft_time compacting_until; /* entries are being deleted for want of space: sets wait */

    /* The writer. After a write that found no space, the time of the next try; 0: none did. */
    raft_time retry_write_at;
    raft_time retry_save_at; /* for a term or vote alone, which needs next to no space */

    /* The applier. */
    raft_time retry_apply_at; /* likewise */
    unsigned apply_most;      /* entries in one transaction after that; 0: no limit */
    bool txn_is_large;        /* as in struct kv_space, after its last step */
};

/* Sizes are in bytes. */
struct space_budget {
    /* The member. With either of the first two the core counts it as full: as a leader it hands
     * over, and it is no part of a quorum that has room. */
    bool is_full;        /* the largest key and value do not fit; smaller writes go on */
    bool is_exhausted;   /* a write of log or store has failed for want of space, and is repeated */
    bool lacks_room;     /* either of them */
    bool lacks_ballast;  /* the disk is full, and the space that was kept for that case is spent */
    bool is_at_limit;    /* -max-db-size leaves less than the disk does */
    uint64_t full_below; /* the next look finds it full with less than this `for_set` */

    /* Writes. */
    bool takes_deletes;
    bool takes_sets;    /* as far as they fit */
    uint64_t for_set;   /* pages that fit, on the disk and within -max-db-size */
    uint64_t on_disk;   /* the same if there were no -max-db-size */
    bool commits_early; /* the store's open transaction must not grow any more */

    /* The log. */
    uint64_t for_log;         /* -log-max-size, or less where the disk has no more */
    bool log_is_short;        /* it is less */
    uint64_t log_burst;       /* so much growth ends the pause between two compactions */
    uint64_t entry_bytes;     /* of an entry on disk, on average; 0: not known */
    bool log_deletes_at_once; /* compacted entries, and not a few with each write */
    bool log_returns_pages;   /* to the disk, also while it is idle */
};

/* It takes only arithmetic, and is as new as the last space_note. */
struct space_budget space_budget(const struct shared *s);
/* The writes that the last measure does not show yet. */
struct cost space_in_flight(const struct shared *s);

/* ---- the facts ---- */

void space_init(struct shared *s, uint64_t largest);
/* *measured is from kv_store_space, a moment ago. */
void space_note(struct shared *s, const struct kv_space *measured);
/* The same for the snapshotter's look. Only that changes is_full and the log's share. */
void space_note_look(struct shared *s, const struct kv_space *measured);
/* Log or store have freed some space: a full member looks at once whether that is enough. */
void space_note_freed(struct shared *s);
/* Tells the core whether this member lacks room, after a change of the times of the next tries. */
void space_changed(struct shared *s);
/* The log has got entry `index`. */
void space_promise(struct shared *s, raft_index index, struct cost cost);

/* ---- one write, after a space_note ---- */

/* Whether it fits here and at a majority, after all that is on its way to the store. */
bool space_has(const struct shared *s, struct cost cost);
/* The same, for a write that is to begin. False means 507, and the snapshotter looks at once. */
bool space_allows(struct shared *s, struct cost cost);
/* For one that was not allowed: whether it should wait, because only entries in flight are in its
 * way, the log or the history is being compacted, or a member with room will lead. */
bool space_is_coming(const struct shared *s, raft_time now, struct cost cost);
/* The last resort for such a write: has the history dropped, if that makes space for it. */
bool space_take_from_history(struct shared *s, struct cost cost);

#endif
