/* /, /status, /livez, /readyz and /leader: the state of this server.
 *
 * - GET /status is one JSON object: {"version","name","cluster","id","role","leader" (a name or
 *   null),"leader_id","term","commit","applied","durable", "log_first","log_last","keys",
 *   "store_used","store_file","store_max","log_file"
 *   (bytes),"history" (null, or {"floor","floor_time","bytes"}),
 *   "uptime_ms","requests_waiting","map_hash" (16 hexadecimal digits, because JSON parsers
 *   would round a number),"map_index","map_trusted","backups","archive","progress","network",
 *   "conditions","ready","reason"}; "reason" only if it is not ready. A condition is
 *   {"code","severity","stops_writes","message"}.
 * - /livez is 200 `alive`. /readyz is 200 `ready`, or 503 with the reason. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/admin/archive.h"
#include "api/exchange/access.h"
#include "api/exchange/json_fields.h"
#include "api/handlers.h"
#include "auth/users.h"
#include "base/advice.h"
#include "base/check.h"
#include "base/timestamp.h"
#include "server/service/service_auth.h"

static json_t *history_of(const struct service_status *s)
{
    json_t *history = NULL;

    if (s->compact_revision == 0)
        return json_null();
    history = json_object();
    json_add_number(history, "floor", s->compact_revision);
    json_object_set_new(history, "floor_time",
                        s->compact_time_ms != 0 ? json_string(timestamp_of(s->compact_time_ms).text) : json_null());
    json_add_number(history, "bytes", s->history_bytes);
    return history;
}

static json_t *upload_of(const struct backup_name *newest)
{
    if (newest->serial == 0)
        return json_null();
    return json_pack("{s:s, s:I}", "time", timestamp_of(newest->time_ms).text, "revision",
                     (json_int_t)newest->revision);
}

static json_t *newest_of(const struct service_backups *b)
{
    if (b->count == 0)
        return json_null();
    return json_pack("{s:s, s:I, s:I}", "time", timestamp_of(b->time_ms).text, "revision", (json_int_t)b->revision,
                     "age_ms", (json_int_t)b->age_ms);
}

static json_t *oldest_of(const struct service_backups *b)
{
    if (b->count == 0)
        return json_null();
    return json_pack("{s:s, s:I}", "time", timestamp_of(b->oldest_time_ms).text, "revision",
                     (json_int_t)b->oldest_revision);
}

static json_t *backups_of(const struct service_backups *b)
{
    json_t *backups = NULL;

    if (b->every_ms == 0)
        return json_null();
    backups = json_object();
    json_add_number(backups, "every_ms", b->every_ms);
    json_add_number(backups, "count", b->count);
    json_object_set_new(backups, "newest", newest_of(b));
    json_add_number(backups, "checked_ms", b->checked_ms);
    json_add_number(backups, "failures", b->failures);
    json_add_number(backups, "command_failures", b->command_failures);
    json_object_set_new(backups, "oldest", oldest_of(b));
    if (b->uploads.has_command)
        json_object_set_new(backups, "uploaded", upload_of(&b->uploads.newest));
    return backups;
}

static json_t *conditions_of(struct exchange *x)
{
    const bool is_admin = users_may(x->api->users, &x->user, PERMISSION_ADMIN, NO_KEY);
    struct conditions *all = xmalloc(sizeof *all);
    json_t *list = json_array();

    service_conditions(x->api->node, all);
    for (enum condition c = 0; c < CONDITIONS; c++) {
        const struct condition_kind *kind = &condition_kinds[c];
        const char *message = all->messages[c].text;

        if (!condition_holds(all, c))
            continue;
        if (!is_admin && kind->public_message != NULL)
            message = advice(kind->public_message);
        json_array_append_new(list,
                              json_pack("{s:s, s:s, s:b, s:s}", "code", kind->code, "severity", condition_severity(c),
                                        "stops_writes", kind->stops_writes, "message", message));
    }
    free(all);
    return list;
}

/* How the member treats clients of other machines, unless credentials decide that. */
static json_t *network_of(const struct api_context *api)
{
    if (api->options.trusts_network)
        return json_string("trusted");
    if (api->options.refuses_other_machines && !users_need_credentials(api->users))
        return json_string("refused");
    return json_null();
}

void api_info_status(struct exchange *x)
{
    struct service_status s;
    struct service_stamp stamp;
    struct why why = {};
    char hash[17];
    const bool ready = service_allows(x->api->node, USE_READYZ, &why);
    json_t *object = json_object();

    service_status(x->api->node, &s);
    access_mask_hash(x, &s);
    service_stamp(x->api->node, &stamp);
    json_add_text(object, "version", s.version);
    json_add_text(object, "name", stamp.node);
    json_add_number(object, "cluster", s.cluster);
    json_add_number(object, "id", s.id);
    json_add_text(object, "role", s.role);
    json_object_set_new(object, "leader", stamp.leader[0] != '\0' ? json_string(stamp.leader) : json_null());
    json_object_set_new(object, "leader_id", s.leader != 0 ? json_integer((json_int_t)s.leader) : json_null());
    json_add_number(object, "term", s.term);
    json_add_number(object, "commit", s.commit);
    json_add_number(object, "applied", s.applied);
    json_add_number(object, "durable", s.durable);
    json_add_number(object, "log_first", s.log_first);
    json_add_number(object, "log_last", s.log_last);
    json_add_number(object, "keys", s.keys);
    json_add_text(
        object, "auth",
        auth_mode_name(service_auth_is_known(x->api->node) ? service_auth_mode(x->api->node) : AUTH_MODE_UNKNOWN));
    json_add_number(object, "store_used", s.store_used);
    json_add_number(object, "store_file", s.store_file);
    json_add_number(object, "store_max", s.store_max);
    json_add_number(object, "log_file", s.log_file);
    json_object_set_new(object, "history", history_of(&s));
    json_add_number(object, "uptime_ms", s.uptime_ms);
    json_add_number(object, "requests_waiting", s.requests_waiting);
    snprintf(hash, sizeof hash, "%016" PRIx64, s.store_hash);
    json_object_set_new(object, "map_hash", s.store_hash_index != 0 ? json_string(hash) : json_null());
    json_add_number(object, "map_index", s.store_hash_index);
    json_add_flag(object, "map_trusted", !s.store_quarantined);
    json_object_set_new(object, "backups", backups_of(&s.backups));
    json_object_set_new(object, "archive", archive_status_of(x));
    json_object_set_new(object, "progress",
                        json_pack("{s:I, s:I}", "backup_bytes", (json_int_t)s.backup_bytes, "restore_percent",
                                  (json_int_t)s.restore_percent));
    json_object_set_new(object, "network", network_of(x->api));
    json_object_set_new(object, "conditions", conditions_of(x));
    json_add_flag(object, "ready", ready);
    if (!ready)
        json_add_text(object, "reason", why.text);
    response_send_json(x->request, 200, object, &stamp);
}

static void send_line(struct exchange *x, const char *line)
{
    response_send(x->request, &(struct response){.status = 200, .type = TYPE_TEXT, .body = view_of_text(line)});
}

void api_info_root(struct exchange *x)
{
    if (client_prefers(x->request, "text/html", "text/plain"))
        api_page_get(x);
    else
        send_line(x,
                  "raftd: /db/KEY /db/?prefix= /db/?watch /ttl/KEY /txn /history/KEY /history/?prefix= /undo /erase "
                  "/cluster /backup /backups /status /livez /readyz /leader /metrics /events /samples /activity /user "
                  "/users /sizes /archive/reports /ui /openapi.json, see raftd-http(7)\n");
}

void api_info_livez(struct exchange *x)
{
    send_line(x, "alive\n");
}

void api_info_readyz(struct exchange *x)
{
    struct why why;

    if (service_allows(x->api->node, USE_READYZ, &why))
        send_line(x, "ready\n");
    else
        response_send_error(x->request, 503, "not_ready", "not ready: %s", why.text);
}

/* Load balancers use it to send writes to the leader only. */
void api_info_leader(struct exchange *x)
{
    struct why why;

    if (service_allows(x->api->node, USE_LEADER, &why))
        send_line(x, "this member leads\n");
    else
        response_send_error(x->request, 503, "not_leader", "%s", why.text);
}
