#include "wire/base64.h"

#include <openssl/evp.h>
#include <stdint.h>

/* Each group of three bytes becomes four characters. */
#define GROUP_BYTES      3
#define GROUP_CHARACTERS 4

void base64_encode(struct bytes *out, struct view in)
{
    const size_t groups = (in.size + GROUP_BYTES - 1) / GROUP_BYTES;
    uint8_t *room = bytes_reserve(out, groups * GROUP_CHARACTERS + 1); /* OpenSSL adds a NUL */

    if (room != NULL)
        out->size += (size_t)EVP_EncodeBlock(room, in.data, (int)in.size);
}

/* `in` has at least one group. */
static int padding_of(struct view in)
{
    return (in.data[in.size - 1] == '=') + (in.data[in.size - 2] == '=');
}

bool base64_decode(struct bytes *out, struct view in)
{
    uint8_t *decoded = bytes_reserve(out, 2 * in.size);
    uint8_t *again = NULL;
    int size = 0;

    if (in.size == 0)
        return true;
    if (decoded == NULL)
        return false;
    size = EVP_DecodeBlock(decoded, in.data, (int)in.size);
    if (size < GROUP_BYTES)
        return false;
    size -= padding_of(in); /* which OpenSSL decodes to zero bytes */
    out->size += (size_t)size;

    /* OpenSSL lets blanks, padding in the middle and unused bits pass. So the result is encoded
     * again, into the room after it, and compared. */
    again = decoded + size;
    return view_equal(in, view_of(again, (size_t)EVP_EncodeBlock(again, decoded, size)));
}
