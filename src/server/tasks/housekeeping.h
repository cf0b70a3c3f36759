/* housekeeping.h -- what a leader does without a request of a client, in the timer's task.
 *
 * No housekeeping alters the voters so that the members that answer at that time are no quorum of
 * them: a learner that caught up and then died is not promoted [thesis 4.2.1].
 *
 * An entry is planned with the lock, made without it, and proposed with the lock again if the
 * reason for it still holds. */
#ifndef SERVER_TASKS_HOUSEKEEPING_H
#define SERVER_TASKS_HOUSEKEEPING_H

#include "raft/raft.h"
#include "server/state/shared.h"
#include "wire/entry.h"
#include "wire/members.h"

enum housekeeping_kind {
    HOUSEKEEPING_NONE,
    HOUSEKEEPING_NOOP,    /* the first entry of a term */
    HOUSEKEEPING_CONFIG,  /* promotes a learner, removes a replaced member, has new addresses */
    HOUSEKEEPING_ABANDON, /* ends a restore whose leader is gone */
    HOUSEKEEPING_FORMAT   /* state/format_upgrade.h */
};

/* The plan for one entry. */
struct housekeeping {
    enum housekeeping_kind kind;
    struct members members;   /* CONFIG: the next configuration */
    raft_index config_index;  /* CONFIG: the configuration that `members` was made from */
    raft_index restoring;     /* ABANDON: the restore */
    unsigned format;          /* FORMAT: of the store */
    struct hash_key hash_key; /* FORMAT */
};

/* When housekeeping_plan has work, or `latest` if that is earlier. */
raft_time housekeeping_due(const struct shared *s, raft_time latest);
/* Plans the most urgent entry, if there is one. It also hands leadership over, which needs no
 * entry, if this member is quarantined, full or replaced. */
void housekeeping_plan(struct shared *s, raft_time now, struct housekeeping *out);
/* Makes the entry of a plan; NULL for HOUSEKEEPING_NONE. It needs no lock. */
struct entry *housekeeping_entry(const struct envelopes *envelopes, const struct housekeeping *plan);
/* Proposes that entry unless it is out of date, and takes over the reference to it. */
void housekeeping_propose(struct shared *s, raft_time now, const struct housekeeping *plan, struct entry *entry);

#endif
