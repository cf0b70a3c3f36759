/* datadir_copy.c -- a copy of identity, log and store, made before raftd recover alters them. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/err.h"
#include "base/text.h"
#include "store/datadir.h"
#include "store/datadir_private.h"
#include "store/disk/file.h"
#include "store/limits.h"
#include "store/lmdb/env.h"

static enum err copy_file(const char *from, const char *to, struct why *why)
{
    static char block[DATADIR_COPY_BYTES];
    const int in = open(from, O_RDONLY | O_CLOEXEC);
    const char *failed = "write";
    uint64_t at = 0;
    int out;
    enum err err;

    if (in < 0)
        return file_failed(why, "open", from);
    out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    err = file_result(out);
    while (err == 0) {
        const ssize_t got = read(in, block, sizeof block);

        if (got < 0) {
            err = err_from_errno(errno);
            failed = "read the original of";
        }
        if (got <= 0)
            break;
        err = file_write(out, at, block, (size_t)got);
        at += (uint64_t)got;
    }
    close(in);
    if (out >= 0)
        err = file_finish(out, err);
    return file_explain(why, err, failed, to);
}

static enum err copy_part(const struct datadir *d, const char *copy, const char *part, struct why *why)
{
    return copy_file(path_add(d->path, part).text, path_add(copy, part).text, why);
}

/* The store is copied only if it takes less than half of the free space. */
static bool store_fits(const struct datadir *d, const char *copy)
{
    const uint64_t space = dir_free(copy);
    struct stat st;

    if (space == UINT64_MAX || stat(path_add(d->paths[DATADIR_KV], ENV_DATA).text, &st) != 0)
        return false;
    return (uint64_t)st.st_size < space / 2;
}

/* After the present time, or the next second of which there is no copy. */
static enum err name_copy(const struct datadir *d, char *out, size_t size)
{
    for (time_t when = time(NULL);; when++) {
        char name[48];
        struct tm utc;
        enum err err = 0;

        strftime(name, sizeof name, "recover-%Y%m%dT%H%M%SZ", gmtime_r(&when, &utc));
        err = path_join(out, size, d->path, name);
        if (err != 0 || access(out, F_OK) != 0)
            return err;
    }
}

static enum err copy_log(const struct datadir *d, const char *copy, struct why *why)
{
    const struct path log = path_add(copy, "/log");
    enum err err;

    if (mkdir(log.text, 0700) != 0)
        return file_failed(why, "make", log.text);
    err = copy_part(d, copy, "/" IDENTITY_FILE, why);
    if (err == 0)
        err = copy_part(d, copy, "/log/data.mdb", why);
    if (err == 0)
        err = copy_part(d, copy, "/log/journal", why);
    if (err != 0)
        return err;
    if (dir_sync(log.text) != 0 || dir_sync(copy) != 0 || dir_sync(d->path) != 0)
        return why_set(why, ERR_IO, "cannot sync %s", copy);
    return 0;
}

enum err datadir_keep_log(struct datadir *d, char *out, size_t size, struct why *why)
{
    enum err err;

    if (name_copy(d, out, size) != 0)
        return why_set(why, ERR_TOO_LONG, "the name of the data directory is too long");
    if (mkdir(out, 0700) != 0)
        return file_failed(why, "make", out);
    err = copy_log(d, out, why);
    if (err != 0) /* a partial copy would keep the disk full */
        (void)file_remove_tree(out, NULL);
    return err;
}

enum err datadir_keep_store(struct datadir *d, const char *copy, bool *is_kept, struct why *why)
{
    const struct path kv = path_add(copy, "/kv");
    enum err err = 0;

    *is_kept = store_fits(d, copy);
    if (!*is_kept)
        return 0;
    if (mkdir(kv.text, 0700) != 0)
        return file_failed(why, "make", kv.text);
    err = copy_part(d, copy, "/kv/data.mdb", why);
    if (err == 0 && (dir_sync(kv.text) != 0 || dir_sync(copy) != 0))
        return why_set(why, ERR_IO, "cannot sync %s", copy);
    return err;
}
