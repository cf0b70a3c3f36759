#include "wire/base64.h"

#include <limits.h>
#include <openssl/evp.h>
#include <stdint.h>

#define CHARACTER_BITS 6

void base64_encode(struct bytes *out, struct view in)
{
    const size_t groups = (in.size + BASE64_GROUP_BYTES - 1) / BASE64_GROUP_BYTES;
    uint8_t *room = bytes_reserve(out, groups * BASE64_GROUP_CHARACTERS + 1); /* and a NUL */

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
    if (size < BASE64_GROUP_BYTES)
        return false;
    size -= padding_of(in); /* which OpenSSL decodes to zero bytes */
    out->size += (size_t)size;

    /* OpenSSL lets blanks, padding in the middle and unused bits pass. So the result is encoded
     * again, into the room after it, and compared. */
    again = decoded + size;
    return view_equal(in, view_of(again, (size_t)EVP_EncodeBlock(again, decoded, size)));
}

/* -1: the character is of neither alphabet. */
static int value_of(uint8_t c)
{
    if (c >= 'A' && c <= 'Z')
        return c - 'A';
    if (c >= 'a' && c <= 'z')
        return c - 'a' + 26;
    if (c >= '0' && c <= '9')
        return c - '0' + 52;
    if (c == '+' || c == '-')
        return 62;
    if (c == '/' || c == '_')
        return 63;
    return -1;
}

static bool has_valid_end(size_t characters, size_t padding)
{
    const size_t in_last_group = characters % BASE64_GROUP_CHARACTERS;

    if (in_last_group == 0)
        return padding == 0;
    if (in_last_group == 1) /* which is less than a byte */
        return false;
    return padding == 0 || in_last_group + padding == BASE64_GROUP_CHARACTERS;
}

bool base64_decode_tolerantly(struct bytes *out, struct view in)
{
    uint8_t *decoded = bytes_reserve(out, in.size + 1);
    size_t size = 0, characters = 0, padding = 0;
    uint32_t bits = 0;
    unsigned bit_count = 0;

    if (decoded == NULL)
        return false;
    for (size_t i = 0; i < in.size; i++) {
        const int value = value_of(in.data[i]);

        if (in.data[i] == '\r' || in.data[i] == '\n')
            continue;
        if (in.data[i] == '=') {
            padding++;
            continue;
        }
        if (value < 0 || padding > 0)
            return false;
        characters++;
        bits = (bits & UINT8_MAX) << CHARACTER_BITS | (uint32_t)value;
        bit_count += CHARACTER_BITS;
        if (bit_count >= CHAR_BIT) {
            bit_count -= CHAR_BIT;
            decoded[size++] = (uint8_t)(bits >> bit_count);
        }
    }
    if (!has_valid_end(characters, padding))
        return false;
    out->size += size;
    return true;
}
