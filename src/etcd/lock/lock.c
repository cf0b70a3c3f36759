#include "etcd/lock/lock.h"

#include "etcd/lock/candidate.h"
#include "etcd/lock/recipe.h"
#include "etcd/rpc/rpc_output.h"
#include "wire/protobuf.h"

static void respond_with_key(struct rpc *r, const struct etcd_leader_key *won)
{
    rpc_respond(r, &(struct etcd_lock_response){.key = won->key});
}

void lock_handle_lock(struct rpc *r)
{
    const struct etcd_lock_request *q = &r->request.lock;

    candidate_begin(r, &(struct candidacy){.name = q->name,
                                           .value = view_of_text(""),
                                           .lease = q->lease,
                                           .respond = respond_with_key,
                                           .error_without_key = "mutex: session is expired"});
}

void lock_handle_unlock(struct rpc *r)
{
    struct bytes request = {.limit = BYTES_NO_LIMIT};

    pb_encode(&request, etcd_delete_request, &(struct etcd_delete_request){.key = r->request.unlock.key});
    recipe_relay(r, PATH_OF_DELETE, &request, recipe_respond_with_header);
}
