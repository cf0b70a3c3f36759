/* raftd restore: makes a new cluster with one member from a backup.
 *
 * Members of the old and the new cluster cannot be mistaken for each other:
 * - The cluster has a new random id of 53 bits. Members send it when they connect, and a connection
 *   with another id is refused (net/link).
 * - The member has a new random id, so its votes and acknowledgements count for no other member.
 * - Term and index continue above those of the backup. If its last entry is at (I, T), the new log
 *   begins after (I + 10^12, T + 1), which is the configuration with this member alone; the store
 *   contains it like an installed snapshot, in the newest format. So a Raftd-Index or an ETag that
 *   a client remembers never refers to another entry. The keys keep their ETags and attributes.
 *
 * The identity is written last: a DATADIR that a crash has left incomplete does not start
 * (datadir_create). */
#include "cmd/subcommand.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "store/datadir.h"
#include "store/dump_reader.h"
#include "store/dump_writer.h"
#include "store/kv_store.h"
#include "store/log_store.h"
#include "wire/pairs.h"

#define ENV_MAX_SIZE   ((uint64_t)256 << 30) /* address space of a store, unless it is larger */
#define READERS        8
#define PIECE_BYTES    (64u << 10)
#define POSITION_LIMIT (ENTRY_POSITION_LIMIT / 2) /* no server reaches such an index or term */

struct restoration {
    const char *from; /* name of the input, for messages */
    int fd;
    uint8_t piece[PIECE_BYTES]; /* read and not yet used */
    size_t size;
    struct datadir *datadir;
    struct dump_file *dump;
    struct pairs_reader *lines;  /* NULL: the input is a dump */
    struct dump_writer *writer;  /* of the dump that is made from lines */
    struct dump_header header;   /* of the dump */
    struct kv_position position; /* of the new store */
    struct identity identity;
    uint64_t keys;
};

/* ---- the backup ---- */

/* Reads the next bytes of the file into `piece`; none at its end. */
static int read_piece(struct restoration *r, struct why *why)
{
    ssize_t n = TEMP_FAILURE_RETRY(read(r->fd, r->piece, sizeof r->piece));

    if (n < 0)
        return why_set(why, err_from_errno(errno), "cannot read %s: %s", r->from, strerror(errno));
    r->size = (size_t)n;
    return 0;
}

static int open_source(struct restoration *r, const char *file, struct why *why)
{
    bool is_stdin = strcmp(file, "-") == 0;

    r->from = is_stdin ? "the standard input" : file;
    r->fd = is_stdin ? STDIN_FILENO : open(file, O_RDONLY | O_CLOEXEC);
    if (r->fd < 0)
        return why_set(why, err_from_errno(errno), "cannot open %s: %s", file, strerror(errno));
    if (read_piece(r, why) != 0)
        return ERR_IO;
    return r->size > 0 ? 0 : why_set(why, ERR_FORMAT, "%s is empty", r->from);
}

static int explain_write(int err, struct why *why)
{
    return err == 0 ? 0 : why_set(why, err, "cannot write the backup into the data directory: %s", err_text(err));
}

/* Converts an item of a backup in lines to a record of a dump. */
static int take_item(struct restoration *r, enum pairs_step step, const struct pairs_item *item, struct why *why)
{
    struct record record = item->pair;
    int err = 0;

    if (step == PAIRS_HEADER) {
        r->header.cluster = item->cluster;
        r->header.position = (struct raft_pos){.index = item->index != 0 ? item->index : 1, .term = item->term};
        if (item->index >= POSITION_LIMIT || item->term >= POSITION_LIMIT)
            return why_set(why, ERR_FORMAT, "%s: line 1: no server has such an index or term", r->from);
        r->header.changed = r->header.position.index;
        dump_writer_header(r->writer, &r->header);
    } else if (step == PAIRS_PAIR) {
        if (record.index == 0 || record.index > r->header.position.index)
            record.index = r->header.position.index;
        if (record.created == 0 || record.created > record.index)
            record.created = record.index;
        err = dump_writer_record(r->writer, &record);
    }
    return explain_write(err, why);
}

/* Adds `piece` to the dump; an empty one ends it. */
static int take_piece(struct restoration *r, struct why *why)
{
    enum pairs_step step = PAIRS_HEADER;
    struct pairs_item item;
    int err = 0;

    if (r->lines == NULL)
        return explain_write(dump_file_write(r->dump, dump_file_size(r->dump), view_of(r->piece, r->size)), why);
    if (r->size > 0)
        pairs_reader_feed(r->lines, view_of(r->piece, r->size));
    else
        pairs_reader_end(r->lines);
    while (err == 0 && step != PAIRS_WANTS_MORE) {
        err = pairs_reader_next(r->lines, &step, &item);
        if (err != 0)
            return why_set(why, err, "%s: %s", r->from, pairs_reader_fault(r->lines));
        err = take_item(r, step, &item, why);
    }
    return err == 0 && r->size == 0 ? explain_write(dump_writer_end(r->writer, NULL), why) : err;
}

/* Makes the backup available as a dump in a file, from either format and from a file or a pipe. */
static int take_backup(struct restoration *r, const char *file, struct why *why)
{
    bool lines = pairs_expected(view_of(r->piece, r->size));
    int err = 0;

    if (!lines && r->fd != STDIN_FILENO) {
        r->dump = dump_file_new(file);
        err = dump_file_open(r->dump, NULL);
        return err == 0 ? 0 : why_set(why, err, "cannot open %s: %s", file, err_text(err));
    }
    r->dump = dump_file_new(datadir_path(r->datadir, DATADIR_SCRATCH));
    r->lines = lines ? pairs_reader_new() : NULL;
    r->writer = dump_writer_new(r->dump, NULL);
    err = explain_write(dump_file_create_nameless(r->dump), why);
    while (err == 0 && (err = take_piece(r, why)) == 0 && r->size > 0)
        err = read_piece(r, why);
    pairs_reader_free(r->lines);
    dump_writer_free(r->writer);
    return err;
}

/* Checks the whole backup before anything is made of it, reads its header, and counts its keys. */
static int check_backup(struct restoration *r, struct why *why)
{
    struct dump_reader *in = dump_reader_new(r->dump);
    struct record record;
    int err = 0;

    while ((err = dump_reader_record(in, &record)) == 0)
        r->keys++;
    r->header = *dump_reader_header(in);
    if (err == ERR_NOT_FOUND)
        err = 0;
    else
        why_set(why, err, "%s is not a complete backup: at byte %" PRIu64 ", %s", r->from, dump_reader_offset(in),
                dump_reader_fault(in));
    if (err == 0 && (r->header.position.index >= POSITION_LIMIT || r->header.position.term >= POSITION_LIMIT))
        err = why_set(why, ERR_FORMAT, "%s: no server has such an index or term", r->from);
    dump_reader_free(in);
    return err;
}

/* ---- the new cluster ---- */

static void make_identity(struct restoration *r, const char *name)
{
    struct members *members = &r->position.members;
    struct member *self = &members->list[0];

    r->identity.cluster = (clock_random() >> 11) | 1; /* below 2^53, as JSON needs */
    r->identity.id = (clock_random() >> 11) | 1;
    if (name != NULL)
        snprintf(r->identity.name, sizeof r->identity.name, "%s", name);
    else
        member_name_make_up(clock_random(), r->identity.name);
    r->position.applied =
        (struct raft_pos){.index = r->header.position.index + KV_INDEX_LEAP, .term = r->header.position.term + 1};
    r->position.config_index = r->position.changed = r->position.applied.index;
    r->identity.joined = r->position.applied.index;
    members->count = 1;
    /* The first start sets its addresses. */
    *self = (struct member){
        .id = r->identity.id, .role = RAFT_VOTER, .client = "localhost:4001", .peer = "localhost:14001"};
    memcpy(self->name, r->identity.name, sizeof self->name);
    self->created_ns = clock_wall_ns();
}

static int write_map(struct restoration *r, struct why *why)
{
    struct kv_store *kv = NULL;
    int err = kv_store_open(datadir_path(r->datadir, DATADIR_KV), ENV_MAX_SIZE, READERS, &kv, why);

    if (err == 0)
        err = kv_store_restore(kv, r->dump, &r->position, why);
    kv_store_close(kv);
    return err;
}

static int write_log(struct restoration *r, struct why *why)
{
    const struct raft_pos at = r->position.applied;
    const struct log_write w = {.hard = {.term = at.term}, .reset = true, .base = at, .first = 1, .last = 0};
    struct log_store *log = NULL;
    int err = log_store_open(datadir_path(r->datadir, DATADIR_LOG), ENV_MAX_SIZE, &log, why);

    if (err != 0)
        return err;
    err = log_store_write(log, &w);
    log_store_close(log);
    return err == 0 ? 0 : why_set(why, err, "the log cannot be written: %s", err_text(err));
}

static int restore(struct restoration *r, const char *file, const char *path, const char *name, struct why *why)
{
    int err = open_source(r, file, why);

    if (err == 0)
        err = datadir_create(path, "raftd restore", &r->datadir, why);
    if (err == 0)
        err = take_backup(r, file, why);
    if (err == 0)
        err = check_backup(r, why);
    if (err != 0)
        return err;
    make_identity(r, name);
    err = write_map(r, why);
    if (err == 0)
        err = write_log(r, why);
    return err == 0 ? datadir_save(r->datadir, &r->identity, why) : err;
}

int restore_main(int argc, char **argv)
{
    const char *name = NULL, *arguments[2] = {NULL, NULL};
    const struct subcommand command = {
        .name = "restore",
        .usage = "[options] FILE DATADIR",
        .about = "Makes a new cluster with one member in DATADIR, which must be missing or\n"
                 "empty, from a backup (GET /backup) in FILE, or - for standard input.",
        .options = {{"name", "NAME", "name of the member (generated)", NULL, &name}},
        .operands = {"FILE", "DATADIR"},
    };
    int status = subcommand_parse(&command, argc, argv, arguments);
    struct restoration *r = NULL;
    struct why why = {""};
    int err = 0;

    if (status != SUBCOMMAND_RUNS)
        return status;
    if (name != NULL && !member_name_valid(name)) {
        fprintf(stderr, "raftd: \"%s\" is no name: 1 to %d letters, digits, \"-\", \"_\" and \".\"\n", name,
                MEMBER_NAME_MAX - 1);
        return SUBCOMMAND_USAGE;
    }
    r = xcalloc(1, sizeof *r);
    err = restore(r, arguments[0], arguments[1], name, &why);
    if (err == 0) {
        printf("%" PRIu64 " keys as of entry %" PRIu64 " of cluster %" PRIu64 " are now cluster %" PRIu64
               ", whose only member "
               "is %s.\nStart it: raftd %s; the others join it with an empty DATADIR and -join.\n",
               r->keys, r->header.position.index, r->header.cluster, r->identity.cluster, r->identity.name,
               arguments[1]);
        datadir_close(r->datadir);
    } else {
        fprintf(stderr, "raftd: %s\n", why.text);
        datadir_discard(r->datadir);
    }
    dump_file_free(r->dump);
    if (r->fd > STDIN_FILENO)
        close(r->fd);
    free(r);
    return err == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
