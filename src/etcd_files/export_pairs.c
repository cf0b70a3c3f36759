#include "etcd_files/export_pairs.h"

#include <errno.h>
#include <string.h>

#include "base/check.h"
#include "etcd_files/limits.h"
#include "store/disk/file.h"

/* The value of a pair in the sorter. */
struct location {
    uint64_t offset, size;
    /* 0 if the bytes are the whole value. Otherwise they are a key of this size and its value, and
     * the following fields complete the struct bucket_key_value. */
    uint64_t key_size;
    int64_t created, revision, version, lease;
};

const char *export_bucket_name(enum export_bucket bucket)
{
    static const char *const names[EXPORT_BUCKETS] = {"auth",  "authRoles", "authUsers", "key",
                                                      "lease", "meta",      EXTRA_BUCKET};

    return names[bucket];
}

/* Takes the result of an operation on a file. */
static bool succeeds(struct export_pairs *p, enum err err)
{
    if (err != 0 && p->err == 0)
        p->err = why_set(&p->why, err, "a temporary file in %.200s cannot be used: %s", path_parent(p->scratch).text,
                         err == ERR_NO_SPACE ? err_text(err) : strerror(errno));
    return p->err == 0;
}

void export_pairs_init(struct export_pairs *p, const char *scratch, struct dump_file *dump)
{
    *p = (struct export_pairs){.scratch = scratch,
                               .dump = dump,
                               .values = dump_file_new(scratch),
                               .unwritten.limit = BYTES_NO_LIMIT,
                               .sorted_key.limit = BYTES_NO_LIMIT,
                               .read.limit = BYTES_NO_LIMIT,
                               .encoded.limit = BYTES_NO_LIMIT};
    if (succeeds(p, dump_file_create_nameless(p->values)))
        (void)succeeds(p, sorter_new(scratch, SORTER_MEMORY_BYTES, &p->sorter));
}

void export_pairs_clear(struct export_pairs *p)
{
    mapped_file_close(&p->mapped_dump);
    dump_file_free(p->values);
    sorter_free(p->sorter);
    bytes_clear(&p->unwritten);
    bytes_clear(&p->sorted_key);
    bytes_clear(&p->read);
    bytes_clear(&p->encoded);
}

/* ---- adding ---- */

/* Appends to the temporary file, and returns the offset. */
static uint64_t store(struct export_pairs *p, struct view bytes)
{
    const uint64_t offset = dump_file_size(p->values) + p->unwritten.size;

    bytes_append(&p->unwritten, bytes.data, bytes.size);
    if (p->unwritten.size >= IMPORT_PIECE_BYTES)
        (void)succeeds(p, dump_file_append(p->values, &p->unwritten, NULL));
    return offset;
}

static void sort(struct export_pairs *p, enum export_bucket bucket, const char *prefix, struct view key,
                 const struct location *location)
{
    bytes_reset(&p->sorted_key);
    bytes_append_char(&p->sorted_key, (char)bucket);
    bytes_append_text(&p->sorted_key, prefix);
    bytes_append(&p->sorted_key, key.data, key.size);
    (void)succeeds(p, sorter_add(p->sorter, (struct sorter_pair){bytes_view(&p->sorted_key),
                                                                 view_of(location, sizeof *location)}));
}

void export_pairs_add(struct export_pairs *p, enum export_bucket bucket, const char *prefix, struct view key,
                      struct view value)
{
    if (p->err != 0)
        return;
    if (bucket == EXPORT_AUTH || bucket == EXPORT_ROLES || bucket == EXPORT_USERS)
        p->fingerprint += extra_fingerprint(export_bucket_name(bucket), key, value);
    sort(p, bucket, prefix, key, &(struct location){.offset = store(p, value), .size = value.size});
}

void export_pairs_add_key(struct export_pairs *p, struct view revision, const struct bucket_key_value *kv,
                          uint64_t dump_end)
{
    struct location location = {.size = kv->key.size + kv->value.size,
                                .key_size = kv->key.size,
                                .created = kv->created,
                                .revision = kv->revision,
                                .version = kv->version,
                                .lease = kv->lease};

    if (p->err != 0)
        return;
    p->fingerprint += extra_fingerprint(export_bucket_name(EXPORT_KEYS), revision, view_of(NULL, 0));
    if (p->dump != NULL) {
        location.offset = dump_end - location.size;
    } else {
        location.offset = store(p, kv->key);
        (void)store(p, kv->value);
    }
    sort(p, EXPORT_KEYS, "", revision, &location);
}

/* ---- reading ---- */

void export_pairs_rewind(struct export_pairs *p)
{
    if (p->err != 0)
        return;
    if (p->unwritten.size > 0 && !succeeds(p, dump_file_append(p->values, &p->unwritten, NULL)))
        return;
    bytes_clear(&p->unwritten);
    (void)succeeds(p, sorter_rewind(p->sorter));
    /* The dump has been read once by now, so it is in the page cache if it fits there. */
    mapped_file_close(&p->mapped_dump);
    if (p->dump != NULL)
        mapped_file_open(&p->mapped_dump, dump_file_descriptor(p->dump));
}

static struct bucket_key_value key_value_at(const struct location *location, struct view key, struct view value)
{
    return (struct bucket_key_value){.key = key,
                                     .created = location->created,
                                     .revision = location->revision,
                                     .version = location->version,
                                     .value = value,
                                     .lease = location->lease};
}

static size_t size_at(const struct location *location)
{
    const struct bucket_key_value sizes = key_value_at(location, view_of(NULL, (size_t)location->key_size),
                                                       view_of(NULL, (size_t)(location->size - location->key_size)));

    return location->key_size == 0 ? (size_t)location->size : pb_size(bucket_key_value_fields, &sizes);
}

static enum err read_at(struct export_pairs *p, const struct location *location, void *out)
{
    const bool is_in_dump = location->key_size != 0 && p->dump != NULL;

    if (is_in_dump)
        return mapped_file_read(&p->mapped_dump, location->offset, out, (size_t)location->size);
    return dump_file_read(p->values, location->offset, out, (size_t)location->size);
}

static bool read_value(struct export_pairs *p, const struct location *location, struct view *out)
{
    const size_t size = (size_t)location->size, key_size = (size_t)location->key_size;

    bytes_reset(&p->read);
    uint8_t *bytes = bytes_reserve(&p->read, size);
    const enum err err = read_at(p, location, bytes);

    if (err != 0) {
        p->err = why_set(&p->why, err, "a value cannot be read again: %s", err_text(err));
        return false;
    }
    *out = view_of(bytes, size);
    if (key_size == 0)
        return true;
    const struct bucket_key_value kv =
        key_value_at(location, view_of(bytes, key_size), view_of(bytes + key_size, size - key_size));

    bytes_reset(&p->encoded);
    pb_encode(&p->encoded, bucket_key_value_fields, &kv);
    *out = bytes_view(&p->encoded);
    return true;
}

bool export_pairs_next(struct export_pairs *p, enum export_detail detail, struct export_pair *out)
{
    struct location location;
    struct sorter_pair pair;

    if (p->err != 0)
        return false;
    const enum err err = sorter_next(p->sorter, &pair);
    if (err == ERR_NOT_FOUND || !succeeds(p, err))
        return false;
    CHECK(pair.value.size == sizeof location);
    memcpy(&location, pair.value.data, sizeof location);
    *out = (struct export_pair){.bucket = (enum export_bucket)pair.key.data[0],
                                .key = view_of(pair.key.data + 1, pair.key.size - 1)};
    if (detail == EXPORT_VALUES)
        return read_value(p, &location, &out->value);
    out->value = view_of(NULL, size_at(&location));
    return true;
}
