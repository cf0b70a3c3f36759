/* service_auth.h -- gives access to the users, roles, rate limits and authentication setting
 * (wire/auth/auth.h), as this member has applied them.
 *
 * To change them, pass the operation SERVICE_AUTH to service_write or service_call_write. That is
 * an ordinary write, so a follower returns NOT_LEADER. With OK, r->applied.auth is AUTH_DONE. With
 * CONFLICT, r->applied.auth is the reason, and r->text is the message for that reason.
 *
 * Reads come from memory, do not block, and may be made by any thread. A change is visible here
 * before its write is acknowledged. A change that another member has acknowledged is visible here
 * once a later read barrier (a linearizable read of no key, see service_call_barrier) has ended. */
#ifndef SERVER_SERVICE_SERVICE_AUTH_H
#define SERVER_SERVICE_SERVICE_AUTH_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/auth/auth_change.h"
#include "wire/auth/auth_update.h"

struct node;
struct service_call;

struct auth_status service_auth_status(struct node *n);
/* Returns the credentials that this member requires, by its store or by its options. */
enum auth_mode service_auth_mode(struct node *n);
/* Replaces the content of *buffer with a copy of the record, and points the views in *out into that
 * copy. `name` may be any string. Returns false if there is no such record. */
bool service_auth_get(struct node *n, enum auth_kind kind, struct view name, struct bytes *buffer,
                      struct auth_record *out);
/* Appends copies of all records of a kind, sorted by name. Read them with auth_update_take. */
void service_auth_list(struct node *n, enum auth_kind kind, struct bytes *records);
/* Appends the steps (auth_step.h) after the index `after`, as far as this member has applied them
 * since its start and still has them. If there is none, the result is the present state. */
uint64_t service_auth_steps(struct node *n, raft_index after, struct bytes *steps);

/* Registers the callback `follow`, and calls it immediately with all users, roles, rate limits and
 * the authentication setting. The applier later calls it with each update, one at a time, before
 * the update is visible elsewhere. The applier waits for each call to return. The callback may wake
 * the event loop with notifier_notify, but must call no function of the service. A node has only
 * one such callback; pass NULL to remove it. */
void service_auth_follow(struct node *n, auth_follower *follow, void *context);

/* Returns false if this member has lost its store, or has not applied the entry by which it joined.
 * The authentication setting may then have changed without the member's knowledge. */
bool service_auth_is_known(struct node *n);
/* Returns the Unix time, in milliseconds, by which tokens expire, or 0 if this member cannot tell
 * it at the moment (clocks_settled_time). It does not block. */
uint64_t service_auth_time(struct node *n);
/* Returns whether this member may lack user changes that a read barrier would fetch. That is the
 * case if another member is the leader, or if this member is the leader and has yet to apply the
 * entries of earlier terms. */
bool service_auth_may_lag(struct node *n);
/* These functions record the version of the users against which a client's permissions were
 * checked. That version increases with each user change (auth_version).
 * service_auth_vouch_for_thread covers the writes of the current thread, and
 * service_auth_vouch_for_call covers the call `c`.
 *
 * A new leader may check permissions before it has applied an earlier leader's change to the users.
 * That change may already have been acknowledged, for example a revocation. The write then fails
 * with LOST, and the caller must check the permissions again. */
void service_auth_vouch_for_thread(uint64_t version);
void service_auth_vouch_for_call(struct service_call *c, uint64_t version);

#endif
