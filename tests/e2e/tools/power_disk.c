/* power_disk.c -- a simulated disk for real members whose power can be cut: a FUSE file system that
 * keeps everything in memory, and knows which writes were flushed.
 *
 *     power_disk DIRECTORY [SEED]    mounts it there and serves until it is unmounted
 *     power_disk DIRECTORY -cloud    likewise, but as a cloud disk for benchmarks (see below)
 *
 * The file .power, which no listing shows, takes commands:
 *
 *     cut     the power fails: no more changes, flushes fail with EIO. The remaining content is
 *             chosen now.
 *     on      the power is back, with that content. No file should be open by then.
 *     lose    the next cut loses everything that was not flushed; otherwise any part of it may stay
 *     lie     from now on flushes succeed, but do nothing
 *     blocks  from now on a piece is a block of 4096 bytes: some file systems need whole blocks,
 *             and a disk for them reports that size
 *
 * A cut keeps what was flushed, and an arbitrary choice of the rest: of each file, pieces of 512
 * bytes (sometimes 4096), each with the content of any of its writes, and either their file size or
 * the old one; of each directory, its changes up to an arbitrary one. Flushing a file does not
 * flush its name. A flush takes about as long as on a real disk, so that cuts happen during
 * flushes.
 *
 * tests/store/crash_disk.h does the same within one process, at every single step.
 *
 * A cloud disk is as slow as cloud_model.h describes, and its power cannot be cut. Reading .power
 * returns its counts of requests and bytes. The commands are "unlimited", which suspends its
 * limits, and "limited". */
#define FUSE_USE_VERSION 31
#include <errno.h>
#include <fcntl.h>
#include <fuse3/fuse.h>
#include <pthread.h>
#include <stdcountof.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cloud_model.h"

#define SWITCH       "/.power"
#define NAMES_MAX    256u
#define CHANGES_MAX  4096u
#define PATH_SIZE    128u
#define FLUSH_MAX_US 1500u /* the longest duration of a flush */
#define DISK_BLOCKS  (UINT64_C(1) << 20)
#define BLOCK        4096u
#define MEMORY_MAX   (UINT64_C(2) << 30) /* bytes; beyond it the disk aborts, and its test fails */

/* An unflushed write; or, without data, a new length. */
struct piece {
    struct piece *next;
    off_t offset;
    size_t size;
    uint8_t *data;
};

/* An anonymous mapping that is zero beyond `size`, so that extending a file takes no time. */
struct image {
    uint8_t *data;
    size_t size, room;
};

struct file {
    bool directory;
    unsigned number, users; /* users: names, changes of names, and open files */
    mode_t mode;
    struct timespec changed;
    struct image now, safe;
    struct piece *first, **last; /* in the order of writing */
    uint64_t written, flushed;   /* the number of pieces, and how many of them are flushed */
    struct dirty_pages dirty;    /* a cloud disk has these instead of pieces and a safe image */
};

struct name {
    char path[PATH_SIZE];
    struct file *file;
};

struct names {
    unsigned count;
    struct name list[NAMES_MAX];
};

/* `path` is then `file`, or removed (NULL); with `from`, that name is removed by it. */
struct name_change {
    char path[PATH_SIZE], from[PATH_SIZE];
    struct file *file;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for all later flushes */
static struct {
    bool is_cloud, off, lies, loses, has_blocks;
    unsigned cuts, numbers;
    struct names now, safe;
    unsigned change_count;
    struct name_change changes[CHANGES_MAX];
} disk;
static uint64_t random_state = 88172645463325252u;

static uint32_t random_below(uint32_t n)
{
    random_state ^= random_state << 13;
    random_state ^= random_state >> 7;
    random_state ^= random_state << 17;
    return (uint32_t)(random_state >> 32) % n;
}

/* ---- files ---- */

static struct file *file_new(mode_t mode, bool directory)
{
    struct file *f = calloc(1, sizeof *f);

    if (f == NULL)
        abort();
    f->number = ++disk.numbers;
    f->directory = directory;
    f->mode = mode;
    f->last = &f->first;
    clock_gettime(CLOCK_REALTIME, &f->changed);
    return f;
}

static struct file *file_use(struct file *f)
{
    if (f != NULL)
        f->users++;
    return f;
}

static void drop_first(struct file *f)
{
    struct piece *p = f->first;

    f->first = p->next;
    if (f->first == NULL)
        f->last = &f->first;
    free(p->data);
    free(p);
}

static void clear_image(struct image *i)
{
    if (i->data != NULL)
        munmap(i->data, i->room);
}

static void file_leave(struct file *f)
{
    if (f == NULL || --f->users > 0)
        return;
    while (f->first != NULL)
        drop_first(f);
    clear_image(&f->now);
    clear_image(&f->safe);
    free(f->dirty.numbers);
    free(f);
}

static void set_size(struct image *i, size_t size)
{
    if (size > i->room) {
        const size_t capacity = size + size / 2 + BLOCK;

        if (i->data == NULL)
            i->data = mmap(NULL, capacity, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        else
            i->data = mremap(i->data, i->room, capacity, MREMAP_MAYMOVE);
        if (i->data == MAP_FAILED)
            abort();
        i->room = capacity;
    }
    if (size < i->size)
        memset(i->data + size, 0, i->size - size);
    i->size = size;
}

static void put_bytes(struct image *i, off_t offset, const uint8_t *data, size_t size)
{
    if (i->size < (size_t)offset + size)
        set_size(i, (size_t)offset + size);
    memcpy(i->data + offset, data, size);
}

static void put_piece(struct image *i, const struct piece *p)
{
    if (p->data == NULL)
        set_size(i, p->size);
    else
        put_bytes(i, p->offset, p->data, p->size);
}

static void add_piece(struct file *f, const void *data, size_t size, off_t offset)
{
    struct piece *p = calloc(1, sizeof *p);

    if (p == NULL || (data != NULL && (p->data = malloc(size + 1)) == NULL))
        abort();
    p->offset = offset;
    p->size = size;
    if (data != NULL)
        memcpy(p->data, data, size);
    put_piece(&f->now, p);
    *f->last = p;
    f->last = &p->next;
    f->written++;
}

/* A write; without data a new length. */
static void file_change(struct file *f, const void *data, size_t size, off_t offset)
{
    if (!disk.is_cloud) {
        add_piece(f, data, size, offset);
    } else if (data == NULL) {
        set_size(&f->now, size);
    } else {
        put_bytes(&f->now, offset, data, size);
        cloud_mark_dirty(&f->dirty, offset, size);
    }
    clock_gettime(CLOCK_REALTIME, &f->changed);
}

static void flush_to_cloud(struct file *f)
{
    const struct dirty_pages dirty = f->dirty;
    char path[PATH_SIZE] = "/(unlinked)";

    for (unsigned i = 0; i < disk.now.count; i++)
        if (disk.now.list[i].file == f)
            memcpy(path, disk.now.list[i].path, sizeof path);
    f->dirty = (struct dirty_pages){};
    pthread_mutex_unlock(&lock);
    cloud_flush(dirty, path + 1);
    pthread_mutex_lock(&lock);
}

/* Takes its time, without the lock. Earlier writes are durable then, unless the power was cut. */
static int file_flush(struct file *f)
{
    struct timespec time = {.tv_nsec = 1000L * random_below(FLUSH_MAX_US)};
    uint64_t until = f->written;
    unsigned cuts = disk.cuts;

    if (disk.is_cloud) {
        flush_to_cloud(f);
        return 0;
    }
    if (f->flushed == until && !f->directory && !disk.off)
        return 0;
    pthread_mutex_unlock(&lock);
    nanosleep(&time, NULL);
    pthread_mutex_lock(&lock);
    if (disk.off || cuts != disk.cuts)
        return -EIO;
    if (disk.lies)
        return 0;
    for (; f->flushed < until; f->flushed++) {
        put_piece(&f->safe, f->first);
        drop_first(f);
    }
    return 0;
}

/* ---- names ---- */

static struct name *find_name(struct names *n, const char *path)
{
    for (unsigned i = 0; i < n->count; i++)
        if (strcmp(n->list[i].path, path) == 0)
            return &n->list[i];
    return NULL;
}

static struct file *find_file(const char *path)
{
    struct name *found = find_name(&disk.now, path);

    return found != NULL ? found->file : NULL;
}

static void remove_name(struct names *n, const char *path)
{
    struct name *found = find_name(n, path);

    if (found == NULL)
        return;
    file_leave(found->file);
    *found = n->list[--n->count];
}

static void put_name(struct names *n, const char *path, struct file *f)
{
    file_use(f);
    remove_name(n, path);
    if (n->count == NAMES_MAX)
        abort();
    snprintf(n->list[n->count].path, PATH_SIZE, "%s", path);
    n->list[n->count++].file = f;
}

static bool is_in(const char *path, const char *directory)
{
    size_t size = strlen(directory);

    return strncmp(path, directory, size) == 0 && path[size] == '/';
}

/* The names in a directory move with it. */
static void move_inner(struct names *n, const char *from, const char *to)
{
    for (unsigned i = 0; i < n->count; i++) {
        char moved[2 * PATH_SIZE], *path = n->list[i].path;

        if (!is_in(path, from))
            continue;
        snprintf(moved, sizeof moved, "%s%s", to, path + strlen(from));
        snprintf(path, PATH_SIZE, "%.127s", moved);
    }
}

static void apply_change(struct names *n, const struct name_change *c)
{
    if (c->from[0] != '\0') {
        remove_name(n, c->from);
        move_inner(n, c->from, c->path);
    }
    if (c->file == NULL)
        remove_name(n, c->path);
    else
        put_name(n, c->path, c->file);
}

static void drop_change(struct name_change *c)
{
    file_leave(c->file);
}

static void change_names(const char *path, struct file *f, const char *from)
{
    struct name_change *c = &disk.changes[disk.change_count++];

    if (disk.change_count == CHANGES_MAX)
        abort();
    snprintf(c->path, sizeof c->path, "%s", path);
    snprintf(c->from, sizeof c->from, "%s", from);
    c->file = file_use(f);
    apply_change(&disk.now, c);
}

/* Whether the change belongs to that directory ("" is the root). */
static bool is_change_of(const struct name_change *c, const char *directory)
{
    size_t size = (size_t)(strrchr(c->path, '/') - c->path);

    return strlen(directory) == size && strncmp(c->path, directory, size) == 0;
}

static void flush_directory(const char *directory)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < disk.change_count; i++) {
        struct name_change *c = &disk.changes[i];

        if (!is_change_of(c, directory)) {
            disk.changes[kept++] = *c;
            continue;
        }
        apply_change(&disk.safe, c);
        drop_change(c);
    }
    disk.change_count = kept;
}

/* ---- the power ---- */

/* Keeps some pieces of a write. */
static void keep_pieces(struct image *i, const struct piece *p, uint32_t percent, size_t sector)
{
    for (size_t at = 0; at < p->size; at += sector) {
        size_t size = p->size - at < sector ? p->size - at : sector;

        if (random_below(100) < percent)
            put_bytes(i, p->offset + (off_t)at, p->data + at, size);
    }
}

static void decide_content(struct file *f)
{
    static const uint32_t percents[] = {0, 10, 50, 50, 90, 100};
    uint32_t percent = disk.loses ? 0 : percents[random_below(countof(percents))];
    size_t sector = disk.has_blocks || random_below(4) == 0 ? BLOCK : 512;
    size_t size = f->now.size;

    for (; f->first != NULL; drop_first(f)) {
        if (f->first->data != NULL)
            keep_pieces(&f->safe, f->first, percent, sector);
        else if (random_below(100) < percent)
            set_size(&f->safe, f->first->size);
    }
    f->flushed = f->written;
    if (percent > 0 && size > f->safe.size && random_below(2) == 0)
        set_size(&f->safe, size); /* the length was written before the data */
}

/* Keeps the changes of each directory up to an arbitrary one. */
static void decide_names(void)
{
    while (disk.change_count > 0) {
        char directory[PATH_SIZE];
        bool goes_on = !disk.loses;
        unsigned kept = 0;

        snprintf(directory, sizeof directory, "%.*s", (int)(strrchr(disk.changes[0].path, '/') - disk.changes[0].path),
                 disk.changes[0].path);
        for (unsigned i = 0; i < disk.change_count; i++) {
            struct name_change *c = &disk.changes[i];

            if (!is_change_of(c, directory)) {
                disk.changes[kept++] = *c;
                continue;
            }
            goes_on = goes_on && random_below(4) != 0;
            if (goes_on)
                apply_change(&disk.safe, c);
            drop_change(c);
        }
        disk.change_count = kept;
    }
}

static void cut(void)
{
    if (disk.off)
        return;
    disk.off = true;
    disk.cuts++;
    for (unsigned i = 0; i < disk.now.count; i++)
        decide_content(disk.now.list[i].file);
    /* files without a name, if that is not flushed yet */
    for (unsigned i = 0; i < disk.safe.count; i++)
        decide_content(disk.safe.list[i].file);
    for (unsigned i = 0; i < disk.change_count; i++)
        if (disk.changes[i].file != NULL)
            decide_content(disk.changes[i].file);
    decide_names();
}

static void clear_names(struct names *n)
{
    while (n->count > 0)
        file_leave(n->list[--n->count].file);
}

/* A file may have stayed without its directory. */
static bool has_place(const struct names *n, const char *path)
{
    for (const char *slash = strchr(path, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        bool found = slash == path;

        for (unsigned i = 0; i < n->count && !found; i++)
            found = strlen(n->list[i].path) == (size_t)(slash - path) && is_in(path, n->list[i].path);
        if (!found)
            return false;
    }
    return true;
}

static void power_on(void)
{
    if (!disk.off)
        return;
    clear_names(&disk.now);
    for (unsigned i = 0; i < disk.safe.count; i++) {
        struct file *f = disk.safe.list[i].file;

        if (!has_place(&disk.safe, disk.safe.list[i].path))
            continue;
        set_size(&f->now, f->safe.size);
        if (f->safe.size > 0)
            memcpy(f->now.data, f->safe.data, f->safe.size);
        put_name(&disk.now, disk.safe.list[i].path, f);
    }
    clear_names(&disk.safe);
    for (unsigned i = 0; i < disk.now.count; i++)
        put_name(&disk.safe, disk.now.list[i].path, disk.now.list[i].file);
    disk.off = disk.lies = disk.loses = false;
}

static int turn_switch(const char *text, size_t size)
{
    if (size >= 3 && strncmp(text, "cut", 3) == 0)
        cut();
    else if (size >= 2 && strncmp(text, "on", 2) == 0)
        power_on();
    else if (size >= 4 && strncmp(text, "lose", 4) == 0)
        disk.loses = true;
    else if (size >= 3 && strncmp(text, "lie", 3) == 0)
        disk.lies = true;
    else if (size >= 6 && strncmp(text, "blocks", 6) == 0)
        disk.has_blocks = true;
    else
        return -EINVAL;
    return (int)size;
}

static int set_cloud_limits(const char *text, size_t size)
{
    if (size >= 9 && strncmp(text, "unlimited", 9) == 0)
        cloud_suspend_limits();
    else if (size >= 7 && strncmp(text, "limited", 7) == 0)
        cloud_restore_limits();
    else
        return -EINVAL;
    return (int)size;
}

/* The first read returns everything that fits, so that the counts are consistent. */
static int read_cloud_counts(char *buf, size_t size, off_t offset)
{
    struct bytes counts = {.limit = BYTES_NO_LIMIT};

    if (offset == 0)
        cloud_print_counts(&counts);
    size = MIN(size, counts.size);
    if (size > 0)
        memcpy(buf, counts.data, size);
    bytes_clear(&counts);
    return (int)size;
}

/* ---- what the kernel asks ---- */

/* The open file, or the one with that name; NULL: the file .power, or none. */
static struct file *file_at(const char *path, const struct fuse_file_info *fi)
{
    struct file *f = NULL;

    if (fi != NULL && fi->fh != 0)
        memcpy(&f, &fi->fh, sizeof f);
    else if (path != NULL)
        f = find_file(strcmp(path, "/") == 0 ? "" : path);
    return f;
}

static bool is_switch(const char *path)
{
    return path != NULL && strcmp(path, SWITCH) == 0;
}

static void *op_init(struct fuse_conn_info *conn, struct fuse_config *config)
{
    config->use_ino = 1;
    config->hard_remove = 1;
    config->nullpath_ok = 1;
    if (disk.is_cloud) { /* the page cache stays valid, as on a local file system */
        conn->want &= ~(unsigned)FUSE_CAP_AUTO_INVAL_DATA;
        config->kernel_cache = 1;
        return NULL;
    }
    config->entry_timeout = 0; /* a cut may have changed everything */
    config->attr_timeout = 0;
    config->negative_timeout = 0;
    return NULL;
}

static int op_getattr(const char *path, struct stat *st, struct fuse_file_info *fi)
{
    struct file *f = NULL;

    memset(st, 0, sizeof *st);
    st->st_uid = getuid();
    st->st_gid = getgid();
    st->st_nlink = 1;
    st->st_mode = S_IFREG | 0600;
    if (is_switch(path))
        return 0;
    pthread_mutex_lock(&lock);
    f = file_at(path, fi);
    if (f != NULL) {
        st->st_ino = f->number;
        st->st_mode = f->mode | (f->directory ? S_IFDIR : S_IFREG);
        st->st_size = (off_t)f->now.size;
        st->st_blocks = (blkcnt_t)(f->now.size / 512);
        st->st_mtim = st->st_ctim = f->changed;
    }
    pthread_mutex_unlock(&lock);
    return f != NULL ? 0 : -ENOENT;
}

/* Makes a file or directory. */
static int make(const char *path, mode_t mode, bool directory, struct file **out)
{
    int err = 0;

    pthread_mutex_lock(&lock);
    if (disk.off)
        err = -EIO;
    else if (strlen(path) >= PATH_SIZE)
        err = -ENAMETOOLONG;
    else if (find_file(path) != NULL)
        err = -EEXIST;
    if (err == 0) {
        struct file *f = file_new(mode & 07777, directory);

        change_names(path, f, "");
        if (out != NULL)
            *out = file_use(f);
    }
    pthread_mutex_unlock(&lock);
    return err;
}

static int op_mkdir(const char *path, mode_t mode)
{
    return make(path, mode, true, NULL);
}

static int op_create(const char *path, mode_t mode, struct fuse_file_info *fi)
{
    struct file *f = NULL;
    int err = make(path, mode, false, &f);

    if (err == 0)
        memcpy(&fi->fh, &f, sizeof f);
    return err;
}

static int op_open(const char *path, struct fuse_file_info *fi)
{
    struct file *f = NULL;
    int err = 0;

    fi->fh = 0;
    if (is_switch(path)) {
        fi->direct_io = 1;
        return 0;
    }
    pthread_mutex_lock(&lock);
    f = file_use(find_file(path));
    if (f == NULL)
        err = -ENOENT;
    else if ((fi->flags & O_TRUNC) != 0 && disk.off)
        err = -EIO;
    else if ((fi->flags & O_TRUNC) != 0)
        file_change(f, NULL, 0, 0);
    if (err == 0)
        memcpy(&fi->fh, &f, sizeof f);
    else
        file_leave(f);
    pthread_mutex_unlock(&lock);
    return err;
}

static int op_release(const char *path, struct fuse_file_info *fi)
{
    if (is_switch(path) || fi->fh == 0)
        return 0;
    pthread_mutex_lock(&lock);
    file_leave(file_at(path, fi));
    pthread_mutex_unlock(&lock);
    return 0;
}

static int op_read(const char *path, char *buf, size_t size, off_t offset, struct fuse_file_info *fi)
{
    struct file *f = NULL;
    size_t there = 0;

    if (fi->fh == 0)
        return read_cloud_counts(buf, size, offset);
    pthread_mutex_lock(&lock);
    f = file_at(path, fi);
    if (f != NULL && (size_t)offset < f->now.size) {
        there = f->now.size - (size_t)offset;
        if (there > size)
            there = size;
        memcpy(buf, f->now.data + offset, there);
    }
    pthread_mutex_unlock(&lock);
    return (int)there;
}

static int op_write(const char *path, const char *buf, size_t size, off_t offset, struct fuse_file_info *fi)
{
    struct file *f = NULL;
    int err = 0;

    pthread_mutex_lock(&lock);
    f = file_at(path, fi);
    if (f == NULL) {
        err = disk.is_cloud ? set_cloud_limits(buf, size) : turn_switch(buf, size);
        pthread_mutex_unlock(&lock);
        return err;
    }
    if (disk.off)
        err = -EIO;
    else
        file_change(f, buf, size, offset);
    if (err == 0 && (fi->flags & O_DSYNC) != 0)
        err = file_flush(f);
    pthread_mutex_unlock(&lock);
    return err == 0 ? (int)size : err;
}

static int op_truncate(const char *path, off_t size, struct fuse_file_info *fi)
{
    struct file *f = NULL;
    int err = 0;

    if (is_switch(path))
        return 0;
    pthread_mutex_lock(&lock);
    f = file_at(path, fi);
    if (f == NULL)
        err = -ENOENT;
    else if (disk.off)
        err = -EIO;
    else
        file_change(f, NULL, (size_t)size, 0);
    pthread_mutex_unlock(&lock);
    return err;
}

/* Without this operation, posix_fallocate would write to every block, and that would be counted. */
static int op_fallocate(const char *path, int mode, off_t offset, off_t size, struct fuse_file_info *fi)
{
    const size_t begin = (size_t)offset, end = begin + (size_t)size;
    struct file *f = file_at(path, fi);

    if (!disk.is_cloud || f == NULL || (mode & ~(FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE)) != 0)
        return -EOPNOTSUPP;
    pthread_mutex_lock(&lock);
    if (mode == 0 && end > f->now.size)
        file_change(f, NULL, end, 0);
    if ((mode & FALLOC_FL_PUNCH_HOLE) != 0 && begin < f->now.size)
        memset(f->now.data + begin, 0, MIN(end, f->now.size) - begin);
    pthread_mutex_unlock(&lock);
    return 0;
}

static int op_fsync(const char *path, int, struct fuse_file_info *fi)
{
    struct file *f = NULL;
    int err = 0;

    pthread_mutex_lock(&lock);
    f = file_at(path, fi);
    if (f != NULL)
        err = disk.off ? -EIO : file_flush(f);
    pthread_mutex_unlock(&lock);
    return err;
}

static int op_opendir(const char *path, struct fuse_file_info *fi)
{
    struct file *f = NULL;

    pthread_mutex_lock(&lock);
    f = file_use(find_file(strcmp(path, "/") == 0 ? "" : path));
    memcpy(&fi->fh, &f, sizeof f);
    pthread_mutex_unlock(&lock);
    return f != NULL ? 0 : -ENOENT;
}

static int op_fsyncdir(const char *path, int, struct fuse_file_info *fi)
{
    struct file *f = NULL;
    int err = 0;

    pthread_mutex_lock(&lock);
    f = file_at(path, fi);
    err = file_flush(f);
    for (unsigned i = 0; i < disk.now.count && err == 0 && !disk.lies; i++)
        if (disk.now.list[i].file == f)
            flush_directory(disk.now.list[i].path);
    pthread_mutex_unlock(&lock);
    return err;
}

static int op_readdir(const char *path, void *buf, fuse_fill_dir_t fill, off_t, struct fuse_file_info *fi,
                      enum fuse_readdir_flags)
{
    struct file *f = NULL;
    const char *directory = NULL;

    fill(buf, ".", NULL, 0, 0);
    fill(buf, "..", NULL, 0, 0);
    pthread_mutex_lock(&lock);
    f = file_at(path, fi);
    for (unsigned i = 0; i < disk.now.count; i++)
        if (disk.now.list[i].file == f)
            directory = disk.now.list[i].path;
    for (unsigned i = 0; i < disk.now.count && directory != NULL; i++) {
        const char *name = disk.now.list[i].path;

        if (is_in(name, directory) && strchr(name + strlen(directory) + 1, '/') == NULL)
            fill(buf, name + strlen(directory) + 1, NULL, 0, 0);
    }
    pthread_mutex_unlock(&lock);
    return 0;
}

static bool has_inner(const char *path)
{
    for (unsigned i = 0; i < disk.now.count; i++)
        if (is_in(disk.now.list[i].path, path))
            return true;
    return false;
}

/* unlink and rmdir: the kernel has checked the type. */
static int op_remove(const char *path)
{
    int err = 0;

    pthread_mutex_lock(&lock);
    if (disk.off)
        err = -EIO;
    else if (find_file(path) == NULL)
        err = -ENOENT;
    else if (has_inner(path))
        err = -ENOTEMPTY;
    else
        change_names(path, NULL, "");
    pthread_mutex_unlock(&lock);
    return err;
}

static int op_rename(const char *from, const char *to, unsigned flags)
{
    struct file *f = NULL;
    int err = 0;

    pthread_mutex_lock(&lock);
    f = find_file(from);
    if (disk.off)
        err = -EIO;
    else if (f == NULL)
        err = -ENOENT;
    else if (flags != 0)
        err = -EINVAL;
    else if (strlen(to) >= PATH_SIZE)
        err = -ENAMETOOLONG;
    else if (has_inner(to))
        err = -ENOTEMPTY;
    else
        change_names(to, f, from);
    pthread_mutex_unlock(&lock);
    return err;
}

static int op_chmod(const char *path, mode_t mode, struct fuse_file_info *fi)
{
    struct file *f = NULL;

    pthread_mutex_lock(&lock);
    f = file_at(path, fi);
    if (f != NULL)
        f->mode = mode & 07777;
    pthread_mutex_unlock(&lock);
    return f != NULL ? 0 : -ENOENT;
}

static int op_utimens(const char *, const struct timespec[2], struct fuse_file_info *)
{
    return 0;
}

static int op_statfs(const char *, struct statvfs *st)
{
    st->f_bsize = st->f_frsize = BLOCK;
    st->f_blocks = st->f_bfree = st->f_bavail = DISK_BLOCKS;
    st->f_namemax = PATH_SIZE / 2;
    return 0;
}

static const struct fuse_operations operations = {
    .init = op_init,
    .getattr = op_getattr,
    .mkdir = op_mkdir,
    .create = op_create,
    .open = op_open,
    .release = op_release,
    .read = op_read,
    .write = op_write,
    .truncate = op_truncate,
    .fallocate = op_fallocate,
    .fsync = op_fsync,
    .opendir = op_opendir,
    .releasedir = op_release,
    .fsyncdir = op_fsyncdir,
    .readdir = op_readdir,
    .unlink = op_remove,
    .rmdir = op_remove,
    .rename = op_rename,
    .chmod = op_chmod,
    .utimens = op_utimens,
    .statfs = op_statfs,
};

int main(int argc, char **argv)
{
    char program[] = "power_disk", foreground[] = "-f";
    char *arguments[] = {program, foreground, argv[1], NULL};
    struct file *root = file_new(0700, true);

    if (argc != 2 && argc != 3) {
        fprintf(stderr, "usage: power_disk DIRECTORY [SEED | -cloud]\n");
        return 64;
    }
    disk.is_cloud = argc == 3 && strcmp(argv[2], "-cloud") == 0;
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__) /* their shadow is larger */
    if (!disk.is_cloud && setrlimit(RLIMIT_DATA, &(struct rlimit){MEMORY_MAX, MEMORY_MAX}) != 0)
        perror("power_disk: setrlimit");
#endif
    if (argc == 3)
        random_state ^= strtoull(argv[2], NULL, 10);
    put_name(&disk.now, "", root);
    put_name(&disk.safe, "", root);
    return fuse_main(3, arguments, &operations, NULL);
}
