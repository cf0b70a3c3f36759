/* GET /db/: listings.
 *
 * - prefix= and after= are percent-decoded once, with "+" as a space; limit= is a number from 1.
 *   Keys are percent-encoded in all three forms (key.h), so that they can be used after /db/,
 *   prefix= or after= as they are. JSON: {"items":[{"key":..,"etag":N},..],"next":KEY}, with "next"
 *   only if the limit ended the listing: after=KEY continues it. NDJSON: a line
 *   {"key":..,"etag":N,"value":..} for each key, with "value_base64" if the value is not UTF-8.
 * - With `folders`, the keys that have a slash after the prefix appear as their folder, once. The
 *   range seeks past each folder, so its cost does not depend on the keys within.
 * - A listing is sent in pieces (pieces.h). It ends incomplete after 30 s, or because the server
 *   stops. */
#include "api/kv/listing.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#include "api/exchange/access.h"
#include "api/exchange/pieces.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/history/past.h"
#include "api/limits.h"
#include "api_common/json_text.h"
#include "base/check.h"
#include "base/text.h"
#include "front/http_response.h"
#include "wire/jsonl/jsonl.h"
#include "wire/key.h"
#include "wire/txn.h"

static const char *const form_types[] = {
    [FORM_TEXT] = TYPE_TEXT, [FORM_JSON] = TYPE_JSON, [FORM_JSON_LINES] = TYPE_NDJSON};

struct listing {
    struct exchange *x;
    struct service_range *range;
    const struct listing_query *query;
    struct bytes *out;
    uint64_t count;
    struct bytes last;     /* the key or folder that was listed last */
    struct bytes wanted;   /* query->contains, in lower case */
    struct bytes compared; /* a key, in lower case */

    /* The present item. */
    struct record record;
    struct view folder; /* it stands for the record; empty: the record is listed itself */
    uint64_t lease_ttl_ms;
};

/* ---- the range ---- */

/* A key of the prefix up to its first slash after that; empty: it is in no folder. */
static struct view folder_of(struct view prefix, struct view key)
{
    const uint8_t *slash = memchr(key.data + prefix.size, '/', key.size - prefix.size);

    return slash != NULL ? view_of(key.data, (size_t)(slash - key.data) + 1) : NO_KEY;
}

/* The least key that may be listed. The page before has left its bookmark at just this one. */
static struct view first_key(struct view prefix, const struct listing_query *query, uint8_t buffer[COMMAND_KEY_MAX + 1])
{
    const struct view after = query->after;

    if (after.size == 0 || view_compare(after, prefix) < 0)
        return prefix;
    if (query->has_folders && view_starts_with(after, prefix) && folder_of(prefix, after).size > 0)
        return txn_prefix_end(folder_of(prefix, after), buffer);
    memcpy(buffer, after.data, after.size);
    buffer[after.size] = 0;
    return view_of(buffer, after.size + 1);
}

struct service_range *listing_open(struct exchange *x, const struct listing_query *query,
                                   enum service_consistency consistency)
{
    uint8_t first_bytes[COMMAND_KEY_MAX + 1], end_bytes[COMMAND_KEY_MAX];
    const struct service_range_query of_range = {
        .keys = {first_key(x->key, query, first_bytes), txn_prefix_end(x->key, end_bytes)},
        .at = x->at,
        .is_in_parts = query->limit != LISTING_NO_LIMIT,
        .omits_values = query->form != FORM_JSON_LINES && query->preview_bytes == 0};
    struct service_range *range = NULL;

    CHECK(http_request_is_in_worker(x->request));
    if (!access_may(x, PERMISSION_READ, x->key))
        return NULL;
    range = service_range_open(x->api->node, consistency, &of_range, &x->scratch->result);
    if (!access_still_holds(x)) {
        service_range_close(range);
        return NULL;
    }
    http_response_number(x->request, "Raftd-Max-Value-Size", x->api->options.max_value_size);
    if (x->at.kind != AS_OF_CURRENT)
        past_add_header(x);
    return result_is_ok(x, OPERATION_READ) ? range : NULL;
}

/* ---- which items there are ---- */

static void set_to_lower_case(struct bytes *out, struct view text)
{
    bytes_reset(out);
    bytes_append(out, text.data, text.size);
    for (size_t i = 0; i < out->size; i++)
        out->data[i] = (uint8_t)tolower(out->data[i]);
}

static bool is_wanted(struct listing *l, struct view key)
{
    const struct view rest = view_of(key.data + l->x->key.size, key.size - l->x->key.size);

    if (l->wanted.size == 0)
        return true;
    if (rest.size < l->wanted.size)
        return false;
    set_to_lower_case(&l->compared, rest);
    return memmem(l->compared.data, l->compared.size, l->wanted.data, l->wanted.size) != NULL;
}

static void pass_folder(struct listing *l)
{
    uint8_t buffer[COMMAND_KEY_MAX];

    service_range_seek(l->range, txn_prefix_end(l->folder, buffer));
}

static bool next_item(struct listing *l)
{
    struct service_result *result = &l->x->scratch->result;

    if (!pieces_send_if_full(l->x, form_types[l->query->form]))
        return false;
    do {
        if (!service_range_next(l->range, &l->record, result))
            return false;
    } while (!is_wanted(l, l->record.key));
    l->folder = l->query->has_folders ? folder_of(l->x->key, l->record.key) : NO_KEY;
    if (l->folder.size > 0) {
        pass_folder(l);
        return true;
    }
    if (l->query->form == FORM_TEXT) /* it shows only keys */
        return true;
    return service_range_lease_ttl(l->range, &l->record, &l->lease_ttl_ms, result);
}

/* The range goes back to this place when it closes, so that its bookmark serves the next page. */
static bool has_another_item(struct listing *l)
{
    service_range_mark(l->range);
    return next_item(l);
}

/* ---- their text ---- */

static void append_preview(struct listing *l)
{
    const struct view value = l->record.value;

    json_text_number(l->out, "size", value.size);
    json_text_name(l->out, "preview");
    bytes_append_char(l->out, '"');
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
        jsonl_append_head(l->out, r);
        jsonl_append_lease_ttl(l->out, l->lease_ttl_ms);
        if (l->query->preview_bytes > 0)
            append_preview(l);
        json_text_end(l->out);
        break;
    case FORM_JSON_LINES:
        jsonl_append_head(l->out, r);
        jsonl_append_lease_ttl(l->out, l->lease_ttl_ms);
        jsonl_append_value(l->out, &(struct jsonl_value){.value = r->value}, SIZE_MAX);
        break;
    }
}

static void append_folder(struct listing *l)
{
    const enum listing_form form = l->query->form;

    if (form == FORM_TEXT) {
        key_encode(l->out, l->folder);
    } else {
        json_text_begin(l->out);
        json_text_key(l->out, "folder", l->folder);
        json_text_end(l->out);
    }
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

static void begin_json(struct bytes *out)
{
    json_text_begin(out);
    json_text_name(out, "items");
    bytes_append_char(out, '[');
}

/* `next`: the key after which the listing can be continued; empty: it has all keys. */
static void end_json(struct bytes *out, struct view next)
{
    bytes_append_char(out, ']');
    if (next.size > 0)
        json_text_key(out, "next", next);
    json_text_end_line(out);
}

bool listing_write(struct exchange *x, struct service_range *range, const struct listing_query *query)
{
    struct listing l = {.x = x, .range = range, .query = query, .out = &x->scratch->text};
    struct service_result *result = &x->scratch->result;
    bool has_more = false, has_ended = false;

    CHECK(query->limit > 0);
    bytes_init(&l.last, COMMAND_KEY_MAX);
    bytes_init(&l.wanted, COMMAND_KEY_MAX);
    bytes_init(&l.compared, COMMAND_KEY_MAX);
    set_to_lower_case(&l.wanted, query->contains);

    bytes_reset(l.out);
    if (query->form == FORM_JSON)
        begin_json(l.out);
    while (l.count < query->limit && next_item(&l))
        append_item(&l);
    if (l.count == query->limit)
        has_more = has_another_item(&l);
    if (query->form == FORM_JSON)
        end_json(l.out, has_more ? bytes_view(&l.last) : NO_KEY);
    has_ended = result->code == SERVICE_NOT_FOUND;
    if (has_ended)
        result->code = SERVICE_OK;

    service_range_close(range);
    bytes_clear(&l.compared);
    bytes_clear(&l.wanted);
    bytes_clear(&l.last);
    return has_ended || has_more || x->head->method == METHOD_HEAD;
}

/* ---- the handler ---- */

static enum listing_form form_of(const struct http_request *request)
{
    if (client_prefers(request, TYPE_NDJSON, TYPE_JSON) && client_prefers(request, TYPE_NDJSON, "text/plain"))
        return FORM_JSON_LINES;
    if (client_prefers(request, TYPE_JSON, "text/plain"))
        return FORM_JSON;
    return FORM_TEXT;
}

static bool take_preview(struct exchange *x, struct listing_query *query)
{
    if (query_number(x->head->query, "preview", LISTING_PREVIEW_MAX_BYTES, &query->preview_bytes) != 0) {
        response_send_invalid(x->request, "preview takes a number of bytes from 1 to %d", LISTING_PREVIEW_MAX_BYTES);
        return false;
    }
    if (query->preview_bytes > 0 && query->form != FORM_JSON) {
        response_send_invalid(x->request, "preview needs the header \"Accept: application/json\"");
        return false;
    }
    return true;
}

static void send_listing(struct exchange *x, struct service_range *range, const struct listing_query *query)
{
    if (listing_write(x, range, query))
        pieces_end(x, form_types[query->form]);
    else if (http_response_status(x->request) == 0 && x->scratch->result.code != SERVICE_TOO_LONG)
        refuse_result(x, OPERATION_READ);
    else
        pieces_break_off(x, "the listing took too long: read it in parts with limit= and after=");
}

void api_listing_get(struct exchange *x)
{
    struct listing_query query = {.form = form_of(x->request), .limit = LISTING_NO_LIMIT};
    enum service_consistency consistency;
    uint8_t after_bytes[COMMAND_KEY_MAX], contains_bytes[COMMAND_KEY_MAX];
    struct service_range *range = NULL;

    if (!exchange_consistency(x, &consistency))
        return;
    if (query_has(x->head->query, "since")) {
        response_send_invalid(x->request, "since applies only to a watch: add &watch");
        return;
    }
    if (!exchange_limit(x, &query.limit) || !past_take_as_of(x, "at", &x->at))
        return;
    if (!exchange_prefix(x) || !exchange_key_parameter(x, "after", after_bytes, &query.after))
        return;
    if (!exchange_key_parameter(x, "contains", contains_bytes, &query.contains))
        return;
    if (!exchange_flag(x, "folders", &query.has_folders) || !take_preview(x, &query))
        return;
    range = listing_open(x, &query, consistency);
    if (range != NULL)
        send_listing(x, range, &query);
}
