/* pairs.h -- key-value pairs as lines of JSON (application/x-ndjson): listings with values, bulk
 * writes, and the portable format of a backup.
 *
 *     {"raftd_backup":1,"cluster":N,"index":N,"term":N}   the header of a backup
 *     {"key":"K","etag":N,"value":"V"}                    a pair; or "value_base64", if not UTF-8
 *     {"count":N,"xxh3":"16 hex digits"}                  the trailer: XXH3 of all lines before it
 *
 * Before its value a pair has "ttl", its time to live in seconds, if it has one. In a backup it may
 * also have "created", "version" and "lease" (record.h).
 *
 * Keys are percent-encoded, so that they can hold any byte, and sorted by their bytes. Files
 * created by other tools may omit "etag", "term", "cluster", "index" and "xxh3". Editors may add a
 * byte-order mark, carriage returns and empty lines, and remove the last newline: "xxh3" of the
 * lines without these is accepted, too. */
#ifndef WIRE_PAIRS_H
#define WIRE_PAIRS_H

#include <stdbool.h>
#include <stdint.h>

#include "wire/record.h"

#define PAIRS_FORMAT  1
#define PAIRS_ESCAPED 6 /* the largest number of bytes that a byte of a value takes */

void pairs_append(struct bytes *out, const struct record *r);
void pairs_append_backup(struct bytes *out, const struct record *r);
/* pairs_append in pieces. The head is key, etag and ttl. Each call of pairs_append_value then
 * appends about `most` bytes of the value from `sent` on, and the last one, which returns true,
 * ends the line. */
struct pairs_value {
    struct view value;
    size_t sent;
    bool is_text;
};
void pairs_append_head(struct bytes *out, const struct record *r);
bool pairs_append_value(struct bytes *out, struct pairs_value *v, size_t most);
void pairs_append_header(struct bytes *out, uint64_t cluster, uint64_t index, uint64_t term);
void pairs_append_trailer(struct bytes *out, uint64_t count, uint64_t checksum);

/* ---- reading: pass bytes to the reader, then take items until it wants more ---- */

/* Whether a backup that begins so is read as lines. False only for a dump: the reader reports any
 * other format by name. */
bool pairs_expected(struct view begin);

enum pairs_step { PAIRS_WANTS_MORE, PAIRS_HEADER, PAIRS_PAIR, PAIRS_END };
struct pairs_item {
    uint64_t cluster, index, term; /* of PAIRS_HEADER; 0: missing */
    /* Of PAIRS_PAIR, valid until the next call of any function of the reader. */
    struct record pair;         /* numbers that are missing are 0 */
    bool checks, sets, deletes; /* in a transaction: the line has "etag", a value, "delete" */
    uint64_t line;              /* number of the line, from 1; also of an invalid one */
};
struct pairs_reader;
struct pairs_reader *pairs_reader_new(void); /* for a backup */
/* For a bulk write: pairs in any order, without header and trailer. */
struct pairs_reader *pairs_reader_new_bulk(size_t line_max);
/* For a transaction: the same, with "etag" and "delete", and no unknown fields. */
struct pairs_reader *pairs_reader_new_txn(void);
void pairs_reader_free(struct pairs_reader *r); /* NULL is allowed */
void pairs_reader_feed(struct pairs_reader *r, struct view bytes);
void pairs_reader_end(struct pairs_reader *r); /* the input is complete */
/* The next item. ERR_MALFORMED and ERR_TOO_LONG are final; pairs_reader_fault describes them, with
 * the number of the line. */
int pairs_reader_next(struct pairs_reader *r, enum pairs_step *step, struct pairs_item *item);
const char *pairs_reader_fault(const struct pairs_reader *r);

#endif
