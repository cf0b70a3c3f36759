/* service_auth.h -- gives access to the users, roles, rate limits and authentication setting
 * (wire/auth/auth.h), as this member has applied them.
 *
 * To change them, pass the operation SERVICE_AUTH to service_write or service_call_write. That is
 * an ordinary write, so a follower returns NOT_LEADER. With OK, r->applied.auth is AUTH_DONE. With
 * CONFLICT, r->applied.auth is the reason, and r->text is its auth_outcome_text. OLD_FORMAT means
 * that the cluster awaits its format upgrade.
 *
 * Reads come from memory, do not block, and may be made by any thread. A change is visible before
 * its write is acknowledged, and before any later barrier (service_call_barrier) ends. */
#ifndef SERVER_SERVICE_SERVICE_AUTH_H
#define SERVER_SERVICE_SERVICE_AUTH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/auth/auth_change.h"
#include "wire/auth/auth_update.h"

struct node;
struct service_call;

struct auth_status service_auth_status(struct node *n);
/* Replaces the content of *buffer with a copy of the record, and points the views in *out into that
 * copy. `name` may be any string. Returns false if there is no such record. */
bool service_auth_get(struct node *n, enum auth_kind kind, struct view name, struct bytes *buffer,
                      struct auth_record *out);
/* Appends copies of all records of a kind, sorted by name. Read them with auth_update_take. */
void service_auth_list(struct node *n, enum auth_kind kind, struct bytes *records);

/* Calls `follow` immediately with the whole state, and later with each update, one at a time and
 * before the update is visible elsewhere. The applier makes the later calls, and waits for them.
 * The callback may use notifier_notify, but no function of the service. A node has only one such
 * callback; pass NULL to remove it. */
void service_auth_follow(struct node *n, auth_follower *follow, void *context);

/* Returns false if this member has lost its store, or has not applied the entry by which it joined.
 * The authentication setting may then have changed without the member's knowledge. */
bool service_auth_is_known(struct node *n);
/* Returns whether a barrier could bring user changes: a leader is known, and that leader is another
 * member or has yet to apply the entries of earlier terms. */
bool service_auth_may_lag(struct node *n);
/* Record that the permissions for the writes of this thread, or of the call `c`, were checked as of
 * the given auth_version. Such a write fails with LOST if that version lacks a change that the
 * leader has from an earlier term, because the change may have been acknowledged before the client
 * sent its request. */
void service_auth_vouch_for_thread(uint64_t version);
void service_auth_vouch_for_call(struct service_call *c, uint64_t version);

#endif
