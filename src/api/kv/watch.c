/* GET /db/?watch: the beginning of a watch, which watch_lines.c continues.
 *
 * The event loop first waits for a quorum, so that thousands of watches without one hold no worker.
 * Then a watch with since= begins at once, and any other with a listing by a worker. */
#include <inttypes.h>
#include <stdio.h>

#include "api/exchange/access.h"
#include "api/exchange/query.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/kv/listing.h"
#include "api/kv/watch_lines.h"
#include "api_common/feed.h"
#include "base/text.h"
#include "front/http_response.h"
#include "front/stream.h"

/* A value that is neither true nor false counts, too, so that the handler refuses it. */
bool watch_is_requested(const struct exchange *x)
{
    bool watches = false;

    return query_flag(x->head->query, "watch", &watches) != 0 || watches;
}

static void begin_response(struct exchange *x)
{
    x->request->response.closes = true;
    response_add_headers(x->request, TYPE_NDJSON, &x->scratch->result.stamp);
    response_add_no_buffering(x->request);
    http_response_begin(x->request, 200);
}

static void continue_as_stream(struct exchange *x)
{
    if (x->head->method != METHOD_HEAD)
        http_response_continue(x->request, &watch_lines_protocol);
}

/* ---- from a listing on ---- */

/* The listing need not ask a quorum again. If it fails on the way, the connection just ends. */
static void list_keys(struct exchange *x)
{
    const struct listing_query query = {.form = FORM_JSON_LINES, .limit = LISTING_NO_LIMIT};
    struct service_range *range = listing_open(x, &query, SERVICE_STALE);
    struct bytes *rest = &x->scratch->text;

    if (range == NULL)
        return;
    begin_response(x);
    if (!listing_write(x, range, &query))
        return;
    x->watch_since = x->scratch->result.stamp.index;
    watch_lines_append_revision(rest, x->watch_since);
    if (http_response_write(x->request, bytes_view(rest)))
        continue_as_stream(x);
}

static void begin_with_listing(struct exchange *x)
{
    if (result_is_ok(x, OPERATION_READ))
        exchange_in_worker(x, list_keys);
}

/* ---- from a revision on ---- */

static void refuse_as_compacted(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;

    result->metadata = feed_reach(&x->api->watches.feed).metadata;
    result->code = SERVICE_COMPACTED;
    snprintf(result->text, sizeof result->text,
             "the history does not contain all changes after revision %" PRIu64
             ", because the compact revision is %" PRIu64 ": retry without since",
             x->watch_since, result->metadata.compact_revision);
    refuse_result(x, OPERATION_READ);
}

static void begin_at_revision(struct exchange *x)
{
    if (!feed_admits(&x->api->watches.feed, x->watch_since)) {
        refuse_as_compacted(x);
        return;
    }
    begin_response(x);
    continue_as_stream(x);
}

/* After a linearizable barrier this member has every revision that its cluster has given out. A
 * higher one is of another cluster, and waiting for it would skip the changes on the way there. */
static bool lacks_revision(const struct exchange *x)
{
    struct service_stamp present; /* the barrier's own stamp is from before it has waited */

    service_stamp(x->api->node, &present);
    return x->watch_since > present.index;
}

static void after_confirmation(struct exchange *x)
{
    if (!result_is_ok(x, OPERATION_READ))
        return;
    if (lacks_revision(x)) {
        response_send_error(x->request, 410, "gone",
                            "this cluster has not reached revision %" PRIu64
                            ", which may belong to an earlier cluster: retry without since",
                            x->watch_since);
        return;
    }
    begin_at_revision(x);
}

/* Only the leader can tell whether a member that lacks the revision is merely behind. */
static void after_stale_barrier(struct exchange *x)
{
    if (!result_is_ok(x, OPERATION_READ))
        return;
    if (lacks_revision(x))
        exchange_barrier(x, SERVICE_CAUGHT_UP, after_confirmation);
    else
        begin_at_revision(x);
}

/* ---- the handler ---- */

/* Sets x->watch_since, if there is such a parameter. */
static bool take_since(struct exchange *x)
{
    struct view since;

    if (text_query(x->head->query, "since", &since) && view_equal(since, view_of_text("0")))
        return true;
    if (query_number(x->head->query, "since", INT64_MAX, &x->watch_since) == 0)
        return true;
    response_send_invalid(x->request, "since takes a revision, in digits without quotes");
    return false;
}

/* Sets x->watch_has_details. A listing has no details, because a key's origin may be compacted. */
static bool take_details(struct exchange *x)
{
    if (!exchange_flag(x, "details", &x->watch_has_details))
        return false;
    if (!x->watch_has_details || query_has(x->head->query, "since"))
        return true;
    response_send_invalid(x->request, "details needs since=N: use the Raftd-Index of a backup or a listing");
    return false;
}

/* Sets x->watch_has_users. It is a header because release 0.9.0 refuses unknown parameters. */
static bool take_users(struct exchange *x)
{
    const struct view header = x->head->fields.headers[HEADER_USERS];

    x->watch_has_users = header.size > 0;
    if (!x->watch_has_users)
        return true;
    if (x->watch_has_details && view_equal(header, view_of_text("included")))
        return true;
    response_send_invalid(x->request, "the header Raftd-Users takes the value included, and needs details");
    return false;
}

void api_watch_get(struct exchange *x)
{
    enum service_consistency consistency;
    bool watches = false;

    if (!exchange_consistency(x, &consistency) || !exchange_flag(x, "watch", &watches))
        return;
    if (query_has(x->head->query, "at")) {
        response_send_invalid(x->request, "a watch takes no at: list the keys with at=N, and then watch with since=N");
        return;
    }
    if (query_has(x->head->query, "after") || query_has(x->head->query, "limit")) {
        response_send_invalid(x->request, "a watch takes prefix, since and stale, not after or limit");
        return;
    }
    if (!take_details(x) || !take_users(x))
        return;
    if (!take_since(x) || !exchange_prefix(x) || !access_may(x, PERMISSION_READ, x->key))
        return;
    if (!query_has(x->head->query, "since"))
        exchange_barrier(x, consistency, begin_with_listing);
    else if (consistency == SERVICE_STALE)
        exchange_barrier(x, consistency, after_stale_barrier);
    else
        exchange_barrier(x, consistency, after_confirmation);
}
