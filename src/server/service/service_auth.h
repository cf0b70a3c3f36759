/* service_auth.h -- users, roles, rate limits and the authentication setting (wire/auth/auth.h), as
 * this member has applied them.
 *
 * To change them, give service_write or service_call_write the op SERVICE_AUTH. That is a write
 * like any other, so a follower says NOT_LEADER. OK: r->applied.auth is AUTH_DONE. CONFLICT: it is
 * the reason, and r->text has auth_outcome_text. OLD_FORMAT: the cluster awaits its format upgrade.
 *
 * They are read from memory, at once, by any thread. A change is there before its write is
 * answered, and before any barrier (service_call_barrier) that follows it ends. */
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
/* Replaces the content of *buffer by a copy of the record, of which *out has views. Any name may
 * be asked for. False: there is no such record. */
bool service_auth_get(struct node *n, enum auth_kind kind, struct view name, struct bytes *buffer,
                      struct auth_record *out);
/* Appends copies of all records of a kind, sorted by name, for auth_update_take. */
void service_auth_list(struct node *n, enum auth_kind kind, struct bytes *records);

/* Calls `follow` at once with the whole state, and then with each update, one at a time and before
 * anybody else learns of it. Those calls come from the applier, which waits meanwhile. They may use
 * notifier_notify, but no function of the service. A node has one follower; NULL ends the calls. */
void service_auth_follow(struct node *n, auth_follower *follow, void *context);

/* False: this member has lost its store, or has not applied the entry by which it has joined. The
 * authentication setting may have changed although it has not seen that. */
bool service_auth_is_known(struct node *n);
/* Whether a barrier could bring changes: a leader is known, and it is another member, or has yet to
 * apply the entries of earlier terms. */
bool service_auth_may_lag(struct node *n);
/* The rights to the writes of this thread, or of that call, have been checked as of this
 * auth_version. They are LOST if it lacks a change that the leader has from an earlier term, since
 * that may have been acknowledged before the client asked. */
void service_auth_vouch_for_thread(uint64_t version);
void service_auth_vouch_for_call(struct service_call *c, uint64_t version);

#endif
