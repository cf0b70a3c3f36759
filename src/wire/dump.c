#include "wire/dump.h"

#include <openssl/evp.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "wire/auth/auth.h"
#include "wire/command.h"
#include "wire/compression.h"
#include "wire/content.h"
#include "wire/entry.h"
#include "wire/limits.h"
#include "wire/old/old_fields.h"
#include "wire/old/old_forms.h"
#include "wire/old/old_lease.h"
#include "wire/reader.h"

#define PREFIX_SIZE 16u
#define FORMAT_MAX  0xffffu /* the high bytes are 0 in all formats */
#define HEADER_MAX  (48u + 4u + MEMBERS_SIZE_MAX + METADATA_HISTORY_SIZE + HASH_KEY_SIZE + AUTH_METADATA_SIZE_MAX + 2u)
#define ROW_SIZE_SIZE 4u
#define ROW_MAX       (ENTRY_PAYLOAD_MAX + (64u << 10)) /* a value, and all else of a row */
#define HEAD_SIZE     14u                               /* of a record, and of the trailer */
#define HASH_SIZE     8u
#define CHECKSUM_SIZE 8u
#define OF_LEASE      0x8000u /* in the key size of format 4 */
#define SEED          0

void dump_set_auth_mode(struct dump_header *h, enum auth_mode mode)
{
    h->has_auth_mode = true;
    h->auth_mode = mode;
}

enum auth_mode dump_auth_mode(const struct dump_header *h)
{
    if (h->metadata.auth.is_on)
        return AUTH_MODE_USERS;
    return h->has_auth_mode ? h->auth_mode : AUTH_MODE_UNKNOWN;
}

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

/* The number of a dump's format is one less than that of its store's. */
#define STORE_FORMAT_AHEAD 1u
static_assert(DUMP_FORMAT_OLDEST + STORE_FORMAT_AHEAD == FORMAT_OLDEST, "a dump of the oldest store can be read");
static_assert(DUMP_FORMAT + STORE_FORMAT_AHEAD == COMMAND_FORMAT_NEWEST, "a dump of the newest store can be read");

static void walk_auth_mode(struct codec *c, struct dump_header *h)
{
    uint8_t mode = (uint8_t)h->auth_mode;

    codec_bool(c, &h->has_auth_mode);
    codec_u8(c, &mode);
    h->auth_mode = (enum auth_mode)mode;

    codec_require(c, mode <= AUTH_MODE_UNKNOWN);
}

/* h->metadata.format is set in both directions. */
static void walk_header(struct codec *c, struct dump_header *h, struct view *members)
{
    const unsigned format = h->metadata.format;

    codec_u64(c, &h->cluster);
    entry_position_walk(c, &h->position.index);
    entry_position_walk(c, &h->position.term);
    codec_u64(c, &h->config_index);
    codec_u64(c, &h->restoring);
    codec_view(c, members, MEMBERS_SIZE_MAX);
    if (format >= FORMAT_ATTRIBUTES)
        codec_u64(c, &h->metadata.store_revision);
    if (format >= FORMAT_HISTORY)
        metadata_walk_history(c, &h->metadata);
    if (format >= FORMAT_USERS) {
        codec_u64(c, &h->metadata.hash_key.low);
        codec_u64(c, &h->metadata.hash_key.high);
        auth_metadata_walk(c, format, &h->metadata.auth);
    }
    if (format >= FORMAT_PACKED)
        walk_auth_mode(c, h);

    codec_require(c, h->config_index <= h->position.index && h->restoring <= h->position.index);
    codec_require(c, h->metadata.store_revision <= h->position.index);
    codec_require(c, h->metadata.store_revision != 0 || format == FORMAT_OLDEST);
}

static void walk_old_record(struct codec *c, struct view key, struct record *old)
{
    uint8_t buffer[RECORD_EXTENSION_SIZE];
    uint64_t encoded = record_encode(old, buffer);
    struct view extension = view_of(buffer, record_extension_size(encoded));

    codec_u64(c, &encoded);
    if (encoded == 0)
        return;
    codec_bytes(c, &extension, record_extension_size(encoded));
    compression_walk_value(c, &old->value, &old->plain_size, ENTRY_PAYLOAD_MAX);
    if (c->err != 0)
        return;
    old->key = key;
    record_decode(encoded, extension.data, old);
}

static void walk_row(struct codec *c, struct history_row *row, struct record *old)
{
    uint8_t kind = (uint8_t)row->kind;

    codec_u64(c, &row->position.revision);
    codec_u64(c, &row->position.number);
    codec_u8(c, &kind);
    row->kind = (enum key_event)kind;
    codec_view(c, &row->key, COMMAND_KEY_MAX);
    if (row->position.number == 0)
        origin_walk(c, &row->origin);
    walk_old_record(c, row->key, old);
    row->old.revision = old->revision;

    codec_require(c, kind <= KEY_EXPIRED && row->key.size > 0);
    codec_require(c, kind == KEY_SET || record_exists(old));
}

static void walk_auth(struct codec *c, struct record *r)
{
    codec_u64(c, &r->revision);
    codec_view(c, &r->key, AUTH_KEY_MAX);
    codec_view(c, &r->value, ROW_MAX);
}

/* The beginning of each record, and of the trailer: there the key size is 0. */
struct head {
    uint16_t key_size;
    uint32_t value_size;
    union {
        uint64_t revision; /* of a record, as record_encode gives it */
        uint64_t count;    /* in the trailer: of records */
    };
    bool of_lease;
    uint32_t plain_size;
};

static void walk_head(struct codec *c, struct head *h)
{
    uint16_t size_and_flag = (uint16_t)(h->key_size | (h->of_lease ? OF_LEASE : 0));

    codec_u16(c, &size_and_flag);
    h->key_size = size_and_flag & (uint16_t)~OF_LEASE;
    h->of_lease = (size_and_flag & OF_LEASE) != 0;
    compression_walk_sizes(c, &h->value_size, &h->plain_size);
    codec_u64(c, h->key_size != 0 ? &h->revision : &h->count);

    codec_require(c, h->key_size <= RECORD_KEY_MAX && h->value_size <= ENTRY_PAYLOAD_MAX);
    codec_require(c, h->key_size != 0 || (h->value_size == 0 && !h->of_lease));
    codec_require(c, h->plain_size == 0 || (h->value_size != 0 && !h->of_lease));
}

/* ---- encoding ---- */

static void sum_from(struct dump_encoder *e, size_t before)
{
    CHECK(!e->out->overflow);
    checksum_stream_add(e->sum, e->out->data + before, e->out->size - before);
}

struct dump_encoder dump_encode_header(const struct dump_header *h, struct bytes *out)
{
    struct dump_encoder e = {.out = out, .sum = checksum_stream_new(SEED)};
    struct dump_header copy = *h;
    struct prefix prefix = {codec_get_u64(DUMP_MAGIC), h->metadata.format - STORE_FORMAT_AHEAD, 0};
    struct codec c = codec_encoder(out);
    size_t before = out->size;
    bytes_auto_t members = {.limit = MEMBERS_SIZE_MAX};

    CHECK(h->metadata.format >= FORMAT_OLDEST);
    if (h->metadata.format < FORMAT_PACKED)
        old_dump_header_pack(&copy);
    members_encode(&h->members, h->metadata.format, &members);
    CHECK(!members.overflow);
    walk_prefix(&c, &prefix);
    walk_header(&c, &copy, &(struct view){members.data, members.size});
    CHECK(!out->overflow);
    codec_put_u32(out->data + before + PREFIX_SIZE - 4, (uint32_t)(out->size - before - PREFIX_SIZE));
    e.may_be_compressed = h->metadata.format >= FORMAT_COMPRESSED;
    e.has_old_leases = !metadata_has_history(&h->metadata);
    e.hash = content_config_hash(h->config_index, &h->members);
    sum_from(&e, before);
    return e;
}

/* Rows and users have their size before them. Returns its place, for end_sized. */
static size_t begin_sized(struct codec *c)
{
    const size_t before = c->out->size;

    codec_u32(c, &(uint32_t){0});
    return before;
}

static void end_sized(struct dump_encoder *e, size_t before)
{
    CHECK(!e->out->overflow);
    codec_put_u32(e->out->data + before, (uint32_t)(e->out->size - before - ROW_SIZE_SIZE));
    sum_from(e, before);
}

void dump_encode_row(struct dump_encoder *e, const struct history_row *row, const struct record *old)
{
    struct history_row row_copy = *row;
    struct record old_copy = *old;
    struct codec c = codec_encoder(e->out);
    const size_t before = begin_sized(&c);

    walk_row(&c, &row_copy, &old_copy);
    end_sized(e, before);
}

void dump_encode_auth(struct dump_encoder *e, const struct record *r)
{
    struct record copy = *r;
    struct codec c = codec_encoder(e->out);
    const size_t before = begin_sized(&c);

    walk_auth(&c, &copy);
    end_sized(e, before);
}

void dump_encode_record(struct dump_encoder *e, const struct record *r)
{
    uint8_t extension[RECORD_EXTENSION_SIZE], buffer[OLD_LEASE_KEY_SIZE];
    const struct view key = e->has_old_leases ? old_lease_encode(record_name_of(r), buffer) : r->key;
    struct head head = {(uint16_t)key.size, (uint32_t)r->value.size, .revision = record_encode(r, extension),
                        .of_lease = r->is_lease && !e->has_old_leases, .plain_size = r->plain_size};
    struct codec c = codec_encoder(e->out);
    size_t before = e->out->size;

    CHECK(r->key.size > 0);
    CHECK(e->may_be_compressed || !record_is_compressed(r));
    walk_head(&c, &head);
    bytes_append(e->out, extension, record_extension_size(head.revision));
    bytes_append(e->out, key.data, key.size);
    bytes_append(e->out, r->value.data, r->value.size);
    sum_from(e, before);
    if (!e->in_staged)
        e->hash += content_record_hash(r);
    e->count++;
}

void dump_encode_staged(struct dump_encoder *e)
{
    struct codec c = codec_encoder(e->out);

    walk_head(&c, &(struct head){.count = e->count});
    sum_from(e, e->out->size - HEAD_SIZE);
    e->count = 0;
    e->in_staged = true;
}

uint64_t dump_encode_end(struct dump_encoder *e)
{
    struct codec c = codec_encoder(e->out);
    uint64_t sum = 0;

    walk_head(&c, &(struct head){.count = e->count});
    codec_u64(&c, &e->hash);
    sum_from(e, e->out->size - HEAD_SIZE - HASH_SIZE);
    sum = checksum_stream_value(e->sum);
    codec_u64(&c, &sum);
    checksum_stream_free(e->sum);
    return sum;
}

/* ---- decoding ---- */

static bool corrupt(struct reader *r, const char *fault)
{
    return reader_fail(r, ERR_CORRUPT, fault);
}

static bool need(struct reader *r, size_t size)
{
    if (!reader_has(r, size))
        return corrupt(r, "its trailer is missing or incomplete: the file is truncated, so fetch it again");
    return true;
}

/* Takes bytes that are there, and adds them to the checksums. */
static struct view take(struct reader *r, size_t size)
{
    struct view taken = reader_take(r, size);

    checksum_stream_add(r->sum, taken.data, size);
    if (r->seal != NULL)
        CHECK(EVP_DigestUpdate(r->seal, taken.data, size) == 1);
    return taken;
}

bool dump_read_header(struct reader *r)
{
    struct prefix prefix = {};
    struct view members = {NULL, 0};
    struct codec c;

    if (!need(r, PREFIX_SIZE))
        return false;
    r->sum = checksum_stream_new(SEED);
    c = codec_decoder(take(r, PREFIX_SIZE));
    walk_prefix(&c, &prefix);
    if (prefix.magic != codec_get_u64(DUMP_MAGIC))
        return reader_fail(r, ERR_FORMAT, "it is not a raftd backup");
    if (prefix.format > FORMAT_MAX)
        return corrupt(r, "bytes are missing; curl -d removes some: send the unchanged file with curl -T");
    if (prefix.format < DUMP_FORMAT_OLDEST || prefix.format > DUMP_FORMAT)
        return reader_fail(r, ERR_FORMAT, "this version of raftd does not support its format");
    if (prefix.size > HEADER_MAX)
        return corrupt(r, "the size of the header is wrong");
    if (!need(r, prefix.size))
        return false;
    c = codec_decoder(take(r, prefix.size));
    r->header.metadata.format = prefix.format + STORE_FORMAT_AHEAD;
    walk_header(&c, &r->header, &members);
    if (codec_finish(&c) != 0 || members_decode(members, &r->header.members) != 0)
        return corrupt(r, "the header cannot be decoded");
    if (r->header.metadata.format < FORMAT_PACKED)
        old_dump_header_unpack(&r->header);
    r->has_old_leases = !metadata_has_history(&r->header.metadata);
    r->hash = content_config_hash(r->header.config_index, &r->header.members);
    return true;
}

/* Whether all that is left is a seal. */
static bool take_seal(struct reader *r)
{
    static const uint8_t zeros[DUMP_SEAL_BLOCK];
    size_t padding = (size_t)(-r->offset % DUMP_SEAL_BLOCK);
    uint8_t digest[DUMP_SEAL_SIZE];

    if (r->seal == NULL)
        return false;
    if (reader_has(r, padding + sizeof digest + 1))
        return false; /* more is left than a seal has */
    if (!view_starts_with(r->rest, view_of(zeros, padding)))
        return false;
    take(r, padding);
    CHECK(EVP_DigestFinal(r->seal, digest, NULL) == 1);
    return view_equal(r->rest, view_of(digest, sizeof digest));
}

/* The trailer after its count. */
static bool take_trailer(struct reader *r)
{
    uint64_t sum = 0;

    if (!need(r, HASH_SIZE + CHECKSUM_SIZE))
        return false;
    if (codec_get_u64(take(r, HASH_SIZE).data) != r->hash)
        return corrupt(r, "the hash of its content does not match its trailer");
    sum = checksum_stream_value(r->sum);
    if (codec_get_u64(take(r, CHECKSUM_SIZE).data) != sum)
        return corrupt(r, "the checksum in the trailer does not match the preceding data");
    if (reader_has(r, 1) && !take_seal(r))
        return corrupt(r, "there are bytes after the trailer");
    return true;
}

/* Whether record_encode could have written these attributes. */
static bool is_extension(const struct record *r)
{
    if (!record_expiry_is_valid(r))
        return false;
    if (r->version == 0 || r->created == 0 || r->created > r->revision)
        return false;
    return !record_is_as_created(r) || r->lease != 0 || r->ttl_ms != 0;
}

static bool is_possible(const struct reader *r, const struct head *head, const struct record *record)
{
    if (!record_name_is_valid(record_name_of(record)))
        return false;
    if ((head->revision & RECORD_STARTED) != 0 && record->started_ms == 0)
        return false;
    if (record->started_ms > r->header.metadata.elapsed_ms) /* which is 0 before format 4 */
        return false;
    if (record_extension_size(head->revision) != 0 && !is_extension(record))
        return false;
    if (metadata_has_history(&r->header.metadata))
        return true;
    return !head->of_lease && old_dump_can_have(r->header.metadata.format, record);
}

static bool check_value(struct reader *r, const struct record *record)
{
    if (record_is_compressed(record) && r->header.metadata.format < FORMAT_COMPRESSED)
        return corrupt(r, "the size of a value is over its limit");
    if (!compression_is_valid(record))
        return corrupt(r, "a compressed value is invalid");
    return true;
}

static bool take_record(struct reader *r, const struct head *head, struct record *out)
{
    const size_t extension_at = HEAD_SIZE + (head->plain_size != 0 ? COMPRESSION_SIZE_BYTES : 0);
    const size_t key_at = extension_at + record_extension_size(head->revision), value_at = key_at + head->key_size;
    const uint8_t *bytes = NULL;

    if (!need(r, value_at + head->value_size))
        return false;
    bytes = take(r, value_at + head->value_size).data;
    record_set_name(out, (struct record_name){view_of(bytes + key_at, head->key_size), head->of_lease});
    if (r->has_old_leases)
        old_lease_decode_key(out);
    out->value = view_of(bytes + value_at, head->value_size);
    out->value_id = 0;
    out->plain_size = head->plain_size;
    out->staged = r->staged;
    record_decode(head->revision, bytes + extension_at, out);
    if (out->revision == 0 || out->revision > r->header.position.index)
        return corrupt(r, "the index of a record is 0 or above the dump's index");
    if (!is_possible(r, head, out))
        return corrupt(r, "the key or the attributes of a record are invalid");
    if (!reader_ascends(r, record_name_of(out)))
        return corrupt(r, "a key is not greater than the one before it");
    if (!check_value(r, out))
        return false;
    if (!out->staged)
        r->hash += content_record_hash(out);
    r->count++;
    return true;
}

static bool has_more_rows(const struct reader *r)
{
    return r->rows_read.kept.bytes < r->header.metadata.kept.bytes;
}

static bool follows_last_row(const struct reader *r, struct history_position place)
{
    if (place.revision < r->header.metadata.first || place.revision > r->header.metadata.store_revision)
        return false;
    if (place.number == 0)
        return place.revision > r->next_row.revision;
    return history_position_compare(place, r->next_row) == 0;
}

static bool count_row(struct reader *r, struct history_row *row, const struct record *old)
{
    const struct history_totals *read = &r->rows_read.kept, *named = &r->header.metadata.kept;

    if (!follows_last_row(r, row->position) || old->revision > row->position.revision)
        return corrupt(r, "the rows of the history are out of order");
    r->next_row = (struct history_position){row->position.revision, row->position.number + 1};
    history_count_row(&r->rows_read, row, old);
    if (!has_more_rows(r) && (read->bytes != named->bytes || read->sum != named->sum))
        return corrupt(r, "the hash of its history does not match its header");
    return true;
}

/* Takes a row or a user, and returns the bytes that follow its size. */
static bool take_sized(struct reader *r, const char *if_too_long, struct view *out)
{
    size_t size = 0;

    if (!need(r, ROW_SIZE_SIZE))
        return false;
    size = codec_get_u32(r->rest.data);
    if (size > ROW_MAX)
        return corrupt(r, if_too_long);
    if (!need(r, ROW_SIZE_SIZE + size))
        return false;
    *out = view_of(take(r, ROW_SIZE_SIZE + size).data + ROW_SIZE_SIZE, size);
    return true;
}

bool dump_read_row(struct reader *r, struct history_row *row, struct record *old)
{
    struct view encoded = {NULL, 0};

    if (r->err != 0 || !has_more_rows(r))
        return false;
    if (!take_sized(r, "the size of a row of the history is over its limit", &encoded))
        return false;
    struct codec c = codec_decoder(encoded);
    *row = (struct history_row){.kind = KEY_SET};
    *old = (struct record){};
    walk_row(&c, row, old);
    if (codec_finish(&c) != 0)
        return corrupt(r, "a row of the history cannot be decoded");
    return check_value(r, old) && count_row(r, row, old);
}

static bool pass_over_rows(struct reader *r)
{
    struct history_row row;
    struct record old;

    while (has_more_rows(r)) {
        if (!dump_read_row(r, &row, &old))
            return false;
    }
    return true;
}

static bool has_more_auth(const struct reader *r)
{
    return r->auth_read.bytes < r->header.metadata.auth.totals.bytes;
}

static bool count_auth(struct reader *r, const struct record *record)
{
    struct auth_record decoded;

    if (auth_record_decode(record->key, record->value, &decoded) != 0)
        return corrupt(r, "a user, role or rate limit is invalid");
    if (record->revision == 0 || record->revision > r->header.position.index)
        return corrupt(r, "the index of a user, role or rate limit is 0 or above the dump's index");
    if (decoded.generation > r->header.metadata.auth.revision)
        return corrupt(r, "a user is newer than the auth revision");
    if (!reader_ascends(r, record_name_of(record)))
        return corrupt(r, "users, roles and limits are out of order");
    auth_count_record(&r->auth_read, record);
    auth_census_add(&r->census, decoded.kind);
    if (has_more_auth(r))
        return true;
    r->last = (struct record_name){}; /* the keys have an order of their own */
    if (!auth_totals_equal(r->auth_read, r->header.metadata.auth.totals))
        return corrupt(r, "the hash of its users, roles and limits does not match its header");
    return true;
}

bool dump_read_auth(struct reader *r, struct record *out)
{
    struct view encoded = {NULL, 0};

    if (!pass_over_rows(r) || r->err != 0 || !has_more_auth(r))
        return false;
    if (!take_sized(r, "the size of a user, role or rate limit is over its limit", &encoded))
        return false;
    struct codec c = codec_decoder(encoded);
    *out = (struct record){};
    walk_auth(&c, out);
    if (codec_finish(&c) != 0)
        return corrupt(r, "a user, role or rate limit cannot be decoded");
    return count_auth(r, out);
}

static bool pass_over_auth(struct reader *r)
{
    struct record record;

    while (has_more_auth(r)) {
        if (!dump_read_auth(r, &record))
            return false;
    }
    return true;
}

bool dump_read_record(struct reader *r, struct record *out)
{
    if (!pass_over_rows(r) || !pass_over_auth(r))
        return false;
    /* At least the rest of the trailer follows each head. */
    while (!r->ended && need(r, HEAD_SIZE + COMPRESSION_SIZE_BYTES)) {
        struct codec c = codec_decoder(r->rest);
        struct head head = {};

        walk_head(&c, &head);
        if (c.err != 0)
            return corrupt(r, "the sizes of a record are over their limits");
        if (head.key_size > 0)
            return take_record(r, &head, out);
        take(r, HEAD_SIZE);
        if (head.count != r->count - r->before_staged)
            return corrupt(r, "the count of records is wrong");
        /* With a restore in progress, the first such head is followed by the staged records. */
        if (r->staged || r->header.restoring == 0)
            r->ended = take_trailer(r);
        r->staged = true;
        r->before_staged = r->count;
        r->last = (struct record_name){};
    }
    return false;
}
