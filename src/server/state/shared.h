/* shared.h -- all state that the member's mutex protects. A struct shared * proves that the mutex
 * is held.
 *
 * In a server, only node_lock (node.h) returns that pointer. In the simulator each member has its
 * own struct, and there are no threads. No function in server/state waits, sends a message or reads
 * a file. None wakes a thread either. Instead, node_unlock determines which tasks have work, and
 * wakes them (task.c). */
#ifndef SERVER_STATE_SHARED_H
#define SERVER_STATE_SHARED_H

#include "base/address.h"
#include "base/options.h"
#include <sys/queue.h>

#include "base/err.h"
#include "net/secret.h"
#include "raft/raft.h"
#include "server/service/condition.h"
#include "server/service/service_types.h"
#include "server/state/archives.h"
#include "server/state/availability.h"
#include "server/state/backup_schedule.h"
#include "server/state/bootstrap.h"
#include "server/state/change_lists.h"
#include "server/state/clocks.h"
#include "server/state/commit_pace.h"
#include "server/state/conditions.h"
#include "server/state/countdowns.h"
#include "server/state/envelopes.h"
#include "server/state/erasure.h"
#include "server/state/format_upgrade.h"
#include "server/state/integrity.h"
#include "server/state/join_policy.h"
#include "server/state/membership.h"
#include "server/state/peers.h"
#include "server/state/quotas.h"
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
    /* The server is not in a cluster yet. It rejects peers as not ready, and clients with status
     * 503. */
    PHASE_JOINING,
    PHASE_SERVING,
    /* The member has no client data, and has accepted another cluster's invitation to join. Its
     * data directory is about to be erased. It rejects new requests. */
    PHASE_INVITED,
    /* The member is stopping. It rejects new requests, transfers leadership, and finishes the
     * requests in flight. */
    PHASE_DRAINING
};

/* The one mutex protects all groups of fields. Some comments name the threads that write a field.
 * Any thread that holds the mutex may read any field. */
struct shared {
    struct raft *raft;
    /* Records the Raft core's inputs (-record), or is NULL. Written by the recorder task. */
    struct recorder *recorder;

    /* The identity and settings of this member, as of startup. */
    struct {
        raft_id id;
        char name[MEMBER_NAME_MAX];
        char client[ADDRESS_MAX], peer[ADDRESS_MAX]; /* the addresses that others connect to */
        /* The API that the client port emulates (base/profile.h). */
        enum profile profile;
        /* The information about itself, such as its version, that this member sends to the other
         * members. */
        struct about about;
        /* The cluster secret (-secret) for new peer connections. Written by the main thread. */
        struct secret secret;
        bool has_peer_tls;
        bool has_verified_peers; /* true if peer TLS also authenticates the members */
        /* Copies of struct identity (store/datadir.h). Written by the main thread. */
        uint64_t cluster;
        raft_index joined;
        bool is_restored, is_taking_over, has_etcd_data;
        enum auth_mode required_auth;
        unsigned bootstrap_size;
        bool has_users_file;
        bool is_imported; /* true if the data came from etcd's own directory */
        /* The time until which a member that still runs etcd may acknowledge renewals of the
         * imported leases. It is 0 unless `is_imported` is set. */
        raft_time etcd_renews_until;
        struct etcd_conventions etcd;
    } self;

    struct {
        enum phase phase;
        bool stopping; /* true if tasks are to exit as soon as they are idle */
        /* True while this member transfers leadership. New writes then wait for the next leader,
         * whereas writes that have begun continue. */
        bool is_transferring;
        unsigned bulks; /* the number of bulk writes in progress */
        /* True if the member was removed from the cluster. The main thread then exits with status
         * 0. */
        bool removed;
        /* The error with which the log or the store has failed, or 0. After a failure, the main
         * thread exits with status 1. */
        enum err failure;
        struct why failure_why;
        /* True if the member has failed because its data is an old copy: a peer has shown that this
         * member lacks entries which this member once acknowledged. Written by the threads that
         * send to peers and receive from them (senders and receivers). */
        bool is_old_copy;
        /* The member is ready for clients once this index is published (deliver.c). Written by
         * receivers. */
        raft_index catch_up_to;
        /* The wall clock minus the tasks' monotonic clock, in nanoseconds, measured at startup.
         * Adding it to a monotonic time gives the wall clock time. */
        uint64_t wall_ns;
    } lifecycle;

    struct {
        /* The limits on the log's size. If the log exceeds either limit, its older half is
         * compacted. */
        uint64_t max_entries, max_bytes;
        uint64_t bytes, entries; /* the size of the log on disk; written by the writer */
        /* The earliest time for the next log compaction. Written by the snapshotter. */
        raft_time compact_at;
        /* The bytes written to the log since `compact_at` was last set. Written by the writer and
         * the snapshotter. */
        uint64_t written;
        /* The index up to which the store was synced to disk at the last log compaction. It is used
         * only in a log line. */
        raft_index last_snapshot;
        /* The earliest time for a log write that only deletes compacted entries. Written by the
         * writer. */
        raft_time delete_at;
        /* True if the log's journal should be moved into LMDB (a checkpoint), because the journal
         * is half full or the disk is nearly full. Written by the writer, the snapshotter and the
         * checkpointer. */
        bool checkpoint_wanted;
        /* When to retry a checkpoint that found no space; 0 means now. */
        raft_time retry_checkpoint_at;
    } log;

    /* The store's progress. Written by the applier, except for the last two fields. */
    struct {
        raft_index applied;       /* the last entry that is in the open transaction or published */
        struct metadata metadata; /* the store's format and revisions as of `applied` */
        /* When the applier next makes an LMDB commit whose only purpose is to delete history below
         * the compact revision, to merge the update queue, or to release free pages. It is
         * RAFT_NEVER if there is no such cleanup to do. */
        raft_time trim_at;
        bool needs_trim; /* the result of kv_store_needs_trim */
        /* The last entry that is visible to reads of keys and ranges. Such reads also see most
         * entries that are applied but not yet published. */
        raft_index readable;
        /* The last entry that the applier has committed to LMDB, so that scans and backups see
         * it. */
        raft_index published;
        /* The store's format and compact revision as of `published`. */
        unsigned published_format;
        raft_index published_compact_revision;
        /* The size of the keys, values and history as of `published`. */
        uint64_t published_bytes;
        /* The last entry that is published or whose commit was deferred (tasks/commit_policy.h),
         * and when the next one was applied. */
        raft_index deferred;
        raft_time undeferred_since;
        raft_index leased_keys_changed; /* the end of the last batch that changed them */
        raft_index wanted;              /* a reader is waiting for this entry to be published */
        /* True while the applier is committing or catching up. The decider task may then compute
         * the results of simple writes from memory, ahead of the applier. */
        bool may_decide;
        bool deciding; /* true if the decider is computing results, so the applier must wait */
        /* True if the applier's last batch could not hold all the entries that were due. */
        bool has_backlog;
        /* The size of the entries whose results the decider has computed, and that the applier has
         * not applied yet. */
        uint64_t decided_bytes;
        /* metadata.latest_ms as of the last entry whose results the applier or the decider has
         * delivered. Watches get the decider's times, so these must equal the history's. */
        uint64_t announced_ms;
        /* Until this time, the applier expects further scans, and therefore commits sooner. */
        raft_time scanning_until;
        /* When the first and the last entry were applied in the open transaction. */
        raft_time unpublished_since, unpublished_last;
        uint64_t unpublished_bytes;   /* the size of the open transaction */
        uint64_t unpublished_history; /* the bytes that the open transaction adds to the history */
        uint64_t bytes;               /* the size of the store, including the open transaction */
        struct commit_pace pace;
        /* The entry that began a restore (PUT /backup) whose end is not applied yet, or 0. */
        raft_index restoring;
        /* True if a client is sending a restore to this member. Written by the thread that serves
         * that client. */
        bool client_restores;
        /* When the leader next proposes to abandon a restore whose client is gone. Written by the
         * timer task. */
        raft_time abandon_at;
    } store;

    /* State that concerns the leader, which may be this member or another. */
    struct {
        /* When the leader's last message arrived, or else when this member started. Written by
         * receivers. */
        raft_time heard_at;
        /* The value of `heard_at` when the timer last logged that no other member responds. */
        raft_time silence_logged;
        /* After a failed proposal, the leader proposes no automatic entries, such as the promotion
         * of a learner (tasks/housekeeping.h), until this time. 0 means no wait. */
        raft_time housekeeping_at;
        /* The term in which this member last began a leadership transfer (successor.h). */
        raft_term transfer_term;
        enum timeline_cause transfer_cause; /* of that transfer */
        /* The number of membership requests that this member has forwarded, and that are waiting
         * for a response. A leader that is asked to remove or demote itself transfers leadership,
         * and then forwards the request to the next leader. */
        unsigned forwarded_changes;
        /* A counter that selects a voter in rotation (deliver.c). This member normally tells each
         * connecting peer who the leader is. If no leader is known, it names the selected voter
         * instead. */
        unsigned named;
        /* The term of the last applied entry, and the version number that the users had when that
         * term began. The version increases with each user change (auth_version). Written by the
         * applier. */
        raft_term applied_term;
        uint64_t inherited_users;
        /* The earliest time for the next log line about a peer whose term is too far ahead. Written
         * by receivers. */
        raft_time absurd_logged_at;
    } leader;

    /* Whether this member's address has changed. */
    struct {
        /* `moved` is true if the latest configuration has an old address of this member.
         * `moved_lately` is true if the previous configuration has one. */
        bool moved, moved_lately;
        /* True unless this member was started with a new peer address that no committed
         * configuration has had since `start_index`, the latest configuration at startup. */
        bool is_settled;
        raft_index start_index;
    } address;
    struct seeds seeds;
    struct split_brain split_brain; /* written by receivers and the main thread */
    struct join_policy join_policy;

    /* Snapshot transfers (snapshot_transfer.h). */
    struct {
        raft_time response_ms; /* the timeout for the response to a chunk */
        uint32_t chunk_size;   /* SNAPSHOT_CHUNK_BYTES_MAX, or less in simulations */
        struct dump dump;      /* this member's own snapshot file; written by the snapshotter */
        /* The snapshot that is being received. Written by receivers and, from SNAPSHOT_COMPLETE
         * onwards, by the applier. */
        struct snapshot_in incoming;
        /* The last incoming snapshot that did not fit on the disk. Written by the snapshotter. */
        struct snapshot_rejected rejected;
    } snapshot;

    /* `report_ms` is the interval between reports of the store's hash and of the free space.
     * `scrub_ms` is the interval at which the scrubber task verifies a few more records. */
    raft_time report_ms, scrub_ms;
    raft_time deferral_ms; /* COMMIT_DEFERRED_MS, except in tests */
    /* `short_ttl_ms` is the longest TTL that restarts in full under a new leader
     * (COUNTDOWNS_SHORT_MS). `elapsed_period_ms` is the interval at which an idle leader logs the
     * passing of time for longer TTLs (ELAPSED_PERIOD_MS). Simulations use lower values, which must
     * be the same on all members. */
    raft_time short_ttl_ms, elapsed_period_ms;
    raft_time peer_review_at; /* when the timer next reviews the following two */
    struct voter_links voter_links;
    struct priority priority;
    /* The value of -rejoin-after: how long a member must be silent before a server with the same
     * name may replace it. */
    raft_time rejoin_after_ms;
    struct integrity integrity;   /* written by the applier, the scrubber and receivers */
    struct stall stall;           /* written by the timer and the threads that it monitors */
    struct conditions conditions; /* the conditions that were raised; written by any thread */
    struct format_upgrade format_upgrade;
    struct revision_bump bump;
    struct erasure erasure; /* written by the eraser, the applier and the writer */
    /* Builds the log entries for commands. It may also be used without the mutex. */
    struct envelopes envelopes;
    /* An in-memory copy of the store's users and roles (store/kv/auth_mirror.h). It may also be
     * used without the mutex. */
    struct auth_mirror *auth;
    struct countdowns countdowns;
    struct change_lists change_lists;
    struct space space;
    struct quotas quotas;
    struct retention retention;
    struct backup_schedule backups;
    struct archives archives;
    struct clocks clocks;
    struct tail tail;
    struct requests requests;
    LIST_HEAD(long_reads, long_read) long_reads; /* the open long reads (service/long_read.h) */
    /* Messages that other members' event loops have sent, for service_receive. Written by
     * receivers. */
    struct bytes inbox;
    struct membership membership;
    struct peer peers[RAFT_MEMBERS_MAX];
    /* Messages from service_send that are waiting to be sent, for each element of `peers`. */
    struct bytes outboxes[RAFT_MEMBERS_MAX];
    struct surveys surveys;
    struct counters counters;
    struct timeline timeline;
};

void shared_close(struct shared *s);

/* Records that the applier has made an LMDB commit, so that read transactions now see all applied
 * entries. */
void shared_published(struct shared *s);
/* Makes a deferred commit due at once. */
void shared_end_deferral(struct shared *s);
/* Updates the core, membership, tail and requests after a snapshot has replaced the store and is on
 * disk. *p is the snapshot's position. */
void shared_installed(struct shared *s, raft_time now, const struct kv_position *p);

/* Appends the entry `e` to the leader's log, and returns its index. It sets the entry's term, and
 * the metadata that only the leader can supply, such as the history's size limit. It consumes the
 * reference to `e`, and updates the tail, membership and peers. `members` is the content of a
 * RAFT_CONFIG entry, and NULL for other entries. Returns 0, and leaves the reference with the
 * caller, if this member is not the leader or too many entries are pending. */
raft_index shared_propose(struct shared *s, raft_time now, struct entry *e, const struct members *members);

/* Returns whether this server is stopping or has failed, in which case tasks begin no new work. */
bool shared_is_ending(const struct shared *s);
bool shared_has_other_voter(const struct shared *s); /* in the latest configuration */
/* Returns whether a bulk write or a restore is in progress, which a leader change would fail. */
bool shared_has_long_writes(const struct shared *s);
bool shared_is_only_voter(const struct shared *s); /* in the latest configuration */
/* Returns whether a reader is waiting for entries to be published, which needs an LMDB commit. */
bool shared_scan_waits(const struct shared *s);
/* Returns whether the store's open transaction began while further scans were expected
 * (store.scanning_until). */
bool shared_expects_scan(const struct shared *s);
/* Marks the member as failed, and ends the waiting requests with UNKNOWN. Only the first failure is
 * recorded. */
void shared_fail(struct shared *s, enum err err, const char *what);
/* Works like shared_fail, but takes the complete message. */
void shared_fail_for(struct shared *s, enum err err, const struct why *why);

static inline bool shared_authenticates_peers(const struct shared *s)
{
    return s->self.secret.count > 0 || s->self.has_verified_peers;
}

#endif
