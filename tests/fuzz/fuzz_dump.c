/* The decoder of snapshots, fed in pieces, and of the frames that carry them. The first byte sets
 * the size of the pieces. */
#include <string.h>

#include "../pieces.h"
#include "base/check.h"
#include "base/checksum.h"
#include "expansion.h"
#include "fuzz.h"
#include "wire/dump.h"
#include "wire/entry.h"
#include "wire/integrity.h"
#include "wire/snapshot_transfer.h"

struct outcome {
    int err;
    unsigned records;
    bool end;
    uint64_t values; /* a hash of the plain values */
};

/* Attributes are possible ones, and format 2 has none. */
static void check_record(const struct dump_header *h, const struct record *r)
{
    CHECK(record_name_is_valid(record_name_of(r)));
    CHECK(r->version >= 1 && r->created <= r->revision);
    CHECK(r->version > 1 || r->created == r->revision || h->metadata.format >= FORMAT_HISTORY);
    CHECK(r->ttl_ms <= RECORD_TTL_MAX_MS);
    CHECK(r->lease == 0 || r->ttl_ms == 0);
    CHECK(h->metadata.store_revision != 0 || (r->version == 1 && r->lease == 0 && r->ttl_ms == 0));
    CHECK(h->metadata.store_revision <= h->position.index);
}

static void check_stored_value(const struct dump_header *h, const struct record *r)
{
    CHECK(!record_is_compressed(r) || h->metadata.format >= FORMAT_COMPRESSED);
    check_expansion(r);
}

/* Reads the history and the stored values, as a member that installs a snapshot does. */
static struct outcome read_stored(struct view in)
{
    struct reader *d = reader_of_pieces(&(struct pieces){in, in.size + 1});
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    struct history_row row;
    uint64_t values = 0;
    struct record r;

    dump_read_header(d);
    while (dump_read_row(d, &row, &r))
        check_stored_value(&d->header, &r);
    while (reader_next_stored(d, &r)) {
        check_record(&d->header, &r);
        check_stored_value(&d->header, &r);
        compression_expand(&r, &value);
        values = checksum(r.value.data, r.value.size, values);
    }
    const struct outcome o = {d->err, (unsigned)d->count, d->ended, values};

    reader_free(d);
    return o;
}

static struct outcome read_plain(struct view in, size_t piece)
{
    struct reader *d = reader_of_pieces(&(struct pieces){in, piece});
    uint64_t values = 0;
    struct record r;

    dump_read_header(d);
    while (reader_next(d, &r)) {
        check_record(&d->header, &r);
        CHECK(!record_is_compressed(&r));
        values = checksum(r.value.data, r.value.size, values);
    }
    const struct outcome o = {d->err, (unsigned)d->count, d->ended, values};

    reader_free(d);
    return o;
}

static void try_frames(struct view in)
{
    struct chunk c;
    struct chunk_taken t;
    struct hash_report report;
    struct hash_mismatch mismatch;

    if (chunk_decode(in, &c) == 0) {
        CHECK(c.bytes.size <= SNAPSHOT_CHUNK_BYTES_MAX);
        CHECK(c.offset + c.bytes.size <= c.dump.size);
    }
    if (chunk_taken_decode(in, &t) == 0)
        CHECK(t.offset <= t.dump.size);
    if (hash_report_decode(in, &report) == 0)
        CHECK(report.from > 0 && report.applied.index < ENTRY_POSITION_LIMIT);
    if (hash_mismatch_decode(in, &mismatch) == 0)
        CHECK(mismatch.from > 0 && mismatch.yours.index < ENTRY_POSITION_LIMIT);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct outcome whole, pieces;

    if (size == 0)
        return 0;
    whole = read_stored(view_of(data + 1, size - 1));
    pieces = read_plain(view_of(data + 1, size - 1), data[0] % 64u + 1);
    /* The result does not depend on the pieces, or on who expands the values. */
    CHECK(pieces.values == whole.values);
    CHECK(pieces.records == whole.records);
    CHECK(pieces.err == whole.err && pieces.end == whole.end);
    try_frames(view_of(data + 1, size - 1));
    return 0;
}
