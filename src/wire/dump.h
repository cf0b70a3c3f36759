/* dump.h -- the whole store as a stream of bytes: the format of snapshots and backups.
 *
 *     header   u64 magic "RFDDUMP1", u32 format, u32 size of the rest of it; u64 cluster, u64 index
 *              and u64 term of the last entry applied, u64 index of the configuration entry, u64
 *              index of the begin of an unfinished restore (0: none), and the configuration (u32
 *              size, members.h); in format 3 then u64 index of the last change of any key
 *     records  u16 key size (not 0), u32 value size, u64 index of the key's last change, in format
 *              3 its extension (record.h), key, value; keys in memcmp order
 *     staged   only with an unfinished restore: u16 0, u32 0, u64 count of records so far; then the
 *              staged records (command.h) in the same form, with an order of their own
 *     trailer  u16 0, u32 0, u64 count of records (of the staged ones, if there is a restore), u64
 *              hash of the store's content (content.h), u64 XXH3 of all before it
 *
 * Integers are little-endian. Equal stores give equal bytes on every member, so a new leader can
 * continue the transfer of another. This code does no I/O. */
#ifndef WIRE_DUMP_H
#define WIRE_DUMP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/members.h"
#include "wire/record.h"

#define DUMP_FORMAT        3                      /* of a store of format 4 */
#define DUMP_FORMAT_OLDEST 2                      /* of one of format 3 */
#define DUMP_LEAST_BYTES   (16 + 40 + 4 + 1 + 30) /* the shortest dump */
#define DUMP_MOST_BYTES    (UINT64_C(1) << 62)

struct dump_header {
    uint64_t cluster;
    struct raft_pos position;
    raft_index config_index; /* 0: no configuration yet */
    raft_index restoring;    /* index of the begin of an unfinished restore; 0: none */
    raft_index changed;      /* index of the last change of a key; 0: the dump has format 2 */
    struct members members;
};

/* ---- encoding: header, records, (dump_encode_staged, its records,) end, appended to `out` ---- */
struct dump_encoder;
struct dump_encoder *dump_encoder_new(void);
void dump_encoder_free(struct dump_encoder *e); /* NULL is fine */
void dump_encode_header(struct dump_encoder *e, const struct dump_header *h, struct bytes *out);
void dump_encode_record(struct dump_encoder *e, const struct record *r, struct bytes *out);
/* If header.restoring is not 0. */
void dump_encode_staged(struct dump_encoder *e, struct bytes *out);
/* Returns the checksum. */
uint64_t dump_encode_end(struct dump_encoder *e, struct bytes *out);

/* ---- decoding: feed bytes, then take the steps that they contain ---- */
enum dump_step { DUMP_WANTS_MORE, DUMP_HEADER, DUMP_RECORD, DUMP_END };
struct dump_decoder;
struct dump_decoder *dump_decoder_new(void);
void dump_decoder_free(struct dump_decoder *d); /* NULL is fine */
void dump_decoder_feed(struct dump_decoder *d, struct view bytes);
/* The next step. ERR_CORRUPT: a wrong order, limit or checksum, or bytes after the end. ERR_FORMAT:
 * not a dump, or a newer format. Errors are sticky. *record (for DUMP_RECORD) is valid until the
 * next call of any function here. */
int dump_decoder_next(struct dump_decoder *d, enum dump_step *step, struct record *record);
const struct dump_header *dump_decoder_header(const struct dump_decoder *d); /* after DUMP_HEADER */
/* Bytes decoded so far, or the offset of the error; and a description of the error, without full
 * stop. */
uint64_t dump_decoder_offset(const struct dump_decoder *d);
const char *dump_decoder_fault(const struct dump_decoder *d);

#endif
