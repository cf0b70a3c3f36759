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
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "http/api/json_body.h"
#include "http/front/routes.h"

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
    json_object_set_new(object, "active", json_boolean(m->active));
    return object;
}

static json_t *members_array(const struct service_cluster *c)
{
    json_t *array = json_array();

    for (unsigned i = 0; i < c->count; i++)
        json_array_append_new(array, member_object(&c->members[i]));
    return array;
}

static const char *name_of(const struct service_cluster *c, uint64_t id)
{
    for (unsigned i = 0; i < c->count; i++)
        if (c->members[i].id == id)
            return c->members[i].name;
    return NULL;
}

/* On the heap: sixteen members with their addresses would take a large part of a worker's stack. */
static struct service_cluster *read_cluster(struct exchange *x)
{
    struct service_cluster *c = xmalloc(sizeof *c);

    service_cluster(x->http->node, c);
    return c;
}

void cluster_handle(struct exchange *x)
{
    struct service_cluster *c = read_cluster(x);
    const char *leader = name_of(c, c->leader);
    json_t *object = json_object();

    json_body_add(object, "cluster", c->id);
    json_body_add(object, "term", c->term);
    json_object_set_new(object, "leader", leader != NULL ? json_string(leader) : json_null());
    json_object_set_new(object, "leader_id", c->leader != 0 ? json_integer((json_int_t)c->leader) : json_null());
    json_body_add(object, "commit", c->commit);
    json_body_add(object, "config_index", c->config_index);
    json_body_add(object, "format", c->format);
    json_object_set_new(object, "members", members_array(c));
    free(c);
    exchange_send_json(x, 200, object, NULL);
}

void cluster_list_members(struct exchange *x)
{
    struct service_cluster *c = read_cluster(x);
    json_t *object = json_pack("{s:o}", "members", members_array(c));

    free(c);
    exchange_send_json(x, 200, object, NULL);
}

static struct view trim(struct view v)
{
    while (v.size > 0 && strchr(" \t\r\n", v.data[v.size - 1]) != NULL && v.data[v.size - 1] != '\0')
        v.size--;
    while (v.size > 0 && strchr(" \t\r\n", v.data[0]) != NULL && v.data[0] != '\0')
        v = view_of(v.data + 1, v.size - 1);
    return v;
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
    struct view body;

    if (!exchange_body(x, JSON_BODY_MAX, NULL))
        return false;
    body = trim(x->body);
    if (body.size > 0 && body.data[0] == '{')
        return take_target_object(x, name);
    return text_copy(name, SERVICE_NAME_MAX, body) == 0 ||
           exchange_error(x, 400, "bad_request", "bad request: a member's name has at most %d bytes",
                          SERVICE_NAME_MAX - 1);
}

void cluster_leader_handle(struct exchange *x)
{
    char name[SERVICE_NAME_MAX] = "";

    if (!take_target(x, name))
        return;
    service_transfer(x->http->node, name, SERVICE_DEADLINE_MS, x->worker->result);
    exchange_finish(x, REQUEST_MEMBER, 200);
}
