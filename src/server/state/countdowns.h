/* countdowns.h -- how much time each key with a time to live has left. Only the leader has
 * countdowns, in memory and for one term, so members need not agree on the time.
 *
 * A new leader gives a short time anew, so its renewal needs no entry. A long time goes on from
 * the start that its record notes, by the counter of elapsed time (elapsed.h). Its renewal is an
 * entry that moves that start. No wall clock has a part in either.
 *
 * No key expires early:
 * - A countdown starts when the leader applies the set, or finds the key in its store after its
 *   election. Both come after the client sent the set, or a renewal that a majority confirmed.
 * - A long time that is found has lost only what the counter has gained since its start, and that
 *   start was proposed after the client sent the set or renewal.
 * - The search shows all entries of earlier terms. A renewal of this term needs the countdown,
 *   starts it again, and is proposed in no other term. So no search misses one that succeeds.
 * - The counter begins at 0 after the format upgrade, and so after all renewals that had no entry.
 *   Records from before it have the start 0.
 * - A backup, or the member of raftd recover, may lack renewals. So no time counts from
 *   before a restore (metadata.times_from_ms).
 * - A countdown ends before the deletion of its key is proposed, and a key without a countdown
 *   cannot be renewed. The store is searched only when it shows that deletion, so the countdown
 *   does not come back.
 * - A deletion takes effect only on the revision that its countdown was for.
 *
 * A countdown ends with its key. After a large change, countdowns_note and countdowns_expire end
 * them in pieces, so that the lock is held only briefly. If the changed keys are not known, as
 * after a restore, they end the countdowns whose keys the search has not found.
 *
 * A renewal reads its key, and so waits for the applier, which may be busy for longer than the key
 * has left. So no countdown ends while a renewal of it waits. */
#ifndef SERVER_STATE_COUNTDOWNS_H
#define SERVER_STATE_COUNTDOWNS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "server/state/elapsed.h"
#include "server/state/limits.h"
#include "wire/changes.h"
#include "wire/command.h"
#include "wire/record.h"

struct shared;

/* A renewal from its arrival until it has a result. It belongs to its caller. */
struct renewal {
    struct record_name name;
    struct command command; /* has the condition */
    bool waits;             /* it is in countdowns.renewals */
    LIST_ENTRY(renewal) link;
};

struct countdowns {
    /* The term that they are for; 0: this member keeps none. The expirer drops them all when it
     * differs from countdowns_term. */
    raft_term term;
    uint64_t count;
    uint64_t long_count; /* those of them with a long time */
    struct elapsed elapsed;
    /* A hash table that finds the countdown of a key. Each bucket is a tree of tsearch(3). NULL:
     * the table has not been needed yet. */
    void **trees;

    /* A timing wheel finds those whose time is over. Time is cut into ticks of COUNTDOWNS_SLOT_MS,
     * and each countdown is in the slot of the first tick after its end. */
    LIST_HEAD(countdown_list, countdown) slots[COUNTDOWNS_SLOTS];
    uint64_t next_tick; /* the first whose slot the expirer has not gone through */

    /* After an election or a restore the store has keys without countdowns. The expirer searches
     * for them once the store has published this entry; 0: no search is needed. */
    raft_index search_at;
    /* The last entry whose changes were not listed (wire/changes.h), such as a restore. */
    raft_index unlisted;
    /* The entries up to this one may have changed keys without ending their countdowns. */
    raft_index missed;
    /* All countdowns; those that no write or search has confirmed since `unlisted` come first. */
    TAILQ_HEAD(countdown_queue, countdown) all;
    struct bytes deferred; /* the keys whose countdowns are still to be ended */

    LIST_HEAD(renewal_list, renewal) renewals; /* that wait; they outlast a term */

    raft_index proposed; /* the expirer's last entry with deletions */
    raft_time retry_at;  /* when it goes on with unfinished work; 0: it has none */
    bool lacks_space;    /* it has put off a deletion that does not fit on the disk */
};

/* The term in which this member must keep countdowns: it leads, has applied all entries of earlier
 * terms, and its store's format has times to live. 0: none. */
raft_term countdowns_term(const struct shared *s);
/* Begins that term without any. Returns the old trees, to be freed without the lock. */
void **countdowns_reset(struct shared *s, raft_term term);
void countdowns_free(void **trees); /* NULL is fine */

/* Starts and ends the countdowns of the keys that were changed. */
void countdowns_note(struct shared *s, raft_time now, const struct changes *changes);
/* Starts those of records that a search has found in the store (record_append). */
void countdowns_found(struct shared *s, raft_time now, struct view records);
/* From this call on the renewal keeps its key, if its condition holds. It may wait already. */
void countdowns_renewal_begins(struct shared *s, struct renewal *r);
/* It has its result, from the key's record or from countdowns_renew. */
void countdowns_renewal_ends(struct shared *s, struct renewal *r);
/* It has waited in vain, or its client has gone. The client was in time and may try again, so the
 * key gets its full time. */
void countdowns_renewal_fails(struct shared *s, raft_time now, struct renewal *r);
/* Gives the key's revision and time to live as of the applied index, for a read that needs `index`.
 * False: the caller must read the store, since the key has no countdown, or one that may have
 * outlived it. */
bool countdowns_recall(struct shared *s, raft_index index, struct view key, struct record *out);
/* Gives its full time to a key that was read, as of that entry, after a majority confirmed this
 * leader in `term`. False: it has no countdown yet, or none any more; read it again in a moment. */
bool countdowns_renew(struct shared *s, raft_time now, raft_term term, const struct record *r, raft_index as_of);
/* Whether the renewal of this record succeeds only with an entry, after countdowns_renew. */
bool countdowns_renewal_needs_entry(const struct shared *s, const struct record *r);
/* The command of that entry. It fails as a condition does if the key has changed meanwhile. */
struct command countdowns_renewal_command(const struct record *r);
/* Whether the entry may join the next batch; `term` is that of countdowns_renew. */
bool countdowns_may_log_renewal(const struct shared *s, raft_term term);
uint64_t countdowns_left_ms(struct shared *s, raft_time now, const struct record *r);

/* Shows `visit` the countdowns in one slot of the wheel, as records with name and time to live,
 * each with its end. Those of tick T end before T * COUNTDOWNS_SLOT_MS, or whole turns later. */
typedef void countdown_visitor(void *context, const struct record *r, raft_time end);
void countdowns_visit_slot(const struct shared *s, uint64_t tick, countdown_visitor *visit, void *context);

/* Ends at most `most` countdowns whose time is over, and appends the steps (wire/txn.h) that delete
 * their keys. */
void countdowns_expire(struct shared *s, raft_time now, unsigned most, struct bytes *steps);

#endif
