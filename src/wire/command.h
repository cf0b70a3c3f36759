/* command.h -- a client's command to the store, and its result: the payload of a RAFT_COMMAND
 * entry.
 *
 * The outcome of a command is decided when it is applied, never before, so every member decides
 * alike. */
#ifndef WIRE_COMMAND_H
#define WIRE_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/auth/auth_change.h"
#include "wire/entry.h"
#include "wire/history.h"
#include "wire/limits.h"
#include "wire/metadata.h"
#include "wire/record.h"

#define COMMAND_FORMAT_NEWEST FORMAT_USERS /* of the store */

enum command_op {
    COMMAND_SET = 1,
    COMMAND_DELETE = 2,
    /* A restore replaces the whole store by a sequence of these: begin, parts, end. Its records are
     * staged: invisible until the end, and without effect if the end never comes. */
    COMMAND_RESTORE_BEGIN = 3,   /* an unfinished restore is abandoned */
    COMMAND_RESTORE_PART = 4,    /* `value`: command_part_append */
    COMMAND_RESTORE_END = 5,     /* abandoned unless all `records` are staged */
    COMMAND_RESTORE_ABANDON = 6, /* the leader that handled the restore has failed */
    /* `value`: command_part_append; in one transaction, the last record of a key counts. */
    COMMAND_SET_MANY = 7,
    /* The upgrade to the store format `format`. Before one, the commands below have no
     * effect, and records have no attributes. */
    COMMAND_FORMAT = 8,
    COMMAND_SET_TTL = 9, /* a SET of a key that lives `ttl_ms` */
    COMMAND_TXN = 10,    /* `value`: txn.h */
    COMMAND_EXPIRE = 11, /* the same, by which a leader deletes keys whose time is over */

    /* These need FORMAT_HISTORY, and always have an envelope. */
    /* A leader raises the compact revision to `compact_revision`, at most to the
     * store's revision plus 1. If the changes of the store's revision are not kept afterwards, the
     * entry becomes an empty revision, so that a watch can begin at the revision of a read. */
    COMMAND_AUTO_COMPACT = 12,
    /* A client raises it. ABSENT: `compact_revision` is above the store's revision, or not above
     * that of an earlier COMPACT. */
    COMMAND_COMPACT = 13,
    /* `undo`. FAILED_CONDITION: a key has changed. ABSENT: see enum command_absence. */
    COMMAND_UNDO = 14,
    /* If its condition holds, the time to live of the key starts again (record.started_ms). That is
     * no change of the key. ABSENT: there is no such key, or it has no time of its own. */
    COMMAND_RENEW = 15,
    COMMAND_RENEW_LEASE = 16, /* the same; `key` is that of a lease */
    COMMAND_ELAPSED = 17,     /* has no effect but that of its envelope */

    /* It needs FORMAT_USERS: store and log go on after the index `bump`
     * (server/state/revision_bump.h). */
    COMMAND_BUMP = 18,
    /* Likewise. `value`: auth_change.h. It changes no key, and so makes no revision. */
    COMMAND_AUTH = 19
};
#define COMMAND_OP_LAST COMMAND_AUTH

/* The leader adds this to each command. Those that earlier releases have left in the log may lack
 * it, also after the format upgrade to FORMAT_HISTORY. So does the format upgrade of a new
 * cluster. */
struct envelope {
    struct origin origin;
    /* If a change of the entry would make metadata.kept.bytes more than this, the entry keeps no
     * history, and the compact revision moves to it. So a deletion succeeds on a full disk. */
    uint64_t history_room;
    uint64_t elapsed_ms; /* the leaders' counter of monotonic time; 0: not known */
};

enum undo_scope {
    UNDO_REVISION, /* the keys that `revision` changed become as they were before it */
    UNDO_PREFIX    /* the keys of `prefix` become as they were at `revision` */
};
struct undo {
    enum undo_scope scope;
    raft_index revision;
    struct view prefix; /* UNDO_PREFIX; empty: all keys */
    raft_index seen;    /* UNDO_PREFIX: no key that it sets or deletes may be newer; 0: any may */
    uint64_t bytes_max; /* it fails if it needs more of the store (struct undo_plan) */

    /* The plan, which needs FORMAT_USERS. Without it the applier reads all rows from `revision` on,
     * and the fields below are empty. */
    raft_index planned;        /* the store's revision at which it was made; 0: there is none */
    struct view runs;          /* the rows whose old records the keys get (row_runs.h) */
    struct view more_prefixes; /* UNDO_PREFIX: as in struct history_choice */
    struct view user;          /* UNDO_PREFIX: only this user's changes are undone; empty: all */
};

/* If-Match and If-None-Match [RFC 9110 13.1], by the key's revision. */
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
    raft_index expected;         /* the revision of the two REVISION conditions */
    struct view key;             /* 1 .. COMMAND_KEY_MAX bytes of a SET, SET_TTL, DELETE or RENEW */
    struct view value;           /* of a SET or SET_TTL, and as noted above */
    uint64_t ttl_ms;             /* SET_TTL */
    uint64_t format;             /* FORMAT */
    struct hash_key hash_key;    /* FORMAT, from FORMAT_USERS on */
    raft_index restore_begin;    /* RESTORE_PART, _END, _ABANDON: the index of their _BEGIN */
    uint64_t records;            /* RESTORE_PART: how many came before it; RESTORE_END: all */
    raft_index compact_revision; /* AUTO_COMPACT, COMPACT */
    raft_index bump;             /* BUMP */
    struct undo undo;            /* UNDO */
    bool has_envelope;
    struct envelope envelope;
};

enum command_outcome {
    COMMAND_CREATED = 1, /* SET: the key is new */
    COMMAND_REPLACED,
    COMMAND_DELETED,
    COMMAND_ABSENT,           /* no such key to delete or keep, or lease; nothing changed */
    COMMAND_FAILED_CONDITION, /* nothing changed, but by the steps that a transaction has left */
    COMMAND_STAGED,           /* RESTORE_BEGIN, RESTORE_PART */
    COMMAND_RESTORED,         /* RESTORE_END: the staged records are the store */
    COMMAND_ABANDONED,        /* the staged records are deleted; the store is unchanged */
    COMMAND_ALL_SET,          /* SET_MANY */
    COMMAND_DONE              /* all others; a transaction in which no comparison that ran failed */
};

/* The reason for the outcome COMMAND_ABSENT of a transaction, an UNDO or a COMPACT. */
enum command_absence {
    COMMAND_NO_KEY,        /* of which a PUT keeps the value or the lease */
    COMMAND_NO_LEASE,      /* that a PUT names */
    COMMAND_PAST_REVISION, /* it names a revision that is below the compact revision */
    COMMAND_FUTURE_REVISION,
    COMMAND_NO_ROOM /* an UNDO needs more than its bytes_max */
};

/* The comparisons of a transaction that do not hold, also those that were skipped. They are counted
 * from 0 in the order of the steps, and are added in that order. Of the blocks of
 * COMMAND_COMPARES_TOLD only the first in which one fails is noted. */
struct command_failures {
    uint64_t bits[COMMAND_COMPARES_TOLD / 64];
    unsigned block;
};
void command_failures_add(struct command_failures *f, unsigned comparison);
bool command_failures_has(const struct command_failures *f, unsigned comparison);
bool command_failures_any(const struct command_failures *f);

struct command_result {
    enum command_outcome outcome;
    /* The revision of the command's key after it; 0: the key does not exist. A command that may set
     * many keys has the index of its entry here. */
    raft_index key_revision;
    raft_index store_revision;  /* after it; 0 of a restore */
    uint64_t deleted;           /* how many keys */
    uint64_t restored, skipped; /* keys of an UNDO */
    raft_index restore_begin;   /* STAGED: the index of the RESTORE_BEGIN */

    enum auth_outcome auth; /* of a COMMAND_AUTH; FAILED_CONDITION unless it is AUTH_DONE */

    /* Of a transaction. */
    struct command_failures failed;
    enum command_absence absent;
    size_t output_at, output_size; /* the place of its output (txn_output.h) in changes.outputs */
    bool output_too_long;          /* the steps have run, but their output was dropped */
};

/* A finished entry (entry_finish) of type RAFT_COMMAND: one allocation, key and value copied
 * once. */
struct entry *command_entry(const struct command *c);
/* Fills *out with views into the payload. ERR_MALFORMED. */
int command_decode(struct view in, struct command *out);
/* Whether the payload and all records in it decode, so that the store can apply it: 0 or
 * ERR_MALFORMED. */
int command_verify(struct view payload);
/* The same for an entry from the leader. Also adds its records to e->cost, like command_entry. */
int command_accept(struct entry *e);

#define COMMAND_PART_OVERHEAD     6u                                  /* before a record's key */
#define COMMAND_PART_OVERHEAD_MAX (COMMAND_PART_OVERHEAD + 17u + 16u) /* all but key and value */
/* Appends key, value, lease and time to live to the value of a RESTORE_PART or a SET_MANY, and
 * takes the first record from it (*rest moves on). ERR_MALFORMED. */
void command_part_append(struct bytes *out, const struct record *r);
int command_part_take(struct view *rest, struct record *out);
/* Appends creation and version, too; command_part_take gives 0 for them otherwise. */
void command_part_append_whole(struct bytes *out, const struct record *r);

/* The numbers of an envelope that must be as of the moment of the proposal. */
struct amendment {
    uint64_t history_room, elapsed_ms;
    uint64_t time_ms; /* 0: the envelope keeps its time */
};
/* Writes them into an entry that has no position yet. No effect on one without an envelope. */
void command_amend(struct entry *e, struct amendment a);
uint64_t command_time_of(const struct entry *e); /* in its envelope; 0: it has none */

bool command_is_restore(const struct command *c);
/* The op of an entry of type RAFT_COMMAND whose payload is not empty, without decoding the rest. */
enum command_op command_op_of(const struct entry *e);
/* The least store format that has this entry; of a COMMAND_FORMAT the one that it brings. */
unsigned command_format(const struct entry *e);
/* The index to which a COMMAND_BUMP leads, at least RAFT_BUMP_MIN above its own; 0 for any other
 * entry. */
raft_index command_bump_of(const struct entry *e);

/* Notes the times of its envelope, if it has one and the store has the format for it. */
void command_note_time(const struct command *c, struct metadata *metadata);
/* Decides a SET or DELETE: whether `c`, as entry `index`, changes a key whose revision is
 * `current` (0: no such key), and its result. */
bool command_decide(const struct command *c, raft_index index, raft_index current, struct command_result *out);
/* The same for a restore. `begin` is the unfinished restore (0: none), with `staged` records.
 * FAILED_CONDITION: `c` belongs to another restore and changes nothing. ABANDONED: the staged
 * records are deleted. */
void command_decide_restore(const struct command *c, raft_index index, raft_index begin, uint64_t staged,
                            struct command_result *out);

#endif
