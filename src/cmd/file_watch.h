/* file_watch.h -- detects that files have been rewritten, replaced, or swapped through a symbolic
 * link, as Kubernetes and certbot do. It compares stat(2) results, because inotify reports neither
 * a swapped link nor changes on a network file system. A file_watch is for use by one thread. */
#ifndef CMD_FILE_WATCH_H
#define CMD_FILE_WATCH_H

#include <stdint.h>

#include "cmd/limits.h"

/* A group of files that are reloaded together, such as a certificate and its key. */
struct file_watch {
    const char *paths[FILE_WATCH_PATHS]; /* unused elements are NULL */
    /* A fingerprint of the files' stat(2) results when they were last read. */
    uint64_t read_stamp;
    uint64_t seen_stamp; /* the fingerprint at the last poll */
    uint64_t seen_since_ms;
};

/* Records the files' current state. Call it before reading them, so that a change during the read
 * is not missed. */
void file_watch_record_read(struct file_watch *w);
/* Returns whether the files have changed since they were read, and have then been stable for
 * FILE_WATCH_SETTLE_MS. Call it periodically. */
bool file_watch_is_renewed(struct file_watch *w, uint64_t now_ms);

#endif
