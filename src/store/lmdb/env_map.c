/* env_map.c -- the size of an environment's memory map.
 *
 * A map cannot grow while it is open, so it is normally far larger than its file. But many ARM
 * boards have only 512 GiB of address space, and a process may map the log, the store and a
 * replacement for the store at once. Each map therefore takes only a part of the free address
 * space, unless its file or its quota needs more. */
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "store/disk/file.h"
#include "store/lmdb/env_private.h"
#include "store/lmdb/limits.h"

static bool can_reserve(uint64_t size)
{
    void *map = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (map == MAP_FAILED)
        return false;
    return munmap(map, size) == 0;
}

/* Returns how many bytes can be mapped in one piece, up to `enough`, while leaving some for the
 * heap and the stacks. Only a trial covers the kernel's layout, ulimit -v and emulators alike. */
static uint64_t free_address_space(uint64_t enough)
{
    uint64_t size = enough;

    while (size >= ENV_MAP_SPARE_PART && !can_reserve(size + size / ENV_MAP_SPARE_PART))
        size -= size / ENV_MAP_SPARE_PART;
    return size;
}

/* Returns 0 if the environment has no file yet. */
static uint64_t data_file_size(const char *path)
{
    struct stat st;

    if (stat(path_add(path, ENV_DATA).text, &st) != 0)
        return 0;
    return (uint64_t)st.st_size;
}

struct env_map env_map_for(const char *path, const struct env_options *o)
{
    const uint64_t file = data_file_size(path);
    const uint64_t disk = dir_disk_size(path);
    const uint64_t usable_quota = MIN(o->quota, disk);
    const uint64_t least = MAX(file, usable_quota) + o->headroom;
    uint64_t wanted = o->map_size;

    if (o->address_part != 0) {
        const uint64_t available = free_address_space(wanted * o->address_part);
        const uint64_t beyond_file = available - MIN(file, available);

        wanted = MIN(wanted, file + beyond_file / o->address_part);
    }
    return (struct env_map){.wanted = MAX(wanted, least), .least = least};
}
