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

/* The state of a task, which determines the thread that owns the task's job. */
enum task_state {
    TASK_NEW,    /* no owner; the task's thread starts when the task first has work */
    TASK_AWAKE,  /* the task's own thread owns the job */
    TASK_ASLEEP, /* no owner; the task's thread is sleeping */
    TASK_LENT,   /* another thread owns the job, while the task's own thread sleeps */
    /* The task's own thread owns the job, and continues where another thread had to stop. */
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
    /* The member that sent the hello, until it opens a new connection; otherwise 0. */
    raft_id peer;
    struct hello hello;         /* constant while `peer` is set */
    _Atomic raft_time heard_at; /* when the last bytes arrived, or 0 if none have */
    bool duplicate_logged;      /* a second process with the peer's identity has been logged */
    bool non_member;            /* the connection is from a non-member */
    /* The link is created with the node, because the thread may start when file descriptors have
     * run out. */
    struct link *own_link;
    /* `own_link` while the receiver has a connection, and otherwise NULL. Another thread may only
     * interrupt the link, and must hold the mutex to do so. */
    struct link *link;
    /* The parts of forwarded messages received so far; private to the thread. */
    struct bytes forwarded;
    /* The pieces of a large entry received so far; private to the thread. */
    struct bytes entry_pieces;
    /* The peer has been the leader during this connection; private to the thread. */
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
    atomic_bool leaving; /* shutdown has begun, so long work without the mutex must end soon */
    /* The tasks, which keep running until node_close, must also end long work soon. */
    atomic_bool stopping;
    atomic_bool inbox_filled; /* shared.inbox has messages; saves the event loop taking the mutex */
    /* shared.surveys has new requests; saves the event loop taking the mutex. */
    atomic_bool is_surveyed;
    atomic_uint backups; /* the number of backups in progress */
    atomic_uint paused_ranges;
    int listener;
    /* Protected by accept_mutex, which is never taken while `mutex` is held. */
    struct accept_queue *accept_queue;
    pthread_mutex_t accept_mutex;
    pthread_t main_thread;
    /* When the main thread next records the conditions in the timeline. */
    raft_time conditions_due_ms;
    pthread_mutex_t mutex; /* the node's mutex; protects the fields below */
    struct shared shared;
    /* If its `cluster` is not 0, the main thread must wipe this empty member and join that
     * cluster. */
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
    /* The main thread has been sent NODE_SIGNAL, and has not called node_news yet. */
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
/* Waits while a provisional cluster listens for another cluster (state/split_brain.h), for
 * options.listen_ms. Clients must not be served before it returns. Returns ERR_STOPPED if `stop`
 * has returned true. */
int node_listen_for_old_cluster(struct node *n, bool (*stop)(void));
/* Lets the seeker begin. Call it once the client port is open, so that at least one of two servers
 * that query each other gets a response. */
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
/* Saves that `cluster` has accepted this server with the configuration entry `index`, and then
 * connects to the cluster's members. */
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

/* node_news returns the event that the thread that called node_open must handle. That thread calls
 * it after NODE_SIGNAL, and also several times a second, because a member whose files have
 * disappeared (datadir_check_files) fails in this call and acknowledges nothing more. */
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
 * belong to the caller. The function waits up to 5 minutes longer for an entry that is in transit
 * on a slow link, and for a committed entry while the applier makes progress, because applying a
 * million keys takes seconds. */
void node_await(struct node *n, struct request *r, raft_time until);
/* Makes the applier commit soon, and waits without the mutex until the store has published the
 * applied entry `index`. Returns false if clock_now_ms reaches `until` first. */
bool node_await_published(struct node *n, raft_index index, raft_time until);
/* Releases the mutex until clock_now_ms reaches `until`, to wait for an event that wakes no
 * thread. */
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
