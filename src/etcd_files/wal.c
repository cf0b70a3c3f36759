#include "etcd_files/wal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/codec.h"
#include "etcd_files/fields.h"

#define LENGTH_SIZE    8u
#define LENGTH_BITS    56u
#define HAS_PADDING    0x80u
#define SECTOR_SIZE    512u
#define HARD_STATE_MAX 64u /* bytes of its frame */
#define CRC_POLYNOMIAL 0x82f63b78u
#define V2_ID_TAG      0x08u

enum { METADATA_MEMBER = 1, METADATA_CLUSTER };
enum { ENTRY_TYPE = 1, ENTRY_TERM, ENTRY_INDEX, ENTRY_DATA };
enum { HARD_STATE_COMMIT = 3 };
enum { SNAPSHOT_INDEX = 1, SNAPSHOT_TERM, SNAPSHOT_MEMBERS };
enum { REQUEST_V2 = 2 };

struct wal_record {
    int64_t type, crc;
    struct view data;
};

static const struct pb_field record_fields[] = {
    {.number = 1, .type = PB_INT}, {.number = 2, .type = PB_INT}, {.number = 3, .type = PB_BYTES}, {}};

#define CRC_STEP 8 /* bytes */

/* tables[k][b] is the CRC of the byte b followed by k zero bytes. */
static uint32_t tables[CRC_STEP][256];

[[gnu::constructor]]
static void fill_crc_tables(void)
{
    for (uint32_t b = 0; b < 256; b++) {
        uint32_t crc = b;

        for (unsigned bit = 0; bit < 8 * CRC_STEP; bit++) {
            crc = (crc >> 1) ^ ((crc & 1) * CRC_POLYNOMIAL);
            tables[bit / 8][b] = crc;
        }
    }
}

/* Clients wait while a takeover reads the WAL, so the CRC advances by CRC_STEP bytes at a time. */
uint32_t wal_crc(uint32_t previous, struct view data)
{
    uint32_t crc = ~previous;
    size_t i = 0;

    for (; i + CRC_STEP <= data.size; i += CRC_STEP) {
        const uint8_t *b = data.data + i;

        crc = tables[7][b[0] ^ (crc & 0xff)] ^ tables[6][b[1] ^ (crc >> 8 & 0xff)] ^
              tables[5][b[2] ^ (crc >> 16 & 0xff)] ^ tables[4][b[3] ^ (crc >> 24)] ^ tables[3][b[4]] ^ tables[2][b[5]] ^
              tables[1][b[6]] ^ tables[0][b[7]];
    }
    for (; i < data.size; i++)
        crc = tables[0][(crc ^ data.data[i]) & 0xff] ^ (crc >> 8);
    return ~crc;
}

/* ---- records ---- */

uint64_t wal_last_index(const struct wal *w)
{
    return w->count > 0 ? w->entries[w->count - 1].index : w->snapshot.index;
}

uint64_t wal_term_at(const struct wal *w, uint64_t index)
{
    CHECK(index <= wal_last_index(w));
    return index > w->snapshot.index ? w->entries[index - w->snapshot.index - 1].term : w->snapshot.term;
}

/* A gap discards the entries before it. That is an error only if no later snapshot covers them. */
static void add_entry(struct wal *w, struct view data)
{
    const struct wal_entry e = {field_number(data, ENTRY_INDEX), field_number(data, ENTRY_TERM),
                                field_number(data, ENTRY_TYPE), field_bytes(data, ENTRY_DATA)};

    while (w->count > 0 && wal_last_index(w) != e.index - 1)
        w->count--;
    if (e.index <= w->snapshot.index)
        return;
    if (w->count == w->capacity) {
        w->capacity = 2 * w->capacity + 16;
        w->entries = xrealloc(w->entries, w->capacity * sizeof e);
    }
    w->entries[w->count++] = e;
}

/* A snapshot from a leader may replace a longer log of an earlier term. */
static void add_snapshot(struct wal *w, struct view data)
{
    const struct wal_snapshot s = {field_number(data, SNAPSHOT_INDEX), field_number(data, SNAPSHOT_TERM),
                                   field_bytes(data, SNAPSHOT_MEMBERS)};
    size_t kept = 0;

    if (s.index < w->snapshot.index)
        return;
    w->snapshot = s;
    for (size_t i = 0; i < w->count; i++) {
        if (w->entries[i].index > s.index && w->entries[i].term >= s.term)
            w->entries[kept++] = w->entries[i];
    }
    w->count = kept;
}

/* The CRC does not cover the type, so the type is checked against the record's position and data
 * where that is possible. */
static bool add_record(struct wal *w, const struct wal_record *r, size_t offset)
{
    const bool has_entry_data = field_bytes(r->data, ENTRY_DATA).size > 0;

    if ((r->type == WAL_CRC) != (offset == 0) || (has_entry_data && r->type != WAL_ENTRY))
        return false;
    switch (r->type) {
    case WAL_METADATA:
        if (w->member == 0)
            w->member = field_number(r->data, METADATA_MEMBER);
        w->cluster = field_number(r->data, METADATA_CLUSTER);
        return w->member == field_number(r->data, METADATA_MEMBER);
    case WAL_ENTRY:
        add_entry(w, r->data);
        return true;
    case WAL_HARD_STATE:
        w->commit = field_number(r->data, HARD_STATE_COMMIT);
        return true;
    case WAL_SNAPSHOT:
        add_snapshot(w, r->data);
        return true;
    default:
        return r->type == WAL_CRC;
    }
}

/* etcd's own v2 requests are not wrapped. Their field 2 is a method such as "PUT". */
struct view wal_v2_request(const struct wal_entry *e)
{
    const struct view wrapped = field_bytes(e->data, REQUEST_V2);

    return wrapped.size == 0 || wrapped.data[0] == V2_ID_TAG ? wrapped : e->data;
}

/* ---- frames ---- */

static uint64_t record_size(const uint8_t *frame)
{
    return codec_get_u64(frame) & ((UINT64_C(1) << LENGTH_BITS) - 1);
}

/* Returns 0 if the length field is invalid. */
static uint64_t frame_size(const uint8_t *frame)
{
    const uint64_t size = record_size(frame), padding = roundup(size, LENGTH_SIZE) - size;

    if (size == 0 || frame[LENGTH_SIZE - 1] != (padding > 0 ? HAS_PADDING + padding : 0))
        return 0;
    return LENGTH_SIZE + size + padding;
}

static bool decode_frame(const uint8_t *frame, size_t available, struct wal_record *out)
{
    if (available < LENGTH_SIZE || frame_size(frame) == 0 || frame_size(frame) > available)
        return false;
    return pb_decode(record_fields, view_of(frame + LENGTH_SIZE, (size_t)record_size(frame)), out);
}

/* Returns the offset after the last valid frame. */
static size_t read_frames(struct wal *w, struct view segment)
{
    struct wal_record r;
    size_t at = 0;

    while (at < segment.size && decode_frame(segment.data + at, segment.size - at, &r)) {
        if (at == 0 && w->segments == 0) /* etcd may have deleted earlier segments */
            w->crc = (uint32_t)r.crc;
        if (r.crc != wal_crc(w->crc, r.data) || !add_record(w, &r, at))
            break;
        w->crc = (uint32_t)r.crc;
        at += (size_t)frame_size(segment.data + at);
    }
    w->segments++;
    return at;
}

/* ---- the end of a segment ---- */

static bool is_zero(struct view segment, size_t begin, size_t end)
{
    for (size_t at = begin; at < end; at++) {
        if (segment.data[at] != 0)
            return false;
    }
    return true;
}

/* etcd's rule: the file ends within the frame, or one of the frame's sectors was never written. */
static bool looks_torn(struct view segment, size_t at)
{
    size_t end = 0;

    if (segment.size - at < LENGTH_SIZE || is_zero(segment, at, at + LENGTH_SIZE))
        return true;
    if (frame_size(segment.data + at) > segment.size - at)
        return true;
    end = at + (size_t)frame_size(segment.data + at);
    for (size_t begin = at + LENGTH_SIZE; begin < end; begin = roundup(begin + 1, SECTOR_SIZE)) {
        if (is_zero(segment, begin, MIN(end, roundup(begin + 1, SECTOR_SIZE))))
            return true;
    }
    return false;
}

/* A lost sector or a corrupt length in the middle of the log also looks torn. However, a write
 * contains at most one hard state that commits its own entries. A second such hard state proves
 * that the write was flushed. */
static bool was_flushed(const struct wal *w, struct view segment, size_t from)
{
    unsigned commits = 0;

    for (size_t at = from; at < segment.size; at += LENGTH_SIZE) {
        struct wal_record r;

        if (!decode_frame(segment.data + at, MIN(segment.size - at, HARD_STATE_MAX), &r))
            continue;
        if (r.type == WAL_HARD_STATE && field_number(r.data, HARD_STATE_COMMIT) > wal_last_index(w))
            commits++;
    }
    return commits > 1;
}

static enum err invalid_record(size_t offset, struct why *why)
{
    return why_set(why, ERR_CORRUPT, "the record at byte %zu has a wrong checksum, length or type", offset);
}

enum err wal_read_segment(struct wal *w, struct view segment, struct why *why)
{
    const size_t end = read_frames(w, segment);

    return end > 0 && is_zero(segment, end, segment.size) ? 0 : invalid_record(end, why);
}

enum err wal_read_last_segment(struct wal *w, struct view segment, struct why *why)
{
    const size_t end = read_frames(w, segment);

    if (end == 0 || w->member == 0) /* etcd flushes the first records before it names a segment */
        return invalid_record(end, why);
    w->has_torn_tail = !is_zero(segment, end, segment.size);
    if (w->has_torn_tail && (!looks_torn(segment, end) || was_flushed(w, segment, end)))
        return invalid_record(end, why);
    if (w->count > 0 && w->entries[0].index != w->snapshot.index + 1)
        return why_set(why, ERR_CORRUPT, "entries before index %" PRIu64 " are missing", w->entries[0].index);
    if (w->commit > wal_last_index(w))
        return why_set(why, ERR_CORRUPT, "entries after index %" PRIu64 " are missing", wal_last_index(w));
    return 0;
}

void wal_clear(struct wal *w)
{
    free(w->entries);
    *w = (struct wal){};
}
