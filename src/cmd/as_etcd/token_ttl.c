/* etcd reads --auth-token-ttl only for simple tokens, and the option ttl only for JWTs. raftd falls
 * back on the other setting, because without either its tokens do not expire. */
#include "cmd/as_etcd/token_ttl.h"

#include <sys/param.h>

#include "base/text.h"
#include "cmd/limits.h"

/* Returns the value of the last ttl= in a list of options, or an empty view. */
static struct view find_ttl(struct view options)
{
    struct view ttl = view_of_text("");

    while (options.size > 0) {
        struct view option = text_cut(&options, ',');

        if (text_skip(&option, "ttl="))
            ttl = option;
    }
    return ttl;
}

/* Returns 0 for an invalid duration, or one without a unit. etcd ignores it for simple tokens. */
static uint64_t parse_ttl_ms(struct view ttl)
{
    char text[64];
    uint64_t ms = 0;

    if (text_copy(text, sizeof text, ttl) != 0 || text_consists_of(text, "0123456789."))
        return 0;
    return text_go_ms(text, UINT64_MAX, &ms) == 0 ? ms : 0;
}

int as_etcd_translate_token_ttl(struct as_etcd *e, struct options *o, struct why *why)
{
    const char *provider = flags_get(&e->flags, "auth-token");
    struct view options = view_of_text(provider != NULL ? provider : "simple");
    const bool is_jwt = view_equal(text_cut(&options, ','), view_of_text("jwt"));
    const struct view ttl = find_ttl(options);
    const uint64_t option_ms = parse_ttl_ms(ttl);
    uint64_t flag_s = 0;

    if (flags_get_number(&e->flags, "auth-token-ttl", &flag_s, why) != 0)
        return ERR_INVALID;
    if (ttl.size > 0 && option_ms == 0)
        flags_warn(&e->flags, "the ttl in --auth-token has no effect; use a positive duration such as ttl=10m");
    o->etcd.token_ttl.is_fixed = is_jwt;
    if (option_ms != 0 && (is_jwt || flag_s == 0))
        o->etcd.token_ttl.ms = MIN(option_ms, 1000 * ETCD_TOKEN_TTL_MAX_S);
    else
        o->etcd.token_ttl.ms = 1000 * MIN(flag_s, ETCD_TOKEN_TTL_MAX_S);
    return 0;
}
