/* message.h -- struct raft_message <-> bytes. */
#ifndef WIRE_MESSAGE_H
#define WIRE_MESSAGE_H

#include "base/bytes.h"
#include "raft/raft.h"
#include "wire/entry.h"

/* The fields that follow the term in a type of message, on the wire and in recordings. */
const struct raft_field *message_fields(enum raft_message_type type); /* raft/field.h; 0 has none */

/* Appends the fixed part. The frame then has the bytes of an append's entries unchanged (entry.h),
 * `count` of them. */
void message_encode(const struct raft_message *in, struct bytes *out);

/* A decoded message with its entries. A receiver has one and reuses it for each frame. */
struct incoming {
    struct raft_message message; /* append.heads points to `heads` */
    unsigned count;
    struct raft_head heads[RAFT_APPEND_MAX];
    struct entry *entries[RAFT_APPEND_MAX]; /* one reference each, owned by this struct */
    /* Of configuration entries, else NULL; owned by this struct. */
    struct raft_config *configs[RAFT_APPEND_MAX];
};

struct incoming *incoming_new(void);
void incoming_clear(struct incoming *in); /* releases the entries, keeps the memory */
void incoming_free(struct incoming *in);

/* Fills *in from a frame's payload. ERR_MALFORMED or ERR_CORRUPT leaves it cleared. Malformed are:
 * an unknown type, missing or extra bytes, more than RAFT_APPEND_MAX entries, entries whose index
 * does not follow prev.index or whose term decreases or exceeds the message's, a configuration that
 * does not decode, ids of 2^53 or more, terms or indexes of 2^62 or more. */
int message_decode(struct view payload, struct incoming *in);

#endif
