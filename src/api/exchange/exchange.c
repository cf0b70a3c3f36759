#include "api/exchange/exchange.h"

#include <stdlib.h>
#include <sys/param.h>

#include "api/exchange/query.h"
#include "base/check.h"
#include "base/err.h"
#include "base/text.h"
#include "server/service/service_auth.h"

struct exchange *exchange_new(struct http_request *request)
{
    /* No key is longer than its encoding. */
    const size_t key_capacity = MIN(request->head.path.size + request->head.query.size, COMMAND_KEY_MAX);
    struct exchange *x = xcalloc(1, sizeof *x + key_capacity);

    x->key_capacity = key_capacity;
    x->request = request;
    x->head = &request->head;
    x->port = request->context;
    x->api = x->port->api;
    x->scratch = scratch_of(request);
    bytes_init(&x->txn_key, BYTES_NO_LIMIT);
    bytes_init(&x->txn_conditions, BYTES_NO_LIMIT);
    request_notes_init(&x->notes);
    request->state = x;
    return x;
}

struct origin exchange_origin(const struct exchange *x)
{
    return (struct origin){.user = view_of_text(x->user.name), .client = view_of_text(http_request_ip(x->request))};
}

void exchange_reset(struct exchange *x)
{
    x->key = NO_KEY;
    x->at = (struct service_as_of){.kind = AS_OF_CURRENT};
    bytes_reset(&x->txn_key);
    bytes_reset(&x->txn_conditions);
}

void exchange_free(struct http_request *request)
{
    struct exchange *x = request->state;

    call_free(x->call);
    throttle_close_watch(x->watch_meter);
    bytes_clear(&x->txn_key);
    bytes_clear(&x->txn_conditions);
    bytes_clear(&x->health.report);
    request_notes_clear(&x->notes);
    free(x);
}

static void enter_worker(struct http_request *request)
{
    struct exchange *x = request->state;

    x->scratch = scratch_of(request);
    service_auth_vouch_for_thread(x->users_version);
    x->worker_callback(x);
}

/* Without authentication, every client has the permissions of an administrator. */
static enum request_standing standing_of(const struct exchange *x)
{
    if (x->last_permission.permission == PERMISSION_ADMIN)
        return STANDING_ADMINISTRATION;
    if (!users_auth_enabled(x->api->users))
        return STANDING_ORDINARY;
    if (users_may(x->api->users, &x->user, PERMISSION_ADMIN, NO_KEY))
        return STANDING_OF_ADMINISTRATOR;
    return STANDING_ORDINARY;
}

void exchange_in_worker(struct exchange *x, exchange_callback *callback)
{
    if (http_request_is_in_worker(x->request)) {
        callback(x);
        return;
    }
    x->worker_callback = callback;
    http_request_to_worker(x->request, standing_of(x), enter_worker);
}

/* ---- parameters ---- */

bool exchange_flag(struct exchange *x, const char *name, bool *out)
{
    if (query_flag(x->head->query, name, out) == 0)
        return true;
    response_send_invalid(x->request, "%s takes no value, or 1 or 0", name);
    return false;
}

bool exchange_consistency(struct exchange *x, enum service_consistency *out)
{
    bool stale = false;

    if (!exchange_flag(x, "stale", &stale))
        return false;
    *out = stale ? SERVICE_STALE : SERVICE_LINEARIZABLE;
    return true;
}

bool exchange_limit(struct exchange *x, uint64_t *out)
{
    if (query_number(x->head->query, "limit", JSON_NUMBER_MAX, out) == 0)
        return true;
    response_send_invalid(x->request, "limit takes a number from 1");
    return false;
}

bool exchange_has_condition(const struct exchange *x)
{
    return http_request_header(x->request, HEADER_IF_MATCH) != NULL ||
           http_request_header(x->request, HEADER_IF_NONE_MATCH) != NULL;
}

/* `err`: of decoding the key that the error is to call `name`. */
static bool key_has_decoded(struct exchange *x, enum err err, const char *name)
{
    if (err == ERR_TOO_LONG)
        response_send_error(x->request, 414, "key_too_long", "%s is longer than %d bytes, the maximum key size", name,
                            COMMAND_KEY_MAX);
    else if (err != 0)
        response_send_invalid(x->request, "%s has a %% without two hexadecimal digits", name);
    return err == 0;
}

bool exchange_key_of_path(struct exchange *x)
{
    size_t size = 0;
    const enum err err = text_percent_decode(x->rest, x->key_bytes, x->key_capacity, &size);

    if (err == 0)
        x->key = view_of(x->key_bytes, size);
    return key_has_decoded(x, err, "the key");
}

/* `buffer` has at least x->key_capacity bytes. */
static bool decode_parameter(struct exchange *x, const char *name, uint8_t *buffer, struct view *out)
{
    struct view raw;

    if (!text_query(x->head->query, name, &raw)) {
        *out = NO_KEY;
        return true;
    }
    return key_has_decoded(x, query_decode(raw, buffer, x->key_capacity, out), name);
}

bool exchange_key_parameter(struct exchange *x, const char *name, uint8_t buffer[COMMAND_KEY_MAX], struct view *out)
{
    return decode_parameter(x, name, buffer, out);
}

bool exchange_decode_key(struct exchange *x, const char *name, struct view raw, uint8_t buffer[COMMAND_KEY_MAX],
                         struct view *out)
{
    return key_has_decoded(x, query_decode(raw, buffer, COMMAND_KEY_MAX, out), name);
}

bool exchange_prefix(struct exchange *x)
{
    return decode_parameter(x, "prefix", x->key_bytes, &x->key);
}
