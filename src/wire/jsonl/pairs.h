/* pairs.h -- key-value pairs as lines of JSON (application/x-ndjson): listings with values, bulk
 * writes, and the portable format of a backup.
 *
 *     {"raftd_backup":2,"cluster":N,"index":N,"term":N}   the header of a backup
 *     {"key":"K","etag":N,"value":"V"}                    a pair; or "value_base64", if not UTF-8
 *     {"lease_id":N,"etag":N,"ttl":N,"value":"USER"}      a lease, in a backup after all pairs
 *     {"count":N,"xxh3":"16 hex digits"}                  the trailer: XXH3 of all lines before it
 *
 * The header ends with "auth", the name of the cluster's auth_mode, if that is known.
 *
 * Before its value a pair has "ttl", its time to live in seconds, if it has one. In a listing a key
 * with a lease has "lease_ttl" instead, which a write takes as "ttl". In a backup a pair may also
 * have "created", "version" and "lease" (record.h). In a backup of format 1 a lease is a pair
 * (old_lease.h).
 *
 * Keys are percent-encoded, so that they can hold any byte, and sorted by their bytes. Files
 * created by other tools may omit "etag", "term", "cluster", "index" and "xxh3". Editors may add a
 * byte-order mark, carriage returns and empty lines, and remove the last newline: "xxh3" of the
 * lines without these is accepted, too. */
#ifndef WIRE_PAIRS_H
#define WIRE_PAIRS_H

#include "base/bytes.h"
#include "wire/reader.h"
#include "wire/record.h"

/* The value of "raftd_backup". */
enum pairs_format {
    PAIRS_FORMAT_OLD = 1, /* has no key of more than 480 bytes */
    PAIRS_FORMAT = 2
};

/* ---- writing ---- */

void pairs_append(struct bytes *out, const struct record *r);
void pairs_append_backup(struct bytes *out, enum pairs_format format, const struct record *r);
/* The lines of a transaction: each has the condition that the key has r->revision. pairs_append
 * makes one that sets the key. */
void pairs_append_check(struct bytes *out, const struct record *r);
void pairs_append_deletion(struct bytes *out, const struct record *r);
/* The same changes without a condition. */
void pairs_append_forced(struct bytes *out, const struct record *r);
void pairs_append_forced_deletion(struct bytes *out, struct view key);
/* pairs_append in pieces. The head is key, etag and ttl. Each call of pairs_append_value then
 * appends about `most` bytes of the value from `sent` on, and the last one, which returns true,
 * ends the line. */
struct pairs_value {
    struct view value;
    size_t sent;
    bool is_text;
};
void pairs_append_head(struct bytes *out, const struct record *r);
/* May follow the head, with the full time of the key's lease; 0 appends nothing. */
void pairs_append_lease_ttl(struct bytes *out, uint64_t ttl_ms);
bool pairs_append_value(struct bytes *out, struct pairs_value *v, size_t most);
void pairs_append_header(struct bytes *out, enum pairs_format format, uint64_t cluster, uint64_t index, uint64_t term,
                         enum auth_mode auth);
void pairs_append_trailer(struct bytes *out, uint64_t count, uint64_t checksum);

/* ---- reading (reader.h): ERR_MALFORMED, ERR_TOO_LONG ---- */

/* A backup, for reader_begin_backup and reader_next. A missing or impossible "etag" is the index of
 * the backup, and at least 1. */
bool pairs_read_header(struct reader *r);
bool pairs_read_record(struct reader *r, struct record *out);
/* A bulk write: key, value and time to live, in any order of keys, without header and trailer. */
bool pairs_read_bulk(struct reader *r, size_t value_max, struct record *out);
/* A listing: the same, and "etag" as the revision. */
bool pairs_read_listed(struct reader *r, struct record *out);
/* A transaction: as a bulk write, with "etag" and "delete", and no unknown fields. */
struct pairs_item {
    struct record pair;         /* numbers that are missing are 0 */
    bool checks, sets, deletes; /* the line has "etag", a value, "delete" */
    uint64_t line;              /* its number, from 1 */
};
bool pairs_read_step(struct reader *r, size_t value_max, struct pairs_item *out);

#endif
