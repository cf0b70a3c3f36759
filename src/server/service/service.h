/* service.h -- the interface through which the APIs use the member: writes, reads, backups,
 * membership and status.
 *
 * Any thread that does not hold the mutex may call these functions. The functions for the event
 * loop return immediately; the others block until they have a result or the deadline has passed.
 * The interface exposes nothing of Raft, LMDB, threads or locks. service_types.h defines struct
 * service_result and its codes, whose SERVICE_ prefix the comments omit.
 *
 * Every function may be called in every state of the member. If the store must not be read, a read
 * returns NOT_READY, QUARANTINED, FENCED or RESTORED_APART, with or without an earlier barrier. */
#ifndef SERVER_SERVICE_SERVICE_H
#define SERVER_SERVICE_SERVICE_H

#include <stdint.h>

#include "base/address.h"
#include "base/budget.h"
#include "base/bytes.h"
#include "base/err.h"
#include "base/profile.h"
#include "base/quota.h"
#include "base/stopwatch.h"
#include "base/text.h"
#include "server/service/condition.h"
#include "server/service/service_types.h"
#include "wire/backup_name.h"
#include "wire/catch_up.h"
#include "wire/changes.h"
#include "wire/command.h"
#include "wire/content.h"
#include "wire/dump.h"
#include "wire/entry.h"

struct node;

void service_stamp(struct node *n, struct service_stamp *out); /* does not block */
/* Returns the Unix time, in milliseconds, that the leader would give to a change now. A follower
 * returns the last time that it was told, or 0. It does not block. */
uint64_t service_cluster_time(struct node *n);

/* ---- keys ---- */

enum service_op {
    SERVICE_SET,
    SERVICE_DELETE,
    /* Adds `delta` to a counter. The result's `applied` has the sum, or the reason for CONFLICT. */
    SERVICE_INCREMENT,
    SERVICE_RENEW, /* restarts the key's TTL; CONFLICT if the key has no TTL */
    /* Compacts the history, and uses only `compact_revision`. The result is NOT_FOUND if that
     * revision is above the store's revision, or is not above that of an earlier compaction. */
    SERVICE_COMPACT,
    SERVICE_ERASE, /* uses only `compact_revision`; see service_history.h */
    SERVICE_TXN,   /* uses only `steps` */
    SERVICE_AUTH   /* uses only `auth`; see service_auth.h */
};
struct service_write {
    enum service_op op;
    enum command_condition condition;
    uint64_t expected; /* the revision that `condition` refers to */
    struct view key;   /* 1 .. COMMAND_KEY_MAX bytes */
    bool is_lease;     /* for a renewal: `key` is a lease's key (wire/record.h) */
    struct view value;
    uint64_t ttl_ms;           /* for a set or a new counter: the TTL, or 0 for none */
    int64_t delta;             /* for an increment */
    struct view steps;         /* for a transaction, its encoded operations (wire/txn.h) */
    struct origin origin;      /* the user and client, for the history; the service sets the time */
    uint64_t compact_revision; /* for a compaction */
    const struct auth_change *auth;
};
/* Performs a write. The result is OK once the write is committed and applied on this member.
 * Deleting a missing key results in NOT_FOUND. */
void service_write(struct node *n, const struct service_write *w, unsigned deadline_ms, struct service_result *r);

/* The bytes by which changes make the store grow, and each prefix of service_quota_list. A negative
 * number means that they free space. */
struct service_growth {
    int64_t store;
    int64_t prefixes[QUOTAS_MAX];
};

/* A dry run has the result that the write would have now, and changes nothing. *growth must be that
 * of the earlier parts of a change, or zero, and the dry run adds its own. Conditions are tested as
 * if there were no earlier parts. The steps must have only leading comparisons (wire/txn.h). */
void service_txn_dry_run(struct node *n, struct view steps, struct service_growth *growth, struct service_result *r);

/* A bulk write sets many keys in batches. Each batch is atomic, and several are in flight at a
 * time. Batches take effect in order, and the batches after a failed one have no effect. */
struct service_bulk;
/* Begins a bulk write, with the errors of service_write. The deadline applies to each batch. The
 * views in `origin` must remain valid until service_bulk_close. */
void service_bulk_open(struct node *n, struct origin origin, unsigned deadline_ms, struct service_bulk **out,
                       struct service_result *r);
/* Begins the dry run of a bulk write, with *growth as for service_txn_dry_run. The lines that
 * service_bulk_close reports are then those that would be written. */
void service_bulk_open_dry_run(struct node *n, struct service_growth *growth, struct service_bulk **out,
                               struct service_result *r);
/* Adds the key-value pair from line number `line` of the request. Lines must be added in ascending
 * order. Returns false if an earlier batch has failed, after which nothing more is accepted. */
bool service_bulk_set(struct service_bulk *b, const struct record *pair, uint64_t line);
/* Writes the remaining pairs, waits for all batches, and frees `b`, which may be NULL. All lines up
 * to *written have taken effect. The result is OK if that is every line. LOST here also covers the
 * case that this member is no longer the leader. With UNKNOWN, some lines after *written may have
 * taken effect. */
void service_bulk_close(struct service_bulk *b, uint64_t *written, struct service_result *r);

enum service_consistency {
    SERVICE_LINEARIZABLE,
    /* Linearizable, and on a new leader the record also includes the last renewal of its TTL, as
     * service_time_left requires. This consistency is valid only for single-key reads. */
    SERVICE_WITH_RENEWALS,
    /* Waits like a linearizable read, but also succeeds while the stores differ and no majority
     * agrees (state/integrity.h). It is for backups, and for calls that return no keys. */
    SERVICE_CAUGHT_UP,
    /* Does not contact the leader, but waits for the writes that this member has acknowledged to
     * clients. This consistency is valid only for single-key reads and for service_call_barrier. */
    SERVICE_SERIALIZABLE,
    SERVICE_STALE /* reads the local store immediately */
};

static inline bool service_is_linearizable(enum service_consistency c)
{
    return c == SERVICE_LINEARIZABLE || c == SERVICE_WITH_RENEWALS || c == SERVICE_CAUGHT_UP;
}

/* Records that this member is passing the leader's response to a forwarded write on to its client.
 * `store_revision` is the store's revision after that write. Later serializable reads on this
 * member wait for that revision. */
void service_record_response(struct node *n, uint64_t store_revision);

/* Reads a key, which must not be empty, and replaces the content of *value with its value. A
 * linearizable read works on every member (ReadIndex). */
void service_get(struct node *n, struct view key, enum service_consistency c, unsigned deadline_ms, struct bytes *value,
                 struct service_result *r);
/* Reads the record of a lease, as service_get reads a key. */
void service_get_lease(struct node *n, uint64_t id, enum service_consistency c, unsigned deadline_ms,
                       struct bytes *value, struct service_result *r);
/* Waits as service_get does, without reading any key. After OK, r->stamp.index is the entry that a
 * read must reflect. */
void service_barrier(struct node *n, enum service_consistency c, unsigned deadline_ms, struct service_result *r);
/* Waits, without reading any key, until the store has published all entries that the consistency
 * `c` requires. After OK, any read transaction or backup that begins reflects those entries. That
 * may take an LMDB commit, which service_barrier does not need. */
void service_scan_barrier(struct node *n, enum service_consistency c, unsigned deadline_ms, struct service_result *r);

/* A service call is the non-blocking form of the single reads, writes and barriers above. (A
 * barrier waits like a read, but reads no key.) Calls are for a thread that has many of them open
 * and other events to wait for. Only one thread of a node may use calls. */
struct service_call;
struct service_call *service_call_new(void *owner);
void *service_call_owner(const struct service_call *c);
void service_call_free(struct service_call *c); /* the call must not be open; `c` may be NULL */
/* Times the call with `stopwatch`, which adds up elapsed time by cause (waiting for the disk, for a
 * majority and so on). The stopwatch does not stop when the call ends: it charges the time after
 * that to TIME_STORE, the work on the store and the response. Only the call's thread accesses the
 * stopwatch. The blocking functions use the stopwatch of their thread instead. */
void service_call_set_stopwatch(struct service_call *c, struct stopwatch *stopwatch);
/* Each of these functions sets the call's operation. The key, value and origin are copied. */
void service_call_write(struct node *n, struct service_call *c, const struct service_write *w);
void service_call_get(struct service_call *c, struct view key, enum service_consistency consistency);
void service_call_get_lease(struct service_call *c, uint64_t id, enum service_consistency consistency);
/* Sets up a barrier that waits as a single-key read does. After OK, the result has the store's
 * revision, and stamp.index is the index to pass to service_read_txn. */
void service_call_barrier(struct service_call *c, enum service_consistency consistency);
void service_call_scan_barrier(struct service_call *c, enum service_consistency consistency);
/* Makes the call end within `ms` milliseconds, if that is less than SERVICE_DEADLINE_MS. Call it
 * after setting the operation. */
void service_call_limit(struct service_call *c, uint64_t ms);
/* Sets up a read that ends as soon as the key's revision differs from `revision`, or else after
 * `ms` milliseconds. Revision 0 stands for a missing key. */
void service_call_wait(struct service_call *c, struct view key, uint64_t revision, unsigned ms);
/* Starts the calls, which are then "open" until they end. Sets *stamp to a stamp that all of the
 * calls share. Only stamp->index does not apply to them. */
void service_calls_begin(struct node *n, struct service_call *const *calls, unsigned count,
                         struct service_stamp *stamp);
/* Returns the notifier (an object that wakes the event loop) that is signalled whenever
 * service_calls_take has a call to return. */
struct notifier *service_notifier(struct node *n);
/* Returns the next call that may have ended, or NULL if there is none. */
struct service_call *service_calls_take(struct node *n);
/* Returns whether a call from service_calls_take has ended and can be reused. Returns false if the
 * call will try again, or is waiting for a change.
 *
 * If the call has ended, *r is set as by service_write or service_get, and *value receives the
 * value that was read, or a transaction's output. After a call that succeeded at its first attempt,
 * only `index` is set in r->stamp; the other fields are in the stamp from service_calls_begin. */
bool service_call_ended(struct node *n, struct service_call *c, struct bytes *value, struct service_result *r);
/* For each open call, the owner must call service_call_poll when clock_now_us reaches the time that
 * service_call_due returns. service_calls_begin, service_call_ended and service_call_poll can each
 * change that time. */
uint64_t service_call_due(const struct service_call *c);
void service_call_poll(struct node *n, struct service_call *c);
/* Abandons an open call whose client has disconnected, so that the call can be freed or reused. A
 * write continues, unless it is waiting for a leader or for space. */
void service_call_abandon(struct node *n, struct service_call *c);

/* The next five functions read the store as of the applied entry `index` or later, in one read
 * transaction. They wait until that entry is published, except as noted.
 *
 * They set the code, text, store_revision and compact revision in *r. `budget` limits their work
 * and time (base/budget.h). The code is TOO_LONG if the budget is exhausted, or if `index` is not
 * published within SERVICE_DEADLINE_MS of the request. service_read_txn and service_read_leased
 * also set r->applied, and append to *output (wire/txn_output.h). */
/* Runs a read-only transaction. `steps` are its encoded operations (wire/txn.h), which must contain
 * no PUT and no DELETE. The function does not wait if the keys of the steps have few unpublished
 * changes. Nor does it wait if the steps read only revisions that are already published; the store
 * revisions in its result may then be older than `index`. */
void service_read_txn(struct node *n, uint64_t index, struct view steps, struct budget *budget, struct bytes *output,
                      struct service_result *r);
/* Reads the keys that are attached to `lease`, which is not 0, as one range without values. */
void service_read_leased(struct node *n, uint64_t index, uint64_t lease, struct budget *budget, struct bytes *output,
                         struct service_result *r);
/* service_walk_leased visits the keys of a lease in ascending order, without reading their records,
 * until `visit` returns false. `visit` may set *skip_to to skip the keys before that key. The
 * function also sets r->metadata. With index 0 it never waits, so the event loop may call it with a
 * small budget. */
struct service_lease_walk {
    uint64_t lease;
    bool (*visit)(void *context, struct view key, struct view *skip_to);
    void *context;
};
void service_walk_leased(struct node *n, uint64_t index, const struct service_lease_walk *walk, struct budget *budget,
                         struct service_result *r);
/* Sets *hash to the sum of the hashes of all records in the store. */
void service_read_hash(struct node *n, uint64_t index, struct budget *budget, uint64_t *hash, struct service_result *r);
/* service_read_keys_hash computes a hash of the keys as of `revision`, where 0 means the current
 * revision. It reads all keys, and omits the state that changes without a new revision: leases and
 * renewals. The code is NOT_FOUND if the revision is above the store's revision, or cannot be
 * read. */
struct service_keys_hash {
    uint64_t revision;
    uint64_t hash; /* the result */
};
void service_read_keys_hash(struct node *n, uint64_t index, struct budget *budget, struct service_keys_hash *keys,
                            struct service_result *r);
/* Replaces hash->value with its HMAC (wire/content.h). Use it for a client that may not read all
 * keys, because the plain hash would let that client test guesses of values. The cluster has no
 * HMAC key before the format upgrade to FORMAT_USERS; until then, the function sets the value to 0
 * and returns false. */
bool service_mask_hash(struct node *n, struct content_hash *hash);

/* Sets *ms to the remaining TTL of a record, without blocking. Only the leader knows that time, so
 * on other members the function fails as a write would. Unless the record was read with
 * SERVICE_WITH_RENEWALS, a new leader may report too little. */
enum service_code service_time_left(struct node *n, const struct record *found, uint64_t *ms);

/* The feed (api_common/feed.h) delivers changes to watches. It reads the member's state through
 * these non-blocking callbacks. `changes` and `entry` return a new reference, or NULL. */
struct feed_source {
    void *context;
    /* Returns the change list (the key changes of a batch of applied entries) that covers the entry
     * after `index`, and sets *last to the last applied entry. */
    struct changes *(*changes)(void *context, raft_index index, raft_index *last);
    struct entry *(*entry)(void *context, raft_index index);
    struct feed_reach (*reach)(void *context);
};
/* Returns the member's feed source. After a call of its `changes` callback, service_notifier
 * signals the arrival of further changes. */
struct feed_source service_feed(struct node *n);
/* Fills the batch `e` with changes from the history, for watches that are behind. It first waits
 * until the store has published the entry e->needed. Returns false if the batch was not filled; a
 * later attempt may succeed. */
bool service_read_catch_up(struct node *n, const atomic_bool *is_cancelled, struct catch_up_batch *e);

/* Returns whether this member is available for `use`. If not, sets *why, which may be NULL. */
bool service_allows(struct node *n, enum service_use use, struct why *why);
/* Returns whether this member's store is quarantined and the member is the only voter. No other
 * member can then replace the store, so only an operator can end the quarantine. In that case the
 * function sets *why to the cause and the remedy. Call it after SERVICE_QUARANTINED. */
bool service_needs_salvage(struct node *n, struct why *why);

/* ---- messages between the event loops of members ---- */

/* Queues a message for `member`. The message arrives whole and once, or not at all. Returns false
 * if it was not queued. In either case, the caller clears *message afterwards. */
bool service_send(struct node *n, uint64_t member, struct bytes *message);
/* Sends the messages that service_send has queued, together in one network frame. Call it after
 * each series of service_send calls. */
void service_flush(struct node *n);

/* Returns the concatenated messages that have arrived, which the caller frees. service_notifier
 * signals their arrival. */
struct bytes service_receive(struct node *n);

/* ---- backups ---- */

/* A backup is a dump of the store as of one index, in an unnamed file that is deleted when it is
 * closed. A slow client therefore costs disk space, but does not prevent LMDB from reusing the
 * store's old pages. */
struct service_backup;
struct service_backup_info {
    uint64_t cluster, index, term; /* `index` and `term` are those of the backup's last entry */
    uint64_t size;                 /* the size of the dump, in bytes */
    /* True if the cluster has users, roles or rate limits, or authentication is enabled. */
    bool cluster_has_users;
    enum auth_mode auth;
};
/* Creates a backup, and returns when its file is written. That may take longer than the deadline,
 * which applies only to the wait for the consistency `c`. A linearizable backup contains every
 * write that was acknowledged before the call. The code is BUSY if too many backups are in
 * progress, and NO_SPACE if the file does not fit. */
void service_backup_open(struct node *n, enum backup_scope scope, enum service_consistency c, unsigned deadline_ms,
                         struct service_backup **out, struct service_result *r);
/* Makes service_backup_read return the pages of a snapshot in etcd's format, without the SHA-256
 * that ends such a file, and changes the size in service_backup_info accordingly. The snapshot also
 * gets the users in `file_users` (wire/auth/file_users.h). Call this before any read. It reads the
 * whole backup once, and sets r->code if it fails. */
void service_backup_use_etcd_format(struct service_backup *b, struct view file_users, struct service_result *r);
const struct service_backup_info *service_backup_info(const struct service_backup *b);
/* Appends up to `size` further bytes of the dump (raftd-protocol(7)). Returns false at the end of
 * the dump, or on a read error. */
bool service_backup_read(struct service_backup *b, size_t size, struct bytes *out);
/* Returns whether any key is longer than 480 bytes. It may read the whole file. */
bool service_backup_has_long_key(const struct service_backup *b);
/* Sets *out to the next key-value pair, in byte order of the keys, as an alternative to
 * service_backup_read. *out is valid until the next call. Returns false at the end, or on
 * failure. */
bool service_backup_next(struct service_backup *b, struct record *out);
/* Returns whether a read failed before the end of the backup. */
bool service_backup_failed(const struct service_backup *b);
void service_backup_close(struct service_backup *b); /* `b` may be NULL */

/* The backups in -backup-dir that any member of this cluster has made. Backups of other clusters
 * are only counted, because this cluster's administrators may not be entitled to read them. */
struct service_scheduled {
    bool has_directory;
    struct backup_files files; /* in chronological order */
    uint64_t of_other_clusters;
};
void service_scheduled_list(struct node *n, struct service_scheduled *out, struct service_result *r);
/* Returns whether the named backup is newer than this member's store, and comes from a cluster that
 * requires credentials. Such a backup comes from another member that shares the backup directory.
 * It contains entries that this member lacks, and those entries may have changed the users. This
 * member's check of the client's permission may therefore be outdated. */
bool service_scheduled_is_ahead(struct node *n, const struct backup_name *name);
/* Opens a backup from -backup-dir for reading, like service_backup_open. The code is NOT_FOUND if
 * there is no backup of that name. */
void service_scheduled_open(struct node *n, const struct backup_name *name, struct service_backup **out,
                            struct service_result *r);
/* Requests a scheduled backup with all writes that were acknowledged before the call. It waits for
 * the leader, but not for the backup. The code is CONFLICT if the member has no -backup-dir. */
void service_scheduled_request(struct node *n, struct backup_request *out, struct service_result *r);
/* Returns the progress of a request, without waiting. The code is NOT_READY as long as the member
 * cannot write the backup, for example because it has lost its leader. */
void service_scheduled_progress(struct node *n, uint64_t id, struct backup_request *out, struct service_result *r);

/* ---- restoring the whole store ---- */

/* service_upload replaces the whole store with a backup, at the same index on all members. Reads
 * see the old data before that index, and the new data from then on. A failure before that index
 * changes nothing. The backup is first read and verified completely, which affects only this
 * server's disk. The restore may take a long time, but each of its log entries takes at most
 * SERVICE_DEADLINE_MS. Writes that are acknowledged in the meantime are overwritten.
 *
 * The errors are those of service_write. CONFLICT means that this member is restoring another
 * backup, or that the backup's authentication mode is stronger than this member's. INVALID means
 * that the backup could not be read or is not valid, and backup->err has the cause. After UNKNOWN
 * the restore may still take effect; after any other error nothing has changed. */
struct reader;
enum upload_auth { UPLOAD_KEEPS_AUTH, UPLOAD_IGNORES_AUTH };
void service_upload(struct node *n, struct origin origin, struct reader *backup, enum upload_auth auth,
                    struct service_result *r);
/* Reads and checks a backup like service_upload, and changes nothing. */
void service_upload_dry_run(struct node *n, struct reader *backup, enum upload_auth auth, struct service_result *r);
/* Returns the size above which a backup cannot fit in -max-db-size, however well it compresses. */
uint64_t service_upload_limit(struct node *n);

/* ---- members ---- */

struct service_member {
    uint64_t id;
    char name[MEMBER_NAME_MAX];
    /* etcd's --name, if `name` was shortened from it and this member knows it; otherwise "". */
    char full_name[MEMBER_FULL_NAME_MAX];
    const char *role; /* "leader", "follower" (also a candidate), "learner" */
    bool voter, stays_learner;
    /* True if the member was added by its peer address alone and has not started yet. Its ID then
     * serves as its name. */
    bool is_unnamed;
    bool is_from_etcd; /* true if it was a member of etcd, and has not joined since the takeover */
    uint64_t replaces; /* the member that this member replaces once it has caught up, or 0 */
    /* `client` is "" if the member was added but has not joined yet. */
    char client[ADDRESS_MAX], peer[ADDRESS_MAX];
    enum profile profile;
    char version[32];    /* the member's raftd version, or "" if unknown */
    bool tls;            /* true if `client` is known to use TLS */
    uint64_t created_ns; /* when the member was added, in nanoseconds since 1970 */
    /* True if `match` and `lag` are known. The leader knows them for all members, and any other
     * member only for itself. If the flag is false, `last_contact_ms` and `active` are based on the
     * last message from the member. Followers exchange messages only while there is no leader, so
     * that message may be old. */
    bool tracked;
    uint64_t match, lag;
    /* The time since this server last heard from the member, or -1 if it never has. */
    int64_t last_contact_ms;
    /* A lower bound on how long the member has been silent. It is set only if this server's last
     * message from the member is older than its last message from a leader (for a server that now
     * leads, from the previous leader). Otherwise it is 0. */
    uint64_t unheard_ms;
    bool active;
    /* True if the member lacks space. It then does not count towards the majority that must have
     * space for a write. The flag is valid only if `tracked` is true. */
    bool is_full;
    /* True if the member's store is quarantined (corrupt or diverged, and not in use). The flag is
     * valid only if `tracked` is true. */
    bool is_quarantined;
    /* True if the member needs a snapshot. Only the leader knows that. */
    bool needs_snapshot;
    /* True if a broken link keeps the member from adding fault tolerance (state/voter_links.h). */
    bool has_broken_link;
    /* The time until this leader hands over to the member (state/priority.h), or 0. */
    uint64_t leads_in_ms;
    uint32_t round_trip_us;   /* from this leader to the member, or 0 if unknown */
    unsigned leader_priority; /* valid only if `version` is known */
    bool delays_format;       /* true if the format upgrade is waiting for this member */
    /* True if the member's users file (-users) has been compared with the leader's, so that
     * `users_agree` is valid. */
    bool users_compared;
    bool users_agree;
    /* The result of comparing the member's store with the leader's. For the local member, it tells
     * whether the store is quarantined. */
    enum service_store store;
    uint64_t store_hash_index; /* the index at which the stores were compared */
    /* The revision up to which the member has erased old values, and whether it cannot continue
     * (state/erasure.h). Both are valid only if `version` is known. */
    uint64_t erased;
    bool is_erasure_blocked;
};
struct service_removed_member {
    uint64_t id;
    char peer[ADDRESS_MAX]; /* the removed member's last address */
    uint64_t removed_ns;    /* when it was removed, in nanoseconds since 1970 */
};
struct service_cluster {
    uint64_t id, term, config_index, commit;
    uint64_t leader; /* the leader's ID, or 0 if none is known */
    unsigned format; /* the store's format */
    unsigned count;
    struct service_member members[RAFT_MEMBERS_MAX];
    /* The number of recently removed members in `removed`, which lists the oldest first. */
    unsigned removed_count;
    struct service_removed_member removed[MEMBERS_REMOVED_MAX];
};
void service_cluster(struct node *n, struct service_cluster *out); /* does not block */

/* Changes the membership. The result is OK once the change is committed, and the stamp then has the
 * configuration's index. All reconfigurations are idempotent: one that is already in effect is OK,
 * and so is the removal of a recently removed member. One cause of CONFLICT is that the active
 * voters would not form a quorum afterwards, unless `force` is set. A leader that would lose its
 * own vote transfers leadership, and leaves the reconfiguration to its successor. */
void service_reconfigure(struct node *n, struct service_reconfig *c, unsigned deadline_ms, struct service_result *r);
/* Transfers leadership to the given voter, or to the most suitable voter if `name_or_id` is "". The
 * result is OK when another member has become the leader. */
void service_transfer(struct node *n, const char *name_or_id, unsigned deadline_ms, struct service_result *r);
/* An invitation to join `cluster`, from its leader at the address `leader`. The invited server
 * handles it with service_invited, which returns that server's ID. If the server holds no client
 * data and is the only member of its current cluster, the result is OK and the server then joins
 * `cluster`. Otherwise the result is CONFLICT, and no data is lost. */
struct service_invitation {
    uint64_t cluster;
    char leader[ADDRESS_MAX];
    bool learner;
    uint64_t replaces; /* the member that this server replaces, or 0 */
    /* The kind of client credentials that the invited server must require. */
    enum auth_mode required_auth;
};
uint64_t service_invited(struct node *n, const struct service_invitation *i, struct service_result *r);

/* service_knows_secret returns whether `mac`, a message authentication code of an HTTP request,
 * proves that the sender knows the cluster secret (-secret). If not, it sets `challenge` to an HTTP
 * header line that asks the sender for a MAC. The line has no line ending. */
#define SERVICE_CHALLENGE_MAX 80
bool service_knows_secret(struct node *n, struct view method, struct view target, struct view body, struct view mac,
                          char challenge[SERVICE_CHALLENGE_MAX]);

/* ---- this server ---- */

struct service_peer {
    uint64_t id;
    struct peer_counters counters;
};
/* Fills `out` with the counters of the other members, and returns their number. Does not block. */
unsigned service_peers(struct node *n, struct service_peer out[RAFT_MEMBERS_MAX]);

struct service_status {
    uint32_t cluster_token; /* a checksum of etcd's --initial-cluster-token, or 0 */
    const char *forming;    /* the -cluster list that the server was started with, or NULL */
    const char *peer;       /* the peer HOST:PORT */
    const char *version;
    const char *role; /* "leader", "follower", "precandidate", "candidate", "learner", "joining" */
    uint64_t cluster, id, leader, term, commit, applied, durable, log_first, log_last;
    uint64_t store_revision;
    uint64_t backup_bytes;    /* written so far to the backups that clients are waiting for */
    uint64_t restore_percent; /* of a received backup that is being replicated; otherwise 0 */
    uint64_t keys, store_used, store_file, store_max, log_file;
    uint64_t store_queued;         /* the size of the update queue, which `store_used` excludes */
    uint64_t disk_free, disk_size; /* for the file system of DATADIR; the size is 0 if unknown */
    /* The value of `store_used` at which writes that set keys are rejected. */
    uint64_t store_quota;
    /* The kind of client credentials that a server must require in order to join. */
    enum auth_mode required_auth;
    bool has_etcd_data; /* true if the cluster's data was imported from etcd */
    /* The extent and size of the history, which `store_used` does not include. `compact_revision`
     * is 0 while there is no history. `compact_time_ms` is 0 if the history reaches back to the
     * cluster's creation. */
    uint64_t compact_revision, compact_time_ms, history_bytes;
    uint64_t uptime_ms;
    uint64_t requests_waiting;
    /* The number of waiting requests that are batched writes: their batch is either still being
     * collected, or has been proposed. */
    uint64_t writes_waiting;
    /* The number of keys whose TTL this member is tracking. Only a leader tracks TTLs. */
    uint64_t countdowns;
    /* The number of open read transactions (long_read.h), and the age of the oldest. Each prevents
     * the reuse of old pages. */
    uint64_t scans, oldest_scan_ms;
    /* The store's hash after the entry `store_hash_index`. The index is 0 if the hash is
     * unknown. */
    uint64_t store_hash, store_hash_index;
    /* True if the store is not in use, because it is corrupt or differs from the stores of a
     * majority. */
    bool store_quarantined;
    bool full; /* true if there is no space for the largest value */
    /* The background verification of the store (the scrubber) counts the records that it has
     * verified, its complete passes, and the corrupt records that it has found. */
    uint64_t records_scrubbed, scrub_passes, records_corrupt;
    struct service_backups backups;
    struct quota_status quotas[QUOTAS_MAX]; /* in the order of service_quota_list */
    struct counters counters;
};
void service_status(struct node *n, struct service_status *out); /* does not block */
/* Returns this member's -max-prefix-size, which never changes. */
const struct quota_list *service_quota_list(const struct node *n);
void service_conditions(struct node *n, struct conditions *out); /* does not block */

struct service_archives {
    bool is_expected; /* -expect-archive */
    struct service_archive list[ARCHIVES_MAX];
    unsigned count;
};
void service_archives(struct node *n, struct service_archives *out); /* does not block */
/* Does not block. Returns the errors of archives_record (state/archives.h). */
enum err service_report_archive(struct node *n, const struct archive_report *report);

/* The figures for the web console's graphs. Unlike service_status, service_load reads only
 * memory. */
struct service_load {
    uint64_t uptime_ms;
    uint64_t entries, syncs, sync_us; /* log writes since the member started */
    uint64_t store_used;
    bool is_leader;
    uint64_t lag; /* on the leader, the lag in entries of the slowest member that responds */
};
struct service_load service_load(struct node *n);

/* Records that the event loop is running. The loop must call it in every iteration. After the first
 * call, service_notifier wakes the event loop periodically, and the member reports itself as
 * stalled (making no progress) if the calls stop. */
void service_record_iteration(struct node *n);

#endif
