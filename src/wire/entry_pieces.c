#include "wire/entry_pieces.h"

#include <string.h>

#include "base/codec.h"
#include "base/err.h"
#include "wire/limits.h"

void entry_pieces_encode_offset(uint32_t offset, struct bytes *out)
{
    struct codec c = codec_encoder(out);

    codec_u32(&c, &offset);
}

enum err entry_pieces_add(struct bytes *collected, struct view piece)
{
    struct codec c = codec_decoder(piece);
    uint32_t offset = 0;

    codec_u32(&c, &offset);
    if (c.err != 0 || offset + c.in.size > ENTRY_HEADER_SIZE + ENTRY_PAYLOAD_MAX)
        return ERR_MALFORMED;
    if (offset != collected->size) /* another entry begins, or the beginning of this one is lost */
        bytes_clear(collected);
    if (offset == collected->size)
        bytes_append(collected, c.in.data, c.in.size);
    return 0;
}

enum err entry_pieces_decode_append(struct bytes *collected, struct view append, struct incoming *in)
{
    const size_t entry_size = collected->size;
    enum err err = 0;

    if (entry_size == 0)
        return ERR_NOT_FOUND;
    if (append.size == 0)
        return ERR_MALFORMED;
    bytes_append(collected, append.data, append.size);
    memmove(collected->data + append.size, collected->data, entry_size);
    memcpy(collected->data, append.data, append.size);
    err = message_decode(bytes_view(collected), in);
    bytes_clear(collected);
    return err;
}
