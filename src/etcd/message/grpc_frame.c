#include "etcd/message/grpc_frame.h"

#include <endian.h>
#include <string.h>

#define NOT_COMPRESSED 0

void grpc_frame_begin(struct bytes *out, uint64_t bytes)
{
    const uint32_t size = htobe32((uint32_t)bytes);

    bytes_append_char(out, NOT_COMPRESSED);
    bytes_append(out, &size, sizeof size);
}

void grpc_frame_end(struct bytes *out, size_t begin)
{
    const uint32_t size = htobe32((uint32_t)(out->size - begin - FRAME_BYTES));

    memcpy(out->data + begin + FRAME_FLAG_BYTES, &size, sizeof size);
}

void grpc_frame_append(struct bytes *out, struct view message)
{
    grpc_frame_begin(out, message.size);
    bytes_append(out, message.data, message.size);
}

bool grpc_frame_is_compressed(const uint8_t *frame)
{
    return frame[0] != NOT_COMPRESSED;
}

size_t grpc_frame_size(const uint8_t *frame)
{
    uint32_t size = 0;

    memcpy(&size, frame + FRAME_FLAG_BYTES, sizeof size);
    return be32toh(size);
}
