/* grpc_frame.h -- the five bytes that gRPC puts before each message: whether it is compressed, and
 * its size. */
#ifndef ETCD_MESSAGE_GRPC_FRAME_H
#define ETCD_MESSAGE_GRPC_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

#define FRAME_FLAG_BYTES 1
#define FRAME_BYTES      (FRAME_FLAG_BYTES + sizeof(uint32_t))

void grpc_frame_append(struct bytes *out, struct view message); /* with the message */
void grpc_frame_begin(struct bytes *out, uint64_t bytes);       /* for so long a message */
void grpc_frame_end(struct bytes *out, size_t begin);           /* sets the size at `begin` */

bool grpc_frame_is_compressed(const uint8_t *frame);
size_t grpc_frame_size(const uint8_t *frame); /* of its message */

#endif
