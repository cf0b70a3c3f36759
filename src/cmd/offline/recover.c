/* raftd recover: shows the DATADIR of a stopped server, and can make its member the only one of a
 * new cluster, after a majority was lost for good, before an entry that no member can apply, or
 * with the records that can be salvaged from a corrupt store. */
#include "cmd/offline/recover.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/logger.h"
#include "base/text.h"
#include "cmd/as_etcd/member_dir.h"
#include "cmd/as_etcd/peer_file.h"
#include "cmd/limits.h"
#include "cmd/offline/new_cluster.h"
#include "cmd/offline/salvage.h"
#include "cmd/offline/skipped_entries.h"
#include "cmd/subcommand.h"
#include "server/limits.h"
#include "server/start.h"
#include "server/tasks/log_apply.h"
#include "store/datadir.h"
#include "store/disk/file.h"
#include "store/kv/kv_store.h"
#include "store/lmdb/env.h"
#include "store/lmdb/guard.h"
#include "store/log/log_store.h"
#include "wire/entry.h"
#include "wire/members.h"

/* The contents of the DATADIR. */
struct recovery {
    struct datadir *datadir;
    struct log_store *log;
    struct kv_store *kv;
    struct log_state state;
    struct kv_position position;
    struct members members; /* of the latest configuration */
    raft_index config_index;
    struct kv_stats stats;
    raft_index before;    /* the first entry that is left out; 0: none is */
    bool has_corrupt_log; /* it is open only for reading */
    bool has_corrupt_store;

    /* Set by force_new_cluster: */
    char copy[PATH_MAX]; /* the directory with the original files */
    bool has_store_copy;
    bool was_fenced;

    /* With -salvage, `kv` is the new store. */
    bool salvages;
    bool salvages_alone;        /* the cluster has no other member */
    struct kv_salvage *corrupt; /* NULL: the log rebuilds the store from its first entry */
    struct salvage_report report;
};

/* ---- reading ---- */

static enum err open_log(struct recovery *r, struct why *why)
{
    const char *path = datadir_path(r->datadir, DATADIR_LOG);
    const enum err err = log_store_open(path, LOG_MAX_SIZE, &r->log, why);

    r->has_corrupt_log = err == ERR_CORRUPT;
    return r->has_corrupt_log ? log_store_open_read_only(path, LOG_MAX_SIZE, &r->log, why) : err;
}

static enum err open_store(struct recovery *r, struct why *why)
{
    const char *path = datadir_path(r->datadir, DATADIR_KV);
    uint64_t page = 0;
    enum err err = r->before != 0 ? kv_store_take_back(path, why) : 0;

    if (err == 0)
        err = kv_store_open(path, KV_NO_QUOTA, OFFLINE_READERS, &r->kv, why);
    r->has_corrupt_store = err == ERR_CORRUPT;
    if (err != 0)
        return err;
    err = kv_store_position(r->kv, &r->position);
    if (err == 0)
        err = kv_store_stats(r->kv, &r->stats);
    if (err != 0)
        return why_set(why, err, "the store cannot be read: %s", err_text(err));
    /* With -before, the quarantine was caused by the entry. The log may rebuild an empty store. */
    if (r->position.quarantined && r->before == 0)
        r->has_corrupt_store = r->position.applied.index > 0 || r->state.base.index > 0;
    if (kv_store_find_corrupt_page(r->kv, UINT64_MAX, &page))
        r->has_corrupt_store = true;
    return 0;
}

/* Whether every entry since the first can be read. */
static bool log_has_everything(const struct recovery *r)
{
    struct entry *entries[RECOVER_BATCH_ENTRIES];
    raft_index next = 1;

    if (r->state.base.index > 0)
        return false;
    while (next <= r->state.last) {
        unsigned count = 0;

        if (log_store_read(r->log, next, r->state.last, RECOVER_BATCH_BYTES, RECOVER_BATCH_ENTRIES, entries, &count) !=
            0)
            return false;
        next += count;
        while (count > 0)
            entry_unref(entries[--count]);
    }
    return true;
}

/* If this fails, stderr stays as it is, which costs only a misleading message. */
static void silence_stderr(void)
{
    const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);

    if (null < 0)
        return;
    (void)file_redirect(STDERR_FILENO, null);
    close(null);
}

/* Whether the store has applied an entry that a rebuild from the log would omit. A child process
 * reads the store, because LMDB may crash on it, and the log is then the only source. */
static enum err is_store_ahead(struct recovery *r, bool *out, struct why *why)
{
    enum { EXIT_AHEAD = 3 }; /* the guard exits with 1 */
    const pid_t pid = fork();
    int status = 0;

    if (pid == 0) {
        const struct raft_pos *applied = &r->position.applied;

        silence_stderr(); /* the guard's message would advise a restore */
        if (kv_salvage_open(datadir_path(r->datadir, DATADIR_KV), &r->corrupt, &r->position, NULL) != 0)
            _exit(EXIT_FAILURE);
        if (r->before != 0 && r->before <= applied->index)
            _exit(EXIT_AHEAD);
        _exit(log_holds(&r->state, *applied) ? EXIT_SUCCESS : EXIT_AHEAD);
    }
    if (pid < 0 || waitpid(pid, &status, 0) != pid)
        return why_set(why, ERR_IO, "cannot start a process to read the store: %s", strerror(errno));
    *out = WIFEXITED(status) && WEXITSTATUS(status) == EXIT_AHEAD;
    return 0;
}

static enum err open_corrupt_store(struct recovery *r, struct why *why)
{
    struct why cause = {};
    bool needs_store = !log_has_everything(r);
    enum err err = needs_store ? 0 : is_store_ahead(r, &needs_store, why);

    if (err != 0 || !needs_store)
        return err;
    err = kv_salvage_open(datadir_path(r->datadir, DATADIR_KV), &r->corrupt, &r->position, &cause);
    if (err == ERR_CORRUPT || err == ERR_FORMAT || err == ERR_NOT_FOUND)
        return why_set(why, err, "%s; it cannot be salvaged: restore a backup with raftd restore", cause.text);
    return why_set(why, err, "%s", cause.text);
}

static enum err read_members(struct recovery *r, struct why *why)
{
    const struct log_state *s = &r->state;

    r->members = r->position.members;
    r->config_index = MAX(r->position.config_index, s->config_count > 0 ? s->configs[s->config_count - 1] : 0);
    if (r->config_index > r->position.config_index)
        return log_read_members(r->log, r->config_index, &r->members, why);
    return 0;
}

static enum err open_all(const char *path, struct recovery *r, struct why *why)
{
    enum err err;

    /* Unlike a start, this does not create a missing directory. */
    if (access(path_add(path, "/raftd").text, F_OK) != 0)
        return why_set(why, ERR_NOT_FOUND, "%s is not a raftd data directory: it has no file \"raftd\"", path);
    err = datadir_open(path, "raftd recover", &r->datadir, why);
    if (err != 0)
        return err;
    if (datadir_identity(r->datadir)->joined == 0)
        return why_set(why, ERR_INVALID, "%s is not a member of a cluster yet: there is nothing to recover", path);
    err = datadir_check_log(r->datadir, why);
    if (err == 0)
        err = open_log(r, why);
    if (err != 0)
        return err;
    err = log_store_state(r->log, &r->state);
    if (err != 0)
        return why_set(why, err, "the log cannot be read: %s", err_text(err));
    err = r->salvages ? open_corrupt_store(r, why) : open_store(r, why);
    if (err != 0)
        return err;
    return read_members(r, why);
}

static const char *name_of(struct recovery *r, raft_id id)
{
    const struct member *m = members_by_id(&r->members, id);

    if (id == 0)
        return "nobody";
    return m != NULL ? m->name : "no member";
}

static void print_state(struct recovery *r)
{
    const struct identity *i = datadir_identity(r->datadir);
    const struct log_state *s = &r->state;

    printf("member         %s, id %" PRIu64 "%s\n", i->name, i->id, i->removed ? ", removed from its cluster" : "");
    printf("cluster        %" PRIu64 ", member since entry %" PRIu64 "\n", i->cluster, i->joined);
    printf("term           %" PRIu64 ", voted for %s\n", s->hard.term, name_of(r, s->hard.vote));
    if (s->last > s->base.index)
        printf("log            entries %" PRIu64 " to %" PRIu64 ", the last of term %" PRIu64 "\n", s->base.index + 1,
               s->last, log_term(s, s->last));
    else
        printf("log            no entries after %" PRIu64 "\n", s->base.index);
    printf("store          %" PRIu64 " key%s, as of entry %" PRIu64 " of term %" PRIu64 "\n", r->stats.keys,
           text_plural(r->stats.keys), r->position.applied.index, r->position.applied.term);
    if (r->stats.has_users)
        printf("users          as of auth revision %" PRIu64 "; authentication %s\n",
               r->position.metadata.auth.revision,
               r->position.metadata.auth.is_on ? "is enabled" : "depends on the member's -users and -tls-client-ca");
    printf("configuration  of entry %" PRIu64 ":\n", r->config_index);
    for (unsigned k = 0; k < r->members.count; k++) {
        const struct member *m = &r->members.list[k];

        printf("  %-12s id %" PRIu64 ", %s, clients %s, members %s\n", m->name, m->id,
               m->role == RAFT_VOTER ? "voter" : "learner", m->client, m->peer);
    }
    printf("\n");
    if (r->has_corrupt_log)
        printf("The log has a corrupt page, so this member cannot start. A new cluster gets a new log.\n");
    if (r->has_corrupt_store)
        printf("WARNING: The store has a corrupt page, or is quarantined.\n");
}

static void print_doubts(const struct recovery *r)
{
    const struct log_state *s = &r->state;
    const raft_index recorded = log_store_applied(r->log, r->position.applied.index);
    const raft_index applied = MAX(r->position.applied.index, MIN(recorded, s->last));

    if (applied > r->position.applied.index)
        printf("The store lacks the committed entries up to %" PRIu64 ", which a start applies from the log.\n",
               applied);
    if (s->last == applied + 1)
        printf("Entry %" PRIu64 " is in the log, but this member does not know whether it was committed. "
               "It is kept, and a new cluster applies it.\n",
               s->last);
    else if (s->last > applied)
        printf("Entries %" PRIu64 " to %" PRIu64
               " are in the log, but this member does not know whether they were committed. "
               "They are kept, and a new cluster applies them.\n",
               applied + 1, s->last);
    printf("Anything that other members have acknowledged after entry %" PRIu64 " of term %" PRIu64
           " is not here and would be lost.\n",
           s->last, log_term(s, s->last));
}

static bool has_other_members(struct recovery *r)
{
    const bool is_member = members_by_id(&r->members, datadir_identity(r->datadir)->id) != NULL;

    return r->members.count > (is_member ? 1 : 0);
}

static void print_next_step(struct recovery *r, const char *datadir)
{
    if (!r->has_corrupt_store)
        printf("Only if a majority of these members is permanently lost: raftd recover -force-new-cluster %s\n",
               datadir);
    else if (!has_other_members(r))
        printf("To keep the records that verify: raftd recover -salvage %s\n", datadir);
    else
        printf("Only if no other member has an intact store: raftd recover -salvage -force-new-cluster %s\n", datadir);
}

/* ---- a new cluster ---- */

/* Applies the entries of the log that the store lacks. */
static enum err apply_log(struct recovery *r, struct why *why)
{
    const struct log_apply order = {.log = r->log,
                                    .kv = r->kv,
                                    .last = r->before != 0 ? r->before - 1 : r->state.last,
                                    .report = r->corrupt != NULL ? salvage_record_entry : NULL,
                                    .context = &r->report};
    const enum err err = r->position.quarantined ? kv_store_end_quarantine(r->kv) : 0;

    if (err != 0)
        return why_set(why, err, "the quarantine of the store cannot be lifted: %s", err_text(err));
    return log_apply(&order, &r->position, why);
}

/* Exchanges two directories atomically, so the command can be repeated after a crash. */
static enum err exchange(const char *fresh, const char *path, struct why *why)
{
    enum err err = 0;

    if (renameat2(AT_FDCWD, fresh, AT_FDCWD, path, RENAME_EXCHANGE) != 0)
        return why_set(why, ERR_IO,
                       "cannot replace %s: %s; move its files elsewhere, move those in %s there, and try again", path,
                       strerror(errno), fresh);
    err = dir_sync_parent(path);
    if (err == 0)
        err = dir_sync_parent(fresh);
    return file_explain(why, err, "replace", path);
}

static enum err build_new_store(struct recovery *r, const char *fresh, const char *directory, struct why *why)
{
    enum err err = kv_store_open(fresh, KV_NO_QUOTA, OFFLINE_READERS, &r->kv, why);

    if (err == 0 && r->corrupt != NULL)
        err = salvage_copy(&r->report, r->corrupt, r->kv, why);
    if (err == 0)
        err = apply_log(r, why);
    if (err == 0)
        err = salvage_finish(&r->report, r->kv, r->log, directory, why);
    kv_store_close(r->kv);
    r->kv = NULL;
    if (err != 0) /* nothing has changed yet, and the next attempt needs the space */
        (void)file_remove_tree(directory, NULL);
    return err;
}

/* Builds the new store in `directory`, and exchanges it with the corrupt store. It stays
 * quarantined until the new cluster is complete: under the old revisions, clients would not notice
 * that keys are gone. */
static enum err salvage_store(struct recovery *r, const char *directory, struct why *why)
{
    const char *path = datadir_path(r->datadir, DATADIR_KV);
    const struct path fresh = path_add(directory, "/kv");
    enum err err = build_new_store(r, fresh.text, directory, why);

    if (err == 0)
        err = kv_store_take_back(path, why);
    if (err == 0)
        err = file_explain(why, kv_store_quarantine_closed(path, "a salvage was interrupted"), "quarantine", path);
    if (err == 0 && mkdir(path, 0700) != 0 && errno != EEXIST) /* the store may be missing */
        err = file_failed(why, "make", path);
    if (err == 0)
        err = exchange(fresh.text, path, why);
    return err == 0 ? kv_store_open(path, KV_NO_QUOTA, OFFLINE_READERS, &r->kv, why) : err;
}

/* Replaces the corrupt log, whose entries have been applied, with an empty log. */
static enum err replace_log(struct recovery *r, const char *scratch_dir, struct why *why)
{
    const char *path = datadir_path(r->datadir, DATADIR_LOG);
    const struct path fresh = path_add(scratch_dir, "/new-log");
    raft_index synced = 0;
    enum err err = kv_store_sync(r->kv, &synced);

    if (err != 0)
        return why_set(why, err, "the store cannot be flushed: %s", err_text(err));
    err = new_cluster_write_log(fresh.text, r->position.applied, why);
    if (err != 0)
        return err;
    log_store_close(r->log);
    r->log = NULL;
    r->state = (struct log_state){}; /* the log owned its arrays */
    err = exchange(fresh.text, path, why);
    if (err != 0)
        return err;
    (void)env_remove(fresh.text); /* the corrupt log, of which there is a copy */
    return log_store_open(path, LOG_MAX_SIZE, &r->log, why);
}

/* Makes r->members the configuration of the new cluster, with this member as its only voter. */
static void keep_only_self(struct recovery *r, const struct identity *identity)
{
    const struct member *known = members_by_id(&r->members, identity->id);
    struct member self = {.id = identity->id, .client = "localhost:4001", .peer = "localhost:14001"};

    if (known != NULL) /* else the next start sets its addresses */
        self = *known;
    self.role = RAFT_VOTER;
    self.stays_learner = false;
    self.is_unnamed = false;
    self.replaces = 0;
    self.claimed_by = 0;
    memcpy(self.name, identity->name, sizeof self.name);
    memset(&r->members, 0, sizeof r->members);
    r->members.count = 1;
    r->members.list[0] = self;
}

/* Moves the store to entry `index`, which is r->members, and then the log, as for a
 * snapshot: a start finishes what a crash interrupts between the two. The term is saved before. */
static enum err bump(struct recovery *r, raft_index index, raft_term term, struct why *why)
{
    struct log_write w = {.hard = {.term = term}, .base = {index, term}, .first = index + 1, .last = index};
    struct kv_position *p = &r->position;
    enum err err = 0;

    p->applied = w.base;
    p->config_index = index;
    /* Clients may have seen changes that this member lacks, so no watch may go on from before. */
    p->metadata = kv_store_metadata(r->kv);
    metadata_record_time(&p->metadata, metadata_has_history(&p->metadata) ? clock_wall_ms() : 0, 0);
    metadata_record_restore(&p->metadata, index);
    /* The auth revisions of the lost changes will be given out again, so a token of the old
     * cluster could fit another user of its name. */
    if (hash_key_is_set(p->metadata.hash_key))
        p->metadata.hash_key = (struct hash_key){clock_random(), clock_random()};
    p->members = r->members;
    err = log_store_write(r->log, &w);
    if (err == 0)
        err = kv_store_move(r->kv, p);
    w.reset = true;
    if (err == 0)
        err = log_store_write(r->log, &w);
    if (err != 0)
        return why_set(why, err, "the new cluster cannot be written: %s", err_text(err));
    return 0;
}

static enum err check_before(const struct recovery *r, struct why *why)
{
    const raft_index first = r->position.applied.index + 1, last = r->state.last;

    if (r->before == 0 || (r->before >= first && r->before <= last))
        return 0;
    if (first > last)
        return why_set(why, ERR_INVALID, "this member has applied all of its entries: omit -before");
    return why_set(why, ERR_INVALID,
                   "-before must be one of this member's unapplied entries, %" PRIu64 " to %" PRIu64
                   ": the last line that the member logged shows the entry",
                   first, last);
}

/* The last index that the log knows of: other members may have made a revision bump that is in
 * it. */
static enum err read_last_index(const struct recovery *r, raft_index *out, struct why *why)
{
    struct entry *e = NULL;
    const enum err err = log_read_bump(r->log, r->position.applied.index, r->state.last, &e, why);

    *out = r->state.last;
    if (e == NULL)
        return err;
    *out = command_bump_of(e);
    entry_unref(e);
    return 0;
}

static void print_new_cluster(const struct recovery *r)
{
    const struct identity *i = datadir_identity(r->datadir);

    printf("\n%s is the only member of the new cluster %" PRIu64 " as of entry %" PRIu64
           ". The original files are saved in %s%s.\n",
           i->name, i->cluster, i->joined, r->copy,
           r->has_store_copy ? "" : ", except for the store: there is not enough disk space to copy it");
    if (auth_metadata_is_used(&r->position.metadata.auth) && r->salvages_alone)
        printf("Clients with a password must log in again.\n");
    else if (auth_metadata_is_used(&r->position.metadata.auth))
        printf("The cluster has the users that this member knew: permissions revoked later are in effect again. "
               "Clients with a password must log in again.\n");
    if (!r->position.metadata.auth.is_on)
        printf("Authentication is disabled in its store: keep -users and -tls-client-ca if it had them.\n");
    if (r->was_fenced)
        printf("This server was fenced, because an existing cluster has a member at its address. It has none of that "
               "cluster's data. Start it on other ports, unless that cluster is no longer in use.\n");
    else if (r->salvages_alone)
        printf("Start it as before.\n");
    else
        printf(
            "Start it as before. The other members do not belong to this cluster: start them with an empty DATADIR and "
            "-join.\n");
}

/* Completes an interrupted snapshot installation or recovery, as a start does. */
static enum err restart_log(struct recovery *r, struct why *why)
{
    const struct raft_pos base = r->position.applied;

    if (!r->position.installed || r->salvages || r->has_corrupt_log)
        return why_set(why, ERR_INVALID,
                       "the store is ahead of the log, at entry %" PRIu64
                       ", because a snapshot installation or a recovery was interrupted: "
                       "start the server once, stop it, and try again",
                       base.index);
    const enum err err = start_reset_log(r->log, r->kv, base, &r->state);
    return err == 0 ? 0 : why_set(why, err, "the log cannot be reset: %s", err_text(err));
}

/* The identity is written first. A crash after it leaves a member of a new cluster with the old
 * configuration: it reaches no other member, and the command can be repeated. In the other order it
 * would leave a second leader in the old cluster. */
static enum err force_new_cluster(struct recovery *r, raft_index above, struct why *why)
{
    const char *copy = r->copy;
    raft_index last = 0;
    enum err err = 0;

    if (r->has_corrupt_store)
        return why_set(why, ERR_CORRUPT,
                       "a new cluster would inherit the corrupt store: recover another member instead");
    if (log_is_superseded(&r->state, r->position.applied))
        err = restart_log(r, why);
    if (err != 0)
        return err;
    if (r->position.applied.index < r->state.base.index)
        return why_set(why, ERR_INVALID, "the store is missing, and the log cannot rebuild it: recover another member");
    const raft_term term = MAX(r->state.hard.term, log_term(&r->state, r->state.last)) + 1;
    const bool has_addresses = members_by_id(&r->members, datadir_identity(r->datadir)->id) != NULL;
    keep_only_self(r, datadir_identity(r->datadir));
    r->was_fenced = datadir_identity(r->datadir)->is_fenced;
    r->has_store_copy = true;
    err = check_before(r, why);
    if (err == 0)
        err = read_last_index(r, &last, why);
    if (err == 0)
        err = datadir_keep_log(r->datadir, r->copy, sizeof r->copy, why);
    if (err == 0)
        err = r->salvages ? salvage_store(r, copy, why) : datadir_keep_store(r->datadir, copy, &r->has_store_copy, why);
    if (err == 0 && r->before != 0)
        err = skipped_entries_save(r->log, r->before, r->state.last, copy, why);
    /* A start as etcd would take the placeholder of a removed member for its updated peer URL. */
    if (err == 0 && !has_addresses)
        err = peer_file_remove(path_parent(datadir_path(r->datadir, DATADIR_IDENTITY)).text, why);
    if (err != 0)
        return err;
    err = datadir_record_recovery(r->datadir, new_cluster_first_index(last, above), why);
    if (err == 0)
        err = apply_log(r, why);
    if (err == 0 && r->has_corrupt_log)
        err = replace_log(r, copy, why);
    if (err == 0)
        err = bump(r, datadir_identity(r->datadir)->joined, term, why);
    if (err != 0)
        return err;
    err = r->salvages ? kv_store_end_quarantine(r->kv) : 0;
    if (err != 0)
        return why_set(why, err, "the quarantine of the store cannot be lifted: %s", err_text(err));
    return 0;
}

static void close_all(struct recovery *r)
{
    struct why why = {};

    kv_salvage_close(r->corrupt);
    kv_store_close(r->kv);
    log_store_close(r->log);
    /* Even a look or a failure may have made files, such as a store in place of a missing one. */
    if (r->datadir != NULL && datadir_give_to_owner(r->datadir, &why) != 0)
        fprintf(stderr, "raftd: %s\n", why.text);
    datadir_close(r->datadir);
}

enum err recover_force_new_cluster(const char *datadir, struct why *why)
{
    struct recovery *r = xcalloc(1, sizeof *r);
    struct why cause = {};
    enum err err = open_all(datadir, r, &cause);

    if (err == 0)
        err = force_new_cluster(r, 0, &cause);
    if (err == 0)
        log_warn("forced a new cluster with this member alone: cluster=%" PRIu64 " index=%" PRIu64
                 " original_files=\"%s\" with_store=%s",
                 datadir_identity(r->datadir)->cluster, datadir_identity(r->datadir)->joined, r->copy,
                 r->has_store_copy ? "yes" : "no");
    else
        why_printf(why, "--force-new-cluster failed: %s", cause.text);
    close_all(r);
    free(r);
    return err;
}

/* The salvage reader is the only way to open a store without writing to it. */
static enum err read_without_changes(struct recovery *r, struct why *why)
{
    enum err err = log_store_open_read_only(datadir_path(r->datadir, DATADIR_LOG), LOG_MAX_SIZE, &r->log, why);

    if (err == 0)
        err = log_store_state(r->log, &r->state);
    if (err == 0)
        err = kv_salvage_open(datadir_path(r->datadir, DATADIR_KV), &r->corrupt, &r->position, why);
    return err != 0 ? err : read_members(r, why);
}

struct member_counts recover_count_members(struct datadir *d)
{
    struct recovery *r = xcalloc(1, sizeof *r);
    struct member_counts counts = {0, 0};
    struct why ignored;

    r->datadir = d;
    if (read_without_changes(r, &ignored) == 0)
        counts = (struct member_counts){r->members.count, r->members.removed_count};
    kv_salvage_close(r->corrupt);
    log_store_close(r->log);
    free(r);
    return counts;
}

/* ---- the command ---- */

/* `text` may be NULL. False: a line on stderr has the error. */
static bool parse_before(const char *text, raft_index *out)
{
    if (text == NULL)
        return true;
    if (text_u64(text, UINT64_MAX, out) == 0 && *out != 0)
        return true;
    fprintf(stderr, "raftd: -before must be an entry index, as shown in a member's log\n");
    return false;
}

int recover_main(int argc, char **argv)
{
    bool forced = false, salvages = false;
    const char *above_text = NULL, *before_text = NULL;
    const struct subcommand command = {
        .name = "recover",
        .usage = "[options] DATADIR",
        .about = "Shows the contents of a stopped server's DATADIR.",
        .options = {{"force-new-cluster", NULL, "create a new cluster with this member as its only member", &forced,
                     NULL},
                    {"salvage", NULL, "create it from the records that verify in a corrupt store", &salvages, NULL},
                    {"above", "REVISION", NEW_CLUSTER_ABOVE_HELP, NULL, &above_text},
                    {"before", "ENTRY", "discard this entry, which no member can apply, and all later entries", NULL,
                     &before_text}},
        .operands = {"DATADIR"},
    };
    struct recovery *r = NULL;
    raft_index above = 0, before = 0;
    const char *operand = NULL;
    struct path datadir;
    struct why why = {};
    int status = subcommand_parse(&command, argc, argv, &operand);
    enum err err = 0;

    if (status != SUBCOMMAND_RUNS)
        return status;
    if (!new_cluster_parse_above(above_text, &above))
        return SUBCOMMAND_USAGE;
    if (!parse_before(before_text, &before))
        return SUBCOMMAND_USAGE;
    if ((above_text != NULL || before_text != NULL) && !forced && !salvages) {
        fprintf(stderr, "raftd: %s has an effect only with -force-new-cluster\n",
                above_text != NULL ? "-above" : "-before");
        return SUBCOMMAND_USAGE;
    }
    datadir = member_dir_find_data(operand, &why);
    if (why.text[0] != '\0' && (forced || salvages)) {
        fprintf(stderr, "raftd: %s\n", why.text);
        return EXIT_FAILURE;
    }
    if (why.text[0] != '\0')
        fprintf(stderr, "raftd: warning: %s\n", why.text);
    guard_install();
    r = xcalloc(1, sizeof *r);
    r->before = before;
    r->salvages = salvages;
    salvage_report_init(&r->report);
    err = open_all(datadir.text, r, &why);
    r->salvages_alone = err == 0 && salvages && !has_other_members(r);
    if (err == 0 && !salvages)
        print_state(r);
    if (err == 0 && before == 0 && !r->salvages_alone)
        print_doubts(r);
    if (err == 0 && (forced || r->salvages_alone))
        err = force_new_cluster(r, above, &why);
    else if (err == 0 && salvages)
        err = why_set(&why, ERR_INVALID,
                      "this cluster has other members: if none of them has an intact store, add -force-new-cluster");
    if (err == 0 && (forced || r->salvages_alone))
        print_new_cluster(r);
    if (err != 0)
        fprintf(stderr, "raftd: %s\n", why.text);
    if (err == ERR_NO_SPACE && salvages)
        fprintf(stderr, "raftd: a salvage needs free space for a second copy of the store and the log\n");
    if (r->has_corrupt_store || (err == 0 && !forced && !salvages))
        print_next_step(r, datadir.text);
    salvage_report_clear(&r->report);
    close_all(r);
    free(r);
    return err == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
