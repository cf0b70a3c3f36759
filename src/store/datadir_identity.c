/* datadir_identity.c -- the file in a data directory that says which member it belongs to. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/failpoint.h"
#include "store/datadir.h"
#include "store/datadir_private.h"
#include "store/disk/file.h"
#include "store/limits.h"
#include "wire/members.h"

#define CHECKSUM_LINE 26 /* bytes */

/* The file "raftd" has lines of key=value. The first is "format=N", the last "checksum=" and 16
 * hexadecimal digits over all bytes before it. "wipe=1" means that log and store are to be removed;
 * the next open finishes that. Lines that a release does not know follow those that it does. */
static size_t print_fields(char text[DATADIR_IDENTITY_MAX], const struct identity *i, bool wipe)
{
    char auth[32] = "", bootstrap[32] = "";

    if (i->bootstrap_size != 0)
        snprintf(bootstrap, sizeof bootstrap, "bootstrap-size=%u\n", i->bootstrap_size);
    if (i->required_auth != AUTH_MODE_NONE)
        snprintf(auth, sizeof auth, "backup-auth=%s\n", auth_mode_name(i->required_auth));
    return (size_t)snprintf(text, DATADIR_IDENTITY_MAX,
                            "format=%d\ncluster=%" PRIu64 "\nid=%" PRIu64 "\nname=%s\njoined=%" PRIu64
                            "\nremoved=%d\nwipe=%d\n%s%s%s%s%s%s%s%s",
                            DATADIR_FORMAT, i->cluster, i->id, i->name, i->joined, i->removed, wipe,
                            i->is_old_copy ? "old-copy=1\n" : "", i->is_restored ? "restored=1\n" : "", auth,
                            i->is_fenced ? "fenced=1\n" : "", bootstrap, i->is_taking_over ? "taking-over=1\n" : "",
                            i->has_etcd_data ? "etcd-data=1\n" : "", i->has_seen_cluster ? "seen-cluster=1\n" : "");
}

static char *print_checksum(char line[CHECKSUM_LINE + 1], const char *text, size_t size)
{
    snprintf(line, CHECKSUM_LINE + 1, "checksum=%016" PRIx64 "\n", checksum(text, size, 0));
    return line;
}

static const char *after(const char *text, const char *key)
{
    const char *at = strstr(text, key);

    return at != NULL ? at + strlen(key) : "";
}

/* The fields are valid if printing them gives the same lines. `size`: without the checksum. */
static bool parse_fields(struct datadir *d, const char *text, size_t size)
{
    struct identity *i = &d->identity;
    const char *name = after(text, "\nname=");
    const char *auth = after(text, "\nbackup-auth=");
    char expected[DATADIR_IDENTITY_MAX] = "";
    size_t printed;

    i->cluster = strtoull(after(text, "\ncluster="), NULL, 10);
    i->id = strtoull(after(text, "\nid="), NULL, 10);
    snprintf(i->name, sizeof i->name, "%.*s", (int)strcspn(name, "\n"), name);
    i->joined = strtoull(after(text, "\njoined="), NULL, 10);
    i->removed = *after(text, "\nremoved=") == '1';
    i->is_old_copy = *after(text, "\nold-copy=") == '1';
    i->is_restored = *after(text, "\nrestored=") == '1';
    i->required_auth = *auth != '\0' ? auth_mode_of_name(view_of(auth, strcspn(auth, "\n"))) : AUTH_MODE_NONE;
    i->is_fenced = *after(text, "\nfenced=") == '1';
    i->bootstrap_size = (unsigned)strtoul(after(text, "\nbootstrap-size="), NULL, 10);
    i->has_seen_cluster = *after(text, "\nseen-cluster=") == '1';
    i->is_taking_over = *after(text, "\ntaking-over=") == '1';
    i->has_etcd_data = *after(text, "\netcd-data=") == '1';
    d->wipe = *after(text, "\nwipe=") == '1';
    printed = print_fields(expected, i, d->wipe);
    if (strncmp(text, expected, printed) != 0)
        return false;
    if (strcmp(text + size, print_checksum(expected, text, size)) != 0)
        return false;
    return i->name[0] == '\0' || member_name_valid(i->name);
}

enum err datadir_read_identity(struct datadir *d, struct why *why)
{
    const char *file = d->paths[DATADIR_IDENTITY];
    char text[DATADIR_IDENTITY_MAX] = "", end;
    const int size = file_load(file, text, sizeof text - 1);
    uint64_t format;

    if (size == ERR_NOT_FOUND)
        return ERR_NOT_FOUND;
    if (size < 0)
        return file_explain(why, size, "read", file);
    /* The format number comes first, because a newer format may differ in everything after it. */
    if (sscanf(text, "format=%19" SCNu64 "%c", &format, &end) != 2 || end != '\n')
        return why_set(why, ERR_CORRUPT, "%s is corrupt: the format number is missing", file);
    if (format != DATADIR_FORMAT)
        return why_set(why, ERR_FORMAT, "%s has format %" PRIu64 ", but this version of raftd supports only format %d",
                       d->path, format, DATADIR_FORMAT);
    if (size < CHECKSUM_LINE || !parse_fields(d, text, (size_t)size - CHECKSUM_LINE))
        return why_set(why, ERR_CORRUPT, "%s is corrupt: its checksum or a line is wrong", file);
    return 0;
}

enum err datadir_write_identity(struct datadir *d, const struct identity *identity, enum data_fate fate,
                                struct why *why)
{
    const bool wipe = fate == DATA_IS_WIPED;
    const char *fresh = d->paths[DATADIR_IDENTITY_FRESH];
    char text[DATADIR_IDENTITY_MAX];
    const size_t size = print_fields(text, identity, wipe);
    enum err err;

    CHECK(identity->name[0] == '\0' || member_name_valid(identity->name)); /* so it is one line */
    print_checksum(text + size, text, size);
    err = file_explain(why, file_save(fresh, text, size + CHECKSUM_LINE), "write", fresh);
    FAILPOINT("identity-written");
    if (err == 0 && rename(fresh, d->paths[DATADIR_IDENTITY]) != 0)
        err = file_failed(why, "rename", fresh);
    if (err != 0) {
        unlink(fresh);
        return err;
    }
    FAILPOINT("identity-renamed");
    err = dir_sync(d->path);
    if (err != 0)
        return file_explain(why, err, "sync", d->path);
    d->identity = *identity;
    d->wipe = wipe;
    return 0;
}

static bool changes_only_removed(const struct datadir *d, const struct identity *next)
{
    char expected[DATADIR_IDENTITY_MAX], actual[DATADIR_IDENTITY_MAX];
    struct identity removed = d->identity;

    removed.removed = true;
    print_fields(expected, &removed, d->wipe);
    print_fields(actual, next, false);
    return strcmp(expected, actual) == 0;
}

/* The file keeps its size, and any lines of a later release. It fits into one sector, which a disk
 * writes completely or not at all; log_journal.c relies on the same property. */
static enum err overwrite_fields(const struct datadir *d, int fd, const struct identity *next)
{
    char text[DATADIR_SECTOR_BYTES + 1], fields[DATADIR_IDENTITY_MAX];
    const size_t fields_size = print_fields(fields, &d->identity, false);
    const ssize_t result = pread(fd, text, sizeof text, 0);
    const size_t size = (size_t)result;

    if (result < 0)
        return file_result(result);
    if (size > DATADIR_SECTOR_BYTES)
        return ERR_TOO_LONG;
    if (size < fields_size + CHECKSUM_LINE || memcmp(text, fields, fields_size) != 0)
        return ERR_CORRUPT;
    CHECK(print_fields(fields, next, false) == fields_size);
    memcpy(text, fields, fields_size);
    print_checksum(text + size - CHECKSUM_LINE, text, size - CHECKSUM_LINE);
    return file_write(fd, 0, text, size);
}

/* An installer may be emptying the directory at this moment. Even a temporary file could make its
 * rmdir fail, so no directory entry is created. */
static enum err save_removal(struct datadir *d, const struct identity *identity, struct why *why)
{
    const char *path = d->paths[DATADIR_IDENTITY];
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    enum err err = 0;

    if (fd < 0 && errno != ENOENT)
        return file_failed(why, "open", path);
    if (fd >= 0)
        err = file_finish(fd, overwrite_fields(d, fd, identity));
    if (err != 0)
        return why_set(why, err, "cannot update %s: %s", path, err_text(err));
    d->identity = *identity;
    return 0;
}

enum err datadir_save(struct datadir *d, const struct identity *identity, struct why *why)
{
    if (changes_only_removed(d, identity))
        return save_removal(d, identity, why);
    return datadir_write_identity(d, identity, DATA_STAYS, why);
}

/* ---- states ---- */

enum identity_state identity_state(const struct identity *i)
{
    if (i->removed)
        return i->is_old_copy ? IDENTITY_OLD_COPY : IDENTITY_REMOVED;
    if (i->joined == 0)
        return IDENTITY_BLANK;
    if (i->is_fenced)
        return IDENTITY_FENCED;
    if (i->bootstrap_size != 0 || i->is_taking_over)
        return IDENTITY_FORMING;
    return IDENTITY_MEMBER;
}

/* Asserts the valid combinations of every state but BLANK. */
static enum err save_member(struct datadir *d, const struct identity *i, struct why *why)
{
    CHECK(i->cluster != 0);
    CHECK(i->joined != 0);
    if (i->is_old_copy)
        CHECK(i->removed);
    if (i->is_taking_over)
        CHECK(i->is_restored);
    if (i->is_restored) {
        CHECK(!i->is_fenced); /* a restored member yields only until its next start */
        CHECK(i->bootstrap_size == 0);
    }
    return datadir_save(d, i, why);
}

enum err datadir_record_bootstrap(struct datadir *d, unsigned quorum, struct why *why)
{
    struct identity next = d->identity;

    CHECK(identity_state(&next) == IDENTITY_BLANK);
    next.has_seen_cluster = false;
    next.cluster = clock_random_id();
    next.joined = 1;
    next.bootstrap_size = quorum > 1 ? quorum : 0;
    return save_member(d, &next, why);
}

enum err datadir_record_join(struct datadir *d, const struct identity *given, struct why *why)
{
    struct identity next = d->identity;

    CHECK(identity_state(&next) == IDENTITY_BLANK);
    next.has_seen_cluster = false;
    next.cluster = given->cluster;
    next.id = given->id;
    next.joined = given->joined;
    next.has_etcd_data = given->has_etcd_data;
    return save_member(d, &next, why);
}

enum err datadir_record_formed(struct datadir *d, struct why *why)
{
    struct identity next = d->identity;

    next.bootstrap_size = 0;
    next.is_taking_over = false;
    return save_member(d, &next, why);
}

enum err datadir_record_fence(struct datadir *d, struct why *why)
{
    struct identity next = d->identity;

    next.is_fenced = true;
    return save_member(d, &next, why);
}

enum err datadir_record_removal(struct datadir *d, struct why *why)
{
    struct identity next = d->identity;

    next.removed = true;
    return save_member(d, &next, why);
}

enum err datadir_record_old_copy(struct datadir *d, struct why *why)
{
    struct identity next = d->identity;

    next.removed = true;
    next.is_old_copy = true;
    return save_member(d, &next, why);
}

enum err datadir_record_recovery(struct datadir *d, raft_index joined, struct why *why)
{
    struct identity next = {.cluster = clock_random_id(), .id = d->identity.id, .joined = joined};

    memcpy(next.name, d->identity.name, sizeof next.name);
    next.required_auth = d->identity.required_auth;
    next.has_etcd_data = d->identity.has_etcd_data;
    return save_member(d, &next, why);
}
