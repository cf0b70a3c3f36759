#include "store/disk/mapped_file.h"

#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/disk/file.h"
#include "store/disk/limits.h"

static thread_local volatile sig_atomic_t is_copying;
static thread_local sigjmp_buf copy_failed;

static bool address_space_is_limited(void)
{
    struct rlimit limit;

    return getrlimit(RLIMIT_AS, &limit) != 0 || limit.rlim_cur != RLIM_INFINITY;
}

static bool is_in_page_cache(uint8_t *base, size_t size)
{
    const size_t page_size = (size_t)sysconf(_SC_PAGESIZE);
    unsigned char is_resident[MAPPED_PAGES_CHECKED];

    for (size_t at = 0; at < size; at += sizeof is_resident * page_size) {
        const size_t pages = MIN(howmany(size - at, page_size), sizeof is_resident);

        if (mincore(base + at, pages * page_size, is_resident) != 0)
            return false;
        for (size_t i = 0; i < pages; i++)
            if ((is_resident[i] & 1) == 0)
                return false;
    }
    return true;
}

void mapped_file_open(struct mapped_file *f, int fd)
{
    struct stat status;

    *f = (struct mapped_file){.fd = fd};
    if (address_space_is_limited()) /* the mapping could make an allocation fail */
        return;
    if (fstat(fd, &status) != 0)
        return;
    const size_t size = (size_t)status.st_size;
    void *base = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
    if (base == MAP_FAILED)
        return;
    if (!is_in_page_cache(base, size)) { /* only reads get a readahead that adapts to their order */
        (void)munmap(base, size);
        return;
    }
    f->base = base;
    f->size = size;
    /* By default, each fault on an evicted page would read the pages around it too. */
    (void)madvise(f->base, f->size, MADV_RANDOM);
}

void mapped_file_close(struct mapped_file *f)
{
    if (f->base != NULL)
        (void)munmap(f->base, f->size);
    *f = (struct mapped_file){.fd = -1};
}

void mapped_file_handle_fault(void)
{
    if (is_copying)
        siglongjmp(copy_failed, 1);
}

/* The signal mask is not saved, because that would take a system call. */
static bool try_copy(void *out, const void *mapped, size_t size)
{
    if (sigsetjmp(copy_failed, 0) != 0) {
        is_copying = false;
        return false;
    }
    is_copying = true;
    atomic_signal_fence(memory_order_seq_cst);
    memcpy(out, mapped, size);
    atomic_signal_fence(memory_order_seq_cst);
    is_copying = false;
    return true;
}

static bool copy_from_mapping(const struct mapped_file *f, uint64_t offset, void *out, size_t size)
{
    if (size > MAPPED_READ_MAX_BYTES)
        return false;
    if (offset >= f->size || size > f->size - offset)
        return false;
    return try_copy(out, f->base + offset, size);
}

enum err mapped_file_read(const struct mapped_file *f, uint64_t offset, void *out, size_t size)
{
    return copy_from_mapping(f, offset, out, size) ? 0 : file_read(f->fd, offset, out, size);
}
