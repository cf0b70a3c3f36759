/* upload_destination.h -- detects that raftd-offsite(1) uploads to another place or for other keys,
 * so that the earlier copies no longer count. */
#ifndef BASE_UPLOAD_DESTINATION_H
#define BASE_UPLOAD_DESTINATION_H

#include <stdint.h>

/* Returns a fingerprint of OFFSITE_REMOTE, of the public keys in OFFSITE_RECIPIENTS, and of the
 * remote's settings in rclone's file and variables, except for its credentials. The result is 0 if
 * and only if OFFSITE_REMOTE is unset or empty. Callers store it, so its computation must not
 * change between releases.
 *
 * Each call reads both files. One that is unreadable, or is not a regular file, counts as empty. So
 * the result can differ for a moment while a file is being rewritten. */
uint64_t upload_destination(void);

#endif
