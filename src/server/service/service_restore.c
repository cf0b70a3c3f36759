/* service_restore.c -- replaces the whole store of a running cluster by a backup.
 *
 * First the backup is verified and written to a file without a name, as a dump. Then the leader
 * proposes it as ordinary entries: a begin, parts of about a megabyte, an end (wire/command.h;
 * store/kv_restore.c applies them). Each one is committed and applied before the next is proposed,
 * so writes of other clients can come between them. Parts are gathered beside the store. Only the
 * end makes them visible, all at once, and it has no effect if a part was lost with a leader.
 *
 * If the restore breaks off, the gathered parts are useless, and the timer of the leader
 * abandons it (shared.store.restoring). */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <time.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/logger.h"
#include "server/service/service_private.h"
#include "store/dump_file.h"
#include "store/kv_store.h"
#include "wire/dump.h"
#include "wire/old_lease.h"
#include "wire/reader.h"

#define PART_BYTES    (1u << 20) /* bytes of records in one entry, unless one record is larger */
#define VALUE_MAX     (COMMAND_PART_MAX - COMMAND_PART_OVERHEAD - RECORD_KEY_MAX - RECORD_EXTENSION_SIZE)
#define INDEX_BYTES   20u /* beside a key, in the index of leases */
#define BUSY_PAUSE_MS 5

struct upload {
    struct node *node;
    struct origin origin;
    struct dump_file *file;
    unsigned format;  /* of the store, that the records need */
    uint64_t indexed; /* bytes that the index of leases and times to live takes */
    uint64_t leased;  /* keys that have a lease */
    raft_index begin; /* the entry that began the restore */
    uint64_t count;   /* records proposed before the current part */
    struct bytes part;
};

uint64_t service_upload_limit(struct node *n)
{
    return n->options.max_db_size;
}

/* Begins an upload if this member may; no other one can begin until it ends. */
static bool claim(struct node *n, struct service_result *r)
{
    struct shared *s = node_lock(n);

    r->code = service_may_begin_in_format(s, FORMAT_OLDEST);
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

/* The next record, which must fit into an entry. */
static bool next_record(struct reader *in, struct record *out)
{
    if (!reader_next(in, out))
        return false;
    if (out->value.size > VALUE_MAX)
        return reader_fail(in, ERR_TOO_LONG, "a value exceeds the limit of any server");
    return true;
}

/* Writes the file. Of the attributes, a restore keeps only lease and time to live. */
static bool receive(struct upload *u, struct reader *in, struct service_result *r)
{
    static const struct dump_header header = {.position = {1, 1}, .marks.store_revision = 1};
    struct dump_encoder e = dump_encode_header(&header, &u->part);
    struct record record;
    int err = dump_file_create_nameless(u->file);

    if (err == 0 && reader_begin_backup(in) && in->header.restoring != 0)
        reader_fail(in, ERR_FORMAT, DUMP_NO_BACKUP);
    while (err == 0 && next_record(in, &record)) {
        if (record.lease != 0 || record.ttl_ms != 0 || record.is_lease)
            u->indexed += (record.is_lease ? OLD_LEASE_KEY_SIZE : record.key.size) + INDEX_BYTES;
        if (record.lease != 0)
            u->leased++;
        u->format = MAX(u->format, service_format_of_pair(&record));
        record.revision = 1;
        record.created = 1;
        record.version = 1;
        dump_encode_record(&e, &record);
        if (u->part.size >= DUMP_FILE_PIECE) {
            uint64_t began = clock_now_ms();

            err = dump_file_append(u->file, &u->part, &u->node->leaving);
            /* Lines cost much processor time, which the other threads need, too. */
            kv_dump_rest(began, in->in_lines ? &u->node->leaving : NULL);
        }
    }
    dump_encode_end(&e);
    if (in->err != 0) {
        r->code = SERVICE_INVALID;
        return false;
    }
    if (err == 0)
        err = dump_file_append(u->file, &u->part, &u->node->leaving);
    if (err != 0)
        service_backup_file_failed(r, err);
    return err == 0;
}

/* Whether the store has the format and the space for the file. */
static bool store_takes(struct upload *u, const struct dump_header *h, struct service_result *r)
{
    service_stamp(u->node, &r->stamp);
    r->needed_format = MAX(u->format, h->marks.store_revision != 0 ? FORMAT_ATTRIBUTES : FORMAT_OLDEST);
    r->code = service_await_format(u->node, r->needed_format);
    /* All records must fit beside the present store, in pages that they do not fill. */
    if (r->code == SERVICE_OK && !service_await_room(u->node, (dump_file_size(u->file) + u->indexed) * 3 / 2))
        r->code = SERVICE_NO_SPACE;
    return r->code == SERVICE_OK;
}

/* Proposes the entry, whose reference it takes over, and waits until it is applied. */
static enum service_code propose_and_await(struct node *n, struct entry *e, struct request *q,
                                           struct service_stamp *stamp)
{
    const raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;
    enum service_code code = service_propose(n, e, q, stamp);

    while (code == SERVICE_BUSY && clock_now_ms() < until) {
        nanosleep(&(struct timespec){.tv_nsec = BUSY_PAUSE_MS * 1000000L}, NULL);
        code = service_propose(n, e, q, stamp);
    }
    if (code != SERVICE_OK) {
        entry_unref(e);
        return code;
    }
    return service_await_entry(n, q, until);
}

/* Writes a command of the restore, with the current part. */
static bool put_entry(struct upload *u, enum command_op op, struct service_result *r)
{
    const struct command c = {.op = op,
                              .envelope.origin = u->origin,
                              .restore_begin = u->begin,
                              .records = u->count,
                              .value = bytes_view(&u->part)};
    const bool ends = op == COMMAND_RESTORE_END;
    struct request q = {0};

    r->code = propose_and_await(u->node, envelopes_entry(&u->node->shared.envelopes, &c), &q, &r->stamp);
    if (r->code == SERVICE_UNKNOWN && !ends)
        r->code = SERVICE_NO_QUORUM; /* without the end the store stays as it is in any case */
    if (r->code != SERVICE_OK)
        return false;
    if (op == COMMAND_RESTORE_BEGIN)
        u->begin = q.index;
    if (ends)
        r->stamp.index = q.index;
    if (q.result.outcome != (ends ? COMMAND_RESTORED : COMMAND_STAGED)) {
        r->code = SERVICE_LOST; /* another restore has begun, or this one was abandoned */
        return false;
    }
    return true;
}

/* Proposes the current part, if there is one, which ends with record `count`. */
static bool put_part(struct upload *u, uint64_t count, struct service_result *r)
{
    if (count > u->count && !put_entry(u, COMMAND_RESTORE_PART, r))
        return false;
    u->count = count;
    bytes_reset(&u->part);
    return true;
}

/* A part has no place for the revision at which a key was created, so the store gives each key that
 * of its part. The locks and elections of etcd's clients go by that revision, and have leases. */
static void log_restored(const struct upload *u, raft_index index)
{
    log_info("the store was replaced by a backup: index=%" PRIu64 " keys=%" PRIu64, index, u->count);
    if (u->leased > 0)
        log_warn("restored keys with leases have a new create_revision, so a lock or election of etcd's clients may "
                 "have two holders; restart those programs (raftd-etcd(7), Restores): keys=%" PRIu64,
                 u->leased);
}

/* The end is proposed only if the file's checksum shows that the disk gave back what it got. */
static void put_all(struct upload *u, struct service_result *r)
{
    struct reader *in = dump_file_reader(u->file);
    bool good = dump_read_header(in) && put_entry(u, COMMAND_RESTORE_BEGIN, r);
    struct record record;

    while (good && next_record(in, &record)) {
        if (u->part.size + COMMAND_PART_OVERHEAD + record.key.size + record.value.size > PART_BYTES)
            good = put_part(u, in->count - 1, r);
        command_part_append(&u->part, &record);
    }
    if (in->err != 0) {
        service_backup_file_failed(r, in->err);
        good = false;
    }
    if (good && put_part(u, in->count, r) && put_entry(u, COMMAND_RESTORE_END, r))
        log_restored(u, r->stamp.index);
    else
        log_warn("a backup was not restored: keys-gathered=%" PRIu64, u->count);
    reader_free(in);
}

void service_upload(struct node *n, struct origin origin, struct reader *backup, struct service_result *r)
{
    raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;
    struct upload u = {.node = n, .origin = origin, .part.limit = 2 * ENTRY_PAYLOAD_MAX};
    struct shared *s = NULL;

    *r = (struct service_result){.code = SERVICE_OK};
    while (!claim(n, r))
        if (!service_try_again(n, r->code, until))
            return;
    u.file = dump_file_new(datadir_path(n->datadir, DATADIR_SCRATCH));
    if (receive(&u, backup, r) && store_takes(&u, &backup->header, r))
        put_all(&u, r);
    bytes_clear(&u.part);
    dump_file_free(u.file);
    s = node_lock(n);
    s->store.client_restores = false;
    node_unlock(n, &s);
}
