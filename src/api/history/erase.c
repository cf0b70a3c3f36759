/* POST /erase: discards the history up to a revision, and makes all members erase its values.
 *
 * The response is {"revision","changes","counted","first_time","last_time","pending"}. It describes
 * the discarded changes, and lists the members that have not finished. It does not wait for them,
 * so a client repeats the request as a dry run. */
#include <stdlib.h>

#include "api/exchange/body.h"
#include "api/exchange/json_fields.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/history/past.h"
#include "base/check.h"
#include "base/timestamp.h"
#include "server/service/limits.h"
#include "server/service/service_history.h"

static void add_time(json_t *object, const char *name, uint64_t time_ms)
{
    if (time_ms != 0)
        json_add_text(object, name, timestamp_of(time_ms).text);
}

static bool has_never_started(const struct service_member *m)
{
    return m->client[0] == '\0' && m->last_contact_ms < 0 && !m->is_from_etcd;
}

static const char *state_of(const struct service_member *m, bool has_begun)
{
    if (!m->active)
        return "unreachable";
    if (!has_begun)
        return "not_begun";
    return m->is_erasure_blocked ? "blocked" : "working";
}

static json_t *pending_members(struct node *node, uint64_t revision, bool has_begun)
{
    struct service_cluster *c = xmalloc(sizeof *c);
    json_t *pending = json_array();

    service_cluster(node, c);
    for (const struct service_member *m = c->members; m < c->members + c->count; m++)
        if (m->erased < revision && !has_never_started(m))
            json_array_append_new(pending, json_pack("{s:s, s:s}", "name", m->name, "state", state_of(m, has_begun)));
    free(c);
    return pending;
}

static json_t *erasure_object(uint64_t revision, const struct history_extent *lost)
{
    json_t *object = json_object();

    json_add_number(object, "revision", revision);
    json_add_number(object, "changes", lost->changes);
    json_add_flag(object, "counted", lost->is_counted);
    add_time(object, "first_time", lost->first_ms);
    add_time(object, "last_time", lost->last_ms);
    return object;
}

static bool take_request(struct exchange *x, uint64_t *revision, bool *is_dry_run)
{
    if (body_is_announced(x)) { /* "curl -d dry-run" must not erase */
        response_send_invalid(x->request, "POST /erase takes no body: parameters follow the ?");
        return false;
    }
    if (!past_take_revision(x, "revision", revision) || !exchange_flag(x, "dry-run", is_dry_run))
        return false;
    if (*revision == 0) {
        response_send_invalid(x->request, "specify ?revision=N, the change that replaced or deleted the value");
        return false;
    }
    return true;
}

void api_erase_post(struct exchange *x)
{
    struct service_result *result = &x->scratch->result;
    struct service_write erasure = {.op = SERVICE_ERASE, .origin = exchange_origin(x)};
    struct history_extent lost;
    bool is_dry_run = false;

    if (!take_request(x, &erasure.compact_revision, &is_dry_run))
        return;
    service_erase_plan(x->api->node, erasure.compact_revision, &lost, result);
    if (result->code == SERVICE_OK && !is_dry_run)
        service_write(x->api->node, &erasure, SERVICE_DEADLINE_MS, result);
    if (!result_is_ok(x, OPERATION_WRITE))
        return;

    const bool has_begun = !is_dry_run || result->metadata.erased >= erasure.compact_revision;
    json_t *object = erasure_object(erasure.compact_revision, &lost);
    json_object_set_new(object, "pending", pending_members(x->api->node, erasure.compact_revision, has_begun));
    response_send_json(x->request, 200, object, &result->stamp);
}
