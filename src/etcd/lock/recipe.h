/* recipe.h -- what the services Lock and Election share.
 *
 * Both follow the recipe of etcd's libraries, by internal requests (internal_request.h) on the same
 * keys, so that they and those libraries exclude each other. Each candidate for NAME has the key
 * NAME/LEASE, with the id of its lease in hexadecimal. The one whose key was created first holds
 * the lock, or leads. */
#ifndef ETCD_LOCK_RECIPE_H
#define ETCD_LOCK_RECIPE_H

#include <stdbool.h>

#include "auth/users.h"
#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "etcd/rpc/internal_request.h"
#include "etcd/rpc/rpc.h"

#define PATH_OF_RANGE  "/etcdserverpb.KV/Range"
#define PATH_OF_PUT    "/etcdserverpb.KV/Put"
#define PATH_OF_DELETE "/etcdserverpb.KV/DeleteRange"
#define PATH_OF_TXN    "/etcdserverpb.KV/Txn"
#define PATH_OF_GRANT  "/etcdserverpb.Lease/LeaseGrant"

/* The range of all candidates for one name: NAME/ to NAME0. */
struct recipe_keys {
    struct bytes prefix, end;
};

/* False: the name is too long or the user lacks the right to its keys, and the rpc has failed. *out
 * then needs no clearing. */
bool recipe_keys_init(struct recipe_keys *out, struct rpc *r, struct view name, enum right right);
/* As rpc_may. A writer of these keys has to read them, too. */
bool recipe_may(struct rpc *r, const struct recipe_keys *keys, enum right right);
void recipe_keys_clear(struct recipe_keys *keys);

/* Encodes the Range that finds the first candidate. */
void recipe_ask_for_first(struct bytes *request, const struct recipe_keys *keys);
/* The first etcd_key_value in the response to a Range. Empty: there is none. */
struct view recipe_first_of(struct view range_response);

/* These two append to the request of a Txn. `op` names a field of etcd_request_op. */
void recipe_if(struct bytes *txn, const struct etcd_compare *condition);
void recipe_then(struct bytes *txn, const char *op, const void *request);

/* Gives the rpc the header of the outcome. False: it has given it the error. */
bool recipe_check_outcome(struct rpc *r, const struct internal_request_outcome *outcome);

/* For a method that is a single internal request: takes the bytes of its request, and suspends the
 * rpc. If the internal request succeeds, `respond` answers or fails the rpc. */
typedef void recipe_respond(struct rpc *r, struct view response);
void recipe_relay(struct rpc *r, const char *grpc_path, struct bytes *request, recipe_respond *respond);
recipe_respond recipe_respond_with_header;

#endif
