/* GET /sizes: the keys and bytes of the directories below a prefix (wire/sizes.h). A worker reads
 * the keys in one read transaction, without their values. It writes nothing, so it also works when
 * the store is full. */
#include "wire/sizes.h"

#include "api/exchange/access.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "server/service/service_range.h"
#include "wire/auth/auth.h"
#include "wire/limits.h"
#include "wire/txn.h"

static bool take_number_from_query(struct exchange *x, const char *name, unsigned max, uint64_t *out)
{
    if (query_number(x->head->query, name, max, out) == 0)
        return true;
    response_send_invalid(x->request, "%s takes a number from 1 to %u", name, max);
    return false;
}

struct scan {
    struct service_range *range;
    struct service_result *result;
    struct view prefix;
    struct sizes *sizes;
    struct record next; /* it has been read, but not counted; its key is empty at first */
};

/* The spans must come in the order of their first keys, and may overlap. Returns false at the end
 * of the range, or after an error. */
static bool add_span(struct scan *s, struct key_span span)
{
    const struct view first = view_compare(span.key, s->prefix) > 0 ? span.key : s->prefix;

    if (s->next.key.size == 0 || view_compare(s->next.key, first) < 0) {
        service_range_seek(s->range, first);
        if (!service_range_skim(s->range, &s->next, s->result))
            return false;
    }
    while (key_span_has(span, s->next.key)) {
        sizes_add(s->sizes, s->next.key, s->next.value.size);
        if (!service_range_skim(s->range, &s->next, s->result))
            return false;
    }
    return true;
}

/* Forbidden keys are skipped by seeking, so the time does not reveal their number. */
static void add_permitted(struct exchange *x, struct scan *s)
{
    bytes_auto_t list = {.limit = BYTES_NO_LIMIT};
    struct auth_permission p;
    bool has_more = true;

    users_list_ranges(x->api->users, &x->user, PERMISSION_READ, &list);
    for (struct view rest = bytes_view(&list); has_more && auth_permissions_take(&rest, &p);)
        has_more = add_span(s, (struct key_span){p.key, p.end});
}

/* Returns false after an error. */
static bool add_keys(struct exchange *x, struct service_range *range, enum sizes_scope scope, struct sizes *sizes)
{
    struct scan s = {.range = range, .result = &x->scratch->result, .prefix = x->key, .sizes = sizes};

    service_range_mark(range);
    if (scope == SIZES_OF_ALL_KEYS)
        (void)add_span(&s, KEY_SPAN_ALL);
    else
        add_permitted(x, &s);
    return s.result->code == SERVICE_OK || s.result->code == SERVICE_NOT_FOUND;
}

static void send_result(struct exchange *x, struct sizes *sizes, enum sizes_scope scope)
{
    bytes_auto_t body = {.limit = BYTES_NO_LIMIT};

    sizes_append_json(sizes, scope, &body);
    response_send(x->request,
                  &(struct response){
                      .status = 200, .type = TYPE_JSON, .body = bytes_view(&body), .stamp = &x->scratch->result.stamp});
}

/* A user learns of a quota only if that user may read all keys that it shares with the query. */
static void add_quotas(struct exchange *x, enum sizes_scope scope, struct sizes *sizes)
{
    const struct quota_list *list = service_quota_list(x->api->node);

    for (const struct quota *q = list->items; q < list->items + list->count; q++)
        if (scope == SIZES_OF_ALL_KEYS || users_may(x->api->users, &x->user, PERMISSION_READ, quota_prefix(q)))
            sizes_add_quota(sizes, q);
}

/* The permissions are read after the range was opened, since its barrier may bring a revocation. */
static void measure(struct exchange *x, struct service_range *range, struct sizes_query query)
{
    const bool may_read_all = users_may(x->api->users, &x->user, PERMISSION_READ, query.prefix);
    const enum sizes_scope scope = may_read_all ? SIZES_OF_ALL_KEYS : SIZES_OF_PERMITTED_KEYS;
    struct sizes *sizes = sizes_new(query);

    add_quotas(x, scope, sizes);
    const bool has_ended = add_keys(x, range, scope, sizes);
    service_range_close(range); /* a slow client must not keep the transaction open */
    access_record_read(x, query.prefix);
    if (!has_ended && x->scratch->result.code == SERVICE_TOO_LONG)
        response_send_error(x->request, 500, "failed", "reading the keys took too long: give a longer prefix");
    else if (!has_ended)
        refuse_result(x, OPERATION_READ);
    else if (!may_read_all && sizes_keys(sizes) == 0)
        access_forbid(x, PERMISSION_READ, query.prefix);
    else
        send_result(x, sizes, scope);
    sizes_free(sizes);
}

void api_sizes_get(struct exchange *x)
{
    struct sizes_query query = {.depth = 1, .limit = SIZES_LIMIT_DEFAULT};
    enum service_consistency consistency;
    uint8_t end_bytes[COMMAND_KEY_MAX];

    if (!exchange_consistency(x, &consistency) || !exchange_prefix(x))
        return;
    if (!take_number_from_query(x, "depth", SIZES_DEPTH_MAX, &query.depth))
        return;
    if (!take_number_from_query(x, "limit", SIZES_LIMIT_MAX, &query.limit))
        return;
    query.prefix = x->key;
    if (consistency == SERVICE_LINEARIZABLE)
        access_catch_up(x);

    const struct service_range_query keys = {.keys = {x->key, txn_prefix_end(x->key, end_bytes)}};
    struct service_range *range = service_range_open(x->api->node, consistency, &keys, &x->scratch->result);
    if (access_still_holds(x) && result_is_ok(x, OPERATION_READ))
        measure(x, range, query);
    else
        service_range_close(range);
}
