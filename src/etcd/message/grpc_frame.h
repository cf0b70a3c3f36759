/* grpc_frame.h -- the five-byte prefix that gRPC puts before each message: a compression flag and
 * the message size. */
#ifndef ETCD_MESSAGE_GRPC_FRAME_H
#define ETCD_MESSAGE_GRPC_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define FRAME_FLAG_BYTES 1
#define FRAME_BYTES      (FRAME_FLAG_BYTES + sizeof(uint32_t))

void grpc_frame_append(struct bytes *out, struct view message); /* appends prefix and message */
/* Appends only the prefix, for a message of size `bytes`. */
void grpc_frame_begin(struct bytes *out, uint64_t bytes);
/* Sets the size in the prefix at offset `begin`, for a message that extends to the end of `out`. */
void grpc_frame_end(struct bytes *out, size_t begin);

bool grpc_frame_is_compressed(const uint8_t *frame);
size_t grpc_frame_size(const uint8_t *frame); /* returns the message size */

#endif
