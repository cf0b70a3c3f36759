/* countdowns.h -- when the keys with a time to live expire. Only the leader has clocks, in memory
 * and for one term, so a renewal needs no entry and members need not agree on the time.
 *
 * No key expires early:
 * - A clock starts when the leader applies the set, or finds the key in its store after its
 *   election. Both come after the client sent the set, or a renewal that a majority confirmed.
 * - A clock ends before its deletion is proposed, and a key without a clock cannot be renewed. The
 *   store is searched only when it shows that deletion, so the clock does not come back.
 * - A deletion takes effect only on the ETag that its clock was for. */
#ifndef SERVER_STATE_COUNTDOWNS_H
#define SERVER_STATE_COUNTDOWNS_H

#include <sys/queue.h>

#include "wire/changes.h"

#define COUNTDOWNS_SLOTS   1024u
#define COUNTDOWNS_SLOT_MS 100u

struct shared;

struct countdowns {
    raft_term term; /* in which this member leads; 0: it does not; the expirer */
    void **trees;   /* for tsearch, by the hash of the key; NULL: none yet */
    uint64_t count;
    /* A timing wheel: each clock is in the slot that follows its end. */
    LIST_HEAD(clock_list, key_clock) slots[COUNTDOWNS_SLOTS];
    uint64_t slot; /* the next one to look at, in COUNTDOWNS_SLOT_MS since the time 0 */
    /* The store has keys without clocks: it is searched when it has committed this; 0: no. */
    raft_index search_at;
    raft_index unlisted; /* the last entry whose changes are not known */
    raft_index missed;   /* up to here keys may have changed without an end of their clocks */
    raft_index proposed; /* the last deletion */
    raft_time retry_at;  /* after a proposal or a search that failed; 0: none did */
};

/* The term in which this member must keep clocks; 0: none. */
raft_term countdowns_term(const struct shared *s);
/* Begins that term without any. Returns the old trees, to be freed without the lock. */
void **countdowns_reset(struct shared *s, raft_term term);
void countdowns_free(void **trees); /* NULL is fine */

/* Starts and ends the clocks of the keys that were changed, or found in the store. */
void countdowns_note(struct shared *s, raft_time now, const struct changes *changes);
/* The key's ETag and time to live as of the applied index, for a read that needs `index`. False:
 * read the store, for there is no clock, or one that may have outlived its key. */
bool countdowns_recall(struct shared *s, raft_index index, struct view key, struct record *out);
/* Gives its full time to a key that was read, as of that entry, after a majority confirmed this
 * leader in `term`. False: it has no clock yet or any more; read it again in a moment. */
bool countdowns_renew(struct shared *s, raft_time now, raft_term term, const struct record *r, raft_index as_of);
uint64_t countdowns_left_ms(struct shared *s, raft_time now, const struct record *r);

/* Ends at most `most` clocks whose time is over, and appends the steps (wire/txn.h) that delete
 * their keys. */
void countdowns_expire(struct shared *s, raft_time now, unsigned most, struct bytes *steps);

#endif
