/* jsonl.h -- key-value pairs as JSON Lines (application/x-ndjson): listings with values, bulk
 * writes, and the portable format of a backup.
 *
 *     {"raftd_backup":2,"cluster":N,"index":N,"term":N}   the header of a backup
 *     {"key":"K","etag":N,"value":"V"}                    a pair; or "value_base64", if not UTF-8
 *     {"lease_id":N,"etag":N,"ttl":N,"value":"USER"}      a lease, in a backup after all pairs
 *     {"count":N,"xxh3":"16 hex digits"}                  the trailer: XXH3 of all lines before it
 *
 * The header ends with the field "auth", which names the credentials that the cluster requires
 * (enum auth_mode), if they are known.
 *
 * If a key has a TTL, the field "ttl" precedes the value, and gives the TTL in seconds. In a
 * listing, a key with a lease has "lease_ttl" instead, which a write treats as "ttl". In a backup a
 * pair may also have "created", "version" and "lease" (record.h). In a backup of format 1 a lease
 * is written as a pair (old_lease.h).
 *
 * Keys are percent-encoded, so that they can hold any byte, and sorted by their bytes. Files
 * created by other tools may omit "etag", "term", "cluster", "index" and "xxh3". Editors may add a
 * byte-order mark, carriage returns and empty lines, and remove the last newline. The reader
 * therefore also accepts an "xxh3" that matches after these edits are reversed. */
#ifndef WIRE_JSONL_JSONL_H
#define WIRE_JSONL_JSONL_H

#include "base/bytes.h"
#include "wire/changes.h"
#include "wire/origin.h"
#include "wire/reader.h"
#include "wire/record.h"

/* The backup's format number, which is the value of the header field "raftd_backup". */
enum jsonl_format {
    JSONL_FORMAT_OLD = 1, /* keys have at most 480 bytes */
    JSONL_FORMAT = 2
};

/* ---- writing ---- */

void jsonl_append(struct bytes *out, const struct record *r);
void jsonl_append_backup(struct bytes *out, enum jsonl_format format, const struct record *r);
/* These functions append a line of a transaction, with the condition that the key has the revision
 * r->revision. The line of jsonl_append_check only tests that condition, and the line of
 * jsonl_append_deletion also deletes the key. Use jsonl_append for a line that sets the key. */
void jsonl_append_check(struct bytes *out, const struct record *r);
void jsonl_append_deletion(struct bytes *out, const struct record *r);
/* These functions append a transaction line that sets or deletes a key unconditionally. */
void jsonl_append_forced(struct bytes *out, const struct record *r);
void jsonl_append_forced_deletion(struct bytes *out, struct view key);
/* The progress of a value that is written in pieces. To write the same line as jsonl_append in
 * pieces, first call jsonl_append_head, which writes key, etag and ttl. Then call
 * jsonl_append_value repeatedly. Each call appends about `max` bytes of the value, from the offset
 * `sent` on. The last call ends the line and returns true. */
struct jsonl_value {
    struct view value;
    size_t sent;
    bool is_text;
};
void jsonl_append_head(struct bytes *out, const struct record *r);
/* Appends the field "lease_ttl" with the TTL that the key's lease was granted with, unless `ttl_ms`
 * is 0. Call it after jsonl_append_head. */
void jsonl_append_lease_ttl(struct bytes *out, uint64_t ttl_ms);
/* These functions also append fields after jsonl_append_head. jsonl_append_origin writes "time",
 * "user" and "client", as far as they are known. jsonl_append_details writes those, and all that a
 * backup would have of the change's key and lease (raftd-http(7), Details of changes). */
void jsonl_append_origin(struct bytes *out, const struct origin *origin);
void jsonl_append_details(struct bytes *out, const struct key_change *change);
bool jsonl_append_value(struct bytes *out, struct jsonl_value *v, size_t max);
void jsonl_append_header(struct bytes *out, enum jsonl_format format, uint64_t cluster, uint64_t index, uint64_t term,
                         enum auth_mode auth);
void jsonl_append_trailer(struct bytes *out, uint64_t count, uint64_t checksum);

/* ---- reading (reader.h). The errors are ERR_MALFORMED and ERR_TOO_LONG ---- */

/* These functions read a backup, for reader_begin_backup and reader_next. If a record's "etag" is
 * missing, 0 or greater than the backup's index, the record gets that index as its revision (or 1
 * if the index is 0). */
bool jsonl_read_header(struct reader *r);
bool jsonl_read_record(struct reader *r, struct record *out);
/* Reads the next line of a bulk write: key, value and TTL. The keys may be in any order, and there
 * is no header or trailer. */
bool jsonl_read_bulk(struct reader *r, size_t value_max, struct record *out);
/* Reads the next line of a listing like jsonl_read_bulk, and takes "etag" as the revision. A
 * listing does not name a key's lease, so such a key gets this id beside the lease's TTL. */
#define JSONL_UNNAMED_LEASE UINT64_MAX
bool jsonl_read_listed(struct reader *r, struct record *out);
/* One line of a transaction. It has the fields of a bulk write, plus "etag" and "delete". Unknown
 * fields are rejected. */
struct jsonl_item {
    struct record pair;         /* the key and value; missing numeric fields are 0 */
    bool checks, sets, deletes; /* whether the line has "etag", a value, and "delete" */
    uint64_t line;              /* the line number, from 1 */
};
bool jsonl_read_step(struct reader *r, size_t value_max, struct jsonl_item *out);

#endif
