/* The routes of raftd's own profile. Unknown paths are 404, "/cluster/" among them. */
#include "api/routes.h"

#include <stdcountof.h>

#include "api/api.h"
#include "api/handlers.h"

#define KEYS        "prefix, after, limit, stale, at, watch, since"
#define WATCH       KEYS ", details"
#define LISTING     KEYS ", folders, contains, preview"
#define SIZES       "prefix, depth, limit, stale"
#define HISTORY     "prefix, revision, since, until, user, kind, before, limit, summary, keys, previous, stale"
#define UNDO        "revision, prefix, all, to, by, seen, include-ttl, skip-ttl, dry-run, diff, limit"
#define RECONFIGURE "dry-run, force"

#define ALLOW_READ "GET, HEAD, OPTIONS"
#define ALLOW_POST "POST, OPTIONS"

/* clang-format off */
static const struct route health_list[] = {
    {"/livez", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_health_checks_live, FOR_ANYBODY, .thread = IN_LOOP, .ignores_unknown = true,
         .applies = health_checks_are_requested},
        {ON_READ, api_info_livez, FOR_ANYBODY, .thread = IN_LOOP, .ignores_unknown = true}}},
    {"/livez/", PATH_AND_REST, ALLOW_READ, .actions = {
        {ON_READ, api_health_checks_live, FOR_ANYBODY, .thread = IN_LOOP, .ignores_unknown = true}}},
    {"/readyz", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_health_checks_ready, FOR_ANYBODY, .thread = IN_LOOP, .ignores_unknown = true,
         .applies = health_checks_are_requested},
        {ON_READ, api_info_readyz, FOR_ANYBODY, .thread = IN_LOOP, .ignores_unknown = true}}},
    {"/readyz/", PATH_AND_REST, ALLOW_READ, .actions = {
        {ON_READ, api_health_checks_ready, FOR_ANYBODY, .thread = IN_LOOP, .ignores_unknown = true}}},
};

static const struct route admin_list[] = {
    {"/cluster", PATH_EXACTLY, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_cluster_get, FOR_USER, .thread = IN_LOOP}}},
    {"/cluster/members", PATH_EXACTLY, "GET, HEAD, POST, OPTIONS", .actions = {
        {ON_READ, api_cluster_get_members, FOR_USER, .thread = IN_LOOP},
        {ON_POST, api_members_add, FOR_ADMIN_OR_SERVER, .thread = IN_WORKER, .type = FAMILY_MEMBERS,
         .parameters = RECONFIGURE}}},
    {"/cluster/members/", PATH_AND_REST, "PUT, DELETE, OPTIONS", .actions = {
        {ON_PUT, api_members_update, FOR_ADMIN_OR_SERVER, .thread = IN_WORKER, .type = FAMILY_MEMBERS,
         .parameters = RECONFIGURE},
        {ON_DELETE, api_members_remove, FOR_ADMIN_OR_SERVER, .thread = IN_WORKER, .type = FAMILY_MEMBERS,
         .parameters = RECONFIGURE}}},
    {"/cluster/leader", PATH_EXACTLY, ALLOW_POST, .actions = {
        {ON_POST, api_cluster_transfer, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_MEMBERS}}},
    {"/backup", PATH_EXACTLY, "GET, HEAD, PUT, OPTIONS", .actions = {
        {ON_READ, api_backup_get, FOR_USER, .thread = IN_WORKER, .type = FAMILY_BACKUP, .parameters = "stale"},
        {ON_PUT, api_backup_put, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_RESTORE,
         .parameters = "ignore-backup-auth, dry-run"}}},
    {"/backups", PATH_EXACTLY, "GET, HEAD, POST, OPTIONS", .page = PAGE_READS, .actions = {
        {ON_READ, api_backup_list, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_BACKUP, .parameters = "before"},
        {ON_POST, api_backup_request, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_BACKUP}}},
    {"/backups/requests/", PATH_AND_REST, ALLOW_READ, .actions = {
        {ON_READ, api_backup_get_request, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_ACTIVITY,
         .is_polled = true}}},
    {"/backups/", PATH_AND_REST, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_backup_get_scheduled, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_BACKUP}}},
    {"/status", PATH_EXACTLY, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_info_status, FOR_USER, .thread = IN_LOOP}}},
    {"/events", PATH_EXACTLY, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_events_get, FOR_USER, .thread = IN_LOOP}}},
    {"/samples", PATH_EXACTLY, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_samples_get, FOR_USER, .thread = IN_LOOP}}},
    {"/activity", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_activity_get, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_ACTIVITY,
         .is_polled = true}}},
    {"/users", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_users_list, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_ACTIVITY, .parameters = "stale",
         .is_polled = true}}},
    {"/users/add", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_users_add, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_USERS, .parameters = "force"}}},
    {"/users/grant", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_users_grant, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_USERS, .parameters = "force"}}},
    {"/users/revoke", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_users_revoke, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_USERS, .parameters = "force"}}},
    {"/users/rotate", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_users_rotate, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_USERS, .parameters = "force"}}},
    {"/users/limit", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_users_limit, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_USERS, .parameters = "force"}}},
    {"/users/remove", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_users_remove, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_USERS, .parameters = "force"}}},
    {"/users/checks", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_users_checks, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_USERS, .parameters = RECONFIGURE}}},
    {"/leader", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_info_leader, FOR_ANYBODY, .thread = IN_LOOP}}},
    {"/metrics", PATH_EXACTLY, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_metrics_get, FOR_ANYBODY, .thread = IN_LOOP, .ignores_unknown = true,
         .applies = metrics_are_public},
        {ON_READ, api_metrics_get, FOR_USER, .thread = IN_LOOP, .ignores_unknown = true}}},
};

static const struct route metrics_list[] = {
    {"/metrics", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_metrics_get, FOR_ANYBODY, .thread = IN_LOOP, .ignores_unknown = true}}},
};

static const struct route raftd_list[] = {
    {"/db/", PATH_AND_REST, "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS", .actions = {
        {ON_READ, api_kv_get, FOR_USER, .thread = IN_LOOP, .type = FAMILY_GET, .parameters = "stale, at, wait"},
        {ON_POST, api_kv_write, FOR_USER, .thread = IN_LOOP, .type = FAMILY_SET, .parameters = "ttl, increment"},
        {ON_PUT, api_kv_write, FOR_USER, .thread = IN_LOOP, .type = FAMILY_SET, .parameters = "ttl"},
        {ON_PATCH, api_kv_write, FOR_USER, .thread = IN_LOOP, .type = FAMILY_RENEW},
        {ON_DELETE, api_kv_write, FOR_USER, .thread = IN_LOOP, .type = FAMILY_DELETE}}},
    /* PUT only gets here to be told that the key is missing. */
    {"/db/", PATH_EXACTLY, "GET, HEAD, POST, DELETE, OPTIONS", .page = PAGE_READS, .actions = {
        {ON_READ, api_watch_get, FOR_USER, .thread = IN_LOOP, .type = FAMILY_WATCH, .parameters = WATCH,
         .applies = watch_is_requested},
        {ON_READ, api_listing_get, FOR_USER, .thread = IN_WORKER, .type = FAMILY_LIST, .parameters = LISTING},
        {ON_POST | ON_PUT, api_bulk_write, FOR_USER, .thread = IN_WORKER, .type = FAMILY_BULK,
         .parameters = "dry-run, growth"},
        {ON_DELETE, api_txn_delete_prefix, FOR_USER, .thread = IN_WORKER, .type = FAMILY_DELETE_PREFIX,
         .parameters = "prefix, all, dry-run"}}},
    {"/db", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_watch_get, FOR_USER, .thread = IN_LOOP, .type = FAMILY_WATCH, .parameters = WATCH,
         .applies = watch_is_requested},
        {ON_READ, api_listing_get, FOR_USER, .thread = IN_WORKER, .type = FAMILY_LIST, .parameters = LISTING}}},
    {"/sizes", PATH_EXACTLY, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_sizes_get, FOR_USER, .thread = IN_WORKER, .type = FAMILY_LIST, .parameters = SIZES}}},
    {"/ttl/", PATH_AND_REST, ALLOW_READ, .actions = {
        {ON_READ, api_ttl_get, FOR_USER, .thread = IN_WORKER, .type = FAMILY_GET}}},
    {"/txn", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_txn_post, FOR_USER, .thread = IN_LOOP, .type = FAMILY_TXN,
         .parameters = "prefix, seen, dry-run, growth"}}},
    {"/syntax", PATH_EXACTLY, ALLOW_POST, .actions = {
        {ON_POST, api_syntax_check, FOR_USER, .thread = IN_WORKER, .parameters = "format"}}},
    {"/syntax/yaml", PATH_EXACTLY, ALLOW_POST, .actions = {
        {ON_POST, api_syntax_check_yaml, FOR_USER, .thread = IN_WORKER}}},
    {"/history/", PATH_AND_REST, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_history_get_key, FOR_USER, .thread = IN_WORKER, .type = FAMILY_HISTORY, .parameters = HISTORY}}},
    {"/history/", PATH_EXACTLY, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_history_get_prefix, FOR_USER, .thread = IN_WORKER, .type = FAMILY_HISTORY, .parameters = HISTORY,
         .repeated = "prefix"}}},
    {"/history", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_history_get_prefix, FOR_USER, .thread = IN_WORKER, .type = FAMILY_HISTORY, .parameters = HISTORY,
         .repeated = "prefix"}}},
    {"/undo", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_undo_post, FOR_USER, .thread = IN_WORKER, .type = FAMILY_UNDO, .parameters = UNDO,
         .repeated = "prefix"}}},
    {"/erase", PATH_EXACTLY, ALLOW_POST, .actions = {
        {ON_POST, api_erase_post, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_UNDO,
         .parameters = "revision, dry-run"}}},
    {"/archive/reports", PATH_EXACTLY, ALLOW_POST, .actions = {
        {ON_POST, api_archive_report, FOR_USER, .thread = IN_LOOP}}},
    {"/cluster/identity", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_members_get_identity, FOR_ANYBODY, .thread = IN_LOOP}}},
    {"/cluster/invitation", PATH_EXACTLY, ALLOW_POST, .actions = {
        {ON_POST, api_members_invite, FOR_ADMIN_OR_SERVER, .thread = IN_WORKER, .type = FAMILY_MEMBERS}}},
    {"/join", PATH_EXACTLY, ALLOW_POST, .actions = {
        {ON_POST, api_members_join, FOR_ADMIN, .thread = IN_WORKER, .type = FAMILY_MEMBERS}}},
    {"/user", PATH_EXACTLY, ALLOW_READ, .page = PAGE_READS, .actions = {
        {ON_READ, api_user_get, FOR_USER, .thread = IN_LOOP}}},
    {"/user/sign-out", PATH_EXACTLY, ALLOW_POST, .page = PAGE_WRITES, .actions = {
        {ON_POST, api_user_sign_out, FOR_USER, .thread = IN_WORKER, .type = FAMILY_USERS,
         .accepts_expired_login = true}}},
    {"/openapi.json", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_page_get_openapi, FOR_ANYBODY, .thread = IN_LOOP}}},
    {"/ui", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_page_get, FOR_ANYBODY, .thread = IN_LOOP}}},
    {"/ui/", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_page_redirect, FOR_ANYBODY, .thread = IN_LOOP}}},
    {"/ui/", PATH_AND_REST, ALLOW_READ, .actions = {
        {ON_READ, api_page_get_file, FOR_ANYBODY, .thread = IN_LOOP}}},
    {"/", PATH_EXACTLY, ALLOW_READ, .actions = {
        {ON_READ, api_info_root, FOR_ANYBODY, .thread = IN_LOOP}}},
};
/* clang-format on */

static const struct route_table health_routes = {health_list, countof(health_list), NULL};
const struct route_table admin_routes = {admin_list, countof(admin_list), &health_routes};
const struct route_table raftd_routes = {raftd_list, countof(raftd_list), &admin_routes};

static struct api_port make_port(struct api_context *api, enum profile profile, const struct route_table *routes)
{
    struct api_port port = {.api = api, .profile = profile, .routes = routes};

    request_families_define(api->counts, port.request_types);
    return port;
}

struct api_port api_client_port(struct api_context *api, enum profile profile)
{
    static const struct route_table *const tables[] = {
        [PROFILE_RAFTD] = &raftd_routes,
        [PROFILE_RAFTEXAMPLE] = &raftexample_routes,
        [PROFILE_SHAJ13] = &shaj13_routes,
        [PROFILE_BALSA] = &balsa_routes,
    };

    return make_port(api, profile, tables[profile]);
}

struct api_port api_admin_port(struct api_context *api)
{
    return make_port(api, PROFILE_RAFTD, &admin_routes);
}

struct api_port api_metrics_port(struct api_context *api)
{
    static const struct route_table routes = {metrics_list, countof(metrics_list), &health_routes};

    return make_port(api, PROFILE_RAFTD, &routes);
}
