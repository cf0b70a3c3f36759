#include "wire/snapshot_transfer.h"

#include "base/codec.h"
#include "base/err.h"
#include "wire/dump.h"
#include "wire/entry.h"
#include "wire/limits.h"
#include "wire/members.h"

bool dump_id_equal(const struct dump_id *a, const struct dump_id *b)
{
    return a->pos.index == b->pos.index && a->pos.term == b->pos.term && a->size == b->size &&
           a->checksum == b->checksum;
}

static void walk_dump_id(struct codec *c, struct dump_id *d)
{
    entry_position_walk(c, &d->pos.index);
    entry_position_walk(c, &d->pos.term);
    codec_u64(c, &d->size);
    codec_u64(c, &d->checksum);
    codec_require(c, d->pos.index > 0 && d->pos.term > 0);
    codec_require(c, d->size >= DUMP_BYTES_MIN && d->size <= DUMP_BYTES_MAX);
}

static void walk_chunk(struct codec *c, struct chunk *k)
{
    member_id_walk(c, &k->from);
    member_id_walk(c, &k->to);
    entry_position_walk(c, &k->term);
    walk_dump_id(c, &k->dump);
    codec_u64(c, &k->offset);
    codec_require(c, k->term > 0 && k->offset <= k->dump.size);
}

CODEC_DEFINE_ENCODE(chunk, chunk, walk_chunk)

enum err chunk_decode(struct view payload, struct chunk *out)
{
    struct codec codec = codec_decoder(payload);
    struct chunk c = {};

    walk_chunk(&codec, &c);
    if (codec.err != 0)
        return codec.err;
    c.bytes = codec.in; /* the rest of the payload */
    if (c.bytes.size > SNAPSHOT_CHUNK_BYTES_MAX || c.bytes.size > c.dump.size - c.offset)
        return ERR_MALFORMED;
    *out = c;
    return 0;
}

static void walk_taken(struct codec *c, struct chunk_taken *t)
{
    member_id_walk(c, &t->from);
    member_id_walk(c, &t->to);
    walk_dump_id(c, &t->dump);
    codec_u64(c, &t->offset);
    codec_require(c, t->offset <= t->dump.size);
}
CODEC_DEFINE(chunk_taken, walk_taken)
