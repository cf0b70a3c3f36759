#include "store/disk/ballast.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "base/check.h"
#include "store/disk/file.h"
#include "store/disk/limits.h"

struct ballast {
    struct path path;
    atomic_ullong wanted; /* bytes; 0 until it is made */
    pthread_mutex_t lock; /* held while the following change */
    int fd;               /* -1: the file could not be opened yet */
    atomic_ullong size;
    atomic_ullong for_root; /* blocks that the disk reserves for root; 0: none, or not seen yet */
};

static uint64_t size_for_disk(const char *directory)
{
    const uint64_t allowed = MIN(BALLAST_BYTES_MAX, file_growth(0));
    const uint64_t share_of_disk = dir_disk_size(directory) / BALLAST_DISK_PART;
    const uint64_t size = MIN(allowed, share_of_disk);

    return size - size % BALLAST_STEP_MIN;
}

/* Bytes that root has taken from its reserve on ext4. Freed blocks refill that first, and until
 * then reach no other user. The size of the reserve shows only while others have space, too. */
static uint64_t owed_to_root(struct ballast *b)
{
    struct statfs fs;
    uint64_t reserve = 0;

    if (geteuid() == 0 || statfs(b->path.text, &fs) != 0 || fs.f_type != EXT4_SUPER_MAGIC)
        return 0;
    reserve = fs.f_bavail > 0 ? fs.f_bfree - fs.f_bavail : b->for_root;
    b->for_root = reserve;
    return (reserve - MIN(reserve, fs.f_bfree)) * (uint64_t)fs.f_bsize;
}

struct ballast *ballast_open(const char *path)
{
    struct ballast *b = xcalloc(1, sizeof *b);

    b->path = path_add(path, "");
    b->fd = -1;
    CHECK(pthread_mutex_init(&b->lock, NULL) == 0);
    if (access(path, F_OK) == 0)
        ballast_make(b);
    return b;
}

void ballast_close(struct ballast *b)
{
    if (b == NULL)
        return;
    if (b->fd >= 0)
        close(b->fd);
    pthread_mutex_destroy(&b->lock);
    free(b);
}

/* A copy of the data directory may have holes in the place of its blocks. The file is then
 * rebuilt. */
static void open_file(struct ballast *b)
{
    const int flags = O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC;
    struct stat st;

    b->fd = open(b->path.text, flags, 0600);
    if (b->fd < 0 && errno == EACCES && unlink(b->path.text) == 0) /* left by a start as root */
        b->fd = open(b->path.text, flags, 0600);
    if (b->fd < 0 || fstat(b->fd, &st) != 0)
        return;
    if (st.st_blocks * FILE_STAT_BLOCK >= st.st_size)
        atomic_store(&b->size, (uint64_t)st.st_size / BALLAST_STEP_MIN * BALLAST_STEP_MIN);
}

/* A call that asks for more than the disk has may get nothing, so the steps become smaller. */
static void grow(struct ballast *b, uint64_t wanted)
{
    uint64_t step = BALLAST_STEP_MAX;

    while (b->size < wanted && step >= BALLAST_STEP_MIN) {
        const uint64_t bytes = MIN(step, wanted - b->size);

        if (bytes <= file_growth(b->size) && posix_fallocate(b->fd, (off_t)b->size, (off_t)bytes) == 0)
            b->size += bytes;
        else
            step /= 4;
    }
}

static void fill_to(struct ballast *b, uint64_t wanted)
{
    if (b->size >= wanted)
        return;
    pthread_mutex_lock(&b->lock);
    if (b->fd < 0)
        open_file(b);
    if (b->fd >= 0)
        grow(b, wanted);
    pthread_mutex_unlock(&b->lock);
}

void ballast_make(struct ballast *b)
{
    uint64_t wanted = 0;

    if (b->wanted != 0)
        return;
    wanted = size_for_disk(path_parent(b->path.text).text);
    fill_to(b, wanted);
    b->wanted = wanted;    /* last, so that no other thread finds it spent meanwhile */
    (void)owed_to_root(b); /* to see the reserve */
}

void ballast_fill(struct ballast *b)
{
    if (b != NULL)
        fill_to(b, b->wanted);
}

bool ballast_release(struct ballast *b, uint64_t bytes)
{
    uint64_t kept = 0;
    bool has_freed = false;

    if (b == NULL)
        return false;
    pthread_mutex_lock(&b->lock);
    kept = b->size - MIN(b->size, roundup(bytes, BALLAST_STEP_MIN));
    has_freed = kept < b->size && ftruncate(b->fd, (off_t)kept) == 0;
    if (has_freed)
        b->size = kept;
    pthread_mutex_unlock(&b->lock);
    return has_freed;
}

uint64_t ballast_left(struct ballast *b)
{
    uint64_t size = 0, owed = 0;

    if (b == NULL)
        return 0;
    size = b->size;
    owed = owed_to_root(b);
    return size - MIN(size, owed);
}

enum ballast_level ballast_level(struct ballast *b)
{
    const uint64_t left = ballast_left(b);

    if (b == NULL || left >= b->wanted / 2)
        return BALLAST_AMPLE;
    return left >= BALLAST_BYTES_MIN ? BALLAST_LOW : BALLAST_SPENT;
}
