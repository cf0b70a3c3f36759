/* options_quotas.c -- parses the list of -max-prefix-size. */
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/quota.h"
#include "base/text.h"
#include "cmd/limits.h"
#include "cmd/options/options.h"

#define BLANKS " \t\r\n"

/* Such a character is probably a wildcard, a misplaced quotation mark or a wrong separator, and the
 * quota would silently cover no key. */
static bool has_suspicious_character(struct view text)
{
    for (const char *c = "*\"';|$" BLANKS; *c != '\0'; c++)
        if (memchr(text.data, *c, text.size) != NULL)
            return true;
    return false;
}

static enum err parse_prefix(struct view text, struct quota *out, struct why *why)
{
    if (text.size == 0)
        return why_set(why, ERR_INVALID, "-max-prefix-size needs a prefix before \"=\": -max-db-size limits all keys");
    if (has_suspicious_character(text))
        return why_set(why, ERR_INVALID,
                       "-max-prefix-size takes prefixes without wildcards, not \"%.*s\": percent-encode spaces, "
                       "quotation marks and *;|$ if the keys contain them",
                       (int)text.size, (const char *)text.data);

    const enum err err = text_percent_decode(text, out->prefix, sizeof out->prefix, &out->prefix_size);
    if (err == ERR_TOO_LONG)
        return why_set(why, ERR_INVALID, "-max-prefix-size takes prefixes of up to %u bytes", QUOTA_PREFIX_MAX);
    if (err != 0)
        return why_set(why, ERR_INVALID,
                       "-max-prefix-size takes percent-encoded prefixes: write %%25 for %% in \"%.*s\"", (int)text.size,
                       (const char *)text.data);
    return 0;
}

static bool parse_size(struct view text, uint64_t *out)
{
    char copy[32];

    if (text_copy(copy, sizeof copy, text) != 0)
        return false;
    if (text_size(copy, QUOTA_BYTES_MAX, out) != 0)
        return false;
    return *out > 0;
}

static enum err parse_item(struct view item, struct quota *out, struct why *why)
{
    struct view size = item;
    const struct view prefix = text_cut(&size, '=');

    if (!parse_size(size, &out->max_bytes))
        return why_set(why, ERR_INVALID,
                       "-max-prefix-size takes PREFIX=BYTES[,...] with sizes from 1 to 16T, such as "
                       "app/=1G,logs/=500M, not \"%.*s\"",
                       (int)item.size, (const char *)item.data);
    return parse_prefix(text_trim(prefix, BLANKS), out, why);
}

static int compare_prefixes(const void *a, const void *b)
{
    return view_compare(quota_prefix(a), quota_prefix(b));
}

enum err options_parse_quotas(const char *text, struct quota_list *out, struct why *why)
{
    struct view rest = view_of_text(text);
    struct quota_list list = {};

    do {
        if (list.count == QUOTAS_MAX)
            return why_set(why, ERR_INVALID, "-max-prefix-size takes up to %u prefixes", QUOTAS_MAX);
        if (parse_item(text_cut(&rest, ','), &list.items[list.count++], why) != 0)
            return ERR_INVALID;
    } while (rest.size > 0);

    qsort(list.items, list.count, sizeof list.items[0], compare_prefixes);
    for (unsigned i = 1; i < list.count; i++)
        if (compare_prefixes(&list.items[i - 1], &list.items[i]) == 0)
            return why_set(why, ERR_INVALID, "-max-prefix-size lists \"%s\" twice", quota_name(&list.items[i]).text);
    *out = list;
    return 0;
}
