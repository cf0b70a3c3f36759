/* commit_pace.h -- sizes the store's LMDB commits by the time that they take on this disk, and
 * detects a disk that is too slow for the load.
 *
 * If writes arrive faster than the disk can store them, clients have to wait for commits. With
 * commits of a fixed size, they would run at full speed and then pause for over a second on a cloud
 * disk. So the applier commits once its transaction reaches a limit, which is adjusted after each
 * commit. Sizes are the applier's estimates of the changed bytes. */
#ifndef SERVER_STATE_COMMIT_PACE_H
#define SERVER_STATE_COMMIT_PACE_H

#include <stdint.h>

#include "raft/raft.h"

/* The struct is initially all zeros. */
struct commit_pace {
    uint64_t limit; /* see commit_pace_limit */
    /* The time that even the smallest commit takes, if that has recently exceeded the target. */
    uint64_t latency_ms;
    /* The time spent in full commits, less a multiple of all other time, as of `backlog_at`. */
    uint64_t backlog_ms;
    raft_time backlog_at;
};

/* Returns the size at which the open transaction is to be committed. */
uint64_t commit_pace_limit(const struct commit_pace *p);

struct paced_commit {
    raft_time began, ended;
    uint64_t size;
    bool is_full; /* true if the commit was due because of its size, under clients' writes */
};
void commit_pace_record(struct commit_pace *p, struct paced_commit commit);

/* Returns whether the applier has spent most of its recent time in full commits. */
bool commit_pace_is_too_slow(const struct commit_pace *p, raft_time now);

#endif
