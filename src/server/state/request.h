/* request.h -- a client's request that waits: for the result of its entry, or until a linearizable
 * read may be served.
 *
 * A request lives on the stack of its thread. These functions run under the lock, but the waiting
 * itself does not (node_await): a hundred results wake a hundred threads, and none of them needs
 * the lock. Requests of one batch wait at one eventcount, since they mostly end together. The
 * simulator's clients use the same calls: begin, look at `state`, abandon. */
#ifndef SERVER_STATE_REQUEST_H
#define SERVER_STATE_REQUEST_H

#include <stdatomic.h>
#include <stdbool.h>
#include <sys/queue.h>

#include "raft/raft.h"
#include "server/state/limits.h"
#include "server/state/request_times.h"
#include "wire/changes.h"
#include "wire/command.h"

struct shared;

enum request_state {
    REQUEST_WAITING,
    REQUEST_DONE,   /* the entry is applied (result, if it was a command), or the read may be
                     * served */
    REQUEST_LOST,   /* write: it will never be applied; read: no quorum confirmed it */
    REQUEST_BUSY,   /* write: not proposed, for too many entries are not committed */
    REQUEST_UNKNOWN /* this member fails or stops before it knows the result */
};

/* In place of an eventcount: the notifier of struct node. */
#define REQUEST_NOTIFIER REQUEST_EVENTCOUNTS

struct request {
    /* Once it is not WAITING, the request belongs to its thread. */
    _Atomic enum request_state state;
    bool notifies;        /* set before it begins: for requests_take, and wakes the notifier */
    unsigned eventcount;  /* of those in struct node */
    raft_index index;     /* write: of its entry; read: served once the store shows this entry */
    raft_term term;       /* write: of its entry; renewal: in which it began */
    raft_time arrives_by; /* write: its entry has reached a follower on the slowest link by then */
    uint64_t ticket;      /* read */
    /* Read: of one key, so store.readable counts, not store.published. */
    bool of_key;
    bool is_local;               /* read: asks no leader, and so has no ticket */
    bool renews;                 /* read: of a renewal, which may wait longer for others */
    struct request_batch *batch; /* the batch that it is in, or was sent with; NULL: none */
    struct entry *entry;         /* write: not proposed yet */
    /* Us: its thread then locks and unlocks, so that the batch is sent; 0: another thread does. */
    _Atomic uint64_t look_at;
    struct request_times times;
    struct command_result result;
    struct bytes output; /* of a transaction, if its limit allows; the owner frees it */
    struct request *next, *previous;
    bool queued;
    /* Of a read that waits for a change of its key. */
    uint64_t key_hash; /* 0: it does not */
    LIST_ENTRY(request) waits;
    bool sleeps;  /* its read has ended, and the next change begins another */
    bool changed; /* the key has changed while it did not sleep */
};

/* In the order in which they were appended. */
struct request_list {
    struct request *first, *last;
};

/* Requests of one kind that are sent together, in the order in which they came.
 *
 * A batch of writes costs each member a flush and some wake-ups, and a round of reads costs
 * messages, however many requests it has. Clients that were answered together mostly ask again
 * together. So a batch waits until the expected clients are there, at most for the batch window. A
 * lone client does not wait. */
struct request_batch {
    struct request_list list;
    unsigned count;
    struct cost cost;   /* of the writes that have joined it */
    uint64_t since;     /* us: when the first of them was seen; 0: not yet */
    unsigned under_way; /* sent and not finished */
    unsigned expected;  /* expected clients: recent average of how many wait at a time, in 16ths */
    unsigned eventcount;
};

struct requests {
    struct request_list writes[REQUEST_BUCKETS]; /* by index */
    struct request_batch new_writes, new_reads, new_renewals;
    struct request_list reads;   /* in the order of their tickets */
    struct request *unconfirmed; /* the first read that no quorum has confirmed yet; those before it
                                * know their index */
    /* The last entry whose client this member has answered, which local reads have to see. */
    raft_index answered;
    struct request_list local_reads; /* in the order of their indexes */
    /* Confirmed reads wait until the store has this index; 0: none does. */
    raft_index read_needs;
    bool read_is_scan; /* that read needs the index to be published, not just readable */
    /* A bit for each eventcount at which an ended request waited, and one for the notifier. The
     * next unlock advances them (task.c). */
    uint32_t finished;
    /* Ended requests with `notifies`, as a stack. Other threads push under the lock, the event loop
     * collects them without it. */
    struct request *_Atomic ended;
    struct request *collected;                                 /* the oldest first */
    LIST_HEAD(wait_list, request) waits[REQUEST_WAIT_BUCKETS]; /* by key_hash */
    unsigned waits_open;
    unsigned eventcounts_taken;
    unsigned waiting;
    struct request_clock clock;
};

/* Adds a finished entry to the next batch of writes and begins to wait for it. Takes over the
 * reference to e. */
void request_begin_batched_write(struct shared *s, struct request *r, struct entry *e);
/* Begins to wait for the entry that was just proposed at `index` in `term`. */
void request_begin_write(struct shared *s, struct request *r, raft_index index, raft_term term);
/* Begins a linearizable read. False: no leader is known; r is not queued. */
bool request_begin_read(struct shared *s, struct request *r);
/* Begins a local read of one key, which sees all writes that this member has answered. It ends at
 * once unless one of them is not readable yet (store.readable). */
void request_begin_local_read(struct shared *s, struct request *r);
/* This member answers the write of entry `index`, which it may not have applied yet. */
void requests_note_answer(struct shared *s, raft_index index);
/* Whether it is a write whose result is sure to come: its entry is committed, and nothing holds the
 * applier up but work. */
bool request_awaits_applier(const struct shared *s, const struct request *r);
/* Whether it is a write that a slow link may still be carrying, to a majority that answers. */
bool request_is_in_transit(const struct shared *s, const struct request *r, raft_time now);
/* Ends it with LOST or UNKNOWN (time-out). No effect if it is finished. */
void request_abandon(struct shared *s, struct request *r);
/* Ends it, whether it has begun or not. */
void request_end(struct shared *s, struct request *r, enum request_state state);
/* Notes changes of the key from now on, which may be those of another key, but rarely. So begin the
 * read after this call, and if its result is as before, have r sleep. */
void request_wait(struct shared *s, struct request *r, struct view key);
bool request_waits_for_change(const struct request *r); /* until request_end_wait; for its owner */
/* With the next change, or at once if there was one already, the read begins again. */
void request_sleep(struct shared *s, struct request *r);
void request_wake(struct shared *s, struct request *r); /* as a change does */
void request_end_wait(struct shared *s, struct request *r);
/* Stops waiting, and takes it from the ended ones, so that it can be freed. Its write goes on.
 * For the thread of requests_take. */
void request_forget(struct shared *s, struct request *r, raft_time now);
/* Returns an ended request with `notifies`, each once and in the order in which they ended, so that
 * the client that came first is answered first; NULL: there is none. Without the lock, by one
 * thread alone. */
struct request *requests_take(struct requests *q);

/* Has the next unlock wake the event loop, although none of its requests has ended. */
void requests_wake_loop(struct shared *s);

/* Whether a request waits for the result of the entry at `index`. Later none begins to. */
bool requests_await(const struct shared *s, raft_index index);
/* Entry `index` of `term` is applied with this result (NULL: it is no command). `outputs` are those
 * of its batch (wire/changes.h); its own is discarded there. */
void requests_applied(struct shared *s, raft_index index, raft_term term, const struct command_result *result,
                      struct bytes *outputs);
/* Wakes the waits for the keys that applied entries have changed. */
void requests_changed(struct shared *s, const struct changes *changes);
/* A snapshot as of `index` replaced the store, which does not tell the results of the entries up
 * to there. */
void requests_superseded(struct shared *s, raft_index index);
/* Finishes all with REQUEST_UNKNOWN. */
void requests_give_up(struct shared *s);
/* Called before each unlock: sends the batches whose time has come, and finishes reads that are
 * lost, or confirmed and in the store. now_us: clock_now_us, since a millisecond is long for a
 * batch. */
void requests_advance(struct shared *s, uint64_t now_us);

#endif
