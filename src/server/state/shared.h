/* shared.h -- all state that the member's mutex guards. A struct shared * is the proof that the
 * mutex is held.
 *
 * In a server only node_lock (node.h) returns one; in the simulator each member has one, and there
 * are no threads. No function of server/state waits, sends or reads a file. Nothing here wakes a
 * thread: the unlock finds out which tasks became due (task.c). */
#ifndef SERVER_STATE_SHARED_H
#define SERVER_STATE_SHARED_H

#include "base/address.h"
#include <stdbool.h>
#include <sys/queue.h>

#include "base/err.h"
#include "net/secret.h"
#include "raft/raft.h"
#include "server/service/service.h"
#include "server/state/backup_schedule.h"
#include "server/state/bootstrap.h"
#include "server/state/change_lists.h"
#include "server/state/clocks.h"
#include "server/state/conditions.h"
#include "server/state/countdowns.h"
#include "server/state/envelopes.h"
#include "server/state/format_upgrade.h"
#include "server/state/integrity.h"
#include "server/state/join_policy.h"
#include "server/state/membership.h"
#include "server/state/peers.h"
#include "server/state/request.h"
#include "server/state/retention.h"
#include "server/state/revision_bump.h"
#include "server/state/seeds.h"
#include "server/state/snapshot_transfer.h"
#include "server/state/space.h"
#include "server/state/split_brain.h"
#include "server/state/stall.h"
#include "server/state/surveys.h"
#include "server/state/tail.h"
#include "server/state/timeline.h"
#include "store/kv/kv_store.h"
#include "wire/auth/auth.h"
#include "wire/frame.h"

enum phase {
    PHASE_JOINING, /* in no cluster yet: refuses peers with NOT_READY and clients with 503 */
    PHASE_SERVING,
    PHASE_INVITED, /* empty, and about to be wiped to join another cluster: new requests are
                    * refused */
    PHASE_DRAINING /* stopping: refuses new requests, hands over leadership, finishes requests in
                    * flight */
};

/* All groups are guarded by the one lock. The thread named at a group or field writes it; every
 * thread may read it. */
struct shared {
    struct raft *raft;
    struct recorder *recorder; /* NULL: the core's inputs are not recorded; the recorder */

    /* This member, as of this start. */
    struct {
        raft_id id;
        char name[MEMBER_NAME_MAX];
        char client[ADDRESS_MAX], peer[ADDRESS_MAX]; /* the addresses that others use */
        enum profile profile;                        /* spoken at `client` */
        struct about about;                          /* what it tells other members */
        struct secret secret;                        /* for new connections; main */
        bool has_peer_tls;
        uint64_t cluster; /* 0: member of none yet */
        /* The configuration entry that made it a member. */
        raft_index joined;
        bool is_restored;           /* as in its identity */
        enum auth_mode backup_auth; /* likewise */
        unsigned bootstrap_size;    /* likewise; main clears it */
        bool as_etcd, is_imported;  /* as in its options */
    } self;

    struct {
        enum phase phase;
        bool stopping;   /* tasks end when idle */
        bool hands_over; /* new writes wait for the next leader; those that have begun go on */
        unsigned bulks;  /* bulk writes under way */
        bool removed;    /* no member any more: main stops it with status 0 */
        int failure;     /* not 0: the stores cannot go on: main stops it with status 1 */
        struct why failure_why;
        bool is_old_copy; /* the cause of the failure, as a peer has shown; senders, receivers */
        /* Ready for clients once that is published; receivers (deliver.c). */
        raft_index catch_up_to;
        /* The wall clock at the moment 0 of the tasks' clock, as of this start. */
        uint64_t wall_ns;
    } lifecycle;

    struct {
        uint64_t max_entries, max_bytes; /* beyond either, the older half is compacted */
        uint64_t bytes, entries;         /* on disk; the writer */
        raft_time compact_at;            /* compaction pauses until then; the snapshotter */
        uint64_t written;                /* bytes since that pause began; writer and snapshotter */
        /* The synced store's position at the last compaction, for a log line. */
        raft_index last_snapshot;
        raft_time delete_at; /* no write that only deletes before that; the writer */
        /* The journal is half full, or the disk nearly; writer, snapshotter and checkpointer. */
        bool checkpoint_wanted;
        raft_time retry_checkpoint_at; /* after one that found no space; 0: now */
    } log;

    /* How far the store is. The applier, but for the last two. */
    struct {
        raft_index applied;       /* in the open transaction, or published */
        struct metadata metadata; /* as of that entry */
        /* When the applier next commits for kv_store_needs_trim alone; RAFT_NEVER: there is
         * none. */
        raft_time trim_at;
        /* Found by reads of one key (kv_store_readable). */
        raft_index readable;
        /* The applier has committed its LMDB transaction, so scans and backups show it. */
        raft_index published;
        /* As of that entry. */
        unsigned published_format;
        /* The size of keys, values and history as of that entry. */
        uint64_t published_bytes;
        raft_index wanted; /* a reader waits until this entry is published */
        bool may_decide;   /* the applier commits or catches up, so the decider may answer */
        bool deciding;     /* the decider does; the applier waits */
        bool has_backlog;  /* the last batch had no room for all entries that it asked for */
        /* Of the entries that the decider has answered and the applier has not applied yet. */
        uint64_t decided_bytes;
        raft_time scanning_until; /* further scans are expected until then */
        /* The oldest and newest apply of the open transaction. */
        raft_time unpublished_since, unpublished_last;
        uint64_t unpublished_bytes;   /* its size */
        uint64_t unpublished_history; /* bytes that it adds to the history */
        uint64_t bytes;               /* of the store, with that transaction */
        /* The begin of a PUT /backup whose end is not applied yet; 0: none. */
        raft_index restoring;
        /* A client sends one to this member; the thread that answers it. */
        bool client_restores;
        /* When to propose next that one without a client is abandoned; the timer. */
        raft_time abandon_at;
    } store;

    /* About the leader, here or elsewhere. */
    struct {
        /* When its last message came, or this member started; receivers. */
        raft_time heard_at;
        /* Heard_at when the timer last logged that no other member answers. */
        raft_time silence_logged;
        /* This leader's housekeeping waits until then after a failed proposal; 0: now. */
        raft_time housekeeping_at;
        raft_term transfer_term; /* in which this member last began a transfer (successor.h) */
        /* Requests to remove or demote this member that its successor has not answered yet. */
        unsigned forwarded_changes;
        /* Grows with each voter that a greeted member is told of (deliver.c). */
        unsigned named;
        /* The term of the last applied entry, and the auth_version when that term began; the
         * applier. */
        raft_term applied_term;
        uint64_t inherited_users;
        raft_time absurd_logged_at; /* no line about a peer's absurd term before that; receivers */
    } leader;

    /* Whether this member has moved. */
    struct {
        /* The configuration, or the one before it, has an old address of this member. */
        bool moved, moved_lately;
    } address;
    struct seeds seeds;
    struct split_brain split_brain; /* receivers and main */
    struct join_policy join_policy;

    /* Snapshot transfers (snapshot_transfer.h). */
    struct {
        raft_time answer_ms;         /* how long an answer to a chunk may take */
        uint32_t chunk_size;         /* SNAPSHOT_CHUNK_BYTES_MAX; in simulations less */
        struct dump dump;            /* this member's own file; the snapshotter */
        struct snapshot_in incoming; /* receivers, and from SNAPSHOT_COMPLETE on the applier */
        /* The snapshotter. */
        struct snapshot_rejected rejected;
    } snapshot;

    /* How often the store's hash is reported, and some records are checked. */
    raft_time report_ms, scrub_ms;
    /* COUNTDOWNS_SHORT_MS and ELAPSED_PERIOD_MS; in simulations less, but alike on all members. */
    raft_time short_ttl_ms, elapsed_period_ms;
    raft_time rejoin_after_ms;    /* -rejoin-after */
    struct integrity integrity;   /* the applier, the scrubber, receivers */
    struct stall stall;           /* the timer, and the threads that it watches */
    struct conditions conditions; /* those that were raised; any thread */
    struct format_upgrade format_upgrade;
    struct revision_bump bump;
    struct envelopes envelopes; /* also used without the lock */
    struct auth_mirror *auth;   /* likewise (store/kv/auth_mirror.h) */
    struct countdowns countdowns;
    struct change_lists change_lists;
    struct space space;
    struct retention retention;
    struct backup_schedule backups;
    struct clocks clocks;
    struct tail tail;
    struct requests requests;
    LIST_HEAD(long_reads, long_read) long_reads; /* that are open (service/long_read.h) */
    struct bytes inbox;                          /* for service_receive; receivers */
    struct membership membership;
    struct peer peers[RAFT_MEMBERS_MAX];
    struct bytes outboxes[RAFT_MEMBERS_MAX]; /* of service_send, by the slots of `peers` */
    struct surveys surveys;
    struct counters counters;
    struct timeline timeline;
};

void shared_close(struct shared *s);

/* Read transactions now show all applied entries. */
void shared_published(struct shared *s);
/* The store was replaced by a snapshot and is on disk; *p is its position: core, membership, tail
 * and requests follow. */
void shared_installed(struct shared *s, raft_time now, const struct kv_position *p);

/* If this member leads, appends a finished entry to the log: stamps it, takes over the reference,
 * and updates tail, membership and peers. Returns its index; 0: not now (not the leader, or too
 * many entries are unfinished), and the reference stays with the caller. `members` is the content
 * of a RAFT_CONFIG entry, else NULL. */
raft_index shared_propose(struct shared *s, raft_time now, struct entry *e, const struct members *members);

/* Whether this server stops or has failed, so that tasks begin no new work. */
bool shared_is_ending(const struct shared *s);
bool shared_has_other_voter(const struct shared *s); /* in the configuration in force */
bool shared_is_only_voter(const struct shared *s);   /* in the configuration in force */
/* Whether a reader waits for a commit of the store, as opposed to the apply of an entry. */
bool shared_scan_waits(const struct shared *s);
bool shared_expects_scan(const struct shared *s); /* during the open transaction */
/* The first failure counts; waiting requests get UNKNOWN. */
void shared_fail(struct shared *s, int err, const char *what);
void shared_fail_for(struct shared *s, int err, const struct why *why); /* with the whole message */

static inline bool shared_authenticates_peers(const struct shared *s)
{
    return s->self.secret.count > 0 || s->self.has_peer_tls;
}

#endif
