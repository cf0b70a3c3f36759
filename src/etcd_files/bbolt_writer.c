#include "etcd_files/bbolt_writer.h"

#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "etcd_files/bbolt_format.h"
#include "etcd_files/limits.h"
#include "wire/reader.h"

#define NO_FREE_LIST UINT64_MAX
/* bbolt can abort on a branch with a single child. So a full branch leaves this many children to
 * the next branch, which may be the last. */
#define BRANCH_CHILDREN_MIN 2u

struct element {
    uint32_t flags, key_size, value_size; /* in a branch, flags and value_size are 0 */
    uint64_t child;                       /* only in a branch */
};

/* An unfinished page. */
struct node {
    /* A leaf of BBOLT_WASTE_PART pages always ends, because it wastes less than one page. */
    struct element elements[BBOLT_WASTE_PART * BBOLT_WRITER_PAGE_SIZE / BBOLT_ELEMENT_SIZE];
    unsigned count;
    struct bytes data; /* the key and the value of each element; no values while measuring */
    uint64_t size;     /* of the elements, keys and values */
};

struct bbolt_writer {
    struct bytes *out; /* NULL: it only measures */
    uint64_t next_page;
    struct node *levels[BBOLT_DEPTH_MAX]; /* of the current bucket, from the leaf up */
    unsigned depth;
    struct bytes last_key;
    struct node buckets; /* the root of the file, which has few enough buckets to be one leaf */
};

/* ---- pages ---- */

static void append_page_head(struct bytes *out, uint64_t page, uint16_t kind, uint16_t count, uint32_t overflow)
{
    struct codec c = codec_encoder(out);

    codec_u64(&c, &page);
    codec_u16(&c, &kind);
    codec_u16(&c, &count);
    codec_u32(&c, &overflow);
}

/* Fills the last page of something that has `size` bytes. */
static void append_padding(struct bytes *out, uint64_t size)
{
    static const uint8_t zeros[BBOLT_WRITER_PAGE_SIZE];

    bytes_append(out, zeros, (size_t)(roundup(size, BBOLT_WRITER_PAGE_SIZE) - size));
}

static void append_meta_page(struct bytes *out, uint64_t page, struct bbolt_layout layout)
{
    /* bbolt writes a transaction's meta page to the page with the same parity. */
    struct bbolt_meta meta = {.magic = READER_BBOLT_MAGIC,
                              .format = BBOLT_FORMAT,
                              .page_size = BBOLT_WRITER_PAGE_SIZE,
                              .root = layout.root,
                              .free_list = NO_FREE_LIST,
                              .pages = layout.pages,
                              .transaction = BBOLT_META_PAGES + page};
    struct codec c = codec_encoder(out);
    const size_t begin = out->size;

    append_page_head(out, page, BBOLT_KIND_META, 0, 0);
    bbolt_meta_walk(&c, &meta);
    uint8_t *encoded = out->data + begin + BBOLT_PAGE_HEAD_SIZE;
    codec_put_u64(encoded + BBOLT_META_SUMMED, bbolt_meta_checksum(encoded));
    append_padding(out, out->size - begin);
}

/* An element gives the position of its key as a distance from the element itself. */
static void append_elements(struct bytes *out, const struct node *n, unsigned count, uint16_t kind)
{
    struct codec c = codec_encoder(out);
    uint32_t distance = count * BBOLT_ELEMENT_SIZE;

    for (unsigned i = 0; i < count; i++) {
        struct element e = n->elements[i];

        if (kind == BBOLT_KIND_LEAF)
            codec_u32(&c, &e.flags);
        codec_u32(&c, &distance);
        codec_u32(&c, &e.key_size);
        if (kind == BBOLT_KIND_LEAF)
            codec_u32(&c, &e.value_size);
        else
            codec_u64(&c, &e.child);
        distance = distance + e.key_size + e.value_size - BBOLT_ELEMENT_SIZE;
    }
}

/* Moves the first `count` elements of the node into a page, and returns the page's number. */
static uint64_t write_page(struct bbolt_writer *w, struct node *n, unsigned count, uint16_t kind)
{
    const uint64_t page = w->next_page;
    size_t keys = 0, values = 0;

    for (unsigned i = 0; i < count; i++) {
        keys += n->elements[i].key_size;
        values += n->elements[i].value_size;
    }
    const uint64_t size = BBOLT_PAGE_HEAD_SIZE + (uint64_t)count * BBOLT_ELEMENT_SIZE + keys + values;

    w->next_page += howmany(size, BBOLT_WRITER_PAGE_SIZE);
    if (w->out != NULL) {
        append_page_head(w->out, page, kind, (uint16_t)count, (uint32_t)(w->next_page - page - 1));
        append_elements(w->out, n, count, kind);
        bytes_append(w->out, n->data.data, keys + values);
        append_padding(w->out, size);
    }
    bytes_consume(&n->data, w->out != NULL ? keys + values : keys);
    n->size -= size - BBOLT_PAGE_HEAD_SIZE;
    n->count -= count;
    memmove(n->elements, n->elements + count, n->count * sizeof n->elements[0]);
    return page;
}

/* ---- trees ---- */

static void add_element(const struct bbolt_writer *w, struct node *n, struct element e, struct view key,
                        struct view value)
{
    CHECK(n->count < countof(n->elements));
    e.key_size = (uint32_t)key.size;
    e.value_size = (uint32_t)value.size;
    n->elements[n->count++] = e;
    n->size += BBOLT_ELEMENT_SIZE + key.size + value.size;
    bytes_append(&n->data, key.data, key.size);
    if (w->out != NULL)
        bytes_append(&n->data, value.data, value.size);
}

static struct node *node_at(struct bbolt_writer *w, unsigned level)
{
    CHECK(level < BBOLT_DEPTH_MAX);
    if (w->levels[level] == NULL) {
        w->levels[level] = xcalloc(1, sizeof(struct node));
        bytes_init(&w->levels[level]->data, BYTES_NO_LIMIT);
    }
    w->depth = MAX(w->depth, level + 1);
    return w->levels[level];
}

static uint16_t kind_at(unsigned level)
{
    return level == 0 ? BBOLT_KIND_LEAF : BBOLT_KIND_BRANCH;
}

/* Writes the first `count` elements of a level as a page, and links it from the level above. */
static void write_child(struct bbolt_writer *w, unsigned level, unsigned count)
{
    struct node *n = node_at(w, level);

    add_element(w, node_at(w, level + 1), (struct element){.child = w->next_page},
                view_of(n->data.data, n->elements[0].key_size), view_of(NULL, 0));
    (void)write_page(w, n, count, kind_at(level));
}

/* A leaf may span several pages. It takes another page instead of ending if that avoids wasting
 * space: values of 2100 bytes would otherwise double the file, which counts towards etcd's
 * quota. */
static bool is_full_leaf(const struct node *n, uint64_t next_size)
{
    const uint64_t used = BBOLT_PAGE_HEAD_SIZE + n->size, allocated = roundup(used, BBOLT_WRITER_PAGE_SIZE);

    if (n->count == 0 || used + next_size <= allocated)
        return false;
    return allocated - used <= allocated / BBOLT_WASTE_PART;
}

static bool is_full_branch(const struct node *n)
{
    return BBOLT_PAGE_HEAD_SIZE + n->size > BBOLT_WRITER_PAGE_SIZE && n->count >= 2 * BRANCH_CHILDREN_MIN;
}

void bbolt_writer_put(struct bbolt_writer *w, struct view key, struct view value)
{
    struct node *leaf = node_at(w, 0);

    CHECK(view_compare(bytes_view(&w->last_key), key) < 0);
    bytes_reset(&w->last_key);
    bytes_append(&w->last_key, key.data, key.size);
    if (is_full_leaf(leaf, BBOLT_ELEMENT_SIZE + key.size + value.size))
        write_child(w, 0, leaf->count);
    for (unsigned level = 1; level < w->depth && is_full_branch(w->levels[level]); level++)
        write_child(w, level, w->levels[level]->count - BRANCH_CHILDREN_MIN);
    add_element(w, leaf, (struct element){}, key, value);
}

/* A leaf is written only when another pair follows, and a branch keeps children for the next. So
 * every level has an unfinished page here, and the top level has at least two children. */
void bbolt_writer_end_bucket(struct bbolt_writer *w, const char *name)
{
    uint8_t bucket[BBOLT_BUCKET_SIZE] = {};
    unsigned level = 0;

    for (; level + 1 < w->depth; level++)
        write_child(w, level, w->levels[level]->count);
    struct node *root = node_at(w, level);
    codec_put_u64(bucket, write_page(w, root, root->count, kind_at(level)));
    add_element(w, &w->buckets, (struct element){.flags = BBOLT_FLAG_BUCKET}, view_of_text(name),
                view_of(bucket, sizeof bucket));
    w->depth = 0;
    bytes_reset(&w->last_key);
}

struct bbolt_layout bbolt_writer_finish(struct bbolt_writer *w)
{
    const uint64_t root = write_page(w, &w->buckets, w->buckets.count, BBOLT_KIND_LEAF);

    CHECK(w->depth == 0);
    return (struct bbolt_layout){.root = root, .pages = w->next_page};
}

struct bbolt_writer *bbolt_writer_new_measuring(void)
{
    struct bbolt_writer *w = xcalloc(1, sizeof *w);

    w->next_page = BBOLT_META_PAGES;
    bytes_init(&w->last_key, BYTES_NO_LIMIT);
    bytes_init(&w->buckets.data, BYTES_NO_LIMIT);
    return w;
}

struct bbolt_writer *bbolt_writer_new(struct bbolt_layout layout, struct bytes *out)
{
    struct bbolt_writer *w = bbolt_writer_new_measuring();

    w->out = out;
    for (uint64_t page = 0; page < BBOLT_META_PAGES; page++)
        append_meta_page(out, page, layout);
    return w;
}

void bbolt_writer_free(struct bbolt_writer *w)
{
    if (w == NULL)
        return;
    for (unsigned level = 0; level < BBOLT_DEPTH_MAX && w->levels[level] != NULL; level++) {
        bytes_clear(&w->levels[level]->data);
        free(w->levels[level]);
    }
    bytes_clear(&w->last_key);
    bytes_clear(&w->buckets.data);
    free(w);
}
