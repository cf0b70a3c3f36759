/* The import builds DATADIR.import and renames it to DATADIR, so an interrupted import is simply
 * repeated. The checksum of etcd's files is inside that directory, and appears with it. */
#include "cmd/as_etcd/etcd_takeover.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "auth/passwords.h"
#include "base/check.h"
#include "base/log_field.h"
#include "base/logger.h"
#include "cmd/as_etcd/member_dir.h"
#include "cmd/limits.h"
#include "cmd/offline/restore.h"
#include "etcd_files/etcd_dir.h"
#include "etcd_files/import.h"
#include "store/limits.h"

struct checksum_line {
    char text[sizeof "0123456789abcdef\n"];
};

static struct checksum_line checksum_line_of(const struct etcd_dir *etcd)
{
    struct checksum_line line;

    snprintf(line.text, sizeof line.text, "%016" PRIx64 "\n", etcd->checksum);
    return line;
}

/* ---- the first start ---- */

static void log_excess(void *context, const struct record *r)
{
    struct bytes key = {.limit = BYTES_NO_LIMIT};
    uint64_t *count = context;

    if (++*count > ETCD_FILE_OVER_LIMIT_LISTED)
        return;
    log_field_append(&key, "key", r->key);
    log_error("etcd key is too large to import: key_bytes=%zu value_bytes=%zu%.*s", r->key.size, r->value.size,
              (int)key.size, (const char *)key.data);
    bytes_clear(&key);
}

static int import_into(struct datadir *datadir, const struct etcd_takeover *t, const struct etcd_dir *etcd,
                       struct import_info *facts, struct why *why)
{
    const struct redo_source source = {
        .db = etcd->db, .wal = &etcd->wal, .applied = etcd->applied, .hash = password_hash_now};
    uint64_t excesses = 0;
    struct import *import = import_new(&(struct import_options){.fd = etcd->db_fd,
                                                                .size = etcd->db.size,
                                                                .redo = &source,
                                                                .history_size = t->history_size,
                                                                .scratch = datadir_path(datadir, DATADIR_SCRATCH),
                                                                .on_over_limit = log_excess,
                                                                .context = &excesses});
    struct reader *dump = import_reader(import);
    int err = 0;

    (void)dump_read_header(dump);
    if (dump->err == 0)
        err = restore_dump(dump, datadir, t->name, why);
    if (dump->err != 0)
        err = why_set(why, dump->err, "cannot import %.150s: %s", etcd->db_path.text, dump->why.text);
    *facts = *import_info(import);
    reader_free(dump);
    import_free(import);
    return err;
}

static int publish(const char *draft, const char *datadir, const struct etcd_dir *etcd, struct why *why)
{
    const struct checksum_line line = checksum_line_of(etcd);
    int err = file_save(path_add(draft, ETCD_TAKEOVER_FILE).text, line.text, strlen(line.text));

    if (err == 0)
        err = dir_sync(draft);
    if (err == 0)
        err = file_result(rename(draft, datadir));
    if (err == 0)
        err = dir_sync_parent(datadir);
    return file_explain(why, err, "create", datadir);
}

static void log_result(const struct import_info *f)
{
    const struct import_auth_info *auth = &f->auth;

    log_info("imported etcd's data: revision=%" PRIu64 " keys=%" PRIu64 " leases=%" PRIu64 " users=%" PRIu64
             " roles=%" PRIu64 " authentication=%s",
             f->revision, f->keys, f->leases, auth->taken.users, auth->taken.roles,
             auth->metadata.is_on ? "enabled" : "disabled");
    if (auth->too_large.users + auth->too_large.roles + auth->invalid_permissions > 0)
        log_warn("skipped invalid or oversized items of etcd: users=%" PRIu64 " roles=%" PRIu64 " permissions=%" PRIu64,
                 auth->too_large.users, auth->too_large.roles, auth->invalid_permissions);
    if (f->compact_revision > f->etcd_compact_revision)
        log_warn("etcd's oldest revisions were not imported, so watches from them are cancelled as compacted: "
                 "compact_revision=%" PRIu64 " in_etcd=%" PRIu64,
                 f->compact_revision, f->etcd_compact_revision);
    if (f->extra == IMPORT_EXTRA_STALE)
        log_warn("etcd has changed the data since raftd exported it, so tokens, rate limits and lease owners are not "
                 "restored");
    if (f->lost_leases > 0)
        log_warn("imported keys whose lease etcd has lost: they do not expire keys=%" PRIu64, f->lost_leases);
}

static int import_files(const struct etcd_takeover *t, struct etcd_dir *etcd, struct why *why)
{
    const struct path draft = path_add(t->datadir, ".import");
    struct import_info facts = {0};
    struct datadir *datadir = NULL;
    int err = 0;

    etcd->ignores_members = t->ignores_members;
    err = etcd_dir_read(etcd, why);
    if (err != 0)
        return err;
    log_info("importing etcd's data: db_bytes=%zu wal_entries=%" PRIu64 " torn_tail=%s", etcd->db.size,
             wal_last_index(&etcd->wal) - etcd->applied, etcd->wal.has_torn_tail ? "yes" : "no");
    err = file_remove_tree(draft.text, why);
    if (err == 0)
        err = datadir_create(draft.text, "raftd etcd", &datadir, why);
    if (err == 0)
        err = import_into(datadir, t, etcd, &facts, why);
    datadir_close(datadir);
    if (err == 0)
        err = publish(draft.text, t->datadir, etcd, why);
    if (err == 0)
        log_result(&facts);
    else
        (void)file_remove_tree(draft.text, NULL);
    return err;
}

/* ---- every start ---- */

static int check_unchanged(const struct etcd_takeover *t, const struct etcd_dir *etcd, struct why *why)
{
    const struct path path = path_add(t->datadir, ETCD_TAKEOVER_FILE);
    struct checksum_line saved = {""};
    const int size = file_load(path.text, saved.text, sizeof saved.text - 1);

    if (size < 0 && size != ERR_NOT_FOUND)
        return file_explain(why, size, "read", path.text);
    if (strcmp(saved.text, checksum_line_of(etcd).text) == 0)
        return 0;
    if (size >= 0 && etcd->segment_count == 0)
        return why_set(why, ERR_NOT_FOUND,
                       "etcd's WAL is missing from %.150s: set --wal-dir as at the import, or move %.150s away",
                       etcd->wal_path.text, etcd->db_path.text);
    const struct path marker = member_dir_required_marker(t->etcd_dir, t->datadir);
    const bool has_marker = marker.text[0] != '\0';
    return why_set(why, ERR_EXISTS,
                   "%s; to keep raftd's data, move %s away; to import etcd's data without raftd's writes, %s %s %s",
                   size < 0 ? "both etcd and raftd have data here"
                            : "etcd's files have changed since raftd imported them",
                   etcd->db_path.text, has_marker ? "delete" : "move", has_marker ? marker.text : t->datadir,
                   has_marker ? "(raftd then sets its data aside)" : "away");
}

static int take_over(const struct etcd_takeover *t, struct etcd_dir *etcd, struct why *why)
{
    const bool has_own_data = access(path_add(t->datadir, "/raftd").text, F_OK) == 0;
    int err = 0;

    if (!has_own_data && errno != ENOENT)
        return why_set(why, ERR_PERMISSION,
                       "cannot read %.200s: %s; if another user created it, change its owner with chown -R", t->datadir,
                       strerror(errno));
    if (etcd->db_fd < 0 && (has_own_data || etcd->segment_count == 0))
        return 0;
    err = has_own_data ? check_unchanged(t, etcd, why) : import_files(t, etcd, why);
    if (err != 0)
        return err;
    log_warn("etcd's files are no longer updated: going back to etcd loses all writes since the import; when you no "
             "longer need them, delete only the database and the WAL db=\"%s\" wal=\"%s\"",
             etcd->db_path.text, etcd->wal_path.text);
    etcd->db_fd = -1; /* stays open, for its lock */
    return 0;
}

int etcd_takeover(const struct etcd_takeover *t, struct why *why)
{
    struct etcd_dir *etcd = xmalloc(sizeof *etcd);
    int err = etcd_dir_open(etcd, t->etcd_dir, t->wal_dir, why);
    /* The database's lock is shared, so it does not keep another raftd from removing the draft. */
    const int lock = open(etcd->member_path.text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (err == 0 && lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        err = why_set(why, ERR_LOCKED, "another raftd is importing %.200s", etcd->member_path.text);
    if (err == 0)
        err = take_over(t, etcd, why);
    if (lock >= 0)
        close(lock);
    etcd_dir_close(etcd);
    free(etcd);
    return err;
}

int etcd_takeover_check(const struct etcd_takeover *t, struct why *why)
{
    if (access(path_add(t->datadir, "/raftd").text, F_OK) != 0)
        return 0;
    struct etcd_dir *etcd = xmalloc(sizeof *etcd);
    int err = etcd_dir_open(etcd, t->etcd_dir, t->wal_dir, why);

    if (err == 0 && etcd->db_fd >= 0)
        err = check_unchanged(t, etcd, why);
    etcd_dir_close(etcd);
    free(etcd);
    return err;
}
