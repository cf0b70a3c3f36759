/* message.h -- encodes and decodes Raft messages (struct raft_message). */
#ifndef WIRE_MESSAGE_H
#define WIRE_MESSAGE_H

#include "base/bytes.h"
#include "base/err.h"
#include "raft/raft.h"
#include "wire/entry.h"

/* Returns the fields (raft/field.h) that follow the term in a message of this type, on the wire and
 * in recordings. For the value 0, which is not a message type, the list is empty. */
const struct raft_field *message_fields(enum raft_message_type type);

/* Appends the fixed part of a message to `out`. In an AppendEntries frame, the message's entries
 * follow the fixed part, with their encoding (entry.h) unchanged. */
void message_encode(const struct raft_message *in, struct bytes *out);

/* A decoded message with its entries. Each receiver thread has one such struct, and reuses it for
 * each frame. */
struct incoming {
    struct raft_message message; /* in an append, message.append.heads points to `heads` below */
    unsigned count;
    struct raft_head heads[RAFT_APPEND_MAX];
    struct entry *entries[RAFT_APPEND_MAX]; /* one reference each, owned by this struct */
    /* The decoded configuration of each configuration entry, or NULL. This struct owns them. */
    struct raft_config *configs[RAFT_APPEND_MAX];
};

struct incoming *incoming_new(void);
void incoming_clear(struct incoming *in); /* releases the entries, keeps the memory */
void incoming_free(struct incoming *in);

/* Decodes a frame's payload into *in. On ERR_MALFORMED or ERR_CORRUPT, *in is cleared. A message is
 * malformed if it has:
 * - an unknown type, or missing or extra bytes
 * - more than RAFT_APPEND_MAX entries
 * - entries whose indexes are not consecutive, starting at prev.index + 1
 * - an entry whose term is below the preceding entry's term, or above the message's term
 * - a configuration that does not decode
 * - an id of 2^53 or more, or a term or index of 2^62 or more */
enum err message_decode(struct view payload, struct incoming *in);

#endif
