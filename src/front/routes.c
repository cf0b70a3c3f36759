/* The table of paths, and the choice of a handler.
 *
 * - Unknown paths are 404, "/cluster/" among them. "/db" is the same as "/db/". A write to "/db/"
 *   without a key is 400.
 * - OPTIONS is 204 with Allow. HEAD is allowed wherever GET is. */
#include "front/routes.h"

#include <stdio.h>
#include <strings.h>

#include "base/clock.h"
#include "wire/key.h"

#define LISTING "prefix, after, limit, stale, watch, since"
#define MEMBERS "dry-run, force"

static const struct route admin_list[] = {
    {"/cluster", false, READS, "GET, HEAD, OPTIONS", .handle = cluster_handle},
    {"/cluster/members", false, READS | METHOD_BIT(METHOD_POST), "GET, HEAD, POST, OPTIONS",
     .handle = cluster_members_handle, .servers = true, .changes = MEMBERS, .blocks = BODIES},
    {"/cluster/members/", true, METHOD_BIT(METHOD_PUT) | DELETES, "PUT, DELETE, OPTIONS",
     .handle = cluster_member_handle, .servers = true, .changes = MEMBERS, .blocks = BODIES | DELETES},
    {"/cluster/leader", false, METHOD_BIT(METHOD_POST), "POST, OPTIONS", .handle = cluster_leader_handle, .changes = "",
     .blocks = BODIES},
    {"/backup", false, READS | METHOD_BIT(METHOD_PUT), "GET, HEAD, PUT, OPTIONS", .handle = backup_handle,
     .changes = "", .blocks = READS | BODIES},
    {"/status", false, READS, "GET, HEAD, OPTIONS", .handle = info_status},
    {"/livez", false, READS, "GET, HEAD, OPTIONS", .handle = info_livez, .open = true},
    {"/readyz", false, READS, "GET, HEAD, OPTIONS", .handle = info_readyz, .open = true},
    {"/leader", false, READS, "GET, HEAD, OPTIONS", .handle = info_leader, .open = true},
    {"/metrics", false, READS, "GET, HEAD, OPTIONS", .handle = metrics_handle},
};
const struct route_table admin_routes = {admin_list, sizeof admin_list / sizeof admin_list[0], NULL};

static const struct route raftd_list[] = {
    {"/db/", true, READS | BODIES | DELETES | METHOD_BIT(METHOD_PATCH), "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS",
     .handle = kv_handle, .keys = ALL_METHODS, .changes = "ttl", .deletes = ""},
    {"/db/", false, READS | BODIES | DELETES, "GET, HEAD, POST, DELETE, OPTIONS", .handle = kv_list,
     .keys = ALL_METHODS, .reads = LISTING, .changes = "", .deletes = "prefix, all, dry-run",
     .blocks = BODIES | DELETES},
    {"/db", false, READS, "GET, HEAD, OPTIONS", .handle = kv_list, .reads = LISTING},
    {"/txn", false, METHOD_BIT(METHOD_POST), "POST, OPTIONS", .handle = txn_handle, .keys = ALL_METHODS, .changes = ""},
    {"/cluster/identity", false, READS, "GET, HEAD, OPTIONS", .handle = cluster_identity_handle, .open = true},
    {"/cluster/invitation", false, METHOD_BIT(METHOD_POST), "POST, OPTIONS", .handle = cluster_invitation_handle,
     .servers = true, .blocks = BODIES},
    {"/join", false, METHOD_BIT(METHOD_POST), "POST, OPTIONS", .handle = cluster_join_handle, .changes = "",
     .blocks = BODIES},
    {"/ui", false, READS, "GET, HEAD, OPTIONS", .handle = page_handle, .open = true},
    {"/v3/", true, METHOD_BIT(METHOD_POST), "POST, OPTIONS", .handle = gateway_handle, .open = true},
    {"/v3beta/", true, METHOD_BIT(METHOD_POST), "POST, OPTIONS", .handle = gateway_handle, .open = true},
    {"/v3alpha/", true, METHOD_BIT(METHOD_POST), "POST, OPTIONS", .handle = gateway_handle, .open = true},
    {"/version", false, READS, "GET, HEAD, OPTIONS", .handle = gateway_version, .open = true},
    {"/health", false, READS, "GET, HEAD, OPTIONS", .handle = gateway_health, .open = true},
    {"/", false, READS, "GET, HEAD, OPTIONS", .handle = info_root, .open = true},
};
const struct route_table raftd_routes = {raftd_list, sizeof raftd_list / sizeof raftd_list[0], &admin_routes};

const struct route_table *routes_of(enum profile profile)
{
    static const struct route_table *const tables[] = {[PROFILE_RAFTD] = &raftd_routes,
                                                       [PROFILE_RAFTEXAMPLE] = &raftexample_routes,
                                                       [PROFILE_SHAJ13] = &shaj13_routes,
                                                       [PROFILE_BALSA] = &balsa_routes};

    return tables[profile];
}

static const struct route *find_route(const struct route_table *table, struct view path, struct view *rest)
{
    for (size_t i = 0; i < table->count; i++) {
        const struct route *r = &table->routes[i];
        struct view prefix = view_of_text(r->path);

        if (!view_starts_with(path, prefix) || (path.size > prefix.size) != r->more)
            continue;
        *rest = view_of(path.data + prefix.size, path.size - prefix.size);
        return r;
    }
    return table->more != NULL ? find_route(table->more, path, rest) : NULL;
}

static void answer_options(struct exchange *x, const struct route *r, int status)
{
    char allow[96];

    snprintf(allow, sizeof allow, "Allow: %s\r\n", r->allow);
    if (status == 405)
        exchange_error_with(x, 405, "method_not_allowed", allow, "raftd: this path does not know that method", NULL);
    else
        exchange_send(x, &(struct reply){.status = status, .extra = view_of_text(allow)}, NULL);
}

/* An ignored parameter would mislead: a client that sends another system's condition would believe
 * that it was checked. */
static bool check_parameters(struct exchange *x, const struct route *r)
{
    const char *known = (METHOD_BIT(x->method) & READS) != 0 ? r->reads : r->changes;
    char fault[200];

    if (r->deletes != NULL && (x->method == METHOD_DELETE || x->method == METHOD_PATCH))
        known = r->deletes;
    if (known == NULL || x->query.data == NULL ||
        parse_parameters((const char *)x->query.data, known, fault, sizeof fault))
        return true;
    exchange_refuse_unknown(x, fault);
    return false;
}

static void dispatch(struct exchange *x)
{
    const unsigned safe = READS | METHOD_BIT(METHOD_OPTIONS);
    const struct route *r = find_route(x->listener->routes, x->path, &x->rest);

    if (r == NULL)
        exchange_error(x, 404, "no_such_path", "no such path%s",
                       x->listener->routes == &raftd_routes ? ": keys are below /db/, and GET / lists all paths" : "");
    else if (x->method == METHOD_OPTIONS && r->methods != ALL_METHODS)
        answer_options(x, r, 204);
    else if ((r->methods & METHOD_BIT(x->method)) == 0)
        answer_options(x, r, 405);
    else if (((safe & METHOD_BIT(x->method)) != 0 || exchange_check_site(x)) && exchange_admit(x, r) &&
             check_parameters(x, r)) {
        x->to_worker = x->connection == NULL && (r->blocks & METHOD_BIT(x->method)) != 0;
        if (!x->to_worker)
            r->handle(x);
        if ((x->administers || x->has_secret) && x->status != 0)
            exchange_log(x, x->has_secret ? "request of a server" : "request of an administrator");
    }
}

static bool check_head(struct exchange *x)
{
    if (x->fault != NULL)
        return exchange_error(x, x->fault_status, x->fault_status == 431 ? "head_too_large" : "bad_request", "%s%s",
                              x->fault_status == 400 ? "bad request: " : "", x->fault);
    if (x->repeated != NULL)
        return exchange_invalid(x, "two %s headers", x->repeated);
    if (x->expects && strcasecmp(x->headers[HEADER_EXPECT], "100-continue") != 0)
        return exchange_error(x, 417, "bad_request", "only \"Expect: 100-continue\" is supported");
    if (x->headers[HEADER_CONTENT_RANGE] != NULL && (METHOD_BIT(x->method) & BODIES) != 0)
        return exchange_invalid(x, "Content-Range: partial uploads are not supported, send the whole value");
    return exchange_check_host(x);
}

void exchange_serve(struct exchange *x)
{
    enum http_stage stage = atomic_load(&x->http->stage);

    if (x->started_us == 0)
        x->started_us = clock_now_us();
    if (!check_head(x))
        return;
    x->close = x->close || stage != HTTP_SERVING;
    if (x->plain)
        exchange_refuse_plain(x);
    else if (stage == HTTP_STOPPING && x->connection == NULL && !gateway_has(x))
        exchange_error(x, 503, "stopping", "this server is stopping");
    else if (view_equal(x->path, view_of_text("*")))
        answer_options(x, &(struct route){.allow = "GET, HEAD, POST, PUT, DELETE, OPTIONS"}, 204);
    else
        dispatch(x);
}

bool exchange_flag(struct exchange *x, const char *name, bool *out)
{
    return parse_flag(x->query, name, out) == 0 || exchange_invalid(x, "%s takes no value, or 1 or 0", name);
}

bool exchange_key(struct exchange *x, const char *name, uint8_t buffer[SERVICE_KEY_MAX], struct view *out)
{
    const char *what = name != NULL ? name : "the key";
    struct view raw;
    int err = 0;

    *out = view_of_text("");
    if (name == NULL)
        err = key_decode(x->rest, buffer, out);
    else if (text_query(x->query, name, &raw))
        err = parse_query_value(raw, buffer, SERVICE_KEY_MAX, out);
    if (err == ERR_TOO_LONG)
        return exchange_error(x, 414, "key_too_long", "%s is longer than %d bytes, the limit of a key", what,
                              SERVICE_KEY_MAX);
    return err == 0 || exchange_invalid(x, "%s has a %% without two hexadecimal digits", what);
}

bool exchange_consistency(struct exchange *x, enum service_consistency *consistency)
{
    bool stale;

    if (!exchange_flag(x, "stale", &stale))
        return false;
    *consistency = stale ? SERVICE_STALE : SERVICE_LINEARIZABLE;
    return true;
}
