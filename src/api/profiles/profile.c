#include "api/profiles/profile.h"

#include "api/exchange/access.h"
#include "api/exchange/refusal.h"
#include "base/err.h"
#include "base/text.h"

bool profile_take_key(struct exchange *x, enum permission_type permission)
{
    if (!exchange_key_of_path(x))
        return false;
    if (x->key.size == 0) {
        response_send_invalid(x->request, "a key has 1 to %d bytes", COMMAND_KEY_MAX);
        return false;
    }
    return access_may_key(x, permission, x->key);
}

void profile_get(struct exchange *x, exchange_callback *next)
{
    enum service_consistency consistency;

    if (profile_take_key(x, PERMISSION_READ) && exchange_consistency(x, &consistency))
        exchange_get(x, consistency, next);
}

void profile_respond_to_read(struct exchange *x)
{
    const struct service_result *result = &x->scratch->result;

    if (!result_is_ok(x, OPERATION_READ))
        return;
    response_send(x->request, &(struct response){.status = 200,
                                                 .type = TYPE_BYTES,
                                                 .etag = result->revision,
                                                 .body = bytes_view(&x->scratch->value),
                                                 .stamp = &result->stamp});
}

void profile_error(struct exchange *x, int status, const char *code, const char *text)
{
    response_send_error_as(
        x->request, &(struct error_response){.status = status, .code = code, .text = text, .may_retry = status == 503});
}

/* Removes the prefix that names the base. */
static unsigned take_base(struct view *number)
{
    if (text_skip(number, "0x"))
        return 16;
    if (text_skip(number, "0b"))
        return 2;
    if (text_skip(number, "0o"))
        return 8;
    if (number->size > 1 && text_skip(number, "0"))
        return 8;
    return 10;
}

/* An underscore may stand between two digits, in a number with a prefix. */
static bool is_separator(struct view digits, size_t at, unsigned base)
{
    if (digits.data[at] != '_' || base == 10)
        return false;
    return at > 0 && digits.data[at - 1] != '_' && at + 1 < digits.size;
}

enum err profile_parse_id(struct view text, uint64_t *out)
{
    struct view digits = text;
    const unsigned base = take_base(&digits);
    uint64_t value = 0;

    if (digits.size == 0)
        return ERR_INVALID;
    for (size_t i = 0; i < digits.size; i++) {
        const int digit = text_hex_value(digits.data[i]);

        if (is_separator(digits, i, base))
            continue;
        if (digit < 0 || (unsigned)digit >= base)
            return ERR_INVALID;
        value = value * base + (unsigned)digit;
        if (value > JSON_NUMBER_MAX)
            return ERR_TOO_LONG;
    }
    *out = value;
    return 0;
}
