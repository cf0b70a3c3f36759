#include "etcd_files/etcd_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/checksum.h"
#include "etcd_files/bbolt.h"
#include "etcd_files/fields.h"
#include "etcd_files/limits.h"

#define NAME_DIGITS 16u /* hexadecimal, of each number in a file name */
#define MIGRATE     "see raftd-migration(7), MIGRATING FROM ETCD"
#define SALVAGE     "restore a backup, or use raftd restore on member/snap/db, which may lack the newest writes"

/* Field numbers and enumerated values of etcd's messages. */
enum { SNAP_FILE_CRC = 1, SNAP_FILE_SNAPSHOT };
enum { SNAPSHOT_V2_STORE = 1, SNAPSHOT_METADATA };
enum { METADATA_MEMBERS = 1 };
enum { V2_METHOD = 2, V2_PATH };

/* ---- files ---- */

/* Reading the file first also reports an I/O error, which would be a signal in the mapping. */
static enum err sum_and_map(int fd, uint64_t *sum, struct view *out)
{
    struct checksum_stream *stream = checksum_stream_new(*sum);
    uint8_t *piece = xmalloc(IMPORT_PIECE_BYTES);
    const void *map = NULL;
    size_t size = 0;
    ssize_t got = 0;
    enum err err = 0;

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
static enum err lock_and_map(int fd, const char *path, uint64_t *sum, struct view *out, struct why *why)
{
    struct flock other = {.l_type = F_RDLCK};
    const bool has_writer = fcntl(fd, F_GETLK, &other) == 0 && other.l_type != F_UNLCK;

    if (!has_writer && flock(fd, LOCK_SH | LOCK_NB) == 0)
        return file_explain(why, sum_and_map(fd, sum, out), "read", path);
    if (has_writer || errno == EWOULDBLOCK)
        return why_set(why, ERR_LOCKED, "etcd is running and has locked %.200s; stop etcd first", path);
    return file_failed(why, "lock", path);
}

static enum err map_path(const struct etcd_dir *d, const char *path, uint64_t *sum, struct view *out, struct why *why)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    enum err err = 0;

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

static enum err open_segments(struct etcd_dir *d, struct why *why)
{
    const int count = scandir(d->wal_path.text, &d->segment_names, is_segment, alphasort);
    enum err err = 0;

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

enum err etcd_dir_open(struct etcd_dir *d, const char *path, const char *wal_path, struct why *why)
{
    enum err err = 0;

    set_paths(d, path, wal_path);
    d->db_fd = open(d->db_path.text, O_RDONLY | O_CLOEXEC);
    if (d->db_fd >= 0)
        err = lock_and_map(d->db_fd, d->db_path.text, &d->checksum, &d->db, why);
    else if (errno != ENOENT)
        err = file_failed(why, "open", d->db_path.text);
    return err != 0 ? err : open_segments(d, why);
}

enum err etcd_dir_sync(const struct etcd_dir *d, struct why *why)
{
    enum err err = file_explain(why, file_result(fsync(d->db_fd)), "sync", d->db_path.text);

    for (size_t i = 0; i < d->segment_count && err == 0; i++) {
        const struct path path = segment_path(d, i);

        err = file_explain(why, file_sync(path.text), "sync", path.text);
    }
    return err != 0 ? err : file_explain(why, dir_sync(d->wal_path.text), "sync", d->wal_path.text);
}

uint64_t etcd_dir_data_checksum(const struct etcd_dir *d)
{
    struct bbolt db;
    uint64_t sum = 0;

    if (bbolt_init(&db, d->db_fd, d->db.size))
        sum = bbolt_find_number(&db, "meta", "consistent_index");
    for (size_t i = 0; i < d->segment_count; i++)
        sum = checksum(d->segments[i].data, d->segments[i].size, sum);
    return sum;
}

static bool is_empty_db(int fd)
{
    struct bbolt_bucket keys;
    struct stat status;
    struct bbolt db;

    if (fstat(fd, &status) != 0)
        return false;
    if (!bbolt_init(&db, fd, (uint64_t)status.st_size))
        return false;
    if (bbolt_find_bucket(&db, "key", &keys))
        return false;
    return db.err == 0;
}

bool etcd_dir_is_empty_db(const char *path)
{
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0)
        return false;
    const bool is_empty = is_empty_db(fd);
    close(fd);
    return is_empty;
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

/* ---- the v2 store, which keeps clients' keys under /1 ---- */

static bool writes_v2_key(const struct wal_entry *e)
{
    const struct view request = wal_v2_request(e), method = field_bytes(request, V2_METHOD);

    if (!view_equal(method, view_of_text("PUT")) && !view_equal(method, view_of_text("POST")))
        return false;
    return view_starts_with(field_bytes(request, V2_PATH), view_of_text("/1"));
}

static enum err check_v2_keys(const struct etcd_dir *d, struct view json, struct why *why)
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

static enum err read_wal(struct etcd_dir *d, struct why *why)
{
    for (size_t i = 0; i < d->segment_count; i++) {
        struct why fault = {};
        enum err err = 0;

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
static enum err map_snapshot(const struct etcd_dir *d, struct view *file, struct why *why)
{
    const struct wal_snapshot *s = &d->wal.snapshot;
    char name[sizeof "/snap/-.snap" + 2 * NAME_DIGITS];
    struct view snapshot;
    struct path path;
    uint64_t unused = 0;
    enum err err = 0;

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

static enum err read_cluster(struct etcd_dir *d, struct bbolt *db, struct why *why)
{
    struct view file = {NULL, 0}, members = d->wal.snapshot.members;
    enum err err = map_snapshot(d, &file, why);
    const struct view snapshot = field_bytes(file, SNAP_FILE_SNAPSHOT);
    const struct view v2_store = field_bytes(snapshot, SNAPSHOT_V2_STORE);

    if (members.size == 0)
        members = field_bytes(field_bytes(snapshot, SNAPSHOT_METADATA), METADATA_MEMBERS);
    if (err == 0)
        etcd_membership_read(&(struct etcd_membership_source){&d->wal, db, d->applied, members, v2_store}, &d->members);
    if (err == 0)
        err = check_v2_keys(d, v2_store, why);
    unmap(file);
    return err;
}

enum err etcd_dir_read(struct etcd_dir *d, struct why *why)
{
    struct bbolt db;
    enum err err = 0;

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
        err = read_cluster(d, &db, why);
    }
    if (db.err != 0)
        return why_set(why, db.err, "cannot import %.150s: %s", d->db_path.text, db.why.text);
    if (err != 0)
        return err;
    if (d->applied > wal_last_index(&d->wal))
        return etcd_dir_check_complete(d, why);
    return 0;
}

enum err etcd_dir_check_complete(const struct etcd_dir *d, struct why *why)
{
    if (d->applied >= d->wal.snapshot.index && d->applied <= wal_last_index(&d->wal))
        return 0;
    return why_set(why, ERR_CORRUPT,
                   "%.150s is at entry %" PRIu64 ", but etcd's WAL covers entries %" PRIu64 " to %" PRIu64 "; %s",
                   d->db_path.text, d->applied, d->wal.snapshot.index, wal_last_index(&d->wal),
                   d->members.count > 1 ? "take over with the other members, and " MIGRATE : SALVAGE);
}

enum err etcd_dir_read_running(struct etcd_dir *d, const char *path, const char *wal_path, struct bbolt *snapshot,
                               struct why *why)
{
    enum err err = 0;

    set_paths(d, path, wal_path);
    d->db_fd = -1;
    d->is_in_use = true;
    d->applied = bbolt_find_number(snapshot, "meta", "consistent_index");
    if (faccessat(AT_FDCWD, d->db_path.text, R_OK, AT_EACCESS) != 0)
        return why_set(why, ERR_NOT_FOUND, "cannot read etcd's database %.200s: %s; check --data-dir", d->db_path.text,
                       strerror(errno));
    err = open_segments(d, why);
    if (err == 0 && d->segment_count == 0)
        err = why_set(why, ERR_NOT_FOUND, "etcd's WAL is missing from %.200s; check --wal-dir", d->wal_path.text);
    if (err == 0)
        err = read_wal(d, why);
    return err != 0 ? err : read_cluster(d, snapshot, why);
}
