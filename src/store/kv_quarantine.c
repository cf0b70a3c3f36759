/* kv_quarantine.c -- the note on disk that a store is quarantined, and the scrub that finds damaged
 * records.
 *
 * The note is the file PATH.doubt: a line "doubted" or "unreadable", and a line with the reason.
 * With an unreadable store LMDB may fail in any way (guard.h writes the same note), so it is not
 * opened again, but moved to PATH.damaged and replaced by an empty one. Both are removed when a
 * snapshot was loaded. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "store/file.h"
#include "store/kv_private.h"

#define UNREADABLE  "unreadable"
#define QUARANTINED "doubted"
#define ASIDE       ".damaged"

/* A crash in between leaves an empty file, which also means quarantined. */
static int write_note(const char *path, const char *kind, const char *reason)
{
    char file[PATH_MAX], text[KV_REASON_MAX + 32];
    int size = snprintf(text, sizeof text, "%s\n%s\n", kind, reason);
    int err = path_add(file, path, KV_NOTE);
    int fd = err == 0 ? open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600) : -1;

    if (err != 0)
        return err;
    if (fd < 0)
        return err_from_errno(errno);
    if (size > (int)sizeof text - 1)
        size = (int)sizeof text - 1;
    if (write(fd, text, (size_t)size) != size || fsync(fd) != 0)
        err = err_from_errno(errno);
    close(fd);
    return err == 0 ? dir_sync_parent(file) : err;
}

int kv_quarantine_read(const char *path, struct kv_quarantine *out)
{
    char file[PATH_MAX], text[KV_REASON_MAX + 32];
    int err = path_add(file, path, KV_NOTE);
    int fd = err == 0 ? open(file, O_RDONLY | O_CLOEXEC) : -1;
    ssize_t size = 0;
    char *line;

    *out = (struct kv_quarantine){.there = false};
    if (err != 0)
        return err;
    if (fd < 0)
        return errno == ENOENT ? 0 : err_from_errno(errno);
    size = read(fd, text, sizeof text - 1);
    close(fd);
    text[size > 0 ? size : 0] = '\0';
    line = strchr(text, '\n');
    out->there = true;
    out->unreadable = line != NULL && strncmp(text, UNREADABLE "\n", sizeof UNREADABLE) == 0;
    snprintf(out->reason, sizeof out->reason, "%.*s", line != NULL ? (int)strcspn(line + 1, "\n") : 0,
             line != NULL ? line + 1 : "");
    if (out->reason[0] == '\0')
        snprintf(out->reason, sizeof out->reason, "the note about the reason is incomplete");
    return 0;
}

int kv_store_quarantine(struct kv_store *s, const char *reason)
{
    atomic_store(&s->quarantined, true);
    return write_note(s->path, QUARANTINED, reason);
}

static int forget(const char *path)
{
    char file[PATH_MAX], aside[PATH_MAX];
    int err = path_add(file, path, KV_NOTE);

    if (err == 0)
        err = path_add(aside, path, ASIDE);
    if (err == 0)
        err = env_remove(aside);
    if (err == 0 && unlink(file) != 0 && errno != ENOENT)
        err = err_from_errno(errno);
    return err == 0 ? dir_sync_parent(file) : err;
}

int kv_store_end_quarantine(struct kv_store *s)
{
    int err = forget(s->path);

    if (err == 0)
        atomic_store(&s->quarantined, false);
    return err;
}

int kv_store_set_aside(const char *path, const char *reason, struct why *why)
{
    char aside[PATH_MAX];
    int err = path_add(aside, path, ASIDE);

    if (err == 0)
        err = write_note(path, UNREADABLE, reason);
    if (err == 0 && access(path, F_OK) == 0) {
        err = env_remove(aside); /* from an earlier time */
        if (err == 0 && rename(path, aside) != 0)
            err = err_from_errno(errno);
        if (err == 0)
            err = dir_sync_parent(path);
    }
    if (err == 0)
        err = write_note(path, QUARANTINED, reason);
    return err == 0 ? 0 : why_set(why, err, "%s is damaged, and cannot be renamed: %s", path, err_text(err));
}

int kv_store_remove(const char *path)
{
    int err = env_remove(path);

    return err == 0 ? forget(path) : err;
}

/* ---- the scrub ---- */

int kv_store_scrub(struct kv_store *s, struct bytes *after, unsigned most, uint64_t bytes, unsigned *looked)
{
    struct kv_view *v = NULL;
    struct record r = {.index = 0};
    uint64_t size = 0;
    int err = kv_view_open(s, &v);

    *looked = 0;
    if (err != 0)
        return err;
    err = kv_view_seek(v, bytes_view(after), after->size > 0);
    while (err == 0 && *looked < most && size < bytes) {
        err = kv_view_next(v, &r);
        if (err == ERR_NOT_FOUND)
            break;
        if (err == 0)
            size += r.key.size + r.value.size;
        (*looked)++;
    }
    if (err != ERR_NOT_FOUND && r.key.data != NULL) {
        bytes_reset(after);
        bytes_append(after, r.key.data, r.key.size);
    }
    kv_view_close(v);
    return err;
}
