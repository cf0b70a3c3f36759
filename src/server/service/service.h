/* service.h -- all that HTTP may ask of the node: writes, reads, backups, members, status.
 *
 * Every call may be made from any thread that holds no lock. Those for the event loop return at
 * once; the others block until there is an answer or the deadline has passed. Nothing here shows
 * raft, LMDB, threads or locks. */
#ifndef SERVER_SERVICE_SERVICE_H
#define SERVER_SERVICE_SERVICE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/address.h"
#include "base/budget.h"
#include "base/bytes.h"
#include "base/histogram.h"
#include "base/profile.h"
#include "base/stopwatch.h"
#include "base/text.h"
#include "server/service/condition.h"
#include "wire/backup_name.h"
#include "wire/catch_up.h"
#include "wire/changes.h"
#include "wire/command.h"
#include "wire/content.h"
#include "wire/dump.h"
#include "wire/entry.h"

struct node;

enum service_code {
    SERVICE_OK = 0,
    SERVICE_NOT_FOUND,        /* no such key or member */
    SERVICE_CONDITION_FAILED, /* If-(None-)Match; `revision` is the key's, 0: no such key */
    SERVICE_NOT_LEADER,       /* stamp.leader_client is the leader's address */
    SERVICE_NO_LEADER,        /* no leader, or it cannot take the request yet; not applied */
    SERVICE_LOST,             /* another leader's entry took its place; not applied */
    SERVICE_UNKNOWN,          /* the deadline passed; the write may be applied, now or later */
    SERVICE_NO_QUORUM,        /* no quorum for a linearizable read; a stale one may succeed */
    SERVICE_BUSY,             /* too many unfinished requests; not applied, so try again */
    SERVICE_NO_SPACE,         /* the disk or the store is full; not applied */
    SERVICE_STOPPING,         /* this server is stopping; not applied */
    SERVICE_INVALID,          /* an argument is invalid: text says which */
    SERVICE_CONFLICT,         /* the state forbids it, e.g. a reconfiguration: text says what */
    SERVICE_QUARANTINED,      /* this member's store is quarantined and not read: text says why */
    SERVICE_RESTORED_APART,   /* a restored member beside another cluster refuses keys */
    SERVICE_FENCED,           /* it was started empty in place of another cluster's member */
    SERVICE_NOT_READY,        /* its store is empty or awaits its format upgrade: text says which */
    SERVICE_OLD_FORMAT,       /* it needs the format upgrade to the newest format; not applied */
    SERVICE_GONE,             /* the history does not reach back so far: see text and metadata */
    SERVICE_TOO_LONG,         /* the budget of a read allows no more work or time */
    SERVICE_FAILED            /* this server failed: text says what */
};

/* The member that answers, and its leader: the Raftd-* headers of every response. */
struct service_stamp {
    char node[MEMBER_NAME_MAX];
    char leader[MEMBER_NAME_MAX];    /* "" if none is known */
    char leader_client[ADDRESS_MAX]; /* HOST:PORT, "" if none is known */
    bool leader_tls;                 /* spoken at leader_client */
    enum profile leader_profile;     /* spoken at leader_client */
    char leader_peer[ADDRESS_MAX];   /* HOST:PORT for members, "" if none is known */
    uint64_t cluster, id, leader_id, term;
    uint64_t index; /* of a write: its log index; else the applied index of this member */
};

/* The cluster after a reconfiguration. */
struct service_outlook {
    bool reconfigures; /* false: the configuration is already as asked */
    unsigned voters, learners;
    unsigned reachable;        /* voters that answer now */
    unsigned quorum, can_lose; /* how many of those with room may fail before they are no quorum */
};

/* Why a reconfiguration is a CONFLICT, where each API has its own advice. */
enum service_conflict {
    SERVICE_CONFLICT_OTHER,
    SERVICE_CONFLICT_WOULD_STOP, /* the reachable voters would be no quorum; `force` allows it */
    SERVICE_CONFLICT_ADDRESS_TAKEN
};

struct service_result {
    enum service_code code;
    struct service_stamp stamp;
    /* Of the key that was read or written, or whose condition failed; 0: there is no such key. */
    uint64_t revision;
    uint64_t store_revision;        /* that the read saw, or after the write */
    uint64_t at;                    /* the revision as of which the past was read */
    struct metadata metadata;       /* of the store that a scan reads */
    uint64_t compact_revision;      /* of the history, as the read saw it */
    bool must_be_added;             /* the server of a NOT_FOUND claim must not add itself */
    bool created;                   /* the key is new, or the member was added by this call */
    struct record found;            /* the key that was read; revision 0: none */
    struct command_result applied;  /* of a write, or of service_read_steps */
    struct service_outlook outlook; /* of a reconfiguration */
    enum service_conflict conflict; /* likewise */
    char text[800];                 /* for INVALID, CONFLICT, FAILED, dry run: a sentence */
};

void service_stamp(struct node *n, struct service_stamp *out); /* at once */

/* ---- keys ---- */

enum service_op {
    SERVICE_SET,
    SERVICE_DELETE,
    SERVICE_RENEW,   /* gives the key its full time again; CONFLICT: it has none */
    SERVICE_COMPACT, /* has only `compact_revision`; NOT_FOUND as COMMAND_COMPACT is ABSENT */
    SERVICE_TXN,     /* has only `steps` */
    SERVICE_AUTH     /* has only `auth`; see service_auth.h */
};
struct service_write {
    enum service_op op;
    enum command_condition condition;
    uint64_t expected; /* the revision that the condition names */
    struct view key;   /* 1 .. COMMAND_KEY_MAX bytes */
    bool is_lease;     /* of a renewal: `key` is that of a lease (wire/record.h) */
    struct view value;
    uint64_t ttl_ms;           /* of a set; 0: the key stays */
    struct view steps;         /* of a transaction (wire/txn.h) */
    struct origin origin;      /* user and client, for the history; the service sets the time */
    uint64_t compact_revision; /* of a compaction */
    const struct auth_change *auth;
};
/* OK once committed and applied on this member. A delete of a missing key is NOT_FOUND. */
void service_write(struct node *n, const struct service_write *w, unsigned deadline_ms, struct service_result *r);

/* Many sets, in batches that are atomic each, several of them in flight at a time. They take effect
 * in their order; those after a failed one have no effect. */
struct service_bulk;
/* Errors as of service_write. The deadline is that of each batch. The views of `origin` have to
 * last until service_bulk_close. */
void service_bulk_open(struct node *n, struct origin origin, unsigned deadline_ms, struct service_bulk **out,
                       struct service_result *r);
/* Adds a pair from `line` of the request, which comes after all earlier ones. False: an earlier
 * batch failed, and no more is taken. */
bool service_bulk_set(struct service_bulk *b, const struct record *pair, uint64_t line);
/* Writes the rest, waits for all of it, and frees b (NULL is fine). All up to line *written took
 * effect. OK: all; LOST also if this member does not lead any more; UNKNOWN: some of those after
 * *written may have taken effect. */
void service_bulk_close(struct service_bulk *b, uint64_t *written, struct service_result *r);

enum service_consistency {
    SERVICE_LINEARIZABLE,
    /* Without the leader, but it waits for the writes that this member has answered. Only for the
     * read of a key, and for service_call_barrier. */
    SERVICE_SERIALIZABLE,
    SERVICE_STALE /* at once */
};
/* This member passes on the leader's answer to a write, after which the store has this revision.
 * Serializable reads wait for it. */
void service_note_answer(struct node *n, uint64_t store_revision);

/* Copies the value to *value, which is reset first. Linearizable on every member (ReadIndex). The
 * key is not empty. */
void service_get(struct node *n, struct view key, enum service_consistency c, unsigned deadline_ms, struct bytes *value,
                 struct service_result *r);
/* The same for the record of a lease. */
void service_get_lease(struct node *n, uint64_t id, enum service_consistency c, unsigned deadline_ms,
                       struct bytes *value, struct service_result *r);
/* Reads nothing. OK once the store has published all that `c` demands, so that a scan or a backup
 * which begins afterwards shows it. A single key can be read earlier than that. */
void service_scan_barrier(struct node *n, enum service_consistency c, unsigned deadline_ms, struct service_result *r);

/* The same for a thread that does not wait, because it has many calls open and other events to wait
 * for. Only one thread of a node may do so. */
struct service_call;
struct service_call *service_call_new(void *owner);
void *service_call_owner(const struct service_call *c);
void service_call_free(struct service_call *c); /* NULL is fine; not while it is open */
/* From now on the call switches this stopwatch to what it waits for, and to TIME_STORE at its end.
 * Only the thread of the call touches it. The functions that block do the same with the
 * stopwatch of their thread. */
void service_call_set_stopwatch(struct service_call *c, struct stopwatch *stopwatch);
/* Set what the call does; key, value and origin are copied. */
void service_call_write(struct node *n, struct service_call *c, const struct service_write *w);
void service_call_get(struct service_call *c, struct view key, enum service_consistency consistency);
void service_call_get_lease(struct service_call *c, uint64_t id, enum service_consistency consistency);
/* A read without a key, which waits as that of a key does. Its result is OK, with the store's
 * revision, and with the index for service_read_steps in its stamp. */
void service_call_barrier(struct service_call *c, enum service_consistency consistency);
void service_call_scan_barrier(struct service_call *c, enum service_consistency consistency);
/* After one of those: the call ends within so many ms, if that is less than SERVICE_DEADLINE_MS. */
void service_call_limit(struct service_call *c, uint64_t ms);
/* A read that ends when the key has another revision (0: there is no key), or else after `ms`. */
void service_call_wait(struct service_call *c, struct view key, uint64_t revision, unsigned ms);
/* Opens all of them; *stamp is the stamp of each, except for the index. */
void service_calls_begin(struct node *n, struct service_call *const *calls, unsigned count,
                         struct service_stamp *stamp);
/* Notified whenever service_calls_take has something. */
struct notifier *service_notifier(struct node *n);
/* Returns a call that may have ended; NULL: there is no other. */
struct service_call *service_calls_take(struct node *n);
/* For a call from service_calls_take: whether it has ended, and can be used anew. If so, *r is as
 * from service_write or service_get, but if that took a single try, its stamp has only the index.
 * False: it will try again, or waits for a change. *value also takes a transaction's output. */
bool service_call_ended(struct node *n, struct service_call *c, struct bytes *value, struct service_result *r);
/* For an open call: service_call_look must be called when clock_now_us reaches service_call_due,
 * which changes with service_calls_begin, service_call_ended and service_call_look. */
uint64_t service_call_due(const struct service_call *c);
void service_call_look(struct node *n, struct service_call *c);
/* For an open call whose client is gone: it can be freed or used anew. A write goes on, unless it
 * waits for a leader or for space. */
void service_call_abandon(struct node *n, struct service_call *c);

/* These five wait until the store has published the applied entry `index`, and then read it in one
 * read transaction. They set code, text, store_revision and compact revision of *r; TOO_LONG: the
 * budget allows no more, or the wait has lasted until SERVICE_DEADLINE_MS after the request. The
 * first two also set r->applied, and append to *output (wire/txn_output.h). */
/* Runs steps (wire/txn.h) that have no PUT and no DELETE. If they read only revisions that are
 * published already it does not wait, and the store's revisions in its result may be older. */
void service_read_steps(struct node *n, uint64_t index, struct view steps, struct budget *budget, struct bytes *output,
                        struct service_result *r);
/* Reads the keys that have this lease (not 0), as one range without values. */
void service_read_leased(struct node *n, uint64_t index, uint64_t lease, struct budget *budget, struct bytes *output,
                         struct service_result *r);
/* Visits those keys in ascending order, without reading their records, until `visit` returns false.
 * It may set *skip_to, and the keys before that are then left out. Also sets r->metadata. With
 * index 0 it never waits, so the event loop may call it with a small budget. */
struct service_lease_walk {
    uint64_t lease;
    bool (*visit)(void *context, struct view key, struct view *skip_to);
    void *context;
};
void service_walk_leased(struct node *n, uint64_t index, const struct service_lease_walk *walk, struct budget *budget,
                         struct service_result *r);
/* Reads the sum of the hashes of all records. */
void service_read_hash(struct node *n, uint64_t index, struct budget *budget, uint64_t *hash, struct service_result *r);
/* Reads a hash of the keys as of `revision` (0: the present). It reads all keys, and leaves out
 * what changes without a revision: leases, and renewals. NOT_FOUND: the revision is above the
 * store's, or cannot be read. */
struct service_keys_hash {
    uint64_t revision;
    uint64_t hash; /* the result */
};
void service_read_keys_hash(struct node *n, uint64_t index, struct budget *budget, struct service_keys_hash *keys,
                            struct service_result *r);
/* For a client that may not read all keys: replaces hash->value by its HMAC (wire/content.h).
 * False, and the value is 0, until the format upgrade to FORMAT_USERS has given the cluster a
 * key. */
bool service_hide_hash(struct node *n, struct content_hash *hash);

/* Until a key that was read expires, at once. Errors as of a write: only a leader knows it. */
enum service_code service_time_left(struct node *n, const struct record *found, uint64_t *ms);

/* How far back this member can serve a watch. */
struct feed_reach {
    raft_index first; /* the least revision at which one may begin */
    raft_index last;  /* the last entry that is applied */
    struct metadata metadata;
};

/* The feed of watches asks these without waiting. The first two return a reference, or NULL. */
struct feed_source {
    void *context;
    /* The list with the entry after `index`. *last: the last entry that is applied. */
    struct changes *(*changes)(void *context, raft_index index, raft_index *last);
    struct entry *(*entry)(void *context, raft_index index);
    struct feed_reach (*reach)(void *context);
};
/* After a call of its `changes`, service_notifier tells of the next ones. */
struct feed_source service_feed(struct node *n);
/* Waits until the store has published e->needed, and fills the catch-up batch. False: it has not,
 * and a later try may work. */
bool service_read_catch_up(struct node *n, const atomic_bool *is_cancelled, struct catch_up_batch *e);
/* Whether it can apply changes: it knows a leader, is not stalled, has not yielded to another
 * cluster, and its store is neither quarantined nor full. */
bool service_follows(struct node *n);
/* Whether clients that list several servers should use another: this server has not joined yet, or
 * has yielded to another cluster that can serve them. */
bool service_is_outside_cluster(struct node *n);
/* For SERVICE_QUARANTINED: whether this member is the only voter, so that only an operator can end
 * the quarantine. If so, *why has the cause and the next step. */
bool service_needs_salvage(struct node *n, struct why *why);

/* ---- messages between the event loops of members ---- */

/* A message arrives whole and once, or not at all. False: it was not sent. Clear it after. */
bool service_send(struct node *n, uint64_t member, struct bytes *message);
/* Must follow a series of service_send calls, whose messages then share one frame. */
void service_flush(struct node *n);

/* Those that have come, one after the other, for the caller to free. service_notifier tells of
 * them. */
struct bytes service_receive(struct node *n);

/* ---- backups ---- */

/* The store at one index, in a file without a name that is deleted when it is closed. So a slow
 * client costs disk space, but pins no pages of the store. */
struct service_backup;
struct service_backup_info {
    uint64_t cluster, index, term; /* index and term of the last entry in it */
    uint64_t size;                 /* of the dump, in bytes */
    bool cluster_has_users;        /* or roles or rate limits, or authentication is enabled */
    enum auth_mode auth;
};
/* Returns when the file is written, which may take longer than the deadline: that is for the read
 * barrier only. Linearizable: the backup has every write that was acknowledged before the call.
 * BUSY: too many are in progress; NO_SPACE: no space for the file. */
void service_backup_open(struct node *n, enum backup_scope scope, enum service_consistency c, unsigned deadline_ms,
                         struct service_backup **out, struct service_result *r);
const struct service_backup_info *service_backup_info(const struct service_backup *b);
/* Appends the next bytes of the dump (raftd-protocol(7)), at most `size`. False at its end, or if
 * they cannot be read. */
bool service_backup_read(struct service_backup *b, size_t size, struct bytes *out);
/* Whether a key has more than 480 bytes. It may read the whole file. */
bool service_backup_has_long_key(const struct service_backup *b);
/* Gives the next pair instead, in byte order of the keys. False at the end, or on failure. Valid
 * until the next call. */
bool service_backup_next(struct service_backup *b, struct record *out);
bool service_backup_failed(const struct service_backup *b); /* a read failed before the end */
void service_backup_close(struct service_backup *b);        /* NULL is fine */

/* The backups in -backup-dir, by any member of this cluster. Those of other clusters are only
 * counted, since this one's administrators may have no right to them. */
struct service_scheduled {
    bool has_directory;
    struct backup_files files; /* in the order of their times */
    uint64_t of_other_clusters;
};
void service_scheduled_list(struct node *n, struct service_scheduled *out, struct service_result *r);
/* Whether that backup requires credentials, and has entries that this member has not applied.
 * Another member has then written it to a shared directory, and users may have changed before. */
bool service_scheduled_is_ahead(struct node *n, const struct backup_name *name);
/* As service_backup_open, for one of those. NOT_FOUND: there is none of that name. */
void service_scheduled_open(struct node *n, const struct backup_name *name, struct service_backup **out,
                            struct service_result *r);

/* ---- restoring the whole store ---- */

/* Replaces the whole store by a backup, on all members at one index: until then reads see the old
 * data, from then on the new. If anything fails before, nothing is changed. First the backup is
 * read and verified completely, which affects only this server's disk. It may take long; each step
 * takes at most SERVICE_DEADLINE_MS. Writes that are acknowledged meanwhile are replaced.
 *
 * Errors as of service_write. CONFLICT: this member is restoring another backup. INVALID: see
 * backup->err. UNKNOWN: the last step may still take effect; all others: nothing was changed. */
struct reader;
void service_upload(struct node *n, struct origin origin, struct reader *backup, struct service_result *r);
uint64_t service_upload_limit(struct node *n); /* larger backups are refused: -max-db-size */

/* ---- members ---- */

enum service_store { SERVICE_STORE_UNKNOWN, SERVICE_STORE_AGREES, SERVICE_STORE_DIFFERS };
struct service_member {
    uint64_t id;
    char name[MEMBER_NAME_MAX];
    const char *role; /* "leader", "follower" (also a candidate), "learner" */
    bool voter, stays_learner;
    bool is_unnamed;   /* as in wire/members.h */
    uint64_t replaces; /* the member that it replaces once it has caught up; 0: none */
    /* client "": it was added, but has not joined yet */
    char client[ADDRESS_MAX], peer[ADDRESS_MAX];
    enum profile profile;
    char version[32];    /* of its raftd; "": not known */
    bool tls;            /* `client` is known to speak TLS */
    uint64_t created_ns; /* when it was added, in nanoseconds since 1970 */
    /* match and lag are known: a leader knows them of all members, others of themselves. If they
     * are not, last_contact_ms and active are about the member's last message: without a leader all
     * voters send each other messages. */
    bool tracked;
    uint64_t match, lag;
    int64_t last_contact_ms; /* -1: never */
    uint64_t unheard_ms;     /* if it was silent since the last leader: that long; else 0 */
    bool active;
    bool is_full;        /* it is no part of a majority that sets keys; known with `tracked` */
    bool is_quarantined; /* known with `tracked` */
    bool needs_snapshot; /* known only to the leader */
    bool delays_format;  /* the format upgrade waits for it */
    bool users_compared; /* its -users, with those of the leader */
    bool users_agree;
    enum service_store store;  /* compared with the leader's; of this member: not quarantined */
    uint64_t store_hash_index; /* the index of that comparison */
};
struct service_gone {
    uint64_t id;
    char peer[ADDRESS_MAX]; /* its last address */
    uint64_t removed_ns;    /* since 1970 */
};
struct service_cluster {
    uint64_t id, term, config_index, commit;
    uint64_t leader; /* id; 0: none known */
    unsigned format; /* of the store */
    unsigned count;
    struct service_member members[RAFT_MEMBERS_MAX];
    unsigned gone_count; /* removed recently, the oldest first */
    struct service_gone gone[MEMBERS_GONE_MAX];
};
void service_cluster(struct node *n, struct service_cluster *out); /* at once */

enum reconfig_kind {
    /* Adds a learner, which becomes a voter when it has caught up, unless role is LEARNER, and then
     * takes the place of the member that it replaces; the configuration says so, so a later leader
     * does it too. For an id that exists it updates what differs. Sets id, name and cluster. */
    RECONFIG_ADD,
    /* Adds a learner at `peer` whose server does not exist yet; `name` may be empty. Sets id. */
    RECONFIG_EXPECT,
    RECONFIG_UPDATE, /* role or addresses; for this and the next `name` may be an id */
    RECONFIG_REMOVE,
    /* The service turns an ADD into this if no server can be invited at the address of the member
     * that it `replaces`: that member becomes an expected learner with the id `id`. */
    RECONFIG_VACATE
};
struct service_reconfig {
    enum reconfig_kind kind;
    uint64_t cluster;
    /* 0: the server at `client`, or if that is "" the one at `peer`, is invited to join and tells
     * its identity; a name then must be its own. */
    uint64_t id;
    char name[MEMBER_NAME_MAX];
    char client[ADDRESS_MAX], peer[ADDRESS_MAX]; /* "": unchanged */
    enum profile profile;                        /* spoken at `client` */
    /* it is to become the member that was expected by its name, and is NOT_FOUND until there is
     * one */
    bool waits;
    bool rejoins;     /* it asks for the place of the member with its name (state/rejoin.h) */
    bool takes_id;    /* `id` is provisional: it adopts the id of an unnamed member at `peer` */
    bool claims;      /* it adopts an id from the leader, and is NOT_FOUND until it is expected */
    bool adds_itself; /* it came to the peer port, so state/join_policy.h applies */
    enum { SERVICE_ROLE_UNCHANGED, SERVICE_ROLE_VOTER, SERVICE_ROLE_LEARNER } role;
    /* of a new member: name or id of the member that it replaces; "": none */
    char replaces[MEMBER_NAME_MAX];
    uint64_t protocol; /* the newest version of a server that joins; 0: not known */
    bool dry_run;      /* do nothing; outlook and text say what would happen */
    bool force;        /* even if the reachable voters are no quorum afterwards */
};
/* All reconfigurations are idempotent: one that is in force already is OK, and so is the removal of
 * a member that was removed recently. CONFLICT: among others, the active voters would be no quorum
 * afterwards, and it is not forced. A leader that is to lose its own vote hands over and leaves the
 * reconfiguration to its successor. OK once committed; the stamp has the configuration's index. */
void service_reconfigure(struct node *n, struct service_reconfig *c, unsigned deadline_ms, struct service_result *r);
/* The same removal at any member: one that does not lead asks the leader, with the secret.
 * CONFLICT if the leader has other users, since it cannot check the client then. */
void service_remove(struct node *n, uint64_t id, unsigned deadline_ms, struct service_result *r);
/* Hands leadership to that voter ("": to the most suitable); OK when another member leads. */
void service_transfer(struct node *n, const char *name_or_id, unsigned deadline_ms, struct service_result *r);
/* The leader of cluster `cluster` at address `leader` asks this server to join. OK (and then it
 * joins) if this server is pristine: no client data, no other member. CONFLICT otherwise, and
 * nothing is lost. Returns the id of this server. */
struct service_invitation {
    uint64_t cluster;
    char leader[ADDRESS_MAX];
    bool learner;
    uint64_t replaces;          /* the member that this one replaces; 0: none */
    enum auth_mode backup_auth; /* of the leader (struct identity) */
};
uint64_t service_invited(struct node *n, const struct service_invitation *i, struct service_result *r);

/* Whether `mac` proves that the sender of a request has -secret. If not, `challenge` gets a header
 * line, without its end, that asks for a MAC. */
#define SERVICE_CHALLENGE_MAX 80
bool service_knows_secret(struct node *n, struct view method, struct view target, struct view body, struct view mac,
                          char challenge[SERVICE_CHALLENGE_MAX]);

/* ---- this server ---- */

/* Events since the start. */
struct counters {
    uint64_t elections, leader_changes, proposals, proposals_lost, reads, writes_to_disk, entries_written,
        batches_applied, messages_sent, messages_received, peers_refused, bytes_sent, bytes_received, snapshots_sent;
    /* Calls that write, and have ended without a verdict on their entry or without their client. */
    uint64_t writes_failed;
    struct histogram log_syncs;                         /* histogram_own_scale */
    struct histogram log_syncs_for_etcd, store_commits; /* histogram_disk_scale */
};

/* Events on the links to and from another member, since it has become known. */
struct peer_counters {
    uint64_t bytes_sent, bytes_received, sends_failed;
    struct histogram round_trips; /* histogram_network_scale */
};
struct service_peer {
    uint64_t id;
    struct peer_counters counters;
};
/* At once. Returns the number of other members. */
unsigned service_peers(struct node *n, struct service_peer out[RAFT_MEMBERS_MAX]);

/* This member's backups by schedule. */
struct service_backups {
    uint64_t every_ms; /* 0: it makes none, and the rest means nothing */
    uint64_t count;
    uint64_t time_ms, revision, age_ms;       /* of the newest, if there is one */
    uint64_t oldest_time_ms, oldest_revision; /* of the oldest with keys, or else the newest */
    /* Since that was made, or was found to be current; without one, since the start. */
    uint64_t checked_ms;
    uint64_t failures, command_failures; /* since the start */
};

struct service_status {
    uint32_t cluster_token; /* as in struct options */
    const char *forming;    /* the list of -cluster that it was started with; NULL: none */
    const char *peer;       /* HOST:PORT for other members */
    const char *version;
    const char *role; /* "leader", "follower", "precandidate", "candidate", "learner", "joining" */
    uint64_t cluster, id, leader, term, commit, applied, durable, log_first, log_last;
    uint64_t keys, store_used, store_file, store_max, log_file;
    uint64_t disk_free, disk_size; /* of the file system of DATADIR; size 0: not known */
    uint64_t store_quota;          /* the store_used at which sets are refused */
    /* The history, which store_used does not count. The compact revision is 0 while there is none,
     * its time if the history reaches back to the beginning of the cluster. */
    enum auth_mode backup_auth; /* as in struct identity */
    uint64_t compact_revision, compact_time_ms, history_bytes;
    uint64_t uptime_ms;
    uint64_t requests_waiting;
    uint64_t writes_waiting; /* those of them that are calls with an entry */
    uint64_t countdowns;     /* of keys with a time to live; only a leader has them */
    /* open read transactions of long_read.h, each of which keeps old pages from reuse */
    uint64_t scans, oldest_scan_ms;
    uint64_t store_hash, store_hash_index; /* the state hash after that entry; 0: unknown */
    /* the store differs from a majority's, or is corrupt */
    bool store_quarantined;
    bool full; /* there is no space for the largest value */
    /* records verified, whole passes, corrupt records found */
    uint64_t records_scrubbed, scrub_passes, records_corrupt;
    struct service_backups backups;
    struct counters counters;
};
void service_status(struct node *n, struct service_status *out); /* at once */
void service_conditions(struct node *n, struct conditions *out); /* at once */

/* The figures for graphs. Unlike service_status, this reads only memory. */
struct service_load {
    uint64_t uptime_ms;
    uint64_t entries, syncs, sync_us; /* written to the log since the start */
    uint64_t store_used;
    bool is_leader;
    uint64_t lag; /* on the leader: in entries, of the slowest member that responds */
};
struct service_load service_load(struct node *n);

/* The event loop calls this in each turn. From the first call on it is woken through
 * service_notifier now and then, and the member counts as stalled if it makes no turn. */
void service_note_turn(struct node *n);
/* Whether a load balancer should send clients here: there is a leader, and this member keeps up
 * with it; else false and why. */
bool service_ready(struct node *n, char *why, unsigned size);

#endif
