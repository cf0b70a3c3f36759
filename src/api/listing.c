/* GET /db/: listings.
 *
 * - prefix= and after= are percent-decoded once, with "+" as a space; limit= is a number from 1.
 *   Keys are percent-encoded in all three forms (key.h), so that they can be used after /db/,
 *   prefix= or after= as they are. JSON: {"items":[{"key":..,"etag":N},..],"next":KEY}, with "next"
 *   only if the limit ended the listing: after=KEY continues it. NDJSON: a line
 *   {"key":..,"etag":N,"value":..} for each key, with "value_base64" if the value is not UTF-8.
 * - A listing is sent in pieces (pieces.h). It ends incomplete after 30 s, or because the server
 *   stops. */
#include "api/listing.h"

#include <string.h>

#include "api/access.h"
#include "api/handlers.h"
#include "api/past.h"
#include "api/pieces.h"
#include "api/query.h"
#include "api/refusal.h"
#include "base/check.h"
#include "wire/key.h"
#include "wire/pairs.h"

static const char *const form_types[] = {[FORM_TEXT] = TYPE_TEXT, [FORM_JSON] = TYPE_JSON, [FORM_PAIRS] = TYPE_NDJSON};

struct listing {
    struct exchange *x;
    struct service_scan *scan;
    enum listing_form form;
    struct bytes *out;
    uint64_t count;
    uint64_t lease_ttl_ms; /* of the present record */
};

struct service_scan *listing_open(struct exchange *x, struct view after, enum service_consistency consistency)
{
    struct service_scan *scan = NULL;

    CHECK(http_request_is_in_worker(x->request));
    if (!access_may(x, RIGHT_READ, x->key))
        return NULL;
    if (x->at.kind == MOMENT_PRESENT) {
        service_scan_open(x->api->node, x->key, after, consistency, SERVICE_DEADLINE_MS, &scan, &x->scratch->result);
    } else {
        service_scan_open_at(x->api->node, x->key, after, x->at, consistency, &scan, &x->scratch->result);
        past_add_header(x);
    }
    return result_is_ok(x, OPERATION_READ) ? scan : NULL;
}

static bool next_record(struct listing *l, struct record *out)
{
    if (!pieces_send_if_full(l->x, form_types[l->form]))
        return false;
    if (!service_scan_next(l->scan, out))
        return false;
    if (l->form == FORM_TEXT) /* it shows only keys */
        return true;
    return service_scan_lease_ttl(l->scan, out, &l->lease_ttl_ms);
}

static void append_item(struct listing *l, const struct record *r)
{
    switch (l->form) {
    case FORM_TEXT:
        key_encode(l->out, r->key);
        bytes_append_char(l->out, '\n');
        break;
    case FORM_JSON:
        if (l->count > 0)
            bytes_append_char(l->out, ',');
        pairs_append_head(l->out, r);
        pairs_append_lease_ttl(l->out, l->lease_ttl_ms);
        bytes_append_char(l->out, '}');
        break;
    case FORM_PAIRS:
        pairs_append_head(l->out, r);
        pairs_append_lease_ttl(l->out, l->lease_ttl_ms);
        pairs_append_value(l->out, &(struct pairs_value){.value = r->value}, SIZE_MAX);
        break;
    }
    l->count++;
}

/* `next`: the key after which the listing can be continued; empty: it has all keys. */
static void end_json(struct bytes *out, struct view next)
{
    bytes_append_char(out, ']');
    if (next.size > 0) {
        bytes_append_text(out, ",\"next\":\"");
        key_encode(out, next);
        bytes_append_char(out, '"');
    }
    bytes_append_text(out, "}\n");
}

bool listing_write(struct exchange *x, struct service_scan *scan, enum listing_form form, uint64_t limit)
{
    struct listing l = {.x = x, .scan = scan, .form = form, .out = &x->scratch->text};
    uint8_t last_bytes[SERVICE_KEY_MAX];
    struct view last = NO_KEY;
    struct record r;
    bool has_more = false, scan_has_ended = false;

    CHECK(limit > 0);
    bytes_reset(l.out);
    if (form == FORM_JSON)
        bytes_append_text(l.out, "{\"items\":[");
    while (l.count < limit && next_record(&l, &r))
        append_item(&l, &r);
    if (l.count == limit) {
        CHECK(r.key.size <= sizeof last_bytes);
        last = view_of(memcpy(last_bytes, r.key.data, r.key.size), r.key.size);
        has_more = next_record(&l, &r);
    }
    if (form == FORM_JSON)
        end_json(l.out, has_more ? last : NO_KEY);
    service_scan_close(scan, &scan_has_ended);
    return scan_has_ended || has_more || x->head->method == METHOD_HEAD;
}

/* ---- the handler ---- */

static enum listing_form form_of(const struct http_request *request)
{
    if (client_prefers(request, TYPE_NDJSON, TYPE_JSON) && client_prefers(request, TYPE_NDJSON, "text/plain"))
        return FORM_PAIRS;
    if (client_prefers(request, TYPE_JSON, "text/plain"))
        return FORM_JSON;
    return FORM_TEXT;
}

static void send_listing(struct exchange *x, struct service_scan *scan, uint64_t limit)
{
    const enum listing_form form = form_of(x->request);

    if (listing_write(x, scan, form, limit))
        pieces_end(x, form_types[form]);
    else
        pieces_break_off(x, "the listing took too long: read it in parts with limit= and after=");
}

void api_listing_get(struct exchange *x)
{
    enum service_consistency consistency;
    uint64_t limit = LISTING_NO_LIMIT;
    uint8_t after_bytes[SERVICE_KEY_MAX];
    struct view after;
    struct service_scan *scan;

    if (!exchange_consistency(x, &consistency))
        return;
    if (query_has(x->head->query, "since")) {
        answer_invalid(x->request, "since is for a stream of changes: add &watch");
        return;
    }
    if (!exchange_limit(x, &limit) || !past_take_moment(x, "at", &x->at))
        return;
    if (!exchange_prefix(x) || !exchange_key_parameter(x, "after", after_bytes, &after))
        return;
    scan = listing_open(x, after, consistency);
    if (scan != NULL)
        send_listing(x, scan, limit);
}
