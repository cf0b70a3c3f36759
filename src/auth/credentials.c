#include "auth/credentials.h"

#include <openssl/evp.h>
#include <sys/param.h>

#include "base/text.h"

void credentials_parse(struct view text, struct credentials *out)
{
    int size = 0;

    out->name = view_of("", 0);
    out->secret = text;
    if (text_skip(&out->secret, "Bearer ") || !text_skip(&out->secret, "Basic "))
        return;
    size = EVP_DecodeBlock(out->decoded, out->secret.data, (int)MIN(out->secret.size, USERS_BASIC_MAX_BYTES));
    if (size <= 0)
        return;
    /* OpenSSL decodes the padding of base64 to zero bytes, so "NAME:SECRET" ends at the first. */
    out->decoded[size] = '\0';
    out->secret = view_of_text((const char *)out->decoded);
    out->name = text_cut(&out->secret, ':');
}
