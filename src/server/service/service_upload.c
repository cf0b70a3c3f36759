/* service_upload.c -- replaces the whole store by a client's backup.
 *
 * First the backup is written to a file without a name and verified. Then the leader proposes it as
 * ordinary entries: a begin, parts of about a megabyte, an end (wire/command.h; store/kv_restore.c
 * applies them). Each one is committed and applied before the next is proposed, so writes of other
 * clients can come between them. Parts are gathered beside the store. Only the end makes them
 * visible, all at once, and it has no effect if a part was lost with a leader.
 *
 * If the restore breaks off, the gathered parts are useless, and the timer of the leader
 * abandons it (shared.store.restoring). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "server/service/service_private.h"
#include "store/dump_reader.h"
#include "store/dump_writer.h"

#define PART_BYTES    (1u << 20) /* bytes of records in one entry, unless one record is larger */
#define VALUE_MAX     (COMMAND_PART_MAX - COMMAND_PART_OVERHEAD - RECORD_KEY_MAX - RECORD_EXTENSION_SIZE)
#define INDEX_BYTES   20u /* beside a key */
#define BUSY_PAUSE_MS 5

struct service_upload {
    struct node *node;
    struct dump_file *file;
    struct dump_decoder *decoder; /* of a dump that comes as bytes */
    struct dump_writer *writer;   /* of a dump that is made from pairs */
    bool needs_format;            /* a store of format 3 cannot take the backup */
    uint64_t indexed;             /* bytes that the index of leases and times to live takes */

    /* During service_upload_restore: */
    unsigned deadline_ms;
    raft_index begin;  /* the entry that began the restore */
    uint64_t count;    /* records proposed before the current part */
    unsigned gathered; /* records in the current part */
    struct bytes part;
};

uint64_t service_upload_limit(struct node *n)
{
    return n->options.max_db_size;
}

/* ---- the file ---- */

/* Begins an upload if this member may; no other one can begin until service_upload_close. */
static bool claim(struct node *n, struct service_result *r)
{
    struct shared *s = node_lock(n);

    r->code = service_may_begin(s);
    if (r->code == SERVICE_OK && s->store.client_restores) {
        r->code = SERVICE_CONFLICT;
        snprintf(r->text, sizeof r->text, "another backup is being restored at this moment");
    }
    if (r->code == SERVICE_OK)
        s->store.client_restores = true;
    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
    return r->code == SERVICE_OK;
}

static bool fail(struct service_result *r, int err)
{
    r->code = err == ERR_NO_SPACE ? SERVICE_NO_SPACE : err == ERR_STOPPED ? SERVICE_STOPPING : SERVICE_FAILED;
    snprintf(r->text, sizeof r->text, "the backup cannot be written: %s", err_text(err));
    return false;
}

void service_upload_open(struct node *n, struct service_upload **out, struct service_result *r)
{
    static const struct dump_header header = {.position = {1, 1}, .changed = 1};
    raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;
    struct service_upload *u = NULL;
    int err = 0;

    *r = (struct service_result){.code = SERVICE_OK};
    while (!claim(n, r))
        if (!service_try_again(n, r->code, until))
            return;
    u = xcalloc(1, sizeof *u);
    u->node = n;
    u->file = dump_file_new(datadir_path(n->datadir, DATADIR_SCRATCH));
    u->writer = dump_writer_new(u->file, &n->leaving);
    dump_writer_header(u->writer, &header); /* it reaches the file only with pairs or the end */
    err = dump_file_create_nameless(u->file);
    if (err == 0) {
        *out = u;
        return;
    }
    fail(r, err);
    service_upload_close(u);
}

static bool reject_backup(struct service_result *r, uint64_t offset, const char *fault)
{
    r->code = SERVICE_INVALID;
    snprintf(r->text, sizeof r->text, "the backup is no good, at byte %" PRIu64 ": %s; nothing was changed", offset,
             fault);
    return false;
}

static bool note_record(struct service_upload *u, const struct record *record, uint64_t offset,
                        struct service_result *r)
{
    if (record->lease != 0 || record->ttl_ms != 0 || record->key.size > COMMAND_KEY_MAX) {
        u->needs_format = true;
        u->indexed += record->key.size + INDEX_BYTES;
    }
    return record->value.size <= VALUE_MAX || reject_backup(r, offset, "a value exceeds the limit of any server");
}

/* Verifies the next bytes, and that each record fits into an entry. */
static bool verify_bytes(struct service_upload *u, struct view bytes, struct service_result *r)
{
    enum dump_step step;
    struct record record;

    dump_decoder_feed(u->decoder, bytes);
    do {
        if (dump_decoder_next(u->decoder, &step, &record) != 0)
            return reject_backup(r, dump_decoder_offset(u->decoder), dump_decoder_fault(u->decoder));
        if (step == DUMP_HEADER && dump_decoder_header(u->decoder)->restoring != 0)
            return reject_backup(r, 0, "it is a snapshot of a member during a restore, not a backup");
        if (step == DUMP_HEADER)
            u->needs_format = dump_decoder_header(u->decoder)->changed != 0;
        if (step == DUMP_RECORD && !note_record(u, &record, dump_decoder_offset(u->decoder), r))
            return false;
    } while (step != DUMP_WANTS_MORE && step != DUMP_END);
    return true;
}

bool service_upload_bytes(struct service_upload *u, struct view bytes, struct service_result *r)
{
    int err = 0;

    if (u->decoder == NULL)
        u->decoder = dump_decoder_new();
    /* In pieces: the decoder's input is limited. */
    for (size_t at = 0; at < bytes.size; at += PART_BYTES)
        if (!verify_bytes(u, view_of(bytes.data + at, MIN(bytes.size - at, PART_BYTES)), r))
            return false;
    err = dump_file_write(u->file, dump_file_size(u->file), bytes);
    return err == 0 || fail(r, err);
}

bool service_upload_pair(struct service_upload *u, const struct record *pair, struct service_result *r)
{
    struct record record = {
        .key = pair->key, .value = pair->value, .index = 1, .lease = pair->lease, .ttl_ms = pair->ttl_ms};
    int err = 0;

    if (!note_record(u, pair, 0, r))
        return false;
    err = dump_writer_record(u->writer, &record);
    return err == 0 || fail(r, err);
}

void service_upload_close(struct service_upload *u)
{
    struct shared *s = NULL;

    if (u == NULL)
        return;
    s = node_lock(u->node);
    s->store.client_restores = false;
    node_unlock(u->node, &s);
    dump_decoder_free(u->decoder);
    dump_writer_free(u->writer);
    dump_file_free(u->file);
    free(u);
}

/* ---- the entries ---- */

/* Proposes an entry with the current part, and waits until it is applied. If an entry before the
 * end fails, or its outcome is unknown, the store is unchanged. */
static bool put_entry(struct service_upload *u, enum command_op op, struct service_result *r)
{
    const struct command c = {.op = op, .expected = u->begin, .count = u->count, .value = bytes_view(&u->part)};
    const bool ends = op == COMMAND_RESTORE_END;
    raft_time until = clock_now_ms() + u->deadline_ms;
    struct entry *e = command_entry(&c);
    struct request q = {0};

    while ((r->code = service_propose(u->node, e, &q, &r->stamp)) == SERVICE_BUSY && clock_now_ms() < until)
        nanosleep(&(struct timespec){.tv_nsec = BUSY_PAUSE_MS * 1000000L}, NULL);
    if (r->code == SERVICE_OK)
        r->code = service_await_entry(u->node, &q, until);
    else
        entry_unref(e);
    if (r->code == SERVICE_UNKNOWN && !ends)
        r->code = SERVICE_NO_QUORUM;
    if (r->code == SERVICE_OK && ends)
        r->stamp.index = q.index;
    if (r->code == SERVICE_OK && q.result.outcome != (ends ? COMMAND_RESTORED : COMMAND_STAGED))
        r->code = SERVICE_LOST; /* another restore has begun, or this one was abandoned */
    if (op == COMMAND_RESTORE_BEGIN)
        u->begin = q.index;
    return r->code == SERVICE_OK;
}

static bool put_part(struct service_upload *u, struct service_result *r)
{
    if (u->gathered > 0 && !put_entry(u, COMMAND_RESTORE_PART, r))
        return false;
    u->count += u->gathered;
    u->gathered = 0;
    bytes_reset(&u->part);
    return true;
}

static bool put_record(struct service_upload *u, const struct record *record, struct service_result *r)
{
    size_t size = COMMAND_PART_OVERHEAD + record->key.size + record->value.size;

    if (u->part.size + size > PART_BYTES && !put_part(u, r))
        return false;
    command_part_append(&u->part, record);
    u->gathered++;
    return true;
}

/* Reads the file from its beginning: before the restore has begun, to verify what the disk has;
 * after that, to propose its records. */
static bool read_file(struct service_upload *u, struct service_result *r)
{
    struct dump_reader *reader = dump_reader_new(u->file);
    struct record record;
    int err = 0;

    while ((err = dump_reader_record(reader, &record)) == 0)
        if (u->begin != 0 && !put_record(u, &record, r))
            break;
    if (err != 0 && err != ERR_NOT_FOUND)
        reject_backup(r, dump_reader_offset(reader), dump_reader_fault(reader));
    dump_reader_free(reader);
    return err == ERR_NOT_FOUND;
}

void service_upload_restore(struct service_upload *u, unsigned deadline_ms, uint64_t *keys, struct service_result *r)
{
    int err = 0;

    *r = (struct service_result){.code = SERVICE_OK};
    service_stamp(u->node, &r->stamp);
    if (u->needs_format)
        r->code = service_await_format(u->node);
    if (r->code == SERVICE_OK && u->decoder == NULL && (err = dump_writer_end(u->writer, NULL)) != 0)
        fail(r, err);
    if (r->code != SERVICE_OK || !read_file(u, r))
        return;
    /* All records must fit beside the present store, in pages that they do not fill. */
    if ((dump_file_size(u->file) + u->indexed) * 3 / 2 > kv_store_space(u->node->kv, NULL)) {
        r->code = SERVICE_NO_SPACE;
        return;
    }
    bytes_init(&u->part, COMMAND_PART_MAX);
    u->deadline_ms = deadline_ms;
    if (put_entry(u, COMMAND_RESTORE_BEGIN, r) && read_file(u, r) && put_part(u, r))
        put_entry(u, COMMAND_RESTORE_END, r);
    *keys = u->count;
    bytes_clear(&u->part);
    if (r->code == SERVICE_OK)
        log_info("the store was replaced by a backup: index=%" PRIu64 " keys=%" PRIu64, r->stamp.index, *keys);
    else
        log_warn("a backup was not restored: keys-gathered=%" PRIu64, *keys);
}
