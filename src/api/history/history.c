/* GET /history/KEY and /history/: the changes of keys, the newest first, as JSON Lines.
 *
 * - A line is that of a watch, with "time", "user" and "client" as far as they are known.
 * - With `summary` there is a line for each revision instead, which counts its changes.
 * - If limit= has ended the response, the last line is {"next":"REVISION.N"}, for before=.
 * - A search also ends when it has looked at its share of rows, with {"next":"REVISION"}. */
#include <inttypes.h>
#include <stdio.h>

#include "api/exchange/access.h"
#include "api/exchange/pieces.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/history/filter_query.h"
#include "api/history/past.h"
#include "api/limits.h"
#include "api_common/json_text.h"
#include "base/text.h"
#include "base/timestamp.h"
#include "server/service/service_history.h"
#include "wire/jsonl/jsonl.h"
#include "wire/key.h"
#include "wire/txn.h"

struct history_response {
    struct exchange *x;
    struct bytes *out;
    struct filter_query choice;
    struct service_changes_query query;
    struct bytes permissions; /* of a user who may not read all keys */
    uint64_t limit;           /* of lines */
    bool is_summary;

    struct service_changes *changes;
    struct history_change change; /* the next one that is to be shown ... */
    bool has_change;              /* ... unless they have ended */
};

static void advance(struct history_response *h)
{
    h->has_change = service_changes_next(h->changes, &h->change);
}

/* ---- lines ---- */

/* Ends the object of a record, and its line. */
static void end_record(struct history_response *h, const struct record *r)
{
    if (h->query.with_values)
        jsonl_append_value(h->out, &(struct jsonl_value){.value = r->value}, SIZE_MAX);
    else
        json_text_end_line(h->out);
}

static void append_previous(struct history_response *h)
{
    struct record previous = h->change.previous;

    previous.key = h->change.record.key;
    json_text_name(h->out, "previous");
    jsonl_append_head(h->out, &previous);
    end_record(h, &previous);
    h->out->size--; /* the line goes on */
    if (previous.lease != 0)
        json_text_flag(h->out, "previous_leased", true);
}

static void append_change(struct history_response *h)
{
    const struct history_change *change = &h->change;

    jsonl_append_head(h->out, &change->record);
    jsonl_append_origin(h->out, &change->origin);
    if (h->query.with_previous && history_record_is_unknown(&change->previous))
        json_text_flag(h->out, "previous_compacted", true);
    else if (h->query.with_previous && record_exists(&change->previous))
        append_previous(h);
    if (change->record.lease != 0)
        json_text_flag(h->out, "leased", true);
    switch (change->kind) {
    case KEY_SET:
        end_record(h, &change->record);
        break;
    case KEY_DELETED:
        json_text_flag(h->out, "deleted", true);
        json_text_end_line(h->out);
        break;
    case KEY_EXPIRED:
        json_text_flag(h->out, "deleted", true);
        json_text_flag(h->out, "expired", true);
        json_text_end_line(h->out);
        break;
    }
    advance(h);
}

/* The changes come backwards, so the revision's first key is the last that is seen. */
static void append_revision(struct history_response *h)
{
    const uint64_t revision = h->change.position.revision;
    bytes_auto_t first_key = {.limit = COMMAND_KEY_MAX};
    uint64_t counts[CHANGE_KINDS] = {};

    json_text_begin(h->out);
    json_text_number(h->out, "revision", revision);
    jsonl_append_origin(h->out, &h->change.origin);
    while (h->has_change && h->change.position.revision == revision) {
        counts[change_kind_of(h->change.kind, h->change.previous.revision)]++;
        bytes_reset(&first_key);
        bytes_append(&first_key, h->change.record.key.data, h->change.record.key.size);
        advance(h);
    }
    for (enum change_kind kind = CHANGE_CREATED; kind < CHANGE_KINDS; kind++)
        json_text_number(h->out, change_kind_names[kind], counts[kind]);
    json_text_key(h->out, "key", bytes_view(&first_key));
    json_text_end_line(h->out);
}

static void append_next_page(struct history_response *h)
{
    struct service_page page;
    char next[sizeof "18446744073709551615.18446744073709551615"];

    if (h->has_change) {
        page = service_changes_page(h->changes);
        snprintf(next, sizeof next, "%" PRIu64 ".%" PRIu64, page.revision, page.passed);
    } else if (service_changes_rest(h->changes, &page)) {
        snprintf(next, sizeof next, "%" PRIu64, page.revision);
    } else {
        return;
    }
    json_text_begin(h->out);
    json_text_string(h->out, "next", view_of_text(next));
    json_text_end_line(h->out);
}

/* ---- the response ---- */

static void write_lines(struct history_response *h)
{
    bytes_reset(h->out);
    advance(h);
    for (uint64_t lines = 0; h->has_change && lines < h->limit; lines++) {
        if (!pieces_send_if_full(h->x, TYPE_NDJSON))
            return;
        if (h->is_summary)
            append_revision(h);
        else
            append_change(h);
    }
    append_next_page(h);
}

static bool still_may_read(struct history_response *h)
{
    if (h->choice.rows.more_prefixes.size > 0 && h->query.filter == NULL)
        return filter_query_is_allowed(h->x, PERMISSION_READ, &h->choice);
    return access_still_holds(h->x);
}

static void send_changes(struct history_response *h)
{
    h->query.choice = h->choice.rows;
    service_changes_open(h->x->api->node, &h->query, &h->changes, &h->x->scratch->result);
    if (!result_is_ok(h->x, OPERATION_READ))
        return;
    if (!still_may_read(h)) {
        (void)service_changes_close(h->changes);
        return;
    }
    write_lines(h);
    if (service_changes_close(h->changes)) {
        pieces_end(h->x, TYPE_NDJSON);
        return;
    }
    bytes_reset(h->out); /* the last line of a summary may not have counted all */
    pieces_break_off(h->x, "reading the history took too long: read it in parts with limit= and before=");
}

/* ---- the request ---- */

static bool take_page(struct exchange *x, struct service_page *out)
{
    struct view value;

    if (!text_query(x->head->query, "before", &value) || query_page(value, out) == 0)
        return true;
    response_send_invalid(x->request, "before takes a revision, or the value of \"next\" in the last line of a page");
    return false;
}

static bool take_form(struct exchange *x, struct history_response *h)
{
    bool only_keys = false;

    if (!exchange_flag(x, "summary", &h->is_summary) || !exchange_flag(x, "keys", &only_keys))
        return false;
    if (!exchange_flag(x, "previous", &h->query.with_previous))
        return false;
    if (h->is_summary && h->query.with_previous) {
        response_send_invalid(x->request, "a summary has no values: omit summary or previous");
        return false;
    }
    h->query.with_values = !only_keys && !h->is_summary;
    return true;
}

static bool is_backwards(struct service_as_of since, struct service_as_of until)
{
    if (since.kind != until.kind)
        return false;
    return since.kind == AS_OF_TIME ? since.time_ms > until.time_ms : since.revision > until.revision;
}

static bool take_search(struct exchange *x, struct history_response *h)
{
    struct service_changes_query *q = &h->query;
    const struct history_choice *rows = &h->choice.rows;

    if (!past_take_as_of(x, "since", &q->since) || !past_take_as_of(x, "until", &q->until))
        return false;
    if (is_backwards(q->since, q->until)) {
        response_send_invalid(x->request, "since is later than until: since must be the start of the range");
        return false;
    }
    if (!filter_query_take_user(x, "user", &h->choice) || !filter_query_take_kinds(x, &h->choice))
        return false;
    q->is_search = q->since.kind != AS_OF_CURRENT || q->until.kind != AS_OF_CURRENT;
    if (rows->user.size > 0 || rows->kinds != 0)
        q->is_search = true;
    return true;
}

/* All but the keys. */
static bool take_parameters(struct exchange *x, struct history_response *h)
{
    *h = (struct history_response){.x = x, .out = &x->scratch->text, .limit = HISTORY_LIMIT_DEFAULT};
    if (!exchange_consistency(x, &h->query.consistency) || !exchange_limit(x, &h->limit))
        return false;
    if (!past_take_revision(x, "revision", &h->query.revision) || !take_page(x, &h->query.page))
        return false;
    return take_form(x, h) && take_search(x, h);
}

void api_history_get_key(struct exchange *x)
{
    struct history_response h;

    if (query_has(x->head->query, "prefix")) {
        response_send_invalid(x->request,
                              "/history/KEY takes no prefix: GET /history/?prefix=P lists the changes of many keys");
        return;
    }
    if (!take_parameters(x, &h) || !exchange_key_of_path(x) || !access_may_key(x, PERMISSION_READ, x->key))
        return;
    h.query.keys = (struct key_span){.key = x->key};
    send_changes(&h);
}

static bool user_may_read(void *exchange, struct view key)
{
    const struct exchange *x = exchange;

    return users_may_key(x->api->users, &x->user, PERMISSION_READ, key);
}

/* A user cannot know beforehand which keys a revision or a search has, so it gets those that it may
 * read. */
static bool heed_permissions(struct exchange *x, struct history_response *h)
{
    const bool finds_keys = h->query.revision != 0 || h->query.is_search;

    if (!finds_keys || !h->choice.has_all_keys || users_may(x->api->users, &x->user, PERMISSION_READ, ALL_KEYS))
        return filter_query_is_allowed(x, PERMISSION_READ, &h->choice);
    access_record_read(x, ALL_KEYS);
    h->query.filter = user_may_read;
    h->query.context = x;
    bytes_init(&h->permissions, BYTES_NO_LIMIT);
    users_list_ranges(x->api->users, &x->user, PERMISSION_READ, &h->permissions);
    h->query.filter_id = bytes_view(&h->permissions);
    return true;
}

static void send_prefixes(struct exchange *x, struct history_response *h)
{
    uint8_t end_bytes[COMMAND_KEY_MAX];

    if (h->choice.rows.more_prefixes.size > 0) {
        h->query.is_search = true;
        h->query.keys = (struct key_span){.end = TXN_END_OF_KEYS};
    } else {
        h->query.keys = (struct key_span){.key = x->key, .end = txn_prefix_end(x->key, end_bytes)};
    }
    if (heed_permissions(x, h))
        send_changes(h);
}

void api_history_get_prefix(struct exchange *x)
{
    struct history_response h;

    if (take_parameters(x, &h) && filter_query_take_prefixes(x, &h.choice))
        send_prefixes(x, &h);
    filter_query_clear(&h.choice);
    bytes_clear(&h.permissions);
}
