#include "base/quota.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/text.h"

struct quota_name quota_name(const struct quota *q)
{
    bytes_auto_t encoded = {.limit = BYTES_NO_LIMIT};
    struct quota_name name = {};

    text_percent_encode(&encoded, quota_prefix(q));
    CHECK(text_copy(name.text, sizeof name.text, bytes_view(&encoded)) == 0);
    return name;
}

quota_set quota_list_match(const struct quota_list *list, struct view key)
{
    quota_set matches = 0;

    for (unsigned i = 0; i < list->count; i++)
        if (view_starts_with(key, quota_prefix(&list->items[i])))
            matches |= quota_bit(i);
    return matches;
}

uint64_t quota_list_checksum(const struct quota_list *list)
{
    uint64_t sum = 0;

    for (const struct quota *q = list->items; q < list->items + list->count; q++)
        sum = checksum(q->prefix, q->prefix_size, sum + q->max_bytes);
    return sum;
}
