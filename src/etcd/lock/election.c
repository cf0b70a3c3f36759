#include "etcd/lock/election.h"

#include "etcd/lock/candidate.h"
#include "etcd/lock/recipe.h"
#include "etcd/rpc/rpc_fail.h"
#include "etcd/rpc/rpc_output.h"
#include "wire/protobuf.h"

#define NOT_LEADER "election: not leader"

/* ---- Campaign ---- */

static void respond_with_leader_key(struct rpc *r, const struct etcd_leader_key *won)
{
    rpc_respond(r, NULL);
    pb_nest(&r->response, pb_field(etcd_campaign_response, "leader"), won);
}

void election_handle_campaign(struct rpc *r)
{
    const struct etcd_campaign_request *q = &r->request.campaign;

    candidate_begin(r, &(struct candidacy){.name = q->name,
                                           .value = q->value,
                                           .lease = q->lease,
                                           .respond = respond_with_leader_key,
                                           .error_without_key = "election: session is expired"});
}

/* ---- Proclaim and Resign ---- */

static bool decode_leader_key(struct rpc *r, struct etcd_leader_key *out)
{
    const struct view encoded = r->request.proclaim.leader;

    if (encoded.data == NULL) {
        rpc_fail_without_prefix(r, GRPC_UNKNOWN, "\"leader\" field must be provided");
        return false;
    }
    return rpc_decode(r, etcd_leader_key, encoded, out);
}

/* The key must be the one that has won, and not a later one of the same lease. It must also exist:
 * an absent one has the create_revision 0. */
static struct bytes begin_txn_of_leader(const struct etcd_leader_key *leader)
{
    struct bytes txn = {.limit = BYTES_NO_LIMIT};

    recipe_if(&txn,
              &(struct etcd_compare){.key = leader->key, .target = ETCD_TARGET_CREATE, .create_revision = leader->rev});
    recipe_if(&txn, &(struct etcd_compare){.key = leader->key, .target = ETCD_TARGET_CREATE, .result = ETCD_GREATER});
    return txn;
}

static void respond_to_proclaim(struct rpc *r, struct view response)
{
    struct etcd_txn_response txn;

    if (!rpc_decode(r, etcd_txn_response, response, &txn))
        return;
    if (txn.succeeded)
        rpc_respond(r, NULL);
    else
        rpc_fail_without_prefix(r, GRPC_UNKNOWN, NOT_LEADER);
}

void election_handle_proclaim(struct rpc *r)
{
    struct etcd_leader_key leader;
    struct bytes txn;

    if (!decode_leader_key(r, &leader))
        return;
    txn = begin_txn_of_leader(&leader);
    recipe_then(&txn, "request_put",
                &(struct etcd_put_request){.key = leader.key,
                                           .value = r->request.proclaim.value,
                                           .lease = leader.lease,
                                           .ignore_lease = leader.lease == 0});
    recipe_relay(r, PATH_OF_TXN, &txn, respond_to_proclaim);
}

/* As in etcd, it also succeeds for one that does not lead. */
void election_handle_resign(struct rpc *r)
{
    struct etcd_leader_key leader;
    struct bytes txn;

    if (!decode_leader_key(r, &leader))
        return;
    txn = begin_txn_of_leader(&leader);
    recipe_then(&txn, "request_delete_range", &(struct etcd_delete_request){.key = leader.key});
    recipe_relay(r, PATH_OF_TXN, &txn, recipe_respond_with_header);
}

/* ---- Leader ---- */

static void respond_with_leader(struct rpc *r, struct view response)
{
    const struct view first = recipe_first_of(response);

    if (first.size == 0)
        rpc_fail_without_prefix(r, GRPC_UNKNOWN, "election: no leader");
    else
        rpc_respond(r, &(struct etcd_leader_response){.kv = first});
}

void election_handle_leader(struct rpc *r)
{
    struct bytes request = {.limit = BYTES_NO_LIMIT};
    struct recipe_keys keys;

    if (!recipe_keys_init(&keys, r, r->request.leader.name, PERMISSION_READ))
        return;
    recipe_encode_first_request(&request, &keys);
    recipe_keys_clear(&keys);
    recipe_relay(r, PATH_OF_RANGE, &request, respond_with_leader);
}
