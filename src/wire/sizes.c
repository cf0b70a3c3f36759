#include "wire/sizes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "wire/key.h"
#include "wire/limits.h"

struct total {
    uint64_t keys, bytes;
};

/* A directory of the previous key. Its name is the beginning of that key. */
struct open_directory {
    size_t name_size;
    struct total before; /* sizes.all before its first key */
};

struct directory {
    struct bytes name;
    struct total total;
};

struct quota_total {
    const struct quota *quota;
    uint64_t bytes;
};

struct sizes {
    struct sizes_query query;
    struct total all;
    struct total direct; /* the keys that are in no directory below the prefix */
    struct bytes largest_key;
    uint64_t largest_key_bytes;

    struct bytes previous_key;
    struct open_directory open[SIZES_DEPTH_MAX];
    size_t open_count;

    /* Room for twice the limit. When it is full, the smaller half is dropped. */
    struct directory *kept;
    size_t kept_count;
    uint64_t min_bytes; /* a smaller directory cannot be among the largest */
    uint64_t directory_count;

    struct quota_total quotas[QUOTAS_MAX];
    size_t quota_count;
};

struct sizes *sizes_new(struct sizes_query query)
{
    struct sizes *s = xcalloc(1, sizeof *s);

    CHECK(query.depth >= 1 && query.depth <= SIZES_DEPTH_MAX);
    CHECK(query.limit >= 1 && query.limit <= SIZES_LIMIT_MAX);
    s->query = query;
    s->kept = xcalloc(2 * query.limit, sizeof *s->kept);
    for (size_t i = 0; i < 2 * query.limit; i++)
        bytes_init(&s->kept[i].name, BYTES_NO_LIMIT);
    bytes_init(&s->largest_key, BYTES_NO_LIMIT);
    bytes_init(&s->previous_key, BYTES_NO_LIMIT);
    return s;
}

void sizes_free(struct sizes *s)
{
    for (size_t i = 0; i < 2 * s->query.limit; i++)
        bytes_clear(&s->kept[i].name);
    free(s->kept);
    bytes_clear(&s->largest_key);
    bytes_clear(&s->previous_key);
    free(s);
}

void sizes_add_quota(struct sizes *s, const struct quota *q)
{
    const bool is_inside = view_starts_with(quota_prefix(q), s->query.prefix);
    const bool is_around = view_starts_with(s->query.prefix, quota_prefix(q));

    CHECK(s->quota_count < QUOTAS_MAX);
    if (is_inside || is_around)
        s->quotas[s->quota_count++].quota = q;
}

/* ---- the largest directories ---- */

static void set_bytes(struct bytes *out, struct view text)
{
    bytes_reset(out);
    bytes_append(out, text.data, text.size);
}

/* Equal sizes are ordered by name, so a directory always precedes those within it. */
static int compare_largest_first(const void *first, const void *second)
{
    const struct directory *a = first, *b = second;

    if (a->total.bytes != b->total.bytes)
        return a->total.bytes > b->total.bytes ? -1 : 1;
    return view_compare(bytes_view(&a->name), bytes_view(&b->name));
}

static void keep_largest(struct sizes *s)
{
    qsort(s->kept, s->kept_count, sizeof *s->kept, compare_largest_first);
    if (s->kept_count < s->query.limit)
        return;
    s->kept_count = (size_t)s->query.limit;
    s->min_bytes = s->kept[s->kept_count - 1].total.bytes;
}

static void close_directory(struct sizes *s)
{
    const struct open_directory *d = &s->open[--s->open_count];
    const struct total total = {s->all.keys - d->before.keys, s->all.bytes - d->before.bytes};

    s->directory_count++;
    if (total.bytes < s->min_bytes)
        return;
    if (s->kept_count == 2 * s->query.limit)
        keep_largest(s);

    struct directory *kept = &s->kept[s->kept_count++];
    set_bytes(&kept->name, view_of(s->previous_key.data, d->name_size));
    kept->total = total;
}

/* ---- the keys ---- */

/* Returns the size of the name of the innermost open directory, or else of the prefix. */
static size_t innermost_size(const struct sizes *s)
{
    return s->open_count > 0 ? s->open[s->open_count - 1].name_size : s->query.prefix.size;
}

static void open_directories_of(struct sizes *s, struct view key)
{
    while (s->open_count < s->query.depth) {
        const size_t from = innermost_size(s);
        const uint8_t *slash = memchr(key.data + from, '/', key.size - from);

        if (slash == NULL)
            return;
        s->open[s->open_count++] = (struct open_directory){(size_t)(slash + 1 - key.data), s->all};
    }
}

static void add_direct_key(struct sizes *s, struct view key, uint64_t bytes)
{
    s->direct.keys++;
    s->direct.bytes += bytes;
    if (bytes <= s->largest_key_bytes)
        return;
    set_bytes(&s->largest_key, key);
    s->largest_key_bytes = bytes;
}

void sizes_add(struct sizes *s, struct view key, uint64_t value_size)
{
    const uint64_t bytes = key.size + value_size;

    CHECK(key.size > 0 && view_starts_with(key, s->query.prefix));
    while (s->open_count > 0 && !view_starts_with(key, view_of(s->previous_key.data, innermost_size(s))))
        close_directory(s);
    open_directories_of(s, key);
    if (s->open_count == 0)
        add_direct_key(s, key, bytes);
    for (struct quota_total *t = s->quotas; t < s->quotas + s->quota_count; t++)
        if (view_starts_with(key, quota_prefix(t->quota)))
            t->bytes += bytes;
    s->all.keys++;
    s->all.bytes += bytes;
    set_bytes(&s->previous_key, key);
}

uint64_t sizes_keys(const struct sizes *s)
{
    return s->all.keys;
}

/* ---- the result ---- */

static void append_total(struct bytes *out, struct total total)
{
    bytes_printf(out, "\"keys\":%" PRIu64 ",\"bytes\":%" PRIu64, total.keys, total.bytes);
}

/* The object stays open. */
static void begin_directory(struct bytes *out, struct view name, struct total total)
{
    bytes_append_text(out, "{\"prefix\":\"");
    key_encode(out, name);
    bytes_append_text(out, "\",");
    append_total(out, total);
}

static void append_direct(const struct sizes *s, struct bytes *out)
{
    bytes_append_text(out, ",\"direct\":{");
    append_total(out, s->direct);
    if (s->direct.keys > 0) {
        bytes_append_text(out, ",\"largest_key\":\"");
        key_encode(out, bytes_view(&s->largest_key));
        bytes_printf(out, "\",\"largest_bytes\":%" PRIu64, s->largest_key_bytes);
    }
    bytes_append_char(out, '}');
}

static void append_quotas(const struct sizes *s, struct bytes *out)
{
    if (s->quota_count == 0)
        return;
    bytes_append_text(out, ",\"quotas\":[");
    for (const struct quota_total *t = s->quotas; t < s->quotas + s->quota_count; t++) {
        if (t > s->quotas)
            bytes_append_char(out, ',');
        bytes_append_text(out, "{\"prefix\":\"");
        key_encode(out, quota_prefix(t->quota));
        bytes_printf(out, "\",\"max_bytes\":%" PRIu64, t->quota->max_bytes);
        if (view_starts_with(quota_prefix(t->quota), s->query.prefix))
            bytes_printf(out, ",\"bytes\":%" PRIu64, t->bytes);
        bytes_append_char(out, '}');
    }
    bytes_append_char(out, ']');
}

void sizes_append_json(struct sizes *s, enum sizes_scope scope, struct bytes *out)
{
    while (s->open_count > 0)
        close_directory(s);
    keep_largest(s);

    begin_directory(out, s->query.prefix, s->all);
    bytes_printf(out, ",\"partial\":%s", scope == SIZES_OF_PERMITTED_KEYS ? "true" : "false");
    append_direct(s, out);
    append_quotas(s, out);
    bytes_append_text(out, ",\"directories\":[");
    for (size_t i = 0; i < s->kept_count; i++) {
        if (i > 0)
            bytes_append_char(out, ',');
        begin_directory(out, bytes_view(&s->kept[i].name), s->kept[i].total);
        bytes_append_char(out, '}');
    }
    bytes_printf(out, "],\"omitted\":%" PRIu64 "}\n", s->directory_count - s->kept_count);
}
