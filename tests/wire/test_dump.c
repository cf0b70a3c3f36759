#include "wire/dump.h"

#include <openssl/sha.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "../pieces.h"
#include "../suite.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "base/options.h"
#include "wire/content.h"
#include "wire/snapshot_transfer.h"

#define POSITION ((struct raft_pos){90, 7})

static struct dump_header a_header(void)
{
    struct dump_header h = {.cluster = 5, .position = POSITION, .config_index = 3, .metadata.format = FORMAT_OLDEST};

    h.members.count = 1;
    h.members.list[0].id = 1;
    h.members.list[0].role = RAFT_VOTER;
    snprintf(h.members.list[0].name, sizeof h.members.list[0].name, "n1");
    snprintf(h.members.list[0].client, sizeof h.members.list[0].client, "localhost:4001");
    snprintf(h.members.list[0].peer, sizeof h.members.list[0].peer, "localhost:14001");
    return h;
}

/* A dump of `keys` (each is its own value), whose changes have the indexes 1, 2, ... */
static struct bytes a_dump(const char *const *keys, unsigned count)
{
    struct dump_encoder e;
    struct dump_header h = a_header();
    struct bytes out;

    bytes_init(&out, 1 << 20);
    e = dump_encode_header(&h, &out);
    for (unsigned i = 0; i < count; i++) {
        struct record r = {.key = view_of_text(keys[i]), .value = view_of_text(keys[i]), .revision = i + 1};

        dump_encode_record(&e, &r);
    }
    dump_encode_end(&e);
    return out;
}

/* Reads a dump that is fed `piece` bytes at a time: 0 and how many records it has, or the error;
 * ERR_CLOSED: it needs more bytes than there are. */
static enum err read_in_pieces(struct view in, size_t piece, unsigned *records)
{
    struct reader *d = reader_of_pieces(&(struct pieces){in, piece});
    struct record r;
    bool right = true;
    enum err err = 0;

    dump_read_header(d);
    for (*records = 0; reader_next(d, &r); ++*records)
        right = right && view_equal(r.key, r.value) && r.revision == *records + 1;
    err = d->err == ERR_CORRUPT && strstr(d->why.text, "is truncated") != NULL ? ERR_CLOSED : d->err;
    if (err == 0) {
        ck_assert(right);
        ck_assert_uint_eq(d->header.position.index, POSITION.index);
        ck_assert_uint_eq(d->header.config_index, 3);
        ck_assert_str_eq(d->header.members.list[0].name, "n1");
    }
    reader_free(d);
    return err;
}

static const char *const keys[] = {"a", "aa", "b", "longer than the others", "z"};

START_TEST(decoding_gives_back_what_was_encoded_in_pieces_of_any_size)
{
    struct bytes dump = a_dump(keys, 5);
    unsigned records = 0;

    for (size_t piece = 1; piece <= dump.size; piece++) {
        ck_assert_int_eq(read_in_pieces(bytes_view(&dump), piece, &records), 0);
        ck_assert_uint_eq(records, 5);
    }
    bytes_clear(&dump);
    dump = a_dump(keys, 0);
    ck_assert_uint_ge(dump.size, DUMP_BYTES_MIN);
    ck_assert_int_eq(read_in_pieces(bytes_view(&dump), 7, &records), 0);
    bytes_clear(&dump);
}
END_TEST

START_TEST(a_truncated_dump_is_never_complete)
{
    struct bytes dump = a_dump(keys, 5);
    unsigned records = 0;

    for (size_t size = 0; size < dump.size; size++)
        ck_assert_int_eq(read_in_pieces(view_of(dump.data, size), 16, &records), ERR_CLOSED);
    bytes_clear(&dump);
}
END_TEST

START_TEST(every_flipped_bit_is_found)
{
    struct bytes dump = a_dump(keys, 5);
    unsigned records = 0;

    for (size_t bit = 0; bit < 8 * dump.size; bit++) {
        dump.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        ck_assert_int_ne(read_in_pieces(bytes_view(&dump), 64, &records), 0);
        dump.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    ck_assert_int_eq(read_in_pieces(bytes_view(&dump), 64, &records), 0);
    bytes_clear(&dump);
}
END_TEST

START_TEST(order_and_limits_are_checked)
{
    static const char *const unordered[] = {"b", "a"};
    static const char *const twice[] = {"b", "b"};
    unsigned records = 0;
    struct bytes dump = a_dump(unordered, 2);

    ck_assert_int_eq(read_in_pieces(bytes_view(&dump), 64, &records), ERR_CORRUPT);
    bytes_clear(&dump);
    dump = a_dump(twice, 2);
    ck_assert_int_eq(read_in_pieces(bytes_view(&dump), 64, &records), ERR_CORRUPT);
    bytes_append(&dump, "x", 1);
    bytes_clear(&dump);
    dump = a_dump(keys, 2);
    bytes_append(&dump, "x", 1); /* after the end */
    ck_assert_int_eq(read_in_pieces(bytes_view(&dump), dump.size, &records), ERR_CORRUPT);
    bytes_clear(&dump);
}
END_TEST

/* A dump of two records and three staged ones. */
static struct bytes a_dump_amid_a_restore(void)
{
    struct dump_encoder e;
    struct dump_header h = a_header();
    struct bytes out;

    h.restoring = 50;
    bytes_init(&out, 1 << 20);
    e = dump_encode_header(&h, &out);
    for (unsigned i = 0; i < 5; i++) {
        struct record r = {.key = view_of_text(keys[i % 3]), .value = view_of_text("x"), .revision = i + 1};

        if (i == 2)
            dump_encode_staged(&e);
        if (i != 2)
            dump_encode_record(&e, &r);
    }
    dump_encode_end(&e);
    return out;
}

/* Whether a record with this start is read back from a dump with this metadata. */
static bool carries_start(struct metadata metadata, uint64_t started_ms)
{
    struct record r = {.key = view_of_text("k"), .revision = 1, .ttl_ms = 5, .started_ms = started_ms};
    struct bytes out = {.limit = 1 << 20};
    struct dump_header h = a_header();
    struct dump_encoder e;
    struct reader *in = NULL;
    bool is_read = false;

    h.metadata = metadata;
    e = dump_encode_header(&h, &out);
    dump_encode_record(&e, &r);
    dump_encode_end(&e);
    in = reader_of_view(bytes_view(&out));
    ck_assert(dump_read_header(in));
    is_read = reader_next(in, &r);
    if (is_read)
        ck_assert_uint_eq(r.started_ms, started_ms);
    reader_free(in);
    bytes_clear(&out);
    return is_read;
}

START_TEST(the_start_of_a_time_to_live_is_hashed_and_not_after_the_counter)
{
    const struct record first = {.key = view_of_text("k"), .revision = 1, .ttl_ms = 5, .started_ms = 1};
    struct record renewed = first;
    struct metadata metadata = {.format = FORMAT_ATTRIBUTES, .store_revision = 1};

    ck_assert(carries_start(metadata, 0));
    ck_assert(!carries_start(metadata, 1)); /* format 3 */
    metadata.format = FORMAT_HISTORY;
    metadata_restart(&metadata, 1, 0);
    metadata.elapsed_ms = 700;
    ck_assert(carries_start(metadata, 700));
    ck_assert(!carries_start(metadata, 701));
    renewed.started_ms++;
    ck_assert_uint_ne(content_record_hash(&first), content_record_hash(&renewed));
}
END_TEST

START_TEST(the_authentication_mode_survives_each_format)
{
    for (unsigned format = FORMAT_HISTORY; format <= FORMAT_PACKED; format++) {
        for (enum auth_mode mode = AUTH_MODE_NONE; mode <= AUTH_MODE_UNKNOWN; mode++) {
            struct dump_header h = a_header();
            struct bytes out = {.limit = BYTES_NO_LIMIT};
            struct dump_encoder e;
            struct reader *r = NULL;

            h.metadata.format = format;
            metadata_restart(&h.metadata, 1, 5000);
            dump_set_auth_mode(&h, mode);
            e = dump_encode_header(&h, &out);
            dump_encode_end(&e);
            r = reader_of_view(bytes_view(&out));
            ck_assert(dump_read_header(r));
            ck_assert_int_eq(dump_auth_mode(&r->header), mode);
            ck_assert_uint_eq(r->header.metadata.changed_ms, format == FORMAT_PACKED ? 5000 : 0);
            reader_free(r);
            bytes_clear(&out);
        }
    }
}
END_TEST

START_TEST(staged_records_follow_in_their_own_order)
{
    struct bytes dump = a_dump_amid_a_restore();
    struct reader *d = reader_of_view(bytes_view(&dump));
    struct record r;
    unsigned records[2] = {0, 0}, unused = 0;

    ck_assert(dump_read_header(d));
    while (reader_next(d, &r))
        records[r.staged]++;
    ck_assert_int_eq(d->err, 0);
    ck_assert_uint_eq(records[0], 2);
    ck_assert_uint_eq(records[1], 2);
    ck_assert_uint_eq(d->header.restoring, 50);
    reader_free(d);
    for (size_t size = 0; size < dump.size; size++)
        ck_assert_int_ne(read_in_pieces(view_of(dump.data, size), 16, &unused), 0);
    for (size_t bit = 0; bit < 8 * dump.size; bit++) {
        dump.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        ck_assert_int_ne(read_in_pieces(bytes_view(&dump), 64, &unused), 0);
        dump.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    bytes_clear(&dump);
}
END_TEST

START_TEST(errors_have_an_offset)
{
    struct bytes dump = a_dump(keys, 5);
    struct reader *d = reader_of_view(bytes_view(&dump));
    struct record r;

    dump.data[dump.size - 1] ^= 1;
    ck_assert(dump_read_header(d));
    while (reader_next(d, &r))
        ;
    ck_assert(!d->ended);
    ck_assert_uint_eq(d->offset, dump.size);
    ck_assert_ptr_nonnull(
        strstr(d->why.text, "after 5 records: the checksum in the trailer does not match the preceding data"));
    reader_free(d);
    bytes_clear(&dump);
}
END_TEST

START_TEST(another_format_is_not_called_corruption)
{
    struct bytes dump = a_dump(keys, 1);
    unsigned records = 0;

    codec_put_u32(dump.data + 8, DUMP_FORMAT + 1);
    ck_assert_int_eq(read_in_pieces(bytes_view(&dump), 64, &records), ERR_FORMAT);
    dump.data[10] = 1; /* curl -d has removed the zero bytes */
    ck_assert_int_eq(read_in_pieces(bytes_view(&dump), 64, &records), ERR_CORRUPT);
    bytes_clear(&dump);
    ck_assert_int_eq(read_in_pieces(view_of_text("this is not a dump at all"), 64, &records), ERR_FORMAT);
}
END_TEST

/* Whether it is taken as a backup, which must not depend on whether its size is known. */
static bool is_backup(struct view in)
{
    struct reader *readers[] = {reader_of_view(in), reader_of_pieces(&(struct pieces){in, 7})};
    struct record r;
    bool taken[2];

    for (unsigned i = 0; i < 2; i++) {
        reader_begin_backup(readers[i]);
        while (reader_next(readers[i], &r))
            ;
        taken[i] = readers[i]->err == 0;
        reader_free(readers[i]);
    }
    ck_assert(taken[0] == taken[1]);
    return taken[0];
}

static void seal(struct bytes *dump, char padding, size_t block)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];

    while (dump->size % block != 0)
        bytes_append_char(dump, padding);
    bytes_append(dump, SHA256(dump->data, dump->size, digest), sizeof digest);
}

START_TEST(a_backup_of_any_size_may_be_sealed_but_no_snapshot)
{
    static const uint8_t value[512];
    struct dump_header h = a_header();
    unsigned records = 0;

    for (size_t size = 0; size < sizeof value; size++) {
        struct bytes dump = {.limit = 1 << 20};
        struct dump_encoder e = dump_encode_header(&h, &dump);

        dump_encode_record(&e,
                           &(struct record){.key = view_of_text("k"), .value = view_of(value, size), .revision = 1});
        dump_encode_end(&e);
        ck_assert(is_backup(bytes_view(&dump)));
        seal(&dump, 0, 512);
        ck_assert(is_backup(bytes_view(&dump)));
        ck_assert_int_eq(read_in_pieces(bytes_view(&dump), 64, &records), ERR_CORRUPT);
        bytes_clear(&dump);
    }
}
END_TEST

START_TEST(nothing_but_a_whole_seal_may_follow_a_backup)
{
    struct bytes dump = a_dump(keys, 5);
    size_t bare = dump.size;

    seal(&dump, 0, 512);
    for (size_t at = bare; at < dump.size; at++) {
        ck_assert(is_backup(view_of(dump.data, at)) == (at == bare));
        dump.data[at] ^= 1;
        ck_assert(!is_backup(bytes_view(&dump)));
        dump.data[at] ^= 1;
    }
    bytes_append_char(&dump, 0);
    ck_assert(!is_backup(bytes_view(&dump)));
    dump.size = bare;
    seal(&dump, 'x', 512);
    ck_assert(!is_backup(bytes_view(&dump)));
    dump.size = bare;
    seal(&dump, 0, 1024);
    ck_assert(!is_backup(bytes_view(&dump)));
    bytes_clear(&dump);
}
END_TEST

/* ---- the frames that carry it ---- */

static struct chunk a_chunk(void)
{
    return (struct chunk){.from = 1,
                          .to = 2,
                          .term = 9,
                          .dump = {.pos = POSITION, .size = 1000, .checksum = 77},
                          .offset = 500,
                          .bytes = view_of_text("some bytes")};
}

static enum err chunk_through(struct chunk in, struct chunk *out, struct bytes *b)
{
    bytes_init(b, 1 << 20);
    chunk_encode(&in, b);
    bytes_append(b, in.bytes.data, in.bytes.size);
    return chunk_decode(bytes_view(b), out);
}

START_TEST(a_chunk_arrives_as_it_was_sent)
{
    struct chunk in = a_chunk(), out;
    struct bytes b;

    ck_assert_int_eq(chunk_through(in, &out, &b), 0);
    ck_assert_uint_eq(out.from, 1);
    ck_assert_uint_eq(out.to, 2);
    ck_assert_uint_eq(out.term, 9);
    ck_assert(dump_id_equal(&out.dump, &in.dump));
    ck_assert_uint_eq(out.offset, 500);
    ck_assert(view_equal(out.bytes, in.bytes));
    for (size_t size = 0; size < b.size - in.bytes.size; size++)
        ck_assert_int_eq(chunk_decode(view_of(b.data, size), &out), ERR_MALFORMED);
    bytes_clear(&b);
}
END_TEST

START_TEST(a_chunk_does_not_reach_beyond_its_dump)
{
    struct chunk in = a_chunk(), out;
    struct bytes b;

    in.offset = 1000 - in.bytes.size;
    ck_assert_int_eq(chunk_through(in, &out, &b), 0);
    bytes_clear(&b);
    in.offset++;
    ck_assert_int_eq(chunk_through(in, &out, &b), ERR_MALFORMED);
    bytes_clear(&b);
}
END_TEST

START_TEST(a_response_to_a_chunk_arrives_as_it_was_sent)
{
    struct chunk_taken in = {.from = 2, .to = 1, .dump = a_chunk().dump, .offset = 510}, out;
    struct bytes b;

    bytes_init(&b, 200);
    chunk_taken_encode(&in, &b);
    ck_assert_int_eq(chunk_taken_decode(bytes_view(&b), &out), 0);
    ck_assert_uint_eq(out.from, 2);
    ck_assert_uint_eq(out.offset, 510);
    ck_assert(dump_id_equal(&out.dump, &in.dump));
    bytes_append_char(&b, 'x');
    ck_assert_int_eq(chunk_taken_decode(bytes_view(&b), &out), ERR_MALFORMED);
    bytes_clear(&b);
}
END_TEST

/* raftd-security(7), Giving up authentication. */
START_TEST(only_an_explicit_act_lowers_the_recorded_auth_mode)
{
    static const struct options none = {}, users = {.users = "f"}, ca = {.tls_client_ca = "f"};
    static const struct options etcd_ca = {.tls_client_ca = "f", .tls_policy.needs_certificate = true};
    static const struct options etcd_users = {.users = "f", .tls_client_ca = "f", .tls_policy.needs_certificate = true};
    static const struct options ignoring = {.ignore_backup_auth = true};
    static const struct options ignoring_ca = {.tls_client_ca = "f", .ignore_backup_auth = true};
    static const struct {
        enum auth_mode before;
        const struct options *options;
        enum auth_mode after;
    } rows[] = {
        {AUTH_MODE_NONE, &none, AUTH_MODE_NONE},           {AUTH_MODE_NONE, &ca, AUTH_MODE_CERTIFICATES},
        {AUTH_MODE_NONE, &etcd_ca, AUTH_MODE_NONE},        {AUTH_MODE_NONE, &etcd_users, AUTH_MODE_USERS},
        {AUTH_MODE_CERTIFICATES, &users, AUTH_MODE_USERS}, {AUTH_MODE_CERTIFICATES, &etcd_ca, AUTH_MODE_CERTIFICATES},
        {AUTH_MODE_USERS, &none, AUTH_MODE_USERS},         {AUTH_MODE_USERS, &ca, AUTH_MODE_USERS},
        {AUTH_MODE_USERS, &ignoring, AUTH_MODE_NONE},      {AUTH_MODE_USERS, &ignoring_ca, AUTH_MODE_CERTIFICATES},
        {AUTH_MODE_UNKNOWN, &none, AUTH_MODE_UNKNOWN},     {AUTH_MODE_UNKNOWN, &users, AUTH_MODE_USERS},
    };

    for (size_t i = 0; i < countof(rows); i++)
        ck_assert_msg(auth_mode_to_record(rows[i].before, rows[i].options) == rows[i].after, "row %zu", i);
}
END_TEST

TEST_MAIN("dump", decoding_gives_back_what_was_encoded_in_pieces_of_any_size, a_truncated_dump_is_never_complete,
          every_flipped_bit_is_found, order_and_limits_are_checked,
          the_start_of_a_time_to_live_is_hashed_and_not_after_the_counter, staged_records_follow_in_their_own_order,
          the_authentication_mode_survives_each_format, errors_have_an_offset, another_format_is_not_called_corruption,
          a_backup_of_any_size_may_be_sealed_but_no_snapshot, nothing_but_a_whole_seal_may_follow_a_backup,
          a_chunk_arrives_as_it_was_sent, a_chunk_does_not_reach_beyond_its_dump,
          a_response_to_a_chunk_arrives_as_it_was_sent, only_an_explicit_act_lowers_the_recorded_auth_mode)
