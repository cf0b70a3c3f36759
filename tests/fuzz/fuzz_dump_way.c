/* Encodes a snapshot of format 2, 3 or 8 and decodes it in pieces of any size: the records must be
 * the same. With a changed, missing or additional byte it must be refused, and so must a snapshot
 * with correct checksums but an invalid compressed value. */
#include <stdio.h>

#include "../pieces.h"
#include "base/check.h"
#include "base/checksum.h"
#include "choices.h"
#include "fuzz.h"
#include "wire/compression.h"
#include "wire/dump.h"

#define RECORDS_MAX 16

struct made {
    struct bytes bytes;
    unsigned count, staged; /* records */
    raft_index changed;     /* 0: format 2 */
    bool has_invalid_value;
    struct {
        char key[8];
        struct record record;
    } records[2 * RECORDS_MAX];
};

static const uint8_t value[4096];

static const uint8_t *noise(void)
{
    static uint8_t bytes[sizeof value];
    static bool is_filled;

    for (size_t at = 0; !is_filled && at < sizeof bytes; at += sizeof(uint64_t))
        codec_put_u64(bytes + at, checksum(value, 1, at));
    is_filled = true;
    return bytes;
}

/* Returns the stored form of *r, whose value it may first replace by incompressible bytes. */
static struct record choose_stored_form(struct made *m, struct record *r, struct choices *in, struct bytes *buffer)
{
    enum { PLAIN, NOISE, TRUNCATED, SHORTER_THAN_STATED, LONGER_THAN_STATED, FORMS = 32 };
    const unsigned form = choose(in, FORMS); /* the other numbers give a valid compressed value */

    if (form == NOISE)
        r->value.data = noise();
    struct record stored = *r;

    if (form != PLAIN)
        compression_compress(&stored, buffer);
    if (!record_is_compressed(&stored))
        return stored;
    CHECK(form != NOISE);
    stored.value.size -= form == TRUNCATED;
    stored.plain_size += form == SHORTER_THAN_STATED;
    stored.plain_size -= form == LONGER_THAN_STATED;
    m->has_invalid_value = m->has_invalid_value || form <= LONGER_THAN_STATED;
    return stored;
}

static void choose_attributes(struct record *r, struct choices *in)
{
    unsigned life = choose(in, 4);

    r->version = 1 + choose(in, 3);
    if (r->version > 1)
        r->created = 1 + choose(in, (unsigned)r->revision);
    r->lease = life == 1 ? choose_u64(in) : 0;
    r->ttl_ms = life == 2 ? choose_near(in, RECORD_TTL_MIN_MS, RECORD_TTL_MAX_MS + 1) : 0;
}

static void add_record(struct dump_encoder *e, struct made *m, struct choices *in)
{
    static const unsigned sizes[] = {0, 1, 100, sizeof value};
    unsigned i = m->count + m->staged;
    struct record *r = &m->records[i].record;
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};

    snprintf(m->records[i].key, sizeof m->records[i].key, "k%u%c", 10 + i, 'a' + (int)choose(in, 20));
    r->key = view_of_text(m->records[i].key);
    r->value = view_of(value, sizes[choose(in, 4)]);
    r->revision = r->created = 1 + choose_byte(in);
    r->version = 1;
    if (m->changed != 0)
        choose_attributes(r, in);
    const struct record stored = e->may_be_compressed ? choose_stored_form(m, r, in, &buffer) : *r;

    dump_encode_record(e, &stored);
}

static void make(struct made *m, struct choices *in)
{
    struct dump_header h = {.cluster = 7, .position = {1000, 1 + choose_byte(in)}, .config_index = choose(in, 2)};
    struct dump_encoder e;
    unsigned records = choose(in, RECORDS_MAX), staged = choose(in, RECORDS_MAX);

    if (h.config_index > 0) {
        h.members = (struct members){.count = 1, .list = {{.id = 1, .role = RAFT_VOTER, .name = "a", .peer = "h:1"}}};
        h.restoring = choose(in, 2) * 500;
    }
    const unsigned era = choose_byte(in);

    h.metadata.store_revision = m->changed = era % 3 * 500;
    h.metadata.format = m->changed != 0 ? FORMAT_ATTRIBUTES : FORMAT_OLDEST;
    if (m->changed != 0 && era >= 0x80) {
        h.metadata.format = FORMAT_COMPRESSED;
        h.metadata.compact_revision = h.metadata.first = m->changed;
        h.metadata.auth.revision = AUTH_FIRST_REVISION;
    }
    e = dump_encode_header(&h, &m->bytes);
    for (; m->count < records; m->count++)
        add_record(&e, m, in);
    if (h.restoring != 0) {
        dump_encode_staged(&e);
        for (; m->staged < staged; m->staged++)
            add_record(&e, m, in);
    }
    dump_encode_end(&e);
}

static void check_record(const struct made *m, unsigned i, const struct record *r)
{
    const struct record *made = NULL;

    CHECK(i < m->count + m->staged);
    made = &m->records[i].record;
    CHECK(view_equal(r->key, made->key));
    CHECK(view_equal(r->value, made->value));
    CHECK(r->revision == made->revision);
    CHECK(r->created == made->created);
    CHECK(r->version == made->version);
    CHECK(r->lease == made->lease);
    CHECK(r->ttl_ms == made->ttl_ms);
    CHECK(r->staged == (i >= m->count));
}

/* Whether it decodes to its end. If `whole`, each record must be the original one. */
static bool arrives(const struct made *m, struct view in, size_t piece, bool whole)
{
    struct reader *d = reader_of_pieces(&(struct pieces){in, piece});
    struct record r;
    bool ended = false;

    dump_read_header(d);
    while (reader_next(d, &r))
        if (whole)
            check_record(m, (unsigned)d->count - 1, &r);
    CHECK(!whole || d->count == m->count + m->staged);
    CHECK(!whole || d->header.metadata.store_revision == m->changed);
    ended = d->ended;
    CHECK(ended == (d->err == 0));
    reader_free(d);
    return ended;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct choices in = {data, size};
    struct made m = {};
    struct view all;
    size_t piece, at;

    bytes_init(&m.bytes, 2 * RECORDS_MAX * (sizeof value + 64) + MEMBERS_SIZE_MAX);
    make(&m, &in);
    piece = choose(&in, 2) == 0 ? m.bytes.size : 1u + choose_byte(&in) * 16u;
    all = bytes_view(&m.bytes);
    CHECK(arrives(&m, all, piece, !m.has_invalid_value) == !m.has_invalid_value);
    at = choose_u64(&in) % m.bytes.size;
    CHECK(!arrives(&m, view_of(all.data, at), piece, false));
    m.bytes.data[at] ^= (uint8_t)(1u << choose(&in, 8));
    CHECK(!arrives(&m, all, piece, false));
    bytes_clear(&m.bytes);
    return 0;
}
