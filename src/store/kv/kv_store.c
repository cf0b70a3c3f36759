/* kv_store.c -- opens the store, applies entries in its open transaction, and commits that.
 *
 * Tables "map" and "map.2", one of which is live (kv_restore.c): key -> u64 revision,
 * u64 hash, extension (wire/record.h), value. From format 4 on each has an index, "leases"
 * and "leases.2" (kv_record.c). From format 5 on each of these has a table NAME.tails and may have
 * a record NAME.links, for long keys (key_table.c). The leases of each of the first two are then in
 * a table NAME.leases (kv_leases.c).
 * Format 5 also adds the tables of the history (kv_rows.c), and format 6 that of the users
 * (kv_auth_table.c). Format 7 adds the update queue (queue/queue.c), and format 9 the tables of
 * large values (kv_values.c). kv_state.c has the other records.
 *
 * The address space is many times larger. A value of several pages needs adjacent pages; the end of
 * the file has some even if the free pages are scattered, so a committed entry can always be
 * applied. Robson's bound for a first-fit allocator is a factor of log2 of the largest value's
 * pages: 8 for 1 MiB, 14 for 64 MiB. On the disk free pages become holes (env_space.c). */
#include "store/kv/kv_store.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "store/disk/limits.h"
#include "store/kv/kv_bookmarks.h"
#include "store/kv/kv_command.h"
#include "store/kv/kv_private.h"
#include "store/kv/queue/queue_items.h"

/* ---- opening ---- */

const struct env_options kv_env_options = {
    .kind = "raftdmap",
    .format = KV_STORE_OLDEST,
    .oldest = KV_STORE_OLDEST,
    .newest = KV_STORE_FORMAT,
    .flags = MDB_NOMETASYNC, /* after a power cut the log is applied again */
    .records =
        (const char *const[]){"history", "installed", "members", "position", "queue.extent", "restoring",
                              "values.state", "map.links", "map.2.links", "leases.links", "leases.2.links", NULL},
    .table_count = 16,
    .tables =
        {
            {"map", 0, 3},
            {"map.2", 0, 3},
            {"leases", 0, 4},
            {"leases.2", 0, 4},
            {"map.tails", 0, 5},
            {"map.2.tails", 0, 5},
            {"leases.tails", 0, 5},
            {"leases.2.tails", 0, 5},
            {"history.rows", 0, 5},
            {"history.records", 0, 5},
            {"map.leases", 0, 5},
            {"map.2.leases", 0, 5},
            {"auth", 0, 6},
            {"queue", 0, 7},
            {"values", 0, 9},
            {"values.retired", 0, 9},
        },
};

static enum err load_queue_index(struct kv_store *s, struct env_reader *r)
{
    struct queue queue = {.env = s->env, .txn = r->txn, .reader = r, .extent = &s->state.queue};
    const enum err err = queue_build_index(&queue, s->queue_versions);

    queue_close(&queue);
    return err;
}

static enum err load(struct kv_store *s)
{
    struct kv_position position;
    struct env_reader *r = NULL;
    enum err err = env_read_begin(s->env, &r);

    if (err != 0)
        return err;
    s->read_txns = xcalloc(s->env->options.readers, sizeof *s->read_txns);
    env_work_begin(s->env);
    err = kv_read_state(s, r->txn, &s->state);
    if (err == 0)
        err = kv_read_position(s, r->txn, &position);
    if (err == 0)
        err = load_queue_index(s, r);
    if (err == 0) {
        s->state.config = content_config_hash(position.config_index, &position.members);
        kv_update_committed(s, kv_usage_of(s->env, r->txn, &s->state));
        kv_update_compact_revision(s, s->state.metadata.compact_revision);
        /* The first commit finds out. */
        s->needs_trim = s->state.metadata.dropped.bytes > 0 || s->state.values.retired_bytes > 0;
    }
    env_read_end(s->env, r);
    kv_update_free_space(s);
    env_work_end(s->env);
    s->recent = kv_recent_new(s->state.applied.index);
    return err;
}

static enum err open_env(struct kv_store *s, const char *path, unsigned readers, struct why *why)
{
    struct env_options options = kv_env_options;
    struct kv_quarantine marker;
    enum err err = kv_quarantine_read(path, &marker);

    if (err != 0)
        return why_set(why, err, "%s" KV_QUARANTINE_SUFFIX " cannot be read: %s", path, err_text(err));
    if (marker.unreadable)
        return why_set(why, ERR_CORRUPT, "%s is corrupt: %s", path, marker.reason);
    s->quarantine_path = path_add(path, KV_QUARANTINE_SUFFIX);
    atomic_store(&s->quarantined, marker.there);
    options.headroom = s->reserve;
    options.address_part = KV_ADDRESS_PART;
    options.quota = s->max_size == KV_NO_QUOTA ? 0 : s->max_size;
    const uint64_t planned_size = options.quota != 0 ? options.quota : KV_ADDRESS_MORE;
    options.map_size = planned_size * KV_ADDRESS_FACTOR + KV_ADDRESS_MORE;
    options.readers = readers + KV_OWN_READERS;
    options.guard.marker_path = s->quarantine_path.text;
    options.guard.text = "unreadable\nit has an invalid page\n";
    options.guard.advice = "the next start replaces it with a copy of the leader's store; "
                           "for the only voter, run raftd recover -salvage DATADIR";
    err = env_open(path, &options, &s->env, why);
    if (err != 0)
        return err;
    err = load(s);
    return err == 0 ? 0 : why_set(why, err, "%s is inconsistent: %s", path, err_text(err));
}

static struct kv_store *new_store(uint64_t max_size)
{
    struct kv_store *s = xcalloc(1, sizeof *s);

    s->max_size = MAX(max_size, KV_SIZE_MIN);
    s->reserve = kv_reserve_of(s->max_size);
    atomic_init(&s->open_keys, -1);
    s->queue_versions = queue_versions_new();
    s->bookmarks = kv_bookmarks_new();
    s->history_bookmarks = kv_bookmarks_new();
    return s;
}

enum err kv_store_open(const char *path, uint64_t max_size, unsigned readers, struct kv_store **out, struct why *why)
{
    struct kv_store *s = new_store(max_size);
    const enum err err = open_env(s, path, readers, why);

    if (err == 0)
        *out = s;
    else
        kv_store_close(s);
    return err;
}

enum err kv_store_open_in(struct env *env, uint64_t max_size, struct kv_store **out)
{
    struct kv_store *s = new_store(max_size);

    s->env = env;
    const enum err err = load(s);
    if (err == 0) {
        *out = s;
        return 0;
    }
    s->env = NULL;
    kv_store_close(s);
    return err;
}

void kv_store_close(struct kv_store *s)
{
    if (s == NULL)
        return;
    /* a write transaction must end in the thread that began it, the applier's */
    CHECK(s->open.txn == NULL);
    env_close(s->env);
    queue_versions_free(s->queue_versions);
    kv_recent_free(s->recent);
    kv_bookmarks_free(s->bookmarks);
    kv_bookmarks_free(s->history_bookmarks);
    free(s->read_txns);
    free(s);
}

enum err kv_store_position(struct kv_store *s, struct kv_position *out)
{
    struct kv_quarantine marker = {};
    struct kv_position position;
    struct env_reader *r;
    enum err err = env_read_begin(s->env, &r);

    if (err != 0)
        return err;
    err = kv_read_position(s, r->txn, &position);
    env_read_end(s->env, r);
    position.quarantined = atomic_load(&s->quarantined);
    if (err == 0 && position.quarantined)
        err = kv_quarantine_read(s->env->path, &marker);
    snprintf(position.quarantine_reason, sizeof position.quarantine_reason, "%s", marker.reason);
    if (err == 0)
        *out = position;
    return err;
}

/* ---- applying ---- */

void kv_store_observe(struct kv_store *s, const struct kv_observer *observer)
{
    s->observer = observer;
}

/* A command that does not decode although all checksums are right stops the store: skipping it
 * would make this member differ from those that understand it. */
static enum err apply_command(struct kv_store *s, struct entry *e, struct changes *changes, struct bytes *output,
                              struct command_result *result)
{
    const struct kv_tables tables = kv_write_txn_tables(s);
    struct command c;
    enum err err = 0;

    if (command_decode(entry_payload(e), &c) != 0)
        return ERR_CORRUPT;
    if (command_is_restore(&c)) {
        err = kv_apply_restore(s, &c, entry_pos(e).index, result);
        if (result->outcome == COMMAND_RESTORED) /* all keys may have changed */
            changes->unlisted = entry_pos(e).index;
        return err;
    }
    if (c.op == COMMAND_FORMAT && c.format > s->open.state.metadata.format)
        err = kv_change_tables(s, (unsigned)c.format);
    if (err != 0)
        return err;
    return kv_command_apply(&tables, e, &c, &s->open.state.metadata, changes, output, result);
}

static enum err apply_config(struct kv_store *s, struct entry *e, raft_index index)
{
    struct members members;

    if (members_decode(entry_payload(e), &members) != 0)
        return ERR_CORRUPT;
    s->open.state.config = content_config_hash(index, &members);
    return kv_put_members(s, s->open.txn, index, entry_payload(e));
}

static bool is_visible_to_readers(MDB_env *mdb, uint64_t txn_id)
{
    MDB_envinfo info;

    if (mdb_env_info(mdb, &info) != 0)
        return false;
    return info.me_last_txnid == txn_id;
}

/* Ends the open transaction, and with it its cursors: commits if err is 0, else aborts. */
static enum err open_end(struct kv_store *s, enum err err)
{
    const uint64_t txn_id = mdb_txn_id(s->open.txn);
    MDB_env *mdb = mdb_txn_env(s->open.txn);

    kv_cursors_close(&s->open.cursors);
    queue_cursor_close(&s->open.keys);
    queue_close(&s->open.queue);
    queue_versions_offer(s->queue_versions, txn_id);
    err = env_write_end(s->env, s->open.txn, err);
    if (err == 0) {
        s->state = s->open.state;
        s->merge = s->open.merge;
    }
    atomic_store(&s->open_keys, -1);
    /* Even a commit that has failed may be visible to readers. */
    if (err == 0 || is_visible_to_readers(mdb, txn_id))
        queue_versions_commit(s->queue_versions);
    else
        queue_versions_abort(s->queue_versions);
    kv_rows_clear(&s->open.row_writer);
    memset(&s->open, 0, sizeof s->open);
    return err;
}

static enum err open_begin(struct kv_store *s)
{
    enum err err = env_failure(s->env);

    CHECK(s->open.txn == NULL);
    if (err != 0) /* the entries that caused it remain its explanation */
        return err;
    s->failed_first = 0;
    s->failed_last = 0;
    if (kv_spare_disk(s) == 0) /* admission may have counted on the free pages */
        env_release_pages(s->env);
    err = env_write_begin(s->env, &s->open.txn);
    if (err != 0)
        return err;
    s->open.state = s->state;
    s->open.is_disk_tight = kv_spare_disk(s) == 0;
    kv_cursors_open(&s->open.cursors, s->env, s->open.txn, s->state.restoring.live);
    kv_queue_begin(s);
    return 0;
}

static enum err trim_values(struct kv_store *s, bool *has_more)
{
    const struct kv_values values = kv_open_values(s);

    if (values.state->retired_bytes == 0)
        return 0;
    return kv_values_trim(&values, s->open.state.metadata.first, KV_TRIM_VALUES + 2 * s->open.retired, has_more);
}

/* Commits the open transaction if err is 0, and otherwise aborts it. */
static enum err commit(struct kv_store *s, enum err err)
{
    const raft_index last = s->open.state.applied.index;
    bool needs_trim = false;
    struct kv_usage usage;

    if (err == 0)
        err = kv_record_finish_index(&s->open.cursors);
    if (err == 0)
        err = kv_rows_finish(s, &needs_trim);
    if (err == 0)
        err = trim_values(s, &needs_trim);
    if (err == 0)
        err = kv_put_state(s, s->open.txn, &s->open.state);
    usage = kv_usage_of(s->env, s->open.txn, &s->open.state);
    FAILPOINT("store-ready");
    err = open_end(s, err);
    FAILPOINT("store-committed");
    if (err != 0 && last > s->state.applied.index) {
        s->failed_first = s->state.applied.index + 1;
        s->failed_last = last;
    }
    if (err != 0)
        return err;
    s->needs_trim = needs_trim;
    kv_update_committed(s, usage);
    kv_recent_committed(s->recent, s->state.applied.index);
    return 0;
}

/* Commits an empty transaction. LMDB reuses pages freed by a transaction only in the next but one,
 * and only then can they be returned to the disk (env_trim). If these pages are the only free ones,
 * the next transaction would fail for ever without an empty one in between. */
static enum err commit_empty(struct kv_store *s)
{
    enum err err = open_begin(s);

    return err == 0 ? commit(s, 0) : err;
}

/* Sets *result only for a command. */
static enum err apply_entry(struct kv_store *s, struct entry *e, struct changes *changes, struct bytes *output,
                            struct command_result *result)
{
    struct raft_pos pos = entry_pos(e);

    /* Each entry is applied exactly once, in order. */
    CHECK(pos.index == s->open.state.applied.index + 1);
    CHECK(pos.term >= s->open.state.applied.term);
    s->open.state.applied = pos;
    kv_count_step(s);
    switch (entry_type(e)) {
    case RAFT_COMMAND:
        return apply_command(s, e, changes, output, result);
    case RAFT_CONFIG:
        return apply_config(s, e, pos.index);
    case RAFT_NOOP:
        return 0;
    }
    return ERR_CORRUPT;
}

/* After a transaction that found no space: returns the pages that it has written, and those that
 * its predecessor has freed. Returns ERR_NO_SPACE, or a worse error. */
static enum err reclaim_after_failure(struct kv_store *s)
{
    enum err err = 0;

    env_release_pages(s->env);
    env_trim_end(s->env);
    err = commit_empty(s);
    if (err != 0 && err != ERR_NO_SPACE)
        return err;
    kv_return_pages(s, kv_all_committed(s), 0);
    return ERR_NO_SPACE;
}

/* Whether a batch must end before the entry `next`. Readers see the keys of a batch before the
 * applier has passed on its changes of users. A write that follows a revocation must therefore be
 * in a later batch, or the revoked user could read it. */
static bool ends_batch(const struct changes *list, const struct entry *next)
{
    const bool changes_users = list->auth.size > 0 || list->auth.overflow;

    if (changes_outputs_are_full(list))
        return true;
    return changes_users && entry_type(next) == RAFT_COMMAND && command_op_of(next) != COMMAND_AUTH;
}

enum err kv_store_apply_for(struct kv_store *s, struct entry *const *entries, unsigned count, const bool *awaited,
                            struct command_result *results, uint64_t *hashes, struct changes **changes)
{
    struct changes *list = NULL;
    enum err err = s->open.txn == NULL ? open_begin(s) : 0;

    CHECK(count > 0);
    if (err != 0)
        return err;
    env_work_begin(s->env);
    list = changes_new(s->open.state.applied.index + 1);
    (void)bytes_reserve(&list->list, (size_t)count * KV_CHANGE_RESERVED_BYTES);
    for (unsigned i = 0; err == 0 && i < count; i++) {
        struct bytes *output = awaited == NULL || awaited[i] ? changes_begin_output(list) : NULL;

        check_entry = entry_pos(entries[i]).index;
        err = apply_entry(s, entries[i], list, output, &results[i]);
        if (err != 0) {
            s->failed_first = check_entry;
            s->failed_last = check_entry;
        } else if (s->observer != NULL) {
            s->observer->applied(s->observer->context, entries[i], &results[i]);
        }
        check_entry = 0;
        if (hashes != NULL)
            hashes[i] = kv_state_hash(&s->open.state);
        if (awaited != NULL && i + 1 < count && ends_batch(list, entries[i + 1]))
            break;
    }
    if (err == 0) {
        struct kv_usage usage = kv_usage_of(s->env, s->open.txn, &s->open.state);
        uint64_t keys = 0;

        if (queue_count_keys(&s->open.queue, &s->open.cursors.records.table, &keys) == 0)
            atomic_store(&s->open_keys, (long long)keys);
        usage.history += kv_rows_held_bytes(&s->open.row_writer);
        kv_update_used(s, usage);
        kv_update_compact_revision(s, s->open.state.metadata.compact_revision);
        list->last = s->open.state.applied.index;
        kv_recent_add(s->recent, entries, list, 0);
        if (changes != NULL)
            *changes = changes_ref(changes_finish(list));
    } else {
        err = open_end(s, err);
    }
    changes_unref(list);
    kv_update_pending(s);
    if (err == ERR_NO_SPACE) {
        err = reclaim_after_failure(s);
        kv_update_free_space(s);
    }
    env_work_end(s->env);
    return err;
}

/* Has the next flush of this thread write its pages in pieces (flush.c), if they are many. Small
 * pieces take longer, which pays only if kv_store_decide can answer meanwhile. A long flush has at
 * least large ones, so that its progress shows. */
static void plan_flush(struct kv_store *s)
{
    const uint64_t history = kv_store_history_pending(s);
    const uint64_t used = kv_store_used(s) + history, pending = atomic_load(&s->pending);
    const uint64_t dirty = MIN(pending, used), file_size = atomic_load(&s->file_size);
    /* Each change may be on a page of its own. */
    const uint64_t dirty_at_most =
        MIN(s->open.bytes + s->open.changes * s->env->page_size + history, used) + s->open.merged_bytes;
    const bool may_decide = kv_store_readable(s) >= s->open.state.applied.index;

    if (dirty > 2 * FILE_FLUSH_BYTES && may_decide) {
        /* The dirty pages are spread over the file, so a piece is as much longer as they are
         * rarer. */
        file_flush = (struct file_flush){.size = file_size + dirty,
                                         .piece = used / dirty * FILE_FLUSH_BYTES,
                                         .steps = &s->steps,
                                         .is_urgent = &s->is_urgent};
    } else if (dirty_at_most > 2 * (uint64_t)FILE_FLUSH_LONG_BYTES) {
        file_flush =
            (struct file_flush){.size = file_size + dirty_at_most, .piece = FILE_FLUSH_LONG_BYTES, .steps = &s->steps};
    }
}

struct metadata kv_store_metadata(const struct kv_store *s)
{
    return s->open.txn != NULL ? s->open.state.metadata : s->state.metadata;
}

bool kv_store_needs_trim(const struct kv_store *s)
{
    return s->needs_trim || s->returns_left > 0 || kv_queue_is_too_long(s);
}

/* Whether the pages that the last commit has freed should not wait for the next entry. Its copies
 * may have taken the space that this entry needs to be admitted. */
static bool needs_freed_pages(struct kv_store *s, uint64_t used_before)
{
    if (kv_all_committed(s) + KV_EMPTY_COMMIT_MIN < used_before || kv_file_is_near_limit(s))
        return true;
    return env_disk_free(s->env) < 2 * KV_DISK_RESERVE;
}

static enum err commit_and_return_pages(struct kv_store *s)
{
    const uint64_t before = kv_all_committed(s);
    enum err err = 0;

    env_work_begin(s->env);
    err = kv_merge(s);
    plan_flush(s);
    err = commit(s, err);
    file_flush = (struct file_flush){};
    const uint64_t held = kv_queue_held_bytes(s);
    if (err == 0)
        env_hold_pages(s->env, held);
    if (err == 0 && needs_freed_pages(s, before))
        (void)commit_empty(s); /* the commit is valid in any case */
    if (err == 0)
        kv_return_pages(s, before, held);
    else if (err == ERR_NO_SPACE)
        err = reclaim_after_failure(s);
    env_work_end(s->env);
    kv_update_free_space(s);
    kv_update_pending(s); /* none: now the file shows it */
    return err;
}

static enum err discard_open(struct kv_store *s)
{
    const enum err err = open_end(s, ERR_CORRUPT);

    kv_update_pending(s);
    return err;
}

enum err kv_store_commit(struct kv_store *s)
{
    enum err err = 0;

    /* A commit could spread the corruption. The log still has the entries. */
    if (s->open.txn != NULL && atomic_load(&s->quarantined))
        return discard_open(s);
    if (s->open.txn == NULL && (kv_store_needs_trim(s) || kv_queue_can_shrink(s)))
        err = open_begin(s);
    if (s->open.txn != NULL)
        err = commit_and_return_pages(s);
    return err;
}

enum err kv_store_explain(const struct kv_store *s, enum err err, struct why *why)
{
    const char *const error = env_error_text(err);

    if (s->failed_first == 0)
        return why_set(why, err, "the store cannot be written: %s", error);
    if (s->failed_first == s->failed_last)
        return why_set(why, err, "entry %" PRIu64 " cannot be applied: %s; " CHECK_ENTRY_ADVICE "%" PRIu64,
                       s->failed_first, error, s->failed_first);
    return why_set(why, err,
                   "entries %" PRIu64 " to %" PRIu64 " cannot be written to the store: %s; " CHECK_ENTRY_ADVICE
                   "%" PRIu64,
                   s->failed_first, s->failed_last, error, s->failed_first);
}

/* ---- position and size ---- */

bool kv_store_is_replaced(struct kv_store *s)
{
    return env_is_replaced(s->env);
}

enum err kv_store_sync(struct kv_store *s, raft_index *synced)
{
    struct kv_read_txn *t = NULL;
    enum err err = kv_read_txn_open(s, &t);
    /* before the flush, which covers everything that is committed by now */
    raft_index applied = err == 0 ? kv_read_txn_applied(t) : 0;

    kv_read_txn_close(t);
    if (err == 0)
        err = env_sync(s->env);
    FAILPOINT("store-synced");
    if (err == 0)
        *synced = applied;
    return err;
}

enum err kv_store_stats(struct kv_store *s, struct kv_stats *out)
{
    const long long open_keys = atomic_load(&s->open_keys);
    uint64_t keys = 0, leases = 0;
    bool has_users = false;
    struct kv_read_txn *t = NULL;
    enum err err = kv_read_txn_open(s, &t);

    if (err == 0)
        err = queue_count_keys(&t->queue, &t->cursors.records.table, &keys);
    if (err == 0) {
        const struct kv_leases of_table = kv_read_leases(t);

        err = kv_leases_count(&of_table, &leases);
        has_users = auth_metadata_is_used(&t->state.metadata.auth);
    }
    kv_read_txn_close(t);
    *out = (struct kv_stats){.bytes_used = kv_store_used(s),
                             .bytes_queued = atomic_load(&s->queue_committed),
                             .bytes_file = env_disk_size(s->env),
                             .bytes_max = s->max_size,
                             .bytes_for_sets = s->max_size - s->reserve,
                             .readers = s->env->open};
    if (err != 0)
        return err;
    out->keys = keys;
    out->applied_keys = open_keys >= 0 ? (uint64_t)open_keys : keys;
    out->leases = leases;
    out->has_users = has_users;
    return 0;
}

void kv_store_set_urgent(struct kv_store *s, bool is_urgent)
{
    atomic_store_explicit(&s->is_urgent, is_urgent, memory_order_relaxed);
}

uint64_t kv_store_steps(const struct kv_store *s)
{
    return atomic_load(&s->steps);
}

bool kv_store_has_client_data(struct kv_store *s)
{
    struct kv_stats stats;

    /* on an error, assume that there is data to lose */
    return kv_store_stats(s, &stats) != 0 || stats.keys + stats.leases > 0 || stats.has_users;
}
