/* access.h -- checks the permissions of a request's user in the HTTP API, and responds with status
 * 401 or 403. If clients need no credentials, everything is allowed.
 *
 * A permission check that returns false has sent the error response and logged the rejection. In
 * the event loop it may instead have scheduled a restart of the request after an inquiry
 * (auth/inquiry.h). A handler must therefore check permissions before it does anything else. */
#ifndef API_EXCHANGE_ACCESS_H
#define API_EXCHANGE_ACCESS_H

#include <stdbool.h>

#include "api/exchange/exchange.h"
#include "api_common/request_begin.h"
#include "auth/users.h"
#include "base/bytes.h"

/* ---- for dispatch.c ---- */

/* Returns the request's credentials and its route's audience, as input for request_begin. */
struct new_request access_describe(const struct exchange *x);
/* Defers a request that is about to be rejected, and restarts it after an inquiry. Returns false,
 * without sending a response, if the request has already made its inquiry or if an inquiry could
 * not help. */
bool access_inquire(struct exchange *x);
/* Sends the error response for an unauthenticated client. */
void access_require_credentials(struct exchange *x);
/* Returns whether the request has a MAC, and thus claims to come from a server. */
bool access_has_mac(const struct exchange *x);
/* access_has_secret checks that an unauthenticated client is a server that knows the cluster secret
 * (-secret), and otherwise sends an error response. It must run in a worker if access_awaits_body
 * returns true, which means that the signed body has not arrived yet. */
bool access_awaits_body(const struct exchange *x);
bool access_has_secret(struct exchange *x);
/* Sets x->privilege for a request that has been found to have the given permission. */
void access_record_permission(struct exchange *x, enum permission_type permission);
/* Logs the request if it was admitted to administer the cluster. Call it after the handler. */
void access_log_privilege(const struct exchange *x);

/* ---- for handlers ---- */

/* Check that the user has the permission for all keys that begin with `prefix`, or for one key. */
bool access_may(struct exchange *x, enum permission_type permission, struct view prefix);
bool access_may_key(struct exchange *x, enum permission_type permission, struct view key);
/* Checks that the user still has the last permission that was checked or, if there is none, the
 * permission that the route requires. Call it after a read, because the read barrier may have
 * applied a revocation. The key that was passed to the last check must still be valid. */
bool access_still_holds(struct exchange *x);
/* Catches up with the leader's user changes, as an inquiry does. It is for a handler whose response
 * depends on permissions that the request is not required to have. Call it only in a worker. */
void access_catch_up(struct exchange *x);
/* Rejects the request as access_may would, for a handler that has called users_may itself. */
void access_forbid(struct exchange *x, enum permission_type permission, struct view key);
/* Rejects the request without naming the affected keys, which the user may not be allowed to know.
 * The message describes them with the phrase `keys` instead. */
void access_forbid_unnamed(struct exchange *x, enum permission_type permission, const char *keys);
/* Masks the store hash in *status unless this client may read all keys. If the hash cannot be
 * masked, it is reported as unknown. */
void access_mask_hash(const struct exchange *x, struct service_status *status);

#endif
