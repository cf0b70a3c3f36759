#include "api/history/filter_query.h"

#include "api/exchange/access.h"
#include "api/exchange/query.h"
#include "api/limits.h"
#include "base/text.h"

/* ---- prefixes ---- */

static bool add_prefix(struct exchange *x, struct view raw, struct filter_query *c)
{
    uint8_t buffer[COMMAND_KEY_MAX];
    struct view prefix;

    if (!exchange_decode_key(x, "prefix", raw, buffer, &prefix))
        return false;
    history_prefixes_append(&c->more_prefixes, prefix);
    if (prefix.size == 0)
        c->has_all_keys = true;
    return true;
}

bool filter_query_take_prefixes(struct exchange *x, struct filter_query *c)
{
    struct view rest = x->head->query, raw;
    unsigned count = 0;

    if (!exchange_prefix(x))
        return false;
    c->rows.prefix = x->key;
    c->has_all_keys = x->key.size == 0;
    bytes_init(&c->more_prefixes, BYTES_NO_LIMIT);
    while (query_take(&rest, "prefix", &raw)) {
        count++;
        if (count > HISTORY_PREFIXES_MAX) {
            response_send_invalid(x->request, "a request takes at most %u prefixes: use fewer, shorter prefixes",
                                  HISTORY_PREFIXES_MAX);
            return false;
        }
        if (count > 1 && !add_prefix(x, raw, c))
            return false;
    }
    c->rows.more_prefixes = bytes_view(&c->more_prefixes);
    return true;
}

bool filter_query_is_allowed(struct exchange *x, enum permission_type permission, const struct filter_query *c)
{
    struct view rest = c->rows.more_prefixes, prefix = c->rows.prefix;

    do {
        if (!access_may(x, permission, prefix))
            return false;
    } while (history_prefixes_take(&rest, &prefix));
    return true;
}

/* ---- user and kinds ---- */

bool filter_query_take_user(struct exchange *x, const char *name, struct filter_query *c)
{
    struct view raw;

    if (!text_query(x->head->query, name, &raw))
        return true;
    if (query_decode(raw, c->user, sizeof c->user, &c->rows.user) == 0 && c->rows.user.size > 0)
        return true;
    response_send_invalid(x->request, "%s must be a user name of 1 to %u bytes, with %% encoded as %%25", name,
                          ORIGIN_TEXT_MAX);
    return false;
}

/* CHANGE_KINDS: it is none. */
static enum change_kind kind_named(struct view name)
{
    enum change_kind kind = CHANGE_CREATED;

    while (kind < CHANGE_KINDS && !text_equals_in_any_case(name, change_kind_names[kind]))
        kind++;
    return kind;
}

static bool parse_kinds(struct view raw, unsigned *out)
{
    uint8_t buffer[QUERY_KINDS_MAX_BYTES];
    struct view list;

    if (query_decode(raw, buffer, sizeof buffer, &list) != 0)
        return false;
    do {
        const enum change_kind kind = kind_named(text_trim(text_cut(&list, ','), " "));

        if (kind == CHANGE_KINDS)
            return false;
        *out |= 1u << kind;
    } while (list.size > 0);
    return true;
}

bool filter_query_take_kinds(struct exchange *x, struct filter_query *c)
{
    struct view raw;

    if (!text_query(x->head->query, "kind", &raw) || parse_kinds(raw, &c->rows.kinds))
        return true;
    response_send_invalid(x->request,
                          "kind must be created, changed, deleted or expired, or a comma-separated list of these");
    return false;
}

void filter_query_clear(struct filter_query *c)
{
    bytes_clear(&c->more_prefixes);
}
