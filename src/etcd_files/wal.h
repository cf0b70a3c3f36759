/* wal.h -- reads etcd's write-ahead log (WAL), which is a sequence of segment files.
 *
 *     segment    frames, followed by zeros if the file is preallocated
 *     frame      an 8-byte header, a record, and padding to a multiple of 8 bytes
 *     header     the record's size in 7 bytes, little-endian. The last byte is 0x80 + the
 *                padding's size, or 0 if there is no padding
 *     record     protobuf: 1 type, 2 CRC-32C of the data of all records so far, 3 data
 *
 * All views point into the segments, which the caller keeps in memory. */
#ifndef ETCD_FILES_WAL_H
#define ETCD_FILES_WAL_H

#include "base/bytes.h"
#include "base/err.h"

/* The types of record. The comments list the protobuf fields of a record's data, by field
 * number. */
enum wal_record_type {
    WAL_METADATA = 1, /* 1 member ID, 2 cluster ID */
    WAL_ENTRY,        /* 1 type, 2 term, 3 index, 4 data; replaces all entries from that index on */
    WAL_HARD_STATE,   /* 1 term, 2 vote, 3 commit index */
    WAL_CRC,          /* no data; begins each segment */
    WAL_SNAPSHOT      /* 1 index, 2 term, and since etcd 3.5: 3 the members */
};

enum { WAL_ENTRY_REQUEST, WAL_ENTRY_MEMBERSHIP };

struct wal_entry {
    uint64_t index, term, type;
    struct view data;
};

/* All fields are initially zero. */
struct wal {
    uint64_t member, cluster, commit;
    struct wal_snapshot {
        uint64_t index, term;
        struct view members;   /* Raft's ConfState; empty in etcd 3.4 */
    } snapshot;                /* the newest snapshot record */
    struct wal_entry *entries; /* all entries after that snapshot */
    size_t count, capacity;
    bool has_torn_tail;

    uint32_t crc;
    size_t segments; /* the number of segments read so far */
};

/* These functions add the records of one segment to *w. Call them for the segments in order.
 * wal_read_last_segment tolerates and ignores a torn (incomplete) write at the end of its segment.
 * The only error is ERR_CORRUPT. */
enum err wal_read_segment(struct wal *w, struct view segment, struct why *why);
enum err wal_read_last_segment(struct wal *w, struct view segment, struct why *why);
void wal_clear(struct wal *w);

uint64_t wal_last_index(const struct wal *w);
/* Returns the term of the entry at `index`, which must not be beyond the last entry. For an index
 * that the snapshot covers, returns the snapshot's term. */
uint64_t wal_term_at(const struct wal *w, uint64_t index);
uint32_t wal_crc(uint32_t previous, struct view data);

/* If the entry is a request to etcd's old v2 store, returns that request. Otherwise it returns an
 * empty view. */
struct view wal_v2_request(const struct wal_entry *e);

#endif
