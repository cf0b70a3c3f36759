/* command.h -- a client's command to the store, and its result: the payload of a RAFT_COMMAND
 * entry.
 *
 * The outcome of a command is decided when it is applied, never before, so every member reaches the
 * same outcome. */
#ifndef WIRE_COMMAND_H
#define WIRE_COMMAND_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "raft/raft.h"
#include "wire/auth/auth_change.h"
#include "wire/counter.h"
#include "wire/entry.h"
#include "wire/history.h"
#include "wire/limits.h"
#include "wire/metadata.h"
#include "wire/record.h"

#define COMMAND_FORMAT_NEWEST FORMAT_COMPRESSED /* the newest store format */

enum command_op {
    COMMAND_SET = 1,
    COMMAND_DELETE = 2,
    /* A restore replaces the whole store through a sequence of commands: begin, parts, end. Its
     * records are staged: they are invisible until the end, and have no effect without it. */
    COMMAND_RESTORE_BEGIN = 3,   /* abandons any unfinished restore */
    COMMAND_RESTORE_PART = 4,    /* stages the records in `value` (command_part_append) */
    COMMAND_RESTORE_END = 5,     /* completes the restore; abandons it if records are missing */
    COMMAND_RESTORE_ABANDON = 6, /* abandons a restore whose leader has failed */
    /* Sets the records in `value` (command_part_append) atomically. If a key occurs more than once,
     * its last record wins. */
    COMMAND_SET_MANY = 7,
    /* Upgrades the store to the format `format`. In a store that has never been upgraded, the
     * commands below have no effect, and records have no attributes such as a version or a TTL. */
    COMMAND_FORMAT = 8,
    COMMAND_SET_TTL = 9, /* a SET with the TTL `ttl_ms` */
    COMMAND_TXN = 10,    /* `value` holds the steps (txn.h) */
    COMMAND_EXPIRE = 11, /* a TXN with which the leader deletes expired keys */

    /* The following commands need FORMAT_HISTORY, and always carry the time and other fields that
     * the leader adds (struct envelope, below). */
    /* The leader raises the compact revision to `compact_revision`. The maximum is the store's
     * revision plus 1, which drops the whole history, including the changes of the current
     * revision. In that case this entry's index becomes the store's revision, although no key
     * changes. If the store kept its old revision, reads would report a compacted revision, at
     * which no watch can begin. */
    COMMAND_AUTO_COMPACT = 12,
    /* A client raises the compact revision. The outcome is ABSENT if `compact_revision` is above
     * the store's revision, or is not above the revision of an earlier COMPACT. */
    COMMAND_COMPACT = 13,
    /* Restores earlier records of keys, as struct undo describes. The outcome is FAILED_CONDITION
     * if one of the keys has changed since undo.revision (for UNDO_REVISION) or since undo.seen
     * (for UNDO_PREFIX). The outcome is ABSENT if the revision is not available, or if the undo
     * needs too much space (enum command_absence). */
    COMMAND_UNDO = 14,
    /* Restarts the key's TTL (record.started_ms) if the command's condition holds. This does not
     * count as a change of the key. The outcome is ABSENT if the key does not exist or has no TTL
     * of its own. */
    COMMAND_RENEW = 15,
    COMMAND_RENEW_LEASE = 16, /* restarts the TTL of the lease that `key` identifies */
    /* Changes no key. It only records in the store the two times in its envelope: the leader's
     * wall-clock time and the cluster's elapsed-time counter. */
    COMMAND_ELAPSED = 17,

    /* A revision bump: the store and the log continue after the index `bump`
     * (server/state/revision_bump.h). Needs FORMAT_USERS. */
    COMMAND_BUMP = 18,
    /* Applies the change to users in `value` (auth_change.h). It changes no key, and so creates no
     * revision. Needs FORMAT_USERS. */
    COMMAND_AUTH = 19,

    /* Compacts the history like COMPACT, but also discards the changes of `compact_revision`
     * itself, and makes every member erase the discarded values from its files (metadata.erased).
     * The outcome is ABSENT for a revision above the store's. Needs FORMAT_COMPRESSED. */
    COMMAND_ERASE = 20,
    /* Adds `delta` to a counter (counter.h), and is otherwise like a SET. A new key gets the TTL
     * `ttl_ms`. An existing key keeps its lease or its deadline. Needs FORMAT_COMPRESSED. */
    COMMAND_INCREMENT = 21
};
#define COMMAND_OP_LAST COMMAND_INCREMENT

/* The fields that the leader adds to each command. The COMMAND_FORMAT of a new cluster has no
 * envelope. A command that an earlier release proposed may also lack one, even if it follows the
 * upgrade to FORMAT_HISTORY in the log. */
struct envelope {
    struct origin origin;
    /* The history size limit, in bytes. If the entry's changes would make the history
     * (metadata.kept.bytes) larger, the store keeps no history for the entry, and the entry's index
     * becomes the compact revision. This lets a deletion succeed on a full disk. */
    uint64_t history_limit;
    /* The cluster's elapsed-time counter, by which TTLs are measured (metadata.elapsed_ms), or 0 if
     * it is unknown. */
    uint64_t elapsed_ms;
};

enum undo_scope {
    UNDO_REVISION, /* reverts the keys that `revision` changed to their state before it */
    UNDO_PREFIX    /* reverts the keys under `prefix` to their state at `revision` */
};
struct undo {
    enum undo_scope scope;
    raft_index revision;
    struct view prefix; /* UNDO_PREFIX; empty: all keys */
    /* For UNDO_PREFIX: the undo fails if a key that it would set or delete has changed after this
     * revision. 0 disables the check. */
    raft_index seen;
    uint64_t bytes_max; /* the undo fails if it needs more bytes of store space than this */

    /* The fields below are the "plan": the changes (history rows) to undo, which were found before
     * the command was proposed. A plan needs FORMAT_USERS. Without a plan, these fields are empty,
     * and the applier reads all history rows from `revision` on. */
    raft_index planned;        /* the store's revision when the plan was made; 0: no plan */
    struct view runs;          /* the history rows whose old records are restored (row_runs.h) */
    struct view more_prefixes; /* UNDO_PREFIX: further prefixes (history_prefixes_append) */
    struct view user;          /* UNDO_PREFIX: only this user's changes are undone; empty: all */
};

/* If-Match and If-None-Match [RFC 9110 13.1], with the key's revision as the entity tag. */
enum command_condition {
    COMMAND_ALWAYS = 0,
    COMMAND_IF_EXISTS = 1,      /* If-Match: * */
    COMMAND_IF_REVISION = 2,    /* If-Match: "N" */
    COMMAND_IF_ABSENT = 3,      /* If-None-Match: * */
    COMMAND_IF_NOT_REVISION = 4 /* If-None-Match: "N" */
};

struct command {
    enum command_op op;
    enum command_condition condition;
    raft_index expected; /* the revision for IF_REVISION and IF_NOT_REVISION */
    struct view key;     /* SET, SET_TTL, DELETE, RENEW, INCREMENT: 1 .. COMMAND_KEY_MAX bytes */
    struct view value;   /* SET, SET_TTL, and as described in enum command_op */
    /* The plain size of `value` if that is compressed, or the sum of the plain sizes of the
     * compressed values in it (compression.h). Unless it is 0, it needs FORMAT_COMPRESSED. */
    uint32_t plain_size;
    uint64_t ttl_ms;          /* SET_TTL, INCREMENT */
    int64_t delta;            /* INCREMENT */
    uint64_t format;          /* COMMAND_FORMAT: the new format of the store */
    struct hash_key hash_key; /* COMMAND_FORMAT, if `format` is FORMAT_USERS or later */
    raft_index restore_begin; /* RESTORE_PART, _END, _ABANDON: the index of the _BEGIN */
    /* For RESTORE_PART, the number of records in all earlier RESTORE_PART commands of this restore.
     * For RESTORE_END, the total number of records. */
    uint64_t records;
    raft_index compact_revision; /* AUTO_COMPACT, COMPACT, ERASE */
    raft_index bump;             /* BUMP */
    struct undo undo;            /* UNDO */
    bool has_envelope;
    struct envelope envelope;
};

enum command_outcome {
    COMMAND_CREATED = 1, /* SET: the key is new */
    COMMAND_REPLACED,
    COMMAND_DELETED,
    COMMAND_ABSENT, /* a required key or lease does not exist; nothing changed */
    /* A condition failed, and nothing changed. A transaction is the exception: a failed comparison
     * skips only some of its steps, and the other steps take effect. */
    COMMAND_FAILED_CONDITION,
    COMMAND_STAGED,    /* RESTORE_BEGIN, RESTORE_PART */
    COMMAND_RESTORED,  /* RESTORE_END: the staged records have replaced the store */
    COMMAND_ABANDONED, /* the staged records are deleted; the store is unchanged */
    COMMAND_ALL_SET,   /* SET_MANY */
    /* Any other command has succeeded. For a transaction, no comparison that ran has failed. */
    COMMAND_DONE
};

/* The reason for the outcome COMMAND_ABSENT of a transaction, a renewal, an UNDO or a COMPACT. */
enum command_absence {
    /* A PUT asks to keep the key's current value or lease (etcd's ignore_value and ignore_lease),
     * but the key does not exist. Also used if a renewal finds no TTL to restart. */
    COMMAND_NO_KEY,
    COMMAND_NO_LEASE,      /* a PUT names a lease that does not exist */
    COMMAND_PAST_REVISION, /* the given revision is below the compact revision */
    COMMAND_FUTURE_REVISION,
    COMMAND_NO_SPACE /* an UNDO needs more than its bytes_max */
};

/* Records which comparisons of a transaction do not hold, including comparisons that were skipped.
 * Comparisons are numbered from 0 in step order, and must be added in that order. The struct has
 * bits for only one block of COMMAND_COMPARES_REPORTED comparisons: the first block that contains a
 * failure. For example, with blocks of 128, if comparison 130 is the first to fail, `block` is 1
 * and `bits` covers the comparisons 128 to 255. */
struct command_failures {
    uint64_t bits[COMMAND_COMPARES_REPORTED / 64];
    unsigned block;
};
void command_failures_add(struct command_failures *f, unsigned comparison);
bool command_failures_has(const struct command_failures *f, unsigned comparison);
bool command_failures_any(const struct command_failures *f);

struct command_result {
    enum command_outcome outcome;
    /* The revision of the command's key after the command, or 0 if the key does not exist. For a
     * command that may set many keys, it is the index of the entry. */
    raft_index key_revision;
    raft_index store_revision;  /* the store's revision after the command; 0 for a restore */
    uint64_t deleted;           /* the number of deleted keys */
    uint64_t restored, skipped; /* UNDO: the numbers of restored and skipped keys */
    raft_index restore_begin;   /* STAGED: the index of the RESTORE_BEGIN */

    /* The outcome of a COMMAND_AUTH. Unless it is AUTH_DONE, `outcome` is FAILED_CONDITION. */
    enum auth_outcome auth;
    /* The outcome of an INCREMENT. Unless it is COUNTER_DONE, `outcome` is FAILED_CONDITION. */
    enum counter_outcome counter;
    int64_t sum; /* the counter's new value */

    /* The remaining fields are the result of a transaction. */
    struct command_failures failed;
    enum command_absence absent;
    /* The location of the transaction's output (txn_output.h) in the change list's buffer `outputs`
     * (changes.h). */
    size_t output_at, output_size;
    bool output_too_long; /* true if the steps have run, but their output was dropped */
};

static inline bool command_sets_one_key(const struct command *c)
{
    return c->op == COMMAND_SET || c->op == COMMAND_SET_TTL;
}

/* Returns the record that such a command sets. */
static inline struct record command_record_of(const struct command *c)
{
    return (struct record){.key = c->key, .value = c->value, .ttl_ms = c->ttl_ms, .plain_size = c->plain_size};
}

/* Returns the command as a finished entry (entry_finish) of type RAFT_COMMAND. It makes one
 * allocation, and copies the key and value once. */
struct entry *command_entry(const struct command *c);
/* Decodes a command. *out points into `in`. Returns 0 or ERR_MALFORMED. */
enum err command_decode(struct view in, struct command *out);
/* Checks that the payload and all records in it can be decoded and expanded, so that the store can
 * apply it. Returns 0 or ERR_MALFORMED. */
enum err command_verify(struct view payload);
/* Checks an entry that was received from the leader, like command_verify. It also estimates the
 * disk space that the entry's records need, and stores the estimate in e->cost. */
enum err command_accept(struct entry *e);

/* Bytes that precede each record's key in the value of a RESTORE_PART or SET_MANY. */
#define COMMAND_PART_OVERHEAD 6u
/* Maximum size of an encoded record, excluding its key and value. */
#define COMMAND_PART_OVERHEAD_MAX (COMMAND_PART_OVERHEAD + 4u + 17u + 16u)
/* command_part_append appends a record's key, value, lease and TTL to the value of a RESTORE_PART
 * or SET_MANY. command_part_take decodes the first record and advances *rest, or returns
 * ERR_MALFORMED. */
void command_part_append(struct bytes *out, const struct record *r);
enum err command_part_take(struct view *rest, struct record *out);
/* Appends a record like command_part_append, but includes its creation revision and version. If a
 * record was appended without these two, command_part_take sets both to 0. */
void command_part_append_whole(struct bytes *out, const struct record *r);

/* The envelope fields that must be up to date at the time of the proposal. */
struct amendment {
    uint64_t history_limit, elapsed_ms;
    uint64_t time_ms; /* 0: the envelope keeps its time */
};
/* Writes the values in `a` into the envelope of an entry that has no log position yet. It has no
 * effect on an entry without an envelope. */
void command_amend(struct entry *e, struct amendment a);
/* Returns the time in the entry's envelope, or 0 if it has none. */
uint64_t command_time_of(const struct entry *e);

bool command_is_restore(const struct command *c);
/* Returns the op of a RAFT_COMMAND entry without decoding the rest. The payload must not be
 * empty. */
enum command_op command_op_of(const struct entry *e);
/* Returns the oldest store format that supports this entry. For a COMMAND_FORMAT, it returns the
 * format that the entry upgrades to. */
unsigned command_format(const struct entry *e);
/* Returns the index to which a COMMAND_BUMP moves the log, which is at least RAFT_BUMP_MIN above
 * the entry's own index. Returns 0 for any other entry. */
raft_index command_bump_of(const struct entry *e);

/* Records the times of the command's envelope in the metadata, if the command has an envelope and
 * the store's format supports it. */
void command_record_time(const struct command *c, struct metadata *metadata);
/* Computes the result of a command on one key that is applied as the entry `index`. `current` is
 * the key's revision, or 0 if the key does not exist. Returns whether the command changes it. */
bool command_decide(const struct command *c, raft_index index, raft_index current, struct command_result *out);
/* Computes the result of a restore command that is applied as the entry `index`. `begin` is the
 * index of the RESTORE_BEGIN of the restore in progress, or 0 if there is none. `staged` is the
 * number of records that this restore has received so far. The outcome FAILED_CONDITION means that
 * `c` belongs to another restore and changes nothing. ABANDONED means that the staged records are
 * deleted. */
void command_decide_restore(const struct command *c, raft_index index, raft_index begin, uint64_t staged,
                            struct command_result *out);

#endif
