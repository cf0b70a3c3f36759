#include "wire/old/old_lease.h"

#include <string.h>

#include "base/check.h"

#define FILLER 0xff

bool old_lease_is_key(struct view bytes)
{
    if (bytes.size != OLD_LEASE_KEY_SIZE)
        return false;
    for (unsigned i = 0; i < OLD_KEY_MAX; i++) {
        if (bytes.data[i] != FILLER)
            return false;
    }
    return true;
}

struct view old_lease_encode(struct record_name name, uint8_t buffer[OLD_LEASE_KEY_SIZE])
{
    if (!name.is_lease)
        return name.key;
    CHECK(name.key.size == RECORD_LEASE_KEY_SIZE);
    memset(buffer, FILLER, OLD_KEY_MAX);
    memcpy(buffer + OLD_KEY_MAX, name.key.data, RECORD_LEASE_KEY_SIZE);
    return view_of(buffer, OLD_LEASE_KEY_SIZE);
}

struct record_name old_lease_decode(struct view bytes)
{
    if (!old_lease_is_key(bytes))
        return (struct record_name){.key = bytes};
    return (struct record_name){.key = view_of(bytes.data + OLD_KEY_MAX, RECORD_LEASE_KEY_SIZE), .is_lease = true};
}

void old_lease_decode_key(struct record *r)
{
    record_set_name(r, old_lease_decode(r->key));
}
