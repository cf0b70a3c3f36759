#include "wire/feed.h"

#include <string.h>

#include "base/checksum.h"
#include "base/mutants.h"

#define SKIPPED_MAX  256u /* in one call */
#define CACHED_BYTES (32u << 20)

void feed_init(struct feed *f, struct feed_source source)
{
    memset(f, 0, sizeof *f);
    f->source = source;
    TAILQ_INIT(&f->due);
}

/* The seed is a private address, so that clients cannot choose prefixes that share a bucket. */
static struct watch_list *bucket_of(struct feed *f, struct view prefix)
{
    return &f->buckets[checksum(prefix.data, prefix.size, (uintptr_t)f) % FEED_BUCKETS];
}

/* Drops the entries that no caller has, beyond `most` bytes. */
static void trim_entries(struct feed *f, uint64_t most)
{
    uint64_t bytes = 0;

    for (struct entry **e = f->entries; e < f->entries + FEED_ENTRIES; e++) {
        if (*e != NULL && ((*e)->refs == 1 || f->count == 0) && (bytes += (*e)->size) > most) {
            entry_unref(*e);
            *e = NULL;
        }
    }
}

static void release(struct feed *f)
{
    changes_unref(f->changes);
    f->changes = NULL;
    trim_entries(f, 0);
}

void feed_add(struct feed *f, struct watch *w)
{
    if (f->count++ == 0)
        (void)f->source.changes(f->source.context, UINT64_MAX, &f->index);
    f->of_size[w->prefix.size]++;
    LIST_INSERT_HEAD(bucket_of(f, w->prefix), w, same_hash);
    w->until = f->index;
    feed_make_due(f, w);
}

void feed_remove(struct feed *f, struct watch *w)
{
    f->of_size[w->prefix.size]--;
    LIST_REMOVE(w, same_hash);
    if (w->is_due)
        TAILQ_REMOVE(&f->due, w, due);
    if (--f->count == 0)
        release(f);
}

void feed_make_due(struct feed *f, struct watch *w)
{
    if (!w->is_due)
        TAILQ_INSERT_TAIL(&f->due, w, due);
    w->is_due = true;
}

struct watch *feed_take_due(struct feed *f)
{
    struct watch *w = TAILQ_FIRST(&f->due);

    if (w == NULL) {
        release(f);
        return NULL;
    }
    TAILQ_REMOVE(&f->due, w, due);
    w->is_due = false;
    return w;
}

/* Whether the watch has had all its changes; then it is as far as the feed. */
static bool catch_up(const struct feed *f, struct watch *w)
{
    if (w->index >= w->until && w->index < f->index)
        w->index = f->index;
    return w->index >= w->until;
}

/* The change at `offset` of the list has this prefix. */
static void wake(struct feed *f, struct view prefix, const struct changes *c, size_t offset)
{
    for (struct watch *w = LIST_FIRST(bucket_of(f, prefix)); w != NULL; w = LIST_NEXT(w, same_hash)) {
        if (!view_equal(w->prefix, prefix))
            continue;
        if (w->until == c->last)
            return; /* an earlier change has woken them all */
        if (catch_up(f, w) || BROKEN(WATCH_SKIPS)) {
            w->list = c->first;
            w->offset = offset;
        }
        w->until = c->last;
        feed_make_due(f, w);
    }
}

bool feed_advance(struct feed *f)
{
    raft_index last = f->index;
    struct changes *c = f->count > 0 ? f->source.changes(f->source.context, f->index, &last) : NULL;
    struct key_change change;

    for (size_t at = 0, next = 0; c != NULL && changes_next(c, &next, &change); at = next) {
        if (change.record.revision > f->revision && record_raises_revision(change.record.key))
            f->revision = change.record.revision;
        for (size_t size = 0; size <= change.record.key.size && size <= COMMAND_KEY_MAX; size++)
            if (f->of_size[size] > 0)
                wake(f, view_of(change.record.key.data, size), c, at);
    }
    /* The history has a gap: each watch has to see whether it is beyond that. */
    for (unsigned i = 0; c == NULL && last > f->index && !BROKEN(WATCH_OVER_GAP) && i < FEED_BUCKETS; i++) {
        for (struct watch *w = LIST_FIRST(&f->buckets[i]); w != NULL; w = LIST_NEXT(w, same_hash)) {
            catch_up(f, w);
            w->until = last;
            feed_make_due(f, w);
        }
    }
    f->index = c != NULL ? c->last : last;
    changes_unref(c);
    return f->index < last;
}

static bool load_changes(struct feed *f, raft_index after)
{
    raft_index last = 0;

    if (f->changes == NULL || after + 1 < f->changes->first || after >= f->changes->last ||
        after < f->changes->unlisted) {
        changes_unref(f->changes);
        f->changes = f->source.changes(f->source.context, after, &last);
    }
    return f->changes != NULL;
}

static bool load_value(struct feed *f, struct key_change *change)
{
    unsigned at = 0;
    struct entry *e = NULL;

    while (at < FEED_ENTRIES && (f->entries[at] == NULL || entry_pos(f->entries[at]).index != change->record.revision))
        at++;
    if (at == FEED_ENTRIES) {
        trim_entries(f, CACHED_BYTES);
        for (at = 0; at < FEED_ENTRIES - 1 && f->entries[at] != NULL;)
            at++;
        entry_unref(f->entries[at]);
        f->entries[at] = f->source.entry(f->source.context, change->record.revision);
    }
    e = f->entries[at];
    memmove(f->entries + 1, f->entries, at * sizeof(struct entry *));
    f->entries[0] = e;
    if (e != NULL)
        changes_find_value(change, e);
    return e != NULL;
}

enum feed_step feed_next(struct feed *f, struct watch *w, struct key_change *out)
{
    const struct record *r = &out->record;
    unsigned skipped = 0;

    if (catch_up(f, w))
        return FEED_IDLE;
    if (!load_changes(f, w->index))
        return FEED_GONE;
    w->offset = w->list == f->changes->first ? w->offset : 0;
    w->list = f->changes->first;
    for (size_t next = w->offset; changes_next(f->changes, &next, out) && (w->open == 0 || r->revision == w->open);) {
        w->offset = next;
        if ((r->revision > w->index || BROKEN(WATCH_REPEATS)) && r->key.size <= COMMAND_KEY_MAX &&
            view_starts_with(r->key, w->prefix)) {
            w->open = r->revision;
            return out->value_at == 0 || load_value(f, out) ? FEED_CHANGE : FEED_GONE;
        }
        if (++skipped == SKIPPED_MAX)
            return FEED_SKIPPED;
    }
    w->index = w->open != 0 ? w->open : f->changes->last;
    if (w->open == 0)
        return FEED_SKIPPED;
    w->open = 0;
    return FEED_REVISION;
}
