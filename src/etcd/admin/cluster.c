#include "etcd/admin/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "auth/users.h"
#include "base/check.h"
#include "base/text.h"
#include "etcd/rpc/offload.h"
#include "etcd/rpc/rpc_errors.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "etcd/rpc/rpc_permissions.h"
#include "etcd/rpc/rpc_waits.h"
#include "server/service/limits.h"

#define URL_SIZE  (sizeof "https://" + ADDRESS_MAX)
#define NO_MEMBER 0

#define MEMBER_NOT_FOUND "member not found"

/* ---- MemberList ---- */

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

/* A member that was added as a voter is listed as such until it starts, as in etcd. */
static bool is_listed_as_learner(const struct service_member *m)
{
    return m->client[0] == '\0' ? m->stays_learner : !m->voter;
}

/* The configuration has no schemes: either all members use peer TLS, or none does. */
static const char *peer_scheme(const struct rpc *r)
{
    const char *own = r->api->options.peer_url;

    return own != NULL && view_starts_with(view_of_text(own), view_of_text("https:")) ? "https" : "http";
}

/* The configuration has "localhost" for such a member, but etcd lists the URL as it was given. */
static bool advertises_any_address(const struct rpc *r, const struct service_member *m)
{
    struct address given, recorded;

    if (r->api->options.peer_url == NULL || address_parse_url(r->api->options.peer_url, 0, &given) != 0)
        return false;
    if (address_parse(m->peer, &recorded) != 0 || strcmp(recorded.host, "localhost") != 0)
        return false;
    return address_is_unspecified(given.host) && given.port == recorded.port;
}

static void append_member(struct rpc *r, const char *field, const struct service_member *m, uint64_t own_id)
{
    struct etcd_member listed = {.ID = (int64_t)m->id, .isLearner = is_listed_as_learner(m)};
    char peer_url[URL_SIZE];
    char client_url[URL_SIZE];

    if (m->client[0] != '\0') /* clients recognize an unstarted member by its empty name */
        listed.name = view_of_text(m->full_name[0] != '\0' ? m->full_name : m->name);
    snprintf(peer_url, sizeof peer_url, "%s://%s", peer_scheme(r), m->peer);
    listed.peerURLs = view_of_text(peer_url);
    if (m->id == own_id && advertises_any_address(r, m))
        listed.peerURLs = view_of_text(r->api->options.peer_url);
    if (serves_etcd_clients(m)) {
        snprintf(client_url, sizeof client_url, "%s://%s", speaks_tls(r, m) ? "https" : "http", m->client);
        listed.clientURLs = view_of_text(client_url);
    }
    pb_nest(&r->response, pb_field(r->method->response, field), &listed);
}

static void respond_to_change(struct rpc *r, uint64_t added, uint64_t removed)
{
    struct service_cluster *cluster = xmalloc(sizeof *cluster);
    struct service_stamp own; /* the header of a forwarded request names the follower instead */

    service_stamp(r->api->node, &own);
    service_cluster(r->api->node, cluster);
    r->header.revision = 0; /* as in etcd */
    rpc_respond(r, NULL);
    for (unsigned i = 0; i < cluster->count; i++)
        if (cluster->members[i].id == added)
            append_member(r, "member", &cluster->members[i], own.id);
    for (unsigned i = 0; i < cluster->count; i++)
        if (cluster->members[i].id != removed)
            append_member(r, "members", &cluster->members[i], own.id);
    free(cluster);
}

enum member_state { NOT_A_MEMBER, LEARNER, VOTER };

static enum member_state member_state_of(const struct rpc *r, int64_t id)
{
    struct service_cluster *cluster = xmalloc(sizeof *cluster);
    enum member_state state = NOT_A_MEMBER;

    service_cluster(r->api->node, cluster);
    for (unsigned i = 0; i < cluster->count; i++)
        if (cluster->members[i].id == (uint64_t)id)
            state = cluster->members[i].voter ? VOTER : LEARNER;
    free(cluster);
    return state;
}

/* A new member's list is empty or obsolete until it has the entry that added it. */
static bool knows_cluster(const struct rpc *r)
{
    struct service_stamp own;

    if (!service_allows(r->api->node, USE_CONNECTION, NULL))
        return false;
    service_stamp(r->api->node, &own);
    return member_state_of(r, (int64_t)own.id) != NOT_A_MEMBER;
}

/* The list does not come from the store, so it is given even if a read has failed. But clients
 * replace their endpoints by it, so a server that does not know their cluster gives none. */
static void respond_with_members(struct rpc *r)
{
    if (!knows_cluster(r) && !rpc_check_result(r))
        return;
    respond_to_change(r, NO_MEMBER, NO_MEMBER);
}

static void after_linearizable_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    respond_with_members(r);
}

/* The stale barrier only fills in the header of the response. */
void cluster_handle_member_list(struct rpc *r)
{
    if (users_turn_away(r->api->users, &r->caller.user))
        rpc_refuse_unauthenticated(r);
    else if (r->request.members.linearizable)
        rpc_barrier(r, SERVICE_CAUGHT_UP, after_linearizable_barrier);
    else
        rpc_barrier(r, SERVICE_STALE, respond_with_members);
}

/* ---- all changes ---- */

/* After the barrier this member knows the present members, and their leader. */
static void begin_change(struct rpc *r, rpc_callback *next)
{
    if (rpc_may(r, PERMISSION_ADMIN, NO_KEY, NO_KEY))
        rpc_barrier(r, SERVICE_CAUGHT_UP, next);
}

/* Within the offloaded callback. False: the rpc has failed. */
static bool change_is_made(struct rpc *r)
{
    CHECK(rpc_is_offloaded(r));
    if (r->result->code == SERVICE_NOT_LEADER) /* only the event loop could forward the request */
        r->result->code = SERVICE_LOST;
    if (r->result->code == SERVICE_NOT_FOUND)
        rpc_fail(r, GRPC_NOT_FOUND, MEMBER_NOT_FOUND);
    else if (r->result->code == SERVICE_CONFLICT && r->result->conflict == SERVICE_CONFLICT_ADDRESS_TAKEN)
        rpc_fail(r, GRPC_PRECONDITION, "Peer URLs already exists");
    else if (r->result->code == SERVICE_CONFLICT)
        rpc_fail(r, GRPC_PRECONDITION, r->result->text);
    else
        return rpc_check_result(r);
    return false;
}

/* ---- MemberAdd and MemberUpdate ---- */

static bool parse_peer_url(struct view url, struct address *out)
{
    char text[ADDRESS_MAX];

    url = text_trim(url, " \t\r\n");
    if (!text_skip(&url, "https://") && !text_skip(&url, "http://"))
        return false;
    return text_copy(text, sizeof text, url) == 0 && address_parse_input(text, 0, out) == 0;
}

/* A configuration has one address for each member. False: the rpc has failed. */
static bool take_peer_url(struct rpc *r, struct view urls, char out[ADDRESS_MAX])
{
    struct address chosen = {}, next;
    struct view url;
    bool is_valid = true;

    while (is_valid && pb_take(&urls, &url)) {
        is_valid = parse_peer_url(url, &next);
        if (is_valid)
            address_choose(&chosen, &next);
    }
    if (!is_valid || chosen.port == 0) {
        rpc_fail(r, GRPC_INVALID, "given member URLs are invalid");
        return false;
    }
    address_format(&chosen, out, ADDRESS_MAX);
    return true;
}

static void add_member(struct rpc *r)
{
    struct service_reconfig addition = {.kind = RECONFIG_EXPECT};

    if (!take_peer_url(r, r->request.member_add.peerURLs, addition.peer))
        return;
    addition.role = r->request.member_add.isLearner ? SERVICE_ROLE_LEARNER : SERVICE_ROLE_VOTER;
    service_reconfigure(r->api->node, &addition, SERVICE_DEADLINE_MS, r->result);
    if (change_is_made(r))
        respond_to_change(r, addition.id, NO_MEMBER);
}

static void after_addition_barrier(struct rpc *r)
{
    if (rpc_check_result(r) && rpc_check_lead(r))
        rpc_offload_member_change(r, add_member);
}

void cluster_handle_member_add(struct rpc *r)
{
    begin_change(r, after_addition_barrier);
}

static void update_member(struct rpc *r)
{
    struct service_reconfig update = {.kind = RECONFIG_UPDATE};

    if (!take_peer_url(r, r->request.member_update.peerURLs, update.peer))
        return;
    member_name_of_id((raft_id)r->request.member_update.ID, update.name);
    service_reconfigure(r->api->node, &update, SERVICE_DEADLINE_MS, r->result);
    if (change_is_made(r))
        respond_with_members(r);
}

static void after_update_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    if (member_state_of(r, r->request.member_update.ID) == NOT_A_MEMBER)
        rpc_fail(r, GRPC_NOT_FOUND, MEMBER_NOT_FOUND);
    else if (rpc_check_lead(r))
        rpc_offload_member_change(r, update_member);
}

void cluster_handle_member_update(struct rpc *r)
{
    begin_change(r, after_update_barrier);
}

/* ---- MemberRemove ---- */

static void respond_with_remaining_members(struct rpc *r)
{
    respond_to_change(r, NO_MEMBER, (uint64_t)r->request.member.ID);
}

/* After the barrier this member's list lacks the other one. It cannot count on one for itself. */
static void after_removal(struct rpc *r)
{
    if (r->request.member.ID == r->header.member_id)
        respond_with_remaining_members(r);
    else
        rpc_barrier(r, SERVICE_CAUGHT_UP, respond_with_remaining_members);
}

/* A leader that is to be removed has transferred leadership by now, which may have come back. */
static void forward_removal(struct rpc *r)
{
    r->forwarding.skips_barrier = r->request.member.ID == r->header.member_id;
    if (rpc_check_lead(r))
        rpc_fail(r, GRPC_UNAVAILABLE, "leader changed");
}

static void remove_member(struct rpc *r)
{
    struct service_reconfig c = {.kind = RECONFIG_REMOVE, .is_forwarded_by_caller = true};

    member_name_of_id((uint64_t)r->request.member.ID, c.name);
    service_reconfigure(r->api->node, &c, SERVICE_DEADLINE_MS, r->result);
    if (r->result->code == SERVICE_NOT_LEADER)
        rpc_continue_in_loop(r, forward_removal);
    else if (change_is_made(r))
        rpc_continue_in_loop(r, after_removal);
}

static void after_removal_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    if (member_state_of(r, r->request.member.ID) == NOT_A_MEMBER)
        rpc_fail(r, GRPC_NOT_FOUND, MEMBER_NOT_FOUND);
    else
        rpc_offload_member_change(r, remove_member);
}

void cluster_handle_member_remove(struct rpc *r)
{
    begin_change(r, after_removal_barrier);
}

/* ---- MemberPromote ---- */

static void promote_member(struct rpc *r)
{
    struct service_reconfig promotion = {.kind = RECONFIG_UPDATE, .role = SERVICE_ROLE_VOTER};

    member_name_of_id((raft_id)r->request.member.ID, promotion.name);
    service_reconfigure(r->api->node, &promotion, SERVICE_DEADLINE_MS, r->result);
    /* Both reasons, a lag and no quorum afterwards, pass with time. Programs wait on this text. */
    if (r->result->code == SERVICE_CONFLICT)
        rpc_fail(r, GRPC_PRECONDITION, "can only promote a learner member which is in sync with leader");
    else if (change_is_made(r))
        respond_with_members(r);
}

static void after_promotion_barrier(struct rpc *r)
{
    if (!rpc_check_result(r))
        return;
    switch (member_state_of(r, r->request.member.ID)) {
    case NOT_A_MEMBER:
        rpc_fail(r, GRPC_NOT_FOUND, MEMBER_NOT_FOUND);
        break;
    case VOTER:
        rpc_fail(r, GRPC_PRECONDITION, "can only promote a learner member");
        break;
    case LEARNER:
        if (rpc_check_lead(r))
            rpc_offload_member_change(r, promote_member);
        break;
    }
}

void cluster_handle_member_promote(struct rpc *r)
{
    begin_change(r, after_promotion_barrier);
}

/* ---- MoveLeader ---- */

static void move_leader(struct rpc *r)
{
    char name[MEMBER_NAME_MAX];

    member_name_of_id((raft_id)r->request.move.targetID, name);
    service_transfer(r->api->node, name, SERVICE_DEADLINE_MS, r->result);
    if (!change_is_made(r))
        return;
    if (r->result->stamp.leader_id != (uint64_t)r->request.move.targetID) /* another has won */
        rpc_fail(r, GRPC_UNAVAILABLE, "leader changed");
    else
        rpc_respond(r, NULL);
}

/* As in etcd, only the leader takes this request. */
static void after_move_barrier(struct rpc *r)
{
    struct service_stamp present;

    if (!rpc_check_result(r))
        return;
    service_stamp(r->api->node, &present);
    if (present.leader_id != present.id)
        rpc_fail(r, GRPC_PRECONDITION, "not leader");
    else if (member_state_of(r, r->request.move.targetID) != VOTER)
        rpc_fail(r, GRPC_PRECONDITION, "bad leader transferee");
    else
        rpc_offload_member_change(r, move_leader);
}

void cluster_handle_move_leader(struct rpc *r)
{
    begin_change(r, after_move_barrier);
}
