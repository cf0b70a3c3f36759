/* A merge sort. The file is a queue of runs: each is u64 size, and items in the order of their
 * keys. The first runs are merged into one at the end, until one merge takes all. */
#include "etcd_files/sorter.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/codec.h"
#include "base/err.h"
#include "etcd_files/limits.h"
#include "store/disk/file.h"

#define RUN_HEAD_SIZE 8u
/* An item is u64 count of the pairs that were added before it, u16 key size, u16 value size, key,
 * value. */
#define ITEM_HEAD_SIZE 12u
#define ITEM_MAX       (ITEM_HEAD_SIZE + SORTER_PAIR_MAX)

static_assert(ITEM_MAX <= SORTER_PIECE_BYTES, "a piece holds any item");

struct run {
    uint64_t offset, end; /* in the file, of what is not yet read */
    struct view rest;     /* of `piece`; it begins with a whole item, or the run has ended */
    uint8_t piece[SORTER_PIECE_BYTES];
};

struct sorter {
    int fd;
    size_t memory;
    uint64_t added;
    struct bytes held; /* items that are in no run yet */
    size_t held_count;

    uint64_t queue_begin, queue_end, queue_runs;
    uint64_t merge_begin; /* queue_begin before the current merge took its runs */
    unsigned merge_runs;  /* the number of those runs */
    uint64_t written;     /* end of the run that is being written */
    struct bytes writing; /* its bytes after that */

    struct run *merged[SORTER_MERGED_MAX]; /* those that have not ended, by their first items */
    unsigned merged_count;
    uint64_t merge_size, merge_taken; /* bytes */
    struct bytes taken;               /* the item that was read last; empty: none */
};

static struct sorter_pair pair_of(const uint8_t *item)
{
    const struct view key = view_of(item + ITEM_HEAD_SIZE, codec_get_u16(item + 8));

    return (struct sorter_pair){key, view_of(key.data + key.size, codec_get_u16(item + 10))};
}

static size_t size_of(const uint8_t *item)
{
    const struct sorter_pair pair = pair_of(item);

    return ITEM_HEAD_SIZE + pair.key.size + pair.value.size;
}

static bool have_one_key(const uint8_t *a, const uint8_t *b)
{
    return view_equal(pair_of(a).key, pair_of(b).key);
}

/* Of two items with one key, the later comes first. */
static int compare_items(const uint8_t *a, const uint8_t *b)
{
    const int order = view_compare(pair_of(a).key, pair_of(b).key);

    if (order != 0)
        return order;
    return (codec_get_u64(a) < codec_get_u64(b)) - (codec_get_u64(a) > codec_get_u64(b));
}

enum err sorter_new(const char *scratch, size_t memory, struct sorter **out)
{
    struct sorter *s = NULL;
    int fd = -1;
    const enum err err = file_create_nameless(scratch, &fd);

    if (err != 0)
        return err;
    s = xcalloc(1, sizeof *s);
    s->fd = fd;
    s->memory = memory;
    s->written = RUN_HEAD_SIZE;
    bytes_init(&s->held, BYTES_NO_LIMIT);
    bytes_init(&s->writing, BYTES_NO_LIMIT);
    bytes_init(&s->taken, BYTES_NO_LIMIT);
    *out = s;
    return 0;
}

void sorter_free(struct sorter *s)
{
    if (s == NULL)
        return;
    for (unsigned i = 0; i < s->merged_count; i++)
        free(s->merged[i]);
    bytes_clear(&s->held);
    bytes_clear(&s->writing);
    bytes_clear(&s->taken);
    close(s->fd);
    free(s);
}

/* ---- writing a run ---- */

static enum err write_piece(struct sorter *s)
{
    const enum err err = file_write(s->fd, s->written, s->writing.data, s->writing.size);

    s->written += s->writing.size;
    bytes_reset(&s->writing);
    return err;
}

static enum err write_item(struct sorter *s, const uint8_t *item)
{
    bytes_append(&s->writing, item, size_of(item));
    return s->writing.size >= SORTER_PIECE_BYTES ? write_piece(s) : 0;
}

static enum err end_run(struct sorter *s)
{
    uint8_t head[RUN_HEAD_SIZE];
    enum err err = write_piece(s);

    codec_put_u64(head, s->written - s->queue_end - sizeof head);
    if (err == 0)
        err = file_write(s->fd, s->queue_end, head, sizeof head);
    s->queue_end = s->written;
    s->queue_runs++;
    s->written += sizeof head;
    return err;
}

static int compare_pointers(const void *a, const void *b)
{
    return compare_items(*(const uint8_t *const *)a, *(const uint8_t *const *)b);
}

static enum err write_held(struct sorter *s)
{
    const uint8_t **items = (const uint8_t **)xcalloc(s->held_count, sizeof *items);
    const uint8_t *item = s->held.data;
    enum err err = 0;

    for (size_t i = 0; i < s->held_count; i++) {
        items[i] = item;
        item += size_of(item);
    }
    qsort((void *)items, s->held_count, sizeof *items, compare_pointers);
    for (size_t i = 0; i < s->held_count && err == 0; i++)
        err = write_item(s, items[i]);
    free((void *)items);
    bytes_reset(&s->held);
    s->held_count = 0;
    return err == 0 ? end_run(s) : err;
}

enum err sorter_add(struct sorter *s, struct sorter_pair pair)
{
    uint8_t head[ITEM_HEAD_SIZE];

    CHECK(pair.key.size + pair.value.size <= SORTER_PAIR_MAX);
    codec_put_u64(head, s->added++);
    codec_put_u16(head + 8, (uint16_t)pair.key.size);
    codec_put_u16(head + 10, (uint16_t)pair.value.size);
    bytes_append(&s->held, head, sizeof head);
    bytes_append(&s->held, pair.key.data, pair.key.size);
    bytes_append(&s->held, pair.value.data, pair.value.size);
    s->held_count++;
    return s->held.size >= s->memory ? write_held(s) : 0;
}

/* ---- merging ---- */

static bool has_item(const struct run *r)
{
    return r->rest.size >= ITEM_HEAD_SIZE && r->rest.size >= size_of(r->rest.data);
}

/* ERR_NOT_FOUND: the run has ended. */
static enum err fill(const struct sorter *s, struct run *r)
{
    size_t size = 0;
    enum err err = 0;

    if (has_item(r))
        return 0;
    r->offset -= r->rest.size;
    size = (size_t)MIN(sizeof r->piece, r->end - r->offset);
    if (size == 0)
        return ERR_NOT_FOUND;
    err = file_read(s->fd, r->offset, r->piece, size);
    if (err != 0)
        return err;
    r->offset += size;
    r->rest = view_of(r->piece, size);
    return has_item(r) ? 0 : ERR_CORRUPT;
}

/* Returns the number of merged runs whose first item is greater than `item`. */
static unsigned count_greater(const struct sorter *s, const uint8_t *item)
{
    unsigned begin = 0, end = s->merged_count;

    while (begin < end) {
        const unsigned middle = begin + (end - begin) / 2;

        if (compare_items(s->merged[middle]->rest.data, item) > 0)
            begin = middle + 1;
        else
            end = middle;
    }
    return begin;
}

/* Takes the run over: it gets its place in `merged`, where the least item is last, or is freed. */
static enum err place(struct sorter *s, struct run *r)
{
    const enum err err = fill(s, r);

    if (err != 0) {
        free(r);
        return err == ERR_NOT_FOUND ? 0 : err;
    }
    const unsigned at = count_greater(s, r->rest.data);

    for (unsigned i = s->merged_count; i > at; i--)
        s->merged[i] = s->merged[i - 1];
    s->merged[at] = r;
    s->merged_count++;
    return 0;
}

static enum err merge_first_run(struct sorter *s)
{
    uint8_t head[RUN_HEAD_SIZE];
    const enum err err = file_read(s->fd, s->queue_begin, head, sizeof head);
    struct run *r = NULL;

    if (err != 0)
        return err;
    r = xcalloc(1, sizeof *r);
    r->offset = s->queue_begin + sizeof head;
    r->end = r->offset + codec_get_u64(head);
    s->merge_size += r->end - r->offset;
    s->queue_begin = r->end;
    s->queue_runs--;
    return place(s, r);
}

static enum err begin_merge(struct sorter *s)
{
    enum err err = 0;

    s->merge_size = 0;
    s->merge_taken = 0;
    s->merge_begin = s->queue_begin;
    for (s->merge_runs = 0; err == 0 && s->queue_runs > 0 && s->merge_runs < SORTER_MERGED_MAX; s->merge_runs++)
        err = merge_first_run(s);
    return err;
}

static const uint8_t *least_item(const struct sorter *s)
{
    return s->merged[s->merged_count - 1]->rest.data;
}

static enum err drop_least_item(struct sorter *s)
{
    struct run *r = s->merged[--s->merged_count];
    const size_t size = size_of(r->rest.data);

    r->rest = view_of(r->rest.data + size, r->rest.size - size);
    s->merge_taken += size;
    return place(s, r);
}

static enum err take_least_item(struct sorter *s, struct sorter_pair *out)
{
    enum err err = 0;

    bytes_reset(&s->taken);
    bytes_append(&s->taken, least_item(s), size_of(least_item(s)));
    err = drop_least_item(s);
    if (err == 0)
        *out = pair_of(s->taken.data);
    return err;
}

static bool has_older_item(const struct sorter *s)
{
    return s->merged_count > 0 && s->taken.size > 0 && have_one_key(least_item(s), s->taken.data);
}

static enum err write_merge(struct sorter *s)
{
    enum err err = 0;

    while (err == 0 && s->merged_count > 0) {
        err = write_item(s, least_item(s));
        if (err == 0)
            err = drop_least_item(s);
    }
    return err == 0 ? end_run(s) : err;
}

/* Returns the runs of the current merge, if there is one, to the queue. */
static void abandon_merge(struct sorter *s)
{
    while (s->merged_count > 0)
        free(s->merged[--s->merged_count]);
    s->queue_begin = s->merge_begin;
    s->queue_runs += s->merge_runs;
}

enum err sorter_rewind(struct sorter *s)
{
    enum err err = s->held_count > 0 ? write_held(s) : 0;

    bytes_clear(&s->held);
    bytes_reset(&s->taken);
    abandon_merge(s);
    if (err == 0)
        err = begin_merge(s);
    while (err == 0 && s->queue_runs > 0) {
        err = write_merge(s);
        if (err == 0)
            err = begin_merge(s);
    }
    return err;
}

enum err sorter_next(struct sorter *s, struct sorter_pair *out)
{
    while (has_older_item(s)) {
        const enum err err = drop_least_item(s);

        if (err != 0)
            return err;
    }
    return s->merged_count > 0 ? take_least_item(s, out) : ERR_NOT_FOUND;
}

enum err sorter_next_older(struct sorter *s, struct sorter_pair *out)
{
    return has_older_item(s) ? take_least_item(s, out) : ERR_NOT_FOUND;
}

unsigned sorter_percent_taken(const struct sorter *s)
{
    return s->merge_size > 0 ? (unsigned)(s->merge_taken * 100 / s->merge_size) : 100;
}
