#include "wire/content.h"

#include "base/checksum.h"
#include "wire/old_lease.h"

uint64_t content_record_hash(const struct record *r)
{
    uint8_t extension[RECORD_EXTENSION_SIZE], buffer[OLD_LEASE_KEY_SIZE];
    /* A lease has the same hash in all formats, so a changeover need not change the sum. */
    const struct view key = old_lease_encode(record_name_of(r), buffer);
    const size_t extension_size = record_extension_size(record_encode(r, extension));
    uint64_t seed = r->revision;

    /* A record without attributes has the hash that it has in store format 3. */
    if (extension_size > 0)
        seed = checksum(extension, extension_size, r->revision);
    return checksum(r->value.data, r->value.size, checksum(key.data, key.size, seed));
}

uint64_t content_config_hash(raft_index index, const struct members *members)
{
    struct bytes encoded = {.limit = MEMBERS_SIZE_MAX};
    uint64_t hash = 0;

    if (index == 0)
        return 0; /* none yet */
    members_encode(members, &encoded);
    hash = checksum(encoded.data, encoded.size, index);
    bytes_clear(&encoded);
    return hash;
}
