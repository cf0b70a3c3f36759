/* A growth is written as numbers with full stops between them: that of the store, and then that of
 * each prefix with a quota. */
#include "api/kv/dry_run.h"

#include <inttypes.h>

#include "api/exchange/refusal.h"
#include "api/limits.h"
#include "base/text.h"

static bool take_bytes(struct view *rest, int64_t *out)
{
    struct view number = text_cut(rest, '.');
    const bool is_negative = text_skip(&number, "-");
    uint64_t amount = 0;

    if (text_digits(number, DRY_RUN_GROWTH_MAX_BYTES, &amount) != 0)
        return false;
    *out = is_negative ? -(int64_t)amount : (int64_t)amount;
    return true;
}

static bool parse_growth(struct view text, unsigned quotas, struct service_growth *out)
{
    if (!take_bytes(&text, &out->store))
        return false;
    for (unsigned i = 0; i < quotas; i++)
        if (!take_bytes(&text, &out->prefixes[i]))
            return false;
    return text.size == 0;
}

bool dry_run_take(struct exchange *x, struct dry_run_query *out)
{
    struct view text;

    *out = (struct dry_run_query){};
    if (!exchange_flag(x, "dry-run", &out->is_requested))
        return false;
    if (!text_query(x->head->query, "growth", &text))
        return true;
    if (!out->is_requested) {
        response_send_invalid(x->request, "growth applies only to a dry run: add dry-run");
        return false;
    }
    if (!parse_growth(text, service_quota_list(x->api->node)->count, &out->growth)) {
        refuse_unknown(x, "growth takes the field \"growth\" from the response to this leader's previous dry run");
        return false;
    }
    return true;
}

json_t *dry_run_describe(const struct exchange *x, const struct dry_run_query *d)
{
    bytes_auto_t text = {.limit = BYTES_NO_LIMIT};

    bytes_printf(&text, "%" PRId64, d->growth.store);
    for (unsigned i = 0; i < service_quota_list(x->api->node)->count; i++)
        bytes_printf(&text, ".%" PRId64, d->growth.prefixes[i]);
    return json_stringn((const char *)text.data, text.size);
}
