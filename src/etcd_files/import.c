#include "etcd_files/import.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/options.h"
#include "etcd_files/bbolt.h"
#include "etcd_files/buckets.h"
#include "etcd_files/import_history.h"
#include "etcd_files/limits.h"
#include "etcd_files/sorter.h"
#include "store/disk/dump_file.h"
#include "store/disk/file.h"
#include "store/disk/limits.h"
#include "wire/entry.h"
#include "wire/old/old_fields.h"
#include "wire/protobuf.h"

#define MS_PER_S 1000

/* The first byte of a key of the sorter, so that leases follow all keys. The value of a key is a
 * struct stored_change; that of a lease is its time in milliseconds. */
enum { SORTED_KEY, SORTED_LEASE };

/* A pair of etcd's bucket "key". */
struct stored_change {
    struct history_position position;
    struct bbolt_extent extent; /* of its struct bucket_key_value */
    uint64_t kind;              /* an enum key_event */
};

struct import {
    struct import_options options;
    struct import_info info;
    struct dump_file *copy; /* of options.stream, or NULL */
    struct bbolt file;      /* it has the error of the import */
    struct bbolt_bucket leases;
    struct import_auth *auth;
    struct sorter *sorter;
    struct redo *redo;              /* NULL without options.redo */
    struct redo_rows redone;        /* the rows that are not yet encoded */
    struct import_history *history; /* NULL if the dump has none */
    uint64_t compact_revision;
    struct bytes sorted_key, read;
    uint64_t known_lease; /* the last one that was found */
    uint64_t excesses;

    struct bbolt_bucket extra_bucket;
    struct extra_header extra_header;
    uint64_t fingerprint; /* of what has been read so far */
    struct bytes extra_value;

    enum { DUMP_NOT_BEGUN, DUMP_BEGUN, DUMP_ENDED } stage;
    struct dump_encoder encoder;
    struct bytes encoded;
    size_t encoded_given; /* to the reader */
};

static uint64_t get_big_endian(const uint8_t *bytes)
{
    uint64_t number = 0;

    memcpy(&number, bytes, sizeof number);
    return be64toh(number);
}

static void report(struct import *i, enum import_step step, uint64_t done, uint64_t total)
{
    if (i->options.cancel != NULL && atomic_load(i->options.cancel))
        (void)bbolt_fail(&i->file, ERR_STOPPED, "the server is stopping");
    if (i->options.on_progress != NULL)
        i->options.on_progress(i->options.context, step, (unsigned)(MIN(done, total) * 100 / total));
}

/* Takes the result of a function of the sorter. */
static bool sorter_works(struct import *i, enum err err)
{
    if (err != 0 && i->file.err == 0)
        i->file.err = why_set(&i->file.why, err, "its keys cannot be sorted in a temporary file in %.200s: %s",
                              path_parent(i->options.scratch).text, strerror(errno));
    return err == 0;
}

/* ---- the checksum ---- */

static bool sum_up(struct import *i, uint64_t size, uint8_t digest[DUMP_SEAL_SIZE])
{
    EVP_MD_CTX *sum = EVP_MD_CTX_new();

    CHECK_ALLOC(sum != NULL);
    CHECK_ALLOC(EVP_DigestInit(sum, EVP_sha256()) == 1);
    for (uint64_t at = 0; at < size; at += IMPORT_PIECE_BYTES) {
        if (!bbolt_read(&i->file, (struct bbolt_extent){at, MIN(IMPORT_PIECE_BYTES, size - at)}, &i->read))
            break;
        CHECK(EVP_DigestUpdate(sum, i->read.data, i->read.size) == 1);
        report(i, IMPORT_CHECKSUM, at, size);
    }
    CHECK(EVP_DigestFinal(sum, digest, NULL) == 1);
    EVP_MD_CTX_free(sum);
    return i->file.err == 0;
}

static bool check_checksum(struct import *i)
{
    const uint64_t after_pages = i->options.size % i->file.page_size;
    const struct bbolt_extent seal = {i->options.size - after_pages, after_pages};
    uint8_t digest[DUMP_SEAL_SIZE];

    if (seal.size == 0)
        return true;
    if (seal.size != sizeof digest)
        return bbolt_fail(&i->file, ERR_CORRUPT,
                          "it is truncated, or has trailing bytes: it ends with neither a page nor a checksum; save or "
                          "copy it again");
    if (!sum_up(i, seal.offset, digest) || !bbolt_read(&i->file, seal, &i->read))
        return false;
    if (!view_equal(bytes_view(&i->read), view_of(digest, sizeof digest)))
        return bbolt_fail(&i->file, ERR_CORRUPT,
                          "it is corrupt: the SHA-256 at its end does not match its content; save or copy it again");
    i->info.has_checksum = true;
    return true;
}

/* ---- the extra bucket ---- */

/* The bucket counts as stale until check_extra has compared the fingerprint. */
static bool read_extra_header(struct import *i)
{
    struct bbolt_extent extent;

    if (!bbolt_find_bucket(&i->file, EXTRA_BUCKET, &i->extra_bucket))
        return i->file.err == 0;
    if (!bbolt_find(&i->file, i->extra_bucket, view_of_text(EXTRA_HEADER), &extent) ||
        !bbolt_read(&i->file, extent, &i->read))
        return i->file.err == 0;
    if (!pb_decode(extra_header_fields, bytes_view(&i->read), &i->extra_header) ||
        MAX((uint64_t)i->extra_header.index, (uint64_t)i->extra_header.term) >= RESTORED_POSITION_LIMIT)
        return bbolt_corrupt(&i->file, extent.offset, "the header of raftd's bucket is invalid");
    i->info.extra = IMPORT_EXTRA_STALE;
    return true;
}

static void check_extra(struct import *i, const struct redo_auth *newer)
{
    if (i->info.extra == IMPORT_EXTRA_NONE || i->extra_header.format != EXTRA_FORMAT)
        return;
    if (i->fingerprint + import_auth_fingerprint(&i->file, newer) == (uint64_t)i->extra_header.fingerprint)
        i->info.extra = IMPORT_EXTRA_USED;
}

/* Returns all zeros if there is no usable entry. The owner is valid until the next call. */
static struct extra_lease find_extra_lease(struct import *i, uint64_t id)
{
    const uint64_t number = htobe64(id);
    uint8_t key[1 + sizeof number] = EXTRA_LEASE;
    struct extra_lease lease = {};
    struct bbolt_extent extent;

    memcpy(key + 1, &number, sizeof number);
    if (i->info.extra != IMPORT_EXTRA_USED || !bbolt_find(&i->file, i->extra_bucket, view_of(key, sizeof key), &extent))
        return lease;
    if (!bbolt_read(&i->file, extent, &i->extra_value))
        return lease;
    if (pb_decode(extra_lease_fields, bytes_view(&i->extra_value), &lease) && lease.ttl_ms > 0 &&
        (uint64_t)lease.ttl_ms <= RECORD_TTL_MAX_MS)
        return lease;
    (void)bbolt_corrupt(&i->file, extent.offset, "a lease in raftd's bucket is invalid");
    return (struct extra_lease){};
}

/* ---- from the buckets to the sorter ---- */

/* Raises the store's revision to the one in these bytes. */
static bool note_revision(struct import *i, struct view bytes, uint64_t offset)
{
    if (bytes.size < BUCKET_REVISION_SIZE || bytes.data[8] != '_' ||
        get_big_endian(bytes.data) >= RESTORED_POSITION_LIMIT)
        return bbolt_corrupt(&i->file, offset, "a revision is invalid");
    i->info.revision = MAX(i->info.revision, get_big_endian(bytes.data));
    return true;
}

static bool decode_key_value(struct view bytes, struct record *out)
{
    struct bucket_key_value kv;

    if (!pb_decode(bucket_key_value_fields, bytes, &kv) || kv.key.size == 0)
        return false;
    *out = (struct record){.key = kv.key,
                           .value = kv.value,
                           .revision = (uint64_t)kv.revision,
                           .created = (uint64_t)kv.created,
                           .version = (uint64_t)kv.version,
                           .lease = (uint64_t)kv.lease};
    return true;
}

static bool has_possible_numbers(const struct import *i, const struct record *r)
{
    if (r->version == 0 || r->version > RECORD_VERSION_MAX)
        return false;
    return r->created > 0 && r->created <= r->revision && r->revision <= i->info.revision;
}

/* A key beyond the limit does no harm if it is deleted later, so it is sorted, too: by its
 * beginning and a hash. */
static bool sort(struct import *i, uint8_t kind, struct view key, struct view value)
{
    bytes_reset(&i->sorted_key);
    bytes_append(&i->sorted_key, &kind, sizeof kind);
    bytes_append(&i->sorted_key, key.data, MIN(key.size, COMMAND_KEY_MAX));
    if (key.size > COMMAND_KEY_MAX) {
        const uint64_t hash = checksum(key.data, key.size, 0);

        bytes_append(&i->sorted_key, &hash, sizeof hash);
    }
    return sorter_works(i, sorter_add(i->sorter, (struct sorter_pair){bytes_view(&i->sorted_key), value}));
}

/* etcdutl snapshot restore --bump-revision leaves it, and no compaction removes it. */
static bool is_bump(const struct bbolt_pair *pair)
{
    if (pair->key.size != BUCKET_REVISION_SIZE || pair->value.size != 0)
        return false;
    return get_big_endian(pair->key.data + BUCKET_CHANGE_AT) == 0;
}

static bool sort_change(struct import *i, const struct bbolt_pair *pair, enum key_event kind, struct view key)
{
    const struct stored_change change = {
        .position = {get_big_endian(pair->key.data), get_big_endian(pair->key.data + BUCKET_CHANGE_AT)},
        .extent = {pair->value_offset, pair->value.size},
        .kind = kind};

    return sort(i, SORTED_KEY, key, view_of(&change, sizeof change));
}

static bool visit_change(void *context, const struct bbolt_pair *pair)
{
    struct import *i = context;
    const struct bbolt_extent extent = {pair->value_offset, pair->value.size};
    const bool is_deletion = pair->key.size == BUCKET_REVISION_SIZE + 1 && pair->key.data[BUCKET_REVISION_SIZE] == 't';
    struct record r;

    if (!note_revision(i, pair->key, extent.offset))
        return false;
    if (is_bump(pair))
        return true;
    if (is_deletion && i->info.extra != IMPORT_EXTRA_NONE &&
        get_big_endian(pair->key.data) <= (uint64_t)i->extra_header.revision)
        return true; /* the export has added it, for a key that never existed */
    i->fingerprint += extra_fingerprint("key", pair->key, view_of(NULL, 0));
    if (!decode_key_value(pair->value, &r))
        return bbolt_corrupt(&i->file, extent.offset, "a change of a key cannot be decoded");
    i->info.old_revisions++;
    report(i, IMPORT_REVISIONS, i->file.pages_read, i->file.pages);
    if (is_deletion)
        return sort_change(i, pair, KEY_DELETED, r.key);
    if (pair->key.size != BUCKET_REVISION_SIZE || r.revision != get_big_endian(pair->key.data) ||
        !has_possible_numbers(i, &r))
        return bbolt_corrupt(&i->file, extent.offset, "the revisions or the version of a key are invalid");
    return sort_change(i, pair, KEY_SET, r.key);
}

/* A lease begins with its full time, as after a restart of etcd. */
static bool visit_lease(void *context, const struct bbolt_pair *pair)
{
    struct import *i = context;
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct bucket_lease lease;
    uint64_t ttl_ms = 0;

    if (pair->key.size != sizeof lease.id || !pb_decode(bucket_lease_fields, pair->value, &lease))
        return bbolt_corrupt(&i->file, pair->value_offset, "a lease cannot be decoded");
    if (lease.id == 0 || (uint64_t)lease.id != get_big_endian(pair->key.data) ||
        lease.ttl_s > (int64_t)(RECORD_TTL_MAX_MS / MS_PER_S))
        return bbolt_corrupt(&i->file, pair->value_offset, "the id or the TTL of a lease is invalid");
    ttl_ms = (uint64_t)MAX(lease.ttl_s, RECORD_TTL_MIN_MS / MS_PER_S) * MS_PER_S;
    return sort(i, SORTED_LEASE, record_lease_key((uint64_t)lease.id, buffer), view_of(&ttl_ms, sizeof ttl_ms));
}

/* It leaves its errors in i->file; a missing bucket or key is none. */
static bool read_setting(struct import *i, const char *bucket_name, const char *key, struct bbolt_extent *extent)
{
    struct bbolt_bucket bucket;

    return bbolt_find_bucket(&i->file, bucket_name, &bucket) &&
           bbolt_find(&i->file, bucket, view_of_text(key), extent) && bbolt_read(&i->file, *extent, &i->read);
}

static bool read_compactions(struct import *i)
{
    /* A compaction may have removed the last changes, if they were deletions. */
    static const char *const compactions[] = {"scheduledCompactRev", "finishedCompactRev"};
    struct bbolt_extent extent;

    for (size_t n = 0; n < countof(compactions); n++) {
        if (read_setting(i, "meta", compactions[n], &extent) && note_revision(i, bytes_view(&i->read), extent.offset))
            i->compact_revision = MAX(i->compact_revision, get_big_endian(i->read.data));
    }
    return i->file.err == 0;
}

static bool sort_all(struct import *i)
{
    struct bbolt_bucket changes;

    if (!bbolt_find_bucket(&i->file, "key", &changes) || !bbolt_find_bucket(&i->file, "lease", &i->leases))
        return bbolt_fail(&i->file, ERR_FORMAT,
                          "it is a bbolt file without etcd's buckets \"key\" and \"lease\": it is corrupt, or belongs "
                          "to another program");
    if (!sorter_works(i, sorter_new(i->options.scratch, i->options.sort_memory, &i->sorter)))
        return false;
    if (!bbolt_walk(&i->file, changes, visit_change, i) || !bbolt_walk(&i->file, i->leases, visit_lease, i))
        return false;
    return sorter_works(i, sorter_rewind(i->sorter));
}

/* ---- from the sorter to the dump ---- */

/* The record's views are valid until the next read, or permanently if the file is mapped. A
 * deletion has only a key. */
static bool read_change(struct import *i, const struct stored_change *change, struct record *out)
{
    const struct bbolt_extent extent = change->extent;
    struct view bytes;

    if (i->options.redo != NULL)
        bytes = view_of(i->options.redo->db.data + extent.offset, (size_t)extent.size);
    else if (bbolt_read(&i->file, extent, &i->read))
        bytes = bytes_view(&i->read);
    else
        return false;
    if (!decode_key_value(bytes, out) || (change->kind == KEY_SET && !has_possible_numbers(i, out)))
        return bbolt_corrupt(&i->file, extent.offset, "it has changed while it was read");
    if (change->kind != KEY_SET)
        *out = (struct record){.key = out->key};
    return true;
}

/* Takes the previous change of the same key. Both results are all zeros if there is none. */
static bool take_older(struct import *i, struct stored_change *change, struct record *record)
{
    struct sorter_pair pair;
    const enum err err = sorter_next_older(i->sorter, &pair);

    *change = (struct stored_change){};
    *record = (struct record){};
    if (err == ERR_NOT_FOUND)
        return true;
    if (!sorter_works(i, err))
        return false;
    memcpy(change, pair.value.data, sizeof *change);
    return read_change(i, change, record);
}

/* Whether a change to `next` can directly follow `old`. Either record may be absent. */
static bool follows(const struct record *next, const struct record *old)
{
    if (!record_exists(next))
        return record_exists(old);
    if (!record_exists(old))
        return next->version == 1;
    return next->version == old->version + 1 && next->created == old->created;
}

/* Adds the uncompacted changes of one key to the history, beginning with its last change. */
static bool add_to_history(struct import *i, struct stored_change change)
{
    struct record record = {};

    if (!read_change(i, &change, &record))
        return false;
    while (change.position.revision >= MAX(i->compact_revision, 1)) {
        struct import_change added = {.position = change.position, .kind = (enum key_event)change.kind};
        struct record old;

        if (!take_older(i, &change, &old))
            return false;
        added.is_repeated = change.position.revision == added.position.revision;
        added.old = follows(&record, &old) ? old : HISTORY_UNKNOWN_RECORD;
        added.old.key = record.key;
        import_history_add(i->history, &added);
        record = old;
    }
    return true;
}

static bool read_key(struct import *i, const struct stored_change *change, struct redo_row *row)
{
    struct record r = {};

    if (!read_change(i, change, &r))
        return false;
    *row = (struct redo_row){.name.key = r.key,
                             .exists = true,
                             .value = r.value,
                             .created = r.created,
                             .revision = r.revision,
                             .version = r.version,
                             .lease = r.lease};
    i->info.old_revisions--;
    return true;
}

/* Returns false at the end, or after an error. */
static bool take_sorted(struct import *i, struct redo_row *row)
{
    struct stored_change change;
    struct sorter_pair pair;
    const enum err err = sorter_next(i->sorter, &pair);

    if (err == ERR_NOT_FOUND || !sorter_works(i, err))
        return false;
    *row = (struct redo_row){};
    if (pair.key.data[0] == SORTED_LEASE) {
        row->exists = true;
        row->name.lease = record_lease_id(view_of(pair.key.data + 1, pair.key.size - 1));
        memcpy(&row->ttl_ms, pair.value.data, sizeof row->ttl_ms);
        return true;
    }
    memcpy(&change, pair.value.data, sizeof change);
    if (i->history != NULL && !add_to_history(i, change))
        return false;
    return change.kind != KEY_SET || read_key(i, &change, row);
}

/* A directory that etcd's restore has created, and that etcd has not run on, lacks the writes since
 * its snapshot. Without a history, the clients that have seen those writes read the keys again. */
static bool wants_history(const struct import_options *o)
{
    const struct wal *wal = o->redo->wal;
    const bool is_just_restored = wal->snapshot.term == 1 && wal->count == 0;

    return o->history_size > 0 && !is_just_restored;
}

/* Call it before any key is read, while old_revisions counts all changes. It assumes that they are
 * spread evenly over the revisions. */
static void limit_sorted_history(struct import *i)
{
    const uint64_t space = dir_free(path_parent(i->options.scratch).text) / IMPORT_HISTORY_SPACE_PART;
    const uint64_t changes = i->info.old_revisions, fitting = space / IMPORT_HISTORY_SORTED_BYTES;
    const uint64_t revisions = i->info.revision - i->compact_revision;

    if (changes > fitting)
        import_history_exclude(i->history, i->info.revision - revisions / (changes / MAX(fitting, 1) + 1));
}

static bool apply_wal(struct import *i)
{
    const struct import_options *o = &i->options;
    struct redo_row row;

    if (wants_history(o) && !sorter_works(i, import_history_new(o->scratch, o->sort_memory, &i->history)))
        return false;
    if (i->history != NULL)
        limit_sorted_history(i);
    i->redo = redo_new(o->redo, o->scratch);
    i->redo->revision = i->info.revision;
    i->redo->compact_revision = i->compact_revision;
    i->redo->history = i->history;
    redo_load(i->redo, &i->file);
    while (take_sorted(i, &row)) {
        if (row.exists)
            redo_table_append(i->redo->table, &row);
    }
    if (i->file.err == 0)
        i->file.err = redo_run(i->redo, &i->file.why);
    if (i->file.err != 0)
        return false;
    i->fingerprint += i->redo->revision - i->info.revision; /* the WAL's changes make it differ */
    i->info.revision = i->redo->revision;
    i->compact_revision = i->redo->compact_revision;
    i->redone = redo_table_all(i->redo->table);
    return true;
}

/* The current keys take priority over the history. */
static uint64_t space_for_history(const struct import *i)
{
    const uint64_t available = dir_free(path_parent(i->options.scratch).text);
    uint64_t for_keys = 0;

    for (const struct redo_row *row = i->redone.begin; row < i->redone.end; row++) {
        if (row->exists)
            for_keys += IMPORT_KEY_SPACE_FACTOR * (RECORD_EXTENSION_SIZE + row->name.key.size + row->value.size);
    }
    return (available - MIN(available, for_keys + DUMP_FILE_RESERVE)) / IMPORT_HISTORY_SPACE_PART;
}

static void finish_history(struct import *i, struct metadata *m)
{
    const struct import_history_bounds bounds = {.compact_revision = i->compact_revision,
                                                 .bytes = MIN(i->options.history_size, space_for_history(i))};

    (void)sorter_works(i, import_history_finish(i->history, bounds, m));
}

/* Refuses a stream that has brought far more than the pages that its meta pages count. */
static enum err check_stream_length(const struct dump_file *copy, struct why *why)
{
    const uint64_t size = dump_file_size(copy);
    struct bbolt file;

    if (size <= IMPORT_UNUSED_BYTES)
        return 0;
    if (!bbolt_init(&file, dump_file_descriptor(copy), UINT64_MAX))
        return why_set(why, file.err, "%s", file.why.text);
    if ((size - IMPORT_UNUSED_BYTES) / 2 > file.pages * file.page_size)
        return why_set(why, ERR_CORRUPT,
                       "the input continues far beyond the %" PRIu64
                       " bytes of its pages: send only the snapshot, or specify its file",
                       file.pages * file.page_size);
    return 0;
}

/* Copies the rest of `stream` to a temporary file without a name. A snapshot's pages are in no
 * particular order, so the import needs random access. `scratch` is the path with which `copy` was
 * set up, and is used only in error messages. */
static enum err copy_stream(struct reader *stream, struct dump_file *copy, const char *scratch, struct why *why)
{
    enum err err = dump_file_create_nameless(copy);

    while (err == 0 && reader_has(stream, 1)) {
        (void)reader_has(stream, IMPORT_COPY_BYTES); /* the last piece is shorter */
        err = dump_file_write(copy, dump_file_size(copy), reader_take(stream, stream->rest.size));
        if (err == 0 && stream->err == 0)
            stream->err = check_stream_length(copy, &stream->why);
    }
    if (err != 0)
        return why_set(why, err, "it cannot be copied to a temporary file in %.200s: %s", path_parent(scratch).text,
                       strerror(err == ERR_NO_SPACE ? ENOSPC : errno));
    *why = stream->why;
    return stream->err;
}

static bool open_file(struct import *i)
{
    struct import_options *o = &i->options;

    if (o->stream != NULL) {
        i->copy = dump_file_new(o->scratch);
        i->file.err = copy_stream(o->stream, i->copy, o->scratch, &i->file.why);
        o->fd = dump_file_descriptor(i->copy);
        o->size = dump_file_size(i->copy);
    }
    i->info.size = o->size;
    return i->file.err == 0 && bbolt_init(&i->file, o->fd, o->size);
}

static void encode_header(struct import *i)
{
    struct dump_header *h = xcalloc(1, sizeof *h);

    h->position = (struct raft_pos){.index = i->info.revision, .term = 1};
    h->metadata.format = FORMAT_HISTORY;
    if (auth_metadata_is_used(&i->info.auth.metadata)) {
        h->metadata.format = MAX(FORMAT_USERS, i->info.auth.format);
        h->metadata.auth = i->info.auth.metadata;
        old_auth_metadata_unpack(&h->metadata.auth); /* no snapshot has auth.inactive_revision */
    }
    metadata_restart(&h->metadata, i->info.revision, 0);
    if (i->history != NULL)
        finish_history(i, &h->metadata);
    i->info.etcd_compact_revision = MAX(i->compact_revision, 1);
    i->info.compact_revision = h->metadata.compact_revision;
    if (i->info.extra == IMPORT_EXTRA_USED) {
        h->cluster = (uint64_t)i->extra_header.cluster;
        h->position.index = MAX(h->position.index, (uint64_t)i->extra_header.index);
        h->position.term = MAX(h->position.term, (uint64_t)i->extra_header.term);
        dump_set_auth_mode(h, (enum auth_mode)MIN((uint64_t)i->extra_header.auth_mode, AUTH_MODE_UNKNOWN));
    }
    i->encoder = dump_encode_header(h, &i->encoded);
    i->stage = DUMP_BEGUN;
    free(h);
}

static void begin_dump(struct import *i)
{
    if (!open_file(i) || !check_checksum(i) || !read_extra_header(i))
        return;
    if (!sort_all(i) || !read_compactions(i))
        return;
    if (i->options.redo != NULL && !apply_wal(i))
        return;
    const struct redo_auth *newer = i->redo != NULL ? i->redo->auth : NULL;

    check_extra(i, newer);
    if (i->info.extra == IMPORT_EXTRA_USED)
        i->auth = import_auth_read_extra(&i->file, &i->extra_header, &i->info.auth);
    else
        i->auth = import_auth_read(&i->file, newer, &i->info.auth);
    if (i->file.err == 0)
        encode_header(i);
}

static bool has_lease(struct import *i, uint64_t id)
{
    const uint64_t key = htobe64(id);
    struct bbolt_extent extent;

    if (i->redo != NULL)
        return redo_table_lease(i->redo->table, id) != NULL;
    if (id != i->known_lease && !bbolt_find(&i->file, i->leases, view_of(&key, sizeof key), &extent))
        return false;
    i->known_lease = id;
    return true;
}

static void restore_own_ttl(struct import *i, struct record *r)
{
    if (r->lease == i->known_lease) /* a generated lease never becomes known */
        return;
    const struct extra_lease extra = find_extra_lease(i, r->lease);

    if (extra.is_generated == 0)
        return;
    r->lease = 0;
    r->ttl_ms = (uint64_t)extra.ttl_ms;
}

static void encode_key(struct import *i, struct record r)
{
    if (r.key.size > COMMAND_KEY_MAX || r.value.size > OPTIONS_VALUE_SIZE_MAX) {
        i->excesses++;
        if (i->options.on_over_limit != NULL)
            i->options.on_over_limit(i->options.context, &r);
    }
    if (i->excesses > 0) /* the other keys are only checked */
        return;
    if (r.lease != 0)
        restore_own_ttl(i, &r);
    /* etcd, too, keeps such a key for good. */
    if (r.lease != 0 && !has_lease(i, r.lease)) {
        r.lease = 0;
        i->info.lost_leases++;
    }
    i->info.keys++;
    i->info.largest_value = MAX(i->info.largest_value, r.value.size);
    dump_encode_record(&i->encoder, &r);
}

static void encode_lease(struct import *i, struct view key, uint64_t ttl_ms)
{
    const struct extra_lease extra = find_extra_lease(i, record_lease_id(key));
    struct record lease = {.key = key, .is_lease = true, .revision = i->info.revision, .ttl_ms = ttl_ms};

    if (extra.is_generated != 0)
        return;
    /* With another TTL it is a new lease that reuses the ID. */
    if (bucket_ttl_s((uint64_t)extra.ttl_ms) == bucket_ttl_s(ttl_ms) && extra.owner.size <= ORIGIN_TEXT_MAX) {
        lease.ttl_ms = (uint64_t)extra.ttl_ms;
        lease.value = extra.owner;
    }
    dump_encode_record(&i->encoder, &lease);
    i->info.leases++;
}

static void encode_row(struct import *i, const struct redo_row *row)
{
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];

    if (!row->exists)
        return;
    if (row->name.lease != 0)
        encode_lease(i, record_lease_key(row->name.lease, buffer), row->ttl_ms);
    else
        encode_key(i, (struct record){.key = row->name.key,
                                      .value = row->value,
                                      .revision = row->revision,
                                      .created = row->created,
                                      .version = row->version,
                                      .lease = row->lease});
}

static void end_dump(struct import *i)
{
    (void)dump_encode_end(&i->encoder);
    i->stage = DUMP_ENDED;
    if (i->excesses > 0)
        i->file.err = why_set(&i->file.why, ERR_TOO_LONG,
                              "keys beyond raftd's limits of %u bytes for a key and %u MiB for a value: %" PRIu64
                              "; delete them in etcd, and save another snapshot",
                              (unsigned)COMMAND_KEY_MAX, OPTIONS_VALUE_SIZE_MAX >> 20, i->excesses);
}

/* Returns false if no row of the history is left. */
static bool encode_history_row(struct import *i)
{
    const enum err err = i->history != NULL ? import_history_encode_next(i->history, &i->encoder) : ERR_NOT_FOUND;

    if (err == ERR_NOT_FOUND)
        return false;
    (void)sorter_works(i, err);
    return true;
}

/* It may encode nothing. */
static void continue_dump(struct import *i)
{
    struct redo_row row;

    if (encode_history_row(i) || import_auth_encode_next(i->auth, &i->encoder))
        return;
    if (i->redone.begin != i->redone.end)
        encode_row(i, i->redone.begin++);
    else if (i->redo == NULL && take_sorted(i, &row))
        encode_row(i, &row);
    else if (i->file.err == 0)
        end_dump(i);
    report(i, IMPORT_KEYS, sorter_percent_taken(i->sorter), 100);
}

static size_t from_import(struct reader *r, void *out, size_t size)
{
    struct import *i = r->context;

    if (i->encoded_given == i->encoded.size) {
        bytes_reset(&i->encoded);
        i->encoded_given = 0;
    }
    if (i->stage == DUMP_NOT_BEGUN)
        begin_dump(i);
    while (i->file.err == 0 && i->stage == DUMP_BEGUN && i->encoded.size == 0)
        continue_dump(i);
    if (i->file.err != 0) {
        r->err = i->file.err;
        r->why = i->file.why;
        return 0;
    }
    size = MIN(size, i->encoded.size - i->encoded_given);
    memcpy(out, i->encoded.data + i->encoded_given, size);
    i->encoded_given += size;
    return size;
}

struct import *import_new(const struct import_options *options)
{
    struct import *i = xcalloc(1, sizeof *i);

    i->options = *options;
    if (options->sort_memory == 0)
        i->options.sort_memory = SORTER_MEMORY_BYTES;
    i->info.revision = 1; /* that of an etcd without any write */
    bytes_init(&i->sorted_key, BYTES_NO_LIMIT);
    bytes_init(&i->extra_value, BYTES_NO_LIMIT);
    bytes_init(&i->read, BYTES_NO_LIMIT);
    bytes_init(&i->encoded, BYTES_NO_LIMIT);
    return i;
}

void import_free(struct import *i)
{
    if (i == NULL)
        return;
    if (i->stage == DUMP_BEGUN)
        (void)dump_encode_end(&i->encoder);
    import_auth_free(i->auth);
    redo_free(i->redo);
    import_history_free(i->history);
    sorter_free(i->sorter);
    bytes_clear(&i->sorted_key);
    dump_file_free(i->copy);
    bytes_clear(&i->extra_value);
    bytes_clear(&i->read);
    bytes_clear(&i->encoded);
    free(i);
}

struct reader *import_reader(struct import *i)
{
    return reader_new(from_import, i, 0);
}

const struct import_info *import_info(const struct import *i)
{
    return &i->info;
}

bool import_has_history(const struct dump_header *h)
{
    return h->metadata.compact_time_ms != 0;
}
