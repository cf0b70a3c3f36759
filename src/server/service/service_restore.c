/* service_restore.c -- replaces the whole store of a running cluster by a backup.
 *
 * First the backup is verified and written to a file without a name, as a dump. Then the leader
 * proposes it as ordinary entries: a begin, parts of about a megabyte, an end (wire/command.h;
 * store/kv/kv_restore.c applies them). Each one is committed and applied before the next is
 * proposed, so writes of other clients can come between them. Parts are gathered beside the store.
 * Only the end makes them visible, all at once, and it has no effect if a part was lost with a
 * leader.
 *
 * If the backup is of another cluster, the log first jumps above its revisions
 * (state/revision_bump.h). So the keys can keep their version and the revision of their creation.
 *
 * If the restore breaks off, the gathered parts are useless, and the timer of the leader
 * abandons it (shared.store.restoring). */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <time.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/log_limit.h"
#include "base/logger.h"
#include "etcd_files/import.h"
#include "server/service/limits.h"
#include "server/service/service_auth.h"
#include "server/service/service_private.h"
#include "store/disk/dump_file.h"
#include "store/disk/limits.h"
#include "store/kv/kv_store.h"
#include "wire/compression.h"
#include "wire/dump.h"
#include "wire/reader.h"

#define VALUE_MAX     (COMMAND_PART_MAX - COMMAND_PART_OVERHEAD_MAX - RECORD_KEY_MAX)
#define INDEX_BYTES   20u                        /* beside a key, in the index of leases */
#define FILE_REVISION (ENTRY_POSITION_LIMIT / 2) /* of each record in the file */

struct upload {
    struct node *node;
    struct origin origin;
    enum upload_auth auth;
    bool is_dry_run;
    struct dump_file *file;
    uint64_t indexed; /* bytes that the index of leases and times to live takes */
    uint64_t leases;

    raft_index bump; /* the index to which the log jumps first; 0: it need not */

    raft_index begin; /* the entry that began the restore */
    uint64_t count;   /* records proposed before the current part */
    struct bytes part;
    size_t expanded; /* the plain size of the compressed values in `part` */
};

uint64_t service_upload_limit(struct node *n)
{
    return n->options.max_db_size * COMPRESSION_RATIO_MAX;
}

/* Begins an upload if this member may; no other one can begin until it ends. */
static bool claim(struct node *n, struct service_result *r)
{
    struct shared *s = node_lock(n);

    r->code = service_may_propose(s, USE_WRITE);
    if (r->code == SERVICE_OK && s->store.client_restores) {
        r->code = SERVICE_CONFLICT;
        snprintf(r->text, sizeof r->text, "another restore is in progress");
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
        return reader_fail(in, ERR_TOO_LONG, "a value exceeds the largest supported size");
    return true;
}

static void count_record(struct upload *u, const struct record *r)
{
    if (r->is_lease)
        u->leases++;
    else if (r->lease != 0 || r->ttl_ms != 0)
        u->indexed += r->key.size + INDEX_BYTES;
}

static bool exceeds_quota(const struct upload *u)
{
    return dump_file_size(u->file) > u->node->options.max_db_size;
}

/* Writes the file. r->stamp has the index that this member has applied. */
static bool receive(struct upload *u, struct reader *in, struct service_result *r)
{
    const unsigned format = atomic_load(&u->node->shared.envelopes.compresses) ? FORMAT_COMPRESSED : FORMAT_HISTORY;
    struct dump_header header = {.position = {FILE_REVISION, 1}, .metadata.format = format};
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    struct dump_encoder e;
    struct record record;
    enum err err = dump_file_create_nameless(u->file);

    metadata_restart(&header.metadata, FILE_REVISION, 0);
    e = dump_encode_header(&header, &u->part);
    if (err == 0 && reader_begin_backup(in) && in->header.restoring != 0)
        reader_fail(in, ERR_FORMAT, DUMP_NO_BACKUP);
    if (in->err == 0 && in->header.position.index > MAX(METADATA_INDEX_ABOVE_MAX, r->stamp.index))
        reader_fail(in, ERR_FORMAT, "its index is above 2^52, which leaves too few revisions after it");
    while (err == 0 && !exceeds_quota(u) && next_record(in, &record)) {
        count_record(u, &record);
        record.revision = FILE_REVISION;
        record.started_ms = 0;
        record.created = MIN(record.created, FILE_REVISION);
        record.version = MIN(record.version, RECORD_VERSION_MAX);
        if (e.may_be_compressed)
            compression_compress(&record, &value);
        dump_encode_record(&e, &record);
        if (u->part.size >= DUMP_FILE_PIECE) {
            uint64_t began = clock_now_ms();

            err = dump_file_append(u->file, &u->part, &u->node->leaving);
            /* Lines cost much processor time, which the other threads need, too. */
            kv_dump_pause(began, in->in_lines ? &u->node->leaving : NULL);
        }
    }
    dump_encode_end(&e);
    if (in->err != 0) {
        r->code = SERVICE_INVALID;
        return false;
    }
    if (exceeds_quota(u)) {
        r->code = SERVICE_NO_SPACE;
        snprintf(r->text, sizeof r->text, "%s", advice("the backup does not fit in -max-db-size; nothing was changed"));
        return false;
    }
    if (err == 0)
        err = dump_file_append(u->file, &u->part, &u->node->leaving);
    if (err != 0)
        service_backup_file_failed(r, err);
    return err == 0;
}

/* A snapshot of etcd is converted into a dump while it is received. `in` gets the dump's header,
 * count and error, as if it had been that dump. */
static bool receive_from_etcd(struct upload *u, struct reader *in, struct service_result *r)
{
    struct node *n = u->node;
    struct import *import = import_new(&(struct import_options){
        .stream = in, .scratch = datadir_path(n->datadir, DATADIR_SCRATCH), .cancel = &n->leaving});
    struct reader *dump = import_reader(import);
    const bool is_received = receive(u, dump, r);
    const bool is_local_error = dump->err == ERR_NO_SPACE || dump->err == ERR_IO || dump->err == ERR_STOPPED;

    in->header = dump->header;
    in->keys = dump->keys;
    if (in->err == 0 && is_local_error)
        service_backup_file_failed(r, dump->err);
    else if (in->err == 0)
        in->err = why_set(&in->why, dump->err, "%s", dump->why.text);
    reader_free(dump);
    import_free(import);
    return is_received;
}

static bool receive_any_format(struct upload *u, struct reader *in, struct service_result *r)
{
    return reader_has_bbolt(in) ? receive_from_etcd(u, in, r) : receive(u, in, r);
}

/* About how many bytes the records take in the store, with their pages filled. */
static uint64_t bytes_in_store(const struct upload *u)
{
    return dump_file_size(u->file) + u->indexed;
}

/* The index to which the log must jump, since clients may know revisions of the backup's cluster
 * that this one has not reached; 0: they cannot. */
static raft_index bump_for(const struct dump_header *h, const struct service_stamp *here)
{
    const raft_index above = metadata_index_above(h->position.index, clock_wall_ms());

    if (h->cluster == 0 && h->position.index == 0)
        return 0; /* lines that come from no cluster */
    if (h->cluster == here->cluster && h->position.index <= here->index)
        return 0;
    return above > here->index ? above : 0;
}

/* A restore keeps the cluster's authentication, so that must protect the backup's keys. */
static bool auth_suffices(const struct upload *u, const struct dump_header *h, struct service_result *r)
{
    const enum auth_mode required = dump_auth_mode(h);

    if (u->auth == UPLOAD_IGNORES_AUTH || !auth_mode_is_weaker(service_auth_mode(u->node), required))
        return true;
    r->code = SERVICE_CONFLICT;
    snprintf(r->text, sizeof r->text,
             "nothing was changed, because the backup's cluster required authentication by %s, and this one does not: "
             "enable it first, or add ignore-backup-auth=1 to the query",
             auth_mode_name(required));
    return false;
}

/* Whether the store has the space for the file. */
static bool store_takes(struct upload *u, const struct dump_header *h, struct service_result *r)
{
    service_stamp(u->node, &r->stamp);
    u->bump = bump_for(h, &r->stamp);
    /* All records must fit beside the present store, in pages that they do not fill. */
    const uint64_t size = bytes_in_store(u) * 3 / 2;
    const bool fits = u->is_dry_run
                          ? service_dry_run_finds_space(u->node, (struct cost){.stored = size, .written = size}, 0)
                          : service_await_space(u->node, size);

    r->code = fits ? SERVICE_OK : SERVICE_NO_SPACE;
    return fits;
}

/* Proposes the entry, whose reference it takes over, and waits until it is applied. */
static enum service_code propose_and_await(struct node *n, struct entry *e, struct request *q,
                                           struct service_stamp *stamp)
{
    const raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;
    enum service_code code = service_propose(n, e, q, stamp);
    unsigned tries = SERVICE_SPACE_TRIES;

    while ((code == SERVICE_BUSY || (code == SERVICE_NO_SPACE && tries > 0)) && clock_now_ms() < until) {
        nanosleep(&(struct timespec){.tv_nsec = SERVICE_RESTORE_PAUSE_MS * 1000000L}, NULL);
        if (code == SERVICE_NO_SPACE)
            service_poll_for_space(n, e->cost, &tries);
        code = service_propose(n, e, q, stamp);
    }
    if (code != SERVICE_OK) {
        entry_unref(e);
        return code;
    }
    return service_await_entry(n, q, until);
}

/* A command of the restore, with the current part. */
static struct entry *make_entry(const struct upload *u, enum command_op op)
{
    const struct command c = {.op = op,
                              .envelope.origin = u->origin,
                              .restore_begin = u->begin,
                              .records = u->count,
                              .value = bytes_view(&u->part)};

    return service_make_entry(u->node, &c);
}

/* Writes such a command. */
static bool put_entry(struct upload *u, enum command_op op, struct service_result *r)
{
    const bool ends = op == COMMAND_RESTORE_END;
    struct request q = {};

    r->code = propose_and_await(u->node, make_entry(u, op), &q, &r->stamp);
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
    u->expanded = 0;
    return true;
}

static bool put_bump(struct upload *u, struct service_result *r)
{
    const struct command c = {.op = COMMAND_BUMP, .envelope.origin = u->origin, .bump = u->bump};
    struct request q = {};

    r->code = propose_and_await(u->node, service_make_entry(u->node, &c), &q, &r->stamp);
    if (r->code == SERVICE_UNKNOWN)
        r->code = SERVICE_NO_QUORUM; /* the keys stay as they are in any case */
    return r->code == SERVICE_OK;
}

static void append_to_part(struct upload *u, struct record record)
{
    if (record.is_lease)
        record.created = 0; /* no client sees it */
    command_part_append_whole(&u->part, &record);
    u->expanded += record.plain_size;
}

/* The end is proposed only if the file's checksum shows that the disk gave back what it got. */
static void put_all(struct upload *u, struct service_result *r)
{
    struct reader *in = dump_file_reader(u->file);
    bool good = dump_read_header(in) && put_entry(u, COMMAND_RESTORE_BEGIN, r);
    struct record record;

    while (good && reader_next_stored(in, &record)) {
        const size_t size = COMMAND_PART_OVERHEAD_MAX + record.key.size + record_plain_size(&record);

        if (u->part.size + u->expanded + size > RESTORE_PART_BYTES)
            good = put_part(u, in->count - 1, r);
        append_to_part(u, record);
        atomic_store(&u->node->restore_percent, (unsigned)(100 * in->offset / in->size));
    }
    if (in->err != 0) {
        service_backup_file_failed(r, in->err);
        good = false;
    }
    if (good && put_part(u, in->count, r) && put_entry(u, COMMAND_RESTORE_END, r))
        log_info("the store was replaced by a backup: index=%" PRIu64 " keys=%" PRIu64, r->stamp.index,
                 u->count - u->leases);
    else
        log_limited(LOG_LEVEL_WARN, "failed restores", "a backup was not restored: keys-gathered=%" PRIu64, u->count);
    reader_free(in);
}

static void run(struct upload *u, struct reader *backup, struct service_result *r)
{
    raft_time until = clock_now_ms() + SERVICE_DEADLINE_MS;
    struct node *n = u->node;
    struct shared *s = NULL;

    *r = (struct service_result){.code = SERVICE_OK};
    while (!claim(n, r))
        if (!service_try_again(n, r->code, until))
            return;
    bytes_init(&u->part, 2 * ENTRY_PAYLOAD_MAX);
    u->file = dump_file_new(datadir_path(n->datadir, DATADIR_SCRATCH));
    const bool is_accepted =
        receive_any_format(u, backup, r) && auth_suffices(u, &backup->header, r) && store_takes(u, &backup->header, r);
    if (is_accepted && !u->is_dry_run && (u->bump == 0 || put_bump(u, r)))
        put_all(u, r);
    atomic_store(&n->restore_percent, 0);
    bytes_clear(&u->part);
    dump_file_free(u->file);
    s = node_lock(n);
    s->store.client_restores = false;
    node_unlock(n, &s);
}

void service_upload(struct node *n, struct origin origin, struct reader *backup, enum upload_auth auth,
                    struct service_result *r)
{
    run(&(struct upload){.node = n, .origin = origin, .auth = auth}, backup, r);
}

void service_upload_dry_run(struct node *n, struct reader *backup, enum upload_auth auth, struct service_result *r)
{
    run(&(struct upload){.node = n, .auth = auth, .is_dry_run = true}, backup, r);
}
