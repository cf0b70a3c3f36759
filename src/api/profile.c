#include "api/profile.h"

#include "wire/key.h"

bool profile_take_key(struct exchange *x, uint8_t buffer[SERVICE_KEY_MAX], struct view *key)
{
    int err = key_decode(x->rest, buffer, key);

    if (err == 0 && key->size > 0)
        return exchange_may(x, (METHOD_BIT(x->method) & READS) != 0 ? RIGHT_READ : RIGHT_WRITE, *key);
    if (err == ERR_TOO_LONG)
        return exchange_error(x, 414, "key_too_long", "the key is longer than %d bytes, the limit", SERVICE_KEY_MAX);
    if (err != 0)
        return exchange_invalid(x, "the key has a %% without two hexadecimal digits");
    return exchange_invalid(x, "a key has 1 to %d bytes", SERVICE_KEY_MAX);
}

int profile_parse_id(struct view text, uint64_t *out)
{
    struct view digits = text;
    const bool octal = text.size > 1 && text.data[0] == '0';
    const unsigned base = text_skip(&digits, "0x") ? 16 : text_skip(&digits, "0b") ? 2 : octal ? 8 : 10;
    uint64_t value = 0;

    if (base == 8 && !text_skip(&digits, "0o"))
        (void)text_skip(&digits, "0");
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
    struct reply r = {.status = 200, .type = "application/octet-stream", .etag = x->worker->result->revision};

    r.body = bytes_view(&x->worker->value);
    if (exchange_succeeded(x, REQUEST_READ))
        exchange_send(x, &r, &x->worker->result->stamp);
}
