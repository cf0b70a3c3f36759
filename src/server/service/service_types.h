/* service_types.h -- the result codes and the types that the service (service.h) shares with the
 * member's state (server/state/).
 *
 * The service is built on the state, so the state includes this header instead of service.h. Add a
 * type here only if the state needs it. Comments omit the SERVICE_ prefix of result codes. */
#ifndef SERVER_SERVICE_SERVICE_TYPES_H
#define SERVER_SERVICE_SERVICE_TYPES_H

#include <stdint.h>

#include "base/address.h"
#include "base/histogram.h"
#include "base/profile.h"
#include "raft/raft.h"
#include "wire/backup_name.h"
#include "wire/changes.h"
#include "wire/command.h"
#include "wire/limits.h"
#include "wire/metadata.h"
#include "wire/record.h"

/* ---- results ---- */

enum service_code {
    SERVICE_OK = 0,
    SERVICE_NOT_FOUND, /* no such key or member */
    /* If-Match or If-None-Match failed; service_result.revision is the key's revision, or 0 for a
     * missing key. */
    SERVICE_CONDITION_FAILED,
    /* This member is not the leader. service_result.stamp has the leader's address. */
    SERVICE_NOT_LEADER,
    /* There is no leader, or the leader is not ready. A write was not applied. */
    SERVICE_NO_LEADER,
    /* Another leader's entry has replaced the write's entry, so the write was not applied. */
    SERVICE_LOST,
    SERVICE_UNKNOWN,     /* timed out; the write may be applied, now or later */
    SERVICE_NO_QUORUM,   /* no quorum for a linearizable read; a stale read may succeed */
    SERVICE_BUSY,        /* too many pending requests; not applied, so try again */
    SERVICE_NO_SPACE,    /* the disk or the store is full; not applied */
    SERVICE_PREFIX_FULL, /* a prefix has reached its quota; not applied; see `text` */
    SERVICE_STOPPING,    /* this server is stopping; not applied */
    SERVICE_INVALID,     /* an argument is invalid; `text` says which */
    SERVICE_CONFLICT,    /* the current state forbids the request; see `text` */
    /* This member's store is corrupt or has diverged, and is not in use; `text` says why. */
    SERVICE_QUARANTINED,
    /* The members' stores differ, and no majority agrees; not applied. A stale read may succeed. */
    SERVICE_STORES_DIFFER,
    /* This member was restored from a backup, but has found that the old cluster is still running.
     * The member therefore serves no keys (state/split_brain.h). */
    SERVICE_RESTORED_APART,
    /* This server serves no keys, because it was started with an empty data directory at the
     * address of another cluster's member. */
    SERVICE_FENCED,
    SERVICE_NOT_READY, /* the store is empty, or awaits an upgrade or a commit; see `text` */
    SERVICE_COMPACTED, /* the history has been compacted; see `text` and `metadata` */
    SERVICE_TOO_LONG,  /* a read has exhausted its budget of work or time */
    SERVICE_FAILED     /* this server has failed; `text` says how */
};

/* The "stamp" of a response: the responding member and its leader, for the Raftd-* headers. */
struct service_stamp {
    char node[MEMBER_NAME_MAX];
    char leader[MEMBER_NAME_MAX];    /* "" if none is known */
    char leader_client[ADDRESS_MAX]; /* HOST:PORT, "" if none is known */
    bool leader_tls;                 /* true if leader_client uses TLS */
    enum profile leader_profile;     /* the API that leader_client emulates (base/profile.h) */
    char leader_peer[ADDRESS_MAX];   /* the leader's peer HOST:PORT, "" if none is known */
    uint64_t cluster, id, leader_id, term;
    uint64_t index; /* a write's log index, or else this member's applied index */
};

/* A preview of the cluster after a reconfiguration (a membership change). */
struct service_preview {
    bool reconfigures; /* false if the configuration is already as requested */
    unsigned voters, learners;
    unsigned reachable; /* the voters that currently respond */
    /* `quorum` is the number of voters that form a majority. `can_lose` is the number of further
     * voters that may fail before the quorum is lost. `can_lose` treats voters that are unreachable
     * or lack free space as already failed. */
    unsigned quorum, can_lose;
};

/* The reason why a reconfiguration resulted in CONFLICT. It distinguishes only those reasons for
 * which each API adds its own advice to the message. */
enum service_conflict {
    SERVICE_CONFLICT_OTHER,
    /* The reachable voters would not form a quorum; `force` overrides this. */
    SERVICE_CONFLICT_WOULD_STOP,
    SERVICE_CONFLICT_ADDRESS_TAKEN
};

struct service_result {
    enum service_code code;
    struct service_stamp stamp;
    /* The revision of the key that was read or written, or whose condition failed. It is 0 if the
     * key does not exist. */
    uint64_t revision;
    /* For a read, the store's revision at the time of the read. For a write, the store's revision
     * after the write. */
    uint64_t store_revision;
    uint64_t at; /* the revision as of which a historical read was made */
    /* The store's format, revisions and other metadata at the time of a read of several keys. */
    struct metadata metadata;
    uint64_t compact_revision; /* the compact revision that the read saw */
    /* True if a joining server must wait until an administrator adds it, and false if the server
     * may add itself. The field is set with NOT_FOUND, when the leader rejects a join because it
     * does not expect a server at that peer address (state/join_policy.h). */
    bool must_be_added;
    bool created; /* true if the key is new, or this call added the member */
    /* The record that was read; its revision is 0 if there is none. */
    struct record found;
    /* The result of a write, or of a read-only transaction (service_read_txn). */
    struct command_result applied;
    struct service_preview preview; /* set by a reconfiguration */
    enum service_conflict conflict; /* set by a reconfiguration */
    char text[800];                 /* the message for INVALID, CONFLICT, FAILED or a dry run */
};

/* ---- what a member can serve ---- */

/* The activities that a member's state can forbid (state/availability.c). */
enum service_use {
    USE_PROPOSAL,           /* continuing a write that has begun, or transferring leadership */
    USE_WRITE,              /* beginning a write, or renewing a TTL */
    USE_MEMBERSHIP,         /* changing the members */
    USE_READ,               /* a linearizable read */
    USE_LOCAL_READ,         /* a stale or serializable read */
    USE_WATCH,              /* following a leader, without which watches end */
    USE_BACKUP,             /* a scheduled backup, which must not displace a better one */
    USE_READYZ,             /* GET /readyz */
    USE_LEADER,             /* GET /leader, by which load balancers route writes */
    USE_CONNECTION,         /* keeping gRPC clients, which may know a better server */
    USE_DEADLINE_EXTENSION, /* letting a proposed write exceed its deadline */
    USE_AGREED_DATA,        /* returning this store's data as the cluster's, unlike a stale read */
    SERVICE_USES
};

/* The range of revisions from which this member can serve a watch. */
struct feed_reach {
    raft_index first; /* the lowest revision at which a watch may start */
    raft_index last;  /* the last applied entry */
    struct metadata metadata;
};

/* ---- members ---- */

enum service_store { SERVICE_STORE_UNKNOWN, SERVICE_STORE_AGREES, SERVICE_STORE_DIFFERS };

enum reconfig_kind {
    /* Adds a learner. Unless `role` is LEARNER, the learner becomes a voter when it has caught up,
     * and then takes over from the member in `replaces`. The configuration records the pending
     * promotion and the pending replacement, so a later leader also carries them out. If a member
     * with the ID already exists, its attributes are updated. service_reconfigure fills in `id`,
     * `name` and `cluster`. */
    RECONFIG_ADD,
    /* Adds an "expected" member: a learner at `peer` whose server does not exist yet. `name` may be
     * empty. service_reconfigure fills in `id`. */
    RECONFIG_EXPECT,
    RECONFIG_UPDATE, /* Changes a role or addresses. For UPDATE and REMOVE, `name` may be an ID. */
    RECONFIG_REMOVE,
    /* Turns the member in `replaces` into an expected learner with the ID `id`, so that a new
     * server can later join as that member. The service changes a RECONFIG_ADD to this kind if the
     * replacement server is to run at the old member's address, but cannot be sent an invitation
     * (see `id` below), for example because it has not been started yet. */
    RECONFIG_VACATE
};
struct service_reconfig {
    enum reconfig_kind kind;
    uint64_t cluster;
    /* The member's ID. If it is 0, the leader sends the server an invitation, which asks it to join
     * and to report its own ID. The invitation goes to `client`, or to `peer` if `client` is "". If
     * `name` is set, the invited server must have that name. */
    uint64_t id;
    char name[MEMBER_NAME_MAX];
    char client[ADDRESS_MAX], peer[ADDRESS_MAX]; /* "" leaves an address unchanged */
    /* The API that `client` emulates (base/profile.h). */
    enum profile profile;
    /* Set by service_reconfigure if it has put a placeholder in `name`. */
    bool is_unnamed;
    /* True if the server may join only after a member with the same name has been added
     * (RECONFIG_EXPECT). Until then, the result is NOT_FOUND. */
    bool waits;
    /* True if the server asks to replace the member of the same name (state/rejoin.h). */
    bool rejoins;
    /* True if the server is willing to use an ID other than `id`. The leader makes use of this if a
     * member without a name was added beforehand with the address `peer`: the server then joins as
     * that member, and adopts that member's ID. */
    bool takes_id;
    /* True if the server may only join as a member that the leader expects at `peer`, and adopts
     * the ID that the leader assigns. The result is NOT_FOUND until the leader expects the
     * server. */
    bool claims;
    /* True if the server itself sent the request to the peer port, so that the rules on which
     * servers may add themselves apply (state/join_policy.h). */
    bool adds_itself;
    /* True if a leader that has transferred leadership to lose its vote is to return NOT_LEADER,
     * instead of sending the request to its successor. */
    bool is_forwarded_by_caller;
    enum { SERVICE_ROLE_UNCHANGED, SERVICE_ROLE_VOTER, SERVICE_ROLE_LEARNER } role;
    /* For a new member, the name or ID of the member that it replaces, or "" for none. */
    char replaces[MEMBER_NAME_MAX];
    uint64_t protocol; /* the newest protocol version of a joining server, or 0 if unknown */
    bool dry_run;      /* change nothing; the result's `preview` and `text` say what would happen */
    bool force;        /* proceed even if the reachable voters would not form a quorum afterwards */
};

/* ---- status ---- */

/* Counts of events since the member started. */
struct counters {
    uint64_t elections, leader_changes, proposals, proposals_lost, reads, writes_to_disk, entries_written,
        batches_applied, messages_sent, messages_received, peers_refused, bytes_sent, bytes_received, snapshots_sent;
    /* The number of write calls that ended without a result for their entry, or whose client
     * disconnected. */
    uint64_t writes_failed;
    struct change_counts changes; /* made by the applied entries */
    uint64_t slow_batches;        /* batches that took at least APPLY_SLOW_MS to apply */
    /* The leader's Unix time of the last entry that advanced the compact revision, or 0. */
    uint64_t last_compaction_ms;
    /* The durations of log flushes, with the buckets of raftd's own metrics
     * (histogram_own_scale). */
    struct histogram log_syncs;
    /* The durations of log flushes and of LMDB commits, with the buckets of etcd's disk metrics
     * (histogram_disk_scale). */
    struct histogram log_syncs_for_etcd, store_commits;
};

/* Counts of events on the links to and from another member, since that member became known. */
struct peer_counters {
    uint64_t bytes_sent, bytes_received, sends_failed;
    uint64_t links_opened;   /* attempts to connect to the member */
    uint64_t links_accepted; /* connections from the member; each replaces the previous one */
    /* The round-trip times to the member, with the buckets of histogram_network_scale. */
    struct histogram round_trips;
};

/* The state of one prefix of -max-prefix-size (state/quotas.h). */
struct quota_status {
    bool is_measured;           /* only a leader measures */
    uint64_t bytes;             /* valid if `is_measured` */
    uint64_t scans, rejections; /* since the member started */
};

/* The results of -backup-command. */
struct service_uploads {
    bool has_command;
    uint64_t elsewhere;        /* backups up to this serial number went to an earlier destination */
    uint64_t sent;             /* no backup up to this serial number awaits its upload */
    struct backup_name newest; /* the newest uploaded backup; its serial is 0 if there is none */
};

/* Returns whether this member's backup `name` is known to be uploaded. After an upload has failed,
 * only the newest of the later uploads is known. */
static inline bool service_uploads_include(const struct service_uploads *u, const struct backup_name *name)
{
    if (name->serial <= u->elsewhere)
        return false;
    if (name->serial == u->newest.serial)
        return name->time_ms == u->newest.time_ms;
    if (name->serial > u->sent)
        return false;
    if (name->keys > 0)
        return true;
    /* An empty backup may have been skipped (server/tasks/backup_queue.h). It counts only as the
     * last upload before a restart, which is known by `sent` alone. */
    return name->serial == u->sent && name->serial > u->newest.serial;
}

enum backup_request_state {
    BACKUP_REQUEST_UNKNOWN, /* the member has not had this request since it started */
    BACKUP_REQUEST_WRITING,
    BACKUP_REQUEST_UPLOADING,
    BACKUP_REQUEST_DONE,
    BACKUP_REQUEST_FAILED
};

/* The progress of a scheduled backup that a client has requested. */
struct backup_request {
    uint64_t id;
    enum backup_request_state state;
    bool has_command;
    struct backup_name name; /* its serial is 0 until the backup is written */
    struct why why;          /* the cause of BACKUP_REQUEST_FAILED */
};

/* The status of this member's scheduled backups. */
struct service_backups {
    /* The interval between backups. It is 0 if the member makes no scheduled backups, and the other
     * fields are then meaningless. */
    uint64_t every_ms;
    uint64_t count;
    uint64_t time_ms, revision, age_ms; /* these describe the newest backup, if there is one */
    /* These describe the oldest backup that has keys, or else the newest backup. */
    uint64_t oldest_time_ms, oldest_revision;
    /* The time since the newest backup was made, or since a check last found that it still matches
     * the store. If there is no backup, this is the time since the member started. */
    uint64_t checked_ms;
    uint64_t failures, command_failures; /* since the member started */
    struct service_uploads uploads;
};

/* A revision and its Unix time. All zeros: there is none. */
struct archive_moment {
    uint64_t revision, time_ms;
};

/* The report of raftctl archive about its archive. Times are Unix times, or 0 for none. */
struct archive_report {
    uint64_t cluster;
    uint64_t id;                         /* tells the archives of a cluster apart */
    char location[ARCHIVE_LOCATION_MAX]; /* HOST:DIRECTORY; any UTF-8 */
    bool is_following;                   /* true if a running watch continues `newest` */
    struct archive_moment newest;        /* the newest moment that can be rebuilt */
    uint64_t oldest_ms, oldest_revision, gaps, base_failures;
    struct archive_moment proven; /* the newest base backup that a proof has confirmed */
    uint64_t proof_ms;            /* when that proof ended */
    uint64_t disproved_revision;  /* of a base backup whose proof has failed, or 0 */
    struct {
        bool has_command, is_failing;
        struct archive_moment newest; /* the newest moment that the uploaded files can rebuild */
        uint64_t waiting;             /* the number of files that await their upload */
        uint64_t waiting_revision;    /* the lowest revision at which one of them ends */
    } uploads;
};

/* An archive's last report, and this member's judgement of it (state/archives.h). */
struct service_archive {
    struct archive_report report;
    uint64_t age_ms;
    bool is_silent;
    bool is_late, are_uploads_late; /* at the time of the report */
};

#endif
