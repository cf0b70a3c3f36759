/* A version is a sorted array of leaves, and a change replaces one leaf. A leaf begins with a lower
 * bound of its keys. Its items omit the prefix that they share with the lower bound. */
#include "store/kv/queue/queue_index.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "base/check.h"
#include "store/kv/limits.h"
#include "wire/record.h"

#define CACHE_LINE 64u

struct [[gnu::packed]] packed_item {
    union queue_base base;
    uint32_t position;
    uint16_t shared, suffix_size;
    uint8_t kind : 6; /* enum queue_kind */
    bool is_abbreviated : 1, is_merged : 1;
    uint8_t suffix[];
};

static_assert(RECORD_KEY_MAX <= UINT16_MAX, "an item can hold the size of any key");

struct leaf {
    uint64_t version;    /* the first one that has it */
    uint16_t creations;  /* the number of such items */
    uint16_t bound_size; /* of the lower bound */
    uint32_t size;       /* of the lower bound and the items */
    uint8_t bytes[];
};

struct queue_index {
    struct queue_versions *all;
    uint64_t number, bytes;
    struct bytes leaves;         /* struct leaf *; the first lower bound is empty */
    struct bytes retired;        /* struct leaf *: those of this version that no later one has */
    struct bytes creation_flags; /* one byte for each leaf: 1 if it has a creation, or else 0 */
    unsigned references;
    LIST_ENTRY(queue_index) older;
};

struct queue_versions {
    pthread_mutex_t lock; /* guards the next three fields, `references`, and older `retired` */
    LIST_HEAD(version_list, queue_index) committed; /* the newest first */
    _Atomic uint64_t number;                        /* of the newest */
    uint64_t offered_txn_id;                        /* 0 unless readers may take `open` */
    struct queue_index *open;                       /* NULL between write transactions */
    _Atomic uint64_t bytes;
    struct bytes draft, key; /* buffers for a new leaf */
};

static size_t count_of(const struct bytes *leaves)
{
    return leaves->size / sizeof(struct leaf *);
}

static struct leaf **array_of(const struct bytes *leaves)
{
    return (struct leaf **)(void *)leaves->data;
}

static struct leaf *leaf_of(struct queue_iterator it)
{
    return array_of(&it.index->leaves)[it.leaf];
}

static struct view bound_of(const struct leaf *leaf)
{
    return view_of(leaf->bytes, leaf->bound_size);
}

static const struct packed_item *item_at(const struct leaf *leaf, size_t offset)
{
    return (const struct packed_item *)(leaf->bytes + offset);
}

static size_t end_of_item(const struct leaf *leaf, size_t offset)
{
    return offset + sizeof(struct packed_item) + item_at(leaf, offset)->suffix_size;
}

/* ---- reading ---- */

/* Compares an item with a key, which consists of `shared` bytes of the lower bound and `suffix`. */
static int compare_item(const struct packed_item *item, size_t shared, struct view suffix)
{
    if (item->shared != shared) /* a key that shares less with the lower bound is greater */
        return (int)shared - item->shared;
    return view_compare(view_of(item->suffix, item->suffix_size), suffix);
}

/* Sets *it before the first item that is not less than the key. Returns whether they are equal. */
static bool search(const struct queue_index *index, struct view key, struct queue_iterator *it)
{
    *it = (struct queue_iterator){.index = index};
    if (index == NULL)
        return false;
    for (size_t end = count_of(&index->leaves); it->leaf + 1 < end;) {
        const size_t middle = (it->leaf + end) / 2;
        const struct leaf *leaf = array_of(&index->leaves)[middle];

        __builtin_prefetch(array_of(&index->leaves)[(it->leaf + middle) / 2]->bytes);
        __builtin_prefetch(array_of(&index->leaves)[(middle + end) / 2]->bytes);
        if (view_compare(bound_of(leaf), key) <= 0)
            it->leaf = middle;
        else
            end = middle;
    }
    const struct leaf *leaf = leaf_of(*it);
    for (size_t at = 0; at < leaf->size; at += CACHE_LINE)
        __builtin_prefetch(leaf->bytes + at);
    const size_t shared = view_shared_size(key, bound_of(leaf));
    const struct view suffix = shared > 0 ? view_of(key.data + shared, key.size - shared) : key;

    for (it->offset = leaf->bound_size; it->offset < leaf->size; it->offset = end_of_item(leaf, it->offset)) {
        const int order = compare_item(item_at(leaf, it->offset), shared, suffix);

        if (order >= 0)
            return order == 0;
    }
    return false;
}

struct queue_iterator queue_index_before(const struct queue_index *index, struct view key)
{
    struct queue_iterator it;

    (void)search(index, key, &it);
    return it;
}

struct queue_iterator queue_index_after(const struct queue_index *index, struct view key)
{
    struct queue_iterator it;

    if (search(index, key, &it))
        it.offset = end_of_item(leaf_of(it), it.offset);
    return it;
}

struct queue_iterator queue_index_after_all(const struct queue_index *index)
{
    struct queue_iterator it = {.index = index};

    if (index != NULL) {
        it.leaf = count_of(&index->leaves) - 1;
        it.offset = leaf_of(it)->size;
    }
    return it;
}

static struct queue_item read_item(const struct leaf *leaf, size_t offset, struct bytes *key)
{
    const struct packed_item *item = item_at(leaf, offset);

    if (key != NULL) {
        key->size = 0;
        key->limit = BYTES_NO_LIMIT;
        bytes_append(key, leaf->bytes, item->shared);
        bytes_append(key, item->suffix, item->suffix_size);
    }
    return (struct queue_item){.effect = {(enum queue_kind)item->kind, item->base},
                               .position = item->position,
                               .is_abbreviated = item->is_abbreviated,
                               .is_merged = item->is_merged};
}

bool queue_index_next(struct queue_iterator *it, struct bytes *key, struct queue_item *out)
{
    if (it->index == NULL)
        return false;
    while (it->offset == leaf_of(*it)->size) {
        if (it->leaf + 1 == count_of(&it->index->leaves))
            return false;
        it->leaf++;
        it->offset = leaf_of(*it)->bound_size;
    }
    *out = read_item(leaf_of(*it), it->offset, key);
    it->offset = end_of_item(leaf_of(*it), it->offset);
    return true;
}

/* Returns the offset of the item that has the byte before `end`. */
static size_t item_before(const struct leaf *leaf, size_t end)
{
    size_t offset = leaf->bound_size;

    CHECK(end > leaf->bound_size);
    CHECK(end <= leaf->size);
    while (end_of_item(leaf, offset) < end)
        offset = end_of_item(leaf, offset);
    return offset;
}

bool queue_index_previous(struct queue_iterator *it, struct bytes *key, struct queue_item *out)
{
    if (it->index == NULL)
        return false;
    while (it->offset == leaf_of(*it)->bound_size) {
        if (it->leaf == 0)
            return false;
        it->leaf--;
        it->offset = leaf_of(*it)->size;
    }
    it->offset = item_before(leaf_of(*it), it->offset);
    *out = read_item(leaf_of(*it), it->offset, key);
    return true;
}

static bool is_before(struct queue_iterator a, struct queue_iterator b)
{
    if (a.leaf != b.leaf)
        return a.leaf < b.leaf;
    return a.offset < b.offset;
}

/* Returns the beginning of the next leaf that has a creation, or `limit` if that comes first. */
static struct queue_iterator next_leaf_with_creation(struct queue_iterator it, struct queue_iterator limit)
{
    const uint8_t *flags = it.index->creation_flags.data;
    const uint8_t *found = memchr(flags + it.leaf + 1, 1, limit.leaf - it.leaf);

    if (found == NULL)
        return limit;
    it.leaf = (size_t)(found - flags);
    it.offset = leaf_of(it)->bound_size;
    return it;
}

/* Returns the end of the previous leaf that has a creation, or `limit` if that comes first. */
static struct queue_iterator previous_leaf_with_creation(struct queue_iterator it, struct queue_iterator limit)
{
    const uint8_t *flags = it.index->creation_flags.data;
    const uint8_t *found = memrchr(flags + limit.leaf, 1, it.leaf - limit.leaf);

    if (found == NULL)
        return limit;
    it.leaf = (size_t)(found - flags);
    it.offset = leaf_of(it)->size;
    return it;
}

void queue_index_skip_forward(struct queue_iterator *it, struct queue_iterator limit)
{
    CHECK(it->index == limit.index);
    while (is_before(*it, limit)) {
        const struct leaf *leaf = leaf_of(*it);

        if (it->offset == leaf->size) {
            *it = next_leaf_with_creation(*it, limit);
            continue;
        }
        if (item_at(leaf, it->offset)->kind == QUEUE_CREATION)
            return;
        it->offset = end_of_item(leaf, it->offset);
    }
}

void queue_index_skip_backward(struct queue_iterator *it, struct queue_iterator limit)
{
    CHECK(it->index == limit.index);
    while (is_before(limit, *it)) {
        const struct leaf *leaf = leaf_of(*it);

        if (it->offset == leaf->bound_size) {
            *it = previous_leaf_with_creation(*it, limit);
            continue;
        }
        const size_t previous = item_before(leaf, it->offset);
        if (item_at(leaf, previous)->kind == QUEUE_CREATION)
            return;
        it->offset = previous;
    }
}

bool queue_index_find(const struct queue_index *index, struct view key, struct queue_item *out)
{
    struct queue_iterator it;

    if (!search(index, key, &it))
        return false;
    *out = read_item(leaf_of(it), it.offset, NULL);
    return true;
}

/* ---- writing ---- */

static size_t memory_of(const struct leaf *leaf)
{
    return 3 * sizeof *leaf + leaf->size; /* with the allocator's header, and pointers to it */
}

/* The caller sets `creations`. */
static struct leaf *new_leaf(struct queue_index *index, size_t bound_size, struct view bytes)
{
    struct leaf *leaf = xmalloc(sizeof *leaf + bytes.size);

    *leaf = (struct leaf){.version = index->number, .bound_size = (uint16_t)bound_size, .size = (uint32_t)bytes.size};
    memcpy(leaf->bytes, bytes.data, bytes.size);
    index->bytes += memory_of(leaf);
    index->all->bytes += memory_of(leaf);
    return leaf;
}

/* Frees the leaf, unless the version `older` has it too. */
static void retire(struct queue_versions *all, struct queue_index *older, struct leaf *leaf)
{
    if (older != NULL && leaf->version <= older->number) {
        bytes_append(&older->retired, (const void *)&leaf, sizeof(struct leaf *));
        return;
    }
    CHECK(all->bytes >= memory_of(leaf)); /* Q4 */
    all->bytes -= memory_of(leaf);
    free(leaf);
}

static uint16_t count_creations(const struct leaf *leaf)
{
    uint16_t count = 0;

    for (size_t offset = leaf->bound_size; offset < leaf->size; offset = end_of_item(leaf, offset))
        if (item_at(leaf, offset)->kind == QUEUE_CREATION)
            count++;
    return count;
}

/* Replaces leaf number `n` with up to two others. */
static void replace(struct queue_index *index, size_t n, struct leaf *const *others, size_t count)
{
    CHECK(index == index->all->open); /* Q4 */
    CHECK(n < count_of(&index->leaves));
    CHECK(count <= 2);
    (void)bytes_reserve(&index->leaves, sizeof(struct leaf *));
    (void)bytes_reserve(&index->creation_flags, 1);
    uint8_t *flags = index->creation_flags.data + n;
    struct leaf **at = array_of(&index->leaves) + n;
    const size_t following = count_of(&index->leaves) - n - 1;

    CHECK(index->bytes >= memory_of(*at)); /* Q3 */
    index->bytes -= memory_of(*at);
    retire(index->all, LIST_FIRST(&index->all->committed), *at);
    if (count != 1) {
        memmove((void *)(at + count), (const void *)(at + 1), following * sizeof(struct leaf *));
        memmove(flags + count, flags + 1, following);
    }
    for (size_t i = 0; i < count; i++) {
        at[i] = others[i];
        flags[i] = others[i]->creations > 0;
    }
    index->creation_flags.size = n + count + following;
    index->leaves.size = (n + count + following) * sizeof(struct leaf *);
}

static void append_item(struct bytes *draft, size_t bound_size, struct view key, struct queue_item item)
{
    const size_t shared = view_shared_size(key, view_of(draft->data, bound_size));
    const struct packed_item packed = {.base = item.effect.base,
                                       .position = item.position,
                                       .shared = (uint16_t)shared,
                                       .suffix_size = (uint16_t)(key.size - shared),
                                       .kind = item.effect.kind & 0x3f,
                                       .is_abbreviated = item.is_abbreviated,
                                       .is_merged = item.is_merged};

    CHECK(key.size <= RECORD_KEY_MAX);
    CHECK(item.effect.kind != QUEUE_CANCELLATION); /* Q1 */
    bytes_append(draft, &packed, sizeof packed);
    bytes_append(draft, key.data + shared, packed.suffix_size);
}

static void split(struct queue_index *index, size_t n)
{
    const struct leaf *leaf = array_of(&index->leaves)[n];
    const size_t second_item = end_of_item(leaf, leaf->bound_size);
    const size_t central_item = item_before(leaf, (leaf->bound_size + leaf->size) / 2);
    const size_t middle = MAX(central_item, second_item);
    struct bytes *draft = &index->all->draft;
    struct bytes *key = &index->all->key;

    CHECK(middle <= leaf->size);
    if (middle == leaf->size) /* it has one long key */
        return;
    (void)read_item(leaf, middle, draft); /* its key is the lower bound of the right leaf */
    const size_t bound_size = draft->size;
    for (size_t offset = middle; offset < leaf->size; offset = end_of_item(leaf, offset)) {
        const struct queue_item item = read_item(leaf, offset, key);

        append_item(draft, bound_size, bytes_view(key), item);
    }
    struct leaf *left = new_leaf(index, leaf->bound_size, view_of(leaf->bytes, middle));
    struct leaf *right = new_leaf(index, bound_size, bytes_view(draft));

    left->creations = count_creations(left);
    right->creations = count_creations(right);
    replace(index, n, (struct leaf *[]){left, right}, 2);
}

void queue_index_set(struct queue_index *index, struct view key, const struct queue_item *item)
{
    struct bytes *draft = &index->all->draft;
    struct queue_iterator it;
    const bool is_found = search(index, key, &it);
    struct leaf *leaf = leaf_of(it);
    const size_t rest = is_found ? end_of_item(leaf, it.offset) : it.offset;
    uint16_t creations = leaf->creations;

    if (is_found && item_at(leaf, it.offset)->kind == QUEUE_CREATION)
        creations--;
    if (item != NULL && item->effect.kind == QUEUE_CREATION)
        creations++;
    bytes_reset(draft);
    bytes_append(draft, leaf->bytes, it.offset);
    if (item != NULL)
        append_item(draft, leaf->bound_size, key, *item);
    bytes_append(draft, leaf->bytes + rest, leaf->size - rest);
    if (draft->size == leaf->bound_size && it.leaf > 0) {
        replace(index, it.leaf, NULL, 0);
        return;
    }
    leaf = new_leaf(index, leaf->bound_size, bytes_view(draft));
    leaf->creations = creations;
    replace(index, it.leaf, &leaf, 1);
    if (leaf->size - leaf->bound_size > KV_QUEUE_LEAF_BYTES)
        split(index, it.leaf);
}

void queue_index_clear(struct queue_index *index)
{
    struct leaf *empty = new_leaf(index, 0, view_of_text(""));

    while (index->leaves.size > 0)
        replace(index, count_of(&index->leaves) - 1, NULL, 0);
    bytes_append(&index->leaves, (const void *)&empty, sizeof(struct leaf *));
    bytes_append_char(&index->creation_flags, 0);
}

uint64_t queue_index_bytes(const struct queue_index *index)
{
    return index->bytes;
}

/* ---- versions ---- */

/* `own` lists the leaves that no later version has. */
static void free_version(struct queue_index *index, const struct bytes *own, struct queue_index *older)
{
    for (size_t i = 0; i < count_of(own); i++)
        retire(index->all, older, array_of(own)[i]);
    bytes_clear(&index->leaves);
    bytes_clear(&index->retired);
    bytes_clear(&index->creation_flags);
    free(index);
}

struct queue_versions *queue_versions_new(void)
{
    struct queue_versions *all = xmalloc(sizeof *all);

    *all = (struct queue_versions){.lock = PTHREAD_MUTEX_INITIALIZER, .draft.limit = BYTES_NO_LIMIT};
    queue_index_clear(queue_versions_begin(all));
    queue_versions_commit(all);
    return all;
}

void queue_versions_free(struct queue_versions *all)
{
    if (all == NULL)
        return;
    CHECK(all->open == NULL);
    free_version(LIST_FIRST(&all->committed), &LIST_FIRST(&all->committed)->leaves, NULL);
    bytes_clear(&all->draft);
    bytes_clear(&all->key);
    free(all);
}

struct queue_index *queue_versions_begin(struct queue_versions *all)
{
    const struct queue_index *last = LIST_FIRST(&all->committed);

    CHECK(all->open == NULL);
    all->open = xmalloc(sizeof *all->open);
    *all->open = (struct queue_index){.all = all,
                                      .number = all->number + 1,
                                      .leaves.limit = BYTES_NO_LIMIT,
                                      .retired.limit = BYTES_NO_LIMIT,
                                      .creation_flags.limit = BYTES_NO_LIMIT,
                                      .references = 1};
    if (last != NULL) {
        bytes_append(&all->open->leaves, last->leaves.data, last->leaves.size);
        bytes_append(&all->open->creation_flags, last->creation_flags.data, last->creation_flags.size);
        all->open->bytes = last->bytes;
    }
    return all->open;
}

void queue_versions_offer(struct queue_versions *all, uint64_t txn_id)
{
    CHECK(all->open != NULL);
    pthread_mutex_lock(&all->lock);
    all->offered_txn_id = txn_id;
    pthread_mutex_unlock(&all->lock);
}

void queue_versions_commit(struct queue_versions *all)
{
    struct queue_index *last = LIST_FIRST(&all->committed);

    CHECK(all->open != NULL);
    CHECK(all->open->number == all->number + 1);
    pthread_mutex_lock(&all->lock);
    LIST_INSERT_HEAD(&all->committed, all->open, older);
    all->open = NULL;
    all->offered_txn_id = 0;
    all->number++;
    pthread_mutex_unlock(&all->lock);
    queue_index_unref(last);
#ifdef RAFTD_INVARIANTS
    queue_versions_check(all);
#endif
}

void queue_versions_abort(struct queue_versions *all)
{
    queue_versions_offer(all, 0);
    CHECK(all->open->references == 1); /* no reader has seen its transaction */
    free_version(all->open, &all->open->leaves, LIST_FIRST(&all->committed));
    all->open = NULL;
    bytes_clear(&LIST_FIRST(&all->committed)->retired);
}

const struct queue_index *queue_versions_committed(const struct queue_versions *all)
{
    return LIST_FIRST(&all->committed);
}

uint64_t queue_versions_bytes(const struct queue_versions *all)
{
    return all->bytes - queue_index_bytes(queue_versions_committed(all));
}

struct queue_index *queue_versions_ref(struct queue_versions *all, uint64_t number, uint64_t txn_id)
{
    struct queue_index *index = NULL;

    pthread_mutex_lock(&all->lock);
    if (all->number == number) {
        const bool is_offered = all->offered_txn_id != 0 && txn_id == all->offered_txn_id;

        index = is_offered ? all->open : LIST_FIRST(&all->committed);
        index->references++;
    }
    pthread_mutex_unlock(&all->lock);
    return index;
}

uint64_t queue_versions_number(const struct queue_versions *all)
{
    return all->number;
}

void queue_index_unref(struct queue_index *index)
{
    if (index == NULL)
        return;
    struct queue_versions *all = index->all;

    pthread_mutex_lock(&all->lock);
    CHECK(index->references > 0);
    index->references--;
    if (index->references == 0) {
        struct queue_index *older = LIST_NEXT(index, older);

        CHECK(index->number < all->number); /* the newest version keeps a reference to itself */
        LIST_REMOVE(index, older);
        free_version(index, &index->retired, older);
    }
    pthread_mutex_unlock(&all->lock);
}

/* ---- the invariants of queue.h ---- */

/* Q1 and Q2. `next` is NULL for the last leaf. */
static void check_items(const struct leaf *leaf, const struct leaf *next)
{
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t previous = {.limit = BYTES_NO_LIMIT};

    for (size_t offset = leaf->bound_size; offset < leaf->size; offset = end_of_item(leaf, offset)) {
        CHECK(end_of_item(leaf, offset) <= leaf->size);
        const struct queue_item item = read_item(leaf, offset, &key);

        CHECK(item.effect.kind != QUEUE_CANCELLATION);
        CHECK(item_at(leaf, offset)->shared == view_shared_size(bytes_view(&key), bound_of(leaf)));
        if (offset == leaf->bound_size)
            CHECK(view_compare(bound_of(leaf), bytes_view(&key)) <= 0);
        else
            CHECK(view_compare(bytes_view(&previous), bytes_view(&key)) < 0);
        (void)read_item(leaf, offset, &previous);
    }
    if (next != NULL)
        CHECK(view_compare(bytes_view(&key), bound_of(next)) < 0);
}

/* Q1 to Q3. */
static void check_leaves(const struct queue_index *index)
{
    struct leaf *const *leaves = array_of(&index->leaves);
    const size_t count = count_of(&index->leaves);
    uint64_t bytes = 0;

    CHECK(count > 0);
    CHECK(leaves[0]->bound_size == 0);
    CHECK(index->creation_flags.size == count);
    for (size_t n = 0; n < count; n++) {
        if (n > 0)
            CHECK(leaves[n]->size > leaves[n]->bound_size);
        CHECK(leaves[n]->version <= index->number);
        check_items(leaves[n], n + 1 < count ? leaves[n + 1] : NULL);
        CHECK(leaves[n]->creations == count_creations(leaves[n]));
        CHECK(index->creation_flags.data[n] == (leaves[n]->creations > 0));
        bytes += memory_of(leaves[n]);
    }
    CHECK(bytes == index->bytes);
}

static bool has_leaf(const struct queue_index *index, const struct leaf *leaf)
{
    return leaf_of(queue_index_before(index, bound_of(leaf))) == leaf;
}

/* Q4, for a version and its successor. Returns the size of the leaves that `index` owns. */
static uint64_t check_retired(const struct queue_index *index, const struct queue_index *newer)
{
    uint64_t owned = 0;
    uint64_t shared = 0;

    CHECK(index->number < newer->number);
    CHECK(index->references > 0);
    for (size_t n = 0; n < count_of(&index->retired); n++) {
        const struct leaf *leaf = array_of(&index->retired)[n];

        CHECK(has_leaf(index, leaf));
        CHECK(!has_leaf(newer, leaf));
        owned += memory_of(leaf);
    }
    for (size_t n = 0; n < count_of(&newer->leaves); n++) {
        const struct leaf *leaf = array_of(&newer->leaves)[n];

        if (leaf->version <= index->number)
            shared += memory_of(leaf);
    }
    CHECK(owned + shared == index->bytes);
    return owned;
}

void queue_versions_check(struct queue_versions *all)
{
    const struct queue_index *index = queue_versions_committed(all);
    uint64_t owned = index->bytes;

    CHECK(all->open == NULL);
    CHECK(index->number == all->number);
    CHECK(index->retired.size == 0);
    check_leaves(index);
    pthread_mutex_lock(&all->lock);
    for (; LIST_NEXT(index, older) != NULL; index = LIST_NEXT(index, older))
        owned += check_retired(LIST_NEXT(index, older), index);
    CHECK(owned == all->bytes);
    pthread_mutex_unlock(&all->lock);
}
