/* access.h -- checks the permissions of a request's user in the HTTP API, and responds with status
 * 401 or 403. If clients need no credentials, everything is allowed.
 *
 * A permission check that returns false has sent the error response and noted the reason. In
 * the event loop, it may instead have deferred the request for an inquiry (auth/inquiry.h). The
 * handler then runs again from its start. A handler must therefore check permissions before it does
 * anything that must not happen twice. */
#ifndef API_EXCHANGE_ACCESS_H
#define API_EXCHANGE_ACCESS_H

#include "api/exchange/exchange.h"
#include "api_common/request_begin.h"
#include "auth/users.h"
#include "base/bytes.h"

/* ---- for dispatch.c ---- */

/* Returns the input for request_begin: the request's credentials, and the kind of client
 * (administrator, any user or anybody) that its route admits. */
struct new_request access_describe(const struct exchange *x);
/* Defers a request that is about to be rejected, and restarts it after an inquiry. Returns false,
 * without sending a response, if the request has already made its inquiry or if an inquiry could
 * not help. */
bool access_inquire(struct exchange *x);
/* Sends the error response for an unauthenticated client. */
void access_require_credentials(struct exchange *x);
/* Returns whether the request has a MAC (a signature made with the cluster secret), and thus claims
 * to come from a server. */
bool access_has_mac(const struct exchange *x);
/* access_has_secret checks that an unauthenticated client is a server that knows the cluster secret
 * (-secret), and otherwise sends an error response. The proof is a MAC that covers the request
 * body. access_awaits_body returns true if that body has not arrived yet, in which case
 * access_has_secret must run in a worker thread. */
bool access_awaits_body(const struct exchange *x);
bool access_has_secret(struct exchange *x);
/* Records that the request has the given permission. If that is PERMISSION_ADMIN, the request is
 * logged as administrative. */
void access_record_permission(struct exchange *x, enum permission_type permission);
/* Completes x->notes. Call it when the request ends. */
void access_complete_notes(struct exchange *x);

/* ---- for handlers ---- */

/* These functions check that the user has the permission for all keys that begin with `prefix`, or
 * for one key. */
bool access_may(struct exchange *x, enum permission_type permission, struct view prefix);
bool access_may_key(struct exchange *x, enum permission_type permission, struct view key);
/* Records for -audit-reads that the request may read keys with this prefix. A successful check of
 * PERMISSION_READ does that automatically. */
void access_record_read(struct exchange *x, struct view prefix);
/* Repeats the request's last permission check. If there was none, it checks the permission that the
 * route requires. Call it after a read, because this member may have applied a revocation while the
 * read was waiting. The memory of the key that was passed to the last check must still be valid. */
bool access_still_holds(struct exchange *x);
/* Waits until this member has applied the leader's changes to users. access_may does this
 * automatically before it rejects a request. A handler needs this function if it silently omits the
 * data that the user may not read. Call it only in a worker thread. */
void access_catch_up(struct exchange *x);
/* Rejects the request as access_may would. Use it in a handler that has called users_may directly,
 * and found that the user lacks the permission. */
void access_forbid(struct exchange *x, enum permission_type permission, struct view key);
/* Rejects the request without naming the affected keys, which the user may not be allowed to know.
 * The argument `keys` is a phrase that the message uses in their place. */
void access_forbid_unnamed(struct exchange *x, enum permission_type permission, const char *keys);
/* Rejects the request with status 503, because this member does not know the current users. */
void access_refuse_until_caught_up(struct exchange *x);
/* Replaces the hash of the store's content in *status with an HMAC of it, unless this client may
 * read all keys. The plain hash would let a client test guesses of values. If no HMAC can be
 * computed, the hash is reported as unknown. */
void access_mask_hash(const struct exchange *x, struct service_status *status);

#endif
