#include "wire/record.h"

#include <string.h>

#include "base/check.h"
#include "base/codec.h"
#include "wire/limits.h"

#define ATTRIBUTES_SIZE 32u /* of an extension, before started_ms */

int record_name_compare(struct record_name a, struct record_name b)
{
    if (a.is_lease != b.is_lease)
        return a.is_lease ? 1 : -1;
    return view_compare(a.key, b.key);
}

bool record_name_is_valid(struct record_name name)
{
    if (name.is_lease)
        return name.key.size == RECORD_LEASE_KEY_SIZE && record_lease_id(name.key) != 0;
    return name.key.size > 0 && name.key.size <= COMMAND_KEY_MAX;
}

struct view record_lease_key(uint64_t id, uint8_t buffer[RECORD_LEASE_KEY_SIZE])
{
    codec_put_u64(buffer, id);
    return view_of(buffer, RECORD_LEASE_KEY_SIZE);
}

uint64_t record_lease_id(struct view key)
{
    CHECK(key.size == RECORD_LEASE_KEY_SIZE);
    return codec_get_u64(key.data);
}

bool record_is_as_created(const struct record *r)
{
    return r->version <= 1 && (r->created == 0 || r->created == r->revision);
}

uint64_t record_visible_lease(const struct record *r)
{
    return r->ttl_ms != 0 ? r->revision : r->lease;
}

bool record_expiry_is_valid(const struct record *r)
{
    if (r->ttl_ms == 0 && r->started_ms != 0)
        return false;
    if (r->lease == 0)
        return r->ttl_ms <= RECORD_TTL_MAX_MS;
    return r->ttl_ms == 0 && !r->is_lease;
}

uint64_t record_encode(const struct record *r, uint8_t extension[RECORD_EXTENSION_SIZE])
{
    if (record_is_as_created(r) && r->lease == 0 && r->ttl_ms == 0)
        return r->revision;
    codec_put_u64(extension, r->created != 0 ? r->created : r->revision);
    codec_put_u64(extension + 8, r->version != 0 ? r->version : 1);
    codec_put_u64(extension + 16, r->lease);
    codec_put_u64(extension + 24, r->ttl_ms);
    if (r->started_ms == 0)
        return r->revision | RECORD_EXTENDED;
    codec_put_u64(extension + ATTRIBUTES_SIZE, r->started_ms);
    return r->revision | RECORD_EXTENDED | RECORD_STARTED;
}

size_t record_extension_size(uint64_t encoded_revision)
{
    if ((encoded_revision & RECORD_EXTENDED) == 0)
        return 0;
    return (encoded_revision & RECORD_STARTED) != 0 ? RECORD_EXTENSION_SIZE : ATTRIBUTES_SIZE;
}

void record_decode(uint64_t encoded_revision, const uint8_t *extension, struct record *r)
{
    r->revision = encoded_revision & ~RECORD_EXTENDED;
    r->started_ms = 0;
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
    if ((encoded_revision & RECORD_STARTED) != 0) {
        r->revision &= ~RECORD_STARTED;
        r->started_ms = codec_get_u64(extension + ATTRIBUTES_SIZE);
    }
}

struct record *record_copy(const struct record *r)
{
    struct record *copy = xmalloc(sizeof *copy + r->key.size + r->value.size);
    uint8_t *bytes = (uint8_t *)(copy + 1);

    *copy = *r;
    copy->key.data = memcpy(bytes, r->key.data, r->key.size);
    copy->value.data = bytes + r->key.size;
    if (r->value.size > 0)
        memcpy(bytes + r->key.size, r->value.data, r->value.size);
    return copy;
}

uint8_t *record_append_head(struct bytes *list, const struct record *r)
{
    if (bytes_reserve(list, sizeof *r + r->key.size + r->value.size) == NULL)
        return NULL;
    bytes_append(list, r, sizeof *r);
    bytes_append(list, r->key.data, r->key.size);
    list->size += r->value.size;
    return list->data + list->size - r->value.size;
}

void record_append(struct bytes *list, const struct record *r)
{
    uint8_t *value = record_append_head(list, r);

    if (value != NULL && r->value.size > 0)
        memcpy(value, r->value.data, r->value.size);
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
