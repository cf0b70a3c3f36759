#include "http/compat/profile.h"

#include "base/err.h"
#include "base/text.h"
#include "http/front/http_parse.h"
#include "wire/key.h"

bool profile_take_key(struct exchange *x, uint8_t buffer[SERVICE_KEY_MAX], struct view *key)
{
    int err = key_decode(x->rest, buffer, key);

    if (err == 0 && key->size > 0)
        return true;
    if (err == ERR_TOO_LONG)
        return exchange_error(x, 414, "key_too_long", "the key is longer than %d bytes, the limit", SERVICE_KEY_MAX);
    if (err != 0)
        return exchange_error(x, 400, "bad_request", "bad request: the key has a %% without two hexadecimal digits");
    return exchange_error(x, 400, "bad_request", "bad request: a key has 1 to %d bytes", SERVICE_KEY_MAX);
}

/* The base that a prefix such as 0x selects, and the digits after it. */
static unsigned base_of(struct view text, struct view *digits)
{
    uint8_t mark = text.size > 1 && text.data[0] == '0' ? text.data[1] | 0x20 : 0;
    unsigned base = mark == 'x' ? 16 : mark == 'b' ? 2 : mark == 0 ? 10 : 8;
    size_t skip = mark == 'x' || mark == 'b' || mark == 'o' ? 2 : mark == 0 ? 0 : 1;

    *digits = view_of(text.data + skip, text.size - skip);
    return base;
}

int profile_parse_id(struct view text, uint64_t *out)
{
    struct view digits;
    unsigned base = base_of(text, &digits);
    uint64_t value = 0;

    if (digits.size == 0 || digits.data[digits.size - 1] == '_')
        return ERR_INVALID;
    for (size_t i = 0; i < digits.size; i++) {
        unsigned digit = (unsigned)text_hex_value(digits.data[i]); /* large if it is none */

        if (digits.data[i] == '_' && base != 10 && i > 0 && digits.data[i - 1] != '_')
            continue;
        if (digit >= base)
            return ERR_INVALID;
        value = value * base + digit;
        if (value > JSON_NUMBER_MAX)
            return ERR_TOO_LONG;
    }
    *out = value;
    return 0;
}

void profile_get(struct exchange *x, void (*then)(struct exchange *x))
{
    enum service_consistency consistency;
    uint8_t buffer[SERVICE_KEY_MAX];
    struct view key;

    if (profile_take_key(x, buffer, &key) && exchange_consistency(x, &consistency))
        exchange_get(x, key, consistency, then);
}

void profile_answer_read(struct exchange *x)
{
    struct reply r = {.status = 200, .type = "application/octet-stream", .etag = x->worker->result->etag};

    r.body = bytes_view(&x->worker->value);
    if (exchange_succeeded(x, REQUEST_READ))
        exchange_send(x, &r, &x->worker->result->stamp);
}
