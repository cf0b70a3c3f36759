/* Status, Alarm and Defragment have to work when nothing else does. Their stale barrier only
 * fills in the header of the response, and they ignore its failure. */
#include "etcd/admin/maintenance.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "auth/users.h"
#include "base/check.h"
#include "base/etcd_release.h"
#include "base/log_limit.h"
#include "etcd/limits.h"
#include "etcd/rpc/forward.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_reads.h"
#include "etcd/rpc/rpc_waits.h"
#include "etcd/rpc/transport.h"
#include "server/service/limits.h"
#include "wire/dump.h"

#define NEVER_COMPACTED (-1) /* as etcd's compact_revision */

static const struct etcd_release *release_of(const struct rpc *r)
{
    return etcd_release_of(r->api->options.etcd.series);
}

static bool reports_3_6(const struct rpc *r)
{
    return r->api->options.etcd.series >= ETCD_3_6;
}

/* Returns the value for a field that etcd 3.6 added; 0 omits the field. Protobuf decoders skip
 * unknown fields, but JSON decoders may reject them, so the gateway has only those of the
 * reported version. */
static int64_t newer_field(const struct rpc *r, uint64_t value)
{
    return r->caller.transport->has_json && !reports_3_6(r) ? 0 : (int64_t)value;
}

/* ---- Status ---- */

static void respond_with_status(struct rpc *r)
{
    struct why not_ready = {};
    struct service_status s;

    service_status(r->api->node, &s);
    (void)service_allows(r->api->node, USE_READYZ, &not_ready);
    const uint64_t in_use = s.store_used + s.history_bytes + s.store_queued;
    /* The file lacks the uncommitted changes, and its file system may compress it. */
    const uint64_t size = MAX(s.store_file, in_use);
    rpc_respond(r, &(struct etcd_status_response){.version = view_of_text(release_of(r)->server),
                                                  .dbSize = (int64_t)size,
                                                  .leader = (int64_t)s.leader,
                                                  .raftIndex = (int64_t)s.commit,
                                                  .raftTerm = (int64_t)s.term,
                                                  .raftAppliedIndex = (int64_t)s.applied,
                                                  .errors = view_of_text(not_ready.text),
                                                  .dbSizeInUse = (int64_t)in_use,
                                                  .isLearner = strcmp(s.role, "learner") == 0,
                                                  .storageVersion = view_of_text(release_of(r)->storage),
                                                  .dbSizeQuota = newer_field(r, s.store_quota)});
    /* etcd always sends this message, but pb_encode would omit it because it is empty. */
    if (reports_3_6(r))
        pb_put_length(&r->response, pb_field(etcd_status_response, "downgradeInfo"), 0);
}

void maintenance_handle_status(struct rpc *r)
{
    rpc_barrier(r, SERVICE_STALE, respond_with_status);
}

/* ---- Alarm ---- */

/* etcd keeps an alarm until an operator ends it. In raftd it lasts as long as its cause. */
static enum etcd_alarm_type alarm_of(const struct service_member *m)
{
    if (m->is_quarantined)
        return ETCD_ALARM_CORRUPT;
    if (m->is_full)
        return ETCD_ALARM_NOSPACE;
    return ETCD_ALARM_NONE;
}

static enum etcd_alarm_type alarm_in_response(struct view encoded, uint64_t member)
{
    struct etcd_alarm_response response;
    struct etcd_alarm alarm;
    struct view item;

    if (!pb_decode(etcd_alarm_response, encoded, &response))
        return ETCD_ALARM_NONE;
    while (pb_take(&response.alarms, &item) && pb_decode(etcd_alarm, item, &alarm))
        if ((uint64_t)alarm.memberID == member)
            return (enum etcd_alarm_type)alarm.alarm;
    return ETCD_ALARM_NONE;
}

static void add_alarm(struct rpc *r, uint64_t member, enum etcd_alarm_type type)
{
    const int64_t wanted = r->request.alarm.alarm; /* NONE asks for all types */
    const struct etcd_alarm alarm = {.memberID = (int64_t)member, .alarm = type};

    if (type == ETCD_ALARM_NONE)
        return;
    if (wanted == ETCD_ALARM_NONE || wanted == type)
        pb_nest(&r->response, pb_field(etcd_alarm_response, "alarms"), &alarm);
}

/* For the leader: whether it is full, or has no majority of responding voters with space. */
static bool refuses_writes(const struct service_cluster *cluster, const struct service_status *own)
{
    unsigned voters = 0, with_space = 0;

    for (const struct service_member *m = cluster->members; m < cluster->members + cluster->count; m++) {
        voters += m->voter;
        with_space += m->voter && m->active && !m->is_full;
    }
    return own->full || with_space <= voters / 2;
}

/* In etcd, NOSPACE means that the cluster refuses writes, and "etcdctl endpoint health" fails on
 * it. So the leader omits it for a full follower that the majority does not need. */
static enum etcd_alarm_type alarm_of_follower(const struct service_member *m, const struct service_cluster *cluster,
                                              const struct service_status *own)
{
    const enum etcd_alarm_type type = alarm_of(m);

    return type == ETCD_ALARM_NOSPACE && !refuses_writes(cluster, own) ? ETCD_ALARM_NONE : type;
}

/* r->fetched is the leader's response, or empty. This member's alarm comes from its status: the
 * member list may have been lost with a corrupt store. */
static void respond_with_alarms(struct rpc *r)
{
    struct service_cluster *cluster = xmalloc(sizeof *cluster);
    struct service_status own;

    service_status(r->api->node, &own);
    service_cluster(r->api->node, cluster);
    rpc_respond(r, NULL);
    add_alarm(r, own.id,
              alarm_of(&(struct service_member){.is_quarantined = own.store_quarantined, .is_full = own.full}));
    for (const struct service_member *m = cluster->members; m < cluster->members + cluster->count; m++) {
        if (m->id == own.id)
            continue;
        if (m->tracked)
            add_alarm(r, m->id, alarm_of_follower(m, cluster, &own));
        else
            add_alarm(r, m->id, alarm_in_response(bytes_view(&r->fetched), m->id));
    }
    free(cluster);
}

/* Members report their state to the leader anyway, so no other member needs to be reachable. */
static void gather_alarms(struct rpc *r)
{
    forward_consult_leader(r, respond_with_alarms);
}

static void respond_with_header(struct rpc *r)
{
    rpc_respond(r, NULL);
}

/* The response lists the alarms that it has ended, which are none. */
static void disarm(struct rpc *r)
{
    if (rpc_may_maintain(r))
        rpc_barrier(r, SERVICE_STALE, respond_with_header);
}

void maintenance_handle_alarm(struct rpc *r)
{
    if (r->request.alarm.action == ETCD_ALARM_GET)
        rpc_barrier(r, SERVICE_STALE, gather_alarms);
    else if (r->request.alarm.action == ETCD_ALARM_DEACTIVATE)
        disarm(r);
    else
        rpc_fail(r, GRPC_UNIMPLEMENTED, "raftd raises and clears its alarms automatically");
}

/* ---- Defragment ---- */

/* The store returns free space by itself, so there is nothing to do. */
void maintenance_handle_defragment(struct rpc *r)
{
    if (rpc_may_maintain(r))
        rpc_barrier(r, SERVICE_STALE, respond_with_header);
}

/* ---- Hash and HashKV ---- */

/* Makes the hash one that this user may see. False: the rpc has failed. */
static bool fit_to_user(struct rpc *r, struct content_hash *hash)
{
    if (users_may(r->api->users, &r->caller.user, PERMISSION_READ, ALL_KEYS) || service_mask_hash(r->api->node, hash))
        return true;
    rpc_fail(r, GRPC_UNAVAILABLE,
             "a hash for a user that may not read all keys needs store format 6: start all members with this "
             "version");
    return false;
}

/* etcd's fields take the low 32 bits of these hashes. */
static void read_hash(struct rpc *r)
{
    struct content_hash hash = {.kind = CONTENT_OF_RECORDS};

    CHECK(rpc_is_offloaded(r));
    if (!rpc_read_hash(r, &hash.value))
        return;
    hash.at = r->result->store_revision;
    if (fit_to_user(r, &hash))
        rpc_respond(r, &(struct etcd_hash_response){.hash = (uint32_t)hash.value});
}

static void after_hash_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    rpc_offload(r, read_hash);
}

void maintenance_handle_hash(struct rpc *r)
{
    if (rpc_may_maintain(r))
        rpc_barrier(r, SERVICE_CAUGHT_UP, after_hash_barrier);
}

/* No change has the revision 1, so with that compact revision nothing is lost. */
static int64_t compact_revision_of(uint64_t compact_revision)
{
    return compact_revision > 1 ? (int64_t)compact_revision : NEVER_COMPACTED;
}

static void read_hash_kv(struct rpc *r)
{
    const int64_t wanted = r->request.at.revision;
    struct service_keys_hash keys = {.revision = (uint64_t)MAX(wanted, 0)};
    struct content_hash hash = {.kind = CONTENT_OF_KEYS};

    CHECK(rpc_is_offloaded(r));
    if (!rpc_read_keys_hash(r, &keys))
        return;
    if (r->result->code == SERVICE_NOT_FOUND) {
        rpc_fail(r, GRPC_OUT_OF_RANGE, wanted > r->header.revision ? ETCD_FUTURE : ETCD_COMPACTED);
        return;
    }
    hash.at = keys.revision != 0 ? keys.revision : r->result->store_revision;
    hash.value = keys.hash;
    if (!fit_to_user(r, &hash))
        return;
    rpc_respond(r, &(struct etcd_hash_kv_response){.hash = (uint32_t)hash.value,
                                                   .compact_revision = compact_revision_of(r->result->compact_revision),
                                                   .hash_revision = newer_field(r, hash.at)});
}

static void after_hash_kv_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    rpc_offload(r, read_hash_kv);
}

void maintenance_handle_hash_kv(struct rpc *r)
{
    if (rpc_may_maintain(r))
        rpc_barrier(r, SERVICE_CAUGHT_UP, after_hash_kv_barrier);
}

/* ---- Snapshot, which sends a backup ---- */

/* etcdctl takes any file that ends with etcd's seal (wire/dump.h): zero bytes up to a multiple of
 * DUMP_SEAL_BLOCK, and then the SHA-256 of all before it. */
struct backup_stream {
    struct service_backup *backup; /* NULL: it is not open yet, or has been sent */
    EVP_MD_CTX *sha256;            /* of the bytes that have been sent */
    enum service_consistency consistency;
    uint64_t unsent_bytes; /* of the backup and its padding */
};

static void free_backup_stream(struct rpc *r)
{
    struct backup_stream *s = r->kept;

    service_backup_close(s->backup);
    EVP_MD_CTX_free(s->sha256);
    free(s);
}

/* Closing deletes the file, which takes long if that is large. So the pool does it, and the event
 * loop only after a failure. */
static void close_backup(struct rpc *r)
{
    struct backup_stream *s = r->kept;

    CHECK(rpc_is_offloaded(r));
    service_backup_close(s->backup);
    s->backup = NULL;
}

static void respond_with_seal(struct rpc *r, struct backup_stream *s)
{
    uint8_t seal[DUMP_SEAL_BLOCK + DUMP_SEAL_SIZE] = {};
    const size_t padding = (size_t)s->unsent_bytes;

    CHECK(padding < DUMP_SEAL_BLOCK);
    CHECK(EVP_DigestUpdate(s->sha256, seal, padding) == 1);
    CHECK(EVP_DigestFinal(s->sha256, seal + padding, NULL) == 1);
    rpc_respond(r, &(struct etcd_snapshot_response){.blob = view_of(seal, padding + DUMP_SEAL_SIZE),
                                                    .version = view_of_text(release_of(r)->storage)});
}

static void respond_with_blob(struct rpc *r, struct backup_stream *s, struct view blob)
{
    CHECK(blob.size <= s->unsent_bytes);
    CHECK(EVP_DigestUpdate(s->sha256, blob.data, blob.size) == 1);
    s->unsent_bytes -= blob.size;
    rpc_respond(r, &(struct etcd_snapshot_response){.remaining_bytes = (int64_t)s->unsent_bytes,
                                                    .blob = blob,
                                                    .version = view_of_text(release_of(r)->storage)});
}

/* Makes one response. The next waits until the client has taken it, so a slow client holds neither
 * a thread nor more memory. */
static void send_next_blob(struct rpc *r)
{
    struct backup_stream *s = r->kept;
    bool has_blob = false;

    CHECK(rpc_is_offloaded(r));
    bytes_reset(&r->fetched);
    has_blob = service_backup_read(s->backup, BACKUP_BLOB_BYTES, &r->fetched);
    if (service_backup_failed(s->backup)) {
        rpc_fail(r, GRPC_INTERNAL, "raftd cannot read the backup that it has written");
        return;
    }
    if (has_blob) {
        respond_with_blob(r, s, bytes_view(&r->fetched));
        rpc_offload_when_sent(r, send_next_blob);
    } else {
        respond_with_seal(r, s);
        rpc_offload_when_sent(r, close_backup);
    }
}

/* etcd has no users file, so its users are exported, and the stored users that they shadow are
 * not. */
static void use_etcd_format(struct rpc *r, struct backup_stream *s, enum backup_scope scope)
{
    bytes_auto_t file_users = {.limit = BYTES_NO_LIMIT};

    if (scope == BACKUP_WITH_USERS)
        users_list_file(r->api->users, &file_users);
    service_backup_use_etcd_format(s->backup, bytes_view(&file_users), r->result);
}

static void open_backup(struct rpc *r)
{
    const bool is_administrator = users_may(r->api->users, &r->caller.user, PERMISSION_ADMIN, NO_KEY);
    const enum backup_scope scope = is_administrator ? BACKUP_WITH_USERS : BACKUP_OF_KEYS;
    struct backup_stream *s = r->kept;

    CHECK(rpc_is_offloaded(r));
    service_backup_open(r->api->node, scope, s->consistency, SERVICE_DEADLINE_MS, &s->backup, r->result);
    if (r->result->code == SERVICE_OK && r->api->options.etcd.sends_etcd_snapshots)
        use_etcd_format(r, s, scope);
    if (!rpc_check_result(r))
        return;
    s->unsent_bytes = roundup(service_backup_info(s->backup)->size, DUMP_SEAL_BLOCK);
    s->sha256 = EVP_MD_CTX_new();
    CHECK_ALLOC(s->sha256 != NULL);
    CHECK_ALLOC(EVP_DigestInit(s->sha256, EVP_sha256()) == 1);
    rpc_offload_when_sent(r, send_next_blob);
}

static void begin_backup(struct rpc *r, enum service_consistency consistency)
{
    static const struct rpc_hooks hooks = {.end = free_backup_stream};

    if (!rpc_check_result(r))
        return;
    struct backup_stream *s = xcalloc(1, sizeof *s);
    s->consistency = consistency;
    rpc_keep(r, &hooks, s);
    rpc_offload_backup(r, open_backup);
}

static void after_stale_barrier(struct rpc *r)
{
    if (r->result->code == SERVICE_OK)
        log_limited(LOG_LEVEL_WARN, "snapshots without a quorum",
                    "snapshot taken without a quorum, so it may lack the latest writes: revision=%" PRIu64,
                    r->result->store_revision);
    begin_backup(r, SERVICE_STALE);
}

/* service_backup_open has a barrier of its own. This one fills in the header of the responses, and
 * finds out whether there is a quorum, without occupying a thread of the pool. Started as etcd, a
 * survivor without a quorum sends what it has, because recovery starts with that snapshot. */
static void after_backup_barrier(struct rpc *r)
{
    const bool lacks_quorum = r->result->code == SERVICE_NO_QUORUM || r->result->code == SERVICE_NO_LEADER;

    if (lacks_quorum && r->api->options.etcd.sends_stale_snapshots)
        rpc_barrier(r, SERVICE_STALE, after_stale_barrier);
    else
        begin_backup(r, SERVICE_LINEARIZABLE);
}

void maintenance_handle_snapshot(struct rpc *r)
{
    if (!rpc_may_maintain(r))
        return;
    /* The empty key is the prefix of all keys. */
    if (!rpc_may(r, PERMISSION_READ, ALL_KEYS, NO_KEY))
        return;
    if (r->api->options.etcd.sends_stale_snapshots)
        rpc_barrier_within(r, SNAPSHOT_QUORUM_MS, after_backup_barrier);
    else
        rpc_barrier(r, SERVICE_CAUGHT_UP, after_backup_barrier);
}
