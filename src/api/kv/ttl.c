/* GET /ttl/KEY: the time that a key has left, by its own time to live or by its lease.
 *
 * Only the leader has countdowns, so for a key that expires the others redirect. */
#include <inttypes.h>

#include "api/exchange/access.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api_common/json_text.h"
#include "server/service/limits.h"
#include "wire/record.h"

#define MS_PER_S 1000

/* Of the key, as it was read. */
struct expiry {
    uint64_t revision;
    uint64_t lease;  /* 0: it has none */
    uint64_t ttl_ms; /* 0: it does not expire */
    uint64_t left_ms;
};

/* False: the request is answered. A lease that has ended since the key was read has taken the key
 * with it, so that is "no such key", too. */
static bool read_expiry(struct exchange *x, struct expiry *out)
{
    struct service_result *result = &x->scratch->result;
    struct node *node = x->api->node;
    uint8_t lease_key[RECORD_LEASE_KEY_SIZE];

    service_get(node, x->key, SERVICE_WITH_RENEWALS, SERVICE_DEADLINE_MS, &x->scratch->value, result);
    if (!result_is_ok(x, OPERATION_READ))
        return false;
    *out = (struct expiry){.revision = result->revision, .lease = result->found.lease};
    if (out->lease != 0) {
        service_get_lease(node, out->lease, SERVICE_WITH_RENEWALS, SERVICE_DEADLINE_MS, &x->scratch->value, result);
        if (!result_is_ok(x, OPERATION_READ))
            return false;
    }

    struct record timed = result->found;
    timed.is_lease = out->lease != 0;
    timed.key = timed.is_lease ? record_lease_key(out->lease, lease_key) : x->key;
    out->ttl_ms = timed.ttl_ms;
    if (out->ttl_ms == 0)
        return true;
    result->code = service_time_left(node, &timed, &out->left_ms);
    if (result->code != SERVICE_OK)
        service_stamp(node, &result->stamp); /* the leader may have changed since the read */
    return result_is_ok(x, OPERATION_WRITE);
}

static void append_expiry(struct bytes *out, struct view key, const struct expiry *e)
{
    json_text_begin(out);
    json_text_key(out, "key", key);
    json_text_number(out, "etag", e->revision);
    if (e->ttl_ms != 0) {
        json_text_number(out, "ttl", (e->ttl_ms + MS_PER_S - 1) / MS_PER_S);
        json_text_number(out, "left_ms", e->left_ms);
    } else {
        json_text_null(out, "ttl");
        json_text_null(out, "left_ms");
    }
    if (e->lease != 0) {
        json_text_name(out, "lease");
        bytes_printf(out, "\"%016" PRIx64 "\"", e->lease);
    }
    json_text_end_line(out);
}

void api_ttl_get(struct exchange *x)
{
    struct bytes *out = &x->scratch->text;
    struct expiry e;

    if (!exchange_key_of_path(x) || !access_may_key(x, PERMISSION_READ, x->key))
        return;
    if (!read_expiry(x, &e) || !access_still_holds(x))
        return;
    bytes_reset(out);
    append_expiry(out, x->key, &e);
    response_send(x->request,
                  &(struct response){
                      .status = 200, .type = TYPE_JSON, .body = bytes_view(out), .stamp = &x->scratch->result.stamp});
}
