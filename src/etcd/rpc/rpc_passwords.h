/* rpc_passwords.h -- the waits of an rpc for an inquiry and for bcrypt (auth/inquiry.h,
 * passwords.h). If too many passwords wait, these fail the rpc. Only the event loop's thread may
 * call them. */
#ifndef ETCD_RPC_RPC_PASSWORDS_H
#define ETCD_RPC_RPC_PASSWORDS_H

#include <stdbool.h>

#include "api_common/request_begin.h"
#include "base/bytes.h"
#include "etcd/rpc/rpc.h"

/* For an rpc that is about to be refused; see request_inquire. False: it has had its inquiry, or
 * one is of no use, and so it does not wait. */
bool rpc_inquire(struct rpc *r, const struct new_request *request, rpc_step *next);

/* The password may be a token of that name. `next` finds the token for the client in r->fetched,
 * and its user in r->caller.user. r->fetched is empty if name or password is wrong. */
void rpc_log_in(struct rpc *r, struct view name, struct view password, rpc_step *next);
/* For a password that password_is_valid takes. `next` finds the hash in r->fetched. */
void rpc_hash_password(struct rpc *r, struct view password, rpc_step *next);

#endif
