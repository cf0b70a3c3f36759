#include "wire/record.h"

#include <string.h>

#include "base/codec.h"

uint64_t record_shown_lease(const struct record *r)
{
    return r->ttl_ms != 0 ? r->revision : r->lease;
}

bool record_expiry_is_valid(const struct record *r)
{
    if (r->lease == 0)
        return r->ttl_ms <= RECORD_TTL_MAX_MS;
    return r->ttl_ms == 0 && r->key.size <= COMMAND_KEY_MAX;
}

uint64_t record_encode(const struct record *r, uint8_t extension[RECORD_EXTENSION_SIZE])
{
    bool is_first_version = r->version <= 1;

    if (is_first_version && r->lease == 0 && r->ttl_ms == 0)
        return r->revision;
    codec_put_u64(extension, is_first_version ? r->revision : r->created);
    codec_put_u64(extension + 8, is_first_version ? 1 : r->version);
    codec_put_u64(extension + 16, r->lease);
    codec_put_u64(extension + 24, r->ttl_ms);
    return r->revision | RECORD_EXTENDED;
}

size_t record_extension_size(uint64_t encoded_revision)
{
    return (encoded_revision & RECORD_EXTENDED) != 0 ? RECORD_EXTENSION_SIZE : 0;
}

void record_decode(uint64_t encoded_revision, const uint8_t *extension, struct record *r)
{
    r->revision = encoded_revision & ~RECORD_EXTENDED;
    if ((encoded_revision & RECORD_EXTENDED) == 0) {
        r->created = r->revision;
        r->version = 1;
        r->lease = 0;
        r->ttl_ms = 0;
        return;
    }
    r->created = codec_get_u64(extension);
    r->version = codec_get_u64(extension + 8);
    r->lease = codec_get_u64(extension + 16);
    r->ttl_ms = codec_get_u64(extension + 24);
}

struct view record_lease_key(uint64_t id, uint8_t buffer[RECORD_KEY_MAX])
{
    memset(buffer, 0xff, COMMAND_KEY_MAX);
    codec_put_u64(buffer + COMMAND_KEY_MAX, id);
    return view_of(buffer, RECORD_KEY_MAX);
}

uint64_t record_lease_id(struct view key)
{
    uint8_t buffer[RECORD_KEY_MAX];
    uint64_t id = 0;

    if (key.size != RECORD_KEY_MAX)
        return 0;
    id = codec_get_u64(key.data + COMMAND_KEY_MAX);
    return view_equal(key, record_lease_key(id, buffer)) ? id : 0;
}

bool record_key_is_valid(struct view key)
{
    return (key.size > 0 && key.size <= COMMAND_KEY_MAX) || record_lease_id(key) != 0;
}

bool record_raises_revision(struct view key)
{
    return key.size <= COMMAND_KEY_MAX || record_lease_id(key) == RECORD_RAISING_LEASE_ID;
}

void record_append(struct bytes *list, const struct record *r)
{
    bytes_append(list, r, sizeof *r);
    bytes_append(list, r->key.data, r->key.size);
    bytes_append(list, r->value.data, r->value.size);
}

bool record_take(struct view *rest, struct record *out)
{
    if (rest->size == 0)
        return false;
    memcpy(out, rest->data, sizeof *out);
    out->key.data = rest->data + sizeof *out;
    out->value.data = out->key.data + out->key.size;
    *rest = view_of(out->value.data + out->value.size, rest->size - sizeof *out - out->key.size - out->value.size);
    return true;
}
