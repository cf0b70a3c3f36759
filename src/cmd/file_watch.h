/* file_watch.h -- notices that files were renewed on disk: rewritten, replaced, or exchanged by way
 * of a link, as Kubernetes and certbot do. It compares what stat tells, because inotify follows
 * neither a swap of links nor a network file system. For one thread. */
#ifndef CMD_FILE_WATCH_H
#define CMD_FILE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "cmd/limits.h"

/* Files that are read together. */
struct file_watch {
    const char *paths[FILE_WATCH_PATHS]; /* NULL: none */
    uint64_t read_stamp;                 /* of the files when they were last read */
    uint64_t seen_stamp;                 /* at the last look */
    uint64_t seen_since_ms;
};

/* Call it before the files are read, so that a change meanwhile is not missed. */
void file_watch_note_read(struct file_watch *w);
/* Whether the files differ from those that were read, and have settled. Call it often. */
bool file_watch_is_renewed(struct file_watch *w, uint64_t now_ms);

#endif
