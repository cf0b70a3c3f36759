/* rpc_passwords.h -- makes an RPC wait for an inquiry or for bcrypt (auth/inquiry.h, passwords.h).
 * These functions fail the RPC if too many passwords are queued. Only the event loop's thread may
 * call them. */
#ifndef ETCD_RPC_RPC_PASSWORDS_H
#define ETCD_RPC_RPC_PASSWORDS_H

#include "api_common/request_begin.h"
#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

/* Starts an inquiry for an RPC that would otherwise be rejected, and runs `next` afterwards.
 * Returns false without waiting if the RPC has already made an inquiry, or if an inquiry would not
 * help. */
bool rpc_inquire(struct rpc *r, const struct new_request *request, rpc_callback *next);

/* Verifies a user's name and password, and then calls `next`. `password` may also be one of that
 * user's tokens. When `next` runs, r->fetched holds the client's new token, and r->caller.user
 * holds the user. r->fetched is empty if the name or the password is wrong. */
void rpc_log_in(struct rpc *r, struct view name, struct view password, rpc_callback *next);
/* Hashes a password with bcrypt, and then calls `next`, which finds the hash in r->fetched. The
 * caller must have validated the password with password_is_valid. */
void rpc_hash_password(struct rpc *r, struct view password, rpc_callback *next);

#endif
