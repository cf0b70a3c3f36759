#include "etcd/cluster.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/text.h"

#define URL_SIZE (sizeof "https://" + ADDRESS_MAX)

/* A member tells its version and its use of TLS together. Until it has, it is taken to be set up as
 * this one is. */
static bool speaks_tls(const struct rpc *r, const struct service_member *m)
{
    if (m->version[0] == '\0')
        return r->api->http->speaks_tls;
    return m->tls;
}

/* Clients replace their endpoints by the clientURLs of the list. So a member has none if it has not
 * joined yet, or if its profile lacks etcd's API. */
static bool serves_etcd_clients(const struct service_member *m)
{
    return m->client[0] != '\0' && m->profile == PROFILE_RAFTD;
}

static void append_member(struct rpc *r, const struct service_member *m)
{
    struct etcd_member listed = {.ID = (int64_t)m->id, .name = view_of_text(m->name), .isLearner = !m->voter};
    char peer_url[URL_SIZE];
    char client_url[URL_SIZE];

    snprintf(peer_url, sizeof peer_url, "http://%s", m->peer);
    listed.peerURLs = view_of_text(peer_url);
    if (serves_etcd_clients(m)) {
        snprintf(client_url, sizeof client_url, "%s://%s", speaks_tls(r, m) ? "https" : "http", m->client);
        listed.clientURLs = view_of_text(client_url);
    }
    pb_nest(&r->answer, pb_field(etcd_members_response, "members"), &listed);
}

/* The list does not come from the store, so it is given even if a stale read has failed. */
static void answer_members(struct rpc *r)
{
    struct service_cluster *cluster = xmalloc(sizeof *cluster);

    service_cluster(r->api->node, cluster);
    r->header.revision = 0; /* as in etcd */
    rpc_answer(r, NULL);
    for (unsigned i = 0; i < cluster->count; i++)
        append_member(r, &cluster->members[i]);
    free(cluster);
}

static void after_linearizable_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    answer_members(r);
}

/* The stale barrier only fills in the header of the response. */
void cluster_handle_member_list(struct rpc *r)
{
    if (r->request.members.linearizable)
        rpc_barrier(r, SERVICE_LINEARIZABLE, after_linearizable_barrier);
    else
        rpc_barrier(r, SERVICE_STALE, answer_members);
}
