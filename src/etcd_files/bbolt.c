#include "etcd_files/bbolt.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <string.h>
#include <sys/param.h>

#include "base/codec.h"
#include "etcd_files/bbolt_format.h"
#include "etcd_files/limits.h"
#include "store/disk/file.h"
#include "wire/reader.h"

#define PAGE_SIZE_MIN 128u
#define PAGE_SIZE_MAX (1u << 20)
#define HEAD_SIZE     (BBOLT_PAGE_HEAD_SIZE + BBOLT_META_SUMMED + 8u)
#define KEY_MAX       32768u

bool bbolt_fail(struct bbolt *b, enum err err, const char *error)
{
    if (b->err == 0)
        b->err = why_set(&b->why, err, "%s", error);
    return false;
}

bool bbolt_corrupt(struct bbolt *b, uint64_t offset, const char *error)
{
    if (b->err == 0)
        b->err = why_set(&b->why, ERR_CORRUPT,
                         "it is corrupt at byte %" PRIu64 ": %s; take another snapshot, or another member's file",
                         offset, error);
    return false;
}

static bool read_into(struct bbolt *b, struct bbolt_extent part, void *out)
{
    enum err err = 0;

    if (b->err != 0)
        return false;
    err = file_read(b->fd, part.offset, out, (size_t)part.size);
    if (err == ERR_CORRUPT)
        b->err = why_set(&b->why, err, "it is truncated before byte %" PRIu64 ": save or copy it again",
                         part.offset + part.size);
    else if (err != 0)
        b->err = why_set(&b->why, ERR_IO, "it cannot be read at byte %" PRIu64 ": %s", part.offset, strerror(errno));
    return err == 0;
}

bool bbolt_read(struct bbolt *b, struct bbolt_extent part, struct bytes *out)
{
    uint8_t *room = NULL;

    bytes_reset(out);
    room = bytes_reserve(out, (size_t)part.size);
    if (out->overflow)
        return bbolt_corrupt(b, part.offset, "a size is over its limit");
    if (!read_into(b, part, room))
        return false;
    out->size = (size_t)part.size;
    return true;
}

/* ---- the heads ---- */

static bool read_head(struct bbolt *b, uint64_t offset, struct bbolt_meta *h)
{
    uint8_t bytes[HEAD_SIZE] = {};
    struct codec c = codec_decoder(view_of(bytes + BBOLT_PAGE_HEAD_SIZE, HEAD_SIZE - BBOLT_PAGE_HEAD_SIZE));

    if (!read_into(b, (struct bbolt_extent){offset, sizeof bytes}, bytes))
        return false;
    bbolt_meta_walk(&c, h);
    if (h->magic != READER_BBOLT_MAGIC || h->checksum != bbolt_meta_checksum(bytes + BBOLT_PAGE_HEAD_SIZE))
        return bbolt_corrupt(b, offset, "the checksum of a meta page is wrong");
    if (h->format != BBOLT_FORMAT)
        return bbolt_fail(b, ERR_FORMAT, "this version of raftd does not support its bbolt format");
    if (h->page_size < PAGE_SIZE_MIN || h->page_size > PAGE_SIZE_MAX || ckd_mul(&(uint64_t){0}, h->pages, h->page_size))
        return bbolt_corrupt(b, offset, "the size or the number of its pages is invalid");
    return true;
}

/* Both heads must be right. With one alone, nobody could tell whether the last writes are lost. */
bool bbolt_init(struct bbolt *b, int fd, uint64_t size)
{
    struct bbolt_meta first = {}, second = {};
    const struct bbolt_meta *later = NULL;

    *b = (struct bbolt){.fd = fd};
    if (!read_head(b, 0, &first) || !read_head(b, first.page_size, &second))
        return false;
    later = second.transaction > first.transaction ? &second : &first;
    b->page_size = later->page_size;
    b->pages = later->pages;
    b->root.page = later->root;
    if (size < b->pages * b->page_size)
        b->err = why_set(&b->why, ERR_CORRUPT,
                         "it is truncated: it has %" PRIu64 " of at least %" PRIu64 " bytes; save or copy it again",
                         size, b->pages * b->page_size);
    return b->err == 0;
}

/* ---- nodes: a branch or a leaf, in one page or several ---- */

struct tree_node {
    struct bbolt_extent extent;
    bool is_leaf;
    unsigned count;
    struct bytes front; /* its first page, or more, so that it has all elements */
    struct bytes far;   /* the last bytes that were fetched from beyond that */
};

struct element {
    struct bbolt_extent key, value; /* a branch has empty values */
    uint64_t child;
    bool is_bucket;
};

static struct tree_node empty_node(void)
{
    return (struct tree_node){.front.limit = BYTES_NO_LIMIT, .far.limit = BYTES_NO_LIMIT};
}

static void clear_node(struct tree_node *n)
{
    bytes_clear(&n->front);
    bytes_clear(&n->far);
}

static uint64_t end_of(struct bbolt_extent e)
{
    return e.offset + e.size;
}

static struct element element_at(const struct tree_node *n, unsigned i)
{
    const size_t at = BBOLT_PAGE_HEAD_SIZE + (size_t)i * BBOLT_ELEMENT_SIZE;
    const uint8_t *bytes = n->front.data + at;
    const uint8_t *of_key = n->is_leaf ? bytes + 4 : bytes;
    struct element e = {.key = {n->extent.offset + at + codec_get_u32(of_key), codec_get_u32(of_key + 4)}};

    e.value.offset = end_of(e.key);
    if (n->is_leaf) {
        e.is_bucket = (codec_get_u32(bytes) & BBOLT_FLAG_BUCKET) != 0;
        e.value.size = codec_get_u32(bytes + 12);
    } else {
        e.child = codec_get_u64(bytes + 8);
    }
    return e;
}

/* bbolt leaves no gaps in a node, so a wrong count, distance or size shows as one. */
static bool check_elements(struct bbolt *b, struct tree_node *n)
{
    const uint64_t table_size = BBOLT_PAGE_HEAD_SIZE + (uint64_t)n->count * BBOLT_ELEMENT_SIZE;
    uint64_t next = n->extent.offset + table_size;

    if (table_size > n->extent.size)
        return bbolt_corrupt(b, n->extent.offset, "a page has more elements than fit into it");
    if (table_size > n->front.size && !bbolt_read(b, (struct bbolt_extent){n->extent.offset, table_size}, &n->front))
        return false;
    for (unsigned i = 0; i < n->count; i++) {
        const struct element e = element_at(n, i);

        if (e.key.offset != next || e.key.size == 0 || e.key.size > KEY_MAX || end_of(e.value) > end_of(n->extent))
            return bbolt_corrupt(b, n->extent.offset, "the offset or the size of an element is wrong");
        next = end_of(e.value);
    }
    return true;
}

static bool read_page(struct bbolt *b, uint64_t page, struct tree_node *n)
{
    uint64_t more = 0;

    if (page < BBOLT_META_PAGES || page >= b->pages)
        return bbolt_corrupt(b, n->extent.offset, "it refers to a page that does not exist");
    n->extent = (struct bbolt_extent){page * b->page_size, b->page_size};
    if (!bbolt_read(b, n->extent, &n->front))
        return false;
    more = codec_get_u32(n->front.data + 12);
    if (codec_get_u64(n->front.data) != page || more >= b->pages - page)
        return bbolt_corrupt(b, n->extent.offset, "the number or the length of a page is wrong");
    n->extent.size += more * b->page_size;
    return true;
}

static bool read_inner_leaf(struct bbolt *b, struct bbolt_extent leaf, struct tree_node *n)
{
    if (leaf.size < BBOLT_PAGE_HEAD_SIZE)
        return bbolt_corrupt(b, leaf.offset, "a bucket has no page");
    n->extent = leaf;
    return bbolt_read(b, (struct bbolt_extent){leaf.offset, MIN(leaf.size, b->page_size)}, &n->front);
}

/* Makes *n the root of that tree. Until then n->extent is the place that refers to it. */
static bool read_node(struct bbolt *b, struct bbolt_bucket tree, struct tree_node *n)
{
    const bool is_inner = tree.leaf.offset != 0;
    unsigned kind = 0;

    if (is_inner ? !read_inner_leaf(b, tree.leaf, n) : !read_page(b, tree.page, n))
        return false;
    kind = codec_get_u16(n->front.data + 8);
    n->count = codec_get_u16(n->front.data + 10);
    n->is_leaf = kind == BBOLT_KIND_LEAF;
    if (!n->is_leaf && (kind != BBOLT_KIND_BRANCH || is_inner || n->count == 0))
        return bbolt_corrupt(b, n->extent.offset, "a page is neither a branch nor a leaf");
    return check_elements(b, n);
}

/* A part of the node. The view is valid until the next call. */
static bool fetch(struct bbolt *b, struct tree_node *n, struct bbolt_extent part, struct view *out)
{
    if (end_of(part) <= n->extent.offset + n->front.size) {
        *out = view_of(n->front.data + (part.offset - n->extent.offset), (size_t)part.size);
        return true;
    }
    if (!bbolt_read(b, part, &n->far))
        return false;
    *out = bytes_view(&n->far);
    return true;
}

/* ---- finding ---- */

/* The last element whose key is not above `key`, or the first one. The node is not empty. */
static bool search_node(struct bbolt *b, struct tree_node *n, struct view key, struct element *out)
{
    unsigned begin = 0, end = n->count;

    while (end - begin > 1) {
        const unsigned middle = begin + (end - begin) / 2;
        struct view there;

        if (!fetch(b, n, element_at(n, middle).key, &there))
            return false;
        if (view_compare(there, key) <= 0)
            begin = middle;
        else
            end = middle;
    }
    *out = element_at(n, begin);
    return true;
}

static bool descend(struct bbolt *b, struct bbolt_bucket tree, struct view key, struct tree_node *n,
                    struct element *out)
{
    struct view found;

    for (unsigned depth = 0; depth < BBOLT_DEPTH_MAX; depth++) {
        if (!read_node(b, tree, n) || n->count == 0 || !search_node(b, n, key, out))
            return false;
        if (n->is_leaf)
            return fetch(b, n, out->key, &found) && view_equal(found, key);
        tree = (struct bbolt_bucket){.page = out->child};
    }
    return bbolt_corrupt(b, n->extent.offset, "its pages form a cycle");
}

static bool find_element(struct bbolt *b, struct bbolt_bucket tree, struct view key, struct element *out)
{
    struct tree_node n = empty_node();
    const bool found = descend(b, tree, key, &n, out);

    clear_node(&n);
    return found;
}

bool bbolt_find(struct bbolt *b, struct bbolt_bucket bucket, struct view key, struct bbolt_extent *value)
{
    struct element e;

    if (!find_element(b, bucket, key, &e))
        return false;
    *value = e.value;
    return true;
}

bool bbolt_find_bucket(struct bbolt *b, const char *name, struct bbolt_bucket *out)
{
    uint8_t bytes[BBOLT_BUCKET_SIZE] = {};
    struct element e;

    if (!find_element(b, b->root, view_of_text(name), &e))
        return false;
    if (!e.is_bucket || e.value.size < sizeof bytes)
        return bbolt_corrupt(b, e.key.offset, "a value was found instead of a bucket");
    if (!read_into(b, (struct bbolt_extent){e.value.offset, sizeof bytes}, bytes))
        return false;
    *out = (struct bbolt_bucket){.page = codec_get_u64(bytes)};
    if (out->page == 0)
        out->leaf = (struct bbolt_extent){e.value.offset + sizeof bytes, e.value.size - sizeof bytes};
    return true;
}

uint64_t bbolt_find_number(struct bbolt *b, const char *bucket_name, const char *key)
{
    struct bbolt_bucket bucket;
    struct bbolt_extent value;
    uint64_t number = 0;

    if (!bbolt_find_bucket(b, bucket_name, &bucket) || !bbolt_find(b, bucket, view_of_text(key), &value))
        return 0;
    if (value.size != sizeof number)
        (void)bbolt_corrupt(b, value.offset, "a number has the wrong size");
    else
        (void)read_into(b, value, &number);
    return be64toh(number);
}

/* ---- walking ---- */

struct walk {
    struct bbolt *file;
    bbolt_visitor *visit;
    void *context;
    struct bytes last_key;
    unsigned depth; /* of `levels` in use */
    struct level {
        struct tree_node node;
        unsigned next; /* element */
    } levels[BBOLT_DEPTH_MAX];
};

/* No leaf below a branch is empty, and keys ascend. So a walk that meets a page twice ends. */
static bool enter(struct walk *w, struct bbolt_bucket tree)
{
    const struct bbolt_extent parent = w->depth > 0 ? w->levels[w->depth - 1].node.extent : tree.leaf;
    struct level *l = NULL;

    if (w->depth == BBOLT_DEPTH_MAX)
        return bbolt_corrupt(w->file, parent.offset, "its pages form a cycle");
    l = &w->levels[w->depth];
    l->next = 0;
    l->node.extent = parent;
    if (!read_node(w->file, tree, &l->node))
        return false;
    if (l->node.count == 0 && w->depth > 0)
        return bbolt_corrupt(w->file, l->node.extent.offset, "a page is empty");
    w->file->pages_read += l->node.extent.size / w->file->page_size;
    w->depth++;
    return true;
}

static bool visit_element(struct walk *w, struct tree_node *leaf, struct element e)
{
    struct bbolt_pair pair = {.value_offset = e.value.offset};
    struct view both;

    if (!fetch(w->file, leaf, (struct bbolt_extent){e.key.offset, e.key.size + e.value.size}, &both))
        return false;
    pair.key = view_of(both.data, (size_t)e.key.size);
    pair.value = view_of(both.data + e.key.size, (size_t)e.value.size);
    if (view_compare(bytes_view(&w->last_key), pair.key) >= 0)
        return bbolt_corrupt(w->file, e.key.offset, "its keys are out of order");
    bytes_reset(&w->last_key);
    bytes_append(&w->last_key, pair.key.data, pair.key.size);
    return w->visit(w->context, &pair);
}

static bool take_step(struct walk *w)
{
    struct level *l = &w->levels[w->depth - 1];
    struct element e;

    if (l->next == l->node.count) {
        w->depth--;
        return true;
    }
    e = element_at(&l->node, l->next++);
    if (l->node.is_leaf)
        return visit_element(w, &l->node, e);
    return enter(w, (struct bbolt_bucket){.page = e.child});
}

bool bbolt_walk(struct bbolt *b, struct bbolt_bucket bucket, bbolt_visitor *visit, void *context)
{
    struct walk w = {.file = b, .visit = visit, .context = context, .last_key.limit = BYTES_NO_LIMIT};
    bool good = false;

    for (unsigned i = 0; i < BBOLT_DEPTH_MAX; i++)
        w.levels[i].node = empty_node();
    good = enter(&w, bucket);
    while (good && w.depth > 0)
        good = take_step(&w);
    for (unsigned i = 0; i < BBOLT_DEPTH_MAX; i++)
        clear_node(&w.levels[i].node);
    bytes_clear(&w.last_key);
    return good;
}

void bbolt_walk_named(struct bbolt *b, const char *bucket_name, bbolt_visitor *visit, void *context)
{
    struct bbolt_bucket bucket;

    if (bbolt_find_bucket(b, bucket_name, &bucket))
        (void)bbolt_walk(b, bucket, visit, context);
}
