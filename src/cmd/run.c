#include "cmd/run.h"

#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <time.h>

#include "auth/users.h"
#include "base/address.h"
#include "base/advice.h"
#include "base/audit_log.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/log_limit.h"
#include "base/logger.h"
#include "base/sd_notify.h"
#include "base/text.h"
#include "cmd/apis.h"
#include "cmd/as_etcd/member_dir.h"
#include "cmd/as_etcd/peer_file.h"
#include "cmd/as_etcd/takeover_fence.h"
#include "cmd/audit_conditions.h"
#include "cmd/limits.h"
#include "cmd/peer_names.h"
#include "cmd/security_files.h"
#include "cmd/stop_guard.h"
#include "front/http.h"
#include "net/tls.h"
#include "server/join/join.h"
#include "server/node.h"
#include "server/service/service.h"
#include "server/service/service_auth.h"
#include "store/datadir.h"
#include "wire/members.h"

struct run {
    const struct options *options;
    struct start_survey *survey;
    struct join_request join;
    struct service_invitation invitation;
    bool new_cluster; /* this run has created the cluster, and does not listen yet */
    struct security_files files;
    char peer_url[sizeof "https://" + ADDRESS_MAX];
    bool has_reported_ready, has_reported_contact;
    bool has_reported_admission;
    bool had_users; /* when it did */
    bool has_reported_administrators;
    raft_index log_last_at_start;
    uint64_t old_data_due_ms;     /* when report_old_data next measures */
    uint64_t peer_names_due_ms;   /* when follow_peer_names next acts */
    char saved_peer[ADDRESS_MAX]; /* the configured address that follow_peer_url has last saved */
    struct datadir *datadir;
    struct node *node;
    struct apis *apis;
    char state[64]; /* as reported to the service manager */
};

/* Empties DATADIR. Id 0: the member gets a new random one. A member that was alone in its own
 * cluster and is invited keeps its id, which no other cluster has seen. */
static int initialise_member(struct run *r, raft_id id, struct why *why)
{
    struct identity identity = {.id = id != 0 ? id : clock_random_id()};
    const char *name = r->options->name != NULL ? r->options->name : datadir_identity(r->datadir)->name;

    snprintf(identity.name, sizeof identity.name, "%s", name);
    if (name[0] == '\0')
        member_name_generate(clock_random(), identity.name);
    r->join.id = identity.id;
    return datadir_wipe(r->datadir, &identity, why);
}

/* The other members may have been lost since the leader refused this one. Then an old copy is all
 * that is left of the keys. */
static int replace_old_copy(struct run *r, struct why *why)
{
    const struct identity *identity = datadir_identity(r->datadir);
    int err = 0;

    log_info("an older copy is emptied when another member answers: datadir=%s", r->options->datadir);
    r->join.id = identity->id;
    err = join_await_member(&r->join, identity->cluster);
    if (err != 0)
        return why_set(why, err,
                       "%s is an older copy, and is kept because no other member of its cluster responds: start the "
                       "other members, or see raftd-recovery(7), RECOVERING FROM QUORUM LOSS",
                       r->options->datadir);
    return initialise_member(r, 0, why);
}

bool run_is_stop_requested(void)
{
    sigset_t pending;

    sigpending(&pending);
    return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

static bool is_blank(const struct run *r)
{
    return identity_standing(datadir_identity(r->datadir)) == STANDING_BLANK;
}

static int bootstrap(struct run *r, struct why *why)
{
    const struct identity *i = datadir_identity(r->datadir);
    const int err = node_bootstrap(r->options, r->datadir, why);

    r->new_cluster = err == 0;
    if (err == 0)
        log_info("Initializing new cluster: id=%" PRIu64 " member=%" PRIu64, i->cluster, i->id);
    return err;
}

static void log_ignored_options(const struct options *o, const struct identity *i)
{
    if (o->name != NULL && strcmp(o->name, i->name) != 0)
        log_warn("-name ignored, a member keeps its name: name=%s", i->name);
    if (o->join != NULL && o->etcd_dir == NULL && (o->joins || o->profile != PROFILE_RAFTEXAMPLE))
        log_info("-%s ignored, already a member, unless no member answers where it was: cluster=%" PRIu64
                 " id=%" PRIu64,
                 o->cluster != NULL ? "cluster" : "join", i->cluster, i->id);
}

/* Begins step 3 of the plan: refuses, or erases what the action replaces. */
static int begin_action(struct run *r, enum start_action *action, struct why *why)
{
    const struct options *o = r->options;
    const struct identity *i = datadir_identity(r->datadir);
    struct why text;

    start_survey_update(r->survey, r->datadir);
    if (start_survey_explain(r->survey, o, &text) != 0)
        return why_set(why, ERR_INVALID, "%s", text.text);
    const struct start_plan plan = start_survey_plan(r->survey, o);

    *action = plan.action;
    r->join.targets = o->join;
    if (plan.action == START_CLAIM || plan.action == START_JOIN_TAKEOVER)
        r->join.mode = JOIN_CLAIM;
    else
        r->join.mode = o->etcd_dir != NULL && !o->rejoin ? JOIN_CLAIM_OR_ADD : JOIN_ADD;
    if (!plan.erases) {
        log_ignored_options(o, i);
        return 0;
    }
    if (r->survey->expects_data && o->join == NULL)
        return why_set(why, ERR_INVALID,
                       "the data directory is incomplete: restore a backup to %s, or empty --data-dir", o->datadir);
    if (i->is_old_copy)
        return replace_old_copy(r, why);
    /* A join that was interrupted goes on with the id that the cluster may know already. */
    return initialise_member(r, is_blank(r) && plan.action != START_BOOTSTRAP ? i->id : 0, why);
}

static const char *client_bind_of(const struct options *o)
{
    return o->client_bind != NULL ? o->client_bind : o->listen;
}

static void log_administrator(void *inactive_count, const struct user_info *facts)
{
    char name[AUTH_NAME_MAX + 1];

    *(unsigned *)inactive_count += facts->is_inactive;
    if (facts->source != USER_OF_STORE || !auth_names_have(facts->roles, view_of_text(AUTH_ROOT)))
        return;
    CHECK(text_copy(name, sizeof name, facts->name) == 0);
    log_info("administrator in the store: name=%s password=%s tokens=%u active=%s", certificate_format_name(name).text,
             facts->has_password ? "yes" : "no", facts->token_count, facts->is_inactive ? "no" : "yes");
}

/* Once, when the member has applied the log that it had at its start. */
static void report_administrators(struct run *r)
{
    struct service_status status;
    unsigned inactive_count = 0;

    if (r->has_reported_administrators || !service_auth_is_known(r->node))
        return;
    service_status(r->node, &status);
    if (r->log_last_at_start == 0)
        r->log_last_at_start = status.log_last;
    if (status.applied < MIN(r->log_last_at_start, status.log_last))
        return;
    r->has_reported_administrators = true;
    users_visit(r->files.users, log_administrator, &inactive_count);
    if (inactive_count > 0 && users_auth_enabled(r->files.users))
        log_warn("users from an etcd with authentication disabled cannot log in: count=%u to-do=\"remove those that "
                 "are not needed, then run raftctl auth enable\"",
                 inactive_count);
}

/* At the start, and whenever the authentication setting has changed. */
static void report_admission(struct run *r)
{
    const struct options *o = r->options;
    const bool has_users = users_auth_enabled(r->files.users);

    if (r->has_reported_admission && r->had_users == has_users)
        return;
    if (!users_need_credentials(r->files.users) && !service_auth_is_known(r->node))
        return;
    r->has_reported_admission = true;
    r->had_users = has_users;
    start_check_admission(r->files.users, o);
    if (has_users && o->tls_cert == NULL && !address_is_loopback(client_bind_of(o)))
        log_warn(
            advice("tokens cross the network unencrypted: to-do=\"set -tls-cert, or put a proxy with TLS in front\""));
}

/* The mode of a restored backup applies until the operator drops it, or the store enables
 * authentication for all members. An unknown mode is a warning while every client is admitted. */
static void follow_backup_auth(struct run *r)
{
    const char *message = advice(
        "restored from a backup that does not record whether authentication was required, and every client may do "
        "everything; enable authentication (see raftd-security(7)), or start this member once with "
        "-ignore-backup-auth");
    const enum auth_mode mode = datadir_identity(r->datadir)->backup_auth;
    struct why why = {""};

    if (mode == AUTH_MODE_NONE)
        return;
    const bool is_dropped = r->options->ignore_backup_auth || service_auth_status(r->node).is_on;
    if (is_dropped && node_set_backup_auth(r->node, AUTH_MODE_NONE, &why) != 0)
        log_limited(LOG_LEVEL_WARN, "failed writes of the identity", "the identity cannot be saved: error=\"%s\"",
                    why.text);
    if (is_dropped || auth_mode_of_options(r->options) != AUTH_MODE_NONE)
        message = "";
    if (node_set_condition(r->node, CONDITION_RESTORED_WITHOUT_AUTH, message))
        log_warn("%s", message);
}

static void report_old_data(struct run *r)
{
    if (r->options->etcd_dir == NULL || clock_now_ms() < r->old_data_due_ms)
        return;
    r->old_data_due_ms = clock_now_ms() + ETCD_OLD_DATA_POLL_MS;
    const struct why message = member_dir_describe_old(r->options->etcd_dir);
    if (node_set_condition(r->node, CONDITION_DATA_SET_ASIDE, message.text))
        log_warn("%s", message.text);
}

static void report_force_flag(struct run *r)
{
    const char *message = "--force-new-cluster is still set, and is ignored; remove it, because etcd would split the "
                          "cluster at the next restart; after another loss of quorum, stop this member and run "
                          "raftd recover -force-new-cluster on its --data-dir";
    struct service_cluster cluster;

    if (!r->options->has_force_flag)
        return;
    service_cluster(r->node, &cluster);
    if (node_set_condition(r->node, CONDITION_FORCE_FLAG_IGNORED, cluster.count > 1 ? message : ""))
        log_warn("%s", message);
}

static void save_peer(struct run *r, const char *recorded)
{
    struct why why = {""};

    if (strcmp(recorded, r->saved_peer) == 0)
        return;
    if (peer_file_save(r->options->datadir, r->options, recorded, &why) == 0)
        snprintf(r->saved_peer, sizeof r->saved_peer, "%s", recorded);
    else
        log_limited(LOG_LEVEL_WARN, "failed writes of the peer address",
                    "the peer address cannot be saved: error=\"%s\"", why.text);
}

static void follow_peer_url(struct run *r)
{
    const struct options *o = r->options;
    char recorded[ADDRESS_MAX];
    struct why message = {""};

    if (o->etcd_dir == NULL)
        return;
    if (!r->survey->expects_data && r->saved_peer[0] == '\0') /* it may be updated as it joins */
        save_peer(r, o->peer);
    if (!node_get_recorded_peer(r->node, recorded))
        return;
    save_peer(r, recorded);
    if (strcasecmp(recorded, o->flag_peer) != 0)
        why_set(&message, 0,
                "the cluster knows this member at %s, but its flags advertise %s; restart it with the cluster's URL in "
                "--listen-peer-urls and --initial-advertise-peer-urls, or run etcdctl member update",
                recorded, o->flag_peer);
    else if (o->has_unused_peer_urls)
        why_set(&message, 0,
                "members connect only to %s, and do not fail over to the other peer URLs; remove those from "
                "--initial-advertise-peer-urls, or advertise one host name that has all the addresses",
                recorded);
    if (node_set_condition(r->node, CONDITION_PEER_URL_UNUSED, message.text))
        log_warn("%s", message.text);
}

/* The members that are restarted after a takeover learn its result from this vote. */
static void report_takeover(struct run *r)
{
    struct takeover_fence fence;
    struct why why = {""};

    if (r->options->etcd_dir == NULL)
        return;
    if (takeover_fence_load(r->options->etcd_dir, &fence, &why) == 0)
        takeover_report_publish(r->node, &(struct takeover_report){.vote = fence.vote});
    else
        log_warn("etcd's remaining members cannot join through this member: error=\"%s\"", why.text);
}

static bool is_local_only(const struct options *o)
{
    if (o->endpoint_count > 0)
        return address_is_loopback(o->client_bind);
    return o->bind == NULL && o->client_bind == NULL && address_is_loopback(o->host);
}

static const char *peer_url_of(struct run *r)
{
    if (r->options->peer_url != NULL || r->options->peer_tls.cert == NULL)
        return r->options->peer_url;
    snprintf(r->peer_url, sizeof r->peer_url, "https://%s", r->options->peer);
    return r->peer_url;
}

static int listen_for_old_cluster(struct node *node)
{
    return node_listen_for_old_cluster(node, run_is_stop_requested);
}

static int serve_clients(struct run *r, struct why *why)
{
    const struct options *o = r->options;
    struct apis_options apis = {
        .bind = client_bind_of(o),
        .port = (uint16_t)o->port,
        .endpoints = o->endpoints,
        .endpoint_count = o->endpoint_count,
        .profile = o->profile,
        .admin_bind = o->listen,
        .admin_port = (uint16_t)o->admin_port,
        .metrics = o->metrics_address,
        .workers = (unsigned)o->threads,
        .limits = http_limits_default,
        .tls = r->files.tls,
        .users = r->files.users,
        .api.max_value_size = o->max_value_size,
        .api.max_txn_ops = (unsigned)o->max_txn_ops,
        .api.local_only = is_local_only(o),
        .api.cors = o->cors,
        .api.etcd = o->etcd,
        .api.peer_url = peer_url_of(r),
        .api.progress_notify_ms = (unsigned)o->progress_notify_ms,
        .api.watch_progress_ms = API_WATCH_PROGRESS_MS,
        .api.audit_reads = o->audit_reads,
        .api.slow_request_ms = o->slow_request_ms,
        .before_serving = listen_for_old_cluster,
    };

    r->files.tls = NULL;
    apis.limits.memory_bytes = o->max_request_memory;
    if (o->idle_timeout_ms != 0)
        apis.limits.keep_alive_ms = (unsigned)o->idle_timeout_ms;
    log_info("Initializing HTTP server");
    return apis_start(&apis, r->node, &r->apis, why);
}

static int open_datadir(struct run *r, struct why *why)
{
    const struct options *o = r->options;
    int err = security_files_load(&r->files, why);

    if (err == 0)
        err = datadir_open(o->datadir, o->client, &r->datadir, why);
    if (err == 0 && o->etcd_dir != NULL)
        datadir_require_marker(r->datadir, member_dir_required_marker(o->etcd_dir, o->datadir).text);
    r->join.secret = r->files.secret;
    return err;
}

static int open_member(struct run *r, enum start_action action, struct why *why)
{
    const struct options *o = r->options;
    struct node_setup setup = {.secret = r->files.secret, .is_imported = r->survey->is_imported};
    struct service_status status;

    memcpy(setup.users_hash, r->files.users_hash, sizeof setup.users_hash);
    r->join.id = datadir_identity(r->datadir)->id;
    r->join.name = datadir_identity(r->datadir)->name;
    logger_configure(o->log_level, o->log_format, r->join.name);
    log_info("%s: %s", action == START_RESUME ? "Recovered from log" : "Initializing Raft Server", o->datadir);
    mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES); /* the member may have been open before */
    int err = action == START_BOOTSTRAP ? bootstrap(r, why) : 0;

    if (err == 0)
        err = node_open(o, r->datadir, &setup, &r->node, why);
    if (err != 0)
        return err;
    r->join.node = r->node;
    mallopt(M_MMAP_THRESHOLD, MMAP_OPEN_BYTES);
    mallopt(M_TRIM_THRESHOLD, HEAP_KEPT_FREE_BYTES);
    if (action == START_RESUME && o->profile == PROFILE_RAFTEXAMPLE) { /* its lines for a log */
        service_status(r->node, &status);
        log_info("replaying WAL of member %" PRIu64, o->id);
        log_info("loading WAL at term %" PRIu64 " and index %" PRIu64, status.term, status.log_last);
    }
    security_files_report(&r->files, r->node);
    report_takeover(r);
    /* A client may write as soon as the port is open. */
    node_await_own_leadership(r->node, START_LEAD_MS);
    follow_backup_auth(r);
    r->old_data_due_ms = 0;
    report_old_data(r);
    report_force_flag(r);
    follow_peer_url(r);
    err = serve_clients(r, why);
    if (err != 0)
        return err;
    report_admission(r);
    node_begin_seeking(r->node);
    r->new_cluster = false;
    log_info("Listening at: http%s://%s", options_advertise_https(o) ? "s" : "", o->client);
    sd_notify_send("READY=1\nSTATUS=listening at http%s://%s", options_advertise_https(o) ? "s" : "", o->client);
    return 0;
}

/* Reports the member's role to the service manager, if it has changed. */
static void report_state(struct run *r)
{
    struct service_status status;
    char state[sizeof r->state];

    if (!sd_notify_wanted())
        return;
    service_status(r->node, &status);
    snprintf(state, sizeof state, "%s in term %llu%s", status.role, (unsigned long long)status.term,
             status.leader == 0 ? ", without a leader" : "");
    if (strcmp(state, r->state) == 0)
        return;
    memcpy(r->state, state, sizeof state);
    sd_notify_send("STATUS=%s", state);
}

/* Scripts that start etcd wait for this line. */
static void report_ready(struct run *r)
{
    struct why reason;

    if (!r->options->etcd.logs_for_scripts || r->has_reported_ready)
        return;
    r->has_reported_ready = service_ready(r->node, &reason);
    if (r->has_reported_ready)
        log_info("ready to serve client requests");
}

/* Bitnami's entry point starts a member on trial, and takes this line to mean that it still belongs
 * to its cluster. Only a leader sends messages to a removed member, to deliver the removal; so a
 * member that has a leader must first catch up with it. */
static void report_contact(struct run *r)
{
    struct service_status status;

    if (!r->options->etcd.logs_for_scripts || r->has_reported_contact)
        return;
    service_status(r->node, &status);
    if (status.counters.messages_received == 0 || (status.leader != 0 && !r->has_reported_ready))
        return;
    r->has_reported_contact = true;
    log_info("established TCP streaming connection with remote peer");
}

static void report_log_file(struct run *r)
{
    const struct why error = logger_file_error();
    struct why message = {""};

    if (error.text[0] != '\0')
        why_set(&message, 0, "a file in --log-outputs cannot be written: %.320s", error.text);
    if (node_set_condition(r->node, CONDITION_LOG_FILE_UNWRITABLE, message.text))
        log_warn("log file not writable: error=\"%s\"", error.text);
}

static void report_memory(struct run *r)
{
    const char *message = advice("large requests are repeatedly rejected for lack of memory; send fewer at a time, or "
                                 "raise -max-request-memory");

    if (!memory_refusals_persist(&r->apis->http->memory, clock_now_ms()))
        message = "";
    if (node_set_condition(r->node, CONDITION_REQUEST_MEMORY_EXHAUSTED, message))
        log_warn(advice("large requests are refused for lack of memory: to-do=\"raise -max-request-memory\""));
}

static void follow_peer_names(struct run *r)
{
    if (clock_now_ms() < r->peer_names_due_ms)
        return;
    r->peer_names_due_ms = clock_now_ms() + PEER_NAMES_POLL_MS;
    peer_names_refresh(r->node);
}

/* Waits for news of the node. NODE_NOTHING: a signal stops the member. */
static enum node_news wait_for_end(struct run *r, struct why *why)
{
    enum node_news news = NODE_NOTHING;
    sigset_t signals;

    pthread_sigmask(SIG_BLOCK, NULL, &signals); /* main has blocked them for this thread to take */
    while (news == NODE_NOTHING) {
        int signal = sigtimedwait(&signals, NULL, &(struct timespec){.tv_nsec = FILES_POLL_MS * 1000000L});

        report_state(r);
        report_ready(r);
        report_contact(r);
        report_admission(r);
        follow_backup_auth(r);
        report_administrators(r);
        node_set_condition(r->node, CONDITION_USERS_INACTIVE, users_lockout(r->files.users).text);
        report_memory(r);
        audit_conditions_report(r->node, r->options->audit_log);
        report_log_file(r);
        report_old_data(r);
        report_force_flag(r);
        follow_peer_url(r);
        follow_peer_names(r);
        log_limits_report(clock_now_ms());
        if (signal == SIGTERM || signal == SIGINT)
            break;
        if (signal == SIGHUP && r->options->log_outputs != NULL) /* the line retries the files */
            log_info("reloading files: signal=SIGHUP");
        if (signal == SIGHUP)
            security_files_reload(&r->files, r->node, r->apis->http);
        security_files_poll(&r->files, r->node, r->apis->http);
        news = node_news(r->node, why, &r->invitation);
    }
    return news;
}

/* Hands leadership over before an orderly stop, so that clients see no interruption. A leader that
 * has done so, or a member that was removed, goes on for a moment to send its clients elsewhere. */
static void retire(struct run *r, enum node_news ending)
{
    bool handed_over;

    if (ending != NODE_NOTHING && ending != NODE_REMOVED)
        return;
    handed_over = node_transfer_leadership(r->node, STOP_TRANSFER_MS);
    if (handed_over || ending == NODE_REMOVED)
        http_retire(r->apis->http, STOP_QUIET_MS, STOP_RETIRE_MS);
}

static void close_member(struct run *r, uint64_t until)
{
    const uint64_t now = clock_now_ms();
    struct stop_guard guard;

    stop_guard_begin(&guard);
    if (r->node != NULL)
        node_drain(r->node, until > now ? (unsigned)(until - now) : 0);
    if (r->apis != NULL)
        http_drain(r->apis->http, STOP_LAST_RESPONSES_MS);
    apis_stop(r->apis);
    node_close(r->node);
    stop_guard_end(&guard);
    log_limits_report(UINT64_MAX);
    r->apis = NULL;
    r->node = NULL;
    r->join.node = NULL;
}

/* The closed HTTP server has taken its TLS context with it. */
static int reopen_member(struct run *r, enum start_action action, struct why *why)
{
    const int err = security_files_load(&r->files, why);

    return err == 0 ? open_member(r, action, why) : err;
}

/* A node cannot change its id or its quota, so it is reopened. Its log is still empty. One write
 * saves the whole identity, so that after a crash the join is either complete or is repeated. */
static int adopt_identity(struct run *r, const struct identity *joined, struct why *why)
{
    close_member(r, clock_now_ms() + STOP_DRAIN_MS);
    const int err = datadir_record_join(r->datadir, joined, why);
    return err == 0 ? reopen_member(r, START_RESUME, why) : err;
}

static int join_cluster(struct run *r, struct why *why)
{
    struct identity joined = {.cluster = 0};
    int err = join_run(&r->join, &joined, why);

    if (err == 0 && !r->options->ignore_backup_auth)
        err = node_set_backup_auth(r->node, joined.backup_auth, why);
    if (err != 0)
        return err;
    if (joined.id == r->join.id && !joined.has_etcd_data)
        err = node_joined(r->node, joined.cluster, joined.joined, why);
    else
        err = adopt_identity(r, &joined, why);
    if (err == 0)
        log_info("joined: cluster=%llu index=%llu", (unsigned long long)joined.cluster,
                 (unsigned long long)joined.joined);
    return err;
}

/* Waits for the other members of -cluster, and leaves the member open. If none of them has a
 * cluster, the first of the list bootstraps it. Servers wait with open ports, so that /livez is
 * answered, except for the first of raftexample's; its others simply try to join. */
static int form_cluster(struct run *r, struct why *why)
{
    const bool is_raftexample = r->options->profile == PROFILE_RAFTEXAMPLE;
    bool taken = is_raftexample && r->options->id != 1;
    int err = is_raftexample ? 0 : open_member(r, START_FORM, why);

    if (err == 0 && !taken) {
        sd_notify_send(advice("%sSTATUS=waiting for the other members of -cluster"), is_raftexample ? "READY=1\n" : "");
        err = join_poll_others(&r->join, &taken, why);
    }
    if (err == 0 && is_raftexample)
        return open_member(r, taken ? START_FORM : START_BOOTSTRAP, why);
    if (err != 0 || taken)
        return err;
    close_member(r, clock_now_ms() + STOP_DRAIN_MS);
    err = initialise_member(r, 0, why);
    return err == 0 ? reopen_member(r, START_BOOTSTRAP, why) : err;
}

/* Starts the member, and returns why it has to stop. NODE_NOTHING: a signal asks for that. */
static enum node_news serve(struct run *r, struct why *why)
{
    enum start_action action = START_JOIN;
    int err = open_datadir(r, why);

    if (err == 0 && (r->join.mode != JOIN_INVITED || !is_blank(r)))
        err = begin_action(r, &action, why);
    if (err == 0)
        err = action == START_FORM ? form_cluster(r, why) : open_member(r, action, why);
    if (err == 0 && is_blank(r))
        err = join_cluster(r, why);
    if (err == ERR_STOPPED)
        return NODE_NOTHING;
    if (err != 0)
        return NODE_FAILED;
    return wait_for_end(r, why);
}

static void record_removal(struct run *r)
{
    struct why why = {""};

    log_info("I've been removed from the cluster! Shutting down.");
    if (r->options->etcd.logs_for_scripts)
        log_warn(ETCD_REMOVED_TEXT);
    if (datadir_record_removal(r->datadir, &why) != 0)
        log_error("removal not recorded: error=\"%s\"", why.text);
}

/* The next start refuses this DATADIR, or empties it for -rejoin. */
static int record_old_copy(struct run *r, struct why *why)
{
    const struct identity *i = datadir_identity(r->datadir);

    log_error("DATADIR is an older copy, so this member leaves the cluster: name=%s id=%" PRIu64, i->name, i->id);
    return datadir_record_old_copy(r->datadir, why);
}

static enum node_news run_member(struct run *r, struct why *why)
{
    struct why cause = {""};
    enum node_news ending = serve(r, why);
    uint64_t until = 0;

    if (ending == NODE_REMOVED)
        record_removal(r);
    if (ending == NODE_OLD_COPY && record_old_copy(r, why) != 0)
        ending = NODE_FAILED;
    if (ending == NODE_INVITED) {
        r->join.targets = r->invitation.leader;
        r->join.mode = JOIN_INVITED;
        r->join.learner = r->join.learner || r->invitation.learner;
        r->join.replaces = r->invitation.replaces;
        nanosleep(&(struct timespec){.tv_nsec = START_INVITED_MS * 1000000L}, NULL);
    } else if (ending != NODE_OLD_COPY) {
        sd_notify_send("STOPPING=1");
    }
    until = clock_now_ms() + STOP_DRAIN_MS;
    if (r->apis != NULL)
        retire(r, ending);
    close_member(r, until);
    /* If the only member of a new cluster could not even listen, no client has used the cluster. So
     * it is undone, and the next start of this DATADIR may join another one. */
    if (r->new_cluster && initialise_member(r, datadir_identity(r->datadir)->id, &cause) != 0)
        log_error("the new cluster cannot be removed: error=\"%s\"", cause.text);
    if (ending == NODE_INVITED && initialise_member(r, datadir_identity(r->datadir)->id, why) != 0)
        ending = NODE_FAILED;
    datadir_close(r->datadir);
    r->datadir = NULL;
    return ending;
}

bool run_server(struct start_survey *s, const struct options *o, struct why *why)
{
    struct run r = {
        .options = o, .survey = s, .join = {.options = o, .learner = o->learner, .stop = run_is_stop_requested}};
    enum node_news ending = NODE_INVITED;

    /* First, since the error of some file would not tell how many descriptors are needed. */
    if (http_clients_max((unsigned)o->threads, &(unsigned){0}, why) != 0)
        return false;
    if (o->audit_log != NULL && audit_log_start(o->audit_log) != 0) {
        why_set(why, ERR_NO_RESOURCES, "no thread can be started: see ulimit -u");
        return false;
    }
    if (security_files_init(&r.files, o, why) != 0)
        ending = NODE_FAILED;
    while (ending == NODE_INVITED || ending == NODE_OLD_COPY) /* it starts again, to join */
        ending = run_member(&r, why);
    security_files_clear(&r.files);
    audit_log_stop();
    return ending != NODE_FAILED;
}

int run_unjoined(const struct options *given, const char *datadir, run_work *work, void *context, struct why *why)
{
    struct options *o = xmalloc(sizeof *o);
    static struct start_survey survey = {.is_imported = true};
    struct run r = {.options = o, .survey = &survey};
    int err = 0;

    *o = *given;
    o->datadir = datadir;
    o->etcd_dir = NULL;
    o->join = NULL;
    o->initial_peers = NULL;
    o->backup_dir = NULL;
    o->record = NULL;
    err = security_files_init(&r.files, o, why);
    if (err == 0)
        err = http_clients_max((unsigned)o->threads, &(unsigned){0}, why);
    if (err == 0)
        err = open_datadir(&r, why);
    if (err == 0)
        err = initialise_member(&r, 0, why);
    if (err == 0)
        err = open_member(&r, START_TAKE_OVER, why);
    if (err == 0)
        err = work(context, r.node, why);
    close_member(&r, clock_now_ms());
    datadir_close(r.datadir);
    security_files_clear(&r.files);
    free(o);
    return err;
}
