/* node.h -- one running member: the mutex, the tasks, the receivers, and the order of start and
 * stop.
 *
 * For server/ and src/cmd. HTTP sees service.h alone. */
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

/* Which thread has a task's job. */
enum task_state {
    TASK_NEW,    /* none; it gets its thread when it first has work */
    TASK_AWAKE,  /* its thread */
    TASK_ASLEEP, /* none */
    TASK_LENT,   /* another thread, while its own sleeps */
    TASK_LEFT    /* its own, which continues where the other one had to stop */
};

/* One task's thread. The lock guards state and until. */
struct task {
    struct node *node;
    const struct task_ops *ops;
    unsigned which;
    void *job; /* between take and done it belongs to the thread that `state` tells */
    enum task_state state;
    raft_time until; /* when its sleeping thread wakes by itself */
    sem_t wake;
    pthread_t thread;
};

/* One thread that serves one connection of another member at a time. The lock guards peer, link
 * and non_member. */
struct receiver {
    struct node *node;
    raft_id peer;               /* the greeted member, until it connects again; 0: none */
    struct hello hello;         /* constant while there is one */
    _Atomic raft_time heard_at; /* when its last bytes came; 0: none yet */
    bool duplicate_logged;      /* a duplicate of this member */
    bool non_member;            /* it serves a non-member */
    /* Made with the node, since the thread may start when descriptors have run out. */
    struct link *own_link;
    /* That one while it has a connection, else NULL. Another thread may only interrupt it, under
     * the lock. */
    struct link *link;
    struct bytes forwarded;    /* parts that have come on that link; for its thread alone */
    struct bytes entry_pieces; /* likewise */
    bool peer_has_led;         /* during this connection; likewise */
    pthread_t thread;
};

struct node {
    struct options options; /* constant */
    struct datadir *datadir;
    struct log_store *log;
    struct kv_store *kv;
    struct ballast *ballast; /* of both */
    uint64_t started_ms;
    raft_time listen_until;
    atomic_bool leaving;      /* stopping: long work without the lock ends soon */
    atomic_bool stopping;     /* the same for the work of tasks, which go on until node_close */
    atomic_bool inbox_filled; /* spares the event loop the lock */
    atomic_bool is_surveyed;  /* the same for the questions of shared.surveys */
    atomic_uint backups;      /* under way */
    atomic_uint paused_ranges;
    int listener;
    /* Used with accept_mutex, which is never taken under the lock. */
    struct accept_queue *accept_queue;
    pthread_mutex_t accept_mutex;
    pthread_t main_thread;
    raft_time conditions_due_ms; /* when that thread next records them in the timeline */
    pthread_mutex_t mutex;       /* the lock; guards all below */
    struct shared shared;
    /* Cluster not 0: main is to wipe this empty member and join there. */
    struct service_invitation invitation;
    uint8_t nonces[NODE_NONCES][NONCE_SIZE]; /* all zero: none */
    unsigned nonces_given;
    /* No log line about a connection without the secret before that. */
    raft_time unauthenticated_logged_at;
    struct eventcount eventcounts[REQUEST_EVENTCOUNTS]; /* where requests wait; no lock */
    struct eventcount publications;                     /* where readers wait; no lock */
    raft_index last_published;                          /* store.published at the last unlock */
    /* For the event loop, which has many requests; no lock. */
    struct notifier notifier;
    uint64_t leaderless_until; /* us: until then its calls do not look for a leader again */
    /* Main was sent NODE_SIGNAL and has not called node_news yet. */
    bool main_told;
    struct task tasks[NODE_TASKS_MAX];
    unsigned task_count;
    struct receiver receivers[NODE_RECEIVERS];
    unsigned receiver_count; /* that have been started */
    unsigned receivers_busy; /* of these, with a connection */
};

/* Sent to the thread that called node_open when it should call node_news: a failure, the removal
 * of this member, an invitation. */
#define NODE_SIGNAL SIGUSR1

/* Opens the stores of `d`, whose identity has an id and a name, recovers the member, listens for
 * peers and starts its threads. A DATADIR without a cluster gives a member in PHASE_JOINING. The
 * strings of *o must last until node_close. secret->count 0: none. Errors have *why. */
int node_open(const struct options *o, struct datadir *d, const struct secret *secret, struct node **out,
              struct why *why);
/* If this member is the only voter: returns once it leads and serves clients, or after timeout_ms.
 * Else returns at once, since an election takes other members. */
void node_await_own_leadership(struct node *n, unsigned timeout_ms);
/* Returns when a provisional cluster has listened for another (state/split_brain.h), for
 * options.listen_ms. Clients must not be served before. ERR_STOPPED: `stop` has returned true. */
int node_listen_for_old_cluster(struct node *n, bool (*stop)(void));
/* Lets the seeker begin. Call it when the port for clients is open: of two servers that ask each
 * other, one at least then gets an answer. */
void node_begin_seeking(struct node *n);
/* Before node_drain: a leader hands over, and stays as a follower that redirects clients. Writes
 * that come meanwhile wait for the next leader; bulk writes and a restore that have begun get half
 * of timeout_ms to end. Returns whether other members may still send clients here. */
bool node_hand_over(struct node *n, unsigned timeout_ms);
/* Refuses new requests from now on, hands over leadership, and waits until requests in flight are
 * answered; at most timeout_ms. */
void node_drain(struct node *n, unsigned timeout_ms);
/* Stops all threads in order, syncs and closes the stores. NULL is fine. */
void node_close(struct node *n);

/* Writes the first entries of a new cluster into the empty stores of `d`, and then its identity:
 * after a crash in between there is no cluster. Its members are this server and, in the profile
 * raftexample, the others of --cluster, which are learners until they join. */
int node_bootstrap(const struct options *o, struct datadir *d, struct why *why);
/* Cluster `cluster` accepted this server with configuration entry `index`: saves that, then
 * connects to its members. */
int node_joined(struct node *n, uint64_t cluster, raft_index index, struct why *why);
/* Saves identity.backup_auth, which servers that join through this one inherit. */
int node_set_backup_auth(struct node *n, enum auth_mode mode, struct why *why);

/* New connections use this secret; existing ones stay. Only for a node that was opened with a
 * secret. */
void node_set_secret(struct node *n, const struct secret *secret);
void node_set_users(struct node *n, const uint8_t *hash); /* other members are told */
struct secret node_secret(struct node *n);
/* Raises a condition (server/state/conditions.h), or clears it if the message is "". Returns
 * whether it is new. */
bool node_set_condition(struct node *n, enum condition c, const char *message);

/* For the thread that called node_open, also several times a second: a member whose files are gone
 * (datadir_check_files) fails here, and acknowledges nothing more. */
enum node_news { NODE_NOTHING, NODE_FAILED, NODE_OLD_COPY, NODE_REMOVED, NODE_INVITED };
enum node_news node_news(struct node *n, struct why *failure, struct service_invitation *invitation);

/* The only way to a struct shared *. */
struct shared *node_lock(struct node *n);
/* Releases the lock and sets *s to NULL. Before that it advances the waiting requests (proposals,
 * reads), finds the tasks that became due, and logs the core's events. After that it wakes these
 * tasks and the threads of finished requests. No other code wakes a thread. A sleeping task with a
 * non-blocking part (task.h: work_now) is run by the caller. */
void node_unlock(struct node *n, struct shared **s);
/* Only releases it: for a frequent caller that cannot make a task due or a request end, or that
 * calls node_unlock soon afterwards. */
void node_unlock_unchanged(struct node *n, struct shared **s);
/* Waits, without the lock, until r (begun under it) is finished or clock_now_ms is `until`; then r
 * is not queued, and its fields belong to the caller. It waits up to 5 minutes longer for a
 * committed entry while the applier makes progress, since a million keys take seconds, and
 * for one that is in transit on a slow link. */
void node_await(struct node *n, struct request *r, raft_time until);
/* Has the applier commit soon, and waits without the lock until the store has published the applied
 * entry `index`. False: clock_now_ms has reached `until` first. */
bool node_await_published(struct node *n, raft_index index, raft_time until);
/* Releases the lock until clock_now_ms is `until`, to wait for something that wakes no thread. */
void node_pause(struct node *n, struct shared *s, raft_time until);

/* With the lock, so that no thread starts after the node has begun to stop. If one cannot be
 * started, its messages or connections wait, and each unlock tries again. */
int task_start(struct task *r);              /* task.c: the thread of a task in TASK_NEW */
int receivers_keep_one_idle(struct node *n); /* receiver.c: starts one if all have a connection */

#endif
