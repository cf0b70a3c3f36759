#include "etcd_files/export.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "etcd_files/bbolt_writer.h"
#include "etcd_files/export_pairs.h"

/* Generated lease IDs are positive, as etcd requires, and above those that people choose. */
#define GENERATED_LEASE_MIN (UINT64_C(1) << 62)

static_assert(BBOLT_WRITER_PAGE_SIZE % DUMP_SEAL_BLOCK == 0, "the SHA-256 follows the pages without padding");

struct export {
    struct export_info info;
    struct export_pairs pairs;
    struct bytes message;
    /* The name of a key that the backup does not contain (see add_revision). */
    struct bytes absent_key;
    uint64_t newest_key; /* the highest revision of any key */

    struct bbolt_writer *writer; /* NULL after the last page */
    unsigned bucket;             /* the enum export_bucket that the writer is filling */
    struct bytes pages;
    size_t pages_given; /* the bytes of `pages` that the reader has received */
    struct reader *reader;
};

/* ---- from the backup to the pairs ---- */

/* A key of the bucket "key". Its last byte marks a deletion. */
struct revision {
    uint8_t bytes[BUCKET_REVISION_SIZE + 1];
};

static struct revision revision_of(uint64_t revision, uint64_t change)
{
    const uint64_t numbers[] = {htobe64(revision), htobe64(change)};
    struct revision r = {.bytes = {[BUCKET_CHANGE_AT - 1] = '_', [BUCKET_REVISION_SIZE] = 't'}};

    memcpy(r.bytes, &numbers[0], sizeof numbers[0]);
    memcpy(r.bytes + BUCKET_CHANGE_AT, &numbers[1], sizeof numbers[1]);
    return r;
}

/* The result is valid until the next call. */
static struct view encode(struct export *e, const struct pb_field *fields, const void *message)
{
    bytes_reset(&e->message);
    pb_encode(&e->message, fields, message);
    return bytes_view(&e->message);
}

static void add_lease(struct export *e, uint64_t id, const struct extra_lease *extra)
{
    const struct bucket_lease lease = {.id = (int64_t)id, .ttl_s = bucket_ttl_s((uint64_t)extra->ttl_ms)};
    const uint64_t key = htobe64(id);

    export_pairs_add(&e->pairs, EXPORT_LEASES, "", view_of(&key, sizeof key), encode(e, bucket_lease_fields, &lease));
    export_pairs_add(&e->pairs, EXPORT_EXTRA, EXTRA_LEASE, view_of(&key, sizeof key),
                     encode(e, extra_lease_fields, extra));
}

/* With a million such keys, two IDs collide in one of ten million exports. The two keys then share
 * a lease. */
static uint64_t generate_lease(struct export *e, const struct record *r, uint64_t seed)
{
    const uint64_t id = GENERATED_LEASE_MIN + checksum(r->key.data, r->key.size, seed) % GENERATED_LEASE_MIN;

    add_lease(e, id, &(struct extra_lease){.ttl_ms = (int64_t)r->ttl_ms, .is_generated = true});
    e->info.keys_with_ttl++;
    return id;
}

/* The changes of one revision need distinct numbers, but not consecutive ones. */
static void add_key(struct export *e, const struct export_options *o, const struct record *r)
{
    const struct revision revision = revision_of(r->revision, e->info.keys++);
    const struct bucket_key_value kv = {.key = r->key,
                                        .created = (int64_t)(r->created != 0 ? r->created : r->revision),
                                        .revision = (int64_t)r->revision,
                                        .version = (int64_t)MAX(r->version, 1),
                                        .value = r->value,
                                        .lease = (int64_t)(r->ttl_ms != 0 ? generate_lease(e, r, o->seed) : r->lease)};

    export_pairs_add_key(&e->pairs, view_of(revision.bytes, BUCKET_REVISION_SIZE), &kv, o->backup->offset);
    e->newest_key = MAX(e->newest_key, r->revision);
    /* The keys ascend, so the new name is yet to come. */
    if (view_equal(r->key, bytes_view(&e->absent_key)))
        bytes_append_char(&e->absent_key, '_');
}

static void add_record(struct export *e, const struct export_options *o, const struct record *r)
{
    if (!r->is_lease) {
        add_key(e, o, r);
        return;
    }
    add_lease(e, record_lease_id(r->key), &(struct extra_lease){.ttl_ms = (int64_t)r->ttl_ms, .owner = r->value});
    e->info.leases++;
}

/* Without the compact revision, etcd would fall back to the revision of the newest key, and would
 * serve reads of the past from incomplete data. etcd's tools ignore the compact revision when they
 * report or bump the revision, so they also need a change at that revision: an absent key's
 * deletion. */
static void add_revision(struct export *e)
{
    const struct revision revision = revision_of(e->info.revision, 0);
    const struct view compacted = view_of(revision.bytes, BUCKET_REVISION_SIZE);
    const struct bucket_key_value deletion = {.key = bytes_view(&e->absent_key)};

    export_pairs_add(&e->pairs, EXPORT_META, "", view_of_text("finishedCompactRev"), compacted);
    export_pairs_add(&e->pairs, EXPORT_META, "", view_of_text("scheduledCompactRev"), compacted);
    if (e->newest_key < e->info.revision)
        export_pairs_add(&e->pairs, EXPORT_KEYS, "", view_of(revision.bytes, sizeof revision.bytes),
                         encode(e, bucket_key_value_fields, &deletion));
}

static void add_extra_header(struct export *e, const struct dump_header *h)
{
    const struct extra_header header = {.format = EXTRA_FORMAT,
                                        .revision = (int64_t)e->info.revision,
                                        .fingerprint = (int64_t)e->pairs.fingerprint,
                                        .cluster = (int64_t)h->cluster,
                                        .auth_mode = e->info.auth.mode,
                                        .is_auth_on = h->metadata.auth.is_on,
                                        .auth_revision = (int64_t)h->metadata.auth.revision,
                                        .disabled_revision = (int64_t)h->metadata.auth.disabled_revision,
                                        .index = (int64_t)h->position.index,
                                        .term = (int64_t)h->position.term};

    export_pairs_add(&e->pairs, EXPORT_EXTRA, EXTRA_HEADER, view_of(NULL, 0), encode(e, extra_header_fields, &header));
}

static bool continues(struct export *e, const struct export_options *o)
{
    if (e->pairs.err == 0 && o->cancel != NULL && atomic_load(o->cancel))
        e->pairs.err = why_set(&e->pairs.why, ERR_STOPPED, "the server is stopping");
    return e->pairs.err == 0;
}

/* JSON Lines and the oldest dumps state only an index of the log. */
static uint64_t stated_revision(const struct dump_header *h)
{
    return h->metadata.store_revision != 0 ? h->metadata.store_revision : MAX(h->position.index, 1);
}

static void add_all(struct export *e, const struct export_options *o)
{
    struct reader *backup = o->backup;
    struct record record;

    if (backup->header.restoring != 0)
        (void)reader_fail(backup, ERR_FORMAT, DUMP_NO_BACKUP);
    export_auth(backup, &o->auth, &e->pairs, &e->info.auth);
    while (backup->err == 0 && continues(e, o) && reader_next(backup, &record)) {
        add_record(e, o, &record);
        if (o->on_progress != NULL)
            o->on_progress(o->context);
    }
    e->info.revision = MAX(stated_revision(&backup->header), e->newest_key);
    add_revision(e);
    if (o->auth.root_password.size == 0) /* else the original users would undo that password */
        add_extra_header(e, &backup->header);
}

/* ---- from the pairs to the pages ---- */

static void end_buckets_before(struct export *e, enum export_bucket next)
{
    for (; e->bucket < next; e->bucket++)
        bbolt_writer_end_bucket(e->writer, export_bucket_name((enum export_bucket)e->bucket));
}

static void begin_pass(struct export *e, struct bbolt_writer *writer)
{
    e->writer = writer;
    e->bucket = 0;
    export_pairs_rewind(&e->pairs);
}

/* Returns false at the end, or after an error. */
static bool write_pair(struct export *e, enum export_detail detail)
{
    struct export_pair pair;

    if (!export_pairs_next(&e->pairs, detail, &pair))
        return false;
    end_buckets_before(e, pair.bucket);
    bbolt_writer_put(e->writer, pair.key, pair.value);
    return true;
}

static struct bbolt_layout end_pass(struct export *e)
{
    end_buckets_before(e, EXPORT_BUCKETS);
    const struct bbolt_layout layout = bbolt_writer_finish(e->writer);

    bbolt_writer_free(e->writer);
    e->writer = NULL;
    return layout;
}

static struct bbolt_layout measure(struct export *e, const struct export_options *o)
{
    bool has_more = true;

    begin_pass(e, bbolt_writer_new_measuring());
    while (has_more && continues(e, o))
        has_more = write_pair(e, EXPORT_SIZES);
    return end_pass(e);
}

static size_t from_export(struct reader *r, void *out, size_t size)
{
    struct export *e = r->context;

    if (e->pages_given == e->pages.size) {
        bytes_reset(&e->pages);
        e->pages_given = 0;
    }
    while (e->pages.size == 0 && e->writer != NULL) {
        if (!write_pair(e, EXPORT_VALUES))
            (void)end_pass(e);
    }
    if (e->pairs.err != 0) {
        r->err = e->pairs.err;
        r->why = e->pairs.why;
        return 0;
    }
    size = MIN(size, e->pages.size - e->pages_given);
    CHECK(r->received + size <= r->size); /* both passes give the same layout */
    CHECK(size > 0 || r->received == r->size);
    memcpy(out, e->pages.data + e->pages_given, size);
    e->pages_given += size;
    return size;
}

enum err export_open(const struct export_options *options, struct export **out, struct why *why)
{
    static const char absent_key[] = "\0raftd-revision";
    struct export *e = xcalloc(1, sizeof *e);
    enum err err = 0;

    bytes_init(&e->message, BYTES_NO_LIMIT);
    bytes_init(&e->absent_key, BYTES_NO_LIMIT);
    bytes_init(&e->pages, BYTES_NO_LIMIT);
    bytes_append(&e->absent_key, absent_key, sizeof absent_key - 1);
    export_pairs_init(&e->pairs, options->scratch, options->dump);
    add_all(e, options);
    if (options->backup->err != 0) {
        err = why_set(why, options->backup->err, "%s", options->backup->why.text);
        goto out;
    }
    const struct bbolt_layout layout = measure(e, options);

    begin_pass(e, bbolt_writer_new(layout, &e->pages));
    if (e->pairs.err != 0) {
        err = why_set(why, e->pairs.err, "%s", e->pairs.why.text);
        goto out;
    }
    e->reader = reader_new(from_export, e, layout.pages * BBOLT_WRITER_PAGE_SIZE);
    *out = e;
    e = NULL;
out:
    export_close(e);
    return err;
}

void export_close(struct export *e)
{
    if (e == NULL)
        return;
    if (e->reader != NULL)
        reader_free(e->reader);
    bbolt_writer_free(e->writer);
    export_pairs_clear(&e->pairs);
    bytes_clear(&e->message);
    bytes_clear(&e->absent_key);
    bytes_clear(&e->pages);
    free(e);
}

const struct export_info *export_info(const struct export *e)
{
    return &e->info;
}

struct reader *export_reader(struct export *e)
{
    return e->reader;
}
