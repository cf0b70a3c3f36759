#include "wire/dump.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "wire/content.h"
#include "wire/entry.h"

#define MAGIC         UINT64_C(0x31504d5544444652) /* "RFDDUMP1" */
#define PREFIX_SIZE   16u
#define FORMAT_MAX    0xffffu /* the high bytes are 0 in all formats */
#define HEADER_MAX    (48u + 4u + MEMBERS_SIZE_MAX)
#define HEAD_SIZE     14u /* of a record, and of the trailer up to its checksum */
#define HASH_SIZE     8u
#define CHECKSUM_SIZE 8u
#define BUFFER_MAX    (2 * (HEAD_SIZE + RECORD_KEY_MAX + ENTRY_PAYLOAD_MAX) + (8u << 20))
#define SEED          0
/* Consumed bytes are deleted from the buffer in steps of this size. */
#define GATHERED_BYTES (64u << 10)

/* ---- one function for each structure, for both directions ---- */

struct prefix {
    uint64_t magic;
    uint32_t format, size;
};

static void walk_prefix(struct codec *c, struct prefix *p)
{
    codec_u64(c, &p->magic);
    codec_u32(c, &p->format);
    codec_u32(c, &p->size);
}

static void walk_header(struct codec *c, uint32_t format, struct dump_header *h, struct view *members)
{
    codec_u64(c, &h->cluster);
    entry_position_walk(c, &h->position.index);
    entry_position_walk(c, &h->position.term);
    codec_u64(c, &h->config_index);
    codec_u64(c, &h->restoring);
    codec_view(c, members, MEMBERS_SIZE_MAX);
    if (format == DUMP_FORMAT)
        codec_u64(c, &h->changed);

    codec_require(c, h->config_index <= h->position.index && h->restoring <= h->position.index);
    codec_require(c, h->changed <= h->position.index && (h->changed != 0) == (format == DUMP_FORMAT));
}

/* The beginning of each record, and of the trailer: there the key size is 0 and `number` is the
 * count of records. */
struct head {
    uint16_t key_size;
    uint32_t value_size;
    uint64_t number;
};

static void walk_head(struct codec *c, struct head *h)
{
    codec_u16(c, &h->key_size);
    codec_u32(c, &h->value_size);
    codec_u64(c, &h->number);

    codec_require(c, h->key_size <= RECORD_KEY_MAX && h->value_size <= ENTRY_PAYLOAD_MAX);
    codec_require(c, h->key_size != 0 || h->value_size == 0);
}

/* ---- encoding ---- */

struct dump_encoder {
    struct checksum_stream *sum;
    uint64_t count;
    uint64_t hash;  /* of the store's content so far */
    bool in_staged; /* the records that follow are staged */
};

struct dump_encoder *dump_encoder_new(void)
{
    struct dump_encoder *e = xcalloc(1, sizeof *e);

    e->sum = checksum_stream_new(SEED);
    return e;
}

void dump_encoder_free(struct dump_encoder *e)
{
    if (e == NULL)
        return;
    checksum_stream_free(e->sum);
    free(e);
}

static void sum_from(struct dump_encoder *e, const struct bytes *out, size_t before)
{
    CHECK(!out->overflow); /* the caller empties it often enough */
    checksum_stream_add(e->sum, out->data + before, out->size - before);
}

void dump_encode_header(struct dump_encoder *e, const struct dump_header *h, struct bytes *out)
{
    struct dump_header copy = *h;
    struct prefix prefix = {.magic = MAGIC, .format = h->changed != 0 ? DUMP_FORMAT : DUMP_FORMAT_OLDEST};
    struct codec c = codec_encoder(out);
    size_t before = out->size;
    struct bytes members;
    struct view view;

    bytes_init(&members, MEMBERS_SIZE_MAX);
    members_encode(&h->members, &members);
    CHECK(!members.overflow);
    view = bytes_view(&members);
    walk_prefix(&c, &prefix);
    walk_header(&c, prefix.format, &copy, &view);
    bytes_clear(&members);
    CHECK(!out->overflow);
    codec_put_u32(out->data + before + PREFIX_SIZE - 4, (uint32_t)(out->size - before - PREFIX_SIZE));
    e->hash = content_config_hash(h->config_index, &h->members);
    sum_from(e, out, before);
}

void dump_encode_record(struct dump_encoder *e, const struct record *r, struct bytes *out)
{
    uint8_t extension[RECORD_EXTENSION_SIZE];
    struct head head = {(uint16_t)r->key.size, (uint32_t)r->value.size, record_encode(r, extension)};
    struct codec c = codec_encoder(out);
    size_t before = out->size;

    CHECK(r->key.size > 0);
    walk_head(&c, &head);
    bytes_append(out, extension, record_extension_size(head.number));
    bytes_append(out, r->key.data, r->key.size);
    bytes_append(out, r->value.data, r->value.size);
    sum_from(e, out, before);
    if (!e->in_staged)
        e->hash += content_record_hash(r);
    e->count++;
}

/* Ends the records of the store, or the staged ones. */
static void encode_count(struct dump_encoder *e, struct bytes *out)
{
    struct head head = {.number = e->count};
    struct codec c = codec_encoder(out);

    walk_head(&c, &head);
    e->count = 0;
}

void dump_encode_staged(struct dump_encoder *e, struct bytes *out)
{
    size_t before = out->size;

    encode_count(e, out);
    e->in_staged = true;
    sum_from(e, out, before);
}

uint64_t dump_encode_end(struct dump_encoder *e, struct bytes *out)
{
    struct codec c = codec_encoder(out);
    size_t before = out->size;
    uint64_t sum = 0;

    encode_count(e, out);
    codec_u64(&c, &e->hash);
    sum_from(e, out, before);
    sum = checksum_stream_value(e->sum);
    codec_u64(&c, &sum);
    return sum;
}

/* ---- decoding ---- */

enum stage { STAGE_PREFIX, STAGE_HEADER, STAGE_RECORDS, STAGE_STAGED_RECORDS, STAGE_HASH, STAGE_CHECKSUM, STAGE_END };

struct dump_decoder {
    struct checksum_stream *sum;
    struct bytes in;
    size_t used; /* of `in`, consumed */
    enum stage stage;
    struct prefix prefix;
    uint64_t count, hash;
    struct dump_header header;
    uint8_t last[RECORD_KEY_MAX]; /* the key of the last record */
    size_t last_size;
    uint64_t taken; /* consumed since the beginning of the dump */
    const char *fault;
    int err;
};

struct dump_decoder *dump_decoder_new(void)
{
    struct dump_decoder *d = xcalloc(1, sizeof *d);

    d->sum = checksum_stream_new(SEED);
    bytes_init(&d->in, BUFFER_MAX);
    return d;
}

void dump_decoder_free(struct dump_decoder *d)
{
    if (d == NULL)
        return;
    checksum_stream_free(d->sum);
    bytes_clear(&d->in);
    free(d);
}

void dump_decoder_feed(struct dump_decoder *d, struct view bytes)
{
    if (d->used >= GATHERED_BYTES || d->used == d->in.size) {
        bytes_consume(&d->in, d->used);
        d->used = 0;
    }
    if (bytes.size > 0)
        bytes_append(&d->in, bytes.data, bytes.size);
    if (d->in.overflow) /* more than the largest record was fed without a step being taken */
        d->err = ERR_TOO_LONG;
}

uint64_t dump_decoder_offset(const struct dump_decoder *d)
{
    return d->taken;
}

const char *dump_decoder_fault(const struct dump_decoder *d)
{
    return d->fault != NULL ? d->fault : err_text(d->err);
}

static int wrong(struct dump_decoder *d, int err, const char *fault)
{
    d->fault = fault;
    return err;
}

const struct dump_header *dump_decoder_header(const struct dump_decoder *d)
{
    return &d->header;
}

/* Consumes the next `size` bytes, if they are there, and adds them to the checksum, except the
 * checksum itself. */
static bool consume(struct dump_decoder *d, size_t size, struct view *out)
{
    if (d->in.size - d->used < size)
        return false;
    *out = view_of(d->in.data + d->used, size);
    d->used += size;
    d->taken += size;
    if (d->stage != STAGE_CHECKSUM)
        checksum_stream_add(d->sum, out->data, out->size);
    return true;
}

static int decode_prefix(struct dump_decoder *d, struct view in)
{
    struct codec c = codec_decoder(in);
    struct prefix prefix = {0};

    walk_prefix(&c, &prefix);
    if (prefix.magic != MAGIC)
        return wrong(d, ERR_FORMAT, "it is not a backup of raftd");
    if (prefix.format > FORMAT_MAX)
        return wrong(d, ERR_CORRUPT, "bytes are missing; curl -d removes some: send the unchanged file with curl -T");
    if (prefix.format < DUMP_FORMAT_OLDEST || prefix.format > DUMP_FORMAT)
        return wrong(d, ERR_FORMAT, "this version of raftd does not support its format");
    if (prefix.size > HEADER_MAX)
        return wrong(d, ERR_CORRUPT, "the size of the header is wrong");
    d->prefix = prefix;
    d->stage = STAGE_HEADER;
    return 0;
}

static int decode_header(struct dump_decoder *d, struct view in)
{
    struct codec c = codec_decoder(in);
    struct view members = {NULL, 0};

    walk_header(&c, d->prefix.format, &d->header, &members);
    if (codec_finish(&c) != 0 || members_decode(members, &d->header.members) != 0)
        return wrong(d, ERR_CORRUPT, "the header does not decode");
    d->hash = content_config_hash(d->header.config_index, &d->header.members);
    d->stage = STAGE_RECORDS;
    return 0;
}

static bool in_order(struct dump_decoder *d, struct view key)
{
    if (d->last_size > 0 && view_compare(view_of(d->last, d->last_size), key) >= 0)
        return false;
    memcpy(d->last, key.data, key.size);
    d->last_size = key.size;
    return true;
}

static int end_records(struct dump_decoder *d, uint64_t count)
{
    if (count != d->count)
        return wrong(d, ERR_CORRUPT, "the count of records is wrong");
    d->stage = d->stage == STAGE_RECORDS && d->header.restoring != 0 ? STAGE_STAGED_RECORDS : STAGE_HASH;
    d->count = 0;
    d->last_size = 0;
    return 0;
}

/* Whether record_encode could have written these attributes. */
static bool is_extension(const struct record *r)
{
    if (r->ttl_ms > RECORD_TTL_MAX_MS || (r->lease != 0 && (r->ttl_ms != 0 || r->key.size > COMMAND_KEY_MAX)))
        return false;
    if (r->version == 1)
        return r->created == r->index && (r->lease != 0 || r->ttl_ms != 0);
    return r->version > 1 && r->created > 0 && r->created <= r->index;
}

/* A record or the end of the records. Nothing is consumed until all its bytes are there. */
static int decode_record(struct dump_decoder *d, enum dump_step *step, struct record *record)
{
    struct codec c;
    struct head head = {0};
    struct view whole;
    size_t size = HEAD_SIZE;

    if (d->in.size - d->used < HEAD_SIZE)
        return 0;
    c = codec_decoder(view_of(d->in.data + d->used, HEAD_SIZE));
    walk_head(&c, &head);
    if (codec_finish(&c) != 0)
        return wrong(d, ERR_CORRUPT, "the sizes of a record are over their limits");
    size += head.key_size > 0 ? record_extension_size(head.number) : 0;
    if (!consume(d, size + head.key_size + head.value_size, &whole))
        return 0;
    if (head.key_size == 0)
        return end_records(d, head.number);
    record->key = view_of(whole.data + size, head.key_size);
    record->value = view_of(whole.data + size + head.key_size, head.value_size);
    record_decode(head.number, whole.data + HEAD_SIZE, record);
    record->staged = d->stage == STAGE_STAGED_RECORDS;
    if (record->index == 0 || record->index > d->header.position.index)
        return wrong(d, ERR_CORRUPT, "the index of a record is 0 or above that of the dump");
    if (!record_key_is_valid(record->key) || (size > HEAD_SIZE && (d->header.changed == 0 || !is_extension(record))))
        return wrong(d, ERR_CORRUPT, "the key or the attributes of a record are impossible");
    if (!in_order(d, record->key))
        return wrong(d, ERR_CORRUPT, "a key is not greater than the one before it");
    if (!record->staged)
        d->hash += content_record_hash(record);
    d->count++;
    *step = DUMP_RECORD;
    return 0;
}

/* Decodes the part that comes next, if all its bytes are there. */
static int decode_part(struct dump_decoder *d, enum dump_step *step, struct record *record)
{
    const size_t sizes[STAGE_END + 1] = {PREFIX_SIZE, d->prefix.size, [STAGE_HASH] = HASH_SIZE, CHECKSUM_SIZE};
    struct view in;

    if (d->stage == STAGE_RECORDS || d->stage == STAGE_STAGED_RECORDS)
        return decode_record(d, step, record);
    if (!consume(d, sizes[d->stage], &in))
        return 0;
    if (d->stage == STAGE_PREFIX)
        return decode_prefix(d, in);
    if (d->stage == STAGE_HEADER) {
        *step = DUMP_HEADER;
        return decode_header(d, in);
    }
    if (d->stage == STAGE_HASH && codec_get_u64(in.data) != d->hash)
        return wrong(d, ERR_CORRUPT, "the hash of its content is not the one in its trailer");
    if (d->stage == STAGE_CHECKSUM && codec_get_u64(in.data) != checksum_stream_value(d->sum))
        return wrong(d, ERR_CORRUPT, "the checksum of the trailer is not that of what is before it");
    if (d->stage != STAGE_END && ++d->stage == STAGE_END)
        *step = DUMP_END;
    return d->stage == STAGE_END && d->used < d->in.size ? wrong(d, ERR_CORRUPT, "there are bytes behind the trailer")
                                                         : 0;
}

int dump_decoder_next(struct dump_decoder *d, enum dump_step *step, struct record *record)
{
    *step = DUMP_WANTS_MORE;
    for (uint64_t before = UINT64_MAX; d->err == 0 && *step == DUMP_WANTS_MORE && d->taken != before;) {
        before = d->taken;
        d->err = decode_part(d, step, record);
    }
    return d->err;
}
