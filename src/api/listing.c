/* GET /db/: listings.
 *
 * - prefix= and after= are percent-decoded once, with "+" as a space; limit= is a number from 1.
 *   Keys are percent-encoded in all three forms (key.h), so that they can be used after /db/,
 *   prefix= or after= as they are. JSON: {"items":[{"key":..,"etag":N},..],"next":KEY}, with "next"
 *   only if the limit ended the listing: after=KEY continues it. NDJSON: a line
 *   {"key":..,"etag":N,"value":..} for each key, with "value_base64" if the value is not UTF-8.
 * - With `folders`, the keys that have a slash after the prefix appear as their folder, once. The
 *   scan seeks past each folder, so its cost does not depend on the keys within.
 * - A listing is sent in pieces (pieces.h). It ends incomplete after 30 s, or because the server
 *   stops. */
#include "api/listing.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "api/access.h"
#include "api/handlers.h"
#include "api/past.h"
#include "api/pieces.h"
#include "api/query.h"
#include "api/refusal.h"
#include "base/check.h"
#include "base/text.h"
#include "wire/key.h"
#include "wire/pairs.h"

static const char *const form_types[] = {[FORM_TEXT] = TYPE_TEXT, [FORM_JSON] = TYPE_JSON, [FORM_PAIRS] = TYPE_NDJSON};

#define PREVIEW_MAX_BYTES 1024

struct listing {
    struct exchange *x;
    struct service_scan *scan;
    const struct listing_query *query;
    struct bytes *out;
    uint64_t count;
    struct bytes last;     /* the key or folder that was listed last, or `after` */
    struct bytes wanted;   /* query->contains, in lower case */
    struct bytes compared; /* a key, in lower case */

    /* The present item. */
    struct record record;
    struct view folder; /* it stands for the record; empty: the record is listed itself */
    uint64_t lease_ttl_ms;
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

/* ---- which items there are ---- */

static void set_to_lower_case(struct bytes *out, struct view text)
{
    bytes_reset(out);
    bytes_append(out, text.data, text.size);
    for (size_t i = 0; i < out->size; i++)
        out->data[i] = (uint8_t)tolower(out->data[i]);
}

static struct view after_prefix(const struct listing *l, struct view key)
{
    return view_of(key.data + l->x->key.size, key.size - l->x->key.size);
}

static bool is_wanted(struct listing *l, struct view key)
{
    const struct view rest = after_prefix(l, key);

    if (l->wanted.size == 0)
        return true;
    if (rest.size < l->wanted.size)
        return false;
    set_to_lower_case(&l->compared, rest);
    return memmem(l->compared.data, l->compared.size, l->wanted.data, l->wanted.size) != NULL;
}

/* The key up to its first slash after the prefix; empty: it is in no folder. */
static struct view folder_of(const struct listing *l, struct view key)
{
    const struct view rest = after_prefix(l, key);
    const uint8_t *slash = memchr(rest.data, '/', rest.size);

    if (!l->query->has_folders || slash == NULL)
        return NO_KEY;
    return view_of(key.data, (size_t)(slash - key.data) + 1);
}

static bool next_item(struct listing *l)
{
    if (!pieces_send_if_full(l->x, form_types[l->query->form]))
        return false;
    while (service_scan_next(l->scan, &l->record)) {
        if (!is_wanted(l, l->record.key))
            continue;
        l->folder = folder_of(l, l->record.key);
        if (l->folder.size == 0) {
            if (l->query->form == FORM_TEXT) /* it shows only keys */
                return true;
            return service_scan_lease_ttl(l->scan, &l->record, &l->lease_ttl_ms);
        }
        service_scan_pass(l->scan, l->folder);
        if (view_compare(l->folder, bytes_view(&l->last)) > 0)
            return true;
    }
    return false;
}

/* ---- their text ---- */

static void append_preview(struct listing *l)
{
    const struct view value = l->record.value;

    bytes_printf(l->out, ",\"size\":%zu,\"preview\":\"", value.size);
    text_percent_encode(l->out, view_of(value.data, MIN(value.size, l->query->preview_bytes)));
    bytes_append_char(l->out, '"');
}

static void append_record(struct listing *l)
{
    const struct record *r = &l->record;

    switch (l->query->form) {
    case FORM_TEXT:
        key_encode(l->out, r->key);
        bytes_append_char(l->out, '\n');
        break;
    case FORM_JSON:
        pairs_append_head(l->out, r);
        pairs_append_lease_ttl(l->out, l->lease_ttl_ms);
        if (l->query->preview_bytes > 0)
            append_preview(l);
        bytes_append_char(l->out, '}');
        break;
    case FORM_PAIRS:
        pairs_append_head(l->out, r);
        pairs_append_lease_ttl(l->out, l->lease_ttl_ms);
        pairs_append_value(l->out, &(struct pairs_value){.value = r->value}, SIZE_MAX);
        break;
    }
}

static void append_folder(struct listing *l)
{
    const enum listing_form form = l->query->form;

    if (form != FORM_TEXT)
        bytes_append_text(l->out, "{\"folder\":\"");
    key_encode(l->out, l->folder);
    if (form != FORM_TEXT)
        bytes_append_text(l->out, "\"}");
    if (form != FORM_JSON)
        bytes_append_char(l->out, '\n');
}

static void set_last(struct listing *l, struct view name)
{
    bytes_reset(&l->last);
    bytes_append(&l->last, name.data, name.size);
}

static void append_item(struct listing *l)
{
    if (l->query->form == FORM_JSON && l->count > 0)
        bytes_append_char(l->out, ',');
    if (l->folder.size > 0) {
        append_folder(l);
        set_last(l, l->folder);
    } else {
        append_record(l);
        set_last(l, l->record.key);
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

bool listing_write(struct exchange *x, struct service_scan *scan, const struct listing_query *query)
{
    struct listing l = {.x = x, .scan = scan, .query = query, .out = &x->scratch->text};
    bool has_more = false, scan_has_ended = false;

    CHECK(query->limit > 0);
    bytes_init(&l.last, SERVICE_KEY_MAX);
    bytes_init(&l.wanted, SERVICE_KEY_MAX);
    bytes_init(&l.compared, SERVICE_KEY_MAX);
    set_last(&l, query->after);
    set_to_lower_case(&l.wanted, query->contains);

    bytes_reset(l.out);
    if (query->form == FORM_JSON)
        bytes_append_text(l.out, "{\"items\":[");
    while (l.count < query->limit && next_item(&l))
        append_item(&l);
    if (l.count == query->limit)
        has_more = next_item(&l);
    if (query->form == FORM_JSON)
        end_json(l.out, has_more ? bytes_view(&l.last) : NO_KEY);

    service_scan_close(scan, &scan_has_ended);
    bytes_clear(&l.compared);
    bytes_clear(&l.wanted);
    bytes_clear(&l.last);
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

static bool take_preview(struct exchange *x, struct listing_query *query)
{
    if (query_number(x->head->query, "preview", PREVIEW_MAX_BYTES, &query->preview_bytes) != 0) {
        answer_invalid(x->request, "preview takes a number of bytes from 1 to %d", PREVIEW_MAX_BYTES);
        return false;
    }
    if (query->preview_bytes > 0 && query->form != FORM_JSON) {
        answer_invalid(x->request, "preview needs the header \"Accept: application/json\"");
        return false;
    }
    return true;
}

static void send_listing(struct exchange *x, struct service_scan *scan, const struct listing_query *query)
{
    if (listing_write(x, scan, query))
        pieces_end(x, form_types[query->form]);
    else
        pieces_break_off(x, "the listing took too long: read it in parts with limit= and after=");
}

void api_listing_get(struct exchange *x)
{
    struct listing_query query = {.form = form_of(x->request), .limit = LISTING_NO_LIMIT};
    enum service_consistency consistency;
    uint8_t after_bytes[SERVICE_KEY_MAX], contains_bytes[SERVICE_KEY_MAX];
    struct service_scan *scan;

    if (!exchange_consistency(x, &consistency))
        return;
    if (query_has(x->head->query, "since")) {
        answer_invalid(x->request, "since is for a stream of changes: add &watch");
        return;
    }
    if (!exchange_limit(x, &query.limit) || !past_take_moment(x, "at", &x->at))
        return;
    if (!exchange_prefix(x) || !exchange_key_parameter(x, "after", after_bytes, &query.after))
        return;
    if (!exchange_key_parameter(x, "contains", contains_bytes, &query.contains))
        return;
    if (!exchange_flag(x, "folders", &query.has_folders) || !take_preview(x, &query))
        return;
    scan = listing_open(x, query.after, consistency);
    if (scan != NULL)
        send_listing(x, scan, &query);
}
