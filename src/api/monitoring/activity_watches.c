#include "api/monitoring/activity_watches.h"

#include <sys/queue.h>

#include "api/exchange/json_fields.h"
#include "api/limits.h"
#include "api/monitoring/activity_rows.h"
#include "server/service/service_leases.h"
#include "wire/history.h"
#include "wire/txn.h"

struct laggards {
    unsigned count;
    const struct watch *list[ACTIVITY_ROWS_MAX]; /* the greatest lag first */
};

static void consider(struct laggards *l, const struct watch *w)
{
    const uint64_t lag = watch_lag(w);

    if (l->count == ACTIVITY_ROWS_MAX && lag <= watch_lag(l->list[ACTIVITY_ROWS_MAX - 1]))
        return;
    if (l->count < ACTIVITY_ROWS_MAX)
        l->count++;

    unsigned place = l->count - 1;
    for (; place > 0 && watch_lag(l->list[place - 1]) < lag; place--)
        l->list[place] = l->list[place - 1];
    l->list[place] = w;
}

/* Whether `end` is the least key after all that have the prefix, as etcd's clients make it. */
static bool ends_prefix(struct view end, struct view prefix)
{
    while (prefix.size > 0 && prefix.data[prefix.size - 1] == UINT8_MAX)
        prefix.size--;
    if (prefix.size == 0)
        return view_equal(end, TXN_END_OF_KEYS);

    const size_t last = prefix.size - 1;
    return end.size == prefix.size && view_starts_with(end, view_of(prefix.data, last)) &&
           end.data[last] == prefix.data[last] + 1;
}

static bool is_whole_prefix(const struct watched_keys *keys)
{
    const struct view least_key = view_of("", 1);
    const struct view first = keys->prefix.size > 0 ? keys->prefix : least_key;

    if (view_compare(keys->span.key, first) > 0)
        return false;
    return view_equal(keys->span.end, TXN_END_OF_KEYS) || ends_prefix(keys->span.end, keys->prefix);
}

static json_t *row_of(const struct watch *w)
{
    const struct watch_client client = w->client(w);
    json_t *row = json_pack("{s:s, s:s}", "api", client.api, "client", client.ip);

    row_add_name(row, "user", listed_bytes_part(view_of_text(client.user)));
    row_add_key(row, "prefix", listed_bytes_part(w->keys.prefix));
    if (!is_whole_prefix(&w->keys)) {
        row_add_key(row, "key", listed_bytes_part(w->keys.span.key));
        if (!key_span_is_single(w->keys.span))
            row_add_key(row, "end", listed_bytes_part(w->keys.span.end));
    }
    json_add_number(row, "lag", watch_lag(w));
    return row;
}

void activity_add_watches(json_t *response, const struct feed *feed)
{
    struct laggards laggards = {};
    json_t *rows = json_array();
    uint64_t count = 0;

    for (const struct watch *w = LIST_FIRST(&feed->watches); w != NULL; w = LIST_NEXT(w, link)) {
        if (w->client == NULL)
            continue;
        count++;
        consider(&laggards, w);
    }
    for (unsigned i = 0; i < laggards.count; i++)
        json_array_append_new(rows, row_of(laggards.list[i]));
    json_add_number(response, "watch_count", count);
    json_object_set_new(response, "watches", rows);
}
