/* node.h -- one running member: the mutex, the tasks, the receivers, and the order of startup and
 * shutdown.
 *
 * Only server/ and src/cmd use this header. The APIs see only service.h. */
#ifndef SERVER_NODE_H
#define SERVER_NODE_H

#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "base/err.h"
#include "base/eventcount.h"
#include "base/notifier.h"
#include "base/options.h"
#include "server/limits.h"
#include "server/service/service.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "store/datadir.h"

/* The state of a task. It determines which thread owns the task's job, which is the task's private
 * working memory (task.h). */
enum task_state {
    TASK_NEW,    /* no owner; the task's thread starts when the task first has work */
    TASK_AWAKE,  /* the task's own thread owns the job */
    TASK_ASLEEP, /* no owner; the task's thread is sleeping */
    /* Another thread owns the job and runs `work_now`, while the task's own thread sleeps. */
    TASK_LENT,
    /* The task's own thread owns the job, and completes the work that `work_now` left unfinished in
     * another thread. */
    TASK_LEFT
};

/* The thread of one task. The node's mutex protects `state` and `until`. */
struct task {
    struct node *node;
    const struct task_ops *ops;
    unsigned which;
    void *job; /* between `take` and `done`, it belongs to the thread that `state` indicates */
    enum task_state state;
    raft_time until; /* when the sleeping thread wakes up by itself */
    sem_t wake;
    pthread_t thread;
};

/* A thread that serves one connection from another member at a time. The node's mutex protects
 * `peer`, `link` and `non_member`. */
struct receiver {
    struct node *node;
    /* The member that opened the connection. It is 0 if there is none, or once that member has
     * opened a newer connection. */
    raft_id peer;
    struct hello hello;         /* constant while `peer` is set */
    _Atomic raft_time heard_at; /* when the last bytes arrived, or 0 if none have */
    /* True if a second process with the peer's identity has been logged. */
    bool duplicate_logged;
    bool non_member; /* true if the connection is from a non-member */
    /* The connection's state. It is allocated with the node and not with the thread, because file
     * descriptors may have run out by the time the thread starts. */
    struct link *own_link;
    /* `own_link` while the receiver has a connection, and otherwise NULL. Another thread may only
     * interrupt the link, and must hold the mutex to do so. */
    struct link *link;
    /* The parts of forwarded messages received so far; private to the thread. */
    struct bytes forwarded;
    /* The pieces of a large entry received so far; private to the thread. */
    struct bytes entry_pieces;
    /* True if the peer has been the leader during this connection; private to the thread. */
    bool peer_has_led;
    pthread_t thread;
};

struct node {
    struct options options; /* constant */
    struct datadir *datadir;
    struct log_store *log;
    struct kv_store *kv;
    struct ballast *ballast; /* shared by the log and the store */
    uint64_t started_ms;
    raft_time listen_until;
    /* True once shutdown has begun. Long work that runs without the mutex must then end soon. */
    atomic_bool leaving;
    /* True once the tasks must also end their long work soon. Tasks keep running until node_close,
     * and therefore ignore `leaving`. */
    atomic_bool stopping;
    /* True if shared.inbox has messages. The event loop reads this flag to avoid taking the
     * mutex. */
    atomic_bool inbox_filled;
    /* True if other members have asked for this member's activity (shared.surveys). The event loop
     * reads this flag to avoid taking the mutex. */
    atomic_bool is_surveyed;
    atomic_uint backups; /* the number of backups in progress */
    atomic_uint paused_ranges;
    int listener;
    /* Protected by accept_mutex, which is never taken while `mutex` is held. */
    struct accept_queue *accept_queue;
    pthread_mutex_t accept_mutex;
    pthread_t main_thread;
    /* When the main thread next records the conditions for GET /events (state/timeline.h). */
    raft_time conditions_due_ms;
    pthread_mutex_t mutex; /* the node's mutex; protects the fields below */
    struct shared shared;
    /* An invitation that this empty member has accepted. If invitation.cluster is not 0, the main
     * thread must wipe the member and join that cluster. */
    struct service_invitation invitation;
    uint8_t nonces[NODE_NONCES][NONCE_SIZE]; /* an unused slot is all zeros */
    unsigned nonces_given;
    /* The earliest time for the next log line about a connection without the secret. */
    raft_time unauthenticated_logged_at;
    /* Requests wait on these eventcounts, without the mutex. */
    struct eventcount eventcounts[REQUEST_EVENTCOUNTS];
    struct eventcount publications; /* readers wait here for a store commit, without the mutex */
    raft_index last_published;      /* the value of store.published at the last unlock */
    /* Wakes the event loop, which waits for many requests at once. It is used without the mutex. */
    struct notifier notifier;
    /* Until this time, in microseconds, the event loop's calls do not check again whether there is
     * a leader. */
    uint64_t leaderless_until;
    /* True if the main thread has been sent NODE_SIGNAL, and has not called node_news yet. */
    bool main_signalled;
    struct task tasks[NODE_TASKS_MAX];
    unsigned task_count;
    struct receiver receivers[NODE_RECEIVERS];
    unsigned receiver_count; /* the number of receivers that have been started */
    unsigned receivers_busy; /* the number of receivers that have a connection */
};

/* The signal that tells the thread that called node_open to call node_news: after a failure, the
 * removal of this member, or an invitation. */
#define NODE_SIGNAL SIGUSR1

/* Opens the log and store of `d`, whose identity has an ID and a name, recovers the member, listens
 * for peers and starts the threads. If the data directory has no cluster, the member starts in
 * PHASE_JOINING. The strings in *o must remain valid until node_close. secret->count is 0 if there
 * is no secret. Sets *why on failure. */
int node_open(const struct options *o, struct datadir *d, const struct secret *secret, struct node **out,
              struct why *why);
/* If this member is the only voter, waits for up to `timeout_ms` until it is the leader and serves
 * clients. Otherwise it returns immediately, because an election needs other members. */
void node_await_own_leadership(struct node *n, unsigned timeout_ms);
/* Waits for options.listen_ms if this is a new cluster of one member. During that time, an older
 * cluster that expects its own member at this address can make itself known (state/split_brain.h).
 * Clients must not be served before the function returns. Returns ERR_STOPPED if `stop` has
 * returned true. */
int node_listen_for_old_cluster(struct node *n, bool (*stop)(void));
/* Starts the queries of the servers in -cluster or -join (join/join.h). Call it once the client
 * port is open. Of two servers that query each other, at least one then gets a response. */
void node_begin_seeking(struct node *n);
/* Transfers leadership if this member is the leader, after which it stays as a follower that
 * redirects clients. Call it before node_drain. New writes wait for the next leader; bulk writes
 * and a restore that have begun get half of `timeout_ms` to finish. Returns whether other members
 * may still send clients here. */
bool node_transfer_leadership(struct node *n, unsigned timeout_ms);
/* Rejects new requests from now on, transfers leadership, and waits for up to `timeout_ms` until
 * the requests in flight have their responses. */
void node_drain(struct node *n, unsigned timeout_ms);
/* Stops all threads in order, and syncs and closes the log and the store. `n` may be NULL. */
void node_close(struct node *n);

/* Writes the first entries of a new cluster into the empty log and store of `d`. The identity is
 * written last, so a crash in between leaves no cluster. The cluster's members are this server and,
 * with the profile raftexample, the other servers in --cluster, which are learners until they
 * join. */
int node_bootstrap(const struct options *o, struct datadir *d, struct why *why);
/* Records on disk that `cluster` has accepted this server with the configuration entry `index`, and
 * then connects to the cluster's members. */
int node_joined(struct node *n, uint64_t cluster, raft_index index, struct why *why);
/* Saves identity.backup_auth. Servers that join through this server inherit the value. */
int node_set_backup_auth(struct node *n, enum auth_mode mode, struct why *why);

/* Sets the secret for new connections. Existing connections stay open. Call it only for a node that
 * was opened with a secret. */
void node_set_secret(struct node *n, const struct secret *secret);
/* Sets the hash of this member's users, and announces it to the other members. */
void node_set_users(struct node *n, const uint8_t *hash);
struct secret node_secret(struct node *n);
/* Raises a condition (server/state/conditions.h), or clears it if the message is "". Returns
 * whether the condition is new. */
bool node_set_condition(struct node *n, enum condition c, const char *message);

/* node_news returns the next event for the main thread, which is the thread that called node_open.
 * The main thread calls it after NODE_SIGNAL, and also several times a second. The periodic calls
 * are needed because node_news also checks that the data files still exist (datadir_check_files).
 * If they do not, the member fails and acknowledges nothing more. */
enum node_news { NODE_NOTHING, NODE_FAILED, NODE_OLD_COPY, NODE_REMOVED, NODE_INVITED };
enum node_news node_news(struct node *n, struct why *failure, struct service_invitation *invitation);

/* Takes the mutex. This is the only way to obtain a struct shared *. */
struct shared *node_lock(struct node *n);
/* Releases the mutex and sets *s to NULL. Before releasing it, the function advances the waiting
 * requests (proposals and reads), finds the tasks that have become due, and logs the core's events.
 * Afterwards it wakes those tasks and the threads of finished requests. No other code wakes a
 * thread. If a sleeping task has a non-blocking part (`work_now` in task.h), the caller runs that
 * part. */
void node_unlock(struct node *n, struct shared **s);
/* Only releases the mutex. It is for a frequent caller that cannot make a task due or end a
 * request, or that calls node_unlock soon afterwards. */
void node_unlock_unchanged(struct node *n, struct shared **s);
/* Waits, without the mutex, until the request `r` has ended or clock_now_ms reaches `until`. The
 * request must have been begun under the mutex. Afterwards it is no longer queued, and its fields
 * belong to the caller.
 *
 * In two cases, the function waits up to 5 minutes beyond `until`:
 * - The entry is still in transit on a slow link.
 * - The entry is committed and the applier is making progress. Applying a million keys takes
 *   seconds. */
void node_await(struct node *n, struct request *r, raft_time until);
/* Makes the applier commit soon, and waits without the mutex until the store has published the
 * applied entry `index`. Returns false if clock_now_ms reaches `until` first. */
bool node_await_published(struct node *n, raft_index index, raft_time until);
/* Releases the mutex, sleeps until clock_now_ms reaches `until`, and takes the mutex again. Use it
 * to poll for an event that wakes no thread. */
void node_pause(struct node *n, struct shared *s, raft_time until);

/* The following functions start threads. Call them with the mutex held, so that no thread starts
 * after the node has begun to stop. If a thread cannot be started, its messages or connections
 * wait, and each unlock tries again.
 *
 * task_start (task.c) starts the thread of a task in the state TASK_NEW. */
int task_start(struct task *r);
/* Starts another receiver if every receiver has a connection (receiver.c). */
int receivers_keep_one_idle(struct node *n);

#endif
