/* server_test.h -- one member without threads: the real core on the real stores; the test runs its
 * tasks, with a clock of its own. */
#ifndef SERVER_TEST_H
#define SERVER_TEST_H

#include <check.h>

#include "base/err.h"
#include "base/logger.h"
#include "server/state/deliver.h"
#include "server/state/shared.h"
#include "server/task.h"

#define ELECTION_MS  100
#define HEARTBEAT_MS 10
#define CLUSTER      7
#define CLOSED_PORT  1 /* no process listens there */

struct test_member {
    raft_id self;
    raft_time now;
    uint64_t log_max, kv_max; /* bytes */
    struct log_store *log;
    struct kv_store *kv;
    struct shared s;
    /* run_all does not run the last three */
    void *timer, *writer, *applier, *snapshotter, *checkpointer, *scrubber;
    char root[500], dump[600], dump_fresh[600], incoming[600];
    void *senders[RAFT_MEMBERS_MAX]; /* by slot */
};

/* The members 1 .. count, voters named n1 .. nN, all at 127.0.0.1:port. */
void make_members(struct members *m, unsigned count, uint16_t port);
struct entry *members_entry_at(raft_index index, raft_term term, const struct members *m);

/* Member `self` of a cluster with the members 1 .. count in entry 1, in a temporary directory. With
 * a count of 0, the log is empty. */
void member_open(struct test_member *m, raft_id self, unsigned count, uint16_t port);
/* A cluster of one whose stores have these limits. */
void member_open_small(struct test_member *m, uint64_t log_max, uint64_t kv_max);
void member_close(struct test_member *m);
void member_reopen(struct test_member *m);  /* as after a crash: only the stores are left */
void member_destroy(struct test_member *m); /* closes it and deletes its directory */

/* One round of a task, if it is due. */
bool run_task(struct test_member *m, const struct task_ops *ops, unsigned which, void *job);
/* Runs timer, writer and applier until none is due and the store has committed all, then the
 * reads. */
void run_all(struct test_member *m);
unsigned slot_of(const struct test_member *m, raft_id id); /* RAFT_MEMBERS_MAX: none */

/* The hello of member `from`. */
struct hello hello_from(raft_id from, raft_index config_index);
/* Delivers a message of that member in its wire format, with these entries (references stay the
 * caller's). */
enum err deliver(struct test_member *m, const struct hello *h, const struct raft_message *message,
                 struct entry *const *entries, unsigned count);
/* An append of leader `from` in `term`. */
void deliver_append(struct test_member *m, raft_id from, raft_term term, struct raft_pos prev, raft_index commit,
                    struct entry *const *entries, unsigned count);
/* Member `from` has entries up to `index` on its disk. */
void deliver_ack(struct test_member *m, raft_id from, raft_index index);
/* Advances the clock and delivers votes until this member leads and its no-op is on disk. */
void make_leader(struct test_member *m);

struct raft_status status_of(const struct test_member *m);
/* Makes member 1 the leader of three, with `count` entries after its no-op that members 1 and 2
 * have on disk, applied and committed. */
void lead_with_entries(struct test_member *m, unsigned count);
/* Member `from` refuses an append: its log ends at `index`. */
void deliver_append_refusal(struct test_member *m, raft_id from, raft_index index);
/* Proposes a set, and returns its index. */
raft_index propose_set(struct test_member *m, const char *key, const char *value);

static inline struct cost cost_of_set(uint64_t bytes)
{
    return (struct cost){.logged = bytes, .stored = bytes, .written = bytes};
}

#endif
