#include "wire/entry.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/codec.h"
#include "base/err.h"
#include "wire/limits.h"

static_assert(ENTRY_AT_RESERVED + 3 == ENTRY_HEADER_SIZE, "the header ends with three reserved bytes");

void entry_position_walk(struct codec *c, uint64_t *index_or_term)
{
    codec_u64(c, index_or_term);
    codec_require(c, *index_or_term < ENTRY_POSITION_LIMIT);
}

/* The position, size and type, bound to the payload: a header in front of another entry's payload
 * does not verify. */
static uint64_t header_checksum(const uint8_t *bytes, uint64_t payload_checksum)
{
    return checksum(bytes + ENTRY_AT_INDEX, ENTRY_HEADER_SIZE - ENTRY_AT_INDEX, payload_checksum);
}

struct entry *entry_new(enum raft_entry_type type, uint32_t payload_size)
{
    CHECK(payload_size <= ENTRY_PAYLOAD_MAX);

    struct entry *e = xmalloc(sizeof *e + ENTRY_HEADER_SIZE + payload_size);

    atomic_init(&e->refs, 1);
    e->size = ENTRY_HEADER_SIZE + payload_size;
    e->payload_checksum = 0;
    e->cost = (struct cost){.logged = e->size};
    memset(e->bytes, 0, ENTRY_HEADER_SIZE);
    codec_put_u32(e->bytes + ENTRY_AT_SIZE, payload_size);
    e->bytes[ENTRY_AT_TYPE] = (uint8_t)type;
    return e;
}

uint8_t *entry_payload_buffer(struct entry *e)
{
    return e->bytes + ENTRY_HEADER_SIZE;
}

void entry_finish(struct entry *e)
{
    e->payload_checksum = checksum(e->bytes + ENTRY_HEADER_SIZE, e->size - ENTRY_HEADER_SIZE, 0);
}

void entry_stamp(struct entry *e, struct raft_pos pos)
{
    codec_put_u64(e->bytes + ENTRY_AT_INDEX, pos.index);
    codec_put_u64(e->bytes + ENTRY_AT_TERM, pos.term);
    codec_put_u64(e->bytes + ENTRY_AT_CHECKSUM, header_checksum(e->bytes, e->payload_checksum));
}

struct entry *entry_ref(struct entry *e)
{
    /* The caller holds a reference, so no memory order is needed. */
    unsigned before = atomic_fetch_add_explicit(&e->refs, 1, memory_order_relaxed);

    CHECK(before > 0);
    return e;
}

void entry_unref(struct entry *e)
{
    if (e == NULL)
        return;

    /* All uses of the entry by other threads happen before it is freed. */
    unsigned before = atomic_fetch_sub_explicit(&e->refs, 1, memory_order_acq_rel);

    CHECK(before > 0);
    if (before == 1)
        free(e);
}

/* Whether the type is known and the reserved bytes are 0. */
static bool header_valid(const uint8_t *header, uint32_t payload_size)
{
    static const uint8_t reserved[ENTRY_HEADER_SIZE - ENTRY_AT_RESERVED];

    if (memcmp(header + ENTRY_AT_RESERVED, reserved, sizeof reserved) != 0)
        return false;
    switch ((enum raft_entry_type)header[ENTRY_AT_TYPE]) {
    case RAFT_NOOP:
        return payload_size == 0;
    case RAFT_COMMAND:
    case RAFT_CONFIG:
        return true;
    }
    return false;
}

enum err entry_decode(struct view *in, struct entry **out)
{
    if (in->size < ENTRY_HEADER_SIZE)
        return ERR_MALFORMED;

    const uint8_t *bytes = in->data;
    uint32_t payload_size = codec_get_u32(bytes + ENTRY_AT_SIZE);

    if (payload_size > ENTRY_PAYLOAD_MAX || payload_size > in->size - ENTRY_HEADER_SIZE)
        return ERR_MALFORMED;

    uint64_t payload_checksum = checksum(bytes + ENTRY_HEADER_SIZE, payload_size, 0);

    if (codec_get_u64(bytes + ENTRY_AT_CHECKSUM) != header_checksum(bytes, payload_checksum))
        return ERR_CORRUPT;
    if (!header_valid(bytes, payload_size))
        return ERR_MALFORMED;

    struct entry *e = entry_new((enum raft_entry_type)bytes[ENTRY_AT_TYPE], payload_size);

    e->payload_checksum = payload_checksum;
    memcpy(e->bytes, bytes, e->size);
    in->data += e->size;
    in->size -= e->size;
    *out = e;
    return 0;
}
