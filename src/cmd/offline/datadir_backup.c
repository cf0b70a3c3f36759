#include "cmd/offline/datadir_backup.h"

#include <sys/stat.h>

#include "cmd/limits.h"
#include "server/tasks/log_apply.h"
#include "store/datadir.h"
#include "store/disk/file.h"
#include "store/kv/kv_store.h"
#include "store/log/log_store.h"

static enum err apply_log(struct kv_store *kv, struct log_store *log, struct why *why)
{
    static struct kv_position position; /* these are too large for the stack */
    static struct log_state state;
    enum err err = log_store_state(log, &state);

    if (err != 0)
        return why_set(why, err, "the log cannot be read: %s", err_text(err));
    err = kv_store_position(kv, &position);
    if (err != 0)
        return why_set(why, err, "the store cannot be read: %s", err_text(err));
    if (log_is_superseded(&state, position.applied))
        return 0;
    if (!log_holds(&state, position.applied))
        return why_set(why, ERR_CORRUPT, "the store is older than the beginning of the log: use another member");
    return log_apply(&(struct log_apply){.log = log, .kv = kv, .last = state.last}, &position, why);
}

/* Up to release 0.9.0, a data directory does not record whether its member had -users or
 * -tls-client-ca, so the absence of a mode proves nothing. */
static enum err write_backup(const struct identity *i, struct kv_store *kv, struct dump_file *file, struct why *why)
{
    const enum auth_mode mode = auth_mode_needs_credentials(i->required_auth) ? i->required_auth : AUTH_MODE_UNKNOWN;
    struct dump_id id;
    const enum err err = kv_store_backup(kv, i->cluster, BACKUP_WITH_USERS, mode, file, NULL, &id);

    if (err == ERR_CORRUPT)
        return why_set(why, err, "the store is corrupt: use another member, or see raftd recover -salvage");
    return err == 0 ? 0 : why_set(why, err, "a temporary backup cannot be written: %s", err_text(err));
}

static enum err back_up_copy(struct datadir *d, const char *directory, struct dump_file *file,
                             struct progress_line *progress, struct why *why)
{
    struct log_store *log = NULL;
    struct kv_store *kv = NULL;
    bool is_copied = false;
    enum err err = log_store_open_read_only(datadir_path(d, DATADIR_LOG), LOG_MAX_SIZE, &log, why);

    progress_line_count(progress, "copying the store", 0, 0);
    if (err == 0)
        err = datadir_keep_store(d, directory, &is_copied, why);
    if (err == 0 && !is_copied)
        err = why_set(why, ERR_NO_SPACE, "%.200s needs twice the size of the store in free space",
                      path_parent(directory).text);
    progress_line_count(progress, "applying the log", 0, 0);
    if (err == 0)
        err = kv_store_open(path_add(directory, "/kv").text, KV_NO_QUOTA, OFFLINE_READERS, &kv, why);
    if (err == 0)
        err = apply_log(kv, log, why);
    if (err == 0)
        err = write_backup(datadir_identity(d), kv, file, why);
    kv_store_close(kv);
    log_store_close(log);
    return err;
}

static enum err check_member(const struct datadir *d, struct why *why)
{
    if (datadir_identity(d)->joined == 0)
        return why_set(why, ERR_INVALID, "it has not joined a cluster yet, so it has no data");
    if (kv_store_is_quarantined_closed(datadir_path(d, DATADIR_KV)))
        return why_set(why, ERR_CORRUPT, "its store is quarantined: use another member, or see raftd recover -salvage");
    return datadir_check_log(d, why);
}

enum err datadir_backup(const char *path, const char *scratch, struct dump_file *file, struct progress_line *progress,
                        struct why *why)
{
    const struct path directory = path_add(scratch, ".store");
    struct datadir *d = NULL;
    enum err err = datadir_open_read_only(path, &d, why);

    if (err == 0)
        err = check_member(d, why);
    if (err == 0) /* an interrupted run may have left it */
        err = file_remove_tree(directory.text, why);
    if (err == 0 && mkdir(directory.text, 0700) != 0)
        err = file_failed(why, "create", directory.text);
    if (err == 0) {
        err = back_up_copy(d, directory.text, file, progress, why);
        (void)file_remove_tree(directory.text, NULL);
    }
    datadir_close(d);
    return err;
}
