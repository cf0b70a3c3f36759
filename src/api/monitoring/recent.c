/* GET /events and GET /samples: this member's recent past. Both give times as uptime, so a client
 * can align the responses of several members despite clock skew. */
#include <inttypes.h>
#include <stdlib.h>

#include "api/exchange/json_fields.h"
#include "api/handlers.h"
#include "api_common/samples.h"
#include "auth/users.h"
#include "base/advice.h"
#include "base/clock.h"
#include "base/timestamp.h"
#include "server/service/service_events.h"

/* ---- /events ---- */

static void add_condition(struct exchange *x, json_t *object, const struct service_event *e)
{
    const struct condition_kind *kind = &condition_kinds[e->condition];
    const bool is_cleared = e->message.text[0] == '\0';

    json_add_text(object, "code", kind->code);
    json_add_text(object, "severity", condition_severity(e->condition));
    if (is_cleared)
        json_object_set_new(object, "message", json_sprintf("%s no longer reports %s", e->member, kind->code));
    else if (kind->public_message != NULL && !users_may(x->api->users, &x->user, PERMISSION_ADMIN, NO_KEY))
        json_add_text(object, "message", advice(kind->public_message));
}

static json_t *event_object(struct exchange *x, const struct service_event *e, uint64_t started_wall_ms)
{
    json_t *object =
        json_pack("{s:s, s:I, s:I, s:s, s:s, s:s*, s:s}", "time", timestamp_of(started_wall_ms + e->uptime_ms).text,
                  "uptime_ms", (json_int_t)e->uptime_ms, "term", (json_int_t)e->term, "type", e->type, "member",
                  e->member, "cause", e->cause, "message", e->message.text);

    if (e->index != 0)
        json_add_number(object, "index", e->index);
    if (e->condition != CONDITIONS)
        add_condition(x, object, e);
    return object;
}

void api_events_get(struct exchange *x)
{
    struct service_events *all = service_events(x->api->node);
    const uint64_t started_wall_ms = clock_wall_ms() - all->uptime_ms;
    json_t *list = json_array(), *object = json_object();

    for (unsigned i = 0; i < all->count; i++)
        json_array_append_new(list, event_object(x, &all->list[i], started_wall_ms));
    json_add_number(object, "uptime_ms", all->uptime_ms);
    json_add_number(object, "dropped", all->dropped);
    json_object_set_new(object, "events", list);
    free(all);
    response_send_json(x->request, 200, object, NULL);
}

/* ---- /samples ---- */

/* Printed directly, because a JSON tree would cost the event loop thousands of allocations. */
static void append_sample(struct bytes *out, const struct sample *s)
{
    bytes_printf(out,
                 "{\"uptime_ms\":%" PRIu64 ",\"reads\":%" PRIu64 ",\"writes\":%" PRIu64 ",\"write_us\":%" PRIu64
                 ",\"entries\":%" PRIu64 ",\"syncs\":%" PRIu64 ",\"sync_us\":%" PRIu64 ",\"store_used\":%" PRIu64,
                 s->load.uptime_ms, s->served.reads, s->served.writes, s->served.write_us, s->load.entries,
                 s->load.syncs, s->load.sync_us, s->load.store_used);
    if (s->load.is_leader)
        bytes_printf(out, ",\"lag\":%" PRIu64, s->load.lag);
    bytes_append_char(out, '}');
}

void api_samples_get(struct exchange *x)
{
    const struct samples *all = &x->api->samples;
    const struct sample present = sample_take(x->api->node, x->api->counts);
    struct bytes *out = &x->scratch->text;

    bytes_reset(out);
    bytes_printf(out, "{\"uptime_ms\":%" PRIu64 ",\"samples\":[", present.load.uptime_ms);
    for (unsigned i = 0; i < samples_count(all); i++) {
        append_sample(out, samples_at(all, i));
        bytes_append_char(out, ',');
    }
    append_sample(out, &present);
    bytes_append_text(out, "]}\n");
    response_send(x->request, &(struct response){.status = 200, .type = TYPE_JSON, .body = bytes_view(out)});
}
