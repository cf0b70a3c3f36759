/* GET /metrics. raftd-metrics(7) has each of them, and a test holds the two together.
 *
 * A metric with a name of etcd has etcd's labels, type and buckets. It is here only if a rule that
 * was written for etcd draws the right conclusion from it. */
#include <dirent.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "api/exchange/access.h"
#include "api/handlers.h"
#include "api/monitoring/metrics_requests.h"
#include "api/monitoring/metrics_text.h"
#include "api_common/limits.h"
#include "auth/users.h"
#include "base/audit_log.h"
#include "base/check.h"
#include "base/etcd_release.h"
#include "base/histogram.h"
#include "base/logger.h"
#include "front/loop.h"

/* ---- this member ---- */

static void append_raft(struct bytes *out, const struct service_status *s)
{
    static const char *const roles[] = {"leader", "follower", "precandidate", "candidate", "learner", "joining"};

    metric_family(out, "raftd_build_info", "gauge", "The running version; always 1.");
    bytes_printf(out, "raftd_build_info{version=\"%s\"} 1\n", s->version);
    metric_family(out, "raftd_role", "gauge",
                  "The role of this member: 1 for the current role, 0 for the other roles.");
    for (size_t i = 0; i < countof(roles); i++)
        bytes_printf(out, "raftd_role{role=\"%s\"} %d\n", roles[i], strcmp(s->role, roles[i]) == 0);
    metric_gauge(out, "etcd_server_is_leader", strcmp(s->role, "leader") == 0, "Whether this member is the leader.");
    metric_gauge(out, "raftd_has_leader", s->leader != 0, "Whether a leader is known.");
    metric_gauge(out, "etcd_server_has_leader", s->leader != 0, "Whether a leader is known.");
    metric_gauge(out, "raftd_term", s->term, "The current term.");
    metric_counter(out, "raftd_elections_total", s->counters.elections, "Elections that this member started.");
    metric_counter(out, "raftd_leader_changes_total", s->counters.leader_changes, "Leader changes.");
    metric_counter(out, "etcd_server_leader_changes_seen_total", s->counters.leader_changes, "Leader changes.");
}

static void append_identity(struct bytes *out, const struct service_status *s, const struct etcd_release *release)
{
    metric_family(out, "etcd_server_id", "gauge", "The ID of this member, in hexadecimal; always 1.");
    metric_sample(out, "etcd_server_id", metric_labels("server_id=\"%" PRIx64 "\"", s->id).text, 1);
    metric_family(out, "etcd_server_version", "gauge", "The etcd release whose API is served; always 1.");
    metric_sample(out, "etcd_server_version", metric_labels("server_version=\"%s\"", release->server).text, 1);
    metric_family(out, "etcd_cluster_version", "gauge", "The etcd cluster version that is reported; always 1.");
    metric_sample(out, "etcd_cluster_version", metric_labels("cluster_version=\"%s\"", release->series).text, 1);
    metric_gauge(out, "etcd_server_is_learner", strcmp(s->role, "learner") == 0, "Whether this member is a learner.");
}

static void append_proposals(struct bytes *out, const struct service_status *s)
{
    metric_gauge(out, "raftd_commit_index", s->commit, "The last log index known to be committed.");
    metric_gauge(out, "etcd_server_proposals_committed_total", s->commit, "The last log index known to be committed.");
    metric_gauge(out, "raftd_applied_index", s->applied, "The last log index applied to the store.");
    metric_gauge(out, "etcd_server_proposals_applied_total", s->applied, "The last log index applied to the store.");
    metric_gauge(out, "raftd_requests_waiting", s->requests_waiting,
                 "Requests waiting for a response from the cluster.");
    metric_gauge(out, "etcd_server_proposals_pending", s->writes_waiting,
                 "Writes waiting for their log entries to be applied.");
    metric_counter(out, "raftd_proposals_total", s->counters.proposals, "Entries that clients proposed here.");
    metric_counter(out, "raftd_proposals_lost_total", s->counters.proposals_lost,
                   "Proposals replaced by an entry of another leader.");
    metric_counter(out, "etcd_server_proposals_failed_total", s->counters.writes_failed,
                   "Writes that found no leader, were lost, timed out, or were cancelled by their clients.");
    metric_counter(out, "raftd_reads_total", s->counters.reads, "Linearizable reads.");
    metric_counter(out, "raftd_apply_batches_total", s->counters.batches_applied, "Batches applied to the store.");
}

static void append_log(struct bytes *out, const struct service_status *s)
{
    metric_gauge(out, "raftd_durable_index", s->durable, "The last log index on this member's disk.");
    metric_gauge(out, "raftd_log_first_index", s->log_first, "The first log index kept.");
    metric_gauge(out, "raftd_log_last_index", s->log_last, "The last log index.");
    metric_gauge(out, "raftd_log_file_bytes", s->log_file, "Size of the log file.");
    metric_counter(out, "raftd_log_writes_total", s->counters.writes_to_disk, "Transactions written to the log.");
    metric_counter(out, "raftd_log_entries_written_total", s->counters.entries_written, "Entries written to the log.");
    metric_durations(out, "raftd_log_sync_duration_seconds", &s->counters.log_syncs, &histogram_own_scale,
                     "Latency of log writes, including the flush.");
    metric_durations(out, "etcd_disk_wal_fsync_duration_seconds", &s->counters.log_syncs_for_etcd,
                     &histogram_disk_scale, "Latency of log writes, including the flush.");
}

static void append_store(struct bytes *out, const struct service_status *s)
{
    metric_gauge(out, "raftd_store_keys", s->keys, "Keys in the store.");
    metric_gauge(out, "raftd_expiring_keys", s->countdowns, "Keys with a TTL; counted only by the leader.");
    metric_gauge(out, "raftd_scans", s->scans, "Open listings; each prevents the reuse of old pages of the store.");
    metric_family(out, "raftd_oldest_scan_seconds", "gauge", "Age of the oldest open listing.");
    bytes_printf(out, "raftd_oldest_scan_seconds %.3f\n", (double)s->oldest_scan_ms / 1000);
    metric_gauge(out, "raftd_store_used_bytes", s->store_used, "Bytes of the store in use, without the history.");
    metric_gauge(out, "raftd_store_queue_bytes", s->store_queued, "Size of the store's update queue.");
    metric_gauge(out, "raftd_store_file_bytes", s->store_file, "Size of the store file.");
    metric_gauge(out, "raftd_store_max_bytes", s->store_max, "Maximum size of the store: -max-db-size.");
    /* etcd's rules divide the size by the quota to see how near the refusal of writes is. The
     * history and free pages give way to keys, so with the file's size they would warn in vain. */
    metric_gauge(out, "etcd_mvcc_db_total_size_in_bytes", s->store_used,
                 "Bytes of the store that count against the quota: without the history and free pages.");
    metric_gauge(out, "etcd_server_quota_backend_bytes", s->store_quota,
                 "Size at which writes are rejected: -max-db-size minus the reserved space.");
    metric_durations(out, "etcd_disk_backend_commit_duration_seconds", &s->counters.store_commits,
                     &histogram_disk_scale, "Latency of store commits, including flushes.");
    if (s->disk_size != 0) {
        metric_gauge(out, "raftd_disk_free_bytes", s->disk_free, "Space that raftd can use on the disk of DATADIR.");
        metric_gauge(out, "raftd_disk_size_bytes", s->disk_size, "Size of the file system that contains DATADIR.");
    }
}

/* In etcd, the size in use is what would count against the quota after defragmentation. */
static void append_keys(struct bytes *out, const struct service_status *s)
{
    const struct change_counts *changes = &s->counters.changes;

    metric_gauge(out, "etcd_mvcc_db_total_size_in_use_in_bytes", s->store_used,
                 "Bytes of the store in use, without the history.");
    metric_gauge(out, "etcd_debugging_mvcc_keys_total", s->keys, "Keys in the store.");
    metric_gauge(out, "etcd_debugging_mvcc_current_revision", s->store_revision, "The revision of the store.");
    metric_gauge(out, "etcd_debugging_mvcc_compact_revision", s->compact_revision, "The oldest readable revision.");
    metric_gauge(out, "etcd_debugging_mvcc_db_compaction_last", s->counters.last_compaction_ms / 1000,
                 "The last compaction of the history, as Unix time; 0 if there was none since the start.");
    metric_counter(out, "etcd_mvcc_put_total", changes->puts, "Keys that were set.");
    metric_counter(out, "etcd_mvcc_delete_total", changes->deletes, "Keys that were deleted or have expired.");
    metric_counter(out, "etcd_debugging_lease_granted_total", changes->leases_granted, "Leases that were granted.");
    metric_counter(out, "etcd_debugging_lease_revoked_total", changes->leases_revoked,
                   "Leases that were revoked or have expired.");
    metric_counter(out, "etcd_server_slow_apply_total", s->counters.slow_batches,
                   "Batches of log entries that took at least 100 ms to apply.");
}

static void append_integrity(struct bytes *out, const struct service_status *s)
{
    /* Prometheus stores floating-point numbers, which hold so many bits of the hash exactly. */
    metric_gauge(out, "raftd_map_hash", s->store_hash & ((UINT64_C(1) << 52) - 1),
                 "The lower 52 bits of the store's hash: equal on members that have applied the same entries.");
    metric_gauge(out, "raftd_map_hash_index", s->store_hash_index,
                 "The log index at which the store hash was computed.");
    metric_gauge(out, "raftd_map_trusted", !s->store_quarantined,
                 "Whether the store is in use: 0 if it is quarantined, because it is corrupt or has diverged.");
    metric_counter(out, "raftd_map_records_scrubbed_total", s->records_scrubbed, "Records checked by the scrubber.");
    metric_counter(out, "raftd_map_scrubs_total", s->scrub_passes, "Passes of the scrubber over all records.");
    metric_counter(out, "raftd_map_records_damaged_total", s->records_corrupt,
                   "Corrupt records and pages found by the scrubber.");
}

static void append_history(struct bytes *out, const struct service_status *s)
{
    metric_gauge(out, "raftd_history_floor", s->compact_revision,
                 "The compact revision: the oldest readable revision; 0 before the format upgrade.");
    metric_gauge(out, "raftd_history_floor_timestamp_seconds", s->compact_time_ms / 1000,
                 "Start of the retained history, as Unix time; 0 if it is complete since the cluster was created.");
    metric_gauge(out, "raftd_history_bytes", s->history_bytes, "Size of the history, as -history-size counts it.");
}

static void append_quota_sample(struct bytes *out, const char *name, const struct quota *q, uint64_t value)
{
    bytes_printf(out, "%s{prefix=\"%s\"} %" PRIu64 "\n", name, quota_name(q).text, value);
}

static void append_quotas(struct bytes *out, const struct quota_list *list, const struct quota_status *status)
{
    if (list->count == 0)
        return;
    metric_family(out, "raftd_prefix_max_bytes", "gauge", "The quota of the prefix.");
    for (unsigned i = 0; i < list->count; i++)
        append_quota_sample(out, "raftd_prefix_max_bytes", &list->items[i], list->items[i].max_bytes);
    metric_family(out, "raftd_prefix_used_bytes", "gauge", "Size of its keys and values; measured only by the leader.");
    for (unsigned i = 0; i < list->count; i++)
        if (status[i].is_measured)
            append_quota_sample(out, "raftd_prefix_used_bytes", &list->items[i], status[i].bytes);
    metric_family(out, "raftd_prefix_scans_total", "counter", "Measurements of the prefix.");
    for (unsigned i = 0; i < list->count; i++)
        append_quota_sample(out, "raftd_prefix_scans_total", &list->items[i], status[i].scans);
    metric_family(out, "raftd_prefix_rejections_total", "counter", "Requests rejected because the prefix was full.");
    for (unsigned i = 0; i < list->count; i++)
        append_quota_sample(out, "raftd_prefix_rejections_total", &list->items[i], status[i].rejections);
}

static void append_backups(struct bytes *out, const struct service_backups *b)
{
    if (b->every_ms == 0)
        return;
    metric_gauge(out, "raftd_backups", b->count, "Scheduled backups stored on this member.");
    metric_gauge(out, "raftd_backup_interval_seconds", b->every_ms / 1000,
                 "Interval between scheduled backups: -backup-every.");
    metric_gauge(out, "raftd_backup_age_seconds", b->checked_ms / 1000,
                 "Time since the newest scheduled backup was written or was confirmed to be up to date.");
    metric_counter(out, "raftd_backup_failures_total", b->failures, "Scheduled backups that have failed.");
    metric_counter(out, "raftd_backup_command_failures_total", b->command_failures,
                   "Runs of -backup-command that have failed.");
}

static void append_archives(struct bytes *out, struct node *node)
{
    struct service_archives all;
    uint64_t reporting = 0;

    service_archives(node, &all);
    for (unsigned i = 0; i < all.count; i++)
        if (!all.list[i].is_silent)
            reporting++;
    metric_gauge(out, "raftd_archives_reported", reporting,
                 "Archives that raftctl archive is reporting to this member.");
}

static void append_conditions(struct bytes *out, struct node *node)
{
    struct conditions *all = xmalloc(sizeof *all);

    service_conditions(node, all);
    metric_family(out, "raftd_condition", "gauge",
                  "Whether the condition is active on this member; /status shows the message.");
    for (enum condition c = 0; c < CONDITIONS; c++)
        bytes_printf(out, "raftd_condition{code=\"%s\",severity=\"%s\"} %d\n", condition_kinds[c].code,
                     condition_severity(c), condition_holds(all, c));
    free(all);
}

/* ---- members: each of these returns a gauge of one member, or NOT_KNOWN ---- */

#define NOT_KNOWN (-1.0)

static double match_index(const struct service_member *m)
{
    return m->tracked ? (double)m->match : NOT_KNOWN;
}

static double lag(const struct service_member *m)
{
    return m->tracked ? (double)m->lag : NOT_KNOWN;
}

static double is_active(const struct service_member *m)
{
    return m->tracked ? m->active : NOT_KNOWN;
}

static double last_contact_s(const struct service_member *m)
{
    return m->tracked && m->last_contact_ms >= 0 ? (double)m->last_contact_ms / 1000 : NOT_KNOWN;
}

static double store_agrees(const struct service_member *m)
{
    return m->store != SERVICE_STORE_UNKNOWN ? m->store == SERVICE_STORE_AGREES : NOT_KNOWN;
}

static double users_agree(const struct service_member *m)
{
    return m->users_compared ? m->users_agree : NOT_KNOWN;
}

static void append_members(struct bytes *out, struct node *node)
{
    static const struct {
        const char *name;
        double (*value_of)(const struct service_member *m);
        const char *help;
    } gauges[] = {
        {"raftd_member_match_index", match_index, "The last log index known to be on that member's disk."},
        {"raftd_member_lag", lag, "Replication lag of the member, in log entries."},
        {"raftd_member_active", is_active, "Whether the member has responded recently."},
        {"raftd_member_last_contact_seconds", last_contact_s, "Time since the member last responded."},
        {"raftd_member_map_agrees", store_agrees, "Whether the member's store equals the leader's."},
        {"raftd_member_users_agree", users_agree, "Whether the member has the same -users as the leader."},
    };
    struct service_cluster *c = xmalloc(sizeof *c);

    service_cluster(node, c);
    metric_gauge(out, "raftd_members", c->count, "Members of the cluster.");
    for (size_t g = 0; g < countof(gauges); g++) {
        metric_family(out, gauges[g].name, "gauge", gauges[g].help);
        for (const struct service_member *m = c->members; m < c->members + c->count; m++) {
            const double value = gauges[g].value_of(m);

            if (value >= 0) /* a name has nothing to escape: member_name_valid */
                bytes_printf(out, "%s{id=\"%" PRIu64 "\",member=\"%s\"} %.15g\n", gauges[g].name, m->id, m->name,
                             value);
        }
    }
    free(c);
}

/* ---- links to other members ---- */

static void append_traffic(struct bytes *out, const struct counters *c)
{
    metric_counter(out, "raftd_messages_sent_total", c->messages_sent, "Messages sent to other members.");
    metric_counter(out, "raftd_messages_received_total", c->messages_received, "Messages received from other members.");
    metric_counter(out, "raftd_peers_refused_total", c->peers_refused, "Connections refused on the peer port.");
    metric_counter(out, "raftd_peer_sent_bytes_total", c->bytes_sent, "Payload sent to other members.");
    metric_counter(out, "raftd_peer_received_bytes_total", c->bytes_received, "Payload received from other members.");
    metric_counter(out, "raftd_snapshots_sent_total", c->snapshots_sent,
                   "Snapshots transferred completely to a member.");
}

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
static struct metric_labels peer_label(const char *label, uint64_t id)
{
    return metric_labels("%s=\"%" PRIx64 "\"", label, id);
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
        {"etcd_network_peer_sent_failures_total", "To", sends_failed,
         "Messages that could not be sent to that member."},
    };
    static const char round_trips[] = "etcd_network_peer_round_trip_time_seconds";
    struct service_peer *peers = xcalloc(RAFT_MEMBERS_MAX, sizeof *peers);
    const unsigned count = service_peers(node, peers);

    for (size_t c = 0; c < countof(counters); c++) {
        metric_family(out, counters[c].name, "counter", counters[c].help);
        for (unsigned i = 0; i < count; i++)
            metric_sample(out, counters[c].name, peer_label(counters[c].label, peers[i].id).text,
                          counters[c].value_of(&peers[i].counters));
    }
    metric_family(out, round_trips, "histogram", "Round-trip time to that member, as measured by TCP.");
    for (unsigned i = 0; i < count; i++)
        metric_histogram(out, round_trips, peer_label("To", peers[i].id).text, &peers[i].counters.round_trips,
                         &histogram_network_scale);
    free(peers);
}

/* ---- clients ---- */

static void append_connections(struct bytes *out, struct api_context *api)
{
    struct http *h = api->http;
    const int64_t expiry_s = http_tls_expiry(h);

    if (expiry_s != 0)
        metric_gauge(out, "raftd_tls_certificate_expiry_timestamp_seconds", (uint64_t)expiry_s,
                     "Expiry of the server's TLS certificate, as Unix time.");
    metric_gauge(out, "raftd_http_threads", h->worker_count, "Threads for blocking requests: -threads.");
    metric_gauge(out, "raftd_http_connections", atomic_load(&h->busy_workers),
                 "Client connections that occupy a thread.");
    metric_gauge(out, "raftd_http_clients", atomic_load(&h->clients), "Client connections.");
    metric_gauge(out, "raftd_http_clients_limit", h->clients_max, "The most client connections that ulimit -n allows.");
    metric_gauge(out, "raftd_watches", atomic_load(&api->watches.count), "Open watches.");
    metric_gauge(out, "etcd_debugging_mvcc_watcher_total", atomic_load(&api->watches.count), "Open watches.");
    metric_counter(out, "raftd_http_connections_cut_total", atomic_load(&h->cut),
                   "Connections closed because they were too slow, or idle while file descriptors were scarce.");
    metric_counter(out, "raftd_http_connections_shed_total", atomic_load(&h->shed),
                   "Connections that the user or address with the most has lost at the connection limit.");
    metric_gauge(out, "raftd_request_memory_bytes", atomic_load(&h->memory.used_bytes),
                 "Memory reserved by large requests and responses.");
    metric_gauge(out, "raftd_request_memory_limit_bytes", h->memory.limit_bytes,
                 "Memory limit for large requests and responses: -max-request-memory.");
    metric_gauge(out, "raftd_request_memory_waiting", atomic_load(&h->memory.waiting),
                 "Requests that wait for memory.");
    metric_counter(out, "raftd_request_memory_refusals_total", atomic_load(&h->memory.refused),
                   "Requests refused for lack of memory.");
}

/* ---- the process ---- */

static uint64_t resident_bytes(void)
{
    FILE *file = fopen("/proc/self/statm", "re");
    unsigned long long pages = 0;

    if (file == NULL)
        return 0;
    if (fscanf(file, "%*u %llu", &pages) != 1)
        pages = 0;
    fclose(file);
    return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

static uint64_t open_descriptors(void)
{
    DIR *dir = opendir("/proc/self/fd");
    uint64_t count = 0;

    if (dir == NULL)
        return 0;
    while (readdir(dir) != NULL)
        count++;
    closedir(dir);
    return count > 3 ? count - 3 : 0; /* "." and "..", and the descriptor of this directory */
}

static void append_process(struct bytes *out, int64_t started_s)
{
    struct rlimit limit = {};
    struct rusage used = {};

    getrusage(RUSAGE_SELF, &used);
    getrlimit(RLIMIT_NOFILE, &limit);
    metric_family(out, "process_cpu_seconds_total", "counter", "User and system CPU time spent, in seconds.");
    bytes_printf(out, "process_cpu_seconds_total %.6f\n",
                 (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                     (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6);
    metric_gauge(out, "process_resident_memory_bytes", resident_bytes(), "Resident memory.");
    metric_gauge(out, "process_open_fds", open_descriptors(), "Open file descriptors.");
    metric_gauge(out, "process_max_fds", (uint64_t)limit.rlim_cur, "Maximum number of open file descriptors.");
    metric_gauge(out, "process_start_time_seconds", (uint64_t)started_s, "When the HTTP server started, as Unix time.");
    metric_counter(out, "raftd_log_lines_dropped_total", logger_dropped(),
                   "Log lines dropped because stderr was blocked.");
    metric_counter(out, "raftd_audit_lines_dropped_total", audit_log_status().dropped,
                   "Audit log lines dropped because the file could not be written in time.");
}

/* If no credentials are needed, the action for users admits everybody without masking the hash. */
bool metrics_are_public(const struct exchange *x)
{
    return x->api->options.etcd.admits_monitors && users_need_credentials(x->api->users);
}

void api_metrics_get(struct exchange *x)
{
    struct bytes *out = &x->scratch->text;
    struct service_status status;
    struct response a = {.status = 200, .type = "text/plain; version=0.0.4; charset=utf-8"};

    CHECK(loop_is_this_thread(x->api->loop)); /* which owns the counts */
    service_status(x->api->node, &status);
    access_mask_hash(x, &status);
    bytes_reset(out);
    append_raft(out, &status);
    append_identity(out, &status, etcd_release_of(x->api->options.etcd.series));
    append_proposals(out, &status);
    append_log(out, &status);
    append_store(out, &status);
    append_keys(out, &status);
    append_integrity(out, &status);
    append_history(out, &status);
    append_quotas(out, service_quota_list(x->api->node), status.quotas);
    append_backups(out, &status.backups);
    append_archives(out, x->api->node);
    append_conditions(out, x->api->node);
    append_members(out, x->api->node);
    append_traffic(out, &status.counters);
    append_peers(out, x->api->node);
    append_connections(out, x->api);
    metrics_append_requests(out, x->api->counts);
    append_process(out, x->api->started_s);
    a.body = bytes_view(out);
    response_send(x->request, &a);
}
