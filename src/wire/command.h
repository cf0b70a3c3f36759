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
#include "wire/entry.h"
#include "wire/record.h"

#define COMMAND_FORMAT_NEWEST 4u   /* of the store */
#define COMMAND_COMPARES_TOLD 128u /* a result tells of so many comparisons whether they held */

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
    /* The changeover to the store format `format`. Before it, the commands below have no effect,
     * and records have no attributes. */
    COMMAND_FORMAT = 8,
    COMMAND_SET_TTL = 9, /* a SET of a key that lives `ttl_ms` */
    COMMAND_TXN = 10,    /* `value`: txn.h */
    COMMAND_EXPIRE = 11  /* the same, by which a leader deletes keys whose time is over */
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
    raft_index expected;      /* the revision of the two REVISION conditions */
    struct view key;          /* 1 .. COMMAND_KEY_MAX bytes of a SET, SET_TTL or DELETE */
    struct view value;        /* of a SET or SET_TTL, and as noted above */
    uint64_t ttl_ms;          /* SET_TTL */
    uint64_t format;          /* FORMAT */
    raft_index restore_begin; /* RESTORE_PART, _END, _ABANDON: the index of their _BEGIN */
    uint64_t records;         /* RESTORE_PART: how many came before it; RESTORE_END: all */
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
    COMMAND_DONE              /* FORMAT; a transaction in which no comparison that ran failed */
};

/* The reason for the outcome COMMAND_ABSENT of a transaction. */
enum command_absence {
    COMMAND_NO_KEY,        /* of which a PUT keeps the value or the lease */
    COMMAND_NO_LEASE,      /* that a PUT names */
    COMMAND_PAST_REVISION, /* a READ names a revision that the store has left */
    COMMAND_FUTURE_REVISION
};

/* The comparisons of a transaction that do not hold, also those that were skipped. They are counted
 * from 0 in the order of the steps; only the first COMMAND_COMPARES_TOLD are noted. */
struct command_failures {
    uint64_t bits[COMMAND_COMPARES_TOLD / 64];
};
void command_failures_add(struct command_failures *f, unsigned comparison);
bool command_failures_has(const struct command_failures *f, unsigned comparison);
bool command_failures_any(const struct command_failures *f);

struct command_result {
    enum command_outcome outcome;
    /* The revision of the command's key after it; 0: the key does not exist. A command that may set
     * many keys has the index of its entry here. */
    raft_index key_revision;
    raft_index store_revision; /* after it; 0 in format 3, and of a restore */
    uint64_t deleted;          /* how many keys */
    raft_index restore_begin;  /* STAGED: the index of the RESTORE_BEGIN */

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

#define COMMAND_PART_OVERHEAD 6u                                /* bytes before a record's key */
#define COMMAND_PART_MAX      (ENTRY_PAYLOAD_MAX - (64u << 10)) /* bytes of all records */
/* Appends key, value, lease and time to live to the value of a RESTORE_PART or a SET_MANY, and
 * takes the first record from it (*rest moves on). ERR_MALFORMED. */
void command_part_append(struct bytes *out, const struct record *r);
int command_part_take(struct view *rest, struct record *out);
bool command_is_restore(const struct command *c);
/* The op of an entry of type RAFT_COMMAND whose payload is not empty, without decoding the rest. */
enum command_op command_op_of(const struct entry *e);
/* Whether the entry is a COMMAND_FORMAT, or a command that needs one before it. */
bool command_needs_format(const struct entry *e);

/* Decides a SET or DELETE: whether `c`, as entry `index`, changes a key whose revision is
 * `current` (0: no such key), and its result. */
bool command_decide(const struct command *c, raft_index index, raft_index current, struct command_result *out);
/* The same for a restore. `begin` is the unfinished restore (0: none), with `staged` records.
 * FAILED_CONDITION: `c` belongs to another restore and changes nothing. ABANDONED: the staged
 * records are deleted. */
void command_decide_restore(const struct command *c, raft_index index, raft_index begin, uint64_t staged,
                            struct command_result *out);

#endif
