/* service_private.h -- shared by the files of service/. */
#ifndef SERVER_SERVICE_SERVICE_PRIVATE_H
#define SERVER_SERVICE_SERVICE_PRIVATE_H

#include "server/node.h"
#include "server/service/service.h"

void service_fill_stamp(const struct shared *s, struct service_stamp *out);
/* service_has_applied_join returns whether this member has applied the entry that added it.
 * service_has_applied_own_term returns whether it has applied an entry of the current term, and
 * therefore everything that any earlier leader has acknowledged. */
bool service_has_applied_join(const struct shared *s);
bool service_has_applied_own_term(const struct shared *s);
/* If this member is the leader, waits until it has applied an entry of the current term. */
void service_await_own_term(struct node *n, raft_time until);
/* service_vouched_version returns the version that this thread has passed to
 * service_auth_vouch_for_thread, or SERVICE_OF_NO_CLIENT if it has passed none. */
#define SERVICE_OF_NO_CLIENT UINT64_MAX
uint64_t service_vouched_version(void);
/* Returns whether permissions that were checked as of `version` must be checked again. */
bool service_permissions_are_outdated(const struct shared *s, uint64_t version);
/* Returns OK if this member is the leader and accepts proposals, and otherwise the reason. */
enum service_code service_leads(const struct shared *s);
/* Returns OK if this member is the leader and accepts new writes of keys, and otherwise the reason.
 * During a leadership transfer, such writes wait for the next leader. */
enum service_code service_may_begin(const struct shared *s);
/* Returns whether requests for keys may be served; all such requests pass this check. The result is
 * false in these cases:
 * - The store is empty, or quarantined because it is corrupt or has diverged.
 * - The store has the format of a release before 0.3.0.
 * - The store has not applied the entry that added this member. Authentication may have been
 *   enabled since the store's last entry.
 * All code that serves clients may therefore assume that there is a history, and that commands
 * carry their time and user (the envelope). */
bool service_serves_keys(const struct shared *s);
/* Pauses and returns true if a write that failed with NO_LEADER or LOST may be tried again. Returns
 * false if `until` has passed, or if this server is not serving. */
bool service_try_again(struct node *n, enum service_code code, raft_time until);
/* Returns the entry for a command, including its metadata (the envelope) and the estimate of the
 * disk space that it needs (wire/cost.h). */
struct entry *service_make_entry(struct node *n, const struct command *c);
/* Takes the mutex like node_lock, and updates the measurement of free space (state/space.h). */
struct shared *service_lock_with_space(struct node *n);
/* Decides whether a write that found no space should keep trying, and updates *tries. The caller
 * starts with SERVICE_SPACE_TRIES, and tries again after a short pause as long as *tries is not 0.
 * The first of these cases applies:
 * - If space is about to become available (space_is_coming), *tries is unchanged.
 * - If a disk check or an LMDB commit is pending, *tries is decremented, but not below 1.
 * - If dropping the history would make enough space, that is requested, and *tries is unchanged.
 * - Otherwise *tries becomes 0, and the next attempt is the last. */
void service_poll_for_space(struct node *n, struct cost cost, unsigned *tries);
/* Waits until the store has space for `size` bytes, by polling with service_poll_for_space. Returns
 * false if the space does not become available. */
bool service_await_space(struct node *n, uint64_t size);
/* Returns the code for an error of a read from the store. A corrupt record quarantines the store.
 * `key` is the key that was read, if it is known. */
enum service_code service_of_store(struct node *n, int err, struct view key, struct service_result *r);
/* Proposes the entry outside any batch, and begins the request `q` for it. With OK, it has consumed
 * the reference to `e`. BUSY means that too many entries are pending. */
enum service_code service_propose(struct node *n, struct entry *e, struct request *q, struct service_stamp *stamp);
/* Waits, without the mutex, for an entry that has been proposed or is in a batch. Returns OK, LOST,
 * BUSY or UNKNOWN. */
enum service_code service_await_entry(struct node *n, struct request *q, raft_time until);
/* Returns the code that corresponds to the request's state. */
enum service_code service_request_code(const struct request *q);

/* Sets the code and text in *r for an error on the file of a backup or a restore. */
void service_backup_file_failed(struct service_result *r, int err);

#endif
