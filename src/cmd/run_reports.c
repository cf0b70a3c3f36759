/* run_reports.c -- the main thread's periodic checks, which end in a log line or a condition. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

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
#include "cmd/as_etcd/member_dir.h"
#include "cmd/as_etcd/peer_file.h"
#include "cmd/limits.h"
#include "cmd/run_private.h"
#include "front/http.h"
#include "net/resolver.h"
#include "server/node.h"
#include "server/service/service.h"
#include "server/service/service_auth.h"
#include "store/datadir.h"
#include "wire/members.h"

static_assert(PEER_NAMES_POLL_MS < RESOLVER_KEEP_MS, "a member's addresses stay in the cache");

/* An empty message clears the condition. */
static void warn_once(struct run *r, enum condition c, const char *message)
{
    if (node_set_condition(r->node, c, message))
        log_warn("%s", message);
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

static void report_tokens(struct run *r)
{
    users_set_time(r->files.users, service_auth_time(r->node));
    if (clock_now_ms() < r->tokens_due_ms)
        return;
    r->tokens_due_ms = clock_now_ms() + TOKENS_POLL_MS;

    const struct expiry_warnings warnings = users_expiry_warnings(r->files.users);
    warn_once(r, CONDITION_ADMINISTRATORS_EXPIRE, warnings.of_administrators.text);
    warn_once(r, CONDITION_TOKEN_EXPIRES, warnings.of_token.text);
}

/* At the start, and whenever the authentication setting has changed. */
void run_report_admission(struct run *r)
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
    if (has_users && o->tls_cert == NULL && !address_is_loopback(options_client_bind(o)))
        log_warn(
            advice("tokens cross the network unencrypted: to-do=\"set -tls-cert, or put a proxy with TLS in front\""));
}

/* Authentication that is enabled in the store needs no option. An unknown mode is a warning while
 * every client is admitted. */
static void follow_required_auth(struct run *r)
{
    const char *message = advice(
        "restored from a backup that does not record whether authentication was required, and every client may do "
        "everything; enable authentication (see raftd-security(7)), or start this member once with "
        "-ignore-backup-auth");
    const enum auth_mode recorded = datadir_identity(r->datadir)->required_auth;
    const enum auth_mode mode =
        service_auth_status(r->node).is_on ? AUTH_MODE_NONE : auth_mode_to_record(recorded, r->options);
    struct why why = {};

    if (node_set_required_auth(r->node, mode, &why) != 0)
        log_limited(LOG_LEVEL_WARN, "failed writes of the identity", "the identity cannot be saved: error=\"%s\"",
                    why.text);
    if (mode != AUTH_MODE_UNKNOWN || auth_mode_of_options(r->options) != AUTH_MODE_NONE)
        message = "";
    warn_once(r, CONDITION_RESTORED_WITHOUT_AUTH, message);
}

/* The files are the way back at least until this member serves. */
static void report_etcd_files(struct run *r)
{
    const char *message =
        "member/snap/db is not updated after the import, so a job that copies it or member backs up no "
        "current data; change such jobs, and archive etcd's files; see raftd-migration(7), After the takeover";

    if (!r->survey->dir.facts.has_etcd_database)
        return;
    if (!r->has_reported_ready)
        return;
    if (!dir_contains(r->options->etcd_dir, "/member/snap/db"))
        message = "";
    warn_once(r, CONDITION_ETCD_FILES_REMAIN, message);
}

static void report_missing_data(struct run *r)
{
    struct why message = {};

    if (dir_contains(r->options->datadir, MEMBER_DIR_RESET))
        why_printf(
            &message,
            "raftd-data was missing at a start, so this member was reset to %s; to undo that and all later "
            "writes, stop it and replace raftd-data by the previous one or a restored backup; to accept it, check "
            "the authentication and delete raftd-data" MEMBER_DIR_RESET "; " MARKER_MANUAL,
            start_survey_describe_substitute(r->survey));
    warn_once(r, CONDITION_DATA_WAS_MISSING, message.text);
}

static void report_resets(struct run *r)
{
    if (r->options->etcd_dir == NULL)
        return;
    if (clock_now_ms() < r->resets_due_ms)
        return;
    r->resets_due_ms = clock_now_ms() + ETCD_OLD_DATA_POLL_MS;
    warn_once(r, CONDITION_DATA_SET_ASIDE, member_dir_describe_old(r->options->etcd_dir).text);
    report_missing_data(r);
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
    warn_once(r, CONDITION_FORCE_FLAG_IGNORED, cluster.count > 1 ? message : "");
}

static void save_peer(struct run *r, const char *recorded)
{
    struct why why = {};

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
    struct why message = {};

    if (o->etcd_dir == NULL)
        return;
    if (!r->survey->expects_data && r->saved_peer[0] == '\0') /* it may be updated as it joins */
        save_peer(r, o->peer);
    if (!node_get_recorded_peer(r->node, recorded))
        return;
    save_peer(r, recorded);
    if (strcasecmp(recorded, o->flag_peer) != 0)
        why_printf(
            &message,
            "the cluster knows this member at %s, but its flags advertise %s; restart it with the cluster's URL in "
            "--listen-peer-urls and --initial-advertise-peer-urls, or run etcdctl member update",
            recorded, o->flag_peer);
    else if (o->has_unused_peer_urls)
        why_printf(&message,
                   "members connect only to %s, and do not fail over to the other peer URLs; remove those from "
                   "--initial-advertise-peer-urls, or advertise one host name that has all the addresses",
                   recorded);
    warn_once(r, CONDITION_PEER_URL_UNUSED, message.text);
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
    r->has_reported_ready = service_allows(r->node, USE_READYZ, &reason);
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
    if (status.counters.messages_received == 0)
        return;
    if (status.leader != 0 && !r->has_reported_ready)
        return;
    r->has_reported_contact = true;
    log_info("established TCP streaming connection with remote peer");
}

static void report_log_file(struct run *r)
{
    const struct why error = logger_file_error();
    struct why message = {};

    if (error.text[0] != '\0')
        why_printf(&message, "a file in --log-outputs cannot be written: %.320s", error.text);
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

static struct why describe_crowding(const struct crowding *c, unsigned limit)
{
    struct why holder = {}, message = {};

    if (c->connections == 0)
        return message;
    if (c->user[0] != '\0')
        why_printf(&holder, "the user %.80s has %u (%u from %s)", users_format_name(c->user).text, c->of_tenant,
                   c->of_ip, c->ip);
    else
        why_printf(&holder, "the address %s has %u", c->ip, c->of_tenant);
    why_printf(&message,
               "%u of %u connections are in use, and %.180s, with %u waiting requests, which are ended at the limit; "
               "look for a leak in that client, or raise ulimit -n",
               c->connections, limit, holder.text, c->waiting);
    return message;
}

static void report_connections(struct run *r)
{
    struct http *h = r->apis->http;
    const struct crowding crowding = http_crowding(h);

    warn_once(r, CONDITION_MANY_CONNECTIONS, describe_crowding(&crowding, h->clients_max).text);
}

static void report_audit_log(struct run *r)
{
    const char *remedy = "repair it before the queue in memory is full and lines are lost";
    const char *path = r->options->audit_log;
    struct why failure = {}, gap = {};

    if (!audit_log_is_enabled())
        return;
    const struct audit_status status = audit_log_status();

    if (status.hangs)
        why_printf(&failure, "a write to the audit log %.100s hangs; %s", path, remedy);
    else if (status.error != 0)
        why_printf(&failure, "the audit log %.100s cannot be written: %s; %s", path, strerror(status.error), remedy);
    if (status.dropped > 0 && clock_now_ms() < status.dropped_ms + AUDIT_GAP_SHOWN_MS)
        why_printf(&gap,
                   "the audit log has lost %" PRIu64 " lines since this member started; find the event \"gap\" in the "
                   "file, and take the missing changes from another member's audit log",
                   status.dropped);
    warn_once(r, CONDITION_AUDIT_LOG_FAILS, failure.text);
    warn_once(r, CONDITION_AUDIT_LOG_GAP, gap.text);
}

/* Of several names that fail, one without an address is reported. */
static void describe_dns_failure(const char *host, struct why *why)
{
    const struct resolver_status status = resolver_status(host);

    if (status.unresolved_ms < PEER_NAMES_OVERDUE_MS)
        return;
    if (why->text[0] != '\0' && status.has_addresses)
        return;
    why_printf(why, "the host name %.200s cannot be resolved (%s), so this member %s; check DNS", host,
               status.error != NULL ? status.error : "no response yet",
               status.has_addresses ? "uses its last known address" : "cannot connect to that peer");
}

/* Followers rarely connect to each other, but need each other's addresses when the leader fails. */
static void follow_peer_names(struct run *r)
{
    if (clock_now_ms() < r->peer_names_due_ms)
        return;
    r->peer_names_due_ms = clock_now_ms() + PEER_NAMES_POLL_MS;
    struct service_cluster *c = xmalloc(sizeof *c);
    struct service_stamp self;
    struct why failure = {};

    service_stamp(r->node, &self);
    service_cluster(r->node, c);
    for (const struct service_member *m = c->members; m < c->members + c->count; m++) {
        struct address peer;

        if (m->id == self.id || address_parse(m->peer, &peer) != 0)
            continue;
        resolver_keep(peer.host);
        describe_dns_failure(peer.host, &failure);
    }
    free(c);
    warn_once(r, CONDITION_DNS_FAILS, failure.text);
}

void run_report_opening(struct run *r)
{
    security_files_report(&r->files, r->node);
    follow_required_auth(r);
    r->resets_due_ms = 0;
    report_resets(r);
    report_force_flag(r);
    follow_peer_url(r);
}

void run_report_changes(struct run *r)
{
    report_state(r);
    report_ready(r);
    report_contact(r);
    run_report_admission(r);
    follow_required_auth(r);
    report_administrators(r);
    node_set_condition(r->node, CONDITION_USERS_INACTIVE, users_lockout(r->files.users).text);
    report_tokens(r);
    report_memory(r);
    report_connections(r);
    report_audit_log(r);
    report_log_file(r);
    report_resets(r);
    report_force_flag(r);
    follow_peer_url(r);
    follow_peer_names(r);
    log_limits_report(clock_now_ms());
    report_etcd_files(r);
}
