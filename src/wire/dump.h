/* dump.h -- the whole store as a stream of bytes: the format of snapshots and backups.
 *
 * A dump has the following sections. "Format" means the dump format, not the store format.
 *
 *     header   u64 magic "RFDDUMP1", u32 format, u32 size of the rest of the header, u64 cluster,
 *              u64 index and u64 term of the last applied entry, u64 index of the configuration
 *              entry, u64 index at which an unfinished restore began (0: none), and the
 *              configuration (u32 size, members.h). Format 3 adds the store's revision (u64),
 *              format 4 the metadata (metadata.h), and format 5 the hash key and struct
 *              auth_metadata. Format 6 adds the authentication mode (bool present, u8 mode). A
 *              backup has zeros for the hash key, and uses format 5, or 4 if it has no users.
 *     history  Rows (history.h), up to the size given in the metadata; a backup has none. Each
 *              is: u32 size of the rest, u64 revision, u64 number, u8 kind, the key (u32 size),
 *              the origin if the number is 0, and u64 revision of the old record. Unless that is
 *              0, the old record's extension and value (u32 size) follow.
 *     users    From format 5 on: users, roles and rate limits (auth.h) in key order, up to the
 *              size given in the metadata. Each is: u32 size of the rest, u64 revision, key and
 *              value (each with u32 size).
 *     records  Keys in memcmp order, then leases in the same order. Each is: u16 key size (not
 *              0), u32 value size, u64 revision, the extension (record.h; from format 3 on), key,
 *              value. From format 4 on, bit 15 of the key size marks a lease. In format 3, a
 *              lease has a special key (old/old_lease.h).
 *     staged   Only during an unfinished restore: u16 0, u32 0, u64 count of records so far, and
 *              then the staged records (command.h) in the same form, sorted separately.
 *     trailer  u16 0, u32 0, u64 count of records (of staged records during a restore), u64 hash
 *              of records and configuration (content.h), u64 XXH3 of all preceding bytes.
 *     seal     Optional, and only in a backup: zero bytes up to a multiple of 512, and the SHA-256
 *              of all preceding bytes, which etcd's clients expect in a snapshot.
 *
 * From format 8 on, the value of a key or an old record may be compressed. Bit 31 of its size is
 * then set, and the plain size (u32) follows that size (compression.h).
 *
 * Integers are little-endian. Equal stores produce equal bytes on every member, so a new leader can
 * continue a transfer that its predecessor began. This code does no I/O. */
#ifndef WIRE_DUMP_H
#define WIRE_DUMP_H

#include "wire/auth/auth.h"
#include "wire/history.h"
#include "wire/members.h"
#include "wire/metadata.h"
#include "wire/record.h"

#define DUMP_MAGIC         "RFDDUMP1"
#define DUMP_FORMAT        8                      /* the dump format for store format 9 */
#define DUMP_FORMAT_OLDEST 2                      /* the dump format for store format 3 */
#define DUMP_BYTES_MIN     (16 + 40 + 4 + 1 + 30) /* the size of the shortest dump */
#define DUMP_BYTES_MAX     (UINT64_C(1) << 62)
#define DUMP_SEAL_BLOCK    512u
#define DUMP_SEAL_SIZE     32u
#define DUMP_NO_BACKUP     "it is a snapshot of a member during a restore, not a backup"

/* The content of a backup. A backup never includes the history or the hash key. */
enum backup_scope {
    BACKUP_OF_KEYS, /* keys and leases */
    /* Also users, roles, rate limits and the authentication setting. Only for administrators. */
    BACKUP_WITH_USERS
};

struct dump_header {
    uint64_t cluster;
    struct raft_pos position;
    raft_index config_index;  /* 0: no configuration yet */
    raft_index restoring;     /* the index at which an unfinished restore began; 0: none */
    struct metadata metadata; /* metadata.dropped is not part of a dump */
    struct members members;
    bool has_auth_mode; /* false in a snapshot, and in a backup from before release 0.5.0 */
    enum auth_mode auth_mode;
};

/* These functions store and read the cluster's authentication mode (which credentials clients need)
 * in a backup's header. dump_auth_mode returns AUTH_MODE_USERS if the metadata shows that
 * authentication is enabled. Otherwise it returns the stored mode, or AUTH_MODE_UNKNOWN. */
void dump_set_auth_mode(struct dump_header *h, enum auth_mode mode);
enum auth_mode dump_auth_mode(const struct dump_header *h);

/* The encoder below also supports the old dump formats 2 and 3. A member writes them only for
 * snapshots of a store in an old format. Such snapshots are still needed: the format upgrade needs
 * a majority, which may include a lagging member that must first receive a snapshot. */

/* ---- encoding: header, rows, users, records, (dump_encode_staged, records,) end ---- */
struct dump_encoder {
    /* The output buffer. The caller may empty it between calls, and must ensure that it never
     * reaches its size limit. */
    struct bytes *out;
    struct checksum_stream *sum;
    uint64_t count;
    uint64_t hash;          /* the hash of the content encoded so far */
    bool has_old_leases;    /* true if leases are written with special keys (old/old_lease.h) */
    bool may_be_compressed; /* true if the format has compressed values */
    bool in_staged;         /* true if the records that follow belong to an unfinished restore */
};
struct dump_encoder dump_encode_header(const struct dump_header *h, struct bytes *out);
/* Encodes a history row. `old` is all zeros if the row has no old record. */
void dump_encode_row(struct dump_encoder *e, const struct history_row *row, const struct record *old);
void dump_encode_auth(struct dump_encoder *e, const struct record *r);
void dump_encode_record(struct dump_encoder *e, const struct record *r);
/* Starts the section of staged records. Call it if header.restoring is not 0. */
void dump_encode_staged(struct dump_encoder *e);
/* Writes the trailer and returns the checksum. It also frees the encoder's resources, so call it
 * even if the dump has failed. */
uint64_t dump_encode_end(struct dump_encoder *e);

/* ---- decoding (reader.h). The error is ERR_CORRUPT for a wrong order or checksum, an exceeded
 * limit, or missing or extra bytes. It is ERR_FORMAT if the input is not a dump, or has a newer
 * format ---- */
struct reader;
bool dump_read_header(struct reader *r);
/* Reads the next history row. Sets row->before to the total size and hash of the preceding rows in
 * the dump. Returns false after the last row, or on an error. */
bool dump_read_row(struct reader *r, struct history_row *row, struct record *old);
/* Reads the next record of a user, role or rate limit, for auth_record_decode. It skips any unread
 * history rows. Returns false after the last such record, or on an error. */
bool dump_read_auth(struct reader *r, struct record *out);
/* Reads the next key or lease, for reader_next. It skips any unread history rows and users. */
bool dump_read_record(struct reader *r, struct record *out);

#endif
