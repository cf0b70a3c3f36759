#include "cmd/as_etcd/marker.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/checksum.h"
#include "store/disk/file.h"

/* Release 0.6.0 reads only the ID. */
#define ID_DIGITS 16
#define TEXT_SIZE 512
#define FORMAT                                                                                                         \
    "%016" PRIx64 "\ndata=%016" PRIx64 "\nmember=%016" PRIx64 "\n"                                                     \
    "raftd has this member's data, outside the directory \"member\".\n"                                                \
    "Deleting this marker or that directory can reset the member;\n" MARKER_MANUAL ".\n"

static uint64_t number_after(const char *text, const char *label)
{
    const char *at = strstr(text, label);

    return at != NULL ? strtoull(at + strlen(label), NULL, 16) : 0;
}

enum err marker_load(const char *path, struct marker *out, struct why *why)
{
    char text[TEXT_SIZE] = "";
    const int size = file_load(path, text, sizeof text - 1);

    if (size < 0 && (errno == ENOENT || errno == ENOTDIR))
        return 0;
    if (size < 0)
        return why_set(why, size, "cannot read %.200s: %s; if another user created it, change its owner with chown -R",
                       path, strerror(errno));
    if (strspn(text, "0123456789abcdef") != ID_DIGITS)
        return why_set(why, ERR_CORRUPT, "%.200s is corrupt: it must begin with the marker's ID; " MARKER_MANUAL, path);
    *out = (struct marker){.id = strtoull(text, NULL, 16),
                           .data_fingerprint = number_after(text, "\ndata="),
                           .member_fingerprint = number_after(text, "\nmember="),
                           .lacks_fingerprints = strstr(text, "\ndata=") == NULL};
    return 0;
}

enum err marker_save(const char *path, struct marker marker, struct why *why)
{
    char text[TEXT_SIZE], saved[TEXT_SIZE] = "";

    snprintf(text, sizeof text, FORMAT, marker.id, marker.data_fingerprint, marker.member_fingerprint);
    if (file_load(path, saved, sizeof saved - 1) > 0 && strcmp(saved, text) == 0)
        return 0;
    return file_explain(why, file_replace(path, text, strlen(text)), "write", path);
}

/* A copy can get the inode number of its deleted original, but not its birth time. The device
 * number is left out, because it can change at a reboot. */
static bool add_inode(const char *path, uint64_t *sum)
{
    struct stat status;
    struct statx more;

    if (stat(path, &status) != 0)
        return false;
    uint64_t fields[] = {status.st_ino, 0, 0};

    if (statx(AT_FDCWD, path, 0, STATX_BTIME, &more) == 0 && (more.stx_mask & STATX_BTIME) != 0) {
        fields[1] = (uint64_t)more.stx_btime.tv_sec;
        fields[2] = more.stx_btime.tv_nsec;
    }
    *sum = checksum(fields, sizeof fields, *sum);
    return true;
}

uint64_t marker_fingerprint(const char *top, const char *directory)
{
    uint64_t sum = 0;

    if (!add_inode(top, &sum))
        return 0;
    if (!add_inode(directory, &sum))
        return 0;
    return sum;
}

bool marker_is_at(uint64_t fingerprint, const char *top, const char *directory)
{
    return fingerprint != 0 && fingerprint == marker_fingerprint(top, directory);
}

static bool is_before(struct statx_timestamp a, struct statx_timestamp b)
{
    if (a.tv_sec != b.tv_sec)
        return a.tv_sec < b.tv_sec;
    return a.tv_nsec < b.tv_nsec;
}

bool marker_seems_unmoved(const char *top, const char *path)
{
    struct statx outer, inner;

    if (statx(AT_FDCWD, top, 0, STATX_MTIME, &outer) != 0)
        return false;
    if (statx(AT_FDCWD, path, 0, STATX_MTIME | STATX_CTIME | STATX_BTIME, &inner) != 0)
        return false;
    const bool has_birth_time = (inner.stx_mask & STATX_BTIME) != 0;

    if (has_birth_time && is_before(inner.stx_mtime, inner.stx_btime))
        return false; /* a copy that has kept the time of its original */
    return is_before(inner.stx_ctime, outer.stx_mtime);
}
