/* marker.h -- reads and writes the file that ties etcd's directory `member` to raftd's data. Each
 * of the two has a copy (member_dir.h).
 *
 * A directory whose counterpart was deleted has the same files as one that was copied without it.
 * The first is a reset, and the second must not be. The marker therefore records a fingerprint of
 * each directory: a checksum of its inode and that of --data-dir, which a copy or a move
 * changes. */
#ifndef CMD_AS_ETCD_MARKER_H
#define CMD_AS_ETCD_MARKER_H

#include <stdint.h>

#include "base/err.h"

#define MARKER_MANUAL "see raftd-etcd(7), The member directory"

struct marker {
    uint64_t id; /* random; 0 if there is no file */
    /* The fingerprints at the last start. Each is 0 if the loss of the other directory is no
     * reset. */
    uint64_t data_fingerprint;
    uint64_t member_fingerprint;
    bool lacks_fingerprints; /* true if release 0.6.0 wrote the file */
};

/* Leaves *out unchanged if the file is missing. An unreadable file is an error. */
enum err marker_load(const char *path, struct marker *out, struct why *why);
/* Replaces the file atomically and durably, unless it has this content. */
enum err marker_save(const char *path, struct marker marker, struct why *why);
/* Returns the fingerprint of `directory` in the --data-dir `top`, or 0 if either is missing. */
uint64_t marker_fingerprint(const char *top, const char *directory);
bool marker_is_at(uint64_t fingerprint, const char *top, const char *directory);
/* Replaces marker_is_at for a marker that lacks fingerprints. Returns whether timestamps show that
 * `path` is no fresh copy, and that `top` has changed after `path` arrived in it. */
bool marker_seems_unmoved(const char *top, const char *path);

#endif
