/* origin.h -- when a revision was made, and by whom. Log entries, history rows and change lists
 * share its encoding. */
#ifndef WIRE_ORIGIN_H
#define WIRE_ORIGIN_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/codec.h"
#include "wire/limits.h"

struct origin {
    uint64_t time_ms;   /* Unix time, by the leader's wall clock; 0: unknown */
    struct view user;   /* empty if the cluster has no users, or if raftd itself made the change */
    struct view client; /* the client's address, without the port; empty: raftd itself */
};

static inline void origin_walk(struct codec *c, struct origin *o)
{
    uint8_t user_size = 0, client_size = 0;

    if (!c->decoding) {
        codec_require(c, o->user.size <= ORIGIN_TEXT_MAX && o->client.size <= ORIGIN_TEXT_MAX);
        user_size = (uint8_t)o->user.size;
        client_size = (uint8_t)o->client.size;
    }
    codec_u64(c, &o->time_ms);
    codec_u8(c, &user_size);
    codec_u8(c, &client_size);
    codec_bytes(c, &o->user, user_size);
    codec_bytes(c, &o->client, client_size);
}

/* Returns the encoded size. */
static inline size_t origin_size(const struct origin *o)
{
    return 8 + 1 + 1 + o->user.size + o->client.size;
}

#endif
