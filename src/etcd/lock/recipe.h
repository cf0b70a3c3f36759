/* recipe.h -- code that the Lock and Election services share.
 *
 * Both services run the algorithm (the "recipe") of etcd's client libraries, and use the same keys.
 * Mutual exclusion therefore also holds against clients that use those libraries. The keys are read
 * and written by "internal requests", which this member makes on the client's behalf
 * (internal_request.h).
 *
 * A "candidate" is a client that wants the lock, or wants to lead. Each candidate for NAME has the
 * key NAME/LEASE, where LEASE is its lease ID in hexadecimal. The candidate whose key was created
 * first holds the lock, or is the leader. */
#ifndef ETCD_LOCK_RECIPE_H
#define ETCD_LOCK_RECIPE_H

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

/* The key range of all candidates for one name: from NAME/ up to NAME0, since "0" follows "/" in
 * ASCII. */
struct recipe_keys {
    struct bytes prefix, end;
};

/* Sets *out to the key range for `name`. If the name is too long or the user lacks the permission
 * for the range, it fails the RPC and returns false, and *out then needs no recipe_keys_clear. */
bool recipe_keys_init(struct recipe_keys *out, struct rpc *r, struct view name, enum permission_type permission);
/* Returns whether the user has both `permission` and read permission for the key range. A result of
 * false means that the RPC has either failed or is waiting for recent user changes from the leader,
 * after which its handler runs again. In both cases, the handler must return. */
bool recipe_may(struct rpc *r, const struct recipe_keys *keys, enum permission_type permission);
void recipe_keys_clear(struct recipe_keys *keys);

/* Encodes the Range request that finds the oldest candidate. */
void recipe_encode_first_request(struct bytes *request, const struct recipe_keys *keys);
/* Returns the first etcd_key_value in a Range response, or an empty view if there is none. */
struct view recipe_first_of(struct view range_response);

/* recipe_if appends a comparison to an encoded Txn request, and recipe_then appends an operation to
 * its success branch. `op` names a field of etcd_request_op, such as "request_put". */
void recipe_if(struct bytes *txn, const struct etcd_compare *condition);
void recipe_then(struct bytes *txn, const char *op, const void *request);

/* Checks the outcome of an internal request. On success, copies the response header to the RPC and
 * returns true. Otherwise, fails the RPC with the internal request's error and returns false. */
bool recipe_check_outcome(struct rpc *r, const struct internal_request_outcome *outcome);

/* recipe_relay serves a method that consists of one internal request. It takes ownership of the
 * bytes in `request` and suspends the RPC. If the internal request succeeds, `respond` is called,
 * and must respond to or fail the RPC. */
typedef void recipe_respond(struct rpc *r, struct view response);
void recipe_relay(struct rpc *r, const char *grpc_path, struct bytes *request, recipe_respond *respond);
recipe_respond recipe_respond_with_header;

#endif
