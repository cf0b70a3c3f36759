#include "cmd/file_watch.h"

#include <stddef.h>
#include <sys/stat.h>

#include "base/checksum.h"

/* Any write, rename or change of mode sets the ctime. A missing file counts as one of zeros. */
static uint64_t add_to_stamp(uint64_t stamp, const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0)
        st = (struct stat){};
    const uint64_t facts[] = {st.st_dev, st.st_ino, (uint64_t)st.st_size, (uint64_t)st.st_ctim.tv_sec,
                              (uint64_t)st.st_ctim.tv_nsec};
    return checksum(facts, sizeof facts, stamp);
}

static uint64_t stamp_of(const struct file_watch *w)
{
    uint64_t stamp = 0;

    for (size_t i = 0; i < FILE_WATCH_PATHS; i++)
        if (w->paths[i] != NULL)
            stamp = add_to_stamp(stamp, w->paths[i]);
    return stamp;
}

void file_watch_record_read(struct file_watch *w)
{
    w->read_stamp = stamp_of(w);
}

bool file_watch_is_renewed(struct file_watch *w, uint64_t now_ms)
{
    const uint64_t stamp = stamp_of(w);

    if (stamp != w->seen_stamp) {
        w->seen_stamp = stamp;
        w->seen_since_ms = now_ms;
    }
    return stamp != w->read_stamp && now_ms >= w->seen_since_ms + FILE_WATCH_SETTLE_MS;
}
