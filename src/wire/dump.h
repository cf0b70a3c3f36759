/* dump.h -- the whole store as a stream of bytes: the format of snapshots and backups.
 *
 *     header   u64 magic "RFDDUMP1", u32 format, u32 size of the rest of it; u64 cluster, u64 index
 *              and u64 term of the last entry applied, u64 index of the configuration entry, u64
 *              index of the begin of an unfinished restore (0: none), and the configuration (u32
 *              size, members.h); from format 3 on then u64 revision of the store, from format 4 on
 *              the metadata (metadata.h), in format 5 the key for hashes and struct
 *              auth_metadata. A backup has zeros for that key, and without users it is of format 4
 *     history  rows (history.h), up to the bytes that the metadata names; a backup has none.
 *              u32 size of the rest; u64 revision, u64 number, u8 kind, the key (u32 size), the
 *              origin if the number is 0, u64 revision of the old record; unless that is 0, its
 *              extension and its value (u32 size)
 *     users in format 5: users, roles and rate limits (auth.h) in the order of their keys, up to
 *     the
 *              bytes that the metadata names. u32 size of the rest; u64 revision, key and value
 *              (each with u32 size)
 *     records  u16 key size (not 0), u32 value size, u64 revision of the key, from format
 *              3 on its extension (record.h), key, value; keys in memcmp order, then the leases
 *              in the same order. From format 4 on a lease has bit 15 in its key size, in format 3
 *              a long key (old_lease.h)
 *     staged   only with an unfinished restore: u16 0, u32 0, u64 count of records so far; then the
 *              staged records (command.h) in the same form, with an order of their own
 *     trailer  u16 0, u32 0, u64 count of records (of the staged ones, if there is a restore), u64
 *              hash of records and configuration (content.h), u64 XXH3 of all before it
 *     seal     only of a backup, and optional: zero bytes up to a multiple of 512, and the SHA-256
 *              of all before it, as etcd's clients expect of a snapshot
 *
 * Integers are little-endian. Equal stores give equal bytes on every member, so a new leader can
 * continue the transfer of another. This code does no I/O. */
#ifndef WIRE_DUMP_H
#define WIRE_DUMP_H

#include "wire/auth/auth.h"
#include "wire/history.h"
#include "wire/members.h"
#include "wire/metadata.h"
#include "wire/record.h"

#define DUMP_MAGIC         "RFDDUMP1"
#define DUMP_FORMAT        5                      /* of a store of format 6 */
#define DUMP_FORMAT_OLDEST 2                      /* of one of format 3 */
#define DUMP_LEAST_BYTES   (16 + 40 + 4 + 1 + 30) /* the shortest dump */
#define DUMP_MOST_BYTES    (UINT64_C(1) << 62)
#define DUMP_SEAL_BLOCK    512u
#define DUMP_SEAL_SIZE     32u
#define DUMP_NO_BACKUP     "it is a snapshot of a member during a restore, not a backup"

/* A backup never has the history, or the key for hashes. */
enum backup_scope {
    BACKUP_OF_KEYS, /* and leases */
    /* Also roles, rate limits and the authentication setting: for administrators alone. */
    BACKUP_WITH_USERS
};

struct dump_header {
    uint64_t cluster;
    struct raft_pos position;
    raft_index config_index;  /* 0: no configuration yet */
    raft_index restoring;     /* index of the begin of an unfinished restore; 0: none */
    struct metadata metadata; /* without `dropped` */
    struct members members;
};

/* A backup has no history, and so no use for metadata.changed_ms. That field holds the mode of its
 * cluster, so that releases which know no modes still read the file. Their own backups, and all
 * snapshots, have a time or 0 there, which is AUTH_MODE_UNKNOWN unless authentication is
 * enabled. */
void dump_set_auth_mode(struct dump_header *h, enum auth_mode mode);
enum auth_mode dump_auth_mode(const struct dump_header *h);

/* A member writes the formats 2 and 3 only as snapshots of an old store: the majority for the
 * format upgrade may need a member that lags behind the log. */

/* ---- encoding: header, rows, users, records, (dump_encode_staged, records,) end ---- */
struct dump_encoder {
    struct bytes *out; /* the caller may empty it between calls; it must not overflow */
    struct checksum_stream *sum;
    uint64_t count;
    uint64_t hash;       /* of the store's content so far */
    bool has_old_leases; /* the format is before 4 */
    bool in_staged;      /* the records that follow are staged */
};
struct dump_encoder dump_encode_header(const struct dump_header *h, struct bytes *out);
/* `old` is all zero if the row has no old record. */
void dump_encode_row(struct dump_encoder *e, const struct history_row *row, const struct record *old);
void dump_encode_auth(struct dump_encoder *e, const struct record *r);
void dump_encode_record(struct dump_encoder *e, const struct record *r);
void dump_encode_staged(struct dump_encoder *e); /* if header.restoring is not 0 */
/* Returns the checksum. It frees what the encoder holds, so a dump that fails needs it, too. */
uint64_t dump_encode_end(struct dump_encoder *e);

/* ---- decoding (reader.h). ERR_CORRUPT: a wrong order, limit or checksum, too few bytes or too
 * many. ERR_FORMAT: not a dump, or a newer format ---- */
struct reader;
bool dump_read_header(struct reader *r);
/* The next row of the history, with row->before counted from the first. False also if the records
 * come next. */
bool dump_read_row(struct reader *r, struct history_row *row, struct record *old);
/* The next record of a user, a role or a limit, which auth_record_decode takes. It passes over the
 * rows that are left. False also if the records of keys come next. */
bool dump_read_auth(struct reader *r, struct record *out);
/* For reader_next. It passes over the rows and the users that are left. */
bool dump_read_record(struct reader *r, struct record *out);

#endif
