/* /cluster and /cluster/leader: the state of the cluster, and leadership transfer.
 *
 * - GET /cluster: {"cluster":ID,"term":N,"leader":NAME|null,"leader_id":ID|null,"commit":N,
 *   "config_index":N,"members":[..]}. A member is
 *   {"id":..,"name":..,"role":"leader"|"follower"|"learner","voter":bool,
 *   "client":HOST:PORT,"peer":HOST:PORT}, where known also "version", and "tls":true. The leader
 *   adds for every member, and others for themselves, "match","lag","last_contact_ms" (null:
 *   never),"active", and "map_agrees","map_index": whether its store equals the leader's, and the
 *   index at which they were compared.
 * - POST /cluster/leader: the body is a name or id as text, {"name":..} or {"id":..}; empty: the
 *   leader chooses. 200 without a body; members other than the leader answer 307. */
#include <stdlib.h>

#include "api/json_body.h"
#include "base/check.h"
#include "front/routes.h"

static json_t *member_object(const struct service_member *m)
{
    json_t *object =
        json_pack("{s:I, s:s, s:s, s:b, s:s, s:s, s:s, s:s*, s:o*}", "id", (json_int_t)m->id, "name", m->name, "role",
                  m->role, "voter", m->voter, "client", m->client, "peer", m->peer, "profile", profile_name(m->profile),
                  "version", m->version[0] != '\0' ? m->version : NULL, "tls", m->tls ? json_true() : NULL);

    if (m->users_compared)
        json_object_set_new(object, "users_agree", json_boolean(m->users_agree));
    if (m->awaited)
        json_object_set_new(object, "delays_format", json_true());
    if (m->replaces != 0)
        json_body_add(object, "replaces", m->replaces);
    if (m->store != SERVICE_STORE_UNKNOWN) {
        json_object_set_new(object, "map_agrees", json_boolean(m->store == SERVICE_STORE_AGREES));
        json_body_add(object, "map_index", m->store_hash_index);
    }
    if (!m->tracked)
        return object;
    json_body_add(object, "match", m->match);
    json_body_add(object, "lag", m->lag);
    json_object_set_new(object, "last_contact_ms",
                        m->last_contact_ms < 0 ? json_null() : json_integer(m->last_contact_ms));
    if (m->unheard_ms != 0)
        json_body_add(object, "unheard_ms", m->unheard_ms);
    json_object_set_new(object, "active", json_boolean(m->active));
    return object;
}

static json_t *cluster_object(struct exchange *x)
{
    /* Sixteen members with their addresses would take a large part of a worker's stack. */
    struct service_cluster *c = xmalloc(sizeof *c);
    json_t *members = json_array(), *object = NULL;
    const char *leader = NULL;

    service_cluster(x->http->node, c);
    for (const struct service_member *m = c->members; m < c->members + c->count; m++) {
        json_array_append_new(members, member_object(m));
        leader = m->id == c->leader ? m->name : leader;
    }
    object = json_pack("{s:I, s:I, s:s?, s:o?, s:I, s:I, s:i, s:o}", "cluster", (json_int_t)c->id, "term",
                       (json_int_t)c->term, "leader", leader, "leader_id",
                       c->leader != 0 ? json_integer((json_int_t)c->leader) : NULL, "commit", (json_int_t)c->commit,
                       "config_index", (json_int_t)c->config_index, "format", (int)c->format, "members", members);
    free(c);
    return object;
}

void cluster_handle(struct exchange *x)
{
    exchange_send_json(x, 200, cluster_object(x), NULL);
}

void cluster_list_members(struct exchange *x)
{
    json_auto_t *cluster = cluster_object(x);

    exchange_send_json(x, 200, json_pack("{s:O}", "members", json_object_get(cluster, "members")), NULL);
}

/* {"name":..} or {"id":..}. */
static bool take_target_object(struct exchange *x, char name[SERVICE_NAME_MAX])
{
    json_auto_t *object = json_body_object(x, NULL);
    struct why why;

    return object != NULL && json_body_check(x, service_json_leader(object, name, &why), &why);
}

static bool take_target(struct exchange *x, char name[SERVICE_NAME_MAX])
{
    struct view body = text_trim(x->body, " \t\n\v\f\r");

    if (body.size > 0 && body.data[0] == '{')
        return take_target_object(x, name);
    return text_copy(name, SERVICE_NAME_MAX, body) == 0 ||
           exchange_invalid(x, "a member's name has at most %d bytes", SERVICE_NAME_MAX - 1);
}

void cluster_leader_handle(struct exchange *x)
{
    char name[SERVICE_NAME_MAX] = "";

    if (!exchange_body(x, JSON_BODY_MAX, NULL) || !take_target(x, name))
        return;
    service_transfer(x->http->node, name, SERVICE_DEADLINE_MS, x->worker->result);
    exchange_finish(x, REQUEST_MEMBER, 200);
}
