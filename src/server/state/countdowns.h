/* countdowns.h -- tracks the remaining TTL of each key and lease, as a countdown. Only the leader
 * has countdowns, in memory and for one term, so members need not agree on the time. In this file,
 * "key" includes leases.
 *
 * A new leader scans its store for the keys that have a TTL, and gives each a countdown. This scan
 * is called "the search". The countdown depends on the length of the TTL:
 * - A short TTL (up to COUNTDOWNS_SHORT_MS) restarts in full, so its renewal needs no log entry.
 * - A long TTL continues from the start time in the key's record. That time is a value of the
 *   elapsed-time counter, which leaders advance by their monotonic clocks and record in the log
 *   (elapsed.h). The renewal of a long TTL is a log entry that moves the start time forward.
 * Neither case uses a wall clock.
 *
 * No key expires early, that is, less than one TTL after a client sent its last successful write or
 * renewal. This follows from these invariants:
 * T1  A countdown starts when the leader applies the key's write, or when a new leader's search
 *     finds the key. Both events happen after the client sent the write. They also happen after the
 *     client sent any earlier renewal that a majority confirmed.
 * T2  When the search finds a long TTL, it deducts only the amount by which the elapsed-time
 *     counter has advanced since the record's start time. The entry that set the start time was
 *     proposed after the client sent the write or renewal.
 * T3  The search misses no successful renewal. It sees all entries of earlier terms. A renewal in
 *     the current term requires the key's countdown and restarts it, and the renewal's entry is
 *     never proposed in another term.
 * T4  Time before the format upgrade that introduces the elapsed-time counter never counts against
 *     a TTL. Until that upgrade, long TTLs were renewed without a log entry, so a record does not
 *     show its last renewal. Such a record has the start time 0, and the counter starts at 0 after
 *     the upgrade.
 * T5  Time before a restore never counts against a TTL (metadata.times_from_ms), because a backup,
 *     or the member on which raftd recover runs, may lack renewals.
 * T6  A key cannot be renewed once its expiry has been proposed. The leader ends the countdown
 *     before it proposes the deletion, and a key without a countdown cannot be renewed. A search
 *     waits until the store has published the deletion, so it does not recreate the countdown.
 * T7  The deletion of an expired key is conditional. It takes effect only if the key's revision is
 *     still the one that the countdown was started for.
 * T8  A key does not expire while a renewal of it is waiting, provided that the key meets any
 *     revision condition in the renewal. Renewals can wait for longer than the remaining TTL,
 *     because they read the key and therefore wait for a busy applier.
 * T9  After the takeover of an etcd cluster, no TTL begins within two election timeouts of this
 *     member's start. etcd's last leader may have acknowledged renewals for that long.
 *
 * An increment changes a key's revision, but keeps its deadline. By T7, an increment that precedes
 * the deletion in the log defeats that deletion, and the increments of a busy counter would defeat
 * every one. The key then gets a countdown that is "overdue":
 * T10 The leader proposes no increment of an overdue key, and repeats the deletion until the key is
 *     gone or is set again. An overdue key cannot be renewed (T6).
 *
 * A countdown also ends when its key is deleted or loses its TTL. After a large change,
 * countdowns_record_changes and countdowns_expire end such countdowns in batches, so that the mutex
 * is held only briefly. After some entries, such as a restore, the changed keys are unknown. The
 * search then runs again, and the same two functions end each countdown whose key it did not
 * find. */
#ifndef SERVER_STATE_COUNTDOWNS_H
#define SERVER_STATE_COUNTDOWNS_H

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

/* A client's request to renew a TTL, from its arrival until it has a result. The caller owns it. */
struct renewal {
    struct record_name name;
    struct command command; /* holds the client's condition on the key's revision */
    bool waits;             /* true while the renewal is in the list countdowns.renewals */
    LIST_ENTRY(renewal) link;
};

struct countdowns {
    /* The term that the countdowns belong to, or 0 if this member keeps none. The expirer, which is
     * the task that deletes expired keys, discards all countdowns when this term differs from the
     * result of countdowns_term. */
    raft_term term;
    uint64_t count;
    uint64_t long_count; /* the number of countdowns with a long TTL */
    struct elapsed elapsed;
    /* A hash table that maps a key to its countdown. Each bucket is a tsearch(3) tree. The pointer
     * is NULL until the table is first needed. */
    void **trees;

    /* A timer wheel that finds the expired countdowns. Time is divided into ticks of
     * COUNTDOWNS_SLOT_MS, and each countdown is in the slot of the first tick after its expiry. */
    LIST_HEAD(countdown_list, countdown) slots[COUNTDOWNS_SLOTS];
    uint64_t next_tick; /* the first tick whose slot the expirer has not finished */

    /* After an election or a restore, the store has keys with a TTL but no countdown. The expirer
     * searches for them once the store has published this index. 0 means no search is needed. */
    raft_index search_at;
    /* The last entry whose changed keys are unknown, such as a restore (wire/changes.h). */
    raft_index unlisted;
    /* The last entry that may have changed keys without updating their countdowns. A countdown may
     * be obsolete because of this entry or an earlier one. */
    raft_index missed;
    /* A queue of all countdowns. The unconfirmed countdowns come first. When the entry `unlisted`
     * is applied, all countdowns become unconfirmed, because their keys may have changed. A
     * countdown is confirmed when its key is written again, or when the search finds the key. */
    TAILQ_HEAD(countdown_queue, countdown) all;
    /* The keys that were deleted or lost their TTL, and whose countdowns have yet to be ended. */
    struct bytes deferred;

    /* The renewals that are waiting for a result (T8). This list survives a change of term. */
    LIST_HEAD(renewal_list, renewal) renewals;

    raft_index proposed; /* the expirer's last entry that deletes expired keys */
    raft_time retry_at;  /* when the expirer resumes unfinished work; 0 if it has none */
    /* True if the expirer has postponed a deletion that does not fit on the disk. */
    bool lacks_space;
};

/* Returns the term in which this member must keep countdowns, or 0 if it must keep none. A member
 * keeps countdowns if it is the leader, has applied all entries of earlier terms, and serves
 * clients (format_upgrade_is_within_window and bootstrap_is_complete). */
raft_term countdowns_term(const struct shared *s);
/* Discards all countdowns and, unless `term` is 0, schedules the search for that term. Returns the
 * old hash table, which the caller passes to countdowns_free after releasing the mutex. */
void **countdowns_reset(struct shared *s, raft_term term);
/* Frees a hash table from countdowns_reset, with its countdowns. `trees` may be NULL. */
void countdowns_free(void **trees);

/* Starts and ends the countdowns of the keys in a list of applied changes. */
void countdowns_record_changes(struct shared *s, raft_time now, const struct changes *changes);
/* Starts countdowns for the records that the search has found in the store. `records` is a list
 * built with record_append, from a store that has published countdowns.search_at. */
void countdowns_found(struct shared *s, raft_time now, struct view records);
/* Registers a renewal as waiting. From now on its key does not expire, provided that the renewal's
 * condition holds (T8). The call has no effect if the renewal is already waiting. */
void countdowns_renewal_begins(struct shared *s, struct renewal *r);
/* Unregisters a waiting renewal that has obtained its result, either from the key's record or from
 * countdowns_renew. */
void countdowns_renewal_ends(struct shared *s, struct renewal *r);
/* Unregisters a waiting renewal that has obtained no result, or whose client has disconnected. The
 * request arrived in time and the client may retry, so the key's TTL restarts in full if the
 * renewal's condition holds. */
void countdowns_renewal_fails(struct shared *s, raft_time now, struct renewal *r);
/* Sets *out to the key's revision and TTL from its countdown, which saves reading the store. The
 * result is as of the applied index. `index` is the entry that the caller's read must reflect.
 * Returns false if the caller must read the store after all: `index` is not applied yet, the key
 * has no countdown, or the countdown may be obsolete. */
bool countdowns_recall(struct shared *s, raft_index index, struct view key, struct record *out);
/* Restarts the TTL of the record `r` in full. The caller has read the record as of the entry
 * `as_of`, after a majority confirmed this member's leadership in `term`. Returns false if this
 * member no longer leads in that term, or if the record's revision has no countdown (not yet, or no
 * longer). The caller should then read the key again shortly. */
bool countdowns_renew(struct shared *s, raft_time now, raft_term term, const struct record *r, raft_index as_of);
/* Returns whether the record has a long TTL. To renew such a TTL, the caller must call
 * countdowns_renew and then also propose a log entry. */
bool countdowns_renewal_needs_entry(const struct shared *s, const struct record *r);
/* Returns the command that logs the renewal of the record. The command is conditional on the
 * record's revision, so it fails if the key has changed in the meantime. */
struct command countdowns_renewal_command(const struct record *r);
/* Returns whether a renewal's entry may be added to the next batch of writes, which is the case
 * only in the renewal's own term (T3). `term` is the term that was passed to countdowns_renew. */
bool countdowns_may_log_renewal(const struct shared *s, raft_term term);
/* Returns whether this member is a new leader whose store has yet to publish the entries of earlier
 * terms. A renewal is no change of its key, so until then a record that is read may lack its last
 * renewal, and countdowns_left_ms would report too little for a long TTL. */
bool countdowns_may_lack_renewals(const struct shared *s);
/* Returns whether increments of the key must wait for its deletion (T10). */
bool countdowns_is_overdue(struct shared *s, struct view key);
/* Returns the remaining TTL of the record, or 0 if the record has expired. */
uint64_t countdowns_left_ms(struct shared *s, raft_time now, const struct record *r);

/* countdowns_visit_slot calls `visit` for each countdown in the timer wheel's slot for `tick`. The
 * visitor receives a record that has only a name and a TTL, and the expiry time `end`. Normally
 * `end` lies between (tick - 1) * COUNTDOWNS_SLOT_MS and tick * COUNTDOWNS_SLOT_MS. The wheel wraps
 * around after COUNTDOWNS_SLOTS ticks, so the slot also holds countdowns that expire one or more
 * full turns later. */
typedef void countdown_visitor(void *context, const struct record *r, raft_time end);
void countdowns_visit_slot(const struct shared *s, uint64_t tick, countdown_visitor *visit, void *context);

/* Ends up to `max` expired countdowns, and appends to `steps` the transaction steps (wire/txn.h)
 * that delete their keys (T6, T7). */
void countdowns_expire(struct shared *s, raft_time now, unsigned max, struct bytes *steps);

#endif
