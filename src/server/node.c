#include "server/node.h"

#include <stdatomic.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/log_limit.h"
#include "base/logger.h"
#include "base/text.h"
#include "base/thread.h"
#include "net/accept_queue.h"
#include "net/link.h"
#include "net/socket.h"
#include "server/audit_changes.h"
#include "server/event.h"
#include "server/incoming.h"
#include "server/join/join.h"
#include "server/start.h"
#include "server/state/deliver.h"
#include "server/state/successor.h"
#include "server/tasks/recorder.h"
#include "store/disk/ballast.h"
#include "store/disk/limits.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"

#define NO_DESCRIPTORS "no more files can be opened: see ulimit -n"
#define NO_THREADS     "no more threads can be started: see ulimit -u, and -v and -d for their stacks"

/* ---- start ---- */

static bool has_recording(const struct options *o)
{
    return o->record != NULL;
}

static bool has_backup_dir(const struct options *o)
{
    return o->backup_dir != NULL;
}

static bool has_quotas(const struct options *o)
{
    return o->quotas.count > 0;
}

static bool has_seeds(const struct options *o)
{
    return seeds_of_options(o).list != NULL;
}

/* All tasks but the senders. A new task needs a row here. */
static const struct {
    const struct task_ops *ops;
    bool (*is_wanted)(const struct options *o); /* NULL: always */
} single_tasks[] = {
    {.ops = &timer_ops},
    {.ops = &writer_ops},
    {.ops = &checkpointer_ops},
    {.ops = &applier_ops},
    {.ops = &snapshotter_ops},
    {.ops = &scrubber_ops},
    {.ops = &decider_ops},
    {.ops = &expirer_ops},
    {.ops = &retainer_ops},
    {.ops = &eraser_ops},
    {.ops = &recorder_ops, .is_wanted = has_recording},
    {.ops = &backup_task_ops, .is_wanted = has_backup_dir},
    {.ops = &meter_ops, .is_wanted = has_quotas},
    {.ops = &seeker_ops, .is_wanted = has_seeds},
};

static_assert(countof(single_tasks) + RAFT_MEMBERS_MAX <= NODE_TASKS_MAX, "a set of tasks has a bit for each");

static struct task *add_task(struct node *n, const struct task_ops *ops, unsigned which)
{
    struct task_context context = {.log = n->log,
                                   .kv = n->kv,
                                   .envelopes = &n->shared.envelopes,
                                   .election_ms = n->options.election_ms,
                                   .options = &n->options,
                                   .datadir = n->datadir,
                                   .which = which,
                                   .cancel = &n->stopping,
                                   .dump_path = datadir_path(n->datadir, DATADIR_DUMP),
                                   .dump_fresh_path = datadir_path(n->datadir, DATADIR_DUMP_FRESH),
                                   .incoming_path = datadir_path(n->datadir, DATADIR_INCOMING)};
    struct task *r = &n->tasks[n->task_count++];

    *r = (struct task){.node = n, .ops = ops, .which = which, .job = task_job_new(ops, &context), .state = TASK_NEW};
    sem_init(&r->wake, 0, 0);
    return r;
}

/* Every member needs the single tasks, so a lack of threads for them shows at the start. Senders
 * and further receivers start when there are peers for them.
 *
 * The task table grows while its first tasks run already: under the lock, so that others see whole
 * entries. */
static enum err start_threads(struct node *n, struct why *why)
{
    struct shared *s = node_lock(n);
    char servers[EVENT_LINE_MAX];
    enum err err = 0;

    event_servers(&s->membership.latest, servers, sizeof servers);
    log_info("initial configuration: index=%llu servers=\"%s\"", (unsigned long long)s->membership.latest_index,
             servers);
    for (unsigned i = 0; i < countof(single_tasks) && err == 0; i++)
        if (single_tasks[i].is_wanted == NULL || single_tasks[i].is_wanted(&n->options))
            err = task_start(add_task(n, single_tasks[i].ops, 0));
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        (void)add_task(n, &sender_ops, i);
    for (unsigned i = 0; i < NODE_RECEIVERS; i++)
        n->receivers[i] = (struct receiver){.node = n, .own_link = link_new()};
    if (err == 0)
        err = receivers_keep_one_idle(n);
    node_unlock(n, &s);
    if (err != 0)
        return why_set(why, err, NO_THREADS);
    return 0;
}

static enum err open_stores(struct node *n, struct why *why)
{
    const char *path = datadir_path(n->datadir, DATADIR_KV);
    const unsigned readers = (unsigned)n->options.threads + NODE_EXTRA_READERS + NODE_PAUSED_RANGES;
    struct why corruption = {};
    enum err err = datadir_check_log(n->datadir, why);

    if (err == 0 && n->log == NULL)
        err = log_store_open(datadir_path(n->datadir, DATADIR_LOG), LOG_MAX_SIZE, &n->log, why);
    if (err != 0)
        return err;
    err = kv_store_open(path, n->options.max_db_size, readers, &n->kv, &corruption);
    if (err != ERR_CORRUPT)
        return why_set(why, err, "%s", corruption.text);
    /* The log rebuilds it, or a leader sends a snapshot. */
    log_error("the store is set aside: reason=\"%s\"", corruption.text);
    err = kv_store_set_aside(path, corruption.text, why);
    return err == 0 ? kv_store_open(path, n->options.max_db_size, readers, &n->kv, why) : err;
}

/* A start may need space, for example for LMDB's lock files after a copy or with more -threads. */
static enum err open_stores_with_ballast(struct node *n, struct why *why)
{
    enum err err = open_stores(n, why);

    n->ballast = ballast_open(datadir_path(n->datadir, DATADIR_BALLAST));
    while (err == ERR_NO_SPACE && ballast_release(n->ballast, BALLAST_STEP_MAX))
        err = open_stores(n, why);
    ballast_fill(n->ballast);
    return err;
}

static void set_up_disk_space(struct node *n)
{
    log_store_use_ballast(n->log, n->ballast);
    kv_store_use_ballast(n->kv, n->ballast);
    /* Large entries seldom fit into the pages of deleted ones. The usual overshoot between two
     * compactions keeps its pages, since writing into holes is slower. */
    log_store_limit_disk(n->log, n->options.log_max_size + n->options.log_max_size / 4);
}

/* A loopback address means the member itself to members on other machines. */
static enum err check_reach(const struct shared *s, struct why *why)
{
    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];

        if (m->id != s->self.id && member_is_local(s->self.peer) && !member_is_local(m->peer))
            return why_set(
                why, ERR_INVALID,
                "%s is an address that only this machine can reach, but member %s is at %s: set -host to the "
                "name or address by which the others reach this server",
                s->self.client, m->name, m->peer);
    }
    return 0;
}

/* The option that moves the port for members. */
static const char *const port_options[] = {[PROFILE_RAFTD] = "-peer-port, by default -port + 10000",
                                           [PROFILE_RAFTEXAMPLE] = "this member's URL in --cluster",
                                           [PROFILE_SHAJ13] = "-raft",
                                           [PROFILE_BALSA] = "-raft-server-port"};

static enum err listen_for_peers(struct node *n, const char *host, uint16_t port, struct why *why)
{
    struct why cause = {};
    const enum err err = socket_listen(host, port, &n->listeners[n->listener_count], &cause);

    if (err == ERR_IN_USE || err == ERR_PERMISSION)
        return why_set(why, err, "%s (the peer port: %s)", cause.text,
                       n->options.etcd.names_etcd_flags ? "--listen-peer-urls" : port_options[n->options.profile]);
    if (err != 0)
        return why_set(why, err, "%s", cause.text);
    n->listener_count++;
    return 0;
}

static enum err open_descriptors(struct node *n, const struct secret *secret, struct why *why)
{
    const struct options *o = &n->options;
    enum err err = notifier_open(&n->notifier);

    if (err != 0)
        return why_set(why, err, NO_DESCRIPTORS);
    for (unsigned i = 0; err == 0 && options_listen_host(o, o->listen, i) != NULL; i++)
        err = listen_for_peers(n, options_listen_host(o, o->listen, i), (uint16_t)o->peer_port, why);
    for (unsigned i = 0; i < o->peer_listener_count && err == 0; i++)
        err = listen_for_peers(n, o->peer_listeners[i].host, o->peer_listeners[i].port, why);
    if (err != 0)
        return err;
    n->accept_queue =
        accept_queue_new(n->listeners[0], secret->count > 0 ? ACCEPT_QUEUE_CHALLENGES : ACCEPT_QUEUE_PLAIN);
    if (n->accept_queue == NULL)
        return why_set(why, ERR_NO_RESOURCES, NO_DESCRIPTORS);
    for (unsigned i = 1; i < n->listener_count; i++)
        if (!accept_queue_add_listener(n->accept_queue, n->listeners[i]))
            return why_set(why, ERR_NO_RESOURCES, NO_DESCRIPTORS);
    return 0;
}

static uint64_t read_wall_ms(const void *)
{
    return clock_wall_ms();
}

/* The first election, which precedes any client, appends an entry to the log. */
static void begin_listening(struct node *n, struct shared *s)
{
    if (s->split_brain.is_fenced) {
        log_error("this server is fenced: reason=\"%s\"", split_brain_explain(s).text);
        return;
    }
    if (n->options.listen_ms == 0 || !split_brain_is_provisional(s))
        return;
    s->split_brain.listening =
        raft_last_index(s->raft) == BOOTSTRAP_ENTRIES ? LISTENING_AFTER_BOOTSTRAP : LISTENING_AFTER_RESTART;
    n->listen_until = clock_now_ms() + n->options.listen_ms;
}

enum err node_open(const struct options *o, struct datadir *d, const struct node_setup *setup, struct node **out,
                   struct why *why)
{
    struct node *n = xcalloc(1, sizeof *n);
    struct shared *s = &n->shared; /* there is no other thread yet */
    enum err err = 0;

    n->options = *o;
    if (datadir_identity(d)->has_etcd_data)
        n->options.max_db_size = MAX(o->max_db_size, o->imported_max_db_size);
    n->datadir = d;
    n->main_thread = pthread_self();
    n->started_ms = clock_now_ms();
    pthread_mutex_init(&n->mutex, NULL);
    pthread_mutex_init(&n->accept_mutex, NULL);
    err = open_descriptors(n, &setup->secret, why);
    if (err == 0)
        err = open_stores_with_ballast(n, why);
    if (err == 0)
        set_up_disk_space(n);
    if (err == 0)
        err = shared_recover(s, &n->options, datadir_identity(d), clock_random(), n->log, n->kv, clock_now_ms(), why);
    if (err == 0)
        ballast_make(n->ballast);
    s->self.secret = setup->secret;
    memcpy(s->self.about.users, setup->users_hash, sizeof s->self.about.users);
    if (s->self.bootstrap_size != 0)
        s->self.bootstrap_size = MAX(s->self.bootstrap_size, setup->founders);
    s->self.is_imported = setup->is_imported;
    s->self.etcd_renews_until = setup->is_imported ? clock_now_ms() + 2 * o->election_ms : 0;
    s->timeline.started_at = n->started_ms; /* uptime includes the opening of the stores */
    s->envelopes.wall_ms = read_wall_ms;
    s->format_upgrade.hash_key = (struct hash_key){clock_random(), clock_random()};
    s->lifecycle.wall_ns = clock_wall_ns() - clock_now_ms() * 1000000;
    if (has_backup_dir(o))
        backup_schedule_init(&s->backups, clock_now_ms(), o->backup_every_ms, clock_random());
    if (err == 0)
        incoming_recover(s, datadir_path(d, DATADIR_INCOMING));
    if (err == 0)
        erasure_init(s, datadir_erased(d));
    if (err == 0 && o->record != NULL)
        err = recorder_open(s, o->record, o->record_size, why);
    if (err == 0)
        err = check_reach(s, why);
    if (err == 0)
        n->audit = audit_changes_open(n->kv, s->self.name, s->store.applied);
    if (err == 0)
        begin_listening(n, s);
    if (err == 0)
        err = start_threads(n, why);
    if (err == 0)
        *out = n;
    else
        node_close(n);
    return err;
}

void node_await_own_leadership(struct node *n, unsigned timeout_ms)
{
    struct shared *s = node_lock(n);
    raft_time until = clock_now_ms() + timeout_ms;

    while (shared_is_only_voter(s) && !raft_is_leader(s->raft) && s->lifecycle.failure == 0 && clock_now_ms() < until)
        node_pause(n, s, clock_now_ms() + NODE_LEAD_POLL_MS);
    node_unlock(n, &s);
}

/* Saves that this member is fenced, or that its cluster has formed. After a failure the next call
 * tries again. */
static void update_identity(struct node *n)
{
    const enum identity_state saved = identity_state(datadir_identity(n->datadir));
    struct shared *s = node_lock(n);
    const bool is_usable = s->lifecycle.failure == 0 && !s->lifecycle.removed;
    const bool is_fenced = s->split_brain.is_fenced;
    struct why why = {};
    enum err err = 0;

    if (clock_now_ms() >= n->started_ms + n->options.listen_ms + BOOTSTRAP_OVERDUE_MS)
        s->self.bootstrap_size = MIN(s->self.bootstrap_size, datadir_identity(n->datadir)->bootstrap_size);
    if (bootstrap_is_complete(s) && raft_applied_index(s->raft) >= s->membership.latest_index) {
        s->self.bootstrap_size = 0;
        s->self.is_taking_over = false;
    }
    const bool is_forming = bootstrap_is_forming(s);
    if (saved == IDENTITY_FORMING)
        node_unlock(n, &s);
    else
        node_unlock_unchanged(n, &s);
    if (!is_usable)
        return;
    if (is_fenced && saved != IDENTITY_FENCED)
        err = datadir_record_fence(n->datadir, &why);
    else if (!is_forming && saved == IDENTITY_FORMING)
        err = datadir_record_formed(n->datadir, &why);
    if (err != 0)
        log_limited(LOG_LEVEL_WARN, "failed writes of the identity", "the identity cannot be saved: error=\"%s\"",
                    why.text);
}

struct hello node_probe_hello(struct node *n)
{
    struct shared *s = node_lock(n);
    struct hello hello;

    deliver_our_hello(s, 0, &hello);
    node_unlock_unchanged(n, &s);
    return hello;
}

enum err node_listen_for_old_cluster(struct node *n)
{
    struct shared *s = node_lock(n);

    while (clock_now_ms() < n->listen_until && split_brain_check_keys(s) == SERVICE_OK) {
        if (thread_stop_is_requested()) {
            node_unlock(n, &s);
            return ERR_STOPPED;
        }
        node_pause(n, s, clock_now_ms() + NODE_LISTEN_POLL_MS);
    }
    s->split_brain.listening = LISTENING_NO;
    node_unlock(n, &s);
    update_identity(n);
    return 0;
}

void node_begin_seeking(struct node *n)
{
    struct shared *s = node_lock(n);

    s->seeds.seek_at = 0;
    node_unlock(n, &s);
}

/* ---- stop ---- */

/* Whether another member was heard lately: a leader hears each at least once a heartbeat. */
static bool hears_members(const struct node *n, const struct shared *s)
{
    raft_time now = clock_now_ms();

    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (s->peers[i].id != 0 && !s->peers[i].non_member && now < s->peers[i].heard_at + 2 * n->options.election_ms)
            return true;
    return false;
}

static bool has_successor(const struct shared *s)
{
    return !raft_is_leader(s->raft) && raft_leader(s->raft) != 0;
}

bool node_transfer_leadership(struct node *n, unsigned timeout_ms)
{
    struct shared *s = node_lock(n);
    raft_time began = clock_now_ms();
    bool led = raft_is_leader(s->raft) && !shared_is_only_voter(s) && hears_members(n, s);

    s->lifecycle.is_transferring = led;
    while (led && shared_has_long_writes(s) && clock_now_ms() < began + timeout_ms / 2)
        node_pause(n, s, clock_now_ms() + NODE_DRAIN_POLL_MS);
    while (led && !has_successor(s) && s->lifecycle.failure == 0 && clock_now_ms() < began + timeout_ms) {
        successor_transfer_any(s, clock_now_ms(), TIMELINE_STOPPING);
        node_pause(n, s, clock_now_ms() + NODE_DRAIN_POLL_MS);
        led = hears_members(n, s);
    }
    node_unlock(n, &s);
    return led;
}

void node_drain(struct node *n, unsigned timeout_ms)
{
    struct shared *s = node_lock(n);
    raft_time until = clock_now_ms() + timeout_ms;

    atomic_store(&n->leaving, true);
    if (s->lifecycle.phase != PHASE_JOINING)
        s->lifecycle.phase = PHASE_DRAINING;
    /* Requests in flight first, then the leadership: after handing over, this member cannot answer
     * them. */
    while (s->requests.waiting > 0 && s->lifecycle.failure == 0 && clock_now_ms() < until)
        node_pause(n, s, clock_now_ms() + NODE_DRAIN_POLL_MS);
    requests_give_up(s);
    successor_transfer_any(s, clock_now_ms(), TIMELINE_STOPPING);
    while (raft_is_transferring(s->raft) && s->lifecycle.failure == 0 && clock_now_ms() < until)
        node_pause(n, s, clock_now_ms() + NODE_DRAIN_POLL_MS);
    node_unlock(n, &s);
    update_identity(n);
}

/* A task ends when it is idle, so all that the writer took is written. Jobs are freed last, since
 * every thread may run them (node_unlock). */
static void stop_threads(struct node *n)
{
    struct shared *s = node_lock(n);
    uint32_t started = 0;

    s->lifecycle.stopping = true;
    for (unsigned i = 0; i < n->task_count; i++)
        if (n->tasks[i].state != TASK_NEW)
            started |= (uint32_t)1 << i;
    for (unsigned i = 0; i < n->receiver_count; i++)
        if (n->receivers[i].link != NULL)
            link_interrupt(n->receivers[i].link);
    node_unlock(n, &s);
    atomic_store(&n->stopping, true);
    for (unsigned i = 0; i < n->task_count; i++)
        if (n->tasks[i].ops->interrupt != NULL)
            n->tasks[i].ops->interrupt(n->tasks[i].job);
    shutdown(n->listeners[0], SHUT_RDWR);
    for (unsigned i = 0; i < n->receiver_count; i++)
        pthread_join(n->receivers[i].thread, NULL);
    for (unsigned i = 0; i < n->task_count; i++)
        if (started >> i & 1)
            pthread_join(n->tasks[i].thread, NULL);
    for (unsigned i = 0; i < n->task_count; i++) {
        task_job_free(n->tasks[i].ops, n->tasks[i].job);
        sem_destroy(&n->tasks[i].wake);
    }
    for (unsigned i = 0; i < NODE_RECEIVERS; i++)
        link_free(n->receivers[i].own_link);
}

void node_close(struct node *n)
{
    raft_index settled = 0;

    if (n == NULL)
        return;
    if (n->shared.raft != NULL) {
        stop_threads(n);
        recorder_close(&n->shared);
        shared_close(&n->shared);
    }
    accept_queue_free(n->accept_queue);
    for (unsigned i = 0; i < n->listener_count; i++)
        socket_close(n->listeners[i]);
    if (n->kv != NULL && n->shared.lifecycle.failure == 0)
        /* Harmless if it fails: the log repeats what the store lacks. */
        (void)kv_store_sync(n->kv, &settled);
    kv_store_close(n->kv);
    audit_changes_close(n->audit);
    log_store_close(n->log);
    ballast_close(n->ballast);
    notifier_close(&n->notifier);
    pthread_mutex_destroy(&n->accept_mutex);
    pthread_mutex_destroy(&n->mutex);
    free(n);
}

/* ---- bootstrap and joining ---- */

/* raftexample's other members have their positions in --cluster as names. */
static struct entry *first_configuration(const struct options *o, const char *absent, const struct identity *self)
{
    struct members all = {.count = 1};
    struct member *m = all.list;
    const bool is_raftexample = o->profile == PROFILE_RAFTEXAMPLE;
    struct view rest = view_of_text(is_raftexample ? o->cluster : absent);

    *m = (struct member){.id = self->id, .role = RAFT_VOTER, .profile = o->profile, .created_ns = clock_wall_ns()};
    memcpy(m->name, self->name, sizeof m->name);
    memcpy(m->client, o->client, sizeof m->client);
    memcpy(m->peer, o->peer, sizeof m->peer);
    if (is_raftexample)
        text_cut(&rest, ','); /* only the first of the list bootstraps */
    while (rest.size > 0 && all.count < RAFT_MEMBERS_MAX) {
        m = &all.list[all.count++];
        *m = (struct member){.id = clock_random_id(), .role = RAFT_LEARNER, .created_ns = clock_wall_ns()};
        m->is_unnamed = !is_raftexample;
        member_name_of_id(is_raftexample ? all.count : m->id, m->name);
        CHECK(text_copy(m->peer, sizeof m->peer, text_cut(&rest, ',')) == 0);
    }
    return members_entry(&all, FORMAT_OLDEST); /* it precedes the format upgrade */
}

unsigned node_bootstrap_size(const struct options *o, const struct identity *self)
{
    const unsigned listed = (unsigned)o->cluster_size;

    if (o->etcd.forms_with_majority && !self->has_seen_cluster)
        return listed / 2 + 1;
    return listed;
}

enum err node_bootstrap(const struct options *o, const char *absent, struct datadir *d, struct why *why)
{
    struct log_store *log = NULL;
    struct entry *first[BOOTSTRAP_ENTRIES];
    enum err err = log_store_open(datadir_path(d, DATADIR_LOG), LOG_MAX_SIZE, &log, why);

    if (err != 0)
        return err;
    first[0] = first_configuration(o, absent, datadir_identity(d));
    first[1] = command_entry(&(struct command){
        .op = COMMAND_FORMAT, .format = KV_STORE_FORMAT, .hash_key = {clock_random(), clock_random()}});
    entry_stamp(first[0], (struct raft_pos){1, 1});
    entry_stamp(first[1], (struct raft_pos){2, 1});
    err = log_store_write(log, &(struct log_write){.hard = {.term = 1}, .first = 1, .last = 2, .entries = first});
    entry_unref(first[0]);
    entry_unref(first[1]);
    log_store_close(log);
    if (err != 0)
        return why_set(why, err, "the first entry of the log cannot be written: %s", err_text(err));
    const unsigned size = o->forming != NULL ? node_bootstrap_size(o, datadir_identity(d)) : 0;
    return datadir_record_bootstrap(d, size, why);
}

enum err node_joined(struct node *n, uint64_t cluster, raft_index index, struct why *why)
{
    const struct identity given = {.cluster = cluster, .id = datadir_identity(n->datadir)->id, .joined = index};
    const enum err err = datadir_record_join(n->datadir, &given, why);

    if (err != 0)
        return err;
    struct shared *s = node_lock(n);
    s->self.cluster = cluster;
    s->self.joined = index;
    if (s->lifecycle.phase == PHASE_JOINING)
        s->lifecycle.phase = PHASE_SERVING;
    node_unlock(n, &s);
    return 0;
}

enum err node_set_required_auth(struct node *n, enum auth_mode mode, struct why *why)
{
    struct identity identity = *datadir_identity(n->datadir);
    struct shared *s = node_lock(n);

    s->self.required_auth = mode;
    node_unlock_unchanged(n, &s); /* no thread waits for this */
    if (identity.required_auth == mode)
        return 0;
    identity.required_auth = mode;
    return datadir_save(n->datadir, &identity, why);
}

struct secret node_secret(struct node *n)
{
    struct shared *s = node_lock(n);
    struct secret secret = s->self.secret;

    node_unlock(n, &s);
    return secret;
}

void node_set_users(struct node *n, const uint8_t *hash)
{
    struct shared *s = node_lock(n);

    memcpy(s->self.about.users, hash, sizeof s->self.about.users);
    node_unlock(n, &s);
}

bool node_get_recorded_peer(struct node *n, char out[ADDRESS_MAX])
{
    struct shared *s = node_lock(n);
    const struct member *self = membership_find(&s->membership, s->self.id);
    const bool is_committed = raft_status(s->raft).config_committed_index >= s->membership.latest_index;
    const bool is_recorded = self != NULL && is_committed && s->self.about.keeps_peer;

    if (is_recorded)
        memcpy(out, self->peer, ADDRESS_MAX);
    node_unlock_unchanged(n, &s);
    return is_recorded;
}

bool node_set_condition(struct node *n, enum condition c, const char *message)
{
    struct shared *s = node_lock(n);
    bool is_new = false;

    if (message[0] != '\0')
        is_new = conditions_raise(&s->conditions, c, "%s", message);
    else
        conditions_clear(&s->conditions, c);
    node_unlock_unchanged(n, &s);
    return is_new;
}

void node_set_secret(struct node *n, const struct secret *secret)
{
    struct shared *s = node_lock(n);

    CHECK(s->self.secret.count > 0);
    s->self.secret = *secret;
    node_unlock(n, &s);
}

/* Also for the threads of the event loop's pools, which are of the same process. */
static void note_lack_of_threads(struct shared *s)
{
    if (!thread_starts_fail())
        conditions_clear(&s->conditions, CONDITION_NO_THREADS);
    else if (conditions_raise(&s->conditions, CONDITION_NO_THREADS,
                              "a thread cannot be started, so some requests or other members wait; raise ulimit -u, -v "
                              "or -d, or the task limit of the service or container"))
        log_error(NO_THREADS);
}

/* Most conditions, and the silence of a follower, are derived from the state on demand. So no code
 * runs when they begin or end. */
static void record_conditions(struct node *n)
{
    struct conditions *all = xmalloc(sizeof *all);
    struct shared *s = NULL;

    service_conditions(n, all);
    s = node_lock(n);
    timeline_record_conditions(s, clock_now_ms(), all);
    timeline_record_followers(s, clock_now_ms(), n->options.election_ms);
    node_unlock_unchanged(n, &s);
    free(all);
    n->conditions_due_ms = clock_now_ms() + NODE_CONDITIONS_POLL_MS;
}

enum node_news node_news(struct node *n, struct why *failure, struct service_invitation *invitation)
{
    const struct replaced_files replaced = {kv_store_is_replaced(n->kv), log_store_is_replaced(n->log)};
    enum err err = datadir_check_files(n->datadir, replaced, failure);
    struct shared *s = node_lock(n);
    enum node_news news = NODE_NOTHING;

    n->main_signalled = false;
    note_lack_of_threads(s);
    if (err != 0 && !s->lifecycle.removed) { /* installers empty a removed member's directory */
        shared_fail(s, err, failure->text);
        s->lifecycle.failure_why = *failure; /* of two simultaneous failures, this is the cause */
    }
    if (s->lifecycle.failure != 0) {
        *failure = s->lifecycle.failure_why;
        news = s->lifecycle.is_old_copy ? NODE_OLD_COPY : NODE_FAILED;
    } else if (s->lifecycle.removed) {
        news = NODE_REMOVED;
    } else if (n->invitation.cluster != 0) {
        *invitation = n->invitation;
        n->invitation.cluster = 0;
        news = NODE_INVITED;
    }
    node_unlock(n, &s);
    update_identity(n);
    ballast_make(n->ballast);
    if (news == NODE_NOTHING && clock_now_ms() >= n->conditions_due_ms)
        record_conditions(n);
    return news;
}
