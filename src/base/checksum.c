#include "base/checksum.h"

#include <xxhash.h>

#include "base/check.h"
#include "base/limits.h"

/* The same functions with the widest registers of the processor. Only some builds of the library
 * have them; otherwise their addresses are NULL. */
[[gnu::weak]]
XXH64_hash_t XXH3_64bits_withSeed_dispatch(const void *data, size_t size, XXH64_hash_t seed);
[[gnu::weak]]
XXH_errorcode XXH3_64bits_update_dispatch(XXH3_state_t *state, const void *data, size_t size);

uint64_t checksum(const void *data, size_t size, uint64_t seed)
{
    if (size >= CHECKSUM_DISPATCH_MIN && XXH3_64bits_withSeed_dispatch != NULL)
        return XXH3_64bits_withSeed_dispatch(data, size, seed);
    return XXH3_64bits_withSeed(data, size, seed);
}

/* A struct checksum_stream is the library's state. That needs an alignment of 64 bytes, which only
 * its own allocator guarantees. */
struct checksum_stream *checksum_stream_new(uint64_t seed)
{
    struct checksum_stream *s = (struct checksum_stream *)XXH3_createState();

    if (s == NULL)
        DIE("out of memory: cannot allocate a checksum");
    checksum_stream_reset(s, seed);
    return s;
}

void checksum_stream_reset(struct checksum_stream *s, uint64_t seed)
{
    CHECK(XXH3_64bits_reset_withSeed((XXH3_state_t *)s, seed) == XXH_OK);
}

void checksum_stream_add(struct checksum_stream *s, const void *data, size_t size)
{
    if (size == 0)
        return;
    if (XXH3_64bits_update_dispatch != NULL)
        CHECK(XXH3_64bits_update_dispatch((XXH3_state_t *)s, data, size) == XXH_OK);
    else
        CHECK(XXH3_64bits_update((XXH3_state_t *)s, data, size) == XXH_OK);
}

uint64_t checksum_stream_value(const struct checksum_stream *s)
{
    return XXH3_64bits_digest((const XXH3_state_t *)s);
}

void checksum_stream_free(struct checksum_stream *s)
{
    XXH3_freeState((XXH3_state_t *)s);
}
