/* sim.h -- a simulated cluster on virtual time: the real Raft core and tasks of raftd on fake
 * stores, links and clocks that inject faults.
 *
 * All runs in one thread with one random number generator, so a seed determines a run. src/raft and
 * src/server are linked unchanged; the linker replaces log_store.h, kv_store.h, link.h and the
 * output of the logger with the fakes of this directory. README has the fault model.
 *
 * Times are microseconds of virtual time unless they end in _ms; a member sees milliseconds of its
 * own simulated clock. */
#ifndef SIM_SIM_H
#define SIM_SIM_H

#include <stdarg.h>
#include <stdint.h>

#include "api_common/feed.h"
#include "base/err.h"
#include "net/link.h"
#include "server/state/deliver.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "store/kv/kv_recent.h"
#include "store/kv/kv_tables.h"
#include "store/log/log_store.h"
#include "wire/auth/auth_update.h"

#define SIM_NEVER        UINT64_MAX
#define WORLD_BEGINS     1000000u
#define SIM_MACHINES     12 /* members that a run can have, including removed ones */
#define SIM_CLIENTS_MAX  8
#define SIM_WATCHERS_MAX 4
#define SIM_KEYS_MAX     6
#define SIM_USERS        3
#define SIM_USER_ROWS    (2 * SIM_USERS)
#define SIM_VALUE_MAX    (1u << 20)
#define SIM_KEPT_MAX     1100u /* bytes of the longest value that a store keeps in full */
#define SIM_TASKS        (8 + RAFT_MEMBERS_MAX)
#define SIM_DUMP         "dump" /* file names */
#define SIM_INCOMING     "incoming"
#define SIM_FILE_MAX     (1u << 24)
#define SIM_CLUSTER      UINT64_C(0x5eed)
#define SIM_ENTRY_COST   100u /* bytes that an entry counts in a log on disk, whatever its size */
#define SIM_LOG_BYTES    (UINT64_C(1) << 40)

struct world;
struct machine;

/* ---- random numbers ---- */

uint64_t sim_random(struct world *w);
uint64_t sim_below(struct world *w, uint64_t n);                    /* 0 .. n - 1; n 0: 0 */
uint64_t sim_between(struct world *w, uint64_t low, uint64_t high); /* both included */
bool sim_random_event(struct world *w, uint64_t per_mille);
/* As sim_below, from a generator for faults alone. */
uint64_t sim_fault_below(struct world *w, uint64_t n);
uint64_t sim_mix(uint64_t a, uint64_t b); /* a hash of two numbers */

/* ---- kind of run (drawn from the seed in fault.c, or set by a test or script) ---- */

enum sim_fault {
    /* Kill -9: completed store calls stay; the one in progress took effect or not. */
    FAULT_CRASH,
    FAULT_POWER,     /* a power cut: the store may also lose its last transactions */
    FAULT_KILL_ALL,  /* all members at once */
    FAULT_PAUSE,     /* SIGSTOP for a while */
    FAULT_PARTITION, /* two halves */
    FAULT_ONE_WAY,   /* single links, cut in one direction */
    FAULT_RING,      /* each member reaches only its neighbours */
    FAULT_BRIDGE,    /* two halves that share one member */
    FAULT_ISOLATE,   /* the leader alone */
    FAULT_FLAP,      /* a working link breaks and is cut for a moment */
    FAULT_CLOG,      /* one direction of a link has a long delay */
    FAULT_SLOW_DISK, /* syncs of up to a second */
    FAULT_HUNG_DISK, /* one sync of log or store, or one entry, that takes up to a minute */
    FAULT_NO_SPACE,  /* stores refuse writes for a while */
    FAULT_IO_ERROR,  /* a store fails: the member must stop */
    FAULT_CLOCK,     /* clocks run at other rates */
    FAULT_MEMBERS,   /* members are added, removed, promoted and demoted */
    FAULT_TRANSFER,  /* leadership transfer */
    FAULT_MOVE,      /* a member restarts at another address */
    /* A record of a store is corrupt, has a wrong value, or the store is unreadable. */
    FAULT_CORRUPT,
    FAULT_CHUNKS,       /* a member loses most chunks of a snapshot transfer */
    FAULT_DIVERGE,      /* an isolated leader appends many entries that are never replicated */
    FAULT_KILL_AT_CALL, /* kill -9 between two store calls of one task */
    /* A disk is lost for good: an empty server at the same address joins as another member. */
    FAULT_LOSE_DISK,
    FAULT_COUNT
};

/* All fields are numbers, so that one table can read and print them (script.c). */
struct sim_config {
    uint64_t seed;
    uint64_t faults;           /* bits of enum sim_fault */
    uint64_t voters, learners; /* at the start */
    uint64_t election_ms, heartbeat_ms;
    uint64_t fault_every;          /* mean time between two faults */
    uint64_t delay_min, delay_max; /* of a frame */
    /* per mille of frames; straggle: delayed for up to four election timeouts */
    uint64_t loss, duplicate, straggle;
    /* 1: as TCP: frames of a connection stay in order, and a lost frame breaks it */
    uint64_t stream;
    uint64_t bandwidth;          /* bytes per millisecond in each direction; 0: unlimited */
    uint64_t sync_min, sync_max; /* of a log write */
    uint64_t slow_sync;          /* per mille of log writes take up to a second */
    uint64_t wakeup_max;         /* from the moment a task is due until its thread has the lock */
    uint64_t slow_wakeup;        /* per mille of wake-ups take up to an election timeout more */
    uint64_t instant;            /* per mille of task rounds whose work takes no time */
    uint64_t clients, keys;
    uint64_t think_max;      /* a client's pause between two operations */
    uint64_t client_timeout; /* after which a client gives up */
    uint64_t batch;          /* largest number of writes that a client begins at once */
    uint64_t large;          /* per mille of values have value_max incompressible bytes */
    uint64_t value_max;
    uint64_t medium;                     /* per mille of the other values are not VALUE_SMALL */
    uint64_t reads, deletes, conditions; /* per mille of operations, of writes, of writes */
    /* per mille of writes set many keys; per mille of a client's turns restore a backup */
    uint64_t many, restores;
    uint64_t events;   /* the number of events until all faults are healed */
    uint64_t until_ms; /* the time of healing, if that comes first; 0: after `events` alone */
    uint64_t log_max;  /* entries of a log before compaction; 0: no compaction */
    /* the same in bytes; also how much of the log stays for a member that is sent a snapshot */
    uint64_t log_bytes;
    uint64_t chunk;         /* bytes of a snapshot sent at once */
    uint64_t whole_history; /* 1: check also with the exhaustive linearizability checker */
    uint64_t commit_max;    /* what a commit of the store takes more than other work */
    /* So many formats before the newest the log begins. 0: as that of a new cluster; 1: as one of
     * the predecessor; more: before the upgrade window. */
    uint64_t formats_behind;
    uint64_t format_upgrade_ms; /* a leader's wait before the format upgrade; 0: that of raftd */
    uint64_t older;             /* per mille of starts tell an older format, while they may */
    /* Per mille of sets have a time to live; of writes are transactions. */
    uint64_t ttls, txns;
    uint64_t ttl_max_ms;
    uint64_t short_ttl_ms; /* a longer time is long, and half of it is the period; 0: raftd's */
    uint64_t watchers;
    uint64_t history_uses; /* per mille of a client's turns */
    /* So many restores begin with a revision bump that is committed, if they can. */
    uint64_t bumps;
    uint64_t repeats;      /* per mille of the applier's calls end in ERR_AGAIN */
    uint64_t user_changes; /* per mille of a client's turns */
    uint64_t places;       /* so many members are added before their servers exist */
};

/* One fault with the random choices that it made, so that it can be written to a script and
 * repeated. Each choice is a number; 0 is the simplest. */
#define FAULT_CHOICES 12
struct scripted_fault {
    uint64_t at; /* microseconds since the start of the run */
    enum sim_fault fault;
    unsigned count;
    uint64_t choices[FAULT_CHOICES];
};
/* A run whose faults are given, not drawn. Everything else is random, by the seed of the config. */
struct script {
    struct sim_config config;
    struct scripted_fault *faults;
    unsigned count, capacity;
    char mutant[40]; /* the mutant that this script must detect; "": none */
    uint64_t runs;   /* with as many seeds */
};

/* ---- machines ---- */

struct sim_task {
    const struct task_ops *ops;
    unsigned which;
    void *job;
    bool busy;             /* between take and done */
    uint64_t base, run_at; /* when the task became due; when it will be taken */
};

/* The simulated disk of a log: what log_store.h promises, and what the checkers read
 * (fake_log_store.c). */
struct disk_entry {
    struct entry *entry;
    uint64_t chain; /* a hash of this entry and all before it */
};
struct log_store {
    struct machine *machine;
    struct raft_hard_state hard;
    struct raft_pos base;
    struct raft_pos applied;
    uint64_t base_chain;
    raft_index last;
    struct disk_entry *entries; /* of base.index + 1 .. last */
    uint64_t capacity;
    struct raft_pos *runs;
    raft_index *configs;
    unsigned runs_capacity, configs_capacity;
};
raft_term disk_term_at(const struct log_store *s, raft_index index); /* 0: no such entry */
/* `index` is that of the base or of an entry */
uint64_t disk_chain_at(const struct log_store *s, raft_index index);
struct entry *disk_entry_at(const struct log_store *s, raft_index index); /* NULL: none */
/* writes entry 1, the first configuration, and the format upgrade to the format of the run */
void disk_log_form(struct log_store *s, const struct members *m);
void disk_log_clear(struct log_store *s);
/* deletes the entries after `last`, as an older copy of the disk does; the member must be down */
void disk_log_set_back(struct log_store *s, raft_index last);

enum value_kind : uint32_t {
    VALUE_SMALL, /* eight bytes; also what a store keeps of a large value */
    /* The medium values have COMPRESSION_VALUE_MIN to SIM_KEPT_MAX bytes. */
    VALUE_COMPRESSIBLE,
    VALUE_INCOMPRESSIBLE
};
struct value_form { /* it has no padding, since records are compared with memcmp */
    enum value_kind kind;
    uint32_t is_compressed;
};
struct store_record {
    raft_index revision; /* 0: no such key */
    uint64_t value;      /* its number (values.c) */
    struct value_form form;
    uint64_t created, version, lease, ttl_ms, started_ms; /* as in struct record */
};
/* The run fails unless the whole value is one that a client writes. */
struct store_record store_record_of(const struct record *r);
/* The other way; the value is in its stored form, and is a view of `value`. */
struct record store_record_show(unsigned key, const struct store_record *slot, uint8_t value[SIM_KEPT_MAX]);
/* To a client, who sees neither the start of a time to live nor compression. */
bool store_records_look_alike(struct store_record a, struct store_record b);
/* The staged records of a restore (store/kv/kv_restore.c). */
struct staged_restore {
    raft_index begin; /* 0: no restore */
    uint64_t count;   /* of records */
    struct store_record records[SIM_KEYS_MAX];
};
struct user_bits {
    uint8_t users, administrators;
};
struct store_users { /* users.c; the model has only the bits */
    struct user_bits bits;
    raft_index revisions[SIM_USER_ROWS]; /* 0: no such record */
    uint64_t generations[SIM_USERS];
};
struct store_state {
    struct raft_pos applied;
    raft_index config_index;
    struct metadata metadata;
    uint64_t row_count;   /* of kv_store.rows */
    struct entry *config; /* a reference; NULL: none yet */
    struct store_record records[SIM_KEYS_MAX];
    uint64_t hash;
    /* bits of keys: the checksum is wrong; the checksum is right, but not the value */
    uint32_t corrupt, wrong;
    raft_index installed; /* the index of the installed snapshot; 0: none */
    struct staged_restore staged;
    struct store_users users;
};
#define SIM_ORIGIN_MAX 16
struct sim_row { /* as struct history_row */
    struct history_position place;
    enum key_event kind;
    unsigned key;
    struct store_record old;
    uint64_t time_ms;
    uint8_t user[SIM_ORIGIN_MAX], client[SIM_ORIGIN_MAX];
    size_t user_size, client_size;
    struct history_totals before;
};
#define STORE_UNDO 3
struct kv_store {
    struct machine *machine;
    struct store_state now;              /* including the open transaction */
    struct kv_recent *recent;            /* the changes of the open transaction */
    struct store_state committed;        /* what views see */
    struct store_state undo[STORE_UNDO]; /* before the last commits, the newest first */
    unsigned undo_count;
    struct sim_row *rows; /* fake_history.c */
    uint64_t row_capacity;
    uint32_t ever_wrong; /* bits of keys whose value has been wrong */
    bool quarantined;    /* stored on disk */
    char quarantine_reason[KV_REASON_MAX];
};
void disk_store_clear(struct kv_store *s);
struct history_row sim_row_show(const struct kv_store *s, uint64_t position);
void sim_row_append(struct kv_store *s, struct store_state *state, const struct history_row *row,
                    const struct record *old);
struct kv_rows sim_rows_open(struct kv_store *s); /* of the open transaction */
struct kv_rows sim_rows_committed(struct kv_store *s);
/* makes the store unreadable, so that it is set aside; the member must be down */
void disk_store_lose(struct kv_store *s);
/* false: there is no such record on disk */
bool disk_store_corrupt(struct kv_store *s, unsigned key, bool wrong);
bool disk_store_is_intact(const struct kv_store *s);
/* The same, but not of the states that a power cut may bring back: an idle member keeps them. */
bool disk_store_is_correct(const struct kv_store *s);
void disk_store_synced(struct kv_store *s); /* from now on no power cut undoes what is committed */
uint64_t store_record_hash(unsigned key, const struct store_record *slot);
struct store_record store_true_record(const struct store_state *s, unsigned key);
/* the hash that a member reports if no record of its store is wrong */
uint64_t store_right_hash(const struct store_state *s);
/* the same, with the staged records of a restore */
uint64_t store_true_hash(const struct store_state *s);
bool disk_fails(struct machine *m); /* each store call asks this first */
void disk_files_clear(struct machine *m);
void disk_files_start(struct machine *m);
/* End of the process: undoes the open transaction and `transactions` committed ones, if so many are
 * not synced. */
void disk_store_crash(struct kv_store *s, unsigned transactions);

/* A process's knowledge for the format upgrade, in times of its clock. */
struct formats_seen {
    unsigned told[SIM_MACHINES];   /* the store format; 0: none */
    raft_term heard[SIM_MACHINES]; /* the highest term of a message */
    raft_time elected_at;
    raft_time lacked_at[KV_STORE_FORMAT + 1]; /* its last look at a member that lacks the format */
    struct format_upgrade format_upgrade;
};

/* A leader in one term, as check_time.c has seen it. */
struct times_seen {
    raft_term term;
    raft_index last;       /* its last entry */
    uint32_t counting;     /* bits of keys whose long time it counts down */
    uint32_t renewed;      /* bits of keys for which a renewal has waited */
    raft_time quiet_since; /* its last proposal, or the beginning of such a countdown */
};

struct machine {
    struct world *world;
    unsigned slot;
    bool known; /* it is or was a member */
    bool up, paused;
    bool leaves, gone; /* removed: it stops soon; it never starts again */
    bool lost;         /* removed, and its disk is lost */
    bool is_old_copy;  /* a test has set its disk back */
    /* incremented at each start and stop: events of an older generation are ignored */
    unsigned generation;
    uint64_t resume_at;
    raft_id id;
    unsigned leader_priority; /* for its next start */
    char name[MEMBER_NAME_MAX];
    char client[ADDRESS_MAX], peer[ADDRESS_MAX];
    unsigned port; /* of `peer` */
    raft_index joined;
    struct {
        bool is_added;    /* by the installer (places.c), before its server existed */
        bool has_servers; /* false: it is never claimed */
        raft_id claimant; /* the provisional id in the latest claim */
        raft_id owner;    /* that in the claim that has succeeded; 0: none has */
    } place;
    struct log_store log;
    struct kv_store kv;
    struct bytes dump, incoming; /* snapshot files */
    bool disk_full, loses_chunks;
    unsigned disk_fails_in; /* store writes until one fails with ERR_IO; 0: none */
    unsigned killed_in;     /* store calls until the process is killed before one; 0: none */
    /* the process was killed in a store call: nothing reaches its disk until the next start */
    bool killed;
    uint64_t disk_hangs;  /* duration of the next log write; 0: as usual */
    uint64_t store_hangs; /* the same for the applier's next job */
    uint64_t hangs_until;
    raft_index responded; /* the last entry whose client it has answered since its start */
    uint64_t long_entry;  /* as store_hangs, but the applier makes progress all the time */
    uint64_t long_entry_until;
    struct {
        uint64_t until;    /* the applier's job hangs until then */
        unsigned looks;    /* of the timer, since it began */
        raft_time poll_at; /* shared.stall.poll_at after the last of them */
    } hung_store;
    uint64_t clock_us, clock_ms;
    unsigned clock_rate; /* per mille of normal speed */
    struct shared shared;
    struct sim_task tasks[SIM_TASKS];
    uint64_t next_at; /* the earliest run_at of a task */
    uint32_t clients; /* bits of clients that wait for this machine */
    /* the highest index that the core has called durable and has not truncated */
    raft_index reported_durable;
    unsigned snapshots_begun;     /* snapshot transfers to it that began after the healing */
    struct catch_up_batch *batch; /* that the feed has ordered; NULL: none */
    bool batch_is_read;
    struct feed *feed;       /* NULL: this process has had no watch */
    bool notified, turn_due; /* the feed has lists to look at; an EVENT_FEED is scheduled */
    struct {
        struct user_bits bits;
        struct auth_status status;
    } users; /* as its mirror has told them */
    /* the last state that the checkers saw */
    struct formats_seen formats;
    struct times_seen times;
    struct raft_status seen;
    struct counters counted;
};

/* Callbacks for the start and the end of a core, used by the test of recordings. Set before
 * world_new. */
struct core_watch {
    void (*begins)(struct machine *m);
    void (*ends)(struct machine *m);
};
extern const struct core_watch *core_watch; /* NULL: none */

/* ---- network ---- */

/* One connection. It lives until its last frame in flight has arrived or was dropped. */
struct conn {
    unsigned refs;
    unsigned from, to;
    unsigned to_generation;
    uint64_t last_arrival;
    bool closed;         /* the receiver does not read from it any more */
    uint64_t broken_at;  /* when the sender can notice; SIM_NEVER: it is not broken */
    uint64_t refused_at; /* when a late refusal reaches the sender */
    struct refusal refusal;
    struct hello hello;
    struct bytes entry_pieces; /* at the receiver */
    struct conn *next;
};
struct packet {
    unsigned refs;
    struct conn *conn;
    enum frame_type type;
    uint8_t *data;
    size_t size, capacity;
    uint64_t sent_at;
    uint32_t held; /* how often a cut link has delayed it */
    uint32_t next;
};

/* ---- events ---- */

enum sim_event_type {
    EVENT_WORK,      /* a task does its work */
    EVENT_DONE,      /* a task has done its work */
    EVENT_PACKET,    /* a frame arrives */
    EVENT_BYTES,     /* a part of a frame arrives */
    EVENT_LOST,      /* the link from machine `argument` is found closed */
    EVENT_CLIENT,    /* the next step of a client */
    EVENT_BATCH_DUE, /* the window of a write batch ends (request.h) */
    EVENT_WATCHER,   /* the next step of a watcher */
    EVENT_FEED,      /* a turn of the event loop that serves watches */
    EVENT_UPGRADE,   /* a member that tells an older format is started again */
    EVENT_FAULT,     /* the next fault begins */
    EVENT_START,     /* a machine starts */
    EVENT_LEAVE,     /* a removed member stops for good */
    EVENT_RESUME,    /* a paused machine continues */
    EVENT_FAULT_END, /* the fault number `argument` ends */
    EVENT_INSTALLER, /* a request about a member that is added before its server exists */
    EVENT_OPERATOR   /* an operator reconfigures the cluster */
};
struct sim_event {
    uint64_t at, order;
    enum sim_event_type type;
    unsigned machine, generation;
    uint32_t argument; /* the number of a task, packet, client or fault */
};

/* The trace: a failed run prints its last records. */
enum trace_type {
    TRACE_TAKE,
    TRACE_WORK,
    TRACE_DONE,
    TRACE_PACKET,
    TRACE_LOST,
    TRACE_START,
    TRACE_STOP,
    TRACE_PAUSE,
    TRACE_RESUME,
    TRACE_FAULT,
    TRACE_FAULT_END,
    TRACE_CORE,
    TRACE_LOG_WRITE,
    TRACE_APPLY,
    TRACE_STORE_COMMIT,
    TRACE_DUMP,
    TRACE_INSTALL,
    TRACE_CHUNK,
    TRACE_CHUNK_TAKEN,
    TRACE_HASH,
    TRACE_HASH_MISMATCH,
    TRACE_CORRUPT,
    TRACE_INVOKE,
    TRACE_RETURN,
    TRACE_RENEW,
    TRACE_EXPIRE,
    TRACE_WATCH,
    TRACE_WATCHED,
    TRACE_MEMBERS,
    TRACE_COMMIT,
    TRACE_HEAL
};
struct trace_record {
    uint64_t at;
    enum trace_type type;
    unsigned machine;
    uint64_t a, b, c, d;
};
#define TRACE_KEEP 200
#define TRACE_RING 256

/* ---- what the checkers know (check_safety.c) ---- */

struct fact { /* about one index of the committed log */
    raft_term term;
    raft_term by; /* the term of the leader that committed it */
    uint64_t chain;
    uint64_t store_hash;          /* of the model after this entry */
    uint64_t reported;            /* the hash that a member with a correct store reports */
    uint64_t users;               /* users_digest of the model */
    struct command_result result; /* by the model */
    uint32_t changed;             /* bits of keys */
    bool is_txn;
    /* Of an index that a revision bump passes or reaches: the revision bump's entry, whose term and
     * hashes it has. A log that has not jumped may have a no-op there. */
    raft_index bump;
};
struct variant { /* an entry that was on some disk; by log matching, (index, term) identify it */
    raft_index index;
    raft_term term;
    uint64_t chain;
    raft_index config_before; /* the newest configuration entry at or before it */
};
struct term_fact {
    unsigned leader;  /* slot + 1; 0: none seen */
    uint64_t elected; /* by fastest_clock */
    /* on disk: the id that the member in this slot voted for; 0: none */
    unsigned vote[SIM_MACHINES];
};
struct version {
    raft_index since; /* the entry that wrote it; a restore can write records with an older index */
    struct store_record record;
    enum key_event kind;
    uint64_t at; /* when it was committed */
    /* By fastest_clock: the same, or when the last successful renewal was sent. */
    uint64_t fresh;
    uint64_t history_bytes; /* of its row; the model */
    uint64_t sent;          /* as `fresh`, but from the proposal of the entry */
    /* Of a long time: what leaders have counted and logged since the last renewal, by their clocks,
     * and the entry up to which. */
    int64_t served_ms;
    raft_index served_until;
};
struct proposal {
    struct raft_pos pos;
    raft_time at;       /* by the leader's clock; 0: the log began with the entry */
    uint64_t sent;      /* by fastest_clock */
    raft_index applied; /* by the leader */
    uint32_t counting;  /* as in struct times_seen */
};
struct key_fact {
    uint64_t count, capacity;
    struct version *versions; /* ordered by `since`; value 0: deleted */
    /* The newest version that a completed operation has read or written. */
    raft_index compact_revision;
};
struct checker {
    struct fact *facts; /* facts[i] of index i */
    uint64_t facts_capacity;
    raft_index committed, applied;
    struct variant *variants;
    uint64_t variants_count, variants_capacity; /* a power of two */
    struct term_fact *terms;
    uint64_t terms_capacity;
    struct key_fact keys[SIM_KEYS_MAX];
    struct proposal *proposals; /* of all leaders, in order */
    uint64_t proposal_count, proposal_capacity;
    struct proposal last_command; /* that is committed */
    /* The most by which fastest_clock has been ahead of the counter of elapsed time. */
    int64_t uncounted;
    uint64_t leaders;         /* elections won */
    struct store_state model; /* after all committed entries (model.c) */
    unsigned format_proposed; /* the highest that a leader has proposed; 0: none has */
};

/* ---- clients ---- */

/* OP_PUT, OP_DROP: a set or delete in a bulk write, transaction or restore, whose result does not
 * say whether the key existed. A renewal is an OP_READ. */
enum op_kind { OP_READ, OP_SET, OP_DELETE, OP_SET_IF, OP_PUT, OP_DROP };
enum op_outcome {
    OP_PENDING, /* in progress, or the outcome stays unknown */
    OP_OK,
    OP_FAILED, /* the condition did not hold */
    OP_NEVER   /* not applied, and never will be */
};
struct op {
    enum op_kind kind;
    enum op_outcome outcome;
    unsigned client, key;
    uint64_t value;          /* written or read; 0: no such key */
    uint64_t expected_value; /* OP_SET_IF: takes effect if the key has this value */
    raft_index expected;     /* and this index */
    /* The checker's compact revision for this key when the operation began. */
    raft_index compact_revision;
    raft_index index; /* of the entry */
    uint64_t invoked, returned;
    bool existed; /* a completed set or delete: whether the key existed */
    /* In a transaction: it takes effect with this outcome of the command; 0: not in one. */
    enum command_outcome branch;
};
#define CLIENT_BATCH 16
struct pending {
    struct request request;
    size_t op;                  /* the number of the first operation */
    unsigned ops;               /* operations of one request */
    bool active, ready;         /* ready: a confirmed read, whose client may read the store */
    bool quarantined;           /* the member was already quarantined when the operation began */
    uint64_t sent;              /* by fastest_clock */
    struct store_record renews; /* what a renewal has read; index 0: nothing yet */
    raft_index renews_as_of;
    raft_term renewed_in; /* the term of the countdown that it has started again */
    enum { RENEWAL_READS, RENEWAL_MAKES_ENTRY, RENEWAL_AWAITS_ENTRY } renewal_step;
    bool is_serializable;
    raft_index must_see; /* by a serializable read: machine.answered when it began */
    struct renewal renewal;
    raft_index keeps; /* the revision whose countdown ran when the renewal came; 0: none */
};
/* A restore of a backup, entry by entry (client_many.c). */
struct restore {
    bool goes_on;
    bool bumps, ends; /* the entry in progress is a revision bump; the last one */
    raft_index begin;
    uint64_t count; /* records in the entries so far */
    unsigned next;  /* the next key */
};
enum client_state { CLIENT_IDLE, CLIENT_WAITS, CLIENT_READS };
struct client {
    unsigned number;
    enum client_state state;
    uint32_t token; /* of the scheduled step; steps with another token are ignored */
    unsigned machine, generation;
    unsigned count; /* of pending */
    struct pending pending[CLIENT_BATCH];
    struct restore restore; /* of pending[0] */
    uint64_t deadline;
    unsigned guess; /* the machine to try next */
    uint64_t successes;
    /* the last known record of each key, for conditional writes */
    struct store_record known[SIM_KEYS_MAX];
    bool unsure; /* the outcome of the last write to key `again` is unknown */
    unsigned again;
};

/* A client's position in a stream of changes. */
struct stream {
    uint32_t keys;       /* bits of those with its prefix */
    raft_index revision; /* all changes up to this one */
    uint32_t had;        /* bits of keys, of the next revision that changes any */
};
struct watcher {
    struct watch watch;      /* first, so that one of the feed is a watcher */
    struct machine *machine; /* NULL: not connected */
    struct stream stream;
    bool resumes;       /* it will ask with `since`, not for a listing */
    bool slow, blocked; /* its socket is full at times; at present */
};

/* Counts of operations in a run; raftsim --stats prints them. */
#define SIM_TALLIES(X)                                                                                                 \
    X(format_upgrades)                                                                                                 \
    X(bumps)                                                                                                           \
    X(places_added)                                                                                                    \
    X(places_started)                                                                                                  \
    X(claims_repeated)                                                                                                 \
    X(claims_refused)                                                                                                  \
    X(older_starts)                                                                                                    \
    X(compressed_sets)                                                                                                 \
    X(incompressible_sets)                                                                                             \
    X(decided)                                                                                                         \
    X(ttl_sets)                                                                                                        \
    X(long_sets)                                                                                                       \
    X(logged_renewals)                                                                                                 \
    X(long_expiries)                                                                                                   \
    X(times_logged)                                                                                                    \
    X(renewals)                                                                                                        \
    X(renewals_refused)                                                                                                \
    X(past_reads)                                                                                                      \
    X(users_changed)                                                                                                   \
    X(undone_keys)                                                                                                     \
    X(expiries)                                                                                                        \
    X(expiries_void)                                                                                                   \
    X(txns) X(txns_failed) X(range_deletions) X(listings) X(resumptions) X(changes_watched) X(watches_gone) X(batches)
struct run_counts {
#define TALLY_FIELD(name) uint64_t name;
    SIM_TALLIES(TALLY_FIELD)
#undef TALLY_FIELD
};

struct active_fault { /* a fault with an end */
    enum sim_fault fault;
    unsigned a, b;
    uint64_t generation;
};

struct world {
    struct sim_config config;
    uint64_t rng, now, order;
    const struct script *script;    /* NULL: faults are drawn */
    struct script *record;          /* NULL, or where the faults of this run are recorded */
    uint64_t fault_rng;             /* the random number generator for faults */
    struct scripted_fault choosing; /* the fault whose choices are being made */
    bool chooses;
    uint64_t steps;
    uint64_t installs;  /* installed snapshots */
    uint64_t corrupted; /* corrupted stores */
    struct run_counts tally;
    struct {
        uint64_t since, shown; /* when its rate last changed, and what it showed then */
        unsigned rate;
    } fastest;
    struct sim_event *heap;
    unsigned heap_count, heap_capacity;
    struct machine machines[SIM_MACHINES];
    unsigned machine_count;
    struct machine *current; /* the machine whose task runs, for the fakes */
    uint64_t work_extra;     /* time that a fake adds to the work in progress */
    /* network */
    bool cut[SIM_MACHINES][SIM_MACHINES];
    uint64_t clog[SIM_MACHINES][SIM_MACHINES];
    uint64_t busy_until[SIM_MACHINES][SIM_MACHINES]; /* with the frames sent so far */
    struct packet *packets;
    uint32_t packet_count, packet_capacity, packet_free; /* free list: number + 1 */
    struct conn *conn_free;
    struct incoming *incoming;
    bool healed;
    bool silent;           /* clients begin no more operations */
    unsigned quiet;        /* a key that is not written any more, plus one; 0: none */
    uint64_t overwrite_at; /* when an operator next overwrites the keys that differ */
    uint64_t healed_at, leaders_at_heal, bumps_at_heal;
    /* The candidate whose repeated vote request is being delivered; 0: none. */
    raft_id asks_again;
    uint64_t handed_over; /* leadership transfers since the healing */
    uint64_t partition;   /* incremented when all links are healed */
    struct active_fault active_faults[256];
    unsigned next_fault;
    /* clients */
    struct client clients[SIM_CLIENTS_MAX];
    struct watcher watchers[SIM_WATCHERS_MAX];
    struct op *ops;
    size_t op_count, op_capacity;
    uint64_t next_value;
    struct request operator_request;
    struct {
        bool waits;
        unsigned machine, generation, joiner; /* joiner: slot + 1; 0: none */
    } operator_;
    struct checker checker;
    /* trace */
    struct trace_record trace[TRACE_RING];
    uint64_t trace_count, trace_hash;
    bool verbose;
    struct bytes *transcript; /* NULL, or a text of the cores' events */
    bool failed;
    const char *failed_check;
    char failure[400];
};

/* ---- the world (sim.c) ---- */
/* all initial members run; no event has happened yet */
struct world *world_new(const struct sim_config *config);
void world_free(struct world *w);
bool world_step(struct world *w); /* one event; false: no event is left, or a check failed */
void world_run(struct world *w);  /* faults, healing, the final checks */
void world_run_for(struct world *w, uint64_t duration);
void world_heal(struct world *w);
/* NULL if the cluster has converged after the healing; else the reason why not. */
const char *world_unconverged(struct world *w);
struct world *sim_world(void); /* the current one, for the fakes */

void sim_push(struct world *w, uint64_t delay, enum sim_event_type type, unsigned machine, unsigned generation,
              uint32_t argument);

/* ---- machines (machine.c) ---- */
/* a stopped machine with an empty disk; NULL: there are SIM_MACHINES already */
struct machine *machine_add(struct world *w);
void machine_describe(const struct machine *m, struct member *out);
void machine_start(struct machine *m);
/* kill -9, or a power cut that undoes so many transactions */
void machine_stop(struct machine *m, unsigned lost_transactions);
void machine_links_lost(struct machine *m); /* the other members see its connections closed */
void machine_pause(struct machine *m, uint64_t duration);
void machine_clock(struct machine *m, unsigned rate);
/* Nanoseconds of a clock that at each moment runs as fast as the fastest of any machine. */
uint64_t fastest_clock(const struct world *w);
raft_time machine_ms(const struct machine *m);
/* The first microsecond of virtual time at which the machine's clock shows `ms`. */
uint64_t machine_moment(const struct machine *m, raft_time ms);
void machine_run_task(struct machine *m);
void machine_finish_task(struct machine *m, struct sim_task *r, enum sim_event_type what);
void machine_touched(struct machine *m); /* call it after each action under the machine's lock */
struct machine *machine_by_id(struct world *w, raft_id id);
bool machine_serves_keys(const struct machine *m); /* as the gate of the service */
struct machine *machine_leader(struct world *w);   /* that of the highest term; NULL: none */

/* ---- network (net.c) ---- */
bool net_open(const struct world *w, unsigned from, unsigned to);
void net_heal(struct world *w);
enum err net_connect(struct world *w, unsigned from, const struct address *to, const struct hello *h, int timeout_ms,
                     struct conn **out, struct welcome *welcome, struct refusal *refusal);
void net_transmit(struct world *w, struct conn *c, enum frame_type type, const struct iovec *parts, int count);
/* The time until the send buffer has accepted all frames that were transmitted. */
uint64_t net_send_wait(const struct world *w, const struct conn *c);
void net_arrive_in_part(struct world *w, uint32_t packet, unsigned generation);
void net_arrive(struct world *w, uint32_t packet, unsigned generation);
void net_drop_packet(struct world *w, uint32_t packet);
void conn_unref(struct world *w, struct conn *c);

/* ---- faults (fault.c) ---- */
void config_draw(struct sim_config *c, uint64_t seed);
const char *fault_name(enum sim_fault f);
/* its number in the script, from 1; 0: draw one */
void fault_next(struct world *w, uint32_t order);
void fault_choices_begin(struct world *w, enum sim_fault f);
/* the fault takes place: later random numbers are not its choices */
void fault_choices_end(struct world *w);
/* Corrupts a record that is not written again; false: not in this run. */
bool fault_corrupt_for_good(struct world *w);
void fault_end(struct world *w, uint32_t number);
void fault_partition(struct world *w, uint32_t side); /* bit i: machine i is on the other side */
void operator_step(struct world *w);
void operator_lose_disk(struct world *w, struct machine *victim);
void operator_poll(struct world *w, struct machine *m);
/* Proposes this configuration at m; false: m does not lead, or the core refuses. */
bool operator_propose(struct machine *m, const struct members *next, unsigned joiner);

/* ---- members that are added before their servers exist (places.c) ---- */
void places_step(struct world *w);
void place_grant(struct machine *m, raft_index index); /* the latest claim has succeeded */
void check_places(struct machine *m);

/* ---- scripts (script.c) ---- */
/* the default run: three members, four clients, no faults */
void config_default(struct sim_config *c, uint64_t seed);
void config_print(const struct sim_config *c, struct bytes *out);
/* For shrinking: set a field of the configuration to its default, or double it. */
unsigned config_fields(void);
bool config_simplify(struct sim_config *c, unsigned field); /* false: it has the default already */
/* false: it has the default, or the maximum */
bool config_amplify(struct sim_config *c, unsigned field);
void script_add(struct script *s, const struct scripted_fault *o);
void script_clear(struct script *s);
void script_print(const struct script *s, struct bytes *out);
/* false: this line is malformed */
bool script_parse(const char *text, struct script *out, unsigned *line);

/* ---- clients (client.c) ---- */
void client_step(struct world *w, uint32_t argument);  /* client number and token */
void clients_poll(struct world *w, struct machine *m); /* the state of m has changed */
void clients_stopped(struct world *w, struct machine *m);
/* writes the key, without waiting for a response */
void client_overwrite(struct world *w, struct machine *leader, unsigned key);
/* the last of w->ops */
struct op *op_new(struct world *w, const struct client *c, enum op_kind kind, unsigned key);
uint64_t ttl_draw(const struct machine *leader); /* for a set; 0: none */
/* Names ascend, and two share their first byte. Traces call a key "k" and its number. */
struct view key_name(unsigned key);
unsigned key_number(struct view key); /* SIM_KEYS_MAX: not a key of the simulator */

/* ---- the bytes of values (values.c) ---- */
struct view value_bytes(struct world *w, uint64_t value); /* valid until the next call */
/* These two convert the value alone, for store_record_show and store_record_of. */
void value_show(const struct store_record *slot, uint8_t buffer[SIM_KEPT_MAX], struct record *r);
void value_take(const struct record *r, struct store_record *slot);
void check_plain(struct world *w, const struct record *r); /* a client has received the record */

/* ---- bulk writes and restores (client_many.c) ---- */
bool many_begin(struct world *w, struct client *c, struct machine *m, struct pending *p);
bool restore_begin(struct world *w, struct client *c, struct machine *m, struct pending *p);
/* Call it when the current entry has its result. True: the next entry is proposed; false:
 * p->request has the result of the whole restore. */
bool restore_goes_on(struct client *c, struct machine *m, struct pending *p);
void restore_given_up(struct client *c, struct machine *m, struct pending *p);

/* ---- transactions and deletes by prefix (client_txn.c) ---- */
bool txn_begin(struct world *w, struct client *c, struct machine *m, struct pending *p);
struct view prefix_draw(struct world *w, uint32_t *keys); /* *keys: bits of those that have it */

/* ---- reads of the past, Compact and undo (client_history.c) ---- */
void history_use(struct machine *m);

/* ---- users (users.c) ---- */
uint64_t users_digest(struct user_bits bits, bool is_on, uint64_t revision);
bool users_show_row(const struct store_users *u, unsigned row, struct record *out);
void users_write_row(struct store_users *u, const struct record *r);
struct kv_auth_table users_table(struct kv_store *s); /* of the open transaction */
void users_change(struct machine *leader);
bool users_model_apply(struct store_state *model, struct view encoded); /* false: it is refused */
void users_follow(struct machine *m);                                   /* after each start */
void check_users(const struct machine *m, bool applier_works);

/* ---- watches (client_watch.c) ---- */
void watcher_step(struct world *w, uint32_t number);
void watchers_notify(struct machine *m);
void watchers_serve(struct machine *m);
void watchers_stopped(struct machine *m);
bool watchers_lag(const struct machine *m); /* whether one lacks a committed change */

/* ---- the model of the store (model.c) ---- */
/* Applies the next committed entry, and completes its fact. */
void model_apply(struct world *w, const struct entry *e, struct fact *f);
/* The newest version of a key as of entry `index`; NULL: none. */
struct version *model_version(const struct key_fact *k, raft_index index);
struct store_record model_record(const struct world *w, unsigned key, raft_index revision);

/* ---- checks: each calls sim_fail if a rule is broken ---- */
[[gnu::format(printf, 3, 4)]]
void sim_fail(struct world *w, const char *check, const char *format, ...);
void checker_clear(struct checker *c);
/* a hash of the committed log up to `pos` */
uint64_t check_chain(struct world *w, struct raft_pos pos);
void check_log_write(struct log_store *s, const struct log_write *write);
void check_apply(struct kv_store *s, struct entry *const *entries, unsigned count);
void check_applied(struct kv_store *s, const struct entry *e);
void check_installed(struct kv_store *s);
void check_bumped(struct kv_store *s, const struct entry *e);
void check_mismatch(const struct machine *m, const struct machine *leader, const struct hash_mismatch *v);
void check_message(struct machine *m, const struct raft_message *out);
/* whether a candidate repeats a request for a vote that it has */
bool check_repeats_vote(const struct machine *m, const struct raft_message *in);
void check_started(struct machine *m);
void check_machine(struct machine *m);
void check_bounds(const struct machine *m);
void check_stall(struct machine *m);
void check_leads(struct machine *m, const struct raft_status *now);
void check_commit(struct machine *m, const struct raft_status *old, const struct raft_status *now);
void check_read(struct world *w, struct op *op, raft_index applied, struct store_record found);
void check_write(struct world *w, struct op *op, const struct command_result *result);
/* check_keys.c */
void check_result(struct world *w, raft_index index, const struct command_result *result);
/* An entry of `term` deletes the newest version of the key, as expired. */
void check_expiry(struct world *w, unsigned key, raft_term term);
/* A renewal has succeeded that was sent at that time of fastest_clock. */
void check_renewal(struct world *w, unsigned key, raft_index revision, uint64_t sent);
void check_kept(struct world *w, unsigned key, raft_index revision, raft_term term);
void check_renewer(struct world *w, raft_term term, uint64_t sent);    /* the leader of `term` */
raft_index stream_next(const struct world *w, const struct stream *s); /* revision; 0: none yet */
void check_change(struct world *w, struct stream *s, const struct key_change *change);
void check_revision(struct world *w, struct stream *s, raft_index revision);
void check_previous(struct world *w, const struct key_change *change);
void check_admission(const struct machine *m, raft_index revision, bool admits);
void check_gone(const struct machine *m, raft_index revision);
void check_decided(const struct machine *m, const struct changes *list);
void check_format_upgrade(struct machine *m);
/* m has received the entry. */
void check_understood(const struct machine *m, const struct entry *e);
const char *keys_unexpired(const struct world *w); /* NULL: no key has a time to live */
/* check_time.c */
bool time_is_long(const struct world *w, uint64_t ttl_ms);
void check_times(struct machine *m);
struct proposal time_of_proposal(const struct world *w, struct raft_pos pos);
/* A command is committed; the model has not applied it yet. */
void check_elapsed(struct world *w, const struct proposal *p, const struct command *c);
/* elections and snapshot transfers since the healing (sim.c) */
void check_convergence(struct world *w);
void check_end(struct world *w);
/* Whether some order explains these operations on one key (check_linear.c). */
bool linearizable(const struct op *const *ops, unsigned count);

/* ---- trace (trace.c) ---- */
void trace(struct world *w, enum trace_type type, const struct machine *m, uint64_t a, uint64_t b, uint64_t c,
           uint64_t d);
/* the configuration and the last events */
void trace_dump(const struct world *w, struct bytes *out);
void transcript_add(struct world *w, const struct machine *m, const struct raft_event *e);

#endif
