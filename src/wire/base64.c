#include "wire/base64.h"

#include <openssl/evp.h>
#include <stdint.h>
#include <string.h>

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

static bool decode_groups(struct bytes *out, struct view in)
{
    if (in.size == 0)
        return true;

    uint8_t *decoded = bytes_reserve(out, in.size);
    if (decoded == NULL)
        return false;

    const int size = EVP_DecodeBlock(decoded, in.data, (int)in.size);
    if (size < BASE64_GROUP_BYTES)
        return false;
    out->size += (size_t)(size - padding_of(in)); /* which OpenSSL decodes to zero bytes */
    return true;
}

/* OpenSSL lets blanks, padding in the middle and unused bits pass. So the result is encoded again,
 * into the room after it, and compared. */
bool base64_decode(struct bytes *out, struct view in)
{
    if (in.size == 0)
        return true;

    uint8_t *decoded = bytes_reserve(out, 2 * in.size);
    if (decoded == NULL || !decode_groups(out, in))
        return false;

    uint8_t *again = out->data + out->size;
    return view_equal(in, view_of(again, (size_t)EVP_EncodeBlock(again, decoded, (int)(again - decoded))));
}

static uint8_t in_standard_alphabet(uint8_t c)
{
    if (c == '-')
        return '+';
    return c == '_' ? '/' : c;
}

/* Returns false if the text has a blank or an incomplete padding. OpenSSL checks the rest. */
static bool normalize(struct view in, struct bytes *out)
{
    uint8_t *text = bytes_reserve(out, in.size + BASE64_GROUP_CHARACTERS);
    size_t size = 0, padding = 0;

    for (size_t i = 0; i < in.size; i++) {
        const uint8_t c = in.data[i];

        if (c == '=')
            padding++;
        else if (c == '\r' || c == '\n')
            continue;
        else if (c <= ' ' || padding > 0)
            return false;
        else
            text[size++] = in_standard_alphabet(c);
    }

    const size_t missing = -size % BASE64_GROUP_CHARACTERS;
    memset(text + size, '=', missing);
    out->size = size + missing;
    return missing < BASE64_GROUP_BYTES && (padding == 0 || padding == missing);
}

bool base64_decode_tolerantly(struct bytes *out, struct view in)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    return normalize(in, &text) && decode_groups(out, bytes_view(&text));
}
