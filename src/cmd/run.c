#include "cmd/run.h"

#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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
#include "cmd/as_etcd/member_dir.h"
#include "cmd/as_etcd/takeover_vote.h"
#include "cmd/limits.h"
#include "cmd/run_private.h"
#include "cmd/stop_guard.h"
#include "front/http.h"
#include "net/tls.h"
#include "server/join/join.h"
#include "server/node.h"
#include "server/service/service.h"
#include "server/service/service_auth.h"
#include "store/datadir.h"
#include "wire/members.h"

/* Empties DATADIR. Id 0: the member gets a new random one. A member that was alone in its own
 * cluster and is invited keeps its id, which no other cluster has seen. */
static enum err initialise_member(struct run *r, raft_id id, struct why *why)
{
    const struct identity *old = datadir_identity(r->datadir);
    const bool was_in_cluster = old->is_fenced || old->removed;
    struct identity identity = {.id = id != 0 ? id : clock_random_id(),
                                .has_seen_cluster = old->has_seen_cluster || was_in_cluster};
    const char *name = r->options->name != NULL ? r->options->name : old->name;

    snprintf(identity.name, sizeof identity.name, "%s", name);
    if (name[0] == '\0')
        member_name_generate(clock_random(), identity.name);
    r->join.id = identity.id;
    return datadir_wipe(r->datadir, &identity, why);
}

/* The other members may have been lost since the leader refused this one. Then an old copy is all
 * that is left of the keys. */
static enum err replace_old_copy(struct run *r, struct why *why)
{
    const struct identity *identity = datadir_identity(r->datadir);
    enum err err = 0;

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

static bool is_blank(const struct run *r)
{
    return identity_state(datadir_identity(r->datadir)) == IDENTITY_BLANK;
}

static enum err bootstrap(struct run *r, struct why *why)
{
    const struct identity *i = datadir_identity(r->datadir);
    const enum err err =
        node_bootstrap(r->options, options_list_peer_ports(r->options) ? r->poll.absent : "", r->datadir, why);

    r->new_cluster = err == 0;
    if (err != 0)
        return err;
    log_info("Initializing new cluster: id=%" PRIu64 " member=%" PRIu64, i->cluster, i->id);
    if (r->options->learner)
        log_warn("-learner ignored, the member that creates a cluster is a voter: to-do=\"raftctl members demote %s\"",
                 i->name);
    return 0;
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

static enum join_mode join_mode_for(enum start_action action, const struct options *o)
{
    if (action == START_CLAIM || action == START_JOIN_TAKEOVER)
        return JOIN_CLAIM;
    if (o->etcd_dir != NULL && !o->rejoin)
        return JOIN_CLAIM_OR_ADD;
    return JOIN_ADD;
}

/* Begins step 3 of the plan: refuses, or erases what the action replaces. */
static enum err begin_action(struct run *r, enum start_action *action, struct why *why)
{
    const struct options *o = r->options;
    const struct identity *i = datadir_identity(r->datadir);
    const struct start_plan plan = start_survey_replan(r->survey, r->datadir, o);
    struct why text;

    if (start_survey_explain(r->survey, o, plan, &text) != 0)
        return why_set(why, ERR_INVALID, "%s", text.text);
    *action = plan.action;
    r->join.targets = o->join;
    r->join.mode = join_mode_for(plan.action, o);
    if (!start_erases(plan.action)) {
        log_ignored_options(o, i);
        return 0;
    }
    if (r->survey->expects_data && o->join == NULL)
        return why_set(why, ERR_INVALID,
                       "the data directory is incomplete: restore a backup to %s, or move --data-dir away", o->datadir);
    if (i->is_fenced)
        log_info("the fenced cluster has no data, so this server starts afresh: cluster=%" PRIu64, i->cluster);
    if (i->is_old_copy)
        return replace_old_copy(r, why);
    /* A join that was interrupted goes on with the id that the cluster may know already. */
    if (is_blank(r) && plan.action != START_BOOTSTRAP)
        return initialise_member(r, i->id, why);
    return initialise_member(r, 0, why);
}

/* The members that are restarted after a takeover learn its result from this vote. */
static void report_takeover(struct run *r)
{
    struct takeover_vote vote;
    struct why why = {};

    if (r->options->etcd_dir == NULL)
        return;
    if (takeover_vote_load(r->options->etcd_dir, &vote, &why) == 0)
        takeover_report_publish(r->node, &(struct takeover_report){.vote = vote.log});
    else
        log_warn("etcd's remaining members cannot join through this member: error=\"%s\"", why.text);
}

static const char *peer_url_of(struct run *r)
{
    if (r->options->peer_url != NULL || r->options->peer_tls.cert == NULL)
        return r->options->peer_url;
    snprintf(r->peer_url, sizeof r->peer_url, "https://%s", r->options->peer);
    return r->peer_url;
}

static enum err serve_clients(struct run *r, struct why *why)
{
    const struct options *o = r->options;
    struct apis_options apis = {
        .server = o,
        .workers = (unsigned)o->threads,
        .limits = http_limits_default,
        .tls = r->files.tls,
        .users = r->files.users,
        .api.max_value_size = o->max_value_size,
        .api.max_txn_ops = (unsigned)o->max_txn_ops,
        .api.trusts_network = o->trusts_network,
        .api.refuses_other_machines = options_refuse_other_machines(o),
        .api.names = {.host = o->host, .bind = options_client_bind(o), .listed = o->allowed_hosts},
        .api.local_only = address_is_loopback(options_client_bind(o)),
        .api.forwards = o->forward,
        .api.cors = o->cors,
        .api.etcd = o->etcd,
        .api.peer_url = peer_url_of(r),
        .api.progress_notify_ms = (unsigned)o->progress_notify_ms,
        .api.watch_progress_ms = API_WATCH_PROGRESS_MS,
        .api.audit_reads = o->audit_reads,
        .api.slow_request_ms = o->slow_request_ms,
        .before_serving = node_listen_for_old_cluster,
    };

    r->files.tls = NULL;
    apis.limits.memory_bytes = o->max_request_memory;
    if (o->idle_timeout_ms != 0)
        apis.limits.keep_alive_ms = (unsigned)o->idle_timeout_ms;
    log_info("Initializing HTTP server");
    return apis_start(&apis, r->node, &r->apis, why);
}

static enum err open_datadir(struct run *r, struct why *why)
{
    const struct options *o = r->options;
    enum err err = security_files_load(&r->files, why); /* each HTTP server takes a TLS context */

    datadir_close(r->datadir);
    r->datadir = NULL;
    if (err == 0)
        err = datadir_open(o->datadir, o->client, &r->datadir, why);
    if (err == 0 && o->etcd_dir != NULL)
        datadir_require_marker(r->datadir, member_dir_required_marker(o->etcd_dir, o->datadir).text);
    r->join.secret = r->files.secret;
    return err;
}

enum opening {
    OPEN_BLANK,       /* a server that belongs to no cluster yet */
    OPEN_NEW_CLUSTER, /* it bootstraps a cluster first */
    OPEN_MEMBER       /* a member that has a log */
};

static enum opening opening_for(enum start_action action)
{
    if (action == START_RESUME)
        return OPEN_MEMBER;
    if (action == START_BOOTSTRAP)
        return OPEN_NEW_CLUSTER;
    return OPEN_BLANK;
}

static enum err open_member(struct run *r, enum opening opening, struct why *why)
{
    const struct options *o = r->options;
    struct node_setup setup = {
        .secret = r->files.secret, .is_imported = r->survey->is_imported, .founders = r->poll.present};
    struct service_status status;
    enum err err = 0;

    memcpy(setup.users_hash, r->files.users_hash, sizeof setup.users_hash);
    r->join.id = datadir_identity(r->datadir)->id;
    r->join.name = datadir_identity(r->datadir)->name;
    logger_configure(o->log_level, o->log_format, r->join.name);
    log_info("%s: %s", opening == OPEN_MEMBER ? "Recovered from log" : "Initializing Raft Server", o->datadir);
    mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES); /* the member may have been open before */
    if (opening == OPEN_NEW_CLUSTER)
        err = bootstrap(r, why);
    if (err == 0)
        err = node_open(o, r->datadir, &setup, &r->node, why);
    if (err != 0)
        return err;
    r->join.node = r->node;
    if (opening == OPEN_MEMBER && o->profile == PROFILE_RAFTEXAMPLE) { /* its lines for a log */
        service_status(r->node, &status);
        log_info("replaying WAL of member %" PRIu64, o->id);
        log_info("loading WAL at term %" PRIu64 " and index %" PRIu64, status.term, status.log_last);
    }
    report_takeover(r);
    /* A client may write as soon as the port is open. */
    node_await_own_leadership(r->node, START_LEAD_MS);
    run_report_opening(r);
    err = serve_clients(r, why);
    if (err != 0)
        return err;
    mallopt(M_MMAP_THRESHOLD, MMAP_OPEN_BYTES);
    mallopt(M_TRIM_THRESHOLD, HEAP_KEPT_FREE_BYTES);
    run_report_admission(r);
    node_begin_seeking(r->node);
    r->new_cluster = false;
    log_info("Listening at: http%s://%s", options_advertise_https(o) ? "s" : "", o->client);
    sd_notify_send("READY=1\nSTATUS=listening at http%s://%s", options_advertise_https(o) ? "s" : "", o->client);
    return 0;
}

/* Waits for news of the node. NODE_NOTHING: a signal stops the member. */
static enum node_news wait_for_end(struct run *r, struct why *why)
{
    enum node_news news = NODE_NOTHING;
    sigset_t signals;

    pthread_sigmask(SIG_BLOCK, NULL, &signals); /* main has blocked them for this thread to take */
    while (news == NODE_NOTHING) {
        int signal = sigtimedwait(&signals, NULL, &(struct timespec){.tv_nsec = FILES_POLL_MS * 1000000L});

        run_report_changes(r);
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
 * has done so, or a member that was removed, goes on for a moment to send its clients elsewhere.
 * The connections end while the member still serves, because etcd's clients repeat no write. */
static void retire(struct run *r, enum node_news ending)
{
    bool handed_over;

    if (ending != NODE_NOTHING && ending != NODE_REMOVED)
        return;
    handed_over = node_transfer_leadership(r->node, STOP_TRANSFER_MS);
    if (handed_over || ending == NODE_REMOVED)
        http_retire(r->apis->http, STOP_QUIET_MS, STOP_RETIRE_MS);
    http_close(r->apis->http, STOP_CLOSE_MS);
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

static enum err join_cluster(struct run *r, struct why *why)
{
    struct identity joined = {};
    enum err err = join_run(&r->join, &joined, why);

    if (err != 0)
        return err;
    /* A node cannot change its id or its quota, so it is reopened. Its log is still empty. */
    if (joined.id != r->join.id || joined.has_etcd_data) {
        close_member(r, clock_now_ms() + STOP_DRAIN_MS);
        err = datadir_record_join(r->datadir, &joined, why);
        if (err == 0)
            err = open_datadir(r, why);
        if (err == 0)
            err = open_member(r, OPEN_MEMBER, why);
    } else {
        err = node_joined(r->node, joined.cluster, joined.joined, why);
    }
    if (err != 0)
        return err;
    log_info("joined: cluster=%" PRIu64 " index=%" PRIu64, joined.cluster, joined.joined);
    return 0;
}

/* Returns once a listed server has a cluster, or this server may bootstrap it. */
static enum err await_founders(struct run *r, struct why *why)
{
    const unsigned listed = (unsigned)r->options->cluster_size;
    const bool is_raftexample = r->options->profile == PROFILE_RAFTEXAMPLE;
    const unsigned needed = node_bootstrap_size(r->options, datadir_identity(r->datadir));

    if (r->options->etcd.forms_with_majority && datadir_identity(r->datadir)->has_seen_cluster)
        log_warn("this server has seen an earlier cluster, so a new one needs all listed members: to-do=\"start them; "
                 "if no data is left, use a new data directory\"");
    sd_notify_send(advice("%sSTATUS=waiting for the other members of -cluster"), is_raftexample ? "READY=1\n" : "");
    const enum err err = join_poll_others(&r->join, needed, &r->poll, why);
    if (err != 0)
        return err;
    if (r->poll.is_taken) {
        const bool could_bootstrap_with_majority = r->options->id == 1 && needed < listed;

        if (could_bootstrap_with_majority)
            return datadir_record_seen_cluster(r->datadir, why);
        return 0;
    }
    if (r->poll.present < listed)
        log_warn("a majority forms the cluster, and the others can join later: absent=%s", r->poll.absent);
    return 0;
}

/* The wait may have been long enough for an operator to mount or restore the directory. */
static enum err bootstrap_after_wait(struct run *r, struct why *why)
{
    enum start_action action = START_BOOTSTRAP;

    close_member(r, clock_now_ms() + STOP_DRAIN_MS);
    enum err err = open_datadir(r, why);

    if (err != 0)
        return err;
    if (is_blank(r))
        err = initialise_member(r, 0, why);
    else
        err = begin_action(r, &action, why);
    if (err != 0)
        return err;
    return open_member(r, opening_for(action), why);
}

/* The first server of raftexample's list waits with closed ports. The others simply try to join. */
static enum err form_raftexample_cluster(struct run *r, struct why *why)
{
    if (r->options->id != 1)
        return open_member(r, OPEN_BLANK, why);
    const enum err err = await_founders(r, why);

    if (err != 0)
        return err;
    if (r->poll.is_taken)
        return open_member(r, OPEN_BLANK, why);
    return bootstrap_after_wait(r, why);
}

/* Waits for the other members of -cluster, and leaves the member open. If none of them has a
 * cluster, the first of the list bootstraps it. Servers wait with open ports, so that /livez is
 * answered. */
static enum err form_cluster(struct run *r, struct why *why)
{
    if (r->options->profile == PROFILE_RAFTEXAMPLE)
        return form_raftexample_cluster(r, why);
    enum err err = open_member(r, OPEN_BLANK, why);

    if (err == 0)
        err = await_founders(r, why);
    if (err != 0)
        return err;
    if (r->poll.is_taken)
        return 0;
    return bootstrap_after_wait(r, why);
}

/* Carries out step 3 of the plan, up to an open member. An invited server has no plan. */
static enum err start_member(struct run *r, struct why *why)
{
    enum start_action action = START_RESUME;

    if (r->join.mode == JOIN_INVITED && is_blank(r))
        return open_member(r, OPEN_BLANK, why);
    const enum err err = begin_action(r, &action, why);

    if (err != 0)
        return err;
    if (action == START_FORM)
        return form_cluster(r, why);
    return open_member(r, opening_for(action), why);
}

/* Starts the member, and returns why it has to stop. NODE_NOTHING: a signal asks for that. */
static enum node_news serve(struct run *r, struct why *why)
{
    enum err err = open_datadir(r, why);

    if (err == 0)
        err = start_member(r, why);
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
    struct why why = {};

    log_info("I've been removed from the cluster! Shutting down.");
    if (r->options->etcd.logs_for_scripts)
        log_warn(ETCD_REMOVED_TEXT);
    if (datadir_record_removal(r->datadir, &why) != 0)
        log_error("removal not recorded: error=\"%s\"", why.text);
}

/* The next start refuses this DATADIR, or empties it for -rejoin. */
static enum err record_old_copy(struct run *r, struct why *why)
{
    const struct identity *i = datadir_identity(r->datadir);

    log_error("DATADIR is an older copy, so this member leaves the cluster: name=%s id=%" PRIu64, i->name, i->id);
    return datadir_record_old_copy(r->datadir, why);
}

static enum node_news run_member(struct run *r, struct why *why)
{
    struct why cause = {};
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
    return ending;
}

bool run_server(struct start_survey *s, const struct options *o, struct why *why)
{
    struct run r = {.options = o, .survey = s, .join = {.options = o, .learner = o->learner}};
    enum node_news ending = NODE_INVITED;

    /* First, since the error of some file would not tell how many descriptors are needed. */
    if (http_clients_max((unsigned)o->threads, &(unsigned){0}, why) != 0)
        return false;
    if (o->audit_log != NULL && audit_log_start(o->audit_log) != 0) {
        why_printf(why, "no thread can be started: see ulimit -u");
        return false;
    }
    if (security_files_init(&r.files, o, why) != 0)
        ending = NODE_FAILED;
    while (ending == NODE_INVITED || ending == NODE_OLD_COPY) /* it starts again, to join */
        ending = run_member(&r, why);
    datadir_close(r.datadir);
    security_files_clear(&r.files);
    audit_log_stop();
    return ending != NODE_FAILED;
}

enum err run_unjoined(const struct options *given, const char *datadir, run_work *work, void *context, struct why *why)
{
    struct options *o = xmalloc(sizeof *o);
    static struct start_survey survey = {.is_imported = true};
    struct run r = {.options = o, .survey = &survey};
    enum err err = 0;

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
        err = open_member(&r, OPEN_BLANK, why);
    if (err == 0)
        err = work(context, r.node, why);
    close_member(&r, clock_now_ms());
    datadir_close(r.datadir);
    security_files_clear(&r.files);
    free(o);
    return err;
}
