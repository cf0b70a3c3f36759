/* messages.h -- the messages of etcd's API v3, with the numbers and names that etcd gives their
 * fields.
 *
 * grep does not find `struct etcd_put_request`, because macros make it. wire/protobuf.h needs a
 * struct and a table for each message, which must agree member by member, so both come from one
 * list. M(name, fields) is a message, and F(number, type, name, more) is a field. The entry
 *
 *     M(lease_request,
 *       F(1, INT, ID, )
 *       F(2, BOOL, keys, ))
 *
 * expands at the end of this file to
 *
 *     struct etcd_lease_request {
 *         int64_t ID;
 *         int64_t keys;
 *     };
 *     extern const struct pb_field etcd_lease_request[];
 *
 * and in messages.c to the table that drives protobuf and JSON alike:
 *
 *     const struct pb_field etcd_lease_request[] = {
 *         {.number = 1, .type = PB_INT, .name = "ID"},
 *         {.number = 2, .type = PB_BOOL, .name = "keys"},
 *         {.number = 0}};
 *
 * The argument `more` sets further members of the field's struct pb_field. It may be empty, but the
 * comma before it is still required. Numbers, booleans and enums become an int64_t. Bytes, texts
 * and nested messages become a struct view, and a nested message stays encoded until a handler
 * decodes it.
 *
 * If several of etcd's messages have the same fields, they share one entry here. Fields that raftd
 * neither reads nor sends are left out. */
#ifndef ETCD_MESSAGE_MESSAGES_H
#define ETCD_MESSAGE_MESSAGES_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/protobuf.h"

/* The enums that the messages use. Each lists its constants in the same order as the `.values`
 * string of its field below. */
enum etcd_sort_order { ETCD_SORT_NONE, ETCD_SORT_ASCEND, ETCD_SORT_DESCEND };
enum etcd_sort_target { ETCD_BY_KEY, ETCD_BY_VERSION, ETCD_BY_CREATE, ETCD_BY_MOD, ETCD_BY_VALUE };
enum etcd_compare_result { ETCD_EQUAL, ETCD_GREATER, ETCD_LESS, ETCD_NOT_EQUAL };
enum etcd_compare_target {
    ETCD_TARGET_VERSION,
    ETCD_TARGET_CREATE,
    ETCD_TARGET_MOD,
    ETCD_TARGET_VALUE,
    ETCD_TARGET_LEASE
};
enum etcd_event_type { ETCD_EVENT_PUT, ETCD_EVENT_DELETE };
enum etcd_watch_filter { ETCD_FILTER_NOPUT, ETCD_FILTER_NODELETE };
enum etcd_alarm_action { ETCD_ALARM_GET, ETCD_ALARM_ACTIVATE, ETCD_ALARM_DEACTIVATE };
enum etcd_alarm_type { ETCD_ALARM_NONE, ETCD_ALARM_NOSPACE, ETCD_ALARM_CORRUPT };
enum etcd_health_status { ETCD_HEALTH_UNKNOWN, ETCD_HEALTH_SERVING, ETCD_HEALTH_NOT_SERVING };

/* clang-format off */

/* The first field of every response of etcd's own services. */
#define ETCD_HEADER(F) F(1, MESSAGE, header, .fields = etcd_header)

/* `empty` serves both as a response that has only the header and as a request without fields. */
#define ETCD_COMMON_MESSAGES(M, F) \
    M(header, \
      F(1, INT, cluster_id, ) \
      F(2, INT, member_id, ) \
      F(3, INT, revision, )                /* the store's revision */ \
      F(4, INT, raft_term, )) \
    M(empty, \
      ETCD_HEADER(F)) \
    M(key_value, \
      F(1, BYTES, key, ) \
      F(2, INT, create_revision, ) \
      F(3, INT, mod_revision, )            /* the revision of the key's last change */ \
      F(4, INT, version, )                 /* 1 at creation; each put adds 1 */ \
      F(5, BYTES, value, ) \
      F(6, INT, lease, )) \
    M(revision_request, \
      F(1, INT, revision, ))

/* Exactly one of the four fields of a request_op is set. The response_op for that request has the
 * corresponding field set. */
#define ETCD_KV_MESSAGES(M, F) \
    M(range_request, \
      F(1, BYTES, key, ) \
      F(2, BYTES, range_end, )             /* see key_range.h */ \
      F(3, INT, limit, )                   /* 0 means no limit */ \
      F(4, INT, revision, )                /* the revision to read; 0 means the current one */ \
      F(5, ENUM, sort_order, .values = "NONE ASCEND DESCEND") \
      F(6, ENUM, sort_target, .values = "KEY VERSION CREATE MOD VALUE") \
      F(7, BOOL, serializable, )           /* allows a stale read */ \
      F(8, BOOL, keys_only, ) \
      F(9, BOOL, count_only, ) \
      F(10, INT, min_mod_revision, )       /* four filters on the keys; 0 means no bound */ \
      F(11, INT, max_mod_revision, ) \
      F(12, INT, min_create_revision, ) \
      F(13, INT, max_create_revision, )) \
    M(range_response, \
      ETCD_HEADER(F) \
      F(2, MESSAGE, kvs, .fields = etcd_key_value, .repeated = true) \
      F(3, BOOL, more, )                   /* the limit truncated the list */ \
      F(4, INT, count, ))                  /* keys in the range, ignoring filters and limit */ \
    M(range_stream_response, \
      F(1, MESSAGE, range_response, .fields = etcd_range_response)) \
    M(put_request, \
      F(1, BYTES, key, ) \
      F(2, BYTES, value, ) \
      F(3, INT, lease, ) \
      F(4, BOOL, prev_kv, )                /* return the record that the put replaces */ \
      F(5, BOOL, ignore_value, )           /* the key keeps its value */ \
      F(6, BOOL, ignore_lease, ))          /* the key keeps its lease */ \
    M(put_response, \
      ETCD_HEADER(F) \
      F(2, MESSAGE, prev_kv, .fields = etcd_key_value)) \
    M(delete_request, \
      F(1, BYTES, key, ) \
      F(2, BYTES, range_end, ) \
      F(3, BOOL, prev_kv, )) \
    M(delete_response, \
      ETCD_HEADER(F) \
      F(2, INT, deleted, ) \
      F(3, MESSAGE, prev_kvs, .fields = etcd_key_value, .repeated = true)) \
    M(compare, \
      F(1, ENUM, result, .values = "EQUAL GREATER LESS NOT_EQUAL") \
      F(2, ENUM, target, .values = "VERSION CREATE MOD VALUE LEASE") \
      F(3, BYTES, key, ) \
      F(4, INT, version, )                 /* `target` selects one of these five fields */ \
      F(5, INT, create_revision, ) \
      F(6, INT, mod_revision, ) \
      F(7, BYTES, value, ) \
      F(8, INT, lease, ) \
      F(64, BYTES, range_end, )) \
    M(request_op, \
      F(1, MESSAGE, request_range, .fields = etcd_range_request) \
      F(2, MESSAGE, request_put, .fields = etcd_put_request) \
      F(3, MESSAGE, request_delete_range, .fields = etcd_delete_request) \
      F(4, MESSAGE, request_txn, .fields = etcd_txn_request)) \
    M(response_op, \
      F(1, MESSAGE, response_range, .fields = etcd_range_response) \
      F(2, MESSAGE, response_put, .fields = etcd_put_response) \
      F(3, MESSAGE, response_delete_range, .fields = etcd_delete_response) \
      F(4, MESSAGE, response_txn, .fields = etcd_txn_response)) \
    M(txn_request, \
      F(1, MESSAGE, compare, .fields = etcd_compare, .repeated = true) \
      F(2, MESSAGE, success, .fields = etcd_request_op, .repeated = true) \
      F(3, MESSAGE, failure, .fields = etcd_request_op, .repeated = true)) \
    M(txn_response, \
      ETCD_HEADER(F) \
      F(2, BOOL, succeeded, ) \
      F(3, MESSAGE, responses, .fields = etcd_response_op, .repeated = true))

/* Only one of the three fields of a watch_request is set. */
#define ETCD_WATCH_MESSAGES(M, F) \
    M(watch_create, \
      F(1, BYTES, key, ) \
      F(2, BYTES, range_end, ) \
      F(3, INT, start_revision, )          /* 0 means from the next change on */ \
      F(4, BOOL, progress_notify, )        /* report the revision while there are no events */ \
      F(5, ENUMS, filters, .values = "NOPUT NODELETE") \
      F(6, BOOL, prev_kv, )                /* events include the previous record */ \
      F(7, INT, watch_id, )                /* 0 lets the server choose */ \
      F(8, BOOL, fragment, ))              /* a revision may span several responses */ \
    M(watch_cancel, \
      F(1, INT, watch_id, )) \
    M(watch_request, \
      F(1, MESSAGE, create_request, .fields = etcd_watch_create) \
      F(2, MESSAGE, cancel_request, .fields = etcd_watch_cancel) \
      F(3, MESSAGE, progress_request, .fields = etcd_empty)) \
    M(event, \
      F(1, ENUM, type, .values = "PUT DELETE") \
      F(2, MESSAGE, kv, .fields = etcd_key_value) \
      F(3, MESSAGE, prev_kv, .fields = etcd_key_value)) \
    M(watch_response, \
      ETCD_HEADER(F) \
      F(2, INT, watch_id, ) \
      F(3, BOOL, created, ) \
      F(4, BOOL, canceled, ) \
      F(5, INT, compact_revision, )        /* not 0 if compaction cancelled the watch */ \
      F(6, TEXT, cancel_reason, ) \
      F(7, BOOL, fragment, )               /* more events of this revision follow */ \
      F(11, MESSAGE, events, .fields = etcd_event, .repeated = true))

/* A lease_request serves LeaseRevoke, LeaseKeepAlive and LeaseTimeToLive, and is also an item in
 * the list of leases. TTLs are in seconds. */
#define ETCD_LEASE_MESSAGES(M, F) \
    M(grant_request, \
      F(1, INT, TTL, ) \
      F(2, INT, ID, ))                     /* 0 lets the server choose */ \
    M(lease_request, \
      F(1, INT, ID, ) \
      F(2, BOOL, keys, ))                  /* asks LeaseTimeToLive to list the keys */ \
    M(lease_response, \
      ETCD_HEADER(F) \
      F(2, INT, ID, ) \
      F(3, INT, TTL, ) \
      F(4, INT, grantedTTL, )              /* only LeaseTimeToLive sets fields 4 and 5 */ \
      F(5, BYTES, keys, .repeated = true)) \
    M(leases_response, \
      ETCD_HEADER(F) \
      F(2, MESSAGE, leases, .fields = etcd_lease_request, .repeated = true))

#define ETCD_LOCK_MESSAGES(M, F) \
    M(lock_request, \
      F(1, BYTES, name, ) \
      F(2, INT, lease, )) \
    M(lock_response, \
      ETCD_HEADER(F) \
      F(2, BYTES, key, )) \
    M(unlock_request, \
      F(1, BYTES, key, ))

/* A proclaim_request also serves Resign, and a leader_request also serves Observe. */
#define ETCD_ELECTION_MESSAGES(M, F) \
    M(leader_key, \
      F(1, BYTES, name, ) \
      F(2, BYTES, key, ) \
      F(3, INT, rev, )                     /* the key's create_revision */ \
      F(4, INT, lease, )) \
    M(campaign_request, \
      F(1, BYTES, name, ) \
      F(2, INT, lease, ) \
      F(3, BYTES, value, )) \
    M(campaign_response, \
      ETCD_HEADER(F) \
      F(2, MESSAGE, leader, .fields = etcd_leader_key)) \
    M(proclaim_request, \
      F(1, MESSAGE, leader, .fields = etcd_leader_key) \
      F(2, BYTES, value, )) \
    M(leader_request, \
      F(1, BYTES, name, )) \
    M(leader_response, \
      ETCD_HEADER(F) \
      F(2, MESSAGE, kv, .fields = etcd_key_value))

#define ETCD_CLUSTER_MESSAGES(M, F) \
    M(member, \
      F(1, INT, ID, ) \
      F(2, TEXT, name, ) \
      F(3, TEXT, peerURLs, .repeated = true) \
      F(4, TEXT, clientURLs, .repeated = true) \
      F(5, BOOL, isLearner, )) \
    M(member_request, \
      F(1, INT, ID, )) \
    M(member_add_request, \
      F(1, TEXT, peerURLs, .repeated = true) \
      F(2, BOOL, isLearner, )) \
    M(member_add_response, \
      ETCD_HEADER(F) \
      F(2, MESSAGE, member, .fields = etcd_member) \
      F(3, MESSAGE, members, .fields = etcd_member, .repeated = true)) \
    M(member_update_request, \
      F(1, INT, ID, ) \
      F(2, TEXT, peerURLs, .repeated = true)) \
    M(members_request, \
      F(1, BOOL, linearizable, )) \
    M(members_response, \
      ETCD_HEADER(F) \
      F(2, MESSAGE, members, .fields = etcd_member, .repeated = true))

#define ETCD_MAINTENANCE_MESSAGES(M, F) \
    M(status_response, \
      ETCD_HEADER(F) \
      F(2, TEXT, version, ) \
      F(3, INT, dbSize, ) \
      F(4, INT, leader, ) \
      F(5, INT, raftIndex, ) \
      F(6, INT, raftTerm, ) \
      F(7, INT, raftAppliedIndex, ) \
      F(8, TEXT, errors, .repeated = true) \
      F(9, INT, dbSizeInUse, ) \
      F(10, BOOL, isLearner, ) \
      F(11, TEXT, storageVersion, ) \
      F(12, INT, dbSizeQuota, ) \
      F(13, MESSAGE, downgradeInfo, .fields = etcd_empty)) /* no downgrade is ever enabled */ \
    M(move_leader_request, \
      F(1, INT, targetID, )) \
    M(alarm_request, \
      F(1, ENUM, action, .values = "GET ACTIVATE DEACTIVATE") \
      F(3, ENUM, alarm, .values = "NONE NOSPACE CORRUPT")) \
    M(alarm, \
      F(1, INT, memberID, ) \
      F(2, ENUM, alarm, .values = "NONE NOSPACE CORRUPT")) \
    M(alarm_response, \
      ETCD_HEADER(F) \
      F(2, MESSAGE, alarms, .fields = etcd_alarm, .repeated = true)) \
    M(hash_response, \
      ETCD_HEADER(F) \
      F(2, SMALL, hash, )) \
    M(hash_kv_response, \
      ETCD_HEADER(F) \
      F(2, SMALL, hash, ) \
      F(3, INT, compact_revision, ) \
      F(4, INT, hash_revision, )) \
    M(snapshot_response, \
      ETCD_HEADER(F) \
      F(2, INT, remaining_bytes, ) \
      F(3, BYTES, blob, ) \
      F(4, TEXT, version, ))               /* the storage version */

/* A name_request serves UserGet, UserDelete and RoleAdd, and a role_request serves RoleGet and
 * RoleDelete. Some messages differ only in a field's name, but are separate because JSON uses the
 * name. */
#define ETCD_AUTH_MESSAGES(M, F) \
    M(authenticate_request, \
      F(1, TEXT, name, ) \
      F(2, TEXT, password, )) \
    M(authenticate_response, \
      ETCD_HEADER(F) \
      F(2, TEXT, token, )) \
    M(auth_status_response, \
      ETCD_HEADER(F) \
      F(2, BOOL, enabled, ) \
      F(3, INT, authRevision, )) \
    M(name_request, \
      F(1, TEXT, name, )) \
    M(user_options, \
      F(1, BOOL, no_password, )) \
    M(user_add_request, \
      F(1, TEXT, name, ) \
      F(2, TEXT, password, ) \
      F(3, MESSAGE, options, .fields = etcd_user_options) \
      F(4, TEXT, hashedPassword, )) \
    M(password_request, \
      F(1, TEXT, name, ) \
      F(2, TEXT, password, ) \
      F(3, TEXT, hashedPassword, )) \
    M(grant_role_request, \
      F(1, TEXT, user, ) \
      F(2, TEXT, role, )) \
    M(revoke_role_request, \
      F(1, TEXT, name, ) \
      F(2, TEXT, role, )) \
    M(users_response, \
      ETCD_HEADER(F) \
      F(2, TEXT, users, .repeated = true)) \
    M(roles_response, \
      ETCD_HEADER(F) \
      F(2, TEXT, roles, .repeated = true)) \
    M(role_request, \
      F(1, TEXT, role, )) \
    M(permission, \
      F(1, ENUM, permType, .values = "READ WRITE READWRITE") \
      F(2, BYTES, key, ) \
      F(3, BYTES, range_end, )) \
    M(grant_permission_request, \
      F(1, TEXT, name, ) \
      F(2, MESSAGE, perm, .fields = etcd_permission)) \
    M(revoke_permission_request, \
      F(1, TEXT, role, ) \
      F(2, BYTES, key, ) \
      F(3, BYTES, range_end, )) \
    M(permissions_response, \
      ETCD_HEADER(F) \
      F(2, MESSAGE, perm, .fields = etcd_permission, .repeated = true))

#define ETCD_HEALTH_MESSAGES(M, F) \
    M(health_response, \
      F(1, ENUM, status, .values = "UNKNOWN SERVING NOT_SERVING"))

/* These messages are specific to raftd, and are sent only between members (forward.c). An
 * `envelope` carries one request that is forwarded to the leader, or the leader's response. */
#define ETCD_FORWARD_MESSAGES(M, F) \
    M(envelope, \
      F(1, INT, id, ) \
      F(2, INT, from, ) \
      F(3, TEXT, method, ) \
      F(4, BYTES, user, ) \
      F(5, BYTES, message, ) \
      F(6, INT, status, ) \
      F(7, TEXT, error, ) \
      F(8, TEXT, client, ) \
      F(9, BOOL, is_certified, ) \
      F(10, INT, queue_us, )               /* fields 10 to 13 are times spent on the leader */ \
      F(11, INT, disk_us, ) \
      F(12, INT, majority_us, ) \
      F(13, INT, store_us, ) \
      F(14, INT, login_id, ))              /* see struct user */ \
    M(envelopes, \
      F(1, MESSAGE, all, .fields = etcd_envelope, .repeated = true))

#define ETCD_MESSAGES(M, F) \
    ETCD_COMMON_MESSAGES(M, F) \
    ETCD_KV_MESSAGES(M, F) \
    ETCD_WATCH_MESSAGES(M, F) \
    ETCD_LEASE_MESSAGES(M, F) \
    ETCD_LOCK_MESSAGES(M, F) \
    ETCD_ELECTION_MESSAGES(M, F) \
    ETCD_CLUSTER_MESSAGES(M, F) \
    ETCD_MAINTENANCE_MESSAGES(M, F) \
    ETCD_AUTH_MESSAGES(M, F) \
    ETCD_HEALTH_MESSAGES(M, F) \
    ETCD_FORWARD_MESSAGES(M, F)

/* The C type of the struct member for each field type. */
#define ETCD_TYPE_INT     int64_t
#define ETCD_TYPE_SMALL   int64_t
#define ETCD_TYPE_BOOL    int64_t
#define ETCD_TYPE_ENUM    int64_t
#define ETCD_TYPE_ENUMS   int64_t
#define ETCD_TYPE_BYTES   struct view
#define ETCD_TYPE_TEXT    struct view
#define ETCD_TYPE_MESSAGE struct view

#define ETCD_STRUCT_MEMBER(number, type, name, ...) ETCD_TYPE_##type name;
#define ETCD_STRUCT(name, members) \
    struct etcd_##name { members }; \
    extern const struct pb_field etcd_##name[];

ETCD_MESSAGES(ETCD_STRUCT, ETCD_STRUCT_MEMBER)

/* clang-format on */

#endif
