#include "wire/record.h"

#include <string.h>

#include "base/codec.h"

uint64_t record_encode(const struct record *r, uint8_t extension[RECORD_EXTENSION_SIZE])
{
    if (r->version <= 1 && r->lease == 0 && r->ttl_ms == 0)
        return r->index;
    codec_put_u64(extension, r->version > 1 ? r->created : r->index);
    codec_put_u64(extension + 8, r->version > 1 ? r->version : 1);
    codec_put_u64(extension + 16, r->lease);
    codec_put_u64(extension + 24, r->ttl_ms);
    return r->index | RECORD_EXTENDED;
}

size_t record_extension_size(uint64_t encoded_index)
{
    return (encoded_index & RECORD_EXTENDED) != 0 ? RECORD_EXTENSION_SIZE : 0;
}

void record_decode(uint64_t encoded_index, const uint8_t *extension, struct record *r)
{
    bool extended = (encoded_index & RECORD_EXTENDED) != 0;

    r->index = encoded_index & ~RECORD_EXTENDED;
    r->created = extended ? codec_get_u64(extension) : r->index;
    r->version = extended ? codec_get_u64(extension + 8) : 1;
    r->lease = extended ? codec_get_u64(extension + 16) : 0;
    r->ttl_ms = extended ? codec_get_u64(extension + 24) : 0;
}

struct view record_lease_key(uint64_t id, uint8_t buffer[RECORD_KEY_MAX])
{
    memset(buffer, 0xff, COMMAND_KEY_MAX);
    codec_put_u64(buffer + COMMAND_KEY_MAX, id);
    return view_of(buffer, RECORD_KEY_MAX);
}

uint64_t record_lease_id(struct view key)
{
    uint64_t id = key.size == RECORD_KEY_MAX ? codec_get_u64(key.data + COMMAND_KEY_MAX) : 0;
    uint8_t buffer[RECORD_KEY_MAX];

    return id != 0 && view_equal(key, record_lease_key(id, buffer)) ? id : 0;
}

bool record_key_is_valid(struct view key)
{
    return (key.size > 0 && key.size <= COMMAND_KEY_MAX) || record_lease_id(key) != 0;
}

bool record_raises_revision(struct view key)
{
    return key.size <= COMMAND_KEY_MAX || record_lease_id(key) == RECORD_LEASE_REVISION;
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
