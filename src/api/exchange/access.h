/* access.h -- checks the rights of the user who sends a request to the HTTP API, and answers 401
 * or 403. Unless clients are checked, all is allowed.
 *
 * A function that returns false has answered the request, and logged the refusal. Or, in the event
 * loop, it has the request begin again, after an inquiry (auth/inquiry.h). So a handler
 * checks rights before it does anything else. */
#ifndef API_EXCHANGE_ACCESS_H
#define API_EXCHANGE_ACCESS_H

#include <stdbool.h>

#include "api/exchange/exchange.h"
#include "api_common/request_begin.h"
#include "auth/users.h"
#include "base/bytes.h"

/* ---- for dispatch.c ---- */

/* The proofs of the request, and the access of its route. */
struct new_request access_describe(const struct exchange *x);
/* For a request that is about to be refused: it waits, and then begins again. False: it has had its
 * inquiry, or one is of no use. */
bool access_inquire(struct exchange *x);
/* The answer to an unauthenticated client. */
void access_ask_for_credentials(struct exchange *x);
bool access_has_mac(const struct exchange *x); /* it claims to be a server */
/* Whether an unauthenticated client is a server that has the members' -secret. The second has to
 * run in a worker if the first is true: it needs a signed body that is still pending. */
bool access_awaits_body(const struct exchange *x);
bool access_has_secret(struct exchange *x);
/* Sets x->privilege for a request that has been found to have this right. */
void access_note_right(struct exchange *x, enum right right);
/* After the handler: logs a request that was let in to administer the cluster. */
void access_log_privilege(const struct exchange *x);

/* ---- for handlers ---- */

/* Whether the user has the right to all keys with that prefix; and to one key. */
bool access_may(struct exchange *x, enum right right, struct view prefix);
bool access_may_key(struct exchange *x, enum right right, struct view key);
/* After a read, whose barrier may have brought a revocation: whether it still has the last right
 * that was asked for, or else that to its route. The view of that key must have lasted. */
bool access_still_holds(struct exchange *x);
/* In a worker: the inquiry of a handler whose answer depends on rights that it does not demand. */
void access_catch_up(struct exchange *x);
/* The refusal of access_may, for a handler that has asked users_may itself. */
void access_forbid(struct exchange *x, enum right right, struct view key);
/* The same for keys that the user may not know of; `keys` stands for them in the sentence. */
void access_forbid_unnamed(struct exchange *x, enum right right, const char *keys);
/* Makes the hash of the store one that this client may see, or else unknown. */
void access_fit_hash(const struct exchange *x, struct service_status *status);

#endif
