/* kv_top_writer.c -- who has filled the history, and with which keys: from a sample of its changes
 * at equal distances in its bytes, so that the cost does not depend on its size. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "store/kv/history/kv_compact.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/limits.h"

#define SEPARATOR '/'

struct sample {
    struct history_name user, client, key;
};

static void copy_name(struct history_name *to, struct view from)
{
    to->size = MIN(from.size, sizeof to->bytes);
    if (to->size > 0)
        memcpy(to->bytes, from.data, to->size);
}

static enum err take_sample(struct kv_read_txn *t, unsigned which, struct sample *out)
{
    const uint64_t bytes_after = kv_read_txn_metadata(t)->kept.bytes * which / KV_TOP_WRITER_SAMPLES;
    const struct kv_rows *rows = &kv_read_txn_tables(t, NULL)->rows;
    struct history_revision revision;
    struct history_row row;
    enum err err = kv_history_overhang(t, bytes_after, &revision);

    if (err == 0)
        err = kv_compact_find_revision(rows, revision.revision, &row);
    if (err != 0)
        return err;
    copy_name(&out->user, row.origin.user);
    copy_name(&out->client, row.origin.client);
    row.position.number = revision.changes * which / KV_TOP_WRITER_SAMPLES;
    err = rows->find(rows->context, row.position, ROW_FROM, &row);
    if (err == 0)
        copy_name(&out->key, row.key);
    return err;
}

static bool have_same_writer(const struct sample *a, const struct sample *b)
{
    if (!view_equal(history_name_view(&a->user), history_name_view(&b->user)))
        return false;
    return a->user.size > 0 || view_equal(history_name_view(&a->client), history_name_view(&b->client));
}

/* Those of the same writer as `like`, whose keys begin with the first `size` bytes of its key. */
static unsigned count_alike(const struct sample *all, const struct sample *like, size_t size)
{
    unsigned count = 0;

    for (const struct sample *s = all; s < all + KV_TOP_WRITER_SAMPLES; s++)
        count +=
            have_same_writer(s, like) && view_starts_with(history_name_view(&s->key), view_of(like->key.bytes, size));
    return count;
}

/* The longest prefix of its key, up to a separator or whole, that has most of its writer's. */
static size_t prefix_size_of(const struct sample *all, const struct sample *s)
{
    const unsigned of_writer = count_alike(all, s, 0);

    for (size_t size = s->key.size; size > 0; size--) {
        const bool is_border = size == s->key.size || s->key.bytes[size - 1] == SEPARATOR;

        if (is_border && 2 * count_alike(all, s, size) > of_writer)
            return size;
    }
    return 0;
}

static void choose(const struct sample *all, struct history_top_writer *out)
{
    const struct sample *busiest = all;
    unsigned max = 0;

    for (const struct sample *s = all; s < all + KV_TOP_WRITER_SAMPLES; s++) {
        const unsigned count = count_alike(all, s, 0);

        if (count > max) {
            max = count;
            busiest = s;
        }
    }
    *out = (struct history_top_writer){.user = busiest->user, .client = busiest->client};
    for (const struct sample *s = all; s < all + KV_TOP_WRITER_SAMPLES; s++) {
        const size_t size = have_same_writer(s, busiest) ? prefix_size_of(all, s) : 0;

        if (size > out->prefix.size) {
            copy_name(&out->prefix, view_of(s->key.bytes, size));
            max = count_alike(all, s, size);
        }
    }
    out->percent = 100 * max / KV_TOP_WRITER_SAMPLES;
}

enum err kv_history_find_top_writer(struct kv_read_txn *t, struct history_top_writer *out)
{
    struct sample *all = xcalloc(KV_TOP_WRITER_SAMPLES, sizeof *all);
    enum err err = 0;

    for (unsigned i = 0; err == 0 && i < KV_TOP_WRITER_SAMPLES; i++)
        err = take_sample(t, i, &all[i]);
    if (err == 0)
        choose(all, out);
    free(all);
    return err;
}
