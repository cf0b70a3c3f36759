/* Names, labels, types and buckets are those of etcd. A name is here only if a rule that was
 * written for etcd draws the right conclusion from it; METRICS in raftd-etcd(7) has the list. */
#include "etcd/metrics.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api_common/metric.h"
#include "base/check.h"
#include "etcd/rpc/rpc_counts.h"
#include "etcd/rpc/transport.h"

#define LABELS_SIZE 200

/* ---- this member ---- */

static void append_server(struct bytes *out, const struct service_status *s)
{
    metric_gauge(out, "etcd_server_has_leader", s->leader != 0, "Whether a leader is known.");
    metric_gauge(out, "etcd_server_is_leader", strcmp(s->role, "leader") == 0, "Whether this member leads.");
    metric_counter(out, "etcd_server_leader_changes_seen_total", s->counters.leader_changes, "Changes of the leader.");
    metric_gauge(out, "etcd_server_proposals_committed_total", s->commit, "The last log index known to be committed.");
    metric_gauge(out, "etcd_server_proposals_applied_total", s->applied, "The last log index applied to the store.");
    metric_gauge(out, "etcd_server_proposals_pending", s->writes_waiting, "Writes that wait for their entries.");
    metric_counter(out, "etcd_server_proposals_failed_total", s->counters.writes_failed,
                   "Writes that found no leader, were lost, timed out, or were given up by their clients.");
}

/* Rules divide the size by the quota to see how near the refusal of writes is. The history and free
 * pages give way to keys and values, so with the size of the file they would warn in vain. */
static void append_space(struct bytes *out, const struct service_status *s)
{
    metric_gauge(out, "etcd_mvcc_db_total_size_in_bytes", s->store_used,
                 "Bytes of the store that count against the quota: without the history and free pages.");
    metric_gauge(out, "etcd_server_quota_backend_bytes", s->store_quota,
                 "The size at which writes are refused: -max-db-size without its reserve.");
}

static void append_disk(struct bytes *out, const struct counters *c)
{
    static const char log[] = "etcd_disk_wal_fsync_duration_seconds";
    static const char store[] = "etcd_disk_backend_commit_duration_seconds";

    metric_family(out, log, "histogram", "Time of a write to the log, with its flush.");
    metric_histogram(out, log, "", &c->log_syncs_for_etcd, &histogram_disk_scale);
    metric_family(out, store, "histogram", "Time of a commit of the store, with its flushes.");
    metric_histogram(out, store, "", &c->store_commits, &histogram_disk_scale);
}

/* ---- other members ---- */

static uint64_t bytes_sent(const struct peer_counters *c)
{
    return c->bytes_sent;
}

static uint64_t bytes_received(const struct peer_counters *c)
{
    return c->bytes_received;
}

static uint64_t sends_failed(const struct peer_counters *c)
{
    return c->sends_failed;
}

/* etcd writes ids in hexadecimal. */
static void label_peer(char labels[LABELS_SIZE], const char *label, uint64_t id)
{
    snprintf(labels, LABELS_SIZE, "%s=\"%" PRIx64 "\"", label, id);
}

static void append_peers(struct bytes *out, struct node *node)
{
    static const struct {
        const char *name, *label;
        uint64_t (*value_of)(const struct peer_counters *c);
        const char *help;
    } counters[] = {
        {"etcd_network_peer_sent_bytes_total", "To", bytes_sent, "Payload sent to that member."},
        {"etcd_network_peer_received_bytes_total", "From", bytes_received, "Payload received from that member."},
        {"etcd_network_peer_sent_failures_total", "To", sends_failed, "Messages that could not be sent to it."},
    };
    static const char round_trips[] = "etcd_network_peer_round_trip_time_seconds";
    struct service_peer *peers = xcalloc(SERVICE_MEMBERS_MAX, sizeof *peers);
    const unsigned count = service_peers(node, peers);
    char labels[LABELS_SIZE];

    for (size_t c = 0; c < sizeof counters / sizeof counters[0]; c++) {
        metric_family(out, counters[c].name, "counter", counters[c].help);
        for (unsigned i = 0; i < count; i++) {
            label_peer(labels, counters[c].label, peers[i].id);
            metric_sample(out, counters[c].name, labels, counters[c].value_of(&peers[i].counters));
        }
    }
    metric_family(out, round_trips, "histogram", "Round trip to that member, as TCP has measured it.");
    for (unsigned i = 0; i < count; i++) {
        label_peer(labels, "To", peers[i].id);
        metric_histogram(out, round_trips, labels, &peers[i].counters.round_trips, &histogram_network_scale);
    }
    free(peers);
}

/* ---- clients ---- */

/* The path of a method is /SERVICE/METHOD. */
static void label_method(char labels[LABELS_SIZE], const struct rpc_method *method)
{
    static const char *const types[] = {
        [RPC_UNARY] = "unary", [RPC_SERVER_STREAM] = "server_stream", [RPC_BOTH_WAYS] = "bidi_stream"};
    const char *service = method->grpc_path + 1;
    const size_t size = strcspn(service, "/");

    snprintf(labels, LABELS_SIZE, "grpc_method=\"%s\",grpc_service=\"%.*s\",grpc_type=\"%s\"", service + size + 1,
             (int)size, service, types[method->shape]);
}

static void append_started(struct bytes *out, const struct rpc_counts *counts)
{
    static const char name[] = "grpc_server_started_total";
    char labels[LABELS_SIZE];

    metric_family(out, name, "counter", "Calls of etcd's API that have begun.");
    for (size_t m = 0; m < counts->table->count; m++) {
        label_method(labels, &counts->table->rows[m]);
        metric_sample(out, name, labels, counts->methods[m].started);
    }
}

/* Counts of 0 are shown, too: a rate does not see the first step of a series that is new. */
static void append_handled(struct bytes *out, const struct rpc_counts *counts)
{
    static const char name[] = "grpc_server_handled_total";
    char labels[LABELS_SIZE];

    metric_family(out, name, "counter", "Calls of etcd's API that have ended, by their status.");
    for (size_t m = 0; m < counts->table->count; m++) {
        label_method(labels, &counts->table->rows[m]);
        for (unsigned code = 0; code < GRPC_CODES; code++)
            bytes_printf(out, "%s{grpc_code=\"%s\",%s} %" PRIu64 "\n", name, grpc_code_names[code], labels,
                         atomic_load(&counts->methods[m].handled[code]));
    }
}

static void append_durations(struct bytes *out, const struct rpc_counts *counts)
{
    static const char name[] = "grpc_server_handling_seconds";
    char labels[LABELS_SIZE];

    metric_family(out, name, "histogram", "Time from a request to its response.");
    for (size_t m = 0; m < counts->table->count; m++) {
        if (!rpc_counts_has_durations(&counts->table->rows[m]))
            continue;
        label_method(labels, &counts->table->rows[m]);
        metric_histogram(out, name, labels, &counts->methods[m].durations, &histogram_call_scale);
    }
}

static void append_clients(struct bytes *out, const struct rpc_counts *counts)
{
    metric_counter(out, "etcd_network_client_grpc_received_bytes_total", counts->received_bytes,
                   "Requests of etcd's API, as protobuf.");
    metric_counter(out, "etcd_network_client_grpc_sent_bytes_total", counts->sent_bytes,
                   "Responses of etcd's API, as protobuf.");
    append_started(out, counts);
    append_handled(out, counts);
    append_durations(out, counts);
}

void metrics_append(const void *etcd, const struct service_status *status, struct bytes *out)
{
    const struct etcd *e = etcd;

    append_server(out, status);
    append_space(out, status);
    append_disk(out, &status->counters);
    append_peers(out, e->api->node);
    append_clients(out, &e->counts);
}
