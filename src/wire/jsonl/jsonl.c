/* jsonl.c -- writes the lines of jsonl.h; jsonl_read.c reads them. */
#include "wire/jsonl/jsonl.h"

#include <inttypes.h>

#include "base/text.h"
#include "base/timestamp.h"
#include "wire/base64.h"
#include "wire/key.h"
#include "wire/old/old_lease.h"

static uint64_t seconds_rounded_up(uint64_t ms)
{
    return (ms + 999) / 1000;
}

static void append_ttl(struct bytes *out, const struct record *r)
{
    if (r->ttl_ms != 0)
        bytes_printf(out, ",\"ttl\":%" PRIu64, seconds_rounded_up(r->ttl_ms));
}

static void append_etag_and_ttl(struct bytes *out, const struct record *r)
{
    bytes_printf(out, ",\"etag\":%" PRIu64, r->revision);
    append_ttl(out, r);
}

static void append_key(struct bytes *out, struct view key)
{
    bytes_append_text(out, "{\"key\":\"");
    key_encode(out, key);
    bytes_append_char(out, '"');
}

void jsonl_append_head(struct bytes *out, const struct record *r)
{
    CHECK(!record_is_compressed(r));
    append_key(out, r->key);
    append_etag_and_ttl(out, r);
}

void jsonl_append_lease_ttl(struct bytes *out, uint64_t ttl_ms)
{
    if (ttl_ms != 0)
        bytes_printf(out, ",\"lease_ttl\":%" PRIu64, seconds_rounded_up(ttl_ms));
}

static void append_text_field(struct bytes *out, const char *name, struct view text)
{
    if (text.size == 0)
        return;
    bytes_printf(out, ",\"%s\":\"", name);
    text_json_escape(out, text);
    bytes_append_char(out, '"');
}

void jsonl_append_origin(struct bytes *out, const struct origin *origin)
{
    if (origin->time_ms != 0)
        bytes_printf(out, ",\"time\":\"%s\"", timestamp_of(origin->time_ms).text);
    append_text_field(out, "user", origin->user);
    append_text_field(out, "client", origin->client);
}

static void append_grant(struct bytes *out, const struct lease_grant *grant)
{
    bytes_printf(out, ",\"lease_etag\":%" PRIu64, grant->revision);
    jsonl_append_lease_ttl(out, grant->ttl_ms);
    append_text_field(out, "lease_owner", grant->owner);
}

void jsonl_append_details(struct bytes *out, const struct key_change *change)
{
    const struct record *r = &change->record;

    jsonl_append_origin(out, &change->origin);
    if (change->kind != KEY_SET)
        return;
    bytes_printf(out, ",\"created\":%" PRIu64 ",\"version\":%" PRIu64, r->created, r->version);
    if (r->ttl_ms != 0)
        bytes_printf(out, ",\"ttl_ms\":%" PRIu64, r->ttl_ms);
    if (r->lease != 0)
        bytes_printf(out, ",\"lease\":%" PRIu64, r->lease);
    if (change->grant.revision != 0)
        append_grant(out, &change->grant);
}

/* A piece ends after a whole character, or after the three bytes of a group of base64. */
static bool may_end_at(const struct jsonl_value *v, size_t end)
{
    if (end == v->value.size)
        return true;
    if (v->is_text)
        return (v->value.data[end] & 0xc0) != 0x80; /* that byte begins a character */
    return end % 3 == 0;
}

static void append_piece(struct bytes *out, const struct jsonl_value *v, size_t end)
{
    const struct view piece = view_of(v->value.data + v->sent, end - v->sent);

    if (v->is_text)
        text_json_escape(out, piece);
    else
        base64_encode(out, piece);
}

bool jsonl_append_value(struct bytes *out, struct jsonl_value *v, size_t max)
{
    size_t end = v->value.size - v->sent > max ? v->sent + max : v->value.size;

    if (v->sent == 0) {
        v->is_text = text_is_utf8(v->value);
        bytes_append_text(out, v->is_text ? ",\"value\":\"" : ",\"value_base64\":\"");
    }
    while (!may_end_at(v, end))
        end++;
    if (end > 0)
        append_piece(out, v, end);
    v->sent = end;
    if (end == v->value.size)
        bytes_append_text(out, "\"}\n");
    return end == v->value.size;
}

void jsonl_append(struct bytes *out, const struct record *r)
{
    jsonl_append_head(out, r);
    jsonl_append_value(out, &(struct jsonl_value){.value = r->value}, SIZE_MAX);
}

void jsonl_append_check(struct bytes *out, const struct record *r)
{
    jsonl_append_head(out, r);
    bytes_append_text(out, "}\n");
}

void jsonl_append_deletion(struct bytes *out, const struct record *r)
{
    jsonl_append_head(out, r);
    bytes_append_text(out, ",\"delete\":true}\n");
}

void jsonl_append_forced(struct bytes *out, const struct record *r)
{
    append_key(out, r->key);
    append_ttl(out, r);
    jsonl_append_value(out, &(struct jsonl_value){.value = r->value}, SIZE_MAX);
}

void jsonl_append_forced_deletion(struct bytes *out, struct view key)
{
    append_key(out, key);
    bytes_append_text(out, ",\"delete\":true}\n");
}

void jsonl_append_backup(struct bytes *out, enum jsonl_format format, const struct record *r)
{
    uint8_t buffer[OLD_LEASE_KEY_SIZE];

    if (format == JSONL_FORMAT_OLD)
        append_key(out, old_lease_encode(record_name_of(r), buffer));
    else if (r->is_lease)
        bytes_printf(out, "{\"lease_id\":%" PRIu64, record_lease_id(r->key));
    else
        append_key(out, r->key);
    append_etag_and_ttl(out, r);
    if (!record_is_as_created(r))
        bytes_printf(out, ",\"created\":%" PRIu64 ",\"version\":%" PRIu64, r->created, r->version);
    if (r->lease != 0)
        bytes_printf(out, ",\"lease\":%" PRIu64, r->lease);
    jsonl_append_value(out, &(struct jsonl_value){.value = r->value}, SIZE_MAX);
}

void jsonl_append_header(struct bytes *out, enum jsonl_format format, uint64_t cluster, uint64_t index, uint64_t term,
                         enum auth_mode auth)
{
    bytes_printf(out, "{\"raftd_backup\":%d,\"cluster\":%" PRIu64 ",\"index\":%" PRIu64 ",\"term\":%" PRIu64,
                 (int)format, cluster, index, term);
    if (auth != AUTH_MODE_UNKNOWN)
        bytes_printf(out, ",\"auth\":\"%s\"", auth_mode_name(auth));
    bytes_append_text(out, "}\n");
}

void jsonl_append_trailer(struct bytes *out, uint64_t count, uint64_t checksum)
{
    bytes_printf(out, "{\"count\":%" PRIu64 ",\"xxh3\":\"%016" PRIx64 "\"}\n", count, checksum);
}
