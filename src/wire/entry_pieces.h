/* entry_pieces.h -- a long entry goes to a follower in pieces, with heartbeats between them.
 *
 * In one frame it would keep its link silent for longer than an election timeout. So its bytes come
 * first, as FRAME_ENTRY_PIECE: a u32 offset, and the bytes from there on. FRAME_APPEND_OF_PIECES
 * then has the rest of its append. If a piece is missing, as on a new connection, that append is
 * dropped, and the core repeats it as after any loss. */
#ifndef WIRE_ENTRY_PIECES_H
#define WIRE_ENTRY_PIECES_H

#include <stdint.h>

#include "base/bytes.h"
#include "wire/message.h"

/* Appends the part of a piece that comes before its bytes. */
void entry_pieces_encode_offset(uint32_t offset, struct bytes *out);

/* *collected has the pieces of one connection, and begins empty. ERR_MALFORMED. */
int entry_pieces_add(struct bytes *collected, struct view piece);
/* As message_decode, for an append whose entry is in *collected, which it frees. ERR_NOT_FOUND: a
 * piece is missing. */
int entry_pieces_decode_append(struct bytes *collected, struct view append, struct incoming *in);

#endif
