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

    return map != MAP_FAILED && munmap(map, size) == 0;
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

struct env_map env_map_for(const char *path, const struct env_options *o)
{
    struct stat st;
    const uint64_t file = stat(path_add(path, ENV_DATA).text, &st) == 0 ? (uint64_t)st.st_size : 0;
    const uint64_t least = MAX(file, MIN(o->quota, dir_disk_size(path))) + o->headroom;
    uint64_t wanted = o->map_size;

    if (o->address_part != 0) {
        const uint64_t available = MAX(free_address_space(wanted * o->address_part), file);

        wanted = MIN(wanted, file + (available - file) / o->address_part);
    }
    return (struct env_map){.wanted = MAX(wanted, least), .least = least};
}
