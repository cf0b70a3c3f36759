/* kv_quarantine.c -- the file that marks a store as quarantined, and the scrub that finds corrupt
 * pages and records.
 *
 * The marker is the file PATH.doubt: a line "doubted" or "unreadable", and a line with the reason.
 * With an unreadable store LMDB may fail in any way (guard.h writes the same marker), so it is not
 * opened again, but moved to PATH.damaged and replaced by an empty one. Both are removed when a
 * snapshot was loaded. */
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/err.h"
#include "store/kv/kv_private.h"
#include "store/kv/limits.h"

#define UNREADABLE  "unreadable"
#define QUARANTINED "doubted"
#define ASIDE       ".damaged"
#define MARKER_MAX  (KV_REASON_MAX + 32) /* bytes of both lines */

/* A crash in between leaves an empty file, which also means quarantined. */
static enum err write_marker(const char *path, const char *kind, const char *reason)
{
    char text[MARKER_MAX];
    int size = snprintf(text, sizeof text, "%s\n%.*s\n", kind, (int)KV_REASON_MAX, reason);
    enum err err = file_save(path_add(path, KV_QUARANTINE_SUFFIX).text, text, (size_t)size);

    return err == 0 ? dir_sync_parent(path) : err;
}

enum err kv_quarantine_read(const char *path, struct kv_quarantine *out)
{
    char text[MARKER_MAX] = "", *rest = text;
    const int size = file_load(path_add(path, KV_QUARANTINE_SUFFIX).text, text, sizeof text - 1);
    const char *kind = strsep(&rest, "\n");
    const char *reason = strsep(&rest, "\n");

    /* A marker that the disk cannot read counts like an empty one. */
    out->there = size >= 0 || (size == ERR_IO && access(path_add(path, KV_QUARANTINE_SUFFIX).text, F_OK) == 0);
    out->unreadable = reason != NULL && strcmp(kind, UNREADABLE) == 0;
    snprintf(out->reason, sizeof out->reason, "%s",
             reason != NULL && reason[0] != '\0' ? reason : "the quarantine marker is incomplete");
    if (out->there || size == ERR_NOT_FOUND)
        return 0;
    return size; /* the error of file_load */
}

enum err kv_store_quarantine(struct kv_store *s, const char *reason)
{
    atomic_store(&s->quarantined, true);
    return write_marker(s->env->path, QUARANTINED, reason);
}

enum err kv_store_quarantine_closed(const char *path, const char *reason)
{
    return write_marker(path, QUARANTINED, reason);
}

bool kv_store_is_quarantined_closed(const char *path)
{
    struct kv_quarantine quarantine;

    return kv_quarantine_read(path, &quarantine) != 0 || quarantine.there;
}

static enum err forget(const char *path)
{
    enum err err = env_remove(path_add(path, ASIDE).text);

    if (err == 0)
        err = file_remove(path_add(path, KV_QUARANTINE_SUFFIX).text);
    return err == 0 ? dir_sync_parent(path) : err;
}

enum err kv_store_end_quarantine(struct kv_store *s)
{
    enum err err = forget(s->env->path);

    if (err == 0)
        atomic_store(&s->quarantined, false);
    return err;
}

enum err kv_store_set_aside(const char *path, const char *reason, struct why *why)
{
    const struct path aside = path_add(path, ASIDE);
    enum err err = write_marker(path, UNREADABLE, reason);

    if (err == 0 && access(path, F_OK) == 0) {
        err = env_remove(aside.text); /* from an earlier time */
        if (err == 0)
            err = file_result(rename(path, aside.text));
        if (err == 0)
            err = dir_sync_parent(path);
    }
    if (err == 0)
        err = write_marker(path, QUARANTINED, reason);
    return err == 0 ? 0 : why_set(why, err, "%s is corrupt, and cannot be renamed: %s", path, err_text(err));
}

struct path kv_quarantine_original(const char *path)
{
    const struct path aside = path_add(path, ASIDE);
    const bool is_aside = access(path_add(path, KV_QUARANTINE_SUFFIX).text, F_OK) == 0 && access(aside.text, F_OK) == 0;

    return is_aside ? aside : path_add(path, "");
}

enum err kv_store_take_back(const char *path, struct why *why)
{
    const struct path aside = path_add(path, ASIDE);
    struct kv_quarantine marker;
    enum err err = kv_quarantine_read(path, &marker);

    if (err == 0 && marker.there && access(aside.text, F_OK) == 0) {
        err = env_remove(path); /* the empty one that took its place */
        if (err == 0)
            err = file_result(rename(aside.text, path));
    }
    if (err == 0 && marker.there)
        err = write_marker(path, QUARANTINED, marker.reason);
    return err == 0 ? 0 : why_set(why, err, "%s cannot be moved back: %s", aside.text, err_text(err));
}

enum err kv_store_remove(const char *path)
{
    enum err err = env_remove(path);

    return err == 0 ? forget(path) : err;
}

/* ---- the scrub ---- */

/* An unreadable page counts as corrupt: LMDB would get SIGBUS there. Other I/O errors do not,
 * and leave *page at 0. Page 0 itself is readable, since LMDB has just used the meta pages. */
static enum err check_pages(struct kv_store *s, const struct env_page_check *check, uint64_t *page)
{
    enum err err = 0;

    *page = 0;
    err = env_check_page_range(s->env, check, page);
    return err == ERR_IO && *page != 0 ? ERR_CORRUPT : err;
}

bool kv_store_find_corrupt_page(struct kv_store *s, uint64_t max_bytes, uint64_t *page)
{
    if (s->committed + s->history_committed > max_bytes)
        return false;
    return check_pages(s, &(struct env_page_check){.end = UINT64_MAX}, page) == ERR_CORRUPT;
}

enum err kv_store_scrub_pages(struct kv_store *s, struct kv_page_pass *pass, const atomic_bool *cancel)
{
    const uint64_t size = env_file_size(s->env);
    const uint64_t step = MAX(KV_PAGE_STEP_BYTES, size / KV_PAGE_STEPS_MAX);
    const struct env_page_check check = {.begin = pass->offset, .end = pass->offset + step, .cancel = cancel};
    const enum err err = check_pages(s, &check, &pass->page);

    if (err != 0)
        return err;
    pass->offset = check.end;
    return pass->offset < size ? 0 : ERR_NOT_FOUND;
}

enum err kv_store_scrub(struct kv_store *s, struct bytes *after, unsigned max, uint64_t bytes, unsigned *checked)
{
    struct kv_read_txn *t = NULL;
    struct record r = {};
    uint64_t size = 0;
    enum err err = kv_read_txn_open(s, &t);

    *checked = 0;
    if (err == 0)
        err = kv_read_txn_seek(t, bytes_view(after), after->size > 0);
    while (err == 0 && *checked < max && size < bytes) {
        err = kv_read_txn_next(t, &r);
        if (err == 0)
            size += r.key.size + r.value.size;
        if (err != ERR_NOT_FOUND)
            (*checked)++;
    }
    if (err != ERR_NOT_FOUND && r.key.data != NULL) {
        bytes_reset(after);
        bytes_append(after, r.key.data, r.key.size);
    }
    kv_read_txn_close(t);
    return err;
}

enum err kv_store_scrub_leases(struct kv_store *s, struct bytes *after, unsigned max, unsigned *checked)
{
    struct kv_read_txn *t = NULL;
    enum err err = kv_read_txn_open(s, &t);

    *checked = 0;
    while (err == 0 && *checked < max) {
        struct record r = {};

        err = kv_read_txn_next_lease(t, bytes_view(after), &r);
        if (err == ERR_NOT_FOUND)
            break;
        (*checked)++;
        if (r.key.size > 0) {
            bytes_reset(after);
            bytes_append(after, r.key.data, r.key.size);
        }
    }
    kv_read_txn_close(t);
    return err;
}

/* ERR_NOT_FOUND: the pass is over. */
static enum err scrub_row(struct kv_read_txn *t, struct kv_history_pass *pass, struct bytes *buffer)
{
    const struct kv_rows *rows = &kv_read_txn_tables(t, NULL)->rows;
    const struct kv_values values = kv_read_values(t);
    struct history_row row;
    struct record old;
    enum err err = pass->next.revision <= pass->last ? kv_rows_take(rows, &pass->next, &row) : ERR_NOT_FOUND;

    bytes_reset(buffer);
    if (err == 0)
        err = kv_rows_old(rows, row.key, row.old, buffer, &old);
    env_work_begin(values.env);
    if (err == 0)
        err = kv_values_check_retired(&values, &old, row.position.revision);
    env_work_end(values.env);
    return err;
}

enum err kv_store_scrub_history(struct kv_store *s, struct kv_history_pass *pass, unsigned max, uint64_t bytes,
                                unsigned *checked)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    struct kv_read_txn *t = NULL;
    uint64_t size = 0;
    enum err err = kv_read_txn_open(s, &t);

    *checked = 0;
    if (err != 0)
        return err;
    if (pass->last == 0)
        pass->last = t->state.metadata.store_revision;
    if (pass->next.revision < t->state.metadata.first)
        pass->next = (struct history_position){t->state.metadata.first, 0};
    if (!metadata_has_history(&t->state.metadata))
        err = ERR_NOT_FOUND;
    while (err == 0 && *checked < max && size < bytes) {
        err = scrub_row(t, pass, &buffer);
        size += buffer.size;
        if (err != ERR_NOT_FOUND)
            (*checked)++;
    }
    if (err == ERR_CORRUPT) {
        pass->corrupt = pass->next.revision;
        pass->next = (struct history_position){pass->corrupt + 1, 0};
    }
    kv_read_txn_close(t);
    return err;
}

enum err kv_store_scrub_values(struct kv_store *s, uint64_t *after, unsigned max)
{
    struct kv_read_txn *t = NULL;
    enum err err = kv_read_txn_open(s, &t);

    if (err != 0)
        return err;
    const struct kv_values values = kv_read_values(t);

    env_work_begin(s->env);
    err = kv_values_check(&values, kv_record_owns_value, &t->cursors.records.table, after, max);
    env_work_end(s->env);
    kv_read_txn_close(t);
    return err;
}
