/* service_private.h -- shared by the files of service/. */
#ifndef SERVER_SERVICE_SERVICE_PRIVATE_H
#define SERVER_SERVICE_SERVICE_PRIVATE_H

#include "server/node.h"
#include "server/service/service.h"

void service_fill_stamp(const struct shared *s, struct service_stamp *out);
/* Whether this member has applied the entry that made it one; and one of the present term, and so
 * all that any earlier leader has acknowledged. */
bool service_has_applied_join(const struct shared *s);
bool service_has_applied_own_term(const struct shared *s);
/* Waits for the latter, if this member leads. */
void service_await_own_term(struct node *n, raft_time until);
/* That of service_auth_vouch_for_thread. */
#define SERVICE_OF_NO_CLIENT UINT64_MAX
uint64_t service_vouched_version(void);
/* Whether rights that were checked as of that version have to be checked again. */
bool service_rights_are_outdated(const struct shared *s, uint64_t version);
/* OK if this member leads and takes proposals, else the reason. */
enum service_code service_leads(const struct shared *s);
/* The same for new writes of keys: while this member hands over, they wait for the next leader. */
enum service_code service_may_begin(const struct shared *s);
/* The gate before all requests for keys. It is closed while the store is empty or quarantined, has
 * the format of a release before 0.3.0, or is from before this member joined, when authentication
 * may have been disabled. So all code that serves clients may take for granted that there is a
 * history, and that commands have envelopes. */
bool service_serves_keys(const struct shared *s);
/* For a write that failed or was lost for want of a leader: pauses and returns true if it may be
 * tried again. False: `until` has passed, or this server does not serve. */
bool service_try_again(struct node *n, enum service_code code, raft_time until);
/* The entry of a command, with its envelope and its whole cost. */
struct entry *service_make_entry(struct node *n, const struct command *c);
/* As node_lock, with a new measure of the space (state/space.h). */
struct shared *service_lock_with_space(struct node *n);
/* For a write that found no space and tries again after a short pause, as long as *tries is not 0:
 * it is SERVICE_ROOM_TRIES at first. So it tries while log or history are being cut for want of
 * space, until the snapshotter has checked the disk, and once after that. The history gives way to
 * the write. */
void service_look_for_room(struct node *n, struct cost cost, unsigned *tries);
/* Waits in that way until the store has space for so many bytes. False: it has not. */
bool service_await_room(struct node *n, uint64_t size);
/* The code for an error of a read from the store. A corrupt record (of `key`, if that is known)
 * quarantines the store. */
enum service_code service_of_store(struct node *n, int err, struct view key, struct service_result *r);
/* Proposes the entry without a batch, and begins to wait for it. OK: the reference is taken over;
 * BUSY: too many entries are unfinished. */
enum service_code service_propose(struct node *n, struct entry *e, struct request *q, struct service_stamp *stamp);
/* Waits without the lock for an entry that was proposed or is in a batch: OK, LOST, BUSY or
 * UNKNOWN. */
enum service_code service_await_entry(struct node *n, struct request *q, raft_time until);
/* The code for the request's state. */
enum service_code service_request_code(const struct request *q);

/* Sets code and text for an error of the file of a backup or a restore. */
void service_backup_file_failed(struct service_result *r, int err);

#endif
