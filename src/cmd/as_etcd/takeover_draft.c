#include "cmd/as_etcd/takeover_draft.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "auth/passwords.h"
#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "base/codec.h"
#include "base/log_field.h"
#include "base/logger.h"
#include "cmd/as_etcd/peer_file.h"
#include "cmd/limits.h"
#include "cmd/offline/restore.h"
#include "etcd_files/import.h"

static struct path draft_path(const struct options *o)
{
    return path_add(o->datadir, ".import");
}

static enum err create(const struct options *o, struct datadir **out, struct why *why)
{
    const struct path draft = draft_path(o);
    const enum err err = file_remove_tree(draft.text, why);

    return err != 0 ? err : datadir_create(draft.text, "raftd etcd", out, why);
}

/* ---- members ---- */

/* etcd's IDs have 64 bits, which is too many for raftd's. */
raft_id takeover_draft_member_id(const struct etcd_dir *etcd, uint64_t id)
{
    uint8_t bytes[sizeof id];

    codec_put_u64(bytes, id);
    return checksum(bytes, sizeof bytes, etcd->wal.cluster) % (MEMBER_ID_LIMIT - 1) + 1;
}

uint64_t takeover_draft_cluster_id(const struct etcd_dir *etcd)
{
    return takeover_draft_member_id(etcd, 0); /* no member of etcd has this ID */
}

/* Each member sets its own name when it joins. etcd allows duplicate names. */
static void add_unstarted(struct members *all, const struct etcd_dir *etcd, const struct etcd_listed_member *listed)
{
    struct member m = {.id = takeover_draft_member_id(etcd, listed->id),
                       .role = RAFT_LEARNER,
                       .stays_learner = listed->role == ETCD_ROLE_LEARNER,
                       .created_ns = clock_wall_ns()};

    CHECK(all->count < RAFT_MEMBERS_MAX);
    m.is_unnamed = !member_name_valid(listed->name) || members_by_name(all, listed->name) != NULL;
    if (m.is_unnamed)
        member_name_of_id(m.id, m.name);
    else
        memcpy(m.name, listed->name, sizeof m.name);
    memcpy(m.peer, listed->peer, sizeof m.peer);
    all->list[all->count++] = m;
}

static void list_members(const struct options *o, const struct etcd_dir *etcd, struct members *all)
{
    struct member *self = &all->list[all->count++];

    *self = (struct member){.id = clock_random_id(), .role = RAFT_VOTER, .created_ns = clock_wall_ns()};
    snprintf(self->name, sizeof self->name, "%s", o->name);
    memcpy(self->client, o->client, sizeof self->client);
    memcpy(self->peer, o->peer, sizeof self->peer);
    if (o->has_force_flag)
        return;
    for (const struct etcd_listed_member *m = etcd->members.list; m < etcd->members.list + etcd->members.count; m++)
        if (m->role != ETCD_ROLE_NONE && m->id != etcd->wal.member)
            add_unstarted(all, etcd, m);
}

/* ---- importing ---- */

static void log_excess(void *context, const struct record *r)
{
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};
    uint64_t *count = context;

    if (++*count > ETCD_FILE_OVER_LIMIT_LISTED)
        return;
    log_field_append(&key, "key", r->key);
    log_error("etcd key is too large to import: key_bytes=%zu value_bytes=%zu%.*s", r->key.size, r->value.size,
              (int)key.size, (const char *)key.data);
}

static enum err import_into(struct datadir *datadir, const struct options *o, const struct etcd_dir *etcd,
                            struct import_info *facts, struct why *why)
{
    const struct redo_source source = {
        .db = etcd->db, .wal = &etcd->wal, .applied = etcd->applied, .hash = password_hash_now};
    uint64_t excesses = 0;
    /* A forced member may lack writes that clients have seen, so their watches are cancelled. */
    const uint64_t history_size = o->has_force_flag ? 0 : o->history_size;
    struct import *import = import_new(&(struct import_options){.fd = etcd->db_fd,
                                                                .size = etcd->db.size,
                                                                .redo = &source,
                                                                .history_size = history_size,
                                                                .scratch = datadir_path(datadir, DATADIR_SCRATCH),
                                                                .on_over_limit = log_excess,
                                                                .context = &excesses});
    struct reader *dump = import_reader(import);
    struct members *members = xcalloc(1, sizeof *members);
    enum err err = 0;

    (void)dump_read_header(dump);
    list_members(o, etcd, members); /* after the history has its time: see history_conditions.c */
    if (dump->err == 0)
        err = restore_dump(dump, datadir, members, why);
    if (dump->err != 0)
        err = why_set(why, dump->err, "cannot import %.150s: %s", etcd->db_path.text, dump->why.text);
    *facts = *import_info(import);
    free(members);
    reader_free(dump);
    import_free(import);
    return err;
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

enum err takeover_draft_import(const struct options *o, const struct etcd_dir *etcd, struct why *why)
{
    struct import_info facts = {};
    struct datadir *datadir = NULL;
    enum err err = etcd_dir_check_complete(etcd, why);

    if (err != 0)
        return err;
    log_info("importing etcd's data: db_bytes=%zu wal_entries=%" PRIu64 " torn_tail=%s", etcd->db.size,
             wal_last_index(&etcd->wal) - etcd->applied, etcd->wal.has_torn_tail ? "yes" : "no");
    err = create(o, &datadir, why);
    if (err == 0)
        err = import_into(datadir, o, etcd, &facts, why);
    datadir_close(datadir);
    if (err == 0)
        log_result(&facts);
    return err;
}

enum err takeover_draft_empty(const struct options *o, struct why *why)
{
    struct identity identity = {.id = clock_random_id()};
    struct datadir *datadir = NULL;
    enum err err = create(o, &datadir, why);

    snprintf(identity.name, sizeof identity.name, "%s", o->name);
    if (err == 0)
        err = datadir_save(datadir, &identity, why);
    datadir_close(datadir);
    return err;
}

/* ---- publishing ---- */

struct takeover_checksum takeover_draft_checksum(const struct etcd_dir *etcd)
{
    struct takeover_checksum lines;

    snprintf(lines.text, sizeof lines.text, "%016" PRIx64 "\n%016" PRIx64 "\n", etcd->checksum,
             etcd_dir_data_checksum(etcd));
    return lines;
}

enum err takeover_draft_publish(const struct options *o, const struct etcd_dir *etcd, struct why *why)
{
    const struct takeover_checksum lines = takeover_draft_checksum(etcd);
    const struct path draft = draft_path(o);
    enum err err = etcd_dir_sync(etcd, why);

    if (err == 0)
        err = peer_file_save(draft.text, o, o->peer, why);
    if (err != 0)
        return err;
    err = file_save(path_add(draft.text, ETCD_TAKEOVER_FILE).text, lines.text, strlen(lines.text));
    if (err == 0)
        err = dir_sync(draft.text);
    if (err == 0)
        err = file_result(rename(draft.text, o->datadir));
    if (err == 0)
        err = dir_sync_parent(o->datadir);
    return file_explain(why, err, "create", o->datadir);
}

void takeover_draft_remove(const struct options *o)
{
    (void)file_remove_tree(draft_path(o).text, NULL);
}
