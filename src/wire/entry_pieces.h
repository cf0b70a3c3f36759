/* entry_pieces.h -- sends a large entry to a follower in pieces, with heartbeats between them.
 *
 * As a single frame, the entry would block its connection for longer than an election timeout. Its
 * bytes are therefore sent first, in FRAME_ENTRY_PIECE frames, each with a u32 offset and the bytes
 * from that offset on. FRAME_APPEND_OF_PIECES then carries the rest of the append message. If a
 * piece is missing, as after a reconnection, the append is dropped, and the Raft core retransmits
 * it like any lost message. */
#ifndef WIRE_ENTRY_PIECES_H
#define WIRE_ENTRY_PIECES_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "wire/message.h"

/* Appends the header of a piece, which is the piece's offset within the entry. */
void entry_pieces_encode_offset(uint32_t offset, struct bytes *out);

/* Adds a piece to *collected, which holds the pieces of one connection and is initially empty.
 * Returns 0 or ERR_MALFORMED. */
enum err entry_pieces_add(struct bytes *collected, struct view piece);
/* Decodes the payload of a FRAME_APPEND_OF_PIECES like message_decode. The message's entry is taken
 * from the pieces in *collected, and the memory of *collected is freed. Returns ERR_NOT_FOUND if a
 * piece is missing. */
enum err entry_pieces_decode_append(struct bytes *collected, struct view append, struct incoming *in);

#endif
