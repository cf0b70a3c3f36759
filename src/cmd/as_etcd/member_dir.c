/* The marker is written before the data's ID, and the ID is removed after the data has been set
 * aside. A crash therefore never makes current data stale, nor stale data current. */
#include "cmd/as_etcd/member_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/logger.h"
#include "base/text.h"
#include "cmd/as_etcd/etcd_takeover.h"
#include "cmd/offline/recover.h"
#include "etcd_files/etcd_dir.h"
#include "store/datadir.h"
#include "store/limits.h"
#include "store/log/log_store.h"

#define SNAP       "/member/snap"
#define ID_FILE    "/" DATADIR_MARKER_ID
#define OLD_PREFIX MEMBER_DIR_DATA ".old-"
#define ID_DIGITS  16

static struct path old_path(const struct member_dir *m, uint64_t id)
{
    char name[sizeof OLD_PREFIX + ID_DIGITS];

    snprintf(name, sizeof name, OLD_PREFIX "%016" PRIx64, id);
    return path_add(m->top.text, name);
}

static bool has_old(const struct member_dir *m, uint64_t id)
{
    return id != 0 && dir_contains(old_path(m, id).text, "");
}

static bool is_in_top(const struct member_dir *m)
{
    return strcmp(m->current.text, m->top.text) == 0;
}

/* An interrupted reset of files in --data-dir itself leaves the identity in one of two directories.
 * If both have one, the operator has put a copy of the data back. */
static bool is_partly_moved(const struct member_dir *m)
{
    if (!is_in_top(m))
        return false;
    if (!has_old(m, m->data.id))
        return false;
    const bool top_has_identity = dir_contains(m->top.text, "/raftd");
    const bool old_has_identity = dir_contains(old_path(m, m->data.id).text, "/raftd");

    return !top_has_identity || !old_has_identity;
}

/* ---- inspecting ---- */

/* A restore into the directory may have been interrupted before it wrote the identity. */
static bool has_files(const char *directory)
{
    return dir_contains(directory, "/raftd") || dir_contains(directory, "/kv") || dir_contains(directory, ID_FILE);
}

static enum start_files find_files(const struct member_dir *m)
{
    const char *current = m->current.text;

    if (m->data.id != 0 || is_in_top(m))
        return FILES_DATA;
    if (!dir_contains(current, ""))
        return FILES_NO_DIRECTORY;
    if (!has_files(current))
        return FILES_EMPTY_DIRECTORY;
    if (dir_contains(current, "/kv") || dir_contains(current, "/log"))
        return FILES_DATA;
    return FILES_ONLY_IDENTITY;
}

/* etcdutl defrag creates an empty database in a directory that only raftd has used. */
static bool has_etcd_database(const struct member_dir *m)
{
    const struct path db = path_add(m->top.text, SNAP "/db");
    const bool was_used_by_raftd = m->marker.id != 0 || has_files(m->current.text);

    if (access(db.text, F_OK) != 0)
        return false;
    return !was_used_by_raftd || !etcd_dir_is_empty_db(db.text);
}

/* Release 0.6.0 recorded no fingerprints, so any import of it may be a lone one. */
static enum start_place guess_place(const struct member_dir *m)
{
    const struct path data = path_add(m->current.text, is_in_top(m) ? ID_FILE : "");

    if (!marker_seems_unmoved(m->top.text, data.text))
        return PLACE_MOVED;
    if (dir_contains(m->current.text, ETCD_TAKEOVER_FILE))
        return PLACE_OF_LONE_IMPORT;
    return PLACE_UNMOVED;
}

/* take_fingerprints gives a lone import no fingerprint of its data. */
static bool marks_lone_import(struct marker marker)
{
    return marker.data_fingerprint == 0 && marker.member_fingerprint != 0;
}

/* The inverse of take_fingerprints. */
static enum start_place find_place(const struct member_dir *m)
{
    if (m->data.lacks_fingerprints)
        return guess_place(m);
    if (marks_lone_import(m->data))
        return PLACE_OF_LONE_IMPORT;
    if (marker_is_at(m->data.data_fingerprint, m->top.text, m->current.text))
        return PLACE_UNMOVED;
    return PLACE_MOVED;
}

/* Since its last start, the member may have been removed, or others may have joined it. */
static void read_membership(const struct member_dir *m, struct start_directory *facts)
{
    struct datadir *d = NULL;

    if (datadir_open_read_only(m->current.text, &d, NULL) != 0)
        return;
    facts->is_removed = datadir_identity(d)->removed;
    if (facts->place == PLACE_OF_LONE_IMPORT && !facts->is_removed)
        facts->has_other_members = recover_count_members(d).current > 1;
    datadir_close(d);
}

/* If this function were inlined, its paths and the caller's would exceed the limit on stack
 * frames. */
[[gnu::noinline]]
static struct start_directory gather_facts(const struct member_dir *m)
{
    const char *top = m->top.text;
    struct start_directory facts = {
        .has_member = dir_contains(top, "/member"),
        .has_guard = dir_contains(top, MEMBER_DIR_GUARD),
        .has_etcd_database = has_etcd_database(m),
        .marker_id = m->marker.id,
        .marker_has_old_data = has_old(m, m->marker.id),
        .files = find_files(m),
        .data_id = m->data.id,
        .is_partly_set_aside = is_partly_moved(m),
        .has_unreadable_id = m->err != 0,
    };

    if (!facts.has_unreadable_id && start_member_is_gone(&facts)) {
        facts.place = find_place(m);
        read_membership(m, &facts);
    }
    return facts;
}

/* Returns `err`. */
static enum err explain_lost_marker(const struct member_dir *m, enum err err, const char *cause, struct why *why)
{
    return why_set(why, err,
                   "%s; to keep serving the intact data in %.60s, copy its file " DATADIR_MARKER_ID
                   " to %.60s" MEMBER_DIR_MARKER,
                   cause, m->current.text, m->top.text);
}

enum err member_dir_refuse(const struct member_dir *m, enum start_action refusal, struct why *why)
{
    const char *top = m->top.text;
    const char *to_reset = m->facts.has_etcd_database ? MEMBER_DIR_MARKER " to import etcd's old files"
                                                      : "/member to start with an empty store";
    struct why cause = {};

    if (refusal == START_REFUSE_MISSING_DATA)
        why_printf(&cause,
                   "%.60s/member has raftd's marker, but its data in raftd-data is missing: mount or restore that "
                   "directory; to give up its keys and users, delete %.60s%s; if its cluster still runs, add the "
                   "member again with a new --data-dir",
                   top, top, to_reset);
    else if (refusal == START_REFUSE_FOREIGN_MARKER)
        why_printf(&cause, "the marker in member belongs to other data: delete %.60s%s", top, to_reset);
    else
        why_printf(&cause,
                   "%.80s/member exists, but contains no etcd database or marker: mount or restore it, or remove it to "
                   "start with an empty store",
                   top);
    if (m->choice.is_stale)
        return explain_lost_marker(m, ERR_NOT_FOUND, cause.text, why);
    return why_set(why, ERR_NOT_FOUND, "%s", cause.text);
}

static enum err check_access(const char *path, struct why *why)
{
    return access(path, F_OK) == 0 || errno == ENOENT ? 0 : file_failed(why, "access", path);
}

void member_dir_inspect(struct member_dir *m, const char *top)
{
    const struct path inner = path_add(top, MEMBER_DIR_DATA);
    const bool has_files_in_top = has_files(top) && !dir_contains(inner.text, "/raftd");

    memset(m, 0, sizeof *m);
    m->top = path_add(top, "");
    m->current = has_files_in_top ? m->top : inner;
    m->err = marker_load(path_add(m->current.text, ID_FILE).text, &m->data, &m->why);
    if (m->err == 0)
        m->err = marker_load(path_add(top, MEMBER_DIR_MARKER).text, &m->marker, &m->why);
    m->facts = gather_facts(m);
    m->choice = start_choose_data(&m->facts);
    m->datadir = m->choice.is_stale ? inner : m->current;
    switch (m->choice.source) {
    case SOURCE_NONE:
        if (m->facts.has_member) /* an unreadable database must not count as missing */
            m->err = check_access(path_add(top, SNAP "/db").text, &m->why);
        break;
    case SOURCE_CURRENT:
        m->source = m->current;
        break;
    case SOURCE_SET_ASIDE:
        m->source = old_path(m, m->marker.id);
        break;
    }
}

static bool is_data_of(const char *path, const char *top)
{
    struct stat given, inner;

    if (stat(path, &given) != 0 || stat(path_add(top, MEMBER_DIR_DATA).text, &inner) != 0)
        return false;
    return given.st_dev == inner.st_dev && given.st_ino == inner.st_ino;
}

/* Returns the --data-dir of `path`, which may be raftd-data itself, even as a symbolic link. */
[[gnu::noinline]]
static struct path top_of(const char *path)
{
    struct path top = path_parent(path);

    if (!is_data_of(path, top.text))
        top = path_add(path, "/..");
    return is_data_of(path, top.text) ? top : path_add(path, "");
}

struct path member_dir_find_data(const char *path, struct why *warning)
{
    struct member_dir m;

    member_dir_inspect(&m, top_of(path).text);
    const bool is_top = strcmp(m.top.text, path) == 0;
    const bool finds_old_data = is_top && m.choice.source == SOURCE_SET_ASIDE;
    const struct path *found = finds_old_data ? &m.source : &m.current;

    if (!dir_contains(found->text, "/raftd"))
        return path_add(path, "");
    if (m.choice.is_stale && !finds_old_data)
        (void)explain_lost_marker(
            &m, 0, "the directory member was deleted or replaced, so a start does not serve this data", warning);
    return path_add(is_top ? found->text : path, "");
}

/* ---- setting data aside ---- */

static enum err move(const char *from, const char *to, struct why *why)
{
    if (rename(from, to) == 0)
        return file_explain(why, dir_sync_parent(to), "sync the directory of", to);
    return why_set(why, err_from_errno(errno), "cannot move %.100s to %.100s: %s%s", from, to, strerror(errno),
                   errno == EBUSY ? "; if it is a mount point, move its contents yourself; " MARKER_MANUAL : "");
}

static int is_movable(const struct dirent *e)
{
    return datadir_owns_name(e->d_name) && strcmp(e->d_name, DATADIR_MARKER_ID) != 0;
}

/* --data-dir may be a mount point, and may contain the operator's files. If this function were
 * inlined, its paths and the caller's would exceed the limit on stack frames. */
[[gnu::noinline]]
static enum err move_each_file(const char *from, const char *to, struct why *why)
{
    const struct path source = path_add(from, "/"), target = path_add(to, "/");
    struct dirent **names = NULL;
    const int count = scandir(from, &names, is_movable, alphasort);
    enum err err = count < 0 ? file_failed(why, "list", from) : dir_make_with_parents(to, why);

    for (int i = 0; i < count; i++) {
        const char *name = names[i]->d_name;

        if (err == 0)
            err = move(path_add(source.text, name).text, path_add(target.text, name).text, why);
        free(names[i]);
    }
    free(names);
    return err;
}

static enum err remove_durably(const char *directory, const char *name, struct why *why)
{
    const struct path path = path_add(directory, name);
    const enum err err = file_remove(path.text);

    return file_explain(why, err != 0 ? err : dir_sync(directory), "remove", path.text);
}

/* The name is taken if the operator has put back a copy of data that was set aside before. */
static enum err free_old_name(const struct member_dir *m, struct why *why)
{
    if (!has_old(m, m->data.id) || is_partly_moved(m))
        return 0;
    return move(old_path(m, m->data.id).text, old_path(m, clock_random_id()).text, why);
}

/* When the data is served again, a --force-new-cluster in the flags was meant for other data. */
static enum err disable_force_flag(const char *directory, struct why *why)
{
    const struct path path = path_add(directory, MEMBER_DIR_FORCED);

    return file_explain(why, file_save(path.text, "", 0), "write", path.text);
}

/* Without its ID, the data is served again if the operator renames it to raftd-data. */
static enum err set_aside(const struct member_dir *m, struct why *why)
{
    const struct path old = old_path(m, m->data.id);
    const char *current = m->current.text;
    enum err err = remove_durably(current, "/ballast", why); /* the next member needs that space */

    if (err == 0)
        err = disable_force_flag(current, why);
    if (err == 0)
        err = free_old_name(m, why);
    if (err == 0)
        err = is_in_top(m) ? move_each_file(current, old.text, why) : move(current, old.text, why);
    if (err == 0)
        err = remove_durably(is_in_top(m) ? current : old.text, ID_FILE, why);
    if (err == 0)
        log_warn("the directory member was deleted or replaced, so the previous data is set aside: path=\"%s\"",
                 old.text);
    return err;
}

/* Takes the lock of datadir_open without reading the identity, which may be corrupt. */
static enum err set_aside_unless_running(const struct member_dir *m, struct why *why)
{
    const int lock = open(m->current.text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    enum err err = 0;

    if (lock < 0)
        return file_failed(why, "open", m->current.text);
    if (flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        err = why_set(why, ERR_LOCKED, "%.200s is in use by another process", m->current.text);
    else
        err = set_aside(m, why);
    close(lock);
    return err;
}

static enum err bring_back(const struct member_dir *m, struct why *why)
{
    static const char *const blank_files[] = {"/lock", "/raftd", "/raftd.new", (ID_FILE ".new")};
    enum err err = 0;

    if (dir_contains(m->datadir.text, "/kv")) /* another raftd has started meanwhile */
        return why_set(why, ERR_LOCKED, "%.200s is in use by another process", m->datadir.text);
    for (size_t i = 0; i < countof(blank_files); i++)
        (void)file_remove(path_add(m->datadir.text, blank_files[i]).text);
    err = move(m->source.text, m->datadir.text, why);
    if (err == 0)
        log_warn("an earlier directory member is back, so its data is served again: from=\"%s\"", m->source.text);
    return err;
}

enum err member_dir_arrange(const struct member_dir *m, struct start_plan plan, struct why *why)
{
    enum err err = 0;

    if (plan.sets_aside)
        err = set_aside_unless_running(m, why);
    if (err == 0 && plan.brings_back)
        err = bring_back(m, why);
    return err;
}

/* ---- marking ---- */

/* The first start after a restore or an import appends an entry to the log. */
static bool is_unused(const struct datadir *d)
{
    const struct identity *identity = datadir_identity(d);
    struct log_store *log = NULL;
    struct log_state state = {};
    struct why ignored;

    if (identity->joined == 0)
        return true;
    if (!identity->is_restored)
        return false;
    if (log_store_open_read_only(datadir_path(d, DATADIR_LOG), LOG_MAX_SIZE, &log, &ignored) != 0)
        return false;
    const bool is_empty = log_store_state(log, &state) == 0 && state.last == identity->joined;
    log_store_close(log);
    return is_empty;
}

bool member_dir_predates_marker(const struct member_dir *m, const struct datadir *d)
{
    return m->marker.id == 0 && m->data.id == 0 && !is_unused(d);
}

static bool is_lone_import(const struct member_dir *m, struct datadir *d)
{
    if (!m->facts.has_etcd_database)
        return false;
    if (!datadir_identity(d)->is_restored)
        return false;
    return recover_count_members(d).current <= 1;
}

/* A directory gets no fingerprint if the loss of the other one must not be a reset. For the data,
 * that is case B of plan.h. Releases up to 0.9.0 also reset a member that has lost its data, unless
 * `member` has no fingerprint. */
static struct marker take_fingerprints(const struct member_dir *m, struct datadir *d)
{
    const char *top = m->top.text;
    struct marker marker = {.data_fingerprint = marker_fingerprint(top, m->datadir.text),
                            .member_fingerprint = marker_fingerprint(top, path_add(top, SNAP).text)};

    if (is_lone_import(m, d))
        marker.data_fingerprint = 0;
    else if (m->facts.has_etcd_database)
        marker.member_fingerprint = 0;
    return marker;
}

static enum err write_markers(const struct member_dir *m, struct datadir *d, uint64_t id, struct why *why)
{
    enum err err = dir_make_with_parents(path_add(m->top.text, SNAP).text, why);

    if (err != 0)
        return err;
    struct marker marker = take_fingerprints(m, d);
    /* The `member` of a lone import stays as the import has left it. */
    const bool keeps_marker = marks_lone_import(marker) && m->marker.id == id;

    marker.id = id;
    if (!keeps_marker)
        err = marker_save(path_add(m->top.text, MEMBER_DIR_MARKER).text, marker, why);
    if (err != 0)
        return err;
    return marker_save(path_add(m->datadir.text, ID_FILE).text, marker, why);
}

/* For data that has an ID. The member can serve without this, and reports a locked directory. */
static void update_markers(const struct member_dir *m)
{
    struct datadir *d = NULL;
    struct why cause = {};

    if (datadir_open_read_only(m->datadir.text, &d, NULL) != 0)
        return;
    if (m->marker.id == 0)
        log_warn("the directory member is missing, but the data is kept: path=\"%s\" to-do=\"to reset this member, "
                 "stop it and delete member again\"",
                 m->datadir.text);
    if (write_markers(m, d, m->marker.id != 0 ? m->marker.id : m->data.id, &cause) != 0)
        log_warn("deleting the directory member will not reset this member: error=\"%s\"", cause.text);
    datadir_close(d);
}

static enum err tie_to_marker(const struct member_dir *m, struct why *why)
{
    struct datadir *d = NULL;
    struct why cause = {};
    enum err err = datadir_open(m->datadir.text, "raftd etcd", &d, why);

    if (err != 0)
        return err;
    const bool is_new = is_unused(d);
    const bool needs_new_id = m->marker.id == 0 || has_old(m, m->marker.id);
    if (is_new || m->marker.id != 0)
        err = write_markers(m, d, needs_new_id ? clock_random_id() : m->marker.id, &cause);
    datadir_close(d);
    /* etcd's files may be read-only, and an existing member must start even on a full disk. */
    if (err == ERR_PERMISSION || (err == ERR_NO_SPACE && !is_new)) {
        log_warn("deleting the directory member will not reset this member: error=\"%s\"", cause.text);
        return 0;
    }
    return err != 0 ? why_set(why, err, "%s", cause.text) : 0;
}

/* An etcd that was killed may have left a file of the guard's name. */
enum err member_dir_guard(const char *top, struct why *why)
{
    const struct path guard = path_add(top, MEMBER_DIR_GUARD);

    (void)unlink(guard.text);
    const enum err err = dir_make_with_parents(guard.text, why);
    return err != 0 ? err : file_explain(why, dir_sync_parent(guard.text), "sync the directory of", guard.text);
}

enum err member_dir_mark(const struct member_dir *m, struct why *why)
{
    struct why cause = {};
    enum err err = 0;

    if (dir_contains(m->datadir.text, ID_FILE))
        update_markers(m);
    else
        err = tie_to_marker(m, why);
    if (err != 0)
        return err;
    if (!dir_contains(m->top.text, MEMBER_DIR_MARKER))
        return 0;
    if (member_dir_guard(m->top.text, &cause) != 0)
        log_warn("etcd is not kept from starting on this directory: error=\"%s\"", cause.text);
    return 0;
}

struct path member_dir_required_marker(const char *top, const char *datadir)
{
    struct marker data = {};

    (void)marker_load(path_add(datadir, ID_FILE).text, &data, NULL);
    if (!marker_is_at(data.data_fingerprint, top, datadir))
        return path_add("", "");
    return path_add(top, MEMBER_DIR_MARKER);
}

/* ---- reporting ---- */

static int is_old(const struct dirent *e)
{
    return view_starts_with(view_of_text(e->d_name), view_of_text(&OLD_PREFIX[1]));
}

static uint64_t allocated_bytes(int parent, const char *name, unsigned depth)
{
    struct stat status;

    if (fstatat(parent, name, &status, AT_SYMLINK_NOFOLLOW) != 0)
        return 0;
    uint64_t bytes = (uint64_t)status.st_blocks * FILE_STAT_BLOCK;
    if (!S_ISDIR(status.st_mode) || depth == 0)
        return bytes;
    const int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return bytes;
    struct dirent **names = NULL;
    const int count = scandirat(fd, ".", &names, NULL, NULL);
    for (int i = 0; i < count; i++) {
        if (names[i]->d_name[0] != '.')
            bytes += allocated_bytes(fd, names[i]->d_name, depth - 1);
        free(names[i]);
    }
    free(names);
    close(fd);
    return bytes;
}

struct why member_dir_describe_old(const char *top)
{
    const struct path prefix = path_add(top, "/");
    struct dirent **names = NULL;
    const int count = scandir(top, &names, is_old, NULL);
    struct why message = {};
    uint64_t bytes = 0;

    for (int i = 0; i < count; i++) {
        bytes += allocated_bytes(AT_FDCWD, path_add(prefix.text, names[i]->d_name).text, DATADIR_DEPTH_MAX);
        free(names[i]);
    }
    free(names);
    if (count > 0)
        why_printf(&message,
                   "the data from before %d reset%s of this member uses %" PRIu64
                   " MiB; delete raftd-data.old-* in --data-dir when you no longer need it; " MARKER_MANUAL,
                   count, text_plural((uint64_t)count), howmany(bytes, 1u << 20));
    return message;
}
