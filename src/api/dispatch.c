/* The way of a request to its handler: the route, the user, the parameters, and the thread. All of
 * that is decided in the event loop, so a request that is refused takes no worker. */
#include <sys/param.h>

#include "api/api.h"
#include "api/exchange/access.h"
#include "api/exchange/exchange.h"
#include "api/exchange/forwarded.h"
#include "api/exchange/query.h"
#include "api/exchange/rate_limits.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/limits.h"
#include "api/page.h"
#include "api/routes.h"
#include "api_common/cors.h"
#include "api_common/request_begin.h"
#include "api_common/request_end.h"
#include "api_common/screening.h"
#include "base/check.h"
#include "base/text.h"
#include "front/body.h"

/* ---- the route ---- */

static bool matches(const struct route *route, struct view path)
{
    const struct view fixed = view_of_text(route->path);

    if (route->match == PATH_EXACTLY)
        return view_equal(path, fixed);
    return path.size > fixed.size && view_starts_with(path, fixed);
}

/* Sets x->rest. NULL: there is no such path. */
static const struct route *find_route(struct exchange *x)
{
    const struct view path = x->head->path;

    for (const struct route_table *table = x->port->routes; table != NULL; table = table->more) {
        for (size_t i = 0; i < table->count; i++) {
            const struct route *route = &table->routes[i];

            if (matches(route, path)) {
                const size_t fixed_size = view_of_text(route->path).size;

                x->rest = view_of(path.data + fixed_size, path.size - fixed_size);
                return route;
            }
        }
    }
    return NULL;
}

/* NULL: the route does not have the method. */
static const struct action *find_action(const struct exchange *x, const struct route *route)
{
    for (unsigned i = 0; i < ROUTE_ACTIONS_MAX; i++) {
        const struct action *action = &route->actions[i];

        if ((action->methods & METHOD_BIT(x->head->method)) == 0)
            continue;
        if (action->applies == NULL || action->applies(x))
            return action;
    }
    return NULL;
}

static bool is_of_etcd_v2(struct view path)
{
    return view_equal(path, view_of_text("/v2")) || view_starts_with(path, view_of_text("/v2/"));
}

static void refuse_path(struct exchange *x)
{
    if (view_equal(x->head->path, view_of_text("*"))) /* only OPTIONS can have it */
        response_send_other_method(x->request, "GET, HEAD, POST, PUT, DELETE, OPTIONS");
    else if (cors_is_allowed_preflight(x->request)) /* so that the page can read the 404 */
        response_send_other_method(x->request, "OPTIONS");
    else if (x->port->routes == &raftd_routes && is_of_etcd_v2(x->head->path))
        response_send_error(x->request, 404, "no_such_path", "etcd's API v2 is not served: use API v3; Patroni: etcd3");
    else if (x->port->routes == &raftd_routes)
        response_send_error(x->request, 404, "no_such_path",
                            "no such path: keys are below /db/, and GET / lists all paths");
    else
        response_send_error(x->request, 404, "no_such_path", "no such path");
}

/* ---- the handler ---- */

/* The originals of the profiles ignore unknown parameters. */
static bool check_parameters(struct exchange *x)
{
    const char *known = x->action->parameters != NULL ? x->action->parameters : "";
    struct why why;

    if (x->port->profile != PROFILE_RAFTD || x->action->ignores_unknown)
        return true;
    if (query_has_only(x->head->query, known, x->action->repeated, &why))
        return true;
    refuse_unknown(x, why.text);
    return false;
}

/* No handler of GET or HEAD asks for a body. */
static bool needs_worker(const struct exchange *x)
{
    if (x->action->thread == IN_WORKER)
        return true;
    return !http_request_reads(x->request) && http_body_is_pending(x->request);
}

static bool checks_syntax(const struct exchange *x)
{
    return x->action->handle == api_syntax_check || x->action->handle == api_syntax_check_yaml;
}

/* The most that the handler keeps of a body; 0: little, or it serves one request at a time. */
static uint64_t kept_body_max(const struct exchange *x)
{
    if (x->type == FAMILY_TXN)
        return TXN_BYTES_MAX;
    if (x->type == FAMILY_BULK)
        return (uint64_t)BULK_BATCHES * BULK_BATCH_BYTES + x->api->options.max_value_size;
    if (x->type == FAMILY_SET || checks_syntax(x))
        return x->api->options.max_value_size;
    return 0;
}

static uint64_t memory_for_body(const struct exchange *x)
{
    const uint64_t length = x->head->fields.is_chunked ? UINT64_MAX : x->head->fields.content_length;
    const uint64_t kept = MIN(length, kept_body_max(x));

    if (x->type == FAMILY_TXN && x->head->fields.is_chunked) /* its worker claims in steps */
        return 0;
    if (kept <= exchange_worker_allowance(x) || !http_body_is_pending(x->request))
        return 0;
    return MEMORY_REQUEST_COPIES * kept;
}

static void handle(struct exchange *x)
{
    if (x->type == FAMILY_MEMBERS) /* its time is that of other members */
        (void)stopwatch_switch_thread(TIME_MAJORITY);
    x->action->handle(x);
}

/* The admin permission may have been taken away while the request waited for its worker.
 * A handler checks the permissions for keys itself. */
static void handle_in_worker(struct exchange *x)
{
    if (x->notes.privilege == PRIVILEGE_ADMIN && !access_may(x, PERMISSION_ADMIN, NO_KEY))
        return;
    handle(x);
}

static void handle_admitted(struct exchange *x)
{
    if (!check_parameters(x))
        return;
    if (needs_worker(x))
        exchange_in_worker_with_memory(x, memory_for_body(x), handle_in_worker);
    else
        handle(x);
}

/* ---- forwarding ---- */

/* Membership changes are always redirected, because joining servers send them too. */
static bool has_forwardable_route(const struct exchange *x)
{
    if (x->port->profile != PROFILE_RAFTD)
        return false;
    if (x->action->handle == api_ttl_get || x->action->handle == api_cluster_transfer)
        return true;
    if (x->type == FAMILY_MEMBERS)
        return false;
    if (x->action->handle == api_archive_report) /* each member keeps its own */
        return false;
    return !http_request_reads(x->request);
}

static bool prefers_forwarding(const struct exchange *x)
{
    if (x->asks_to_forward)
        return true;
    if (x->request->injection != NULL)
        return true;
    if (http_body_exceeds(x->request, FORWARD_HTTP_BODY_MAX_BYTES))
        return false;
    return x->api->options.forwards;
}

static bool choose_forwarding(struct exchange *x)
{
    const struct view header = x->head->fields.headers[HEADER_FORWARD];
    const bool is_requested = text_equals_in_any_case(header, "1") || text_equals_in_any_case(header, "true");

    if (header.data != NULL && !is_requested) {
        response_send_invalid(x->request, "the header Raftd-Forward takes 1 or true");
        return false;
    }
    x->asks_to_forward = is_requested;
    if (prefers_forwarding(x))
        x->is_forwardable = has_forwardable_route(x);
    return true;
}

/* The leader limits, logs and audits a forwarded request. */
static bool must_forward(struct exchange *x)
{
    if (!x->is_forwardable)
        return false;
    if (x->request->injection != NULL) /* a request is forwarded only once */
        return false;
    service_stamp(x->api->node, &x->scratch->result.stamp);
    return !stamp_is_leader(&x->scratch->result.stamp);
}

/* ---- the beginning ---- */

static void handle_if_server(struct exchange *x)
{
    if (access_has_secret(x))
        handle_admitted(x);
}

static void handle_unauthenticated(struct exchange *x)
{
    if (x->action->access != FOR_ADMIN_OR_SERVER)
        access_require_credentials(x);
    else if (access_awaits_body(x))
        exchange_in_worker(x, handle_if_server);
    else
        handle_if_server(x);
}

static void admit(struct exchange *x, struct new_request request)
{
    x->users_version = users_version(x->api->users);
    x->began_without_auth = !users_auth_enabled(x->api->users);
    x->last_permission = (struct requested_permission){.permission = PERMISSION_STATUS};

    const enum admission admission = request_begin(x->api, &request, &x->user);
    http_request_set_user(x->request, users_proven_name(&x->user));
    switch (admission) {
    case ADMITTED:
        if (must_forward(x)) {
            forwarded_begin(x);
            break;
        }
        if (access_needs_admin(request.access))
            x->last_permission.permission = PERMISSION_ADMIN;
        access_record_permission(x, x->last_permission.permission);
        if (rate_limits_admit(x))
            handle_admitted(x);
        break;
    case REFUSED_STOPPING:
        screen_refuse_stopping(x->request);
        break;
    case REFUSED_UNAUTHENTICATED:
        if (access_has_mac(x) || !access_inquire(x))
            handle_unauthenticated(x);
        break;
    case REFUSED_NO_ADMIN:
        if (!access_inquire(x))
            access_forbid(x, PERMISSION_ADMIN, NO_KEY);
        break;
    case REFUSED_UNKNOWN_USERS:
        if (!access_inquire(x))
            access_refuse_until_caught_up(x);
        break;
    case REFUSED_OVERDUE:
    case REFUSED_NO_LEADER:
        DIE("a request of the HTTP API names no deadline, and requires no leader");
    }
}

static void begin_again(struct exchange *x)
{
    exchange_reset(x);
    admit(x, (struct new_request){.on_behalf_of = &x->user, .access = x->action->access});
}

static void begin(struct exchange *x)
{
    x->begin_again = begin_again;
    admit(x, access_describe(x));
}

static bool is_safe(enum http_method method)
{
    return method == METHOD_GET || method == METHOD_HEAD || method == METHOD_OPTIONS;
}

static void serve(struct http_request *request)
{
    struct exchange *x = exchange_new(request);
    const struct route *route = request->head.error.text == NULL ? find_route(x) : NULL;
    const bool is_of_member_page = route != NULL && page_admit(x, route->page);

    if (!is_of_member_page)
        cors_add_headers(request);
    if (!screen_head(request) || !screen_stopping(request))
        return;
    if (route == NULL) {
        refuse_path(x);
        return;
    }
    x->action = find_action(x, route);
    if (x->action == NULL) {
        response_send_other_method(request, route->allow);
        return;
    }
    x->type = x->action->type;
    if (!is_safe(x->head->method) && !is_of_member_page && !screen_site(request))
        return;
    if (choose_forwarding(x))
        begin(x);
}

/* ---- the protocol ---- */

/* A longer body is probably refused, which its client should learn before it has sent all. */
static uint64_t body_max(const struct http_request *request)
{
    const struct api_port *port = request->context;

    return port->api->options.max_value_size;
}

static void refuse_busy(struct http_request *request)
{
    response_add_cause(request, "connections");
    response_send_error(request, 503, "busy", "too many connections (ulimit -n), nothing was changed: try again");
}

static void end_request(struct http_request *request)
{
    struct exchange *x = request->state;
    struct ended_request ended = ended_request_of_http1(request, x->port->request_types[x->type], &x->notes);

    access_complete_notes(x);
    ended.user = &x->user;
    ended.key = x->key;
    if (x->exceeded.kind != LIMIT_NONE)
        ended.outcome = OUTCOME_LIMITED;
    if (request->response.is_passed_on)
        ended.outcome = OUTCOME_REDIRECTED;
    rate_limits_settle(x);
    request_ended(x->api, &ended);
}

const struct http_protocol api_protocol = {
    .body_max = body_max,
    .serve = serve,
    .refuse_busy = refuse_busy,
    .responded = scratch_trim,
    .ended = end_request,
    .release = exchange_free,
};
