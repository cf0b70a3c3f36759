/* /cluster and /cluster/leader: the state of the cluster, and leadership transfer.
 *
 * - GET /cluster: {"cluster":ID,"term":N,"leader":NAME|null,"leader_id":ID|null,"commit":N,
 *   "config_index":N,"members":[..]}. A member is
 *   {"id":..,"name":..,"role":"leader"|"follower"|"learner","voter":bool,
 *   "client":HOST:PORT,"peer":HOST:PORT}, where known also "version", and "tls":true. The leader
 *   adds for every member, and others for themselves, "match","lag","last_contact_ms" (null:
 *   never),"active", and "map_agrees","map_index": whether its store equals the leader's, and the
 *   index at which they were compared. "full":true is a member that lacks space.
 * - POST /cluster/leader: the body is a name or id as text, {"name":..} or {"id":..}; empty: the
 *   leader chooses. 200 without a body; members other than the leader answer 307. */
#include <stdlib.h>

#include "api/exchange/body.h"
#include "api/exchange/json_body.h"
#include "api/exchange/json_fields.h"
#include "api/exchange/refusal.h"
#include "api/handlers.h"
#include "api/limits.h"
#include "base/check.h"
#include "base/text.h"
#include "server/service/limits.h"
#include "server/service/service_json.h"

static json_t *member_object(const struct service_member *m)
{
    json_t *object =
        json_pack("{s:I, s:s, s:s, s:b, s:s, s:s, s:s, s:s*, s:o*}", "id", (json_int_t)m->id, "name", m->name, "role",
                  m->role, "voter", m->voter, "client", m->client, "peer", m->peer, "profile", profile_name(m->profile),
                  "version", m->version[0] != '\0' ? m->version : NULL, "tls", m->tls ? json_true() : NULL);

    if (m->version[0] != '\0')
        json_add_number(object, "leader_priority", m->leader_priority);
    if (m->users_compared)
        json_add_flag(object, "users_agree", m->users_agree);
    if (m->delays_format)
        json_object_set_new(object, "delays_format", json_true());
    if (m->is_from_etcd)
        json_object_set_new(object, "from_etcd", json_true());
    if (m->replaces != 0)
        json_add_number(object, "replaces", m->replaces);
    if (m->store != SERVICE_STORE_UNKNOWN) {
        json_add_flag(object, "map_agrees", m->store == SERVICE_STORE_AGREES);
        json_add_number(object, "map_index", m->store_hash_index);
    }
    if (!m->tracked)
        return object;
    json_add_number(object, "match", m->match);
    json_add_number(object, "lag", m->lag);
    json_object_set_new(object, "last_contact_ms",
                        m->last_contact_ms < 0 ? json_null() : json_integer(m->last_contact_ms));
    if (m->unheard_ms != 0)
        json_add_number(object, "unheard_ms", m->unheard_ms);
    json_add_flag(object, "active", m->active);
    if (m->is_full)
        json_object_set_new(object, "full", json_true());
    if (m->needs_snapshot)
        json_object_set_new(object, "needs_snapshot", json_true());
    if (m->has_broken_link)
        json_object_set_new(object, "link_broken", json_true());
    if (m->leads_in_ms != 0)
        json_add_number(object, "leads_in_ms", m->leads_in_ms);
    if (m->round_trip_us != 0)
        json_add_number(object, "round_trip_us", m->round_trip_us);
    return object;
}

static json_t *cluster_object(struct exchange *x)
{
    /* Sixteen members with their addresses would take a large part of a worker's stack. */
    struct service_cluster *c = xmalloc(sizeof *c);
    json_t *members = json_array(), *object = NULL;
    const char *leader = NULL;

    service_cluster(x->api->node, c);
    for (const struct service_member *m = c->members; m < c->members + c->count; m++) {
        json_array_append_new(members, member_object(m));
        if (m->id == c->leader)
            leader = m->name;
    }
    object = json_pack("{s:I, s:I, s:s?, s:o?, s:I, s:I, s:i, s:o}", "cluster", (json_int_t)c->id, "term",
                       (json_int_t)c->term, "leader", leader, "leader_id",
                       c->leader != 0 ? json_integer((json_int_t)c->leader) : NULL, "commit", (json_int_t)c->commit,
                       "config_index", (json_int_t)c->config_index, "format", (int)c->format, "members", members);
    free(c);
    return object;
}

void api_cluster_get(struct exchange *x)
{
    response_send_json(x->request, 200, cluster_object(x), NULL);
}

void api_cluster_get_members(struct exchange *x)
{
    json_auto_t *cluster = cluster_object(x);

    response_send_json(x->request, 200, json_pack("{s:O}", "members", json_object_get(cluster, "members")), NULL);
}

/* {"name":..} or {"id":..}. */
static bool take_target_object(struct exchange *x, char name[MEMBER_NAME_MAX])
{
    json_auto_t *object = json_body_object(x, NULL);
    struct why why;

    if (object == NULL)
        return false;
    if (service_json_leader(object, name, &why))
        return true;
    response_send_invalid(x->request, "%s", why.text);
    return false;
}

static bool take_target(struct exchange *x, char name[MEMBER_NAME_MAX])
{
    struct view body = text_trim(x->request->body.received, " \t\n\v\f\r");

    if (body.size > 0 && body.data[0] == '{')
        return take_target_object(x, name);
    if (text_copy(name, MEMBER_NAME_MAX, body) == 0)
        return true;
    response_send_invalid(x->request, "a member name must be at most %u bytes", MEMBER_NAME_MAX - 1);
    return false;
}

void api_cluster_transfer(struct exchange *x)
{
    char name[MEMBER_NAME_MAX] = "";

    if (!body_receive(x, (struct body_limit){.bytes = JSON_BODY_MAX_BYTES}) || !take_target(x, name))
        return;
    request_notes_name(&x->notes, view_of_text(name));
    service_transfer(x->api->node, name, SERVICE_DEADLINE_MS, &x->scratch->result);
    respond_with_result(x, OPERATION_MEMBERS, 200);
}
