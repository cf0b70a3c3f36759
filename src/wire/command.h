/* command.h -- a client's command to the store, and its result: the payload of a RAFT_COMMAND
 * entry.
 *
 * The outcome of a command is decided when it is applied, never before, so every member decides
 * alike. */
#ifndef WIRE_COMMAND_H
#define WIRE_COMMAND_H

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/entry.h"
#include "wire/record.h"

#define COMMAND_FORMAT_NEWEST 4u   /* of the store */
#define COMMAND_COMPARES_TOLD 128u /* struct command_result says of so many whether they held */

enum command_op {
    COMMAND_SET = 1,
    COMMAND_DELETE = 2,
    /* A restore replaces the whole store by a sequence of these: begin, parts, end. Its records are
     * staged: invisible until the end, and without effect if the end never comes. `expected` of the
     * parts and the end is the index of their begin. */
    COMMAND_RESTORE_BEGIN = 3,   /* an unfinished restore is abandoned */
    COMMAND_RESTORE_PART = 4,    /* `value`: command_part_append */
    COMMAND_RESTORE_END = 5,     /* abandoned unless `count` records are staged */
    COMMAND_RESTORE_ABANDON = 6, /* the leader that handled the restore has failed */
    /* `value`: command_part_append; in one transaction, the last record of a key counts. */
    COMMAND_SET_MANY = 7,
    /* The changeover to the store format `expected`. Before it, the commands below have no effect,
     * and records have no attributes. */
    COMMAND_FORMAT = 8,
    COMMAND_SET_TTL = 9, /* a SET of a key that lives `count` milliseconds */
    COMMAND_TXN = 10,    /* `value`: txn.h */
    COMMAND_EXPIRE = 11  /* the same, by which a leader deletes keys whose time is over */
};

/* If-Match and If-None-Match [RFC 9110 13.1], by the log index of the key's last change. */
enum command_condition {
    COMMAND_ALWAYS = 0,
    COMMAND_IF_EXISTS = 1,   /* If-Match: * */
    COMMAND_IF_INDEX = 2,    /* If-Match: "N" */
    COMMAND_IF_ABSENT = 3,   /* If-None-Match: * */
    COMMAND_IF_NOT_INDEX = 4 /* If-None-Match: "N" */
};

struct command {
    enum command_op op;
    enum command_condition condition;
    raft_index expected; /* of the two INDEX conditions */
    struct view key;     /* 1 .. COMMAND_KEY_MAX bytes, of a SET or DELETE; else none */
    struct view value;   /* of a SET, and as noted above */
    uint64_t count;      /* records before this RESTORE_PART; all records of a RESTORE_END */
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

struct command_result {
    enum command_outcome outcome;
    /* Of the key's last change after this command; 0: the key does not exist. STAGED: of the
     * RESTORE_BEGIN. ALL_SET: of all keys. */
    raft_index index;
    /* Of a transaction: how many keys it deleted, and a bit for each comparison that does not hold,
     * also for those that were skipped. */
    uint64_t deleted, failed[COMMAND_COMPARES_TOLD / 64];
    raft_index revision; /* of the store after it: the last change of any key */
    /* Why a transaction is ABSENT. */
    enum { COMMAND_NO_KEY, COMMAND_NO_LEASE, COMMAND_PAST_REVISION, COMMAND_FUTURE_REVISION } absent;
    size_t report_at, report_size; /* in changes.reports; size 0: none, or it is too long */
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
/* Whether the entry is a COMMAND_FORMAT, or a command that needs one before it. */
bool command_needs_format(const struct entry *e);

/* Decides a SET or DELETE: whether `c`, as entry `index`, changes a key whose last change was
 * `current` (0: no such key), and its result. */
bool command_decide(const struct command *c, raft_index index, raft_index current, struct command_result *out);
/* The same for a restore. `begin` is the unfinished restore (0: none), with `staged` records.
 * FAILED_CONDITION: `c` belongs to another restore and changes nothing. ABANDONED: the staged
 * records are deleted. */
void command_decide_restore(const struct command *c, raft_index index, raft_index begin, uint64_t staged,
                            struct command_result *out);

#endif
