/* node.h -- one running member: the mutex, the tasks, the receivers (threads that read from other
 * members), and the order of startup and shutdown.
 *
 * Only server/ and src/cmd use this header. The APIs see only service.h. */
#ifndef SERVER_NODE_H
#define SERVER_NODE_H

#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>

#include "base/err.h"
#include "base/eventcount.h"
#include "base/notifier.h"
#include "base/options.h"
#include "server/join/takeover_report.h"
#include "server/limits.h"
#include "server/service/service.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "store/datadir.h"

/* The state of a task's thread. The state determines which thread owns the task's "job", which is
 * the task's private working memory (task.h). */
enum task_state {
    /* The task's thread has not started yet, and no thread owns the job. The thread starts when the
     * task first has work. */
    TASK_NEW,
    TASK_AWAKE,  /* the task's own thread owns the job */
    TASK_ASLEEP, /* the task's thread is sleeping, and no thread owns the job */
    /* Another thread owns the job, and runs the non-blocking part of the task's work
     * (task_ops.work_now). The task's own thread sleeps meanwhile. */
    TASK_LENT,
    /* The task's own thread owns the job, and completes the work that another thread began in the
     * state TASK_LENT but could not finish without blocking. */
    TASK_LEFT
};

/* The thread of one task. The node's mutex protects `state` and `until`. */
struct task {
    struct node *node;
    const struct task_ops *ops;
    unsigned which;
    /* The task's working memory. While the task works without the mutex, only the thread that
     * `state` indicates may access this memory. */
    void *job;
    enum task_state state;
    raft_time until; /* when the sleeping thread wakes up by itself */
    sem_t wake;
    pthread_t thread;
};

/* A thread that serves one connection from another member at a time. The node's mutex protects
 * `peer`, `link` and `non_member`. */
struct receiver {
    struct node *node;
    /* The member that opened the connection. It is 0 if the receiver has no connection, or once
     * that member has opened a newer connection. */
    raft_id peer;
    /* The handshake in which the peer identified itself. It is constant while `peer` is set. */
    struct hello hello;
    _Atomic raft_time heard_at; /* when the last bytes arrived, or 0 if none have */
    /* True if the receiver has logged that a second process is using the peer's member ID. */
    bool duplicate_logged;
    bool non_member; /* true if the connection is from a non-member */
    /* The memory for the connection's state. It is allocated when the node opens, and not when the
     * thread starts. The reason is that a link contains an eventfd, and file descriptors may have
     * run out by the time the thread starts. */
    struct link *own_link;
    /* Equals `own_link` while the receiver has a connection, and is otherwise NULL. Other threads
     * may use this pointer only to interrupt the connection, and must hold the mutex to do so. */
    struct link *link;
    /* Members forward client requests and responses to each other in pieces. This buffer holds the
     * pieces received so far. Only the receiver's thread uses it. */
    struct bytes forwarded;
    /* The pieces of a large log entry received so far. Only the receiver's thread uses them. */
    struct bytes entry_pieces;
    /* True if the peer has been the leader during this connection; private to the thread. */
    bool peer_has_led;
    pthread_t thread;
};

struct node {
    struct options options; /* the options, which never change after node_open */
    struct datadir *datadir;
    struct log_store *log;
    struct kv_store *kv;
    struct audit_changes *audit; /* NULL without -audit-log */
    /* A preallocated file that reserves disk space. The log and the store both take blocks from it
     * when the disk is full. */
    struct ballast *ballast;
    uint64_t started_ms;
    raft_time listen_until;
    /* True once shutdown has begun. Long work for clients, which runs without the mutex, must then
     * end soon. */
    atomic_bool leaving;
    /* True once the tasks must also end their long work soon. This flag is set later than
     * `leaving`, because the tasks keep running until node_close. */
    atomic_bool stopping;
    /* True if messages from other members, such as forwarded client requests, are waiting for the
     * event loop in shared.inbox. The event loop reads this flag to avoid taking the mutex. */
    atomic_bool inbox_filled;
    /* True if other members have asked for this member's recent client activity, and the event loop
     * has yet to take their requests. The event loop reads this flag to avoid taking the mutex. */
    atomic_bool is_surveyed;
    atomic_uint backups;         /* the number of backups in progress */
    atomic_ullong backup_bytes;  /* see service_status */
    atomic_uint restore_percent; /* see service_status */
    atomic_uint paused_ranges;
    int listeners[OPTIONS_ENDPOINTS_MAX]; /* the peer port's sockets */
    unsigned listener_count;
    /* The incoming peer connections that no receiver has taken yet. accept_mutex protects the
     * queue, and is never taken while `mutex` is held. */
    struct accept_queue *accept_queue;
    pthread_mutex_t accept_mutex;
    pthread_t main_thread;
    /* When the main thread next checks which conditions hold, and records any change as an event
     * for GET /events (state/timeline.h). */
    raft_time conditions_due_ms;
    pthread_mutex_t mutex; /* the node's mutex; protects the fields below */
    struct shared shared;
    /* The leader of another cluster may invite a member that has no client data to join that
     * cluster. This field holds such an invitation once this member has accepted it. If
     * invitation.cluster is not 0, the main thread must erase the member's data directory and join
     * that cluster. */
    struct service_invitation invitation;
    struct takeover_report takeover; /* the response to POST /cluster/takeover */
    /* The nonces that this member has issued to servers, which sign them to prove that they know
     * the cluster secret. An element that holds no valid nonce is all zeros. */
    uint8_t nonces[NODE_NONCES][NONCE_SIZE];
    unsigned nonces_given;
    /* The earliest time for the next log line about a peer that did not prove that it knows the
     * cluster secret. */
    raft_time unauthenticated_logged_at;
    /* Threads sleep on these eventcounts until their client requests end. An eventcount is like a
     * condition variable, but needs no mutex. */
    struct eventcount eventcounts[REQUEST_EVENTCOUNTS];
    /* Readers sleep on this eventcount until the store has published more entries. */
    struct eventcount publications;
    /* The index that the store had published when the mutex was last released. */
    raft_index last_published;
    /* Wakes the event loop, which waits for many requests at once. It is used without the mutex. */
    struct notifier notifier;
    /* When the event loop's paused requests may next check for a leader, by clock_now_us. A request
     * that finds no leader sets this time, so that the other requests need not repeat the check. */
    uint64_t leaderless_until;
    /* True if the main thread has been sent NODE_SIGNAL, and has not called node_news yet. */
    bool main_signalled;
    struct task tasks[NODE_TASKS_MAX];
    unsigned task_count;
    struct receiver receivers[NODE_RECEIVERS];
    unsigned receiver_count; /* the number of receivers that have been started */
    unsigned receivers_busy; /* the number of receivers that have a connection */
};

/* The signal that tells the main thread (the thread that called node_open) to call node_news. It is
 * sent when this member has failed, has been removed, or has accepted an invitation. */
#define NODE_SIGNAL SIGUSR1

/* The inputs that a start has read from files outside the data directory. */
struct node_setup {
    struct secret secret; /* its count is 0 if there is none */
    uint8_t users_hash[32];
    bool is_imported;  /* true if the data comes from etcd's own directory */
    unsigned founders; /* the number of servers that were present at a bootstrap just before */
};
/* Opens the log and the store in the data directory `d`, recovers the member's state, listens for
 * peers and starts the threads. `d` must already record the member's ID and name. If `d` belongs to
 * no cluster yet, the member rejects peers and clients until it has joined one (PHASE_JOINING). The
 * strings in *o must remain valid until node_close. Sets *why on failure. */
enum err node_open(const struct options *o, struct datadir *d, const struct node_setup *setup, struct node **out,
                   struct why *why);
/* If this member is the only voter, waits for up to `timeout_ms` until it is the leader and serves
 * clients. Otherwise it returns immediately, because an election needs other members. */
void node_await_own_leadership(struct node *n, unsigned timeout_ms);
/* If this is a new cluster of one member, waits for options.listen_ms milliseconds. This server may
 * have replaced a member of an older cluster, and the wait gives that cluster time to connect to
 * this address (state/split_brain.h). Clients must not be served before the function returns. A
 * pending SIGTERM or SIGINT ends the wait with ERR_STOPPED. */
enum err node_listen_for_old_cluster(struct node *n);
/* Returns a hello for no particular member, which only tests a link. */
struct hello node_probe_hello(struct node *n);
/* Starts the task that asks each server in -cluster or -join which cluster that server belongs to
 * (join/join.h). Call it only once this server's client port is open, so that this server can
 * respond to the same query. If two servers start together and query each other, at least one then
 * gets a response. */
void node_begin_seeking(struct node *n);
/* Begins a shutdown by transferring leadership, if this member is the leader. The member then keeps
 * running as a follower that redirects clients. Call it before node_drain. New writes wait for the
 * next leader. Bulk writes and a restore that have already begun get half of `timeout_ms` to
 * finish. Returns whether other members may still redirect clients to this member. */
bool node_transfer_leadership(struct node *n, unsigned timeout_ms);
/* Rejects new requests from now on, transfers leadership, and waits for up to `timeout_ms` until
 * the requests in flight have their responses. */
void node_drain(struct node *n, unsigned timeout_ms);
/* Stops all threads in order, and syncs and closes the log and the store. `n` may be NULL. */
void node_close(struct node *n);

/* Returns the number of listed servers that a new cluster needs. */
unsigned node_bootstrap_size(const struct options *o, const struct identity *self);
#define BOOTSTRAP_ENTRIES 2 /* the configuration and the format */
/* Creates a new cluster, by writing its first entries into the empty log and store of `d`. The file
 * that records the cluster's ID is written last, so a crash in between leaves `d` without a
 * cluster. This server is the only voter. The peer addresses in `absent`, HOST:PORT[,...], become
 * unstarted members, as do the other servers in raftexample's --cluster (base/profile.h). */
enum err node_bootstrap(const struct options *o, const char *absent, struct datadir *d, struct why *why);
/* Records on disk that `cluster` has accepted this server with the configuration entry `index`, and
 * then connects to the cluster's members. */
enum err node_joined(struct node *n, uint64_t cluster, raft_index index, struct why *why);
/* Saves the kind of client credentials that later starts must require in the data directory, unless
 * it is there already. Servers that join through this server must require them too. */
enum err node_set_required_auth(struct node *n, enum auth_mode mode, struct why *why);

/* Sets the cluster secret (-secret) for new peer connections. Existing connections stay open. Call
 * it only for a node that was opened with a secret. */
void node_set_secret(struct node *n, const struct secret *secret);
/* Sets the hash of this member's users file and client CA, and announces the hash to the other
 * members. Members compare these hashes to detect that their options admit different clients. */
void node_set_users(struct node *n, const uint8_t *hash);
struct secret node_secret(struct node *n);
/* Copies this member's peer address in the configuration, if that address is committed and the
 * member is not moving to another one (state/peers.h). Otherwise returns false. */
bool node_get_recorded_peer(struct node *n, char out[ADDRESS_MAX]);
/* Raises a condition (server/state/conditions.h), or clears it if the message is "". Returns true
 * if this call raised a condition that did not hold before. */
bool node_set_condition(struct node *n, enum condition c, const char *message);

/* node_news returns the next event for the main thread, which is the thread that called node_open.
 * The main thread calls it after NODE_SIGNAL, and also several times a second. The periodic calls
 * are needed because node_news also checks that the data files still exist (datadir_check_files).
 * If a file is missing, the member fails and acknowledges nothing more. NODE_OLD_COPY is the
 * failure of a member whose data lacks entries that it once acknowledged. */
enum node_news { NODE_NOTHING, NODE_FAILED, NODE_OLD_COPY, NODE_REMOVED, NODE_INVITED };
enum node_news node_news(struct node *n, struct why *failure, struct service_invitation *invitation);

/* Takes the mutex. This is the only way to obtain a struct shared *. */
struct shared *node_lock(struct node *n);
/* Releases the mutex and sets *s to NULL. Before the release, the function sends the batches of
 * writes and reads that are due, ends the reads that may be served, finds the tasks that have work,
 * and logs the Raft core's events. After the release, it wakes those tasks and the threads whose
 * requests have ended. No other code wakes a thread. If the work of a sleeping task has a
 * non-blocking part (`work_now` in task.h), the calling thread runs that part itself. */
void node_unlock(struct node *n, struct shared **s);
/* Releases the mutex without the other work of node_unlock. It is for a frequent caller whose
 * changes can neither give a task work nor end a request, or for a caller that calls node_unlock
 * soon afterwards. */
void node_unlock_unchanged(struct node *n, struct shared **s);
/* Waits, without the mutex, until the request `r` has ended or clock_now_ms reaches `until`. The
 * request must have been begun under the mutex. When the function returns, the request is in no
 * queue, and its fields belong to the caller.
 *
 * In two cases, the function waits up to 5 minutes beyond `until`:
 * - The request's entry is still in transit on a slow link.
 * - The request's entry is committed, and the applier is making progress. An entry that changes a
 *   million keys takes seconds to apply. */
void node_await(struct node *n, struct request *r, raft_time until);
/* Asks the applier to make an LMDB commit soon, and waits without the mutex until the store has
 * published the applied entry `index`. Returns false if clock_now_ms reaches `until` first. */
bool node_await_published(struct node *n, raft_index index, raft_time until);
/* Releases the mutex, sleeps until clock_now_ms reaches `until`, and takes the mutex again. Use it
 * to poll for an event that wakes no thread. */
void node_pause(struct node *n, struct shared *s, raft_time until);

/* The following functions start threads. Call them with the mutex held, so that no thread starts
 * after the node has begun to stop. If a thread cannot be started, its work waits, and each later
 * node_unlock tries again to start the thread.
 *
 * task_start (task.c) starts the thread of a task in the state TASK_NEW. */
enum err task_start(struct task *r);
/* Starts another receiver if every running receiver has a connection, so that one is free to accept
 * the next connection (receiver.c). */
enum err receivers_keep_one_idle(struct node *n);

#endif
