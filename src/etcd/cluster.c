/* The services Cluster, Maintenance, Auth and Health, as far as they do not change anything. */
#include <openssl/evp.h>
#include <string.h>

#include "base/check.h"
#include "etcd/rpc.h"
#include "wire/dump.h"

#define BLOB_BYTES (256u << 10)

enum { ALARM_NOSPACE = 1, ALARM_CORRUPT };
enum { SERVING = 1, NOT_SERVING };

/* Clients replace their endpoints by the clientURLs, so those of other profiles are left out. */
static void answer_members(struct rpc *r)
{
    struct service_cluster *c = NULL;

    if (r->q.members.linearizable && !rpc_succeeded(r))
        return;
    service_cluster(r->loop->http->node, c = xmalloc(sizeof *c));
    r->header.revision = 0;
    rpc_answer(r, NULL);
    for (const struct service_member *m = c->members; m < c->members + c->count; m++) {
        bool tls = m->version[0] != '\0' ? m->tls : r->loop->http->speaks_tls;
        char peer[ADDRESS_MAX + 8], client[ADDRESS_MAX + 8] = "";

        snprintf(peer, sizeof peer, "http://%s", m->peer);
        if (m->client[0] != '\0' && m->profile == PROFILE_RAFTD)
            snprintf(client, sizeof client, "http%s://%s", tls ? "s" : "", m->client);
        pb_nest(&r->answer, pb_field(etcd_members_response, "members"),
                &(struct etcd_member){(int64_t)m->id, view_of_text(m->name), view_of_text(peer), view_of_text(client),
                                      !m->voter});
    }
    free(c);
}

void handle_members(struct rpc *r)
{
    rpc_get(r, NO_KEY, r->q.members.linearizable ? SERVICE_LINEARIZABLE : SERVICE_STALE, answer_members);
}

static void answer_status(struct rpc *r)
{
    struct service_status s;
    char why[300] = "";

    service_status(r->loop->http->node, &s);
    (void)service_ready(r->loop->http->node, why, sizeof why);
    rpc_answer(r, &(struct etcd_status_response){.version = view_of_text(ETCD_VERSION),
                                                 .dbSize = (int64_t)s.store_file,
                                                 .leader = (int64_t)s.leader,
                                                 .raftIndex = (int64_t)s.commit,
                                                 .raftTerm = (int64_t)s.term,
                                                 .raftAppliedIndex = (int64_t)s.applied,
                                                 .errors = view_of_text(why),
                                                 .dbSizeInUse = (int64_t)s.store_used,
                                                 .isLearner = strcmp(s.role, "learner") == 0});
}

void handle_status(struct rpc *r)
{
    rpc_get(r, NO_KEY, SERVICE_STALE, answer_status);
}

static void answer_alarm(struct rpc *r)
{
    struct etcd_alarm a = {.memberID = r->header.member_id};
    struct service_status s;

    service_status(r->loop->http->node, &s);
    a.alarm = s.store_quarantined ? ALARM_CORRUPT : s.full ? ALARM_NOSPACE : 0;
    rpc_answer(r, NULL);
    if (a.alarm != 0 && (r->q.alarm.alarm == 0 || r->q.alarm.alarm == a.alarm))
        pb_nest(&r->answer, pb_field(etcd_alarm_response, "alarms"), &a);
}

void handle_alarm(struct rpc *r)
{
    if (r->q.alarm.action == 0 || rpc_fail(r, GRPC_UNIMPLEMENTED, "raftd begins and ends its alarms by itself"))
        rpc_get(r, NO_KEY, SERVICE_STALE, answer_alarm);
}

void handle_health(struct rpc *r)
{
    char why[300];
    bool ready = service_ready(r->loop->http->node, why, sizeof why);

    pb_encode(&r->answer, etcd_health_response, &(struct etcd_health_response){ready ? SERVING : NOT_SERVING});
}

/* The password is the user's token, which every member knows. */
static void answer_token(struct rpc *r)
{
    rpc_answer(r, &(struct etcd_authenticate_response){.token = r->q.login.password});
}

void handle_authenticate(struct rpc *r)
{
    const struct etcd_authenticate_request *q = &r->q.login;

    if (!users_in_use()) {
        rpc_fail(r, GRPC_PRECONDITION, "authentication is not enabled");
    } else if (q->password.size > 0 && users_find(q->password, &r->user) &&
               view_equal(q->name, view_of_text(r->user.name))) {
        rpc_get(r, NO_KEY, SERVICE_STALE, answer_token);
    } else {
        rpc_log_refusal(r);
        rpc_fail(r, GRPC_INVALID, "authentication failed, invalid user ID or password");
    }
}

/* ---- the whole store ---- */

static void read_hash(struct rpc *r)
{
    int64_t at = r->q.at.revision;
    uint64_t hash = 0;

    service_read_hash(r->loop->http->node, r->index, &hash, r->result);
    r->header.revision = (int64_t)r->result->store_revision;
    if (rpc_succeeded(r) && rpc_has_room(r, 0) &&
        (at <= 0 || at == r->header.revision ||
         rpc_fail(r, GRPC_OUT_OF_RANGE, at < r->header.revision ? ETCD_COMPACTED : ETCD_FUTURE)))
        rpc_answer(r, &(struct etcd_hash_response){.hash = (uint32_t)hash});
}

/* A backup with the seal that etcdctl wants (wire/dump.h). */
struct snapshot {
    struct service_backup *backup;
    EVP_MD_CTX *hash;
    uint64_t left; /* bytes, with the padding */
};

void snapshot_end(struct rpc *r)
{
    if (r->snapshot == NULL)
        return;
    service_backup_close(r->snapshot->backup);
    EVP_MD_CTX_free(r->snapshot->hash);
    free(r->snapshot);
    r->snapshot = NULL;
}

static void send_blob(struct rpc *r)
{
    struct snapshot *s = r->snapshot;
    uint8_t end[DUMP_SEAL_BLOCK + EVP_MAX_MD_SIZE] = {0};
    struct view blob = view_of(end, (size_t)s->left);
    bool more = service_backup_read(s->backup, BLOB_BYTES, &r->report);
    unsigned size = 0;

    if (service_backup_failed(s->backup)) {
        rpc_fail(r, GRPC_INTERNAL, "raftd cannot read the backup that it has written");
        return;
    }
    blob = more ? bytes_view(&r->report) : blob;
    s->left -= blob.size;
    CHECK(EVP_DigestUpdate(s->hash, blob.data, blob.size) == 1);
    CHECK(more || EVP_DigestFinal(s->hash, end + blob.size, &size) == 1);
    blob.size += size;
    rpc_answer(r, &(struct etcd_snapshot_response){.remaining_bytes = (int64_t)s->left, .blob = blob});
    r->then = more ? send_blob : snapshot_end;
}

static void open_snapshot(struct rpc *r)
{
    struct snapshot *s = r->snapshot = xcalloc(1, sizeof *s);

    service_backup_open(r->loop->http->node, SERVICE_LINEARIZABLE, SERVICE_DEADLINE_MS, &s->backup, r->result);
    if (!rpc_succeeded(r))
        return;
    s->left = (service_backup_info(s->backup)->size + DUMP_SEAL_BLOCK - 1) / DUMP_SEAL_BLOCK * DUMP_SEAL_BLOCK;
    s->hash = EVP_MD_CTX_new();
    CHECK(s->hash != NULL && EVP_DigestInit(s->hash, EVP_sha256()) == 1);
    r->then = send_blob;
}

static void after_barrier(struct rpc *r)
{
    if (rpc_succeeded(r))
        rpc_offload(r, r->method->handle == handle_hash ? read_hash : open_snapshot);
}

void handle_hash(struct rpc *r)
{
    rpc_get(r, NO_KEY, SERVICE_LINEARIZABLE, after_barrier);
}

void handle_snapshot(struct rpc *r)
{
    if (rpc_may(r, RIGHT_READ, NO_KEY, NO_KEY))
        rpc_get(r, NO_KEY, SERVICE_LINEARIZABLE, after_barrier);
}
