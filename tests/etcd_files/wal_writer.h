/* wal_writer.h -- encodes segments of etcd's WAL (etcd_files/wal.h). */
#ifndef TESTS_STORE_WAL_WRITER_H
#define TESTS_STORE_WAL_WRITER_H

#include "base/codec.h"
#include "etcd_files/fields.h"
#include "etcd_files/wal.h"

#define WAL_WRITER_MEMBER 7

struct wal_writer {
    struct bytes segment;
    uint32_t crc;
};

static inline void wal_write(struct wal_writer *w, uint64_t type, struct view data)
{
    struct bytes record = {.limit = BYTES_NO_LIMIT};
    uint8_t length[8];
    size_t padding = 0;

    w->crc = wal_crc(w->crc, data);
    pb_put_number(&record, 1, type);
    pb_put_number(&record, 2, w->crc);
    if (data.size > 0)
        field_append(&record, 3, data);
    padding = (8 - record.size % 8) % 8;
    codec_put_u64(length, record.size);
    if (padding > 0)
        length[7] = (uint8_t)(0x80 + padding);
    bytes_append(&w->segment, length, sizeof length);
    bytes_append(&w->segment, record.data, record.size);
    bytes_append(&w->segment, (uint8_t[8]){}, padding);
    bytes_clear(&record);
}

/* Begins a segment. `crc` is the final CRC of the previous segment. */
static inline struct wal_writer wal_writer_begin(uint32_t crc)
{
    static const uint8_t metadata[] = {0x08, WAL_WRITER_MEMBER};
    struct wal_writer w = {.segment.limit = BYTES_NO_LIMIT, .crc = crc};

    wal_write(&w, WAL_CRC, view_of(NULL, 0));
    wal_write(&w, WAL_METADATA, view_of(metadata, sizeof metadata));
    return w;
}

static inline void wal_write_entry(struct wal_writer *w, uint64_t index, struct view data)
{
    struct bytes entry = {.limit = BYTES_NO_LIMIT};

    pb_put_number(&entry, 3, index);
    field_append(&entry, 4, data);
    wal_write(w, WAL_ENTRY, bytes_view(&entry));
    bytes_clear(&entry);
}

#endif
