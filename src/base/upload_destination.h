/* upload_destination.h -- detects that raftd-offsite(1) uploads to another place or for other keys,
 * so that the earlier copies no longer count.
 *
 * If OFFSITE_REMOTE is set, it runs "raftd-offsite destination" at the start, and again after the
 * recipients file or rclone's configuration file was modified. It reads neither file, and never
 * runs an operator's own program. No function waits for the answer. */
#ifndef BASE_UPLOAD_DESTINATION_H
#define BASE_UPLOAD_DESTINATION_H

#include <limits.h>
#include <stdint.h>

#include "base/backoff.h"
#include "base/backup_command.h"
#include "base/err.h"

struct upload_destination {
    /* An answer is awaited. No upload may start, since nobody knows where it would go. */
    bool is_in_doubt;

    char program[PATH_MAX]; /* raftd-offsite; empty if OFFSITE_REMOTE is unset or empty */
    struct backup_command question;
    uint64_t files;       /* a checksum of both files' metadata, as of the last question */
    struct backoff retry; /* when the next question is due; UINT64_MAX: when a file is modified */
};

enum upload_destination_news {
    UPLOAD_DESTINATION_NO_NEWS,
    UPLOAD_DESTINATION_NEW,
    /* raftd-offsite gives no answer. The uploads go on, and count for the known destination.
     * Further failures in a row are no news. */
    UPLOAD_DESTINATION_UNKNOWN
};

/* Returns whether the upload program is raftd-offsite itself, by its name. */
bool upload_program_is_offsite(const char *program);

void upload_destination_init(struct upload_destination *d, const char *upload_program);
/* Call it periodically, and before each upload. *fingerprint identifies the known destination, and
 * is replaced for a new one; it is 0 without OFFSITE_REMOTE. Callers store it, so a change to its
 * computation causes an upload. `why` is set for UPLOAD_DESTINATION_UNKNOWN. */
enum upload_destination_news upload_destination_watch(struct upload_destination *d, uint64_t *fingerprint,
                                                      struct why *why);
void upload_destination_clear(struct upload_destination *d);

#endif
