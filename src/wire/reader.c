#include "wire/reader.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "base/text.h"
#include "wire/compression.h"
#include "wire/jsonl/json_line.h"
#include "wire/jsonl/jsonl.h"
#include "wire/limits.h"

#define BBOLT_MAGIC_AT (READER_BBOLT_MAGIC_END - sizeof(uint32_t))

struct reader *reader_new(reader_source *source, void *context, uint64_t size)
{
    struct reader *r = xcalloc(1, sizeof *r);

    r->source = source;
    r->context = context;
    r->size = size;
    bytes_init(&r->buffer, BYTES_NO_LIMIT); /* the formats limit a record and a line */
    bytes_init(&r->key, COMMAND_KEY_MAX);
    bytes_init(&r->last_key, COMMAND_KEY_MAX);
    bytes_init(&r->texts, BYTES_NO_LIMIT);
    bytes_init(&r->value, BYTES_NO_LIMIT);
    return r;
}

struct reader *reader_of_view(struct view all)
{
    struct reader *r = reader_new(NULL, NULL, all.size);

    r->rest = all;
    return r;
}

/* The text before an invalid character is delivered first, so that the error has its line. */
static size_t from_utf16(struct reader *r, void *out, size_t size)
{
    struct reader *in = r->encoded;
    const bool has_character = reader_has(in, 2 * sizeof(uint16_t)); /* even if it is a pair */
    const size_t piece_size = MIN(in->rest.size, size / 2);          /* so that the text fits */
    struct view rest = view_of(in->rest.data, piece_size);
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};
    struct why why = {UNICODE_NOT_TEXT};

    if (!has_character && in->err != 0) {
        r->err = in->err;
        r->why = in->why;
        return 0;
    }
    (void)unicode_convert(r->encoding, &rest, &text, &why);
    (void)reader_take(in, piece_size - rest.size);
    if (text.size > 0)
        memcpy(out, text.data, text.size);
    else if (rest.size > 0)
        (void)reader_fail(r, ERR_MALFORMED, why.text);
    return text.size;
}

struct reader *reader_of_file(struct reader *bytes)
{
    (void)reader_has(bytes, sizeof(uint16_t));
    struct view rest = bytes->rest;
    const enum unicode_mark mark = unicode_take_mark(&rest);

    if (!unicode_is_utf16(mark))
        return bytes;
    struct reader *r = reader_new(from_utf16, NULL, 0);

    (void)reader_take(bytes, bytes->rest.size - rest.size);
    r->encoded = bytes;
    r->encoding = mark;
    return r;
}

void reader_free(struct reader *r)
{
    if (r->encoded != NULL)
        reader_free(r->encoded);
    bytes_clear(&r->buffer);
    bytes_clear(&r->key);
    bytes_clear(&r->last_key);
    bytes_clear(&r->texts);
    bytes_clear(&r->value);
    checksum_stream_free(r->sum);
    checksum_stream_free(r->trimmed_sum);
    EVP_MD_CTX_free(r->seal);
    free(r);
}

bool reader_has_bbolt(struct reader *r)
{
    if (!reader_has(r, READER_BBOLT_MAGIC_END))
        return false;
    /* The file begins with the number of its first page. */
    return codec_get_u64(r->rest.data) == 0 && codec_get_u32(r->rest.data + BBOLT_MAGIC_AT) == READER_BBOLT_MAGIC;
}

bool reader_begin_backup(struct reader *r)
{
    struct view magic = view_of_text(DUMP_MAGIC);

    if (!reader_has(r, magic.size) && r->rest.size == 0)
        return reader_fail(r, ERR_CORRUPT, "it is empty");
    if (reader_has_bbolt(r))
        return reader_fail(r, ERR_FORMAT, JSON_LINE_ETCD);
    /* All else is read as lines, whose errors name the expected formats. */
    if (!view_starts_with(magic, view_of(r->rest.data, MIN(r->rest.size, magic.size))))
        return jsonl_read_header(r);
    if (r->encoded != NULL)
        return reader_fail(r, ERR_CORRUPT,
                           "it is a dump corrupted by PowerShell's > redirection: fetch it again with curl -o FILE");
    /* SHA-256 takes longer than all other checks, and most sizes rule a seal out. */
    if (r->size == 0 || r->size % DUMP_SEAL_BLOCK == DUMP_SEAL_SIZE) {
        r->seal = EVP_MD_CTX_new();
        CHECK_ALLOC(r->seal != NULL);
        CHECK_ALLOC(EVP_DigestInit(r->seal, EVP_sha256()) == 1);
    }
    return dump_read_header(r);
}

bool reader_next_stored(struct reader *r, struct record *out)
{
    bool found = false;

    if (r->ended)
        return false;
    found = r->in_lines ? jsonl_read_record(r, out) : dump_read_record(r, out);
    if (!found)
        return false;
    if (!out->is_lease && !out->staged)
        r->keys++;
    return true;
}

bool reader_next(struct reader *r, struct record *out)
{
    if (!reader_next_stored(r, out))
        return false;
    compression_expand(out, &r->value);
    return true;
}

bool reader_has(struct reader *r, size_t size)
{
    while (r->rest.size < size && r->source != NULL && r->err == 0) {
        size_t got = 0;

        bytes_consume(&r->buffer, r->buffer.size - r->rest.size);
        got = r->source(r, bytes_reserve(&r->buffer, READER_PIECE_BYTES), READER_PIECE_BYTES);
        r->received += got;
        r->buffer.size += got;
        r->rest = bytes_view(&r->buffer);
        if (got == 0)
            r->source = NULL;
        if (r->on_receive != NULL)
            r->on_receive(r->observer, r);
    }
    return r->err == 0 && r->rest.size >= size;
}

struct view reader_take(struct reader *r, size_t size)
{
    struct view taken = view_of(r->rest.data, size);

    CHECK(size <= r->rest.size);
    r->rest = view_of(r->rest.data + size, r->rest.size - size);
    r->offset += size;
    return taken;
}

bool reader_ascends(struct reader *r, struct record_name name)
{
    bool ascends = record_name_compare(r->last, name) < 0;

    bytes_reset(&r->last_key);
    bytes_append(&r->last_key, name.key.data, name.key.size);
    CHECK(!r->last_key.overflow);
    r->last = (struct record_name){bytes_view(&r->last_key), name.is_lease};
    return ascends;
}

bool reader_fail(struct reader *r, enum err err, const char *error)
{
    if (r->err != 0)
        return false; /* the first error counts */
    if (r->line > 0)
        r->err = why_set(&r->why, err, "line %" PRIu64 ": %s", r->line, error);
    else
        r->err = why_set(&r->why, err, "at byte %" PRIu64 ", after %" PRIu64 " record%s: %s", r->offset, r->count,
                         text_plural(r->count), error);
    return false;
}
