#include "etcd_files/etcd_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "etcd_files/bbolt.h"
#include "etcd_files/fields.h"
#include "etcd_files/limits.h"
#include "etcd_files/redo.h"

#define NAME_DIGITS 16u /* hexadecimal, of each number in a file name */
#define MIGRATE     "see raftd-etcd(7), MIGRATING FROM ETCD"
#define SALVAGE     "restore a backup, or use raftd restore on member/snap/db, which may lack the newest writes"

/* Field numbers and enumerated values of etcd's messages. */
enum { SNAP_FILE_CRC = 1, SNAP_FILE_SNAPSHOT };
enum { SNAPSHOT_V2_STORE = 1, SNAPSHOT_METADATA };
enum { METADATA_MEMBERS = 1 };
enum { MEMBERS_LAST_LIST = 4 }; /* voters, learners, and both again during a joint configuration */
enum { CHANGE_TYPE = 2, CHANGE_MEMBER };
enum { TYPE_ADD_VOTER, TYPE_REMOVE, TYPE_UPDATE, TYPE_ADD_LEARNER };
enum { V2_METHOD = 2, V2_PATH };

/* ---- files ---- */

/* Reading the file first also reports an I/O error, which would be a signal in the mapping. */
static int sum_and_map(int fd, uint64_t *sum, struct view *out)
{
    struct checksum_stream *stream = checksum_stream_new(*sum);
    uint8_t *piece = xmalloc(IMPORT_PIECE_BYTES);
    const void *map = NULL;
    size_t size = 0;
    ssize_t got = 0;
    int err = 0;

    while ((got = read(fd, piece, IMPORT_PIECE_BYTES)) > 0) {
        checksum_stream_add(stream, piece, (size_t)got);
        size += (size_t)got;
    }
    err = file_result(got);
    *sum = checksum_stream_value(stream);
    checksum_stream_free(stream);
    free(piece);
    if (err != 0 || size == 0)
        return err;
    map = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
    if (map == MAP_FAILED)
        return err_from_errno(errno);
    *out = view_of(map, size);
    return 0;
}

static void unmap(struct view file)
{
    if (file.size > 0)
        munmap((void *)(uintptr_t)file.data, file.size);
}

/* etcd uses flock for its database and fcntl for its WAL. It unlocks the database briefly during a
 * defragmentation. */
static int lock_and_map(int fd, const char *path, uint64_t *sum, struct view *out, struct why *why)
{
    struct flock other = {.l_type = F_RDLCK};
    const bool has_writer = fcntl(fd, F_GETLK, &other) == 0 && other.l_type != F_UNLCK;

    if (!has_writer && flock(fd, LOCK_SH | LOCK_NB) == 0)
        return file_explain(why, sum_and_map(fd, sum, out), "read", path);
    if (has_writer || errno == EWOULDBLOCK)
        return why_set(why, ERR_LOCKED, "etcd is running and has locked %.200s; stop etcd first", path);
    return file_failed(why, "lock", path);
}

static int map_path(const struct etcd_dir *d, const char *path, uint64_t *sum, struct view *out, struct why *why)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    int err = 0;

    if (fd < 0)
        return file_failed(why, "open", path);
    if (d->is_in_use)
        err = file_explain(why, sum_and_map(fd, sum, out), "read", path);
    else
        err = lock_and_map(fd, path, sum, out, why);
    close(fd);
    return err;
}

static int is_segment(const struct dirent *e)
{
    const size_t numbers = strspn(e->d_name, "0123456789abcdef-");

    return numbers == 2 * NAME_DIGITS + 1 && strcmp(e->d_name + numbers, ".wal") == 0;
}

static struct path segment_path(const struct etcd_dir *d, size_t i)
{
    return path_add(path_add(d->wal_path.text, "/").text, d->segment_names[i]->d_name);
}

static int open_segments(struct etcd_dir *d, struct why *why)
{
    const int count = scandir(d->wal_path.text, &d->segment_names, is_segment, alphasort);
    int err = 0;

    if (count < 0)
        return errno == ENOENT ? 0 : file_failed(why, "list", d->wal_path.text);
    d->segment_count = (size_t)count;
    d->segments = xcalloc(d->segment_count + 1, sizeof *d->segments);
    for (size_t i = 0; i < d->segment_count && err == 0; i++)
        err = map_path(d, segment_path(d, i).text, &d->checksum, &d->segments[i], why);
    return err;
}

static void set_paths(struct etcd_dir *d, const char *path, const char *wal_path)
{
    memset(d, 0, sizeof *d);
    d->member_path = path_add(path, "/member");
    d->db_path = path_add(path, "/member/snap/db");
    d->wal_path = wal_path != NULL ? path_add(wal_path, "") : path_add(path, "/member/wal");
}

int etcd_dir_open(struct etcd_dir *d, const char *path, const char *wal_path, struct why *why)
{
    int err = 0;

    set_paths(d, path, wal_path);
    d->db_fd = open(d->db_path.text, O_RDONLY | O_CLOEXEC);
    if (d->db_fd >= 0)
        err = lock_and_map(d->db_fd, d->db_path.text, &d->checksum, &d->db, why);
    else if (errno != ENOENT)
        err = file_failed(why, "open", d->db_path.text);
    return err != 0 ? err : open_segments(d, why);
}

void etcd_dir_close(struct etcd_dir *d)
{
    wal_clear(&d->wal);
    for (size_t i = 0; i < d->segment_count; i++) {
        unmap(d->segments[i]);
        free(d->segment_names[i]);
    }
    free(d->segments);
    free(d->segment_names);
    unmap(d->db);
    if (d->db_fd >= 0)
        close(d->db_fd);
}

/* ---- membership ----
 *
 * The members are those of the Raft snapshot, with the changes in the WAL. The database's members
 * bucket is not reliable: after a restore by etcd 3.4 it still lists the old cluster. */

struct member_set {
    uint64_t ids[ETCD_DIR_MEMBERS_MAX];
    size_t count;
    bool is_incomplete;
};

static void remove_member(struct member_set *s, uint64_t id)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->ids[i] == id)
            s->ids[i] = s->ids[--s->count];
    }
}

static void add_member(struct member_set *s, uint64_t id)
{
    remove_member(s, id);
    if (s->count < ETCD_DIR_MEMBERS_MAX)
        s->ids[s->count++] = id;
    else
        s->is_incomplete = true;
}

static bool is_in_members_bucket(struct bbolt *db, uint64_t id)
{
    char key[NAME_DIGITS + 1];
    struct bbolt_bucket bucket;
    struct bbolt_extent value;

    snprintf(key, sizeof key, "%" PRIx64, id);
    return bbolt_find_bucket(db, "members", &bucket) && bbolt_find(db, bucket, view_of_text(key), &value);
}

/* etcd can reject an addition when applying it, for example for a duplicate peer URL. If the
 * outcome of a change is unknown, this assumes the outcome that prevents the import. */
static void change_members(const struct etcd_dir *d, struct bbolt *db, const struct wal_entry *e, struct member_set *s)
{
    const uint64_t type = field_number(e->data, CHANGE_TYPE), id = field_number(e->data, CHANGE_MEMBER);
    const bool is_self = id == d->wal.member;

    if (e->type != WAL_ENTRY_MEMBERSHIP) {
        s->is_incomplete = true;
    } else if (type == TYPE_REMOVE) {
        if (is_self || e->index <= MAX(d->wal.commit, d->applied))
            remove_member(s, id);
    } else if (type != TYPE_UPDATE) {
        if (is_self || e->index > d->applied || is_in_members_bucket(db, id))
            add_member(s, id);
    }
}

static int check_members(const struct etcd_dir *d, struct bbolt *db, struct view at_snapshot, struct why *why)
{
    struct member_set s = {.count = 0};
    struct pb_item item;

    while (pb_next(&at_snapshot, &item)) {
        if (item.number <= MEMBERS_LAST_LIST)
            add_member(&s, item.value);
    }
    for (size_t i = 0; i < d->wal.count; i++) {
        if (d->wal.entries[i].type != WAL_ENTRY_REQUEST)
            change_members(d, db, &d->wal.entries[i], &s);
    }
    if (s.count > 1)
        return why_set(why, ERR_REFUSED,
                       "%.100s belongs to an etcd cluster of %zu members; " MIGRATE
                       ", or stop all members and start only one with --force-new-cluster. If etcd lists only one "
                       "member, " REDO_REMEDY,
                       d->member_path.text, s.count);
    if (s.count == 0 || s.ids[0] != d->wal.member || s.is_incomplete)
        return why_set(
            why, ERR_REFUSED,
            "%.200s belongs to an etcd member that was removed or has not finished joining its cluster; " MIGRATE,
            d->member_path.text);
    return 0;
}

/* ---- the v2 store, which keeps clients' keys under /1 ---- */

static bool writes_v2_key(const struct wal_entry *e)
{
    const struct view request = wal_v2_request(e), method = field_bytes(request, V2_METHOD);

    if (!view_equal(method, view_of_text("PUT")) && !view_equal(method, view_of_text("POST")))
        return false;
    return view_starts_with(field_bytes(request, V2_PATH), view_of_text("/1"));
}

static int check_v2_keys(const struct etcd_dir *d, struct view json, struct why *why)
{
    static const char key[] = "\"Path\":\"/1/";
    bool has_keys = json.size > 0 && memmem(json.data, json.size, key, sizeof key - 1) != NULL;

    for (size_t i = 0; i < d->wal.count && !has_keys; i++)
        has_keys = writes_v2_key(&d->wal.entries[i]);
    if (has_keys)
        return why_set(
            why, ERR_REFUSED,
            "%.200s contains keys of etcd's v2 API, which raftd does not serve; to migrate only the v3 data, " MIGRATE,
            d->member_path.text);
    return 0;
}

/* ---- reading ---- */

static uint64_t sequence_of(const struct etcd_dir *d, size_t i)
{
    return strtoull(d->segment_names[i]->d_name, NULL, 16);
}

static int read_wal(struct etcd_dir *d, struct why *why)
{
    for (size_t i = 0; i < d->segment_count; i++) {
        struct why fault = {""};
        int err = 0;

        if (i > 0 && sequence_of(d, i) != sequence_of(d, i - 1) + 1)
            err = why_set(&fault, ERR_CORRUPT, "the previous segment is missing");
        else if (i + 1 < d->segment_count)
            err = wal_read_segment(&d->wal, d->segments[i], &fault);
        else
            err = wal_read_last_segment(&d->wal, d->segments[i], &fault);
        const bool is_being_written = d->is_in_use && i + 1 == d->segment_count;

        if (err != 0 && !is_being_written)
            return why_set(why, err, "etcd's WAL is corrupt: %.200s: %s; " SALVAGE, segment_path(d, i).text,
                           fault.text);
    }
    return 0;
}

/* Leaves *file empty if the WAL contains all that is needed and there is no such file. */
static int map_snapshot(const struct etcd_dir *d, struct view *file, struct why *why)
{
    const struct wal_snapshot *s = &d->wal.snapshot;
    char name[sizeof "/snap/-.snap" + 2 * NAME_DIGITS];
    struct view snapshot;
    struct path path;
    uint64_t unused = 0;
    int err = 0;

    snprintf(name, sizeof name, "/snap/%016" PRIx64 "-%016" PRIx64 ".snap", s->term, s->index);
    path = path_add(d->member_path.text, name);
    if (s->index == 0 || (s->members.size > 0 && access(path.text, F_OK) != 0))
        return 0;
    err = map_path(d, path.text, &unused, file, why);
    if (err != 0)
        return err;
    snapshot = field_bytes(*file, SNAP_FILE_SNAPSHOT);
    if (snapshot.size == 0 || field_number(*file, SNAP_FILE_CRC) != wal_crc(0, snapshot))
        return why_set(why, ERR_CORRUPT, "%.200s is corrupt: its checksum is wrong; " SALVAGE, path.text);
    return 0;
}

static int check_cluster(const struct etcd_dir *d, struct bbolt *db, struct why *why)
{
    struct view file = {NULL, 0}, members = d->wal.snapshot.members;
    int err = map_snapshot(d, &file, why);
    const struct view snapshot = field_bytes(file, SNAP_FILE_SNAPSHOT);

    if (members.size == 0)
        members = field_bytes(field_bytes(snapshot, SNAPSHOT_METADATA), METADATA_MEMBERS);
    if (err == 0 && !d->ignores_members)
        err = check_members(d, db, members, why);
    if (err == 0)
        err = check_v2_keys(d, field_bytes(snapshot, SNAPSHOT_V2_STORE), why);
    unmap(file);
    return err;
}

int etcd_dir_read(struct etcd_dir *d, struct why *why)
{
    struct bbolt db;
    int err = 0;

    if (d->db_fd < 0)
        return why_set(why, ERR_NOT_FOUND,
                       "%.150s contains etcd's WAL, but %.150s is missing; check --data-dir, or restore a backup",
                       d->wal_path.text, d->db_path.text);
    if (d->segment_count == 0)
        return why_set(why, ERR_NOT_FOUND, "etcd's WAL is missing from %.200s; check --wal-dir, " SALVAGE,
                       d->wal_path.text);
    err = read_wal(d, why);
    if (err != 0)
        return err;
    if (bbolt_init(&db, d->db_fd, d->db.size)) {
        d->applied = bbolt_find_number(&db, "meta", "consistent_index");
        err = check_cluster(d, &db, why);
    }
    if (db.err != 0)
        return why_set(why, db.err, "cannot import %.150s: %s", d->db_path.text, db.why.text);
    if (err == 0 && (d->applied < d->wal.snapshot.index || d->applied > wal_last_index(&d->wal)))
        return why_set(why, ERR_CORRUPT,
                       "%.150s is at entry %" PRIu64 ", but etcd's WAL covers entries %" PRIu64 " to %" PRIu64
                       "; " SALVAGE,
                       d->db_path.text, d->applied, d->wal.snapshot.index, wal_last_index(&d->wal));
    return err;
}

int etcd_dir_read_running(struct etcd_dir *d, const char *path, const char *wal_path, struct why *why)
{
    struct view file = {NULL, 0};
    int err = 0;

    set_paths(d, path, wal_path);
    d->db_fd = -1;
    d->is_in_use = true;
    if (faccessat(AT_FDCWD, d->db_path.text, R_OK, AT_EACCESS) != 0)
        return why_set(why, ERR_NOT_FOUND, "cannot read etcd's database %.200s: %s; check --data-dir", d->db_path.text,
                       strerror(errno));
    err = open_segments(d, why);
    if (err == 0 && d->segment_count == 0)
        err = why_set(why, ERR_NOT_FOUND, "etcd's WAL is missing from %.200s; check --wal-dir", d->wal_path.text);
    if (err == 0)
        err = read_wal(d, why);
    if (err == 0)
        err = map_snapshot(d, &file, why);
    if (err == 0)
        err = check_v2_keys(d, field_bytes(field_bytes(file, SNAP_FILE_SNAPSHOT), SNAPSHOT_V2_STORE), why);
    unmap(file);
    return err;
}
