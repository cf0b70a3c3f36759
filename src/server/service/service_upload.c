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
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "server/service/service_private.h"
#include "store/dump_reader.h"
#include "store/dump_writer.h"

#define PART_BYTES    (1u << 20) /* bytes of records in one entry, unless one record is larger */
#define VALUE_MAX     (COMMAND_PART_MAX - COMMAND_PART_OVERHEAD - RECORD_KEY_MAX - RECORD_EXTENSION_SIZE)
#define BUSY_PAUSE_MS 5

struct service_upload {
    struct node *node;
    struct dump_file *file;
    struct dump_decoder *decoder; /* of a dump that comes as bytes */
    struct dump_writer *writer;   /* of a dump that is made from pairs */
    enum dump_step step;
    bool needs_format; /* a store of format 3 cannot take the backup */
    uint64_t size;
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
    raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;
    struct service_upload *u = NULL;
    int err = 0;

    *r = (struct service_result){.code = SERVICE_OK};
    while (!claim(n, r))
        if (!service_try_again(n, r->code, until))
            return;
    u = xcalloc(1, sizeof *u);
    u->node = n;
    u->file = dump_file_new(datadir_path(n->options.datadir, DATADIR_SCRATCH));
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

/* Verifies the bytes that the decoder has, and that each record fits into an entry. */
static bool verify_bytes(struct service_upload *u, struct service_result *r)
{
    struct record record;

    do {
        if (dump_decoder_next(u->decoder, &u->step, &record) != 0)
            return reject_backup(r, dump_decoder_offset(u->decoder), dump_decoder_fault(u->decoder));
        if (u->step == DUMP_HEADER && dump_decoder_header(u->decoder)->restoring != 0)
            return reject_backup(r, 0, "it is a snapshot of a member during a restore, not a backup");
        if (u->step == DUMP_HEADER)
            u->needs_format = dump_decoder_header(u->decoder)->changed != 0;
        if (u->step == DUMP_RECORD && record.value.size > VALUE_MAX)
            return reject_backup(r, dump_decoder_offset(u->decoder), "a value exceeds the limit of any server");
    } while (u->step != DUMP_WANTS_MORE && u->step != DUMP_END);
    return true;
}

bool service_upload_bytes(struct service_upload *u, struct view bytes, struct service_result *r)
{
    int err = 0;

    if (u->decoder == NULL)
        u->decoder = dump_decoder_new();
    while (bytes.size > 0) { /* in pieces: the decoder's input is limited */
        struct view piece = view_of(bytes.data, bytes.size < PART_BYTES ? bytes.size : PART_BYTES);

        bytes = view_of(bytes.data + piece.size, bytes.size - piece.size);
        dump_decoder_feed(u->decoder, piece);
        if (!verify_bytes(u, r))
            return false;
        err = dump_file_write(u->file, u->size, piece);
        if (err != 0)
            return fail(r, err);
        u->size += piece.size;
    }
    return true;
}

static void start_writer(struct service_upload *u)
{
    static const struct dump_header header = {.position = {1, 1}, .changed = 1};

    u->writer = dump_writer_new(u->file, &u->node->leaving);
    dump_writer_header(u->writer, &header);
}

bool service_upload_pair(struct service_upload *u, const struct record *pair, struct service_result *r)
{
    struct record record = {
        .key = pair->key, .value = pair->value, .index = 1, .lease = pair->lease, .ttl_ms = pair->ttl_ms};
    int err = 0;

    if (u->writer == NULL)
        start_writer(u);
    u->needs_format = u->needs_format || pair->lease != 0 || pair->ttl_ms != 0;
    if (pair->value.size > VALUE_MAX)
        return reject_backup(r, 0, "a value exceeds the limit of any server");
    err = dump_writer_record(u->writer, &record);
    return err == 0 || fail(r, err);
}

/* Reads the file again from its beginning, to verify what the disk has. */
static bool verify_file(struct service_upload *u, struct service_result *r)
{
    struct dump_reader *reader = dump_reader_new(u->file);
    enum dump_step step = DUMP_WANTS_MORE;
    struct record record;
    int err = 0;

    while (err == 0 && step != DUMP_END)
        err = dump_reader_next(reader, &step, &record);
    if (err != 0)
        reject_backup(r, dump_reader_offset(reader), dump_reader_fault(reader));
    dump_reader_free(reader);
    return err == 0;
}

/* Ends the upload: the file is a whole dump then. */
static bool complete(struct service_upload *u, struct service_result *r)
{
    struct dump_id id = {.size = 0};
    int err = 0;

    if (u->decoder == NULL) {
        if (u->writer == NULL) /* an upload without pairs */
            start_writer(u);
        err = dump_writer_end(u->writer, &id);
        u->size = id.size;
    }
    return err == 0 ? verify_file(u, r) : fail(r, err);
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

struct restoring {
    struct node *node;
    unsigned deadline_ms;
    raft_index begin;  /* the entry that began the restore */
    uint64_t count;    /* records proposed before the current part */
    unsigned gathered; /* records in the current part */
    struct bytes part;
    struct service_result *r;
};

/* Proposes an entry and waits until it is applied. OK: *q has its result. */
static enum service_code put_entry(struct restoring *x, const struct command *c, struct request *q)
{
    raft_time until = clock_now_ms() + x->deadline_ms;
    struct entry *e = command_entry(c);
    enum service_code code = SERVICE_OK;

    *q = (struct request){0};
    while ((code = service_propose(x->node, e, q, &x->r->stamp)) == SERVICE_BUSY && clock_now_ms() < until)
        nanosleep(&(struct timespec){.tv_nsec = BUSY_PAUSE_MS * 1000000L}, NULL);
    if (code == SERVICE_OK)
        code = service_await_entry(x->node, q, until);
    else
        entry_unref(e);
    return code;
}

/* Proposes an entry before the end. If it fails, or its outcome is unknown, the store is
 * unchanged. */
static bool put_step(struct restoring *x, const struct command *c)
{
    struct request q;

    x->r->code = put_entry(x, c, &q);
    if (x->r->code == SERVICE_UNKNOWN)
        x->r->code = SERVICE_NO_QUORUM;
    if (x->r->code == SERVICE_OK && q.result.outcome != COMMAND_STAGED)
        x->r->code = SERVICE_LOST; /* another restore has begun, or this one was abandoned */
    if (c->op == COMMAND_RESTORE_BEGIN)
        x->begin = q.index;
    return x->r->code == SERVICE_OK;
}

static bool put_part(struct restoring *x)
{
    struct command c = {
        .op = COMMAND_RESTORE_PART, .expected = x->begin, .count = x->count, .value = bytes_view(&x->part)};

    if (x->gathered == 0)
        return true;
    if (!put_step(x, &c))
        return false;
    x->count += x->gathered;
    x->gathered = 0;
    bytes_reset(&x->part);
    return true;
}

static bool put_record(struct restoring *x, const struct record *record)
{
    size_t size = COMMAND_PART_OVERHEAD + record->key.size + record->value.size;

    if (x->part.size + size > PART_BYTES && !put_part(x))
        return false;
    command_part_append(&x->part, record);
    x->gathered++;
    return true;
}

static bool put_records(struct restoring *x, struct dump_file *file)
{
    struct dump_reader *reader = dump_reader_new(file);
    enum dump_step step = DUMP_WANTS_MORE;
    struct record record;
    bool good = true;

    while (good && step != DUMP_END) {
        int err = dump_reader_next(reader, &step, &record);

        if (err != 0) /* the file was complete when it was verified */
            good = reject_backup(x->r, dump_reader_offset(reader), dump_reader_fault(reader));
        else if (step == DUMP_RECORD)
            good = put_record(x, &record);
    }
    dump_reader_free(reader);
    return good && put_part(x);
}

static void put_end(struct restoring *x)
{
    struct command c = {.op = COMMAND_RESTORE_END, .expected = x->begin, .count = x->count};
    struct request q;

    x->r->code = put_entry(x, &c, &q);
    if (x->r->code != SERVICE_OK)
        return;
    x->r->stamp.index = q.index;
    if (q.result.outcome != COMMAND_RESTORED)
        x->r->code = SERVICE_LOST;
}

void service_upload_restore(struct service_upload *u, unsigned deadline_ms, uint64_t *keys, struct service_result *r)
{
    const struct command begin = {.op = COMMAND_RESTORE_BEGIN};
    struct restoring x = {.node = u->node, .deadline_ms = deadline_ms, .r = r};

    *r = (struct service_result){.code = SERVICE_OK};
    service_stamp(u->node, &r->stamp);
    if (u->needs_format)
        r->code = service_await_format(u->node);
    if (r->code != SERVICE_OK || !complete(u, r))
        return;
    /* All records must fit beside the present store, in pages that they do not fill. */
    if (u->size + u->size / 2 > kv_store_space(u->node->kv, NULL)) {
        r->code = SERVICE_NO_SPACE;
        return;
    }
    bytes_init(&x.part, COMMAND_PART_MAX);
    if (put_step(&x, &begin) && put_records(&x, u->file))
        put_end(&x);
    *keys = x.count;
    bytes_clear(&x.part);
    if (r->code == SERVICE_OK)
        log_info("the store was replaced by a backup: index=%llu keys=%llu", (unsigned long long)r->stamp.index,
                 (unsigned long long)*keys);
    else
        log_warn("a backup was not restored: keys-gathered=%llu", (unsigned long long)x.count);
}
