/* service_private.h -- declares the helper functions that the files of server/service share. */
#ifndef SERVER_SERVICE_SERVICE_PRIVATE_H
#define SERVER_SERVICE_SERVICE_PRIVATE_H

#include "base/err.h"
#include "server/node.h"
#include "server/service/service.h"

void service_fill_stamp(const struct shared *s, struct service_stamp *out);
/* If this member is the leader, waits until it has applied an entry of the current term. */
void service_await_own_term(struct node *n, raft_time until);
/* The result of service_vouched_version for a thread that has recorded no version. */
#define SERVICE_OF_NO_CLIENT UINT64_MAX
/* Returns the version of the user table against which the current thread has checked its client's
 * permissions. The version increases with each change to the users, and a thread records it with
 * service_auth_vouch_for_thread. */
uint64_t service_vouched_version(void);
/* Returns whether a client's permissions must be checked again. `version` is the version of the
 * user table against which they were checked. The result is true if an earlier leader has changed
 * the users after that version. */
bool service_permissions_are_outdated(const struct shared *s, uint64_t version);
/* Like availability_for, but a leader returns SERVICE_LOST if this thread's check is outdated. */
enum service_code service_may_propose(const struct shared *s, enum service_use use);
/* Decides whether to retry a write that has failed with `code`. If the code is NO_LEADER or LOST,
 * it pauses briefly and returns true. It returns false instead if `until` has passed, or if this
 * server is not serving clients. */
bool service_try_again(struct node *n, enum service_code code, raft_time until);
/* Waits for a leader, as a write does. Returns whether this member may propose a write, and sets
 * the code and the stamp in *r. */
bool service_await_leadership(struct node *n, struct service_result *r);
/* Builds the log entry for a command. The entry includes the command's time and user, and an
 * estimate of the disk space that the command needs (wire/cost.h). */
struct entry *service_make_entry(struct node *n, const struct command *c);
/* Takes the mutex like node_lock, and records a fresh measurement of the free disk space in the
 * shared state (state/space.h). */
struct shared *service_lock_with_space(struct node *n);
/* Decides whether a write that found no space should keep trying, and updates *tries. The caller
 * starts with SERVICE_SPACE_TRIES, and tries again after a short pause as long as *tries is not 0.
 * The first of these cases applies:
 * - If space is about to become available, for example through a log compaction (space_is_coming),
 *   *tries is unchanged.
 * - If a measurement of the free disk space or an LMDB commit is pending, *tries is decremented,
 *   but not below 1.
 * - If discarding the whole history would free enough space, the function asks for that, and *tries
 *   is unchanged.
 * - Otherwise *tries becomes 0, and the next attempt is the last. */
void service_poll_for_space(struct node *n, struct cost cost, unsigned *tries);
/* Waits until the store has space for `size` bytes, by polling with service_poll_for_space. Returns
 * false if the space does not become available. */
bool service_await_space(struct node *n, uint64_t size);
/* Sets the stamp in *r, and the text for a code from the gate (state/availability.h). */
void service_explain(struct node *n, struct service_result *r);
/* Precedes a stale scan. Waits until the store has published any deferred commit, and also the
 * entry `index`, which may be 0. It gives up without an error after SERVICE_DEFERRED_MS. */
void service_await_commit_briefly(struct node *n, raft_index index);
/* Opens a read transaction, if the gate permits local reads. Otherwise, or on an error, it returns
 * NULL, and sets the code and the text in *r. The service has no other way to open one, which
 * scripts/check/layers.sh enforces. */
struct kv_read_txn *service_open_store(struct node *n, struct service_result *r);
/* Returns the service code for `err`, the error of a read from the store. If the error is a corrupt
 * record, the member stops using its store (quarantines it). `key` is the key that was read, if it
 * is known. */
enum service_code service_of_store(struct node *n, enum err err, struct view key, struct service_result *r);
/* Proposes the entry `e` immediately, without batching it with other writes, and makes the request
 * `q` wait for its result. With OK, the function has consumed the reference to `e`. BUSY means that
 * too many entries are pending. */
enum service_code service_propose(struct node *n, struct entry *e, struct request *q, struct service_stamp *stamp);
/* Waits, without the mutex, for the result of the write request `q`, whose entry has been proposed
 * or is waiting in a batch. Returns OK, LOST, BUSY or UNKNOWN. */
enum service_code service_await_entry(struct node *n, struct request *q, raft_time until);
/* Returns the code that corresponds to the request's state. */
enum service_code service_request_code(const struct request *q);

/* Returns the prefix quotas (state/quotas.h) towards which the write would set keys. */
quota_set service_quotas_of(const struct node *n, const struct service_write *w);
/* Returns the full prefixes that reject a change with this growth. Call it without the mutex. */
struct growth;
quota_set service_quotas_reject(struct node *n, const struct growth *g);
/* Does the same for an entry that sets keys towards the `wanted` quotas. It reads the store only if
 * one of them is full. */
quota_set service_quotas_reject_entry(struct node *n, quota_set wanted, const struct entry *e);
/* Sets the code SERVICE_PREFIX_FULL in *r, and a message that names one of the `full` prefixes. */
void service_quotas_explain(const struct node *n, quota_set full, struct service_result *r);
struct quota_name service_quotas_name_first(const struct node *n, quota_set full);

/* The dry run of a series of entries (service_dry_run.c). Its functions block. */
struct dry_run {
    struct node *node;
    struct service_growth *growth; /* of the entries so far */
    quota_set measured;
    uint64_t bytes[QUOTAS_MAX]; /* the size of each prefix in `measured`, before the first entry */
};
/* Returns false, with the error of a write in *r, unless this member leads and its store is
 * current. */
bool service_dry_run_begin(struct dry_run *d, struct node *n, struct service_growth *growth, struct service_result *r);
/* Returns OK, NO_SPACE, or PREFIX_FULL with the prefixes in *full. */
enum service_code service_dry_run_admit(struct dry_run *d, const struct entry *e, quota_set *full);
/* Works like service_quotas_explain. */
void service_dry_run_explain(const struct node *n, quota_set full, struct service_result *r);
/* Waits briefly until space_would_have (state/space.h) holds, and returns whether it does. */
bool service_dry_run_finds_space(struct node *n, struct cost cost, int64_t earlier);

/* Sets the code and the message in *r for `err`, an error on the temporary file of a backup or a
 * restore. */
void service_backup_file_failed(struct service_result *r, enum err err);

#endif
