/* A dump's header has the size and the hash of its history, so the sorted changes are read twice.
 * The first pass adds up all rows. The second subtracts the oldest revisions until the rest fits,
 * and then encodes that rest. */
#include "etcd_files/import_history.h"

#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "etcd_files/sorter.h"
#include "wire/content.h"

/* A value of the sorter. Its key is the position, in big-endian order. */
struct sorted_change {
    struct view key, old_value;
    uint64_t old_revision, old_created, old_version, old_lease;
    uint64_t kind;
};

struct import_history {
    struct sorter *sorter;
    int saved_errno;
    enum err err;
    uint64_t first;        /* the oldest revision that is not excluded */
    uint64_t last_unknown; /* the newest revision that has replaced an unknown record */
    uint64_t compact_revision;
    struct origin origin;

    bool has_row; /* `row` and `old` are the next row of the pass */
    struct history_row row;
    struct record old;
};

static bool sorter_works(struct import_history *h, enum err err)
{
    if (h->err == 0) {
        h->err = err;
        h->saved_errno = errno;
    }
    return h->err == 0;
}

static enum err result_of(const struct import_history *h)
{
    if (h->err != 0)
        errno = h->saved_errno;
    return h->err;
}

enum err import_history_new(const char *scratch, size_t sort_memory, struct import_history **out)
{
    struct sorter *sorter = NULL;
    const enum err err = sorter_new(scratch, sort_memory, &sorter);

    if (err != 0)
        return err;
    *out = xmalloc(sizeof **out);
    **out = (struct import_history){
        .sorter = sorter,
        .first = 1,
        .origin = {.time_ms = MAX(clock_wall_ms(), 1), .client = view_of_text(IMPORT_HISTORY_CLIENT)}};
    return 0;
}

void import_history_free(struct import_history *h)
{
    if (h == NULL)
        return;
    sorter_free(h->sorter);
    free(h);
}

/* ---- collecting the changes ---- */

void import_history_exclude(struct import_history *h, uint64_t revision)
{
    h->first = MAX(h->first, revision + 1);
}

/* The store finds the record that a change has written by its key and revision, so a revision can
 * change a key only once. etcd intends the same, but misses some overlaps in a Txn. */
static bool is_representable(const struct import_change *change)
{
    if (change->is_repeated)
        return false;
    return change->old.key.size <= COMMAND_KEY_MAX && change->old.value.size <= OPTIONS_VALUE_SIZE_MAX;
}

void import_history_add(struct import_history *h, const struct import_change *change)
{
    const struct record *old = &change->old;
    const uint64_t position[] = {htobe64(change->position.revision), htobe64(change->position.number)};
    const struct sorted_change sorted = {.key = old->key,
                                         .old_value = old->value,
                                         .old_revision = old->revision,
                                         .old_created = old->created,
                                         .old_version = old->version,
                                         .old_lease = old->lease,
                                         .kind = change->kind};
    const struct sorter_pair pair = {view_of(position, sizeof position), view_of(&sorted, sizeof sorted)};

    if (!is_representable(change))
        import_history_exclude(h, change->position.revision);
    if (history_record_is_unknown(old))
        h->last_unknown = MAX(h->last_unknown, change->position.revision);
    if (h->err == 0 && change->position.revision >= h->first)
        (void)sorter_works(h, sorter_add(h->sorter, pair));
}

/* ---- reading them in order ---- */

static void make_row(struct import_history *h, uint64_t revision, struct view value)
{
    const uint64_t number = revision == h->row.position.revision ? h->row.position.number + 1 : 0;
    struct sorted_change c;

    memcpy(&c, value.data, sizeof c);
    h->old = (struct record){.value = c.old_value,
                             .revision = c.old_revision,
                             .created = c.old_created,
                             .version = c.old_version,
                             .lease = c.old_lease};
    /* The files may still have this record, but a client has asked etcd to discard it. */
    if (revision == h->compact_revision && record_exists(&h->old))
        h->old = HISTORY_UNKNOWN_RECORD;
    h->old.key = c.key;
    h->row = (struct history_row){.position = {revision, number},
                                  .kind = (enum key_event)c.kind,
                                  .key = c.key,
                                  .old.revision = h->old.revision,
                                  .origin = h->origin};
}

static void advance(struct import_history *h)
{
    struct sorter_pair pair;
    uint64_t revision = 0;

    h->has_row = false;
    do {
        const enum err err = sorter_next(h->sorter, &pair);

        if (err == ERR_NOT_FOUND || !sorter_works(h, err))
            return;
        memcpy(&revision, pair.key.data, sizeof revision);
        revision = be64toh(revision);
    } while (revision < h->first);
    make_row(h, revision, pair.value);
    h->has_row = true;
}

static void begin_pass(struct import_history *h)
{
    h->has_row = false;
    h->row.position.revision = 0;
    if (h->err == 0 && sorter_works(h, sorter_rewind(h->sorter)))
        advance(h);
}

static void drop_oldest_revision(struct import_history *h, struct history_totals *kept)
{
    const uint64_t revision = h->row.position.revision;

    for (; h->has_row && h->row.position.revision == revision; advance(h)) {
        kept->bytes -= history_row_bytes(&h->row, &h->old);
        kept->sum -= content_row_hash(&h->row, &h->old);
    }
    import_history_exclude(h, revision);
}

enum err import_history_finish(struct import_history *h, struct import_history_bounds bounds, struct metadata *m)
{
    h->compact_revision = bounds.compact_revision;
    h->first = MAX(h->first, bounds.compact_revision);
    /* A read at the compact revision needs the old records of all later revisions. */
    if (h->last_unknown > bounds.compact_revision)
        import_history_exclude(h, h->last_unknown);

    for (begin_pass(h); h->has_row; advance(h))
        history_count_row(m, &h->row, &h->old);
    begin_pass(h);
    while (h->has_row && m->kept.bytes > bounds.bytes)
        drop_oldest_revision(h, &m->kept);

    m->first = h->first;
    m->compact_revision = MAX(MAX(bounds.compact_revision, h->first - 1), 1);
    m->compacted = bounds.compact_revision;
    m->compact_time_ms = h->origin.time_ms;
    return result_of(h);
}

enum err import_history_encode_next(struct import_history *h, struct dump_encoder *encoder)
{
    if (!h->has_row)
        return h->err != 0 ? result_of(h) : ERR_NOT_FOUND;
    dump_encode_row(encoder, &h->row, &h->old);
    advance(h);
    return result_of(h);
}
