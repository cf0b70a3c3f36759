/* messages.h -- the messages of etcd's API v3. Each row makes `struct etcd_NAME` and the table
 * `etcd_NAME` (wire/protobuf.h), for protobuf and JSON alike. Messages whose fields agree share a
 * row. The last two are raftd's own, between members (forward.c). */
#ifndef ETCD_MESSAGES_H
#define ETCD_MESSAGES_H

#include "base/err.h"
#include "wire/protobuf.h"

/* clang-format off */
#define ETCD_HEADER(F) F(1, MESSAGE, header, .fields = etcd_header)
#define ETCD_MESSAGES(M, F) \
    M(header, F(1, INT, cluster_id, ) F(2, INT, member_id, ) F(3, INT, revision, ) F(4, INT, raft_term, )) \
    M(empty, ETCD_HEADER(F)) \
    M(key_value, F(1, BYTES, key, ) F(2, INT, create_revision, ) F(3, INT, mod_revision, ) F(4, INT, version, ) \
      F(5, BYTES, value, ) F(6, INT, lease, )) \
    M(range_request, F(1, BYTES, key, ) F(2, BYTES, range_end, ) F(3, INT, limit, ) F(4, INT, revision, ) \
      F(5, ENUM, sort_order, .values = "NONE ASCEND DESCEND") \
      F(6, ENUM, sort_target, .values = "KEY VERSION CREATE MOD VALUE") F(7, BOOL, serializable, ) \
      F(8, BOOL, keys_only, ) F(9, BOOL, count_only, ) F(10, INT, min_mod_revision, ) F(11, INT, max_mod_revision, ) \
      F(12, INT, min_create_revision, ) F(13, INT, max_create_revision, )) \
    M(range_response, ETCD_HEADER(F) F(2, MESSAGE, kvs, .fields = etcd_key_value, .repeated = true) \
      F(3, BOOL, more, ) F(4, INT, count, )) \
    M(put_request, F(1, BYTES, key, ) F(2, BYTES, value, ) F(3, INT, lease, ) F(4, BOOL, prev_kv, ) \
      F(5, BOOL, ignore_value, ) F(6, BOOL, ignore_lease, )) \
    M(put_response, ETCD_HEADER(F) F(2, MESSAGE, prev_kv, .fields = etcd_key_value)) \
    M(delete_request, F(1, BYTES, key, ) F(2, BYTES, range_end, ) F(3, BOOL, prev_kv, )) \
    M(delete_response, ETCD_HEADER(F) F(2, INT, deleted, ) \
      F(3, MESSAGE, prev_kvs, .fields = etcd_key_value, .repeated = true)) \
    M(compare, F(1, ENUM, result, .values = "EQUAL GREATER LESS NOT_EQUAL") \
      F(2, ENUM, target, .values = "VERSION CREATE MOD VALUE LEASE") F(3, BYTES, key, ) F(4, INT, version, ) \
      F(5, INT, create_revision, ) F(6, INT, mod_revision, ) F(7, BYTES, value, ) F(8, INT, lease, ) \
      F(64, BYTES, range_end, )) \
    M(request_op, F(1, MESSAGE, request_range, .fields = etcd_range_request) \
      F(2, MESSAGE, request_put, .fields = etcd_put_request) \
      F(3, MESSAGE, request_delete_range, .fields = etcd_delete_request) \
      F(4, MESSAGE, request_txn, .fields = etcd_txn_request)) \
    M(response_op, F(1, MESSAGE, response_range, .fields = etcd_range_response) \
      F(2, MESSAGE, response_put, .fields = etcd_put_response) \
      F(3, MESSAGE, response_delete_range, .fields = etcd_delete_response) \
      F(4, MESSAGE, response_txn, .fields = etcd_txn_response)) \
    M(txn_request, F(1, MESSAGE, compare, .fields = etcd_compare, .repeated = true) \
      F(2, MESSAGE, success, .fields = etcd_request_op, .repeated = true) \
      F(3, MESSAGE, failure, .fields = etcd_request_op, .repeated = true)) \
    M(txn_response, ETCD_HEADER(F) F(2, BOOL, succeeded, ) \
      F(3, MESSAGE, responses, .fields = etcd_response_op, .repeated = true)) \
    M(revision_request, F(1, INT, revision, )) \
    M(hash_response, ETCD_HEADER(F) F(2, SMALL, hash, )) \
    M(snapshot_response, ETCD_HEADER(F) F(2, INT, remaining_bytes, ) F(3, BYTES, blob, )) \
    M(event, F(1, ENUM, type, .values = "PUT DELETE") F(2, MESSAGE, kv, .fields = etcd_key_value) \
      F(3, MESSAGE, prev_kv, .fields = etcd_key_value)) \
    M(watch_create, F(1, BYTES, key, ) F(2, BYTES, range_end, ) F(3, INT, start_revision, ) \
      F(4, BOOL, progress_notify, ) F(5, ENUMS, filters, .values = "NOPUT NODELETE") F(6, BOOL, prev_kv, ) \
      F(7, INT, watch_id, ) F(8, BOOL, fragment, )) \
    M(watch_cancel, F(1, INT, watch_id, )) \
    M(watch_request, F(1, MESSAGE, create_request, .fields = etcd_watch_create) \
      F(2, MESSAGE, cancel_request, .fields = etcd_watch_cancel) \
      F(3, MESSAGE, progress_request, .fields = etcd_empty)) \
    M(watch_response, ETCD_HEADER(F) F(2, INT, watch_id, ) F(3, BOOL, created, ) F(4, BOOL, canceled, ) \
      F(5, INT, compact_revision, ) F(6, TEXT, cancel_reason, ) F(7, BOOL, fragment, ) \
      F(11, MESSAGE, events, .fields = etcd_event, .repeated = true)) \
    M(grant_request, F(1, INT, TTL, ) F(2, INT, ID, )) \
    M(lease_request, F(1, INT, ID, ) F(2, BOOL, keys, )) \
    M(lease_response, ETCD_HEADER(F) F(2, INT, ID, ) F(3, INT, TTL, ) F(4, INT, grantedTTL, ) \
      F(5, BYTES, keys, .repeated = true)) \
    M(leases_response, ETCD_HEADER(F) F(2, MESSAGE, leases, .fields = etcd_lease_request, .repeated = true)) \
    M(member, F(1, INT, ID, ) F(2, TEXT, name, ) F(3, TEXT, peerURLs, .repeated = true) \
      F(4, TEXT, clientURLs, .repeated = true) F(5, BOOL, isLearner, )) \
    M(members_request, F(1, BOOL, linearizable, )) \
    M(members_response, ETCD_HEADER(F) F(2, MESSAGE, members, .fields = etcd_member, .repeated = true)) \
    M(alarm_request, F(1, ENUM, action, .values = "GET ACTIVATE DEACTIVATE") F(2, INT, memberID, ) \
      F(3, ENUM, alarm, .values = "NONE NOSPACE CORRUPT")) \
    M(alarm, F(1, INT, memberID, ) F(2, ENUM, alarm, .values = "NONE NOSPACE CORRUPT")) \
    M(alarm_response, ETCD_HEADER(F) F(2, MESSAGE, alarms, .fields = etcd_alarm, .repeated = true)) \
    M(status_response, ETCD_HEADER(F) F(2, TEXT, version, ) F(3, INT, dbSize, ) F(4, INT, leader, ) \
      F(5, INT, raftIndex, ) F(6, INT, raftTerm, ) F(7, INT, raftAppliedIndex, ) F(8, TEXT, errors, .repeated = true) \
      F(9, INT, dbSizeInUse, ) F(10, BOOL, isLearner, )) \
    M(authenticate_request, F(1, TEXT, name, ) F(2, TEXT, password, )) \
    M(authenticate_response, ETCD_HEADER(F) F(2, TEXT, token, )) \
    M(health_response, F(1, ENUM, status, .values = "UNKNOWN SERVING NOT_SERVING")) \
    M(forwarded, F(1, INT, id, ) F(2, INT, from, ) F(3, TEXT, method, ) F(4, BYTES, user, ) F(5, BYTES, message, ) \
      F(6, INT, status, ) F(7, TEXT, error, )) \
    M(forwards, F(1, MESSAGE, all, .fields = etcd_forwarded, .repeated = true))

#define ETCD_MEMBER(number, type, name, ...) \
    __typeof__(__builtin_choose_expr(PB_##type <= PB_ENUMS, (int64_t)0, (struct view){NULL, 0})) name;
#define ETCD_DECLARE(name, ...) struct etcd_##name { __VA_ARGS__ }; extern const struct pb_field etcd_##name[];
/* clang-format on */

ETCD_MESSAGES(ETCD_DECLARE, ETCD_MEMBER)

/* Between protobuf and the JSON of etcd's gateway; both append. ERR_MALFORMED, with *why. */
int message_from_json(const struct pb_field *fields, struct view json, struct bytes *out, struct why *why);
void message_to_json(const struct pb_field *fields, struct view message, struct bytes *out);

#endif
